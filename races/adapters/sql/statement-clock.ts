/** Decides with which lead each SQL statement reads the clock, and notices when a statement cannot get one; see database-clock.ts. */

import { rawContext } from '../../scheduler/context.ts'
import type { DatabaseClock } from '../../scheduler/database-clock.ts'
import { noteRealComparison, noteRealReading } from '../../scheduler/real-clock.ts'
import type { Run } from '../../scheduler/run.ts'
import { type ClockColumn, listNames } from './clock-reads.ts'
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
    const uses = findClockAnalysis(this.#dialect, statement.schema).inspect(statement.sql, statement.fixedBy)
    const obstacle = uses.obstacle ?? this.#findStaleComparison(statement, uses, callClock.mockOffsetMs !== undefined)
    if (obstacle !== undefined) clock?.stop(obstacle)
    if (!clock?.isMovable) {
      if (uses.compares) noteRealComparison(run, statement.sql, clock?.obstacle)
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
    if (leadMs !== 0) for (const one of real) this.#stale.set(`${one.table}.${one.column}`, one)
    if (!isInTransaction) this.#transactionLeads.set(connection, leadMs)
    if (statement.fixedBy !== undefined || !(uses.reads || this.#dialect === 'mysql')) return undefined
    return this.#createShift(clock, statement, leadMs, this.#transactionLeads.get(connection) ?? leadMs)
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

  /** Returns a noun phrase for a column that may hold the real time, if a statement compares it with the moved clock or with a parameter. */
  #findStaleComparison({ schema }: ClockedStatement, { comparedNames, text }: ClockUses, isMocked: boolean): string | undefined {
    if (comparedNames.length === 0 && this.#stale.size === 0) return undefined
    const names = listNames(text)
    // Under a mocked date, the rows of `setup` and of earlier hooks have such columns too.
    const tables = isMocked ? names.flatMap((name) => schema?.findTables(name.toLowerCase()) ?? []) : []
    const stale = [...this.#stale.values(), ...tables.flatMap((table) => findClockAnalysis(this.#dialect, schema).listStamped(table))]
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

function isSameName(a: string | undefined, b: string | undefined): boolean {
  return a?.toLowerCase() === b?.toLowerCase()
}
