/**
 * A linear-probing hash index over states in external storage. It takes 6 to 7.5 bytes per state, however wide the states are. An entry
 * holds a state ID and a fingerprint. The index is exact, because a matching fingerprint is confirmed against the stored state.
 *
 * Few confirmations reach the disk: states that are adjacent in BFS order have adjacent successors, so one cached page serves many lookups.
 */
import { hashPair } from '../../core/pair-table.ts'
import { type Paging, type ReadStates, StatePageCache } from './page-cache.ts'

/** The most states that any search can store, because parent IDs are signed 32-bit integers. */
export const statesMax: number = 2 ** 31 - 1

/**
 * The bytes of an index entry: a 32-bit word with ID + 1 in its low bits and fingerprint bits above, then one more fingerprint byte. A zero
 * word marks an empty entry.
 */
const entryBytes = 5
/**
 * The base-2 logarithm of the number of entries in a segment. The table is split into segments, so that growing it needs no second copy.
 */
const segmentBits = 15
const segmentEntries = 2 ** segmentBits
const loadMax = 0.85
/** The growth factor. Each resize reads all states again. */
const growth = 1.25
/** The number of states that are hashed together, so that the CPU overlaps their cache misses. */
const batchStates = 256
const batch = { parts: new Int32Array(batchStates), entries: new Int32Array(batchStates), tags: new Int32Array(batchStates) }

export class FingerprintIndex {
  readonly states: StatePageCache
  readonly #words: number
  readonly #reserve: (bytes: number) => void
  readonly #segments: DataView[]
  #capacity = 0
  /** Selects the ID bits of an entry's word. */
  #idMask = 0
  /** The segment, probe position and fingerprint of the state that was hashed last. */
  #segment = 0
  #entry = 0
  #tag = 0
  /** Receives the prefetch loads, so that the compiler cannot eliminate them. */
  prefetchSink = 0

  /**
   * @param size the number of states that `read` can supply
   * @param recycled an index whose memory is taken over. Afterwards only its `states` remain usable. Its capacity suffices for those
   * states, so no headroom is requested and construction cannot run out of memory.
   */
  constructor(
    words: number,
    size: number,
    read: ReadStates,
    paging: Paging,
    reserve: (bytes: number) => void,
    recycled: FingerprintIndex | null,
  ) {
    this.states = new StatePageCache(words, size, read, paging)
    this.#words = words
    this.#reserve = reserve
    this.#segments = recycled === null ? [] : recycled.#segments
    this.#rebuild(recycled === null ? growth * size : size)
  }

  get size(): number {
    return this.states.size
  }

  get bytes(): number {
    return this.#segments.length * segmentEntries * entryBytes
  }

  /** Returns the ID of the state at offset `at` of `words`, or -1 if it is absent. */
  find(words: Int32Array, at: number): number {
    this.#hash(words, at)
    const segment = this.#segments[this.#segment] as DataView
    const tag = this.#tag
    const mask = this.#idMask
    for (let entry = this.#entry; ; entry = (entry + 1) & (segmentEntries - 1)) {
      const word = segment.getInt32(entryBytes * entry, true)
      if (word === 0) {
        this.#entry = entry
        return -1
      }
      const tagMatches = ((word ^ tag) & ~mask) === 0 && segment.getUint8(entryBytes * entry + 4) === (tag & 0xff)
      if (tagMatches && this.states.matches((word & mask) - 1, words, at)) return (word & mask) - 1
    }
  }

  /** Returns the ID of the state at offset `at`, adding it if it is absent. */
  put(words: Int32Array, at: number): number {
    const existing = this.find(words, at)
    if (existing >= 0) return existing
    if (this.size === this.#capacity) {
      this.ensureCapacity(this.size + 1)
      return this.put(words, at)
    }
    const id = this.states.add(words, at)
    this.#write(this.#segments[this.#segment] as DataView, this.#entry, this.#tag, id)
    return id
  }

  /** Prefetches the entries of `count` states that are `stride` words apart. */
  prefetch(words: Int32Array, from: number, count: number, stride: number): void {
    for (let done = 0; done < count; done += batchStates)
      this.#hashBatch(words, from + done * stride, Math.min(batchStates, count - done), stride)
  }

  /** Ensures capacity for this many states in total. */
  ensureCapacity(states: number): void {
    if (states > this.#capacity) this.#rebuild(states > statesMax ? Number.POSITIVE_INFINITY : Math.max(states, growth * this.size))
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
    const home = ((hashPair(first, second) >>> 0) * this.#segments.length) / 2 ** (32 - segmentBits)
    this.#segment = home >>> segmentBits
    this.#entry = home & (segmentEntries - 1)
    this.#tag = hashPair(second, first)
  }

  /** Hashes a batch of states into `batch` and prefetches their entries. */
  #hashBatch(words: Int32Array, from: number, count: number, stride: number): void {
    for (let i = 0; i < count; i++) {
      this.#hash(words, from + i * stride)
      batch.parts[i] = this.#segment
      batch.entries[i] = this.#entry
      batch.tags[i] = this.#tag
    }
    let touched = 0
    for (let i = 0; i < count; i++)
      touched ^= (this.#segments[batch.parts[i] as number] as DataView).getUint8(entryBytes * (batch.entries[i] as number))
    this.prefetchSink = touched
  }

  #write(segment: DataView, entry: number, tag: number, id: number): void {
    segment.setInt32(entryBytes * entry, (tag & ~this.#idMask) | (id + 1), true)
    segment.setUint8(entryBytes * entry + 4, tag)
  }

  /** Rebuilds the table with at least this capacity. If the memory limit forbids that, throws and leaves the index unchanged. */
  #rebuild(states: number): void {
    const parts = Math.max(1, this.#segments.length, Math.ceil(states / loadMax / segmentEntries))
    if (parts > this.#segments.length) this.#reserve(parts * segmentEntries * entryBytes - this.bytes)
    for (const { buffer } of this.#segments) new Uint8Array(buffer).fill(0)
    while (this.#segments.length < parts) this.#segments.push(new DataView(new ArrayBuffer(segmentEntries * entryBytes)))
    this.#capacity = Math.min(Math.floor(loadMax * parts * segmentEntries), statesMax)
    this.#idMask = -1 >>> Math.clz32(this.#capacity)
    this.states.readAll((chunk, first, count) => this.#insertDistinct(chunk, first, count))
  }

  /** Inserts distinct states with consecutive IDs, without looking for duplicates. */
  #insertDistinct(states: Int32Array, first: number, count: number): void {
    for (let done = 0; done < count; done += batchStates) {
      const chunk = Math.min(batchStates, count - done)
      this.#hashBatch(states, done * this.#words, chunk, this.#words)
      for (let i = 0; i < chunk; i++) {
        const segment = this.#segments[batch.parts[i] as number] as DataView
        let entry = batch.entries[i] as number
        while (segment.getInt32(entryBytes * entry, true) !== 0) entry = (entry + 1) & (segmentEntries - 1)
        this.#write(segment, entry, batch.tags[i] as number, first + done + i)
      }
    }
  }
}
