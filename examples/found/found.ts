/** Helpers for the tests in this folder, which check third-party packages and expect to find faults. */
import { existsSync, readFileSync } from 'node:fs'
import { ClusterError } from 'counterpoint/cluster'
import type { Program } from 'counterpoint/fast-check'
import { RaceError } from 'counterpoint/races'
import fc from 'fast-check'
import type { TestContext } from 'vitest'

/** A title suffix with the reason for skipping, or '' if this folder's packages are installed. */
export const skipped: string = existsSync(new URL('node_modules', import.meta.url))
  ? ''
  : ' (skipped: run npm ci --ignore-scripts --prefix examples/found)'

const { dependencies } = JSON.parse(readFileSync(new URL('package.json', import.meta.url), 'utf8')) as {
  readonly dependencies: Readonly<Record<string, string>>
}

/** Returns a package's name and version, such as `lowdb 7.0.1`. Aliases such as `npm:p-memoize@9.0.0` are resolved. */
export function withVersion(name: string): string {
  const version = dependencies[name]
  if (version === undefined) throw new Error(`${name} is not in package.json`)
  return /^npm:(.+)@(.+)$/.exec(version)?.slice(1).join(' ') ?? `${name} ${version}`
}

/**
 * Runs a property that is expected to fail, and returns the report: the smallest program, its history and the interleaving. `--reporter
 * verbose` prints it below the test.
 * @param seed affects only how soon the fault is found
 */
export async function faultOf(property: fc.IAsyncPropertyWithHooks<[Program]>, { annotate }: TestContext, seed = 10): Promise<string> {
  const { failed, counterexample, errorInstance } = await fc.check(property, { seed })
  if (!failed) throw new Error('The fault was not found: the package may have been fixed.')
  const text = `${String(counterexample)}\n\n${(errorInstance as Error).message}`
  await annotate(text)
  return text
}

/** Awaits a search that is expected to find a violation, and returns the report. `--reporter verbose` prints it below the test. */
export async function reportViolation(search: Promise<unknown>, { annotate }: TestContext): Promise<string> {
  try {
    await search
  } catch (error) {
    if (!(error instanceof RaceError || error instanceof ClusterError)) throw error
    await annotate(error.message)
    return error.message
  }
  throw new Error('The violation was not found: the package may have been fixed.')
}

/** Returns whether docs/results/bugs-found.md contains this fault's interleaving. */
export function isInManual(fault: string): boolean {
  const [, interleaving = fault] = fault.split(/ steps:\n\n/)
  return readFileSync(new URL('../../docs/results/bugs-found.md', import.meta.url), 'utf8').includes(interleaving.trimEnd())
}

/** Converts the result of `consume` in rate-limiter-flexible, which refuses a request by rejecting with a value that is not an error. */
export function isAdmitted(consuming: Promise<unknown>): Promise<boolean> {
  return consuming.then(
    () => true,
    (reason: unknown) => (reason instanceof Error ? Promise.reject(reason) : false),
  )
}
