/** Applies a model's `boundary` during a search. */
import type { MemoizedFunction } from '../memo/memo.ts'
import type { Machine } from './machine.ts'
import { StatePropertyChecker } from './state-properties.ts'

/**
 * Decides which states the search stores: those inside the model's boundary, and those outside that violate a property which also applies
 * there.
 */
export class Boundary {
  readonly #inside: MemoizedFunction<boolean>
  readonly #outsideChecker: StatePropertyChecker | null

  private constructor(inside: MemoizedFunction<boolean>, outsideChecker: StatePropertyChecker | null) {
    this.#inside = inside
    this.#outsideChecker = outsideChecker
  }

  /** Returns the model's boundary, or `null` if it has none. */
  static of(machine: Machine): Boundary | null {
    const { boundary, keeps } = machine.program
    // Callers disable the boundary by setting `program.boundary` to null, which leaves `keeps` set, so check both.
    if (boundary === null || keeps === null) return null
    const { inside, unless } = keeps
    const evaluate = machine.evaluator?.boundary ?? null
    return new Boundary(
      machine.predicate('boundary', () => inside(machine.view), evaluate && ((state) => evaluate(state) === true)),
      unless.size === 0 ? null : new StatePropertyChecker(machine, unless),
    )
  }

  get bytes(): number {
    return this.#outsideChecker?.bytes ?? 0
  }

  dropCaches(): void {
    this.#outsideChecker?.dropCaches()
  }

  isInside(state: Int32Array): boolean {
    return this.#inside.ask(state)
  }

  /** Returns whether the search should store a state. */
  admits(state: Int32Array): boolean {
    return this.#inside.ask(state) || (this.#outsideChecker !== null && this.#outsideChecker.check(state).length > 0)
  }

  /** Like `admits`, but also appends the projections that the result depends on to `reads`. */
  admitsWithReads(state: Int32Array, reads: number[]): boolean {
    if (this.#inside.call(state, reads)) return true
    if (this.#outsideChecker === null) return false
    const verdict = this.#outsideChecker.verdict(state)
    reads.push(...(verdict.reads ?? state.keys()))
    return verdict.findings.length > 0
  }
}
