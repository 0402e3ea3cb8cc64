/** Settings of the engine that tests change. Files of tests share a process, so each has to leave them as they were. */
import { afterAll, onTestFinished } from 'vitest'

/** From now on, until the tests of this file are done. */
export function setForFile<Settings extends object>(settings: Settings, values: Partial<Settings>): void {
  afterAll(change(settings, values))
}

/** From now on, until this test is done. */
export function setForTest<Settings extends object>(settings: Settings, values: Partial<Settings>): void {
  onTestFinished(change(settings, values))
}

function change<Settings extends object>(settings: Settings, values: Partial<Settings>): () => void {
  const before = { ...settings }
  Object.assign(settings, values)
  return () => {
    Object.assign(settings, before)
  }
}
