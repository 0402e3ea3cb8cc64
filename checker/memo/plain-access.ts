import type { DirectAccess } from './state-access.ts'
import type { TrackedValues, Tracker } from './tracking.ts'

/**
 * Creates the direct access to the same values as `tracker`. If it returns `null`, the tracker serves direct runs too, by whole slots.
 * @param _afterOffset for a step property, the number of the first slot that belongs to the state after the step
 */
export function createDirectAccess(_values: TrackedValues, _tracker: Tracker, _afterOffset: number | null = null): DirectAccess | null {
  return null
}
