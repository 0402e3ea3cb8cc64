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
import { tuning } from './tuning.ts'

const bucketBytes = 64
/** Extra buckets at the end of a shard, so that probing never wraps around. */
const bucketsBehind = 64
/** Bytes after the buckets, for the overflow list and the scratch space of a resize. */
const besides = 2 ** 18
const page = 2 ** 16
/** An entry has 3 to 16 bytes, of which six bits hold its distance from the home bucket. */
const entryBits = { most: 128, least: 24, distance: 6 }
/** A resize aims at `bytesPerState`, but allocates between `least` and `most` times the minimum, so that resizes stay rare. */
const growth = { least: 1.2, most: 2, bytesPerState: 5.5 }
/** The initial shards grow together until they are full. Later ones are added at full size, which wastes at most an eighth. */
const partsMin = 8

/**
 * An exact visited set for states in external storage, using 3 to 16 bytes per entry. It is sharded across several WebAssembly memories,
 * since each can address only 4 GB. Call `begin` first, and `makeRoom` before each batch of insertions.
 */
export class Buckets {
  /** The lookup and prefetch functions of all shards, called from `assembly/shards.ts`. */
  readonly table: FunctionTable = functionTable()
  readonly #module: object
  readonly #reserve: (bytes: number) => void
  readonly #memories: Memory[]
  readonly #parts: VisitedExports[] = []
  readonly #bits: readonly number[]
  #bytes: number
  #room = 0

  /**
   * @param reserve called with the number of additional bytes before the set grows
   * @param previous a set whose memories are reused; it becomes invalid once `begin` is called on this one
   */
  constructor(layout: StateLayout, reserve: (bytes: number) => void, before: Buckets | null) {
    this.#bits = wordBitsOf(layout)
    this.#module = moduleFor(layout.words, 'visited') as object
    this.#reserve = reserve
    this.#memories = before === null ? [] : before.#memories
    this.#bytes = before === null ? 0 : before.#bytes
  }

  /** Returns whether states with this layout fit in a 16-byte entry. */
  static fit(layout: StateLayout): boolean {
    return sum(wordBitsOf(layout)) + 32 + entryBits.distance <= entryBits.most
  }

  /** Returns whether the set would stay within `tuning.bucketBytesMax` per state, assuming at least 2^20 states. */
  static areSmall(layout: StateLayout, states: number): boolean {
    const least = Math.max(states, 2 ** 20)
    return Buckets.fit(layout) && bytesFor(least, wordBitsOf(layout)) <= tuning.bucketBytesMax * least
  }

  get bytes(): number {
    return this.#bytes
  }

  /** The number of shards. */
  get parts(): number {
    return this.#parts.length
  }

  /** Clears the set and allocates room for at least `states` states. */
  begin(states: number): void {
    this.#extend(states)
    for (const part of this.#parts) part.empty()
  }

  /** Grows the set if it cannot hold `states` states, or if a shard's overflow list is filling up. */
  makeRoom(states: number): void {
    const isCrowded = this.#parts.some((part) => part.isCrowded() !== 0)
    if (!isCrowded && states <= this.#room) return
    const before = [...this.#parts]
    for (const part of before) part.remember()
    this.#extend(isCrowded ? growth.least * Math.max(states, this.#room) : states)
    for (const part of this.#parts.slice(before.length)) part.empty()
    for (const [number, part] of [...before.entries()].reverse()) part.move(number)
  }

  #extend(states: number): void {
    const bits = this.#bits
    const wanted = bytesFor(states, bits) / bucketBytes
    const parts = Math.max(partsMin, Math.ceil(wanted / tuning.partBuckets))
    const each = Math.min(Math.ceil(wanted / partsMin), tuning.partBuckets)
    const buckets = parts * each
    this.#reserve(states > statesMax ? Number.POSITIVE_INFINITY : bucketBytes * buckets - this.#bytes)
    this.#parts.splice(parts)
    while (this.#parts.length < parts) this.#add()
    this.#bytes = bucketBytes * buckets
    const entries = entriesIn(bits, buckets)
    this.#room = loadMax(entries) * entries * buckets
    const [second = 0, third = 0] = bits
    const shift = Math.floor(Math.log2(buckets))
    for (const part of this.#parts) {
      part.partCount.value = parts
      part.bucketCount.value = each
      part.bucketEntries.value = entries
      part.entryBytes.value = entryBytes(bits, buckets)
      part.placeShift.value = shift
      part.secondAt.value = entryBits.distance + 32 - shift
      part.thirdAt.value = part.secondAt.value + second
      part.fourthAt.value = part.thirdAt.value + third
    }
  }

  #add(): void {
    const { Memory } = webAssembly as NonNullable<typeof webAssembly>
    const number = this.#parts.length
    const spilled = bucketBytes * (tuning.partBuckets + bucketsBehind)
    const pages = Math.ceil((spilled + besides) / page)
    // The operating system does not commit pages until they are touched.
    this.#memories[number] ??= new Memory({ initial: pages, maximum: pages, shared: false })
    const part = instantiateVisited(this.#module, this.#memories[number], this.table)
    part.spilled.value = spilled
    this.table.grow(Math.max(0, 2 * (number + 1) - this.table.length))
    this.table.set(2 * number, part.enter)
    this.table.set(2 * number + 1, part.fetchPlace)
    this.#parts.push(part)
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
  return numbers.reduce((sum, some) => sum + some, 0)
}

function entryBytes(bits: readonly number[], buckets: number): number {
  return Math.ceil(Math.max(entryBits.least, entryBits.distance + 32 - Math.floor(Math.log2(Math.max(1, buckets))) + sum(bits)) / 8)
}

/** Returns the maximum load factor. Buckets with few entries overflow sooner, so theirs is lower. */
function loadMax(entries: number): number {
  return entries >= 12 ? 0.85 : entries >= 8 ? 0.8 : 0.7
}

/** Returns the number of buckets needed for `states` states. It iterates because the entry size depends on the number of buckets. */
function bucketsFor(states: number, bits: readonly number[]): number {
  let count = states
  while (true) {
    const entries = entriesIn(bits, count)
    const needed = Math.ceil(states / (loadMax(entries) * entries))
    if (needed >= count) return needed
    count = needed
  }
}

function entriesIn(bits: readonly number[], buckets: number): number {
  return Math.floor(bucketBytes / entryBytes(bits, buckets))
}
