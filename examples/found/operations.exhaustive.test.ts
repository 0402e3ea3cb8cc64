/** Pools and caches, checked by listing their operations. Each fault has a second test that produces it without Counterpoint. */
import { execFileSync } from 'node:child_process'
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises'
import { abortSignal, checkRaces, controlled, criticalSection, fallible, uniqueNumber } from 'counterpoint/races'
import { describe, expect, it } from 'vitest'
import { reportViolation, skipped, withVersion } from './found.ts'

const keys = ['a', 'b']
const task = criticalSection()
const plainFactory = { create: async () => ({}), destroy: async () => {} }
const factory = {
  create: fallible(plainFactory.create, 'create'),
  validate: fallible(async () => true, 'validate'),
  destroy: controlled(plainFactory.destroy, 'destroy'),
}

/** Returns a promise and the function that resolves it. */
function defer<T>(): { promise: Promise<T>; resolve(value: T): void } {
  let resolve!: (value: T) => void
  const promise = new Promise<T>((settle) => {
    resolve = settle
  })
  return { promise, resolve }
}

describe.skipIf(skipped !== '')(`operations${skipped}`, () => {
  describe(withVersion('tarn'), () => {
    it('leaks a resource if an acquire is aborted as it is granted', async (context) => {
      const { Pool } = await import('tarn')
      const search = checkRaces({
        signal: context.signal,
        // @ts-expect-error tarn awaits `validate`, but declares that it returns a boolean.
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
      })
      expect(await reportViolation(search, context)).toContain('use, when use is aborted: use throws "operation timed out')
    })

    it('counts the resource of a rejected acquire as used, without Counterpoint', async () => {
      const { Pool } = await import('tarn')
      const pool = new Pool({ ...plainFactory, min: 0, max: 1 })
      const resource = await pool.acquire().promise
      pool.release(resource)
      const request = pool.acquire()
      await null
      await null
      request.abort()
      await expect(request.promise).rejects.toThrow('aborted')
      await nextTurn()
      expect(pool.numUsed()).toBe(1)
      pool.release(resource)
      await pool.destroy()
    })
  })

  describe(withVersion('generic-pool'), () => {
    const options = { max: 1, testOnBorrow: true, acquireTimeoutMillis: 500 }

    it('loses track of a resource whose validation rejects, or outlasts its acquire', async (context) => {
      const { createPool } = await import('generic-pool')
      const search = checkRaces({
        signal: context.signal,
        setup: () => createPool(factory, options),
        operations: {
          use: (pool) => pool.use(task),
          async close(pool) {
            await pool.drain()
            await pool.clear()
            return pool.size
          },
        },
        observe: ({ borrowed, pending }) => ({ borrowed, pending }),
      })
      const report = await reportViolation(search, context)
      expect(report).toContain('use, when validate fails: use throws "ResourceRequest timed out"')
      expect(report).toMatch(/use, when a timer fires early: close returns too much/)
    })

    it('grants nothing after one rejected validation, without Counterpoint', () => {
      // The unhandled rejection would fail Vitest's own process.
      const program = `
        process.on('unhandledRejection', (error) => console.log('unhandled:', error.message))
        let validations = 0
        const validate = async () => validations++ > 0 || Promise.reject(new Error('no ping'))
        const pool = require('generic-pool').createPool({ create: async () => ({}), destroy: async () => {}, validate }, ${JSON.stringify(options)})
        pool.acquire().catch(() => pool.acquire()).catch((error) => console.log(error.message))`
      const output = execFileSync(process.execPath, ['--input-type=commonjs', '--eval', program], {
        cwd: import.meta.dirname,
        encoding: 'utf8',
      })
      expect(output).toBe('unhandled: no ping\nResourceRequest timed out\n')
    })

    it('keeps a resource open after drain and clear, without Counterpoint', async () => {
      const { createPool } = await import('generic-pool')
      const validation = defer<boolean>()
      const pool = createPool({ ...plainFactory, validate: () => validation.promise }, options)
      await expect(pool.acquire()).rejects.toThrow('timed out')
      await pool.drain()
      await pool.clear()
      validation.resolve(true)
      await nextTurn()
      expect(pool.available).toBe(1)
    })
  })

  describe(withVersion('lightning-pool'), () => {
    it('never settles an acquire if it is closed while it creates the resource', async (context) => {
      const { Pool } = await import('lightning-pool')
      const search = checkRaces({
        signal: context.signal,
        setup: () => new Pool(factory, { max: 1, acquireTimeoutMillis: 500 }),
        operations: {
          use: (pool) => pool.acquire().then((resource) => task().finally(() => pool.releaseAsync(resource))),
          close: (pool) => pool.closeAsync(),
        },
        observe: ({ acquired, pending }) => ({ acquired, pending }),
        results: { conflict: (result) => /closing/.test(String(result)) },
      })
      expect(await reportViolation(search, context)).toContain('close | use: use never finishes')
    })

    it('leaves the acquire pending beyond its timeout, without Counterpoint', async () => {
      const { Pool } = await import('lightning-pool')
      const pool = new Pool(plainFactory, { acquireTimeoutMillis: 1 })
      const acquiring = pool.acquire()
      await pool.closeAsync()
      expect(await Promise.race([acquiring, sleep(10, 'pending')])).toBe('pending')
    })
  })

  describe(withVersion('dataloader'), () => {
    it('drops a primed value when an older batch fails', async (context) => {
      const { default: DataLoader } = await import('dataloader')
      const batch = fallible(async (ids: readonly string[]) => ids.map(() => 0), 'batch')
      const search = checkRaces({
        signal: context.signal,
        setup: () => new DataLoader(batch),
        operations: {
          load: [keys, (loader, key) => loader.load(key)],
          replace: [keys, uniqueNumber, (loader, key, value) => void loader.clear(key).prime(key, value)],
        },
      })
      expect(await reportViolation(search, context)).toContain('load | replace, when batch fails: load returns')
    })

    it('loads the primed key again, without Counterpoint', async () => {
      const { default: DataLoader } = await import('dataloader')
      let batches = 0
      const loader = new DataLoader<string, string>(async () => (batches++ > 0 ? ['loaded'] : Promise.reject(new Error('down'))))
      const loading = loader.load('a')
      loader.clear('a').prime('a', 'primed')
      await expect(loading).rejects.toThrow('down')
      expect(await loader.load('a')).toBe('loaded')
    })
  })

  describe(withVersion('cache-manager'), () => {
    it('overwrites a value that is set while wrap loads an older one', async (context) => {
      const { createCache } = await import('cache-manager')
      const load = fallible(async (value: number) => value, 'load')
      const search = checkRaces({
        signal: context.signal,
        setup: () => createCache(),
        operations: {
          get: [keys, (cache, key) => cache.get(key)],
          set: [keys, uniqueNumber, (cache, key, value) => cache.set(key, value)],
          wrap: [keys, uniqueNumber, (cache, key, value) => cache.wrap(key, () => load(value))],
        },
      })
      expect(await reportViolation(search, context)).toContain('set | wrap: get returns the value of the wrong call')
    })

    it('keeps the older value, without Counterpoint', async () => {
      const cache = (await import('cache-manager')).createCache()
      const row = defer<string>()
      const wrapping = cache.wrap('a', () => row.promise)
      await nextTurn()
      await cache.set('a', 'new')
      row.resolve('old')
      await wrapping
      expect(await cache.get('a')).toBe('old')
    })
  })

  describe(withVersion('cacheable'), () => {
    it('deletes a value that is set during take, and does not return it', async (context) => {
      const { Cacheable } = await import('cacheable')
      const search = checkRaces({
        signal: context.signal,
        setup: () => new Cacheable(),
        operations: {
          get: [keys, (cache, key) => cache.get(key)],
          set: [keys, uniqueNumber, (cache, key, value) => cache.set(key, value)],
          take: [keys, (cache, key) => cache.take(key)],
        },
      })
      expect(await reportViolation(search, context)).toContain('set | take: get returns nothing')
    })

    it('loses the value, without Counterpoint', async () => {
      const { Cacheable } = await import('cacheable')
      const cache = new Cacheable()
      expect(await Promise.all([cache.set('a', 1), cache.take('a')])).toEqual([true, undefined])
      expect(await cache.get('a')).toBeUndefined()
    })
  })

  describe(withVersion('@epic-web/cachified'), () => {
    it('answers forceFresh from a load that began before an update', async (context) => {
      const { cachified } = await import('@epic-web/cachified')
      const load = fallible(async (rows: Map<string, number>, key: string) => rows.get(key) ?? 0, 'load')
      const search = checkRaces({
        signal: context.signal,
        setup: () => ({ cache: new Map(), rows: new Map<string, number>() }),
        operations: {
          get: [keys, ({ cache, rows }, key) => cachified({ cache, key, getFreshValue: () => load(rows, key) })],
          update: [
            keys,
            uniqueNumber,
            async ({ cache, rows }, key, value) => {
              rows.set(key, value)
              await cachified({ cache, key, forceFresh: true, getFreshValue: () => value })
            },
          ],
        },
      })
      expect(await reportViolation(search, context)).toContain('get | update: get returns')
    })

    it('returns and keeps the older value, without Counterpoint', async () => {
      const { cachified } = await import('@epic-web/cachified')
      const entry = { cache: new Map(), key: 'a', getFreshValue: () => 'new' }
      const row = defer<string>()
      const loading = cachified({ ...entry, getFreshValue: () => row.promise })
      await nextTurn()
      const forcing = cachified({ ...entry, forceFresh: true })
      await nextTurn()
      row.resolve('old')
      expect(await Promise.all([loading, forcing])).toEqual(['old', 'old'])
      expect(await cachified(entry)).toBe('old')
    })
  })

  describe(withVersion('stale-while-revalidate-cache'), () => {
    function createCache({ createStaleWhileRevalidateCache }: typeof import('stale-while-revalidate-cache')) {
      const items = new Map<string, unknown>()
      return createStaleWhileRevalidateCache({
        minTimeToStale: 60_000,
        storage: { getItem: (key) => items.get(key) ?? null, setItem: (key, value) => void items.set(key, value) },
      })
    }

    it('overwrites a value that is persisted while it loads an older one', async (context) => {
      const library = await import('stale-while-revalidate-cache')
      const load = fallible(async (value: number) => value, 'load')
      const search = checkRaces({
        signal: context.signal,
        setup: () => createCache(library),
        operations: {
          get: [keys, uniqueNumber, async (cache, key, value) => (await cache(key, () => load(value))).value],
          persist: [keys, uniqueNumber, (cache, key, value) => cache.persist(key, value)],
        },
      })
      expect(await reportViolation(search, context)).toContain('get | persist: get returns the value of the wrong call')
    })

    it('keeps the older value, without Counterpoint', async () => {
      const cache = createCache(await import('stale-while-revalidate-cache'))
      const row = defer<string>()
      const loading = cache('a', () => row.promise)
      await nextTurn()
      await cache.persist('a', 'new')
      row.resolve('old')
      await loading
      await nextTurn()
      expect((await cache('a', () => 'loaded')).value).toBe('old')
    })
  })

  describe(withVersion('cockatiel'), () => {
    it('stalls the queue of a bulkhead behind an aborted call', async (context) => {
      const { bulkhead } = await import('cockatiel')
      const search = checkRaces({
        signal: context.signal,
        setup: () => bulkhead(1, 3),
        operations: { execute: [abortSignal, (policy, signal) => policy.execute(() => task(), signal)] },
      })
      expect(await reportViolation(search, context)).toContain('execute | execute, when execute is aborted: execute never finishes')
    })

    it('leaves a call queued although a slot is free, without Counterpoint', async () => {
      const policy = (await import('cockatiel')).bulkhead(1, 3)
      const controller = new AbortController()
      void policy.execute(() => nextTurn())
      const aborted = policy.execute(() => 'second', controller.signal)
      const queued = policy.execute(() => 'third')
      controller.abort()
      await expect(aborted).rejects.toThrow('cancelled')
      expect(await Promise.race([queued, nextTurn('pending')])).toBe('pending')
      expect(policy.executionSlots).toBe(1)
    })
  })
})
