/** The adapter's own queries on one of the application's PostgreSQL connections. */
import type { SqlClient, SqlSession, SqlSessionSettings } from './database.ts'
import { postgresIdentity } from './postgres-monitor.ts'

/** Returns, for each advisory lock of the session, the expression that releases it once. */
const unlocksQuery = `select format('pg_advisory_unlock%s(%s)', case mode when 'ShareLock' then '_shared' end,
    case objsubid when 1 then (classid::int8 << 32 | objid::int8)::text else classid::int4 || ', ' || objid::int4 end) as value
  from pg_locks where locktype = 'advisory' and pid = pg_backend_pid()`
const settingsQuery = `select json_build_object('id', pg_backend_pid(), 'searchPath', current_schemas(false),
  'server', ${postgresIdentity}, 'isolation', current_setting('default_transaction_isolation'))::text as value`

export class PostgresSession implements SqlSession {
  readonly #client: SqlClient
  /** The result of `unlocksQuery` before the calls took their first lock. */
  #earlierLocks: readonly string[] | undefined

  constructor(client: SqlClient) {
    this.#client = client
  }

  async readSettings(): Promise<SqlSessionSettings> {
    const [settings = ''] = await this.#readValues(settingsQuery)
    return JSON.parse(settings) as SqlSessionSettings
  }

  control(action: 'begin' | 'commit' | 'rollback'): Promise<unknown> {
    return this.#client.query(action)
  }

  async noteLocks(): Promise<void> {
    this.#earlierLocks ??= await this.#readValues(unlocksQuery)
  }

  async releaseLocks(): Promise<void> {
    const kept = this.#earlierLocks
    this.#earlierLocks = undefined
    // A lock that was taken several times must be released as often.
    for (let hasReleased = kept !== undefined; hasReleased; ) {
      const unlocks = (await this.#readValues(unlocksQuery)).filter((unlock) => !kept?.includes(unlock))
      hasReleased = unlocks.length > 0 && (await this.#readValues(`select unnest(array[${unlocks}])::text as value`)).includes('true')
    }
  }

  async #readValues(text: string): Promise<string[]> {
    return ((await this.#client.query(text)).flat() as { value: string }[]).map(({ value }) => value)
  }
}
