import { pbkdf2Sync } from 'node:crypto'
import { describe, expect, it } from 'vitest'
import { type ClusterProgramOptions, checkCluster } from '../../api/cluster.ts'
import { createProject } from '../testing/project.ts'
import { observeStarts } from './testing/starts.ts'

const check = <Name extends string>(options: ClusterProgramOptions<Name>) => checkCluster({ runs: 20, quiet: true, ...options })

/** Returns the results of the calls of `run`, which `main.mjs` exports. */
async function listResults(files: Record<string, string>, settings = {}) {
  const results = new Set<string>()
  const programs = { app: { entry: createProject(files)('main.mjs'), ...settings } }
  await check({ programs, runs: 8, calls: { run: async (node) => void results.add(JSON.stringify(await node.run())) } })
  return [...results].sort().map((text) => JSON.parse(text))
}

it.each([[[]], [['single']]])('hides the globals of a package from its other copies, with isolate: %j', async (isolate) => {
  const files = {
    'main.mjs': `import 'single'; export const run = () => isSingleLoaded`,
    'node_modules/single/index.js': `if ('isSingleLoaded' in globalThis) throw new Error('loaded twice'); globalThis.isSingleLoaded = true`,
  }
  const programs = { app: { entry: createProject(files)('main.mjs'), count: 2, isolate } }
  const { summary } = await check({ programs, calls: { run: (node) => node.run() } })
  expect(summary).not.toContain('keeps state')
  expect(globalThis).not.toHaveProperty('isSingleLoaded')
})

describe('a crash', () => {
  const remembering = (entry: string, settings = {}): ClusterProgramOptions<'app'> => ({
    programs: { app: { entry, ...settings } },
    calls: { add: (node, item) => node.items.add(item) && item },
    always: { remembers: ({ app }, history) => history.every(({ type, value }) => type !== 'ok' || app[0].items.has(value)) },
  })
  const store = { 'node_modules/store/index.js': 'exports.items = new Set()' }

  it.each([
    ['a module', { 'main.mjs': `export * from './state.cjs'`, 'state.cjs': 'exports.items = new Set()' }, {}],
    ['a global', { 'main.mjs': 'globalThis.savedItems ??= new Set(); export const items = savedItems' }, {}],
    [
      "a package's global",
      { 'main.mjs': `export * from 'store'`, 'node_modules/store/index.js': 'exports.items = global.savedItems ??= new Set()' },
      {},
    ],
    ['a listed package', { 'main.mjs': `export * from 'store'`, ...store }, { isolate: ['store'] }],
    ['a package that is not listed', { 'main.mjs': `export * from 'store'`, ...store }, {}],
  ])('empties the variables of %s, also in a replay', async (_, files, settings) => {
    const options = { ...remembering(createProject(files)('main.mjs'), settings), faults: ['crash'] as const }
    const error = await check(options).catch((thrown) => thrown)
    expect(error.message).toMatch(/remembers is violated.*add\(\d+\) on app returns.*app crashes/s)
    await expect(check({ ...options, replay: error.replay })).rejects.toThrow('remembers is violated')
    expect(globalThis).not.toHaveProperty('savedItems')
  })

  it('never strikes a program without an entry', async () => {
    const entry = createProject({ 'main.mjs': '' })('main.mjs')
    const { faults } = await check({ programs: { app: { entry, spare: ['crash'] }, client: {} }, calls: { idle: () => {} }, runs: 10 })
    expect(faults.crash).toBe(0)
  })

  it('spares a program', async () => {
    const entry = createProject({ 'main.mjs': 'export const items = new Set()' })('main.mjs')
    const { faults } = await check(remembering(entry, { spare: ['crash'] }))
    expect(faults.crash).toBe(0)
    expect(faults.pause).toBeGreaterThan(0)
  })

  it('causes no false alarm by leaving a shared package locked', async () => {
    const locate = createProject({
      'main.mjs': `import lock from 'wrapper'; await lock(); export { lock }`,
      'node_modules/wrapper/index.js': `module.exports = require('mutex')`,
      'node_modules/helper/index.js': '',
      'node_modules/mutex/index.js': `require('helper'); let last = Promise.resolve()
        module.exports = () => (last = last.then(() => new Promise((done) => setTimeout(done, 20))))`,
    })
    const run = (isolate: string[]) =>
      check({ programs: { app: { entry: locate('main.mjs'), isolate } }, calls: { lock: (node) => node.lock() } })
    expect((await run([])).summary).toContain('The package mutex keeps state')
    expect((await run(['mutex'])).summary).not.toContain('keeps state')
  })
})

describe('a program', () => {
  it('is up only once its top-level await has finished', async () => {
    const start = 'new Promise((done) => setTimeout(done, 5)).then(() => { isReady = true })'
    const locate = createProject({
      'awaits.mjs': `export let isReady = false; await ${start}`,
      'hurries.mjs': `export let isReady = false; ${start}`,
    })
    const run = (name: string) =>
      check({ programs: { app: { entry: locate(name) } }, always: { ready: (nodes) => nodes.every(({ isReady }) => isReady) }, runs: 2 })
    await run('awaits.mjs')
    await expect(run('hurries.mjs')).rejects.toThrow('ready is violated')
  })

  it('has its own classes on each node, also from packages', async () => {
    const locate = createProject({ 'main.mjs': `export { Item } from 'items'`, 'node_modules/items/index.js': 'exports.Item = class {}' })
    const { results } = await observeStarts({ app: { entry: locate('main.mjs'), count: 2 } }, { observe: ({ Item }) => Item })
    expect(results).toEqual([expect.any(Function), expect.any(Function)])
    expect(results[0]).not.toBe(results[1])
  })

  it('has its own environment, also in packages', async () => {
    const files = {
      'main.mjs': `import os from 'node:os'; import 'configure'; import read from 'read'
        process.env.STARTS = Number(process.env.STARTS ?? 0) + 1
        export const run = () => [os.hostname(), process.argv[2], ...['INDEX', 'STARTS', 'CONFIGURED', 'VITEST'].map(read)]`,
      'node_modules/configure/index.js': `process.env.CONFIGURED = 'yes'`,
      'node_modules/read/index.js': `const { env } = require('process'); module.exports = (name) => env[name] ?? 'undefined'`,
    }
    expect(await listResults(files, { count: 2, args: ['-v'], env: (index: number) => ({ INDEX: index }) })).toEqual([
      ['app-0', '-v', '0', '1', 'yes', 'undefined'],
      ['app-1', '-v', '1', '1', 'yes', 'undefined'],
    ])
    expect(process.env).not.toHaveProperty('STARTS')
  })

  it('runs the functions that a property calls, also after await', async () => {
    const entry = createProject({ 'main.mjs': 'export async function name() { await null; return process.env.HOSTNAME }' })('main.mjs')
    const { untested } = await check({
      programs: { a: { entry }, b: { entry, count: 2 } },
      runs: 2,
      eventually: { named: async ({ b }) => (await Promise.all(b.map((node) => node.name()))).join() === 'b-0,b-1' },
      always: { observed: () => true },
    })
    expect(untested).toEqual(['named'])
  })

  it('shows its clock and environment to packages and saved functions in a nested method', async () => {
    const hostOfTest = process.env['HOSTNAME']
    const locate = createProject({
      'main.mjs': `import process from 'node:process'
        export { default as library } from 'library'
        export const describe = () => Date.now() + process.env.HOSTNAME
        export const store = Object.freeze({ get description() { return describe() } })`,
      'node_modules/library/index.js': `// A source may contain any character: é, \0.
        globalThis.Error = Error
        const { now } = Date
        exports.describe = () => now() + process.env.HOSTNAME
        exports.isDate = (value) => value.constructor === Date`,
    })
    const { faults } = await check({
      programs: { b: { entry: locate('main.mjs'), count: 2 } },
      faults: ['crash'],
      clockSkewMs: 100,
      always: {
        described: ({ b }) => {
          const expected = b.map((node) => node.describe())
          const libraries = b.map((node) => node.library)
          expect(libraries.map((library) => library.describe())).toEqual(expected)
          expect(b.map((node) => node.store.description)).toEqual(expected)
          return process.env['HOSTNAME'] === hostOfTest
        },
        sameClass: ({ b }) => b.every((node) => node.library.isDate(new Date())),
      },
    })
    expect(faults.skew).toBeGreaterThan(0)
  })

  it('uses its own clock, host and files in a nested method that is only a built-in function', async () => {
    const main = `import fs from 'node:fs'; import { readFile } from 'node:fs/promises'
      import { hostname } from 'node:os'; import { promisify } from 'node:util'
      export { default as library } from 'library'
      fs.writeFileSync('name', hostname())
      export const readTime = () => Date.now()
      export const store = { now: Date.now, hostname, readFile, read: promisify(fs.readFile), load: fs.readFileSync.bind(fs, 'name') }`
    const locate = createProject({ 'main.mjs': main, 'node_modules/library/index.js': 'exports.now = Date.now' })
    const seen = new Set<string>()
    const { faults } = await check({
      programs: { b: { entry: locate('main.mjs'), count: 2 } },
      faults: ['crash'],
      clockSkewMs: 100,
      always: { timed: ({ b }) => b.every(({ store, library, readTime }) => store.now() === readTime() && library.now() === readTime()) },
      eventually: {
        named: async ({ b }) => {
          for (const { store } of b)
            seen.add([store.hostname(), store.load(), await store.read('name'), await store.readFile('name')].join())
          return true
        },
      },
    })
    expect(faults.skew).toBeGreaterThan(0)
    expect([...seen].sort()).toEqual(['b-0,b-0,b-0,b-0', 'b-1,b-1,b-1,b-1'])
    expect(Object.getOwnPropertyDescriptor(Date, 'now')).toHaveProperty('writable', true)
  })

  it('uses its own files in a nested method after another node has wrapped a function of fs', async () => {
    const main = `const fs = require('node:fs'); const assert = require('node:assert')
      fs.writeFileSync('name', process.env.HOSTNAME)
      const { readFileSync } = fs
      if (!readFileSync.isWrapper) {
        const wrapper = Object.assign((...args) => readFileSync(...args), { isWrapper: true })
        fs.readFileSync = wrapper
        assert.equal(fs.readFileSync, wrapper)
      }
      const clone = Object.create(null, Object.getOwnPropertyDescriptors(fs))
      clone.readFileSync = () => 'clone'
      exports.store = { load: () => fs.readFileSync('name', 'utf8') }`
    const seen = new Set<string>()
    await check({
      programs: { b: { entry: createProject({ 'main.cjs': main })('main.cjs'), count: 2 } },
      faults: ['crash'],
      eventually: { named: ({ b }) => seen.add(b.map(({ store }) => store.load()).join()).size > 0 },
    })
    expect([...seen]).toEqual(['b-0,b-1'])
  })

  it('uses its own sockets, timers and global variables in a nested method', async () => {
    const main = `import { createServer } from 'node:http'
      globalThis.ownName = process.env.HOSTNAME
      createServer((_, response) => response.end(ownName)).listen(3000)
      export const client = {
        async readNames() {
          const later = await new Promise((resolve) => setTimeout(() => resolve(ownName), 1))
          return [later, await (await fetch('http://localhost:3000')).text()]
        },
      }`
    const seen = new Set<string>()
    await check({
      programs: { b: { entry: createProject({ 'main.mjs': main })('main.mjs'), count: 2 } },
      faults: ['crash'],
      eventually: {
        named: async ({ b }) => {
          seen.add((await Promise.all(b.map(({ client }) => client.readNames()))).join())
          return true
        },
      },
    })
    expect([...seen]).toEqual(['b-0,b-0,b-1,b-1'])
  })

  it('sees its own files, environment and clock in a nested method that a property calls', async () => {
    const main = `import { promises, readFileSync, writeFileSync } from 'node:fs'
      writeFileSync('name', process.env.HOSTNAME)
      export const readTime = () => Date.now()
      export const stores = [{
        readTimes: () => [Date.now(), new Date().getTime()],
        readNames: async () => [await promises.readFile('name', 'utf8'), readFileSync('name', 'utf8'), process.env.HOSTNAME],
      }]`
    const { faults } = await check({
      programs: { b: { entry: createProject({ 'main.mjs': main })('main.mjs'), count: 2 } },
      faults: [],
      clockSkewMs: 100,
      always: { timed: ({ b }) => b.every(({ stores, readTime }) => stores[0].readTimes().every((ms: number) => ms === readTime())) },
      eventually: {
        named: async ({ b }) => (await Promise.all(b.map(({ stores }) => stores[0].readNames()))).join() === 'b-0,b-0,b-0,b-1,b-1,b-1',
      },
    })
    expect(faults.skew).toBeGreaterThan(0)
  })

  it('hashes and compresses asynchronously', async () => {
    const main = `import { pbkdf2 } from 'node:crypto'; import zlib from 'node:zlib'; import { promisify } from 'node:util'
      export const run = async () => [
        (await promisify(pbkdf2)('a', 'b', 1, 4, 'sha1')).toString('hex'),
        (await crypto.subtle.digest('SHA-256', Buffer.from('a'))).byteLength,
        (await promisify(zlib.gunzip)(await promisify(zlib.gzip)(Buffer.alloc(40_000)))).length,
        await promisify(zlib.gunzip)('damaged').catch(({ code }) => code),
      ]`
    expect(await listResults({ 'main.mjs': main })).toEqual([
      [pbkdf2Sync('a', 'b', 1, 4, 'sha1').toString('hex'), 32, 40_000, 'Z_DATA_ERROR'],
    ])
  })

  it.each(['unhandledRejection', 'uncaughtException'])('survives an error if it listens for %s and does not exit', async (event) => {
    const createFiles = (listener: string) => ({
      'main.mjs': `process.on('${event}', ${listener}); export const run = () => (Promise.reject(new Error('planted')), 1)`,
    })
    expect(await listResults(createFiles('console.log'))).toEqual([1])
    await expect(listResults(createFiles('() => process.exit(3)'))).rejects.toThrow(
      'app exits with status 3 after an uncaught Error: planted',
    )
  })
})
