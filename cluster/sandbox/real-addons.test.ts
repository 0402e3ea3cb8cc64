import { createRequire } from 'node:module'
import { createClient } from '@libsql/client'
import { describe, expect, it, onTestFinished } from 'vitest'
import { at, expectRefusal, useRealTree } from '../files/testing/real-tree.ts'
import { observeRuns } from '../testing/check.ts'

const require = createRequire(import.meta.url)

useRealTree()

describe('a node of start that uses libsql', () => {
  const Database = createRequire(require.resolve('@libsql/client'))('libsql')
  function createDatabase() {
    const database = new Database(at('data.db'))
    database.exec("create table notes (text); insert into notes values ('kept')")
    onTestFinished(() => database.close())
    return database
  }

  it('cannot change a file', async () => {
    const database = createDatabase()
    const remove = database.prepare('delete from notes')
    const named = /stopped from changing the SQLite database \S+data\.db; a native addon/
    await expectRefusal(() => createClient({ url: `file:${at('data.db')}` }).execute('delete from notes'), named)
    await expectRefusal(() => database.exec('select 1; drop table notes'), named)
    for (const name of ['run', 'get', 'all']) await expectRefusal(() => database.prepare('delete from notes returning *')[name](), named)
    await expectRefusal(() => remove.run(), /prepared before the check/)
    await expectRefusal(() => new Database(':memory:').exec(`vacuum into '${at('new.db')}'`), /VACUUM INTO/)
  })

  it('cannot create a file with a module that this check or an earlier one has loaded', async () => {
    const file = createRequire(require.resolve('@libsql/client')).resolve('libsql')
    const cached = require.cache[file]
    delete require.cache[file]
    onTestFinished(() => void Reflect.set(require.cache, file, cached))
    for (const name of ['first.db', 'second.db']) await expectRefusal(() => new (require(file))(at(name)), new RegExp(name))
  })

  it('may read a file, and write to a database in memory', async () => {
    createDatabase()
    let results: unknown[] = []
    const start = async (): Promise<void> => {
      const [file, memory] = [createClient({ url: `file:${at('data.db')}` }), createClient({ url: ':memory:' })]
      await memory.batch(['create table notes (text)', "insert into notes values ('new')"])
      results = []
      for (const client of [file, memory]) {
        results.push((await client.execute('select text from notes')).rows[0]?.text)
        client.close()
      }
    }
    await observeRuns({ nodes: 1, start })
    expect(results).toEqual(['kept', 'new'])
  })
})

describe('a database whose calls cannot be intercepted', () => {
  const file = '/app/node_modules/@lmdb/lmdb-linux-x64/node.napi.glibc.node'
  const { _cache: cache } = require('node:module')

  it('is refused before any node starts, unless it is accepted', async () => {
    cache[file] = { exports: {} }
    onTestFinished(() => void delete cache[file])
    let starts = 0
    const options = { nodes: 1, start: () => void starts++ }
    await expect(observeRuns(options)).rejects.toThrow(/lmdb is loaded.*accept: \['lmdb'\]/)
    expect(starts).toBe(0)
    await observeRuns({ ...options, accept: ['lmdb'] })
    expect(starts).toBeGreaterThan(0)
  })
})
