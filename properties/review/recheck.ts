import { type LimitOptions, withTimeLeft } from '../../core/history-options.ts'

/** The time for a check under another reading, which can only add to the explanation of a verdict. */
const recheckMs = 2000

/** Returns the options with the time limit for such a check, or null if the history is too large for one. */
export function limitRecheck<T extends LimitOptions>(options: T, spentSeconds: number): T | null {
  const left = withTimeLeft(options, spentSeconds)
  const timeMs = Math.min(recheckMs, left.timeMs ?? Number.POSITIVE_INFINITY)
  return timeMs > Math.max(1000 * spentSeconds, Number.MIN_VALUE) ? { ...left, timeMs } : null
}
