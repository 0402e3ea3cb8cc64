/**
 * Maps TLA+ variables to the slots of a model's state.
 *
 * A function with the same domain in all initial states gets one slot per element, so that a step reads and writes only the elements that
 * it names. A set variable with a known range becomes a set slot. Numbers and booleans are stored as they are, and other values as their
 * TLA+ text.
 *
 * If a split function later changes its domain, each of its slots holds the array `[text, '', ...]` instead, with one empty string per
 * argument in the function's path. The array's length thus identifies the level that is stored whole.
 */
import type { Json, Slot } from '../../checker/index.ts'
import type { JoinedSlots } from '../../checker/language/model.ts'
import { anyOf, cell, type KnownSet, type SetDraft, set, setAmong } from '../../checker/language/slots.ts'
import { badModel } from '../../core/errors.ts'
import { materialize, sizeOf } from '../values/operators.ts'
import { releaseStoredValues, storedText, storedValue } from '../values/stored.ts'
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
import { applyFunction, maxRangeSize, type Patch, type SetPatch, type TlaMachine, unchangedMarker, type VariableStore } from './machine.ts'
import { buildLayout, type VariablePart, withChanges } from './parts.ts'

/** A TLA+ value as a slot holds it. The file's header describes the encoding. */
export type Stored = number | boolean | string | readonly string[]
/** The state object that the checker passes to model functions, keyed by the names in `Storage.slots`. */
export type Cells = Record<string, unknown>
type SetView = SetDraft<Stored>

interface VariableLayout {
  readonly name: string
  readonly part: VariablePart
  /** True if the variable is a set slot, which supports reading single elements. */
  readonly isSet: boolean
  /** True if the set's expected range is small enough to enumerate. */
  readonly hasSmallRange: boolean
}

interface Leaf {
  readonly place: VariableLayout
  readonly part: VariablePart
}

/** One read of a state. Queries are interned, so equal queries are the same function. */
type StateQuery = (s: Cells) => unknown

/** The read set of an evaluation: its queries in order, and their results. */
export interface StoreReads {
  readonly questions: StateQuery[]
  readonly answers: unknown[]
}

/** The slot layout of a specification's variables, with the operations that read and write them. */
export class Storage {
  readonly slots: Record<string, Slot<unknown, unknown>>
  readonly #layouts: readonly VariableLayout[]
  /** The variable part that each slot holds, by slot index. */
  readonly #leaves: readonly Leaf[]
  /** True if every combination of the slots' initial values is an initial state. */
  readonly initialStatesAreProduct: boolean
  /** A trie of the initial states, with one level per slot. */
  readonly #initialTrie: InitialTrie
  readonly #queries = new Map<string, StateQuery>()
  /** Interned membership queries, by variable and element. */
  readonly #members: readonly Map<TlaValue, StateQuery>[]
  readonly #sets = new Map<string, ListedSet>()

  /** @param ranges the expected range of elements of each set variable */
  constructor(names: readonly string[], initial: readonly (readonly TlaValue[])[], ranges: ReadonlyMap<number, Operand>) {
    this.#layouts = names.map((name, variable) =>
      chooseLayout(
        name,
        initial.map((state) => state[variable] as TlaValue),
        ranges.get(variable) ?? null,
      ),
    )
    this.#members = names.map(() => new Map<TlaValue, StateQuery>())
    const states = initial.map((state) => state.flatMap((value, variable) => this.#split(this.#layouts[variable] as VariableLayout, value)))
    const slots = this.#layouts.flatMap(({ part }) => part.slots)
    const alternatives = slots.map((_, i) => [...new Set(states.map((state) => state[i] as Stored))])
    this.slots = Object.fromEntries(slots.map((slot, i) => [slot, cell<unknown>(anyOf(alternatives[i] as Stored[]))]))
    for (const [variable, { isSet: isKept, hasSmallRange: isAsked, name }] of this.#layouts.entries())
      if (isKept) {
        const elements = this.#elements(initial[0]?.[variable] as TlaValue)
        this.slots[name] = isAsked ? setAmong(elements, this.#elements(materialize(ranges.get(variable) as Operand))) : set(elements)
      }
    this.#leaves = this.#layouts.flatMap((place) => leavesOf(place.part).map((part) => ({ place, part })))
    this.initialStatesAreProduct = alternatives.reduce((count, { length }) => count * length, 1) === states.length
    this.#initialTrie = buildInitialTrie(states, slots)
  }

  isInitial(s: Cells): boolean {
    let node = this.#initialTrie
    while (node.slot !== '') {
      const held = s[node.slot]
      const next = node.values.get(isSetView(held) ? keyOfSet([...held]) : (held as Stored))
      if (next === undefined) return false
      node = next
    }
    return true
  }

  of(s: Cells): StoredState {
    return new StoredState(this, s)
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
    if (!Array.isArray(held)) return encodeValue(after(decodeValue(held)))
    const [whole, ...signs] = held as readonly string[]
    return [storedText(after(decodeValue(whole as string))), ...signs]
  }

  /** Applies a permutation of model values to a state in which sets are arrays. The layout need not be symmetric. */
  permuteState(state: Cells, after: (value: TlaValue) => TlaValue): Record<string, Json> {
    const variables = this.of(state)
    const image: Record<string, Json> = Object.create(null) as Record<string, Json>
    for (const [variable, { name, part, isSet }] of this.#layouts.entries()) {
      const value = after(variables.whole(variable))
      if (isSet) image[name] = this.#elements(value)
      else this.#put(image, part, value)
    }
    return image
  }

  /** Returns the outermost split functions that are stored whole in any of `states`, with their value in each state. */
  joined(states: readonly Cells[]): readonly JoinedSlots[] {
    const within = (part: VariablePart): readonly JoinedSlots[] => {
      const { name, slots, parts } = part
      if (!states.some((s) => isWhole(s[slots[0] as string] as Stored, part))) return parts.flatMap(within)
      return [{ name, slots, values: states.map((s) => encodeValue(this.of(s).part(part) as TlaValue)) }]
    }
    return this.#layouts.flatMap(({ part }) => within(part))
  }

  partsOf(variable: number): VariablePart {
    return this.layoutOf(variable).part
  }

  layoutOf(variable: number): VariableLayout {
    return this.#layouts[variable] as VariableLayout
  }

  /** Returns the query for a slot's value. */
  read(slot: string): StateQuery {
    return this.#queries.get(slot) ?? this.#internQuery(slot, (at) => at[slot])
  }

  /** Returns the query for membership in a set variable. */
  has(variable: number, element: TlaValue): StateQuery {
    const members = this.#members[variable] as Map<TlaValue, StateQuery>
    const cached = members.get(element)
    if (cached !== undefined) return cached
    const { name } = this.layoutOf(variable)
    const stored = encodeValue(element)
    const made: StateQuery = (at) => (at[name] as SetView).has(stored)
    members.set(element, made)
    return made
  }

  /** Returns the query for all elements of a set variable. Its result is a key for `setOf`. */
  elementsOf({ name }: VariableLayout): StateQuery {
    const what = `${name} *`
    return this.#queries.get(what) ?? this.#internQuery(what, (at) => keyOfSet([...(at[name] as SetView)]))
  }

  /** Like `elementsOf`, for the elements outside the expected range. */
  othersOf({ name }: VariableLayout): StateQuery {
    const what = `${name} others`
    return this.#queries.get(what) ?? this.#internQuery(what, (at) => keyOfSet((at[name] as KnownSet<Stored>).others))
  }

  #internQuery(what: string, question: StateQuery): StateQuery {
    this.#queries.set(what, question)
    return question
  }

  /** Empties the caches that grow with the number of states. */
  releaseValues(): void {
    this.#sets.clear()
    for (const members of this.#members) members.clear()
    releaseStoredValues()
  }

  /** Decodes a set from its key. */
  setOf(key: string): ListedSet {
    const cached = this.#sets.get(key)
    if (cached !== undefined) return cached
    const made = setOf((JSON.parse(`[${key}]`) as Stored[]).map(decodeValue))
    this.#sets.set(key, made)
    return made
  }

  /** Writes the assignments of primed variables to a draft state. */
  write(s: Cells, next: TlaMachine['next']): void {
    for (let variable = 0; variable < next.length; variable++) {
      const change = next[variable]
      const place = this.#layouts[variable] as VariableLayout
      if (change === unchangedMarker || change === undefined) continue
      if (place.isSet) this.#writeSet(s, place.name, change)
      else if ('added' in change) continue
      else if ('value' in change) this.#put(s, place.part, change.value)
      else this.#patch(s, variable, change)
    }
  }

  #writeSet(s: Cells, name: string, change: { readonly value: TlaValue } | SetPatch | Patch): void {
    const slot = s[name] as SetView
    if ('added' in change) {
      for (const element of change.removed.map(encodeValue)) slot.delete(element)
      for (const element of change.added.map(encodeValue)) slot.add(element)
      return
    }
    const after = new Set('value' in change ? this.#elements(change.value) : [])
    const before = new Set(slot)
    for (const element of before) if (!after.has(element)) slot.delete(element)
    for (const element of after) if (!before.has(element)) slot.add(element)
  }

  #elements(value: TlaValue): readonly Stored[] {
    if (value instanceof ListedSet) return value.elements.map(encodeValue)
    throw new TlaEvaluationError(`an invariant requires this variable to be a set, but it is ${textOf(value)}`)
  }

  #patch(s: Cells, variable: number, { changes }: Patch): void {
    if ([...changes.keys()].every((part) => isWithin(s[part.slots[0] as string] as Stored, part)))
      for (const [part, value] of changes) this.#put(s, part, value)
    else this.#put(s, this.partsOf(variable), withChanges(this.of(s).whole(variable), changes))
  }

  /** Writes a value to a part's slots. The file comment describes the encoding used when its domain has changed. */
  #put(s: Cells, { domain, parts, path, slots }: VariablePart, value: TlaValue): void {
    if (domain === null) s[slots[0] as string] = encodeValue(value)
    else if (value instanceof FunctionValue && value.domain === domain)
      for (let i = 0; i < parts.length; i++) this.#put(s, parts[i] as VariablePart, value.values[i] as TlaValue)
    else {
      const whole = [storedText(value), ...path.map(() => '')]
      for (const slot of slots) s[slot] = whole
    }
  }

  #split({ part, isSet }: VariableLayout, value: TlaValue): readonly Stored[] {
    if (isSet) return [keyOfSet(this.#elements(value))]
    const held: Cells = Object.create(null) as Cells
    this.#put(held, part, value)
    return part.slots.map((slot) => held[slot] as Stored)
  }
}

function encodeValue(value: TlaValue): number | boolean | string {
  return typeof value === 'number' || typeof value === 'boolean' ? value : storedText(value)
}

function decodeValue(stored: Stored): TlaValue {
  return typeof stored === 'string' ? storedValue(stored) : (stored as number | boolean)
}

/** A `VariableStore` over a model state. It caches each read and records it in `reads`. */
export class StoredState implements VariableStore {
  readonly reads: StoreReads = { questions: [], answers: [] }
  /** Cached query results and part values. */
  readonly #cache: Map<StateQuery | VariablePart, unknown> = new Map()
  readonly #storage: Storage
  readonly cells: Cells

  constructor(storage: Storage, cells: Cells) {
    this.#storage = storage
    this.cells = cells
  }

  whole(variable: number): TlaValue {
    const place = this.#storage.layoutOf(variable)
    if (place.isSet) return this.#storage.setOf(this.#query(this.#storage.elementsOf(place)) as string)
    return this.part(place.part) as TlaValue
  }

  at(variable: number, path: readonly TlaValue[]): TlaValue {
    return this.#at(this.partsOf(variable), path) as TlaValue
  }

  partsOf(variable: number): VariablePart {
    return this.#storage.partsOf(variable)
  }

  part(part: VariablePart): TlaValue | null {
    const cached = this.#cache.get(part)
    if (cached !== undefined) return cached as TlaValue | null
    const value = this.#read(part)
    this.#cache.set(part, value)
    return value
  }

  #read(part: VariablePart): TlaValue | null {
    const { domain, parts, slots } = part
    const stored = this.#query(this.#storage.read(slots[0] as string)) as Stored
    if (!isWithin(stored, part)) return null
    if (isWhole(stored, part)) return decodeValue(stored[0] as string)
    if (domain === null) return decodeValue(stored)
    return functionOn(
      domain,
      parts.map((one) => this.part(one) as TlaValue),
    )
  }

  has(variable: number, element: TlaValue): boolean | null {
    return this.#storage.layoutOf(variable).isSet ? (this.#query(this.#storage.has(variable, element)) as boolean) : null
  }

  others(variable: number): readonly TlaValue[] | null {
    const place = this.#storage.layoutOf(variable)
    return place.hasSmallRange ? this.#storage.setOf(this.#query(this.#storage.othersOf(place)) as string).elements : null
  }

  #at(part: VariablePart, path: readonly TlaValue[]): TlaValue | null {
    const { domain, parts, path: here } = part
    const place = domain === null || here.length === path.length ? -1 : indexInDomain(domain, path[here.length] as TlaValue)
    const inner = place < 0 ? null : this.#at(parts[place] as VariablePart, path)
    if (inner !== null) return inner
    let value = this.part(part)
    if (value === null) return null
    for (let at = here.length; at < path.length; at++) value = applyFunction(value, path[at] as TlaValue)
    return value
  }

  #query(question: StateQuery): unknown {
    const cached = this.#cache.get(question)
    if (cached !== undefined) return cached
    const answer = question(this.cells)
    this.#cache.set(question, answer)
    this.reads.questions.push(question)
    this.reads.answers.push(answer)
    return answer
  }
}

/** Returns true if replaying a read set on `s` gives the same results. Array results never match. */
export function matchesReads(s: Cells, reads: StoreReads): boolean {
  return reads.answers.every((answer, i) => !Array.isArray(answer) && (reads.questions[i] as StateQuery)(s) === answer)
}

function leavesOf(part: VariablePart): readonly VariablePart[] {
  return part.domain === null ? [part] : part.parts.flatMap(leavesOf)
}

function isSamePath(one: readonly TlaValue[], other: readonly TlaValue[]): boolean {
  return one.length === other.length && one.every((argument, i) => argument === other[i])
}

interface InitialTrie {
  /** The slot to compare next, or the empty string at a leaf. */
  readonly slot: string
  readonly values: Map<Stored, InitialTrie>
}

const end: InitialTrie = { slot: '', values: new Map() }

function buildInitialTrie(states: readonly (readonly Stored[])[], slots: readonly string[]): InitialTrie {
  const root: InitialTrie = { slot: slots[0] ?? '', values: new Map() }
  for (const state of states) {
    let node = root
    for (const [at, value] of state.entries()) {
      const slot = slots[at + 1]
      const next = node.values.get(value) ?? (slot === undefined ? end : { slot, values: new Map<Stored, InitialTrie>() })
      node.values.set(value, next)
      node = next
    }
  }
  return root
}

/** Returns a canonical key for a set. */
function keyOfSet(elements: readonly Stored[]): string {
  return elements
    .map((element) => JSON.stringify(element))
    .sort()
    .join()
}

function isSetView(held: unknown): held is SetView {
  return typeof held === 'object' && held !== null && !Array.isArray(held)
}

/** Returns true, given a part's first slot, if no enclosing function is stored whole. */
function isWithin(stored: Stored, { path }: VariablePart): boolean {
  return !(Array.isArray(stored) && stored.length <= path.length)
}

/**
 * Whether a function that normally has slots for each element is instead encoded as a single value in this state.
 * @param stored the contents of the part's first slot, which then holds that value at index 0
 */
function isWhole(stored: Stored, { path }: VariablePart): stored is readonly string[] {
  return Array.isArray(stored) && stored.length === path.length + 1
}

function chooseLayout(name: string, initial: readonly TlaValue[], range: Operand | null): VariableLayout {
  const [first] = initial
  // A set slot can have only one initial value.
  const isSet = range !== null && first instanceof ListedSet && initial.every((value) => value === first)
  const isAsked = isSet && sizeOf(range) <= maxRangeSize
  return {
    name,
    part: isSet ? { name, path: [], domain: null, parts: [], slots: [name] } : buildLayout(name, initial),
    isSet,
    hasSmallRange: isAsked,
  }
}
