/**
 * The state of a model is a record of named slots. A cell holds any plain value, and is read and assigned like a property. An accumulator
 * (bag, fifo, set or monitor) changes only through named pure operations, which the engine can apply without reading the slot: sending a
 * message does not depend on the other messages in flight.
 */
import type { Json } from '../../core/json.ts'
import { fail } from './calls/call.ts'
import type { SetCodec, SlotCodec } from './codecs.ts'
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

/** A slot, with its type in guards and properties (`View`) and in `then` (`Draft`). The `~` fields exist only for type inference. */
export interface Slot<View, Draft> {
  readonly kind: 'cell' | 'accumulator' | 'family' | 'composite'
  readonly '~view'?: View
  readonly '~draft'?: Draft
}

/**
 * A slot that holds one value, which a model reads and assigns as a field.
 * @opaque
 */
export interface CellSlot<T> extends Slot<T, T> {
  readonly kind: 'cell'
  /** The possible initial values. */
  readonly alternatives: readonly T[]
  readonly codec?: SlotCodec
  /** Whether the cell holds the encoding of a plain field. */
  readonly isPlain?: boolean
  /** Whether only the checker's own code uses the value. It gets frozen data, which it replaces as a whole. */
  readonly isPrivate?: boolean
}

/**
 * A slot that changes only through its methods, such as a set or a queue.
 * @opaque
 */
export interface AccumulatorSlot<View, Draft> extends Slot<View, Draft> {
  readonly kind: 'accumulator'
  readonly type: AccumulatorKind
  /** Computes the initial value. It is lazy so that an error can name the slot. */
  readonly initial: () => Json
  readonly handle: (access: SlotAccess, slot: number) => object
  /** The initial elements of a bag, fifo or set, as the model listed them. @hidden */
  readonly elements?: Iterable<unknown>
  /** The elements that a set is expected to hold. The engine stores each in a separate slot. */
  readonly among?: readonly Json[]
  readonly codec?: SetCodec
}

/** A fixed list of slots, which the model reads by index. */
export interface FamilySlot<View, Draft> extends Slot<View, Draft> {
  readonly kind: 'family'
  readonly members: readonly Slot<unknown, unknown>[]
}

/** A group of slots behind one interface, such as a network. `view` builds the object that model functions receive. */
export interface CompositeSlot<View, Draft> extends Slot<View, Draft> {
  readonly kind: 'composite'
  readonly parts: Readonly<Record<string, Slot<unknown, unknown>>>
  readonly view: (parts: Record<string, unknown>) => object
}

/**
 * The number of a node, client or process. Indexing a family by an `Id` never has the type `undefined`, even under
 * `noUncheckedIndexedAccess`.
 */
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

/** The read-only array members. They are filtered with `Extract`, because the user's `lib` setting may lack some. */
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
  /** Returns the number of members that satisfy the test. */
  count(test: (member: T, index: number) => boolean): number
}

/** A family of slots, indexed by number and readable like an array. */
export type FamilyView<T> = { readonly [K in Id]: T } & { readonly [index: number]: T } & Pick<
    readonly T[],
    Extract<ArrayReads, keyof (readonly T[])>
  > &
  Counted<T>
/** A family of slots as an effect sees it: an array of fixed length whose elements can change. */
export type FamilyDraft<T> = { [K in Id]: T } & { [index: number]: T } & Pick<readonly T[], Extract<ArrayReads, keyof (readonly T[])>> &
  Counted<T>

/** A subset of an element's fields, with the values to match. */
export type Pattern<T> = T extends object ? { readonly [K in keyof T]?: T[K] } : never

/** A collection that supports queries by field. A query depends only on the matching elements, so it caches better than a loop. */
export interface Searchable<T> {
  /**
   * Returns the distinct elements whose fields have these values.
   *
   * @example
   * s.sent.where({ kind: 'vote', term: 2 }).length
   */
  where<const P extends Pattern<T>>(pattern: P): readonly Matching<T, P>[]
}

/** The members of a union that can match a pattern. */
export type Matching<T, P> = T extends unknown ? (P extends Pattern<T> ? T : never) : never

/** A bag in guards and properties. It reads like an array that includes duplicates; `has` and `count` compare by value. */
export interface BagView<T> extends ListReads<T>, Searchable<T> {
  readonly size: number
  has(element: T): boolean
  count(element: T): number
}
/** A bag in `then`. `remove` removes one copy, and fails if there is none. */
export interface BagDraft<T> extends BagView<T> {
  add(element: T): void
  remove(element: T): void
}
export interface FifoView<T> extends ListReads<T> {
  readonly length: number
  /** The first element, or `undefined` if the fifo is empty. */
  readonly first: T | undefined
  /** A list of the first element, or an empty list. Return it from `over` to process the fifo in order. */
  readonly front: Iterable<T>
}
export interface FifoDraft<T> extends FifoView<T> {
  /** Returns the new length. */
  push(...elements: T[]): number
  /** Removes and returns the element at the front. The fifo must not be empty. */
  shift(): T
}
/** A set in guards and properties. Elements are compared by value. */
export interface SetView<T> extends Iterable<T>, Searchable<T> {
  readonly size: number
  has(element: T): boolean
}
/** A set in `then`, where it can be changed. Elements are compared by value. */
export interface SetDraft<T> extends SetView<T> {
  add(element: T): this
  /** Returns whether the element was in the set. */
  delete(element: T): boolean
  clear(): void
}

export interface AnyOf<T> {
  readonly '~anyOf': readonly T[]
}

/**
 * Gives a field or cell several initial values. The model starts in every combination of them.
 *
 * @example
 * state: () => ({ coin: anyOf(['heads', 'tails']) })
 */
export function anyOf<const T>(values: Iterable<T>): AnyOf<T> {
  return { '~anyOf': [...values] }
}

/**
 * Creates a slot that holds one value without identity or key order. In `then`, assign it or mutate it in place.
 *
 * @example
 * state: () => ({ counter: cell(0), leader: cell<number | null>(null) })
 */
export function cell<T>(initial: T | AnyOf<T>): CellSlot<T> {
  return { kind: 'cell', alternatives: isAnyOf(initial) ? initial['~anyOf'] : [initial] }
}

/**
 * Creates a family of `count` cells, which reads like an array. `initial` may be a function of the index.
 *
 * @example
 * state: (c) => ({ node: cells(c.nodes, (i) => ({ term: 0, isLeader: i === 0 })) })
 */
export function cells<T>(count: number, initial: T | AnyOf<T> | ((index: Id) => T | AnyOf<T>)): FamilySlot<FamilyView<T>, FamilyDraft<T>> {
  return family(count, (index) => cell(typeof initial === 'function' ? (initial as (i: Id) => T | AnyOf<T>)(index) : initial))
}

/** The initial elements of each collection in a family: one list for all, or a function of the index. */
export type Contents<T> = Iterable<T> | ((index: Id) => Iterable<T>)

/**
 * Creates a multiset slot, such as a pool of jobs. It changes through `add` and `remove`, and insertion order does not matter.
 *
 * @example
 * state: () => ({ jobs: bag(['build', 'test', 'test']) }),
 * actions: (on) => ({ run: on.action({ over: (s) => s.jobs, then: (s, job) => s.jobs.remove(job) }) })
 */
export function bag<T>(initial: Iterable<T> = []): AccumulatorSlot<BagView<T>, BagDraft<T>> {
  return { ...accumulator(bagKind, () => sorted(elementsOf(initial)), bagHandle), elements: initial }
}
/**
 * Creates a family of `count` bags.
 *
 * @example
 * state: (c) => ({ inbox: bags<string>(c.nodes) })
 */
export function bags<T>(count: number, initial: Contents<T> = []): FamilySlot<FamilyView<BagView<T>>, FamilyDraft<BagDraft<T>>> {
  return family(count, (index) => bag(contentsOf(initial, index)))
}

/**
 * Creates a queue slot. It changes through `push` and `shift`.
 *
 * @example
 * state: () => ({ jobs: fifo([1, 2]) }),
 * actions: (on) => ({ run: on.action({ over: (s) => s.jobs.front, then: (s) => { s.jobs.shift() } }) })
 */
export function fifo<T>(initial: Iterable<T> = []): AccumulatorSlot<FifoView<T>, FifoDraft<T>> {
  return { ...accumulator(fifoKind, () => elementsOf(initial), fifoHandle), elements: initial }
}
/**
 * Creates a family of `count` fifos.
 *
 * @example
 * state: (c) => ({ channel: fifos<string>(c.nodes) })
 */
export function fifos<T>(count: number, initial: Contents<T> = []): FamilySlot<FamilyView<FifoView<T>>, FamilyDraft<FifoDraft<T>>> {
  return family(count, (index) => fifo(contentsOf(initial, index)))
}

/**
 * Creates a set slot. Elements are compared by value, and insertion order does not matter.
 *
 * @example
 * state: () => ({ votes: set<{ from: number; to: number }>() })
 */
export function set<T>(initial: Iterable<T> = []): AccumulatorSlot<SetView<T>, SetDraft<T>> {
  return { ...accumulator(setKind, () => elementsOfSet(initial), setHandle), elements: initial }
}
/**
 * Creates a family of `count` sets.
 *
 * @example
 * state: (c) => ({ seen: sets<number>(c.nodes, (i) => [i]) })
 */
export function sets<T>(count: number, initial: Contents<T> = []): FamilySlot<FamilyView<SetView<T>>, FamilyDraft<SetDraft<T>>> {
  return family(count, (index) => set(contentsOf(initial, index)))
}

/** A set whose elements are mostly known in advance. `others` lists the elements that were not expected. */
export interface KnownSet<T> extends SetDraft<T> {
  readonly others: readonly T[]
}
/** Creates a set slot whose expected elements, `among`, are each stored in a separate slot by the engine. */
export function setAmong<T>(initial: Iterable<T>, among: Iterable<T>): AccumulatorSlot<KnownSet<T>, KnownSet<T>> {
  const known = elementsOf(among)
  return { kind: 'accumulator', type: knownSetKind(known), initial: () => elementsOfSet(initial), handle: setHandle, among: known }
}

/** Creates a family of message sets in which a message stays after delivery. */
export function inboxes<T>(count: number, initial: Contents<T>): FamilySlot<FamilyView<SetView<T>>, FamilyDraft<SetDraft<T>>> {
  return family(count, (index) => accumulator(inboxKind, () => elementsOfSet(contentsOf(initial, index)), setHandle))
}

/**
 * Creates a slot of any accumulator kind. `handle` builds the object that model functions receive from the kind's operations and queries.
 */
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

/**
 * Returns `count` consecutive IDs, starting at `first`.
 *
 * @example
 * ids(3) // [0, 1, 2]
 * ids(2, 3) // [3, 4], such as two clients numbered after three servers
 */
export function ids(count: number, first: number = 0): Id[] {
  // Usually caused by a misspelt name. It would silently produce no slots or actions.
  for (const given of [count, first])
    if (given === undefined || Number.isNaN(Number(given))) fail('bad-model', `expected a number of slots or ids, got ${given}`)
  // Models call this in guards, and `Array.from` is many times slower. The array rejects a length such as Infinity.
  const all = new Array<Id>(Math.max(0, Math.trunc(count)))
  for (let index = 0; index < all.length; index++) all[index] = (Number(first) + index) as Id
  return all
}

/**
 * Validates a computed number and gives it the type `Id`.
 *
 * @example
 * s.client[id(to - c.servers)].isDone = true
 */
export function id(number: number): Id {
  if (Number.isInteger(number) && number >= 0) return number as Id
  return fail('bad-model', `id(${number}): an id must be a non-negative integer`)
}

/** Maps each kind of slot to a member that distinguishes such a slot from user data that happens to have the same `kind`. */
const slotMembers: ReadonlyMap<unknown, string> = new Map([
  ['cell', 'alternatives'],
  ['accumulator', 'handle'],
  ['family', 'members'],
  ['composite', 'view'],
])

export function isSlot(value: unknown): value is Slot<unknown, unknown> {
  if (typeof value !== 'object' || value === null || !('kind' in value)) return false
  const member = slotMembers.get(value.kind)
  if (member === undefined || !(member in value)) return false
  return value.kind !== 'family' || Object.values((value as FamilySlot<unknown, unknown>).members ?? [null]).every(isSlot)
}

export function isAnyOf<T>(value: T | AnyOf<T>): value is AnyOf<T> {
  return typeof value === 'object' && value !== null && '~anyOf' in value && Array.isArray((value as Partial<AnyOf<T>>)['~anyOf'])
}

function elementsOfSet(initial: Iterable<unknown>): Elements {
  return elementsOf(initial).reduce<Elements>((all, element) => setAdd(all, element), [])
}

function contentsOf<T>(initial: Contents<T>, index: Id): Iterable<T> {
  return typeof initial === 'function' ? initial(index) : initial
}

export function family<View, Draft>(count: number, make: (index: Id) => Slot<unknown, unknown>): FamilySlot<View, Draft> {
  return { kind: 'family', members: ids(count).map(make) }
}
