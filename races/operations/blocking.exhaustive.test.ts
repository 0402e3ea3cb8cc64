import { setTimeout as sleep } from 'node:timers/promises'
import { Pool } from 'tarn'
import { describe, expect, it } from 'vitest'
import { abortSignal, advanceClock, checkRaces, controlled, criticalSection, fallible, uniqueNumber } from '../../api/races.ts'
import { mutex } from '../../properties/index.ts'
import { silenceWarnings } from '../oracle/testing/warnings.ts'
import { Lock, type LockBug, listFindings } from './testing/objects.ts'

silenceWarnings()
const task = criticalSection()

describe('a lock that guards a task', () => {
  const checkAborts = (bug?: LockBug) =>
    listFindings({
      setup: () => new Lock(bug),
      operations: { run: [abortSignal, (lock, signal) => lock.run(task, signal)] },
      schedules: 600,
    })
  const checkTimeouts = (bug?: LockBug) =>
    listFindings({ setup: () => new Lock(bug), operations: { run: (lock) => lock.run(task, AbortSignal.timeout(5000)) } })

  it('passes if it is correct, despite aborts, timeouts and failing tasks', async () => {
    expect([await checkAborts(), await checkTimeouts()]).toEqual([[], []])
  })

  it.each([
    ['no handover', 'run | run: task exceeds its limit of 1 at a time'],
    ['lost wake-up', 'run | run: run never finishes'],
    ['leak on failure', 'run, when task fails: run never finishes'],
    ['waiter stays queued', 'run | run, when run is aborted: run never finishes'],
  ] as const)('fails with the bug "%s"', async (bug, name) => {
    expect(await checkAborts(bug)).toContain(name)
  })

  it('fails if a waiter that has timed out keeps its place', async () => {
    expect(await checkTimeouts('waiter stays queued')).toEqual([expect.stringMatching(/^run \| run, when a timer fires early: run throws/)])
  })

  it('does not excuse the timeout of a waiter that has lost its wake-up', async () => {
    expect(await checkTimeouts('lost wake-up')).toContainEqual(expect.stringMatching(/^run \| run: run throws/))
  })

  it('does not excuse that timeout because a short timer has fired while the lock was held', async () => {
    const check = (wakes: boolean) =>
      listFindings({
        setup: () => new Lock(),
        operations: {
          run: async (lock) => {
            const deadline = AbortSignal.timeout(5000)
            await lock.acquire(deadline)
            await sleep(10)
            if (wakes) lock.release()
            else lock.isHeld = false
            return 'done'
          },
        },
      })
    expect([await check(false), await check(true)]).toEqual([[expect.stringMatching(/^run \| run: run throws/)], []])
  })

  it('fails if a slot leaks without concurrency', async () => {
    const findings = await listFindings({
      setup: () => new Lock(),
      operations: { run: (lock) => lock.acquire().then(task) },
      schedules: 30,
    })
    expect(findings).toEqual(['run in sequence: run never finishes'])
  })

  it('passes if its waiters poll for longer than the usual patience', async () => {
    const run = async (lock: { isHeld: boolean }) => {
      while (lock.isHeld) await sleep(10)
      lock.isHeld = true
      await sleep(800)
      lock.isHeld = false
      return 'done'
    }
    expect(await listFindings({ setup: () => ({ isHeld: false }), operations: { run }, schedules: 30 })).toEqual([])
  })
})

describe.each([
  ['itself', {}],
  ['a specification', { reference: mutex }],
])('acquire and release, compared with %s,', (_, options) => {
  const check = (bug?: LockBug) =>
    listFindings({
      setup: () => new Lock(bug),
      operations: { acquire: [abortSignal, (lock, signal) => lock.acquire(signal)], release: (lock) => lock.release() },
      schedules: 900,
      ...options,
    })

  it('may block in a correct lock', async () => expect(await check()).toEqual([]))

  it.each(['no handover', 'lost wake-up', 'waiter stays queued'] as const)('show the bug "%s"', async (bug) => {
    expect(await check(bug)).not.toEqual([])
  })
})

it('lets a call that would time out alone wait for a later one', async () => {
  const wait = (events: EventTarget) =>
    new Promise((resolve, reject) => {
      events.addEventListener('ready', () => resolve('ready'))
      setTimeout(reject, 100, new Error('timed out'))
    })
  const emit = (events: EventTarget) => events.dispatchEvent(new Event('ready'))
  expect(await listFindings({ setup: () => new EventTarget(), operations: { wait, emit } })).toEqual([])
})

it('lets a newcomer overtake a waiter that checks its condition again', async () => {
  const findings = await listFindings({
    setup: () => ({ items: [] as number[], waiters: [] as (() => void)[] }),
    operations: {
      take: async ({ items, waiters }) => {
        while (items.length === 0) await new Promise<void>((wake) => waiters.push(wake))
        return items.shift()
      },
      put: [uniqueNumber, ({ items, waiters }, item) => void (items.push(item) && waiters.shift()?.())],
    },
    schedules: 1500,
  })
  expect(findings).toEqual([])
})

it('does not blame a call that has rightly seen the effect of a wrong one', async () => {
  const flush = controlled(async () => {}, 'flush')
  const findings = await listFindings({
    setup: () => ({ isClosed: false, refusals: 0 }),
    operations: {
      send: (port) => (port.isClosed && ++port.refusals ? 'refused' : 'sent'),
      close: async (port) => {
        const { refusals } = Object.assign(port, { isClosed: true })
        await flush()
        return port.refusals - refusals
      },
    },
  })
  expect(findings).toEqual(['close | send: close returns too much'])
})

it('gives virtual timers to a pool that database clients also use', async () => {
  let timeouts = 0
  const create = fallible(async () => ({}), 'create')
  const use = async (pool: Pool<object>) => {
    const resource = await pool.acquire().promise.catch((error) => Promise.reject(++timeouts && error))
    return task().finally(() => pool.release(resource))
  }
  const setup = () => new Pool<object>({ create, destroy: () => {}, min: 0, max: 1, acquireTimeoutMillis: 500 })
  expect(await listFindings({ setup, operations: { use }, teardown: (pool) => pool.destroy(), schedules: 300 })).toEqual([])
  expect(timeouts).toBeGreaterThan(0)
})

describe('expiry', () => {
  const wait = controlled(async () => {}, 'wait')
  const check = (rechecks: boolean) =>
    listFindings({
      setup: () => ({}) as { entry?: { value: number; until: number } | undefined },
      operations: {
        set: [uniqueNumber, (cache, value) => void Object.assign(cache, { entry: { value, until: Date.now() + 100 } })],
        get: async (cache) => {
          const { entry } = cache
          if (entry === undefined || Date.now() < entry.until) return entry?.value
          await wait()
          if (!rechecks || cache.entry === entry) cache.entry = undefined
          return undefined
        },
        expire: () => advanceClock(200),
      },
      schedules: 1500,
    })

  it('shows a late removal that deletes a new value', async () => {
    expect([await check(false), await check(true)]).toEqual([['get | set: get returns nothing'], []])
  })

  it('is no race if a timer brings it about between two calls', async () => {
    const set = (cache: Set<string>) => void setTimeout(() => cache.clear(), cache.add('a').size * 50)
    expect(
      await listFindings({ setup: () => new Set<string>(), operations: { set, size: (cache) => wait().then(() => cache.size) } }),
    ).toEqual([])
  })
})

it('says that a timeout beyond the latency never fired', async () => {
  const operations = { run: (lock: Lock) => lock.run(task, AbortSignal.timeout(60_000)) }
  const { untested } = await checkRaces({ setup: () => new Lock(), operations, schedules: 100 })
  expect(untested).toContainEqual(expect.stringContaining('A timer of 60,000 ms never fired'))
})
