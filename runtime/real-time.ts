/** The real clocks, captured before any search replaces them. */

import { runInNewContext } from 'node:vm'
import { areTimersNative, realTimers, startRealTimer, yieldToEventLoop } from '../core/timers.ts'

/** The runtime's own `Date.now`, unless a test has mocked it before this module was loaded. */
const nativeDateNow = /^function now\(\) \{\s*\[native code\]/.test(String(Date.now)) ? Date.now : undefined
const isBun = 'Bun' in globalThis
/**
 * Returns the real date. No mock reaches the `Date` of a new context. Bun's `setSystemTime` affects the native function, and optimized code
 * reads the date of its own context, so the call is made there too.
 */
export const realDateNow: () => number = (isBun ? undefined : nativeDateNow) ?? runInNewContext('() => Date.now()')
const { uptime } = process

/** The date that `lendDate` has set, and the test's mocked date that it has replaced. */
let lent: { readonly dateMs: number; readonly mockedMs: number | undefined } | undefined

/** On Bun, makes a `Date.now` that was saved before a check return a date, until `returnDate`. Other runtimes can only notice its calls. */
export function lendDate(dateMs: number): void {
  if (!isBun) return
  lent = { dateMs: Math.floor(dateMs), mockedMs: nativeDateNow && findMockedDate(nativeDateNow) }
  setSystemTime(lent.dateMs)
}

export function returnDate(): void {
  if (lent !== undefined) setSystemTime(lent.mockedMs)
  lent = undefined
}

function setSystemTime(dateMs: number | undefined): void {
  const bunTest = process.getBuiltinModule('bun:test') as { setSystemTime(dateMs?: number): void }
  bunTest.setSystemTime(dateMs)
}

/** Returns the date that `read` returns, unless that is the real one. */
export function findMockedDate(read: () => number): number | undefined {
  const [beforeMs, dateMs, afterMs] = [realDateNow(), read(), realDateNow()]
  if (lent !== undefined && dateMs === lent.dateMs) return lent.mockedMs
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
