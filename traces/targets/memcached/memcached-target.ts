/** The `memcached` target, which replays traces of the `cache-aside` model. */

import { memcachedProgram, memcachedRemedy, startMemcached } from '../../../servers/memcached/memcached.ts'
import { requireInstalled } from '../../../servers/require-installed.ts'
import { cachePlan } from '../../replay/caches/cache-plan.ts'
import { openInSandbox, rejectKeepOption, requirePrivate, type Target } from '../../replay/target.ts'
import { MemcachedCache } from './memcached-cache.ts'

const [asInTheTrace, leases] = ['as in the trace', 'leases'] as const

export const memcachedTarget: Target = {
  name: 'memcached',
  about: 'a cache-aside cache, with or without leases (a private server)',
  models: ['cache-aside'],
  levels: [asInTheTrace, leases],
  missing: () => (memcachedProgram() === null ? memcachedRemedy : null),
  plan: cachePlan,
  open: (options, _, { trace }) =>
    openInSandbox('memcached', options, async ({ sandbox }) => {
      rejectKeepOption('memcached', options)
      requirePrivate(options, 'memcached runs as a private server')
      const { port } = await startMemcached(sandbox(), requireInstalled(memcachedProgram(), memcachedRemedy))
      const hasLeases = options.level === leases || trace.constants['leases'] === true
      return { adapter: new MemcachedCache(port, hasLeases), where: 'a server' }
    }),
}
