import { sortBy } from '../../../core/collections.ts'
import { badModel, badOption } from '../../../core/errors.ts'
import { extended } from '../../../core/growing-array.ts'
import { canonicalKey, type Json } from '../../../core/json.ts'
import type { SlotValues } from '../../engine/slot-values.ts'
import { type Symmetry, transpose } from '../../language/symmetry.ts'

/** A swap of two processes, with its cached effect on slots and values. */
export interface Exchange {
  readonly one: number
  readonly other: number
  /** The slot to which each slot's value moves. */
  readonly slots: Int32Array
  /** For each slot, the images of its value IDs. `elements` does the same for the argument IDs of collection elements. */
  readonly values: readonly Becomes[]
  readonly elements: readonly Becomes[]
}

/** A growable map from small non-negative integers to non-negative integers. */
export class Becomes {
  /** Holds each value plus 1, so that 0 means absent. */
  #table: Int32Array = new Int32Array(16)

  /** Creates one map per family, and returns them indexed by slot. */
  static bySlot({ families, familyOf }: SlotValues): readonly Becomes[] {
    const all = families.map(() => new Becomes())
    return familyOf.map((family) => all[family] as Becomes)
  }

  /** Returns -1 if the ID is absent. */
  get(number: number): number {
    const table = this.#table
    return number < table.length ? (table[number] as number) - 1 : -1
  }

  set(number: number, after: number): void {
    if (number >= this.#table.length) this.#table = extended(this.#table, 2 * (number + 1))
    this.#table[number] = after + 1
  }
}

/** Applies transpositions of processes to states, caching the image of each value. */
export class Exchanges {
  readonly symmetry: Symmetry
  /** The transpositions of adjacent processes in each list. They generate all permutations. */
  readonly neighbours: readonly Exchange[]
  readonly #values: SlotValues
  readonly #known: Map<string, Exchange> = new Map()

  constructor(symmetry: Symmetry, values: SlotValues) {
    this.symmetry = symmetry
    this.#values = values
    this.neighbours = symmetry.ids.flatMap((ids) => ids.slice(1).map((id, i) => this.of(ids[i] as number, id)))
  }

  of(one: number, other: number): Exchange {
    const key = `${one} ${other}`
    const known = this.#known.get(key)
    if (known !== undefined) return known
    const slots = Int32Array.from(this.#values.familyOf, (_, slot) => this.symmetry.slot(slot, (id) => transpose({ one, other }, id)))
    const made = { one, other, slots, values: Becomes.bySlot(this.#values), elements: Becomes.bySlot(this.#values) }
    this.#known.set(key, made)
    return made
  }

  /** Writes the image of `state` to `into`. */
  apply(exchange: Exchange, state: Int32Array, into: Int32Array): void {
    const { slots } = exchange
    for (let slot = 0; slot < state.length; slot++) into[slots[slot] as number] = this.valueOf(exchange, slot, state[slot] as number)
  }

  /** Writes the images of only the given slots to `into`. */
  applyTo(some: readonly number[], exchange: Exchange, state: Int32Array, into: Int32Array): void {
    const { slots } = exchange
    for (const slot of some) into[slots[slot] as number] = this.valueOf(exchange, slot, state[slot] as number)
  }

  /** Returns whether a transposition maps a state to itself. */
  keeps(exchange: Exchange, state: Int32Array): boolean {
    const { slots } = exchange
    for (let slot = 0; slot < state.length; slot++)
      if (state[slots[slot] as number] !== this.valueOf(exchange, slot, state[slot] as number)) return false
    return true
  }

  /** Returns the ID of the image of a slot's value. */
  valueOf(exchange: Exchange, slot: number, value: number): number {
    const known = (exchange.values[slot] as Becomes).get(value)
    return known >= 0 ? known : this.#findValue(exchange, slot, value)
  }

  /** Returns the argument ID of the image of a collection element. */
  elementOf(exchange: Exchange, slot: number, argument: number): number {
    const elements = exchange.elements[slot] as Becomes
    const known = elements.get(argument)
    if (known >= 0) return known
    const element = this.symmetry.element(slot, this.#values.argumentValue(argument), (id) => transpose(exchange, id))
    const after = this.#values.argument(element)
    elements.set(argument, after)
    return after
  }

  /** Formats the two processes for an error message. */
  namesOf({ one, other }: Exchange): string {
    return `${this.symmetry.nameOf(one)} and ${this.symmetry.nameOf(other)}`
  }

  #findValue(exchange: Exchange, slot: number, value: number): number {
    const there = exchange.slots[slot] as number
    const after = this.#rename(exchange, slot, value)
    if (this.#rename(exchange, there, after) !== value) {
      const [before, name] = [JSON.stringify(this.#values.valueOf(slot, value)), this.#values.nameOf(slot)]
      throw badModel(
        `symmetry: ${name} can be ${before}, which is not the same after ${this.namesOf(exchange)} were exchanged twice; 'ids' is for lists in ascending order, 'id' for all others`,
      )
    }
    exchange.values[slot]?.set(value, after)
    exchange.values[there]?.set(after, value)
    return after
  }

  #rename(exchange: Exchange, slot: number, value: number): number {
    // The image may be a new value, for which the state layout needs room.
    this.#values.fresh = true
    const before = this.#values.valueOf(slot, value)
    const order = this.symmetry.collection(slot)
    const there = exchange.slots[slot] as number
    if (order === null)
      return this.#values.intern(
        there,
        this.symmetry.value(slot, before, (id) => transpose(exchange, id)),
      )
    const elements = (before as readonly Json[]).map((element) =>
      this.#values.argumentValue(this.elementOf(exchange, slot, this.#values.argument(element))),
    )
    return this.#values.intern(there, order === 'ordered' ? elements : sortBy(elements, (element) => canonicalKey(element)))
  }
}

/** Limits of symmetry reduction. Tests lower them. */
export const tuning: { othersMax: number; statesAlone: number; imagesMax: number } = {
  /** The maximum number of images examined for one state. This many take seconds, during which the search cannot be interrupted. */
  othersMax: 100_000,
  /** The number of states after which read sets are considered stable, and parts with equal ones are merged. */
  statesAlone: 200,
  /** The maximum number of permutations for the WebAssembly search, which tries each one on every state. */
  imagesMax: 144,
}

/** @throws UserError `bad-option` if `imageCount` exceeds `tuning.othersMax` */
export function requireFew(others: number): void {
  if (others <= tuning.othersMax) return
  throw badOption(
    `symmetry: processes can be exchanged in more than ${tuning.othersMax.toLocaleString('en')} ways that all make a difference, too many to compare; check fewer processes, or check without symmetry`,
  )
}
