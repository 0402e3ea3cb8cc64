import { invariant } from '../../core/invariant.ts'
import type { ByteQueue } from '../store/disk-set.ts'
import type { LoopStates } from './compiled-states.ts'
import { SleepSets } from './sleep-sets.ts'
import { tuning } from './tuning.ts'

/**
 * A sleep-set queue that spills to disk along with the frontier. In a fast-growing level, the sets would otherwise take half as much memory
 * as the visited set. The module reads from the first half of the sleep region and appends to the second.
 */
export class QueuedSleepSets extends SleepSets {
  readonly #queue: ByteQueue
  /** For each chunk on disk, the ID after the last state that it covers. */
  #ends: number[] = []
  /** The ID after the last state covered by the read buffer. */
  #readEnd = 0
  /** Address of the write buffer. */
  readonly #written: number
  /** Peak sizes of the read and write buffers, in bytes. */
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
