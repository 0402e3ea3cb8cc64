/** States that are kept elsewhere, such as on a disk, by their numbers. In memory are the latest, and a cache of pages of the others. */
import { clamp } from '../../core/collections.ts'
import { extended } from '../../core/growing-array.ts'

/** Reads states from this one on, as many as `to` has room for or fewer. Returns how many. */
export type ReadStates = (from: number, to: Int32Array) => number

/** The most states and words of a page, and the pages of the cache: powers of two. Tests change these. */
export const paging: { states: number; words: number; pages: number } = { states: 256, words: 2048, pages: 1024 }

export class KeptPages {
  size: number
  readonly #words: number
  readonly #read: ReadStates
  /** The states from `#first` on, which cannot be read yet. */
  #recent: Int32Array
  #first: number
  /** The bits of a number that tell a state from the others of its page. */
  readonly #stateBits: number
  /** Which page is in each place of the cache, and their states. */
  readonly #pages = new Int32Array(paging.pages).fill(-1)
  readonly #cached: Int32Array

  /** @param size how many states can be read */
  constructor(words: number, size: number, read: ReadStates) {
    this.size = size
    this.#words = words
    this.#read = read
    this.#first = size
    this.#stateBits = 31 - Math.clz32(clamp(paging.words / words, 1, paging.states))
    this.#recent = new Int32Array(words << this.#stateBits)
    this.#cached = new Int32Array((words * this.#pages.length) << this.#stateBits)
  }

  /** How many states it holds itself. */
  get recent(): number {
    return this.size - this.#first
  }

  /** Adds the state whose words begin at this place. Returns its number. */
  add(words: Int32Array, at: number): number {
    const to = this.recent * this.#words
    if (to === this.#recent.length) this.#recent = extended(this.#recent, 2 * to)
    for (let word = 0; word < this.#words; word++) this.#recent[to + word] = words[at + word] as number
    return this.size++
  }

  get(id: number, to: Int32Array, at = 0): void {
    const from = id >= this.#first ? this.#recent : this.#cached
    const start = this.#placeOf(id)
    for (let word = 0; word < this.#words; word++) to[at + word] = from[start + word] as number
  }

  /** Writes as many states as `to` has room for. */
  copy(from: number, to: Int32Array): void {
    for (let at = 0; at < to.length; at += this.#words) this.get(from++, to, at)
  }

  /** Whether a state has the words that begin at this place. */
  is(id: number, words: Int32Array, at: number): boolean {
    const from = id >= this.#first ? this.#recent : this.#cached
    const start = this.#placeOf(id)
    for (let word = 0; word < this.#words; word++) if (from[start + word] !== words[at + word]) return false
    return true
  }

  /** Reads all states, past the cache. `take` is given some at a time, and the number of the first of these. */
  readAll(take: (states: Int32Array, first: number, count: number) => void): void {
    const some = new Int32Array((64 * this.#words) << this.#stateBits)
    for (let done = 0; done < this.#first; ) {
      const count = this.#read(done, some.subarray(0, (this.#first - done) * this.#words))
      take(some, done, count)
      done += count
    }
    take(this.#recent, this.#first, this.recent)
  }

  /** To be called when all states can be read. */
  forgetRecent(): void {
    // That page was read without them.
    this.#pages[(this.#first >>> this.#stateBits) % this.#pages.length] = -1
    this.#first = this.size
  }

  /** Where a state is among the recent ones, or in the cache. */
  #placeOf(id: number): number {
    if (id >= this.#first) return (id - this.#first) * this.#words
    const page = id >>> this.#stateBits
    const place = page & (this.#pages.length - 1)
    if (this.#pages[place] !== page) this.#load(page, place)
    return (id - ((page - place) << this.#stateBits)) * this.#words
  }

  #load(page: number, place: number): void {
    const first = page << this.#stateBits
    const count = Math.min(1 << this.#stateBits, this.#first - first)
    const start = (place << this.#stateBits) * this.#words
    const states = this.#cached.subarray(start, start + count * this.#words)
    for (let done = 0; done < count; ) done += this.#read(first + done, states.subarray(done * this.#words))
    this.#pages[place] = page
  }
}
