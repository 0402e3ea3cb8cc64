/** The real timers and clocks, captured before any search replaces them. */
import timers from 'node:timers'

export const realTimers: typeof timers = { ...timers }
export const realDateNow: () => number = Date.now

/** Returns the milliseconds since an arbitrary moment. */
export function elapsedMs(): number {
  return Number(process.hrtime.bigint()) / 1e6
}

/** Resolves after all pending microtasks and I/O callbacks. */
export function nextTurn(): Promise<void> {
  return new Promise((resolve) => realTimers.setImmediate(resolve))
}
