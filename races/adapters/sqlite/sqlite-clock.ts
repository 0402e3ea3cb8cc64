/** Gives the statements of SQLite their lead; see statement-clock.ts. */
import { memoize } from '../../../core/collections.ts'
import { getOrMake } from '../../../core/get-or-make.ts'
import { noteRealComparison } from '../../scheduler/real-clock.ts'
import type { Run } from '../../scheduler/run.ts'
import { type ClockSchema, type ClockTable, type ClockUses, findClockAnalysis } from '../sql/clock-uses.ts'
import { type ClockShift, StatementClock } from '../sql/statement-clock.ts'
import type { SqliteReader, SyncSqliteConnection } from './changed-tables.ts'

const schemaQuery = `select json_group_array(json_object('name', name, 'readCode', iif(type = 'view', sql, ''),
    'writeCode', (select coalesce(group_concat(sql, ';'), '') from sqlite_master t where t.type = 'trigger' and t.tbl_name = m.name collate nocase),
    'columns', json(iif(type = 'view' or sql like 'create virtual%', '[]',
      (select json_group_array(json_object('name', c.name, 'expression', c.dflt_value, 'isWritable', 1)) from pragma_table_info(m.name) c))))) as json
  from sqlite_master m where type in ('table', 'view')`

export class SqliteClock {
  readonly #statements: StatementClock = new StatementClock('sqlite')
  /** The schema of each connection in each run. */
  readonly #schemas: WeakMap<Run, Map<SqliteReader, ClockSchema | undefined>> = new WeakMap()
  /** The schema that each connection had in the calls' latest statement, until a direct statement may have changed it. */
  readonly #latest: WeakMap<SqliteReader, ClockSchema | undefined> = new WeakMap()
  readonly #parse: (json: string) => ClockSchema = memoize((json: string): ClockSchema => {
    const tables = (JSON.parse(json) as ClockTable[]).map((table) => ({ ...table, schema: 'main' }))
    return { findTables: (name) => tables.filter((table) => table.name.toLowerCase() === name), listFunctionSources: () => [] }
  })

  /** See `StatementClock.prepare`. The schema is read before a connection's first statement, since a read would lock it in a transaction. */
  async prepare(run: Run, reader: SqliteReader | undefined, sql: string, fixedBy: string | undefined): Promise<ClockShift | undefined> {
    const schemas = getOrMake(this.#schemas, run, () => new Map())
    if (reader !== undefined && !schemas.has(reader)) {
      const [row] = await reader.query(schemaQuery).catch(() => [])
      schemas.set(reader, row && this.#parse(String(row['json'])))
    }
    const schema = reader && schemas.get(reader)
    if (reader !== undefined) this.#latest.set(reader, schema)
    return this.#statements.prepare(run, { sql, schema, fixedBy })
  }

  prepareDirect(reader: SqliteReader | undefined, sql: string): ClockShift | undefined {
    if (reader !== undefined && /\b(create|alter|drop)\s/i.test(sql)) this.#latest.delete(reader)
    return this.#statements.prepareDirect({ sql, schema: reader && this.#latest.get(reader) })
  }

  /**
   * Records a statement of a synchronous client whose connection keeps the real clock.
   * @param sql its text, if the client reveals it
   */
  checkSync(run: Run, connection: SyncSqliteConnection | undefined, sql: string | undefined): void {
    const { callClock } = run
    const isSetup = run.phase === 'setup'
    if (isSetup ? run.leadMs === 0 : callClock.isNearRealTime) return
    // The schema is not final before the calls.
    const uses = sql === undefined || isSetup ? undefined : this.inspectSync(run, connection, sql)
    const statement = sql ?? 'one that was prepared before the search'
    if (uses?.compares) noteRealComparison(run, statement, 'its SQLite client, whose clock cannot be replaced')
    const isKnown = sql !== undefined && connection !== undefined
    const reads = !isKnown || (uses ?? findClockAnalysis('sqlite', this.#querySchema(connection)).inspect(sql)).reads
    if (reads) callClock.strayReadings.push({ statement, skippedMs: isSetup ? undefined : callClock.skippedMs })
  }

  /** Returns what a statement does with the clock. Without a connection, its views, triggers and defaults are unknown. */
  inspectSync(run: Run, connection: SyncSqliteConnection | undefined, sql: string): ClockUses {
    const schemas = getOrMake(this.#schemas, run, () => new Map())
    return findClockAnalysis(
      'sqlite',
      getOrMake(schemas, connection, () => this.#querySchema(connection)),
    ).inspect(sql)
  }

  #querySchema(connection: SyncSqliteConnection | undefined): ClockSchema | undefined {
    try {
      return connection && this.#parse(String(connection.querySync(schemaQuery)[0]?.['json']))
    } catch {
      // The application's own statement reports a locked or closed database.
      return undefined
    }
  }
}
