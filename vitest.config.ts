import { existsSync, statfsSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { fileURLToPath } from 'node:url'
import { defineConfig, type TestProjectInlineConfiguration } from 'vitest/config'

const source = (path: string): string => fileURLToPath(new URL(path, import.meta.url))

/** Servers that tests start write much that nobody reads again: where there is room, into memory. */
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
/** Tests whose names say that they take long, such as `catalogue.exhaustive.test.ts`, are left out of quick runs. */
const slow = ['exhaustive', 'servers', 'browser'] as const
function project(
  name: string,
  include: readonly string[],
  more: TestProjectInlineConfiguration['test'] = {},
): TestProjectInlineConfiguration {
  return { extends: true, test: { name, include: [...include], ...more } }
}

export default defineConfig({
  // Tests run the sources, also where a model or an example imports the package by its name.
  resolve: {
    alias: [
      { find: /^counterpoint$/, replacement: source('checker/index.ts') },
      { find: /^counterpoint\/(models|properties|tla)$/, replacement: source('$1/index.ts') },
      { find: /^counterpoint\/(traces|vitest|fast-check)$/, replacement: source('api/$1.ts') },
    ],
  },
  test: {
    setupFiles: ['vitest.setup.ts'],
    clearMocks: true,
    // A worker loads the sources once, not again for each file.
    isolate: false,
    // Nor is what has not changed compiled again for each project and each run.
    experimental: { fsModuleCache: true },
    // Vitest would leave one of two cores to itself, which has next to nothing to do.
    maxWorkers: Math.max(2, availableParallelism() - 1),
    env: {
      // Generated tests try half as many cases as they say: what is drawn is the same every day.
      EFFORT: process.env['EFFORT'] ?? '0.5',
      ...(process.env['TMPDIR'] === undefined && hasRoom(memory) && { TMPDIR: memory }),
    },
    // These limits only stop what hangs: a busy machine takes many times as long.
    testTimeout: 1_800_000,
    hookTimeout: 1_800_000,
    expect: { poll: { timeout: 600_000 } },
    projects: [
      project('unit', every, {
        exclude: ['**/node_modules/**', ...slow.map((name) => `**/*.${name}.test.ts`)],
      }),
      ...slow.map((name) => {
        // Pages are waited for, and servers even longer, while others use the processor.
        const waiting =
          name === 'servers'
            ? { maxWorkers: 3 * availableParallelism(), sequence: { groupOrder: 2 }, globalSetup: ['cli/testing/build.ts'] }
            : { maxWorkers: availableParallelism() + 1, sequence: { groupOrder: 1 } }
        return project(name, [`**/*.${name}.test.ts`], waiting)
      }),
    ],
  },
})
