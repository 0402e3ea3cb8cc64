/**
 * Sleep sets that wait on the disk, like their states: a level that grows fast would have them take half as much memory as what knows all states. The
 * loop reads those of the next states in one half of their room, and writes those of new states in the other.
 */

import { invariant } from '../../core/invariant.ts'
import type { ByteQueue } from '../store/disk-set.ts'
import type { LoopStates } from './compiled-states.ts'
import { SleepSets } from './sleep-sets.ts'
import { tuning } from './tuning.ts'

export class QueuedSleepSets extends SleepSets {
  readonly #queue: ByteQueue
  /** For each piece in the queue, the first state after those that it is for. */
  #ends: number[] = []
  /** The same for the sets that are being read. */
  #readEnd = 0
  /** Where those of new states begin. */
  readonly #written: number
  /** The most bytes of those that were read, and written, at a time. */
  readonly #most = { read: 0, written: 0 }

  constructor(states: LoopStates, queue: ByteQueue) {
    super(states)
    this.#queue = queue
    this.#written = 8 * Math.ceil((this.places.sleep + this.places.sleepEnd) / 16)
    this.#beginQueue()
  }

  allow(): void {
    this.states.module.asleepEnd.value = this.places.sleepEnd
  }

  measure(): void {
    const most = this.#most
    most.written = Math.max(most.written, this.#unqueued().length)
    this.states.sleepBytes = Math.max(this.states.sleepBytes, most.read + most.written)
  }

  tidy(head: number): number {
    const { module, size } = this.states
    this.measure()
    if (this.areDropped) this.#beginQueue()
    invariant(head <= this.#readEnd, 'no state is expanded before its sleep set is at hand')
    if (head === this.#readEnd) this.#readNext()
    const unqueued = this.#unqueued()
    if (unqueued.length >= tuning.queuedBytesMin) {
      this.#queue.push(unqueued)
      this.#ends.push(size)
      module.asleepNext.value = this.#written
    }
    return this.#readEnd
  }

  #readNext(): void {
    const { module, memory, size } = this.states
    const room = new Uint8Array(memory.words.buffer, this.places.sleep, this.#written - this.places.sleep)
    const end = this.#ends.shift()
    const length = end === undefined ? this.#takeUnqueued(room) : this.#queue.shift(room)
    this.#most.read = Math.max(this.#most.read, length)
    this.#readEnd = end ?? size
    module.asleep.value = this.places.sleep
  }

  #takeUnqueued(to: Uint8Array): number {
    const unqueued = this.#unqueued()
    to.set(unqueued)
    this.states.module.asleepNext.value = this.#written
    return unqueued.length
  }

  #unqueued(): Uint8Array {
    const { module, memory } = this.states
    return new Uint8Array(memory.words.buffer, this.#written, (module.asleepNext.value >>> 0) - this.#written)
  }

  #beginQueue(): void {
    this.begin()
    this.#queue.clear()
    this.#ends = []
    this.#readEnd = this.states.size
    this.states.module.asleepNext.value = this.#written
  }
}
