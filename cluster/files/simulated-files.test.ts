import { existsSync, readFileSync, truncateSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { type ClusterProgramOptions, checkCluster } from '../../api/cluster.ts'
import { createProject } from '../testing/project.ts'

const store = `
  import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
  mkdirSync('/srv/store', { recursive: true })
  export const items = JSON.parse((existsSync('/srv/store/items') && readFileSync('/srv/store/items', 'utf8')) || '[]')
  export function add(item) {
    items.push(item)
    const path = process.env.FIXED ? '/srv/store/temp' : '/srv/store/items'
    writeFileSync(path, JSON.stringify(items))
    renameSync(path, '/srv/store/items')
    return item
  }`

const log = `
  import { mkdir, open, readFile, truncate } from 'node:fs/promises'
  await mkdir('state', { recursive: true })
  const log = await open('state/wal', 'a')
  const text = (await readFile('state/wal', 'utf8')).replace(/[^\\n]*$/, '')
  await truncate('state/wal', text.length)
  export const items = text.split('\\n').map(Number)
  export async function add(item) {
    await log.write(item + '\\n')
    if (process.env.FIXED) await log.sync()
    items.push(item)
    return item
  }`

function createOptions(source: string, isFixed: boolean, count = 1): ClusterProgramOptions<'store'> {
  const entry = createProject({ 'store.mjs': source })('store.mjs')
  return {
    quiet: true,
    runs: isFixed ? 40 : 500,
    faults: ['crash'],
    programs: { store: { entry, count, env: { FIXED: isFixed ? '1' : '' } } },
    calls: { add: (node, item) => node.add(item) },
    eventually: {
      durable: (nodes, history) => history.every(({ type, value }) => type !== 'ok' || nodes.some(({ items }) => items.includes(value))),
    },
  }
}

describe('the files of programs', () => {
  it.each([
    ['a store that is rewritten in place', store, false, 'truncate /srv/store/items'],
    ['a log that is not synced', log, true, /(lost|torn after 1 byte): /],
  ])('reveal %s, and pass its fix', { tags: 'slow' }, async (_, source, loseUnsyncedWrites, evidence) => {
    const failure = checkCluster({ ...createOptions(source, false), loseUnsyncedWrites })
    await expect(failure).rejects.toMatchObject({ property: 'durable', message: expect.stringMatching(evidence) })
    expect(await checkCluster({ ...createOptions(source, true), loseUnsyncedWrites })).toMatchObject({ warnings: [] })
  })

  it('are separate for each node and run, and readable while the node is down', async () => {
    let readsWhileDown = 0
    const { untested } = await checkCluster({
      ...createOptions(store, true, 2),
      always: {
        storedOnce: (nodes, history, files) => {
          const items = Object.values(files).flatMap((own) => JSON.parse(own.read('/srv/store/items') ?? '[]'))
          if (nodes.length < 2 && items.length > 0) readsWhileDown++
          return new Set(items).size === items.length && history.every(({ type, value }) => type !== 'ok' || items.includes(value))
        },
        listed: (_nodes, _history, files) =>
          Object.values(files).every(
            (own) => own.list('/srv/store').includes('items') === (own.readBytes('/srv/store/items') !== undefined),
          ),
        misspelled: (_nodes, _history, files) => files['store-0']?.read('/srv/store/item') !== '',
      },
    })
    expect(untested).toEqual(['misspelled'])
    expect(readsWhileDown).toBeGreaterThan(0)
  })

  it('cannot be read by a property through node:fs, unlike real files', async () => {
    const options = { ...createOptions(store, true), runs: 3 }
    await checkCluster({ ...options, always: { real: () => readFileSync(import.meta.filename, 'utf8').startsWith('import') } })
    await expect(checkCluster({ ...options, always: { absent: () => !existsSync('/srv/store/items') } })).rejects.toThrow(
      "use its third argument: files['store'].read('/srv/store/items')",
    )
  })

  it('must be selected by host if a program has several nodes', async () => {
    const check = checkCluster({ ...createOptions(store, true, 2), always: { any: (_, __, files) => files.store.list('.').length > 0 } })
    await expect(check).rejects.toThrow("name one, as in files['store-0']")
  })
})

describe('a large real file', () => {
  it.each([
    // Node refuses to read a file of this size whole. It is sparse, so it takes no space.
    ['is read in part', 2 ** 31, '', 'bcd'],
    ['is copied for a write', 2 ** 21, `fs.writeSync(fd, 'X', 2)`, 'bXd'],
    ['is copied for a truncation', 2 ** 21, 'fs.ftruncateSync(fd, 3)', 'bc'],
    ['can be read whole', 2 ** 21, 'fs.writeSync(fd, fs.readFileSync(path), 0, 2, 2)', 'bab'],
  ])('%s', async (_, size, change, expected) => {
    const locate = createProject({
      large: 'abcdef',
      'main.cjs': `const fs = require('fs'), path = __dirname + '/large', fd = fs.openSync(path, 'r+'), bytes = Buffer.alloc(3)
        ${change}
        exports.text = bytes.toString('utf8', 0, fs.readSync(fd, bytes, 0, 3, 1))`,
    })
    truncateSync(locate('large'), size)
    const texts = new Set<string>()
    const programs = { app: { entry: locate('main.cjs') } }
    await checkCluster({ programs, calls: { read: ({ text }) => void texts.add(text) }, faults: [], runs: 1, quiet: true })
    expect([...texts]).toEqual([expected])
  })
})
