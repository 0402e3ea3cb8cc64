/** Tests `defineSystem` through real clients, with each bug and its fix. */
import { spawn } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { Redis } from 'ioredis'
import pg from 'pg'
import { createClient } from 'redis'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { postgresSkipNote, startTestPostgres } from '../../races/testing/postgres.ts'
import { redisSkipNote, startTestRedis } from '../../races/testing/redis.ts'
import type { LockSpec, StoreSpec } from './contract.ts'
import { defineSystem } from './define-system.ts'
import { abandonedReplayWarning, type SystemResult } from './show-system.ts'

const listReproduced = ({ anomalies }: SystemResult) => anomalies.flatMap(({ name, verdict }) => (verdict === 'reproduced' ? [name] : []))

function expectControlledPass({ verdict, text, warnings, untested }: SystemResult) {
  expect({ verdict, warnings }, text).toEqual({ verdict: 'holds', warnings: [] })
  expect(untested.join()).not.toContain('not interrupted')
}

describe.skipIf(redisSkipNote !== '')(`a lock on Redis${redisSkipNote}`, () => {
  let server: Awaited<ReturnType<typeof startTestRedis>>
  let redis: Redis

  beforeAll(async () => {
    server = await startTestRedis(['job'])
    redis = new Redis(server.url)
  })
  afterAll(async () => {
    redis.disconnect()
    await server.stop()
  })

  const ifOwner = (command: string) => `return redis.call('get', KEYS[1]) == ARGV[1] and redis.call(${command}) or 0`
  const tryAcquire = async () => {
    const token = randomUUID()
    return (await redis.set('job', token, 'EX', 10, 'NX')) && token
  }
  type Changes = Partial<LockSpec<unknown, string>>
  const defineLock = (changes: Changes = {}) =>
    defineSystem<unknown, string>({
      model: 'chubby',
      guarantee: 'mutual-exclusion',
      start: () => redis.del('job'),
      acquire: tryAcquire,
      renew: (_, _client, token) => redis.eval(ifOwner("'expire', KEYS[1], 10"), 1, 'job', token),
      release: (_, _client, token) => redis.eval(ifOwner("'del', KEYS[1]"), 1, 'job', token),
      expire: () => redis.del('job'),
      restart: null,
      ...changes,
    })
  const getThenDel: Changes = { release: async (_, _client, token) => (await redis.get('job')) === token && redis.del('job') }

  async function poll() {
    for (; ; await sleep(500)) {
      const token = await tryAcquire()
      if (token) return token
    }
  }

  it.each<[string, Changes]>([
    ['with atomic commands', {}],
    ['with waiters that poll, and a lease that runs out', { acquire: poll, expire: () => sleep(10_000) }],
  ])('passes %s', async (_, changes) => {
    const result = await defineLock(changes).check()
    expectControlledPass(result)
    expect(result.anomalies).toContainEqual(expect.objectContaining({ name: 'lock-orphaned', verdict: 'prevented' }))
  })

  it.each<[string, string, Changes]>([
    ['late-release', 'GET and DEL', getThenDel],
    [
      'late-renewal',
      'GET and SET',
      { renew: async (_, _client, token) => (await redis.get('job')) === token && redis.set('job', token, 'EX', 10) },
    ],
    [
      'lock-orphaned',
      'SETNX and EXPIRE',
      { acquire: async (_, client) => (await redis.setnx('job', client)) === 1 && redis.expire('job', 10).then(() => client) },
    ],
  ])('reproduces %s with %s, and replays it alone until it is fixed', async (name, _, changes) => {
    const result = await defineLock(changes).check()
    expect(listReproduced(result), result.text).toEqual([name])
    const replay = result.anomalies.find((anomaly) => anomaly.name === name)?.replay as string
    expect(result.text).toContain(`replay: '${replay}'`)

    let starts = 0
    const again = await defineLock({ ...changes, start: () => ++starts && redis.del('job') }).check({ replay })
    expect([listReproduced(again), starts]).toEqual([[name], 1])
    expect(await defineLock().check({ replay, only: name })).toMatchObject({ verdict: 'holds', warnings: [abandonedReplayWarning] })
  })

  it('shows each command with its source line', async () => {
    const { text } = await defineLock(getThenDel).check({ only: 'late-release' })
    expect(text).toMatch(/A: release, paused.*\n +A {2}GET job .* at traces\/systems\/real-clients\.servers\.test\.ts:\d+\n/)
    expect(text).toMatch(/C: acquire.*\n +C {2}SET job/)
    expect(text).toMatch(/the pause of A ends.*\n +A {2}DEL job → 1 {2}at /)
  })

  it('interrupts the operations of node-redis on a shared connection', async () => {
    const client = await createClient({ url: server.url }).connect()
    onTestFinished(() => client.destroy())
    const lock = defineLock({
      acquire: async (_, name) => (await client.set('job', name, { NX: true, EX: 10 })) && name,
      release: async (_, name) => (await client.get('job')) === name && client.del('job'),
      expire: () => client.del('job'),
    })
    const result = await lock.check({ only: 'late-release' })
    expect(result.verdict, result.text).toBe('violated')
  })
})

describe.skipIf(postgresSkipNote !== '')(`a system on PostgreSQL${postgresSkipNote}`, () => {
  let server: Awaited<ReturnType<typeof startTestPostgres>>
  let pool: pg.Pool

  beforeAll(async () => {
    server = await startTestPostgres(`create table items (key text primary key, value int);
      create table leases (id int primary key, owner text, ends_at timestamptz)`)
    pool = new pg.Pool({ connectionString: server.url })
  })
  afterAll(async () => {
    await pool.end()
    await server.stop()
  })

  it('passes an advisory lock whose pool ends only once its connections are back', async () => {
    const lock = defineSystem({
      model: 'chubby',
      guarantee: 'mutual-exclusion',
      start: () => new pg.Pool({ connectionString: server.url }),
      stop: (own) => own.end(),
      acquire: (own) => own.connect().then((client) => client.query('select pg_advisory_lock(1)').then(() => client)),
      release: (_, _client, connection) => connection.query('select pg_advisory_unlock(1)').then(() => connection.release()),
      expire: null,
      restart: null,
    })
    expectControlledPass(await lock.check())
  })

  it('tells a lease whose release checks its owner first from one that checks it atomically', async () => {
    const count = async (sql: string, ...values: string[]) => (await pool.query(sql, values)).rowCount === 1
    const check = (release: (owner: string) => unknown) =>
      defineSystem({
        model: 'chubby',
        guarantee: 'mutual-exclusion',
        start: () => pool.query('delete from leases'),
        acquire: (_, owner) =>
          count(
            `insert into leases values (1, $1, now() + interval '1 hour')
            on conflict (id) do update set owner = $1, ends_at = excluded.ends_at where leases.ends_at < now()`,
            owner,
          ),
        release: (_, owner) => release(owner),
        expire: () => pool.query('update leases set ends_at = now()'),
        restart: null,
      }).check()
    const racy = await check(async (owner) => (await count('select from leases where owner = $1', owner)) && count('delete from leases'))
    expect(listReproduced(racy), racy.text).toEqual(['late-release'])
    expectControlledPass(await check((owner) => count('delete from leases where owner = $1', owner)))
  })

  /** The anomalies that Kleppmann's Hermitage tests. */
  const hermitage = {
    prevented: ['dirty-write', 'aborted-read', 'intermediate-read', 'circular-flow', 'observed-vanishes'],
    fromRepeatableRead: ['read-skew', 'lost-update', 'phantom'],
    fromSerializable: ['write-skew', 'phantom-constraint'],
  }
  const defineStore = (level: string, changes: Partial<StoreSpec<unknown, pg.PoolClient>> = {}) =>
    defineSystem<unknown, pg.PoolClient>({
      model: 'transactions',
      guarantee: level === 'serializable' ? level : 'read-committed',
      start: () => pool.query('delete from items'),
      begin: () => pool.connect().then((client) => client.query(`begin isolation level ${level}`).then(() => client)),
      read: async (tx, key) => (await tx.query('select value from items where key = $1', [key])).rows[0]?.value,
      write: (tx, key, value) => tx.query('insert into items values ($1, $2) on conflict (key) do update set value = $2', [key, value]),
      delete: (tx, key) => tx.query('delete from items where key = $1', [key]),
      scan: async (tx, first, last) =>
        (await tx.query({ text: 'select * from items where key between $1 and $2', values: [first, last], rowMode: 'array' })).rows,
      commit: (tx) => tx.query('commit').then(() => tx.release()),
      rollback: (tx) => tx.query('rollback').then(() => tx.release()),
      ...changes,
    })

  it('says that shared connections can hide an anomaly, and finds it on new ones', async () => {
    let own = new pg.Pool({ connectionString: server.url })
    // The level takes effect only in the connection's next transaction.
    const begin = async () => {
      const client = await own.connect()
      await client.query('begin')
      await client.query('set session characteristics as transaction isolation level serializable')
      return client
    }
    const options = { only: ['intermediate-read', 'lost-update'], guarantee: 'serializable', schedules: 1 }
    for (const client of await Promise.all([begin(), begin()])) await client.query('commit').then(() => client.release())
    const shared = await defineStore('', { begin }).check(options)
    await own.end()
    expect(shared).toMatchObject({ verdict: 'holds', untested: [expect.stringContaining('share connections')] })
    const start = () => {
      own = new pg.Pool({ connectionString: server.url })
      return own.query('delete from items')
    }
    expect(listReproduced(await defineStore('', { start, begin, stop: () => own.end() }).check(options))).toEqual(['lost-update'])
  })

  it.each([
    ['read committed', [...hermitage.fromRepeatableRead, ...hermitage.fromSerializable, 'lost-delete']],
    ['repeatable read', [...hermitage.fromSerializable, 'lost-delete']],
    ['serializable', []],
  ])('agrees with Hermitage at %s', async (level, expected) => {
    const result = await defineStore(level).check(
      level === 'serializable' ? {} : { only: [...Object.values(hermitage).flat(), 'lost-delete'] },
    )
    expectControlledPass(result)
    expect(listReproduced(result).sort()).toEqual(expected.sort())
  })
})

it('falls back to real time, and says so, if a lease follows the clock of another process', async () => {
  const program = `let owner, endsAt = 0
    const server = require('node:http').createServer(({ url }, response) => {
      const [, action, client] = url.split('/')
      if (action === 'reset' || (action === 'release' && client === owner)) endsAt = 0
      if (action === 'abandon') endsAt = Date.now() + 1000
      if (action === 'acquire' && Date.now() < endsAt) response.statusCode = 423
      else if (action === 'acquire') [owner, endsAt] = [client, Infinity]
      response.end()
    }).listen(0, '127.0.0.1', () => console.log(String(server.address().port)))`
  const child = spawn(process.execPath, ['--input-type=commonjs', '-e', program])
  onTestFinished(() => void child.kill())
  const port = Number(String(await once(child.stdout, 'data')))
  const post = (path: string) => fetch(`http://127.0.0.1:${port}/${path}`, { method: 'POST' })
  const result = await defineSystem({
    model: 'chubby',
    guarantee: 'mutual-exclusion',
    start: () => post('reset'),
    acquire: (_, client) => post(`acquire/${client}`),
    release: (_, client) => post(`release/${client}`),
    expire: () => post('abandon').then(() => sleep(1100)),
    restart: null,
  }).check({ only: 'late-release', schedules: 1 })
  expect(result, result.text).toMatchObject({
    verdict: 'holds',
    untested: ['were not interrupted', 'share connections', 'ran in real time'].map((part) => expect.stringContaining(part)),
  })
})
