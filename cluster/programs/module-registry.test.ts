import { describe, expect, it } from 'vitest'
import { createProject } from '../testing/project.ts'
import { observeProject, observeStarts } from './testing/starts.ts'

const counter = 'let count = 0; exports.observe = () => ++count;'
const kept = [1, 2]
const discarded = [1, 1]

describe('a restart', () => {
  const createFiles = (source: string): Record<string, string> => ({
    'main.cjs': `module.exports = require('@scope/counter')`,
    'node_modules/@scope/counter/index.js': counter + source,
    'node_modules/middle/index.js': `require('base')`,
    'node_modules/base/index.js': '',
  })

  it.each([
    ['keeps a package', '', {}, kept],
    ['keeps a package if another is listed', '', { isolate: ['base'] }, kept],
    ['keeps a package that imports kept ones', `require('middle')`, {}, kept],
    ['discards a listed package', '', { isolate: ['@scope/counter'] }, discarded],
    ['discards a package that imports a listed one indirectly', `require('middle')`, { isolate: ['base'] }, discarded],
    ['discards a package that has set a variable', `process.env.SET = 'yes'`, {}, discarded],
    ['discards a package that has started a timer', 'setTimeout(() => {}, 1)', {}, discarded],
    ['discards a package that has drawn a random number', 'Math.random()', {}, discarded],
    ['discards a package that has drawn a UUID', `require('crypto').randomUUID()`, {}, discarded],
    ['discards every package in an exact run', '', { isExact: true }, discarded],
  ])('%s', async (_, source, options, expected) => {
    const { results, host } = await observeProject(createFiles(source), { starts: 2, ...options })
    expect(results).toEqual(expected)
    expect(host.sharesPackages).toBe(expected === kept)
  })

  it('keeps the packages that a discarded one imports', async () => {
    const files = { ...createFiles(''), 'main.cjs': `module.exports = require('outer')` }
    const outer = { 'node_modules/outer/index.js': `module.exports = require('@scope/counter')` }
    const { results, host } = await observeProject({ ...files, ...outer }, { starts: 2, isolate: ['outer'] })
    expect([results, host.sharesPackages]).toEqual([kept, true])
  })

  it('discards the package that contains the entry', async () => {
    const files = { 'node_modules/server/main.js': `module.exports = require('./counter.js')`, 'node_modules/server/counter.js': counter }
    expect((await observeProject(files, { starts: 2 })).results).toEqual(discarded)
  })

  it('evaluates a package again if the crash has interrupted its top-level await', async () => {
    const files = {
      'main.mjs': `const fs = require('fs'); export const isFirst = !fs.existsSync('started'); fs.writeFileSync('started', '')
        process.env.DELAY_MS = isFirst ? 1e6 : 1
        const loading = import('slow'); export const observe = () => isFirst || loading.then(({ value }) => value)`,
      'node_modules/slow/package.json': '{ "type": "module", "main": "index.js" }',
      'node_modules/slow/index.js': `export const value = await new Promise((done) => setTimeout(done, Number(process.env.DELAY_MS), 'loaded'))`,
    }
    expect((await observeProject(files, { starts: 2 })).results).toEqual([true, 'loaded'])
  })

  it.each([
    ['keeps the global of a kept package', `require('sets')`, [], kept],
    ['discards the global of a discarded package', `require('sets')`, ['sets'], discarded],
    ['discards the global of the project', 'global.starts ??= { count: 0 }', [], discarded],
  ])('%s', async (_, source, isolate, expected) => {
    const files = {
      'main.cjs': `${source}; exports.observe = () => ++starts.count`,
      'node_modules/sets/index.js': 'globalThis.starts ??= { count: 0 }',
    }
    expect((await observeProject(files, { starts: 2, isolate })).results).toEqual(expected)
  })
})

describe('a global variable', () => {
  it('exists only for the node that assigns it, even if it is undefined', async () => {
    const main = `if (process.env.HOSTNAME === 'app-0') globalThis.assigned = undefined
      exports.observe = () => ['assigned', 'absent', 'undefined', 'performance'].map((name) => name in globalThis)`
    expect((await observeProject({ 'main.cjs': main }, { count: 2 })).results).toEqual([
      [true, false, true, true],
      [false, false, true, true],
    ])
  })

  it('of Node keeps its value for the nodes that do not replace it', async () => {
    const main = `if (process.env.HOSTNAME === 'app-0') globalThis.escape = () => 'replaced'; exports.observe = () => escape(' ')`
    expect((await observeProject({ 'main.cjs': main }, { count: 2 })).results).toEqual(['replaced', '%20'])
  })

  it('that is constant ignores an assignment', async () => {
    const main = 'globalThis.Infinity = 1; exports.observe = () => [globalThis.Infinity, global === globalThis]'
    expect((await observeProject({ 'main.cjs': main })).results).toEqual([[Number.POSITIVE_INFINITY, true]])
  })
})

it('warns once of each listed package that was never loaded, and suggests a loaded one', async () => {
  const entry = createProject({ 'main.cjs': `require('cache')`, 'node_modules/cache/index.js': '' })('main.cjs')
  const { host } = await observeStarts({ app: { entry, count: 2, isolate: ['cache', 'cachee'] }, plain: { entry }, client: {} })
  expect(host.listUnusedOptions()).toEqual([expect.stringMatching(/^programs.app.isolate lists cachee, which was never loaded.*\bcache\b/)])
  expect(host.sharesPackages).toBe(true)
})

describe('require', () => {
  it('refuses a module with top-level await', async () => {
    const loading = observeProject({ 'main.cjs': `require('./slow.mjs')`, 'slow.mjs': 'await 1' })
    await expect(loading).rejects.toMatchObject({
      code: 'ERR_REQUIRE_ASYNC_MODULE',
      message: expect.stringMatching(/slow.mjs .*import\(\)/),
    })
  })

  it('returns the export named module.exports of an ES module, unlike import', async () => {
    const files = {
      'main.cjs': `exports.observe = async () => [require('./both.mjs'), (await import('./both.mjs')).value, require('./plain.mjs').value]`,
      'both.mjs': `export const value = 1; export { value as 'module.exports' }`,
      'plain.mjs': 'export const value = 2',
    }
    expect((await observeProject(files)).results).toEqual([[1, 1, 2]])
  })

  it('offers to load TypeScript', async () => {
    expect((await observeProject({ 'main.cjs': `exports.observe = () => '.ts' in require.extensions` })).results).toEqual([true])
  })

  it.each([
    ['node_modules/native/index.node', /native is a native addon.*use a JavaScript package/],
    ['build/own.node', /\/build\/own.node is a native addon/],
  ])('refuses the addon %s, also in a static import', async (path, message) => {
    const loading = observeProject({ 'main.ts': `import './${path}'`, [path]: '\0' })
    await expect(loading).rejects.toMatchObject({ code: 'impure', message: expect.stringMatching(message) })
  })
})

it('marks only the entry as the main module', async () => {
  const files = {
    'main.mjs': `import { isMain } from './other.mjs'; export const observe = () => [import.meta.main, isMain, require.main.parent]`,
    'other.mjs': 'export const isMain = import.meta.main',
  }
  expect((await observeProject(files)).results).toEqual([[true, false, null]])
})
