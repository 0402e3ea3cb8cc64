/** Decides with which lead each SQL statement reads the clock, and notices when a statement cannot get one; see database-clock.ts. */

import { getOrMake } from '../../../core/get-or-make.ts'
import { formatLeadComment } from '../../../servers/relay/postgres/virtual-catalog.ts'
import { rawContext } from '../../scheduler/context.ts'
import type { DatabaseClock } from '../../scheduler/database-clock.ts'
import { noteRealComparison, noteRealReading } from '../../scheduler/real-clock.ts'
import type { Run } from '../../scheduler/run.ts'
import { timeWord } from './clock-reads.ts'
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
  /** The statements that each run's `setup` has sent under a mocked date, until a call's statement brings the schema that explains them. */
  readonly #setupStatements: WeakMap<Run, ClockedStatement[]> = new WeakMap()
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
    const { sql, filled = sql, schema, fixedBy } = statement
    const analysis = findClockAnalysis(this.#dialect, schema, clock?.isMovable === true && fixedBy === undefined)
    const uses = analysis.inspect(timeWord.test(filled) ? filled : sql, fixedBy)
    if (uses.obstacle !== undefined) clock?.stop(uses.obstacle)
    if (schema !== undefined) this.#reviewSetup(run, schema)
    if (!clock?.isMovable) {
      if (uses.compares) noteRealComparison(run, sql, clock?.obstacle)
      if (uses.reads) await noteRealReading(run, sql, uses.compares)
      return undefined
    }
    if (uses.reads && callClock.leadMs !== 0 && this.#keepsRealReading(uses, statement)) await noteRealReading(run, sql, false)
    const { connection = this, isInTransaction = false } = statement.session ?? {}
    const leadMs = clock.takeLead()
    if (!isInTransaction) this.#transactionLeads.set(connection, leadMs)
    if (fixedBy !== undefined || !(uses.reads || this.#dialect === 'mysql' || this.#mayBeVirtual(schema))) return undefined
    return this.#createShift(clock, statement, leadMs, this.#transactionLeads.get(connection) ?? leadMs)
  }

  /** Like `prepare`, for a statement that is sent directly, such as one of `setup` or `check`. */
  prepareDirect(statement: ClockedStatement): ClockShift | undefined {
    const run = rawContext()?.call.run
    const isSetup = run?.phase === 'setup'
    if (isSetup) this.#clock = run.settings.databaseClock
    const clock = this.#clock
    if (isSetup && run.leadMs !== 0) getOrMake(this.#setupStatements, run, () => []).push(statement)
    if (clock === undefined || clock.takeLead() === 0) return undefined
    if (run !== undefined && !isSetup && /^\s*(select|with)\b/i.test(statement.sql)) {
      // `check` must not judge the times that the calls have stored by another clock.
      const { obstacle } = findClockAnalysis(this.#dialect, statement.schema, true).inspect(statement.sql)
      if (obstacle !== undefined) clock.stop(obstacle)
    }
    return this.#createShift(clock, statement, clock.takeLead(), clock.takeLead())
  }

  /** Records the statements of `setup` that may have stored the real time. Those that were sent without a schema kept their defaults. */
  #reviewSetup(run: Run, schema: ClockSchema): void {
    const isMovable = this.#clock?.isMovable === true
    for (const statement of this.#setupStatements.get(run)?.splice(0) ?? []) {
      const uses = findClockAnalysis(this.#dialect, schema, isMovable).inspect(statement.sql)
      if (isMovable ? this.#keepsRealReading(uses, statement) : uses.reads)
        run.callClock.strayReadings.push({ statement: statement.sql, skippedMs: undefined })
    }
  }

  /** Returns whether a statement stores or returns a reading of the real clock although it gets a lead. */
  #keepsRealReading({ text, storesReading, returnsReading, defaulted }: ClockUses, statement: ClockedStatement): boolean {
    if (storesReading || returnsReading || defaulted.length === 0) return storesReading || returnsReading
    const covered = statement.fixedBy === undefined ? this.#shift(text, statement, 1, 1).covered : []
    return !defaulted.every(({ table, column }) => covered.some((one) => isSameName(one.table, table) && isSameName(one.column, column)))
  }

  #createShift(clock: DatabaseClock, statement: ClockedStatement, leadMs: number, transactionLeadMs: number): ClockShift | undefined {
    if (leadMs === 0 && transactionLeadMs === 0) return undefined
    if (this.#dialect === 'mysql') clock.noteMoved()
    const comment = this.#mayBeVirtual(statement.schema) ? formatLeadComment(transactionLeadMs, leadMs) : ''
    // With a virtual clock, the rewriting only turns keywords into calls of the functions that add the lead.
    const leads = statement.schema?.hasVirtualClock ? ([0, 0] as const) : ([leadMs, transactionLeadMs] as const)
    const rewrite = (sql: string): string => {
      const shifted = this.#shift(new SqlText(sql, this.#dialect), statement, ...leads).sql + comment
      if (shifted !== sql) clock.noteMoved()
      return shifted
    }
    return { leadMs, rewrite, refuse: (obstacle) => clock.stop(obstacle) }
  }

  #mayBeVirtual(schema: ClockSchema | undefined): boolean {
    return this.#dialect === 'postgres' && schema?.hasVirtualClock !== false
  }

  #shift(text: SqlText, { schema, searchPath }: ClockedStatement, leadMs: number, transactionLeadMs: number): ShiftedSql {
    const findDefaults = (qualifier: string | undefined, name: string): ColumnDefaults | undefined => {
      const tables = schema?.findTables(name.toLowerCase()).filter((table) => this.#dialect === 'sqlite' || table.name === name) ?? []
      const path = qualifier === undefined ? searchPath : [qualifier]
      if (path === undefined) return tables.length === 1 ? tables[0]?.columns : undefined
      return path.flatMap((one) => tables.filter((table) => table.schema === one))[0]?.columns
    }
    return shiftSql(text, { dialect: this.#dialect, leadMs, transactionLeadMs, findDefaults, isClockUnknown: schema === undefined })
  }
}

function isSameName(a: string, b: string): boolean {
  return a.toLowerCase() === b.toLowerCase()
}
