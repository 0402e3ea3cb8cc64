/**
 * Prints the totals of a test run, and fails if it skipped a test that is not listed here, such as one whose server is missing.
 *
 * Usage: tsx .ci/check-skips.ts REPORT.json. The report comes from Vitest's JSON reporter.
 */
import { readFileSync } from 'node:fs'
import { relative, resolve } from 'node:path'
import type { JsonTestResults } from 'vitest/node'

const root = resolve(import.meta.dirname, '..')

/** Patterns for `FILE: FULL TITLE`. */
const allowedSkips = [
  // .ci/install-servers does not install TLC. The gate compares with its recorded answers instead.
  /^tla\/oracle\/oracle\.exhaustive\.test\.ts: .*set TLC_JAR/,
  // Node 20 has no node:sqlite. The stage `latest` runs these tests.
  /^cluster\/sqlite\/.*skipped: needs Node/,
  // Prisma takes 300 MB, so it is installed only on request.
  /^cluster\/servers\/postgres-orms\.servers\.test\.ts: .*Prisma/,
  // Containers may forbid new namespaces.
  /^cli\/checkpoint\/checkpoint-dir\.servers\.test\.ts: .* another PID namespace/,
  // Other projects' histories and specifications are not part of the repository.
  /\(skipped: set UPSTREAM_CLONES;/,
]

const [, , reportFile] = process.argv
if (reportFile === undefined) throw new Error('usage: tsx .ci/check-skips.ts REPORT.json')
const { testResults, numPassedTests, numFailedTests } = JSON.parse(readFileSync(reportFile, 'utf8')) as JsonTestResults
const skipped = testResults.flatMap(({ name, assertionResults }) =>
  assertionResults
    .filter(({ status }) => status !== 'passed' && status !== 'failed')
    .map(({ fullName }) => `${relative(root, name)}: ${fullName}`),
)
console.log(`tests: ${numPassedTests} passed, ${numFailedTests} failed, ${skipped.length} skipped`)

const unexpected = skipped.filter((test) => !allowedSkips.some((pattern) => pattern.test(test)))
if (unexpected.length > 0) {
  console.error(
    `unexpected skips; run .ci/run, which installs what the tests need, or list them in .ci/check-skips.ts:\n${unexpected.join('\n')}`,
  )
  process.exitCode = 1
}
