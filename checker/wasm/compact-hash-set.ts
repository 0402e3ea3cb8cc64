/**
 * What tells which states are known, where the states themselves are kept elsewhere: an entry of 3 to 16 bytes for each, in buckets
 * (`assembly/visited.ts`). WebAssembly addresses 4 GB at most, so there are several memories with a part of the buckets each.
 */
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
/** States that find no room in the last bucket of a memory stand behind it. */
const bucketsBehind = 64
/** Bytes behind these, for what else a memory needs. */
const besides = 2 ** 18
const page = 2 ** 16
/** Entries have 3 to 16 bytes, of which six bits say how far they are from their place. */
const entryBits = { most: 128, least: 24, distance: 6 }
/** With more buckets than are needed, so that they do not have to grow too often, but not with many more bytes a state. */
const growth = { least: 1.2, most: 2, bytesPerState: 5.5 }
/** So many memories grow side by side until they are full. Others are added at full size, which by then is at most an eighth too much. */
const partsMin = 8

export class Buckets {
  /** The functions of all memories, for `assembly/parts.ts`. */
  readonly table: FunctionTable = functionTable()
  readonly #module: object
  readonly #reserve: (bytes: number) => void
  readonly #memories: Memory[]
  readonly #parts: VisitedExports[] = []
  readonly #bits: readonly number[]
  #bytes: number
  #room = 0

  /** @param before whose memories are used again, as soon as there is room for any states here */
  constructor(layout: StateLayout, reserve: (bytes: number) => void, before: Buckets | null) {
    this.#bits = wordBitsOf(layout)
    this.#module = moduleFor(layout.words, 'visited') as object
    this.#reserve = reserve
    this.#memories = before === null ? [] : before.#memories
    this.#bytes = before === null ? 0 : before.#bytes
  }

  /** Whether states with this layout can be told by so few bytes. */
  static fit(layout: StateLayout): boolean {
    return sum(wordBitsOf(layout)) + 32 + entryBits.distance <= entryBits.most
  }

  /** Whether they are as few as a search with a disk may take, from a million states on. */
  static areSmall(layout: StateLayout, states: number): boolean {
    const least = Math.max(states, 2 ** 20)
    return Buckets.fit(layout) && bytesFor(least, wordBitsOf(layout)) <= tuning.bucketBytesMax * least
  }

  get bytes(): number {
    return this.#bytes
  }

  /** How many memories there are. */
  get parts(): number {
    return this.#parts.length
  }

  /** Forgets all states, and makes room for more than so many. */
  begin(states: number): void {
    this.#extend(states)
    for (const part of this.#parts) part.empty()
  }

  /** Makes room for so many, if there is less. */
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
    // What nobody has touched costs nothing.
    this.#memories[number] ??= new Memory({ initial: pages, maximum: pages, shared: false })
    const part = instantiateVisited(this.#module, this.#memories[number], this.table)
    part.spilled.value = spilled
    this.table.grow(Math.max(0, 2 * (number + 1) - this.table.length))
    this.table.set(2 * number, part.enter)
    this.table.set(2 * number + 1, part.fetchPlace)
    this.#parts.push(part)
  }
}

/** What buckets take when they have just made room for so many states. */
function bytesFor(states: number, bits: readonly number[]): number {
  const enough = bucketBytes * bucketsFor(states, bits)
  return clamp(growth.bytesPerState * states, growth.least * enough, growth.most * enough)
}

/** The bits that are used of each word of a state but the first. */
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

/** How full buckets may be: with few entries in each, more of these find no room near their place. */
function loadMax(entries: number): number {
  return entries >= 12 ? 0.85 : entries >= 8 ? 0.8 : 0.7
}

/** Few buckets need more bits in each entry, for what tells the states of one from each other. */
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
