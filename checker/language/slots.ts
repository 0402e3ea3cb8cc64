/**
 * The state of a model is a record of named slots. A cell holds any plain value and is read and assigned like a
 * property. Accumulators (bag, fifo, set, monitors) change only by named pure operations, which the engine applies
 * without reading the slot: sending a message does not depend on what else is in flight.
 */
import type { Json } from '../../core/json.ts'
import { fail } from './call.ts'
import { bagHandle, fifoHandle, setHandle } from './collection-views.ts'
import {
  type AccumulatorKind,
  bagKind,
  type Elements,
  elementsOf,
  fifoKind,
  inboxKind,
  knownSetKind,
  type SlotAccess,
  setAdd,
  setKind,
  sorted,
} from './collections.ts'

export type { AccumulatorKind, SlotAccess } from './collections.ts'

/** What a slot looks like in guards and properties (`View`) and in `then` (`Draft`); types only, never a value. */
export interface Slot<View, Draft> {
  readonly kind: 'cell' | 'accumulator' | 'family' | 'composite'
  readonly '~view'?: View
  readonly '~draft'?: Draft
}

export interface CellSlot<T> extends Slot<T, T> {
  readonly kind: 'cell'
  /** Initial values; more than one means that the model starts in any of them. */
  readonly alternatives: readonly T[]
}

export interface AccumulatorSlot<View, Draft> extends Slot<View, Draft> {
  readonly kind: 'accumulator'
  readonly type: AccumulatorKind
  /** Made when the model starts, so that what is wrong with it can be told with the slot's name. */
  readonly initial: () => Json
  readonly handle: (access: SlotAccess, slot: number) => object
  /** Of a set, the elements that are expected in it: the engine keeps each by itself. */
  readonly among?: readonly Json[]
}

export interface FamilySlot<View, Draft> extends Slot<View, Draft> {
  readonly kind: 'family'
  readonly members: readonly Slot<unknown, unknown>[]
}

/** Several slots behind one interface, such as a network; `view` builds what models see from the parts. */
export interface CompositeSlot<View, Draft> extends Slot<View, Draft> {
  readonly kind: 'composite'
  readonly parts: Readonly<Record<string, Slot<unknown, unknown>>>
  readonly view: (parts: Record<string, unknown>) => object
}

/** A node, client or process number. Indexing a family by an `Id` never yields `undefined`, also under noUncheckedIndexedAccess. */
export type Id =
  | 0
  | 1
  | 2
  | 3
  | 4
  | 5
  | 6
  | 7
  | 8
  | 9
  | 10
  | 11
  | 12
  | 13
  | 14
  | 15
  | 16
  | 17
  | 18
  | 19
  | 20
  | 21
  | 22
  | 23
  | 24
  | 25
  | 26
  | 27
  | 28
  | 29
  | 30
  | 31

/** As far as the user's own library of types has them. */
type ArrayReads =
  | 'at'
  | 'entries'
  | 'every'
  | 'filter'
  | 'find'
  | 'findIndex'
  | 'findLast'
  | 'findLastIndex'
  | 'flatMap'
  | 'forEach'
  | 'includes'
  | 'indexOf'
  | 'join'
  | 'keys'
  | 'lastIndexOf'
  | 'length'
  | 'map'
  | 'reduce'
  | 'reduceRight'
  | 'slice'
  | 'some'
  | 'values'
  | typeof Symbol.iterator

type ListReads<T> = Pick<readonly T[], Extract<ArrayReads, keyof (readonly T[])>> & { readonly [index: number]: T }

interface Counted<T> {
  /** Of how many members this is true. */
  count(test: (member: T, index: number) => boolean): number
}

/** A family of slots, indexed by number and readable like an array. */
export type FamilyView<T> = { readonly [K in Id]: T } & { readonly [index: number]: T } & Pick<
    readonly T[],
    Extract<ArrayReads, keyof (readonly T[])>
  > &
  Counted<T>
export type FamilyDraft<T> = { [K in Id]: T } & { [index: number]: T } & Pick<readonly T[], Extract<ArrayReads, keyof (readonly T[])>> &
  Counted<T>

/** Some of the fields of an element, with their values. */
export type Pattern<T> = T extends object ? { readonly [K in keyof T]?: T[K] } : never

/** Looking for elements by what they hold depends on these elements only, whatever else the collection has. */
export interface Searchable<T> {
  /** The distinct elements whose fields have these values. */
  where<const P extends Pattern<T>>(pattern: P): readonly Matching<T, P>[]
}

/** Of a union, the members that can have these fields. */
export type Matching<T, P> = T extends unknown ? (P extends Pattern<T> ? T : never) : never

export interface BagView<T> extends ListReads<T>, Searchable<T> {
  readonly size: number
  has(element: T): boolean
  count(element: T): number
}
export interface BagDraft<T> extends BagView<T> {
  add(element: T): void
  remove(element: T): void
}
export interface FifoView<T> extends ListReads<T> {
  readonly length: number
  /** The element at the front, if any. */
  readonly first: T | undefined
  /** Zero or one element: what a fifo channel can deliver next. Meant for `over`. */
  readonly front: Iterable<T>
}
export interface FifoDraft<T> extends FifoView<T> {
  /** Returns the new length. */
  push(...elements: T[]): number
  /** Removes and returns the element at the front. The fifo must not be empty. */
  shift(): T
}
export interface SetView<T> extends Iterable<T>, Searchable<T> {
  readonly size: number
  has(element: T): boolean
}
export interface SetDraft<T> extends SetView<T> {
  add(element: T): this
  /** Returns whether the element was in the set. */
  delete(element: T): boolean
  clear(): void
}

export interface AnyOf<T> {
  readonly '~anyOf': readonly T[]
}

/** Several initial values: the model starts in every combination of them. */
export function anyOf<const T>(values: Iterable<T>): AnyOf<T> {
  return { '~anyOf': [...values] }
}

/** One value of any plain JSON shape. */
export function cell<T>(initial: T | AnyOf<T>): CellSlot<T> {
  return { kind: 'cell', alternatives: isAnyOf(initial) ? initial['~anyOf'] : [initial] }
}

/** `count` cells, indexed from 0; `initial` may depend on the index. */
export function cells<T>(count: number, initial: T | AnyOf<T> | ((index: Id) => T | AnyOf<T>)): FamilySlot<FamilyView<T>, FamilyDraft<T>> {
  return family(count, (index) => cell(typeof initial === 'function' ? (initial as (i: Id) => T | AnyOf<T>)(index) : initial))
}

/** What each member of a family starts with: the same, or by its index. */
export type Contents<T> = Iterable<T> | ((index: Id) => Iterable<T>)

/** A multiset: an unordered network, a pool of jobs. */
export function bag<T>(initial: Iterable<T> = []): AccumulatorSlot<BagView<T>, BagDraft<T>> {
  return accumulator(bagKind, () => sorted(elementsOf(initial)), bagHandle)
}
export function bags<T>(count: number, initial: Contents<T> = []): FamilySlot<FamilyView<BagView<T>>, FamilyDraft<BagDraft<T>>> {
  return family(count, (index) => bag(contentsOf(initial, index)))
}

/** An ordered channel or queue. */
export function fifo<T>(initial: Iterable<T> = []): AccumulatorSlot<FifoView<T>, FifoDraft<T>> {
  return accumulator(fifoKind, () => elementsOf(initial), fifoHandle)
}
export function fifos<T>(count: number, initial: Contents<T> = []): FamilySlot<FamilyView<FifoView<T>>, FamilyDraft<FifoDraft<T>>> {
  return family(count, (index) => fifo(contentsOf(initial, index)))
}

/** A set: adding twice is adding once. */
export function set<T>(initial: Iterable<T> = []): AccumulatorSlot<SetView<T>, SetDraft<T>> {
  return accumulator(setKind, () => elementsOfSet(initial), setHandle)
}
export function sets<T>(count: number, initial: Contents<T> = []): FamilySlot<FamilyView<SetView<T>>, FamilyDraft<SetDraft<T>>> {
  return family(count, (index) => set(contentsOf(initial, index)))
}

/** A set that has few other elements than those it is said to be `among`, if any. */
export interface KnownSet<T> extends SetDraft<T> {
  readonly others: readonly T[]
}
export function setAmong<T>(initial: Iterable<T>, among: Iterable<T>): AccumulatorSlot<KnownSet<T>, KnownSet<T>> {
  const known = elementsOf(among)
  return { kind: 'accumulator', type: knownSetKind(known), initial: () => elementsOfSet(initial), handle: setHandle, among: known }
}

/** Sets of messages that stay when they are delivered. */
export function inboxes<T>(count: number, initial: Contents<T>): FamilySlot<FamilyView<SetView<T>>, FamilyDraft<SetDraft<T>>> {
  return family(count, (index) => accumulator(inboxKind, () => elementsOfSet(contentsOf(initial, index)), setHandle))
}

/** A slot of one's own accumulator kind: `handle` builds what models see, on top of the kind's operations and queries. */
export function accumulator<View, Draft>(
  type: AccumulatorKind,
  initial: () => Json,
  handle: (access: SlotAccess, slot: number) => object,
): AccumulatorSlot<View, Draft> {
  return { kind: 'accumulator', type, initial, handle }
}

export function composite<View, Draft>(
  parts: Record<string, Slot<unknown, unknown>>,
  view: (parts: Record<string, unknown>) => object,
): CompositeSlot<View, Draft> {
  return { kind: 'composite', parts, view }
}

/** `count` numbers from `first` on: `ids(3)` is 0, 1, 2, and `ids(2, 3)` is 3, 4, for clients that are numbered after servers. */
export function ids(count: number, first: number = 0): Id[] {
  // Of a misspelt name: no slot and no action would come of it.
  for (const given of [count, first])
    if (given === undefined || Number.isNaN(Number(given))) fail('bad-model', `a number of slots or ids is ${given}`)
  return Array.from({ length: count }, (_, index) => (Number(first) + index) as Id)
}

/** A number that was computed, as an id: `id(to - servers)` is the place of a client that is numbered after the servers. */
export function id(number: number): Id {
  if (Number.isInteger(number) && number >= 0) return number as Id
  return fail('bad-model', `id(${number}): an id is a whole number of at least 0`)
}

function isAnyOf<T>(value: T | AnyOf<T>): value is AnyOf<T> {
  return typeof value === 'object' && value !== null && Array.isArray((value as Partial<AnyOf<T>>)['~anyOf'])
}

function elementsOfSet(initial: Iterable<unknown>): Elements {
  return elementsOf(initial).reduce<Elements>((all, element) => setAdd(all, element), [])
}

function contentsOf<T>(initial: Contents<T>, index: Id): Iterable<T> {
  return typeof initial === 'function' ? initial(index) : initial
}

function family<View, Draft>(count: number, make: (index: Id) => Slot<unknown, unknown>): FamilySlot<View, Draft> {
  return { kind: 'family', members: ids(count).map(make) }
}
