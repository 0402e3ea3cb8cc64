/** Gives the statements of SQLite their lead; see statement-clock.ts. */
import { memoize } from '../../../core/collections.ts'
import { getOrMake } from '../../../core/get-or-make.ts'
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
  /** The schema of the calls' latest statement, which `check` probably uses too. */
  #latest: ClockSchema | undefined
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
    this.#latest = reader && schemas.get(reader)
    return this.#statements.prepare(run, { sql, schema: this.#latest, fixedBy })
  }

  prepareDirect(sql: string): ClockShift | undefined {
    return this.#statements.prepareDirect({ sql, schema: /^\s*select\b/i.test(sql) ? this.#latest : undefined })
  }

  /** See `StatementClock.watchRows`. */
  watchRows(run: Run, reader: SqliteReader | undefined, sql: string, readResult: () => unknown): void {
    this.#statements.watchRows(run, { sql, schema: reader && this.#schemas.get(run)?.get(reader) }, readResult)
  }

  /** Records the gap of a synchronous client's statement, which always reads the real clock. */
  checkSync(run: Run, connection: SyncSqliteConnection | undefined, sql: string): void {
    if (run.callClock.isNearRealTime) return
    const statement = { sql, schema: this.#readSchemaSync(run, connection) }
    this.#statements.noteRealClock(run, statement, 'its synchronous SQLite client', this.inspectSync(run, connection, sql).compares)
  }

  /** Returns what a statement does with the clock. Without a connection, its views, triggers and defaults are unknown. */
  inspectSync(run: Run, connection: SyncSqliteConnection | undefined, sql: string): ClockUses {
    return findClockAnalysis('sqlite', this.#readSchemaSync(run, connection)).inspect(sql)
  }

  #readSchemaSync(run: Run, connection: SyncSqliteConnection | undefined): ClockSchema | undefined {
    const schemas = getOrMake(this.#schemas, run, () => new Map())
    const readSchema = (): ClockSchema | undefined => {
      try {
        return connection && this.#parse(String(connection.querySync(schemaQuery)[0]?.['json']))
      } catch {
        // The application's own statement reports a locked or closed database.
        return undefined
      }
    }
    return getOrMake(schemas, connection, readSchema)
  }
}
