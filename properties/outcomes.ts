/** Validates the outcomes that a specification returns. Validation is strict, because a misspelled `returns` would allow every result. */
import { thrownText } from '../core/errors.ts'
import { HistoryError } from '../core/history-error.ts'
import { suggest } from '../core/names.ts'
import { equal, showValue, type Value } from '../core/value.ts'
import { requireComparable } from './opaque-result.ts'
import type { Outcome, Spec } from './spec.ts'

const fields: Readonly<Record<keyof Outcome, true>> = { state: true, returns: true, completes: true, because: true }

/**
 * Normalizes the return value of a specification's operation to a list of outcomes, or to the reason why the operation is illegal.
 * @throws HistoryError `specification` if an outcome is malformed
 */
export function validateOutcomes(result: unknown, f: string, spec: Spec): readonly Outcome[] | string {
  if (typeof result === 'string') return result
  const outcomes: readonly unknown[] = Array.isArray(result) ? result : [result]
  for (let i = 0; i < outcomes.length; i++) {
    const fault = isUsualOutcome(outcomes[i]) ? null : describeDefect(outcomes[i])
    if (fault !== null) throw new HistoryError('specification', `${spec.name}: ${f} returned ${fault}`)
  }
  return outcomes as readonly Outcome[]
}

/** Whether a value is an outcome with only a state, a result and the completion `fail`. This test runs for every step of a search. */
export function isUsualOutcome(outcome: unknown): outcome is Outcome {
  if ((outcome as object | null | undefined)?.constructor !== Object) return false
  for (const field in outcome as Outcome) {
    const value = (outcome as Outcome)[field as keyof Outcome]
    if (field === 'state' || field === 'returns' ? value === undefined : field !== 'completes' || value !== 'fail') return false
  }
  return true
}

function describeDefect(outcome: unknown): string | null {
  const tag = Object.prototype.toString.call(outcome)
  if (tag !== '[object Object]') {
    const kind = tag.slice('[object '.length, -1)
    const isPlain = outcome === undefined || outcome === null || typeof outcome === 'string'
    return `${isPlain ? JSON.stringify(outcome) : `a ${kind}`} as its outcome; expected { state, returns }, a list of those, or a string`
  }
  const { state, returns, completes } = outcome as Outcome
  for (const field in outcome as Outcome)
    if (!Object.hasOwn(fields, field)) return `an outcome with the unknown field "${field}"${suggest(field, Object.keys(fields))}`
  if (state === undefined && 'state' in (outcome as Outcome))
    return 'an outcome whose state is undefined; set state to the next state, or omit it if the state is unchanged'
  if (returns === undefined && 'returns' in (outcome as Outcome))
    return 'an outcome whose returns is undefined; set returns to the result (null if there is none), or omit it to allow any result'
  if (completes !== undefined && completes !== 'ok' && completes !== 'fail')
    return `an outcome that completes with "${String(completes)}"${suggest(String(completes), ['ok', 'fail'])}`
  return null
}

/**
 * Whether the outcome allows the recorded result.
 * @throws HistoryError `specification` if the `returns` predicate throws or does not return a truth value
 */
export function allowsOutput({ returns }: Outcome, output: Value, f: string, spec: Spec): boolean {
  if (returns === undefined) return true
  requireComparable(output)
  if (typeof returns !== 'function') return equal(returns, output)
  const refuse = (why: string): HistoryError =>
    new HistoryError('specification', `${spec.name}: the returns predicate of ${f} ${why} for ${showValue(output)}; expected true or false`)
  let answer: unknown
  try {
    answer = returns(output)
  } catch (error) {
    throw refuse(`threw "${thrownText(error)}"`)
  }
  if (answer === undefined) throw refuse('returned undefined')
  if (typeof (answer as Partial<PromiseLike<unknown>> | null)?.then === 'function') throw refuse('returned a promise')
  // These values are always truthy, even if they describe a mismatch.
  if (typeof answer === 'function' || (Boolean(answer) && ['object', 'string'].includes(typeof answer)))
    throw refuse(`returned ${typeof answer === 'string' ? 'a string' : 'an object or function'}`)
  return Boolean(answer)
}
