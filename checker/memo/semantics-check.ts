/**
 * The semantics check: finds the model functions whose results would differ on plain data, because slots store values without order or identity.
 * Every run that used an object or a collection is repeated as a shadow run, and the results are compared. Shadow runs of effects also supply
 * the facts about order and aliases. See docs/internals/transition-cache.md.
 */
import { getOrMake } from '../../core/get-or-make.ts'
import { throwIfHalted } from '../../core/halt.ts'
import { isCollection } from '../language/collections.ts'
import { isHiddenCell } from '../language/decoded-cells.ts'
import { checkedMonitorOf } from '../language/monitors.ts'
import { contentsOf, findObjects, hasContents, isObject } from '../language/object-contents.ts'
import type { Program } from '../language/program.ts'
import { modelLocation } from '../language/source-location.ts'
import type { FlatSlot } from '../language/state.ts'
import { View } from '../language/view.ts'
import type { Place } from './aliases.ts'
import { CallFootprint } from './footprint.ts'
import { type Order, OrderSchedule } from './permutations.ts'
import { type Cause, SemanticsFindings } from './semantics-findings.ts'
import { type Part, ShadowAccess } from './shadow-access.ts'
import { baseline, type Interpretation, type Use } from './shadow-observer.ts'
import type { DirectAccess, StateAccess } from './state-access.ts'
import type { TrackedValues, Tracker } from './tracking.ts'

/** A model function under the check. */
export interface CheckedFunction<T> {
  /** Names the function. All instances of an action have the same name. */
  readonly where: string
  runWith(access: DirectAccess, state: Int32Array): T
  /** Whether two results have the same consequences for the search. */
  isEquivalent(one: T, other: T, state: Int32Array): boolean
}

/** A completed run of a function. */
interface Run<T> {
  readonly subject: CheckedFunction<T>
  readonly state: Int32Array
  readonly result: T
  readonly access: StateAccess
}

/** Bounds the equal objects that are tried as an alias. */
const alternativesMax = 4

const findingsByProgram: WeakMap<Program, SemanticsFindings> = new WeakMap()

/** Whether a program has slots whose meaning could differ from JavaScript's by mistake. */
export function needsSemanticsCheck({ model, tlc, shape }: Program): boolean {
  return model.spec.valueSemantics !== true && tlc === null && !shape.slots.every(isHiddenCell)
}

/** Returns the check for a new machine, or `null` if the program needs none. */
export function createSemanticsCheck(program: Program, values: TrackedValues, tracker: Tracker): SemanticsCheck | null {
  if (!needsSemanticsCheck(program)) return null
  const known = findingsByProgram.get(program)
  const check = new SemanticsCheck(known ?? new SemanticsFindings(program), values, tracker, null)
  findingsByProgram.set(program, check.findings)
  if (known !== undefined) return check
  check.learnInitial(program)
  check.findings.aliasesInCaches = check.findings.aliases.version
  return check
}

export class SemanticsCheck {
  readonly findings: SemanticsFindings
  /** A snapshot of `findings.extraReads`, because the read set of a function must depend only on the state. */
  readonly extraReads: ReadonlyMap<string, ReadonlySet<string>>
  readonly #tracker: Tracker
  readonly #values: TrackedValues
  readonly #shadow: ShadowAccess
  readonly #schedules: Map<string, OrderSchedule> = new Map()
  readonly #isStep: boolean
  readonly #aliasedTerms: Set<number> = new Set()
  /** The number of `aliasedValues` that are in `#aliasedTerms`. */
  #interned = 0
  /** The result of the last shadow run that did not throw. */
  #result: unknown
  /** The error of the last shadow run, or `null`. */
  #error: unknown = null

  /** @param afterOffset for a step property, the number of the first slot that belongs to the state after the step */
  constructor(findings: SemanticsFindings, values: TrackedValues, tracker: Tracker, afterOffset: number | null) {
    this.findings = findings
    this.extraReads = structuredClone(findings.extraReads)
    tracker.isShadowed = true
    // Shadow runs then have no proxies with which to observe the parts that they read.
    tracker.readsWholeCells = findings.hasPlainFields
    this.#tracker = tracker
    this.#values = values
    this.#shadow = new ShadowAccess(values, tracker, findings, afterOffset)
    this.#isStep = afterOffset !== null
  }

  /** Whether a value has been seen shared, or as a constant. */
  isAliased(term: number): boolean {
    const { aliasedValues } = this.findings
    for (; this.#interned < aliasedValues.length; this.#interned++)
      this.#aliasedTerms.add(this.#values.terms.of(JSON.parse(aliasedValues[this.#interned] as string)))
    return this.#aliasedTerms.has(term)
  }

  /** Learns from the initial values. Their constants are the objects that a second call of `state` returns again. */
  learnInitial(program: Program): void {
    for (const object of findObjects(program.actions.flatMap(({ each }) => each))) this.findings.aliases.constants.add(object)
    try {
      const { slots } = program.shape
      if (!slots.flatMap(listInitial).some(isObject)) return
      const layout = [...findObjects([program.model.spec.state(program.constants, (bug) => program.bugs.includes(bug))])]
      const constants = findObjects([...layout, ...(layout as FlatSlot['slot'][]).flatMap(listElements)])
      const earlier = new Map<object, Place>()
      for (const [at, slot] of slots.entries()) {
        // The members of a family and the alternatives of a cell are separate, even if they are declared with one object.
        for (const value of listInitial(slot)) {
          const own = new Map<object, Place>()
          this.#walk(value, this.#shadow.placeOf(at), (object, place) => {
            const other = own.get(object) ?? (earlier.get(object)?.path[0] === slot.family ? undefined : earlier.get(object))
            if (other !== undefined) this.#learnShared(object, other, place)
            if (constants.has(object)) this.#learnConstant(object, place, false)
            // The keys of initial elements are already sorted.
            if (slot.slot.kind === 'cell' || checkedMonitorOf(slot)) this.#learnOrder(object)
            own.set(object, place)
            earlier.set(object, place)
          })
        }
      }
    } catch {
      // The search reports invalid initial values.
      throwIfHalted()
    }
  }

  /** Checks the run that has just ended on `access`. */
  check<T>(subject: CheckedFunction<T>, state: Int32Array, result: T, access: StateAccess): void {
    if (this.findings.hasWarned(subject.where)) return
    const run = { subject, state, result, access }
    const shadow = this.#shadow
    const { orderVersion } = this.findings
    const lengths = new Map<number, number>()
    const isSame = this.#agrees(run, baseline, lengths)
    const { hasSortedArguments, hasSortedConstants } = shadow.arguments
    const aliased = shadow.listAliased()
    const changed = shadow.isFinished ? this.#learnEffect(access.storedObjects) : []
    if (shadow.isFinished && this.#checkChanges(run, changed)) return
    if (!isSame) this.#explainDifference(run)
    else if (!this.#checkOrders(run, lengths)) this.#checkAliases(run, aliased, changed)
    if (isSame && hasSortedArguments) this.#checkArguments(run)
    if (hasSortedConstants) this.findings.addGap('constantKeys', subject.where)
    if (this.findings.orderVersion > orderVersion) this.findings.statesBeforeFacts = this.findings.countStates()
  }

  /** @param enumerated receives the lists that the shadow run enumerates */
  #agrees<T>(
    { subject, state, result, access }: Run<T>,
    interpretation: Interpretation,
    enumerated: Map<number, number> | null = null,
  ): boolean {
    const shadow = this.#shadow
    const footprint = access === this.#tracker && interpretation.trace === undefined ? new CallFootprint(this.#tracker) : null
    shadow.observer.interpretation = interpretation
    shadow.observer.enumerated = enumerated
    shadow.observer.footprint = footprint
    this.#error = null
    try {
      this.#result = subject.runWith(shadow, state)
      for (const slot of footprint?.uncovered ?? []) this.findings.addExtraRead(subject.where, this.#values.slotAt(slot).name)
      return subject.isEquivalent(result, this.#result as T, state)
    } catch (error) {
      throwIfHalted()
      this.#error = error
      return false
    } finally {
      if (footprint !== null) footprint.isRecording = false
      shadow.observer.footprint = null
      shadow.observer.enumerated = null
      shadow.restoreConstants()
    }
  }

  #trace<T>(run: Run<T>, interpretation: Interpretation): Use[] {
    const trace: Use[] = []
    this.#agrees(run, { ...interpretation, trace })
    return trace
  }

  #warn<T>({ subject }: Run<T>, cause: Cause, location: string = ''): true {
    this.findings.warn(subject.where, cause, location)
    return true
  }

  /** Finds out whether the baseline differs because of its order, or because of its identities. */
  #explainDifference<T>(run: Run<T>): void {
    if (this.#agrees(run, { order: 'sorted' })) this.#warnOfOrder(run, baseline)
    else if (this.#error instanceof TypeError && /not extensible|read only property|Cannot delete property/.test(this.#error.message)) {
      // A cell gets a copy of a frozen object that is assigned to it, but not in a shadow run.
      if (this.#shadow.arguments.computed === null) this.#warn(run, 'change', modelLocation(this.#error))
    }
    // The engine pairs the unchanged objects before and after a step, and a shadow run does not.
    else if (!this.#isStep) {
      const isEvent = this.#shadow.storedObjects.length > 0 && this.#agrees(run, { order: 'sorted', argumentKeys: 'sorted' })
      this.#warn(run, isEvent ? 'event' : 'identity', this.#trace(run, { order: 'sorted' }).at(-1)?.location)
    }
  }

  /** Tries further orders of the lists that the baseline has enumerated. Returns whether it warned. */
  #checkOrders<T>(run: Run<T>, lengths: ReadonlyMap<number, number>): boolean {
    const order = this.#selectOrders(run, lengths).find((order) => !this.#agrees(run, { order }))
    return order !== undefined && this.#warnOfOrder(run, { order })
  }

  #selectOrders<T>({ subject: { where } }: Run<T>, lengths: ReadonlyMap<number, number>): Order[] {
    if (lengths.size === 0) return []
    const schedule = getOrMake(this.#schedules, where, () => new OrderSchedule())
    const orders = schedule.select(lengths)
    if (schedule.hasSampled) this.findings.addGap('orders', where)
    return orders
  }

  /** Repeats a run with the original key order of its arguments. They are frozen, so it gets copies. */
  #checkArguments<T>(run: Run<T>): void {
    const shadow = this.#shadow
    const lengths = new Map<number, number>()
    const isSame = this.#agrees(run, { ...baseline, argumentKeys: 'original' }, lengths)
    if (shadow.isFinished) shadow.forEachResult((value, place) => this.#walk(value, place, (object) => this.#learnOrder(object)))
    for (const order of [
      ...(isSame ? [] : [baseline.order]),
      ...(shadow.arguments.hasVaryingArguments ? this.#selectOrders(run, lengths) : []),
    ]) {
      // Sorted copies have lost their identity too, so they differ from the others only in their order.
      this.#agrees(run, { order, argumentKeys: 'sorted' })
      const control = { ...run, result: this.#result as T }
      const original = { order, argumentKeys: 'original' } as const
      if (this.#error !== null || this.#agrees(control, original)) continue
      this.#warnOfOrder(control, original)
      return
    }
  }

  #warnOfOrder<T>(run: Run<T>, interpretation: Interpretation): true {
    const uses = this.#trace(run, interpretation)
    const sites = [...new Set(uses.filter(({ kind }) => kind === 'enumerate').map(({ location }) => location))]
    const decisive = sites.find((site) => !this.#agrees(run, { ...interpretation, trace: [], site }))
    return this.#warn(run, 'order', decisive ?? sites[0] ?? uses.at(-1)?.location)
  }

  /** Repeats a run with possible aliases as one object. */
  #checkAliases<T>(run: Run<T>, aliased: readonly Part[], changedParts: readonly Part[]): void {
    if (aliased.length === 0) return
    const byKey = new Map<string | null, Part[]>()
    for (const part of aliased) getOrMake(byKey, part.key, () => []).push(part)
    const places = new Set<Place>()
    let occurrences = 0
    for (const part of aliased) {
      const { place, key } = part
      const equal = byKey.get(key) as Part[]
      const others = equal.filter((other) => (this.#isStep ? other !== part : mayAlias(part, other))).length
      const candidates = others + Number(place.aliasClass.constants.has(key as string))
      if (candidates === 0) continue
      if (candidates > 1 && place.aliasClass.hasAliases) this.findings.addGap('aliases', run.subject.where)
      places.add(place)
      occurrences = Math.max(occurrences, place.isTarget ? 1 : equal.filter((other) => other.place === place).length)
    }
    const changed = new Set(changedParts.map(({ place }) => place))
    for (const { parent } of changed) if (parent !== null) changed.add(parent)
    for (let occurrence = 0; occurrence < Math.min(occurrences, alternativesMax); occurrence++) {
      const interpretation = { ...baseline, merge: { occurrence, changed } }
      if (this.#agrees(run, interpretation)) continue
      const uses = this.#trace(run, interpretation)
      const use = uses.findLast(({ kind, place }) => kind === 'read' && places.has(place)) ?? uses.at(-1)
      this.#warn(run, 'identity', use?.location)
      return
    }
  }

  /** Checks the changes in place of the effect that has just run. Returns whether it warned. */
  #checkChanges<T>(run: Run<T>, changed: readonly Part[]): boolean {
    const shadow = this.#shadow
    const { where } = run.subject
    const sent = shadow.sent.find(({ object, term }) => shadow.termOf(object, term) !== term)
    if (sent !== undefined) {
      const inside = findObjects([sent.object])
      const place = changed.find(({ object }) => inside.has(object))?.place ?? shadow.placeOf(sent.slot)
      return this.#warn(run, 'change', locateChange(this.#trace(run, baseline), place))
    }
    const culprit = this.#findAliased(changed.filter(({ key }) => key !== null))
    if (culprit !== undefined) return this.#warn(run, 'change', locateChange(this.#trace(run, baseline), culprit.place))
    let uses: Use[] | undefined
    for (const { place, object, names, members } of changed) {
      const field = names?.find((name, i) => members[i] !== Reflect.get(object, name) && /^[a-z]+$/i.test(name)) ?? ''
      if (place.changes.some((known) => known.where === where && known.field === field)) continue
      uses ??= this.#trace(run, baseline)
      place.changes.push({ where, field, location: locateChange(uses, place) })
    }
    return false
  }

  /** Returns a part that may be a stored constant, or an alias of another object that the state holds after the effect. */
  #findAliased(parts: readonly Part[]): Part | undefined {
    const constant = parts.find(({ place, key }) => place.aliasClass.stored.has(key as string))
    const shared = parts.filter(({ place, key }) => place.aliasClass.isShared(key as string))
    if (constant !== undefined || shared.length === 0) return constant
    const results: unknown[] = []
    this.#shadow.openAll()
    this.#shadow.forEachResult((value) => results.push(value))
    const held = findObjects(results)
    const others = this.#shadow.listAliased().filter(({ object }) => held.has(object))
    return shared.find((part) => others.some((other) => mayAlias(part, other)))
  }

  /**
   * Learns from the effect that has just run, and returns the parts that it changed. An object that the real run stored too is a constant.
   */
  #learnEffect(stored: readonly unknown[]): Part[] {
    const { aliases, orders } = this.findings
    const shadow = this.#shadow
    const origins = new Map<object, Place>()
    const changed: Part[] = []
    for (const { parts } of shadow.open.values())
      for (const part of parts) {
        origins.set(part.object, part.place)
        if (!hasContents(part.object, part)) changed.push(part)
      }
    for (const { object, names } of changed) {
      if (names === null) continue
      for (const name of names) if (!Object.hasOwn(object, name)) orders.recordMovable(name)
      for (const name of Object.keys(object)) if (!names.includes(name)) orders.recordMovable(name)
    }
    const visited = new Map<object, Place>()
    let constants: Set<object> | undefined
    const visit = (object: object, place: Place): void => {
      const [origin, other] = [origins.get(object), visited.get(object)]
      visited.set(object, place)
      this.#learnOrder(object)
      if (other !== undefined) this.#learnShared(object, other, place)
      if (origin === undefined) {
        constants ??= findObjects([...stored, ...shadow.storedObjects])
        if (constants.has(object)) this.#learnConstant(object, place, true)
      } else if (origin !== place) {
        aliases.join(origin, place)
        place.isTarget = true
      }
    }
    shadow.forEachResult((value, place) => this.#walk(value, place, visit))
    return changed
  }

  #learnOrder(object: object): void {
    if (!Array.isArray(object)) this.findings.orders.record(Object.keys(object))
  }

  #learnShared(object: object, one: Place, other: Place): void {
    const { aliases, aliasedValues } = this.findings
    const key = this.#shadow.keyOf(object)
    aliases.join(one, other)
    one.isTarget ||= one === other
    if (aliases.addValue(one, 'shared', key)) aliasedValues.push(key)
    if (one.aliasClass.isFull) this.findings.addGap('aliases', `slot ${one.path[0]}`)
  }

  #learnConstant(object: object, place: Place, isStored: boolean): void {
    const { aliases, aliasedValues } = this.findings
    const key = this.#shadow.keyOf(object)
    const isComputed = this.#shadow.arguments.computed?.has(object) === true
    if (aliases.addConstant(place, key, object)) aliasedValues.push(key)
    if (isComputed) return
    if (place.aliasClass.constants.get(key) !== object) this.findings.addGap('constants', `slot ${place.path[0]}`)
    aliases.constants.add(object)
    place.isTarget ||= isStored
    if (isStored) aliases.addValue(place, 'stored', key)
  }

  /** Visits every occurrence of an object in a value. */
  #walk(value: unknown, place: Place, visit: (object: object, place: Place) => void): void {
    if (!isObject(value) || View.of(value) !== undefined || this.findings.isOpaque(value)) return
    visit(value, place)
    const { names, members } = contentsOf(value)
    for (let i = 0; i < members.length; i++) if (isObject(members[i])) this.#walk(members[i], place.child(names?.[i]), visit)
  }
}

function mayAlias(one: Part, other: Part): boolean {
  if (one === other || one.key !== other.key) return false
  return one.place === other.place ? one.place.isTarget : one.place.aliasClass === other.place.aliasClass
}

/** Changes to maps, sets and class instances are not traced, so the last access to their slot stands in for them. */
function locateChange(uses: readonly Use[], changed: Place): string {
  const write = uses.findLast(({ kind, place }) => kind === 'write' && place === changed)
  return (write ?? uses.findLast(({ place }) => place.path[0] === changed.path[0]) ?? uses.at(-1))?.location ?? ''
}

/** Returns the initial values of a cell or a custom monitor, or the initial elements of a collection. */
function listInitial(flat: FlatSlot): readonly unknown[] {
  const { slot } = flat
  return slot.kind === 'cell' && !isHiddenCell(flat) ? slot.alternatives : listElements(slot)
}

function listElements(slot: FlatSlot['slot']): readonly unknown[] {
  if (slot.kind !== 'accumulator') return []
  if (isCollection(slot.type)) return slot.initial() as unknown[]
  return slot.type.isModelCode ? [slot.initial()] : []
}
