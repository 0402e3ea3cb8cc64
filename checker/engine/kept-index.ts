/**
 * An index of states that are kept elsewhere, such as on a disk, with 6 to 7.5 bytes for each however wide they are. An entry has the number of a state
 * and some bits of its hash. Exact: where these are the same, the state itself is read and compared.
 *
 * Few reads reach the disk. Neighbours in a breadth-first search have successors that are neighbours, too, so one page of states answers many lookups.
 */
import { clamp } from '../../core/collections.ts'
import { extended } from '../../core/growing-array.ts'
import { hashPair } from '../../core/pair-table.ts'

/** Reads states from this one on, as many as `to` has room for or fewer. Returns how many. */
export type ReadStates = (from: number, to: Int32Array) => number

/** The most states and words of a page, and the pages of the cache: powers of two. Tests change these. */
export const paging: { states: number; words: number; pages: number } = { states: 256, words: 2048, pages: 1024 }

/** No search can have more states, as parents are numbers with a sign. */
export const statesMax: number = 2 ** 31 - 1

/** A byte of the hash, and a word with the number plus 1 below and more of the hash above. */
const entryBytes = 5
/** The index is made of parts, so that it grows without a copy of it beside it. */
const partBits = 15
const partEntries = 2 ** partBits
const loadMax = 0.85
/** All states are read again each time. */
const growth = 1.25
/** So many states are entered at a time, so that the processor fetches their entries together. */
const batchStates = 256
const batch = { parts: new Int32Array(batchStates), entries: new Int32Array(batchStates), tags: new Int32Array(batchStates) }

export class KeptIndex {
  size: number
  readonly #words: number
  readonly #read: ReadStates
  readonly #reserve: (bytes: number) => void
  readonly #parts: DataView[]
  #room = 0
  /** The bits of an entry's word that have the number. */
  #mask = 0
  /** The states from `#first` on, which cannot be read yet. */
  #recent: Int32Array
  #first: number
  /** The bits of a number that tell a state from the others of its page. */
  readonly #stateBits: number
  /** Which page is in each place of the cache, and their states. */
  readonly #pages = new Int32Array(paging.pages).fill(-1)
  readonly #cached: Int32Array
  /** Of the state that was hashed last: its part, the entry there at which its search is, and its tag. */
  #part = 0
  #entry = 0
  #tag = 0
  /** Without a use, the loads that only fetch could be left out. */
  fetched = 0

  /**
   * @param size how many states can be read
   * @param before whose memory is used again. It can only `get` states from then on, so no more is asked for: all of its states have room.
   */
  constructor(words: number, size: number, read: ReadStates, reserve: (bytes: number) => void, before: KeptIndex | null) {
    this.size = size
    this.#words = words
    this.#read = read
    this.#reserve = reserve
    this.#parts = before === null ? [] : before.#parts
    this.#first = size
    this.#stateBits = 31 - Math.clz32(clamp(paging.words / words, 1, paging.states))
    this.#recent = new Int32Array(words * batchStates)
    this.#cached = new Int32Array((words * this.#pages.length) << this.#stateBits)
    this.#indexAll(before === null ? growth * size : size)
  }

  get bytes(): number {
    return this.#parts.length * partEntries * entryBytes
  }

  /** How many states it holds itself. */
  get recent(): number {
    return this.size - this.#first
  }

  /** The number of the state whose words begin at this place, or -1. */
  find(words: Int32Array, at: number): number {
    this.#hash(words, at)
    const part = this.#parts[this.#part] as DataView
    const tag = this.#tag
    const mask = this.#mask
    for (let entry = this.#entry; ; entry = (entry + 1) & (partEntries - 1)) {
      const word = part.getInt32(entryBytes * entry, true)
      if (word === 0) {
        this.#entry = entry
        return -1
      }
      const isAlike = ((word ^ tag) & ~mask) === 0 && part.getUint8(entryBytes * entry + 4) === (tag & 0xff)
      if (isAlike && this.#is((word & mask) - 1, words, at)) return (word & mask) - 1
    }
  }

  /** The same for a state that is known from now on. It is new iff `size` has grown. */
  put(words: Int32Array, at: number): number {
    const known = this.find(words, at)
    if (known >= 0) return known
    if (this.size === this.#room) {
      this.makeRoom(this.size + 1)
      return this.put(words, at)
    }
    const to = this.recent * this.#words
    if (to === this.#recent.length) this.#recent = extended(this.#recent, 2 * to)
    for (let word = 0; word < this.#words; word++) this.#recent[to + word] = words[at + word] as number
    this.#write(this.#parts[this.#part] as DataView, this.#entry, this.#tag, this.size)
    return this.size++
  }

  get(id: number, to: Int32Array, at = 0): void {
    const from = id >= this.#first ? this.#recent : this.#cached
    const start = this.#placeOf(id)
    for (let word = 0; word < this.#words; word++) to[at + word] = from[start + word] as number
  }

  /** Reads the entries of some states, which stand so many words apart, so that the processor fetches them at the same time. */
  fetch(words: Int32Array, from: number, count: number, apart: number): void {
    for (let done = 0; done < count; done += batchStates)
      this.#prepare(words, from + done * apart, Math.min(batchStates, count - done), apart)
  }

  /** Makes room for so many states, if there is less. */
  makeRoom(states: number): void {
    if (states > this.#room) this.#indexAll(states > statesMax ? Number.POSITIVE_INFINITY : Math.max(states, growth * this.size))
  }

  /** To be called when all states can be read. */
  forgetRecent(): void {
    // That page was read without them.
    this.#pages[(this.#first >>> this.#stateBits) % this.#pages.length] = -1
    this.#first = this.size
  }

  #hash(words: Int32Array, at: number): void {
    let first = 0
    let second = 1
    for (const end = at + this.#words; at < end; at++) {
      first = Math.imul(first ^ (words[at] as number), 0x9e3779b1)
      first ^= first >>> 15
      second = Math.imul(second + (words[at] as number), 0x85ebca6b)
      second ^= second >>> 13
    }
    const home = ((hashPair(first, second) >>> 0) * this.#parts.length) / 2 ** (32 - partBits)
    this.#part = home >>> partBits
    this.#entry = home & (partEntries - 1)
    this.#tag = hashPair(second, first)
  }

  /** Hashes a batch of states, and fetches their entries. */
  #prepare(words: Int32Array, from: number, count: number, apart: number): void {
    for (let i = 0; i < count; i++) {
      this.#hash(words, from + i * apart)
      batch.parts[i] = this.#part
      batch.entries[i] = this.#entry
      batch.tags[i] = this.#tag
    }
    let touched = 0
    for (let i = 0; i < count; i++)
      touched ^= (this.#parts[batch.parts[i] as number] as DataView).getUint8(entryBytes * (batch.entries[i] as number))
    this.fetched = touched
  }

  #write(part: DataView, entry: number, tag: number, id: number): void {
    part.setInt32(entryBytes * entry, (tag & ~this.#mask) | (id + 1), true)
    part.setUint8(entryBytes * entry + 4, tag)
  }

  #is(id: number, words: Int32Array, at: number): boolean {
    const from = id >= this.#first ? this.#recent : this.#cached
    const start = this.#placeOf(id)
    for (let word = 0; word < this.#words; word++) if (from[start + word] !== words[at + word]) return false
    return true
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

  /** With room for so many states at least. Where there is no memory for that, all stays as it was. */
  #indexAll(states: number): void {
    const parts = Math.max(1, this.#parts.length, Math.ceil(states / loadMax / partEntries))
    if (parts > this.#parts.length) this.#reserve(parts * partEntries * entryBytes - this.bytes)
    for (const { buffer } of this.#parts) new Uint8Array(buffer).fill(0)
    while (this.#parts.length < parts) this.#parts.push(new DataView(new ArrayBuffer(partEntries * entryBytes)))
    this.#room = Math.min(Math.floor(loadMax * parts * partEntries), statesMax)
    this.#mask = -1 >>> Math.clz32(this.#room)
    const some = new Int32Array((64 * this.#words) << this.#stateBits)
    for (let done = 0; done < this.#first; ) {
      const count = this.#read(done, some.subarray(0, (this.#first - done) * this.#words))
      this.#enter(some, done, count)
      done += count
    }
    this.#enter(this.#recent, this.#first, this.recent)
  }

  /** Enters states that are all different, the first of which has this number. */
  #enter(states: Int32Array, first: number, count: number): void {
    for (let done = 0; done < count; done += batchStates) {
      const some = Math.min(batchStates, count - done)
      this.#prepare(states, done * this.#words, some, this.#words)
      for (let i = 0; i < some; i++) {
        const part = this.#parts[batch.parts[i] as number] as DataView
        let entry = batch.entries[i] as number
        while (part.getInt32(entryBytes * entry, true) !== 0) entry = (entry + 1) & (partEntries - 1)
        this.#write(part, entry, batch.tags[i] as number, first + done + i)
      }
    }
  }
}
