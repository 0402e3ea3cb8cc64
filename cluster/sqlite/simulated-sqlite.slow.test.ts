import fs from 'node:fs'
import { describe, expect, it } from 'vitest'
import { type ClusterProgramOptions, checkCluster } from '../../api/cluster.ts'
import { RandomStream } from '../../core/random-stream.ts'
import type { Untyped } from '../disk.ts'
import { observeStarts } from '../programs/testing/starts.ts'
import { createProject } from '../testing/project.ts'
import { loadSqlite } from './native.ts'
import { replaceSqlFunctions } from './sql-functions.ts'

const sqlite: Untyped = loadSqlite()
const isMissing = sqlite?.DatabaseSync.prototype.location === undefined

/** Writes a program that opens `app.db` as `db`, and then runs `code`. */
function createApp(code = '') {
  const locate = createProject({
    'main.mjs': `import { DatabaseSync } from 'node:sqlite'
      export const path = import.meta.dirname + '/app.db', db = new DatabaseSync(path)
      db.exec('create table if not exists t (a)')
      export const list = (from = db) => from.prepare('select a from t').all().map(({ a }) => a)
      ${code}`,
  })
  const entry = locate('main.mjs')
  return {
    locate,
    observe: async (observe: (node: Untyped) => unknown, starts = 1, count = 1) =>
      (await observeStarts({ app: { entry, count } }, { observe, starts })).results,
    check: (options: Partial<ClusterProgramOptions<'app'>>) =>
      checkCluster({ programs: { app: { entry } }, runs: 60, quiet: true, faults: ['crash'], ...options }),
  }
}

describe.skipIf(isMissing)(`node:sqlite${isMissing ? ' (skipped: needs Node 22.16 or later)' : ''}`, () => {
  it("keeps each node's commits in a crash, and rolls back its open transaction", async () => {
    const { observe, locate } = createApp()
    const write = ({ db, list }: Untyped) => {
      const before = list()
      db.exec(`insert into t values ('é;'); -- first\nbegin; insert into t values (2); /* end */`)
      return before
    }
    expect(await observe(write, 2, 2)).toEqual([[], [], ['é;'], ['é;']])
    expect(fs.readdirSync(locate('.'))).toEqual(['main.mjs'])
  })

  it.each([
    `db.exec('insert into t values (1); insert into t values (2)')`,
    ...['run(a)', 'get(a)', 'all(a)', 'iterate(a).next()'].map(
      (call) =>
        `for (const a of [1, 2]) try { db.prepare('with v as (select ?) insert into t select * from v returning a').${call} } catch {}`,
    ),
  ])('crashes between the statements of %s, unless they are a transaction', async (body) => {
    const check = (code: string) =>
      createApp(`export function add() { ${code} }`).check({
        calls: { add: (node) => node.add() },
        always: {
          paired: ({ app }) => app.every(({ db }) => db.prepare('select * from t').all().length % 2 === 0),
          durable: ({ app }, history) => app[0].list().length >= 2 * history.filter(({ type }) => type === 'ok').length,
        },
      })
    await expect(check(body)).rejects.toThrow(/paired is violated.*insert into t.*crashes/s)
    expect(await check(`db.exec('begin'); ${body}; db.exec('commit')`)).toMatchObject({ warnings: [], untested: [] })
  })

  it.each(['delete', 'wal'])('isolates and locks connections as a real file does in journal mode %s', async (mode) => {
    const statements = [
      ...[
        'begin',
        'begin',
        'begin immediate',
        'begin exclusive',
        'commit',
        'commit',
        'commit',
        'rollback',
        'select 1',
        'delete from u where 0',
      ],
      ...['u', 'v'].flatMap((table) => [`insert into ${table} values (zeroblob(3000))`, `select count(*), sum(length(a)) from ${table}`]),
    ]
    const runScript = (path: string): string[] => {
      const random = new RandomStream(1)
      const connections = [0, 1, 2].map(() => new sqlite.DatabaseSync(path))
      connections[0].exec(`pragma journal_mode = ${mode}; create table u (a); create table v (a)`)
      for (const db of connections) db.exec('pragma synchronous = off; select * from u')
      const outcomes = Array.from({ length: 3000 }, () => {
        const [index, sql] = [random.below(3), random.pick(statements)]
        try {
          return `${index} ${sql}: ${JSON.stringify(connections[index].prepare(sql).all())}`
        } catch (error) {
          return `${index} ${sql}: error ${Object(error).errcode}`
        }
      })
      for (const db of connections) db.close()
      return outcomes
    }
    const { observe, locate } = createApp()
    expect(await observe(({ path }) => runScript(path))).toEqual([runScript(locate('real.db'))])
  })

  it('fails at once if an iterator holds the lock, whatever the timeout', async () => {
    const results = await createApp().observe(({ db, path, list }) => {
      const other = new sqlite.DatabaseSync(path, { timeout: 1e9 })
      other.exec('pragma busy_timeout = 1000000000; insert into t values (1)')
      for (const _ of db.prepare('select * from t').iterate()) expect(() => other.exec('delete from t')).toThrow('database is locked')
      other.exec('insert into t values (2)')
      return list()
    })
    expect(results).toEqual([[1, 2]])
  })

  it.each([':memory:', 'file:other.db?mode=rwc'])('uses virtual time and seeded randomness in %s', async (location) => {
    const observe = () =>
      createApp().observe(() => {
        const db = new sqlite.DatabaseSync(location)
        db.exec('pragma trusted_schema = off; create table e (at default current_timestamp); create index i on e (date(at))')
        db.exec('insert into e default values')
        const times = `at, datetime('NOW', '+1 day'), unixepoch() || '', unixepoch('subsec'), strftime('%Y'), date(0, 'unixepoch')`
        return Object.values(db.prepare(`select ${times}, random() || hex(randomblob(4)) from e`).get())
      })
    const results = await observe()
    expect(results).toEqual([
      ['2024-01-01 00:00:00', '2024-01-02 00:00:00', '1704067200', 1704067200.1, '2024', '1970-01-01', expect.any(String)],
    ])
    expect(await observe()).toEqual(results)
  })

  it('replaces every function that SQLite finds non-deterministic, unless it only describes the connection or the library', () => {
    const db = new sqlite.DatabaseSync(':memory:')
    const replaced = new Set<string>()
    replaceSqlFunctions({ function: (name: string) => void replaced.add(name) }, db, undefined as Untyped, () => undefined)
    const isImpure = (call: string): boolean => {
      try {
        db.exec(`drop table if exists t; create table t (a, b as (${call})); insert into t values (1)`)
        return false
      } catch (error) {
        return /non-deterministic/.test(String(error))
      }
    }
    const names: string[] = db
      .prepare("select distinct name from pragma_function_list where builtin and type = 's'")
      .all()
      .map(({ name }: Untyped) => name)
    const impure = names.filter((name) => ['', "'now'", "'now', 'now'"].some((args) => isImpure(`"${name}"(${args})`)))
    db.close()
    expect(impure.filter((name) => !/^(sqlite_\w+|(total_)?changes|last_insert_rowid|load_extension)$/.test(name)).sort()).toEqual(
      [...replaced].sort(),
    )
  })

  it('follows the renaming and removal of its file', async () => {
    const results = await createApp().observe(({ db, path, list }) => {
      db.exec('insert into t values (1)')
      expect([db.location(), fs.statSync(path).size > 0]).toEqual([path, true])
      db.close()
      fs.renameSync(path, `${path}.old`)
      const rows = list(new sqlite.DatabaseSync(`${path}.old`, { readOnly: true }))
      fs.unlinkSync(`${path}.old`)
      expect(() => list(new sqlite.DatabaseSync(`${path}.old`))).toThrow('no such table')
      expect(() => new sqlite.DatabaseSync(path, { readOnly: true })).toThrow('unable to open')
      expect(() => new sqlite.DatabaseSync(`${path}/missing/a.db`)).toThrow('unable to open')
      return rows
    })
    expect(results).toEqual([[1]])
  })

  it('starts from a real database without changing it', async () => {
    const { observe, locate } = createApp(`db.exec('insert into t values (2)')`)
    const real = new sqlite.DatabaseSync(locate('app.db'))
    real.exec('pragma journal_mode = wal; create table t (a); insert into t values (1)')
    await expect(observe(() => {})).rejects.toThrow('wal_checkpoint')
    real.close()
    const bytes = fs.readFileSync(locate('app.db'))
    expect(await observe(({ list }) => list().join(), 2)).toEqual(['1,2', '1,2,2'])
    expect([fs.readdirSync(locate('.')), fs.readFileSync(locate('app.db'))]).toEqual([['app.db', 'main.mjs'], bytes])

    const copied = createApp().observe(({ list }) => {
      fs.copyFileSync(locate('app.db'), locate('copy.db'))
      return list(new sqlite.DatabaseSync(locate('copy.db')))
    })
    if (real.deserialize === undefined) await expect(copied).rejects.toThrow('use Node 24.16')
    else expect(await copied).toEqual([[1]])
  })

  it.each<[string, (node: Untyped) => unknown]>([
    ['ATTACH', ({ path }) => new sqlite.DatabaseSync(':memory:').prepare('attach ? as b').run(`${path}.2`)],
    ['VACUUM INTO', ({ db, path }) => db.exec(`vacuum; vacuum into '${path}.2'`)],
    ["SQLite's backup", ({ db, path }) => sqlite.backup(db, `${path}.2`)],
    ['the bytes', ({ path }) => fs.copyFileSync(path, `${path}.2`)],
    ['the bytes', ({ path }) => fs.writeFileSync(path, '')],
  ])('refuses %s, even if the program catches the error', async (what, use) => {
    const { observe, locate } = createApp()
    await expect(observe(use)).rejects.toThrow(what)
    expect(fs.readdirSync(locate('.'))).toEqual(['main.mjs'])
  })

  it("refuses a property that opens a node's database", async () => {
    const check = createApp().check({ always: { opens: ({ app }) => new sqlite.DatabaseSync(app[0].path).isOpen } })
    await expect(check).rejects.toThrow('export its connection')
  })

  it.each([
    'begin; pragma journal_mode = wal; commit; pragma journal_mode',
    'begin immediate; pragma journal_mode = wal; insert into t values (1); pragma journal_mode = wal',
    'pragma journal_mode = wal; begin; pragma journal_mode = wal; pragma journal_mode = delete; pragma journal_mode = other',
    "create index i on t (datetime('now')); insert into t values (1); select * from t",
    "insert into t values (1); create index i on t (a) where a < unixepoch(); create index j on t (date(a, 'localtime'))",
    "create table u (a check (a is null or a < datetime('now', '+1 day'))); insert into u values (null); insert into u values (1)",
    "create table u (a, b as (strftime('%s', 'now')) stored); insert into u values (1)",
    "create table u (a check (date(a) = a)); create index i on u (date(a, '+1 day')); insert into u values (date('now'))",
  ])('throws where a real database does in: %s', async (script) => {
    const { observe, locate } = createApp()
    const run = ({ db }: Untyped) =>
      script.split('; ').map((sql) => {
        try {
          return JSON.stringify(db.prepare(sql).all())
        } catch (error) {
          return `${error} ${JSON.stringify(error)}`
        }
      })
    const db = new sqlite.DatabaseSync(locate('real.db'))
    db.exec('create table t (a)')
    const expected = run({ db })
    db.close()
    expect(await observe(run)).toEqual([expected])
  })

  it.each(["path + '2'", "':memory:'"])(
    'counts a property as tested only if its database changes, with a database at %s',
    async (location) => {
      const isValid = (db: Untyped) => db.prepare('select * from t where a < 0').all().length === 0
      const { untested } = await createApp(
        `export const busy = new DatabaseSync(${location}); busy.exec('create table if not exists t (a)')`,
      ).check({
        calls: { add: ({ busy }) => busy.exec('insert into t values (1)') },
        always: { ofBusy: ({ app }) => isValid(app[0].busy), ofIdle: ({ app }) => isValid(app[0].db) },
        runs: 10,
      })
      expect(untested).toEqual(['ofIdle'])
    },
  )

  it('has a gap if only a real power failure would lose commits', async () => {
    const check = createApp(`db.exec('pragma journal_mode = WAL; pragma synchronous = NORMAL')`).check({
      loseUnsyncedWrites: true,
      calls: { add: ({ db }) => db.exec('insert into t values (1)') },
      always: { durable: ({ app }, history) => app[0].list().length >= history.filter(({ type }) => type === 'ok').length },
    })
    await expect(check).rejects.toThrow(/gap unsynced-commits.*PRAGMA synchronous/s)
  })
})
