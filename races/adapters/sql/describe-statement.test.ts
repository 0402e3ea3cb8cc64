import { expect, it } from 'vitest'
import { describeStatement } from './describe-statement.ts'
import { parseSql } from './statement.ts'

it.each([
  ['select id from app.jobs for update skip /* any */ locked', { reads: ['jobs'], writes: [], skipsLocked: true }],
  ["select 1 from t where note = 'skip locked, now()' -- skip locked", { skipsLocked: false }],
  ["insert into notes values ('update from users')", { reads: [], writes: ['notes'], isInsert: true }],
  ['insert or replace into t values (1)', { writes: ['t'], isInsert: false }],
  ['begin; update t set n = 1; commit', { writes: ['t'], control: 'commit' }],
  ['rollback to savepoint a', { control: undefined }],
])('describes %s by its words, and not by its literals or comments', (sql, expected) => {
  expect(describeStatement(parseSql(sql, 'postgres'), () => sql)).toMatchObject(expected)
})
