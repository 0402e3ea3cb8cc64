/**
 * `npm run bench -- cluster-servers [NAME...]`: the speed of `checkCluster` with a private database, on correct programs under the default faults.
 * The times begin with the first run. The CPU time is that of this process, without the server's.
 */
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { type ClusterProgramOptions, checkCluster } from 'counterpoint/cluster'
import { counter } from 'counterpoint/histories'
import pg from 'pg'
import { formatInstallNote, importRelease, locateProgram, type Untyped } from './corpus/releases.ts'
import { formatCount, printTable } from './table.ts'

const { values, positionals } = parseArgs({ allowPositionals: true, options: { smoke: { type: 'boolean', default: false } } })
const locate = (name: string): string => fileURLToPath(new URL(`cluster-servers/${name}.mjs`, import.meta.url))
const counting = {
  calls: { increment: (node: Untyped) => node.increment(), read: (node: Untyped) => node.read() },
  linearizable: counter,
  runs: 500,
}
const redisCounter = { ...counting, programs: { app: { entry: locate('redis-counter'), count: 3 }, db: { server: 'redis' } } }
const queueing = { calls: { add: (node: Untyped, id: number) => node.add(id) }, runs: 100 }

const subjects: Readonly<Record<string, ClusterProgramOptions>> = {
  'postgres-counter': countBeside(0),
  'postgres-20-tables': countBeside(20),
  'postgres-200-tables': countBeside(200),
  'postgres-replica': readFromReplica(countBeside(0)),
  'redis-counter': redisCounter,
  'redis-replica': readFromReplica(redisCounter),
  bullmq: {
    ...queueing,
    programs: {
      worker: { entry: locate('bullmq'), count: 2 },
      db: { server: 'redis', observe: async (redis) => (await redis.llen('bull:q:wait')) + (await redis.llen('bull:q:active')) },
    },
    eventually: { drains: ({ db }: Untyped) => db[0].state === 0 },
  },
  ...(formatInstallNote('pg-boss') === '' && {
    'pg-boss': {
      ...queueing,
      programs: {
        worker: { ...locateProgram('pg-boss', true, 'service'), count: 2 },
        db: { server: 'postgres', prepare: createQueue, observe: "select from pgboss.job where state < 'completed'" },
      },
      eventually: { drains: ({ db }: Untyped) => db[0].state.length === 0 },
    },
  }),
}

/** Returns the counter with further tables, each with a migration of its own, 100 rows, a sequence, two indexes and a foreign key to it. */
function countBeside(tables: number): ClusterProgramOptions {
  const migrations = Array.from(
    { length: tables },
    (
      _,
      i,
    ) => `create table t${i} (id serial primary key, counter int references counter, name text unique, created timestamptz default now());
      insert into t${i} (counter, name) select 1, generate_series(1, 100)`,
  )
  const prepare = async (url: string): Promise<void> => {
    const client = new pg.Client(url)
    await client.connect()
    for (const sql of ['create table counter (id int primary key, n int); insert into counter values (1, 0)', ...migrations])
      await client.query(sql)
    await client.end()
  }
  return { ...counting, programs: { app: { entry: locate('postgres-counter'), count: 3 }, db: { server: 'postgres', prepare } } }
}

/** Returns a counter whose reads go to a replica, and so are no longer linearizable. */
function readFromReplica({ programs, linearizable: _, ...options }: ClusterProgramOptions): ClusterProgramOptions {
  return { ...options, programs: { ...programs, app: { ...programs.app, env: { REPLICA: 'replica' } }, replica: { replicaOf: 'db' } } }
}

async function createQueue(connectionString: string): Promise<void> {
  const { PgBoss } = await importRelease('pg-boss', true, '')
  const boss = await new PgBoss({ connectionString, supervise: false, schedule: false }).start()
  await boss.createQueue('q', { expireInSeconds: 30 })
  await boss.stop()
}

const rows: string[][] = []
for (const [name, options] of Object.entries(subjects)) {
  if (positionals.length > 0 && !positionals.includes(name)) continue
  let start: { readonly cpu: NodeJS.CpuUsage; readonly wallMs: number } | undefined
  const beforeRun = (): void => {
    start ??= { cpu: process.cpuUsage(), wallMs: performance.now() }
  }
  const { runs, messages } = await checkCluster({ ...options, ...(values.smoke && { runs: 4 }), beforeRun, quiet: true })
  const { user, system } = process.cpuUsage(start?.cpu)
  const seconds = [(user + system) / 1e6, (performance.now() - (start?.wallMs ?? 0)) / 1000]
  rows.push([name, formatCount(runs), formatCount(messages / runs), ...seconds.map((time) => (runs / time).toFixed(1))])
}
printTable(['program', 'runs', 'messages/run', 'runs per CPU second', 'runs per second'], rows)
