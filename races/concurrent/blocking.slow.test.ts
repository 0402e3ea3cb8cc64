import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { linearizable } from '../../api/fast-check.ts'
import { casRegister, defineSpec, mutex, queue, semaphore } from '../../properties/index.ts'

// biome-ignore lint/suspicious/noExplicitAny: the helper checks systems of many types
type Any = any

const nothing = fc.constant(null)
const never = () => new Promise(() => {})

async function check(spec: Any, commands: Any, system: Any, more: object = {}): Promise<string> {
  const { failed, errorInstance } = await fc.check(linearizable(spec, { commands, system, interleavings: 5, ...more }), {
    seed: 1,
    numRuns: 30,
  })
  return failed ? (errorInstance as Error).message : 'passed'
}

/** A buffer whose `take` waits for an item. `losesWakeUp` is asked whenever an item arrives for a waiter. */
function createChannel(items: unknown[] = [], losesWakeUp = (_waiters: number) => false) {
  const waiters: ((item: unknown) => void)[] = []
  return {
    take: () => (items.length > 0 ? items.shift() : new Promise((resolve) => waiters.push(resolve))),
    put: (item: unknown) => void (waiters.length === 0 ? items.push(item) : losesWakeUp(waiters.length) || waiters.shift()?.(item)),
  }
}

function createSemaphore(permits: number, losesWakeUp?: (waiters: number) => boolean) {
  const { take, put } = createChannel(new Array(permits).fill(null), losesWakeUp)
  return { acquire: take, release: () => put(null) }
}

describe('an operation that stays blocked', () => {
  const locking = { acquire: nothing, release: nothing }
  const queueing = { enqueue: fc.nat(9), dequeue: nothing }

  it.each([
    ['a mutex', mutex, 1, {}],
    ['a semaphore', semaphore, 2, { initial: 2, clients: 4 }],
    ['a semaphore without permits', semaphore, 0, { initial: 0 }],
  ])('passes in %s, unless it has missed its wake-up', async (_, spec, permits, options) => {
    expect(await check(spec, locking, () => createSemaphore(permits), options)).toBe('passed')
    expect(await check(spec, locking, () => createSemaphore(permits, () => true), options)).toMatch(
      /^✗ acquire by process \d did not finish/,
    )
  })

  it('is judged by the state of its own key', async () => {
    const createLocks = (isShared: boolean) => () => {
      const a = createSemaphore(1)
      const locks: Any = { a, b: isShared ? a : createSemaphore(1) }
      return { acquire: (_: null, key: string) => locks[key].acquire(), release: (_: null, key: string) => locks[key].release() }
    }
    expect(await check(mutex, locking, createLocks(false), { keys: ['a', 'b'] })).toBe('passed')
    expect(await check(mutex, locking, createLocks(true), { keys: ['a', 'b'] })).toMatch(/^✗ acquire by process \d did not finish/)
  })

  it('passes in a lock that polls', async () => {
    const system = () => {
      let isLocked = false
      const acquire = async () => {
        while (isLocked) await new Promise((resolve) => setTimeout(resolve, 10))
        isLocked = true
      }
      const release = () => {
        isLocked = false
      }
      return { acquire, release }
    }
    expect(await check(mutex, locking, system, { clients: 2, interleavings: 2 })).toBe('passed')
  })

  it.each([
    ['the built-in specification', queue],
    [
      'a specification that forbids it',
      defineSpec<number[]>({
        name: 'channel',
        initial: [],
        operations: {
          enqueue: (items, item: number) => ({ state: [...items, item] }),
          dequeue: ([first, ...rest]) => (first === undefined ? 'it is empty' : { state: rest, returns: first }),
        },
      }),
    ],
  ])('passes in an empty blocking queue with %s', async (_, spec) => {
    const createQueue = (losesWakeUp?: (waiters: number) => boolean) => () => {
      const { put, take } = createChannel([], losesWakeUp)
      return { enqueue: put, dequeue: take }
    }
    expect(await check(spec, queueing, createQueue())).toBe('passed')
    expect(
      await check(
        spec,
        queueing,
        createQueue((waiters) => waiters > 1),
      ),
    ).toMatch(/^✗ dequeue by process \d did not finish/)
  })

  it('passes in an empty queue in which some clients give up', async () => {
    const system = (schedule: Any) => {
      const { put, take } = createChannel()
      return { enqueue: put, dequeue: () => (schedule.client() === 0 ? Promise.reject(new Error('cancelled')) : take()) }
    }
    expect(await check(queue, queueing, system, { errors: () => 'fail' })).toBe('passed')
  })

  it('fails in a lock that a newcomer can take before the woken waiter runs', async () => {
    const createLock = (checksAgain: boolean) => () => {
      let isLocked = false
      const waiters: (() => void)[] = []
      const acquire = async () => {
        for (let mustWait = isLocked; mustWait; mustWait = checksAgain && isLocked) await new Promise<void>((wake) => waiters.push(wake))
        isLocked = true
      }
      const release = () => {
        isLocked = false
        waiters.shift()?.()
      }
      return { acquire, release }
    }
    expect(await check(mutex, locking, createLock(false), { interleavings: 100 })).toContain('acquire, in the same tick')
    expect(await check(mutex, locking, createLock(true), { interleavings: 100 })).toBe('passed')
  })

  it('fails in an empty queue that otherwise returns null', async () => {
    const system = () => {
      const items: number[] = []
      let misses = 0
      return { enqueue: (item: number) => void items.push(item), dequeue: () => items.shift() ?? (misses++ === 0 ? null : never()) }
    }
    expect(await check(queue, queueing, system)).toMatch(/^✗ dequeue by process \d did not finish/)
  })

  it('fails in a compare-and-set that does not report a mismatch', async () => {
    const commands = { cas: fc.constant([1, 2]), read: nothing }
    expect(await check(casRegister, commands, () => ({ cas: never, read: () => null }))).toMatch(/^✗ cas by process 0 did not finish/)
  })
})
