/**
 * When a search goes on without its other threads: where they had to break off, so that what they had done ahead was lost, and where it waited for them
 * longer than their part would have taken it, as on a busy machine. The pauses get longer while that goes on. This changes nothing but the time.
 */
import { tuning } from './tuning.ts'

const pauseMax = 2 ** 21

/** How it went with some states that threads explored together. */
export interface SharedRun {
  readonly from: number
  /** The first state that is not done. */
  readonly reached: number
  /** Whether something was found there, or the loop could not go on. */
  readonly isBroken: boolean
  /** Which share of the states the other threads expanded, and for which share of the time the first one had nothing to do. */
  readonly helped: number
  readonly waited: number
}

export class Pace {
  #pause = 0
  #until = 0

  isPausedAt(state: number): boolean {
    return state < this.#until
  }

  ended({ from, reached, isBroken, helped, waited }: SharedRun): void {
    const isSlower = tuning.isPaced && waited > helped
    const lost = isSlower ? reached - from : 0
    this.#pause = isBroken || isSlower ? Math.min(2 * this.#pause + tuning.roundStates + lost, pauseMax) : 0
    this.#until = reached + this.#pause
  }
}
