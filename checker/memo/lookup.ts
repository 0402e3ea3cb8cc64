/**
 * Leaves by what they depend on. By whole slots at first: a decision tree, and in front of it, where the slots concerned have few values, a flat
 * table indexed by those values side by side, which answers with a single load. Once there are many leaves, by the parts of slots that were read
 * as well: many more states agree on those, but they take longer to look at. Where whole slots hardly ever come again, by parts alone.
 */
import { isUserError } from '../../core/errors.ts'
import { GrowingArray } from '../../core/growing-array.ts'
import { Interner } from '../../core/interner.ts'
import { MemoPolicy } from './memo.ts'
import type { Probes } from './projections.ts'
import { type Trie, wholeSlots } from './trie.ts'

const bitsMax = 18

/** Tests set these lower, to see small models remembered by parts. */
export const parting: { leaves: number; missesPerReview: number } = {
  /** More slow down the start of a search, while other threads wait. Fewer cost `raft-membership` time and memory. */
  leaves: 128,
  /** Many, since in a young search most combinations of slots are new, also those that will come again. */
  missesPerReview: 2 ** 14,
}

/** What it takes to find a leaf by parts is a small part of what it takes to make it. */
const nearlyNone = 0.85

export class Lookup {
  readonly #trie: Trie
  readonly #probes: Probes
  readonly #sizeOf: (slot: number) => number
  #root: number
  /** Every slot that a leaf has depended on so far. */
  #slots: number[] = []
  #widths: number[] = []
  /** Slot and shift, in turn. */
  #fields: Int32Array = new Int32Array(0)
  /** The first of the slots, which is not shifted. */
  #first = 0
  /** Leaf plus 1, or 0; `null` where the slots have too many values. */
  #table: Int32Array | null = null
  /** How often a leaf was found by parts. */
  foundByParts = 0
  #leaves = 0
  #partsRoot = -1
  /** Whether it pays to look by whole slots before looking by parts. */
  readonly #inFront: MemoPolicy = new MemoPolicy(true, nearlyNone, parting.missesPerReview)
  readonly #byParts: MemoPolicy = new MemoPolicy(true, nearlyNone)
  /** What the trie by parts leads to: a leaf, and the number of the slots that it depends on, in turn. */
  readonly #parted: GrowingArray = new GrowingArray(Int32Array, 0)
  readonly #slotLists: Interner<readonly number[]> = new Interner((slots) => slots.join())

  /** `sizeOf` tells how many values a slot has had so far. */
  constructor(trie: Trie, probes: Probes, sizeOf: (slot: number) => number) {
    this.#trie = trie
    this.#probes = probes
    this.#sizeOf = sizeOf
    this.#root = trie.root()
  }

  get bytes(): number {
    return this.#table?.byteLength ?? 0
  }

  /** Whether leaves must hold for all states that agree on the parts that were read, and not only for those that agree on whole slots. */
  get goesByParts(): boolean {
    return this.#partsRoot >= 0 && this.#byParts.on
  }

  get #goesBySlots(): boolean {
    return this.#inFront.on || !this.#byParts.on
  }

  /** The leaf for a state, or -1. */
  find(state: Int32Array): number {
    if (!this.#goesBySlots) return this.#behind(-1, state)
    this.#inFront.lookups++
    const table = this.#table
    if (table === null) return this.#behind(this.#trie.find(this.#root, state), state)
    const fields = this.#fields
    let key = state[this.#first] as number
    for (let i = 2; i < fields.length; i += 2) key |= (state[fields[i] as number] as number) << (fields[i + 1] as number)
    const known = table[key] as number
    if (known !== 0) return known - 1
    const leaf = this.#behind(this.#trie.find(this.#root, state), state)
    if (leaf >= 0) table[key] = leaf + 1
    return leaf
  }

  /** Remembers a leaf by the probes that it depends on, in an order that what was read before decides. */
  record(reads: readonly number[], state: Int32Array, leaf: number): void {
    const slots = this.#probes.slotsOf(reads)
    this.#bySlots(slots, state, leaf)
    if (this.goesByParts) this.#recordParts(reads, state, leaf, slots)
    // The leaf itself was not made for that.
    if (++this.#leaves === parting.leaves) this.#partsRoot = this.#trie.root()
  }

  /** To be called when there are new values, before a state has one of them. */
  adapt(): void {
    if (this.#slots.some((slot, i) => this.#sizeOf(slot) > 2 ** (this.#widths[i] as number))) this.#arrange()
  }

  /** What was found by whole slots, or else is found by parts. */
  #behind(found: number, state: Int32Array): number {
    if (found >= 0 || !this.goesByParts) return found
    this.#inFront.miss(this.#inFront.lookups)
    this.#byParts.lookups++
    const at = this.#trie.findBy(this.#partsRoot, this.#probes, state)
    if (at < 0) {
      this.#byParts.miss(this.#byParts.lookups)
      return at
    }
    this.foundByParts++
    const leaf = this.#parted.array[at] as number
    if (this.#goesBySlots)
      this.#trie.record(this.#root, this.#slotLists.value(this.#parted.array[at + 1] as number), wholeSlots, state, leaf)
    return leaf
  }

  #recordParts(reads: readonly number[], state: Int32Array, leaf: number, slots: readonly number[]): void {
    const at = this.#parted.length
    this.#parted.push(leaf)
    this.#parted.push(this.#slotLists.id(slots))
    const path = this.#probes.distinct(reads)
    try {
      this.#trie.record(this.#partsRoot, path, this.#probes, state, at)
    } catch (error) {
      if (!isUserError(error)) throw error
      // A function that has come to read some slot whole reads in another order than before.
      this.#partsRoot = this.#trie.root()
      this.#trie.record(this.#partsRoot, path, this.#probes, state, at)
    }
  }

  #bySlots(slots: readonly number[], state: Int32Array, leaf: number): void {
    if (this.#goesBySlots) this.#trie.record(this.#root, slots, wholeSlots, state, leaf)
    if (slots.every((slot) => this.#slots.includes(slot))) return
    this.#slots = [...new Set([...this.#slots, ...slots])]
    this.#arrange()
  }

  #arrange(): void {
    this.#widths = this.#slots.map((slot) => Math.ceil(Math.log2(this.#sizeOf(slot) + 1)))
    const bits = this.#widths.reduce((sum, width) => sum + width, 0)
    this.#table = bits > bitsMax || this.#slots.length === 0 ? null : new Int32Array(2 ** bits)
    this.#first = this.#slots[0] ?? 0
    this.#fields = Int32Array.from(
      this.#slots.flatMap((slot, i) => [slot, this.#widths.slice(0, i).reduce((sum, width) => sum + width, 0)]),
    )
  }
}
