/**
 * Compares the adapters' lists of commands, functions, types and error codes with the servers. Where a server can list its names, a test
 * tries all of them, so that it also notices an entry that is missing.
 */
import { createClient } from '@libsql/client'
import { Redis } from 'ioredis'
import { type Document, MongoClient } from 'mongodb'
import { type Connection, createConnection } from 'mysql2/promise'
import pg from 'pg'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { innodbSessions } from '../../servers/innodb/innodb-sessions.ts'
import { PostgresSessions } from '../../servers/postgres/postgres-sessions.ts'
import { findTimeout } from '../../servers/redis/redis-commands.ts'
import { RedisServer, redisProgram } from '../../servers/redis/redis-server.ts'
import { ServerSandbox } from '../../servers/server-sandbox.ts'
import { addedProgram, addedRemedy } from '../../servers/testing/added-servers.ts'
import { findPostgresParser } from '../../servers/wire/postgres-values.ts'
import { conflicts, type Footprint } from '../scheduler/footprint.ts'
import { mariadbSkipNote, startTestMariadb } from '../testing/mariadb.ts'
import { mongodbSkipNote, startTestMongodb } from '../testing/mongodb.ts'
import { postgresSkipNote, startTestPostgres } from '../testing/postgres.ts'
import { redisSkipNote } from '../testing/redis.ts'
import type { TestServer } from '../testing/twin.ts'
import { parseCommand } from './mongodb/commands.ts'
import {
  canAccessAnyKey,
  changesAllKeys,
  isPublish,
  isReadOnlyCommand,
  isRelease,
  isScript,
  isSessionCommand,
  isSubscription,
  listPairs,
  type RedisRequest,
  usesClock,
  usesRealClock,
} from './redis/commands.ts'
import { KeySpecs } from './redis/key-specs.ts'
import type { SqlCatalog } from './sql/catalog.ts'
import { planSchemaCommit } from './sql/commit-plan.ts'
import type { ConnectionState } from './sql/connection-state.ts'
import type { SqlClient } from './sql/database.ts'
import { listLockRequests, MysqlMonitor } from './sql/mysql-monitor.ts'
import { PostgresMonitor } from './sql/postgres-monitor.ts'
import { parseSql, type SqlDialectName } from './sql/statement.ts'
import { StatementFootprint } from './sql/statement-footprint.ts'
import { isQuery } from './sqlite/statements.ts'

/** An entry of `COMMAND`. */
type Entry = [string, number, string[], number, number, number, string[], string[], unknown[], Entry[]]

/** The description of a command or of an argument in `COMMAND DOCS`. */
interface Description {
  readonly name?: string
  readonly type?: string
  readonly token?: string
  readonly summary?: string
  readonly flags?: readonly string[]
  readonly arguments?: readonly unknown[]
}

/** A command without arguments. */
interface Command extends RedisRequest {
  /** The flags and ACL categories of the command and its subcommands. */
  readonly flags: readonly string[]
  /** The key specifications, each as JSON. */
  readonly keySpecs: readonly string[]
  readonly description: Description
}

/** The values that mark the sample arguments with these meanings. */
const [seconds, milliseconds, database] = ['7', '8', '9']

const toObject = <T>(map: unknown): T => Object.fromEntries(listPairs(map as unknown[]))

/** Lists the word sequences that an argument allows, with every combination of its options. */
function listForms({ name = '', type, token, flags = [], arguments: members = [] }: Description): string[][] {
  const parts = members.map((member) => listForms(toObject(member)))
  const value = /db$/.test(name)
    ? database
    : /milliseconds$/.test(name)
      ? milliseconds
      : /seconds$|^(timeout|ttl)$/.test(name)
        ? seconds
        : '1'
  const bodies =
    type === 'oneof'
      ? parts.flat()
      : type === 'block' || type === undefined || type === 'pure-token'
        ? parts.reduce((starts, ends) => starts.flatMap((start) => ends.map((end) => [...start, ...end])), [[]])
        : [[type === 'key' ? name : value]]
  const forms = bodies.map((body) => (token === undefined ? body : [token, ...body]))
  return flags.includes('optional') ? [[], ...forms] : forms
}

const valkey = addedProgram('valkey', 'valkey-server')

describe.for([
  { title: `Redis${redisSkipNote}`, program: redisProgram() },
  { title: `Valkey${valkey === null ? ` (skipped: ${addedRemedy})` : ''}`, program: valkey },
])('the lists of Redis commands', ({ title, program }) => {
  describe.skipIf(program === null)(`on ${title}`, { tags: 'smoke' }, () => {
    let sandbox: ServerSandbox
    let client: Redis
    let commands: Command[]
    /** Every form of every command that has keys. */
    let samples: Command[]

    beforeAll(async () => {
      sandbox = new ServerSandbox('redis-commands')
      client = new Redis((await RedisServer.start(sandbox, program as string)).port, '127.0.0.1')
      const entries = (await client.call('command')) as Entry[]
      const descriptions = toObject<Record<string, unknown>>(await client.call('command', 'docs'))
      commands = entries.map((entry) => ({
        name: entry[0],
        args: [],
        keys: [],
        flags: [entry, ...entry[9]].flatMap((one) => [...one[2], ...one[6]]),
        keySpecs: entry[8].map((spec) => JSON.stringify(spec)),
        description: toObject(descriptions[entry[0]]),
      }))
      const specs = new KeySpecs(entries)
      samples = commands
        .filter(({ keySpecs }) => keySpecs.length > 0)
        .flatMap((command) =>
          listForms(command.description).map((args) => ({ ...command, args, keys: specs.listKeys(command.name, args) })),
        )
    })
    afterAll(async () => {
      client?.disconnect()
      await sandbox.close()
    })

    const listNames = (found: readonly Command[]): string[] => [...new Set(found.map(({ name }) => name))].sort()
    const select = (predicate: (command: Command) => boolean): string[] => listNames(commands.filter(predicate))
    const has = ({ flags }: Command, ...wanted: string[]): boolean => wanted.some((flag) => flags.includes(flag))

    it('counts as read-only only commands that read all of their keys', () => {
      const onlyReads = ({ keySpecs }: Command): boolean => keySpecs.length > 0 && keySpecs.every((spec) => spec.includes('"RO"'))
      expect(select(isReadOnlyCommand)).toContain('get')
      expect(select((one) => isReadOnlyCommand(one) && (has(one, 'write') || !onlyReads(one)))).toEqual([])
    })

    it('lets a command without keys commute only if it concerns its connection or the time', () => {
      expect(select((one) => !canAccessAnyKey(one) && !has(one, '@connection', '@transaction'))).toEqual(['time'])
    })

    it('leaves unscheduled only commands that concern their connection', () => {
      expect(select((one) => isSessionCommand(one) && !has(one, '@connection'))).toEqual([])
    })

    it('counts as releases only commands that access no data', () => {
      expect(select((one) => isRelease(one) && (!has(one, '@connection', '@transaction', 'pubsub') || one.name === 'exec'))).toEqual([])
    })

    it('knows the scripts', () => {
      expect(select(isScript)).toEqual(select((one) => has(one, '@scripting') && one.keySpecs.length > 0))
    })

    it('knows the commands that subscribe and publish', () => {
      expect(select(isSubscription)).toEqual(select((one) => (has(one, 'pubsub') && has(one, 'noscript')) || one.name === 'monitor'))
      expect(select(isPublish)).toEqual(select((one) => has(one, 'pubsub') && !has(one, 'noscript') && one.name !== 'pubsub'))
    })

    it('knows the commands that change keys without naming any', () => {
      const isKeyless = ({ keySpecs, name }: Command): boolean => keySpecs.length === 0 && name !== 'cluster'
      expect(select(changesAllKeys)).toEqual(select((one) => has(one, 'write') && has(one, '@keyspace') && isKeyless(one)))
    })

    it('knows the commands that reach other keys than they name, or another database', () => {
      const reaching = samples.filter(({ keySpecs, args }) => /"(unknown|incomplete)"/.test(keySpecs.join()) || args.includes(database))
      expect(listNames(reaching)).toEqual(expect.arrayContaining(['sort', 'copy']))
      expect(listNames(reaching.filter((one) => !canAccessAnyKey(one)))).toEqual([])
    })

    it('finds the keys that COMMAND GETKEYS finds', async () => {
      const bounded = samples.filter((one) => !canAccessAnyKey(one) && !one.keySpecs.join().includes('not_key'))
      // The server refuses a form whose description allows too few arguments.
      const found = await Promise.all(
        bounded.map(({ name, args }) => (client.call('command', 'getkeys', name, ...args) as Promise<string[]>).catch(() => [])),
      )
      expect(listNames(bounded.filter((_, i) => found[i]?.length))).toEqual(listNames(bounded))
      expect(listNames(bounded.filter(({ keys }, i) => found[i]?.some((key) => !keys.includes(key))))).toEqual([])
    })

    it('finds the timeout of every command that waits for a key, and of no other', () => {
      const isMisread = (one: Command): boolean => {
        const index = has(one, 'blocking') ? one.args.findIndex((arg) => arg === seconds || arg === milliseconds) : -1
        const ms = one.args[index] === seconds ? 1000 * Number(seconds) : Number(milliseconds)
        return JSON.stringify(findTimeout(one)) !== JSON.stringify(index < 0 ? null : { index, ms })
      }
      expect(listNames(samples.filter((one) => findTimeout(one) !== null))).toEqual(
        listNames(samples.filter((one) => has(one, 'blocking'))),
      )
      expect(listNames(samples.filter(isMisread))).toEqual([])
    })

    it('knows the commands that set or read a time to live', () => {
      const timed = samples.filter(
        (one) =>
          !has(one, '@stream', 'blocking') &&
          (has(one, 'write')
            ? one.args.includes(seconds) || one.args.includes(milliseconds)
            : /expir|time to live|ttl/i.test(one.description.summary ?? '')),
      )
      expect(listNames(timed)).toEqual(expect.arrayContaining(['set', 'getex', 'expireat', 'pttl']))
      expect(listNames(timed.filter((one) => !usesClock(one) && !usesRealClock(one)))).toEqual([])
    })
  })
})

/** Like `filter`, but awaits the predicate for one item after another. */
async function filterInTurn<T>(items: readonly T[], predicate: (item: T) => Promise<boolean>): Promise<T[]> {
  const kept: T[] = []
  for (const item of items) if (await predicate(item)) kept.push(item)
  return kept
}

const idleClient = { isInTransaction: () => false } as SqlClient
const sqlSchema = 'create table t (id int primary key); insert into t values (1)'

/** Statements of all three SQL dialects. A server that does not know one cannot call it a write. */
const statements = [
  ...['select * from t', 'table t', 'values (1)', 'insert into t values (2)', 'update t set id = 2', 'delete from t', 'truncate t'],
  ...['replace into t values (1)', 'merge into t using (select 1) s on true when matched then delete', 'explain analyze delete from t'],
  ...['with d as (delete from t returning id) select * from d', 'with s as (select 1) insert into t values (2)', 'select * into u from t'],
  ...['select * from t for update', 'select * from t for share', 'select * from t for key share', 'select * from t for no key update'],
  ...['create table u (id int)', 'alter table t add n int', 'drop table t', 'rename table t to u', "comment on table t is ''"],
  ...['grant select on t to public', 'call wipe()', 'do $$ begin delete from t; end $$', 'execute wipe', 'analyze delete from t'],
  ...['pragma user_version = 1', 'select 1; delete from t'],
]

/** Returns the footprint of a statement outside a transaction. */
function computeFootprint(dialect: SqlDialectName, catalog: SqlCatalog, text: string): Footprint {
  const connection = { dialect, database: { catalog }, client: idleClient, held: new Set() } as ConnectionState
  return new StatementFootprint(connection, parseSql(text, dialect)).compute({ isStrict: false, isRepeatable: false, canReplicaLag: false })
}

/** Requires that a statement has the footprint of a write if the server refuses it in a read-only transaction. */
async function checkWrites(dialect: SqlDialectName, catalog: SqlCatalog, isRefused: (text: string) => Promise<boolean>): Promise<void> {
  const writes = await filterInTurn(statements, isRefused)
  expect(writes).toEqual(expect.arrayContaining(['delete from t', 'select * from t for update', 'call wipe()', 'execute wipe']))
  expect(writes.filter((text) => computeFootprint(dialect, catalog, text).writes.length === 0)).toEqual([])
}

describe.skipIf(postgresSkipNote)(`the lists for PostgreSQL${postgresSkipNote}`, { tags: 'smoke' }, () => {
  let server: TestServer
  let client: pg.Client
  let catalog: SqlCatalog

  const connect = async (): Promise<pg.Client> => {
    const opened = new pg.Client(server.url)
    await opened.connect()
    return opened
  }
  const query = async (text: string): Promise<object[][]> => [await client.query(text)].flat().map(({ rows }) => rows)
  const readColumn = async (text: string): Promise<string[]> => ((await query(text)).at(-1) ?? []).map((row) => Object.values(row)[0])
  const readCatalog = (): Promise<SqlCatalog> => new PostgresMonitor({ query, isBorrowed: true, close: async () => {} }).readCatalog()
  const rollBack = async <T>(result: Promise<T>): Promise<T> => {
    await Promise.allSettled([result])
    await query('rollback')
    return result
  }
  const failsWith = (code: string, text: string): Promise<boolean> =>
    rollBack(
      query(text).then(
        () => false,
        (error) => error.code === code,
      ),
    )
  const parseCall = (call: string) => parseSql(`select ${call}`, 'postgres')

  beforeAll(async () => {
    server = await startTestPostgres(sqlSchema)
    client = await connect()
    await query("create procedure wipe() language sql as 'delete from t'; prepare wipe as delete from t")
    catalog = await rollBack(query('begin').then(readCatalog))
  })
  afterAll(async () => {
    await client?.end()
    await server?.stop()
  })

  it('counts as a write every statement that a read-only transaction refuses', () =>
    checkWrites('postgres', catalog, (text) => failsWith('25006', `begin read only; ${text}`)))

  it('lets no built-in function commute that can depend on other connections', async () => {
    // The server marks a function that uses shared state as volatile, or keeps it out of parallel workers.
    const names = await readColumn(`select distinct proname from pg_proc where pronamespace = 'pg_catalog'::regnamespace
      and (provolatile = 'v' or proparallel <> 's') and not 'internal'::regtype = any(proargtypes || prorettype)
      and prorettype::regtype::text !~ 'trigger|handler' order by 1`)
    const harmless = [
      // These read a clock or generate a value.
      /^(age|txid_current(_if_assigned)?|clock_timestamp|timeofday|random(_normal)?|setseed|gen_random_uuid|uuidv[47]|array_(sample|shuffle))$/,
      // These use the state of their own connection, which includes cursors and the descriptors of large objects.
      /^(currval|lastval|set_config|current_(query|schemas?)|inet_(client|server)_\w+|lo_(close|lseek|tell)(64)?|loread)$/,
      // These maintain the server or its indexes.
      /^(binary_upgrade_\w+|brin_\w+|gin_clean_pending_list|amvalidate|plpgsql_validator|currtid2)$/,
    ]
    expect(names).toContain('nextval')
    const write = computeFootprint('postgres', catalog, 'delete from t')
    const commuting = names.filter((name) => !conflicts(computeFootprint('postgres', catalog, `select ${name}()`), write))
    expect(commuting.filter((name) => !harmless.some((pattern) => pattern.test(name)))).toEqual([])
  })

  it('reports as unseen the calls that write large objects', async () => {
    await query("select lo_from_bytea(1, 'data')")
    // The argument 0 is the first descriptor, or asks for a new object. Only `lo_export` would write a file.
    const calls = await readColumn(`select format('%s(%s)', proname, (select string_agg(case type::regtype::text when 'oid' then id
        when 'bytea' then '''x''' when 'text' then '''PG_VERSION''' else '0' end, ',' order by n)
      from unnest(proargtypes) with ordinality a(type, n))) from pg_proc, unnest(array['0', '1']) id
      where proname ~ '^lo(_|read|write)' and proname <> 'lo_export'`)
    const writes = await filterInTurn(calls, (call) =>
      rollBack(readColumn(`begin; select lo_open(1, -1); select ${call}; select txid_current_if_assigned()`)).then(
        ([id]) => id !== null,
        () => false,
      ),
    )
    expect(writes).toEqual(expect.arrayContaining(['lo_unlink(1)', "lowrite(0,'x')"]))
    expect(writes.filter((call) => !catalog.analyze(parseCall(call), [], () => call).unseen.includes('large objects'))).toEqual([])
  })

  it('knows which advisory locks outlast a transaction, and which exclude others', async () => {
    const calls = await readColumn("select proname || '(1)' from pg_proc where proname ~ 'advisory' and pronargs = 1")
    const modes = "select mode from pg_locks where locktype = 'advisory'"
    expect(calls).toContain('pg_advisory_lock(1)')
    for (const call of calls) {
      const during = await rollBack(readColumn(`begin; select pg_advisory_unlock_all(); select ${call}; ${modes}`))
      const sql = parseCall(call)
      expect(sql.takesSessionLock, call).toBe((await readColumn(modes)).length > 0)
      expect(catalog.listAccesses(sql, () => call).length > 0, call).toBe(during.includes('ExclusiveLock'))
      expect(sql.onlyReleases, call).toBe(during.length === 0)
    }
  })

  it.each([
    ...['create table u (id int)', 'alter table t add n int', 'drop table t', 'create schema s', "create type e as enum ('a')"],
    ...['create index on t (id)', 'create index concurrently on t (id)', 'create view v as table t', 'create sequence s', 'create role r'],
    ...['create database d', 'drop database d', 'drop tablespace s', 'alter system reset all'],
  ])('gives `%s` a separate commit if and only if a transaction accepts it', async (text) => {
    const plan = planSchemaCommit('postgres', idleClient, parseSql(text, 'postgres'))
    expect(plan).toBe((await failsWith('25001', `begin; ${text}`)) ? 'send' : 'wrap')
  })

  it.each(['current_setting(id::text)', 'current_setting(id::text, true)'])('recognizes %s in the parse tree of a policy', async (call) => {
    const { relations } = await rollBack(query(`begin; create policy p on t using (${call} = '')`).then(readCatalog))
    expect(relations.map(({ allowsBlindWrites }) => allowsBlindWrites)).toEqual([true, true])
  })

  it('parses different values of every type to different results', async () => {
    const texts = ['t', 'f', '1', '2', '9007199254740992', '9007199254740993', '{1}', '{2}', '{a}', '{b}']
    const types = (await readColumn('select oid from pg_type')).map(Number).filter((oid) => findPostgresParser(oid) !== String)
    expect(types).toContain(16)
    for (const oid of types) {
      const [type] = await readColumn(`select ${oid}::regtype`)
      // JSON numbers have the precision that they have in the application.
      const inputs = type?.startsWith('json') ? ['1', '2'] : texts
      const outputs = new Set<string>()
      for (const text of inputs)
        for (const output of await readColumn(`select format('%s', '${text}'::${type})`).catch(() => [])) outputs.add(output)
      expect(new Set([...outputs].map((output) => JSON.stringify(findPostgresParser(oid)(output)))).size, type).toBe(outputs.size)
    }
  })

  it('attributes to concurrency control only the errors that it causes', async () => {
    const conflicts = ['unique_violation', 'in_failed_sql_transaction', 'serialization_failure', 'deadlock_detected', 'lock_not_available']
    const others = ['read_only_sql_transaction', 'query_canceled', 'disk_full', 'insufficient_privilege', 'undefined_table', 'syntax_error']
    const sessions = await PostgresSessions.start(connect)
    const connection = await sessions.connect()
    const isConflict = async (name: string): Promise<boolean> =>
      !('isUnrelated' in (await connection.run(`do $$ begin raise ${name}; end $$`)))
    expect(
      await filterInTurn([...conflicts, ...others], isConflict).finally(() => connection.close().then(() => sessions.close())),
    ).toEqual(conflicts)
  })
})

describe.skipIf(mariadbSkipNote)(`the lists for MariaDB${mariadbSkipNote}`, { tags: 'smoke' }, () => {
  let server: TestServer
  let client: Connection
  let rival: Connection

  const connect = (): Promise<Connection> => createConnection({ uri: server.url, multipleStatements: true })
  const query = async (text: string): Promise<object[][]> => [(await client.query(text))[0] as object[]]
  const readColumn = async (text: string): Promise<unknown[]> => (await query(text)).flat().map((row) => Object.values(row)[0])
  const readCatalog = (): Promise<SqlCatalog> => new MysqlMonitor({ query, isBorrowed: true, close: async () => {} }).readCatalog()
  const findErrorCode = (text: string): Promise<string | undefined> =>
    query(text).then(
      () => undefined,
      (error) => error.code ?? error.message,
    )

  beforeAll(async () => {
    server = await startTestMariadb(sqlSchema)
    ;[client, rival] = [await connect(), await connect()]
    await query("create procedure wipe() delete from t; prepare wipe from 'delete from t'")
  })
  afterAll(async () => {
    await Promise.all([client?.end(), rival?.end()])
    await server?.stop()
  })

  it('counts as a write every statement that a read-only transaction refuses', async () => {
    const catalog = await readCatalog()
    await query('set session transaction read only')
    onTestFinished(async () => void (await query('set session transaction read write')))
    const isRefused = async (text: string): Promise<boolean> => (await findErrorCode(text)) === 'ER_CANT_EXECUTE_IN_READ_ONLY_TRANSACTION'
    await checkWrites('mysql', catalog, isRefused)
  })

  it('knows the functions that take, release or observe a named lock', async () => {
    const names = await readColumn('select function from information_schema.sql_functions')
    const forms = names.flatMap((name) => ['', "'k'", "'k', 0"].map((args) => `${name}(${args})`))
    const calls = await filterInTurn(forms, async (call) => (await findErrorCode(`select ${call}`)) === undefined)
    /** Makes each call while `holder` has the lock, and returns its result and whether the lock is held afterwards. */
    const observe = async (holder?: Connection): Promise<{ result: string; isHeld: boolean }[]> => {
      await query('do release_all_locks()')
      if (holder === rival) await rival.query("do get_lock('k', 0)")
      const prepare = `do release_all_locks()${holder === client ? ", get_lock('k', 0)" : ''}`
      const [replies] = await client.query({
        sql: calls.map((call) => `${prepare}; select ${call}; select is_used_lock('k')`).join(';'),
        rowsAsArray: true,
      })
      await rival.query('do release_all_locks()')
      const values = (replies as unknown[]).flat(2)
      return calls.map((_, i) => ({ result: JSON.stringify(values[3 * i + 1]), isHeld: values[3 * i + 2] !== null }))
    }
    const [free, foreign, own, freeAgain] = [await observe(), await observe(rival), await observe(client), await observe()]
    const takers = calls.filter((_, i) => free[i]?.isHeld)
    const releasers = calls.filter((_, i) => !own[i]?.isHeld)
    const observers = calls.filter((_, i) => free[i]?.result === freeAgain[i]?.result && free[i]?.result !== foreign[i]?.result)
    const parseCall = (call: string) => parseSql(`select ${call}`, 'mysql')
    expect(observers).toContain("IS_FREE_LOCK('k')")
    expect(calls.filter((call) => parseCall(call).takesSessionLock)).toEqual(takers)
    expect(calls.filter((call) => parseCall(call).onlyReleases && !releasers.includes(call))).toEqual([])
    expect([...takers, ...releasers, ...observers].filter((call) => !parseCall(call).usesServerState)).toEqual([])
    // The monitor evaluates the name of a lock again, which must have the same result and no effect.
    const unrepeatable = calls.filter(
      (call, i) => releasers.includes(call) || new Set([free, foreign, own].map((all) => all[i]?.result)).size > 1,
    )
    expect(unrepeatable.filter((call) => listLockRequests(`select get_lock(${call}, 0)`).length > 0)).toEqual([])
  })

  it.each(['tinyint', 'smallint', 'mediumint', 'int'])('knows the highest ID of type %s', async (type) => {
    await query(`create or replace table ids (id ${type} auto_increment primary key)`)
    const maxId = Number((await readCatalog()).find({ schema: 'app', name: 'ids' })?.generators[0]?.maxId)
    expect(await findErrorCode(`insert into ids values (${maxId})`)).toBeUndefined()
    expect(await findErrorCode(`insert into ids values (${maxId + 1})`)).toBe('ER_WARN_DATA_OUT_OF_RANGE')
  })

  it('attributes to concurrency control only the errors that it causes', async () => {
    const conflicts = ['insert into t values (2), (2)', 'select * from t for update nowait']
    const others = ['select * from absent', 'selec', 'insert into t values (null)', 'start transaction read only; delete from t']
    await rival.query('begin; select * from t where id = 1 for update')
    const sessions = await innodbSessions(connect, 60_000)
    const connection = await sessions.connect()
    const isConflict = async (text: string): Promise<boolean> => {
      const outcome = await connection.run(text)
      return outcome.kind === 'error' && !outcome.isUnrelated
    }
    expect(
      await filterInTurn([...conflicts, ...others], isConflict).finally(() => connection.close().then(() => sessions.close())),
    ).toEqual(conflicts)
  })
})

it('counts as a query no statement that a read-only SQLite connection refuses', { tags: 'smoke' }, async () => {
  const client = createClient({ url: ':memory:' })
  await client.executeMultiple(`${sqlSchema}; pragma query_only = on`)
  const writes = await filterInTurn(statements, (text) =>
    client.executeMultiple(text).then(
      () => false,
      (error) => error.code === 'SQLITE_READONLY',
    ),
  )
  client.close()
  expect(writes).toContain('pragma user_version = 1')
  expect(writes.filter((text) => isQuery(parseSql(text, 'mysql')))).toEqual([])
})

describe.skipIf(mongodbSkipNote)(`the lists for MongoDB${mongodbSkipNote}`, { tags: 'smoke' }, () => {
  let server: TestServer
  let client: MongoClient

  const run = (body: Document): Promise<Document> => client.db().command(body)
  const parse = (body: Document) => parseCommand({ ...body, $db: 'test' })
  const readOther = async (): Promise<string> => JSON.stringify(await client.db().collection('other').find().toArray())

  /** Runs a command, and returns whether it has revealed or changed the contents of the collection `other`. */
  async function observe(body: Document): Promise<{ reads: boolean; writes: boolean }> {
    const before = await readOther()
    const reply = await run(body).catch(() => undefined)
    const writes = reply !== undefined && (await readOther()) !== before
    if (writes) await run({ aggregate: 'original', pipeline: [{ $out: 'other' }], cursor: {} })
    return { reads: JSON.stringify(reply ?? {}).includes('marker'), writes }
  }

  beforeAll(async () => {
    server = await startTestMongodb('own')
    client = new MongoClient(server.url)
    await run({ insert: 'own', documents: [{ _id: 1 }] })
    for (const insert of ['other', 'original']) await run({ insert, documents: [{ _id: 2, link: 1, text: 'marker' }] })
  })
  afterAll(async () => {
    await client?.close()
    await server?.stop()
  })

  it('counts as reads only commands that a secondary accepts, and leaves unscheduled only those that it always accepts', async () => {
    // Only servers send the commands with an underscore. The primary forwards `listSearchIndexes` to a search process.
    const commands = Object.entries<Document>((await run({ listCommands: 1 }))['commands']).filter(
      ([name]) => !/^_|^listSearchIndexes$/.test(name),
    )
    const select = (kind: string, isWrong: (facts: Document) => boolean): string[] =>
      commands.filter(([name, facts]) => parse({ [name]: 1 }).kind === kind && isWrong(facts)).map(([name]) => name)
    expect(select('read', () => true)).toContain('find')
    expect(select('read', (facts) => !facts['secondaryOk'] && !facts['secondaryOverrideOk'])).toEqual([])
    expect(select('session', (facts) => !facts['secondaryOk'] || facts['adminOnly'])).toEqual([])
  })

  it.each<Document>([
    { insert: 'other', documents: [{ _id: 3 }] },
    { update: 'other', updates: [{ q: {}, u: { n: 1 } }] },
    { delete: 'other', deletes: [{ q: {}, limit: 0 }] },
    { findAndModify: 'other', remove: true },
    { findandmodify: 'other', remove: true },
    { drop: 'other' },
    // A secondary accepts this command too, if its output is inline.
    { mapReduce: 'own', map: 'function () { emit(1, 1) }', reduce: 'function () { return 1 }', out: 'other' },
  ])('knows what %j writes, or that it cannot tell', async (body) => {
    const { kind, writes } = parse(body)
    expect((await observe(body)).writes).toBe(true)
    if (kind !== 'unknown') expect([kind, writes[0]?.collection]).toEqual([expect.stringMatching(/write|schema/), 'other'])
  })

  it('knows the stages that read or write another collection', async () => {
    const names = Object.keys((await run({ serverStatus: 1 }))['metrics'].aggStageCounters).filter((name) => !name.startsWith('$_'))
    const pipelines = { found: [{ $unionWith: 'other' }] }
    const join = { from: 'other', as: 'found' }
    const graph = { ...join, startWith: '$_id', connectFromField: '_id', connectToField: 'link' }
    const stages = names.flatMap((name) =>
      ['other', { ...join, pipeline: [] }, graph, pipelines, { input: { pipelines } }].map((argument) => ({ [name]: argument })),
    )
    const [found, missed]: [string[], Document[]] = [[], []]
    for (const stage of stages) {
      const body = { aggregate: 'own', pipeline: [stage], cursor: {} }
      const [{ reads, writes }, command] = [await observe(body), parse(body)]
      if (reads || writes) found.push(...Object.keys(stage))
      if ((reads && command.collection !== undefined) || (writes && command.writes[0]?.collection !== 'other')) missed.push(stage)
    }
    expect(found).toEqual(expect.arrayContaining(['$lookup', '$out']))
    expect(missed).toEqual([])
  })
})
