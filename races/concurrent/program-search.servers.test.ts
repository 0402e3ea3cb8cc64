import fc from 'fast-check'
import { Redis } from 'ioredis'
import pg from 'pg'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { type Commands, type ConcurrentOptions, linearizable } from '../../api/fast-check.ts'
import { counter } from '../../properties/index.ts'
import { AdapterSet } from '../adapters/adapter-set.ts'
import { postgresSkipNote, startTestPostgres } from '../testing/postgres.ts'
import { redisSkipNote, startTestRedis } from '../testing/redis.ts'

/** Returns the failure of a counter, or `passed`. */
async function checkCounter(system: ConcurrentOptions<Commands>['system'], accept: string[] = []): Promise<string> {
  const property = linearizable(counter, { commands: { increment: fc.constant(null) }, system, initial: 10, interleavings: 10, accept })
  const { failed, errorInstance } = await fc.check(property, { seed: 1, numRuns: 3 })
  return failed ? (errorInstance as Error).message : 'passed'
}

describe.skipIf(postgresSkipNote)(`a property on PostgreSQL${postgresSkipNote}`, () => {
  it('reorders statements, and returns the connections of abandoned and unawaited ones', async () => {
    const server = await startTestPostgres('create table hits (n int); insert into hits values (0); create table audit (n int)')
    const pool = new pg.Pool({ connectionString: server.url, max: 3 })
    onTestFinished(() => pool.end().then(() => server.stop()))
    const query = async (sql: string): Promise<number> => (await pool.query(sql)).rows[0]?.n
    const check = (increment: () => unknown) => checkCounter(() => query('update hits set n = 10').then(() => ({ increment })))
    const atomic = () => query('update hits set n = n + 1 returning n')

    const racy = async () => query(`update hits set n = ${(await query('select n from hits')) + 1} returning n`)
    expect(await check(racy)).toMatch(/not linearizable.*client 1 +select n from hits/s)
    const fragile = async () =>
      (await query('select n from hits')) + 1 === (await atomic()) ? undefined : Promise.reject(new Error('lost'))
    expect(await check(fragile)).toContain('an operation threw: Error: lost')
    expect(await check(() => atomic().finally(() => void query('insert into audit values (1)')))).toBe('passed')
    await expect.poll(() => pool.totalCount - pool.idleCount).toBe(0)
  })
})

describe.skipIf(redisSkipNote)(`a property on Redis${redisSkipNote}`, () => {
  it('tells a lost update from its fix, whether or not the client is wrapped', async () => {
    const server = await startTestRedis()
    const redis = new Redis(server.url)
    onTestFinished(() => redis.quit().then(() => server.stop()))
    const racy = async (client: Redis) => {
      const next = Number(await client.get('n')) + 1
      await client.set('n', next)
      return next
    }
    for (const isWrapped of [false, true]) {
      const check = (increment: (client: Redis) => unknown) =>
        checkCounter(async (schedule) => {
          await redis.set('n', 10)
          return { increment: () => increment(isWrapped ? (schedule(redis) as unknown as Redis) : redis) }
        })
      expect(await check(racy)).toContain('not linearizable')
      expect(await check((client) => client.incr('n'))).toBe('passed')
    }
  })
})

it('has a gap if an adapter cannot control its server, and continues without the adapters if that is accepted', async () => {
  onTestFinished(() => void vi.restoreAllMocks())
  const warn = vi.spyOn(console, 'warn').mockImplementation(() => {})
  const check = (accept?: string[]) => {
    vi.spyOn(AdapterSet.prototype, 'beginRun').mockRejectedValueOnce(new Error('it is behind a pooler'))
    return checkCounter((schedule) => {
      let count = 10
      return schedule({ increment: () => ++count })
    }, accept)
  }
  const cause = expect.stringContaining('cannot control a server: it is behind a pooler')
  expect(await check()).toEqual(cause)
  expect([await check(['not-reordered']), warn.mock.calls]).toEqual(['passed', [[cause]]])
})
