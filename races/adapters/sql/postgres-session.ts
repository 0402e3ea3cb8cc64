/** The adapter's own queries on one of the application's PostgreSQL connections. */
import type { QualifiedName } from './catalog.ts'
import type { SqlQuerier, SqlQuery, SqlSession, SqlSessionSettings, SqlViewpoint } from './database.ts'
import { postgresIdentity, quoteText } from './postgres-monitor.ts'
import type { TableName } from './statement.ts'

/** Returns, for each advisory lock of the session, the expression that releases it once. */
const unlocksQuery = `select format('pg_advisory_unlock%s(%s)', case mode when 'ShareLock' then '_shared' end,
    case objsubid when 1 then (classid::int8 << 32 | objid::int8)::text else classid::int4 || ', ' || objid::int4 end) as value
  from pg_locks where locktype = 'advisory' and pid = pg_backend_pid()`
const settingsQuery = `select json_build_object('id', pg_backend_pid(), 'searchPath', current_schemas(false),
  'server', ${postgresIdentity}, 'isolation', current_setting('default_transaction_isolation'),
  'isReadOnly', current_setting('default_transaction_read_only')::bool, 'isStandby', pg_is_in_recovery(),
  'temporaryTables', case pg_my_temp_schema() when 0 then '{}'
    else array(select relname from pg_class where relnamespace = pg_my_temp_schema() and relkind in ('r', 'p') order by 1) end)::text as value`
const undoAside = 'rollback to counterpoint; release counterpoint'

export class PostgresSession implements SqlSession {
  readonly #client: SqlQuerier
  /** The result of `unlocksQuery` before the calls took their first lock. */
  #earlierLocks: readonly string[] | undefined
  #temporaryTables: readonly string[] = []

  constructor(client: SqlQuerier) {
    this.#client = client
  }

  async readSettings(): Promise<SqlSessionSettings> {
    const [text = ''] = await this.#readValues(settingsQuery)
    const settings = JSON.parse(text) as SqlSessionSettings & { readonly temporaryTables: readonly string[] }
    this.#temporaryTables = settings.temporaryTables
    return settings
  }

  async readIdentity(settingNames: readonly string[]): Promise<SqlViewpoint> {
    const rows = await this.queryAside(`select json_strip_nulls(json_object_agg(name,
      case name when 'role' then current_user::text else current_setting(name, true) end)) as identity
      from unnest(array[${['search_path', ...settingNames, 'role'].map(quoteText)}]) name`)
    return (rows as [[{ identity: SqlViewpoint }]])[0][0].identity
  }

  async findTemporaryTables(targets: readonly TableName[], runsCode: boolean): Promise<QualifiedName[]> {
    const isTarget = (table: string): boolean => targets.some(({ schema = 'pg_temp', name }) => schema === 'pg_temp' && name === table)
    return this.#temporaryTables.filter((name) => runsCode || isTarget(name)).map((name) => ({ schema: 'pg_temp', name }))
  }

  readonly queryAside: SqlQuery = async (text: string): Promise<object[][]> => {
    if (!this.#client.isInTransaction()) return this.#client.query(text)
    try {
      return (await this.#client.query(`savepoint counterpoint; ${text}; ${undoAside}`)).slice(1, -2)
    } catch (error) {
      await this.#client.query(undoAside).catch(() => {})
      throw error
    }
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
