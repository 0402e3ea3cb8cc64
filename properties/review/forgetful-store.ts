/**
 * Finds out whether a history has tested its updates. It has not if a *forgetful store*, which answers every call from the initial state,
 * could have produced it. The state of that store never changes, so each operation is put to the specification alone, without a search.
 *
 * A history can depend on its updates although the initial state allows each of its results. The specification is therefore also asked
 * about the states that single updates produce, in three cases:
 * - An update has been undone, as by a delete after a put. A store that kept only the first update would have been caught.
 * - The state only rules results out, as for unique IDs. A forgetful store would have been caught if it had repeated itself.
 * - An update has failed, as the second acquisition of a lock does. A forgetful store would have allowed it.
 */
import { getOrMake } from '../../core/get-or-make.ts'
import { isHistoryError } from '../../core/history-error.ts'
import type { Value } from '../../core/value.ts'
import { acceptsOutcome } from '../linearizability/machine.ts'
import { areEqual, deepFreeze } from '../linearizability/plain-values.ts'
import { objectNameOf } from '../partition.ts'
import type { Operation, Outcome, Spec } from '../spec.ts'
import { listOutcomes } from '../spec-call.ts'

/**
 * How a history depends on its updates. `undone` proves a dependence only if the history is linearizable, since a weaker level may explain
 * the same result as a stale one. `unchanged` means that there was nothing to forget.
 */
export type Dependence = 'certain' | 'undone' | 'none' | 'unchanged'

/** A completed update, and the states that it can produce from the initial state. */
interface Change {
  readonly operation: Operation
  readonly states: readonly Value[]
}

/** These bound the time and memory for a long history. Reaching one can only hide a dependence. */
const maxChangesPerObject = 8
const maxObjects = 10_000

export class ForgetfulStore {
  readonly #spec: Spec
  readonly #initial: Value

  constructor(spec: Spec, initial: Value) {
    this.#spec = spec
    this.#initial = deepFreeze(initial)
  }

  /**
   * Returns how the operations depend on updates. It stops reading them at the first certain dependence.
   * @param failures the updates that failed and were left out of the check, as if they had succeeded with an unknown result
   */
  findDependence(operations: Iterable<Operation>, failures: readonly Operation[]): Dependence {
    const changesByObject = new Map<string, Change[]>()
    /** The state of each object of `failures`, after its updates in invocation order. */
    const latest = new Map(failures.map((failure) => [objectNameOf(failure, this.#spec), this.#initial]))
    let isUndone = false
    for (const operation of operations) {
      if (operation.completion === 'info') continue
      const states = this.#listSuccessors(this.#initial, operation)
      if (states.length === 0) return 'certain'
      const object = objectNameOf(operation, this.#spec)
      const earlier = changesByObject.get(object) ?? []
      isUndone ||= earlier.some((change) => change.operation.return < operation.call && this.#rulesOut(change, operation))
      if (states.every((state) => areEqual(state, this.#initial))) continue
      const change = { operation, states }
      if (earlier.some((other) => this.#areExclusive(other, change))) return 'certain'
      const before = latest.get(object)
      if (before !== undefined) latest.set(object, this.#listSuccessors(before, operation)[0] ?? before)
      if (earlier.length === maxChangesPerObject) earlier.shift()
      if (earlier.length > 0 || changesByObject.size < maxObjects) getOrMake(changesByObject, object, () => earlier).push(change)
    }
    const isCausedByUpdates = (failure: Operation): boolean =>
      !this.#refuses(this.#initial, failure) && this.#refuses(latest.get(objectNameOf(failure, this.#spec)) as Value, failure)
    if (failures.some(isCausedByUpdates)) return 'certain'
    return isUndone ? 'undone' : changesByObject.size > 0 ? 'none' : 'unchanged'
  }

  /** Whether the specification compares two calls of one operation, so that the second could not repeat the first, or precede it. */
  #areExclusive(first: Change, second: Change): boolean {
    if (first.operation.f !== second.operation.f) return false
    const repeating = { ...second.operation, output: first.operation.output }
    return (
      this.#rulesOut(second, first.operation) ||
      (this.#rulesOut(first, repeating) && this.#listSuccessors(this.#initial, repeating).length > 0)
    )
  }

  #rulesOut({ states }: Change, operation: Operation): boolean {
    return states.every((state) => this.#listSuccessors(state, operation).length === 0)
  }

  #refuses(state: Value, operation: Operation): boolean {
    const outcomes = this.#listOutcomes(state, operation)
    return outcomes.length === 0 || outcomes.some(({ completes }) => completes === 'fail')
  }

  /** Returns the states in which the operation, with its recorded result, can leave the object. */
  #listSuccessors(before: Value, operation: Operation): Value[] {
    const accepted = this.#listOutcomes(before, operation, (outcome) => acceptsOutcome(outcome, operation, this.#spec))
    return accepted.map(({ state = before }) => deepFreeze(state))
  }

  #listOutcomes(state: Value, operation: Operation, isWanted: (outcome: Outcome) => boolean = () => true): readonly Outcome[] {
    try {
      const outcomes = listOutcomes(state, operation, this.#spec)
      return typeof outcomes === 'string' ? [] : outcomes.filter(isWanted)
    } catch (error) {
      // The history may never bring this operation and this state together, so the specification need not expect them.
      if (isHistoryError(error)) return []
      throw error
    }
  }
}
