/**
 * A linear-probing hash index over states in external storage. It takes 6 to 7.5 bytes per state, however wide the states are. An entry
 * holds a state ID and a fingerprint. The index is exact, because a matching fingerprint is confirmed against the stored state.
 *
 * Few confirmations reach the disk: states that are adjacent in BFS order have adjacent successors, so one cached page serves many lookups.
 */
import { hashPair } from '../../core/pair-table.ts'
import { KeptPages, type ReadStates } from './page-cache.ts'

/** Parent IDs are signed 32-bit integers, which limits every search. */
export const statesMax: number = 2 ** 31 - 1

/**
 * A 32-bit word with ID + 1 in its low bits and fingerprint bits above, then one more fingerprint byte. A zero word marks an empty entry.
 */
const entryBytes = 5
/** The table is split into segments, so that growing it needs no second copy. */
const partBits = 15
const partEntries = 2 ** partBits
const loadMax = 0.85
/** The growth factor. Each resize reads all states again. */
const growth = 1.25
/** States are hashed in batches of this size, so that the CPU overlaps their cache misses. */
const batchStates = 256
const batch = { parts: new Int32Array(batchStates), entries: new Int32Array(batchStates), tags: new Int32Array(batchStates) }

export class KeptIndex {
  readonly states: KeptPages
  readonly #words: number
  readonly #reserve: (bytes: number) => void
  readonly #parts: DataView[]
  #room = 0
  /** Selects the ID bits of an entry's word. */
  #mask = 0
  /** The segment, probe position and fingerprint of the state that was hashed last. */
  #part = 0
  #entry = 0
  #tag = 0
  /** Receives the prefetch loads, so that the compiler cannot eliminate them. */
  fetched = 0

  /**
   * @param size the number of states that `read` can supply
   * @param recycled an index whose memory is taken over. Afterwards only its `states` remain usable. Its capacity suffices for those
   * states, so no headroom is requested and construction cannot run out of memory.
   */
  constructor(words: number, size: number, read: ReadStates, reserve: (bytes: number) => void, before: KeptIndex | null) {
    this.states = new KeptPages(words, size, read)
    this.#words = words
    this.#reserve = reserve
    this.#parts = before === null ? [] : before.#parts
    this.#indexAll(before === null ? growth * size : size)
  }

  get size(): number {
    return this.states.size
  }

  get bytes(): number {
    return this.#parts.length * partEntries * entryBytes
  }

  /** Returns the ID of the state at offset `at` of `words`, or -1 if it is absent. */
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
      if (isAlike && this.states.is((word & mask) - 1, words, at)) return (word & mask) - 1
    }
  }

  /** Returns the ID of the state at offset `at`, adding it if it is absent. */
  put(words: Int32Array, at: number): number {
    const known = this.find(words, at)
    if (known >= 0) return known
    if (this.size === this.#room) {
      this.makeRoom(this.size + 1)
      return this.put(words, at)
    }
    const id = this.states.add(words, at)
    this.#write(this.#parts[this.#part] as DataView, this.#entry, this.#tag, id)
    return id
  }

  /** Prefetches the entries of `count` states that are `stride` words apart. */
  fetch(words: Int32Array, from: number, count: number, apart: number): void {
    for (let done = 0; done < count; done += batchStates)
      this.#prepare(words, from + done * apart, Math.min(batchStates, count - done), apart)
  }

  /** Ensures capacity for this many states in total. */
  makeRoom(states: number): void {
    if (states > this.#room) this.#indexAll(states > statesMax ? Number.POSITIVE_INFINITY : Math.max(states, growth * this.size))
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

  /** Hashes a batch of states into `batch` and prefetches their entries. */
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

  /** Rebuilds the table with at least this capacity. If the memory limit forbids that, throws and leaves the index unchanged. */
  #indexAll(states: number): void {
    const parts = Math.max(1, this.#parts.length, Math.ceil(states / loadMax / partEntries))
    if (parts > this.#parts.length) this.#reserve(parts * partEntries * entryBytes - this.bytes)
    for (const { buffer } of this.#parts) new Uint8Array(buffer).fill(0)
    while (this.#parts.length < parts) this.#parts.push(new DataView(new ArrayBuffer(partEntries * entryBytes)))
    this.#room = Math.min(Math.floor(loadMax * parts * partEntries), statesMax)
    this.#mask = -1 >>> Math.clz32(this.#room)
    this.states.readAll((some, first, count) => this.#enter(some, first, count))
  }

  /** Inserts distinct states with consecutive IDs, without looking for duplicates. */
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
