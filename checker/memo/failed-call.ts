/** Remembers the input on which a model function threw, so that a search can find the trace that leads to it. */
import type { Tracker } from './tracking.ts'

export interface FailedCall {
  /** Value IDs: one state, the two states of a step, or the two values of a cell in a step. */
  readonly input: Int32Array
  /** The tracker through which the function read `input`. */
  readonly tracker: Tracker
}

const failedCalls: WeakMap<object, FailedCall> = new WeakMap()

/** Associates an error with a copy of the input that caused it, and returns the error. */
export function recordFailedCall(error: Error, input: Int32Array, tracker: Tracker): Error {
  failedCalls.set(error, { input: input.slice(), tracker })
  return error
}

/** Returns the call that caused an error and forgets it, so that only one caller searches for its trace. */
export function takeFailedCall(error: Error): FailedCall | undefined {
  const call = failedCalls.get(error)
  failedCalls.delete(error)
  return call
}
