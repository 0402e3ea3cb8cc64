/**
 * Transfers the values of slots from one machine to another, through a checkpoint or between threads. Each term travels once, as the
 * references of its members, so a part that many values share costs nothing after its first use.
 *
 * A reference is a number that both ends agree on: twice the position among the terms that one side has defined, plus that side. Both sides
 * may therefore define terms at the same time, and each can refer to those of the other.
 */
import { GrowingArray } from '../../core/growing-array.ts'
import type { Json } from '../../core/json.ts'
import { PairMap } from '../../core/pair-map.ts'
import type { SlotValues } from './slot-values.ts'

/** Definitions of terms, members first. */
export interface TermBatch<Words extends ArrayLike<number> = ArrayLike<number>> {
  /**
   * The encoded terms. A list or record is its header in the `TermTable`, followed by the references of its words. A primitive is
   * `primitiveMark`.
   */
  readonly words: Words
  /** The primitive values, one for each `primitiveMark` in `words`. */
  readonly primitives: readonly Json[]
}

export type ChannelSide = 0 | 1

const primitiveMark = -1

/** The left keys of `#references`. Those from `firstFamily` on stand for the families whose values are not stored as terms. */
const [primitiveKey, containerKey, firstFamily] = [0, 1, 2]

export class ValueChannel {
  readonly #values: SlotValues
  readonly #side: ChannelSide
  /** The reference of each term and converted value that either side has defined. */
  readonly #references: PairMap = new PairMap()
  /** The IDs of the values that have been converted from terms, by family and reference. */
  readonly #convertedIds: PairMap = new PairMap()
  /** The local term of each reference, by side and position. */
  readonly #terms: readonly [GrowingArray, GrowingArray] = [new GrowingArray(Int32Array), new GrowingArray(Int32Array)]
  readonly #words: GrowingArray = new GrowingArray(Int32Array)
  #primitives: Json[] = []
  #primitivesLength = 0

  constructor(values: SlotValues, side: ChannelSide) {
    this.#values = values
    this.#side = side
  }

  /** The approximate size of the definitions that `takeBatch` would return, in words. */
  get pendingWords(): number {
    return this.#words.length + this.#primitivesLength / 4
  }

  /** Returns the reference of a slot's value. The other side can use it once it has read the next batch. */
  write(slot: number, id: number): number {
    const values = this.#values
    if (values.holdsTerms(slot)) return this.#writeTerm(values.termOf(slot, id))
    const family = firstFamily + (values.familyOf[slot] as number)
    const known = this.#references.get(family, id)
    if (known >= 0) return known
    const reference = this.#writeTerm(values.terms.of(values.valueOf(slot, id)))
    this.#references.set(family, id, reference)
    return reference
  }

  /** Returns the definitions since the last call. */
  takeBatch(): TermBatch<Int32Array> {
    const batch = { words: this.#words.array.slice(0, this.#words.length) as Int32Array, primitives: this.#primitives }
    this.#words.length = 0
    this.#primitives = []
    this.#primitivesLength = 0
    return batch
  }

  /** Interns the terms of the next batch of a side. A resumed search reads the batches of its own side. */
  readBatch({ words, primitives }: TermBatch, side: ChannelSide): void {
    const { terms } = this.#values
    const { stack } = terms
    for (let at = 0, nextPrimitive = 0; at < words.length; ) {
      const head = words[at++] as number
      if (head === primitiveMark) {
        this.#define(terms.ofPrimitive(primitives[nextPrimitive++]), side)
        continue
      }
      const from = stack.length
      for (const end = at + (head >> 1); at < end; at++) stack.push(this.#findTerm(words[at] as number))
      this.#define(terms.internTop(from, head & 1), side)
    }
  }

  /** Returns the ID in a slot of the value that a reference stands for. */
  read(slot: number, reference: number): number {
    const values = this.#values
    if (values.holdsTerms(slot)) return values.idOfTerm(slot, this.#findTerm(reference))
    const family = values.familyOf[slot] as number
    const known = this.#convertedIds.get(family, reference)
    if (known >= 0) return known
    const id = values.intern(slot, values.terms.value(this.#findTerm(reference)))
    this.#convertedIds.set(family, reference, id)
    if (this.#references.get(firstFamily + family, id) < 0) this.#references.set(firstFamily + family, id, reference)
    return id
  }

  #findTerm(reference: number): number {
    return this.#terms[(reference & 1) as ChannelSide].array[reference >> 1] as number
  }

  #findReference(term: number): number {
    return term < 0 ? this.#references.get(primitiveKey, ~term) : this.#references.get(containerKey, term)
  }

  #writeTerm(term: number): number {
    const known = this.#findReference(term)
    if (known >= 0) return known
    const { words, primitives, stack } = this.#values.terms
    if (term < 0) {
      const primitive = primitives[~term] as Json
      this.#words.push(primitiveMark)
      this.#primitives.push(primitive)
      if (typeof primitive === 'string') this.#primitivesLength += primitive.length
      return this.#define(term, this.#side)
    }
    const head = words[term] as number
    const from = stack.length
    for (let i = 1; i <= head >> 1; i++) stack.push(this.#writeTerm(words[term + i] as number))
    this.#words.push(head)
    for (let at = from; at < stack.length; at++) this.#words.push(stack.array[at] as number)
    stack.length = from
    return this.#define(term, this.#side)
  }

  /** Gives a term the next reference of a side, and returns it. A term that both sides define keeps its first reference for writing. */
  #define(term: number, side: ChannelSide): number {
    const reference = 2 * this.#terms[side].length + side
    this.#terms[side].push(term)
    if (this.#findReference(term) < 0) this.#references.set(term < 0 ? primitiveKey : containerKey, term < 0 ? ~term : term, reference)
    return reference
  }
}
