/** Checks that a search sees the writes that its own connection could miss, or says that it does not. */
import mysql from 'mysql2/promise'
import pg from 'pg'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { checkRaces } from '../../../api/races.ts'
import { addedRemedy } from '../../../servers/testing/added-servers.ts'
import { testedMysql } from '../../../traces/replay/transactions/testing/databases.ts'
import { mariadbSkipNote, startTestMariadb } from '../../testing/mariadb.ts'
import { postgresSkipNote, startTestPostgres } from '../../testing/postgres.ts'
import type { TestServer } from '../../testing/twin.ts'

/** Resolves to the first value of the result. */
type Query = (sql: string) => Promise<number>
type Connect = (url: string) => Promise<{ readonly query: Query; end(): Promise<void> }>

const connectPostgres: Connect = async (url) => {
  const client = new pg.Client(url)
  await client.connect()
  return { query: async (text) => Number((await client.query({ text, rowMode: 'array' })).rows?.[0]?.[0]), end: () => client.end() }
}
const connectMysql: Connect = async (uri) => {
  const connection = await mysql.createConnection({ uri, rowsAsArray: true, multipleStatements: true })
  return { query: async (sql) => Number([(await connection.query(sql))[0]].flat(2)[0]), end: () => connection.end() }
}

/** Starts a server for the enclosing suite. */
function useServer(start: () => Promise<TestServer>, connect: Connect, schema: string) {
  let server: TestServer
  let admin: Awaited<ReturnType<Connect>>
  beforeAll(async () => {
    server = await start()
    admin = await connect(server.url)
    await admin.query(schema)
  })
  afterAll(async () => {
    await admin?.end()
    await server?.stop()
  })
  async function logIn(user: string, prelude = 'select 1'): Promise<Query> {
    const { query, end } = await connect(server.url.replace(/\w+@/, `${user}@`))
    onTestFinished(end)
    await query(prelude)
    return query
  }
  return { admin: (sql: string) => admin.query(sql), logIn }
}

interface Scenario {
  readonly table: string
  readonly connections: readonly [Query, Query]
  readonly setup: () => unknown
  readonly teardown?: () => unknown
  /** Runs before each increment, in a transaction with it. */
  readonly prelude?: string
}

function increment({ table, connections: [first, second], prelude, ...hooks }: Scenario, isAtomic: boolean) {
  const call = (query: Query) => async (): Promise<string> => {
    if (prelude !== undefined) await query('begin').then(() => query(prelude))
    await query(`update ${table} set n = ${isAtomic ? 'n' : await query(`select n from ${table} where id = 1`)} + 1 where id = 1`)
    if (prelude !== undefined) await query('commit')
    return 'ok'
  }
  return checkRaces({
    ...hooks,
    calls: { a: call(first), b: call(second) },
    separate: first !== second,
    accept: first === second ? ['one-connection'] : [],
  })
}

async function expectToTellFromFix(scenario: Scenario): Promise<void> {
  await expect(increment(scenario, false)).rejects.toThrow('no serial order')
  const { exhausted, gaps } = await increment(scenario, true)
  expect(exhausted).toBe(gaps.length === 0)
}

async function expectUnseen(search: ReturnType<typeof checkRaces>, what: string): Promise<void> {
  await expect(search).rejects.toThrow(new RegExp(`not-compared.*${what}`, 's'))
}

const createCounter = (name: string): string =>
  `create table ${name} (id int primary key, n int, note varchar(20)); insert into ${name} values (1, 0, 'north');`

function describeCommonCases({ admin, logIn }: ReturnType<typeof useServer>, root: string, fill: string): void {
  const prepare = async (table: string, user: string, prelude?: string, stored = table): Promise<Scenario> => ({
    table,
    connections: [await logIn(user, prelude), await logIn(user, prelude)],
    setup: () => admin(`update ${stored} set n = 0 where id = 1`),
  })

  it('sees a table through a role that the connection has assumed', async () => {
    await expectToTellFromFix(await prepare('guarded', 'visitor', 'set role clerk'))
  })

  it('sees the granted columns of a table, and names the others', async () => {
    const scenario = await prepare('partial', 'visitor')
    await expect(increment(scenario, false)).rejects.toThrow('no serial order')
    await expectUnseen(increment(scenario, true), 'columns of table partial')
  })

  it('names a table that the connection can only write', async () => {
    const query = await logIn('visitor')
    const call = () => query('insert into journal values (1)').then(() => 'ok')
    await expectUnseen(checkRaces({ setup: () => admin('delete from journal'), calls: { a: call, b: call } }), 'table journal')
  })

  it('sees a temporary table that hides a stored one', async () => {
    const query = await logIn(root, createCounter('counters').replace('table', 'temporary table'))
    await expectToTellFromFix({ table: 'counters', connections: [query, query], setup: () => query('update counters set n = 0') })
  })

  it('does not compare the temporary tables that calls create', async () => {
    const { connections, setup } = await prepare('counters', root)
    const call = (query: Query) => async (): Promise<void> => {
      await query('create temporary table if not exists scratch (n int)')
      await query('insert into scratch values (1)')
      await query('update counters set n = n + 1 where id = 1')
    }
    await expectUnseen(checkRaces({ setup, calls: { a: call(connections[0]), b: call(connections[1]) }, separate: true }), 'table scratch')
  })

  it('sees the changes of a test that runs in a transaction', async () => {
    const query = await logIn(root)
    await admin('update counters set n = 0')
    await expectToTellFromFix({
      table: 'counters',
      connections: [query, query],
      setup: () => query('begin'),
      teardown: () => query('rollback'),
    })
    expect(await admin('select n from counters')).toBe(0)
  })

  it('follows a view into another schema', async () => {
    await expectToTellFromFix(await prepare('pages', root, undefined, 'internal.pages'))
  })

  it('follows a trigger into another schema', async () => {
    const { connections } = await prepare('counters', root)
    const call = (query: Query) => async () =>
      void (await query(`insert into inbox values (${await query('select n from internal.pages')})`).then(() => query('delete from inbox')))
    const setup = () => admin('update internal.pages set n = 0')
    await expect(checkRaces({ setup, calls: { a: call(connections[0]), b: call(connections[1]) }, separate: true })).rejects.toThrow(
      'table pages',
    )
  })

  describe('with a large table', () => {
    const search = async (setup: string, call: (query: Query, n: number) => Promise<unknown>) => {
      const [first, second] = [await logIn(root), await logIn(root)]
      await admin(`delete from large; ${fill}`)
      const calls = { a: async () => void (await call(first, 1)), b: async () => void (await call(second, 2)) }
      return checkRaces({ setup: () => admin(setup), calls, separate: true })
    }
    const restore = 'delete from large where id not between 3 and 1500; insert into large values (1, 0), (2, 0)'

    it.each([restore, `delete from large; ${fill}`])('reports only the changed row after %s', async (setup) => {
      const error = await search(setup, async (query) =>
        query(`update large set n = ${await query('select n from large where id = 1')} + 1 where id = 1`),
      ).catch((thrown) => thrown)
      expect(error.message).toMatch(/table large.*n: 1/)
      expect(error.message).not.toMatch(/… \]/)
    })

    it('sees deleted and inserted rows', async () => {
      const removeFirst = async (query: Query) => query(`delete from large where id = ${await query('select min(id) from large')}`)
      await expect(search(restore, removeFirst)).rejects.toThrow('table large')
      const append = async (query: Query, n: number) =>
        query(`insert into large values (-${n}, ${await query('select count(*) from large')})`)
      await expect(search(restore, append)).rejects.toThrow('table large')
    })

    it('ignores a row that only some schedules change and change back', async () => {
      const result = await search(restore, async (query) => {
        await query('update large set n = n + 1 where id = 1')
        const id = 700 + (await query('select n from large where id = 1'))
        for (const sign of '+-') await query(`update large set n = n ${sign} 1 where id = ${id}`)
      })
      expect(result.exhausted).toBe(true)
    })
  })
}

const commonSchema = `${['counters', 'guarded', 'partial'].map(createCounter).join('')}
  create schema internal; ${createCounter('internal.pages')} create view pages as select * from internal.pages;
  create table journal (n int); create table inbox (n int); create table large (id int primary key, n int);
  create role clerk; grant select, update on guarded to clerk;`
const grants = (user: string): string =>
  `grant clerk to ${user}; grant insert on journal to ${user}; grant select (id, n), update (n) on partial to ${user};`

describe.skipIf(postgresSkipNote !== '')(`hidden writes on PostgreSQL${postgresSkipNote}`, () => {
  const isOwn = "note = current_setting('app.tenant')"
  const server = useServer(
    startTestPostgres,
    connectPostgres,
    `${commonSchema} create role visitor login noinherit; ${grants('visitor')} ${createCounter('wallets')}
    insert into wallets values (2, 0, 'south'); create table audit (note text); grant all on wallets, audit to visitor;
    alter table wallets enable row level security; create policy own on wallets for select using (${isOwn});
    create policy change on wallets for update using (${isOwn});
    alter table audit enable row level security; create policy append on audit for insert with check (true);
    create function forward() returns trigger language plpgsql as $$ begin update internal.pages set n = new.n + 1; return new; end $$;
    create trigger forward after insert on inbox for each row execute function forward();
    create procedure bump(locks bool) language plpgsql as $$ declare seen int; begin
      if locks then perform from counters for update; end if; select n into seen from counters; update counters set n = seen + 1; end $$;
    create procedure bump_twice() language plpgsql as $$ begin call bump(true); commit; call bump(true); end $$;
    create function run(command text) returns void language plpgsql as $$ begin execute command; end $$;
    create extension dblink; create extension pgcrypto; create extension moddatetime; create sequence tickets;
    create table stamped (id uuid default public.gen_random_uuid(), at timestamp);
    create trigger stamp before update on stamped for each row execute function moddatetime(at);
    create materialized view totals as select sum(n) as n from counters with no data;
    create table accounts (id int primary key, n int); insert into accounts values (1, 0), (2, 0);
    create function total() returns int language plpgsql as $$ declare first int; begin
      select n into first from accounts where id = 1; return first + (select n from accounts where id = 2); end $$;
    create function stable_total() returns int stable language sql as
      'select n from accounts where id = 1; select sum(n)::int from accounts';
    create function move(source int, target int) returns void language plpgsql as $$ begin
      update accounts set n = n - 1 where id = source; update accounts set n = n + 1 where id = target; end $$;
    create procedure bump_locked() language plpgsql as $$ begin perform from counters for update; call bump(false); end $$;
    create table likes (n int);
    create function count_likes() returns trigger language plpgsql as $$ begin
      if tg_op = 'INSERT' then update counters set n = n + 1 where id = 1; else update counters set n = n - 1 where id = 1; end if;
      insert into journal values (1); return null; end $$;
    create trigger count after insert or delete on likes for each row execute function count_likes()`,
  )
  const { admin, logIn } = server
  describeCommonCases(server, 'postgres', 'insert into large select generate_series(1, 1500), 0')

  const runTwice = (sql: string, setup?: string) => runBoth(sql, sql, setup)
  const runBoth = async (a: string, b: string, setup = 'update counters set n = 0; update accounts set n = 0; delete from journal') => {
    const [first, second] = [await logIn('postgres'), await logIn('postgres')]
    const calls = { a: () => first(a).then(() => 'ok'), b: () => second(b).then(() => 'ok') }
    return checkRaces({ setup: () => admin(setup), calls, separate: true, accept: ['not-reordered'] })
  }

  it.each([
    ['the session', "set app.tenant = 'north'", {}],
    ['the transaction', undefined, { prelude: "set local app.tenant = 'north'" }],
  ])('sees the rows of a tenant that is set for %s', async (_, login, options) => {
    const connections = [await logIn('visitor', login), await logIn('visitor', login)] as const
    await expectToTellFromFix({ table: 'wallets', connections, setup: () => admin('update wallets set n = 0'), ...options })
  })

  it('names the rows that a policy hides from their writer', async () => {
    const query = await logIn('visitor')
    const call = () => query("insert into audit values ('seen')").then(() => 'ok')
    await expectUnseen(checkRaces({ setup: () => admin('delete from audit'), calls: { a: call, b: call } }), 'row-level security')
  })

  it.each([
    ['select n from wallets', true],
    ['update wallets set n = n', true],
    ['update wallets set n = 1', false],
  ])('compares the rows of a tenant that only some schedules use with %s', async (sql, isCorrect) => {
    const [first, second] = [await logIn('visitor', "set app.tenant = 'north'"), await logIn('visitor', "set app.tenant = 'north'")]
    const other = await logIn('visitor', "set app.tenant = 'south'")
    const calls = {
      a: () => first('update wallets set n = 1').then(() => first('update wallets set n = 2')),
      b: async () => void ((await second('select n from wallets')) === 1 && (await other(sql))),
    }
    const search = checkRaces({ setup: () => admin('update wallets set n = 0'), calls, separate: true, requireExhaustive: true })
    await (isCorrect ? search : expect(search).rejects.toThrow('south'))
  })

  it('names the rows under a policy that computes the name of a setting', async () => {
    await admin(`${createCounter('claims')} grant all on claims to visitor; alter table claims enable row level security;
      create policy own on claims using (note = current_setting('app.' || 'region', true))`)
    onTestFinished(async () => void (await admin('drop table claims')))
    const query = await logIn('visitor', "set app.region = 'north'")
    const call = () => query('delete from claims').then(() => 'ok')
    await expectUnseen(checkRaces({ setup: () => {}, calls: { a: call } }), 'row-level security')
  })

  it.each([
    ["select dblink_exec('elsewhere', 'delete from journal') from journal", 'function dblink_exec'],
    ["select lo_unlink(lo_from_bytea(0, 'a'))", 'large objects'],
    ["select setval('tickets', 1)", 'sequences that setval changes'],
  ])('names the writes of %s', async (sql, what) => {
    await expectUnseen(runTwice(sql), what)
  })

  it('lists as untested that it takes a lock within a procedure to keep another call out', async () => {
    const assumption = expect.stringContaining('the calls lock the same rows there')
    expect((await runBoth('call bump_locked()', 'select n from counters')).untested).not.toContainEqual(assumption)
    expect(await runTwice('call bump(true)')).toMatchObject({ gaps: [], untested: expect.arrayContaining([assumption]) })
  })

  it('gives a function in C a commit step', async () => {
    const connect = async (query: Query) => () => query("select lo_unlink(lo_from_bytea(0, 'a'))")
    const calls = { a: await logIn('postgres').then(connect), b: await logIn('postgres').then(connect) }
    const { schedules } = await checkRaces({ setup: () => {}, calls, separate: true, accept: ['not-compared'] })
    expect(schedules).toBe(6)
  })

  it('compares a materialized view that a call refreshes', async () => {
    const [first, second] = [await logIn('postgres'), await logIn('postgres')]
    const calls = {
      a: () => first('update counters set n = 1').then(() => first('update counters set n = 2')),
      b: () => second('refresh materialized view totals'),
    }
    const setup = () => admin('update counters set n = 0; refresh materialized view totals with no data')
    await expect(checkRaces({ setup, calls, separate: true })).rejects.toThrow('table totals')
  })

  it.each([
    ['select total()', 'update accounts set n = n + 1 - 2 * (id - 1)'],
    ['call bump(false)', 'update counters set n = n + 1 where id = 1'],
    ['update counters set n = (select n + 1 from counters)', 'update counters set n = n + 1 where id = 1'],
    ['select move(1, 2)', 'select move(2, 1)'],
  ])('names %s as uncontrolled beside %s', async (sql, other) => {
    expect((await runBoth(sql, other)).uncontrolled).toContainEqual(expect.stringContaining(sql))
  })

  it.each([
    ['select stable_total()', 'select move(1, 2)'],
    ['select total()', 'update counters set n = 1 where id = 1'],
    ['begin isolation level repeatable read; select total(); commit', 'select move(1, 2)'],
    ['call bump_locked()', 'update counters set n = n + 1 where id = 1'],
    ['insert into likes values (1)', 'insert into likes values (2)'],
    ["insert into stamped select from gen_salt('bf')", 'update stamped set id = id where false'],
  ])('is exhaustive for %s beside %s', async (sql, other) => {
    const setup = 'delete from likes; delete from stamped; delete from journal; update counters set n = 0; update accounts set n = 0'
    expect(await runBoth(sql, other, setup)).toMatchObject({ exhausted: true })
  })

  it('sees a table that exists only in the transaction of a test, which has locked others', async () => {
    const query = await logIn('postgres')
    const setup = () => query(`begin; truncate internal.pages, inbox, wallets; ${createCounter('fleeting')}`)
    await expectToTellFromFix({ table: 'fleeting', connections: [query, query], setup, teardown: () => query('rollback') })
  })

  it('follows dynamic SQL into a schema that its statement names, and names the other schemas', async () => {
    const lose = "select run('update internal.pages set n = (select n from internal.pages) + 1')"
    await expect(runTwice(lose, 'update internal.pages set n = 0')).rejects.toThrow('table pages')
    await expectUnseen(runTwice("select run('update counters set n = n + 1')"), 'dynamic SQL')
  })

  const insertOnce = 'insert into journal select 1 where not exists (select from journal)'
  it.each([
    ['call bump(false)', 'call bump(true)'],
    [`select 1; ${insertOnce}`, `lock journal; ${insertOnce}`],
    [`begin; ${insertOnce}; commit;`, `begin; lock journal; ${insertOnce}; commit;`],
  ])('finds the race within %s', async (bug, fix) => {
    await expect(runTwice(bug)).rejects.toThrow('no serial order')
    expect(await runTwice(fix)).toMatchObject({ exhausted: true })
  })

  it.each(['call bump_twice()', 'begin; call bump(true); commit; call bump(true)'])('names %s as uncontrolled', async (sql) => {
    expect((await runTwice(sql)).uncontrolled).toEqual([expect.stringContaining(sql)])
  })
})

describe.skipIf(mariadbSkipNote !== '')(`hidden writes on MariaDB${mariadbSkipNote}`, () => {
  const user = 'visitor@127.0.0.1'
  const server = useServer(
    startTestMariadb,
    connectMysql,
    `${commonSchema} create user ${user}; grant process on *.* to ${user}; ${grants(user)}
    create trigger forward after insert on inbox for each row update internal.pages set n = new.n + 1;
    create table orders (counter int, foreign key (counter) references counters (id)); create table notes (n int); grant select, insert on notes to ${user};
    create trigger copy after insert on notes for each row insert into inbox values (new.n);
    create table words (id int primary key, word varchar(9), text text); insert into words select seq, '', '' from seq_1_to_1500`,
  )
  describeCommonCases(server, 'root', 'insert into large select seq, 0 from seq_1_to_1500')

  it('names a trigger whose body is hidden', async () => {
    const query = await server.logIn('visitor')
    const calls = { a: () => query('insert into notes values (1)') }
    await expectUnseen(checkRaces({ setup: () => server.admin('delete from notes'), calls }), 'triggers of table notes')
  })

  it.each(['word', 'text'])('tells apart two values of a large table that have the same CRC32, in the column %s', async (column) => {
    const [first, second] = [await server.logIn('root'), await server.logIn('root')]
    const write = (word: string): string => `update words set ${column} = '${word}' where id = 1`
    const calls = {
      a: () => first('update counters set n = 1').then(() => first('update counters set n = 2')),
      b: async () => second(write((await second('select n from counters')) === 1 ? 'buckeroo' : 'plumless')),
    }
    const setup = () => server.admin('update counters set n = 0').then(() => server.admin(write('')))
    await expect(checkRaces({ setup, calls, separate: true })).rejects.toThrow('buckeroo')
  })

  async function listUncontrolled(body: string, other = 'call work()', sql = 'call work()'): Promise<readonly string[]> {
    await server.admin(`create or replace procedure work() main: begin declare seen int default 0; ${body}; end`)
    const [first, second] = [await server.logIn('root'), await server.logIn('root')]
    const calls = { a: () => first(sql).then(() => 'ok'), b: () => second(other).then(() => 'ok') }
    const setup = () => server.admin('delete from orders; update counters set n = 0')
    onTestFinished(async () => void (await setup()))
    return (await checkRaces({ setup, calls, separate: true, accept: ['not-reordered', 'not-compared'] })).uncontrolled
  }
  const [bump, order] = ['update counters set n = n + 1 where id = 1', 'insert into orders values (1)']
  const [read, write] = ['select n into seen from counters where id = 1', 'update counters set n = seen + 1 where id = 1']

  it.each<[body: string, other?: string]>([
    [bump],
    [`${bump} and n < 1; if row_count() > 0 then ${order}; end if`],
    [`start transaction; ${bump}; ${order}; ${read}; commit`],
    [`declare exit handler for sqlexception begin rollback; resignal; end; start transaction; ${read} for update; ${write}; commit`],
    [`start transaction; ${read} for update; if seen > 0 then rollback; leave main; end if; ${write}; ${order}; commit`],
    [`start transaction; ${read} for update; while seen < 2 do ${write}; set seen = seen + 1; end while; commit`],
    [`start transaction; ${bump}; ${bump}; commit`, 'select n from counters'],
    [`${read}; ${write}`, order],
  ])('passes a procedure within which no other call can interfere: %s', async (body, other) => {
    expect(await listUncontrolled(body, other)).toEqual([])
  })

  it.each<[body: string, other?: string]>([
    [`${read}; ${write}`],
    [`${read} for update; ${write}`],
    [`${read}; update ignore counters set n = seen + 1`],
    [`start transaction; ${read}; ${write}; commit`],
    [`start transaction; ${read} lock in share mode; ${write}; commit`],
    [`start transaction; ${read} for update; commit; ${write}`],
    [`start transaction; ${order}; ${bump}; commit`],
    [
      `start transaction; select count(*) into seen from words; ${read} for update; select count(*) into seen from orders; ${order}; commit`,
    ],
    [`${bump}; ${bump}`, 'select n from counters'],
    [`while seen < 2 do ${bump}; set seen = seen + 1; end while`, 'select n from counters'],
    [`again: loop ${bump}; set seen = seen + 1; if seen > 1 then leave again; end if; end loop`, 'select n from counters'],
    [`${read}; ${order}`, 'delete from counters where id = 9'],
    [`execute immediate concat('update coun', 'ters set n = 1')`, 'select n from counters'],
  ])('names a procedure within which another call can interfere: %s', async (body, other) => {
    expect(await listUncontrolled(body, other)).toEqual([expect.stringContaining('a procedure (call work())')])
  })

  it('names a procedure whose calls may lock different rows before they read a shared one', async () => {
    await server.admin(`create or replace procedure buy(buyer int) begin declare seen int; start transaction;
      select id into seen from words where id = buyer for update; ${read}; ${write}; commit; end`)
    expect(await listUncontrolled(bump, 'call buy(2)', 'call buy(1)')).toEqual(expect.arrayContaining([expect.stringContaining('buy')]))
    expect(await listUncontrolled(bump, 'call buy(1)', 'call buy(1)')).toEqual([])
  })

  it('names a batch only if another call can get between its commits', async () => {
    expect(await listUncontrolled(read, undefined, `${bump}; ${bump}`)).toEqual([expect.stringContaining('a batch')])
    expect(await listUncontrolled(read, undefined, `begin; ${bump}; ${bump}; commit; ${order}`)).toEqual([])
  })
})

describe.skipIf(testedMysql === null)(`hidden writes on MySQL${testedMysql === null ? ` (skipped: ${addedRemedy})` : ''}`, () => {
  const user = 'visitor@127.0.0.1'
  const { admin, logIn } = useServer(
    () => startTestMariadb('do 0', testedMysql),
    connectMysql,
    `${createCounter('counters')} ${createCounter('watched')} create table journal (n int);
    create trigger copy after update on watched for each row insert into journal values (new.n);
    create user ${user}; grant process on *.* to ${user}; grant select, update on app.* to ${user}`,
  )

  it('names a trigger that the user cannot list, if it writes', async () => {
    const connections = [await logIn('visitor'), await logIn('visitor')] as const
    const search = (table: string) => increment({ table, connections, setup: () => admin(`update ${table} set n = 0`) }, true)
    await expectUnseen(search('watched'), 'triggers of table watched')
    expect(await search('counters')).toMatchObject({ exhausted: true })
  })
})
