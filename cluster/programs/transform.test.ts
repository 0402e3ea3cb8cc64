import { describe, expect, it } from 'vitest'
import { createProject } from '../testing/project.ts'
import { observeProject, observeStarts } from './testing/starts.ts'

const createConfig = (compilerOptions: object): Record<string, string> => ({ 'tsconfig.json': JSON.stringify({ compilerOptions }) })
const isStrict = '(function () { return this === undefined })()'

it.each<[string, Record<string, string>, unknown]>([
  ['TypeScript with exports is strict', { 'main.ts': `export const observe = (): boolean => ${isStrict}` }, true],
  ['TypeScript that is CommonJS is not strict', { 'main.ts': `exports.observe = (): boolean => ${isStrict}` }, false],
  ['JavaScript with exports needs no type in package.json', { 'main.js': `export const observe = () => ${isStrict}` }, true],
  [
    'a default import in TypeScript for CommonJS respects __esModule',
    {
      'main.ts': `import value from './a.cjs'; export const observe = () => value`,
      'a.cjs': 'exports.__esModule = true; exports.default = 1',
    },
    1,
  ],
  [
    'a default import in undeclared JavaScript ignores __esModule',
    {
      'main.js': `import value from './a.cjs'; export const observe = () => value`,
      'a.cjs': 'exports.__esModule = true; exports.default = 1',
    },
    { __esModule: true, default: 1 },
  ],
  [
    'an import of TypeScript that is CommonJS ignores __esModule',
    {
      'main.mjs': `import value from './a.cts'; export const observe = () => value`,
      'a.cts': 'exports.__esModule = true; exports.default = 1',
    },
    { __esModule: true, default: 1 },
  ],
  [
    'an import of an undeclared ES module gets its default export',
    { 'main.mjs': `import value from './a.js'; export const observe = () => value`, 'a.js': 'export default 1' },
    1,
  ],
  [
    'TypeScript for CommonJS imports the require condition, also with top-level await',
    {
      'main.ts': `import { kind } from 'dual'; await 0; export const observe = () => kind`,
      'node_modules/dual/package.json': '{ "exports": { "import": "./absent.mjs", "require": "./a.js" } }',
      'node_modules/dual/a.js': `exports.kind = 'require'`,
    },
    'require',
  ],
  [
    'JSX follows tsconfig.json',
    {
      'main.tsx': `const h = (tag: string) => tag; export const observe = () => [<a />, require('./view.jsx'), require('./list.jsx').list]`,
      'view.jsx': 'const h = (tag) => tag; module.exports = <b />',
      'list.jsx': `const h = (tag) => tag; export const list = <ul>it's (</ul>`,
      ...createConfig({ jsx: 'react', jsxFactory: 'h' }),
    },
    ['a', 'b', 'ul'],
  ],
  [
    'a package does not follow tsconfig.json',
    {
      'main.ts': `import { Item } from 'items/index.ts'; class Own { field?: 1 }
        export const observe = () => [new Own(), new Item()].map((item) => Object.keys(item))`,
      'node_modules/items/index.ts': 'export class Item { field?: 1 }',
      ...createConfig({ useDefineForClassFields: false }),
    },
    [[], ['field']],
  ],
  [
    'functions keep names that the compiler needs',
    { 'main.mjs': 'function require() {}; export const observe = () => require.name' },
    'require',
  ],
  [
    'awaits may follow other text, also in a loop',
    {
      'main.mjs': `const all = ['for ', await 1]; /* é */ for await (const item of [await 2]) all.push(item)
        export const observe = () => all`,
    },
    ['for ', 1, 2],
  ],
  ['a module may import itself', { 'main.mjs': `import * as self from './main.mjs'; export const one = 1, observe = () => self.one` }, 1],
])('%s', async (_, files, expected) => {
  expect((await observeProject(files)).results).toEqual([expected])
})

it.each([
  ['a syntax error', 'export {}; const = 1', ':1:18 cannot be compiled: Expected identifier'],
  ['a syntax error that the scan for imports meets', 'import ("', ':1:10 cannot be compiled: Unterminated string'],
  ['an await that cannot be rewritten', 'export {}; for  await (const a of []);', 'cannot be compiled'],
])('rejects %s before the first run', async (_, source, message) => {
  await expect(observeProject({ 'main.js': source })).rejects.toMatchObject({
    code: 'bad-option',
    message: expect.stringContaining(message),
  })
})

describe('decorators', () => {
  const decorated = `const mark = (target: unknown) => {}
    @mark class Service {}
    export const observe = () => 'compiled by esbuild'`
  /** A stand-in for the project's compiler, whose output reports its input. */
  const typescript = {
    'node_modules/typescript/index.js': `exports.transpileModule = (source, options) =>
      ({ outputText: 'export const observe = () => (' + JSON.stringify({ source, ...options }) + ')' })`,
  }
  const metadata = { experimentalDecorators: true, emitDecoratorMetadata: true }

  it("are compiled by the project's TypeScript if they need metadata", async () => {
    const entry = createProject({ 'main.ts': decorated, ...typescript, ...createConfig({ ...metadata, sourceMap: true }) })('main.ts')
    const compilerOptions = { ...metadata, module: 'esnext', moduleResolution: 'bundler', sourceMap: false, inlineSourceMap: true }
    expect((await observeStarts({ app: { entry } })).results).toMatchObject([{ source: decorated, fileName: entry, compilerOptions }])
  })

  it.each([
    ['without emitDecoratorMetadata', { 'main.ts': decorated, ...createConfig({ experimentalDecorators: true }) }],
    ['in JavaScript', { 'main.mjs': decorated.replace(': unknown', ''), ...createConfig(metadata) }],
    ['if an @ begins no line', { 'main.ts': decorated.replace('@mark', '/* @mark */'), ...createConfig(metadata) }],
  ])('do not need it %s', async (_, files) => {
    expect((await observeProject({ ...files, ...typescript })).results).toEqual(['compiled by esbuild'])
  })

  it('name the versions to install if that compiler has no API', async () => {
    const loading = observeProject({ 'main.ts': decorated, 'node_modules/typescript/index.js': '', ...createConfig(metadata) })
    await expect(loading).rejects.toMatchObject({
      code: 'bad-option',
      message: expect.stringMatching(/main.ts cannot be compiled with emitDecoratorMetadata; install typescript/),
      cause: expect.any(TypeError),
    })
  })
})
