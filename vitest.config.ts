import { existsSync, statfsSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { fileURLToPath } from 'node:url'
import { defineConfig, type TestProjectInlineConfiguration } from 'vitest/config'

const source = (path: string): string => fileURLToPath(new URL(path, import.meta.url))

/** Test servers write a lot of throwaway data, so temporary files go to this in-memory file system if it has room. */
const memory = '/dev/shm'

function hasRoom(folder: string): boolean {
  if (!existsSync(folder)) return false
  const { bavail, bsize } = statfsSync(folder)
  return bavail * bsize > 4 * 2 ** 30
}

const folders = [
  'core',
  'io',
  'checker',
  'properties',
  'models',
  'tla',
  'traces',
  'races',
  'histories',
  'maelstrom',
  'reports',
  'api',
  'cli',
  'bench',
  'docs',
  'examples',
  'released',
]
const every = ['*.test.ts', `{${folders.join(',')}}/**/*.test.ts`]
/** File name suffixes of slow tests, as in `catalogue.exhaustive.test.ts`. Each has its own project, and quick runs exclude them. */
const slow = ['exhaustive', 'servers', 'browser'] as const
function project(
  name: string,
  include: readonly string[],
  more: TestProjectInlineConfiguration['test'] = {},
): TestProjectInlineConfiguration {
  return { extends: true, test: { name, include: [...include], ...more } }
}

export default defineConfig({
  // Resolve the package name to the sources, so that models and examples that import it do not test a stale build.
  resolve: {
    alias: [
      { find: /^counterpoint$/, replacement: source('checker/index.ts') },
      { find: /^counterpoint\/(models|properties|tla)$/, replacement: source('$1/index.ts') },
      { find: /^counterpoint\/(traces|assert|vitest|fast-check|races)$/, replacement: source('api/$1.ts') },
    ],
  },
  test: {
    setupFiles: ['vitest.setup.ts'],
    clearMocks: true,
    // Load the sources once per worker instead of once per test file.
    isolate: false,
    // Cache compiled modules across projects and runs.
    experimental: { fsModuleCache: true },
    // Use at least two workers. On two cores, Vitest would reserve one for its mostly idle main process.
    maxWorkers: Math.max(2, availableParallelism() - 1),
    env: {
      // Run half of each generative test's cases by default, since the fixed seed repeats the same cases in every run.
      EFFORT: process.env['EFFORT'] ?? '0.5',
      ...(process.env['TMPDIR'] === undefined && hasRoom(memory) && { TMPDIR: memory }),
    },
    // These timeouts only catch hangs. They are generous because tests run many times slower on a busy machine.
    testTimeout: 1_800_000,
    hookTimeout: 1_800_000,
    expect: { poll: { timeout: 600_000 } },
    projects: [
      project('unit', every, {
        exclude: ['**/node_modules/**', ...slow.map((name) => `**/*.${name}.test.ts`)],
      }),
      ...slow.map((name) => {
        // Use more workers than cores, because these tests spend time waiting for browsers and, above all, for servers.
        const waiting =
          name === 'servers'
            ? { maxWorkers: 3 * availableParallelism(), sequence: { groupOrder: 2 }, globalSetup: ['cli/testing/build.ts'] }
            : { maxWorkers: availableParallelism() + 1, sequence: { groupOrder: 1 } }
        return project(name, [`**/*.${name}.test.ts`], waiting)
      }),
    ],
  },
})
