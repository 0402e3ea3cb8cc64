/** Leaves out the tests that `--tags-filter` does not select. Vitest would report them as skipped, which should mean that something is missing. */
import { type RunnerTestFile, type RunnerTestSuite, TestRunner } from 'vitest'
import { omitSourceMaps } from './vitest.source-maps.ts'

// A worker loads its runner once, and before any other module.
omitSourceMaps()

export default class SelectingRunner extends TestRunner {
  /** Vitest assigns a function that sends the tests to the reporters. It has no hook between collecting and sending them. */
  declare onCollected: (files: RunnerTestFile[]) => unknown

  onBeforeCollect(): void {
    const report = this.onCollected
    this.onCollected = (files) => {
      this.onCollected = report
      const hasTests = files.every((file) => file.tasks.length > 0)
      for (const file of files) {
        removeUnselected(file)
        if (file.tasks.length > 0) continue
        file.mode = 'run'
        // Only the quick tier's filter selects untagged tests. It must not pay for importing a file that has none.
        if (hasTests && TestRunner.matchesTags([])) {
          const message = `every test of this file is tagged slow; remove the tags, and rename it to ${file.name.replace(/test\.ts$/, 'slow.$&')}`
          file.result = { state: 'fail', errors: [{ name: 'Error', message }] }
        }
      }
      // A file may have no selected test, but one that declares none is still an error.
      this.config.passWithNoTests = hasTests && files.some((file) => file.tasks.length === 0)
      return report(files)
    }
  }
}

/** Also removes the suites that this leaves empty. */
function removeUnselected(suite: RunnerTestSuite): void {
  suite.tasks = suite.tasks.filter((task) => {
    if (task.type === 'test' || task.tasks.length === 0) return TestRunner.matchesTags(task.tags ?? [])
    removeUnselected(task)
    return task.tasks.length > 0
  })
}
