/**
 * Some slots together often have few combinations, which come again in many states: all servers, say, or all inboxes. A wide state is then known in
 * fewer bytes by the numbers of its two halves than by its words (`assembly/halves.ts`). This is one level of the tree compression in `../state-table.ts`.
 */
import { clamp, sortBy } from '../../../core/collections.ts'
import { hashPair } from '../../../core/pair-table.ts'
import type { StateLayout } from '../layout.ts'
import { bytesFor, wordBitsOf } from './buckets.ts'
import { type CompiledMemory, candidatesMax, type KeptPlaces } from './memory.ts'
import type { KeptExports } from './module.ts'
import { tuning } from './tuning.ts'

/** Of the numbers of the first half and of the second; `null` where states are known whole. */
export type PairBits = readonly [number, number] | null

/** Reads at most so many states, from one on, to where those are that are expanded next. Returns how many. */
type Read = (from: number, count: number) => number

/** The words of a `Half` in `assembly/halves.ts`. */
const half = { count: 4, entries: 5, index: 6, values: 7, bytes: 8, words: 9 }
const firstEntries = 16
/** Of the index, at most, for each half. */
const indexBytes = 6
/** The states that tell where to divide all: so many runs of neighbours. */
const sample = { runs: 16, states: 1024 }

export class Halves {
  readonly #layout: StateLayout
  readonly #memory: CompiledMemory<KeptPlaces>
  readonly #module: KeptExports
  readonly #read: Read
  /** Where each of the two is, in words. */
  readonly #records: readonly number[]
  /** How many there can be of each. */
  #countMax = 0
  #bits: PairBits = null
  #isTried = false

  constructor(layout: StateLayout, memory: CompiledMemory<KeptPlaces>, module: KeptExports, read: Read) {
    this.#layout = layout
    this.#memory = memory
    this.#module = module
    this.#read = read
    const { halves } = memory.places
    module.halves.value = halves
    this.#records = [halves >>> 2, (halves >>> 2) + half.words]
  }

  get isUsed(): boolean {
    return this.#bits !== null
  }

  /** Also where they are not used any more. */
  get bytes(): number {
    const { words } = this.#memory
    const bytesOf = (record: number): number =>
      (words[record + half.bytes] as number) * (words[record + half.count] as number) + 4 * (words[record + half.entries] as number)
    return this.#records.reduce((sum, record) => sum + bytesOf(record), 0)
  }

  /** Whether it is time to `review`: halves have yet to be tried, or might outgrow their bits before new states are written the next time. */
  isDue(states: number): boolean {
    const bits = this.#bits
    if (bits === null) return !this.#isTried && states >= tuning.halvesFrom
    return this.#rooms().some((room, which) => room > Math.min(this.#countMax, 2 ** (bits[which] as number)))
  }

  /**
   * How states are best known by now; until `use` is called, they are known as before. To try halves, it reads all states, so none may be at hand to
   * be expanded.
   */
  review(states: number): PairBits {
    this.#isTried = true
    if (!this.isUsed) {
      if (bytesFor(states, wordBitsOf(this.#layout)) <= tuning.wholeBytesMax * states) return null
      this.#begin(this.#bestCut(states))
      if (!this.#hasRoom()) return null
      for (let done = 0; done < states; ) {
        const count = this.#read(done, states - done)
        this.#module.halveAll(this.#memory.places.states, count)
        done += count
        // What a trial has touched stays in memory, so it ends as soon as the first states show that it fails.
        if (!this.#pays(Math.max(done, tuning.halvesFrom))) return null
      }
    }
    return this.#pays(states) ? this.#bitsNeeded() : null
  }

  /** To be called before all states are entered anew. */
  use(bits: PairBits): void {
    this.#bits = bits
    this.#module.pairShift.value = bits?.[0] ?? 0
  }

  #pays(states: number): boolean {
    const bytes = this.bytes + bytesFor(states, pairWordBits(this.#bitsNeeded()))
    return this.#hasRoom() && bytes < tuning.halvesShare * bytesFor(states, wordBitsOf(this.#layout))
  }

  #hasRoom(): boolean {
    return this.#rooms().every((room) => room <= this.#countMax)
  }

  /** And one to spare, since all states are read again when they are outgrown. */
  #bitsNeeded(): NonNullable<PairBits> {
    const [first = 0, second = 0] = this.#rooms().map((room) => Math.ceil(Math.log2(room)) + 1)
    return [first, second]
  }

  /** Halves have their numbers before their states are stored, so those of a round may come on top. */
  #rooms(): number[] {
    const { words, places } = this.#memory
    return this.#records.map((record) => (words[record + half.count] as number) + places.foundMax + candidatesMax)
  }

  /** Makes room for halves, of which the second ones begin at this bit. */
  #begin(cut: number): void {
    const { words, places } = this.#memory
    const bounds = [0, cut, bitsOf(this.#layout)]
    let at = places.halves + 8 * half.words
    // Both may have the byte in which they meet. The last is read as a whole state.
    const stateBytes = 4 * this.#layout.words
    this.#countMax = 4 * Math.floor((places.known - at - stateBytes) / (2 * indexBytes + stateBytes + 1) / 4)
    for (const [which, record] of this.#records.entries()) {
      const [from = 0, to = 0] = bounds.slice(which)
      const skipped = Math.floor(from / 8)
      const bytes = Math.ceil(to / 8) - skipped
      words.set(masksOf(this.#layout, from, to), record)
      words[record + half.entries] = firstEntries
      words[record + half.index] = at
      words[record + half.values] = at + indexBytes * this.#countMax - skipped
      words[record + half.bytes] = bytes
      at += (indexBytes + bytes) * this.#countMax
    }
  }

  /** The first bit of the slot at which some of the states have the fewest distinct halves. */
  #bestCut(states: number): number {
    const { words, places } = this.#memory
    const layout = this.#layout
    const cuts = Array.from(layout.wordOf, (word, slot) => {
      const bit = 32 * word + (layout.shiftOf[slot] as number)
      return { bit, masks: masksOf(layout, 0, bit), hashes: new Set<number>() }
    })
    for (let run = 0; run < sample.runs; run++) {
      const from = Math.floor((run * states) / sample.runs)
      const count = this.#read(from, Math.min(sample.states, states - from))
      for (let i = 0, at = places.states >>> 2; i < count; i++, at += layout.words)
        for (const { masks, hashes } of cuts) {
          let [first, second] = [0, 1]
          for (let word = 0; word < layout.words; word++) {
            first = hashPair(first, (words[at + word] as number) & (masks[word] as number))
            second = hashPair(second, (words[at + word] as number) & ~(masks[word] as number))
          }
          hashes.add(first).add(second)
        }
    }
    return sortBy(cuts, ({ hashes }) => hashes.size)[0]?.bit ?? 0
  }
}

/** As `wordBitsOf`, for a pair. It fills the first word, as either half has room for more than 2^16 new ones. */
export function pairWordBits([first, second]: NonNullable<PairBits>): readonly number[] {
  return [first + second - 32]
}

/** Up to the last one that is used. */
function bitsOf(layout: StateLayout): number {
  return 32 * (layout.words - 1) + (wordBitsOf(layout).at(-1) as number)
}

/** Some bits of a state, from one up to another, in each of its words. */
function masksOf({ words }: StateLayout, from: number, to: number): Int32Array {
  const below = (bit: number, word: number): number => 2 ** clamp(bit - 32 * word, 0, 32)
  return Int32Array.from({ length: words }, (_, word) => below(to, word) - below(from, word))
}
