/**
 * Some slots together often have few combinations, which come again in many states: all servers, say, or all inboxes. A wide state is then known in
 * fewer bytes by the numbers of its two halves than by its words (`assembly/halves.ts`). This is one level of the tree compression in `../state-table.ts`.
 */
import { sortBy } from '../../../core/collections.ts'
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
const half = { count: 4, entries: 5, index: 6, values: 7, words: 8 }
const firstEntries = 16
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
  readonly #countMax: number
  #bits: PairBits = null
  #isTried = false

  constructor(layout: StateLayout, memory: CompiledMemory<KeptPlaces>, module: KeptExports, read: Read) {
    this.#layout = layout
    this.#memory = memory
    this.#module = module
    this.#read = read
    const { halves, known } = memory.places
    module.halves.value = halves
    this.#records = [halves >>> 2, (halves >>> 2) + half.words]
    const first = halves + 8 * half.words
    // Each has its words, and at most two entries of the index.
    const bytesEach = 4 * (layout.words + 2)
    this.#countMax = Math.floor((known - first) / 2 / bytesEach)
    for (const [which, record] of this.#records.entries()) {
      const index = first + which * bytesEach * this.#countMax
      memory.words[record + half.index] = index
      memory.words[record + half.values] = index + 8 * this.#countMax
    }
  }

  get isUsed(): boolean {
    return this.#bits !== null
  }

  /** Also where they are not used any more. */
  get bytes(): number {
    const { words } = this.#memory
    const wordsOf = (record: number): number =>
      this.#layout.words * (words[record + half.count] as number) + (words[record + half.entries] as number)
    return this.#records.reduce((sum, record) => sum + 4 * wordsOf(record), 0)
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

  /** Forgets all halves. The second ones begin at this slot from now on. */
  #begin(cut: number): void {
    const { words } = this.#memory
    const first = masksBefore(this.#layout, cut)
    for (const [which, record] of this.#records.entries()) {
      words.set(which === 0 ? first : first.map((mask) => ~mask), record)
      words[record + half.count] = 0
      words[record + half.entries] = firstEntries
      const index = (words[record + half.index] as number) >>> 2
      words.fill(0, index, index + firstEntries)
    }
  }

  /** The slot at which some of the states have the fewest distinct halves. */
  #bestCut(states: number): number {
    const { words, places } = this.#memory
    const layout = this.#layout
    const cuts = [...layout.wordOf.keys()].map((slot) => ({ slot, masks: masksBefore(layout, slot), hashes: new Set<number>() }))
    for (let run = 0; run < sample.runs; run++) {
      const from = Math.floor((run * states) / sample.runs)
      const count = this.#read(from, Math.min(sample.states, states - from))
      for (let i = 0, at = places.states >>> 2; i < count; i++, at += layout.words)
        for (const { masks, hashes } of cuts) {
          let [first, second] = [0, 1]
          for (let word = 0; word < layout.words; word++) {
            first = mixed(first, (words[at + word] as number) & (masks[word] as number))
            second = mixed(second, (words[at + word] as number) & ~(masks[word] as number))
          }
          hashes.add(first).add(second)
        }
    }
    return sortBy(cuts, ({ hashes }) => hashes.size)[0]?.slot ?? 0
  }
}

/** As `wordBitsOf`, for a pair. It fills the first word, as either half has room for more than 2^16 new ones. */
export function pairWordBits([first, second]: NonNullable<PairBits>): readonly number[] {
  return [first + second - 32]
}

/** The bits in each word of the slots before this one. */
function masksBefore({ words, wordOf, shiftOf, maskOf }: StateLayout, cut: number): Int32Array {
  const masks = new Int32Array(words)
  for (const [slot, word] of wordOf.subarray(0, cut).entries())
    masks[word] = (masks[word] as number) | ((maskOf[slot] as number) << (shiftOf[slot] as number))
  return masks
}

function mixed(hash: number, word: number): number {
  const product = Math.imul(hash + word, 0x9e3779b1)
  return product ^ (product >>> 15)
}
