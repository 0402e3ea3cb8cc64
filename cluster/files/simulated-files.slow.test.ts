import fs, { existsSync, readFileSync, truncateSync } from 'node:fs'
import { pathToFileURL } from 'node:url'
import { describe, expect, it } from 'vitest'
import { type ClusterProgramOptions, checkCluster } from '../../api/cluster.ts'
import { createProject } from '../testing/project.ts'
import { runLives } from './testing/lives.ts'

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
  ])('reveal %s, and pass its fix', async (_, source, loseUnsyncedWrites, evidence) => {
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
    await checkCluster({ ...options, always: { real: () => readFileSync(import.meta.filename, 'utf8').includes('node:fs') } })
    await expect(checkCluster({ ...options, always: { absent: () => !existsSync('/srv/store/items') } })).rejects.toThrow(
      "use its third argument: files['store'].read('/srv/store/items')",
    )
  })

  it('must be selected by host if a program has several nodes', async () => {
    const check = checkCluster({ ...createOptions(store, true, 2), always: { any: (_, __, files) => files.store.list('.').length > 0 } })
    await expect(check).rejects.toThrow("name one, as in files['store-0']")
  })
})

describe('a record that is overwritten in place', () => {
  const main = `const fs = require('fs'), fd = fs.openSync(__dirname + '/table', 'r+'), position = Number(process.argv[2])
    exports.record = fs.readFileSync(fd, 'utf8').slice(position, position + 4)
    exports.set = (value) => fs.writeSync(fd, String(value % 10).repeat(4), position)`

  function check(position: number, loseUnsyncedWrites: boolean): Promise<unknown> {
    const entry = createProject({ table: '0'.repeat(1024), 'main.cjs': main })('main.cjs')
    return checkCluster({
      programs: { app: { entry, args: [String(position)] } },
      calls: { set: (node, value) => node.set(value) },
      always: { isWhole: (nodes) => nodes.every(({ record }) => new Set(record).size === 1) },
      faults: ['crash'],
      loseUnsyncedWrites,
      runs: 12,
      quiet: true,
    })
  }

  it('is torn by a power failure if it crosses a sector', async () => {
    await expect(check(510, true)).rejects.toMatchObject({ property: 'isWhole', message: expect.stringContaining('torn after') })
  })

  it.each([
    ['a power failure if it lies within a sector', 508, true],
    ['the default crash even if it crosses a sector', 510, false],
  ])('survives %s', async (_, position, loseUnsyncedWrites) => {
    expect(await check(position, loseUnsyncedWrites)).toMatchObject({ untested: [] })
  })
})

describe('a property that uses node:fs', () => {
  const main = `const fs = require('fs')
    fs.mkdirSync(__dirname + '/old/inner', { recursive: true })
    fs.writeFileSync(__dirname + '/old/inner/file', '')
    fs.renameSync(__dirname + '/old', __dirname + '/new')
    fs.chmodSync(__dirname + '/changed', 0o600)`

  function check(use: (locate: (path: string) => string) => unknown): Promise<unknown> {
    const locate = createProject({ 'main.cjs': main, changed: '', unchanged: '' })
    const uses = (): boolean => {
      use(locate)
      return true
    }
    return checkCluster({
      programs: { app: { entry: locate('main.cjs') } },
      always: { uses },
      calls: { idle() {} },
      faults: [],
      runs: 1,
      quiet: true,
    })
  }

  it.each<[string, Parameters<typeof check>[0], RegExp]>([
    ['a folder', (at) => fs.readdirSync(at('new')), /a property called fs.readdirSync on \S+new, .*files\['app'\].list\('\S+new'\)/],
    ['a folder that it opens', (at) => fs.promises.opendir(at('new')), /called fs.promises.opendir .*\.list\(/],
    ['the parent of a new entry', (at) => fs.statSync(at('')), /called fs.statSync /],
    ['a file in a renamed folder', (at) => fs.realpathSync.native(at('new/inner/file')), /called fs.realpathSync.native .*\.read\(/],
    ['a file with new permissions', (at) => fs.realpath.native(at('changed'), () => {}), /called fs.realpath.native /],
    ['a URL', (at) => fs.existsSync(pathToFileURL(at('new'))), /called fs.existsSync /],
    ['a buffer', (at) => fs.existsSync(Buffer.from(at('new'))), /called fs.existsSync /],
  ])('is refused a path that a node has changed: %s', async (_, use, message) => {
    await expect(check(use)).rejects.toMatchObject({ code: 'impure', message: expect.stringMatching(message) })
  })

  it('may use the descriptor of an unchanged file, and its writes do not last', async () => {
    let path = ''
    await check((at) => {
      path = at('unchanged')
      fs.writeSync(fs.openSync(path, 'a'), 'text')
    })
    expect(readFileSync(path, 'utf8')).toBe('')
  })

  it('is told of its third argument only if a file is missing', async () => {
    await expect(check((at) => fs.readFileSync(at('absent')))).rejects.toThrow(/ENOENT.*third argument/)
    await expect(check((at) => fs.readdirSync(at('unchanged')))).rejects.toThrow(/ENOTDIR(?!.*third argument)/)
  })
})

it('counts a change to a file, but not a read, as the activity of nodes that exchange no message', async () => {
  const locate = createProject({ 'main.cjs': `exports.use = (name) => void require('fs')[name](__dirname + '/file', 'utf8')`, file: '' })
  const check = (name: string): Promise<unknown> =>
    checkCluster({
      programs: { app: { entry: locate('main.cjs') }, client: {} },
      calls: { use: { nodes: 'app', run: (node) => node.use(name) } },
      always: { constant: (_nodes, _history, files) => files.client.read('absent') === undefined },
      runs: 1,
      faults: [],
      quiet: true,
    })
  expect(await check('writeFileSync')).toMatchObject({ untested: ['constant'] })
  await expect(check('readFileSync')).rejects.toThrow('nothing was tested')
})

it('lets a function that a node has saved reach real files after its check, and simulated ones in the next', async () => {
  const path = createProject({ file: 'real' })('file')
  let saved = fs.writeFileSync
  await runLives([() => (saved = fs.writeFileSync)])
  saved(path, 'outside')
  expect((await runLives([() => saved(path, 'inside')]))[0]?.outputs).toContain(`write ${path}: inside`)
  expect(readFileSync(path, 'utf8')).toBe('outside')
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
