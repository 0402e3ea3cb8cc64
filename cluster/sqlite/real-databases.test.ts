import { describe, expect, it, onTestFinished } from 'vitest'
import { at, expectRefusal, useRealTree } from '../files/testing/real-tree.ts'
import { observeRuns } from '../testing/check.ts'
import { type Database, loadSqlite, type Sqlite } from './native.ts'

const isMissing = loadSqlite() === undefined

useRealTree()

describe.skipIf(isMissing)(`a node of start that uses node:sqlite${isMissing ? ' (skipped: needs Node 22.16 or later)' : ''}`, () => {
  const sqlite = loadSqlite() as Sqlite
  function createDatabase(): Database {
    const database = new sqlite.DatabaseSync(at('data.db'))
    database.exec("create table notes (text); insert into notes values ('kept')")
    onTestFinished(() => database.close())
    return database
  }

  it('cannot change a file', async () => {
    const database = createDatabase()
    const remove = database.prepare('delete from notes')
    await expectRefusal(() => new sqlite.DatabaseSync(at('new.db')), /new\.db, which it opened without readOnly/)
    await expectRefusal(() => database.exec('select 1; drop table notes'), /the SQLite database \S+data\.db;/)
    await expectRefusal(() => database.prepare('update notes set text = 1 returning *').get(), /the SQLite database \S+data\.db;/)
    await expectRefusal(() => remove.run(), /prepared before the check/)
    await expectRefusal(() => new sqlite.DatabaseSync(':memory:').exec(`vacuum into '${at('new.db')}'`), /VACUUM INTO/)
  })

  it('may read a file, and write to a database in memory', async () => {
    const select = createDatabase().prepare("select text from notes where text <> 'delete'")
    let results: unknown
    const start = (): void => {
      const [file, memory] = [new sqlite.DatabaseSync(at('data.db'), { readOnly: true }), new sqlite.DatabaseSync(':memory:')]
      memory.exec('create table notes (text)')
      results = [
        select.get(),
        file.prepare('select * from notes').get(),
        memory.prepare("insert into notes values ('new') returning *").get(),
      ]
      file.close()
    }
    await observeRuns({ nodes: 1, start })
    expect(results).toEqual([{ text: 'kept' }, { text: 'kept' }, { text: 'new' }])
  })
})
