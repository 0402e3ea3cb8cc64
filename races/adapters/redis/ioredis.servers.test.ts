import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { createServer, get } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { Redis, type RedisOptions } from 'ioredis'
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { checkRaces } from '../../../api/races.ts'
import { raceOf } from '../../testing/outcomes.ts'
import { redisSkipNote, startTestRedis } from '../../testing/redis.ts'

describe.skipIf(redisSkipNote !== '')(`races in ioredis${redisSkipNote}`, () => {
  let server: Awaited<ReturnType<typeof startTestRedis>>
  let redis: Redis
  let other: Redis
  const clients: Redis[] = []
  const connect = (options: RedisOptions = {}): Redis => clients[clients.push(new Redis(server.url, options as object)) - 1] as Redis
  const flush = (): Promise<unknown> => redis.eval("for db = 0, 2 do redis.call('select', db) redis.call('flushdb') end", 0)

  beforeAll(async () => {
    server = await startTestRedis(['n', 'm', 'k', 'rate', 'lock:1', 'session', 'jobs', 'old', 'foreign'])
    redis = connect()
    other = connect()
  })
  beforeEach(flush)
  afterAll(async () => {
    for (const client of clients) client.disconnect()
    await server?.stop()
  })

  async function increment(client: Redis, key = 'n'): Promise<void> {
    await client.set(key, Number(await client.get(key)) + 1)
  }

  describe.each([1, 10, 60])('a rate limiter with a window of %i s', (seconds) => {
    async function allowRacily(): Promise<boolean> {
      const count = Number(await redis.get('rate')) + 1
      await redis.set('rate', count, 'EX', seconds)
      return count <= 2
    }
    async function allowAtomically(): Promise<boolean> {
      const replies = await redis.multi().incr('rate').expire('rate', seconds, 'NX').exec()
      return Number(replies?.[0]?.[1]) <= 2
    }
    const check = (_: unknown, results: object): boolean => Object.values(results).filter(Boolean).length === 2

    it.each([
      ['with', { check }],
      ['without', {}],
    ])('is told from its fix %s check', async (_, options) => {
      const search = (allow: () => Promise<boolean>) =>
        checkRaces({ setup: flush, calls: { a: allow, b: allow, c: allow }, schedules: 2000, ...options })
      await expect(search(allowRacily)).rejects.toMatchObject({ replay: expect.not.stringContaining('!') })
      const { exhausted, notes } = await search(allowAtomically)
      expect(exhausted).toBe(true)
      expect(notes.join().includes('raise maxPause')).toBe(seconds === 60)
    })
  })

  it('finds a lock that is released without comparing its token, and passes compare-and-delete', { tags: 'smoke' }, async () => {
    const search = (release: (token: string) => Promise<unknown>) => {
      async function work(token: string): Promise<void> {
        if ((await redis.set('lock:1', token, 'PX', 2000, 'NX')) === null) return
        await redis.incr('jobs')
        await release(token)
      }
      return checkRaces({
        setup: flush,
        calls: { a: () => work('a'), b: () => work('b') },
        check: async () => assert.equal(await redis.get('stolen'), null, "a call released the other's lock"),
      })
    }
    // The transaction deletes unconditionally, and its GET lets the test see whose lock that was.
    async function releaseBlindly(token: string): Promise<void> {
      const holder = (await redis.multi().get('lock:1').del('lock:1').exec())?.[0]?.[1] ?? token
      if (holder !== token) await redis.set('stolen', 1)
    }
    await expect(search(releaseBlindly)).rejects.toThrow('key lock:1 expires early (its time to live is 2 s)')
    const script = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end -- compare first"
    const result = await search((token) => redis.eval(script, 1, 'lock:1', token))
    expect(result).toMatchObject({ exhausted: true, notes: [] })
  })

  it.each([50, 3000])('finds that a late unlock after %i ms admits a third call, and warns of it with two calls', async (workMs) => {
    async function work(world: { deadlines: Set<{ ms: number }>; most: number }): Promise<void> {
      const deadline = { ms: Date.now() + 2000 }
      if ((await redis.set('lock:1', 1, 'PX', 2000, 'NX')) === null) return
      world.most = Math.max(world.most, [...world.deadlines.add(deadline)].filter(({ ms }) => ms > Date.now()).length)
      await sleep(workMs)
      world.deadlines.delete(deadline)
      await redis.del('lock:1')
    }
    const options = {
      setup: () => flush().then(() => ({ deadlines: new Set<{ ms: number }>(), most: 0 })),
      calls: { a: work, b: work, c: work },
      check: ({ most }: { most: number }) => most <= 1,
    }
    const { message, replay } = await raceOf(checkRaces(options))
    expect(message).toMatch(/pauses, and key lock:1 expires early.*compare and delete/s)
    await expect(checkRaces({ ...options, replay })).rejects.toThrow('pauses, and key lock:1 expires early')
    await expect(checkRaces({ ...options, calls: { a: work, b: work } })).rejects.toThrow(
      'gap: A call deletes key lock:1 after it has expired',
    )
  })

  it('expires a key from setup between EXISTS and GET, unless maxPause is 0', async () => {
    const options = {
      setup: () => redis.setex('session', 3600, 'ann'),
      calls: { read: async () => ((await redis.exists('session')) ? (await redis.get('session'))?.length : 0) },
    }
    await expect(checkRaces(options)).rejects.toThrow(/EXISTS session.*expires early.*GET session/s)
    expect(await checkRaces({ ...options, maxPause: 0 })).toMatchObject({ exhausted: true })
  })

  describe.each([
    ['its keys', undefined],
    ['observe', () => redis.mget('n', 'session')],
  ])('a handler behind a session that each call renews, compared by %s', (_, observe) => {
    function search(count: () => Promise<unknown>) {
      async function visit(): Promise<unknown> {
        if ((await redis.get('session')) === null) return 401
        await count()
        await redis.expire('session', 86_400)
        return 200
      }
      const setup = () => flush().then(() => redis.setex('session', 86_400, 'ann'))
      return checkRaces({ setup, calls: { phone: visit, laptop: visit }, ...(observe && { observe }) })
    }

    it('passes if it is atomic, although the session can expire before its renewal', async () => {
      expect((await search(() => redis.incr('n'))).gaps).toEqual([])
    })

    it('is a race if it loses an update', async () => {
      await raceOf(search(() => increment(redis)))
    })
  })

  it('passes a lease that is compared with the clock, unless it outlasts its key', async () => {
    const search = (leaseMs: number) => {
      async function lead(leases: number[]): Promise<void> {
        const deadline = Date.now() + leaseMs
        if ((await redis.set('lock:1', 1, 'PX', 5000, 'NX')) === null) return
        leases.push(deadline)
        assert(leases.filter((lease) => Date.now() <= lease).length <= 1, 'two leaders')
      }
      const setup = () => flush().then((): number[] => [])
      return checkRaces({ setup, calls: { a: lead, b: lead }, check: (_, { a, b }) => !a && !b })
    }
    expect(await search(5000)).toMatchObject({ exhausted: true, notes: [] })
    const warn = vi.spyOn(console, 'warn').mockImplementation(() => {})
    onTestFinished(() => warn.mockRestore())
    expect((await search(6000)).notes.join()).toContain('check fails if one expires between calls')
    expect(warn).toHaveBeenCalledWith(expect.stringContaining('check fails if one expires between calls'))
  })

  it('expires earlier keys along with a key, but not those of the calls along with an old key from setup', async () => {
    const seen = new Set<string>()
    async function look(): Promise<void> {
      const start = Date.now()
      await redis.set('lock:1', 1, 'EX', 60)
      if (await redis.exists('session')) return
      seen.add(String([Date.now() - start, await redis.exists('k'), await redis.pttl('lock:1')]))
    }
    const setup = () => redis.multi().setex('session', 3600, 1).setex('k', 1800, 1).exec()
    await checkRaces({ setup, calls: { look }, check: () => true })
    expect([...seen]).toEqual(['3600001,0,60000'])
  })

  it('passes a rate limiter that names its window after the clock', async () => {
    const setup = () => flush().then(() => Date.now())
    async function allow(start: number): Promise<boolean> {
      const key = `rate:${Math.floor((Date.now() - start) / 30_000)}`
      return (await redis.multi().incr(key).expire(key, 30, 'NX').exec())?.[0]?.[1] === 1
    }
    expect(await checkRaces({ setup, calls: { a: allow, b: allow, c: allow }, separate: true })).toMatchObject({ exhausted: true })
  })

  it('expires keys by virtual time, in commands and in scripts', async () => {
    const script = "redis.call('set', 'made', 1) redis.call('pexpire', 'made', 1) return redis.call('pttl', 'made')"
    async function watchKeys(): Promise<unknown[]> {
      await redis.set('k', 1, 'EX', 100)
      const seen = [await redis.eval(script, 0), await redis.exists('made'), await redis.expire('k', 100, 'GT')]
      await sleep(40_000)
      await redis.rename('k', 'renamed')
      seen.push(await redis.pttl('renamed'), await redis.ttl('renamed'), await redis.exists('made'))
      seen.push(Number((await redis.time())[0]) - Math.floor(Date.now() / 1000))
      await sleep(60_000)
      return [...seen, await redis.ttl('renamed')]
    }
    const check = (_: unknown, { a }: { a: unknown }): void => expect(a).toEqual([1, 1, 0, 60_000, 60, 0, 0, -2])
    await checkRaces({ setup: flush, calls: { a: watchKeys }, check, maxPause: 0 })
  })

  it('passes WATCH with retries on separate connections, and finds the race on a shared one', async () => {
    async function add(client: Redis): Promise<void> {
      for (let replies: unknown = null; replies === null; ) {
        await client.watch('n')
        const next = Number(await client.get('n')) + 1
        replies = await client.multi().set('n', next).exec()
      }
    }
    const calls = { a: () => add(redis), b: () => add(other) }
    expect(await checkRaces({ setup: flush, calls, separate: true })).toMatchObject({ exhausted: true })
    await expect(checkRaces({ setup: flush, calls: { ...calls, b: calls.a } })).rejects.toThrow('key n')
  })

  it('lets another connection get between the commands of a pipeline, but not of a transaction', async () => {
    const search = (kind: 'pipeline' | 'multi') =>
      checkRaces({ setup: flush, calls: { write: () => redis[kind]().set('x', 1).set('y', 1).exec(), read: () => other.mget('x', 'y') } })
    await expect(search('pipeline')).rejects.toThrow("MGET x y → [ '1', null ]")
    expect(await search('multi')).toMatchObject({ exhausted: true })
  })

  it.each<RedisOptions>([{ enableAutoPipelining: true }, { keyPrefix: 'app:' }, { db: 2 }, { lazyConnect: true }, { protocol: 2 }])(
    'tells a lost update from a defined command if setup creates a client with %o',
    async (options) => {
      const search = (add: (client: Redis & { add(key: string): Promise<number> }) => unknown) =>
        checkRaces({
          setup: async () => {
            await flush()
            return connect({ ...options, scripts: { add: { lua: "return redis.call('incr', KEYS[1])", numberOfKeys: 1 } } }) as never
          },
          calls: { a: add, b: add },
          teardown: (client: Redis) => client.disconnect(),
        })
      await expect(search(increment)).rejects.toThrow(`key ${options.keyPrefix ?? ''}n${options.db ? ' in database 2' : ''}`)
      expect(await search((client) => client.add('n'))).toMatchObject({ exhausted: true, notes: [] })
    },
  )

  it('controls callbacks, and clients that a call duplicates and disconnects', async () => {
    const search = (key: string) => {
      const add = (name: string) => () =>
        new Promise<void>((resolve) => {
          const client = redis.duplicate()
          client.get(name, (_, value) => {
            client.set(name, Number(value) + 1, () => resolve())
            client.disconnect()
          })
        })
      return checkRaces({ setup: flush, calls: { a: add('n'), b: add(key) }, separate: true })
    }
    await expect(search('n')).rejects.toThrow('key n')
    expect(await search('m')).toMatchObject({ exhausted: true, uncontrolled: [] })
  })

  it('keeps the keys of several servers apart', async () => {
    const second = await startTestRedis()
    const remote = new Redis(second.url)
    try {
      const setup = () => Promise.all([flush(), remote.flushall()])
      const calls = { a: () => increment(redis), b: () => increment(remote) }
      expect(await checkRaces({ setup, calls, separate: true })).toMatchObject({ exhausted: true, schedules: 1 })
      await expect(checkRaces({ setup, calls: { ...calls, a: calls.b } })).rejects.toThrow('key n on 127.0.0.1:')
    } finally {
      remote.disconnect()
      await second.stop()
    }
  })

  it('does not reorder commands on different keys or databases', async () => {
    const second = connect({ db: 1 })
    const calls = { a: () => increment(redis), b: () => increment(other, 'm'), c: () => increment(second) }
    expect(await checkRaces({ setup: flush, calls, separate: true })).toMatchObject({ exhausted: true, schedules: 1 })
  })

  it('gives commands the replies and errors that they get outside a search', async () => {
    async function probe(): Promise<unknown[]> {
      const commands = [
        () => redis.hset('h', { a: 1 }),
        () => redis.hgetall('h'),
        () => redis.set('b', Buffer.from([255, 0]), 'EX', 100),
        () => redis.getexBuffer('b', 'PX', 90_000),
        () => redis.set('b', 1, 'EX', 0),
        () => redis.set('b', 1, 'EX', 100, 'NX'),
        () => redis.multi().zadd('z', 1, 'm').expire('z', 100).incr('h').hgetall('h').zrange('z', '0', '-1', 'WITHSCORES').exec(),
        () => redis.eval("return {1, 'a', {#ARGV}, false}", 0, 'x'),
        () => redis.eval("return redis.error_reply('BUSY later')", 0),
        () => redis.eval("#!lua flags=no-writes\nreturn redis.call('get', KEYS[1])", 1, 'h'),
      ]
      const replies = []
      for (const command of commands) replies.push(await command().catch((error: Error) => error.message.slice(0, 30)))
      return replies
    }
    const expected = JSON.stringify(await probe())
    await checkRaces({ setup: flush, calls: { probe }, check: (_, results) => expect(JSON.stringify(results.probe)).toBe(expected) })
  })

  it.each<[string, (size: number) => Promise<unknown>]>([
    ['hash', (size) => redis.hset('k', `f${size}`, 1)],
    ['list', (size) => redis.rpush('k', size)],
    ['set', (size) => redis.sadd('k', size)],
    ['sorted set', (size) => redis.zadd('k', size, 'm')],
    ['stream', (size) => redis.xadd('k', '*', 'size', size)],
    ['time to live', (size) => (size === 1 ? redis.set('k', 1) : redis.set('k', 1, 'EX', 100))],
    ['key that a script does not declare', (size) => redis.eval("redis.call('set', 'k', ARGV[1])", 0, size)],
  ])('compares a %s', async (_, store) => {
    async function add(): Promise<void> {
      await store(await redis.exists('k'))
    }
    await expect(checkRaces({ setup: flush, calls: { a: add, b: add } })).rejects.toThrow('key k =')
  })

  it('accepts generated key names, and a key that only some schedules rewrite unchanged', async () => {
    async function logIn(): Promise<void> {
      await redis.set(`session:${randomUUID()}`, JSON.stringify({ user: 'ann', token: randomUUID() }))
      await redis.incr('active')
      if ((await redis.decr('active')) > 0) await redis.set('mode', 'on')
    }
    const setup = () => redis.multi().flushdb().set('mode', 'on').exec()
    expect(await checkRaces({ setup, calls: { a: logIn, b: logIn } })).toMatchObject({ exhausted: true })
  })

  it('wakes a blocking command by a push or by its virtual timeout', async () => {
    const seen = new Set<string>()
    const { exhausted } = await checkRaces({
      setup: flush,
      calls: { take: () => other.blpop('jobs', 0.5), give: () => redis.rpush('jobs', 'job') },
      check: (_, { take }) => seen.add(String(take)),
    })
    expect([exhausted, [...seen].sort()]).toEqual([true, ['jobs,job', 'null']])
  })

  it('waits for a connection that a call closes, even if it is blocked', async () => {
    async function shutDown(): Promise<string> {
      const [idle, worker] = [redis.duplicate(), redis.duplicate()]
      const ended = new Promise((resolve) => idle.once('end', resolve))
      const job = worker.blpop('jobs', 0).then(String, String)
      await sleep(5000)
      worker.disconnect()
      await idle.quit()
      await ended
      return job
    }
    const check = (_: unknown, results: { shutDown: unknown }): boolean => results.shutDown === 'Error: Connection is closed.'
    expect(await checkRaces({ setup: flush, calls: { shutDown }, check })).toMatchObject({ exhausted: true, uncontrolled: [] })
  })

  it('frees the connection of a call that blocks forever or leaves a transaction open', async () => {
    const calls = { take: () => other.blpop('jobs', 0), open: () => redis.multi({ pipeline: false }) }
    await expect(checkRaces({ setup: flush, calls })).rejects.toThrow('take did not finish')
    expect([await other.ping(), await redis.ping()]).toEqual(['PONG', 'PONG'])
  })

  it('names pub/sub as uncontrolled', async () => {
    const subscriber = connect()
    async function echo(): Promise<unknown> {
      await subscriber.subscribe('news')
      const message = new Promise((resolve) => subscriber.once('message', (_, text) => resolve(text)))
      await redis.publish('news', 'hello')
      return message
    }
    const result = await checkRaces({ setup: flush, calls: { echo }, accept: ['not-reordered'] })
    await subscriber.unsubscribe()
    expect(result).toMatchObject({ exhausted: false, uncontrolled: ['Redis pub/sub messages'] })
  })

  it('has a gap for a script from before the search only if it runs after a wait', async () => {
    const sha = String(await redis.script('LOAD', "return redis.call('set', KEYS[1], 1, 'ex', 100)"))
    const call = () => redis.evalsha(sha, 1, 'k')
    expect((await checkRaces({ setup: flush, calls: { call } })).untested.join()).toContain('ran with the real clock. Load it in setup.')
    await expect(checkRaces({ setup: flush, calls: { call: () => sleep(500).then(call) } })).rejects.toThrow(
      /real-clock.*Load it in setup/s,
    )
  })

  it.each([
    ['GT', 1000, 0],
    ['LT', 1000, 1],
    ['GT', 85_000, 0],
    ['GT', 90_000, 1],
    ['LT', 90_000, 0],
  ])('compares EXPIRE %s %i with a real or virtual day to live', async (flag, seconds, reply) => {
    const expire = (key: string) => redis.call('expire', key, seconds, flag)
    const reset = () => redis.set('real', 1, 'EX', 86_400)
    await reset()
    await checkRaces({
      setup: () => redis.multi().setex('k', 86_400, 1).setex('m', 86_400, 1).exec(),
      calls: { a: async () => [await expire('real'), await expire('k')] },
      check: async (_, { a }) => expect([a, await expire('m')]).toEqual([[reply, reply], reply]),
      teardown: reset,
      maxPause: 0,
    })
  })

  describe('the idle times of stream entries', () => {
    async function setup(): Promise<void> {
      await flush()
      for (const id of ['1-1', '1-2']) await redis.xadd('jobs', id, 'task', 'mail')
      await redis.xgroup('CREATE', 'jobs', 'workers', '0')
      await redis.xreadgroup('GROUP', 'workers', 'crashed', 'STREAMS', 'jobs', '>')
    }

    it('are a gap if they keep consumers from reclaiming an entry after a virtual wait', async () => {
      function search(minIdleMs: number) {
        async function reclaim(): Promise<number> {
          await sleep(3_600_000)
          const [, entries] = await redis.xautoclaim('jobs', 'workers', 'heir', minIdleMs, '0', 'COUNT', 1)
          const [id] = (entries as string[][])[0] ?? []
          return id === undefined ? 0 : increment(redis).then(() => redis.xack('jobs', 'workers', id))
        }
        const calls = { a: reclaim, b: reclaim }
        return checkRaces({ setup, calls, check: async (_, { a, b }) => Number(await redis.get('n')) === Number(a) + Number(b) })
      }
      await expect(search(0)).rejects.toThrow('XAUTOCLAIM')
      await expect(search(1_800_000)).rejects.toThrow(/real-clock.*idle times in XAUTOCLAIM/s)
    })

    it.each([
      ['XCLAIM jobs workers heir 5000 1-1', true],
      ['XCLAIM jobs workers heir 0 1-1 IDLE 5000', false],
      ['XAUTOCLAIM jobs workers heir 0 0', false],
      ['XPENDING jobs workers IDLE 5000 - + 9', true],
      ['XPENDING jobs workers - + 9', true],
      ['XPENDING jobs workers', false],
      ['XREADGROUP GROUP workers heir CLAIM 5000 STREAMS jobs >', true],
      ['XREADGROUP GROUP workers heir BLOCK 10 CLAIM 5000 STREAMS jobs >', true],
      ['XREADGROUP GROUP workers heir CLAIM 0 STREAMS jobs >', false],
      ['XREADGROUP GROUP claim 7 STREAMS claim 7', false],
      ['XINFO CONSUMERS jobs workers', true],
      ['XINFO STREAM jobs FULL', true],
      ['XINFO STREAM jobs', false],
      ['XINFO GROUPS jobs', false],
      ['OBJECT IDLETIME jobs', true],
      ['OBJECT ENCODING jobs', false],
    ])('are a gap in %s, also in a transaction or script: %s', async (command, isGap) => {
      const [name = '', ...args] = command.split(' ')
      const senders = [
        () => redis.call(name, ...args),
        () => redis.multi().call(name, args).exec(),
        () => redis.eval('return redis.pcall(unpack(ARGV))', 0, name, ...args),
      ]
      for (const send of senders) {
        // Older servers refuse the option CLAIM.
        const { gaps } = await checkRaces({ setup, calls: { a: () => send().catch(() => {}) }, check: () => true, accept: ['real-clock'] })
        expect(gaps).toMatchObject(isGap ? [{ cause: expect.stringContaining(`idle times in ${name}`) }] : [])
      }
    })
  })

  it('reads virtual and real times to live within one transaction', async () => {
    await redis.set('real', 1, 'PXAT', 4e12)
    const a = () => redis.multi().set('é', 1, 'PX', 5000).pttl('é').expire('real', 5, 'NX').pexpiretime('real').exec()
    const expected = ['OK', 5000, 0, 4e12].map((reply) => [null, reply])
    await checkRaces({ setup: () => redis.del('é'), calls: { a }, check: (_, results) => expect(results.a).toEqual(expected) })
    expect(await redis.pexpiretime('real')).toBe(4e12)
  })

  it("leaves the next test's keys alone after an abort", async () => {
    const controller = new AbortController()
    async function hold(): Promise<void> {
      await redis.set('k', 'search', 'EX', 100)
      await redis.multi({ pipeline: false })
      controller.abort(new Error('timed out'))
      await redis.del('k')
    }
    const next = once(controller.signal, 'abort').then(() => redis.pipeline().set('k', 'next', 'PXAT', 4e12).rpush('jobs', 1).exec())
    const calls = { take: () => other.blpop('jobs', 0), hold }
    await expect(checkRaces({ setup: flush, calls, teardown: flush, signal: controller.signal })).rejects.toThrow('timed out')
    await next
    expect([await redis.get('k'), await redis.pexpiretime('k'), await other.llen('jobs')]).toEqual(['next', 4e12, 1])
  })

  it.each([
    ['SIGINT', '', [null, 'SIGINT'], 3000],
    ['SIGTERM', "process.on('SIGTERM', () => process.exit(3))", [3, null], 3000],
    ['SIGKILL', '', [null, 'SIGKILL'], 11_000],
  ])('leaves a realistic time to live after %s', async (signal, listener, ending, maxSeconds) => {
    const script = `import { Redis } from 'ioredis'
      import { checkRaces } from 'counterpoint/races'
      const redis = new Redis('${server.url}')
      ${listener}
      const check = () => new Promise(() => process.kill(process.pid, '${signal}'))
      await checkRaces({ setup() {}, calls: { lock: () => redis.set('k', 1, 'EX', 3000) }, check })`
    const child = spawn(process.execPath, ['--input-type=module', '-e', script], { cwd: import.meta.dirname, stdio: 'inherit' })
    expect(await once(child, 'exit')).toEqual(ending)
    await expect.poll(() => redis.client('LIST')).not.toContain('name=counterpoint')
    expect(await redis.ttl('k')).toSatisfy((seconds: number) => seconds > 0 && seconds <= maxSeconds)
  })

  it.each<[string, () => Promise<unknown>]>([
    ['EXPIRE', () => redis.expire('foreign', 20)],
    ['GETEX', () => redis.getex('foreign', 'EX', 20)],
    ['a SET NX that fails', () => redis.multi().set('foreign', 2, 'NX').setnx('foreign', 2).expire('foreign', 20).exec()],
    ['a script', () => redis.eval("redis.call('set', KEYS[1], 2, 'nx') return redis.call('expire', KEYS[1], 20)", 1, 'foreign')],
    ['a copy of it', () => redis.multi().copy('foreign', 'k', 'REPLACE').expire('foreign', 20).exec()],
  ])('never deletes a key that the run has only touched with %s', async (_, touch) => {
    await redis.set('foreign', 1)
    // The early expiry of the session and the sleep both move the clock past the foreign key's deadline.
    const read = async () => [await redis.get('session'), await redis.get('foreign'), await sleep(60_000), await redis.get('foreign')]
    const setup = () => redis.set('session', 1, 'EX', 3600)
    for (const options of [
      { setup: () => setup().then(touch), calls: { read } },
      { setup, calls: { read: () => touch().then(read) } },
    ]) {
      const { untested } = await checkRaces({ ...options, check: async () => (await redis.get('foreign')) === '1' })
      expect(untested).toContain('Keys such as foreign never expired, because the run has not written them; write them in setup.')
      expect(await redis.ttl('foreign')).toSatisfy((ttl: number) => ttl > 0 && ttl <= 20)
    }
  })

  it.each<[string, () => Promise<unknown>]>([
    ['the value that it had', () => redis.set('session', 1).then(() => redis.expire('session', 3600))],
    ['a script', () => redis.eval("redis.call('set', KEYS[1], 1) return redis.call('expire', KEYS[1], 3600)", 1, 'session')],
  ])('expires a key early that setup has written with %s', async (_, setup) => {
    await redis.set('session', 1)
    const read = async () => (await redis.exists('session')) === 0 || (await redis.get('session')) !== null
    await expect(checkRaces({ setup, calls: { read }, check: (_app, results) => results.read })).rejects.toThrow('expires early')
  })

  it('leaves real times to live, other keys untouched, and no patch or connection after a failure', async () => {
    const { sendCommand } = Redis.prototype
    await redis.set('foreign', 1, 'EX', 500_000)
    const expiry = await redis.pexpiretime('foreign')
    async function add(): Promise<void> {
      assert.equal(await redis.get('foreign'), '1')
      await redis.set('n', Number(await redis.get('n')) + 1, 'EX', 2000)
    }
    const setup = () => redis.multi().del('n').set('old', 1, 'EX', 3000).exec()
    await expect(checkRaces({ setup, calls: { a: add, b: add } })).rejects.toThrow('key n')
    const { notes } = await checkRaces({ setup, calls: { add } })
    expect(notes).toContain('Keys such as foreign expire by real time, because setup did not set their time to live.')
    expect(Redis.prototype.sendCommand).toBe(sendCommand)
    expect(await redis.pexpiretime('foreign')).toBe(expiry)
    expect([Math.ceil((await redis.ttl('n')) / 1000), Math.ceil((await redis.ttl('old')) / 1000)]).toEqual([2, 3])
    await expect.poll(() => redis.client('LIST')).not.toContain('name=counterpoint')
  })

  it.each([
    'set k v EX 6000 EX 6000',
    'set k v ex 6000 GET EX 9000',
    'set k v EX never EX 6000',
    'set k v EX 6000 EX never',
    'set k v EX 6000 PX 6000',
    'set k v PXAT 1 EX 6000',
    'set k v EX 6000 EX',
    'set k v EXPIRE 6000 EX 6000',
    'set k v EX 6e3',
    'set k v EX 9007199254740991',
    'getex k PX 6000000 PX 9000000',
    'setex k 6000 v more',
    'expire k 1000 GT XX GT',
    'expire k 6000 LT GT',
    'pexpireat k 9223372036854775807',
    "eval return(#'\xff') 0",
  ])('performs %s as the server does outside a search', async (command) => {
    const [name = '', ...args] = command.split(' ')
    const setup = () => redis.set('k', 'old', 'EX', 3000)
    const perform = async () => [
      await redis.call(name, ...args.map((arg) => Buffer.from(arg, 'latin1'))).catch(() => 'refused'),
      await redis.get('k'),
      (await redis.ttl('k')).toPrecision(1),
    ]
    const expected = await setup().then(perform)
    const check = (_: unknown, results: object) => assert.deepEqual(results, { perform: expected })
    expect((await checkRaces({ setup, calls: { perform }, check, maxPause: 0 })).warnings).toEqual([])
  })

  it('says that a shared client has excluded orders only if their operations conflict', async () => {
    const write = (client: Redis, value: number, keys: string) => async () => {
      for (const key of keys) await client.set(key, value)
    }
    const search = (client: Redis, keys: string) =>
      checkRaces({ setup: flush, calls: { a: write(redis, 1, 'nm'), b: write(client, 2, keys) } })
    await raceOf(search(other, 'nm'))
    expect(await search(redis, 'nm')).toMatchObject({
      exhausted: true,
      untested: [expect.stringMatching(/one connection to Redis.*own client/)],
    })
    expect((await search(redis, 'nk')).untested).toEqual([])
  })

  it.each<[string, (url: string) => Promise<string>]>([
    ['fetch', async (url) => (await fetch(url)).text()],
    ['node:http', (url) => new Promise((resolve) => get(url, (response) => resolve(text(response))))],
  ])('expires a session early that setup has created through a route with %s', async (_, request) => {
    const app = createServer((_request, response) => {
      const id = randomUUID()
      void redis.set(id, 0, 'EX', 3600).then(() => response.end(id))
    })
    await once(app.listen(0, '127.0.0.1'), 'listening')
    onTestFinished(() => app.close().closeAllConnections())
    const options = {
      setup: () => request(`http://127.0.0.1:${(app.address() as AddressInfo).port}/login`),
      calls: { visit: async (id: string) => (await redis.exists(id)) && redis.incr(id) },
      check: async (id: string) => (await redis.ttl(id)) !== -1,
    }
    const { replay } = await raceOf(checkRaces(options))
    expect((await raceOf(checkRaces({ ...options, replay }))).message).toContain('expires early')
  })
})
