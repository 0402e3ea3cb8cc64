/**
 * Checks repository-wide rules: import layering, no unfinished work or machine-specific paths, unambiguous type names, valid links, and
 * complete package exports.
 */

import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { dirname, join, normalize } from 'node:path/posix'
import { groupBy } from 'lodash'
import { describe, expect, it } from 'vitest'
import { parseAst } from 'vitest/node'
import { sourceFolders } from '../core/package-folders.ts'
import { findDeadLinks } from '../docs/testing/links.ts'
import { layers, pureFolders } from './layers.ts'
import { taskGroups } from './tasks.ts'

/** Inside `checker/`, a folder may import only those before it, and `store/` none of them. Files at the top level may import all. */
const checkerLayers = [
  'values',
  'language',
  'interpreter',
  'store',
  'memo',
  'engine',
  'reduction',
  'wasm',
  'search',
  'liveness',
  'threads',
  'strategies',
  'ordinary',
  'audit',
  'outer',
  'walks',
]

const machinery = /^node:(child_process|dgram|fs|http|https|http2|net|readline|tty)(\/|$)/

interface Manifest {
  readonly scripts: Readonly<Record<string, string>>
  readonly bin: Readonly<Record<string, string>>
  readonly exports: Readonly<Record<string, string | { readonly types: string; readonly default: string }>>
  readonly dependencies: Readonly<Record<string, string>>
  readonly devDependencies: Readonly<Record<string, string>>
  readonly optionalDependencies: Readonly<Record<string, string>>
  readonly peerDependencies?: Readonly<Record<string, string>>
}

const manifest = JSON.parse(read('package.json')) as Manifest
/**
 * Returns whether `file` may import the package `name` in a user's installation. Dependencies are allowed everywhere, and peer dependencies
 * only in their integration modules. Optional dependencies (database clients) are allowed only in `servers/`, the replayer, the job
 * queue and the logins of a race search, which load them on demand.
 */
const isInstalled = (name: string, file: string): boolean =>
  name in manifest.dependencies ||
  (name in manifest.optionalDependencies &&
    /^(servers\/|traces\/(replay|targets)\/|cli\/jobs\/|races\/adapters\/wire\/logins\.ts)/.test(file)) ||
  // The build bundles these and the report page's dependencies.
  [
    'zod',
    'acorn',
    'csv-parse',
    'bson',
    'get-tsconfig',
    'import-meta-resolve',
    'memfs',
    '@exodus/bytes',
    'http-parser-js',
    'fast-string-truncated-width',
  ].includes(name) ||
  (name in manifest.devDependencies && file.startsWith('reports/html/page/')) ||
  (name === 'bullmq' && file.startsWith('cli/jobs/')) ||
  (name in (manifest.peerDependencies ?? {}) && /^(api|traces)$/.test(dirname(file)) && file.includes(`/${name}`))
const files = listFiles('.')
const sources = files.filter((file) => /\.tsx?$/.test(file))
const entryPoints = sources.filter((file) => /^((models|tla)\/index|api\/[\w-]+)\.ts$/.test(file))
/** The files that other folders may import from `checker/`. */
const checkerContract = ['checker/index.ts', 'checker/internal.ts']

describe('imports', () => {
  it('follow the layer table', { tags: 'slow' }, () => {
    expect(sources.flatMap((file) => misplacedImports(file, read(file)))).toEqual([])
  })

  it('of counterpoint/histories reach neither the model checker nor lodash', { tags: 'slow' }, () => {
    const loaded = new Set(['api/histories.ts'])
    for (const file of loaded)
      for (const [, path] of read(file).matchAll(/^(?:import|export) (?!type )[^'(=]*'(\..*)'$/gm))
        loaded.add(normalize(join(dirname(file), path as string)))
    expect(loaded).toContain('properties/linearizability/first-search.ts')
    expect([...loaded].filter((file) => file.startsWith('checker/') || file === 'core/lodash.ts')).toEqual([])
  })

  it('are documented in CONTRIBUTING.md according to the layer table', () => {
    const rows = [...read('CONTRIBUTING.md').matchAll(/^\| `(\w+)\/` \|.*\| ([^|]*) \|$/gm)]
    const documented = rows.map(([, folder, imports = ''], row) => {
      const above = rows.slice(1, row).map(([, name]) => name)
      return [folder, imports === 'all of the above' ? above : [...imports.matchAll(/`(\w+)`/g)].map(([, name]) => name)]
    })
    expect(documented).toEqual(Object.entries(layers))
    expect(read('CONTRIBUTING.md').replaceAll('\n', ' ')).toContain(checkerLayers.map((name) => `\`${name}\``).join(', '))
  })

  it.each([
    ['tla/a.ts', "import type { Replay } from '../traces/document/replay.ts'"],
    ['checker/engine/a.ts', "import type { Search } from '../search/search.ts'"],
    ['checker/store/a.ts', "import '../language/program.ts'"],
    ['checker/language/a.ts', "import '../check.ts'"],
    ['checker/engine/a.ts', "import type { Raft } from '../../models/raft/raft.ts'"],
    ['checker/a.test.ts', "import { raft } from '../models/index.ts'"],
    ['checker/a.ts', "export * from '../api/traces.ts'"],
    ['properties/a.ts', "import '../checker/index.ts'"],
    ['tla/a.ts', "import { Machine } from '../checker/engine/machine.ts'"],
    ['models/a/a.ts', "export const showTrace = await import('../../api/traces.ts')"],
    ['traces/a.ts', "export type Main = import('../cli/main.ts').Main"],
    ['traces/a.ts', "import '../checker/testing/reference.ts'"],
    ['cli/a.ts', "import { measure } from '../bench/measure.ts'"],
    ['cli/a.ts', "import { check } from 'counterpoint'"],
    ['cli/a.ts', "import { sortBy } from 'lodash'"],
    ['cli/a.ts', "import { expect } from 'vitest'"],
    ['checker/a.ts', "import { readFileSync } from 'node:fs'"],
  ])('are rejected when %s contains %s', (file, source) => {
    expect(misplacedImports(file, source)).toHaveLength(1)
  })

  it.each([
    ['cli/a.ts', "import { showTrace } from '../api/traces.ts'"],
    ['models/a/a.ts', "import { cell } from '../../checker/index.ts'"],
    ['checker/language/a.ts', "import { always } from './properties.ts'"],
    ['checker/a.test.ts', "import { reference } from './testing/reference.ts'\nimport { expect } from 'vitest'"],
    ['checker/a.ts', "import { produce } from 'immer'\nimport { memoryUsage } from 'node:process'"],
    ['cli/a.test.ts', "export const model = `import { raft } from 'counterpoint/models'`"],
  ])('are allowed when %s contains %s', (file, source) => {
    expect(misplacedImports(file, source)).toEqual([])
  })
})

describe('the source folders', () => {
  it('are the same in the layer table, the build and the package', () => {
    const { include } = JSON.parse(read('tsconfig.build.json')) as { readonly include: readonly string[] }
    expect(new Set(sourceFolders)).toEqual(new Set(Object.keys(layers)))
    expect(new Set(sourceFolders)).toEqual(new Set(include))
  })
})

describe('the full tier of CI', () => {
  const script = read('.ci/run')

  it('runs the tests of every folder', () => {
    const staged = [...script.matchAll(/^ {2}\[\w+\]='(.*)'$/gm)].flatMap(([, folders = '']) => folders.split(' '))
    const tested = files.filter((file) => file.endsWith('.test.ts') && !file.startsWith('.ci/')).map((file) => file.split('/')[0])
    expect(new Set([...staged, 'examples'])).toEqual(new Set(tested))
  })

  it('has a nightly job for every stage', () => {
    const jobs = read('.github/workflows/ci.yml').match(/(?<="all )\w+/g)
    expect(jobs).toEqual(/^stages=\((.*)\)$/m.exec(script)?.[1]?.split(' '))
  })
})

describe('the source and documentation', () => {
  const texts = files.filter((file) => file !== 'build/repository.test.ts' && file !== 'package-lock.json')

  it('contain no unfinished work, focused tests or unexplained skips', { tags: 'slow' }, () => {
    expect(texts.flatMap((file) => bannedWords(file, read(file)))).toEqual([])
    expect(bannedWords('a.ts', "// TODO\nit.only('a', a)\nit.skip('b', b)")).toHaveLength(3)
    expect(bannedWords('a.ts', "// Skipped because Node 20 cannot.\nit.skip('b', b)")).toEqual([])
  })

  it('read the time only through core/clock.ts, which tests control', () => {
    const directRead = /\b(Date\.now|performance\.now|hrtime(\.bigint)?|cpuUsage|uptime)\(/
    const exempt = [
      /^core\/clock\.ts$/,
      // These replace or trap the clocks, or follow a user's fake timers.
      /^(runtime|races|cluster|maelstrom|histories\/recording)\/|^checker\/language\/calls\/mistakes/,
      // These systems under test read the virtual clock.
      /^traces\/systems\/(testing\/|.*\.test\.ts$)/,
      /^(traces\/fuzz\/(virtual-time|prevention)|traces\/steering\/(protocol-replay\.slow|server-requests\.servers)|api\/clusters\/time-and-crashes)\.test\.ts$/,
      // These compare with the timestamps of files.
      /^cli\/(watch\/watch|checkpoint\/directory-lock\.test)\.ts$/,
      // These wait for another thread, or for code that never reads a clock.
      /\.program\.ts$|\.embedded\.ts$|^reports\/explorer\/predicate\.ts$/,
    ]
    const checked = sources.filter((file) => (file.split('/')[0] as string) in layers && !exempt.some((pattern) => pattern.test(file)))
    expect(checked.filter((file) => directRead.test(read(file)))).toEqual([])
    expect('const started = performance.now()').toMatch(directRead)
  })

  it('contain no machine-specific paths', () => {
    const local = /(?<![\w.~)}\]])\/(?:home|root|Users|work)\/\w/
    expect(texts.filter((file) => local.test(read(file)))).toEqual([])
    expect('see /home/ada/notes').toMatch(local)
  })

  it('refer to no folder named shared beside the repository', () => {
    const sibling = /\.\.(?:[\\/]|['"`], ['"`])shared(?![\w.-])/
    expect(texts.filter((file) => sibling.test(read(file)))).toEqual([])
    const parent = '..'
    const references = [`${parent}/${parent}/shared/data`, `see ${parent}/shared`, `join('${parent}', 'shared')`]
    expect([...references, `${parent}/shared-objects.ts`].filter((text) => sibling.test(text))).toEqual(references)
  })

  it('use no word in a type name that the glossary rules out', () => {
    const [heading, ...retired] = [...read('docs/reference/glossary.md').matchAll(/\| ([a-z]+) \|$/gm)].map(([, word]) => word)
    const wordsOf = (name: string): string[] => name.split(/(?=[A-Z])/).map((word) => word.toLowerCase())
    const types = sources.flatMap((file) =>
      [...read(file).matchAll(/^(?:export )?(?:abstract )?(?:interface|type|class) (\w+)/gm)].map(([, name = '']) => ({ file, name })),
    )
    expect([types.length > 1000, heading, retired.length > 4]).toEqual([true, 'not', true])
    expect(types.filter(({ name }) => wordsOf(name).some((word) => retired.includes(word)))).toEqual([])
  })

  it('give every public type a name that no other type has', () => {
    const shipped = sources.filter((file) => (file.split('/')[0] as string) in layers && !isForTests(file))
    const declared = shipped.flatMap((file) =>
      [...read(file).matchAll(/^(?:export )?(?:abstract )?(?:interface|type|class) (\w+)/gm)].map(([, name = '']) => ({ file, name })),
    )
    expect(declared.length).toBeGreaterThan(1000)
    const known = new Set(
      [...entryPoints, 'checker/index.ts', 'properties/index.ts', 'properties/checkers.ts'].flatMap((file) => {
        const index = read(file)
        return [...index.matchAll(/^export (?:type )?\{([^}]*)\}/gm)].flatMap(([, names = '']) => names.match(/\w+(?=,|\s*$)/g) ?? [])
      }),
    )
    expect(known.has('Operation')).toBe(true)
    const groups = groupBy(
      declared.filter(({ name }) => known.has(name)),
      'name',
    )
    expect(Object.values(groups).filter(({ length }) => length > 1)).toEqual([])
  })

  it('link only to files that exist', () => {
    expect(files.filter((file) => file.endsWith('.md')).flatMap((file) => findDeadLinks(file, read(file)))).toEqual([])
    expect(findDeadLinks('docs/a.md', 'See [b](b.md#part), [c](https://example.org) and [d](../package.json).')).toEqual([
      'docs/a.md: b.md#part',
    ])
  })
})

describe('package.json', () => {
  it('defines every script that the documentation mentions', () => {
    const pages = files.filter((file) => file.endsWith('.md'))
    const told = pages.flatMap((file) =>
      [...read(file).matchAll(/\bnpm (?:run(?: -s)? )?(test|start|(?<=run(?: -s)? )[\w:-]+)/g)].map(([, script]) => script ?? ''),
    )
    expect(told.filter((script) => !(script in manifest.scripts))).toEqual([])
  })

  it('defines every task that the source and documentation mention', () => {
    const mentions = files.flatMap((file) => [...read(file).matchAll(/\bnpm run (bench|docs)(:| -- )([a-z][\w-]*)/g)])
    const unknown = mentions.filter(([, group = '', separator, name = '']) => separator === ':' || !taskGroups[group]?.tasks[name])
    expect(mentions).not.toEqual([])
    expect(unknown.map(([mention]) => mention)).toEqual([])
  })

  const targets = Object.values(manifest.exports).flatMap((target) => (typeof target === 'string' ? [] : [target.types, target.default]))

  it('exports every entry point', () => {
    const expected = entryPoints.map((file) => {
      const name = file.replace(/^api\/|\/index\.ts$|\.ts$/g, '')
      return [name === 'checker' ? '.' : `./${name}`, `./dist/${file.replace(/\.ts$/, '')}`]
    })
    const actual = Object.entries(manifest.exports).flatMap(([path, target]) =>
      typeof target === 'string' ? [] : [[path, target.default.replace(/\.js$/, '')]],
    )
    expect(actual).toEqual(expect.arrayContaining(expected))
    for (const target of Object.values(manifest.exports))
      if (typeof target !== 'string') expect(target.types).toBe(target.default.replace(/\.js$/, '.d.ts'))
  })

  it('refers only to build outputs that have a source file', () => {
    const built = [...targets, ...Object.values(manifest.bin)].map((path) => path.replace(/^\.\/dist\/(.*?)(\.d\.ts|\.js)$/, '$1.ts'))
    expect(built.filter((source) => !existsSync(source))).toEqual([])
  })

  it('lists only executables that start with a Node shebang', () => {
    for (const path of Object.values(manifest.bin))
      expect(read(path.replace(/^\.\/dist\/(.*)\.js$/, '$1.ts'))).toMatch(/^#!\/usr\/bin\/env node\n/)
  })
})

interface Node {
  readonly type: string
  readonly source?: { readonly value?: unknown } | null
}

/** Returns one message for each import in a file that violates the rules above. */
function misplacedImports(file: string, source: string): string[] {
  const layer = file.split('/')[0] as string
  const allowed = layers[layer]
  if (allowed === undefined) return []
  return importSpecifiers(file, source).flatMap((specifier) => {
    const problem = specifier.startsWith('.') ? misplacedFile(normalize(join(dirname(file), specifier))) : misplacedPackage(specifier)
    return problem === null ? [] : [`${file} imports ${specifier}: ${problem}`]
  })

  function misplacedFile(path: string): string | null {
    const target = path.split('/')[0] as string
    const isAllowed = [layer, 'core', ...(allowed ?? [])].includes(target) || (isForTests(file) && !pureFolders.includes(layer))
    if (!isAllowed) return `${layer}/ may import only ${['core', ...(allowed ?? [])].join(', ')}`
    if (isForTests(file)) return null
    if (layer === 'checker' && target === 'checker' && !followsCheckerLayers(file, path)) return 'it is in a later layer of checker/'
    if (layer !== 'checker' && target === 'checker' && !checkerContract.includes(path))
      return `import ${checkerContract.join(' or ')} instead`
    return isForTests(path) ? 'it is not part of the package' : null
  }

  function misplacedPackage(specifier: string): string | null {
    const name = specifier
      .split('/')
      .slice(0, specifier.startsWith('@') ? 2 : 1)
      .join('/')
    if (name === 'counterpoint') return 'that is what was built last, not what the sources say'
    if (name === 'lodash' && file !== 'core/lodash.ts' && !isForTests(file)) return 'core/lodash.ts has what is used of it'
    if (isForTests(file)) return null
    if (specifier.startsWith('node:'))
      return pureFolders.includes(layer) && machinery.test(specifier) ? `${layer}/ knows no file and no terminal` : null
    return isInstalled(name, file) ? null : 'users do not have it installed'
  }
}

function followsCheckerLayers(from: string, to: string): boolean {
  const rankOf = (file: string): number =>
    file === 'checker/settings.ts'
      ? 0
      : dirname(file) === 'checker'
        ? checkerLayers.length
        : checkerLayers.indexOf(file.split('/')[1] ?? '')
  return from.startsWith('checker/store/') ? to.startsWith('checker/store/') : rankOf(to) >= 0 && rankOf(to) <= rankOf(from)
}

/** Returns whether a file is a test, a test helper or a build script. These are not shipped. */
function isForTests(file: string): boolean {
  return file.endsWith('.test.ts') || /\/(testing|build)\//.test(file)
}

/** Returns the specifiers of all imports and re-exports in a file, including type-only and dynamic imports. */
function importSpecifiers(file: string, source: string): string[] {
  const importing = ['ImportDeclaration', 'ExportNamedDeclaration', 'ExportAllDeclaration', 'ImportExpression', 'TSImportType']
  const found: string[] = []
  // Only `import()` can be nested inside a statement, so most files need no deep traversal.
  const isNested = /\bimport\s*\(/.test(source)
  const { body } = parseAst(source, { lang: file.endsWith('x') ? 'tsx' : 'ts' }, file)
  for (const statement of body) visit(statement)
  return found

  function visit(value: unknown): void {
    if (typeof value !== 'object' || value === null) return
    const node = value as Node
    if (importing.includes(node.type) && typeof node.source?.value === 'string') found.push(node.source.value)
    if (isNested) for (const child of Object.values(value)) visit(child)
  }
}

/** Returns the lines with unfinished-work markers, suppressed type checks, focused tests, or skipped tests that lack a comment. */
function bannedWords(file: string, text: string): string[] {
  const lines = text.split('\n')
  return lines.flatMap((line, i) => {
    const skips =
      /\b(?:describe|it|test)(?:\.\w+)*\.(?:skip|todo)\b/.test(line) && ![line, lines[i - 1] ?? ''].some((near) => near.includes('// '))
    const banned = skips || /\b(?:TODO|FIXME|XXX|HACK)\b|\b(?:describe|it|test)(?:\.\w+)*\.only\b|@ts-(?:ignore|nocheck)/.test(line)
    return banned ? [`${file}:${i + 1}: ${line.trim()}`] : []
  })
}

/** Recursively lists source and documentation files, excluding dependencies, build output, coverage, benchmark results and Git data. */
function listFiles(folder: string): string[] {
  return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    const path = join(folder, entry.name)
    if (['.git', 'dist', 'docs/site/dist', 'coverage', 'bench/results'].includes(path) || entry.name === 'node_modules') return []
    if (entry.isDirectory()) return listFiles(path)
    return /\.(?:[cm]?[jt]sx?|jsonc?|md|sh|ya?ml)$|^\.ci\/[\w-]+$/.test(path) ? [path] : []
  })
}

function read(file: string): string {
  return readFileSync(file, 'utf8')
}
