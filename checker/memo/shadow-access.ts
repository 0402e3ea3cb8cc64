/**
 * Runs a model function on ordinary objects that have an order and identities which the state could have had in JavaScript. The semantics check
 * compares the result of such a shadow run with the real one. Plain fields pass through unchanged.
 */

import { isPlainContainer } from '../../core/canonical-key.ts'
import { getOrMake } from '../../core/get-or-make.ts'
import { canonicalKey, type Json, type Reveal } from '../../core/json.ts'
import { type CellPath, locateParts } from '../language/arguments.ts'
import { errorWithCallers } from '../language/call.ts'
import { type AccumulatorKind, fifoKind, isCollection, type SlotAccess, shiftAccess, type TermAccess } from '../language/collections.ts'
import { isPlainField } from '../language/decoded-cells.ts'
import { contentsOf, findObjects, isObject, type ObjectContents, replaceContents } from '../language/object-contents.ts'
import { modelLocation } from '../language/source-location.ts'
import type { StateObject, StateShape } from '../language/state.ts'
import { isEncoded } from '../values/cell-codec.ts'
import { noTerm, setMember } from '../values/terms.ts'
import type { AliasClass, Place } from './aliases.ts'
import { createDirectAccess } from './plain-access.ts'
import type { SemanticsFindings } from './semantics-findings.ts'
import type { DirectAccess } from './state-access.ts'
import type { RecordedEffect, TrackedValues, Tracker } from './tracking.ts'

/** A way to turn the values of a state into objects. */
export interface Interpretation {
  /**
   * The order of sets, bags and records whose order varies. `alternating` reverses every other one, and a number rotates them. Unless it is
   * `sorted`, all other records have the order in which the model creates them.
   */
  readonly order: 'sorted' | 'reversed' | 'alternating' | number
  /** If present, equal objects that may be aliases are one object. Otherwise every position has its own. */
  readonly merge?: {
    /** Which of the equal objects in a place is the alias, unless all of them may be. */
    readonly occurrence: number
    /** The places that the function changes. They get no constants. */
    readonly changed: ReadonlySet<Place>
  }
  /** If present, objects are proxies, and every use of one is appended. */
  readonly trace?: Use[]
  /** With `trace`, the only source location at which `order` applies. */
  readonly site?: string
}

/** A use of an object by the model's code. */
export interface Use {
  readonly kind: 'read' | 'enumerate' | 'write'
  readonly place: Place
  readonly location: string
}

/** An object that the function received, with its original contents. */
export interface Part extends ObjectContents {
  readonly object: object
  readonly place: Place
  /** The canonical key of its original value, or `null` if it has no aliases. */
  readonly key: string | null
}

/** The objects that were created for one slot. */
interface OpenSlot {
  /** The current value of a cell. */
  value: unknown
  /** For a collection, the object of each interned element. */
  elements: Map<unknown, unknown> | null
  readonly parts: Part[]
  /** The parts that have a key. */
  readonly aliased: Part[]
  /** The sizes of the records and collections whose order varies. */
  readonly sizes: number[]
}

/** An element that an effect added to a collection, with its term at that time. */
interface SentElement {
  readonly slot: number
  readonly object: object
  readonly term: number
}

/** The interpretation that every checked run gets first. */
export const baseline: Interpretation = { order: 'reversed' }

export class ShadowAccess implements DirectAccess {
  readonly isWatching: boolean = true
  readonly isTouched: boolean = true
  readonly hasObjects: boolean = true
  readonly storedObjects: readonly object[] = []
  readonly terms: TermAccess
  /** Takes effect at the next `begin`. */
  interpretation: Interpretation = baseline
  /** The slots that the last run used. */
  open: Map<number, OpenSlot> = new Map()
  sent: SentElement[] = []
  /** Whether the last run was an effect that ran to its end. */
  isFinished = false
  /** The objects in an argument that `over` computed. They are reused across calls, but may be new in each call of `over`. */
  computed: ReadonlySet<object> | null = null
  readonly #values: TrackedValues
  readonly #findings: SemanticsFindings
  /** Applies operations and collects writes. */
  readonly #inner: DirectAccess
  readonly #after: SlotAccess
  readonly #afterOffset: number | null
  readonly #keys: WeakMap<object, string> = new WeakMap()
  #state: Int32Array = new Int32Array(0)
  #isWriting = false
  /** The baseline objects of cells, which functions that only read share until the state or the facts change. */
  #reusable: Map<number, OpenSlot> = new Map()
  #version = -1
  #permuted = 0
  #removed: { readonly slot: number; readonly element: unknown }[] = []
  /** The interned element that is the function's argument, and its object, which stands for it in every collection. */
  #argument: readonly [unknown, unknown] | null = null
  #merged: Map<AliasClass, Map<string, { object: object | undefined; readonly places: Place[] }>> | null = null
  #lent: (readonly [constant: object, original: ObjectContents])[] = []
  #paths: Map<object, CellPath> | null = null
  /** Whether the run is a step property that has read an encoded cell, whose parts keep no identity across the step. */
  #isEncodedStep = false

  /** @param afterOffset for a step property, the number of the first slot that belongs to the state after the step */
  constructor(values: TrackedValues, tracker: Tracker, findings: SemanticsFindings, afterOffset: number | null) {
    this.#values = values
    this.#findings = findings
    this.#inner = createDirectAccess(values, tracker, afterOffset)
    this.terms = this.#inner.terms as TermAccess
    this.#afterOffset = afterOffset
    this.#after = shiftAccess(this, afterOffset ?? 0)
  }

  begin(state: Int32Array): void {
    if (this.#state.length !== state.length) this.#state = new Int32Array(state.length)
    let slot = 0
    while (slot < state.length && state[slot] === this.#state[slot]) slot++
    if (slot < state.length || this.#version !== this.#findings.version) {
      this.#state.set(state)
      this.#version = this.#findings.version
      this.#reusable = new Map()
    }
    this.#inner.begin(state)
    this.rollBack()
  }

  rollBack(): void {
    this.restoreConstants()
    this.#inner.rollBack()
    this.open = new Map()
    this.sent = []
    this.isFinished = false
    this.computed = null
    this.#isWriting = false
    this.#isEncodedStep = false
    this.#permuted = 0
    this.#removed = []
    this.#argument = null
    this.#merged = null
    this.#paths = null
  }

  /** Undoes the changes to the model's constants that the run received as parts of the state. */
  restoreConstants(): void {
    if (this.#lent.length > 0) for (const [constant, original] of this.#lent.splice(0).reverse()) replaceContents(constant, original)
  }

  write(): void {
    this.#isWriting = true
    this.#inner.write()
  }

  stateOf(shape: StateShape): StateObject {
    return shape.build(this)
  }

  statesOfStep(shape: StateShape): readonly [StateObject, StateObject] {
    return shape.buildStep(this, this.#after, (slot) => this.#twinOf(slot + (this.#afterOffset as number)) === slot)
  }

  wrapArguments(args: readonly unknown[]): readonly unknown[] {
    const last = args.at(-1)
    if (!isObject(last) || this.#findings.aliases.constants.has(last)) return args
    const slot = this.#state.findIndex((_, at) => this.#collectionKind(at) !== null && this.#elementsOf(at).includes(last))
    if (slot < 0) {
      this.computed = findObjects([last])
      return args
    }
    this.#argument = [last, this.#copyElement(slot, last)]
    return args.with(-1, this.#argument[1])
  }

  get(at: number): unknown {
    const slot = this.#twinOf(at)
    let open = this.open.get(slot)
    if (open === undefined) {
      const isReusable = !this.#isWriting && this.interpretation === baseline && this.#afterOffset === null
      open = isReusable ? this.#reusable.get(slot) : undefined
      if (open === undefined) {
        const data = this.#values.valueOf(slot, this.#state[slot] as number)
        if (!isObject(data) || isPlainField(this.#values.slotAt(slot))) return data
        this.#isEncodedStep ||= isEncoded(data) && this.#afterOffset !== null
        open = createOpenSlot()
        open.value = this.#copy(isEncoded(data) ? this.#values.cellCodec.decode(data).value : data, this.placeOf(slot), open)
        if (isReusable) this.#reusable.set(slot, open)
      }
      this.open.set(slot, open)
    }
    if (this.interpretation.trace) this.#note('read', this.placeOf(slot))
    return open.value
  }

  set(slot: number, value: unknown): void {
    if (!this.#isWriting) this.#inner.set(slot, value)
    getOrMake(this.open, slot, createOpenSlot).value = value
  }

  operate(slot: number, operation: string, argument: unknown, original: unknown = argument): void {
    const kind = this.#collectionKind(slot)
    const term = this.termOf(argument)
    const data = this.terms.table.value(term)
    if (kind !== null && operation === kind.sends) {
      if (isObject(original)) this.sent.push({ slot, object: original, term })
      this.#note('read', this.placeOf(slot))
    } else if (kind !== null && operation !== 'deliver')
      this.#removed.push({ slot, element: kind === fifoKind ? (this.#inner.query(slot, 'front', null) as Json[])[0] : data })
    this.#inner.operate(slot, operation, data)
  }

  query(slot: number, query: string, argument: unknown): Json {
    const answer = this.#inner.query(slot, query, isObject(argument) ? this.reveal(argument) : argument)
    if (!isObject(answer)) return answer
    const kind = this.#collectionKind(slot)
    // A monitor's answer may be cached, and would then look like a constant.
    if (kind === null) return JSON.parse(JSON.stringify(answer)) as Json
    const elements = [...(answer as Json[])].map((element) => this.#copyElement(slot, element) as Json)
    this.#note('read', this.placeOf(slot))
    if (kind === fifoKind || elements.length < 2) return elements
    const open = getOrMake(this.open, slot, createOpenSlot)
    return this.#note('enumerate', this.placeOf(slot)) ? this.#permute(elements, open, [...this.open.keys()].indexOf(slot)) : elements
  }

  finish(): RecordedEffect {
    for (const [slot, { value }] of this.open) {
      if (this.#values.slotAt(slot).slot.kind !== 'cell') continue
      const before = this.terms.get(slot)
      const after = this.termOf(value, before)
      if (after !== before) this.terms.set(slot, after)
    }
    this.isFinished = true
    return this.#inner.finish()
  }

  holds(): boolean {
    return true
  }

  /** Copies every object, so that none is frozen or retained. */
  readonly reveal: Reveal = (value) => this.terms.table.value(this.termOf(value))

  readonly locate = (value: object): CellPath | undefined => {
    this.#paths ??= new Map([...this.open].flatMap(([slot, open]) => [...locateParts(slot, open.value)]))
    return this.#paths.get(value)
  }

  termOf(value: unknown, similar: number = noTerm): number {
    const term = this.terms.table.ofSimilar(value, similar)
    return term === noTerm ? this.terms.table.of(this.#values.cellCodec.encode(value, 'value')) : term
  }

  /** Returns the canonical key of an object's current value. */
  keyOf(object: object): string {
    return canonicalKey(this.reveal(object))
  }

  /** Returns the place of a cell's value, or of the elements of a collection. */
  placeOf(slot: number): Place {
    return this.#findings.aliases.root.child(this.#values.slotAt(slot).family)
  }

  /** Creates the objects of all slots that the run did not use. */
  openAll(): void {
    for (const slot of this.#state.keys()) {
      if (this.#values.slotAt(slot).slot.kind === 'cell') this.get(slot)
      else if (this.#collectionKind(slot) !== null) for (const element of this.#elementsOf(slot)) this.#copyOriginal(slot, element)
    }
  }

  /** Calls `visit` with each value and element that the open slots hold after an effect. */
  forEachResult(visit: (value: unknown, place: Place) => void): void {
    for (const [slot, { value, elements }] of this.open) {
      visit(value, this.placeOf(slot))
      if (elements === null) continue
      const removed = this.#removed.filter((one) => one.slot === slot).map(({ element }) => canonicalKey(element))
      for (const [element, object] of elements) if (!removed.includes(canonicalKey(element))) visit(object, this.placeOf(slot))
    }
    for (const { slot, object } of this.sent) visit(object, this.placeOf(slot))
  }

  /** Returns the slot before a step if the given one is the same slot after it, unchanged. Otherwise returns the given slot. */
  #twinOf(slot: number): number {
    const before = slot - (this.#afterOffset ?? 0)
    return before >= 0 && this.#state[before] === this.#state[slot] ? before : slot
  }

  #collectionKind(at: number): AccumulatorKind | null {
    const { slot } = this.#values.slotAt(at)
    return slot.kind === 'accumulator' && isCollection(slot.type) ? slot.type : null
  }

  #elementsOf(slot: number): readonly unknown[] {
    return this.#values.valueOf(slot, this.#state[slot] as number) as Json[]
  }

  #copyElement(slot: number, element: unknown): unknown {
    if (!isObject(element)) return element
    if (this.sent.length > 0 && !this.#elementsOf(slot).includes(element)) {
      const term = this.termOf(element)
      return this.sent.find((one) => one.slot === slot && one.term === term)?.object ?? element
    }
    return element === this.#argument?.[0] ? this.#argument[1] : this.#copyOriginal(slot, element)
  }

  #copyOriginal(slot: number, element: unknown): unknown {
    // An element that stays in its collection is the same object before and after a step.
    const open = getOrMake(this.open, slot % (this.#afterOffset ?? this.#state.length), createOpenSlot)
    open.elements ??= new Map()
    return getOrMake(open.elements, element, () => this.#copy(element, this.placeOf(slot), open))
  }

  #copy(source: unknown, place: Place, open: OpenSlot): unknown {
    if (!isObject(source)) return source
    // An interned element can be, or contain, the very object that the model added.
    if (open.elements !== null && (this.#findings.aliases.constants.has(source) || this.computed?.has(source))) return source
    const key = this.#keyIfAliased(source, place.aliasClass)
    const { merge } = this.interpretation
    if (key === null || merge === undefined) return this.#create(source, place, key, open)
    this.#merged ??= new Map()
    const byKey = getOrMake(this.#merged, place.aliasClass, () => new Map())
    const group = getOrMake(byKey, key, () => ({ object: undefined, places: [] }))
    const occurrence = group.places.filter((other: Place) => other === place).length
    group.places.push(place)
    if (!place.isTarget && !this.#isEncodedStep && occurrence !== merge.occurrence) return this.#create(source, place, key, open)
    const constant = place.aliasClass.constants.get(key)
    if (constant === undefined) {
      group.object ??= this.#create(source, place, key, open)
      return group.object
    }
    if (merge.changed.has(place)) return this.#create(source, place, key, open)
    for (const object of findObjects([constant])) this.#lent.push([object, contentsOf(object)])
    return constant
  }

  #keyIfAliased(source: object, aliasClass: AliasClass): string | null {
    const mayHaveMoved = this.#isEncodedStep || (this.#afterOffset !== null && aliasClass.places.length > 1)
    if (!aliasClass.hasAliases && !mayHaveMoved) return null
    const key = this.#keys.get(source) ?? this.keyOf(source)
    this.#keys.set(source, key)
    return mayHaveMoved || aliasClass.isShared(key) || aliasClass.stored.has(key) || aliasClass.constants.has(key) ? key : null
  }

  #create(source: object, place: Place, key: string | null, open: OpenSlot): object {
    if (this.#findings.isOpaque(source)) return source
    const sorted = contentsOf(source)
    const names = sorted.names && this.#arrange(sorted.names, open)
    const originals = names?.map((name) => (source as Record<string, unknown>)[name]) ?? sorted.members
    const members = originals.map((member, i) => (isObject(member) ? this.#copy(member, place.child(names?.[i]), open) : member))
    // JSON is frozen. Any other value has just been decoded, and needs no copy.
    let object = Object.isExtensible(source) ? source : names === null ? [...members] : {}
    if (object === source) replaceContents(object, { names, members })
    else if (names !== null)
      for (let i = 0; i < names.length; i++) setMember(object as Record<string, unknown>, names[i] as string, members[i])
    if (this.interpretation.trace && isPlainContainer(object)) object = this.#watch(object, place, sorted.names ?? [])
    const part = { object, place, key, names, members }
    open.parts.push(part)
    if (key !== null) open.aliased.push(part)
    return object
  }

  #arrange(sorted: readonly string[], open: OpenSlot): readonly string[] {
    if (this.interpretation.order === 'sorted') return sorted
    return this.#findings.orders.orderOf(sorted) ?? this.#permute([...sorted], open, this.#permuted++)
  }

  #permute<T>(items: T[], { sizes }: OpenSlot, index: number): T[] {
    const { order } = this.interpretation
    sizes.push(items.length)
    if (typeof order === 'number') return items.map((_, i) => items[(i + order) % items.length] as T)
    return order === 'reversed' || (order === 'alternating' && index % 2 === 0) ? items.reverse() : items
  }

  #watch(object: object, place: Place, sorted: readonly (string | symbol)[]): object {
    return new Proxy(object, {
      get: (target, name) => {
        const member: unknown = Reflect.get(target, name)
        if (isObject(member)) this.#note('read', place.child(String(name)))
        return member
      },
      ownKeys: (target) => {
        const names = Reflect.ownKeys(target)
        if (Array.isArray(target) || this.#note('enumerate', place)) return names
        return [...new Set([...sorted.filter((name) => names.includes(name)), ...names])]
      },
      set: (target, name, value) => {
        this.#note('write', place)
        return Reflect.set(target, name, value)
      },
      deleteProperty: (target, name) => {
        this.#note('write', place)
        return Reflect.deleteProperty(target, name)
      },
    })
  }

  /** Traces a use, and returns whether the interpretation's order applies to it. */
  #note(kind: Use['kind'], place: Place): boolean {
    const { trace, site } = this.interpretation
    if (trace === undefined) return true
    const location = modelLocation(errorWithCallers('bad-model', ''))
    if (location !== '') trace.push({ kind, place, location })
    return site === undefined || site === location
  }
}

function createOpenSlot(): OpenSlot {
  return { value: undefined, elements: null, parts: [], aliased: [], sizes: [] }
}
