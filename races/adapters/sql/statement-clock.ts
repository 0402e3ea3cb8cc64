/** Decides with which lead each SQL statement reads the clock, and notices when a statement cannot get one; see database-clock.ts. */

import { getOrMake } from '../../../core/get-or-make.ts'
import { listCallerFiles } from '../../../runtime/caller-files.ts'
import { realDateNow } from '../../../runtime/real-time.ts'
import { isApplicationFile } from '../../scheduler/call-sites.ts'
import { rawContext } from '../../scheduler/context.ts'
import type { DatabaseClock } from '../../scheduler/database-clock.ts'
import { noteRealComparison, noteRealReading } from '../../scheduler/real-clock.ts'
import type { Run } from '../../scheduler/run.ts'
import { type ClockColumn, listNames, timeWord } from './clock-reads.ts'
import { type ColumnDefaults, type ShiftedSql, shiftSql } from './clock-shift.ts'
import { type ClockSchema, type ClockUses, findClockAnalysis } from './clock-uses.ts'
import { type ClockDialect, SqlText } from './sql-text.ts'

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
  /** Those columns for each run in which they have done so. */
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
      if (uses.compares) noteRealComparison(run, sql, clock?.obstacle)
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
   * Watches the dates in the result of a call's statement that come from the real clock. The application compares one with its own clock
   * if it converts it to a number in a step in which it also reads the date. Returning, storing or formatting it does no harm.
   */
  watchRows(run: Run, { sql, schema }: ClockedStatement, result: unknown): void {
    const { callClock } = run
    if (this.#dialect !== 'postgres' || callClock.isNearRealTime) return
    const { text } = findClockAnalysis(this.#dialect, schema).inspect(sql)
    const stale = [...(this.#staleByRun.get(run) ?? []), ...(callClock.mockedMs === undefined ? [] : this.#listStamped(schema, text))]
    if (stale.length === 0) return
    const isReal = (ms: number): boolean => Math.abs(ms - realDateNow()) < Math.abs(ms - callClock.peekDate())
    const rows = [result].flat().flatMap((one): object[] => Object(one).rows ?? [])
    for (const [name, value] of rows.flatMap((row) => Object.entries(row)))
      if (value instanceof Date && stale.some(({ column }) => isSameName(column, name)) && isReal(value.getTime()))
        watchNumber(value, () => {
          if (callClock.isReadInStep) noteRealComparison(run, sql, `column ${name}, which the application compares with its own date`)
        })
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
    // The parameter is probably computed from the application's date.
    const isBounded = (i: number): boolean => /^[<>] (= )?[$?:@]/.test(text.tokens.slice(i + 1, i + 4).join(' '))
    const compared = isMocked ? comparedNames : [...comparedNames, ...text.tokens.flatMap((_, i) => (isBounded(i) ? text.nameAt(i) : []))]
    const isAmong = (name: string | undefined, all: readonly string[]): boolean => all.some((one) => isSameName(one, name ?? one))
    const found = stale.find(({ table, column }) => isAmong(table, names) && isAmong(column, column ? compared : comparedNames))
    return (
      found &&
      `the times that the database itself stores in ${found.column === undefined ? `table ${found.table}` : `column ${found.column}`}`
    )
  }
}

/** Calls `onUse` in a microtask whenever the application's own code converts a date to a number. */
function watchNumber(date: Date, onUse: () => void): void {
  const ms = (): number => Date.prototype.getTime.call(date)
  function getTime(): number {
    const [file = ''] = listCallerFiles(getTime, 3)
    if (isApplicationFile(file)) queueMicrotask(onUse)
    return ms()
  }
  // The built-in `toJSON` calls `valueOf`.
  const methods = { getTime, valueOf: getTime, toJSON: () => new Date(ms()).toJSON() }
  for (const [name, value] of Object.entries(methods)) Object.defineProperty(date, name, { value, configurable: true, writable: true })
}

function isSameName(a: string | undefined, b: string | undefined): boolean {
  return a?.toLowerCase() === b?.toLowerCase()
}
