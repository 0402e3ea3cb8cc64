/** The adapter's own queries to MariaDB and MySQL. */
import { badOption } from '../../../core/errors.ts'
import { getOrMake } from '../../../core/get-or-make.ts'
import { type IdGenerator, type QualifiedName, SqlCatalog, type SqlRelation } from './catalog.ts'
import type { RunningStatement, SideConnection, SqlMonitor, TableChanges, TableSlice } from './database.ts'

type Row = Readonly<Record<string, string | number | null>>

const isUserSchema = (column: string): string => `${column} not in ('mysql', 'sys', 'information_schema', 'performance_schema')`
const selectFrom = (view: string, columns: string, schema = 'table_schema', table = 'table_name'): string =>
  `select ${schema} as s, ${table} as t, ${columns} from information_schema.${view} where ${isUserSchema(schema)}`
const isTriggerGrant = "privilege_type = 'TRIGGER' and replace(grantee, '''', '') = current_user()"

const catalogQueries = {
  tables: `${selectFrom('tables', 'table_type as type')} order by 1, 2`,
  triggers: selectFrom('triggers', 'action_statement as source', 'event_object_schema', 'event_object_table'),
  views: selectFrom('views', 'view_definition as source'),
  restrictions: `${selectFrom('columns', '1')} and privileges not like '%select%' union ${selectFrom('column_privileges', '1')}`,
  links: selectFrom(
    'referential_constraints',
    "unique_constraint_schema as home, referenced_table_name as parent, concat(update_rule, delete_rule) rlike 'CASCADE|SET' as cascades",
    'constraint_schema',
  ),
  keys: `${selectFrom('statistics', 'min(column_name) as name')} and non_unique = 0 group by 1, 2, index_name having count(*) = 1`,
  primaryKeys: `${selectFrom('statistics', 'column_name as name')} and index_name = 'PRIMARY'`,
  counters: `${selectFrom('columns', 'column_name as name, data_type as type')} and extra like '%auto_increment%'`,
  settings: "select @@lower_case_table_names as folds, version() like '%MariaDB%' as isMariadb",
  functions: selectFrom('routines', 'routine_definition as source', 'routine_schema', 'routine_name'),
  triggerGrants: `select null as s from information_schema.user_privileges where ${isTriggerGrant}
    union select table_schema from information_schema.schema_privileges where ${isTriggerGrant}`,
}

/**
 * The query for the connections that wait for row locks. MySQL's status text omits read-only transactions, so `data_lock_waits` is needed
 * there. MariaDB does not have that table.
 */
const lockWaitsQuery = `select processlist_id as id from performance_schema.data_lock_waits
  join performance_schema.threads on thread_id = requesting_thread_id`

export const mysqlIdentity = "concat_ws(' ', hex(@@hostname), @@port, hex(@@datadir))"

/** The value bits of the signed types narrower than `bigint`. */
const integerBits: Readonly<Record<string, number>> = { tinyint: 7, smallint: 15, mediumint: 23, int: 31 }

const bucketCount = 1024

const errorCodes = { noSuchThread: 1094, accessDenied: 1227 }

export class MysqlMonitor implements SqlMonitor {
  readonly close: () => Promise<void>
  readonly #query: (sql: string, readsTables?: boolean) => Promise<Row[]>
  #hasLockWaitsTable: boolean | undefined

  constructor(connection: SideConnection) {
    this.#query = async (sql, readsTables) => (await connection.query(sql, readsTables)).flat() as Row[]
    this.close = () => connection.close()
  }

  async identifyServer(): Promise<string> {
    return String((await this.#query(`select ${mysqlIdentity} as server`))[0]?.server)
  }

  async readCatalog(): Promise<SqlCatalog> {
    const results = await Promise.all(Object.entries(catalogQueries).map(async ([name, sql]) => [name, await this.#query(sql)]))
    const { tables, triggers, views, restrictions, links, keys, primaryKeys, counters, functions, settings, triggerGrants } =
      Object.fromEntries(results) as Record<keyof typeof catalogQueries, Row[]>
    const relations = tables.map(({ s, t, type }): SqlRelation => {
      const own = (rows: readonly Row[]): Row[] => rows.filter((row) => row.s === s && row.t === t)
      const isStored = type !== 'VIEW' && type !== 'SEQUENCE'
      const sources = own([...triggers, ...views]).map(({ source }) => source)
      return {
        schema: String(s),
        name: String(t),
        source: sources.every(Boolean) ? sources.join(';') : null,
        isStored,
        isRestricted: own(restrictions).length > 0,
        isIndirect: !isStored,
        hasTriggers: own(triggers).length > 0,
        hasUnreadableCode: own(triggers).some(({ source }) => !source),
        // MariaDB lists the triggers of a table to all who can write it.
        mayHaveUnlistedTriggers: !Number(settings[0]?.isMariadb) && !triggerGrants.some((grant) => grant.s === null || grant.s === s),
        parents: own(links).map(({ home, parent, cascades }) => ({
          schema: String(home),
          name: String(parent),
          cascades: Number(cascades) === 1,
        })),
        keys: own(keys).map(({ name }) => String(name)),
        primaryKey: own(primaryKeys).map(({ name }) => String(name)),
        generators: own(isStored ? counters : []).map((column) => ({
          schema: String(s),
          name: String(t),
          column: String(column.name),
          maxId: 2 ** (integerBits[String(column.type)] ?? 63) - 1,
        })),
      }
    })
    return new SqlCatalog(
      relations,
      functions.map(({ s, t, source }) => ({
        schema: String(s),
        name: String(t),
        source: source ? String(source) : null,
        // The server does not enforce a declaration such as READS SQL DATA.
        hasUnreadableCode: !source,
      })),
      { dialect: 'mysql', ignoresCase: Number(settings[0]?.folds) > 0 },
    )
  }

  readTables(tables: readonly SqlRelation[], limit?: number): Promise<object[][]> {
    return Promise.all(tables.map((table) => this.#query(`select * from ${quoteTable(table)}${limit ? ` limit ${limit}` : ''}`, true)))
  }

  async readTableAs(table: SqlRelation): Promise<TableSlice> {
    const read = async (columns: string): Promise<TableSlice> => {
      const rows = await this.#query(`select ${columns} from ${quoteTable(table)}`, true)
      return { rows, isFiltered: false, lacksColumns: columns !== '*' }
    }
    return read('*').catch(async (error: unknown) => {
      const columns = await this.#listReadableColumns(table)
      return columns.length > 0 ? read(columns.map(({ name }) => name).join()) : Promise.reject(error)
    })
  }

  /**
   * Returns a function that reads the changes to a table incrementally. The server computes a cryptographic digest of each bucket of rows,
   * and sends only the buckets whose digests have changed.
   */
  followTable(table: SqlRelation): () => Promise<TableChanges> {
    const [name, [key]] = [quoteTable(table), table.keys]
    const known = new Map<number, { readonly digest: unknown; readonly rows: readonly Row[] }>()
    let values: string[] | undefined
    return async () => {
      values ??= (await this.#listReadableColumns(table)).map((column) =>
        column.isLong ? `quote(sha2(${column.name}, 256))` : `quote(cast(${column.name} as binary))`,
      )
      const identity = key === undefined ? `concat(${values})` : quoteIdentifier(key)
      // Consecutive IDs share a bucket, so that the new rows of a run do not touch the buckets of all earlier ones.
      const isSequential = table.generators.some(({ column }) => column === key)
      const bucket = `ifnull(${isSequential ? `abs(${identity} div 16)` : `crc32(${identity})`}, 0) % ${bucketCount}`
      // A text that the server has truncated gets the digest NaN, which equals no other.
      const sums = await this.#query(
        `select /*+ set_var(group_concat_max_len = 1048576) */ id,
          if(length(text) < least(@@group_concat_max_len, @@max_allowed_packet), sha2(text, 256), null) as digest
          from (select ${bucket} as id, group_concat(${values} order by ${identity}) as text from ${name} group by 1) buckets`,
        true,
      )
      const digests = new Map(sums.map(({ id, digest }) => [Number(id), digest === null ? Number.NaN : String(digest)]))
      const stale = [...new Set([...known.keys(), ...digests.keys()])].filter((id) => known.get(id)?.digest !== digests.get(id))
      if (stale.length === 0) return { added: [], removed: [] }
      const found = await this.#query(`select t.*, ${bucket} as counterpoint_bucket from ${name} t where ${bucket} in (${stale})`, true)
      const fresh = new Map<number, Row[]>()
      for (const { counterpoint_bucket: id, ...row } of found) getOrMake(fresh, Number(id), () => []).push(row)
      const removed = stale.flatMap((id) => known.get(id)?.rows ?? [])
      for (const id of stale) known.set(id, { digest: digests.get(id), rows: fresh.get(id) ?? [] })
      return { added: [...fresh.values()].flat(), removed }
    }
  }

  async readNextIds(generators: readonly IdGenerator[]): Promise<number[]> {
    // MySQL caches the counter in `information_schema`, but not here.
    const definitions = await Promise.all(generators.map((generator) => this.#query(`show create table ${quoteTable(generator)}`)))
    return definitions.map(([row]) => Number(/^\)[^'\n]* AUTO_INCREMENT=(\d+)/m.exec(String(row?.['Create Table']))?.[1] ?? 1))
  }

  async readStoredIds(table: SqlRelation, column: string, min: number, max: number): Promise<number[]> {
    const name = quoteIdentifier(column)
    return (await this.#query(`select ${name} as id from ${quoteTable(table)} where ${name} between ${min} and ${max}`)).map(({ id }) =>
      Number(id),
    )
  }

  async skipIds(generator: IdGenerator, _next: number, target: number): Promise<void> {
    await this.#query(`alter table ${quoteTable(generator)} auto_increment = ${target}`)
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

  /**
   * Lists the columns of a table that the connection may read, with quoted names. A column is long if its type allows values of any size.
   */
  async #listReadableColumns(table: SqlRelation): Promise<{ readonly name: string; readonly isLong: boolean }[]> {
    const columns = await this.#query(`show full columns from ${quoteTable(table)}`)
    return columns
      .filter(({ Privileges }) => String(Privileges).includes('select'))
      .map(({ Field, Type }) => ({ name: quoteIdentifier(String(Field)), isLong: /^\w*(blob|text|json)/.test(String(Type)) }))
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
      const { name, timeout } = listLockRequests(text())[0] ?? {}
      if (name === undefined) continue
      if (/^'?0'?\s*$/.test(timeout ?? '')) return false
      const [lock] = await this.#query(`select is_used_lock(${name}) as owner`).catch(() => [])
      const owner = Number(lock?.owner)
      if (lock !== undefined && (owner === id || !(holders.has(owner) || statements.some((other) => other.id === owner)))) return false
    }
    return true
  }

  /**
   * Returns the IDs of the connections that wait for row locks. InnoDB's tables in `information_schema` are cached for 0.1 s, so they
   * cannot be used.
   */
  async #listRowLockWaiters(): Promise<number[]> {
    this.#hasLockWaitsTable ??= await this.#query(`select @@performance_schema as enabled, (${lockWaitsQuery} limit 1)`).then(
      ([row]) => Number(row?.enabled) === 1,
      () => false,
    )
    if (this.#hasLockWaitsTable) return (await this.#query(lockWaitsQuery)).map(({ id }) => Number(id))
    const [status] = await this.#query('show engine innodb status').catch((cause: { errno?: number }) => {
      if (cause.errno !== errorCodes.accessDenied) throw cause
      const error = badOption('checkRaces needs the PROCESS privilege to see lock waits; run: GRANT PROCESS ON *.* TO the user')
      throw Object.assign(error, { cause })
    })
    // The report of the latest deadlock, above the list, describes finished transactions in the same terms.
    const [, list = ''] = String(status?.Status).split('LIST OF TRANSACTIONS FOR EACH SESSION:')
    const waiting = list.split('---TRANSACTION').filter((transaction) => /^LOCK WAIT/m.test(transaction))
    return waiting.map((transaction) => Number(/(?:MariaDB|MySQL) thread id (\d+),/.exec(transaction)?.[1]))
  }
}

/** Returns the arguments of each `GET_LOCK` in a statement, as SQL. It omits names whose evaluation could have an effect. */
export function listLockRequests(text: string): { readonly name: string; readonly timeout: string }[] {
  const literals = /'(?:[^'\\]|\\.)*'|"(?:[^"\\]|\\.)*"/g
  const masked = text.replace(literals, (literal) => '?'.repeat(literal.length))
  return [...masked.matchAll(/\bget_lock\s*\(((?:\((?:[^()]|\([^()]*\))*\)|[^(),])+),\s*([^)]*)\)/dgi)].flatMap((match) => {
    const hasEffect = /:=|`|\b(?!(concat|concat_ws|database|schema|md5|sha[12]?|crc32|left|lower|upper)\b)\w+\s*\(/i.test(match[1] ?? '')
    const [, name = '', timeout = ''] = (match.indices ?? []).map((range) => text.slice(...(range ?? [])))
    return hasEffect ? [] : [{ name, timeout }]
  })
}

function quoteIdentifier(name: string): string {
  return `\`${name.replaceAll('`', '``')}\``
}

export function quoteTable({ schema, name }: QualifiedName): string {
  return `${quoteIdentifier(schema)}.${quoteIdentifier(name)}`
}
