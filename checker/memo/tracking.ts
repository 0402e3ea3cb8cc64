/**
 * The state object as models see it, recording what they read. Values are read through proxies, so that only the parts
 * that were looked at count; in `then`, cells are drafts whose changes are recorded as patches.
 */
import { isPlainContainer } from '../../core/canonical-key.ts'
import { getOrMake } from '../../core/get-or-make.ts'
import { type Json, plain, type Reveal, revealed } from '../../core/json.ts'
import { nearest, suggest } from '../../core/names.ts'
import { Occurrences } from '../../core/occurrences.ts'
import type { CellPath } from '../language/arguments.ts'
import { fail } from '../language/call.ts'
import type { SlotAccess } from '../language/slots.ts'
import { askedByTools } from '../language/strict-members.ts'
import { View } from '../language/view.ts'
import { nobody, Place } from './access-path.ts'
import { type DraftChange, type DraftChanges, Drafts } from './drafts.ts'
import type { Probes, Query } from './projections.ts'
import { Reader, type ReaderReads } from './readers.ts'
import { SharingDetector } from './sharing.ts'
import { StepIdentity, type StepPlaces } from './step-identity.ts'
import type { TermTable } from './terms.ts'

/** Operation ids (see `SlotValues.operation`) in the order in which they were called, with their slots. */
export interface Recorded {
  readonly writes: readonly (readonly [slot: number, value: number])[]
  readonly operations: readonly (readonly [slot: number, operation: number])[]
  /** Slots that its operations change wherever it reads the same, as far as that is evident. */
  readonly altered: readonly number[]
}

export const nothing: Recorded = { writes: [], operations: [], altered: [] }

/** Slots that count whole for a function. */
export interface Coarse {
  has(slot: number): boolean
  add(slot: number): void
}

/** What the tracker needs to know of values. */
export interface TrackedValues {
  readonly terms: TermTable
  nameOf(slot: number): string
  valueOf(slot: number, id: number): Json
  intern(slot: number, value: unknown, reveal: Reveal): number
  /** The id of an accumulator operation with its argument. */
  operation(slot: number, name: string, argument: Json): number
  /** The value id after an operation. */
  apply(slot: number, operation: number, value: number): number
  /** The value id after changes to parts of a cell. */
  changed(slot: number, value: number, changes: readonly DraftChange[]): number
  /** Whether an operation may change the answer of a query. */
  affects(operation: number, query: Query): boolean
  argument(value: Json): number
  answer(slot: number, query: string, argument: number, value: number): Json
}

/** A member that a function asked for and that is not there: it is optional, or misspelt. */
export interface Missing {
  /** What does not have it, and what it has instead. */
  readonly text: string
  /** Whether a field beside it has nearly that name. */
  readonly isNear: boolean
}

/** The operation by which changes to parts of a cell are recorded; its argument is a list of changes. */
export const patchOperation = 'patch'

/** Reading more parts than this of one slot costs more than it saves: the whole slot is then what counts. */
const partsMax = 48

export class Tracker implements SlotAccess {
  /** The fields that elements were looked for by, and one of the slots where they were. */
  readonly patterns: Map<string, number> = new Map()
  /** By name, what was missing first. */
  readonly missing: Map<string, Missing>
  readonly sharing: SharingDetector = new SharingDetector()
  readonly #values: TrackedValues
  readonly #probes: Probes
  #state: Int32Array = new Int32Array(0)
  #writing = false
  #watching = false
  /** What was assigned to slots. */
  #assigned: Set<unknown> = new Set()
  #reads: number[] = []
  readonly #seen: Occurrences = new Occurrences()
  readonly #partsPerSlot: Occurrences = new Occurrences()
  /** Slots that count whole for the function that runs; grows while it runs. */
  #coarse: Coarse = new Set()
  /** What `then` holds per slot: a draft, or what it has assigned. */
  #drafts: Map<number, unknown> = new Map()
  /** Per slot, the draft that it began with. */
  #opened: Map<number, object> = new Map()
  readonly #parts: Drafts
  /** The operations for changes to parts of slots, by the keys of these. */
  readonly #patches: Map<string, number> = new Map()
  #operations: (readonly [number, number])[] = []
  readonly #looks: { run: number } & Omit<ReaderReads, 'run'>
  /** By slot. Each run has its own. */
  #readers: Map<number, Reader> = new Map()
  /** By slot. */
  readonly #places: Place[] = []

  /** In a watching run, the readers of arguments and elements, by the object behind them. */
  #watchers: Map<object, Reader> = new Map()
  readonly #stepPlaces: StepPlaces | null
  #stepIdentity: StepIdentity | null = null
  /** Whether the function has tried to change an argument or an element in this run. Only a watching run notices it. */
  hasChangedConstant = false

  /** @param afterOffset for a step property, the number of the first slot that belongs to the state after the step */
  constructor(values: TrackedValues, probes: Probes, missing: Map<string, Missing> = new Map(), afterOffset: number | null = null) {
    this.#stepPlaces =
      afterOffset === null
        ? null
        : {
            offset: afterOffset,
            twinOf: (place) => this.#twinOf(place, afterOffset),
            areEqual: (one, other) => this.#areEqual(one, other),
          }
    this.missing = missing
    this.#values = values
    this.#probes = probes
    this.#looks = {
      run: 0,
      look: (kind, place) => this.#look(kind, place),
      miss: (place, name, value) => this.#miss(place, name, value),
      isStep: afterOffset !== null,
      open: (place, value) => this.#open(place, value),
      assumeUnshared: (createError) => this.sharing.assumeUnshared(createError),
      rejectWrite: (reader) => this.#rejectWrite(reader),
    }
    this.#parts = new Drafts(
      {
        peek: (place) => this.#look('peek', place),
        wasPeeked: ({ peek }) => peek >= 0 && this.#seen.has(peek),
        keys: (place) => this.#look('keys', place),
        whole: (place) => this.#look('whole', place),
        assumeUnshared: (createError) => this.sharing.assumeUnshared(createError),
        missing: (place, name, value) => this.#miss(place, name, value),
      },
      values.terms,
    )
  }

  /**
   * Starts recording. `coarse` is the function's own set of slots to count whole. While `watching`, what is missing is noticed in
   * arguments and elements, too, which are otherwise given as they are.
   */
  begin(state: Int32Array, coarse: Coarse, watching: boolean = false): void {
    this.#state = state
    this.hasChangedConstant = false
    this.#watching = watching
    this.#coarse = coarse
    this.#reads = []
    this.#seen.clear()
    this.#partsPerSlot.clear()
    this.rollBack()
  }

  /** Discards the writes and the objects of the current run, so that the function can be called again. Its reads stay recorded. */
  rollBack(): void {
    this.#looks.run++
    this.#writing = false
    this.#stepIdentity = null
    this.#operations = []
    // Most functions only read. Not `clear`: V8 then links the old table to the new one, and what all runs have put there outlives them.
    if (this.#assigned.size > 0) this.#assigned = new Set()
    if (this.#drafts.size > 0) this.#drafts = new Map()
    if (this.#opened.size > 0) this.#opened = new Map()
    if (this.#readers.size > 0) this.#readers = new Map()
    if (this.#watchers.size > 0) this.#watchers = new Map()
    this.#parts.clear()
  }

  get isWatching(): boolean {
    return this.#watching
  }

  /** From here on the function may change the state. */
  write(): void {
    this.#writing = true
  }

  /** Probes in the order of first reading. */
  get reads(): readonly number[] {
    return this.#reads
  }

  /** What `then` did. Changes to parts of a cell that was not read whole are an operation on it. */
  finish(): Recorded {
    const writes: (readonly [number, number])[] = []
    const operations = [...this.#operations]
    const altered: number[] = []
    for (const [slot, draft] of this.#drafts) {
      const name = this.#values.nameOf(slot)
      const before = this.#state[slot] as number
      if (!this.#opened.has(slot) || this.#opened.get(slot) !== draft) {
        const id = this.#values.intern(slot, draft, this.reveal)
        if (id !== before || !this.#seen.has(slot)) writes.push([slot, id])
        continue
      }
      const changes = this.#parts.changes(draft as object, name)
      if (changes.all.length === 0) continue
      if (this.#seen.has(slot)) writes.push([slot, this.#values.changed(slot, before, changes.all)])
      else operations.push([slot, this.#patch(slot, changes)])
      if (changes.isEvident) altered.push(slot)
    }
    // Many are kept, and copies have no room to spare.
    return { writes: writes.length === 0 ? nothing.writes : [...writes], operations: [...operations], altered: [...altered] }
  }

  /** Whether `then` has assigned or called anything, also where that left the state as it was. */
  get isTouched(): boolean {
    return this.#assigned.size > 0 || this.#operations.length > 0 || this.#parts.isTouched
  }

  /** The objects that the effect has assigned to cells or to parts of them. Valid until the next run. */
  get storedObjects(): readonly object[] {
    return this.#parts.stored
  }

  /** Whether a value is a part of the state, or has been put into it. */
  holds(value: object): boolean {
    return this.#assigned.has(value) || this.#parts.holds(value)
  }

  /** The data behind a tracked value; reading it whole. */
  readonly reveal: Reveal = (value) => {
    const view = View.of(value)
    if (view instanceof Reader && view.reads === this.#looks) {
      view.requireCurrent()
      this.#look('whole', view.place)
      return view.value
    }
    return this.#parts.reveal(value) ?? (view && revealed(view.snapshot(), 'value', this.reveal))
  }

  /** The position of an object that a guard, property or `over` has read from a cell. */
  readonly locate = (value: object): CellPath | undefined => {
    const view = View.of(value)
    return view instanceof Reader && view.place.slot !== nobody ? view.place : undefined
  }

  /** In a step property, whether a slot has the same value before and after. */
  readonly isUnchanged = (slot: number): boolean => {
    const { twinOf, areEqual } = this.#stepPlaces as StepPlaces
    return areEqual(this.#placeOf(slot), twinOf(this.#placeOf(slot)))
  }

  /** Whether two effects lead to the same state from the current one. */
  isSameOutcome(one: Recorded, other: Recorded): boolean {
    if (sameRecord(one, other)) return true
    const after = ({ writes, operations }: Recorded, slot: number): number =>
      operations.reduce(
        (value, [at, operation]) => (at === slot ? this.#values.apply(slot, operation, value) : value),
        writes.find(([at]) => at === slot)?.[1] ?? (this.#state[slot] as number),
      )
    return [one.writes, one.operations, other.writes, other.operations].flat().every(([slot]) => {
      this.#readWhole(slot)
      return after(one, slot) === after(other, slot)
    })
  }

  /** The arguments of a function, as it gets them. */
  given(args: readonly unknown[]): readonly unknown[] {
    return this.#watching ? args.map((argument) => (View.of(argument) ? argument : this.#watched(argument as Json, 'argument'))) : args
  }

  get(slot: number): unknown {
    if (this.#drafts.size > 0 && this.#drafts.has(slot)) return this.#drafts.get(slot)
    if (this.#coarse.has(slot)) this.#readWhole(slot)
    else this.#look('peek', this.#placeOf(slot))
    const known = this.#writing || this.#readers.size === 0 ? undefined : this.#readers.get(slot)
    if (known !== undefined) return known.proxy
    const value = this.#values.valueOf(slot, this.#state[slot] as number)
    if (typeof value !== 'object' || value === null) return value
    return this.#writing ? this.#draft(slot, value) : this.#reader(slot, value)
  }

  set(slot: number, value: unknown): void {
    this.#mustWrite(slot, 'assigns')
    this.#assigned.add(value)
    if (typeof value === 'object' && value !== null) this.#parts.stored.push(value)
    const constant = this.#constantOf(value)
    this.#drafts.set(slot, constant === undefined ? value : this.#parts.adopt(constant))
  }

  operate(slot: number, operation: string, argument: unknown): void {
    this.#mustWrite(slot, `calls ${operation} on`)
    const given = plain(argument, `${this.#values.nameOf(slot)}.${operation}(...)`, this.reveal)
    this.#operations.push([slot, this.#values.operation(slot, operation, given)])
  }

  query(slot: number, query: string, argument: unknown): Json {
    const asked = plain(argument, `${this.#values.nameOf(slot)}.${query}(...)`, this.reveal)
    if (query === 'where') for (const name of Object.keys(asked as object)) this.patterns.set(name, slot)
    const given = this.#values.argument(asked)
    const before = this.#state[slot] as number
    const part: Query = { kind: 'query', name: query, argument: given }
    if (!this.#coarse.has(slot) && !this.#operations.some(([at, operation]) => at === slot && this.#values.affects(operation, part))) {
      this.#read(slot, this.#probes.of(slot, part))
      return this.#watched(this.#values.answer(slot, query, given, before), this.#values.nameOf(slot))
    }
    this.#readWhole(slot)
    let value = before
    for (const [at, operation] of this.#operations) if (at === slot) value = this.#values.apply(slot, operation, value)
    return this.#watched(this.#values.answer(slot, query, given, value), this.#values.nameOf(slot))
  }

  /** The data behind a frozen value. A cell that is assigned one gets a copy, which the effect may change. */
  #constantOf(value: unknown): object | undefined {
    if (typeof value !== 'object' || value === null) return undefined
    const view = View.of(value)
    if (view === undefined) return Object.isFrozen(value) && isPlainContainer(value) ? value : undefined
    return view instanceof Reader && view.place.slot === nobody ? view.value : undefined
  }

  #open(place: Place, value: object): Reader {
    if (place.slot === nobody) return getOrMake(this.#watchers, value, () => new Reader(this.#looks, place, value))
    if (this.#stepPlaces === null) return new Reader(this.#looks, place, value)
    this.#stepIdentity ??= new StepIdentity(this.#stepPlaces)
    return this.#stepIdentity.open(place, () => new Reader(this.#looks, place, value))
  }

  #twinOf(place: Place, offset: number): Place {
    place.twin ??= place.path.reduce((outer, name) => outer.member(name), this.#placeOf((place.slot + offset) % (2 * offset)))
    return place.twin
  }

  #areEqual(one: Place, other: Place): boolean {
    this.#read(other.slot, this.#equalityProbe(other, one))
    const probe = this.#equalityProbe(one, other)
    this.#read(one.slot, probe)
    return this.#probes.value(probe, this.#state) === 1
  }

  #equalityProbe(one: Place, other: Place): number {
    one.equalities ??= new Map()
    return getOrMake(one.equalities, other, () =>
      this.#probes.of(one.slot, { kind: 'equals', path: one.path, otherSlot: other.slot, otherPath: other.path }),
    )
  }

  #watched(value: Json, name: string): Json {
    return this.#watching && typeof value === 'object' && value !== null
      ? (this.#open(new Place(nobody, [name]), value).proxy as Json)
      : value
  }

  #miss({ slot, path }: Place, name: string, value: object): void {
    if (this.missing.has(name) || askedByTools.includes(name)) return
    const place = [...(slot === nobody ? [] : [this.#values.nameOf(slot)]), ...path].join('.') || 'a value'
    const known = Object.keys(value)
    const text = Array.isArray(value)
      ? `${place} has no element ${name}, its length is ${value.length}`
      : `${place} has no "${name}"${suggest(name, known)}`
    this.missing.set(name, { text, isNear: isField(name) && nearest(name, known) !== null })
  }

  #draft(slot: number, value: object): object {
    const draft = this.#parts.open(this.#placeOf(slot), value)
    this.#opened.set(slot, draft)
    this.#drafts.set(slot, draft)
    return draft
  }

  #reader(slot: number, value: object): unknown {
    const reader = this.#open(this.#placeOf(slot), value)
    this.#readers.set(slot, reader)
    return reader.proxy
  }

  /** The operation that makes these changes. Most were made before, and are not looked at again. */
  #patch(slot: number, { all, key }: DraftChanges): number {
    const named = `${slot} ${key}`
    const known = this.#patches.get(named)
    if (known !== undefined) return known
    const operation = this.#values.operation(slot, patchOperation, all)
    this.#patches.set(named, operation)
    return operation
  }

  #mustWrite(slot: number, what: string): void {
    if (this.#writing) return
    fail('bad-operation', `${what} ${this.#values.nameOf(slot)}; only \`then\` may change the state`)
  }

  #readWhole(slot: number): void {
    if (this.#seen.has(slot)) return
    this.#seen.add(slot)
    this.#reads.push(slot)
  }

  #placeOf(slot: number): Place {
    this.#places[slot] ??= new Place(slot)
    return this.#places[slot]
  }

  #look(kind: 'peek' | 'keys' | 'whole', place: Place): void {
    const { slot } = place
    if (slot === nobody || this.#seen.has(slot)) return
    if (place[kind] < 0) place[kind] = this.#probes.of(slot, { kind, path: place.path })
    this.#read(slot, place[kind])
  }

  #read(slot: number, probe: number): void {
    if (this.#seen.has(slot) || this.#seen.has(probe)) return
    this.#seen.add(probe)
    this.#reads.push(probe)
    if (this.#partsPerSlot.add(slot) > partsMax) this.#coarse.add(slot)
  }

  #rejectWrite({ place: { slot }, value }: Reader): never {
    this.hasChangedConstant ||= slot === nobody && Object.isFrozen(value)
    if (slot === nobody)
      fail('bad-operation', 'changes an argument or an element of a collection in place; change a copy, as in { ...x, field: value }')
    return fail('bad-operation', `changes ${this.#values.nameOf(slot)} in place; only \`then\` may change the state`)
  }
}

/** Shorter names and numbers are keys of maps rather, and near to any other. */
export function isField(name: string): boolean {
  return name.length > 2 && Number.isNaN(Number(name))
}

/** Whether two runs of one function did the same. */
export function sameRecord(a: Recorded, b: Recorded): boolean {
  return a === b || (samePairs(a.writes, b.writes) && samePairs(a.operations, b.operations))
}

function samePairs(some: Recorded['writes'], others: Recorded['writes']): boolean {
  return some.length === others.length && some.every(([slot, id], i) => others[i]?.[0] === slot && others[i][1] === id)
}
