import { setTimeout as sleep } from 'node:timers/promises'
import { type JobsOptions, Queue, QueueEvents, Worker } from 'bullmq'
import { Redis } from 'ioredis'
import { createClient } from 'redis'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { checkRaces } from '../../../api/races.ts'
import { redisSkipNote, startTestRedis } from '../../testing/redis.ts'

describe.skipIf(redisSkipNote !== '')(`races with queue workers${redisSkipNote}`, () => {
  let server: Awaited<ReturnType<typeof startTestRedis>>
  let redis: Redis
  let queue: Queue
  const passed = { exhausted: true, uncontrolled: [] }

  beforeAll(async () => {
    server = await startTestRedis(['n', 'jobs'])
    redis = new Redis(server.url, { maxRetriesPerRequest: null })
    queue = new Queue('credits', { connection: redis })
  })
  afterAll(async () => {
    await queue?.close()
    redis?.disconnect()
    await server?.stop()
  })

  async function readAndWrite(): Promise<void> {
    const n = Number(await redis.get('n'))
    await sleep(10)
    await redis.set('n', n + 1)
  }
  const increment = async (): Promise<void> => void (await redis.incr('n'))
  const enqueue =
    (options: JobsOptions = {}) =>
    async () =>
      void (await queue.add('credit', { cents: 1 }, options))

  it('finishes the jobs that a polling relay hands to a worker', async () => {
    const relay = async () => (await redis.lpop('jobs')) && enqueue()()
    const result = await checkRaces({
      async setup() {
        await redis.flushdb()
        setInterval(relay, 2000)
        return new Worker('credits', increment, { connection: { url: server.url } })
      },
      calls: { credit: () => redis.rpush('jobs', 'ann') },
      check: async () => (await redis.get('n')) === '1',
      teardown: (worker) => worker.close(),
    })
    expect(result.warnings).toEqual([])
  })

  it('does not let the rounds of an unrelated interval expire the keys of the calls', async () => {
    const add = async () => void (await redis.set('n', Number(await redis.get('n')) + 1, 'EX', 3))
    const setup = () => redis.flushdb().then(() => setInterval(() => {}, 2000))
    await expect(checkRaces({ setup, calls: { a: add, b: add }, maxPause: 0 })).rejects.toThrow('no serial order has this outcome')
  })

  /** @param concurrencies that of each worker */
  function search(process: () => Promise<unknown>, calls: Record<string, () => Promise<unknown>>, concurrencies = [1]) {
    return checkRaces({
      async setup() {
        await redis.flushdb()
        return concurrencies.map((concurrency) => new Worker('credits', process, { connection: { url: server.url }, concurrency }))
      },
      calls,
      separate: true,
      teardown: (workers) => Promise.all(workers.map((worker) => worker.close())),
    })
  }

  it('tells a lost update between a job and a call from its fix', async () => {
    await expect(search(readAndWrite, { a: enqueue(), b: readAndWrite })).rejects.toThrow(/key n.*starts job credit of queue bull:credits/s)
    expect(await search(increment, { a: enqueue(), b: increment })).toMatchObject(passed)
  })

  it.each([[[2]], [[1, 1]]])('overlaps the jobs of workers with the concurrencies %j', async (concurrencies) => {
    const calls = { a: enqueue({ removeOnComplete: true }), b: enqueue() }
    await expect(search(readAndWrite, calls, concurrencies)).rejects.toThrow('key n')
    expect(await search(increment, calls, concurrencies)).toMatchObject(passed)
  })

  it('accepts a job that runs after a later call', async () => {
    const append = (letter: string) => async () => void (await redis.append('n', letter))
    expect(await search(append('j'), { a: () => append('a')().then(enqueue()), b: append('b') })).toMatchObject(passed)
  })

  it('does not overlap the jobs of one worker without concurrency', async () => {
    expect(await search(readAndWrite, { a: enqueue(), b: enqueue() })).toMatchObject(passed)
  })

  it('finds a job that is enqueued twice, even if it is removed and has no effect', async () => {
    const searchWith = (claim: () => Promise<unknown>) => {
      const call = async (): Promise<void> => ((await claim()) ? enqueue({ removeOnComplete: true })() : undefined)
      return search(async () => {}, { a: call, b: call })
    }
    await expect(searchWith(async () => !(await redis.get('n')) && redis.set('n', 1))).rejects.toThrow('queue bull:credits')
    expect(await searchWith(() => redis.setnx('n', 1))).toMatchObject(passed)
  })

  it('runs a delayed job and a long one to their ends', async () => {
    const seen = new Set<unknown>()
    const result = await checkRaces({
      setup: () => redis.flushdb().then(() => new Worker('credits', () => sleep(60_000).then(increment), { connection: redis })),
      calls: { a: enqueue({ delay: 500 }) },
      check: async () => seen.add(await redis.get('n')),
      teardown: (worker) => worker.close(),
    })
    expect([result, [...seen]]).toMatchObject([passed, ['1']])
  })

  it('finds a race between a call and its own job, however often the call sleeps', async () => {
    async function enqueueAndAdd(): Promise<void> {
      await enqueue()()
      const n = Number(await redis.get('n'))
      for (let i = 0; i < 5; i++) await sleep(10)
      await redis.set('n', n + 1)
    }
    await expect(search(increment, { a: enqueueAndAdd })).rejects.toThrow('key n')
  })

  it('lets a job overlap a call that polls for it a few times', async () => {
    async function poll(): Promise<void> {
      await enqueue()()
      for (let i = 0; i < 3 && !(await redis.get('n')); i++) await sleep(2000)
      await redis.set('seen', String(await redis.get('n')))
    }
    await expect(search(increment, { poll })).rejects.toThrow(
      /no violation, but the check has the gap overlapping-calls:poll.*poll seems to wait for a job/s,
    )
  })

  it('runs a job for which a call waits', async () => {
    const result = await checkRaces({
      async setup() {
        await redis.flushdb()
        const events = new QueueEvents('credits', { connection: redis })
        await events.waitUntilReady()
        return [events, new Worker('credits', () => redis.incr('n'), { connection: redis })] as const
      },
      calls: { a: async ([events]) => (await queue.add('credit', {})).waitUntilFinished(events) },
      check: (_, { a }) => a === 1,
      teardown: (app) => Promise.all(app.map((one) => one.close())),
    })
    expect(result).toMatchObject(passed)
  })

  it.each(['ioredis', 'node-redis'])('schedules a loop around BLPOP in %s', async (name) => {
    const searchWith = (add: () => Promise<void>) =>
      checkRaces({
        async setup() {
          await redis.flushdb()
          const client = name === 'ioredis' ? redis.duplicate() : await createClient({ url: server.url }).connect()
          const take = () => (client instanceof Redis ? client.blpop('jobs', 0) : client.blPop('jobs', 0))
          void (async () => {
            while (await take().catch(() => null)) await add()
          })()
          return () => (client instanceof Redis ? client.disconnect() : client.destroy())
        },
        calls: { a: async () => void (await redis.rpush('jobs', 1)), b: add },
        teardown: (stop) => stop(),
      })
    await expect(searchWith(readAndWrite)).rejects.toThrow('starts a job from BLPOP jobs')
    expect(await searchWith(increment)).toMatchObject(passed)
  })
})
