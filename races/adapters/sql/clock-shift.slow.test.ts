import { PGlite } from '@electric-sql/pglite'
import { createClient } from '@libsql/client'
import { afterAll, describe, expect, it } from 'vitest'
import { shiftSql } from './clock-shift.ts'
import { type ClockDialect, SqlText } from './sql-text.ts'

const leadMs = 3650 * 86_400_000
const later = String(new Date(Date.now() + leadMs).getUTCFullYear())

function shift(sql: string, dialect: ClockDialect): string {
  const columns = [
    { name: 'id', expression: null, isWritable: true },
    { name: 'at', expression: 'CURRENT_TIMESTAMP', isWritable: true },
  ]
  return shiftSql(new SqlText(sql, dialect), { dialect, leadMs, transactionLeadMs: leadMs, findDefaults: () => columns }).sql
}

/** Returns the years in the rows, apart from those of times without a date. */
const listYears = (rows: unknown) => [...new Set(JSON.stringify(rows).match(/\d{4}(?=-\d\d-)/g))]

const inserts = [
  'insert into t default values returning at',
  'insert into t (id) values (1), (2) returning at',
  'insert into t as x ("id") values (abs(1)) on conflict do nothing returning at',
  'insert into t (id) select 1 where true returning at',
  'insert into t (id) with c as (select 1 as n) select distinct n from c order by 1 returning at',
  'insert into t (id) select 1 as id union all select 2 union select 3 where true on conflict do nothing returning at',
  'insert into t values (1, current_timestamp) returning at, current_date',
]

describe('PostgreSQL', () => {
  const database = new PGlite()
  const created = database.exec('create table t (id int, at timestamptz default current_timestamp)')
  afterAll(() => database.close())

  it.each([
    'select now(), NOW ( ), pg_catalog.now(), "now"(), transaction_timestamp(), statement_timestamp(), clock_timestamp()',
    'select current_timestamp, CURRENT_TIMESTAMP(3), localtimestamp(0), current_date, localtime, current_time(2)',
    "select now()::date, cast(now() as text), (now()), now() as a, now() b, now() + '1s', now() at time zone 'utc'",
    "select distinct case when false then null else now() end, coalesce(null, now()), date_trunc('day', now()), array[now()]",
    'select n from generate_series(1, 2), now() n where n is not distinct from now() group by 1',
    "select x.now, 'now() current_date' as current_date from (select now()) x -- now()",
    'select coalesce(x, now()) from (values (null::timestamptz)) v(x) group by coalesce(x, now()) having coalesce(x, now()) is not null',
    "select now()::date - d as days, max(now()::timestamp(3) with time zone) from (values (date '2020-01-01')) v(d) group by now()::date - d",
    'select distinct now(), (select current_date) order by now()',
    'insert into t (id) select mode() within group (order by n) as offset from generate_series(1, 2) n returning at',
    'insert into t values (1) returning at',
    'insert into t (id, at) values (1, default), (2, DEFAULT) returning at',
    'with x as (insert into t (id) (select distinct on (n) n from generate_series(1, 2) n) returning at) select * from x',
    ...inserts,
  ])('moves %s, and keeps its columns', async (sql) => {
    await created
    const [original, shifted] = [await database.query(sql), await database.query(shift(sql, 'postgres'))]
    expect(shifted.fields).toEqual(original.fields)
    expect(listYears(shifted.rows)).toEqual([later])
  })

  it.each([
    'create table u (at timestamptz default now())',
    'alter table t alter at set default current_timestamp',
    'create view v as select now()',
    'create function f() returns timestamptz begin atomic insert into t default values; select now(); end',
    'create rule r as on insert to t do (select 1; select now())',
    'insert into t (id) values (1) union select 2',
    'do $$ begin perform now(); end $$',
    "select 'now()', e'\\' now()', $a$ now() $a$, \"current_date\", app.now() /* now() */",
  ])('leaves %s alone', (sql) => {
    expect(shift(sql, 'postgres')).toBe(sql)
  })
})

describe('SQLite', () => {
  const client = createClient({ url: ':memory:' })
  const created = client.execute('create table t (id int, at text default current_timestamp)')
  afterAll(() => client.close())

  it.each([
    "select datetime('now'), date(), CURRENT_TIMESTAMP, current_date, strftime('%Y-%m-%d'), strftime('%Y-%m-%d', 'now', 'start of day')",
    "select distinct datetime(unixepoch(), 'unixepoch') as a, date(julianday('now')) b, date('now') || date('now'), date('now') `c`",
    "select (select date('now')), case when 1 then date('now') end, 'now' where date('now') > '2000'",
    "select * from (select datetime('now', '+1 second'))",
    "select date('now') > `a`.`b c`, date('now') [from] from (select 1 as `b c`) a",
    'insert into `t` (`id`) select ? as `id` returning at',
    'replace into t (id) select :from returning at, :current_time',
    ...inserts,
  ])('moves %s, and keeps its columns', async (sql) => {
    await created
    const [original, shifted] = [await client.execute(sql), await client.execute(shift(sql, 'sqlite'))]
    expect(shifted.columns).toEqual(original.columns)
    expect(listYears(shifted.rows)).toEqual([later])
  })

  it.each([
    "create trigger r after insert on t begin select 1; update t set at = datetime('now'); end",
    'INSERT INTO `t` (`id`,`at`) VALUES ($1,$2)',
  ])('leaves %s alone', (sql) => {
    expect(shift(sql, 'sqlite')).toBe(sql)
  })
})
