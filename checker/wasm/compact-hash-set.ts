/** Sizes and grows the compact visited set. `assembly/visited.ts` implements the lookups and describes the entry format. */
import { clamp } from '../../core/collections.ts'
import { statesMax } from '../store/fingerprint-index.ts'
import type { StateLayout } from '../store/layout.ts'
import {
  type FunctionTable,
  functionTable,
  instantiateVisited,
  type Memory,
  moduleFor,
  type VisitedExports,
  webAssembly,
} from './module.ts'

const bucketBytes = 64
/** Extra buckets at the end of a shard, so that probing never wraps around. */
const tailBuckets = 64
/** Bytes after the buckets, for the overflow list and the scratch space of a resize. */
const scratchBytes = 2 ** 18
const page = 2 ** 16
/** The sizes of an entry, in bits. An entry has 3 to 16 bytes, of which six bits hold its distance from the home bucket. */
const entryBits = { most: 128, least: 24, distance: 6 }
/** A resize aims at `bytesPerState`, but allocates between `least` and `most` times the minimum, so that resizes stay rare. */
const growth = { least: 1.2, most: 2, bytesPerState: 5.5 }
/**
 * The minimum number of shards. These shards grow together until they are full. Later ones are added at full size, which wastes at most an
 * eighth.
 */
const minShards = 8

/**
 * An exact visited set for states in external storage, using 3 to 16 bytes per entry. It is sharded across several WebAssembly memories,
 * since each can address only 4 GB. Call `begin` first, and `makeRoom` before each batch of insertions.
 */
export class CompactHashSet {
  /** The lookup and prefetch functions of all shards, called from `assembly/shards.ts`. */
  readonly table: FunctionTable = functionTable()
  readonly #module: object
  /** The maximum number of buckets in a shard. */
  readonly #shardBuckets: number
  readonly #reserve: (bytes: number) => void
  readonly #memories: Memory[]
  readonly #shards: VisitedExports[] = []
  readonly #bits: readonly number[]
  #bytes: number
  #capacity = 0

  /**
   * @param reserve called with the number of additional bytes before the set grows
   * @param previous a set whose memories are reused; it becomes invalid once `begin` is called on this one
   */
  constructor(layout: StateLayout, shardBuckets: number, reserve: (bytes: number) => void, previous: CompactHashSet | null) {
    this.#bits = wordBitsOf(layout)
    this.#module = moduleFor(layout.words, 'visited') as object
    this.#shardBuckets = shardBuckets
    this.#reserve = reserve
    this.#memories = previous === null ? [] : previous.#memories
    this.#bytes = previous === null ? 0 : previous.#bytes
  }

  /** Returns whether states with this layout fit in a 16-byte entry. */
  static supports(layout: StateLayout): boolean {
    return sum(wordBitsOf(layout)) + 32 + entryBits.distance <= entryBits.most
  }

  /** Returns whether the set would stay within `bucketBytesMax` per state, assuming at least 2^20 states. */
  static isCompactEnough(layout: StateLayout, states: number, bucketBytesMax: number): boolean {
    const least = Math.max(states, 2 ** 20)
    return CompactHashSet.supports(layout) && bytesFor(least, wordBitsOf(layout)) <= bucketBytesMax * least
  }

  get bytes(): number {
    return this.#bytes
  }

  /** The number of shards. */
  get parts(): number {
    return this.#shards.length
  }

  /** Clears the set and allocates room for at least `states` states. */
  begin(states: number): void {
    this.#resize(states)
    for (const shard of this.#shards) shard.empty()
  }

  /** Grows the set if it cannot hold `states` states, or if a shard's overflow list is filling up. */
  makeRoom(states: number): void {
    const isCrowded = this.#shards.some((shard) => shard.isCrowded() !== 0)
    if (!isCrowded && states <= this.#capacity) return
    const oldShards = [...this.#shards]
    for (const shard of oldShards) shard.remember()
    this.#resize(isCrowded ? growth.least * Math.max(states, this.#capacity) : states)
    for (const shard of this.#shards.slice(oldShards.length)) shard.empty()
    for (const [number, shard] of [...oldShards.entries()].reverse()) shard.move(number)
  }

  #resize(states: number): void {
    const bits = this.#bits
    const wanted = bytesFor(states, bits) / bucketBytes
    const parts = Math.max(minShards, Math.ceil(wanted / this.#shardBuckets))
    const bucketsPerShard = Math.min(Math.ceil(wanted / minShards), this.#shardBuckets)
    const buckets = parts * bucketsPerShard
    this.#reserve(states > statesMax ? Number.POSITIVE_INFINITY : bucketBytes * buckets - this.#bytes)
    this.#shards.splice(parts)
    while (this.#shards.length < parts) this.#addShard()
    this.#bytes = bucketBytes * buckets
    const entries = entriesPerBucket(bits, buckets)
    this.#capacity = maxLoadFactor(entries) * entries * buckets
    const [second = 0, third = 0] = bits
    const shift = Math.floor(Math.log2(buckets))
    for (const shard of this.#shards) {
      shard.partCount.value = parts
      shard.bucketCount.value = bucketsPerShard
      shard.bucketEntries.value = entries
      shard.entryBytes.value = entryBytes(bits, buckets)
      shard.placeShift.value = shift
      shard.secondAt.value = entryBits.distance + 32 - shift
      shard.thirdAt.value = shard.secondAt.value + second
      shard.fourthAt.value = shard.thirdAt.value + third
    }
  }

  #addShard(): void {
    const { Memory } = webAssembly as NonNullable<typeof webAssembly>
    const number = this.#shards.length
    const spilled = bucketBytes * (this.#shardBuckets + tailBuckets)
    const pages = Math.ceil((spilled + scratchBytes) / page)
    // The operating system does not commit pages until they are touched.
    this.#memories[number] ??= new Memory({ initial: pages, maximum: pages, shared: false })
    const shard = instantiateVisited(this.#module, this.#memories[number], this.table)
    shard.spilled.value = spilled
    this.table.grow(Math.max(0, 2 * (number + 1) - this.table.length))
    this.table.set(2 * number, shard.enter)
    this.table.set(2 * number + 1, shard.fetchPlace)
    this.#shards.push(shard)
  }
}

/** Returns the bytes to allocate for `states` states, including headroom. */
function bytesFor(states: number, bits: readonly number[]): number {
  const enough = bucketBytes * bucketsFor(states, bits)
  return clamp(growth.bytesPerState * states, growth.least * enough, growth.most * enough)
}

/** Returns the number of bits used in each word of a state except the first. */
function wordBitsOf({ words, wordOf, shiftOf, maskOf }: StateLayout): readonly number[] {
  const bits = new Array<number>(words).fill(0)
  for (const [slot, word] of wordOf.entries())
    bits[word] = Math.max(bits[word] as number, (shiftOf[slot] as number) + 32 - Math.clz32(maskOf[slot] as number))
  return bits.slice(1)
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((sum, value) => sum + value, 0)
}

function entryBytes(bits: readonly number[], buckets: number): number {
  return Math.ceil(Math.max(entryBits.least, entryBits.distance + 32 - Math.floor(Math.log2(Math.max(1, buckets))) + sum(bits)) / 8)
}

/** Returns the maximum load factor. Buckets with few entries overflow sooner, so theirs is lower. */
function maxLoadFactor(entries: number): number {
  return entries >= 12 ? 0.85 : entries >= 8 ? 0.8 : 0.7
}

/** Returns the number of buckets needed for `states` states. It iterates because the entry size depends on the number of buckets. */
function bucketsFor(states: number, bits: readonly number[]): number {
  let count = states
  while (true) {
    const entries = entriesPerBucket(bits, count)
    const needed = Math.ceil(states / (maxLoadFactor(entries) * entries))
    if (needed >= count) return needed
    count = needed
  }
}

function entriesPerBucket(bits: readonly number[], buckets: number): number {
  return Math.floor(bucketBytes / entryBytes(bits, buckets))
}
