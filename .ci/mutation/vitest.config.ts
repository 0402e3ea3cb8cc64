/** The configuration under Stryker: only the tests of one area, in their listed order. */
import { relative } from 'node:path'
import { defineConfig } from 'vitest/config'
import { BaseSequencer, type TestSpecification } from 'vitest/node'
import base from '../../vitest.config.ts'

const include: string[] = JSON.parse(process.env['MUTATION_TESTS'] ?? '[]')

class ListedOrder extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const positionOf = ({ moduleId }: TestSpecification): number => include.indexOf(relative('.', moduleId))
    return files.toSorted((a, b) => positionOf(a) - positionOf(b))
  }
}

const { projects: _, ...test } = base.test ?? {}

export default defineConfig({
  ...base,
  test: {
    ...test,
    include,
    // Stryker runs tests in threads, which accept no V8 flags, and enforces its own timeout.
    execArgv: [],
    testTimeout: 0,
    setupFiles: ['build/vitest.setup.ts', '.ci/mutation/vitest.setup.ts'],
    sequence: { sequencer: ListedOrder },
    // Every sandbox has new paths, so its entries would never be used again.
    experimental: { fsModuleCache: false },
  },
})
