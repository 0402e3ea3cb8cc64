/** Published job queues and locks on a real database. A counterexample of a small model steers their unmodified workers, request by request. */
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
  /** If the fix only omits a request of the trace, its replay is inconclusive. This matches the reason. */
  readonly omission?: RegExp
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
  // https://github.com/sidequestjs/sidequest/issues/208
  {
    name: 'Sidequest releases a stale job that has completed',
    package: 'sidequest',
    bug: 'unfenced',
    skipNote: postgresSkipNote,
    describe: (isFixed) => {
      const program = locateProgram('sidequest', isFixed, 'node')
      const matchUpdate = (state: string): RegExp => new RegExp(`^update "sidequest_jobs" set "id".*?"state" = '${state}'.* where `)
      const prepare = async (url: string): Promise<void> => {
        const { default: Backend } = await importRelease('sidequest-postgres', isFixed, '')
        const backend = new Backend(url)
        await backend.migrate()
        await backend.close()
      }
      return {
        programs: { worker: program, reaper: program, db: { server: 'postgres', prepare, observe: 'select state from sidequest_jobs' } },
        calls: { scan: { nodes: 'reaper', run: (node) => node.scan() } },
        actions: {
          'worker.run': { request: matchUpdate('running') },
          'worker.complete': { request: matchUpdate('completed') },
          'reaper.scan': 'scan',
          'reaper.release': { request: matchUpdate('waiting'), node: 'reaper' },
          lapse: { waitMs: 601_000 },
        },
        see: { real: ({ db }: Untyped) => db[0].state[0]?.state.replace('claimed', 'waiting'), model: (s) => s.job },
      }
    },
  },
  // https://github.com/actionhero/node-resque/issues/317
  {
    name: 'node-resque deletes a delayed job that has just been added',
    package: 'node-resque-6',
    bug: 'split',
    skipNote: redisSkipNote,
    describe: (isFixed) => {
      const program = locateProgram('node-resque-6', isFixed, 'node')
      const observe = (redis: Untyped): unknown => redis.llen('resque:delayed:1704067200')
      return {
        programs: { scheduler: program, app: program, db: { server: 'redis', observe } },
        calls: { enqueue: { nodes: 'app', run: (node) => node.enqueue(2) } },
        actions: {
          'scheduler.pop': { request: /^LPOP resque:delayed/i },
          'scheduler.popAgain': { request: /^LPOP resque:delayed/i },
          'scheduler.count': { request: /^LLEN resque:delayed/i },
          'scheduler.clean': { request: /DEL resque:delayed/i },
        },
        see: { real: ({ db }: Untyped) => db[0].state, model: (s) => s.delayed },
      }
    },
  },
  // https://github.com/swarthy/redis-semaphore/pull/177
  {
    name: 'redis-semaphore takes a lost lock again when it refreshes',
    package: 'redis-semaphore',
    bug: 'retake',
    skipNote: redisSkipNote,
    describe: (isFixed) => ({
      programs: {
        client: { ...locateProgram('redis-semaphore', isFixed, 'client'), count: 2 },
        db: { server: 'redis', observe: (redis: Untyped) => redis.get('mutex:m') },
      },
      calls: { acquire: ({ mutex }) => mutex.acquire(), release: ({ mutex }) => mutex.release() },
      actions: { refresh: { request: /pexpire/i }, lapse: { waitMs: 11_000 } },
      see: {
        real: ({ db, client }: Untyped) => client.findIndex(({ mutex }: Untyped) => mutex.identifier === db[0].state),
        model: (s) => s.owner,
      },
    }),
  },
  // https://github.com/dbos-inc/dbos-transact-ts/issues/1205
  {
    name: 'DBOS lets a second executor finish a workflow without its message',
    package: 'dbos-recv',
    bug: 'silent',
    skipNote: postgresSkipNote,
    omission: /worker-1 has sent no request that matches .*SUCCESS/,
    describe: (isFixed) => {
      const program = locateProgram('dbos-recv', isFixed, 'worker')
      const prepare = (url: string): Promise<void> => migrateDbos('dbos-recv', isFixed, url)
      return {
        programs: {
          worker: { ...program, count: 2, isolate: [program.env.PACKAGE] },
          db: { server: 'postgres', prepare, observe: 'select output from dbos.workflow_status' },
        },
        calls: { begin: (node) => node.begin() },
        actions: {
          restart: 'restart',
          'worker.consume': { request: /SET consumed = true/ },
          'worker.finish': { request: /UPDATE .*workflow_status.*SUCCESS/ },
        },
        see: { real: ({ db }: Untyped) => db[0].state[0]?.output?.match(/hello|nothing/)[0] ?? '', model: (s) => s.output },
      }
    },
  },
]

async function migrateDbos(release: string, isFixed: boolean, systemDatabaseUrl: string): Promise<void> {
  const { DBOS } = await importRelease(release, isFixed, '')
  DBOS.setConfig({ name: 'app', systemDatabaseUrl, runAdminServer: false, enableOTLP: false, logLevel: 'error' })
  await DBOS.launch()
  await DBOS.shutdown()
}

async function enqueueWorkflows(isFixed: boolean, systemDatabaseUrl: string): Promise<void> {
  await migrateDbos('dbos', isFixed, systemDatabaseUrl)
  const { DBOSClient } = await importRelease('dbos', isFixed, '')
  const client = await DBOSClient.create({ systemDatabaseUrl })
  for (const key of ['a', 'b'])
    await client.enqueue({ workflowName: 'job', queueName: 'q', workflowID: key, queuePartitionKey: key, appVersion: 'v' })
  await client.destroy()
}

export const workerCases: readonly CorpusCase[] = subjects.map(({ name, package: release, bug, skipNote, omission, describe }) => {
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
      const isOmitted = verdict === 'inconclusive' && omission?.test(reason)
      if (verdict !== 'prevented' && !isOmitted) throw new Error(reason)
    },
  }
})
