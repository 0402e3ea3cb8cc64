import { expect, it } from 'vitest'
import { analyzeStatement, SessionTimeouts } from './statements.ts'

it.each([
  ['select CURRENT_TIMESTAMP, localtime (3)', 'select "current_timestamp"(), "localtime" (3)'],
  ["select 'now'::timestamp, 'now'", "select now()::timestamp, 'now'"],
  ['do $$ begin perform current_date; end $$', 'do $$ begin perform "current_date"(); end $$'],
  [
    "BEGIN; SET LOCAL lock_timeout = 5; select set_config('statement_timeout', '1', true)",
    "BEGIN; SET LOCAL counterpoint.lock_timeout = 5; select set_config('counterpoint.statement_timeout', '1', true)",
  ],
])('rewrites %s', (sql, expected) => expect(analyzeStatement(sql).rewritten).toBe(expected))

it.each([
  "select 'current_date', E'\\' current_date', \"current_date\" -- current_date",
  'select t.current_date, 1 as current_time, current_date_of, /* current_date */ 1',
  "select 'today'::timeframe",
  'update settings set lock_timeout = 5',
  "insert into log values ('x; drop role admin')",
  'create user mapping for public server s',
  'grant select on job to app; revoke all on schema public from app',
  'select case when a then comment else revoke end from job',
  "do $$ begin execute format('grant %s on job to app', 'select'); end $$",
])('leaves %s alone', (sql) => expect(analyzeStatement(sql)).toMatchObject({ rewritten: sql, forbidden: undefined }))

it.each([
  'drop database app',
  'grant pg_read_all_data to "app"',
  'REVOKE CONNECT ON DATABASE app FROM public',
  "comment on role app is ''",
  "do $$ begin execute format('create role %I', 'x'); end $$",
  'select 1; /* ! */ ALTER SYSTEM reset all',
  'do $$ begin if true then create user x; end if; end $$',
])('forbids %s', (sql) => expect(analyzeStatement(sql).forbidden).toMatch(/^[A-Z]+( [A-Z]+)*$/))

it('keeps a local timeout until the transaction ends, and resets one to its value at the login', () => {
  const timeouts = new SessionTimeouts()
  timeouts.setInitial('lock_timeout', '2min')
  timeouts.apply("set lock_timeout to '1.5s'; set local lock_timeout = 20")
  const values = [timeouts.get('lock_timeout')]
  timeouts.endTransaction()
  values.push(timeouts.get('lock_timeout'))
  timeouts.apply('discard all')
  expect([...values, timeouts.get('lock_timeout')]).toEqual([20, 1500, 120_000])
})
