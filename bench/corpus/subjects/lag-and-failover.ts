/** Publicly reported bugs that need a database's replica to lag or to take over. The search of `checkCluster` finds them. */
import type { ClusterProgramOptions } from 'counterpoint/cluster'
import { growOnlySet, lease } from 'counterpoint/histories'
import type { ReplicaSubject } from '../protocol-cases.ts'
import { locateEntry, locateProgram, type Untyped } from '../releases.ts'

const replica = { replicaOf: 'db' }

/** Returns the options that check whether the program `app` reads the items that it has added. */
function describeSet(programs: ClusterProgramOptions['programs']): ClusterProgramOptions {
  return {
    programs,
    calls: { add: { nodes: 'app', run: (app, item) => app.add(item) }, read: { nodes: 'app', run: (app) => app.list() } },
    consistency: { spec: growOnlySet, levels: ['read-your-writes'] },
  }
}

/** Returns the options of a list of posts that reads the primary for the given time after each write. */
function describePosts(primaryMs: number): ClusterProgramOptions {
  const app = { entry: locateEntry('replicated-posts'), env: { PRIMARY_MS: primaryMs } }
  return describeSet({ app, db: { server: 'postgres', prepare: 'create table post (item int)' }, replica })
}

/** Logs a user in, and returns the user whom the next request sees. */
async function visit(_: unknown, user: number): Promise<{ user: string; seen: string }> {
  const login = await fetch(`http://web:3000/${user}`, { method: 'POST' })
  await login.text()
  if (!login.ok) throw new Error(login.statusText)
  const page = await fetch('http://web:3000/', { headers: { cookie: login.headers.get('set-cookie')?.split(';')[0] ?? '' } })
  const seen = await page.text()
  if (!page.ok) throw new Error(page.statusText)
  return { user: String(user), seen }
}

export const lagAndFailover: readonly ReplicaSubject[] = [
  // The program is our own. The project's fix delivers the stale row after three retries, so this one asks the primary instead.
  // https://github.com/triggerdotdev/trigger.dev/pull/3910
  {
    name: 'Trigger.dev: a notification arrives before its change reaches the replica',
    isSlow: true,
    fixRuns: 30,
    property: 'showsChange',
    symptom: /is violated/,
    create: (isFixed): ClusterProgramOptions => ({
      programs: {
        web: { entry: locateEntry('replicated-feed'), env: { READS_PRIMARY: isFixed } },
        db: { server: 'postgres', prepare: 'create table run (version int); insert into run values (0)' },
        replica,
        bus: { server: 'redis' },
      },
      calls: { change: (web) => web.change() },
      always: {
        showsChange: ({ web }: Untyped) =>
          web.every(({ deliveries }: Untyped) => deliveries.every((one: Untyped) => one.shown >= one.announced)),
      },
    }),
  },
  // https://github.com/upstash/redis-js/pull/1447
  {
    name: 'Upstash: a read sends an outdated sync token',
    package: 'upstash-redis',
    isSlow: true,
    fixRuns: 30,
    property: 'read-your-writes',
    symptom: /is violated/,
    create: (isFixed) =>
      describeSet({
        app: locateProgram('upstash-redis', isFixed, 'client'),
        gateway: { entry: locateEntry('upstash-redis-gateway') },
        db: { server: 'redis' },
        replica,
      }),
  },
  // Both sides run the same release. The advice in the report is to use three masters, whose failovers can lose a lock too.
  // So this fix waits for the replica instead.
  // https://github.com/mike-marcacci/node-redlock/issues/16
  {
    name: 'Redlock: a failover loses a lock',
    package: 'redlock',
    isSlow: true,
    fixRuns: 60,
    property: 'linearizable',
    symptom: /is violated/,
    create(isFixed): ClusterProgramOptions {
      const { entry, env } = locateProgram('redlock', isFixed, 'worker')
      return {
        programs: { worker: { entry, env: { ...env, AWAITS_REPLICA: isFixed }, count: 2 }, db: { server: 'redis' }, replica },
        calls: { acquire: { value: () => 30_000, run: (worker, ms) => worker.acquire(ms) }, release: (worker) => worker.release() },
        linearizable: lease,
        faults: ['failover'],
      }
    },
  },
  // Under both releases, Sequelize throws an uncaught error if a connection breaks while it is being set up.
  // https://github.com/mweibel/connect-session-sequelize/pull/157
  {
    name: 'connect-session-sequelize: a new session is read from the replica',
    package: 'connect-session-sequelize',
    isSlow: true,
    fixRuns: 30,
    property: 'staysLoggedIn',
    symptom: /is violated/,
    create: (isFixed): ClusterProgramOptions => ({
      programs: {
        web: locateProgram('connect-session-sequelize', isFixed, 'server'),
        client: {},
        db: {
          server: 'postgres',
          prepare:
            'create table "Sessions" (sid text primary key, expires timestamptz, data text, "createdAt" timestamptz, "updatedAt" timestamptz)',
        },
        replica,
      },
      calls: { visit: { nodes: 'client', run: visit } },
      accept: ['noFailure'],
      always: { staysLoggedIn: (_, history) => history.every(({ type, value }: Untyped) => type !== 'ok' || value.seen === value.user) },
    }),
  },
  // The program is our own. The project's fix has the fault of the next subject, so this one always reads the primary.
  // https://github.com/payloadcms/payload/pull/16083
  {
    name: 'Payload: a read after a write goes to the replica',
    isSlow: true,
    fixRuns: 30,
    property: 'read-your-writes',
    symptom: /is violated/,
    create: (isFixed) => describePosts(isFixed ? Number.POSITIVE_INFINITY : 0),
  },
  {
    name: 'Payload: the replica lags for longer than reads go to the primary',
    isSlow: true,
    fixRuns: 30,
    property: 'read-your-writes',
    symptom: /is violated/,
    create: (isFixed) => describePosts(isFixed ? Number.POSITIVE_INFINITY : 2000),
  },
  // The program is our own, and runs on PostgreSQL. The report is about MySQL.
  // https://github.com/mikro-orm/mikro-orm/issues/4868
  {
    name: 'MikroORM: an upsert loads its row from the replica',
    isSlow: true,
    fixRuns: 30,
    property: 'toleratesLag',
    symptom: /register/,
    create: (isFixed): ClusterProgramOptions => ({
      programs: {
        api: { entry: locateEntry('replicated-users'), env: { READS_PRIMARY: isFixed } },
        db: { server: 'postgres', prepare: 'create table account (id serial primary key, email text unique)' },
        replica,
      },
      calls: { register: (api, unique) => api.register(`user-${unique}@example.com`) },
    }),
  },
]
