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

/** The roles of the server, which the scenarios share. */
export const roles = `create role tenant login; create role locked nologin; create role hasty login; create role deputy login in role locked;
  alter role hasty set lock_timeout = '200ms'; alter role hasty set search_path = other, public; alter role deputy set role = locked`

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

/** Gives a scenario a superuser's client, and a function that connects with another user or database. */
const withLogins = (use) => async (url) => {
  const clients = []
  const connect = async (username, database) => {
    const changed = Object.assign(new URL(url), username && { username }, database && { pathname: `${new URL(url).pathname}_${database}` })
    clients.push(new pg.Client(changed.href).on('error', () => {}))
    return clients
      .at(-1)
      .connect()
      .then(() => clients.at(-1))
  }
  return use(await connect(), connect).finally(() => Promise.all(clients.map((client) => client.end())))
}

/** Sends statements one after another, and returns their results with the notices that they cause. */
async function sendAll(client, ...statements) {
  const results = []
  client.on('notice', ({ code }) => results.push(`notice ${code}`))
  for (const statement of statements)
    results.push(await settle(client.query(statement).then((result) => [result].flat().map(({ command, rows }) => [command, rows]))))
  return results
}
const inTurn = (...statements) => withClients((client) => sendAll(client, ...statements))

/** Returns a scenario in which a statement meets a lock that is held until it has ended. */
const againstLock = (definitions, ...statements) =>
  withClients(async (a, b) => {
    await a.query(definitions)
    await a.query('begin; update item set n = 1 where id = 1')
    return [await sendAll(b, ...statements), await readAll(b)]
  })
const defineAttempt = (clause, body, handlers) =>
  `create function attempt() returns text language plpgsql ${clause} as $$ begin ${body}; update item set n = 2 where id = 1; return 'done'; exception ${handlers}; end $$`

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

/** Returns a scenario in which one commit wakes several statements. Each gets the ID of a row of its own. */
const wokenTogether = (count, createQuery, setUp = '') =>
  withClients(async (a, b, c, d) => {
    const clients = [b, c, d].slice(0, count)
    await a.query(`create function renumber(int) returns int language plpgsql as $$ declare result int; begin
      insert into item values (10 + $1, 0); ${renumber('$1')} into result; return result; end $$`)
    for (const client of clients) await client.query(setUp)
    await a.query('begin; update item set n = 1')
    const waiters = []
    for (const [i, client] of clients.entries()) waiters.push(await block(a, client, ...createQuery(i + 1)))
    await a.query('select; commit')
    return [await Promise.all(waiters.map(({ result }) => result)), await Promise.all(clients.map((client) => sendAll(client, 'select 1')))]
  })
const renumber = (id) => `update item set n = (select max(n) + 10 from item) where id = ${id} returning n`
const lockRow = (id) => `select n, (select max(n) from item) from item where id = ${id} for update`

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

  'a role with row security': withLogins(async (owner, connect) => {
    await owner.query(`grant select, update on item to tenant; alter table item enable row level security;
      create policy own on item using (id = current_setting('app.id', true)::int)`)
    const statements = [
      'table item',
      'set app.id = 2',
      'update item set n = 1 returning id',
      'delete from item',
      'select current_user, session_user',
    ]
    return sendAll(await connect('tenant'), ...statements)
  }),

  'a role that resets its session': withLogins(async (_, connect) => {
    const resets = ['reset role', 'reset all', 'discard all', 'reset session authorization', 'set role locked']
    return sendAll(await connect('tenant'), ...resets.flatMap((sql) => [sql, 'table item']), 'show is_superuser')
  }),

  'a role that cannot log in': withLogins((_, connect) => connect('locked').catch(({ code }) => code)),

  'a role that acts as another': withLogins(async (_, connect) => sendAll(await connect('deputy'), 'select current_user, session_user')),

  'the settings of a role': withLogins(async (owner, connect) => {
    await owner.query('grant all on item to hasty')
    await owner.query('begin; lock item')
    const read = "select current_setting('lock_timeout') a, current_setting('search_path') b"
    return sendAll(await connect('hasty'), read, 'table item', 'set lock_timeout = 0', 'reset lock_timeout', read, 'table item')
  }),

  'a role that looks at other sessions': withLogins(async (owner, connect) => {
    const [one, other] = [await connect('tenant'), await connect('tenant')]
    await other.query('select 7')
    const read = (pid) => `select usename, state, query from pg_stat_activity where pid = ${pid}`
    const signals = [owner, other].map(({ processID }) => `select pg_cancel_backend(${processID})`)
    return sendAll(one, read(owner.processID), read(other.processID), ...signals)
  }),

  'two databases': withLogins(async (first, connect) => {
    const second = await connect(undefined, 'other')
    const heard = []
    await second.on('notification', ({ payload }) => heard.push(payload)).query('listen jobs')
    await first.query("select pg_advisory_lock(1); update item set n = 1; notify jobs, 'first'")
    await second.query("notify jobs, 'second'")
    return [await sendAll(second, 'select pg_try_advisory_lock(1)', 'table item'), heard]
  }),

  'a closed session, whose process ID does not return': withLogins(async (watcher, connect) => {
    const first = await connect()
    const [{ pid }] = (await first.query('select pg_backend_pid() pid')).rows
    const count = async () => (await watcher.query('select from pg_stat_activity where pid = $1', [pid])).rowCount
    const before = await count()
    await first.end()
    const second = await connect()
    await second.query('select')
    for (let i = 0; i < 1000 && (await count()) > 0; i++) await sleep(10)
    return [pid === first.processID, pid === second.processID, before, await count()]
  }),

  'the state, statement and times of a session': withClients(async (a, b) => {
    await a.query('begin')
    await sleep(20)
    await a.query("select 'latest'")
    const times = "backend_start < xact_start and xact_start < query_start and query_start between now() - interval '1 min' and now()"
    return settle(b.query(`select state, query, ${times} is_ordered from pg_stat_activity where pid = $1`, [a.processID]))
  }),

  'the locks and blockers of a session': withClients(async (a, b) => {
    await a.query('select pg_advisory_lock(5)')
    const { result } = await block(a, b, 'select pg_advisory_lock(5)')
    const own = "locktype = 'advisory' and database = (select oid from pg_database where datname = current_database())"
    const query = `select objid, granted, pid = $1 is_first, pg_blocking_pids(pid) = array[$1::int] is_blocked from pg_locks where ${own} order by granted`
    const locks = await settle(a.query(query, [a.processID]))
    await a.query('select pg_cancel_backend($1)', [b.processID])
    return [locks, await result]
  }),

  'a session that signals itself': inTurn(
    'select pg_cancel_backend(pg_backend_pid()), pg_sleep(5)',
    'select pg_terminate_backend(pg_backend_pid()), pg_sleep(5)',
  ),

  'the sender of a notification': withClients(async (a, b) => {
    await a.query('listen jobs')
    const [[{ processId }]] = await Promise.all([once(a, 'notification'), b.query('notify jobs')])
    return processId === b.processID
  }),

  'a procedure that commits and rolls back': inTurn(
    `create sequence ids start 10; create procedure add(inout last int) language plpgsql as $$ begin
      insert into item values (nextval('ids'), 0); commit; insert into item values (nextval('ids'), 0); rollback;
      insert into item values (nextval('ids'), 0) returning id into last; end $$`,
    'call add(null)',
    { text: 'call add($1)', values: [null] },
    'begin',
    'call add(null)',
    'rollback',
    'select id from item order by id',
  ),

  'a procedure that sleeps between its transactions': inTurn(
    `create table t (at timestamptz default now()); create procedure beat() language plpgsql as $$ begin
      for i in 1..20 loop insert into t values (default), (default); perform pg_sleep(0.01); commit; end loop; end $$`,
    'call beat()',
    "select count(distinct at), max(at) - min(at) >= '190 ms' is_spread, min(at) > pg_postmaster_start_time() is_recent from t",
  ),

  'the lists of tables, views and sequences': inTurn(
    "select table_name from information_schema.tables where table_schema not in ('pg_catalog', 'information_schema')",
    "select tablename from pg_tables where schemaname not in ('pg_catalog', 'information_schema')",
    'select sequencename from pg_sequences',
  ),

  'the context of a lock timeout': withClients(async (a, b) => {
    await a.query('begin; update item set n = 1')
    return b.query('set lock_timeout = 50; delete from item').catch(({ code, message, where }) => [code, message, where])
  }),

  'statements that no transaction allows': inTurn(
    'vacuum item',
    'create index concurrently on item (n)',
    'discard all',
    'select 1; vacuum',
  ),

  'statements that need a transaction': inTurn(
    'lock item',
    'savepoint s',
    "set local work_mem = '1MB'",
    'declare c cursor for select',
    'commit',
  ),

  'a query that commits in its midst': inTurn(
    'update item set n = 1; commit; update item set n = 2; select 1 / 0',
    'select distinct n from item',
  ),

  'queries with semicolons, comments and parameters in odd places': inTurn(
    "update item set n = length(';') -- ;",
    '/* ; */ update item set n = length($x$;$x$);;',
    'select $1',
    'prepare p as update item set n = $1',
    'execute p(5)',
    'create rule r as on delete to item do (notify a; notify b)',
    '-- nothing',
    'select distinct n from item',
  ),

  'a cursor that outlives its transaction': inTurn(
    'declare c cursor with hold for select id from item order by id',
    'fetch 2 c',
    'fetch 2 c',
  ),

  'temporary tables and the last value of a sequence': inTurn(
    'create temp table t (id serial) on commit delete rows',
    'insert into t default values returning id',
    'update item set n = 1',
    'select count(*), lastval() from t',
  ),

  'the triggers of a table, and its truncation': inTurn(
    "select count(*) from information_schema.triggers where event_object_table = 'item'",
    'truncate item',
    'table item',
  ),

  'the keywords of the clock as data': inTurn(
    "select $$current_date$$ a, 'current_date' b, e'\\'current_date' c, $q$ set lock_timeout = 1 $q$ d",
    "create function f() returns text language sql as 'select ''current_date'''",
    'select f()',
  ),

  'procedures that have committed and then wait for one row': withClients(async (a, b, c) => {
    await a.query(`create procedure add(id int) language plpgsql as $$ begin insert into item values (id, 0); commit;
      update item set n = n + 1 where item.id = 1; end $$`)
    await a.query('begin; select from item where id = 1 for update')
    const waiters = [await block(a, b, 'call add(4)'), await block(a, c, 'call add(5)')]
    await a.query('commit')
    return [await Promise.all(waiters.map(({ result }) => result.then(({ length }) => length))), await readAll(a)]
  }),

  'waiters that have drawn from a sequence': withClients(async (a, b, c) => {
    await a.query('create table t (id serial, name text unique)')
    await a.query("begin; insert into t (name) values ('a')")
    const add = "insert into t (name) values ('a') on conflict do nothing"
    const waiters = [await block(a, b, add), await block(a, c, add)]
    await a.query('commit')
    await Promise.all(waiters.map(({ result }) => result))
    return settle(a.query("select nextval('t_id_seq')"))
  }),

  'a concurrent index that waits beside another statement': withClients(async (a, b, c) => {
    await a.query('begin; update item set n = 1 where id = 1')
    const waiters = [await block(a, b, 'select from item for update'), await block(a, c, 'create index concurrently by_n on item (n)')]
    await a.query('commit')
    return Promise.all(waiters.map(({ result }) => result))
  }),

  'a function with a lock timeout and a handler': againstLock(
    defineAttempt("set lock_timeout = '100ms'", 'null', 'when lock_not_available then return sqlstate || sqlerrm'),
    'select attempt()',
  ),

  'a function that sets a lock timeout, and catches anything': againstLock(
    defineAttempt(
      '',
      "perform set_config('lock_timeout', '100', true)",
      "when others then update item set n = 9 where id = 2; return 'caught'",
    ),
    'select attempt()',
  ),

  'a handler that raises another error': againstLock(
    defineAttempt('', "set local lock_timeout = '100ms'", "when lock_not_available then raise using errcode = 'P0099'"),
    'select attempt()',
  ),

  'a handler that cannot catch a statement timeout': againstLock(
    defineAttempt('', 'null', "when others then return 'caught'"),
    "set statement_timeout = '1s'",
    'select attempt()',
  ),

  'a block that tries again after each lock timeout': againstLock(
    'select',
    'set lock_timeout = 50',
    `do $$ begin for i in 1..3 loop begin update item set n = case when i > 0 then 2 end where id = 1;
      exception when lock_not_available then update item set n = n + 1 where id = 3; end; end loop; end $$`,
  ),

  'a timeout that is set, used and reset in one query': againstLock(
    'select',
    'set lock_timeout = 100; delete from item; reset lock_timeout',
  ),

  'a timeout whose name is a parameter': againstLock(
    'select',
    { text: 'select set_config($1, $2, false)', values: ['lock_timeout', '100'] },
    'delete from item',
  ),

  'a timeout that is rolled back': withClients(async (a, b) => {
    await a.query('begin; lock item')
    for (const sql of ['begin', 'set lock_timeout = 10', 'rollback']) await b.query(sql)
    const { result } = await block(a, b, 'table item')
    await sleep(200)
    await a.query('commit')
    return result
  }),

  'the values of timeouts': withClients(
    async (a) => {
      const read = async () => (await a.query('show statement_timeout')).rows
      const results = [await read(), await settle(a.query("select set_config('statement_timeout', 'soon', false)"))]
      for (const sql of ['set statement_timeout = 60000', 'begin', "set local statement_timeout to '2 h'", 'commit', 'reset all'])
        results.push(await a.query(sql).then(read))
      return results
    },
    { statement_timeout: 90_000 },
  ),

  'a handler that catches a deadlock': withClients(async (a, b, watcher) => {
    await a.query(defineAttempt('', 'null', 'when deadlock_detected then return sqlstate'))
    await a.query('begin; update item set n = 1 where id = 1')
    await b.query('begin; update item set n = 2 where id = 2')
    const { result } = await block(watcher, a, 'update item set n = 1 where id = 2')
    await sleep(2000)
    return [await sendAll(b, 'select attempt()', 'commit'), await result]
  }),

  Drizzle: withClients(async (client) => {
    const item = pgTable('item', { id: integer().primaryKey(), n: integer() })
    return drizzle(client).transaction(async (tx) => {
      await tx.update(item).set({ n: 5 }).where(eq(item.id, 2))
      return tx.select().from(item).orderBy(item.id).for('update')
    })
  }),

  'two waiters that keep their old snapshots': wokenTogether(2, (id) => [renumber(id)]),
  'three waiters that keep their old snapshots': wokenTogether(3, (id) => [renumber('$1'), [id]]),
  'waiters that keep their old snapshots in a function': wokenTogether(2, (id) => [`select renumber(${id})`]),
  'waiters that keep their old snapshots in SELECT FOR UPDATE': wokenTogether(3, (id) => (id < 3 ? [lockRow(id)] : [lockRow('$1'), [id]])),
  'waiters that keep their old snapshots in transactions': wokenTogether(3, (id) => [[renumber, lockRow, renumber][id - 1](id)], 'begin'),

  'a waiter whose snapshot precedes a commit that does not wake it': withClients(async (a, b, c, d) => {
    await a.query('begin; update item set n = 1 where id < 3')
    const waiters = [await block(a, b, renumber(1)), await block(a, c, renumber(2))]
    await d.query('update item set n = 100 where id = 3')
    await a.query('select')
    await a.query('commit')
    return Promise.all(waiters.map(({ result }) => result))
  }),

  'a waiter that another session terminates': withClients(async (a, b, c) => {
    await a.query('begin; update item set n = 1')
    const waiters = [await block(a, b, 'update item set n = n + 10'), await block(a, c, 'update item set n = n + 100')]
    await a.query('select pg_terminate_backend($1)', [b.processID])
    const ended = await waiters[0].result
    await a.query('commit')
    return [ended, await waiters[1].result, await readAll(a)]
  }),
}
