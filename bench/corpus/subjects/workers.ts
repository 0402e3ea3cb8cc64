/** Published job queues on a real database. A counterexample of a small model steers their unmodified workers, request by request. */
import { check } from 'counterpoint'
import type { ClusterProgramOptions } from 'counterpoint/cluster'
import { replayOnTarget } from 'counterpoint/drivers'
import { postgresSkipNote } from '../../../races/testing/postgres.ts'
import { redisSkipNote } from '../../../races/testing/redis.ts'
import { type CorpusCase, unvaried } from '../case.ts'
import { formatInstallNote, importRelease, locateProgram, type Untyped } from '../releases.ts'

interface SteeredWorkers {
  readonly name: string
  /** The package, and the file of its model in workers/. */
  readonly package: string
  readonly bug: string
  readonly skipNote: string
  describe(isFixed: boolean): ClusterProgramOptions
}

const subjects: readonly SteeredWorkers[] = [
  {
    name: 'pg-boss lets a stale worker complete a job',
    package: 'pg-boss',
    bug: 'unfenced',
    skipNote: postgresSkipNote,
    describe: (isFixed) => ({
      programs: {
        worker: { ...locateProgram('pg-boss', isFixed, 'worker'), count: 2 },
        db: {
          server: 'postgres',
          async prepare(connectionString) {
            const { PgBoss } = await importRelease('pg-boss', isFixed, '')
            const boss = await new PgBoss({ connectionString, supervise: false, schedule: false }).start()
            await boss.createQueue('q')
            await boss.send('q', {}, { retryLimit: 1 })
            await boss.stop()
          },
          observe: 'select state from pgboss.job',
        },
      },
      calls: { handle: { nodes: 'worker', run: (node, isOk) => node.finish(isOk) } },
      actions: {
        'worker.fetch': { request: /WITH next AS/ },
        'worker.handle': 'handle',
        'worker.settle': { request: /state = 'completed'|deleted_jobs.*id = ANY/ },
        'worker.crash': 'restart',
        lapse: { waitMs: 901_000 },
        supervise: { request: /job timed out/, node: 'worker-1' },
      },
      see: { real: ({ db }: Untyped) => db[0].state[0].state, model: (s) => s.job.state },
    }),
  },
  {
    name: 'DBOS discards its claims after a lock conflict',
    package: 'dbos',
    bug: 'claims-discarded',
    skipNote: postgresSkipNote,
    describe: (isFixed) => ({
      programs: {
        executor: { ...locateProgram('dbos', isFixed, 'executor'), count: 2 },
        db: {
          server: 'postgres',
          observe: 'select status from dbos.workflow_status order by workflow_uuid',
          prepare: (url) => enqueueWorkflows(isFixed, url),
        },
      },
      actions: {
        'executor.list': { request: /DISTINCT queue_partition_key/ },
        'executor.lock': { request: /FOR UPDATE NOWAIT/ },
        'executor.mark': { request: /SET status = \$1, executor_id/ },
      },
      see: { real: ({ db }: Untyped) => db[0].state.map(({ status }: Untyped) => status), model: (s) => s.status },
    }),
  },
  {
    name: 'groupmq keeps the gate of a recovered job',
    package: 'groupmq',
    bug: 'gate-kept',
    skipNote: redisSkipNote,
    describe: (isFixed) => {
      const { entry, env } = locateProgram('groupmq', isFixed, 'consumer')
      const observe = (redis: Untyped): unknown => Promise.all([redis.zcard('groupmq:q:processing'), redis.llen('groupmq:q:g:g:active')])
      return {
        programs: { worker: { entry, env, count: 2 }, web: { entry, env: { ...env, ONLY_ADDS: 1 } }, redis: { server: 'redis', observe } },
        calls: { add: { nodes: 'web', run: async ({ queue }, data) => void (await queue.add({ groupId: 'g', data })) } },
        actions: {
          'worker.reserve': { request: /STALLED JOB RECOVERY/ },
          'worker.complete': { request: /complete.*reserve/i },
          'worker.crash': 'crash',
          expire: { waitMs: 31_000 },
        },
        see: { real: ({ redis }: Untyped) => redis[0].state, model: (s) => [s.processing, s.active] },
      }
    },
  },
]

async function enqueueWorkflows(isFixed: boolean, systemDatabaseUrl: string): Promise<void> {
  const { DBOS, DBOSClient } = await importRelease('dbos', isFixed, '')
  DBOS.setConfig({ name: 'app', systemDatabaseUrl, runAdminServer: false, enableOTLP: false, logLevel: 'error' })
  await DBOS.launch()
  await DBOS.shutdown()
  const client = await DBOSClient.create({ systemDatabaseUrl })
  for (const key of ['a', 'b'])
    await client.enqueue({ workflowName: 'job', queueName: 'q', workflowID: key, queuePartitionKey: key, appVersion: 'v' })
  await client.destroy()
}

export const workerCases: readonly CorpusCase[] = subjects.map(({ name, package: release, bug, skipNote, describe }) => {
  const replay = async (isFixed: boolean): ReturnType<typeof replayOnTarget> => {
    const { default: model } = await import(new URL(`workers/${release}.mjs`, import.meta.url).href)
    return replayOnTarget(model, check(model, { bugs: [bug] }).violations[0]?.trace as Untyped, describe(isFixed))
  }
  return {
    subject: name,
    entryPoint: 'replay',
    variation: unvaried,
    skipNote: skipNote + formatInstallNote(release),
    isQuick: false,
    findBug: async () => ((await replay(false)).verdict === 'reproduced' ? 1 : null),
    passFix: async () => {
      const { verdict, reason } = await replay(true)
      if (verdict !== 'prevented') throw new Error(reason)
    },
  }
})
