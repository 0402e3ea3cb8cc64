/** The adapter's own queries on one of the application's MariaDB or MySQL connections. */
import { getOrMake } from '../../../core/get-or-make.ts'
import type { SqlClient, SqlSession, SqlSessionSettings } from './database.ts'
import { listLockRequests, mysqlIdentity } from './mysql-monitor.ts'
import { parseSql } from './statement.ts'

/** The suffix overrides `completion_type`. */
const controlStatements = {
  begin: 'start transaction',
  commit: 'commit and no chain no release',
  rollback: 'rollback and no chain no release',
}
/** MariaDB before 11.1 has only the first variable, and MySQL 8 only the second. */
const settingsQuery = `select connection_id() as id, database() as name, /*M! @@tx_isolation as old, */ /*!80003 @@transaction_isolation as new, */
  ${mysqlIdentity} as server`

export class MysqlSession implements SqlSession {
  readonly #client: SqlClient
  /** By the name of a lock, in hexadecimal, whether the connection held it before a call asked for it. */
  readonly #locks: Map<string, boolean> = new Map()
  #hasLockedTables = false

  constructor(client: SqlClient) {
    this.#client = client
  }

  async readSettings(): Promise<SqlSessionSettings> {
    await this.#query('do 0')
    const [row] = (await this.#query(settingsQuery)) as [{ id: unknown; server: string; name: string | null; old?: string; new?: string }]
    return {
      id: Number(row.id),
      server: String(row.server),
      searchPath: row.name === null ? [] : [row.name],
      isolation: String(row.old ?? row.new),
    }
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
