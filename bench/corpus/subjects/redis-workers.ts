/** Publicly reported bugs of packages whose state is in Redis, which the search of `checkCluster` finds in the published releases. */
import type { ClusterProgramOptions } from 'counterpoint/cluster'
import type { ReplicaSubject } from '../protocol-cases.ts'
import { locateProgram } from '../releases.ts'

export const redisWorkers: readonly ReplicaSubject[] = [
  // No release has the fix of pull request 17, so the program does the same in its client.
  // https://github.com/Openpanel-dev/groupmq/issues/16
  {
    name: 'groupmq: scripts are not loaded again after Redis restarts',
    package: 'groupmq',
    isSlow: true,
    property: 'acceptsJobs',
    symptom: /NOSCRIPT/,
    create(isFixed): ClusterProgramOptions {
      const { entry, env } = locateProgram('groupmq', false, 'producer')
      return {
        programs: { producer: { entry, env: { ...env, RELOADS_SCRIPTS: isFixed } }, redis: { server: 'redis' } },
        calls: { add: (producer, data) => producer.add(data) },
        eventually: { acceptsJobs: ({ producer }) => producer?.[0].add(0).then(() => true) },
      }
    },
  },
]
