/** Locks, queues and rate limiters backed by Redis, used by three concurrent clients with separate connections. */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import { counter, queue } from 'counterpoint/properties'
import { type Recorder, type RecordingClient, recorder } from 'counterpoint/traces'
import type { Redis } from 'ioredis'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import 'counterpoint/vitest'
import { skipped, withVersion } from './found.ts'

const program = ['redis-server', 'valkey-server'].find((name) => spawnSync(name, ['--version']).status === 0)
const reason = skipped || (program === undefined ? " (skipped: install Debian's package redis-server)" : '')

/** One iteration of a client's workload. */
type Turn = (client: RecordingClient, turn: number) => Promise<unknown>
/** Runs a callback under mutual exclusion. */
type Alone = <T>(something: () => Promise<T>) => Promise<T>

describe.skipIf(reason !== '')(`on Redis${reason}`, () => {
  const connection = { host: '127.0.0.1', port: 0 }
  const clients: Redis[] = []
  let server: ChildProcess

  beforeAll(async () => {
    const { Redis } = await import('ioredis')
    connection.port = await freePort()
    const options = ['--port', String(connection.port), '--bind', connection.host, '--save', '', '--dir', tmpdir()]
    server = spawn(program as string, options, { stdio: 'ignore' })
    for (let i = 0; i < 3; i++)
      clients.push(new Redis({ ...connection, retryStrategy: () => 20, maxRetriesPerRequest: null }).on('error', () => {}))
    await Promise.all(clients.map((client) => client.ping()))
  })
  afterAll(async () => {
    for (const client of clients) client.disconnect()
    server.kill()
    await once(server, 'exit')
  })

  /** Records three concurrent clients that run 20 iterations each. */
  async function historyOf(start: (redis: Redis, id: number) => Turn): Promise<Recorder> {
    const record = recorder({ timeoutMs: 10_000 })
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
        const held = await redlock.lock('redlock: lock', 10_000)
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
        const mutex = new Mutex(redis, 'redis-semaphore: lock', { retryInterval: 2, refreshInterval: 1 })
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
})

async function freePort(): Promise<number> {
  const probe = createServer().listen(0, '127.0.0.1')
  await once(probe, 'listening')
  const address = probe.address()
  probe.close()
  await sleep(0)
  return typeof address === 'object' && address !== null ? address.port : 0
}
