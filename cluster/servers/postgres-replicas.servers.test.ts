import { expect, it } from 'vitest'
import { checkCluster } from '../../api/cluster.ts'
import type { Untyped } from '../disk.ts'
import type { PlannedFault } from '../engine/plan.ts'
import { createProject } from '../testing/project.ts'
import { describeVersions, evaluate, longLag, poolHeader } from './testing/postgres-servers.ts'

const prepare = 'create table note (id serial primary key, body text)'
const replicaHeader = `const replicaPool = new pg.Pool({ connectionString: 'postgres://app@replica/app' }).on('error', () => {}).on('connect', (client) => client.on('error', () => {}))
  const ask = async (sql) => (await replicaPool.query(sql)).rows
  const list = async (run, table = 'note') => (await run('select body from ' + table)).map(({ body }) => body).join('')
  const add = (body) => \`insert into note (body) values ('\${body}')\``
const createFault = (kind: PlannedFault['kind'], atMs: number): PlannedFault => ({ ...longLag, kind, atMs, durationMs: 100, offset: 1 })

describeVersions((locate) => {
  const run = (body: string, faults: PlannedFault[], more = '', seed = 1) =>
    evaluate(`${replicaHeader}\n${body}`, { server: locate(), prepare: `${prepare}; ${more}` }, { faults, seed, replica: {} })

  it.each([1, 6])('holds the reply to a commit with remote_apply until the replica has it, with the seed %d', async (seed) => {
    const body = `const results = []
      const write = async (statements, config) => {
        const client = new pg.Client({ host: 'db', user: 'app', database: 'app', ...config })
        await client.connect()
        for (const statement of statements) await client.query(statement)
        results.push(await list(ask))
      }
      await write([add('a')])
      await write(['set synchronous_commit = remote_apply', add('b')])
      await write(['begin', add('c'), 'set local synchronous_commit = remote_apply', 'commit', add('d')])
      await write([add('e')], { options: '-c synchronous_commit=remote_apply' })
      await write([add('f')], { user: 'careful' })
      await write([add('g'), 'set synchronous_commit = remote_apply', 'delete from note where false', 'begin', add('h'), 'rollback'])
      // Whoever has seen such a commit on the primary finds it on the replica.
      void query('set local synchronous_commit = remote_apply;' + add('i'))
      await sleep(1000)
      return [...results, await list(query), await list(ask)]`
    const role =
      'create role careful login; alter role careful set synchronous_commit = remote_apply; grant all on note, note_id_seq to careful'
    expect(await run(body, [longLag], role, seed)).toEqual(['', 'ab', 'abc', 'abcde', 'abcdef', 'abcdef', 'abcdefgi', 'abcdefgi'])
  })

  it("gives the primary the replica's rows in a failover, without triggers, and leaves the replica's transactions alone", async () => {
    const more = `create table audit (body text, note int references note, twice text generated always as (body || body) stored);
      create function log() returns trigger language plpgsql as $$ begin insert into audit values (new.body, new.id); return new; end $$;
      create trigger log after insert on note for each row execute function log(); alter table note enable always trigger log`
    const body = `await query(add('a')); await query(add('b')); await sleep(70_000)
      await query("update note set body = 'c' where id = 1"); await query(add('d')); await sleep(40_000)
      const kept = [await list(query), await list(query, 'audit'), await list(ask)]
      await query(add('e')); await sleep(70_000)
      return [...kept, await list(ask)]`
    expect(await run(body, [longLag, createFault('failover', 100_000)], more)).toEqual(['ab', 'ab', 'ab', 'abe'])
  })

  it('keeps a commit with remote_write in a failover', async () => {
    const body = `await query(add('a')); await query('set local synchronous_commit = remote_write;' + add('b')); await query(add('c'))
      const before = await list(ask); await sleep(20_000)
      return [before, await list(query), await list(ask)]`
    expect(await run(body, [longLag, createFault('failover', 10_000)])).toEqual(['', 'ab', 'ab'])
  })

  it('keeps in a failover what the replica says that it has received', async () => {
    const body = `await query(add('a')); while ((await ask('select where pg_last_wal_receive_lsn() = pg_last_wal_replay_lsn()')).length > 0); await query(add('b')); await sleep(20_000)
      return list(query)`
    expect(await run(body, [longLag, createFault('failover', 10_000)])).toBe('a')
  })

  it.each([
    ['the IDs of lost rows', "await query(add('c')); await query(add('d'))", 3],
    ['no ID that another row has had', "await query(add('c')); await query(\"select nextval('note_id_seq')\")", 5],
  ])('repeats %s after a failover', async (_, lost, id) => {
    const body = `await query(add('a')); await query(add('b')); await query('delete from note'); await sleep(70_000)
      ${lost}; await sleep(40_000)
      return query(add('e') + ' returning id')`
    expect(await run(body, [longLag, createFault('failover', 100_000)])).toEqual([{ id }])
  })

  it('loses the latest asynchronous commits in a crash with loseUnsyncedWrites, and unlogged rows in any', async () => {
    const body = `${replicaHeader}
      const client = await pool.connect()
      await client.query('set synchronous_commit = off'); await client.query(add('a')); await sleep(1700); await client.query(add('b')); await sleep(5000)
      return [await list(query), await list(query, 'cache')]`
    const db = { server: locate(), prepare: `${prepare}; create unlogged table cache as select 'x' body` }
    const faults = [createFault('crash', 2000)]
    expect(await evaluate(body, db, { faults, loseUnsyncedWrites: true })).toEqual(['a', ''])
    expect(await evaluate(body, db, { faults })).toEqual(['ab', ''])
  })

  it('reads old positions after many commits, with few connections', async () => {
    const body = `const counts = []
      for (let i = 1; i <= 450; i++) {
        await query(add('a'))
        if (i % 90 === 0) counts.push(i - (await list(ask)).length)
      }
      return [counts.every((count) => count > 0 && count < 80 && Math.abs(count - counts[0]) < 10), (await query("select count(*)::int from counterpoint.backends where datname = current_database() and state ~ 'in transaction'"))[0].count]`
    expect(await run(body, [{ ...longLag, amountMs: 1000 }])).toEqual([true, 2])
  })

  it('shows the same positions in each execution, also without a replica', async () => {
    const body = `await query(add('a')); await sleep(70_000); await query(add('b'))
      return query('select pg_current_wal_lsn(), (select json_agg(s) from pg_stat_replication s) replicas')`
    const [first, again] = [await run(body, [longLag]), await run(body, [longLag])]
    expect(again).toEqual(first)
    expect(first).toMatchObject([{ replicas: [{ application_name: 'replica', state: 'streaming', replay_lsn: '0/1000100' }] }])
    expect(first[0].replicas[0].replay_lag).toMatch(/^00:01:00/)
    const runAlone = () => evaluate(`${replicaHeader}\n${body}`, { server: locate(), prepare })
    expect(await runAlone()).toEqual(await runAlone())
  })

  it('lets stored code wait for a position', async () => {
    const more = `create function await(pg_lsn) returns void language plpgsql as $$ begin while pg_last_wal_replay_lsn() < $1 loop perform pg_sleep(7); end loop; end $$`
    const body = `await query(add('a'))
      const [{ lsn }] = await query('select pg_current_wal_lsn() lsn')
      await ask("select await('" + lsn + "')")
      return list(ask)`
    expect(await run(body, [longLag], more)).toBe('a')
  })

  it('refuses a request to a replica that spans two transactions', async () => {
    await expect(run("await ask('begin; commit; table note')", [])).rejects.toThrow('goes on after the end of a transaction')
  })

  const check = (code: string, always: Untyped, observe?: string) => {
    const entry = createProject({ 'app.mjs': `${poolHeader}\n${replicaHeader}\nexport async function create(id) { ${code} }` })('app.mjs')
    const observing = observe === undefined ? {} : { observe }
    const programs = { app: { entry }, db: { server: locate(), prepare, ...observing }, replica: { replicaOf: 'db', ...observing } }
    return checkCluster({ programs, calls: { create: (node: Untyped, id: number) => node.create(id) }, always, runs: 30, quiet: true })
  }

  it('gives a replica its own state', async () => {
    const observe = 'select count(*) from note'
    const isBehind = ({ db, replica }: Untyped) => replica[0].state[0].count <= db[0].state[0].count
    await check('await query(add(id))', { isBehind }, observe)
    const isEqual = ({ db, replica }: Untyped) => replica[0].state[0].count === db[0].state[0].count
    await expect(check('await query(add(id))', { isEqual }, observe)).rejects.toMatchObject({ property: 'isEqual' })
  })

  it('finds a stale read from a replica whose two positions are compared by the program', async () => {
    const code = `await query(add(id))
      const [[received], [applied]] = [await ask('select pg_last_wal_receive_lsn() lsn'), await ask('select pg_last_wal_replay_lsn() lsn')]
      return (await (received.lsn === applied.lsn ? ask : query)(\`select from note where body = '\${id}'\`)).length`
    const readsItsWrite = (_: unknown, history: Untyped[]) => history.every(({ type, value }) => type !== 'ok' || value > 0)
    await expect(check(code, { readsItsWrite })).rejects.toMatchObject({ property: 'readsItsWrite' })
  })

  it.each([
    ['has applied all that it has received', 'pg_last_wal_receive_lsn() = pg_last_wal_replay_lsn()'],
    ['has received the commit', "pg_last_wal_receive_lsn() >= 'AFTER'"],
    ['has applied a position from before the commit', "pg_last_wal_replay_lsn() >= 'INSIDE'"],
  ])('finds a stale read from a replica that %s', async (_, condition) => {
    const code = `const [{ inside }] = await query(add(id) + ' returning pg_current_wal_insert_lsn() inside')
      const [{ after }] = await query('select pg_current_wal_lsn() as after')
      const [{ fresh }] = await ask("select ${condition} fresh".replace('AFTER', after).replace('INSIDE', inside))
      return (await (fresh ? ask : query)(\`select from note where body = '\${id}'\`)).length`
    const readsItsWrite = (_: unknown, history: Untyped[]) => history.every(({ type, value }) => type !== 'ok' || value > 0)
    await expect(check(code, { readsItsWrite })).rejects.toMatchObject({ property: 'readsItsWrite' })
  })
})
