/** Locks in memory, whose bugs lie between plain awaits, and locks in a store, whose bugs need several context switches. */
import type { LockSubject } from '../object-cases.ts'

/** The clients that wait for a lock. */
class Waiters {
  readonly #wakers: (() => void)[] = []

  wait(): Promise<void> {
    return new Promise((wake) => this.#wakers.push(wake))
  }

  /** Wakes the first waiter, and returns whether there was one. */
  wakeFirst(): boolean {
    const wake = this.#wakers.shift()
    wake?.()
    return wake !== undefined
  }
}

/** Stands for bookkeeping in memory that takes a number of awaits. */
async function audit(awaits: number): Promise<void> {
  for (let passed = 1; passed < awaits; passed++) await null
}

/** A woken waiter does not test the lock again, so a newcomer can take it too. */
function createBargedLock(name: string, awaits: { readonly acquire?: number; readonly release?: number }): LockSubject {
  return {
    name,
    create(isFixed) {
      const waiters = new Waiters()
      let isHeld = false
      return {
        async acquire() {
          if (awaits.acquire) await audit(awaits.acquire)
          if (isHeld) await waiters.wait()
          while (isFixed && isHeld) await waiters.wait()
          isHeld = true
        },
        async release() {
          if (awaits.release) await audit(awaits.release)
          isHeld = false
          waiters.wakeFirst()
        },
      }
    },
  }
}

export const locks: readonly LockSubject[] = [
  createBargedLock('waiter does not retest', {}),
  createBargedLock('waiter does not retest, slow release', { release: 5 }),
  createBargedLock('waiter does not retest, slow acquire', { acquire: 2 }),
  {
    name: 'await between test and set',
    create(isFixed) {
      let isHeld = false
      return {
        async acquire() {
          if (isHeld) return false
          isHeld = isFixed
          await audit(1)
          isHeld = true
          return true
        },
        async release() {
          isHeld = false
        },
      }
    },
  },
  {
    name: 'await between test and wait',
    create(isFixed) {
      const waiters = new Waiters()
      let isHeld = false
      return {
        async acquire() {
          while (isHeld) {
            await audit(1)
            if (isHeld || !isFixed) await waiters.wait()
          }
          isHeld = true
        },
        async release() {
          await audit(3)
          isHeld = false
          waiters.wakeFirst()
        },
      }
    },
  },
  {
    name: 'lock is free during its handover',
    create(isFixed) {
      const waiters = new Waiters()
      let isHeld = false
      return {
        async acquire() {
          if (isHeld) await waiters.wait()
          else isHeld = true
        },
        async release() {
          await audit(2)
          isHeld = isFixed
          await audit(1)
          isHeld = waiters.wakeFirst()
        },
      }
    },
  },
  {
    name: 'owner is written and read back',
    create(isFixed, io) {
      let owner: number | undefined
      let tokens = 0
      const get = io(() => owner)
      const set = io((token: number | undefined, isOnlyIfFree: boolean) => {
        if (!isOnlyIfFree || owner === undefined) owner = token
      })
      return {
        async acquire() {
          const token = tokens++
          if ((await get()) !== undefined) return false
          await set(token, isFixed)
          return (await get()) === token
        },
        release: () => set(undefined, false),
      }
    },
  },
]
