/**
 * For each value of a slot, the first one that properties cannot tell from it: that agrees on all parts that they have ever read. They look at few
 * parts, and at the same ones in most states, so hundreds of values stand for many thousands, and a verdict is found by those.
 */
import { getOrMake } from '../../core/get-or-make.ts'
import { extended } from '../../core/growing-array.ts'
import type { Probes } from './projections.ts'
import { Trie } from './trie.ts'

/** Tests change these, to see values of small models represented. */
export const representing: { from: number; foundByParts: number; partsPerRead: number } = {
  /** After so many states it is first asked whether representatives pay. */
  from: 4096,
  /** So many verdicts for each state must have been found by parts. */
  foundByParts: 0.1,
  /** A new value has all parts looked at. There may be so many for each that is read to judge a state. */
  partsPerRead: 2,
}

/** Where verdicts are looked up: one for each group of properties. */
type VerdictLookups = () => readonly { readonly foundByParts: number }[]

interface RepresentedSlot {
  readonly slot: number
  readonly parts: readonly number[]
  /** Of the representatives by what the parts hold. */
  readonly root: number
  /** By value, its representative plus 1; 0 where it is not known yet. */
  known: Int32Array
}

export class Representatives {
  readonly #probes: Probes
  readonly #lookups: VerdictLookups
  readonly #state: Int32Array
  /** All that verdicts depend on. */
  readonly #read: Set<number> = new Set()
  #reads = 0
  #verdicts = 0
  #states = 0
  #due: number = representing.from
  #trie: Trie = new Trie()
  #slots: readonly RepresentedSlot[] = []

  constructor(probes: Probes, slots: number, lookups: VerdictLookups) {
    this.#lookups = lookups
    this.#probes = probes
    this.#state = new Int32Array(slots)
  }

  get bytes(): number {
    return this.#slots.reduce((sum, { known }) => sum + known.byteLength, this.#trie.bytes)
  }

  /** A state for which every verdict so far holds iff it holds for this one; valid until the next call. Now and then, it chooses representatives. */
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

  /** Tells what a new verdict depends on. A part that none has read before may tell any values apart. */
  add(reads: readonly number[]): void {
    const known = this.#read.size
    for (const probe of reads) this.#read.add(probe)
    if (this.#read.size > known) this.#slots = []
    this.#reads += reads.length
    this.#verdicts++
  }

  /** Chooses representatives if that pays; ever more rarely, since all values are then looked at again. */
  #review(): void {
    this.#due = 1.25 * this.#states
    const lookups = this.#lookups()
    const foundByParts = lookups.reduce((sum, known) => sum + known.foundByParts, 0)
    const readsPerState = (lookups.length * this.#reads) / Math.max(1, this.#verdicts)
    if (foundByParts < representing.foundByParts * this.#states || this.#read.size > representing.partsPerRead * readsPerState) return
    const bySlot = new Map<number, number[]>()
    for (const probe of this.#read) getOrMake(bySlot, this.#probes.slotOf(probe), () => []).push(probe)
    this.#trie = new Trie()
    this.#slots = [...bySlot]
      .filter(([slot]) => !this.#read.has(slot))
      .map(([slot, parts]) => ({ slot, parts, root: this.#trie.root(), known: new Int32Array(0) }))
  }

  #find(represented: RepresentedSlot, state: Int32Array): number {
    const { slot, parts, root } = represented
    const value = state[slot] as number
    let found = this.#trie.findBy(root, this.#probes, state)
    if (found < 0) {
      found = value
      this.#trie.record(root, parts, this.#probes, state, value)
    }
    if (value >= represented.known.length) represented.known = extended(represented.known, 2 * (value + 1))
    represented.known[value] = found + 1
    return found
  }
}
