/**
 * Detects the evaluations of CHOOSE that may break a symmetry. CHOOSE returns the least element that satisfies its condition, and a
 * permutation of model values can change which one is least. It cannot if only one element qualifies, or if it moves none of those that do.
 *
 * A CHOOSE has a tie if several elements satisfy its condition.
 */
import type { SourcePlace } from '../syntax/tree.ts'
import { FunctionValue, isLazy, ListedSet, ModelValue, type Operand, type TlaValue } from '../values/value.ts'
import { tryEvaluate } from './code.ts'

export class TieDetector {
  /** The CHOOSE expressions that have had a tie. A cached result does not report its tie again, so they are never removed. */
  readonly tied: Set<SourcePlace> = new Set()
  /** The model values that the SYMMETRY permutes, or `null` until it is evaluated. All model values count as permuted until then. */
  #permuted: ReadonlySet<TlaValue> | null = null
  readonly #cache: Map<TlaValue, boolean> = new Map()

  restrictTo(permuted: readonly ModelValue[]): void {
    this.#permuted = new Set(permuted)
    this.#cache.clear()
  }

  /** Returns whether a value is or contains a permuted model value. */
  readonly isMovable = (value: TlaValue): boolean => {
    if (value instanceof ModelValue) return this.#permuted?.has(value) ?? true
    if (!(value instanceof ListedSet || value instanceof FunctionValue)) return false
    let answer = this.#cache.get(value)
    if (answer === undefined) {
      answer =
        value instanceof ListedSet ? value.elements.some(this.isMovable) : this.isMovable(value.domain) || value.values.some(this.isMovable)
      this.#cache.set(value, answer)
    }
    return answer
  }

  /**
   * Records a tie if one of the elements after the chosen one qualifies too. It looks even if a tie is already recorded, because the
   * transition cache requires the same reads from every evaluation.
   */
  inspect(place: SourcePlace, chosen: Operand, rest: Iterator<Operand>, qualifies: (element: Operand) => boolean): void {
    // No permutation changes how a number, string or Boolean compares with another value.
    if (typeof chosen !== 'object') return
    const mayMove = (value: Operand): boolean => isLazy(value) || this.isMovable(value)
    const isChosenMovable = mayMove(chosen)
    const isAlone = (): boolean => {
      for (let next = rest.next(), count = 0; !next.done; next = rest.next())
        if (++count > maxInspected || ((isChosenMovable || mayMove(next.value)) && qualifies(next.value))) return false
      return true
    }
    // An element that fails to evaluate counts as a tie, because it may come first in a permuted state.
    if (tryEvaluate(isAlone) !== true) this.tied.add(place)
  }
}

/** The most remaining elements of a CHOOSE that are inspected for a tie. With more, a tie is assumed. */
const maxInspected = 10_000
