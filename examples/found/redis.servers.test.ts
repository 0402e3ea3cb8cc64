/** Locks, queues and rate limiters backed by Redis, used by three concurrent clients with separate connections. */

import { checkCluster } from 'counterpoint/cluster'
import { type Recorder, type RecordingClient, recorder } from 'counterpoint/histories'
import { counter, queue } from 'counterpoint/properties'
import { checkRaces } from 'counterpoint/races'
import type { Redis } from 'ioredis'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import 'counterpoint/vitest'
import { redisSkipNote, startTestRedis } from '../../races/testing/redis.ts'
import { isAdmitted, reportViolation, skipped, withVersion } from './found.ts'

const reason = skipped || redisSkipNote

/** One iteration of a client's workload. */
type Turn = (client: RecordingClient, turn: number) => Promise<unknown>
/** Runs a callback under mutual exclusion. */
type Alone = <T>(something: () => Promise<T>) => Promise<T>

describe.skipIf(reason !== '')(`on Redis${reason}`, () => {
  const connection = { host: '127.0.0.1', port: 0 }
  const clients: Redis[] = []
  let server: Awaited<ReturnType<typeof startTestRedis>>

  beforeAll(async () => {
    const { Redis } = await import('ioredis')
    server = await startTestRedis()
    connection.port = Number(new URL(server.url).port)
    for (let i = 0; i < 3; i++) clients.push(new Redis(connection))
    await Promise.all(clients.map((client) => client.ping()))
  })
  afterAll(async () => {
    for (const client of clients) client.disconnect()
    await server.stop()
  })

  /** Records three concurrent clients that run 20 iterations each. */
  async function historyOf(start: (redis: Redis, id: number) => Turn): Promise<Recorder> {
    const record = recorder({ timeoutMs: 300_000 })
    const work = async (redis: Redis, id: number) => {
      const [client, turn] = [record.client(), start(redis, id)]
      for (let i = 0; i < 20; i++) await turn(client, i)
    }
    await Promise.all(clients.map(work))
    return record
  }

  /** A read-modify-write counter, which is linearizable only under mutual exclusion. */
  const counting = (key: string, lock: (redis: Redis) => Alone) =>
    historyOf((redis) => {
      const alone = lock(redis)
      const read = async () => Number(await redis.get(key))
      const increment = async () => void (await redis.set(key, (await read()) + 1))
      return (client, i) =>
        i % 3 === 2 ? client.call('read', null, () => alone(read)) : client.call('increment', null, () => alone(increment))
    })

  it('without a lock, the counter loses increments', async () => {
    const record = await counting('none', () => (something) => something())
    expect(() => expect(record).toBeLinearizable(counter)).toThrow('not linearizable')
  })

  it(`${withVersion('redlock')} provides mutual exclusion`, async () => {
    const { default: Redlock } = await import('redlock')
    const lock = (redis: Redis): Alone => {
      const redlock = new Redlock([redis as never], { retryCount: -1, retryDelay: 2 })
      return async (something) => {
        const held = await redlock.lock('redlock: lock', 300_000)
        return something().finally(() => held.unlock())
      }
    }
    expect(await counting('redlock', lock)).toBeLinearizable(counter)
  })

  it(`${withVersion('redis-semaphore')} provides mutual exclusion while it renews its lock`, async () => {
    const { Mutex } = await import('redis-semaphore')
    const lock =
      (redis: Redis): Alone =>
      async (something) => {
        const mutex = new Mutex(redis, 'redis-semaphore: lock', {
          retryInterval: 2,
          refreshInterval: 1,
          acquireTimeout: 300_000,
          lockTimeout: 300_000,
        })
        await mutex.acquire()
        return something().finally(() => mutex.release())
      }
    expect(await counting('redis-semaphore', lock)).toBeLinearizable(counter)
  })

  it(`${withVersion('rate-limiter-flexible')} counts every request once`, async () => {
    const { RateLimiterRedis } = await import('rate-limiter-flexible')
    const record = await historyOf((storeClient) => {
      const limiter = new RateLimiterRedis({ storeClient, points: 1000, duration: 1000 })
      return (client) => client.call('increment', null, () => limiter.consume('x'), { result: ({ consumedPoints }) => consumedPoints })
    })
    expect(record).toBeLinearizable(counter)
  })

  it(`${withVersion('bullmq')} is a queue: each job is handed out once, the oldest first`, async () => {
    const { Queue, Worker } = await import('bullmq')
    const jobs = new Queue('jobs', { connection })
    const workers = clients.map(() => new Worker('jobs', null, { connection }))
    const record = await historyOf((_, id) => async (client, i) => {
      const token = `${id} ${i}`
      await client.call('enqueue', token, () => jobs.add('job', token), { result: () => null })
      await client.call('dequeue', null, async () => {
        const job = await workers[id]?.getNextJob(token, { block: false })
        await job?.moveToCompleted(null, token, false)
        return job?.data ?? null
      })
    })
    await Promise.all([jobs, ...workers].map((one) => one.close()))
    expect(record).toBeLinearizable(queue)
  })

  describe.each(['groupmq-buggy', 'groupmq-fixed'].map((name) => [withVersion(name), name]))('%s', (_, name) => {
    it('accepts no job once Redis has restarted', async (context) => {
      const check = checkCluster({
        programs: { producer: { entry: './programs/groupmq-producer.js', env: { PACKAGE: name } }, redis: { server: 'redis' } },
        calls: { add: (producer, data) => producer.add(data) },
        eventually: { acceptsJobs: ({ producer }) => producer[0].add(0).then(() => true) },
        runs: 100,
        quiet: true,
      })
      expect(await reportViolation(check, context)).toMatch(/acceptsJobs is violated: NOSCRIPT.*redis crashes/s)
    })

    it('accepts no job once Redis has lost its scripts, without Counterpoint', async () => {
      const { Queue } = await import(name)
      const jobs = new Queue({ redis: clients[0], namespace: name })
      const add = () => jobs.add({ groupId: 'group', data: 1 })
      await add()
      await clients[1]?.script('FLUSH')
      await expect(add().catch(add)).rejects.toThrow('NOSCRIPT')
    })
  })

  describe(`${withVersion('rate-limiter-flexible')} with blockDuration`, () => {
    type Limiter = import('rate-limiter-flexible').RateLimiterRedis

    async function reachLimit(): Promise<Limiter> {
      const { RateLimiterRedis } = await import('rate-limiter-flexible')
      const limiter = new RateLimiterRedis({ storeClient: clients[0], points: 1, duration: 600, blockDuration: 3600 })
      await limiter.delete('ann')
      await limiter.consume('ann')
      return limiter
    }
    const consume = (limiter: Limiter) => isAdmitted(limiter.consume('ann'))
    const reset = (limiter: Limiter) => limiter.delete('ann')

    it('undoes a delete that overlaps the request that exceeds the limit', async (context) => {
      const search = checkRaces({ signal: context.signal, setup: reachLimit, calls: { consume, reset } })
      expect(await reportViolation(search, context)).toMatch(/DEL rlflx:ann.*SET rlflx:ann 2 EX 3600/s)
    })

    it('blocks the deleted key, without Counterpoint', async () => {
      const limiter = await reachLimit()
      // The server runs the commands of one connection in order, so it counts the request before it deletes the key.
      expect(await Promise.all([consume(limiter), reset(limiter)])).toEqual([false, true])
      expect(await consume(limiter)).toBe(false)
    })
  })
})
