import { dirname } from 'node:path'
import { describe, expect, it } from 'vitest'
import { findPackageName } from '../../runtime/caller-files.ts'
import { createProject } from '../testing/project.ts'
import { ModuleCompiler } from './module-compiler.ts'
import { isDeclaredModule, isModuleFolder, isTypeScript, type RequestKind } from './resolve.ts'

describe('a specifier', () => {
  const paths = 'both.js both.ts m.mts c.cts view.tsx widget.jsx plain.js data.json a.js.d/b.ts lib/index.tsx lib/deep/x.ts dot..ts'
  const files = {
    ...Object.fromEntries(paths.split(' ').map((path) => [path, ''])),
    ...Object.fromEntries(['esm/index.js', 'sync/sync.js', 'own/source.ts'].map((path) => [`node_modules/${path}`, ''])),
    'package.json': '{ "imports": { "#view": "./view.jsx" } }',
    'tsconfig.json': '{ "compilerOptions": { "paths": { "~/*": ["./*"] } } }',
    'node_modules/esm/package.json': '{ "exports": { "import": "./index.js" } }',
    'node_modules/sync/package.json': '{ "exports": { "module-sync": "./sync.js" } }',
  }

  function resolveIn(importer: string, specifier: string, kind: RequestKind): string {
    const locate = createProject(files)
    return new ModuleCompiler().resolve(specifier.replace('ROOT', locate('')), locate(importer), kind).replace(`${locate('')}/`, '')
  }

  it.each<[string, string, RequestKind, string]>([
    ['./both.js', 'main.ts', 'import', 'both.ts'],
    ['./both.js', 'main.js', 'import', 'both.js'],
    ['./both', 'main.ts', 'require', 'both.ts'],
    ['./m.mjs', 'main.js', 'import', 'm.mts'],
    ['./c.cjs', 'main.js', 'require', 'c.cts'],
    ['./view.jsx', 'main.ts', 'import', 'view.tsx'],
    ['./view', 'main.ts', 'import', 'view.tsx'],
    ['./widget', 'main.ts', 'import', 'widget.jsx'],
    ['./plain', 'main.js', 'import', 'plain.js'],
    ['./data', 'main.ts', 'import', 'data.json'],
    ['./a.js.d/b.js', 'main.ts', 'import', 'a.js.d/b.ts'],
    ['./lib', 'main.ts', 'import', 'lib/index.tsx'],
    ['./dot.', 'main.ts', 'import', 'dot..ts'],
    ['..', 'lib/deep/x.ts', 'require', 'lib/index.tsx'],
    ['ROOT/both.js', 'main.ts', 'require', 'both.ts'],
    ['~/lib/../view', 'main.ts', 'import', 'view.tsx'],
    ['~/view.jsx', 'main.js', 'require', 'view.tsx'],
    ['#view', 'main.ts', 'import', 'view.tsx'],
    ['esm', 'main.ts', 'require', 'node_modules/esm/index.js'],
    ['sync', 'main.js', 'import', 'node_modules/sync/sync.js'],
    ['fs', 'main.ts', 'import', 'fs'],
  ])('%s in %s resolves for %s to %s', (specifier, importer, kind, expected) => {
    expect(resolveIn(importer, specifier, kind)).toBe(expected)
  })

  it.each<[string, string, RequestKind, string]>([
    ['./absent', 'main.ts', 'import', 'ERR_MODULE_NOT_FOUND'],
    ['./absent', 'main.ts', 'require', 'MODULE_NOT_FOUND'],
    ['both', 'main.ts', 'require', 'MODULE_NOT_FOUND'],
    ['esm/index.js', 'main.ts', 'import', 'ERR_PACKAGE_PATH_NOT_EXPORTED'],
    // Packages get only the rules of Node.
    ['./source.js', 'node_modules/own/index.js', 'require', 'MODULE_NOT_FOUND'],
    ['esm', 'node_modules/own/index.js', 'require', 'ERR_PACKAGE_PATH_NOT_EXPORTED'],
  ])('%s in %s fails for %s with %s', (specifier, importer, kind, code) => {
    expect(() => resolveIn(importer, specifier, kind)).toThrow(expect.objectContaining({ code }))
  })

  it('that is not a path does not resolve if the project has no tsconfig.json', () => {
    const importer = createProject({ 'main.ts': '' })('main.ts')
    expect(() => new ModuleCompiler().resolve('main', importer, 'require')).toThrow(dirname(importer))
  })
})

it.each([
  ['/app/node_modules/name/lib/a.js', 'name'],
  ['/app/node_modules/@scope/name/a.js', '@scope/name'],
  ['/app/node_modules/outer/node_modules/inner/a.js', 'inner'],
  ['C:\\app\\node_modules\\name\\a.js', 'name'],
  ['/app/my_node_modules/name/a.js', undefined],
])('the package of %s is %s', (file, expected) => {
  expect(findPackageName(file)).toBe(expected)
})

it('recognizes TypeScript by the last extension', () => {
  expect(['a.ts', 'a.mts', 'a.cts', 'a.tsx', 'a.ts.js', 'a.js'].filter(isTypeScript)).toEqual(['a.ts', 'a.mts', 'a.cts', 'a.tsx'])
})

it.each([
  ['a.mts', true],
  ['a.mjs.cjs', false],
  ['a.mjs.js', false],
  ['typed/a.cts', false],
  ['typed/a.cjs.js', true],
  ['typed/deep/a.ts', true],
  ['typed/nearer/a.js', false],
])('%s is declared to be an ES module: %s', (path, expected) => {
  const locate = createProject({ 'typed/package.json': '\uFEFF{ "type": "module" }', 'typed/nearer/package.json': '{}' })
  expect(isDeclaredModule(locate(path), isModuleFolder(locate(`${path}/..`)))).toBe(expected)
})
