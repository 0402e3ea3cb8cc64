import { setTimeout as sleep } from 'node:timers/promises'
import { describe, expect, it } from 'vitest'
import { defineSystem } from './define-system.ts'
import { runSchedule, type ScheduleRun } from './testing/calls.ts'
import { connectLock } from './testing/locks.ts'

const lock = connectLock()
const polling = connectLock('polls')
/** Grants and accepts everything, so that only the schedule decides who holds the lock. */
const lax = {
  model: 'chubby',
  start: () => {},
  acquire: () => true,
  release: () => {},
  use: () => {},
  renew: () => true,
  expire: () => {},
  restart: () => {},
}

function listEvents({ history }: ScheduleRun): string {
  return history.flatMap(({ type, process, f, value }) => (type === 'ok' ? [`${process} ${f} ${value ?? ''}`.trim()] : [])).join(', ')
}

describe('the guarantees of a lock', () => {
  it.each([
    ['a client holds the lock until it releases it', 'A acquire, B acquire', 'A acquire, A release, B acquire'],
    ['a client holds the lock until its lease expires', 'A acquire, - restart, B acquire', 'A acquire, - expire, B acquire'],
    [
      'a late release ends no other grant',
      'A acquire, - expire, B acquire, A release, C acquire',
      'A acquire, - expire, A release, C acquire',
    ],
    ['a renewal makes its client a holder again', 'A acquire, - expire, A renew, B acquire', 'A acquire, A renew, A release, B acquire'],
  ])('%s', async (_, violated, holds) => {
    for (const guarantee of ['mutual-exclusion', 'fencing']) {
      expect((await runSchedule(lax, violated)).findViolation(guarantee)).toMatch(
        new RegExp(`^${guarantee} violated: . and . hold the lock`),
      )
      expect((await runSchedule(lax, holds)).findViolation(guarantee)).toBeNull()
    }
  })

  it('forbid a renewal after another client has held the lock', async () => {
    const late = await runSchedule(lax, 'A acquire, - expire, B acquire, B release, A renew')
    expect(late.findViolation('mutual-exclusion')).toContain('A renewed its lease after another client had held the lock')
    expect((await runSchedule(lax, 'A acquire, - expire, A renew')).findViolation('mutual-exclusion')).toBeNull()
  })

  it('forbid serving an earlier holder after a later one only under fencing', async () => {
    const late = await runSchedule(lax, 'A acquire, - expire, B acquire, B use, A use')
    expect(late.findViolation('fencing')).toBe('fencing violated: the resource was used by B as holder 2, then by A as holder 1')
    expect(late.findViolation('mutual-exclusion')).toBeNull()
    expect((await runSchedule(lax, 'A acquire, - expire, B acquire, A use, B use')).findViolation('fencing')).toBeNull()
  })

  it('hold if nothing was granted', async () => {
    expect((await runSchedule({ ...lax, acquire: () => false }, 'A acquire')).findViolation('fencing')).toBeNull()
  })

  it('take no promise from a renewal that returns nothing', async () => {
    const run = await runSchedule({ ...lax, renew: () => {} }, 'A acquire, - expire, A renew, B acquire')
    expect([run.calls[2], run.findViolation('mutual-exclusion')]).toEqual(['A: renew', null])
  })
})

describe('a schedule on a lock', () => {
  it('records the calls, and the periods in which clients hold the lock', async () => {
    const run = await runSchedule(
      lock,
      'A acquire, B acquire, A renew, A use, - expire, B acquire, B use, A use, A renew, A release, - restart, B release',
    )
    expect(run.calls).toEqual([
      ...['A: acquire -> granted: 0', 'B: acquire refused', 'A: renew', 'A: use', 'the lease of A expires'],
      ...['B: acquire -> granted: 1', 'B: use', 'A: use refused', 'A: renew refused', 'A: release', 'the service restarts', 'B: release'],
    ])
    expect(listEvents(run)).toBe('A acquire, A use 1, A release, B acquire, B use 2, B release')
    expect(run.history.slice(0, 2)).toEqual(
      ['invoke', 'ok'].map((type, index) => ({ index, process: 'A', type, f: 'acquire', value: null })),
    )
  })

  it.each([
    [undefined, 'granted'],
    [0, 'granted: 0'],
    ['t'.repeat(100), expect.stringMatching(/^granted: 't{30,40}[^t]+$/)],
  ])('takes %j for a grant if an uncontended acquire returns it', async (token, text) => {
    const { calls } = await runSchedule({ ...lax, acquire: () => token }, 'A acquire')
    expect(calls[0]?.split(' -> ')).toEqual(['A: acquire', text])
  })

  it.each([null, false, undefined, 0, { ok: false }])('takes %j for a refusal if a grant returns a token', async (result) => {
    const acquire = (_: unknown, client: string) => (client === 'C' ? result : 'token')
    expect((await runSchedule({ ...lax, acquire }, 'C acquire')).calls).toEqual(['C: acquire refused'])
  })

  it('passes a client its own token, also when its lease expires', async () => {
    const received: string[] = []
    const note = (name: string) => (_: unknown, client: string, token: string) => void received.push(`${name} ${client} ${token}`)
    const hooks = Object.fromEntries(['use', 'renew', 'release', 'expire'].map((name) => [name, note(name)]))
    const spec = { ...lax, ...hooks, start: () => received.splice(0), acquire: (_: unknown, client: string) => client.toLowerCase() }
    await runSchedule(spec, 'A acquire, - expire, B acquire, - expire, - expire, A use, B renew, A release')
    expect(received).toEqual(['expire A a', 'expire B b', 'use A a', 'renew B b', 'release A a'])
  })

  it('leaves out the steps that a correct client would not take, and faults that do not apply', async () => {
    const steps = '- expire, - expireWaiter, A release, A use, A acquire, A acquire, - idle, B acquire, B acquire, B release, - restart'
    expect(await runSchedule({ ...polling, expireWaiter: () => {} }, steps)).toMatchObject({
      calls: ['A: acquire -> granted: 0', 'B: acquire pending'],
      failure: null,
    })
  })

  it('waits for the grant to a waiter after a release', async () => {
    expect(listEvents(await runSchedule(polling, 'A acquire, B acquire, A release, B use'))).toBe(
      'A acquire, A release, B acquire, B use 2',
    )
  })

  it('ends the lease of a waiter that is granted the lock while another lease expires', async () => {
    const spec = { ...polling, expire: () => sleep(10_500) }
    const run = await runSchedule(spec, 'A acquire, B acquire, - expire, C acquire')
    expect(run.calls.slice(2)).toEqual(['the lease of A expires', 'the lease of B expires', 'C: acquire -> granted: 2'])
    expect(listEvents(run)).toBe('A acquire, A release, C acquire')
  })

  it('ignores a grant that stopping the lock causes', async () => {
    const stop = (state: { owner: number | null }) => sleep(1000, Object.assign(state, { owner: null }))
    expect(listEvents(await runSchedule({ ...polling, stop }, 'A acquire, B acquire'))).toBe('A acquire')
  })

  it('ends the lease of the first waiter', async () => {
    const expired: string[] = []
    const spec = { ...polling, expireWaiter: (_: unknown, client: string) => expired.push(client) }
    const { calls } = await runSchedule(spec, 'A acquire, B acquire, C acquire, - expireWaiter')
    expect([calls[3], expired]).toEqual(['the lease of B expires while it waits', ['B']])
  })

  it('lets waiters give up only in a wait', async () => {
    const acquire = (_: unknown, client: string) => client !== 'C' || sleep(5000, false)
    expect((await runSchedule({ ...lax, acquire }, 'A acquire, C acquire')).calls[1]).toBe('C: acquire pending')
    expect((await runSchedule({ ...lax, acquire }, 'A acquire, C acquire, - wait')).calls[1]).toBe('C: acquire refused')
  })

  it.each([
    ['acquire', 'C acquire'],
    ['release', 'A acquire, C acquire, C release'],
  ])('fails if a call of %s blocks without a reason', async (operation, steps) => {
    const block = (_: unknown, client: string) => client !== 'C' || new Promise(() => {})
    expect((await runSchedule({ ...lax, [operation]: block }, steps)).failure).toBe(`"C: ${operation}" never returned`)
  })

  it('lets weeks pass while the lock is free', async () => {
    const spec = { ...lax, start: Date.now, acquire: (startMs: number) => `${Math.floor((Date.now() - startMs) / 86_400_000)} days` }
    expect((await runSchedule(spec, '- idle, A acquire')).calls).toEqual(['a long time passes', "A: acquire -> granted: '40 days'"])
  })

  it.each([10_000, 15_000, 40_000])('holds the lock for a fraction of its lease if expire sleeps for %i ms', async (delayMs) => {
    const { calls } = await runSchedule({ ...lock, expire: () => sleep(delayMs) }, 'A acquire, - hold, - hold, B acquire')
    const heldMs = Number(/^(\d+) ms pass$/.exec(calls[1] ?? '')?.[1])
    expect(heldMs).toBeGreaterThan(1500)
    expect(heldMs).toBeLessThanOrEqual(2500)
    expect(calls[3]).toBe('B: acquire refused')
  })

  it('lets no time pass under a lease of unknown length', async () => {
    const expire = (state: { until: number }) => Object.assign(state, { until: 0 })
    expect((await runSchedule({ ...lock, expire }, 'A acquire, - hold')).calls).toHaveLength(1)
  })

  it('fails without a violation if a lease runs out by itself', async () => {
    const run = await runSchedule(lock, `A acquire, ${'- hold, '.repeat(5)}B acquire`)
    expect([run.failure, run.findViolation('mutual-exclusion')]).toEqual([expect.stringContaining('use a longer lease'), null])
  })

  it('stops a random schedule before a lease can run out', async () => {
    const run = await runSchedule(lock, `A acquire, - hold, B acquire, ${'- hold, '.repeat(5)}C acquire`, { isRandom: true })
    expect([run.failure, run.calls[2], listEvents(run)]).toEqual([null, 'B: acquire refused', 'A acquire'])
  })

  it.each([
    [3000, 'A acquire, B acquire'],
    [10_000, 'A acquire, A release, B acquire'],
  ])('ends the leases in a restart only if it outlasts them: %i ms', async (downMs, events) => {
    const restart = (state: { owner: number | null }) => sleep(downMs, Object.assign(state, { owner: null }))
    const run = await runSchedule({ ...lock, restart }, 'A acquire, - restart, B acquire')
    expect([run.failure, listEvents(run)]).toEqual([null, events])
  })
})

it('has a gap if renew returns nothing', async () => {
  const system = defineSystem({ ...connectLock(), renew: () => {} })
  const options = { only: 'late-renewal', schedules: 2 }
  await expect(system.assert(options)).rejects.toThrow(
    /inconclusive: no violation, but the check has the gap unchecked-renewal.*gap: "renew"/s,
  )
  const accepted = await system.check({ ...options, accept: ['unchecked-renewal'] })
  expect(accepted).toMatchObject({ verdict: 'holds', warnings: [], text: expect.stringContaining('accepted gap: unchecked-renewal') })
})
