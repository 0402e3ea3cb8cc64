/**
 * Maps each value of a slot to its representative: the first value that agrees with it on every part that properties have read so far.
 * Properties read few parts, and mostly the same ones, so hundreds of representatives stand for many thousands of values, and verdicts
 * cached by whole slots get far more hits.
 */

import { getOrMake } from '../../core/get-or-make.ts'
import { extended } from '../../core/growing-array.ts'
import type { EngineSettings } from '../settings.ts'
import type { Projections } from './projections.ts'
import { Trie } from './trie.ts'

/** Returns the verdict caches, one per group of properties. */
type VerdictLookups = () => readonly { readonly foundByParts: number }[]

interface RepresentedSlot {
  readonly slot: number
  readonly parts: readonly number[]
  /** The root of the trie from the values of `parts` to the representative. */
  readonly root: number
  /** Caches the representative of each value ID. An entry is the representative plus 1, or 0 if it is not computed yet. */
  known: Int32Array
}

export class Representatives {
  readonly #thresholds: EngineSettings['representatives']
  readonly #projections: Projections
  readonly #lookups: VerdictLookups
  readonly #state: Int32Array
  /** The union of the read sets of all verdicts. */
  readonly #read: Set<number> = new Set()
  #reads = 0
  #verdicts = 0
  #states = 0
  #due: number
  #trie: Trie = new Trie()
  #slots: readonly RepresentedSlot[] = []

  constructor(projections: Projections, slots: number, { representatives }: EngineSettings, lookups: VerdictLookups) {
    this.#thresholds = representatives
    this.#due = representatives.from
    this.#lookups = lookups
    this.#projections = projections
    this.#state = new Int32Array(slots)
  }

  get bytes(): number {
    return this.#slots.reduce((sum, { known }) => sum + known.byteLength, this.#trie.bytes)
  }

  /** Returns a state that agrees with this one on every projection that a verdict has read. The result is valid until the next call. */
  of(state: Int32Array): Int32Array {
    if (this.#slots.length === 0 && ++this.#states >= this.#due) this.#review()
    if (this.#slots.length === 0) return state
    const like = this.#state
    for (let slot = 0; slot < like.length; slot++) like[slot] = state[slot] as number
    for (const represented of this.#slots) {
      const { slot, known } = represented
      const value = state[slot] as number
      const found = value < known.length ? (known[value] as number) : 0
      like[slot] = found > 0 ? found - 1 : this.#find(represented, state)
    }
    return like
  }

  /** Frees the representatives until the next review. */
  clear(): void {
    this.#slots = []
    this.#trie.clear()
  }

  /** Records the read set of a new verdict. A new projection may distinguish any values, so it discards the representatives. */
  add(reads: readonly number[]): void {
    const known = this.#read.size
    for (const projection of reads) this.#read.add(projection)
    if (this.#read.size > known) this.#slots = []
    this.#reads += reads.length
    this.#verdicts++
  }

  /**
   * Enables representatives if they are likely to pay off. Reviews become rarer over time, because each rebuild evaluates all values again.
   */
  #review(): void {
    this.#due = 1.25 * this.#states
    const lookups = this.#lookups()
    const foundByParts = lookups.reduce((sum, known) => sum + known.foundByParts, 0)
    const readsPerState = (lookups.length * this.#reads) / Math.max(1, this.#verdicts)
    if (foundByParts < this.#thresholds.foundByParts * this.#states || this.#read.size > this.#thresholds.partsPerRead * readsPerState)
      return
    const bySlot = new Map<number, number[]>()
    for (const projection of this.#read) getOrMake(bySlot, this.#projections.slotOf(projection), () => []).push(projection)
    this.#trie = new Trie()
    this.#slots = [...bySlot]
      .filter(([slot]) => !this.#read.has(slot))
      .map(([slot, parts]) => ({ slot, parts, root: this.#trie.root(), known: new Int32Array(0) }))
  }

  #find(represented: RepresentedSlot, state: Int32Array): number {
    const { slot, parts, root } = represented
    const value = state[slot] as number
    let found = this.#trie.findBy(root, this.#projections, state)
    if (found < 0) {
      found = value
      this.#trie.record(root, parts, this.#projections, state, value)
    }
    if (value >= represented.known.length) represented.known = extended(represented.known, 2 * (value + 1))
    represented.known[value] = found + 1
    return found
  }
}
