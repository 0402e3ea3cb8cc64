/** Code made of expressions: how parts become a whole, and what is said where something goes wrong. */
import { isUserError, UserError } from '../../core/errors.ts'
import { placeText } from '../syntax/tokens.ts'
import type { SourcePlace } from '../syntax/tree.ts'
import { AssertProblem, NoValueYet, type Operand, TlaProblem } from '../values/value.ts'
import type { Code } from './scope.ts'

/** Runs what follows for each choice; `true`: enough has been found. */
export type Go = () => boolean

/** Of code that reads no local. */
export const none: number = Number.POSITIVE_INFINITY

export function constant(run: () => Operand): Code {
  return { run, level: 0, from: none }
}

export function combined(codes: readonly Code[]): Pick<Code, 'level' | 'from'> {
  let level: Code['level'] = 0
  let from = none
  for (const code of codes) {
    if (code.level > level) level = code.level
    if (code.from < from) from = code.from
  }
  return { level, from }
}

export function once(run: () => Operand): () => Operand {
  let known: Operand | undefined
  return () => {
    known ??= run()
    return known
  }
}

/** Of code that depends on the present state alone: its value, evaluated once in each. */
export function oncePerState(machine: { readonly turn: number }, code: Code): Code {
  if (code.level !== 1 || code.from < none) return code
  let turn = -1
  let known: Operand
  const run = (): Operand => {
    if (turn !== machine.turn) {
      known = code.run()
      turn = machine.turn
    }
    return known
  }
  return { ...code, run }
}

export function failure(place: SourcePlace | undefined, message: string): UserError {
  return new UserError('bad-model', place === undefined ? message : `${placeText(place)}: ${message}`)
}

/** Evaluates something before its guards are. Where that fails, it is left to the states in which they are true. */
export function early<T>(evaluate: () => T | null): T | null {
  try {
    return evaluate()
  } catch (error) {
    if (isUserError(error) || error instanceof TlaProblem) return null
    throw error
  }
}

/** A temporal formula where a value is needed. */
export class TemporalUse extends UserError {
  constructor(place: SourcePlace, message: string) {
    super('bad-model', `${placeText(place)}: ${message}`)
  }
}

/** An `Assert` that is false, with its place. */
export class FailedAssert extends UserError {}

/** A variable that is read before it has a value, with the place. */
export class ReadTooEarly extends UserError {}

/** The first place that knows of a problem is the nearest. */
export function located(error: unknown, place: SourcePlace): unknown {
  if (error instanceof AssertProblem) return new FailedAssert('bad-model', `${placeText(place)}: ${error.message}`)
  if (error instanceof NoValueYet) return new ReadTooEarly('bad-model', `${placeText(place)}: ${error.message}`)
  if (error instanceof RangeError && error.message.includes('call stack'))
    return failure(place, 'the recursion here is too deep; see that it comes to an end')
  return error instanceof TlaProblem ? failure(place, error.message) : error
}

/** The same, with the place in what goes wrong. Calls are what evaluation spends its time on, so the most frequent code catches by itself. */
export function placed<T>(place: SourcePlace, run: () => T): () => T {
  return () => {
    try {
      return run()
    } catch (error) {
      throw located(error, place)
    }
  }
}
