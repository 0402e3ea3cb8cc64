import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { describe, expect, it, onTestFinished } from 'vitest'
import { runCli } from '../cli/testing/io.ts'
import { connectTo as connectToInnodb, mariadbPrograms, mariadbRemedy, startInnodb } from '../servers/innodb/innodb-server.ts'
import { connectTo, makeTemplate, postgresPrograms, postgresRemedy, startPostgres } from '../servers/postgres/postgres-server.ts'
import { RedisConnection, RedisServer, redisProgram, redisRemedy } from '../servers/redis/redis-server.ts'
import { requireInstalled } from '../servers/require-installed.ts'
import { ServerSandbox } from '../servers/server-sandbox.ts'
import type { SqlTables } from '../servers/sql/scratch-schema.ts'
import { addedRemedy, findFaultyPostgres } from '../servers/testing/added-servers.ts'
import { anomalies as hermitageAnomalies, published } from '../traces/replay/transactions/testing/hermitage.ts'
import { checkDatabase, type DatabaseOutcome, testGuarantees } from './check-database.ts'
import { withClient } from './clients.ts'
import type { DatabaseSetup, ScratchDatabase } from './database.ts'
import { checkTransactions } from './findings.ts'
import { openRedis } from './open-redis.ts'
import { openInnodb, openPostgres } from './open-sql.ts'
import { TransactionLog } from './transaction-log.ts'
import { runBookings } from './transaction-workloads.ts'

const describeIfInstalled = (name: string, programs: unknown, remedy: string, body: () => void) =>
  describe.skipIf(programs === null)(programs === null ? `${name} (skipped: ${remedy})` : name, body)

function createSandbox(): ServerSandbox {
  const sandbox = new ServerSandbox('test')
  onTestFinished(() => sandbox.close())
  return sandbox
}

function openPrivate(open: (setup: DatabaseSetup) => Promise<ScratchDatabase>): Promise<ScratchDatabase> {
  return open({ url: undefined, replica: undefined, name: 'counterpoint_test', defer: (cleanUp) => onTestFinished(cleanUp) })
}

const listVerdicts = ({ guarantees }: DatabaseOutcome) => Object.fromEntries(guarantees.map(({ name, verdict }) => [name, verdict]))
const findGuarantee = ({ guarantees }: DatabaseOutcome, name: string) => guarantees.find((one) => one.name.startsWith(name))
const listAnomalies = (result: DatabaseOutcome, name: string) =>
  findGuarantee(result, name)?.workloads.flatMap(({ anomalies }) => anomalies) ?? []

/** Our names for those of Hermitage. G0 shows as lists in incompatible orders. */
const synonyms: Readonly<Record<string, readonly string[]>> = {
  PMP: ['phantom'],
  P4: ['lost-update'],
  'G-single': ['G-single', 'fractured-read'],
  'G2-item': ['G2-item', 'write-skew'],
}

/**
 * OTV has no name of its own; monotonic atomic view is the level that forbids it. Hermitage tests it with a read-only transaction. At
 * InnoDB's repeatable read, an append also reveals elements that are newer than the snapshot, so those workloads are left out.
 */
function showsOtv(result: DatabaseOutcome, level: string): boolean | undefined {
  return findGuarantee(result, level)
    ?.workloads.filter(({ model }) => model !== 'list-append' || level !== 'repeatable read')
    .some(({ verdicts }) => verdicts['monotonic-atomic-view'] !== 'holds')
}

function expectHermitage(result: DatabaseOutcome, product: keyof typeof published): void {
  for (const [level, occurrences] of Object.entries(published[product])) {
    const found = listAnomalies(result, level).map(({ name }) => name)
    for (const [i, anomaly] of hermitageAnomalies.entries()) {
      if (occurrences[i] === 'in writes') continue
      const occurs = anomaly === 'OTV' ? showsOtv(result, level) : (synonyms[anomaly] ?? [anomaly]).some((name) => found.includes(name))
      expect(occurs, `${anomaly} at ${level}`).toBe(occurrences[i] === 'occurs')
    }
  }
}

describeIfInstalled('checking PostgreSQL', postgresPrograms(), postgresRemedy, () => {
  const programs = () => requireInstalled(postgresPrograms(), postgresRemedy)
  const urlOf = (port: number, user = 'postgres') => `postgres://${user}@127.0.0.1:${port}/postgres`

  it('agrees with Hermitage, and proves each anomaly with statements', async () => {
    const result = await checkDatabase('postgres', { transactions: 300 })
    expect(result.verdict).toBe('holds')
    expect(listVerdicts(result)).toMatchObject({ atomicity: 'holds', durability: 'holds' })
    expectHermitage(result, 'PostgreSQL')
    const lostAppend = listAnomalies(result, 'read committed').find(({ name, proof }) => name === 'lost-update' && proof.includes('concat'))
    expect(lostAppend?.proof).toContain('Both read the same list')
    const phantom = listAnomalies(result, 'repeatable read').find(({ name }) => name === 'G2')
    for (const label of ['T1', 'T2'])
      expect(phantom?.proof).toMatch(new RegExp(`${label}  select k, v .*${label}  insert .*${label}  commit`, 's'))
  })

  it('finds a weaker level than was asked for, and a commit on disconnection', async () => {
    const database = await openPrivate(openPostgres)
    const connect = async () => {
      const connection = await database.connect()
      const run = (statement: string) => connection.run(statement.replace('serializable', 'repeatable read'))
      return { run, close: () => connection.run('commit').then(() => connection.close()) }
    }
    const sql = database.sql && { ...database.sql, promises: { serializable: 'serializable' } as const }
    const result = await testGuarantees({ ...database, ...(sql && { sql }), connect, crash: undefined }, 60)
    expect(listVerdicts(result)).toEqual({ serializable: 'violated', atomicity: 'violated' })
    expect(listAnomalies(result, 'atomicity')).toContainEqual(expect.objectContaining({ breaksPromise: true }))
  })

  it('keeps a violation if a later workload fails, and confirms no level without a committed insert', async () => {
    const database = await openPrivate(openPostgres)
    const check = (level: string, pattern: RegExp, isUnrelated: boolean) => {
      const error = { kind: 'error', code: '40001', message: 'planted', definite: true, ...(isUnrelated && { isUnrelated }) } as const
      const connect = async () => {
        const connection = await database.connect()
        return { ...connection, run: async (statement: string) => (pattern.test(statement) ? error : connection.run(statement)) }
      }
      const sql = database.sql && { ...database.sql, promises: { [level]: 'serializable' } as const }
      return testGuarantees({ ...database, ...(sql && { sql }), connect, crash: undefined }, 100)
    }
    const failed = await check('read committed', /^select k, v/, true)
    expect(failed.guarantees[0]).toMatchObject({ verdict: 'violated', observed: [], note: expect.stringContaining('planted') })
    const vacuous = await check('serializable', /^insert into \S+rows/, false)
    expect(vacuous.guarantees[0]).toMatchObject({ verdict: 'unknown', note: expect.stringContaining('too few writes') })
  })

  it.each([
    ['ignores', { kind: 'ok', value: [] }],
    ['refuses', { kind: 'error', code: '40001', message: 'conflict', definite: true }],
  ] as const)('confirms no guarantee of a server that %s every write', async (_, reply) => {
    const database = await openPrivate(openPostgres)
    const connect = async () => {
      const connection = await database.connect()
      return { ...connection, run: async (statement: string) => (/^(update|insert)/.test(statement) ? reply : connection.run(statement)) }
    }
    const accept = ['untested-property:atomicity']
    const result = await testGuarantees({ ...database, connect, crash: undefined }, 20, { accept })
    expect(Object.values(listVerdicts(result))).not.toContain('holds')
    const isUnknown = listVerdicts(result)['atomicity'] === 'unknown'
    expect(result.gaps.filter(({ isAccepted }) => isAccepted).map(({ name }) => name)).toEqual(isUnknown ? accept : [])
  })

  it('saves evidence, and leaves nothing on a server, also after an interruption', async () => {
    const { port } = await startPostgres(createSandbox(), programs())
    const cwd = mkdtempSync(join(tmpdir(), 'counterpoint-database-test-'))
    onTestFinished(() => rmSync(cwd, { recursive: true }))
    const { status, stdout } = await runCli(['database', urlOf(port), '--transactions', '100', '--out', 'found'], { cwd })
    expect([status, stdout]).toEqual([0, expect.stringContaining('not tested: durability')])
    const base = join(cwd, 'found', readdirSync(join(cwd, 'found'))[0] ?? '', 'read-committed-bank')
    for (const extension of ['txt', 'html']) expect(readFileSync(`${base}.${extension}`, 'utf8')).toContain('lost-update')
    expect((await runCli(['verify', `${base}.json`, '--level', 'snapshot-isolation'], { cwd })).status).toBe(1)

    const controller = new AbortController()
    const onProgress = (text: string) => text.includes('bank: 10') && controller.abort()
    const interrupted = await checkDatabase(urlOf(port), { signal: controller.signal, onProgress })
    expect(new Set(Object.values(listVerdicts(interrupted)))).toEqual(new Set(['unknown']))
    const admin = await connectTo(port)
    const { rows } = await admin.query("select from pg_namespace where nspname like 'counterpoint%'").finally(() => admin.end())
    expect(rows).toEqual([])
    await expect(checkDatabase(urlOf(port, 'nobody:secret'))).rejects.toThrow(/^(?!.*secret).*role "nobody" does not exist/)
  })

  it('needs rights on only one schema, and leaves its other tables alone', async () => {
    const { port } = await startPostgres(createSandbox(), programs())
    const admin = await connectTo(port)
    onTestFinished(() => admin.end())
    await admin.query('create user app; revoke create on schema public from public')
    await expect(checkDatabase(urlOf(port, 'app'))).rejects.toThrow('GRANT USAGE, CREATE ON SCHEMA')
    await admin.query('create schema "My shop" authorization app; create table "My shop".item as select 1 as v')
    const result = await checkDatabase(urlOf(port, 'app'), { transactions: 20 })
    expect(listVerdicts(result)).toMatchObject({ 'read committed': 'holds', atomicity: 'holds' })
    const { rows } = await admin.query(`select tablename, v from pg_tables, "My shop".item where schemaname = 'My shop'`)
    expect(rows).toEqual([{ tablename: 'item', v: 1 }])
  })

  it('confirms no isolation level if the server runs one transaction at a time', async () => {
    const database = await openPrivate(openPostgres)
    const statements = { ...database.statements, begin: () => 'begin; select pg_advisory_xact_lock(1)' }
    const sql = database.sql && { ...database.sql, promises: { serializable: 'serializable' } as const }
    const result = await testGuarantees({ ...database, ...(sql && { sql }), statements, crash: undefined }, 20)
    expect(listVerdicts(result)).toEqual({ serializable: 'unknown', atomicity: 'holds' })
    expect(result.guarantees[0]).toMatchObject({ observed: [], note: expect.stringContaining('isolation was not tested') })
  })

  it('measures the staleness of a standby, unless its table would be published', async () => {
    const sandbox = createSandbox()
    const data = await makeTemplate(sandbox, programs())
    const primary = await startPostgres(sandbox, programs(), [], { data, isStandby: false })
    const settings = [`primary_conninfo=host=127.0.0.1 port=${primary.port} user=postgres`, 'recovery_min_apply_delay=500ms']
    const standby = await startPostgres(sandbox, programs(), settings, { data, isStandby: true })
    const options = { replica: urlOf(standby.port), transactions: 40 }
    const { guarantees } = await checkDatabase(urlOf(primary.port), options)
    expect(guarantees.at(-1)).toMatchObject({
      verdict: 'holds',
      observed: ['convergence', 'monotonic-reads'],
      note: expect.stringContaining('ms stale'),
    })
    const admin = await connectTo(primary.port)
    await admin.query('create publication everything for all tables').finally(() => admin.end())
    await expect(checkDatabase(urlOf(primary.port), options)).rejects.toThrow('the publication everything')
  })
})

describeIfInstalled('checking PostgreSQL 12.3', findFaultyPostgres(), addedRemedy, () => {
  it('finds the anti-dependency cycle that its serializable level allows', async () => {
    const { port } = await startPostgres(createSandbox(), requireInstalled(findFaultyPostgres(), addedRemedy))
    const result = await checkDatabase(`postgres://postgres@127.0.0.1:${port}/postgres`, { transactions: 60 })
    expect(listVerdicts(result)).toMatchObject({ 'read committed': 'holds', serializable: 'violated' })
    expect(listAnomalies(result, 'serializable').find(({ breaksPromise }) => breaksPromise)?.proof).toMatch(/^(write-skew|G2-item)/)
  })
})

describeIfInstalled('checking MariaDB', mariadbPrograms(), mariadbRemedy, () => {
  it('agrees with Hermitage', async () => {
    const result = await checkDatabase('mariadb', { transactions: 300 })
    expect(result.verdict).toBe('holds')
    expect(listVerdicts(result)).toMatchObject({ atomicity: 'holds', durability: 'holds' })
    expectHermitage(result, 'InnoDB')
  })

  it('finds G2 at read uncommitted if transactions begin so slowly that they do not overlap by chance', async () => {
    const database = await openPrivate((setup) => openInnodb('mariadb', setup))
    const begin = database.statements.begin('read uncommitted')
    let lastBegin = Promise.resolve()
    const connect = async () => {
      const connection = await database.connect()
      const run = async (statement: string) => {
        if (statement === begin) {
          lastBegin = lastBegin.then(() => delay(50))
          await lastBegin
        }
        return connection.run(statement)
      }
      return { ...connection, run }
    }
    const log = new TransactionLog(database.statements, 'read uncommitted')
    // One overlap shows that no pool is in the way, so the workload waits for a slow server.
    const nest = (id: number): Promise<'commit'> =>
      withClient(id, database.connect, async (client): Promise<'commit'> => {
        await log.transact(client, async () => (id === 0 ? nest(1) : 'commit'))
        return 'commit'
      })
    await nest(0)
    await runBookings({ database: { ...database, connect }, count: 20, onStart: () => {} }, log, database.sql?.tables as SqlTables)
    const { completed, anomalies } = checkTransactions('predicate', log, ['read-uncommitted'], 'read-uncommitted')
    expect([completed, anomalies.map(({ name }) => name)]).toEqual([22, expect.arrayContaining(['G2'])])
  })

  it('reads from a replica with rights on only one database, on servers whose default level is read uncommitted', async () => {
    const [sandbox, programs] = [createSandbox(), requireInstalled(mariadbPrograms(), mariadbRemedy)]
    const start = (id: number) =>
      startInnodb(sandbox, programs, [`--server-id=${id}`, '--log-bin=binlog', '--transaction-isolation=READ-UNCOMMITTED'])
    const [primary, replica] = [await start(1), await start(2)]
    const admin = await connectToInnodb(replica)
    onTestFinished(() => admin.destroy())
    await admin.query(`change master to master_host = '127.0.0.1', master_port = ${primary.port}, master_user = 'root'`)
    await admin.query('start slave')
    const owner = await connectToInnodb(primary)
    onTestFinished(() => owner.destroy())
    await owner.query('create database `my-shop`; create table `my-shop`.item (v int) engine = MyISAM')
    await owner.query("grant all on `my-shop`.* to app@127.0.0.1 identified by 'secret'")
    const listGrants = async () => (await admin.query("select db from mysql.db where user = 'app'"))[0]
    await expect.poll(listGrants, { timeout: 60_000 }).toHaveLength(1)
    await expect(checkDatabase(`mysql://app:secret@127.0.0.1:${primary.port}`)).rejects.toThrow('may not create a database; name one')
    const urlOf = ({ port }: typeof primary) => `mysql://app:secret@127.0.0.1:${port}/my-shop`
    const result = await checkDatabase(urlOf(primary), { replica: urlOf(replica), transactions: 40 })
    expect(listVerdicts(result)).toMatchObject({ atomicity: 'holds', 'replica reads': 'holds' })
    expect(result.guarantees.at(-1)?.observed).toContain('monotonic-reads')
    expect((await owner.query('show tables from `my-shop`'))[0]).toEqual([['item']])
  })
})

describeIfInstalled('checking Redis', redisProgram(), redisRemedy, () => {
  it('passes a private server', async () => {
    const verdicts = listVerdicts(await checkDatabase('redis'))
    expect(verdicts).toEqual({ registers: 'holds', counters: 'holds', atomicity: 'holds', durability: 'holds' })
  })

  it('finds a server that loses its data in a crash, and increments that apply twice', async () => {
    const database = await openPrivate(openRedis)
    const connect = async () => {
      const connection = await database.connect()
      return { ...connection, run: (statement: string) => connection.run(statement.replace(/^INCR (.*)/, 'INCRBY $1 2')) }
    }
    const crash = async () => {
      const connection = await database.connect()
      await connection.run('FLUSHALL').finally(() => connection.close())
    }
    const verdicts = listVerdicts(await testGuarantees({ ...database, connect, crash }, 100))
    expect(verdicts).toEqual({ registers: 'holds', counters: 'violated', atomicity: 'holds', durability: 'violated' })
  })

  it('reads from a replica', async () => {
    const [sandbox, program] = [createSandbox(), requireInstalled(redisProgram(), redisRemedy)]
    const primary = await RedisServer.start(sandbox, program)
    const replica = await RedisServer.start(sandbox, program, ['--replicaof', '127.0.0.1', String(primary.port)])
    const result = await checkDatabase(`redis://127.0.0.1:${primary.port}`, { replica: `redis://127.0.0.1:${replica.port}` })
    expect(result.guarantees.at(-1)).toMatchObject({ verdict: 'holds', observed: expect.arrayContaining(['monotonic-reads']) })
  })

  it('fails the command with --fail-on-warning if a parameter of the URL has no effect', async () => {
    const { port } = await RedisServer.start(createSandbox(), requireInstalled(redisProgram(), redisRemedy))
    const ran = await runCli(['database', `redis://127.0.0.1:${port}?colour=red`, '--transactions', '40', '--fail-on-warning'])
    expect(ran).toMatchObject({ status: 1, stderr: expect.stringContaining('--fail-on-warning is set') })
  })

  it('keeps the other keys of a server, and is inconclusive if the server refuses writes', async () => {
    const server = await RedisServer.start(createSandbox(), requireInstalled(redisProgram(), redisRemedy))
    const [admin, url] = [await RedisConnection.open(server.address), `redis://127.0.0.1:${server.port}`]
    onTestFinished(() => admin.close())
    await admin.commandOrThrow('SET', 'k000000', 'mine')
    expect((await checkDatabase(url, { replica: url })).guarantees.at(-1)).toMatchObject({
      verdict: 'holds',
      note: 'no stale read was observed',
    })
    expect([await admin.commandOrThrow('KEYS', '*'), await admin.commandOrThrow('GET', 'k000000')]).toEqual([['k000000'], 'mine'])
    await admin.commandOrThrow('CONFIG', 'SET', 'min-replicas-to-write', 1)
    expect((await checkDatabase(url)).verdict).toBe('unknown')
  })
})

it.each([
  ['oracle://user:secret@host', {}, /^unknown database "(?!.*secret)/],
  ['constructor', {}, 'unknown database'],
  ['postgres', { replica: 'postgres://host' }, 'a private server has no replica'],
  ['postgres', { transactions: 5 }, 'from 20 to 10000'],
  ['postgres://host:0', {}, /^the URL postgres:\/\/host:0: the port/],
])('checkDatabase rejects %s with %j', async (target, options, message) => {
  await expect(checkDatabase(target, options)).rejects.toThrow(message)
})
