/** The room for the sleep sets of the states that wait to be expanded. They are a queue: the loop reads at its front and writes at its end. */
import type { LoopStates } from './compiled-states.ts'
import type { Places } from './memory.ts'
import type { IndexWork } from './module.ts'
import { tuning } from './tuning.ts'

/** The queue is moved back when the sets of this share of all states have been read, and at least so many. */
const read = { share: 1 / 24, least: 2 ** 14 }
/** Instead of the first state that has a sleep set. */
const none = -1

type Mover = Pick<IndexWork, 'move'>

export abstract class SleepSets {
  protected readonly states: LoopStates
  protected readonly places: Places

  /** The states that are known by now have none. */
  constructor(states: LoopStates) {
    this.states = states
    this.places = states.memory.places
    this.begin()
  }

  /** Gives them the room that they may have by now. Where they need more they are dropped, which only costs time. */
  abstract allow(): void
  /** Notes how much they take. */
  abstract measure(): void
  /**
   * Uses the room again of those that were read or dropped. No other thread may be at work.
   * @param head the next state to be expanded
   * @param mover this thread, or all of them
   * @returns the state at which it is time for that again
   */
  abstract tidy(head: number, mover: Mover): number

  /** They are lost where the memory has grown. */
  isFor(states: LoopStates): boolean {
    return states === this.states && states.memory.places === this.places
  }

  protected get areDropped(): boolean {
    return this.states.module.sleepFrom.value === none
  }

  protected begin(): void {
    const { module, size } = this.states
    module.sleepFrom.value = tuning.hasSleepSets ? size : none
    module.asleep.value = this.places.sleep
    module.asleepNext.value = this.places.sleep
  }
}

/** All in the memory of the loop. */
export class HeldSleepSets extends SleepSets {
  #tidyAt = 0

  allow(): void {
    const { module, sleepBytesMax } = this.states
    const { sleep, sleepEnd } = this.places
    module.asleepEnd.value = Math.min(sleepEnd, sleep + Math.max(tuning.sleepBytesMin, sleepBytesMax))
  }

  measure(): void {
    const { states } = this
    states.sleepBytes = Math.max(states.sleepBytes, (states.module.asleepNext.value >>> 0) - this.places.sleep)
  }

  tidy(head: number, mover: Mover): number {
    const { module, size } = this.states
    this.measure()
    if (this.areDropped) this.begin()
    if (head < this.#tidyAt) return this.#tidyAt
    const { sleep } = this.places
    const front = module.asleep.value >>> 0
    const waiting = (module.asleepNext.value >>> 0) - front
    mover.move(sleep, front, waiting)
    module.asleep.value = sleep
    module.asleepNext.value = sleep + waiting
    this.#tidyAt = head + Math.max(read.least, Math.ceil(read.share * size))
    return this.#tidyAt
  }
}
