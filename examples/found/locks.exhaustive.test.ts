/** Locks, queues and pools that provide mutual exclusion. */
import { createRequire } from 'node:module'
import { linearizable, type Schedule } from 'counterpoint/fast-check'
import { counter, mutex } from 'counterpoint/properties'
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { faultOf, skipped, withVersion } from './found.ts'

/** Runs a callback under mutual exclusion. */
type Alone = <T>(something: () => Promise<T>) => Promise<T>

/** A read-modify-write counter, which is linearizable only under mutual exclusion. Adding 3 throws between the read and the write. */
const countersWith = (lock: (schedule: Schedule) => Alone | Promise<Alone>) =>
  linearizable(counter, {
    commands: { add: fc.integer({ min: 1, max: 3 }), read: fc.constant(null) },
    initial: 0,
    operations: 2,
    interleavings: 20,
    errors: () => 'fail',
    system: async (schedule) => {
      const database = schedule(new Map([['n', 0]]), 'database')
      const alone = await lock(schedule)
      const add = (by: number) =>
        alone(async () => {
          const n = (await database.get('n')) ?? 0
          if (by === 3) throw new Error('no')
          await database.set('n', n + by)
        })
      return { add, read: () => alone(() => database.get('n')) }
    },
  })

const locks: Record<string, (schedule: Schedule) => Promise<Alone>> = {
  'async-mutex': async () => {
    const { Mutex } = await import('async-mutex')
    const lock = new Mutex()
    return (something) => lock.runExclusive(something)
  },
  'async-lock': async () => {
    const { default: AsyncLock } = await import('async-lock')
    const lock = new AsyncLock()
    return (something) => lock.acquire(['a', 'b'], something)
  },
  'async-sema': async () => {
    const { Sema } = await import('async-sema')
    const lock = new Sema(1)
    return async (something) => {
      await lock.acquire()
      return something().finally(() => lock.release())
    }
  },
  'p-limit': async () => {
    const { default: limit } = await import('p-limit')
    return limit(1)
  },
  'p-queue': async () => {
    const { default: Queue } = await import('p-queue')
    const queue = new Queue({ concurrency: 1 })
    return (something) => queue.add(something)
  },
  'generic-pool': async (schedule) => {
    const { createPool } = await import('generic-pool')
    const pool = createPool(schedule({ create: () => ({}), destroy: () => {} }, 'connections'), { max: 1 })
    return (something) => pool.use(something)
  },
  tarn: async (schedule) => {
    const { Pool } = await import('tarn')
    const { create, destroy } = schedule({ create: () => ({}), destroy: () => {} }, 'connections')
    const pool = new Pool({ create, destroy, min: 0, max: 1 })
    return async (something) => {
      const connection = await pool.acquire().promise
      return something().finally(() => pool.release(connection))
    }
  },
}

describe.skipIf(skipped !== '')(`locks${skipped}`, () => {
  it('without a lock, the counter loses an update', async (context) => {
    expect(
      await faultOf(
        countersWith(() => (something) => something()),
        context,
        20,
      ),
    ).toMatch(/✗ read → 1/)
  })

  it.for(Object.keys(locks).map((name) => [withVersion(name), locks[name]] as const))('%s provides mutual exclusion', async ([, lock]) => {
    await fc.assert(countersWith(lock as NonNullable<typeof lock>), { seed: 1, numRuns: 10 })
  })

  it(`${withVersion('proper-lockfile')} gives a lock that was left by a crashed process to two others`, async (context) => {
    const require = createRequire(import.meta.url)
    const system = (schedule: Schedule) => {
      // The lock directory and the time of its last renewal.
      const locked = new Map([['/file.lock', new Date(0)]])
      const fail = (code: string) => Promise.reject(Object.assign(new Error(code), { code }))
      const disk = schedule(
        {
          mkdir: async (path: string) => (locked.has(path) ? fail('EEXIST') : void locked.set(path, new Date())),
          rmdir: async (path: string) => (locked.delete(path) ? undefined : fail('ENOENT')),
          stat: async (path: string) => (locked.has(path) ? { mtime: locked.get(path) } : fail('ENOENT')),
          utimes: async (path: string, _: Date, renewed: Date) => void locked.set(path, renewed),
        },
        'disk',
      )
      const withCallback =
        (call: (...args: never[]) => Promise<unknown>) =>
        (...args: unknown[]) => {
          const done = args.pop() as (error: unknown, result?: unknown) => void
          call(...(args as never[])).then((result) => done(null, result), done)
        }
      const { mkdir, rmdir, stat, utimes } = disk
      const fs = { mkdir: withCallback(mkdir), rmdir: withCallback(rmdir), stat: withCallback(stat), utimes: withCallback(utimes) }
      const acquire = async () => {
        // Reload the package to simulate a separate process.
        for (const file of Object.keys(require.cache)) if (file.includes('proper-lockfile')) delete require.cache[file]
        await require('proper-lockfile').lock('/file', { fs, realpath: false })
      }
      return { acquire }
    }
    const property = linearizable(mutex, { commands: { acquire: fc.constant(null) }, operations: 1, system, errors: () => 'fail' })
    expect(await faultOf(property, context)).toMatch(/✗ acquire/)
  })
})
