/** Programs whose results must be the same on a real standby whose replay is paused, and on a simulated replica that lags. */
import { setTimeout as sleep } from 'node:timers/promises'
import pg from 'pg'
import postgres from 'postgres'

export const schema = `create table item (id serial primary key, n int not null); insert into item (n) values (0), (0);
  create unlogged table cache (n int); create view cached as table cache;
  create table event (n int) partition by list (n); create table event_1 partition of event for values in (1);
  create function enter(text) returns text language sql as $$ select set_config('app.tenant', $1, true) $$`

const read = 'select n from item order by id'
const bump = 'update item set n = n + 1'
const settle = (query) => query.catch(({ code, message }) => `${code} ${message}`)

/** Sends statements one after another, and returns their results, their notices, and the state of the transaction after each. */
async function sendAll(client, ...statements) {
  const results = []
  const note = ({ code }) => results.push(`notice ${code}`)
  client.on('notice', note)
  for (const statement of statements) {
    const ready = new Promise((resolve) => client.connection.once('readyForQuery', ({ status }) => resolve(status)))
    const result = await settle(client.query(statement).then((all) => [all].flat().map(({ command, rows }) => [command, rows])))
    results.push([statement.text ?? statement, result, await ready])
  }
  client.off('notice', note)
  return results
}

const onReplica =
  (...statements) =>
  ({ replica }) =>
    sendAll(replica, ...statements)

/** Returns a scenario in which the replica applies a commit between two parts of a session. */
const aroundCommit =
  (before, after) =>
  async ({ primary, replica, catchUp }) => {
    const results = await sendAll(replica, ...before)
    await primary.query(bump)
    await catchUp()
    return [results, await sendAll(replica, ...after)]
  }

const prepared = { name: 'read', text: 'select n from item where id = $1', values: [1] }

export const scenarios = {
  async 'reads before and after it catches up'({ primary, replica, catchUp }) {
    const readAll = () => sendAll(replica, read, prepared, `${read}; table event`, `begin; ${read}; commit`)
    await primary.query(`${bump}; insert into event values (1)`)
    const stale = await readAll()
    await catchUp()
    return [stale, await readAll()]
  },

  writes: onReplica(
    bump,
    { text: 'insert into item (n) values ($1)', values: [1] },
    'with gone as (delete from item returning n) table gone',
    'select from item for update',
    "select nextval('item_id_seq')",
    'create temporary table t ()',
    'truncate item',
    'select txid_current()',
    read,
  ),

  'commands that a read-only transaction allows': onReplica(
    'listen a',
    'notify a',
    "select pg_notify('a', 'b')",
    'unlisten *',
    'vacuum item',
    'analyze',
    'reindex table item',
    ...['begin', 'lock item in access share mode', 'lock item', 'rollback'],
    'select pg_current_wal_lsn()',
    'discard all',
    '',
  ),

  'modes of transactions': onReplica(
    'begin isolation level serializable',
    'begin read write',
    ...['start transaction isolation level read committed, read only, not deferrable', read, 'begin', 'commit'],
    ...['begin', 'set transaction isolation level read committed', read, 'select 1 / 0', read, 'commit'],
    ...['begin', 'set transaction read write', 'rollback', 'commit'],
    ...['set default_transaction_read_only = off', bump],
    ...["set default_transaction_isolation = 'serializable'", read, 'reset all', read],
  ),

  'unlogged tables': onReplica(
    'table cache',
    { text: 'select from cached where n = $1', values: [1] },
    'begin',
    'table cache',
    'rollback',
    read,
  ),

  settings: onReplica(
    ...["set app.tenant = 'a'", 'show app.tenant', "set app.tenant = 'b'; select 1 / 0", 'show app.tenant'],
    ...['show transaction_read_only', 'show default_transaction_read_only', 'reset all', 'select pg_is_in_recovery()'],
  ),

  'a transaction at READ COMMITTED': aroundCommit(
    ['begin', "select enter('a')", prepared, 'savepoint s', 'select 1 / 0', 'rollback to s', "set local app.user = 'b'"],
    [prepared, 'show app.tenant', 'show app.user', 'rollback to s', 'show app.user', 'commit', 'show app.tenant'],
  ),
  'a transaction at REPEATABLE READ': aroundCommit(['begin isolation level repeatable read', read], [read, 'commit', read]),
  'a transaction at REPEATABLE READ that has not read yet': aroundCommit(['begin isolation level repeatable read'], [read, 'commit']),
  'REPEATABLE READ as the default': aroundCommit(["set default_transaction_isolation = 'repeatable read'", 'begin', read], [read, 'end']),
  'a cursor': aroundCommit(['begin', `declare c cursor for ${read}`, 'fetch c'], ['fetch c', 'fetch c', 'commit']),

  async 'postgres.js'({ primary, urls }) {
    const hosts = Object.values(urls).map((url) => new URL(url))
    const connect = (target_session_attrs) =>
      postgres(`postgres://postgres@${hosts.map(({ host }) => host)}${hosts[0].pathname}`, { target_session_attrs, max: 1 })
    const pools = ['standby', 'read-only', 'primary', 'read-write'].map(connect)
    const [sql] = pools
    await primary.query(bump)
    const results = await Promise.all(pools.map((one) => one`select pg_is_in_recovery(), n from item where id = ${1}`))
    results.push(await Promise.all([1, 0, 2].map((id) => settle(sql`select n, 2 / ${id}::int half from item where id = 1`))))
    results.push(await sql.begin((tx) => [tx`select n from item where id = ${1}`, tx`select ${2}::int`]))
    for await (const rows of sql`select n from item where id > ${0}`.cursor(1)) results.push(rows)
    results.push(await settle(sql`delete from item where id = ${1}`))
    await Promise.all(pools.map((one) => one.end()))
    return results
  },

  async 'advisory locks and sessions'({ primary, replica, connect }) {
    const tryLocks = 'select pg_try_advisory_lock(1) a, pg_try_advisory_lock(1, 2) b'
    const count = "select count(*) from pg_stat_activity where datname = current_database() and backend_type = 'client backend'"
    const other = await connect('replica')
    const results = []
    for (const client of [primary, replica, other]) results.push(await sendAll(client, tryLocks, count))
    return results
  },

  async positions({ primary, replica, catchUp }) {
    const readLsn = async () => (await primary.query('select pg_current_wal_lsn() lsn')).rows[0].lsn
    await primary.query(`begin; ${bump}`)
    const inside = await readLsn()
    await primary.query('commit')
    const after = await readLsn()
    const compare = async () => [
      (await replica.query('select pg_last_wal_replay_lsn() >= $1 a, pg_last_wal_receive_lsn() >= pg_last_wal_replay_lsn() b', [after]))
        .rows,
      (await replica.query('select pg_last_xact_replay_timestamp() < now() a, (select count(*) from pg_stat_replication)')).rows,
    ]
    const lagging = [await compare(), (await primary.query('select state, replay_lsn < $1 behind from pg_stat_replication', [after])).rows]
    await catchUp()
    const own = await primary.query('select pg_wal_lsn_diff($1, $2) > 0 later, pg_last_wal_replay_lsn(), pg_is_in_recovery()', [
      after,
      inside,
    ])
    return [lagging, await compare(), own.rows]
  },

  async 'changes of the schema'({ primary, replica, catchUp }) {
    const results = []
    await primary.query(bump)
    for (const change of ['create index concurrently on item (n)', 'vacuum full item', 'truncate item', 'create table added (n int)']) {
      await primary.query(change)
      await catchUp()
      results.push(await sendAll(replica, read))
    }
    await primary.query('insert into added values (1)')
    results.push(await sendAll(replica, 'table added'))
    await catchUp()
    return [results, await sendAll(replica, 'table added')]
  },

  async 'a read that waits for a table to be filled again'({ primary, replica, catchUp }) {
    await primary.query('begin; truncate item; insert into item (n) values (7)')
    // The commit of another session makes the primary send its log, which includes the lock.
    await catchUp()
    const result = sendAll(replica, read)
    await sleep(100)
    await primary.query('commit')
    await catchUp()
    return result
  },
}

/**
 * Runs a scenario.
 * @param urls those of the `primary` and the `replica`
 * @param isPaused whether the replica is a real one
 */
export async function runScenario(title, urls, isPaused) {
  const clients = []
  const connect = async (name, database) => {
    clients.push(new pg.Client(database ? urls[name].replace(/\w+$/, database) : urls[name]))
    await clients.at(-1).connect()
    return clients.at(-1)
  }
  // The real ones use another database, so that they do not count as sessions.
  const helpers = isPaused ? [await connect('primary', 'postgres'), await connect('replica', 'postgres')] : []
  const catchUp = async () => {
    if (!isPaused) return sleep(120_000)
    await helpers[0].query("select pg_logical_emit_message(true, '', '')")
    const [{ lsn }] = (await helpers[0].query('select pg_current_wal_flush_lsn() lsn')).rows
    await helpers[1].query('select pg_wal_replay_resume()')
    while (!(await helpers[1].query('select pg_last_wal_replay_lsn() >= $1 done', [lsn])).rows[0].done) await sleep(5)
    await helpers[1].query('select pg_wal_replay_pause()')
  }
  try {
    await catchUp()
    return await scenarios[title]({ primary: await connect('primary'), replica: await connect('replica'), connect, catchUp, urls })
  } finally {
    await Promise.all(clients.map((client) => client.end()))
  }
}
