import { describe, expect, it } from 'vitest'
import { SqlCatalog, type SqlRelation } from './catalog.ts'
import { parseSql } from './statement.ts'

function table(name: string, properties: Partial<SqlRelation> = {}): SqlRelation {
  const plain = {
    source: '',
    isStored: true,
    isRestricted: false,
    isIndirect: false,
    hasTriggers: false,
    parents: [],
    primaryKey: [],
    keys: ['id'],
    generators: [],
  }
  return { schema: 'app', name, ...plain, ...properties }
}

const catalog = new SqlCatalog(
  [
    table('users'),
    table('posts', { parents: [{ schema: 'app', name: 'users', cascades: true }] }),
    table('Stock'),
    table('audited', { hasTriggers: true }),
    table('totals', { isStored: false, isIndirect: true }),
    table('transfers', { isStored: false, isIndirect: true, source: 'rule transfer' }),
    table('users', { schema: 'other' }),
    table('posts', { schema: 'other', parents: [{ schema: 'other', name: 'users', cascades: true }] }),
    table('Users', { schema: 'other' }),
    table('users', { schema: 'App' }),
    table('moves', { schema: 'other', parents: [{ schema: 'app', name: 'Stock', cascades: true }] }),
  ],
  [{ schema: 'app', name: 'transfer', source: 'update other.users set n = 1' }],
)
const analyze = (sql: string) => catalog.analyze(parseSql(sql, 'postgres'), ['app'], () => sql)

describe('the analysis of a statement', () => {
  it.each([
    ['select * from "Stock" where note = \'users\' -- posts', ['stock']],
    ['select * from users', ['users']],
    ['select * from users for update', ['users', 'posts']],
    ['insert into posts values ($1)', ['posts', 'users']],
    ['select * from audited', ['audited']],
    ['begin', []],
    ['update audited set n = 1', null],
    ['select * from totals', null],
    ['select transfer(1, 2)', null],
    ['select pg_advisory_lock(1)', null],
    ['select * from temporary_rows', null],
    ['select 1; call anything()', null],
  ])('finds the tables of %s', (sql, names) => {
    expect(catalog.listConflicts(parseSql(sql, 'postgres'))).toEqual(names)
  })

  it.each([
    ['select * from users for no key update', []],
    ['insert into users values (1)', ['app.users']],
    ['delete from users', ['app.users', 'app.posts']],
    ['delete from OTHER.Users', ['other.users', 'other.posts']],
    ['delete from other."Users"', ['other.Users']],
    ['delete from "App".users', ['App.users']],
    ['delete from "Stock"', ['app.Stock', 'other.moves']],
    ['update posts set other = moves', ['app.posts']],
    ['delete from moves', []],
    ['with gone as (delete from posts returning id) select * from gone', ['app.posts']],
    ['update audited set n = 1', ['app.audited', 'app.users', 'app.posts', 'app.Stock']],
  ])('finds the tables that %s can change', (sql, names) => {
    expect(analyze(sql).changed.map(({ schema, name }) => `${schema}.${name}`)).toEqual(names)
  })

  it.each([
    ['insert into users select 1 where not exists (select from users)', true],
    ["update users set role = 'admin' where role = 'guest'", true],
    ['update users set n = 1 where id = 1 or n = 2', true],
    ['insert into audited values (1)', true],
    ['update users set n = n + 1 where "users"."id" = $1 and n < 5', false],
    ['insert into users values (1) on conflict (id) do update set n = 2', false],
    ['begin; insert into users values (1); commit', false],
  ])('decides whether %s needs a separate commit', (sql, expected) => {
    expect(analyze(sql).isCheckThenWrite).toBe(expected)
  })

  it.each(['select transfer()', 'select * from transfers'])('follows %s into another schema, and on along its foreign keys', (sql) => {
    expect(analyze(sql).written.map(({ schema, name }) => `${schema}.${name}`)).toEqual(
      expect.arrayContaining(['other.users', 'other.posts']),
    )
  })

  it.each([
    ['insert into a values (1) on conflict (id) do update set n = 1', ['a']],
    ['with gone as (delete from only s.a returning id) update b set n = replace(n, 1, 2)', ['a', 'b']],
    ['with one as (select 1 from users for update) insert into a select * from one', ['a']],
  ])('finds the unknown tables that %s writes', (sql, names) => {
    expect(analyze(sql).unknownTargets.map(({ name }) => name)).toEqual(names)
  })

  it('tells the table that an insert fills from those that it reads', () => {
    expect(analyze('insert into other.users select * from users').filled).toMatchObject([{ schema: 'other', name: 'users' }])
  })

  it("follows each dialect's rules for quotes and comments", () => {
    expect(parseSql("select $a$ ' $a$, E'\\'', '\\' from t", 'postgres').tokens.join(' ')).toBe('select ? , ? , ? from t')
    expect(parseSql("select '\\'' from `a`` b` # c", 'mysql').tokens).toEqual(['select', '?', 'from', 'a` b'])
  })
})
