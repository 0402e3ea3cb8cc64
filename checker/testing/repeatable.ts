import omit from 'lodash/omit.js'
import { expect, vi } from 'vitest'
import { check } from '../check.ts'
import type { Model } from '../language/model.ts'
import type { CheckResult } from '../search/result.ts'
import { withSettings } from '../settings.ts'
import type { CheckOptions } from '../strategies/check-options.ts'
import { createSteppingClock } from './settings.ts'

/**
 * Checks a model with a stopped clock, and with one on which every timer is always due. Requires equal results, except for the fields that
 * report time and resident memory, and returns one of them.
 */
export function expectRepeatable(model: Model, createOptions: () => CheckOptions): CheckResult {
  const checkAt = (stepMs: number): CheckResult => {
    const clock = createSteppingClock(stepMs)
    // This exposes code that bypasses the clock of the search.
    const now = vi.spyOn(performance, 'now').mockImplementation(clock.now)
    try {
      return check(model, withSettings({ clock }, createOptions()))
    } finally {
      now.mockRestore()
    }
  }
  const [stopped, racing] = [checkAt(0), checkAt(60_000)]
  expect(stopped.seconds).toBe(0)
  expect(racing.seconds).toBeGreaterThan(60)
  const measured = ['seconds', 'statesPerSecond', 'memoryBytes']
  expect(omit(racing, measured)).toEqual(omit(stopped, measured))
  return stopped
}
