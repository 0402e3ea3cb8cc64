/** Swaps pairs of processes in states. */
import { sortBy } from '../../../core/collections.ts'
import { badModel, badOption } from '../../../core/errors.ts'
import { extended } from '../../../core/growing-array.ts'
import { canonicalKey, type Json } from '../../../core/json.ts'
import type { SlotValues } from '../../engine/slot-values.ts'
import { type Symmetry, transpose } from '../../language/symmetry.ts'
import { SymmetryError } from './symmetry-error.ts'

/** A swap of two processes, with its cached effect on slots and values. */
export interface Transposition {
  readonly one: number
  readonly other: number
  /** The slot to which each slot's value moves. */
  readonly slots: Int32Array
  /**
   * Caches the image of each value ID under the swap, indexed by slot. `elements` does the same for the argument IDs of collection
   * elements.
   */
  readonly values: readonly ValueIdMap[]
  readonly elements: readonly ValueIdMap[]
  /** Applies the swap to a decoded value, without converting it to plain data. Only a symmetry of values has this function. */
  readonly onDecoded: ((value: unknown) => unknown) | null
}

/** A growable map from small non-negative integers to non-negative integers. */
export class ValueIdMap {
  /** Holds each value plus 1, so that 0 means absent. */
  #table: Int32Array = new Int32Array(16)

  /** Creates one map per family, and returns them indexed by slot. */
  static bySlot({ families, familyOf }: SlotValues): readonly ValueIdMap[] {
    const all = families.map(() => new ValueIdMap())
    return familyOf.map((family) => all[family] as ValueIdMap)
  }

  /** Returns the number stored for an ID, or -1 if there is none. */
  get(id: number): number {
    const table = this.#table
    return id < table.length ? (table[id] as number) - 1 : -1
  }

  set(id: number, after: number): void {
    if (id >= this.#table.length) this.#table = extended(this.#table, 2 * (id + 1))
    this.#table[id] = after + 1
  }
}

/** Applies transpositions of processes to states, caching the image of each value. */
export class Transpositions {
  readonly symmetry: Symmetry
  readonly orbitSizeMax: number
  /** The transpositions of adjacent processes in each list. They generate all permutations. */
  readonly neighbours: readonly Transposition[]
  readonly #values: SlotValues
  readonly #cache: Map<string, Transposition> = new Map()

  constructor(symmetry: Symmetry, values: SlotValues, orbitSizeMax: number) {
    this.symmetry = symmetry
    this.orbitSizeMax = orbitSizeMax
    this.#values = values
    this.neighbours = symmetry.ids.flatMap((ids) => ids.slice(1).map((id, i) => this.of(ids[i] as number, id)))
  }

  of(one: number, other: number): Transposition {
    const key = `${one} ${other}`
    const cached = this.#cache.get(key)
    if (cached !== undefined) return cached
    const to = (id: number): number => transpose({ one, other }, id)
    const created = {
      one,
      other,
      slots: Int32Array.from(this.#values.familyOf, (_, slot) => this.symmetry.slot(slot, to)),
      values: ValueIdMap.bySlot(this.#values),
      elements: ValueIdMap.bySlot(this.#values),
      onDecoded: this.symmetry.ofValues?.permuteDecoded(to) ?? null,
    }
    this.#cache.set(key, created)
    return created
  }

  /** Writes the image of `state` to `into`. */
  apply(transposition: Transposition, state: Int32Array, into: Int32Array): void {
    const { slots } = transposition
    for (let slot = 0; slot < state.length; slot++) into[slots[slot] as number] = this.valueOf(transposition, slot, state[slot] as number)
  }

  /** Writes the images of only the given slots to `into`. */
  applyToSlots(sourceSlots: readonly number[], transposition: Transposition, state: Int32Array, into: Int32Array): void {
    const { slots } = transposition
    for (const slot of sourceSlots) into[slots[slot] as number] = this.valueOf(transposition, slot, state[slot] as number)
  }

  /** Returns whether a transposition maps a state to itself. */
  fixes(transposition: Transposition, state: Int32Array): boolean {
    const { slots } = transposition
    for (let slot = 0; slot < state.length; slot++)
      if (state[slots[slot] as number] !== this.valueOf(transposition, slot, state[slot] as number)) return false
    return true
  }

  /** Returns the ID of the image of a slot's value. */
  valueOf(transposition: Transposition, slot: number, value: number): number {
    const cached = (transposition.values[slot] as ValueIdMap).get(value)
    return cached >= 0 ? cached : this.#findValue(transposition, slot, value)
  }

  /** Returns the argument ID of the image of a collection element. */
  elementOf(transposition: Transposition, slot: number, argument: number): number {
    const elements = transposition.elements[slot] as ValueIdMap
    const cached = elements.get(argument)
    if (cached >= 0) return cached
    const element = this.symmetry.element(slot, this.#values.argumentValue(argument), (id) => transpose(transposition, id))
    const after = this.#values.argument(element)
    elements.set(argument, after)
    return after
  }

  /** Formats the two processes for an error message. */
  namesOf({ one, other }: Transposition): string {
    return `${this.symmetry.nameOf(one)} and ${this.symmetry.nameOf(other)}`
  }

  #findValue(transposition: Transposition, slot: number, value: number): number {
    const targetSlot = transposition.slots[slot] as number
    const after = this.#rename(transposition, slot, value)
    if (transposition.onDecoded === null && this.#rename(transposition, targetSlot, after) !== value) {
      const [before, name] = [JSON.stringify(this.#values.valueOf(slot, value)), this.#values.nameOf(slot)]
      throw badModel(
        `symmetry: ${name} can be ${before}, which is not restored by swapping ${this.namesOf(transposition)} twice; use 'ids' only for an array or Set that stays in ascending order, and 'id' for one in the order of insertion`,
      )
    }
    transposition.values[slot]?.set(value, after)
    transposition.values[targetSlot]?.set(after, value)
    return after
  }

  #rename(transposition: Transposition, slot: number, value: number): number {
    const targetSlot = transposition.slots[slot] as number
    if (transposition.onDecoded !== null)
      return this.#values.internDecoded(targetSlot, transposition.onDecoded(this.#values.decoded(slot, value)))
    // The image may be a new value, for which the state layout needs room.
    this.#values.fresh = true
    const before = this.#values.valueOf(slot, value)
    const order = this.symmetry.collection(slot)
    if (order === null)
      return this.#values.intern(
        targetSlot,
        this.symmetry.value(slot, before, (id) => transpose(transposition, id)),
      )
    const elements = (before as readonly Json[]).map((element) =>
      this.#values.argumentValue(this.elementOf(transposition, slot, this.#values.argument(element))),
    )
    return this.#values.intern(targetSlot, order === 'ordered' ? elements : sortBy(elements, (element) => canonicalKey(element)))
  }
}

/** @throws SymmetryError if `imageCount` exceeds `orbitSizeMax` */
export function requireSmallOrbit(imageCount: number, orbitSizeMax: number): void {
  if (imageCount <= orbitSizeMax) return
  throw new SymmetryError(
    badOption(
      `symmetry: a state has more than ${orbitSizeMax.toLocaleString('en')} distinct permutations, too many to compare; check fewer processes, or check without symmetry`,
    ),
  )
}
