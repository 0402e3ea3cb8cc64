/** The adapter's own queries on one of the application's MariaDB or MySQL connections. */

import { getOrMake } from '../../../core/get-or-make.ts'
import type { QualifiedName } from './catalog.ts'
import type { SqlClient, SqlQuerier, SqlQuery, SqlSession, SqlSessionSettings, SqlViewpoint } from './database.ts'
import { listLockRequests, mysqlIdentity, quoteTable } from './mysql-monitor.ts'
import { parseSql, type TableName } from './statement.ts'
import type { ClockShift } from './statement-clock.ts'

/** The statements that begin and end a transaction. Their suffixes override the session's `completion_type`. */
const controlStatements = {
  begin: 'start transaction',
  commit: 'commit and no chain no release',
  rollback: 'rollback and no chain no release',
}
/** The errors for a missing privilege, a value out of range, and the option `secure_timestamp`. */
const refusals: readonly number[] = [1227, 1231, 1290]
/** The query for a session's settings. MariaDB before 11.1 has only `tx_isolation`, and MySQL 8 only `transaction_isolation`. */
const settingsQuery = `select connection_id() as id, database() as name, /*M! @@tx_isolation as old, */ /*!80003 @@transaction_isolation as new, */
  /*M! @@tx_read_only + */ /*!80003 @@transaction_read_only + */ @@read_only as readOnly, ${mysqlIdentity} as server`

/** Sets the session's clock to the present plus a lead. Defaults, triggers and stored programs read that clock too. */
export async function shiftSessionClock(client: SqlQuerier, { leadMs, refuse }: ClockShift): Promise<void> {
  await client.query(`set timestamp = @@timestamp + ${leadMs / 1000}`).catch((error: { errno?: number }) => {
    // Otherwise the connection is broken, which the application's statement reports.
    if (refusals.includes(error.errno ?? 0)) refuse("the server's refusal of SET timestamp")
  })
}

export async function resetSessionClock(client: SqlQuerier): Promise<void> {
  const reset = (): Promise<unknown> => client.query('set timestamp = default')
  // The cancellation of the application's statement can arrive late, and hit this one.
  await reset()
    .catch(reset)
    .catch(() => {})
}

export class MysqlSession implements SqlSession {
  readonly #client: SqlClient
  /** Records whether the connection already held each named lock before a call asked for it. The keys are the names in hexadecimal. */
  readonly #locks: Map<string, boolean> = new Map()
  #hasLockedTables = false
  #database: string | undefined
  /** Caches whether each table is temporary, keyed by quoted name. No catalog lists temporary tables. */
  readonly #isTemporary: Map<string, boolean> = new Map()

  constructor(client: SqlClient) {
    this.#client = client
  }

  async readSettings(): Promise<SqlSessionSettings> {
    await this.#query('do 0')
    const [row] = (await this.#query(settingsQuery)) as [Record<'id' | 'name' | 'old' | 'new' | 'readOnly' | 'server', unknown>]
    this.#database = row.name === null ? undefined : String(row.name)
    this.#isTemporary.clear()
    return {
      id: Number(row.id),
      server: String(row.server),
      searchPath: this.#database === undefined ? [] : [this.#database],
      isolation: String(row.old ?? row.new),
      isReadOnly: Number(row.readOnly) > 0,
      isStandby: false,
    }
  }

  async readIdentity(): Promise<SqlViewpoint> {
    return {}
  }

  async findTemporaryTables(targets: readonly TableName[]): Promise<QualifiedName[]> {
    const tables = targets.flatMap(({ schema = this.#database, name }) => (schema === undefined ? [] : [{ schema, name }]))
    for (const table of tables.map(quoteTable).filter((one) => !this.#isTemporary.has(one))) {
      const [definition = {}] = await this.#query(`show create table ${table}`).catch(() => [])
      this.#isTemporary.set(table, /^create temporary/i.test(String(Reflect.get(definition, 'Create Table'))))
    }
    return tables.filter((table) => this.#isTemporary.get(quoteTable(table)))
  }

  readonly queryAside: SqlQuery = async (text) => {
    const isInTransaction = this.#client.isInTransaction()
    if (isInTransaction && !/^(select|show) /.test(text)) throw new Error('the statement would commit the open transaction')
    try {
      return await this.#client.query(text)
    } finally {
      if (!isInTransaction && !this.#client.isAutocommit()) await this.control('rollback')
    }
  }

  async countWrites(): Promise<number> {
    const counters = await this.#query("show session status where variable_name rlike '^Com_(insert|update|delete|replace)'")
    return (counters as { Value: unknown }[]).reduce((sum, { Value }) => sum + Number(Value), 0)
  }

  control(action: 'begin' | 'commit' | 'rollback'): Promise<unknown> {
    return this.#query(controlStatements[action])
  }

  async noteLocks(text: string): Promise<void> {
    this.#hasLockedTables ||= parseSql(text, 'mysql').verbs.includes('lock')
    for (const { name } of listLockRequests(text)) {
      const sql = `select hex(convert(${name} using utf8mb4)) as name, is_used_lock(${name}) = connection_id() as held`
      const [lock] = (await this.#query(sql)) as [{ name: string | null; held: unknown }]
      if (lock.name) getOrMake(this.#locks, lock.name, () => Number(lock.held) === 1)
    }
  }

  async releaseLocks(): Promise<void> {
    const added = [...this.#locks].filter(([, wasHeld]) => !wasHeld)
    this.#locks.clear()
    for (const [name] of added) {
      // A lock that was taken several times must be released as often.
      const sql = `select 1 from dual where release_lock(_utf8mb4 x'${name}')`
      for (let isHeld = true; isHeld; ) isHeld = (await this.#query(sql)).length > 0
    }
    if (this.#hasLockedTables) await this.#query('unlock tables')
    this.#hasLockedTables = false
  }

  async #query(sql: string): Promise<object[]> {
    return (await this.#client.query(sql)).flat()
  }
}
