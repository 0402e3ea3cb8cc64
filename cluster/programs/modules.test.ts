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
    beforeRun: () => (nowMs += 10_000),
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
