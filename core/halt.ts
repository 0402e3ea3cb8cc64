/**
 * Cooperative cancellation of synchronous work, such as one expensive expansion.
 *
 * Loops call `poll`, which usually only decrements a counter. Inside `runHaltable`, it periodically asks whether a limit has been reached,
 * and then throws `Halted`. The halt stays pending until `recoverLimit` is called, so code that catches the error, such as a model's own,
 * cannot cancel it: the next `poll` or `throwIfHalted` throws again.
 */
import { isOutOfMemory } from './budget.ts'
import type { TimeSource } from './clock.ts'

export type HaltReason = 'time' | 'memory' | 'interrupted'

/** Returns the reason to stop, if there is one. May take microseconds. */
type HaltCheck = () => HaltReason | null

/** The limits that `poll` enforces. */
export interface PolledLimits {
  readonly exceeded: HaltCheck
  readonly clock: TimeSource
  /** The minimum wall time between two calls of `exceeded`. */
  readonly pollIntervalMs: number
}

/** Unwinds a computation to its `recoverLimit`. Test with `isHalting` instead of `instanceof`, because the error may have been replaced. */
class Halted extends Error {
  override readonly name = 'Halted'
}

interface Polling {
  /** The cost that may be spent before the clock is read again. */
  credit: number
  check: HaltCheck | null
  /** The time of the last check, in milliseconds. */
  checkedAt: number
  pending: HaltReason | null
}

// Symbol.for: a user's model file may load a second copy of this module.
const key: unique symbol = Symbol.for('counterpoint.polling') as never
const shared = globalThis as { [key]?: Polling }
shared[key] ??= { credit: 0, check: null, checkedAt: 0, pending: null }
export const polling: Polling = shared[key]

const creditPerClockRead = 1024

/** The cost of a call of a model function. It is high because a TypeScript function does not poll, however long it runs. */
export const modelCallCost: number = creditPerClockRead / 4

/**
 * Counts work, and stops it if a limit has been reached.
 * @param cost roughly the number of elements processed
 * @throws Halted
 */
export function poll(cost: number = 1): void {
  polling.credit -= cost
  if (polling.credit <= 0) checkIfDue()
}

function checkIfDue(): void {
  throwIfHalted()
  polling.credit = creditPerClockRead
  if (polling.check === null) return
  polling.pending = polling.check()
  throwIfHalted()
}

export function isHalting(): boolean {
  return polling.pending !== null
}

/** Continues a pending halt. Call it first in a `catch` that would otherwise ignore the error. */
export function throwIfHalted(): void {
  if (polling.pending === null) return
  polling.credit = 0
  throw new Halted(`the checker is stopping (${polling.pending}); do not catch this error`)
}

/**
 * Ends a pending halt, and returns the limit that caused a caught error: that of the halt, or `memory` for a failed allocation.
 * @throws the error if no limit caused it
 */
export function recoverLimit(error: unknown): HaltReason {
  const reason = polling.pending ?? (isOutOfMemory(error) ? 'memory' : null)
  if (reason === null) throw error
  polling.pending = null
  return reason
}

/**
 * Runs `compute` with `poll` enabled. Calls may be nested; only the innermost check applies. The caller must pass errors to `recoverLimit`.
 * @throws Halted if `compute` does not recover from a halt, even if it returns
 */
export function runHaltable<T>({ exceeded, clock, pollIntervalMs }: PolledLimits, compute: () => T): T {
  const outer = polling.check
  polling.check = () => {
    const now = clock.poll()
    if (now - polling.checkedAt < pollIntervalMs) return null
    polling.checkedAt = now
    return exceeded()
  }
  polling.checkedAt = clock.poll()
  try {
    const value = compute()
    throwIfHalted()
    return value
  } finally {
    polling.check = outer
  }
}

/** Runs `compute` with `poll` disabled, because unwinding it would lose a result or leave shared data inconsistent. */
export function runUnhaltable<T>(compute: () => T): T {
  const outer = polling.check
  polling.check = null
  try {
    return compute()
  } finally {
    polling.check = outer
  }
}

/** Like `runHaltable`, for a generator. Polling is disabled while it is suspended, so that several searches can alternate. */
export function* iterateHaltable<Y, R>(limits: PolledLimits, run: Generator<Y, R, void>): Generator<Y, R, void> {
  try {
    for (;;) {
      const step = runHaltable(limits, () => run.next())
      if (step.done) return step.value
      yield step.value
    }
  } finally {
    // Runs the generator's `finally` blocks if the caller abandons this one.
    run.return(undefined as R)
  }
}
