/**
 * Stores a set with declared elements (`among`) as one boolean slot per element. A membership test then depends on that element alone, and
 * states stay small however many distinct sets occur. Undeclared elements remain in the set's original slot.
 */
import { badModel } from '../../core/errors.ts'
import { canonicalKey, type Json } from '../../core/json.ts'
import { primitiveCodec } from '../language/codecs.ts'
import { setKind, sorted, type TermAccess } from '../language/collections.ts'
import { type AccumulatorSlot, cell, type SlotAccess } from '../language/slots.ts'
import type { FlatSlot, StateShape } from '../language/state.ts'
import type { Symmetry } from '../language/symmetry.ts'

interface ElementSlot {
  readonly element: Json
  readonly slot: number
}

/** The boolean slots of one set, indexed by element. */
class ElementSlots {
  readonly all: ElementSlot[] = []
  readonly #byKey: Map<string, ElementSlot> = new Map()
  /** Fast path for string elements, which need no canonical key. */
  readonly #byString: Map<string, ElementSlot> = new Map()

  add(bit: ElementSlot): void {
    this.all.push(bit)
    if (typeof bit.element === 'string') this.#byString.set(bit.element, bit)
    else this.#byKey.set(canonicalKey(bit.element), bit)
  }

  of(element: unknown): ElementSlot | undefined {
    return typeof element === 'string' ? this.#byString.get(element) : this.#byKey.get(canonicalKey(element))
  }
}

/** A state shape whose declared set elements have slots of their own. */
export interface ExpandedShape extends StateShape {
  /** Reassembles the value of a model slot from the engine's slots. */
  readonly gather: (slot: number, valueOf: (slot: number) => Json) => Json
  /** The inverse of `gather`: returns the values of the engine's slots, given those of the model's. */
  readonly scatter: (values: readonly Json[]) => readonly Json[]
  /** Returns access to the terms of the model's cells, given access to those of the engine's slots. */
  readonly joinTerms: (access: TermAccess) => TermAccess
  /** The number of model slots. The element slots follow them. */
  readonly modelSlotCount: number
  /** Extends a symmetry over the model's slots to the element slots. */
  readonly withElements: (symmetry: Symmetry) => Symmetry
  /** The layout of each split field, indexed by its own slot. It is absent unless `splitFields` has been applied. */
  readonly splits?: readonly (SplitField | undefined)[]
}

/** A plain field whose members have consecutive slots of their own, in the order of `keys`. */
export interface SplitField {
  readonly isArray: boolean
  readonly keys: readonly string[]
  readonly firstSlot: number
}

/** Adds a boolean slot for each declared element of each set. The model's functions still see whole sets. */
export function expandSets(shape: StateShape): ExpandedShape {
  const slots: FlatSlot[] = [...shape.slots]
  const sets = new Map<number, ElementSlots>()
  for (const [at, { name, slot }] of shape.slots.entries()) {
    if (slot.kind !== 'accumulator' || slot.among === undefined) continue
    const initial = slot.initial() as readonly Json[]
    const initialKeys = new Set(initial.map((element) => canonicalKey(element)))
    const bits = new ElementSlots()
    const firstElementSlot = slots.length
    for (const element of slot.among) {
      if (bits.of(element) !== undefined) continue
      const key = canonicalKey(element)
      const title = `${key} in ${name}`
      const bit = { ...cell(initialKeys.has(key)), ...(slot.codec && { codec: primitiveCodec }) }
      bits.add({ element, slot: slots.push({ name: title, family: title, index: null, slot: bit }) - 1 })
    }
    const rest = initial.filter((element) => bits.of(element) === undefined)
    const others = { ...(slot as AccumulatorSlot<unknown, unknown>), initial: () => rest }
    slots[at] = { ...(shape.slots[at] as FlatSlot), slot: others, firstElementSlot }
    sets.set(at, bits)
  }
  const byElement = (access: SlotAccess): SlotAccess => (sets.size === 0 ? access : new ElementAccess(access, sets))
  return {
    ...shape,
    slots,
    joinTerms: (access) => access,
    modelSlotCount: shape.slots.length,
    withElements: (symmetry) => withElements(symmetry, shape.slots, sets),
    build: (access) => shape.build(byElement(access)),
    buildStep: (before, after, isUnchanged) =>
      shape.buildStep(
        byElement(before),
        byElement(after),
        (slot) => isUnchanged(slot) && (sets.get(slot)?.all ?? []).every((bit) => isUnchanged(bit.slot)),
      ),
    scatter: (values) => {
      const all = slots.map((_, slot) => (slot < values.length ? (values[slot] as Json) : false))
      for (const [slot, bits] of sets) {
        const elements = values[slot] as readonly Json[]
        all[slot] = sorted(elements.filter((element) => bits.of(element) === undefined))
        for (const bit of elements.map((element) => bits.of(element))) if (bit !== undefined) all[bit.slot] = true
      }
      return all
    },
    gather: (slot, valueOf) => {
      const bits = sets.get(slot)
      return bits === undefined ? valueOf(slot) : members(bits, valueOf(slot), (bit) => valueOf(bit) === true)
    },
  }
}

function withElements(symmetry: Symmetry, slots: readonly FlatSlot[], sets: ReadonlyMap<number, ElementSlots>): Symmetry {
  const elementSlots = new Map([...sets].flatMap(([set, { all }]) => all.map(({ element, slot }) => [slot, { set, element }] as const)))
  return {
    ids: symmetry.ids,
    nameOf: (id) => symmetry.nameOf(id),
    remedy: symmetry.remedy,
    isCertain: symmetry.isCertain === true,
    ...(symmetry.ofValues !== undefined && { ofValues: symmetry.ofValues }),
    findUnusedAnnotations: () => symmetry.findUnusedAnnotations?.() ?? [],
    slot: (slot, to) => {
      const origin = elementSlots.get(slot)
      if (origin === undefined) return symmetry.slot(slot, to)
      const { set, element } = origin
      const after = symmetry.element(set, element, to)
      const target = sets.get(symmetry.slot(set, to))?.of(after)
      if (target !== undefined) return target.slot
      const [one, other] = [element, after].map((each) => JSON.stringify(each))
      throw badModel(
        `symmetry: the declared elements of ${slots[set]?.name} include ${one}, but not its permutation ${other}; ${symmetry.remedy}`,
      )
    },
    value: (slot, value, to) => (elementSlots.has(slot) ? value : symmetry.value(slot, value, to)),
    element: (slot, element, to) => symmetry.element(slot, element, to),
    collection: (slot) => (elementSlots.has(slot) ? null : symmetry.collection(slot)),
  }
}

/** Returns a set's sorted members: its undeclared elements and the declared ones whose slot is true. */
function members({ all }: ElementSlots, others: Json, isSet: (slot: number) => boolean): readonly Json[] {
  return sorted([...(others as readonly Json[]), ...all.filter(({ slot }) => isSet(slot)).map(({ element }) => element)])
}

/** Redirects operations and queries on a set's declared elements to their boolean slots. */
class ElementAccess implements SlotAccess {
  readonly #access: SlotAccess
  readonly #sets: ReadonlyMap<number, ElementSlots>

  constructor(access: SlotAccess, sets: ReadonlyMap<number, ElementSlots>) {
    this.#access = access
    this.#sets = sets
  }

  get decoded(): SlotAccess['decoded'] {
    return this.#access.decoded
  }

  get terms(): SlotAccess['terms'] {
    return this.#access.terms
  }

  firstElementSlot(slot: number): number {
    return this.#sets.get(slot)?.all[0]?.slot ?? -1
  }

  get(slot: number): unknown {
    return this.#access.get(slot)
  }

  set(slot: number, value: unknown): void {
    this.#access.set(slot, value)
  }

  operate(slot: number, operation: string, argument: unknown): void {
    const bit = this.#sets.get(slot)?.of(argument)
    if (bit === undefined) this.#access.operate(slot, operation, argument)
    else this.#access.set(bit.slot, operation === 'add')
  }

  query(slot: number, query: string, argument: unknown): Json {
    const bits = this.#sets.get(slot)
    if (bits === undefined) return this.#access.query(slot, query, argument)
    if (query === 'others') return this.#access.query(slot, 'members', null)
    const bit = query === 'has' ? bits.of(argument) : undefined
    if (bit !== undefined) return this.#access.get(bit.slot) as boolean
    if (query === 'has') return this.#access.query(slot, query, argument)
    const all = members(bits, this.#access.query(slot, 'members', null), (at) => this.#access.get(at) === true)
    return setKind.queries[query]?.(all, argument as Json) as Json
  }
}
