/** Counts the calls of model functions in a breadth-first search, in a way that does not depend on its number of threads. */
import type { Space } from '../engine/space.ts'

/** The number of direct calls that cost as much as one that fills a cache, because it also records its reads. */
const missWeight = 6

/** Counts the calls of model functions and the new states, as a measure of a search's work; see `SearchPosition.counted`. */
export class CallCounter {
  /** The number of calls, weighted by `missWeight` while all actions are cached. */
  calls = 0
  /** The part of `calls` that the last doubling of the states took. */
  recentCalls = 0
  states = 0
  readonly #space: Space
  readonly #earlier: number
  #runsBefore = 0
  /** The counts at the end of the last doubling. */
  #doubled = { states: 0, calls: 0 }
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
    const added = (machine.memo.runs - this.#runsBefore) * (machine.successors.hasDirectGroup ? 1 : missWeight)
    this.calls = this.#rate === null ? this.calls + added : this.#rate * this.states
    if (this.states <= 2 * this.#doubled.states) return
    this.recentCalls = this.calls - this.#doubled.calls
    this.#doubled = { states: this.states, calls: this.calls }
  }

  /** Whether other threads may expand states, because their calls are no longer counted. */
  get isExtrapolating(): boolean {
    return this.#rate !== null
  }
}
