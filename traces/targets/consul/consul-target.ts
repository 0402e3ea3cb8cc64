/** The `consul` target, which replays traces of the `chubby` model. */

import { ConsulServer, consulProgram, consulRemedy } from '../../../servers/consul/consul-server.ts'
import { requireInstalled } from '../../../servers/require-installed.ts'
import type { TraceDocument } from '../../document/format.ts'
import { LockAdapter } from '../../replay/locks/lock-adapter.ts'
import { lockPlan } from '../../replay/locks/lock-plan.ts'
import { levelFor, openInSandbox, rejectKeepOption, requirePrivate, type Target } from '../../replay/target.ts'
import { ConsulLock, type LockDelay } from './consul-lock.ts'

const levels = ['unfenced', 'lock delay', 'fenced'] as const

export const consulTarget: Target = {
  name: 'consul',
  about: 'a lock with sessions, a lock delay and sequencers in Consul (a private server)',
  models: ['chubby'],
  levels,
  missing: () => (consulProgram() === null ? consulRemedy : null),
  plan: lockPlan,
  open: (options, _scenario, { trace }) =>
    openInSandbox('consul', options, async ({ sandbox, name }) => {
      rejectKeepOption('consul', options)
      requirePrivate(options, 'consul runs as a private server')
      const level = levelFor('chubby', levels, options)
      const server = await ConsulServer.start(sandbox(), requireInstalled(consulProgram(), consulRemedy))
      const delay = level === 'lock delay' ? chooseLockDelay(trace) : { seconds: 0, isAwaited: false }
      const lock = new ConsulLock(server, { level, isFenced: level === 'fenced', root: `${name}/` }, delay)
      return { adapter: new LockAdapter(lock), where: `keys ${name}/*` }
    }),
}

/**
 * Chooses the lock delay with which a trace is replayed. A replay skips the model's ticks, so any real delay would appear to prevent every
 * trace. A delay protects only against requests of bounded latency, and only if the trace has not already waited for one. Such a trace gets
 * Consul's longest delay; all others outlast a short one.
 */
function chooseLockDelay({ property, constants, bugs }: TraceDocument): LockDelay {
  const lacksDelay = constants['lockDelay'] === 0 || bugs.includes('no-lock-delay')
  const isProtected = property === 'ordered' && constants['latency'] !== 0 && lacksDelay
  return isProtected ? { seconds: 60, isAwaited: false } : { seconds: 1, isAwaited: true }
}
