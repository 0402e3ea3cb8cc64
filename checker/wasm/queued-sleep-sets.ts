/** Stores sleep sets on disk. */
import { invariant } from '../../core/invariant.ts'
import type { ByteQueue } from '../store/disk-set.ts'
import { SleepSets } from './sleep-sets.ts'
import type { WasmVisitedSet } from './visited-set.ts'

/**
 * A sleep-set queue that spills to disk along with the frontier. In a fast-growing level, the sets would otherwise take half as much memory
 * as the visited set. The module reads from the first half of the sleep region and appends to the second.
 */
export class DiskSleepSets extends SleepSets {
  readonly #queue: ByteQueue
  /** The exclusive end of the range of state IDs that each chunk on disk covers. */
  #ends: number[] = []
  /** The ID after the last state covered by the read buffer. */
  #readEnd = 0
  /** Address of the write buffer. */
  readonly #writeStart: number
  /** Peak sizes of the read and write buffers, in bytes. */
  readonly #peak = { read: 0, written: 0 }

  constructor(states: WasmVisitedSet, queue: ByteQueue) {
    super(states)
    this.#queue = queue
    this.#writeStart = 8 * Math.ceil((this.places.sleep + this.places.sleepEnd) / 16)
    this.#resetQueue()
  }

  updateLimit(): void {
    this.states.module.asleepEnd.value = this.places.sleepEnd
  }

  measure(): void {
    const peak = this.#peak
    peak.written = Math.max(peak.written, this.#unqueued().length)
    this.states.sleepBytes = Math.max(this.states.sleepBytes, peak.read + peak.written)
  }

  compact(head: number): number {
    const { module, size } = this.states
    this.measure()
    if (this.areDropped) this.#resetQueue()
    invariant(head <= this.#readEnd, 'a sleep set must be loaded before its state is expanded')
    if (head === this.#readEnd) this.#readNext()
    const unqueued = this.#unqueued()
    if (unqueued.length >= this.states.settings.queuedBytesMin) {
      this.#queue.push(unqueued)
      this.#ends.push(size)
      module.asleepNext.value = this.#writeStart
    }
    return this.#readEnd
  }

  #readNext(): void {
    const { module, memory, size } = this.states
    const readBuffer = new Uint8Array(memory.words.buffer, this.places.sleep, this.#writeStart - this.places.sleep)
    const end = this.#ends.shift()
    const length = end === undefined ? this.#takeUnqueued(readBuffer) : this.#queue.shift(readBuffer)
    this.#peak.read = Math.max(this.#peak.read, length)
    this.#readEnd = end ?? size
    module.asleep.value = this.places.sleep
  }

  #takeUnqueued(to: Uint8Array): number {
    const unqueued = this.#unqueued()
    to.set(unqueued)
    this.states.module.asleepNext.value = this.#writeStart
    return unqueued.length
  }

  #unqueued(): Uint8Array {
    const { module, memory } = this.states
    return new Uint8Array(memory.words.buffer, this.#writeStart, (module.asleepNext.value >>> 0) - this.#writeStart)
  }

  #resetQueue(): void {
    this.begin()
    this.#queue.clear()
    this.#ends = []
    this.#readEnd = this.states.size
    this.states.module.asleepNext.value = this.#writeStart
  }
}
