/** Counts the calls of model functions in a breadth-first search, in a way that does not depend on its number of threads. */
import type { Space } from '../engine/space.ts'

/** Counts the calls of model functions and the new states, as a measure of a search's work; see `SearchPosition.counted`. */
export class CallCounter {
  calls = 0
  states = 0
  readonly #space: Space
  readonly #earlier: number
  #runsBefore = 0
  /** The calls per state at the moment when other threads could first have been asked to expand states, or `null` before. */
  #rate: number | null = null

  /** @param earlier the number of states that were restored from a checkpoint */
  constructor(space: Space, earlier: number) {
    this.#space = space
    this.#earlier = earlier
  }

  /** Starts to count the calls of a batch of expansions. Call it before each batch. */
  begin(): void {
    const { machine } = this.#space
    this.#runsBefore = machine.memo.runs
    if (this.#rate === null && this.states >= machine.settings.statesPerThread && machine.successors.hasDirectGroup)
      this.#rate = this.calls / this.states
  }

  /**
   * Updates the counts after a batch of expansions.
   * @param isCompiled whether WebAssembly has taken over
   */
  end(isCompiled: boolean): void {
    if (isCompiled && this.#rate === null) return
    const { table, machine } = this.#space
    this.states = table.size - this.#earlier
    this.calls = this.#rate === null ? this.calls + machine.memo.runs - this.#runsBefore : this.#rate * this.states
  }

  /** Whether other threads may expand states, because their calls are no longer counted. */
  get isExtrapolating(): boolean {
    return this.#rate !== null
  }
}
