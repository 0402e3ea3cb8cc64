/** Utilities for compiling expressions to closures: combining levels, caching, and adding source locations to errors. */
import { isStackOverflow, isUserError, UserError } from '../../core/errors.ts'
import { tooDeepMessage } from '../syntax/cursor.ts'
import { placeText } from '../syntax/tokens.ts'
import type { SourcePlace } from '../syntax/tree.ts'
import { type Operand, TlaAssertError, TlaEvaluationError, UnassignedVariableError } from '../values/value.ts'
import type { Code, Evaluator } from './scope.ts'

/** The rest of a backtracking search. Returns true to stop the search. */
export type Continuation = () => boolean

/** The value of `Code.from` for code that reads no locals. */
export const noLocals: number = Number.POSITIVE_INFINITY

export function constant(run: () => Operand): Code {
  return { run, level: 0, from: noLocals }
}

/** Returns the highest level, and the lowest local slot read, among `codes`. */
export function combineDependencies(codes: readonly Code[]): Pick<Code, 'level' | 'from'> {
  let level: Code['level'] = 0
  let from = noLocals
  for (const code of codes) {
    if (code.level > level) level = code.level
    if (code.from < from) from = code.from
  }
  return { level, from }
}

/** Marks a function that adds a source location to all of its errors, so that `Compiler.test` need not wrap it. */
export function markAsTest(run: () => boolean): Evaluator {
  return Object.assign(run, { isTest: true as const })
}

/** Marks `wrapper`, which returns the result of `run` and throws no errors of its own, as a test if `run` is one. */
export function inheritTestMark(run: Evaluator, wrapper: () => Operand): Evaluator {
  return run.isTest ? markAsTest(wrapper as () => boolean) : wrapper
}

export function once(run: Evaluator): Evaluator {
  let cached: Operand | undefined
  return inheritTestMark(run, () => {
    cached ??= run()
    return cached
  })
}

/** Caches the value of state-level code until the state changes. Code that reads locals, or has another level, is returned as it is. */
export function oncePerState(machine: { readonly stateEpoch: number }, code: Code): Code {
  if (code.level !== 1 || code.from < noLocals) return code
  let stateEpoch = -1
  let cached: Operand
  const compute = code.run
  const run = (): Operand => {
    if (stateEpoch !== machine.stateEpoch) {
      cached = compute()
      stateEpoch = machine.stateEpoch
    }
    return cached
  }
  return { run: inheritTestMark(compute, run), level: 1, from: noLocals }
}

export function failure(place: SourcePlace | undefined, message: string): UserError {
  return new UserError('bad-model', place === undefined ? message : `${placeText(place)}: ${message}`)
}

/**
 * Evaluates something at compile time, ahead of its guards. Returns null on an evaluation error, which then surfaces only in a state that
 * satisfies the guards.
 */
export function tryEvaluate<T>(evaluate: () => T | null): T | null {
  try {
    return evaluate()
  } catch (error) {
    if (isUserError(error) || error instanceof TlaEvaluationError) return null
    throw error
  }
}

/** Thrown when a temporal formula is used as a value. */
export class TemporalUseError extends UserError {
  constructor(place: SourcePlace, message: string) {
    super('bad-model', `${placeText(place)}: ${message}`)
  }
}

/** A failed `Assert`, with its source location. */
export class FailedAssert extends UserError {}

/** Thrown, with a source location, when a variable is read before it is assigned. */
export class UnassignedReadError extends UserError {}

/** Converts an evaluation error to a `UserError` at `place`. Other errors pass through, so the innermost location wins. */
export function addLocation(error: unknown, place: SourcePlace): unknown {
  if (error instanceof TlaAssertError) return new FailedAssert('bad-model', `${placeText(place)}: ${error.message}`)
  if (error instanceof UnassignedVariableError) return new UnassignedReadError('bad-model', `${placeText(place)}: ${error.message}`)
  if (isStackOverflow(error))
    return failure(place, 'the recursion is too deep; check that it terminates, and that no action has thousands of conjuncts')
  return error instanceof TlaEvaluationError ? failure(place, error.message) : error
}

/** Converts a stack overflow in the analysis of an expression to a `UserError` at `place`. Other errors pass through. */
export function locateOverflow(error: unknown, place: SourcePlace): unknown {
  return isStackOverflow(error) ? failure(place, tooDeepMessage) : error
}

/** Calls `analyze`, and applies `locateOverflow` to its error. */
export function refuseOverflow<T>(place: SourcePlace, analyze: () => T): T {
  try {
    return analyze()
  } catch (error) {
    throw locateOverflow(error, place)
  }
}

/** Wraps `run` to add a source location to its errors. Hot paths inline the try/catch instead, because calls dominate evaluation time. */
export function withLocation<T>(place: SourcePlace, run: () => T): () => T {
  return () => {
    try {
      return run()
    } catch (error) {
      throw addLocation(error, place)
    }
  }
}
