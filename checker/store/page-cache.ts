/** Reads externally stored states by ID through a direct-mapped page cache, and buffers the states that are not written yet. */
import { clamp } from '../../core/collections.ts'
import { extended } from '../../core/growing-array.ts'

/** Reads consecutive states into `to`. Returns their number, which may be less than fits. */
export type ReadStates = (from: number, to: Int32Array) => number

/** The maximum states and words per page, and the number of cached pages. All are powers of two. */
export interface Paging {
  readonly states: number
  readonly words: number
  readonly pages: number
}

export class StatePageCache {
  size: number
  readonly #words: number
  readonly #read: ReadStates
  /** The states from ID `#firstRecent` on, which are not in external storage yet. */
  #recent: Int32Array
  #firstRecent: number
  /** log2 of the number of states per page. */
  readonly #stateBits: number
  /** The page in each cache slot, or -1. `#cached` holds their contents. */
  readonly #pages: Int32Array
  readonly #cached: Int32Array

  /** @param size the number of states that `read` can supply */
  constructor(words: number, size: number, read: ReadStates, paging: Paging) {
    this.#pages = new Int32Array(paging.pages).fill(-1)
    this.size = size
    this.#words = words
    this.#read = read
    this.#firstRecent = size
    this.#stateBits = 31 - Math.clz32(clamp(paging.words / words, 1, paging.states))
    this.#recent = new Int32Array(words << this.#stateBits)
    this.#cached = new Int32Array((words * this.#pages.length) << this.#stateBits)
  }

  /** The number of buffered states. */
  get recent(): number {
    return this.size - this.#firstRecent
  }

  /** Appends the state at offset `at` of `words`, and returns its ID. */
  add(words: Int32Array, at: number): number {
    const to = this.recent * this.#words
    if (to === this.#recent.length) this.#recent = extended(this.#recent, 2 * to)
    for (let word = 0; word < this.#words; word++) this.#recent[to + word] = words[at + word] as number
    return this.size++
  }

  get(id: number, to: Int32Array, at = 0): void {
    const from = id >= this.#firstRecent ? this.#recent : this.#cached
    const start = this.#offsetOf(id)
    for (let word = 0; word < this.#words; word++) to[at + word] = from[start + word] as number
  }

  /** Fills `to` with consecutive states. */
  copy(from: number, to: Int32Array): void {
    for (let at = 0; at < to.length; at += this.#words) this.get(from++, to, at)
  }

  /** Whether the state with this ID equals the one at offset `at` of `words`. */
  matches(id: number, words: Int32Array, at: number): boolean {
    const from = id >= this.#firstRecent ? this.#recent : this.#cached
    const start = this.#offsetOf(id)
    for (let word = 0; word < this.#words; word++) if (from[start + word] !== words[at + word]) return false
    return true
  }

  /** Passes all states to `visit` in batches, bypassing the cache. */
  readAll(visit: (states: Int32Array, first: number, count: number) => void): void {
    const batch = new Int32Array((64 * this.#words) << this.#stateBits)
    for (let done = 0; done < this.#firstRecent; ) {
      const count = this.#read(done, batch.subarray(0, (this.#firstRecent - done) * this.#words))
      visit(batch, done, count)
      done += count
    }
    visit(this.#recent, this.#firstRecent, this.recent)
  }

  /** Drops the buffer. Call only after its states have been written to external storage. */
  dropRecent(): void {
    // The last page may have been cached while it was incomplete.
    this.#pages[(this.#firstRecent >>> this.#stateBits) % this.#pages.length] = -1
    this.#firstRecent = this.size
  }

  /** Returns the offset of a state in `#recent` or `#cached`, loading its page on a cache miss. */
  #offsetOf(id: number): number {
    if (id >= this.#firstRecent) return (id - this.#firstRecent) * this.#words
    const page = id >>> this.#stateBits
    const cacheSlot = page & (this.#pages.length - 1)
    if (this.#pages[cacheSlot] !== page) this.#load(page, cacheSlot)
    return (id - ((page - cacheSlot) << this.#stateBits)) * this.#words
  }

  #load(page: number, cacheSlot: number): void {
    const first = page << this.#stateBits
    const count = Math.min(1 << this.#stateBits, this.#firstRecent - first)
    const start = (cacheSlot << this.#stateBits) * this.#words
    const states = this.#cached.subarray(start, start + count * this.#words)
    for (let done = 0; done < count; ) done += this.#read(first + done, states.subarray(done * this.#words))
    this.#pages[cacheSlot] = page
  }
}
