/** The real clocks, captured before any search replaces them. */

import { runInNewContext } from 'node:vm'
import { areTimersNative, realTimers, startRealTimer, yieldToEventLoop } from '../core/timers.ts'

/** Returns the real date. A test may have mocked `Date` before this module was loaded, but not that of a new context. */
export const realDateNow: () => number = /^function now\(\) \{\s*\[native code\]/.test(String(Date.now))
  ? Date.now
  : runInNewContext('Date.now')
const { uptime } = process

/** Returns the date that `read` returns, unless that is the real one. */
export function findMockedDate(read: () => number): number | undefined {
  const [beforeMs, dateMs, afterMs] = [realDateNow(), read(), realDateNow()]
  return dateMs < beforeMs || dateMs > afterMs ? dateMs : undefined
}

/** Returns the milliseconds since an arbitrary moment. Fake timers replace `process.hrtime`, but not `process.uptime`. */
export function elapsedMs(): number {
  return 1000 * uptime()
}

/** Resolves after all pending microtasks and I/O callbacks. */
export function nextTurn(): Promise<void> {
  return areTimersNative ? new Promise((resolve) => realTimers.setImmediate(resolve)) : yieldToEventLoop()
}

/** Resolves once the real date has reached `dateMs`. */
export async function waitUntilDate(dateMs: number): Promise<void> {
  // A timer can fire a millisecond early. Counting the attempts ends the wait even if the system's clock is set back.
  for (let attempt = 0; attempt < 4 && realDateNow() < dateMs; attempt++)
    await new Promise<void>((resolve) => startRealTimer(dateMs - realDateNow(), resolve))
}

/** Resolves once the real date, rounded down to a multiple of `unitMs`, has changed. */
export function waitUntilNext(unitMs: number): Promise<void> {
  return waitUntilDate((Math.floor(realDateNow() / unitMs) + 1) * unitMs)
}
