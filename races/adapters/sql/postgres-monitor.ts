/** The adapter's own queries to PostgreSQL. */
import { isLeadFunction } from '../../../servers/relay/postgres/virtual-catalog.ts'
import { type IdGenerator, type QualifiedName, SqlCatalog, type SqlObject, type SqlRelation } from './catalog.ts'
import type { RunningStatement, SideConnection, SqlMonitor, SqlViewpoint, TableChanges, TableSlice } from './database.ts'
import { PostgresRows } from './postgres-rows.ts'

interface PostgresSequence extends IdGenerator {
  readonly start: number
  readonly increment: number
  readonly canSelect: boolean
}

interface LockWaits {
  readonly id: number
  readonly blockers: readonly number[]
}

const isUserSchema = "nspname !~ '^pg_' and nspname <> 'information_schema'"

/** The extensions whose volatile functions only generate values, change settings, or change the row of their trigger. */
const harmlessLibraries =
  'crypt|sodium|uuid|ulid|idkit|moddatetime|insert_username|autoinc|tcn|tablefunc|pg_trgm|pg_stat_statements|postgis|vector|timescaledb'

/**
 * The functions that can access data. A volatile one in an untrusted language, such as C, can write anything, even on another server. Of
 * the built-in functions, only those for large objects write.
 */
const userFunctions = `select p.oid, nspname::text as schema, proname::text as name, prosrc, proconfig, prosecdef,
    case when pronargdefaults > 0 then pg_get_function_arguments(p.oid) end as arguments,
    case prosrc when '' then to_jsonb(p) ->> 'prosqlbody' end as tree,
    not lanpltrusted and provolatile = 'v' as "hasUnreadableCode", provolatile = 's' as "isStable"
  from pg_proc p join pg_namespace n on n.oid = pronamespace join pg_language l on l.oid = prolang
  where case when lanname not in ('c', 'internal') then ${isUserSchema} and provolatile <> 'i'
    when ${isUserSchema} then provolatile = 'v' and coalesce(probin, '') !~ '(${harmlessLibraries})[^/]*$'
    else proname ~ '^lo_?(creat|import|from_bytea|put|write|truncate|unlink)' end`

/** A SQL expression that identifies a server, whatever the session's settings are. */
export const postgresIdentity = 'floor(extract(epoch from pg_postmaster_start_time()) * 1000)::int8::text'

/** The code that can read a setting: the parse trees of policies and of functions in standard SQL, and the texts of other functions. */
const settingUsesQuery = `select concat(polqual, polwithcheck) as code from pg_policy
  union all select concat(prosrc, to_jsonb(p) ->> 'prosqlbody') from pg_proc p join pg_namespace n on n.oid = pronamespace
  where ${isUserSchema} and (prosrc = '' or prosrc ~* 'current_setting')`

/** Matches a call of `current_setting`, whose OIDs are 2077 and 3294, unless its first argument is a literal. */
const computedSettingName = /:funcid (2077|3294) [^{]*\{(?!CONST )|\bcurrent_setting"?\s*\((?!\s*'+[\w.-]+'+(::\w+)?\s*[,)])/i

const omitPositions = (tree: string): string => `regexp_replace(${tree}::text, ':[a-z_]*(location|_len|_start|_end) -?[0-9]+', '', 'g')`

/**
 * A SQL condition that holds if a row security policy admits writes under a condition that no policy for reading has. It does not hold if a
 * policy lets all rows be read.
 */
const allowsBlindWrites = `exists (select from pg_policy w where polrelid = c.oid and case when polcmd = 'r' then not polpermissive
  else polpermissive and not exists (select from pg_policy r where r.polrelid = c.oid and r.polpermissive and r.polcmd in ('r', '*')
    and (r.polroles @> w.polroles or r.polroles = '{0}')
    and (r.polqual::text like '{CONST %:constvalue 1 [ 1 %'
      or ${omitPositions('r.polqual')} = ${omitPositions('coalesce(w.polwithcheck, w.polqual)')})) end)`

/** Returns an expression for the names of the relations and functions that an object uses. */
const listDependencies = (catalog: string, id: string): string =>
  `(select string_agg(case refclassid when 'pg_class'::regclass then refobjid::regclass::text
    when 'pg_proc'::regclass then refobjid::regproc::text end, ' ') from pg_depend where classid = '${catalog}'::regclass and objid = ${id})`

/**
 * Returns an expression for SQL that stands for a parse tree: it compares with the clock if the tree reads it, and with each function of
 * the user's that the tree calls. The numbers are the OIDs of `now()` and its kin.
 */
const summarizeTree = (tree: string): string =>
  `(select string_agg('where ' || coalesce(id[1]::oid::regproc::text || '()', 'current_timestamp') || ';', ' ')
    from regexp_matches(${tree}::text, ':funcid (?:([0-9]{5,})|1299|264[789]) |SQLVALUEFUNCTION :op [0-8] ', 'g') id)`

/** An expression for `SqlRelation.clock`. Without a relation, `pg_get_expr` takes no lock. */
const clockParts = `json_build_object(
  'readCode', array_to_string(array(
    select concat(${summarizeTree('ev_action')}, ${listDependencies('pg_rewrite', 'r.oid')}) from pg_rewrite r where ev_class = c.oid and relkind = 'v'
    union all select ${summarizeTree('concat(polqual, polwithcheck)')} from pg_policy where polrelid = c.oid and relrowsecurity), ';'),
  'writeCode', array_to_string(array(
    select concat(${summarizeTree('tgqual')}, tgfoid::regproc, '(', split_part(encode(tgargs, 'escape'), chr(92), 1), ')') from pg_trigger
      where tgrelid = c.oid and not tgisinternal
    union all select ${summarizeTree('conbin')} from pg_constraint where conrelid = c.oid
    union all select ${summarizeTree('ev_action')} from pg_rewrite where ev_class = c.oid and ev_type <> '1'), ';'),
  'columns', array(select json_build_object('name', attname, 'isWritable', attacl is null and has_table_privilege(c.oid, 'insert'),
      'expression', case when adbin::text ~ 'FUNC|COERCEVIAIO' and adbin::text !~ '[{]VAR ' then pg_get_expr(adbin, 0) end)
    from pg_attribute left join pg_attrdef on adrelid = attrelid and adnum = attnum
    where attrelid = c.oid and attnum > 0 and not attisdropped order by attnum))`

/**
 * The query that reads a database's schema. Without a search path, the server qualifies every name. Functions such as `pg_get_ruledef` are
 * avoided, because they lock tables, and would wait for a transaction that has truncated one.
 */
const catalogQuery = `select set_config('search_path', '', true);
  with functions as (${userFunctions}),
  defaults as (select adrelid, adnum, refclassid, refobjid from pg_attrdef a join pg_depend on classid = 'pg_attrdef'::regclass and objid = a.oid),
  sequences as (
    select owner, nspname as schema, relname as name, attname as column, seqstart as start, seqincrement as increment,
      least(seqmax, case atttypid when 'int2'::regtype then 32767 when 'int4'::regtype then 2147483647 end) as "maxId",
      has_sequence_privilege(seqrelid, 'select') as "canSelect"
    from (select adrelid, adnum, refobjid from defaults where refclassid = 'pg_class'::regclass
      union select refobjid, refobjsubid, objid from pg_depend where classid = 'pg_class'::regclass and deptype = 'i') u(owner, number, id)
    join pg_sequence on seqrelid = id join pg_class s on s.oid = id join pg_namespace n on n.oid = relnamespace
    join pg_attribute on attrelid = owner and attnum = number
    where seqincrement > 0 and has_sequence_privilege(seqrelid, 'select, usage') and has_schema_privilege(n.oid, 'usage'))
  select nspname::text as schema, relname::text as name,
    relkind in ('r', 'p') and not relispartition as "isStored", relkind = 'f' as "isForeign", relkind = 'm' as "isMaterialized",
    not has_table_privilege(c.oid, 'select') or not has_schema_privilege(n.oid, 'usage') or row_security_active(c.oid) as "isRestricted",
    ${allowsBlindWrites} as "allowsBlindWrites",
    array_to_string(array(select 'rule ' || ${listDependencies('pg_rewrite', 'r.oid')} from pg_rewrite r where ev_class = c.oid
      union all select tgfoid::regproc || ' ' || replace(encode(tgargs, 'escape'), chr(92) || '000', ' ') from pg_trigger
        where tgrelid = c.oid and not tgisinternal
      union all select refobjid::regproc::text from defaults where adrelid = c.oid and refclassid = 'pg_proc'::regclass
      union all select inhparent::regclass::text from pg_inherits where inhrelid = c.oid), ' ') as source,
    relkind <> 'r' or relhasrules or relrowsecurity or relhassubclass or exists (select from pg_inherits where inhrelid = c.oid) as "isIndirect",
    exists (select from pg_trigger where tgrelid = c.oid and not tgisinternal)
      or exists (select from defaults join functions f on f.oid = refobjid where adrelid = c.oid and refclassid = 'pg_proc'::regclass)
      or exists (select from pg_constraint k join pg_depend on classid = 'pg_constraint'::regclass and objid = k.oid
        join functions f on f.oid = refobjid where conrelid = c.oid and refclassid = 'pg_proc'::regclass) as "hasTriggers",
    to_json(array(select json_build_object('schema', pn.nspname, 'name', p.relname,
        'cascades', confdeltype not in ('a', 'r') or confupdtype not in ('a', 'r'))
      from pg_constraint join pg_class p on p.oid = confrelid join pg_namespace pn on pn.oid = p.relnamespace
      where conrelid = c.oid)) as parents,
    array(select attname::text from pg_index join pg_attribute on attrelid = indrelid and attnum = indkey[0]
      where indrelid = c.oid and indisunique and indnatts = 1 and indpred is null) as keys,
    array(select attname::text from pg_index join pg_attribute on attrelid = indrelid and attnum = any(indkey)
      where indrelid = c.oid and indisprimary) as "primaryKey",
    to_json(array(select to_json(s) from sequences s where owner = c.oid order by name)) as generators,
    ${clockParts} as clock
  from pg_class c join pg_namespace n on n.oid = relnamespace
  where ${isUserSchema} and relkind in ('r', 'p', 'v', 'm', 'f') order by 1, 2;
  select schema, name, "hasUnreadableCode", "isStable", concat_ws(' ', prosrc, proconfig, case when prosecdef then 'security definer' end,
    ${listDependencies('pg_proc', 'f.oid')}) as source,
    concat_ws(';', replace(arguments, ', ', ';'), prosrc, ${summarizeTree('tree')}) as "clockSource" from (${userFunctions}) f;
  select proname from pg_proc where ${isLeadFunction};
  ${settingUsesQuery}`

const insufficientPrivilege = '42501'

const lockTag = (lock: string): string =>
  `(${['locktype', 'database', 'relation', 'page', 'tuple', 'virtualxid', 'transactionid', 'classid', 'objid', 'objsubid'].map((column) => `${lock}.${column}`)})::text`

/**
 * The query for which connections block which others. It omits blockers that are only ahead in a lock's queue. The server resolves a cycle
 * through those by reordering the queue.
 */
const hardWaitsQuery = `with locks as (select * from pg_locks)
  select w.pid as id, array_agg(h.pid) as blockers from locks w join locks h on ${lockTag('w')} = ${lockTag('h')}
  where not w.granted and h.granted and h.pid = any(pg_blocking_pids(w.pid)) group by 1`

export class PostgresMonitor implements SqlMonitor {
  readonly close: () => Promise<void>
  readonly #query: SideConnection['query']

  constructor(connection: SideConnection) {
    this.#query = connection.query
    this.close = () => connection.close()
  }

  async identifyServer(): Promise<string> {
    const [[row]] = (await this.#query(`select ${postgresIdentity} as server`)) as [[{ server: string }]]
    return row.server
  }

  async readCatalog(): Promise<SqlCatalog> {
    const [, relations, functions, clocks, uses] = (await this.#query(catalogQuery)) as [
      unknown,
      SqlRelation[],
      SqlObject[],
      object[],
      { code: string }[],
    ]
    // The monitor cannot copy a setting whose name it does not know.
    const lacksSettings = uses.some(({ code }) => computedSettingName.test(code))
    return new SqlCatalog(lacksSettings ? relations.map((one) => ({ ...one, allowsBlindWrites: true })) : relations, functions, {
      settingNames: [...new Set(uses.flatMap(({ code }) => listSettingNames(code)))],
      hasVirtualClock: clocks.length > 0,
    })
  }

  readTables(tables: readonly SqlRelation[], limit?: number): Promise<object[][]> {
    return this.#query(tables.map((table) => `select * from ${quoteRelation(table)} limit ${limit ?? 'all'}`).join(';'), true)
  }

  async readTableAs(table: SqlRelation, identity: SqlViewpoint): Promise<TableSlice> {
    // The statements of one text share a transaction, with which these settings end.
    const assume = `select set_config(key, value, true) from json_each_text(${quoteText(JSON.stringify(identity))})
      where current_setting(key, true) is distinct from value`
    const read = async (columns: string): Promise<TableSlice> => {
      const text = `${assume}; select row_security_active(${toRegclass(table)}) as active; select ${columns} from ${quoteRelation(table)}`
      const [, [{ active }], rows] = (await this.#query(text, true)) as [unknown, [{ active: boolean }], object[]]
      return { rows, isFiltered: active, lacksColumns: columns !== '*' }
    }
    return read('*').catch(async (error: { code?: string }) => {
      if (error.code !== insufficientPrivilege) throw error
      const [, columns] = (await this.#query(`${assume}; select attname::text as name from pg_attribute
        where attrelid = ${toRegclass(table)}::regclass and attnum > 0 and has_column_privilege(attrelid, attnum, 'select')`)) as [
        unknown,
        { name: string }[],
      ]
      return read(columns.map(({ name }) => quoteName(name)).join())
    })
  }

  followTable(table: SqlRelation): () => Promise<TableChanges> {
    const key = table.primaryKey.length > 0 ? table.primaryKey : table.keys.slice(0, 1)
    // A key need not be unique among the tables that inherit it.
    const rows = new PostgresRows(this.#query, quoteRelation(table), table.isIndirect ? [] : key)
    return () => rows.readChanges()
  }

  readNextIds(sequences: readonly PostgresSequence[]): Promise<number[]> {
    const statements = sequences.map((sequence) =>
      sequence.canSelect
        ? `select last_value + is_called::int * ${sequence.increment} as id from ${quoteRelation(sequence)}`
        : `select coalesce(pg_sequence_last_value(${toRegclass(sequence)}) + ${sequence.increment}, ${sequence.start}) as id`,
    )
    return this.#queryIds(statements.join(';'))
  }

  readStoredIds(table: SqlRelation, column: string, min: number, max: number): Promise<number[]> {
    return this.#queryIds(
      `select ${quoteName(column)} as id from ${quoteRelation(table)} where ${quoteName(column)} between ${min} and ${max}`,
    )
  }

  /** Advances a sequence to `target` by drawing values. `setval` could move it backwards if another client used it meanwhile. */
  async skipIds(sequence: PostgresSequence, next: number, target: number): Promise<void> {
    await this.#query(`select count(nextval(${toRegclass(sequence)})) from generate_series(${next}, ${target - 1}, ${sequence.increment})`)
  }

  async areAllBlocked(statements: readonly RunningStatement[], holders: ReadonlySet<number>): Promise<boolean> {
    if (statements.some(({ translateError }) => translateError !== undefined)) return false
    if (holders.size === 0 && statements.length === 1) return false
    const ids = statements.map(({ id }) => id)
    const [waits] = (await this.#query(`select id, pg_blocking_pids(id) as blockers from unnest(array[${ids}]) id`)) as [LockWaits[]]
    // A session that is not the application's releases its locks without a step.
    if (!waits.every(({ blockers }) => blockers.some((id) => holders.has(id) || ids.includes(id)))) return false
    if (!ids.some((id) => isOnCycle(id, waits))) return true

    // The server looks for a deadlock only after `deadlock_timeout`, and then aborts the statement that has waited longest.
    const [hardWaits] = (await this.#query(hardWaitsQuery)) as [LockWaits[]]
    const victim = statements.find(({ id }) => isOnCycle(id, hardWaits))
    if (victim === undefined) return false
    for (const statement of statements) statement.markBlocked()
    victim.translateError = translateCancellation
    await this.cancel(victim.id)
    return false
  }

  async cancel(id: number): Promise<void> {
    await this.#query(`select pg_cancel_backend(${id})`)
  }

  async #queryIds(text: string): Promise<number[]> {
    return ((await this.#query(text)) as { id: unknown }[][]).flat().map(({ id }) => Number(id))
  }
}

/** Returns the literals that can name a custom setting. A parse tree lists the bytes of each, after four for its length. */
function listSettingNames(code: string): string[] {
  const constants = [...code.matchAll(/:constvalue \d+ \[ ([-\d ]+) \]/g)].map(([, bytes = '']) =>
    Buffer.from(bytes.split(' ').slice(4).map(Number)).toString(),
  )
  return [...constants, ...code.split("'")].filter((text) => /^([a-z_]\w*(\.\w+)+|application_name)$/i.test(text))
}

function quoteName(name: string): string {
  return `"${name.replaceAll('"', '""')}"`
}

function quoteRelation({ schema, name }: QualifiedName): string {
  return `${quoteName(schema)}.${quoteName(name)}`
}

export function quoteText(text: string): string {
  return `E'${text.replace(/['\\]/g, '$&$&')}'`
}

function toRegclass(relation: QualifiedName): string {
  return quoteText(quoteRelation(relation))
}

function isOnCycle(start: number, waits: readonly LockWaits[]): boolean {
  const findBlockers = (waiter: number): readonly number[] => waits.find(({ id }) => id === waiter)?.blockers ?? []
  const reached = new Set(findBlockers(start))
  for (const id of reached) for (const next of findBlockers(id)) reached.add(next)
  return reached.has(start)
}

/** Gives the error of a cancelled statement the fields of the server's deadlock error. */
function translateCancellation(error: unknown): unknown {
  if (!(error instanceof Error) || Reflect.get(error, 'code') !== '57014') return error
  const message = 'deadlock detected'
  const stack = error.stack?.replace(error.message, message)
  return Object.assign(error, { code: '40P01', message, stack, file: 'deadlock.c', routine: 'DeadLockReport' })
}
