/**
 * Finds the updates that explain a violation, without a search. Most violations are stale results: the failing operation would have been
 * legal earlier in the longest linearization, until an update made it impossible.
 */
import { LimitReached } from '../../core/budget.ts'
import type { Value } from '../../core/value.ts'
import type { Operation, Spec } from '../spec.ts'
import { isObserving } from './machine.ts'
import { areEqual } from './plain-values.ts'
import type { Refutation } from './result.ts'
import { applyOperation } from './witness.ts'

/** The updates around the last part of the longest linearization in which the failing operation was legal. Each may be absent. */
export interface LastChance {
  /** The update that made the operation legal. */
  readonly opening: Operation | undefined
  /** The update after which the operation was never legal again. */
  readonly closing: Operation | undefined
  /**
   * An operation that shows that `closing` took effect before the failing call: itself if it had returned by then, or else a later one that
   * had, and that was illegal before it.
   */
  readonly proof: Operation | undefined
  /** The last update of all, which produced the state in which the operation was due. */
  readonly last: Operation | undefined
}

export function findLastChance({ failing, longest }: Pick<Refutation, 'failing' | 'longest'>, spec: Spec, initial: Value): LastChance {
  const isLegal = (operation: Operation, states: readonly Value[]): boolean => {
    try {
      return applyOperation(states, operation, spec).length > 0
    } catch (error) {
      if (error instanceof LimitReached) throw error
      // These states precede the call, so the specification need not handle them. They may lack the item that the operation looks up.
      return false
    }
  }
  let [opening, closing, proof, last]: (Operation | undefined)[] = []
  let states: readonly Value[] = [initial]
  let wasLegal = isLegal(failing, states)
  /** The last states in which the failing operation was legal. */
  let legalStates = states
  for (const operation of longest) {
    const before = states
    states = isObserving(operation, spec) ? before : applyOperation(before, operation, spec)
    if (!areEqual(states, before)) {
      last = operation
      if (isLegal(failing, states)) {
        if (!wasLegal) opening = operation
        ;[closing, proof, legalStates, wasLegal] = [undefined, undefined, states, true]
      } else if (wasLegal) [closing, wasLegal] = [operation, false]
    }
    if (closing === undefined || proof !== undefined || operation.return > failing.call) continue
    if (operation === closing || !isLegal(operation, legalStates)) proof = operation
  }
  return { opening, closing, proof, last }
}
