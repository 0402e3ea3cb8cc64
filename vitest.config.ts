import { existsSync, statfsSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { fileURLToPath } from 'node:url'
import { parse } from 'es-module-lexer/js'
import { defineConfig, type Plugin, type TestProjectInlineConfiguration } from 'vitest/config'

const source = (path: string): string => fileURLToPath(new URL(path, import.meta.url))

/** Test servers write a lot of throwaway data, so temporary files go to this in-memory file system if it has room. */
const memory = '/dev/shm'

function hasRoom(folder: string): boolean {
  if (!existsSync(folder)) return false
  const { bavail, bsize } = statfsSync(folder)
  return bavail * bsize > 4 * 2 ** 30
}

// Node 20 parses all certificates at start-up if this is set, which triples the cost of a child process. Tests connect only to loopback.
delete process.env['NODE_EXTRA_CA_CERTS']

/** Most code in a test is hot only briefly, so optimizing it later and collecting garbage less often saves processor time. */
const v8Flags = [
  '--min-semi-space-size=32',
  '--max-semi-space-size=32',
  '--single-threaded-gc',
  // Later versions have a cheaper optimizing tier, and reject the first flag.
  ...(process.versions.node.startsWith('20.') ? ['--interrupt-budget=600000', '--max-inlined-bytecode-size-cumulative=300'] : []),
]

const folders = [
  'core',
  'io',
  'checker',
  'properties',
  'models',
  'tla',
  'servers',
  'traces',
  'runtime',
  'races',
  'histories',
  'cluster',
  'maelstrom',
  'databases',
  'reports',
  'api',
  'cli',
  'bench',
  'build',
  'docs',
  'released',
]
const every = [`{${folders.join(',')}}/**/*.test.ts`]
/** File name suffixes of heavy tests, as in `catalogue.exhaustive.test.ts`. Each has its own project, and quick runs exclude them. */
const heavy = ['reference', 'exhaustive', 'servers', 'browser'] as const
/** The example projects cannot use our tags, so their tests run with the exhaustive ones. */
const examples = 'examples/**/+([a-z0-9-]).test.ts'
/** These files get a process of their own: they reload modules, replace an export, load nock, or import Vite, which is slow under the CLI's module hooks. */
const isolated = [
  'checker/fake-timers.test.ts',
  'cli/commands/check-product.test.ts',
  'cluster/second-copy.test.ts',
  'build/repository.test.ts',
]
const slowIsolated = ['races/adapters/http/mock-socket.slow.test.ts']

/** Run half of each generated test's cases by default, since the fixed seed repeats the same cases in every run. `.ci/run all` raises it. */
const effort = process.env['EFFORT'] ?? '0.5'
/** A quick test takes under a second. The margin is for loading modules on a busy machine. */
const quickTimeoutMs = 60_000 * Math.max(1, Number(effort))
const slowTimeoutMs = 10 * quickTimeoutMs
const slowTimeouts = { testTimeout: slowTimeoutMs, hookTimeout: slowTimeoutMs }

function project(
  name: string,
  include: readonly string[],
  more: TestProjectInlineConfiguration['test'] = {},
): TestProjectInlineConfiguration {
  return { extends: true, test: { name, include: [...include], ...more } }
}

/**
 * Binds named imports of our sources to constants. Vitest otherwise calls a getter on every use of an import, even in hot loops.
 * This is safe because the sources have no import cycles and never reassign an export. To spy on an export, use `vi.mock`.
 */
const bindImports: Plugin = {
  name: 'bind-imports',
  transform(code, id) {
    if (!id.endsWith('.ts')) return null
    let bound = code
    for (const { ss: start, se: end } of parse(code)[0].toReversed()) {
      const [, names, specifier] = /^import (\{.*\}) from ("\..*")$/.exec(code.slice(start, end)) ?? []
      if (names === undefined) continue
      const binding = `import * as __at${start} from ${specifier}; const ${names.replaceAll(' as ', ': ')} = __at${start}`
      bound = bound.slice(0, start) + binding + bound.slice(end)
    }
    // No line moves, so the existing source map stays valid.
    return { code: bound, map: null }
  },
}

export default defineConfig({
  plugins: [bindImports],
  // Resolve the package name to the sources, so that models and examples that import it do not test a stale build.
  resolve: {
    alias: [
      { find: /^counterpoint$/, replacement: source('api/checker.ts') },
      { find: /^counterpoint\/(models|tla)$/, replacement: source('$1/index.ts') },
      { find: /^counterpoint\/([\w-]+)$/, replacement: source('api/$1.ts') },
    ],
  },
  test: {
    runner: 'build/vitest.runner.ts',
    setupFiles: ['build/vitest.setup.ts'],
    execArgv: v8Flags,
    clearMocks: true,
    // Load the sources once per worker instead of once per test file.
    isolate: false,
    // Cache compiled modules across projects and runs.
    experimental: { fsModuleCache: true },
    // Use at least two workers. On two cores, Vitest would reserve one for its mostly idle main process.
    maxWorkers: Math.max(2, availableParallelism() - 1),
    env: {
      EFFORT: effort,
      ...(process.env['TMPDIR'] === undefined && hasRoom(memory) && { TMPDIR: memory }),
    },
    testTimeout: quickTimeoutMs,
    hookTimeout: quickTimeoutMs,
    tags: [
      { name: 'slow', description: 'Takes more than about a quarter of a second, so `npm test` leaves it out', timeout: slowTimeoutMs },
      { name: 'smoke', description: 'A test of a heavy file that the gate runs' },
    ],
    expect: { poll: { timeout: slowTimeoutMs / 2 } },
    projects: [
      project('unit', every, {
        exclude: ['**/node_modules/**', ...isolated, ...['slow', ...heavy].map((name) => `**/*.${name}.test.ts`)],
      }),
      project('isolated', isolated, { isolate: true }),
      project('slow', ['**/*.slow.test.ts'], { ...slowTimeouts, exclude: ['**/node_modules/**', ...slowIsolated] }),
      project('slow-isolated', slowIsolated, { ...slowTimeouts, isolate: true }),
      ...heavy.map((name) => {
        // Use more workers than cores, because these tests spend time waiting for browsers and, above all, for servers.
        const waiting =
          name === 'servers'
            ? { maxWorkers: 3 * availableParallelism(), sequence: { groupOrder: 2 }, globalSetup: ['cli/testing/build.ts'] }
            : { maxWorkers: availableParallelism() + 1, sequence: { groupOrder: 1 } }
        return project(name, [`**/*.${name}.test.ts`, ...(name === 'exhaustive' ? [examples] : [])], { ...waiting, ...slowTimeouts })
      }),
    ],
  },
})
