import { execFileSync } from 'node:child_process'
import { Session } from 'node:inspector'
import { SourceMap } from 'node:module'
import { pathToFileURL } from 'node:url'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { checkCluster } from '../../api/cluster.ts'
import { clock } from '../../core/clock.ts'
import { createProject } from '../testing/project.ts'

async function readResult(entry: string) {
  let text = ''
  const record = ([node]: { result?: unknown }[]) => {
    text = JSON.stringify(node?.result)
    return true
  }
  await checkCluster({ programs: { app: { entry } }, runs: 1, faults: [], quiet: true, calls: { idle: () => {} }, eventually: { record } })
  return JSON.parse(text)
}

describe('modules evaluate as in Node', () => {
  it.each<[string, Record<string, string>]>([
    [
      'live bindings, re-exports and hoisted imports',
      {
        'main.mjs': `add(); import { count, add } from './all.mjs'; import * as all from './all.mjs'
          export const result = [count, all.count, Object.keys(all), (function () { return this })() ?? 'strict']`,
        'all.mjs': `export * from './counter.mjs'`,
        'counter.mjs': 'export let count = 0; export function add() { count++ }',
      },
    ],
    [
      'top-level await in a cycle',
      {
        'main.mjs': `import { a } from './a.mjs'
          export const result = ['é', a, await 1, -await Promise.resolve(2), await null]
          for await (const item of [Promise.resolve(3)]) result.push(item)`,
        'a.mjs': `import { b } from './b.mjs'; export function name() { return 'a' }; export const a = [await b]`,
        'b.mjs': `import { name } from './a.mjs'; await new Promise((done) => setTimeout(done, 1)); export const b = name()`,
      },
    ],
    [
      'imports of CommonJS',
      {
        'main.mjs': `import flagged, { named } from './flagged.cjs'; import plain from './plain.cjs'
          export const result = [flagged, named, await plain(), (await import('./flagged.cjs')).default, typeof (await import('os')).default]`,
        'flagged.cjs': `Object.defineProperty(exports, '__esModule', { value: true }); exports.default = 1; exports.named = 2`,
        'plain.cjs': `module.exports = async () => (await import('./late.mjs')).default`,
        'late.mjs': 'export default await 4',
      },
    ],
    [
      'conditional exports, createRequire and computed paths',
      {
        'main.mjs': `#!/usr/bin/env node
          import { createRequire } from 'node:module'; import kind from 'dual'; import own from '#own'
          const require = createRequire(import.meta.url), __dirname = import.meta.dirname
          export const result = [kind, own === require('./own'), require('dual'), require(__dirname + '/data'), import.meta.url]`,
        'package.json': '{ "imports": { "#own": "./own.js" } }',
        'own.js': 'exports.own = true',
        'data.json': '\uFEFF{ "a": 1 }',
        'node_modules/dual/package.json': '{ "exports": { "import": "./a.mjs", "require": "./b.js" } }',
        'node_modules/dual/a.mjs': `export default 'import'`,
        'node_modules/dual/b.js': `try { require('absent') } catch (error) { module.exports = error.code }`,
      },
    ],
    [
      'the variables of CommonJS',
      {
        'main.mjs': `export { result } from './outer.cjs'`,
        'outer.cjs': `#!/usr/bin/env node
          const inner = require('./inner.cjs'), path = require.resolve('./inner.cjs'), { loaded } = require.cache[path]
          delete require.cache[path]
          const attempt = () => { try { return require('./flaky.cjs') } catch ({ message }) { return message } }
          exports.result = [inner, loaded, inner === require('./inner.cjs'), attempt(), attempt(), require('./empty.cjs')]
          exports.result.push(require.resolve('hidden', { paths: [__dirname + '/lib'] }), require('process') === process)
          exports.result.push(require('module').createRequire(__filename)('./empty.cjs'), require('module').isBuiltin('fs'))
          exports.result.push(['.js', '.json'].map((extension) => typeof require.extensions[extension]))`,
        'inner.cjs': `const { id, filename, loaded, parent, children } = module, isSloppy = (function () { return this })() !== undefined
          module.exports = [id, filename, loaded, parent.filename, children, this === exports, isSloppy, typeof module.require]`,
        'flaky.cjs': `if (!process.env.HAS_FAILED) { process.env.HAS_FAILED = 'yes'; throw new Error('first') }; module.exports = 'second'`,
        'empty.cjs': 'module.exports = null',
        'lib/node_modules/hidden/index.js': '',
      },
    ],
    [
      'dynamic imports and import.meta',
      {
        'main.mjs': `import { order } from './order.mjs'; import nothing from './nothing.cjs'
          const loading = import(new URL('./late.mjs', import.meta.url)); order.push('importer'); await loading
          const [first, second] = await Promise.all([import('./slow.mjs'), import('./slow.mjs')]), plain = await import('./plain.cjs')
          export const result = [order, first.value, first === second, nothing, plain.named, plain.default]
          result.push(Object.keys(plain).filter((key) => key !== 'module.exports'), import.meta.filename, import.meta.resolve('dual'))
          result.push((await import('#fs')).existsSync(import.meta.filename), (await import('./loads.cjs')).default)
          result.push(await import('./absent.mjs').catch(({ code }) => code))`,
        'order.mjs': 'export const order = []',
        'late.mjs': `import { order } from './order.mjs'; order.push('imported')`,
        'slow.mjs': 'export const value = await new Promise((done) => setTimeout(done, 1, 5))',
        'nothing.cjs': 'module.exports = null',
        'plain.cjs': `exports.named = 1; exports.default = 2; const name = 'hidden'; Object.defineProperty(exports, name, {})`,
        'loads.cjs': `module.exports = ['import', require('./flagged.cjs')]`,
        'flagged.cjs': `Object.defineProperty(exports, '__esModule', { value: true }); exports.named = 1`,
        'package.json': '{ "imports": { "#fs": "fs" } }',
        'node_modules/dual/package.json': '{ "exports": { "node": { "import": "./a.mjs" }, "default": "./b.js" } }',
        'node_modules/dual/a.mjs': '',
        'node_modules/dual/b.js': '',
      },
    ],
    [
      'the type of a package, and awaits behind re-exports',
      {
        'main.mjs': `import './typed/deep/script.js'; import './typed/script.cjs'; import './untyped/script.js'; import './a.cjs.mjs'
          export * from './all.mjs'; import { late } from './all.mjs'; import fallback from './late.mjs'
          export const result = [globalThis.modes, late, fallback]`,
        ...Object.fromEntries(
          ['typed/deep/script.js', 'typed/script.cjs', 'untyped/script.js', 'a.cjs.mjs'].map((path) => [
            path,
            `(globalThis.modes ??= []).push((function () { return this })() ? 'sloppy' : 'strict')`,
          ]),
        ),
        'typed/package.json': '{ "type": "module" }',
        'untyped/package.json': '{}',
        'all.mjs': `export * from './late.mjs'`,
        'late.mjs': `export const late = await 'require("./absent.mjs")'; export default 1`,
      },
    ],
  ])('%s', async (_, files) => {
    const entry = createProject(files)('main.mjs')
    const script = 'import(process.argv[1]).then(({ result }) => console.log(JSON.stringify(result)))'
    expect(await readResult(entry)).toEqual(JSON.parse(execFileSync(process.execPath, ['-e', script, entry], { encoding: 'utf8' })))
  })
})

describe('TypeScript', () => {
  it.each(['module', 'commonjs'])('resolves aliases and extensions in a project of type %s', async (type) => {
    const locate = createProject({
      'package.json': JSON.stringify({ type }),
      'tsconfig.json': '{ "compilerOptions": { "paths": { "@/*": ["./lib/*"] } } }',
      'main.ts': `import { Color, Unused } from './color.js'; import one from '@/one'; import express from 'express'
        export const result: Unused = [Color.Green, one, typeof express, require.main === module, process.argv[1] === __filename]`,
      'color.ts': 'export enum Color { Red, Green }; export type Unused = unknown',
      'lib/one/index.ts': 'export default await 1',
    })
    expect(await readResult(locate('main.ts'))).toEqual([1, 1, 'function', true, true])
  })

  it('resolves a folder to its index, and not to a file of the same name', async () => {
    const locate = createProject({
      'store.ts': `export const name = 'file'`,
      'store/index.ts': `export const name = 'index'`,
      'store/main.ts': `import * as a from '.'; import * as b from '../store/'; import * as c from '../store'
        export const result = [a.name, b.name, c.name]`,
    })
    expect(await readResult(locate('store/main.ts'))).toEqual(['index', 'index', 'file'])
  })

  const failing = { 'main.ts': 'interface A {\n  a: 1\n}\nexport function fail(): A {\n  throw new Error("planted")\n}\nfail()' }

  it('shows source lines in stacks', async () => {
    const entry = createProject(failing)('main.ts')
    const error = await readResult(entry).catch((thrown) => thrown)
    expect(error.message).toContain('app throws Error: planted')
    expect(error.cause.stack).toContain(`at fail (${entry}:5:9)`)
  })

  it('shows source lines among the frames of plain files', async () => {
    const locate = createProject({
      'main.ts': `import { call } from './plain.cjs'\ntype A = 1\nexport const result = call(function inner() { return new Error('planted').stack })`,
      'plain.cjs': 'exports.call = function call(body) { return body() }',
    })
    expect((await readResult(locate('main.ts'))).split('\n').slice(0, 3)).toEqual([
      'Error: planted',
      `    at inner (${locate('main.ts')}:3:54)`,
      expect.stringContaining(`(${locate('plain.cjs')}:1:`),
    ])
  })

  it('gives debuggers a source map', async () => {
    const entry = createProject({ 'main.ts': 'type A = 1\n\ndebugger\nexport const result: A = 1' })('main.ts')
    const session = new Session()
    const maps = new Map<string, string | undefined>()
    const stops: unknown[] = []
    session.connect()
    session.on('Debugger.scriptParsed', ({ params }) => maps.set(params.scriptId, params.sourceMapURL))
    session.on('Debugger.paused', ({ params }) => {
      const { scriptId = '', lineNumber = 0, columnNumber = 0 } = params.callFrames[0]?.location ?? {}
      stops.push(new SourceMap(JSON.parse(atob(maps.get(scriptId)?.split(',')[1] ?? ''))).findEntry(lineNumber, columnNumber))
      session.post('Debugger.resume')
    })
    session.post('Debugger.enable')
    await readResult(entry).finally(() => session.disconnect())
    expect(stops[0]).toMatchObject({ originalSource: pathToFileURL(entry).href, originalLine: 2 })
  })

  it('locates a syntax error', async () => {
    const locate = createProject({ 'main.ts': `import './other.ts'`, 'other.ts': '\nconst = 1' })
    await expect(readResult(locate('main.ts'))).rejects.toThrow(`${locate('other.ts')}:2:7 cannot be compiled`)
  })
})

it('names a native addon, unless the program can do without it', async () => {
  const locate = createProject({
    'needs.js': `require('native')`,
    'tries.js': `try { require('native') } catch { exports.result = 'fallback' }`,
    'node_modules/native/index.node': '',
  })
  await expect(readResult(locate('needs.js'))).rejects.toThrow(/^checkCluster: native is a native addon/)
  expect(await readResult(locate('tries.js'))).toBe('fallback')
})

it('loads a module that creates a TLS socket only to inspect it', async () => {
  const main = `const { TLSSocket } = require('tls'), { PassThrough } = require('stream')
    exports.result = new TLSSocket(new PassThrough())._handle._parentWrap.constructor.name`
  expect(await readResult(createProject({ 'main.js': main })('main.js'))).toBe('JSStreamSocket')
})

it('reports a violation that a shared package hides, even if no time is left to search again', async () => {
  const locate = createProject({
    'main.js': `exports.isFresh = require('counter').starts++ === 0`,
    'node_modules/counter/index.js': 'exports.starts = 0',
  })
  let nowMs = 0
  vi.spyOn(clock, 'now').mockImplementation(() => nowMs)
  onTestFinished(() => void vi.restoreAllMocks())
  let firstDraw: number | undefined
  const check = checkCluster({
    programs: { app: { entry: locate('main.js') } },
    faults: [],
    quiet: true,
    calls: { idle: () => {} },
    // Time runs out during the audit of the second plan.
    beforeRun: () => (nowMs += 7000),
    eventually: {
      isFirstPlanOrStale: ([node]) => {
        node.draw ??= Math.random()
        firstDraw ??= node.draw
        return node.draw === firstDraw || !node.isFresh
      },
    },
  })
  await expect(check).rejects.toThrow('isFirstPlanOrStale is violated')
})
