/** Applies a model's `boundary` during a search. */
import type { MemoizedFunction } from '../memo/memo.ts'
import type { Machine } from './machine.ts'
import { StatePropertyChecker } from './state-properties.ts'

/**
 * Decides which states the search stores: those inside the model's boundary, and those outside that violate a property which also applies
 * there.
 */
export class Boundary {
  /** Checks the invariants that apply outside the boundary, if there are any. */
  readonly outsideChecker: StatePropertyChecker | null
  readonly #inside: MemoizedFunction<boolean>
  /** Whether `blocks` applies. The TLA+ front end has its own rule for the states outside. */
  readonly #blocksOutside: boolean

  private constructor(inside: MemoizedFunction<boolean>, outsideChecker: StatePropertyChecker | null, isTla: boolean) {
    this.#blocksOutside = outsideChecker !== null && !isTla
    this.#inside = inside
    this.outsideChecker = outsideChecker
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
      machine.program.tlc !== null,
    )
  }

  get bytes(): number {
    return this.outsideChecker?.bytes ?? 0
  }

  dropCaches(): void {
    this.outsideChecker?.dropCaches()
  }

  /** @param reads receives the projections that the result depends on */
  isInside(state: Int32Array, reads?: number[]): boolean {
    return reads === undefined ? this.#inside.ask(state) : this.#inside.call(state, reads)
  }

  /**
   * Returns whether a state is outside, so that it admits only the successors that are inside. Otherwise a search for several violations
   * could follow a violated invariant forever.
   */
  blocks(parent: Int32Array): boolean {
    return this.#blocksOutside && !this.#inside.ask(parent)
  }

  /** Returns whether the search should store a state, unless its parent `blocks` it. */
  admits(state: Int32Array): boolean {
    return this.#inside.ask(state) || (this.outsideChecker !== null && this.outsideChecker.check(state).length > 0)
  }
}
