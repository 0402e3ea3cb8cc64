/**
 * An index of states that are kept elsewhere, such as on a disk, with 6 to 7.5 bytes for each however wide they are. An entry has the number of a state
 * and some bits of its hash. Exact: where these are the same, the state itself is read and compared.
 *
 * Few reads reach the disk. Neighbours in a breadth-first search have successors that are neighbours, too, so one page of states answers many lookups.
 */
import { hashPair } from '../../core/pair-table.ts'
import { KeptPages, type ReadStates } from './page-cache.ts'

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
  readonly states: KeptPages
  readonly #words: number
  readonly #reserve: (bytes: number) => void
  readonly #parts: DataView[]
  #room = 0
  /** The bits of an entry's word that have the number. */
  #mask = 0
  /** Of the state that was hashed last: its part, the entry there at which its search is, and its tag. */
  #part = 0
  #entry = 0
  #tag = 0
  /** Without a use, the loads that only fetch could be left out. */
  fetched = 0

  /**
   * @param size how many states can be read
   * @param before whose memory is used again. It can only be asked for its `states` from then on, so no more is asked for: all of its states have room.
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
      if (isAlike && this.states.is((word & mask) - 1, words, at)) return (word & mask) - 1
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
    const id = this.states.add(words, at)
    this.#write(this.#parts[this.#part] as DataView, this.#entry, this.#tag, id)
    return id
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

  /** With room for so many states at least. Where there is no memory for that, all stays as it was. */
  #indexAll(states: number): void {
    const parts = Math.max(1, this.#parts.length, Math.ceil(states / loadMax / partEntries))
    if (parts > this.#parts.length) this.#reserve(parts * partEntries * entryBytes - this.bytes)
    for (const { buffer } of this.#parts) new Uint8Array(buffer).fill(0)
    while (this.#parts.length < parts) this.#parts.push(new DataView(new ArrayBuffer(partEntries * entryBytes)))
    this.#room = Math.min(Math.floor(loadMax * parts * partEntries), statesMax)
    this.#mask = -1 >>> Math.clz32(this.#room)
    this.states.readAll((some, first, count) => this.#enter(some, first, count))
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
