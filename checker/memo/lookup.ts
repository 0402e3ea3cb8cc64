/**
 * A cache from states to leaves (non-negative integers), keyed by read sets. It has three levels, from fastest to most general:
 *
 * 1. A flat table indexed by the packed value IDs of all slots read so far, if they fit in `bitsMax` bits. A hit costs one load.
 * 2. A trie over whole slots.
 * 3. A trie over the parts of slots that were read, added once there are many leaves. Many more states agree on parts, but projections cost
 * more.
 *
 * A hit at one level fills the levels above it. Levels 1 and 2, or level 3, are switched off if they almost always miss.
 */

import { isUserError } from '../../core/errors.ts'
import { GrowingArray } from '../../core/growing-array.ts'
import { Interner } from '../../core/interner.ts'
import type { EngineSettings } from '../settings.ts'
import { MemoPolicy } from './memo.ts'
import type { Projections } from './projections.ts'
import { type Trie, wholeSlots } from './trie.ts'

const bitsMax = 18

/** The miss rate at which a level is switched off. It is high because a lookup costs far less than computing a leaf. */
const missRateMax = 0.85

export class Lookup {
  readonly #trie: Trie
  readonly #projections: Projections
  readonly #sizeOf: (slot: number) => number
  #root: number
  /** Every slot that any leaf has depended on. */
  #slots: number[] = []
  #widths: number[] = []
  /** Pairs of slot and bit shift, for the index into the table. */
  #fields: Int32Array = new Int32Array(0)
  /** The first slot, whose shift is 0. */
  #first = 0
  /** Holds the leaf plus 1, or 0 for a miss. `null` if the slots have too many values. */
  #table: Int32Array | null = null
  /** The number of hits at level 3. */
  foundByParts = 0
  #leaves = 0
  readonly #partsFrom: number
  #partsRoot = -1
  /** Decides whether the levels by whole slots are worth trying first. */
  readonly #slotPolicy: MemoPolicy
  readonly #partPolicy: MemoPolicy = new MemoPolicy(true, missRateMax)
  /** The entries of level 3: pairs of a leaf and the ID of the list of slots that it depends on. */
  #partEntries: GrowingArray = new GrowingArray(Int32Array, 0)
  readonly #slotLists: Interner<readonly number[]> = new Interner((slots) => slots.join())

  /** @param sizeOf returns the number of distinct values that a slot has had so far */
  constructor(trie: Trie, projections: Projections, sizeOf: (slot: number) => number, settings: EngineSettings) {
    this.#partsFrom = settings.partLookupFrom
    this.#slotPolicy = new MemoPolicy(true, missRateMax, settings.slotReviewMisses)
    this.#trie = trie
    this.#projections = projections
    this.#sizeOf = sizeOf
    this.#root = trie.root()
  }

  get bytes(): number {
    return this.#table?.byteLength ?? 0
  }

  /**
   * Whether level 3 is active. A recorded leaf must then be valid for all states that agree on its projections, not only on their whole
   * slots.
   */
  get goesByParts(): boolean {
    return this.#partsRoot >= 0 && this.#partPolicy.on
  }

  get #goesBySlots(): boolean {
    return this.#slotPolicy.on || !this.#partPolicy.on
  }

  /** Returns the leaf for a state, or -1. */
  find(state: Int32Array): number {
    if (!this.#goesBySlots) return this.#findByParts(-1, state)
    this.#slotPolicy.lookups++
    const table = this.#table
    if (table === null) return this.#findByParts(this.#trie.find(this.#root, state), state)
    const fields = this.#fields
    let key = state[this.#first] as number
    for (let i = 2; i < fields.length; i += 2) key |= (state[fields[i] as number] as number) << (fields[i + 1] as number)
    const known = table[key] as number
    if (known !== 0) return known - 1
    const leaf = this.#findByParts(this.#trie.find(this.#root, state), state)
    if (leaf >= 0) table[key] = leaf + 1
    return leaf
  }

  /** Caches a leaf under its read set. Each projection in `reads` must be determined by the values of the projections before it. */
  record(reads: readonly number[], state: Int32Array, leaf: number): void {
    const slots = this.#projections.slotsOf(reads)
    this.#recordSlots(slots, state, leaf)
    if (this.goesByParts) this.#recordParts(reads, state, leaf, slots)
    // Level 3 starts with the next leaf, because this one may be valid only for whole slots.
    if (++this.#leaves === this.#partsFrom) this.#partsRoot = this.#trie.root()
  }

  /** Forgets every leaf. The caller must also clear the trie. */
  clear(): void {
    this.#table?.fill(0)
    this.#partEntries = new GrowingArray(Int32Array, 0)
  }

  /** Resizes the table. Call it after new values are interned and before a state with one of them is looked up. */
  adapt(): void {
    if (this.#slots.some((slot, i) => this.#sizeOf(slot) > 2 ** (this.#widths[i] as number))) this.#rebuildTable()
  }

  /** Returns `found` if it is a hit by whole slots, and otherwise tries level 3. */
  #findByParts(found: number, state: Int32Array): number {
    if (found >= 0 || !this.goesByParts) return found
    this.#slotPolicy.miss(this.#slotPolicy.lookups)
    this.#partPolicy.lookups++
    const at = this.#trie.findBy(this.#partsRoot, this.#projections, state)
    if (at < 0) {
      this.#partPolicy.miss(this.#partPolicy.lookups)
      return at
    }
    this.foundByParts++
    const leaf = this.#partEntries.array[at] as number
    if (this.#goesBySlots)
      this.#trie.record(this.#root, this.#slotLists.value(this.#partEntries.array[at + 1] as number), wholeSlots, state, leaf)
    return leaf
  }

  #recordParts(reads: readonly number[], state: Int32Array, leaf: number, slots: readonly number[]): void {
    const at = this.#partEntries.length
    this.#partEntries.push(leaf)
    this.#partEntries.push(this.#slotLists.id(slots))
    const path = this.#projections.distinct(reads)
    try {
      this.#trie.record(this.#partsRoot, path, this.#projections, state, at)
    } catch (error) {
      if (!isUserError(error)) throw error
      // A function that has switched to tracking a whole slot reads in a new order, so the old trie is discarded.
      this.#partsRoot = this.#trie.root()
      this.#trie.record(this.#partsRoot, path, this.#projections, state, at)
    }
  }

  #recordSlots(slots: readonly number[], state: Int32Array, leaf: number): void {
    if (this.#goesBySlots) this.#trie.record(this.#root, slots, wholeSlots, state, leaf)
    if (slots.every((slot) => this.#slots.includes(slot))) return
    this.#slots = [...new Set([...this.#slots, ...slots])]
    this.#rebuildTable()
  }

  #rebuildTable(): void {
    this.#widths = this.#slots.map((slot) => Math.ceil(Math.log2(this.#sizeOf(slot) + 1)))
    const bits = this.#widths.reduce((sum, width) => sum + width, 0)
    this.#table = bits > bitsMax || this.#slots.length === 0 ? null : new Int32Array(2 ** bits)
    this.#first = this.#slots[0] ?? 0
    this.#fields = Int32Array.from(
      this.#slots.flatMap((slot, i) => [slot, this.#widths.slice(0, i).reduce((sum, width) => sum + width, 0)]),
    )
  }
}
