/** Decides with which lead each SQL statement reads the clock, and notices when a statement cannot get one; see database-clock.ts. */

import { getOrMake } from '../../../core/get-or-make.ts'
import { rawContext } from '../../scheduler/context.ts'
import type { DatabaseClock } from '../../scheduler/database-clock.ts'
import { noteRealComparison, noteRealReading } from '../../scheduler/real-clock.ts'
import type { Run } from '../../scheduler/run.ts'
import { type ClockColumn, listNames, timeWord } from './clock-reads.ts'
import { type ColumnDefaults, type ShiftedSql, shiftSql } from './clock-shift.ts'
import { type ClockSchema, type ClockUses, findClockAnalysis } from './clock-uses.ts'
import { type ClockDialect, SqlText } from './sql-text.ts'
import { watchStoredTimes } from './stored-times.ts'

/** The lead of one request. MySQL's adapters set it on the session, and the others rewrite each text. */
export interface ClockShift {
  readonly leadMs: number
  readonly rewrite: (sql: string) => string
  /** Reports that the server has refused the lead. */
  readonly refuse: (obstacle: string) => void
}

export interface ClockedStatement {
  readonly sql: string
  /** The statement with its parameters filled in. */
  readonly filled?: string
  readonly schema: ClockSchema | undefined
  /** The schemas in which the connection looks for tables, if they are known. */
  readonly searchPath?: readonly string[] | undefined
  /** Why the adapter cannot rewrite the statement, as a noun phrase. */
  readonly fixedBy?: string | undefined
  /** The connection, and whether it is in a transaction that a call has begun. */
  readonly session?: { readonly connection: object; readonly isInTransaction: boolean }
}

/** The clock of one dialect's statements during a search. */
export class StatementClock {
  readonly #dialect: ClockDialect
  #clock: DatabaseClock | undefined
  /** The columns that have stored the real time while statements had a lead. */
  readonly #stale: Map<string, ClockColumn> = new Map()
  /** For each run, the columns that have stored the real time while it was not that of the run. */
  readonly #staleByRun: WeakMap<Run, Set<ClockColumn>> = new WeakMap()
  /** The lead with which each connection began its latest transaction. */
  readonly #transactionLeads: WeakMap<object, number> = new WeakMap()

  constructor(dialect: ClockDialect) {
    this.#dialect = dialect
  }

  /** Call it just before a call's statement is sent. Resolves to `undefined` if the statement needs no change. */
  async prepare(run: Run, statement: ClockedStatement): Promise<ClockShift | undefined> {
    const { callClock, settings } = run
    const clock = settings.databaseClock
    this.#clock = clock
    const { sql, filled = sql } = statement
    const uses = findClockAnalysis(this.#dialect, statement.schema).inspect(timeWord.test(filled) ? filled : sql, statement.fixedBy)
    const obstacle = uses.obstacle ?? this.#findStaleComparison(statement, uses, callClock.mockOffsetMs !== undefined)
    if (obstacle !== undefined) clock?.stop(obstacle)
    if (!clock?.isMovable) {
      this.noteRealClock(run, statement, clock?.obstacle, uses.compares)
      if (uses.reads) await noteRealReading(run, uses.compares)
      return undefined
    }
    const { connection = this, isInTransaction = false } = statement.session ?? {}
    const listRealColumns = (): ClockColumn[] => {
      const { covered } = this.#shift(uses.text, statement, 1, 1)
      const isCovered = ({ table, column }: ClockColumn): boolean =>
        statement.fixedBy === undefined && covered.some((one) => isSameName(one.table, table) && isSameName(one.column, column))
      return [...uses.stamped, ...uses.defaulted.filter((one) => !isCovered(one))]
    }
    const real = uses.reads && callClock.databaseLeadMs !== 0 ? listRealColumns() : []
    if (real.length > 0) await noteRealReading(run, false)
    const leadMs = clock.takeLead()
    for (const one of leadMs === 0 ? [] : real) {
      this.#stale.set(`${one.table}.${one.column}`, one)
      getOrMake(this.#staleByRun, run, () => new Set()).add(one)
    }
    if (!isInTransaction) this.#transactionLeads.set(connection, leadMs)
    if (statement.fixedBy !== undefined || !(uses.reads || this.#dialect === 'mysql')) return undefined
    return this.#createShift(clock, statement, leadMs, this.#transactionLeads.get(connection) ?? leadMs)
  }

  /**
   * Records a call's statement that keeps the real clock, with the columns in which it stores that time.
   * @param obstacle what keeps the clock real, as a noun phrase
   */
  noteRealClock(run: Run, { sql, schema }: ClockedStatement, obstacle: string | undefined, compares: boolean): void {
    if (compares) noteRealComparison(run, sql, obstacle)
    if (run.callClock.isNearRealTime) return
    const { text, stamped, defaulted } = findClockAnalysis(this.#dialect, schema).inspect(sql, 'a real clock')
    const stale = getOrMake(this.#staleByRun, run, () => new Set())
    const bounded = run.callClock.ticks > 0 ? listBoundedNames(text) : []
    if (listColumnsIn(text, [...stale]).some((column) => bounded.some((name) => isSameName(name, column))))
      noteRealComparison(run, sql, obstacle)
    for (const one of [...stamped, ...defaulted]) stale.add(one)
  }

  /** Watches the times in the result of a call's statement that come from the real clock; see stored-times.ts. */
  watchRows(run: Run, { sql, schema }: ClockedStatement, readResult: () => unknown): void {
    const { callClock } = run
    if (callClock.isNearRealTime || run.phase !== 'running' || !(this.#staleByRun.get(run)?.size || callClock.mockedMs !== undefined))
      return
    const { text } = findClockAnalysis(this.#dialect, schema).inspect(sql)
    const isStampedInSetup = callClock.mockedMs !== undefined && this.#dialect !== 'mysql'
    const columns = listColumnsIn(text, [
      ...(this.#staleByRun.get(run) ?? []),
      ...(isStampedInSetup ? this.#listStamped(schema, text) : []),
    ])
    if (columns.length > 0) watchStoredTimes(run, sql, columns, readResult())
  }

  /** Like `prepare`, for a statement that is sent directly, such as one of `setup` or `check`. */
  prepareDirect(statement: ClockedStatement): ClockShift | undefined {
    const run = rawContext()?.call.run
    const isSetup = run?.phase === 'setup'
    if (isSetup) this.#clock = run.settings.databaseClock
    const clock = this.#clock
    if (clock === undefined || clock.takeLead() === 0) return undefined
    // `check` must not judge the times that the calls have stored by another clock.
    if (run !== undefined && !isSetup && /^\s*(select|with)\b/i.test(statement.sql)) {
      const uses = findClockAnalysis(this.#dialect, statement.schema).inspect(statement.sql)
      const obstacle = uses.obstacle ?? this.#findStaleComparison(statement, uses, false)
      if (obstacle !== undefined) clock.stop(obstacle)
    }
    // The first `setup` has no schema yet, and all must store the same.
    return this.#createShift(clock, isSetup ? { ...statement, schema: undefined } : statement, clock.takeLead(), clock.takeLead())
  }

  #createShift(clock: DatabaseClock, statement: ClockedStatement, leadMs: number, transactionLeadMs: number): ClockShift | undefined {
    if (leadMs === 0 && transactionLeadMs === 0) return undefined
    if (this.#dialect === 'mysql') clock.noteMoved()
    const rewrite = (sql: string): string => {
      const shifted = this.#shift(new SqlText(sql, this.#dialect), statement, leadMs, transactionLeadMs).sql
      if (shifted !== sql) clock.noteMoved()
      return shifted
    }
    return { leadMs, rewrite, refuse: (obstacle) => clock.stop(obstacle) }
  }

  #shift(text: SqlText, { schema, searchPath }: ClockedStatement, leadMs: number, transactionLeadMs: number): ShiftedSql {
    const findDefaults = (qualifier: string | undefined, name: string): ColumnDefaults | undefined => {
      const tables = schema?.findTables(name.toLowerCase()).filter((table) => this.#dialect === 'sqlite' || table.name === name) ?? []
      const path = qualifier === undefined ? searchPath : [qualifier]
      if (path === undefined) return tables.length === 1 ? tables[0]?.columns : undefined
      return path.flatMap((one) => tables.filter((table) => table.schema === one))[0]?.columns
    }
    return shiftSql(text, { dialect: this.#dialect, leadMs, transactionLeadMs, findDefaults })
  }

  /** Lists the columns of a text's tables that the database fills. Under a mocked date, they have the real time in the rows of `setup`. */
  #listStamped(schema: ClockSchema | undefined, text: SqlText): ClockColumn[] {
    const tables = listNames(text).flatMap((name) => schema?.findTables(name.toLowerCase()) ?? [])
    return tables.flatMap((table) => findClockAnalysis(this.#dialect, schema).listStamped(table))
  }

  /** Returns a noun phrase for a column that may hold the real time, if a statement compares it with the moved clock or with a parameter. */
  #findStaleComparison({ schema }: ClockedStatement, { comparedNames, text }: ClockUses, isMocked: boolean): string | undefined {
    if (comparedNames.length === 0 && this.#stale.size === 0) return undefined
    const names = listNames(text)
    const stale = [...this.#stale.values(), ...(isMocked ? this.#listStamped(schema, text) : [])]
    const compared = isMocked ? comparedNames : [...comparedNames, ...listBoundedNames(text)]
    const isAmong = (name: string | undefined, all: readonly string[]): boolean => all.some((one) => isSameName(one, name ?? one))
    const found = stale.find(({ table, column }) => isAmong(table, names) && isAmong(column, column ? compared : comparedNames))
    return (
      found &&
      `the times that the database itself stores in ${found.column === undefined ? `table ${found.table}` : `column ${found.column}`}`
    )
  }
}

/** Lists the names that a text compares with a parameter, which is probably computed from the application's date. */
function listBoundedNames(text: SqlText): string[] {
  const isBounded = (i: number): boolean => /^[<>] (= )?[$?:@]/.test(text.tokens.slice(i + 1, i + 4).join(' '))
  return text.tokens.flatMap((_, i) => (isBounded(i) ? text.nameAt(i) : []))
}

/** Lists the names of the columns whose tables a text names. */
function listColumnsIn(text: SqlText, columns: readonly ClockColumn[]): string[] {
  const names = columns.length === 0 ? [] : listNames(text)
  return columns.flatMap(({ table, column }) => (names.some((name) => isSameName(name, table ?? name)) ? (column ?? []) : []))
}

function isSameName(a: string | undefined, b: string | undefined): boolean {
  return a?.toLowerCase() === b?.toLowerCase()
}
