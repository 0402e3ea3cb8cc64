/**
 * Finds the updates that explain a violation, without a search. Most violations are stale results: the failing operation would have been
 * legal earlier in the longest linearization, until an update made it impossible.
 */
import type { Value } from '../../core/value.ts'
import type { Operation, Spec } from '../spec.ts'
import { acceptsOutcome, isObserving, listOutcomes } from './machine.ts'
import { areEqual } from './plain-values.ts'
import type { Refutation } from './result.ts'
import { applyOperation } from './witness.ts'

/** The updates around the last part of the longest linearization in which the failing operation was legal. Each may be absent. */
export interface LastChance {
  /** The update that made the operation legal. */
  readonly opening: Operation | undefined
  /** The update after which the operation was never legal again. */
  readonly closing: Operation | undefined
  /** The last update of all, which produced the state in which the operation was due. */
  readonly last: Operation | undefined
}

export function findLastChance({ failing, longest }: Pick<Refutation, 'failing' | 'longest'>, spec: Spec, initial: Value): LastChance {
  const isLegalIn = (state: Value): boolean => {
    const outcomes = listOutcomes(state, failing, spec)
    return typeof outcomes !== 'string' && outcomes.some((outcome) => acceptsOutcome(outcome, failing, spec))
  }
  let [opening, closing, last]: (Operation | undefined)[] = []
  let states: readonly Value[] = [initial]
  let wasLegal = isLegalIn(initial)
  for (const operation of longest) {
    if (isObserving(operation, spec)) continue
    const before = states
    states = applyOperation(before, operation, spec)
    if (areEqual(states, before)) continue
    last = operation
    const isLegal = states.some(isLegalIn)
    if (isLegal && !wasLegal) opening = operation
    if (isLegal || wasLegal) closing = isLegal ? undefined : operation
    wasLegal = isLegal
  }
  return { opening, closing, last }
}
