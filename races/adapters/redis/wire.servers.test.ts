import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { Redis } from 'ioredis'
import { createClient, WatchError } from 'redis'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { checkRaces } from '../../../api/races.ts'
import { RedisServer, redisProgram } from '../../../servers/redis/redis-server.ts'
import { ServerSandbox } from '../../../servers/server-sandbox.ts'
import { redisSkipNote, startTestRedis } from '../../testing/redis.ts'
import { expectNoTimeout, shortTimeoutMs } from '../../testing/slow-proxy.ts'

describe.skipIf(redisSkipNote !== '').each([2, 3] as const)(`races in node-redis with RESP %i${redisSkipNote}`, (RESP) => {
  type Client = ReturnType<typeof create>
  let server: Awaited<ReturnType<typeof startTestRedis>>
  let redis: Client
  let other: Client
  let ioredis: Redis
  const create = () => createClient({ url: server.url, RESP, password: 'secret', database: 2 })
  const setup = () => redis.flushDb()
  const passed = { exhausted: true, uncontrolled: [] }

  beforeAll(async () => {
    server = await startTestRedis(['n', 'lock', 'jobs'])
    ioredis = new Redis(server.url, { db: 2 })
    await ioredis.config('SET', 'requirepass', 'secret')
    ioredis.options.password = 'secret'
    redis = await create().connect()
    other = await create().connect()
  })
  afterAll(async () => {
    for (const client of [redis, other]) client?.destroy()
    ioredis?.disconnect()
    await server?.stop()
  })

  async function increment(client: Client | Redis): Promise<void> {
    await (client as Client).set('n', Number(await client.get('n')) + 1)
  }

  it('tells a lost update from INCR, on a connection that logged in and selected a database before the search', async () => {
    const search = (add: () => Promise<unknown>) => checkRaces({ setup, calls: { a: add, b: add } })
    await expect(search(() => increment(redis))).rejects.toThrow(/key n in database 2.*GET n/s)
    expect(await search(() => redis.incr('n'))).toMatchObject(passed)
  })

  it('does not let the timeout of a socket fire while the server is slow to answer', () =>
    expectNoTimeout(server.url, async (url) => {
      const own = createClient({ url, RESP, password: 'secret', socket: { socketTimeout: shortTimeoutMs, reconnectStrategy: false } })
      await own.on('error', () => {}).connect()
      await own.get('n').finally(() => own.destroy())
    }))

  it('finds a race with ioredis, and between clients that the calls open and close', async () => {
    async function add(): Promise<void> {
      const client = await create().connect()
      await increment(client)
      await client.close()
    }
    await expect(checkRaces({ setup, calls: { a: add, b: () => increment(ioredis) } })).rejects.toThrow('key n')
    await expect(checkRaces({ setup: () => ioredis.flushdb(), calls: { a: add, b: add } })).rejects.toThrow('key n')
  })

  it('takes the Unix sockets from before and during the search for one server', async () => {
    const sandbox = new ServerSandbox('races-redis')
    onTestFinished(() => sandbox.close())
    const path = join(sandbox.makeFolder('socket'), 'redis')
    await RedisServer.start(sandbox, redisProgram() as string, ['--unixsocket', path])
    const early = await createClient({ RESP, socket: { path, tls: false } }).connect()
    const late = early.duplicate()
    onTestFinished(() => {
      for (const client of [early, late]) client.destroy()
    })
    async function reset(): Promise<void> {
      if (!late.isOpen) await late.connect()
      await early.mSet({ n: '0', loans: '0' })
    }
    const borrow = (client: typeof early) => async () => {
      await client.incr('n')
      await client.decr('n')
      await client.incr('loans')
    }
    expect(await checkRaces({ setup: reset, calls: { a: borrow(early), b: borrow(late) }, separate: true })).toMatchObject(passed)
  })

  it('passes WATCH with retries on separate connections', async () => {
    async function add(client: Client): Promise<void> {
      await client.watch('n')
      const transaction = client.multi().set('n', Number(await client.get('n')) + 1)
      await transaction.exec().catch((error) => (error instanceof WatchError ? add(client) : Promise.reject(error)))
    }
    expect(await checkRaces({ setup, calls: { a: () => add(redis), b: () => add(other) }, separate: true })).toMatchObject(passed)
  })

  it('lets another connection get between the commands of a pipeline, but not of a transaction', async () => {
    const search = (exec: 'exec' | 'execAsPipeline') =>
      checkRaces({ setup, calls: { write: () => redis.multi().set('x', 1).set('y', 1)[exec](), read: () => other.mGet(['x', 'y']) } })
    await expect(search('execAsPipeline')).rejects.toThrow("MGET x y → [ '1', null ]")
    expect(await search('exec')).toMatchObject(passed)
  })

  it('gives commands the replies and errors that they get outside a search', async () => {
    async function probe(): Promise<unknown[]> {
      await setup()
      const commands = [
        () => redis.multi().hSet('h', { a: 1 }).expire('h', 100).hGetAll('h').zAdd('z', { score: 1.5, value: 'm' }).zScore('z', 'm').exec(),
        () => redis.set('k', 'é\r\n', { condition: 'NX', expiration: { type: 'EX', value: 100 } }),
        () => redis.set('k', 1, { condition: 'NX', expiration: { type: 'EX', value: 100 } }),
        () => redis.getEx('k', { type: 'EX', value: 100 }),
        () => redis.incr('h'),
        () => redis.eval("return {1, 'a', {#ARGV}, false}", { arguments: ['x'] }),
        () => redis.bzPopMin('z', 0.01),
        () => redis.bzPopMin('z', 0.01),
        () => redis.xAdd('s', '1-1', { a: 'b' }),
        () => redis.xRead({ key: 's', id: '0' }, { BLOCK: 10 }),
        () => redis.xRead({ key: 's', id: '$' }, { BLOCK: 10 }),
      ]
      const replies = []
      for (const command of commands) replies.push(await command().catch((error: Error) => error.message))
      return replies
    }
    const expected = JSON.stringify(await probe())
    await checkRaces({ setup, calls: { probe }, check: (_, results) => expect(JSON.stringify(results.probe)).toBe(expected) })
  })

  it('compares a key that only the server can find among the arguments', async () => {
    const copy = async () => void ((await redis.get('n')) === (await other.get('n')) || (await redis.sortStore('list', 'sorted')))
    const calls = { copy, add: () => redis.incr('n') }
    await expect(checkRaces({ setup: () => setup().then(() => redis.rPush('list', '1')), calls })).rejects.toThrow('key sorted')
  })

  it('expires keys by virtual time and early', async () => {
    async function lock(): Promise<unknown[]> {
      await redis.setEx('lock', 10, 'held')
      await sleep(4000)
      return [await redis.ttl('lock')]
    }
    const seen = new Set<string>()
    await checkRaces({ setup, calls: { lock }, check: (_, results) => seen.add(String(results.lock)) })
    expect([...seen]).toEqual(['6', '-2'])
  })

  it('wakes a blocking command by a push or by its virtual timeout', async () => {
    const seen = new Set<unknown>()
    const calls = { take: async () => (await other.blPop('jobs', 0.5))?.element, give: () => redis.rPush('jobs', 'job') }
    expect(await checkRaces({ setup, calls, check: (_, { take }) => seen.add(take) })).toMatchObject(passed)
    expect(seen).toEqual(new Set(['job', undefined]))
  })

  it.each<[string, () => Promise<unknown>]>([
    ['a command', () => redis.publish('orders', 'paid')],
    ['a transaction', () => redis.multi().publish('orders', 'paid').exec()],
    ['a script', () => ioredis.eval("redis.call('publish', 'orders', 'paid')", 0)],
  ])('finds a message without subscribers that %s publishes twice, unless it is harmless', async (_, publish) => {
    const search = (claim: () => Promise<unknown>, options = {}) => {
      const pay = async () => void ((await claim()) && (await publish()))
      return checkRaces({ setup, calls: { a: pay, b: pay }, separate: true, ...options })
    }
    const checkAndSet = async () => !(await other.get('n')) && other.set('n', 1)
    await expect(search(checkAndSet)).rejects.toThrow('effect PUBLISH sent 2 times')
    expect(await search(checkAndSet, { harmless: /^PUBLISH orders/ })).toMatchObject(passed)
    expect(await search(() => other.setNX('n', '1'))).toMatchObject(passed)
  })

  it('ignores the messages of a discarded transaction and of the release of a lock', async () => {
    async function update(): Promise<void> {
      if (!(await redis.set('lock', 1, { condition: 'NX', expiration: { type: 'EX', value: 60 } }))) return
      await redis.set('n', 1)
      await ioredis.multi().publish('orders', 'paid').discard().exec().catch(String)
      await redis.eval("redis.call('del', KEYS[1]) redis.call('publish', 'unlocked', KEYS[1])", { keys: ['lock'] })
    }
    expect(await checkRaces({ setup, calls: { update }, faults: { duplicate: true }, separate: true })).toMatchObject(passed)
  })

  it('names pub/sub as uncontrolled', async () => {
    const subscriber = await create().connect()
    const echo = () => new Promise((resolve) => subscriber.subscribe('news', resolve).then(() => redis.publish('news', 'hello')))
    const { uncontrolled } = await checkRaces({
      setup,
      calls: { echo },
      teardown: () => subscriber.unsubscribe(),
      accept: ['not-reordered'],
    })
    subscriber.destroy()
    expect(uncontrolled).toEqual(['Redis pub/sub messages'])
  })

  it.each([
    ['node-redis', () => redis],
    ['ioredis', () => ioredis as unknown as Client],
  ])('tells a counter from an idempotent script in %s, if a call crashes or loses a reply', async (_, findClient) => {
    const run = (...words: string[]) => (findClient() === redis ? redis.sendCommand(words) : ioredis.call(...(words as [string])))
    async function count(): Promise<void> {
      await run('INCR', 'n')
      await run('SADD', 'seen', 'a')
    }
    async function countOnce(): Promise<void> {
      await run('WATCH', 'n')
      await run('MULTI')
      await run('EVAL', "if redis.call('sadd', KEYS[1], 'a') == 1 then redis.call('incr', KEYS[2]) end", '2', 'seen', 'n')
      await run('EXEC')
    }
    // While one connection queues a transaction, the adapter needs another that has logged in.
    const setup = () => other.flushDb()
    for (const faults of [{ crash: true }, { lostReply: true }]) {
      await expect(checkRaces({ setup, calls: { count }, faults })).rejects.toThrow('key n')
      expect(await checkRaces({ setup, calls: { countOnce }, faults })).toMatchObject(passed)
    }
  })
})
