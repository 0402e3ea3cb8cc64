/** Publicly reported bugs of job queues on a real database, which the search of `checkCluster` finds in the published releases. */
import type { ClusterProgramOptions } from 'counterpoint/cluster'
import type { ReplicaSubject } from '../protocol-cases.ts'
import { importRelease, locateProgram, type Untyped } from '../releases.ts'

const calls: ClusterProgramOptions['calls'] = { enqueue: (node, id) => node.enqueue(id) }

export const searchedWorkers: readonly ReplicaSubject[] = [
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
  // https://github.com/timgit/pg-boss/issues/365
  {
    name: 'pg-boss: a failed query of the scheduler ends the process',
    package: 'pg-boss-8',
    isSlow: true,
    fixRuns: 100,
    property: 'noFailure',
    symptom: /worker throws Error/,
    async create(isFixed): Promise<ClusterProgramOptions> {
      const { default: PgBoss } = await importRelease('pg-boss-8', isFixed, '')
      const db = { server: 'postgres', prepare: PgBoss.getConstructionPlans('pgboss') }
      return { programs: { worker: locateProgram('pg-boss-8', isFixed, 'worker'), db }, calls }
    },
  },
  // https://github.com/taskforcesh/bullmq/issues/4585
  {
    name: 'BullMQ: a worker stops fetching after its connection is reset',
    package: 'bullmq',
    isSlow: true,
    fixRuns: 100,
    property: 'noneWaits',
    symptom: /does not hold/,
    create: (isFixed): ClusterProgramOptions => ({
      programs: {
        worker: locateProgram('bullmq', isFixed, 'worker'),
        db: { server: 'redis', observe: (redis: Untyped) => redis.llen('bull:q:wait') },
      },
      calls,
      eventually: { noneWaits: ({ db }: Untyped) => db[0].state === 0 },
    }),
  },
  // https://github.com/graphile/worker/pull/502
  {
    name: 'Graphile Worker: two runners create the schema at once',
    package: 'graphile-worker',
    isSlow: true,
    fixRuns: 30,
    property: 'noFailure',
    symptom: /pg_namespace_nspname_index/,
    create: (isFixed): ClusterProgramOptions => ({
      programs: { worker: { ...locateProgram('graphile-worker', isFixed, 'runner'), count: 2 }, db: { server: 'postgres' } },
      calls,
      faults: [],
    }),
  },
  // With other faults, both releases fail for other reasons.
  // https://github.com/actionhero/node-resque/issues/281
  {
    name: 'node-resque: a crash leaves the lock of the scheduler without an expiry',
    package: 'node-resque-5',
    isSlow: true,
    fixRuns: 100,
    property: 'allPromoted',
    symptom: /does not hold/,
    create: (isFixed): ClusterProgramOptions => ({
      programs: {
        scheduler: { ...locateProgram('node-resque-5', isFixed, 'scheduler'), count: 2 },
        db: { server: 'redis', spare: ['crash'], observe: (redis: Untyped) => redis.zcard('resque:delayed_queue_schedule') },
      },
      calls,
      faults: ['crash'],
      eventually: { allPromoted: ({ db }: Untyped) => db[0].state === 0 },
    }),
  },
]
