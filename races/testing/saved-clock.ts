/** A module that saves a clock function as it loads, for the tests of the searches that must notice it. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { onTestFinished } from 'vitest'

/**
 * Returns the function `read` of a module that has saved a clock. It lies outside this package, whose own readings are ignored.
 * @param library the name of an installed package that contains the module
 */
export async function loadSavedClock(saved: string, library?: string): Promise<() => number> {
  const project = mkdtempSync(join(tmpdir(), 'counterpoint-clock-'))
  onTestFinished(() => rmSync(project, { recursive: true }))
  const folder = library === undefined ? project : join(project, 'node_modules', library)
  mkdirSync(folder, { recursive: true })
  writeFileSync(join(folder, 'clock.mjs'), `const defaults = { now: ${saved} }; export const read = () => Number(defaults.now())`)
  return (await import(join(folder, 'clock.mjs'))).read
}
