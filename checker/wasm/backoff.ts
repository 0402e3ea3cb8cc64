/** Decides when a parallel search should pause its workers. */
import type { EngineSettings } from '../settings.ts'

/** The longest pause of the workers, as the number of states that one thread expands meanwhile. */
const pauseMax = 2 ** 21

/** Statistics of one parallel phase. */
export interface PhaseStatistics {
  readonly from: number
  /** ID of the first state that was not expanded. */
  readonly reached: number
  /** Whether the phase ended early, because of a finding, a limit or a state that WebAssembly could not expand. */
  readonly wasInterrupted: boolean
  /** Fraction of the states that the workers expanded. `waited` is the fraction of the time that the coordinator was idle. */
  readonly helped: number
  readonly waited: number
}

/**
 * Exponential backoff from parallel to single-threaded search. It pauses the workers after an interrupted phase, whose speculative work is
 * lost, and when waiting for them cost more than they saved, as on a busy machine. It affects only the running time.
 */
export class ParallelBackoff {
  #pause = 0
  #until = 0
  readonly #settings: EngineSettings

  constructor(settings: EngineSettings) {
    this.#settings = settings
  }

  isPausedAt(state: number): boolean {
    return state < this.#until
  }

  recordPhase({ from, reached, wasInterrupted: isBroken, helped, waited }: PhaseStatistics): void {
    const isSlower = this.#settings.isPaced && waited > helped
    const lost = isSlower ? reached - from : 0
    this.#pause = isBroken || isSlower ? Math.min(2 * this.#pause + this.#settings.roundStates + lost, pauseMax) : 0
    this.#until = reached + this.#pause
  }
}
