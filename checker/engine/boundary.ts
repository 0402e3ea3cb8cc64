/** Which states a space keeps: those inside the boundary of the model, and those beyond it that violate a property which is also about them. */

import type { MemoizedFunction } from '../memo/memo.ts'
import type { Machine } from './machine.ts'
import { Judge } from './state-properties.ts'

export class Boundary {
  readonly #inside: MemoizedFunction<boolean>
  readonly #beyond: Judge | null

  private constructor(inside: MemoizedFunction<boolean>, beyond: Judge | null) {
    this.#inside = inside
    this.#beyond = beyond
  }

  /** `null` where the model has none. */
  static of(machine: Machine): Boundary | null {
    const { boundary, keeps } = machine.program
    // Whoever leaves the boundary aside does so by that name.
    if (boundary === null || keeps === null) return null
    const { inside, unless } = keeps
    return new Boundary(
      machine.predicate('boundary', () => inside(machine.view)),
      unless.size === 0 ? null : new Judge(machine, machine.memoizes, unless),
    )
  }

  get bytes(): number {
    return this.#beyond?.bytes ?? 0
  }

  isInside(state: Int32Array): boolean {
    return this.#inside.ask(state)
  }

  /** Whether a state is kept. */
  ask(state: Int32Array): boolean {
    return this.#inside.ask(state) || (this.#beyond !== null && this.#beyond.judge(state).length > 0)
  }

  /** The same; the probes that the answer depends on are appended to `reads`. */
  call(state: Int32Array, reads: number[]): boolean {
    if (this.#inside.call(state, reads)) return true
    if (this.#beyond === null) return false
    const verdict = this.#beyond.verdict(state)
    reads.push(...verdict.reads)
    return verdict.findings.length > 0
  }
}
