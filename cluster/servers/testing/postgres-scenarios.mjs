/** Programs whose results must be the same on a real server and through the relay. Their waits are long enough for a loaded machine. */
import { once } from 'node:events'
import { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import { eq } from 'drizzle-orm'
import { drizzle } from 'drizzle-orm/node-postgres'
import { integer, pgTable } from 'drizzle-orm/pg-core'
import pg from 'pg'
import postgres from 'postgres'

export const schema = 'create table item (id int primary key, n int not null); insert into item values (1, 0), (2, 0), (3, 0)'

const settle = (query) =>
  query.then(
    (result) => result.rows ?? result,
    (error) => error.code,
  )
const readAll = (client) => settle(client.query('select * from item order by id'))

/** Sends a statement, and resolves once it waits for a lock. */
async function block(watcher, client, ...query) {
  const result = settle(client.query(...query))
  while ((await watcher.query('select from pg_locks where not granted and pid = $1', [client.processID])).rowCount === 0) {
    // A statement that the relay has parked has no lock to show.
    if (process.env.HOSTNAME === 'app') return sleep(50).then(() => ({ result }))
    await sleep(5)
  }
  return { result }
}

const withClients = (use, config) => async (connectionString) => {
  const clients = Array.from({ length: use.length }, () => new pg.Client({ connectionString, ...config }).on('error', () => {}))
  for (const client of clients) await client.connect()
  return use(...clients).finally(() => Promise.all(clients.map((client) => client.end())))
}

const withSql = (use, options) => async (url) => {
  const sql = postgres(url, { onnotice: () => {}, ...options })
  return use(sql).finally(() => sql.end())
}

async function usePostgresJs(sql) {
  const results = [await Promise.all([1, 2, 3].map((id) => sql`update item set n = ${10 * id} where id = ${id} returning n`))]
  results.push(await settle(sql`select ${1}::int / 0`), await settle(sql`select from missing where id = ${1}`))
  await sql.begin(async (tx) => {
    await tx`update item set n = n + ${1}`
    await tx.savepoint((inner) => inner`insert into item values (${1}, 0)`).catch((error) => results.push(error.code))
  })
  for await (const rows of sql`select * from item where id > ${0} order by id`.cursor(2)) results.push(rows)
  return results
}

export const scenarios = {
  'types, parameters, named statements and errors': withClients(async (a) => [
    await settle(
      a.query('select $1::text t, $2::bytea b, $3::jsonb j, \'current_date\' "current_time"', ['é\'"', Buffer.of(0, 255), { a: [1] }]),
    ),
    await settle(a.query({ name: 'q', text: 'select n from item where id = $1', values: [1] })),
    await settle(a.query({ name: 'q', text: 'select n from item where id = $1', values: [9] })),
    await settle(a.query('select 1 / $1', [0])),
    (await a.query('select 1; select 2')).length,
    (await a.query('select current_date, current_timestamp(0), localtime, now()')).fields.map(({ name, dataTypeID }) => [name, dataTypeID]),
    (await a.query("select repeat('x', 300000) || $1 x", ['y'.repeat(300_000)])).rows[0].x.length,
    await settle(a.query('')),
  ]),

  'a commit that fails, and a query that is a whole transaction': withClients(async (a) => [
    await settle(a.query('alter table item add unique (n, id), add column m int unique deferrable initially deferred')),
    await settle(a.query('update item set m = $1', [1])),
    await settle(a.query('begin; update item set m = 1; commit')),
    (await a.query('begin; update item set m = id; commit;')).map(({ command }) => command),
    await settle(a.query('begin; select 1 / 0; commit')),
    await readAll(a),
    await settle(a.query('rollback')),
    await readAll(a),
  ]),

  'the settings of a login': withClients(
    async (a) => {
      const read = () => settle(a.query("select current_setting('application_name') a, current_setting('search_path') b"))
      const results = [await read()]
      for (const sql of ['discard all', 'set search_path = public; reset all', "set application_name = 'b'; reset search_path"])
        results.push(await a.query(sql).then(read))
      return results
    },
    { application_name: "it's me", options: '-c search_path=other,public' },
  ),

  'failed transactions and savepoints': withClients(async (a) => {
    const results = []
    const statements =
      'begin,set transaction isolation level serializable,update item set n = 1,savepoint s,select 1 / 0,select 1,rollback to s,commit'
    for (const sql of statements.split(',')) results.push(await settle(a.query(sql)))
    return [results, await readAll(a)]
  }),

  'a waiter that rechecks its row with an old snapshot': withClients(async (a, b) => {
    const claim = 'update item set n = n + 1 where id = (select min(id) from item where n = 0) returning *'
    await a.query(`begin; ${claim}`)
    const { result } = await block(a, b, claim)
    await a.query('commit')
    return result
  }),

  'several waiters, in and outside transactions': withClients(async (a, b, c, d) => {
    await a.query('begin; update item set n = 1 where id = 1')
    await c.query('begin; update item set n = 7 where id = 2')
    const waiters = []
    for (const client of [b, c, d])
      waiters.push(await block(a, client, { name: 'add', text: 'update item set n = n + $1 where id = 1', values: [10] }))
    await a.query('commit')
    await waiters[1].result.then(() => c.query('commit'))
    return [await Promise.all(waiters.map(({ result }) => result)), await readAll(a)]
  }),

  'two waiters, of which a commit wakes only the second': withClients(async (a, b, c) => {
    await a.query('select pg_advisory_lock(1)')
    const follower = await block(a, b, 'select pg_advisory_lock(1)')
    await a.query('begin; update item set n = 1 where id = 1')
    const { result } = await block(a, c, 'update item set n = n + 1 where id = 1 returning n')
    await a.query('commit')
    return [await result, await a.end(), await follower.result]
  }),

  'two waiters, of which the first then waits for the second': withClients(async (a, b, c) => {
    await a.query('begin; update item set n = 1 where id < 3')
    await c.query('begin; update item set n = 1 where id = 3')
    const first = await block(a, b, 'select n from item where id <> 2 order by id for update')
    const second = await block(a, c, 'update item set n = 2 where id = 2')
    await a.query('commit')
    await second.result.then(() => c.query('commit'))
    return first.result
  }),

  'a failed statement, which releases the locks of its transaction at once': withClients(async (a, b) => {
    await a.query('begin; update item set n = 1 where id = 1')
    const { result } = await block(a, b, 'update item set n = n + 2 where id = 1 returning n')
    return [await settle(a.query('select 1 / 0')), await result, await settle(a.query('select 1')), await settle(a.query('rollback'))]
  }),

  'a notification of a transaction that commits after a younger one': withClients(async (a, b, c, listener) => {
    await listener.query('listen jobs')
    const heard = once(listener, 'notification')
    await a.query('begin; update item set n = 1 where id = 1')
    await block(a, b, "update item set n = 2 where id = 1 returning pg_notify('jobs', 'late')")
    await c.query('update item set n = 3 where id = 3')
    await a.query('commit')
    await readAll(c)
    return (await heard)[0].payload
  }),

  'a commit that sleeps': withClients(async (a) => {
    await a.query(`create function nap() returns trigger language plpgsql as 'begin perform pg_sleep(0.01); return null; end';
      create constraint trigger nap after update on item initially deferred for each row execute function nap()`)
    return settle(a.query('update item set n = 1 returning id'))
  }),

  'a serialization failure, NOWAIT and SKIP LOCKED': withClients(async (a, b) => {
    await a.query('begin; update item set n = 1 where id = 1')
    const results = [
      await settle(b.query('select from item for update nowait')),
      await settle(b.query('select id from item for update skip locked')),
    ]
    await b.query('begin isolation level repeatable read')
    const { result } = await block(a, b, 'update item set n = 2 where id = 1')
    await a.query('commit')
    return [...results, await result]
  }),

  'a deadlock': withClients(async (a, b, watcher) => {
    await a.query('begin; update item set n = 1 where id = 1')
    await b.query('begin; update item set n = 2 where id = 2')
    const { result } = await block(watcher, a, 'update item set n = 1 where id = 2')
    await sleep(2000)
    const victim = await settle(b.query('update item set n = 2 where id = 1'))
    await b.query('rollback')
    return [victim, await result]
  }),

  'advisory locks, which a disconnection releases': withClients(async (a, b, c) => {
    await a.query('select pg_advisory_lock(1)')
    const [first, second] = [await block(a, b, 'select pg_advisory_lock(1)'), await block(a, c, 'select pg_advisory_lock(1)')]
    await a.end()
    await first.result
    await b.query('select pg_advisory_unlock(1)')
    return [await second.result, await settle(b.query('select pg_try_advisory_lock(1)'))]
  }),

  'a waiter that has already taken an advisory lock': withClients(async (a, b, c) => {
    await a.query('select pg_advisory_lock(1), pg_advisory_lock(3)')
    await block(a, b, 'select pg_advisory_lock(1)')
    const { result } = await block(a, c, 'select pg_advisory_lock(2), pg_advisory_lock(3)')
    await a.query('select pg_advisory_unlock_all()')
    await result.then(() => c.query('select pg_advisory_unlock(2)'))
    return settle(a.query('select pg_try_advisory_lock(2)'))
  }),

  'terminated sessions': withClients(async (a, b, c) => {
    const ended = [a, b].map((client) => once(client, 'error').then(([error]) => error.code))
    await a.query('begin; update item set n = 1')
    const { result } = await block(c, b, 'update item set n = n + 2 returning n')
    await c.query('select pg_terminate_backend($1)', [a.processID])
    const results = [await result, await ended[0]]
    await c.query(
      "select pg_terminate_backend(pid) from pg_stat_activity where datname = current_database() and pid <> pg_backend_pid() and backend_type = 'client backend'",
    )
    return [...results, await ended[1], await settle(c.query('select pg_sleep(0.01)'))]
  }),

  timeouts: withClients(async (a, b, c) => {
    await a.query('begin; lock item')
    const results = [await settle(b.query("begin; set local lock_timeout = '50ms'; table item")), await settle(b.query('rollback'))]
    await c.query("select set_config('statement_timeout', $1, false)", ['100'])
    results.push(await settle(c.query('table item')), await settle(c.query('select pg_sleep(100)')))
    const ended = once(a, 'error')
    await a.query('set idle_in_transaction_session_timeout to 100')
    return [...results, await readAll(b), (await ended)[0].code]
  }),

  'LISTEN, which hears only commits': withClients(async (a, b) => {
    const heard = []
    a.on('notification', ({ payload }) => heard.push(payload))
    await a.query('listen jobs')
    for (const sql of ["begin; notify jobs, 'lost'; rollback", "select pg_notify('jobs', 'one')", 'begin', "notify jobs, 'two'", 'commit'])
      await b.query(sql)
    while (heard.length < 2) await sleep(5)
    return heard
  }),

  'postgres.js: pipelines, savepoints and cursors': withSql(usePostgresJs, { max: 1 }),
  'postgres.js without prepared statements': withSql(usePostgresJs, { prepare: false }),

  'postgres.js: COPY, LISTEN and cancellation': withSql(async (sql) => {
    const heard = []
    await sql.listen('jobs', (payload) => heard.push(payload))
    await pipeline(Readable.from(['4\t4\n', '5\t5\n']), await sql`copy item from stdin`.writable())
    const copied = String(Buffer.concat(await (await sql`copy item to stdout`.readable()).toArray()))
    await sql.notify('jobs', 'copied')
    const slow = sql`select pg_sleep(100)`.execute()
    await sleep(1000)
    slow.cancel()
    return [copied, await settle(slow), heard]
  }),

  Drizzle: withClients(async (client) => {
    const item = pgTable('item', { id: integer().primaryKey(), n: integer() })
    return drizzle(client).transaction(async (tx) => {
      await tx.update(item).set({ n: 5 }).where(eq(item.id, 2))
      return tx.select().from(item).orderBy(item.id).for('update')
    })
  }),
}
