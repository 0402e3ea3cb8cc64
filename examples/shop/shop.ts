import { readFileSync } from 'node:fs'
import type { ClusterProgramOptions } from 'counterpoint/cluster'

/** Returns the options of `checkCluster` for the shop, with one of its mistakes or none. */
export function defineShop(mistake?: string): ClusterProgramOptions<'api' | 'worker' | 'provider' | 'db' | 'redis' | 'client'> {
  const env = { DATABASE_URL: 'postgres://shop@db/shop', REDIS_URL: 'redis://redis', PROVIDER_URL: 'http://provider', MISTAKE: mistake }
  const locate = (file: string): URL => new URL(file, import.meta.url)
  return {
    programs: {
      api: { entry: locate('api.js'), env },
      worker: { entry: locate('worker.js'), count: 2, env },
      // The fake keeps its charges in memory.
      provider: { entry: locate('provider.js'), spare: ['crash'] },
      db: { server: 'postgres', prepare: readFileSync(locate('schema.sql'), 'utf8'), observe: 'select id, status from orders' },
      redis: { server: 'redis' },
      client: {},
    },
    calls: {
      async order(_, unique) {
        const body = JSON.stringify({ key: `k${unique % 5}`, amount: 100 })
        const response = await fetch('http://api:3000/orders', { method: 'POST', headers: { 'content-type': 'application/json' }, body })
        if (!response.ok) throw new Error(await response.text())
        return ((await response.json()) as { id: number }).id
      },
    },
    always: { chargedOnce: ({ provider }) => provider.every(({ charges }) => new Set(charges).size === charges.length) },
    eventually: { allPaid: ({ db }) => db[0].state.every(({ status }: { status: string }) => status === 'paid') },
  }
}
