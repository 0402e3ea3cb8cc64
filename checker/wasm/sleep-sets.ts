/**
 * Stores the sleep sets of the states that await expansion.
 *
 * A state's sleep set lists the steps that the search may skip there, because other paths reach their targets.
 */
import type { MemoryLayout } from './memory.ts'
import type { IndexOperations } from './module.ts'
import type { WasmVisitedSet } from './visited-set.ts'

/** The number of expansions between two compactions of the queue: a `share` of all states, but no fewer than `least`. */
const compactionInterval = { share: 1 / 24, least: 2 ** 14 }
/** The value of `sleepFrom` when there are no sleep sets. */
const none = -1

type Mover = Pick<IndexOperations, 'move'>

/** Manages the storage of the frontier's sleep sets, a queue that `assembly/sleep.ts` consumes and appends to. */
export abstract class SleepSets {
  protected readonly states: WasmVisitedSet
  protected readonly places: MemoryLayout

  /** Starts an empty queue. States that are already visited have no sleep set. */
  constructor(states: WasmVisitedSet) {
    this.states = states
    this.places = states.memory.places
    this.begin()
  }

  /** Updates the queue's size limit. On overflow the sets are dropped, which affects only speed. */
  abstract updateLimit(): void
  /** Records the peak size in `states.sleepBytes`. */
  abstract measure(): void
  /**
   * Reclaims the space of consumed sets, and restarts the queue if it was dropped. All workers must be idle.
   * @param head ID of the next state to expand
   * @param mover the module or worker pool that copies the bytes
   * @returns the state ID at which to call this again
   */
  abstract compact(head: number, mover: Mover): number

  /** Returns whether the queue is still valid for `states`. Growing the memory invalidates it. */
  isFor(states: WasmVisitedSet): boolean {
    return states === this.states && states.memory.places === this.places
  }

  protected get areDropped(): boolean {
    return this.states.module.sleepFrom.value === none
  }

  protected begin(): void {
    const { module, size } = this.states
    module.sleepFrom.value = this.states.settings.hasSleepSets ? size : none
    module.asleep.value = this.places.sleep
    module.asleepNext.value = this.places.sleep
  }
}

/** A sleep-set queue held entirely in linear memory. */
export class MemorySleepSets extends SleepSets {
  #compactAt = 0

  updateLimit(): void {
    const { module, sleepBytesMax } = this.states
    const { sleep, sleepEnd } = this.places
    module.asleepEnd.value = Math.min(sleepEnd, sleep + Math.max(this.states.settings.sleepBytesMin, sleepBytesMax))
  }

  measure(): void {
    const { states } = this
    states.sleepBytes = Math.max(states.sleepBytes, (states.module.asleepNext.value >>> 0) - this.places.sleep)
  }

  compact(head: number, mover: Mover): number {
    const { module, size } = this.states
    this.measure()
    if (this.areDropped) this.begin()
    if (head < this.#compactAt) return this.#compactAt
    const { sleep } = this.places
    const front = module.asleep.value >>> 0
    const waiting = (module.asleepNext.value >>> 0) - front
    mover.move(sleep, front, waiting)
    module.asleep.value = sleep
    module.asleepNext.value = sleep + waiting
    this.#compactAt = head + Math.max(compactionInterval.least, Math.ceil(compactionInterval.share * size))
    return this.#compactAt
  }
}
