/**
 * Maps TLA+ variables to the slots of a model's state.
 *
 * A function with the same domain in all initial states gets one slot per element, so that a step reads and writes only the elements that
 * it names. If it later changes its domain, each of its slots holds the whole function as an `UnsplitValue`. A set variable with a known
 * range becomes a set slot.
 *
 * The range of a set variable is the set of its expected elements, as inferred from a type invariant.
 */
import type { Slot } from '../../checker/index.ts'
import { anyOf, cell, type SlotAccess, set } from '../../checker/index.ts'
import type { JoinedSlots } from '../../checker/internal.ts'
import { setAmong, slotAccessKey } from '../../checker/internal.ts'
import { badModel } from '../../core/errors.ts'
import { materialize, sizeOf } from '../values/operators.ts'
import {
  FunctionValue,
  functionOn,
  indexInDomain,
  ListedSet,
  type Operand,
  setOf,
  TlaEvaluationError,
  type TlaValue,
  textOf,
} from '../values/value.ts'
import { applyFunction, maxRangeSize, type Patch, type TlaMachine, unchangedMarker, type VariableStore } from './machine.ts'
import { buildLayout, numberParts, type PartNumbers, type VariablePart, withChanges } from './parts.ts'
import { type Cells, EncodedSlots, type SetLayout, type SlotReader, type SlotWriter, TrackedSlots } from './slot-access.ts'
import { cellCodec, decodeContent, encodeContent, type SlotContent, type Stored, setCodec, UnsplitValue } from './slot-codecs.ts'

export type { Cells } from './slot-access.ts'
export type { Stored } from './slot-codecs.ts'

interface VariableLayout {
  readonly name: string
  readonly part: VariablePart
  /** True if the variable is a set slot, which supports reading single elements. */
  readonly isSet: boolean
  /** The layout of a variable that is stored as a set, or `null` unless `isSet`. */
  readonly set: SetLayout | null
}

interface Leaf {
  readonly place: VariableLayout
  readonly part: VariablePart
}

/** A trie with one level per slot. */
type InitialTrie = Map<SlotContent, InitialTrie>

/** The slot layout of a specification's variables, with the operations that read and write them. */
export class Storage {
  readonly slots: Record<string, Slot<unknown, unknown>>
  readonly layouts: readonly VariableLayout[]
  /** True if every combination of the slots' initial values is an initial state. */
  readonly initialStatesAreProduct: boolean
  /** The function that each split part had when it was last read, by part ID. It spares the interning of an unchanged function. */
  readonly lastFunctions: (FunctionValue | undefined)[]
  /** The variable part that each slot holds, by slot index. */
  readonly #leaves: readonly Leaf[]
  readonly #names: readonly string[]
  /** True if the engine stores some elements of a set variable in slots of their own. */
  readonly #hasElementSlots: boolean
  readonly #initial: readonly (readonly TlaValue[])[]
  #initialTrie: InitialTrie | null = null

  /** @param ranges the expected range of elements of each set variable */
  constructor(names: readonly string[], initial: readonly (readonly TlaValue[])[], ranges: ReadonlyMap<number, Operand>) {
    const numbers: PartNumbers = { slot: 0, id: 0 }
    const distinctValues = names.map((_, variable) => listDistinctValues(initial, variable))
    this.layouts = names.map((name, variable) =>
      chooseLayout(name, distinctValues[variable] as TlaValue[], ranges.get(variable) ?? null, numbers),
    )
    this.#hasElementSlots = this.layouts.some((layout) => layout.set !== null && layout.set.range !== null)
    this.lastFunctions = Array.from({ length: numbers.id }, () => undefined)
    this.#leaves = this.layouts.flatMap((place) => leavesOf(place.part).map((part) => ({ place, part })))
    this.#names = this.#leaves.map(({ part }) => part.name)
    this.#initial = initial
    const alternatives = this.#leaves.map(() => new Set<SlotContent>())
    const collector: Pick<SlotWriter, 'put'> = { put: (slot, content) => alternatives[slot]?.add(content) }
    for (const [variable, values] of distinctValues.entries()) for (const value of values) putPart(collector, this.partsOf(variable), value)
    this.slots = Object.fromEntries(
      this.#leaves.map(({ place, part }, slot) => [part.name, createSlot(place, [...(alternatives[slot] as Set<SlotContent>)])]),
    )
    this.initialStatesAreProduct = alternatives.reduce((count, { size }) => count * size, 1) === initial.length
  }

  /** Reads the slots in order, up to the first that rules out every initial state. Appends their indexes to `read`. */
  isInitial(slots: SlotReader, read?: number[]): boolean {
    this.#initialTrie ??= this.#buildInitialTrie()
    let node: InitialTrie | undefined = this.#initialTrie
    for (let slot = 0; slot < this.#leaves.length && node !== undefined; slot++) {
      const { set } = (this.#leaves[slot] as Leaf).place
      read?.push(slot)
      node = node.get(set === null ? slots.content(slot) : slots.elements(set))
    }
    return node !== undefined
  }

  slotsOf(s: Cells): SlotWriter {
    const access = (s as { readonly [slotAccessKey]?: SlotAccess })[slotAccessKey]
    // Log validation keeps sets whole, so it has no element slots.
    if (access?.decoded === undefined || (this.#hasElementSlots && access.firstElementSlot === undefined))
      return new EncodedSlots(s, this.#names)
    return new TrackedSlots(access, access.decoded)
  }

  of(s: Cells): StoredState {
    return new StoredState(this, this.slotsOf(s), s)
  }

  isSet(slot: number): boolean {
    return this.#leaves[slot]?.place.isSet === true
  }

  /**
   * Returns the slot that `slot` maps to under a permutation of model values.
   *
   * @throws UserError `bad-model` if the layout has no such slot
   */
  permutedSlot(slot: number, after: (value: TlaValue) => TlaValue, remedy: string): number {
    const { place, part } = this.#leaves[slot] as Leaf
    const path = part.path.map(after)
    const there = this.#leaves.findIndex((leaf) => leaf.place === place && isSamePath(leaf.part.path, path))
    if (there >= 0) return there
    throw badModel(`symmetry: ${place.name} initially has a value at ${part.path.map(textOf)}, but not at ${path.map(textOf)}; ${remedy}`)
  }

  /** Applies a permutation of model values to a stored value. */
  permute(held: Stored, after: (value: TlaValue) => TlaValue): Stored {
    return encodeContent(this.permuteDecoded(decodeContent(held), after))
  }

  permuteDecoded(content: SlotContent, after: (value: TlaValue) => TlaValue): SlotContent {
    return content instanceof UnsplitValue ? UnsplitValue.of(after(content.value), content.depth) : after(content)
  }

  /** Returns the outermost split functions that are stored whole in any of `states`, with their value in each state. */
  joined(states: readonly Cells[]): readonly JoinedSlots[] {
    const within = (part: VariablePart): readonly JoinedSlots[] => {
      const { name, slots, parts, domain, path, slot } = part
      const isUnsplit = (s: Cells): boolean => {
        const content = this.slotsOf(s).content(slot)
        return content instanceof UnsplitValue && content.depth === path.length
      }
      if (domain === null || !states.some(isUnsplit)) return parts.flatMap(within)
      return [{ name, slots, values: states.map((s) => encodeContent(this.of(s).part(part) as TlaValue)) }]
    }
    return this.layouts.flatMap(({ part }) => within(part))
  }

  partsOf(variable: number): VariablePart {
    return this.layoutOf(variable).part
  }

  layoutOf(variable: number): VariableLayout {
    return this.layouts[variable] as VariableLayout
  }

  /** Writes the assignments of primed variables. */
  write(slots: SlotWriter, next: TlaMachine['next']): void {
    for (let variable = 0; variable < next.length; variable++) {
      const change = next[variable]
      if (change === unchangedMarker || change === undefined) continue
      const { set, part } = this.layouts[variable] as VariableLayout
      if ('value' in change) {
        if (set === null) putPart(slots, part, change.value)
        else slots.replaceSet(set, requireSet(change.value))
      } else if ('added' in change) slots.changeSet(set as SetLayout, change.added, change.removed)
      else this.#patch(slots, variable, change)
    }
  }

  /** Writes the slots that differ between the current value of a variable and its next one. */
  writeChange(slots: SlotWriter, variable: number, before: TlaValue, after: TlaValue): void {
    const { set, part } = this.layouts[variable] as VariableLayout
    if (set === null) putChangedParts(slots, part, before, after)
    else slots.replaceSet(set, requireSet(after), before as ListedSet)
  }

  #patch(slots: SlotWriter, variable: number, { changes }: Patch): void {
    for (const { part } of changes) {
      if (isWithin(slots.content(part.slot), part)) continue
      putPart(slots, this.partsOf(variable), withChanges(new StoredState(this, slots, null).whole(variable), changes))
      return
    }
    for (const { part, value } of changes) putPart(slots, part, value)
  }

  #buildInitialTrie(): InitialTrie {
    const root: InitialTrie = new Map()
    const leaf: InitialTrie = new Map()
    /** The path of the previous state, by slot. Consecutive states usually share most of it. */
    const path = [root]
    const put = (slot: number, content: SlotContent): void => {
      const node = path[slot] as InitialTrie
      let next = node.get(content)
      if (next === undefined) {
        next = slot === this.#leaves.length - 1 ? leaf : new Map()
        node.set(content, next)
      }
      path[slot + 1] = next
    }
    const inserter = { put }
    let previous: readonly TlaValue[] = []
    for (const state of this.#initial) {
      let variable = 0
      while (variable < state.length && state[variable] === previous[variable]) variable++
      for (; variable < state.length; variable++) putPart(inserter, this.partsOf(variable), state[variable] as TlaValue)
      previous = state
    }
    return root
  }
}

/** A `VariableStore` over the slots of a state. */
export class StoredState implements VariableStore {
  readonly slots: SlotReader
  /** The state object behind `slots`, if there is one. */
  readonly cells: Cells | null
  readonly #storage: Storage
  /** The values of the split functions and sets that were read, by part ID. */
  #values: (TlaValue | undefined)[] | null = null

  constructor(storage: Storage, slots: SlotReader, cells: Cells | null) {
    this.#storage = storage
    this.slots = slots
    this.cells = cells
  }

  whole(variable: number): TlaValue {
    const { set, part } = this.#storage.layouts[variable] as VariableLayout
    if (set === null) return this.part(part) as TlaValue
    return this.#values?.[part.id] ?? this.#remember(part, requireComparable(this.slots.elements(set)))
  }

  at(variable: number, path: readonly TlaValue[]): TlaValue {
    const { set, part: root } = this.#storage.layouts[variable] as VariableLayout
    let part = root
    let depth = 0
    while (part.domain !== null && depth < path.length) {
      const index = indexInDomain(part.domain, path[depth] as TlaValue)
      if (index < 0) break
      part = part.parts[index] as VariablePart
      depth++
    }
    const content = set === null ? this.slots.content(part.slot) : this.whole(variable)
    let value: TlaValue
    if (content instanceof UnsplitValue && content.depth <= depth) {
      value = content.value
      depth = content.depth
    } else value = part.domain === null ? (content as TlaValue) : this.#join(part)
    for (; depth < path.length; depth++) value = applyFunction(value, path[depth] as TlaValue)
    return value
  }

  partsOf(variable: number): VariablePart {
    return this.#storage.partsOf(variable)
  }

  part(part: VariablePart): TlaValue | null {
    const content = this.slots.content(part.slot)
    if (content instanceof UnsplitValue && content.depth <= part.path.length) return content.depth < part.path.length ? null : content.value
    return part.domain === null ? (content as TlaValue) : this.#join(part)
  }

  has(variable: number, element: TlaValue): boolean | null {
    const { set } = this.#storage.layouts[variable] as VariableLayout
    return set === null ? null : this.slots.has(set, element)
  }

  others(variable: number): readonly TlaValue[] | null {
    const { set } = this.#storage.layouts[variable] as VariableLayout
    return set === null || set.range === null ? null : requireComparable(this.slots.others(set)).elements
  }

  /** Assembles a split function from its elements. */
  #join(part: VariablePart): TlaValue {
    const known = this.#values?.[part.id]
    if (known !== undefined) return known
    const { lastFunctions } = this.#storage
    const { parts, domain, id } = part
    const last = lastFunctions[id]
    const values: TlaValue[] = new Array(parts.length)
    let isSame = last !== undefined
    for (let i = 0; i < parts.length; i++) {
      values[i] = this.part(parts[i] as VariablePart) as TlaValue
      isSame &&= last?.values[i] === values[i]
    }
    if (!isSame) lastFunctions[id] = functionOn(domain as ListedSet, values)
    return this.#remember(part, lastFunctions[id] as FunctionValue)
  }

  #remember({ id }: VariablePart, value: TlaValue): TlaValue {
    this.#values ??= new Array(this.#storage.lastFunctions.length)
    this.#values[id] = value
    return value
  }
}

/** Writes a value to a part's slots, in order. */
function putPart(slots: Pick<SlotWriter, 'put'>, part: VariablePart, value: TlaValue): void {
  const { domain, parts, slot } = part
  if (domain === null) slots.put(slot, value)
  else if (value instanceof FunctionValue && value.domain === domain)
    for (let i = 0; i < parts.length; i++) putPart(slots, parts[i] as VariablePart, value.values[i] as TlaValue)
  else {
    const whole = UnsplitValue.of(value, part.path.length)
    for (let i = 0; i < part.slots.length; i++) slots.put(slot + i, whole)
  }
}

function putChangedParts(slots: SlotWriter, part: VariablePart, before: TlaValue, after: TlaValue): void {
  const { domain, parts } = part
  if (!(before instanceof FunctionValue && after instanceof FunctionValue && before.domain === domain && after.domain === domain)) {
    putPart(slots, part, after)
    return
  }
  for (let i = 0; i < parts.length; i++)
    if (before.values[i] !== after.values[i])
      putChangedParts(slots, parts[i] as VariablePart, before.values[i] as TlaValue, after.values[i] as TlaValue)
}

/** Returns the values of a variable in order of first appearance. */
function listDistinctValues(states: readonly (readonly TlaValue[])[], variable: number): TlaValue[] {
  const values = new Set<TlaValue>()
  for (const state of states) values.add(state[variable] as TlaValue)
  return [...values]
}

function requireSet(value: TlaValue): ListedSet {
  if (value instanceof ListedSet) return value
  throw new TlaEvaluationError(`an invariant requires this variable to be a set, but it is ${textOf(value)}`)
}

/** @throws TlaEvaluationError if the elements of a stored set have different types */
function requireComparable(set: ListedSet): ListedSet {
  const { elements } = set
  // Elements are sorted by type first.
  return elements.length < 2 || elements[0]?.constructor === elements[elements.length - 1]?.constructor ? set : setOf(elements)
}

function leavesOf(part: VariablePart): readonly VariablePart[] {
  return part.domain === null ? [part] : part.parts.flatMap(leavesOf)
}

function isSamePath(one: readonly TlaValue[], other: readonly TlaValue[]): boolean {
  return one.length === other.length && one.every((argument, i) => argument === other[i])
}

/** Returns true, given the content of a part's first slot, if no enclosing function is stored whole. */
function isWithin(content: SlotContent, { path }: VariablePart): boolean {
  return !(content instanceof UnsplitValue && content.depth < path.length)
}

function createSlot({ set: layout }: VariableLayout, initial: readonly SlotContent[]): Slot<unknown, unknown> {
  if (layout === null) return Object.assign(cell<unknown>(anyOf(initial.map(encodeContent))), { codec: cellCodec })
  const elements = (initial[0] as ListedSet).elements.map(encodeContent)
  return Object.assign(layout.range === null ? set(elements) : setAmong(elements, layout.range.map(encodeContent)), { codec: setCodec })
}

function chooseLayout(name: string, initial: readonly TlaValue[], expected: Operand | null, numbers: PartNumbers): VariableLayout {
  const [first] = initial
  const part = numberParts(buildLayout(name, initial), numbers)
  // A set slot can have only one initial value.
  if (expected === null || !(first instanceof ListedSet) || initial.some((value) => value !== first))
    return { name, part, isSet: false, set: null }
  const range = sizeOf(expected) <= maxRangeSize ? requireSet(materialize(expected)).elements : null
  return { name, part, isSet: true, set: { slot: part.slot, range, indexes: new Map(range?.map((element, i) => [element, i])) } }
}
