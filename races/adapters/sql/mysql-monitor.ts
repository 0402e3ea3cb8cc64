/** The adapter's own queries to MariaDB and MySQL. */
import { SqlCatalog, type SqlRelation } from './catalog.ts'
import { type IdAdvance, maxAdvancedId, type RunningStatement, type SqlMonitor } from './database.ts'

type Row = Readonly<Record<string, string | number | null>>

const isUserSchema = (column: string): string => `${column} not in ('mysql', 'sys', 'information_schema', 'performance_schema')`
const selectFrom = (view: string, columns: string, schema = 'table_schema', table = 'table_name'): string =>
  `select ${schema} as s, ${table} as t, ${columns} from information_schema.${view} where ${isUserSchema(schema)}`

const catalogQueries = {
  tables: `${selectFrom('tables', 'table_type as type')} order by 1, 2`,
  triggers: selectFrom('triggers', '1', 'event_object_schema', 'event_object_table'),
  links: selectFrom(
    'referential_constraints',
    "referenced_table_name as parent, concat(update_rule, delete_rule) rlike 'CASCADE|SET' as cascades",
    'constraint_schema',
  ),
  keys: `${selectFrom('statistics', 'min(column_name) as name')} and non_unique = 0 group by 1, 2, index_name having count(*) = 1`,
  counters: `${selectFrom('columns', '1')} and extra like '%auto_increment%' and data_type in ('int', 'bigint')`,
  functions: selectFrom('routines', '1', 'routine_schema', 'routine_name'),
}

/** MySQL's status text omits read-only transactions, so this table is needed there. MariaDB does not have it. */
const lockWaitsQuery = `select processlist_id as id from performance_schema.data_lock_waits
  join performance_schema.threads on thread_id = requesting_thread_id`

const errorCodes = { noSuchThread: 1094, accessDenied: 1227 }

export class MysqlMonitor implements SqlMonitor {
  readonly close: () => Promise<void>
  readonly #query: (sql: string) => Promise<Row[]>
  #hasLockWaitsTable: boolean | undefined

  constructor(query: (sql: string) => Promise<unknown>, close: () => Promise<void>) {
    this.#query = query as (sql: string) => Promise<Row[]>
    this.close = close
  }

  async readCatalog(): Promise<SqlCatalog> {
    const results = await Promise.all(Object.entries(catalogQueries).map(async ([name, sql]) => [name, await this.#query(sql)]))
    const { tables, triggers, links, keys, counters, functions } = Object.fromEntries(results) as Record<keyof typeof catalogQueries, Row[]>
    const relations = tables.map(({ s, t, type }): SqlRelation => {
      const own = (rows: readonly Row[]): Row[] => rows.filter((row) => row.s === s && row.t === t)
      const isStored = type !== 'VIEW' && type !== 'SEQUENCE'
      return {
        schema: String(s),
        name: String(t),
        isStored,
        isIndirect: !isStored,
        hasTriggers: own(triggers).length > 0,
        parents: own(links).map(({ parent }) => String(parent)),
        cascadingParents: own(links).flatMap(({ parent, cascades }) => (Number(cascades) === 1 ? [String(parent)] : [])),
        keys: own(keys).map(({ name }) => String(name)),
        generators: own(counters).map(() => quoteTable(String(s), String(t))),
      }
    })
    return new SqlCatalog(
      relations,
      functions.map(({ t }) => String(t)),
    )
  }

  readTables(tables: readonly SqlRelation[]): Promise<object[][]> {
    return Promise.all(tables.map(({ schema, name }) => this.#query(`select * from ${quoteTable(schema, name)}`)))
  }

  async advanceIds(advances: readonly IdAdvance[]): Promise<void> {
    for (const { generator, amount } of advances) {
      // MySQL caches the counter in `information_schema`, but not here.
      const [definition] = await this.#query(`show create table ${generator}`)
      const next = Number(/^\).* AUTO_INCREMENT=(\d+)/m.exec(String(definition?.['Create Table']))?.[1] ?? 1) + amount
      // Without the ALTER privilege, or while `setup` holds a transaction open, the IDs stay as they are, and the oracle reports any doubt.
      if (next < maxAdvancedId) await this.#query(`alter table ${generator} auto_increment = ${next}`).catch(() => {})
    }
  }

  async areAllBlocked(statements: readonly RunningStatement[], holders: ReadonlySet<number>): Promise<boolean> {
    // Then the statements can only be slow, or in a deadlock that the server is about to resolve.
    if (holders.size === 0) return false
    if (!(await this.#areAllWaiting(statements, holders))) return false
    if (statements.length === 1) return true
    // A request that closes a cycle appears to wait until the server has found the deadlock.
    await new Promise((resolve) => setTimeout(resolve, 2))
    return this.#areAllWaiting(statements, holders)
  }

  async cancel(id: number): Promise<void> {
    await this.#query(`kill query ${id}`).catch((error: { errno?: number }) => {
      if (error.errno !== errorCodes.noSuchThread) throw error
    })
  }

  async #areAllWaiting(statements: readonly RunningStatement[], holders: ReadonlySet<number>): Promise<boolean> {
    const rowWaiters = await this.#listRowLockWaiters()
    const others = statements.filter(({ id }) => !rowWaiters.includes(id))
    if (others.length === 0) return true
    const threads = await this.#query('show processlist')
    for (const { id, text } of others) {
      const state = String(threads.find(({ Id }) => Number(Id) === id)?.State)
      if (!/^(User lock|Waiting for .*lock)$/.test(state)) return false
      if (state !== 'User lock') continue
      // A thread keeps this state until it wakes up, although it already owns the lock or has a timeout of 0.
      const [, name, timeout] = /get_lock\s*\(((?:'(?:[^'\\]|\\.)*'|\([^()]*\)|[^'(),])+),\s*([^)]*)\)/i.exec(text()) ?? []
      if (name === undefined) continue
      if (/^'?0'?\s*$/.test(timeout ?? '')) return false
      const [lock] = await this.#query(`select is_used_lock(${name}) as owner`).catch(() => [])
      const owner = Number(lock?.owner)
      if (lock !== undefined && (owner === id || !(holders.has(owner) || statements.some((other) => other.id === owner)))) return false
    }
    return true
  }

  /** InnoDB's tables in `information_schema` are cached for 0.1 s, so they cannot be used. */
  async #listRowLockWaiters(): Promise<number[]> {
    this.#hasLockWaitsTable ??= await this.#query(`select @@performance_schema as enabled, (${lockWaitsQuery} limit 1)`).then(
      ([row]) => Number(row?.enabled) === 1,
      () => false,
    )
    if (this.#hasLockWaitsTable) return (await this.#query(lockWaitsQuery)).map(({ id }) => Number(id))
    const [status] = await this.#query('show engine innodb status').catch((cause: { errno?: number }) => {
      if (cause.errno !== errorCodes.accessDenied) throw cause
      throw new Error('checkRaces needs the PROCESS privilege to see lock waits; run: GRANT PROCESS ON *.* TO the user', { cause })
    })
    // The report of the latest deadlock, above the list, describes finished transactions in the same terms.
    const [, list = ''] = String(status?.Status).split('LIST OF TRANSACTIONS FOR EACH SESSION:')
    const waiting = list.split('---TRANSACTION').filter((transaction) => /^LOCK WAIT/m.test(transaction))
    return waiting.map((transaction) => Number(/(?:MariaDB|MySQL) thread id (\d+),/.exec(transaction)?.[1]))
  }
}

function quoteTable(schema: string, name: string): string {
  return [schema, name].map((part) => `\`${part.replaceAll('`', '``')}\``).join('.')
}
