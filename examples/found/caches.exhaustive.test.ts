/** Caches in front of a database. A writer invalidates the cache, and any read that starts afterwards must see the write. */
import { consistent, linearizable, type Schedule } from 'counterpoint/fast-check'
import { register } from 'counterpoint/properties'
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { faultOf, isInManual, skipped, withVersion } from './found.ts'

type Load = () => Promise<number | undefined>
type Open = (load: Load) => Promise<{ readonly read: Load; readonly forget: () => unknown }>

const commands = { read: fc.constant(null), write: fc.integer({ min: 2, max: 9 }) }

const clientsOf = (open: Open) =>
  consistent('regular', register, {
    commands,
    initial: 0,
    clients: 2,
    operations: 2,
    system: async (schedule) => {
      const database = schedule(new Map([['x', 0]]), 'database')
      const { read, forget } = await open(() => database.get('x'))
      const write = async (value: number) => {
        await database.set('x', value)
        await forget()
      }
      return { read: () => read(), write }
    },
  })

const forgetful: Record<string, Open> = {
  'p-memoize': async (load) => {
    const { default: memoize, pMemoizeClear } = await import('p-memoize')
    const read = memoize(load)
    return { read, forget: () => pMemoizeClear(read) }
  },
  cacheable: async (load) => {
    const { Cacheable } = await import('cacheable')
    const cache = new Cacheable()
    return { read: () => cache.getOrSet('x', load), forget: () => cache.delete('x') }
  },
  'cache-manager': async (load) => {
    const { createCache } = await import('cache-manager')
    const cache = createCache()
    return { read: () => cache.wrap('x', load), forget: () => cache.del('x') }
  },
  'async-cache-dedupe': async (load) => {
    const { createCache } = await import('async-cache-dedupe')
    const cache = createCache({ ttl: 100 }).define('load', load)
    return { read: () => cache.load(), forget: () => cache.clear() }
  },
  bentocache: async (load) => {
    const { BentoCache, bentostore } = await import('bentocache')
    const { memoryDriver } = await import('bentocache/drivers/memory')
    const cache = new BentoCache({ default: 'memory', stores: { memory: bentostore().useL1Layer(memoryDriver()) } })
    return { read: () => cache.getOrSet({ key: 'x', factory: load }), forget: () => cache.delete({ key: 'x' }) }
  },
  '@tanstack/query-core': async (load) => {
    const { QueryClient } = await import('@tanstack/query-core')
    const client = new QueryClient()
    const query = { queryKey: ['x'], queryFn: load, staleTime: Number.POSITIVE_INFINITY }
    return { read: () => client.fetchQuery(query), forget: () => client.invalidateQueries(query) }
  },
}

const right: Record<string, Open> = {
  'p-memoize-9': async (load) => {
    const { default: memoize, pMemoizeClear } = await import('p-memoize-9')
    const read = memoize(load)
    return { read, forget: () => pMemoizeClear(read) }
  },
  memoizee: async (load) => {
    const { default: memoize } = await import('memoizee')
    const read = memoize(load, { promise: true })
    return { read, forget: () => read.clear() }
  },
  'lru-cache': async (load) => {
    const { LRUCache } = await import('lru-cache')
    const cache = new LRUCache<string, number>({ max: 1, fetchMethod: load, ignoreFetchAbort: true })
    return { read: () => cache.fetch('x'), forget: () => cache.delete('x') }
  },
  dataloader: async (load) => {
    const { default: DataLoader } = await import('dataloader')
    const loader = new DataLoader((keys: readonly string[]) => Promise.all(keys.map(load)), { batchScheduleFn: queueMicrotask })
    return { read: () => loader.load('x'), forget: () => loader.clear('x') }
  },
}

const versioned = (caches: Record<string, Open>) => Object.entries(caches).map(([name, open]) => [withVersion(name), open] as const)

describe.skipIf(skipped !== '')(`caches${skipped}`, () => {
  it.for(versioned(forgetful))('%s caches a stale value that was loading during an invalidation', async ([, open], context) => {
    expect(await faultOf(clientsOf(open), context)).toMatch(/^client 0: read, read; client 1: write 2\n[\s\S]*✗ read → 0/)
  })

  it.for(versioned(right))('%s discards a value that was loading during an invalidation', async ([, open]) => {
    await fc.assert(clientsOf(open), { seed: 1, numRuns: 10 })
  })

  /** Clients of a two-layer cache. Another process has put `initial` in the second layer, and the first is empty. */
  const clientsOfTwoLayers = async (initial: number) => {
    const { Cacheable } = await import('cacheable')
    const { Keyv } = await import('keyv')
    const system = (schedule: Schedule) => {
      const store = schedule(new Map([['keyv:x', JSON.stringify({ value: initial })]]), 'remote')
      const cache = new Cacheable({ secondary: new Keyv({ store }) })
      return { read: () => cache.get<number>('x'), write: (value: number) => cache.set('x', value).then(() => null) }
    }
    return linearizable(register, { initial, commands, clients: 2, operations: 2, system })
  }

  it(`${withVersion('cacheable')} with two layers puts an old value over a newer one`, async (context) => {
    const fault = await faultOf(await clientsOfTwoLayers(1), context)
    expect(isInManual(fault)).toBe(true)
    expect(fault).toMatch(/^client 0: read, read; client 1: write 2\n[\s\S]*✗ read → 1/)
  })

  it(`${withVersion('cacheable')} with two layers does not find a 0`, async (context) => {
    expect(await faultOf(await clientsOfTwoLayers(0), context)).toMatch(/^client 0: read\n[\s\S]*✗ read → null/)
  })
})
