import { expect, it } from 'vitest'
import { ClockAnalysis } from './clock-uses.ts'

const functions: Record<string, string> = { wall: 'select pg_catalog.now()', again: 'select again()' }
const inspect = (code: string) =>
  new ClockAnalysis('postgres', {
    findTables: () => [],
    listFunctionSources: (name) => (name in functions ? [functions[name] as string] : []),
  }).inspect(code, 'it')

it.each([
  'update jobs set owner = 1 where until < now()',
  'select * from jobs j join slots s on s.day = current_date',
  'select until <= clock_timestamp() from jobs',
  'select now() - started_at from jobs',
  'begin if new.until < now() then raise exception; end if; end',
  'update jobs set state = case when until < now() then 1 else 2 end',
  'declare t timestamptz := now(); begin delete from jobs where until < t; end',
  'begin select now() into t; delete from jobs where until < t; end',
  'delete from jobs where until < app.wall()',
  "begin execute 'delete from jobs where until < now()'; end",
  "select * from jobs where until < 'now'::timestamptz",
  "select * from jobs where until <= 'now'",
  'with clock as (select now() as ts) select until < ts from jobs, clock',
  'update jobs set owner = 1 from (select now() as ts) clock where until < ts',
  'select owner from jobs, now() ts where until < ts',
  'as_of timestamptz default now(); select until < as_of from jobs',
])('finds the comparison in %s', (code) => {
  expect(inspect(code).obstacle).toBe('it')
})

it.each([
  'begin new.updated_at := now(); return new; end',
  'begin if new.a <> old.a then new.updated_at = now(); end if; end',
  "update jobs set a = 1, until = now() + interval '5s' where id > 1",
  'update jobs set done_at = case when a > 1 then now() end',
  "insert into audit (op, at) values (data ->> 'op', now())",
  "update jobs set seen = 'NOW()'",
  'insert into audit select now(), new.*',
  'insert into jobs values (1) on conflict (id) do update set seen = now()',
  'create function pg_temp.f() as $f$ begin insert into jobs (seen) values (now()); end $f$; select pg_temp.f()',
  'declare t timestamptz := now(); begin update jobs set seen = t; end',
])('knows that %s only stores a reading', (code) => {
  expect(inspect(code)).toMatchObject({ compares: false, storesReading: true })
})

it.each([
  "select * from t where a < 'now()x' and b = 'now' -- or now()",
  "update t set a = 'today' where b <> 'now' and c ->> 'now' = 'x'",
  'select t.current_date, app.now(), age(a, b), again() from t',
])('finds no reading in %s', (code) => expect(inspect(code).reads).toBe(false))

it('takes only keywords and strings for real readings if the functions are virtual', () => {
  const obstacleOf = (now: string) =>
    new ClockAnalysis('postgres', undefined, true).inspect(`delete from jobs where until < ${now}`, 'it').obstacle
  expect(['now()', 'clock_timestamp()', '"current_date"()'].map(obstacleOf)).toEqual([undefined, undefined, undefined])
  expect(['current_timestamp', "'now'"].map(obstacleOf)).toEqual(['it', 'it'])
})
