import { afterEach, beforeEach, type MockInstance, vi } from 'vitest'

/** Keeps the searches of a test file from printing their warnings. Tests read those from the results. */
export function silenceWarnings(): void {
  let warn: MockInstance | undefined
  beforeEach(() => {
    warn = vi.spyOn(console, 'warn').mockImplementation(() => {})
  })
  afterEach(() => warn?.mockRestore())
}
