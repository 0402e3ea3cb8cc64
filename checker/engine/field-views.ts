/**
 * Shows the plain fields to a property through read-only proxies, called views, so that its cached result depends only on the parts that it
 * read. A list or record gets a view, which decodes nothing. Any other value, such as a `Map`, is read whole and decoded.
 *
 * Invariants:
 * - The read set determines everything that the property can observe, including which of the objects that it has reached are identical.
 * - A view behaves like the real object, or repeats the call with real objects (`requireNative`).
 *
 * In a step, `shareUnchangedObjects` defines identity. Among trees (see `createTreeTest`), equal values at the same path are one object, and
 * unequal values never are. Any other case, such as an object that may have moved, needs real objects.
 */
import { getOrMake } from '../../core/get-or-make.ts'
import { arrayHole, escapeKey, tags } from '../../core/value-tags.ts'
import { calls, requireNative } from '../language/calls/call.ts'
import { arrayKeys, indexOfKey } from '../language/calls/view.ts'
import { proxyTargets } from '../language/calls/watched-field.ts'
import type { TermAccess } from '../language/collections.ts'
import { findHeap, noView, type PlainFields, type PlainHeap } from '../language/plain/plain-heap.ts'
import type { StateObject } from '../language/state.ts'
import { type AccessPath, noSlot } from '../memo/access-path.ts'
import type { ReadSet } from '../memo/read-set.ts'
import type { StepPaths } from '../memo/step-identity.ts'
import type { Tracker } from '../memo/tracking.ts'
import { viewKey } from '../values/classes.ts'
import type { FormTable, ObjectForm } from '../values/forms.ts'
import { noTerm, type TermKey } from '../values/terms.ts'
import type { ExpandedShape, SplitField } from './elements.ts'

/** The state that a call sees, or one of the two states of a step. */
interface Side {
  readonly heap: PlainHeap
  /** The number of the side's first slot. */
  readonly offset: number
  /** The places of the fields that have been used, indexed by slot. */
  readonly fields: Place[]
  /** The places of the objects that the call has reached and the step has changed. */
  readonly changed: Place[]
}

/** A position in the plain fields during one call. */
class Place {
  readonly side: Side
  /** The slot of the field that contains the place. */
  readonly field: number
  readonly path: AccessPath
  readonly term: number
  /** The layout of the members, if the value is a split field. `path` then leads only to its marker. */
  split: SplitField | null = null
  /** The same position on the other side of a step. It is `null` if there is none, or if identity is already decided. */
  twin: Place | null = null
  /** Whether the value may also occur elsewhere on the other side of a step. */
  mayHaveMoved = false
  members: Map<string, Place> | null = null
  /** The primitive, view or decoded copy that every read of this place returns. It is `noView` until the first read. */
  value: unknown = noView

  constructor(side: Side, field: number, path: AccessPath, term: number) {
    this.side = side
    this.field = field
    this.path = path
    this.term = term
  }
}

/** The tags whose values determine, together with its names, the form of a record that gets a view. */
const formTags: readonly string[] = [tags.type, tags.keys]

/** Creates the views for the tracked runs of one function. */
export class FieldViews {
  readonly forms: FormTable
  readonly #shape: ExpandedShape
  readonly #reads: ReadSet
  readonly #peek: (slot: number) => number
  /** The terms of whole fields on each side. Getting one records no read. */
  readonly #fieldTerms: readonly TermAccess[]
  readonly #keys: Map<string, TermKey> = new Map()
  /** The sides of the current run. There are none between runs. */
  #sides: readonly Side[] = []
  #isEnabled = true

  /** Returns `null` unless the shape has plain fields that may be split. A symmetry stores them in its own way. */
  static create(shape: ExpandedShape, tracker: Tracker): FieldViews | null {
    return shape.fields && shape.splits ? new FieldViews(shape, shape.fields, tracker) : null
  }

  private constructor(shape: ExpandedShape, fields: PlainFields, { terms, readSet }: Tracker) {
    this.forms = fields.findForms(terms.table)
    this.#shape = shape
    this.#reads = readSet
    this.#peek = terms.peek as (slot: number) => number
    this.#fieldTerms = [0, shape.slots.length].map((offset) => shape.joinTerms({ ...terms, get: (slot) => this.#peek(slot + offset) }))
  }

  /** Calls a function with a new state object, or the two of a step, whose plain fields are views until it returns. */
  call<States extends readonly StateObject[], T>(evaluate: (...states: States) => T, states: States): T {
    if (!this.#isEnabled || calls.current?.isNative !== false) return evaluate(...states)
    this.#sides = states.map((s, i) => ({ heap: findHeap(s), offset: i * this.#shape.slots.length, fields: [], changed: [] }))
    for (const side of this.#sides) side.heap.viewField = (slot) => (this.isCurrent(side) ? this.#readField(side, slot) : noView)
    try {
      return evaluate(...states)
    } finally {
      this.#sides = []
    }
  }

  /**
   * Returns whether a side belongs to the current run. A function that uses the views of an earlier run, as a memoizing helper does, reads
   * in an order that depends on its history. It gets real objects from then on.
   */
  isCurrent(side: Side): boolean {
    if (this.#sides.includes(side)) return true
    if (this.#sides.length > 0) {
      this.#isEnabled = false
      // A new coarse slot makes the cache repeat the run, and start a new trie.
      this.#reads.coarse.add(noSlot)
      requireNative()
    }
    return false
  }

  /** Returns an own member of the list or record at a place. */
  readMember(holder: Place, key: string): unknown {
    const place = this.#findMember(holder, key) as Place
    if (place.value === noView && holder.mayHaveMoved && place.term > 0) {
      place.mayHaveMoved = true
      place.twin = holder.twin && this.#findMember(holder.twin, key)
    }
    return this.#read(place)
  }

  #readField(side: Side, slot: number): unknown {
    const place = this.#findField(side, slot)
    if (place.value !== noView || place.term < 0) return this.#read(place)
    if (this.#sides.length === 1) return place.split !== null || this.#isTree(place) ? this.#read(place) : noView
    place.twin = this.#findField(this.#findOpposite(side), slot)
    place.mayHaveMoved = true
    return this.#isTree(place) && this.#isTree(place.twin) ? this.#read(place) : requireNative()
  }

  #findOpposite({ offset }: Side): Side {
    return this.#sides[offset === 0 ? 1 : 0] as Side
  }

  #findField(side: Side, slot: number): Place {
    const known = side.fields[slot]
    if (known !== undefined) return known
    const term = (this.#fieldTerms[this.#sides.indexOf(side)] as TermAccess).get(slot)
    const place = new Place(side, slot, this.#reads.rootPathOf(side.offset + slot), term)
    if (term !== this.#peek(side.offset + slot)) place.split = this.#shape.splits?.[slot] as SplitField
    // The names tell the marker of a split field from every value.
    this.#recordOutline(place)
    side.fields[slot] = place
    return place
  }

  /** Returns the place of a member, or `null` if there is none. The outline of the holder must have been recorded. */
  #findMember(holder: Place, key: string): Place | null {
    const known = holder.members?.get(key)
    if (known !== undefined) return known
    const { side, field, split } = holder
    const name = escapeKey(key)
    const term = this.#findTerm(holder, name)
    if (term === noTerm) return null
    const path = split === null ? holder.path.member(name) : this.#reads.rootPathOf(side.offset + split.firstSlot + split.keys.indexOf(key))
    const place = new Place(side, field, path, term)
    holder.members ??= new Map()
    holder.members.set(key, place)
    return place
  }

  #findTerm({ term }: Place, name: string): number {
    const { terms } = this.forms
    const key = getOrMake(this.#keys, name, () => terms.key(name))
    return terms.member(term, key)
  }

  /** Records a read of a place's outline: its value if it is a primitive, its length if it is a list, and otherwise its names. */
  #recordOutline({ path, term, split }: Place): void {
    if (this.#reads.coarse.has(path.slot)) this.#reads.addSlot(path.slot)
    this.#reads.addPath('peek', path)
    if (split !== null || (term > 0 && !this.forms.terms.isList(term))) this.#reads.addPath('keys', path)
  }

  #isTree(place: Place): boolean {
    if (place.split === null) return this.#reads.isTree(place.path.slot)
    return place.split.keys.findIndex((key) => !this.#isTree(this.#findMember(place, key) as Place)) < 0
  }

  #read(place: Place): unknown {
    if (place.value !== noView) return place.value
    this.#recordOutline(place)
    place.value = place.term < 0 ? this.forms.terms.primitives[~place.term] : this.#open(place)
    return place.value
  }

  #open(place: Place): unknown {
    const { side, field, path, term } = place
    for (const tag of formTags) if (this.#findTerm(place, tag) !== noTerm) this.#reads.addPath('whole', path.member(tag))
    const form = this.forms.at(term)
    if (form.is === 'object') {
      const known = place.mayHaveMoved ? this.#findOnOtherSide(place) : noView
      if (known !== noView) return known
      const { type, integrity } = form.shape
      if (form === this.forms.list) return new Proxy(proxyTargets.array, new ViewHandler(this, place, form))
      if (type.kind === 'record' && type.special.length === 0 && integrity === 'extensible')
        return new Proxy(proxyTargets.record, new ViewHandler(this, place, form))
    }
    this.#reads.addPath('whole', path)
    const { value, objectCount } = side.heap.decodePart(field, term)
    return value === arrayHole || (place.mayHaveMoved && objectCount > 1) ? requireNative() : value
  }

  /** Decides the identity of an object in a step. Returns the object if the call has it from the other side, and otherwise `noView`. */
  #findOnOtherSide(place: Place): unknown {
    const { terms } = this.forms
    const { side, twin } = place
    if (twin !== null) {
      this.#recordOutline(twin)
      if (this.#areEqual(place, twin)) {
        place.mayHaveMoved = false
        return twin.value
      }
      // The elements of a list correspond to those of a `Set`, and not to the properties of a record, so paths would pair them wrongly.
      if (twin.term > 0 && terms.isList(twin.term) !== terms.isList(place.term) && this.forms.at(twin.term).is === 'object') requireNative()
    }
    for (const other of this.#findOpposite(side).changed) if (other !== twin && this.#areEqual(place, other)) requireNative()
    side.changed.push(place)
    return noView
  }

  /** Compares a list or record with another value. The outlines of both must have been recorded. */
  #areEqual(one: Place, other: Place): boolean {
    const { terms } = this.forms
    const { areEqual } = this.#reads.step as StepPaths
    // The header of a term holds its kind and its size.
    if (other.term < 0 || terms.words[one.term] !== terms.words[other.term]) return false
    const split = one.split ?? other.split
    if (split === null) return areEqual(one.path, other.path)
    for (const key of split.keys) {
      const [member, twin] = [this.#findMember(one, key), this.#findMember(other, key)]
      if (member === null || twin === null || !areEqual(member.path, twin.path)) return false
    }
    return true
  }
}

/** The traps of the view of a list or record. After its run, a view reads from a decoded copy. */
class ViewHandler implements ProxyHandler<object> {
  readonly #views: FieldViews
  readonly #place: Place
  readonly #form: ObjectForm
  /** The length of a list, or -1 for a record. */
  readonly #length: number
  #copy: object | null = null

  constructor(views: FieldViews, place: Place, form: ObjectForm) {
    this.#views = views
    this.#place = place
    this.#form = form
    this.#length = form === views.forms.list ? views.forms.terms.length(place.term) : -1
  }

  get(_: object, key: string | symbol, receiver: unknown): unknown {
    if (this.#isMember(key)) return this.#read(key)
    if (this.#isLength(key)) return this.#length
    // An encoder asks a proxy for this key before it rejects it.
    if (key === viewKey) return requireNative()
    const prototype = this.getPrototypeOf()
    return prototype === null ? undefined : Reflect.get(prototype, key, receiver)
  }

  has(_: object, key: string | symbol): boolean {
    // An element may turn out to be a hole.
    if (this.#isMember(key)) return this.#length < 0 || this.#read(key) !== undefined || this.#copy === null || key in this.#copy
    const prototype = this.getPrototypeOf()
    return prototype !== null && key in prototype
  }

  ownKeys(target: object): (string | symbol)[] {
    return this.#length < 0 ? [...this.#form.shape.keys] : arrayKeys(this.#length).filter((key) => this.has(target, key))
  }

  getOwnPropertyDescriptor(target: object, key: string | symbol): PropertyDescriptor | undefined {
    if (this.#isLength(key)) return { value: this.#length, writable: true }
    if (!this.#isMember(key) || !this.has(target, key)) return undefined
    return { value: this.#read(key), writable: true, enumerable: true, configurable: true }
  }

  getPrototypeOf(): object | null {
    return this.#length < 0 ? this.#form.shape.type.prototype : Array.prototype
  }

  readonly set: () => never = requireNative
  readonly defineProperty: () => never = requireNative
  readonly deleteProperty: () => never = requireNative
  readonly preventExtensions: () => never = requireNative
  readonly setPrototypeOf: () => never = requireNative

  #isLength(key: string | symbol): boolean {
    return key === 'length' && this.#length >= 0
  }

  #isMember(key: string | symbol): key is string {
    if (typeof key === 'symbol') return false
    if (this.#length < 0) return this.#form.shape.keys.includes(key)
    const index = indexOfKey(key)
    return index >= 0 && index < this.#length
  }

  #read(key: string): unknown {
    const { side, field, term } = this.#place
    if (this.#views.isCurrent(side)) return this.#views.readMember(this.#place, key)
    this.#copy ??= side.heap.decodePart(field, term).value as object
    return Reflect.get(this.#copy, key)
  }
}
