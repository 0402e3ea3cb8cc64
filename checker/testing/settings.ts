/** Temporarily overrides engine settings. Test files share a process, so every change has to be undone. */
import { afterAll, onTestFinished } from 'vitest'

/** Overrides settings until the current test file has finished. */
export function setForFile<Settings extends object>(settings: Settings, values: Partial<Settings>): void {
  afterAll(override(settings, values))
}

/** Overrides settings until the current test has finished. */
export function setForTest<Settings extends object>(settings: Settings, values: Partial<Settings>): void {
  onTestFinished(override(settings, values))
}

function override<Settings extends object>(settings: Settings, values: Partial<Settings>): () => void {
  const before = { ...settings }
  Object.assign(settings, values)
  return () => {
    Object.assign(settings, before)
  }
}
