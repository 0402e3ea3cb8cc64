/**
 * Runs a model function on ordinary objects that have an order and identities which the state could have had in JavaScript. The semantics check
 * compares the result of such a shadow run with the real one. Plain fields pass through unchanged. A custom monitor acts as a cell, so that its
 * events and queries are part of the run.
 */

import { isPlainContainer } from '../../core/canonical-key.ts'
import { getOrMake } from '../../core/get-or-make.ts'
import { canonicalKey, type Json, type Reveal } from '../../core/json.ts'
import { hashPair } from '../../core/pair-table.ts'
import { type CellPath, locateParts, originalKeysOf } from '../language/arguments.ts'
import { errorWithCallers } from '../language/call.ts'
import { type AccumulatorKind, fifoKind, isCollection, type SlotAccess, shiftAccess, type TermAccess } from '../language/collections.ts'
import { isHiddenCell } from '../language/decoded-cells.ts'
import { checkedMonitorOf } from '../language/monitors.ts'
import { contentsOf, findObjects, isObject, type ObjectContents, replaceContents } from '../language/object-contents.ts'
import { modelLocation } from '../language/source-location.ts'
import type { StateObject, StateShape } from '../language/state.ts'
import { isEncoded } from '../values/cell-codec.ts'
import { isReference } from '../values/classes.ts'
import { noTerm, setMember } from '../values/terms.ts'
import type { AccessPath } from './access-path.ts'
import type { AliasClass, Place } from './aliases.ts'
import type { CallFootprint } from './footprint.ts'
import { createDirectAccess } from './plain-access.ts'
import type { RecordedEffect } from './recorded-effect.ts'
import type { SemanticsFindings } from './semantics-findings.ts'
import { ShadowArguments } from './shadow-arguments.ts'
import { baseline, ShadowObserver } from './shadow-observer.ts'
import type { DirectAccess } from './state-access.ts'
import type { TrackedValues, Tracker } from './tracking.ts'

/** An object that the function received, with its original contents. */
export interface Part extends ObjectContents {
  readonly object: object
  readonly place: Place
  /** The canonical key of its original value, or `null` if it has no aliases. */
  readonly key: string | null
}

/** The objects that were created for one slot. */
interface OpenSlot {
  readonly slot: number
  /** The current value of a cell. */
  value: unknown
  /** The object that the function received for it. */
  received: unknown
  /** For a collection, the object of each interned element. */
  elements: Map<unknown, unknown> | null
  readonly parts: Part[]
}

/** An element that an effect added to a collection, with its term at that time. */
interface SentElement {
  readonly slot: number
  readonly object: object
  readonly term: number
}

export class ShadowAccess implements DirectAccess {
  readonly isWatching: boolean = true
  readonly isTouched: boolean = true
  hasObjects = true
  /** The results of repeated monitor events. Any object that the run itself has stored too is a constant. */
  storedObjects: unknown[] = []
  readonly terms: TermAccess
  readonly observer: ShadowObserver
  arguments: ShadowArguments
  /** The slots that the last run used. */
  open: Map<number, OpenSlot> = new Map()
  sent: SentElement[] = []
  /** Whether the last run was an effect that ran to its end. */
  isFinished = false
  readonly #values: TrackedValues
  readonly #tracker: Tracker
  readonly #findings: SemanticsFindings
  /** Applies operations and collects writes. */
  readonly #inner: DirectAccess
  readonly #after: SlotAccess
  readonly #afterOffset: number | null
  readonly #keys: WeakMap<object, string> = new WeakMap()
  #state: Int32Array = new Int32Array(0)
  #collections: readonly number[] | null = null
  #isWriting = false
  /** The baseline objects of cells, which functions that only read share until the state or the facts change. */
  #reusable: Map<number, OpenSlot> = new Map()
  #version = -1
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
    this.#tracker = tracker
    this.#findings = findings
    this.observer = new ShadowObserver(findings.hasPlainFields)
    this.arguments = new ShadowArguments(findings, this.observer)
    this.#inner = createDirectAccess(values, tracker, afterOffset)
    const terms = this.#inner.terms as TermAccess
    this.terms = {
      ...terms,
      get: (slot) => {
        this.observer.footprint?.read('whole', tracker.readSet.rootPathOf(slot))
        return terms.get(slot)
      },
    }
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
    this.observer.footprint?.rollBack()
    this.open = new Map()
    this.sent = []
    this.isFinished = false
    this.#isWriting = false
    this.#isEncodedStep = false
    this.storedObjects = []
    this.arguments = new ShadowArguments(this.#findings, this.observer)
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

  readonly prepareArgument = (element: unknown): unknown => this.arguments.prepare(element, this.#isWriting)

  wrapArguments(given: readonly unknown[]): readonly unknown[] {
    const { constants } = this.#findings.aliases
    const restoreKeys = (value: unknown): unknown => this.arguments.restoreKeys(value)
    for (const one of given) this.arguments.hasSortedConstants ||= originalKeysOf(one) !== undefined && constants.has(one as object)
    const last = given.at(-1)
    if (!isObject(last) || constants.has(last)) return given.map(restoreKeys)
    this.#collections ??= [...this.#state.keys()].filter((at) => this.#collectionKind(at) !== null)
    const slot = this.#collections.find((at) => this.#elementsOf(at).includes(last))
    if (slot !== undefined) {
      this.#argument = [last, this.#copyElement(slot, last)]
      return [...given.slice(0, -1).map(restoreKeys), this.#argument[1]]
    }
    this.arguments.noteComputed(last)
    return given.map(restoreKeys)
  }

  get(at: number): unknown {
    const slot = this.#twinOf(at)
    let open = this.open.get(slot)
    if (open === undefined) {
      this.observer.footprint?.read('peek', this.#tracker.readSet.rootPathOf(at))
      const path = this.observer.pathIfWatched(this.#tracker.readSet.rootPathOf(slot))
      const isReusable =
        path === null &&
        !this.#isWriting &&
        this.observer.interpretation === baseline &&
        this.#afterOffset === null &&
        this.observer.allowsProxies
      open = isReusable ? this.#reusable.get(slot) : undefined
      if (open === undefined) {
        const data = this.#values.valueOf(slot, this.#state[slot] as number)
        if (!isObject(data) || isHiddenCell(this.#values.slotAt(slot))) return data
        this.#isEncodedStep ||= isEncoded(data) && this.#afterOffset !== null
        open = createOpenSlot(slot)
        open.value = this.#copy(isEncoded(data) ? this.#values.cellCodec.decode(data).value : data, this.placeOf(slot), open, path)
        open.received = open.value
        if (isReusable) this.#reusable.set(slot, open)
      }
      this.open.set(slot, open)
    }
    if (this.observer.interpretation.trace) this.observer.note('read', this.placeOf(slot))
    return open.value
  }

  set(slot: number, value: unknown): void {
    if (!this.#isWriting) this.#inner.set(slot, value)
    this.#openSlot(slot).value = value
  }

  operate(slot: number, operation: string, argument: unknown, original: unknown = argument): void {
    const kind = this.#collectionKind(slot)
    const term = this.termOf(argument)
    const data = this.terms.table.value(term)
    const event = checkedMonitorOf(this.#values.slotAt(slot))?.operations[operation]
    if (event !== undefined) {
      const before = this.get(slot) as Json
      this.storedObjects.push(event(this.terms.table.value(this.termOf(before)), data))
      this.set(slot, event(before, this.observer.interpretation.argumentKeys === 'sorted' ? data : (original as Json)))
      this.observer.note('read', this.placeOf(slot))
      return
    }
    if (kind !== null && operation === kind.sends) {
      if (isObject(original)) this.sent.push({ slot, object: original, term })
      this.observer.note('read', this.placeOf(slot))
    } else if (kind !== null && operation !== 'deliver')
      this.#removed.push({ slot, element: kind === fifoKind ? (this.#inner.query(slot, 'front', null) as Json[])[0] : data })
    this.#inner.operate(slot, operation, data)
  }

  query(slot: number, query: string, argument: unknown): Json {
    const question = checkedMonitorOf(this.#values.slotAt(slot))?.queries[query]
    if (question !== undefined) return question(this.get(slot) as Json, null)
    const asked = isObject(argument) ? this.reveal(argument) : argument
    const answer = this.#inner.query(slot, query, asked)
    this.observer.footprint?.query(slot, query, asked)
    if (!isObject(answer)) return answer
    const kind = this.#collectionKind(slot)
    // A monitor's answer may be cached, and would then look like a constant.
    if (kind === null) return JSON.parse(JSON.stringify(answer)) as Json
    const elements = [...(answer as Json[])].map((element) => this.#copyElement(slot, element) as Json)
    this.observer.note('read', this.placeOf(slot))
    if (kind === fifoKind || elements.length < 2) return elements
    const list = hashPair(this.#twinOf(slot), -1)
    this.observer.noteEnumerated(list, elements.length)
    return this.observer.note('enumerate', this.placeOf(slot)) ? this.observer.permute(elements, list) : elements
  }

  finish(): RecordedEffect {
    const { footprint } = this.observer
    if (footprint === null) return this.#collectWrites()
    for (const [slot, { value, received, elements }] of this.open)
      if (elements === null && (value !== received || value === undefined)) footprint.write(this.#tracker.readSet.rootPathOf(slot), value)
    // The footprint observes this traversal.
    findObjects(footprint.listStored())
    const effect = this.observer.runUnobserved(() => this.#collectWrites())
    footprint.finish(effect.operations)
    return effect
  }

  #collectWrites(): RecordedEffect {
    const monitors: (readonly [slot: number, value: number])[] = []
    for (const [slot, { value }] of this.open) {
      if (checkedMonitorOf(this.#values.slotAt(slot))) monitors.push([slot, this.#values.intern(slot, value, this.reveal)])
      if (this.#values.slotAt(slot).slot.kind !== 'cell') continue
      const before = (this.#inner.terms as TermAccess).get(slot)
      const after = this.termOf(value, before)
      if (after !== before) this.terms.set(slot, after)
    }
    this.isFinished = true
    const effect = this.#inner.finish()
    return monitors.length === 0 ? effect : { ...effect, writes: [...effect.writes, ...monitors] }
  }

  holds(): boolean {
    return true
  }

  /** Copies every object, so that none is frozen or retained. */
  readonly reveal: Reveal = (value) => this.terms.table.value(this.termOf(value))

  readonly locate = (value: object): CellPath | undefined => {
    this.#paths ??= this.observer.runUnobserved(() => new Map([...this.open].flatMap(([slot, open]) => [...locateParts(slot, open.value)])))
    return this.#paths.get(value)
  }

  termOf(value: unknown, similar: number = noTerm): number {
    const { enumerated } = this.observer
    this.observer.enumerated = null
    const term = this.terms.table.ofSimilar(value, similar)
    this.observer.enumerated = enumerated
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

  /** Returns the parts of the open slots that may have aliases. */
  listAliased(): Part[] {
    const aliased: Part[] = []
    for (const { parts } of this.open.values()) for (const part of parts) if (part.key !== null) aliased.push(part)
    return aliased
  }

  /** Creates the objects of all slots that the run did not use. */
  openAll(): void {
    for (const slot of this.#state.keys()) {
      const flat = this.#values.slotAt(slot)
      if (flat.slot.kind === 'cell' || checkedMonitorOf(flat)) this.get(slot)
      else if (this.#collectionKind(slot) !== null) for (const element of this.#elementsOf(slot)) this.#copyOriginal(slot, element)
    }
  }

  /** Calls `visit` with each value and element that the open slots hold after an effect. */
  forEachResult(visit: (value: unknown, place: Place) => void): void {
    for (const [slot, { value, elements }] of this.open) {
      if (!isHiddenCell(this.#values.slotAt(slot))) visit(value, this.placeOf(slot))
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

  #openSlot(slot: number): OpenSlot {
    return getOrMake(this.open, slot, () => createOpenSlot(slot))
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
    const open = this.#openSlot(slot % (this.#afterOffset ?? this.#state.length))
    open.elements ??= new Map()
    return getOrMake(open.elements, element, () => this.#copy(element, this.placeOf(slot), open))
  }

  /** @param path set if the footprint must watch the copy */
  #copy(source: unknown, place: Place, open: OpenSlot, path: AccessPath | null = null): unknown {
    if (!isReference(source)) return source
    if (this.#findings.isOpaque(source)) {
      const where = `slot ${place.path[0]}`
      if (!this.#findings.hasWarned(where)) this.#findings.warn(where, 'codec', modelLocation(errorWithCallers('bad-model', '')))
      return source
    }
    // An interned element can be, or contain, the very object that the model added.
    if (open.elements !== null && (this.#findings.aliases.constants.has(source) || this.arguments.computed?.has(source)))
      return this.arguments.restoreKeys(source)
    const key = this.#keyIfAliased(source, place.aliasClass)
    const { merge } = this.observer.interpretation
    if (key === null || merge === undefined) return this.#create(source, place, key, open, path)
    this.#merged ??= new Map()
    const byKey = getOrMake(this.#merged, place.aliasClass, () => new Map())
    const group = getOrMake(byKey, key, () => ({ object: undefined, places: [] }))
    const occurrence = group.places.filter((other: Place) => other === place).length
    group.places.push(place)
    if (!place.isTarget && !this.#isEncodedStep && occurrence !== merge.occurrence) return this.#create(source, place, key, open, path)
    const constant = place.aliasClass.constants.get(key)
    if (constant === undefined) {
      group.object ??= this.#create(source, place, key, open, path)
      return group.object
    }
    if (merge.changed.has(place)) return this.#create(source, place, key, open, path)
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

  #create(source: object, place: Place, key: string | null, open: OpenSlot, path: AccessPath | null): object {
    const sorted = contentsOf(source)
    const fixed =
      sorted.names && this.observer.interpretation.order !== 'sorted' ? this.#findings.orders.orderOf(sorted.names) : sorted.names
    let names = fixed ?? sorted.names
    const originals = fixed?.map((name) => (source as Record<string, unknown>)[name]) ?? sorted.members
    let members = originals.map((member, i) =>
      isReference(member)
        ? this.#copy(member, place.child(names?.[i]), open, path && this.observer.pathIfWatched(path.member(names?.[i] ?? String(i))))
        : member,
    )
    // Members are copied before they are permuted, so that a list has the same ID in every run.
    const list = hashPair(open.slot, open.parts.length)
    if (names !== null && fixed === null) [names, members] = [this.observer.permute(names, list), this.observer.permute(members, list)]
    // JSON is frozen. Any other value has just been decoded, and needs no copy.
    let object = Object.isExtensible(source) ? source : names === null ? [...members] : {}
    if (object === source) replaceContents(object, { names, members })
    else if (names !== null)
      for (let i = 0; i < names.length; i++) setMember(object as Record<string, unknown>, names[i] as string, members[i])
    if (this.observer.interpretation.trace && isPlainContainer(object)) object = this.observer.watch(object, place, sorted.names ?? [])
    else if (names !== null && fixed === null && this.observer.interpretation === baseline)
      object = this.observer.watchKeys(object, list, names.length)
    if (path !== null) object = (this.observer.footprint as CallFootprint).watch(object, path)
    open.parts.push({ object, place, key, names, members })
    return object
  }
}

function createOpenSlot(slot: number): OpenSlot {
  return { slot, value: undefined, received: undefined, elements: null, parts: [] }
}
