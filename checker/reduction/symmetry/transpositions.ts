/** What becomes of states when two processes are exchanged. Of each value it is worked out once. */
import { sortBy } from '../../../core/collections.ts'
import { badModel, badOption } from '../../../core/errors.ts'
import { extended } from '../../../core/growing-array.ts'
import { canonicalKey, type Json } from '../../../core/json.ts'
import type { SlotValues } from '../../engine/slot-values.ts'
import { type Symmetry, transpose } from '../../language/symmetry.ts'

export interface Exchange {
  readonly one: number
  readonly other: number
  /** Where the value of each slot goes. */
  readonly slots: Int32Array
  /** By slot, what becomes of its values, and of the elements of its collections. */
  readonly values: readonly Becomes[]
  readonly elements: readonly Becomes[]
}

/** Numbers and what becomes of them. */
export class Becomes {
  /** Plus 1. */
  #table: Int32Array = new Int32Array(16)

  /** One for each slot; those of a family have the same. */
  static bySlot({ families, familyOf }: SlotValues): readonly Becomes[] {
    const all = families.map(() => new Becomes())
    return familyOf.map((family) => all[family] as Becomes)
  }

  /** -1 where it is not known. */
  get(number: number): number {
    const table = this.#table
    return number < table.length ? (table[number] as number) - 1 : -1
  }

  set(number: number, after: number): void {
    if (number >= this.#table.length) this.#table = extended(this.#table, 2 * (number + 1))
    this.#table[number] = after + 1
  }
}

export class Exchanges {
  readonly symmetry: Symmetry
  /** Of neighbours in the lists of processes: all others are made up of these. */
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

  /** Writes what becomes of a state. */
  apply(exchange: Exchange, state: Int32Array, into: Int32Array): void {
    const { slots } = exchange
    for (let slot = 0; slot < state.length; slot++) into[slots[slot] as number] = this.valueOf(exchange, slot, state[slot] as number)
  }

  /** The same for some slots alone: writes the values that they lose to others. */
  applyTo(some: readonly number[], exchange: Exchange, state: Int32Array, into: Int32Array): void {
    const { slots } = exchange
    for (const slot of some) into[slots[slot] as number] = this.valueOf(exchange, slot, state[slot] as number)
  }

  /** Whether a state stays as it is. */
  keeps(exchange: Exchange, state: Int32Array): boolean {
    const { slots } = exchange
    for (let slot = 0; slot < state.length; slot++)
      if (state[slots[slot] as number] !== this.valueOf(exchange, slot, state[slot] as number)) return false
    return true
  }

  /** What becomes of the value of a slot. */
  valueOf(exchange: Exchange, slot: number, value: number): number {
    const known = (exchange.values[slot] as Becomes).get(value)
    return known >= 0 ? known : this.#findValue(exchange, slot, value)
  }

  /** What becomes of an element of a collection, by the number that it has as an argument. */
  elementOf(exchange: Exchange, slot: number, argument: number): number {
    const elements = exchange.elements[slot] as Becomes
    const known = elements.get(argument)
    if (known >= 0) return known
    const element = this.symmetry.element(slot, this.#values.argumentValue(argument), (id) => transpose(exchange, id))
    const after = this.#values.argument(element)
    elements.set(argument, after)
    return after
  }

  /** Both processes, as messages name them. */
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
    // Whoever keeps states must make room for what is new.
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

/** Tests set these lower. */
export const tuning: { othersMax: number; statesAlone: number; imagesMax: number } = {
  /** A state may become so many others: looking at them takes seconds, in which nobody can interrupt the search. */
  othersMax: 100_000,
  /** After so many states, it is known well enough what parts of a model read. */
  statesAlone: 200,
  /** The compiled loop tries every permutation on every state, so it is used for no more than these. */
  imagesMax: 144,
}

/** @throws UserError `bad-option` where one state becomes more others than can be looked at */
export function requireFew(others: number): void {
  if (others <= tuning.othersMax) return
  throw badOption(
    `symmetry: processes can be exchanged in more than ${tuning.othersMax.toLocaleString('en')} ways that all make a difference, too many to compare; check fewer processes, or check without symmetry`,
  )
}
