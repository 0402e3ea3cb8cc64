/** Publicly reported bugs, with tests that list `operations`. All but the limiter run the published releases. */
import { join } from 'node:path'
import { abortSignal, controlled, criticalSection, fallible, uniqueNumber } from 'counterpoint/races'
import type { OperationsSubject } from '../operations-cases.ts'
import { resetFolder } from './folder.ts'

const keys = ['a', 'b']
const task = criticalSection()
const compute = fallible(async (value: unknown) => value, 'compute')

/** Runs one job at a time. Without the fix, the slot is free between the end of a job and the microtask in which a waiter wakes. */
function createLimiter(isFixed: boolean): (job: () => Promise<unknown>) => Promise<unknown> {
  const wakers: (() => void)[] = []
  let free = 1
  return async (job) => {
    const mustWait = free <= 0
    if (mustWait) await new Promise<void>((wake) => wakers.push(wake))
    if (!mustWait || !isFixed) free--
    try {
      return await job()
    } finally {
      if (!isFixed || wakers.length === 0) free++
      wakers.shift()?.()
    }
  }
}

/** The intended behaviour of the `Mutex` of async-mutex. */
class ReferenceMutex {
  /** The holder, followed by the waiters. */
  readonly #queue: (() => void)[] = []
  readonly #watchers: (() => void)[] = []

  isLocked(): boolean {
    return this.#queue.length > 0
  }

  acquire(): Promise<void> {
    return new Promise((grant) => this.#queue.push(grant) === 1 && grant())
  }

  waitForUnlock(): Promise<void> {
    return new Promise((wake) => (this.isLocked() ? this.#watchers.push(wake) : wake()))
  }

  release(): void {
    this.#queue.shift()
    for (const wake of this.isLocked() ? this.#queue.slice(0, 1) : this.#watchers.splice(0)) wake()
  }
}

export const packages: readonly OperationsSubject[] = [
  {
    name: 'limiter frees a slot before its waiter wakes',
    symptom: /task exceeds its limit/,
    isQuick: true,
    hasOneOperation: true,
    open: async ({ isFixed }) => ({ setup: () => createLimiter(isFixed), operations: { run: (limit) => limit(task) } }),
  },
  {
    // The bug also occurs without concurrency, so it needs a reference.
    // https://github.com/DirtyHairy/async-mutex/issues/52
    name: 'async-mutex reports an unlock while it is locked',
    package: 'async-mutex',
    symptom: /: waitForUnlock/,
    async open({ load }) {
      const { Mutex } = await load()
      return {
        setup: () => new Mutex(),
        reference: ReferenceMutex,
        operations: {
          acquire: (mutex) => mutex.acquire().then(() => {}),
          release: (mutex) => mutex.release(),
          isLocked: (mutex) => mutex.isLocked(),
          waitForUnlock: (mutex) => mutex.waitForUnlock(),
        },
      }
    },
  },
  {
    // https://github.com/jaredwray/cacheable/issues/395
    name: 'cache-manager computes a value twice',
    package: 'cache-manager',
    symptom: /^wrap \| wrap:/,
    async open({ load }) {
      const { caching } = await load()
      return {
        setup: () => caching('memory'),
        operations: {
          get: [keys, (cache, key) => cache.get(key)],
          set: [keys, uniqueNumber, (cache, key, value) => cache.set(key, value)],
          del: [keys, (cache, key) => cache.del(key)],
          wrap: [keys, uniqueNumber, (cache, key, value) => cache.wrap(key, () => compute(value))],
        },
        // In both releases, `wrap` ignores a value that is set while it runs.
        accept: [/^set \| wrap:/],
      }
    },
  },
  {
    // Release 7.16.1 moves an updated entry to the end of the list before it evicts others.
    name: 'lru-cache evicts the entry that a fetch fills',
    package: 'lru-cache',
    symptom: /fetch.*: observe/,
    async open({ load }) {
      const { default: Cache } = await load()
      const fetched = [...keys, 'c']
      return {
        setup: () =>
          new Cache({ maxSize: 10, sizeCalculation: (text: string) => text.length, fetchMethod: (key: string) => compute(`row ${key}`) }),
        operations: {
          fetch: [fetched, (cache, key) => cache.fetch(key)],
          get: [keys, (cache, key) => cache.get(key)],
          set: [keys, ['x', 'longer'], (cache, key, value) => void cache.set(key, value)],
          delete: [keys, (cache, key) => cache.delete(key)],
        },
        // A damaged list of entries can make a method loop forever, so the test never iterates over it.
        observe: (cache) => ({ size: cache.size, calculatedSize: cache.calculatedSize, values: fetched.map((key) => cache.peek(key)) }),
      }
    },
  },
  {
    // https://github.com/Belphemur/node-json-db/issues/484
    name: 'node-json-db loses a concurrent push',
    package: 'node-json-db',
    symptom: /^push \| push:/,
    async open({ load }) {
      const [{ JsonDB }, { Config }] = [await load(), await load('/dist/lib/JsonDBConfig.js')]
      return {
        setup: () => new JsonDB(new Config(join(resetFolder(), 'db'))),
        operations: {
          push: [keys, uniqueNumber, (db, key, value) => db.push(`/${key}`, value)],
          getData: [keys, (db, key) => db.getData(`/${key}`)],
          exists: [keys, (db, key) => db.exists(`/${key}`)],
          delete: [keys, (db, key) => db.delete(`/${key}`)],
        },
        observe: (db) => db.getData('/'),
      }
    },
  },
  {
    // https://github.com/Vincit/tarn.js/pull/68
    name: 'tarn leaks the resource of an aborted acquire',
    package: 'tarn',
    symptom: /use is aborted/,
    hasOneOperation: true,
    async open({ load }) {
      const { Pool } = await load()
      const factory = {
        create: fallible(async () => ({}), 'create'),
        validate: fallible(async () => true, 'validate'),
        destroy: controlled(async () => {}, 'destroy'),
      }
      return {
        setup: () => new Pool({ ...factory, min: 0, max: 1, acquireTimeoutMillis: 500 }),
        operations: {
          use: [
            abortSignal,
            async (pool, signal) => {
              const request = pool.acquire()
              signal.onabort = () => request.abort()
              const resource = await request.promise
              return task().finally(() => pool.release(resource))
            },
          ],
        },
        observe: (pool) => ({ used: pool.numUsed(), waiting: pool.numPendingAcquires() }),
        // The fix only narrows the window in which an abort leaks, so its findings have the same names.
        accept: [/^use, when use is aborted:/],
      }
    },
  },
  {
    // https://github.com/kkoomen/nestjs-throttler-storage-redis/issues/1064
    name: 'nestjs-throttler-storage-redis miscounts concurrent requests',
    package: 'nestjs-throttler-storage-redis',
    servers: ['redis'],
    symptom: /^hit \| hit: hit returns/,
    hasOneOperation: true,
    async open({ load, isFixed, urls }) {
      const storage = new (await load()).ThrottlerStorageRedisService(urls.redis)
      /** Counts a request as the guard of each release does. */
      async function hit(key: string): Promise<number> {
        if (isFixed) return (await storage.increment(key, 60)).totalHits
        const earlier = await storage.getRecord(key)
        await storage.addRecord(key, 60)
        return earlier.length + 1
      }
      return { setup: () => storage.redis.flushdb(), operations: { hit: [keys, (_, key) => hit(key)] }, close: () => storage.redis.quit() }
    },
  },
]
