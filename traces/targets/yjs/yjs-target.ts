/** The `yjs` target, which replays traces of CRDT models in this process. */

import { ReplicaGroup } from '../../replay/replicas/replica-group.ts'
import { kindOf, replicasPlan } from '../../replay/replicas/replicas-plan.ts'
import { openInProcess, type Target } from '../../replay/target.ts'
import { hasYjs, yjs, yjsCounters, yjsRemedy } from './yjs.ts'

export const yjsTarget: Target = {
  name: 'yjs',
  about: 'the npm package yjs (in this process)',
  models: ['last-writer-wins-register', 'grow-only-counter'],
  levels: yjsCounters,
  isInProcess: true,
  missing: () => (hasYjs() ? null : yjsRemedy),
  plan: replicasPlan,
  open: async (options, { nodes = 2 }, { trace }) => {
    const isLevelUnused = options.level !== undefined && trace.model !== 'grow-only-counter'
    return {
      ...openInProcess('yjs', options, () => new ReplicaGroup(yjs(options.level), kindOf(trace.model), nodes)),
      warnings: isLevelUnused ? [`--level has no effect on ${trace.model}: it only selects how a counter is stored.`] : [],
    }
  },
}
