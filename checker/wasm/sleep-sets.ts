import type { LoopStates } from './compiled-states.ts'
import type { Places } from './memory.ts'
import type { IndexWork } from './module.ts'
import { tuning } from './tuning.ts'

/** The queue is compacted each time this share of all states has been expanded, but at least `least` states. */
const read = { share: 1 / 24, least: 2 ** 14 }
/** The value of `sleepFrom` when there are no sleep sets. */
const none = -1

type Mover = Pick<IndexWork, 'move'>

/** Manages the storage of the frontier's sleep sets, a queue that `assembly/sleep.ts` consumes and appends to. */
export abstract class SleepSets {
  protected readonly states: LoopStates
  protected readonly places: Places

  /** Starts an empty queue. States that are already visited have no sleep set. */
  constructor(states: LoopStates) {
    this.states = states
    this.places = states.memory.places
    this.begin()
  }

  /** Updates the queue's size limit. On overflow the sets are dropped, which affects only speed. */
  abstract allow(): void
  /** Records the peak size in `states.sleepBytes`. */
  abstract measure(): void
  /**
   * Reclaims the space of consumed sets, and restarts the queue if it was dropped. All workers must be idle.
   * @param head ID of the next state to expand
   * @param mover the module or worker pool that copies the bytes
   * @returns the state ID at which to call this again
   */
  abstract tidy(head: number, mover: Mover): number

  /** Returns whether the queue is still valid for `states`. Growing the memory invalidates it. */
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

/** A sleep-set queue held entirely in linear memory. */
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
