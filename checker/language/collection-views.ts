/**
 * Bags, fifos and sets as model functions see them: a bag or a fifo is an array, and a set is a `Set`. Their contents are read on demand through
 * the queries of their kind, so a function depends only on the answers it used.
 */
import { inspect } from 'node:util'
import { canonicalKey, type Json } from '../../core/json.ts'
import { calls, fail, requireNative } from './calls/call.ts'
import { callerFile, readUnknown, unknownMemberText } from './calls/strict-members.ts'
import { arrayKeys, indexOfKey, View } from './calls/view.ts'
import { domain, domainOf, type SlotAccess } from './collections.ts'

type Elements = readonly Json[]

// Symbol.for: a user's model file may load a second copy of this module.
export const accessKey: unique symbol = Symbol.for('counterpoint.access') as never

/** Returns the slot behind a bag, fifo or set view, its accessor, and the name of the query that lists its members. */
function locate(collection: unknown): { readonly access: SlotAccess; readonly slot: number; readonly query: string } {
  const { slot, query } = domainOf(collection) as { slot: number; query: string }
  return { access: (collection as { [accessKey]: SlotAccess })[accessKey], slot, query }
}

/** Applies an operation without computing its return value, so that the caller does not depend on the contents of the collection. */
export function operateBlindly(collection: unknown, operation: string, argument: unknown): void {
  const { access, slot } = locate(collection)
  access.operate(slot, operation, argument)
}

/** The elements of a fifo, or the distinct elements of a bag or set. */
export function membersOf(collection: unknown): Elements {
  const { access, slot, query } = locate(collection)
  const members = access.query(slot, query, null) as Elements
  return Array.isArray(collection) && !('size' in collection) ? separateDuplicates(members) : members
}

const separated = new WeakMap<Elements, Elements>()
/** Maps an element of a collection to the copies that stand for its second, third and later occurrences. */
const duplicates = new WeakMap<object, Json[]>()

/**
 * Replaces repeated objects in a collection with copies. Equal elements are interned as one object, but each occurrence needs its own
 * identity for tests such as `a === b || a.id !== b.id`.
 */
function separateDuplicates(elements: Elements): Elements {
  if (elements.length < 2) return elements
  const known = separated.get(elements)
  if (known !== undefined) return known
  const counts = new Map<object, number>()
  const result = [...elements].map((element) => {
    if (typeof element !== 'object' || element === null) return element
    const earlier = counts.get(element) ?? 0
    counts.set(element, earlier + 1)
    if (earlier === 0) return element
    const copies = duplicates.get(element) ?? []
    duplicates.set(element, copies)
    copies[earlier - 1] ??= JSON.parse(JSON.stringify(element), (_, member) => Object.freeze(member)) as Json
    return copies[earlier - 1] as Json
  })
  separated.set(elements, result)
  return result
}

function requirePattern(given: unknown): object {
  if (typeof given === 'object' && given !== null && !Array.isArray(given)) return given
  return fail('bad-operation', 'where(...) needs a record of fields and their values, such as { kind: "vote" }')
}

const arrayMutators = new Set(['copyWithin', 'fill', 'pop', 'push', 'reverse', 'shift', 'sort', 'splice', 'unshift'])

/** A collection that reads like an array and changes only through its operations. */
abstract class ListHandle extends View {
  protected readonly access: SlotAccess
  protected readonly slot: number
  /** The query that lists the arguments for `over`, and the one that lists the array's elements. */
  readonly #queries: readonly [domain: string, elements: string]
  #elements: Elements = []
  #elementsVersion = -1

  constructor(access: SlotAccess, slot: number, queries: readonly [domain: string, elements: string]) {
    super(true)
    this.access = access
    this.slot = slot
    this.#queries = queries
  }

  /** The names of the methods and properties that `member` implements. They take precedence over those of arrays, such as `push`. */
  protected abstract readonly members: readonly string[]
  /** Describes how the collection can be changed. */
  protected abstract readonly remedy: string
  protected abstract member(name: string): unknown

  protected get elements(): Elements {
    if (this.#elementsVersion !== calls.version) {
      this.#elements = separateDuplicates(this.access.query(this.slot, this.#queries[1], null) as Elements)
      this.#elementsVersion = calls.version
    }
    return this.#elements
  }

  protected get length(): number {
    return this.#elementsVersion === calls.version ? this.#elements.length : (this.access.query(this.slot, 'size', null) as number)
  }

  protected iterate(): Iterator<Json> {
    return this.elements[Symbol.iterator]()
  }

  protected read(key: string): unknown {
    if (this.members.includes(key)) return this.member(key)
    if (key === 'length') return this.length
    const index = indexOfKey(key)
    if (index >= 0) return this.elements[index]
    if (arrayMutators.has(key)) return () => this.#reject(`calls ${key}()`)
    if (key in Array.prototype || !Number.isNaN(Number(key))) return Reflect.get(Array.prototype, key)
    return readUnknown(key, this.get, () => unknownMemberText(key, [...this.members.slice(0, 1), 'length', ...this.members.slice(1)]))
  }

  protected override hiddenKeys(): readonly (string | symbol)[] {
    return [...this.members, ...arrayMutators, domain, accessKey, Symbol.iterator]
  }

  protected override readSymbol(key: symbol): unknown {
    if (key === domain) return { slot: this.slot, query: this.#queries[0] }
    if (key === accessKey) return this.access
    return key === Symbol.iterator ? () => this.iterate() : super.readSymbol(key)
  }

  override has(target: object, key: string | symbol): boolean {
    return this.members.includes(key as string) || super.has(target, key)
  }

  protected owns(key: string): boolean {
    const index = indexOfKey(key)
    return index < 0 ? key === 'length' : index < this.length
  }

  protected keys(): string[] {
    return arrayKeys(this.length)
  }

  protected write(key: string): void {
    this.#reject(indexOfKey(key) < 0 ? `assigns ${key}` : 'assigns an element')
  }

  protected remove(): void {
    this.#reject('deletes an element')
  }

  #reject(change: string): never {
    return fail('bad-operation', `${change} of ${this.remedy}; for other changes, use a copy ([...x]) or keep an array in a cell`)
  }
}

const bagMembers = ['size', 'has', 'count', 'where', 'add', 'remove']
const bagQueries = ['members', 'all'] as const

class BagHandle extends ListHandle {
  protected readonly members = bagMembers
  protected readonly remedy = 'a bag, which changes only by add() and remove()'

  protected member(name: string): unknown {
    const { access, slot } = this
    if (name === 'size') return this.length
    if (name === 'where') return (pattern: unknown) => access.query(slot, name, requirePattern(pattern))
    if (name === 'add' || name === 'remove') return (element: unknown) => access.operate(slot, name, element)
    return (element: unknown) => access.query(slot, name, element)
  }
}

const fifoMembers = ['front', 'first', 'push', 'shift']
const fifoQueries = ['members', 'members'] as const
const frontQueries = ['front', 'front'] as const

class FifoHandle extends ListHandle {
  protected readonly members = fifoMembers
  protected readonly remedy = 'a fifo, which changes only by push() and shift()'
  #front: object | null = null
  #shifts = 0

  protected member(name: string): unknown {
    if (name === 'first') return this.#first()
    if (name === 'shift') return () => this.#shift()
    if (name === 'push') return (...elements: unknown[]) => this.#push(elements)
    this.#front ??= new FrontHandle(this.access, this.slot, frontQueries).expose()
    return this.#front
  }

  /** Iterates over the fifo. Like the iterator of an array, it also visits elements that are pushed meanwhile. */
  protected override *iterate(): Iterator<Json> {
    const shifts = this.#shifts
    for (let index = 0; index < this.elements.length + this.#shifts - shifts; index++) {
      // An array would now skip an element, which is hardly ever the intention.
      if (this.#shifts !== shifts)
        fail('bad-operation', 'shifts a fifo while iterating over it; use while (fifo.length > 0), or iterate over a copy ([...fifo])')
      yield this.elements[index] as Json
    }
  }

  #first(): Json | undefined {
    return (this.access.query(this.slot, 'front', null) as Elements)[0]
  }

  #shift(): Json | undefined {
    const first = this.#first()
    if (first === undefined) fail('bad-operation', 'shift() of an empty fifo; check its length first')
    this.access.operate(this.slot, 'shift', null)
    this.#shifts++
    if (calls.current !== null) calls.current.shifted = first
    return first
  }

  #push(elements: readonly unknown[]): number {
    const { length } = this
    for (const element of elements) this.access.operate(this.slot, 'push', element)
    return length + elements.length
  }
}

class FrontHandle extends ListHandle {
  protected readonly members = []
  protected readonly remedy = 'the front of a fifo, which cannot be changed'

  protected member(): undefined {}

  protected override get length(): number {
    return this.elements.length
  }
}

const setMembers = ['size', 'has', 'where', 'add', 'delete', 'clear', 'forEach', 'keys', 'values', 'entries']
/** The most elements that may be added to a set during a loop over it. A loop that adds one in each round would never end. */
const addedWhileIteratingMax = 1000

/**
 * The members of a set, and the proxy handler that exposes them lazily. Node recognizes a `Set` by an internal slot that no proxy has, so any
 * reflection on the proxy repeats the call with a native `Set` that has the same members.
 */
class SetHandle implements ProxyHandler<object> {
  readonly exposed: object
  readonly #access: SlotAccess
  readonly #slot: number
  readonly #native: Set<unknown> | null

  constructor(access: SlotAccess, slot: number) {
    this.#access = access
    this.#slot = slot
    this.#native = calls.current?.isNative === false ? null : this.#createNative()
    this.exposed = this.#native ?? new Proxy(lazySetTarget, this)
  }

  get(_: object, key: string | symbol): unknown {
    const member = this.#member(key)
    if (member !== undefined) return member
    if (key in Set.prototype) return requireNative()
    return typeof key === 'symbol' ? undefined : readUnknown(key, this.get, () => unknownMemberText(key, setMembers))
  }

  has(_: object, key: string | symbol): boolean {
    return key === Symbol.iterator || requireNative()
  }

  set(_: object, key: string | symbol): boolean {
    return fail('bad-model', unknownMemberText(String(key), setMembers))
  }

  getPrototypeOf(): never {
    return requireNative()
  }

  ownKeys(): never {
    return requireNative()
  }

  defineProperty(): never {
    return requireNative()
  }

  preventExtensions(): never {
    return requireNative()
  }

  #member(key: string | symbol): unknown {
    switch (key) {
      case domain:
        return { slot: this.#slot, query: 'members' }
      case accessKey:
        return this.#access
      case 'size':
        return this.#query('size', null)
      case 'others':
        return this.#query('others', null)
      case 'has':
        return this.#createHas()
      case 'where':
        return (pattern: unknown) => this.#query('where', requirePattern(pattern))
      case 'add':
        return (element: unknown) => {
          this.#operate('add', element)
          return this.exposed
        }
      case 'delete':
        return (element: unknown) => {
          const isPresent = this.#query('has', element)
          this.#operate('delete', element)
          return isPresent
        }
      case 'clear':
        return () => {
          for (const element of this.#elements()) this.#operate('delete', element)
        }
      case 'forEach':
        return (visit: (element: Json, same: Json, set: object) => void, self?: unknown) => {
          for (const element of this.#iterate()) visit.call(self, element, element, this.exposed)
        }
      case 'entries':
        return () => this.#entries()
      case 'keys':
      case 'values':
      case Symbol.iterator:
        return () => this.#iterate()
      case 'toJSON':
        return () => [...this.#elements()]
      default:
        return undefined
    }
  }

  #createHas(): (element: unknown) => boolean {
    const has = (element: unknown): boolean => {
      if (this.#query('has', element) === false) return false
      if (this.#native === null || Set.prototype.has.call(this.#native, element)) return true
      // Node's deep comparison of sets relies on `has` comparing objects by identity.
      return !callerFile(has).startsWith('node:internal/util/comparisons')
    }
    return has
  }

  #createNative(): Set<unknown> {
    const native = new Set<unknown>(this.#elements())
    for (const key of [...setMembers, 'others', 'toJSON', Symbol.iterator, domain, accessKey])
      Object.defineProperty(native, key, { get: () => this.#member(key), configurable: true })
    const length = (): undefined => readUnknown('length', length, () => unknownMemberText('length', setMembers))
    return Object.defineProperty(native, 'length', { get: length, configurable: true })
  }

  #query(name: string, argument: unknown): Json {
    return this.#access.query(this.#slot, name, argument)
  }

  #elements(): Elements {
    return this.#query('members', null) as Elements
  }

  #operate(name: string, element: unknown): void {
    this.#access.operate(this.#slot, name, element)
    if (this.#native === null) return
    Set.prototype.clear.call(this.#native)
    for (const one of this.#elements()) Set.prototype.add.call(this.#native, one)
  }

  /** Iterates over the set. Like the iterator of a `Set`, it skips elements that are deleted meanwhile and visits those that are added. */
  *#iterate(): Generator<Json, void, void> {
    const queue = [...this.#elements()]
    const { length } = queue
    let { version } = calls
    for (let index = 0; index < queue.length; index++) {
      yield queue[index] as Json
      if (version === calls.version) continue
      version = calls.version
      const current = new Map(this.#elements().map((element) => [canonicalKey(element), element]))
      const pending = queue.splice(index + 1)
      for (const visited of queue) current.delete(canonicalKey(visited))
      queue.push(...pending.filter((element) => current.delete(canonicalKey(element))), ...current.values())
      if (queue.length > length + addedWhileIteratingMax)
        fail('bad-operation', 'keeps adding to a set while iterating over it, so the loop never ends; iterate over a copy ([...set])')
    }
  }

  *#entries(): Generator<[Json, Json], void, void> {
    for (const element of this.#iterate()) yield [element, element]
  }
}

/** The target of the proxies for sets. It has an inspection hook, because `util.inspect` bypasses traps and looks at the target. */
const lazySetTarget: object = Object.create({ [inspect.custom]: requireNative })

export const bagHandle = (access: SlotAccess, slot: number): object => new BagHandle(access, slot, bagQueries).expose()
export const fifoHandle = (access: SlotAccess, slot: number): object => new FifoHandle(access, slot, fifoQueries).expose()
export const setHandle = (access: SlotAccess, slot: number): object => new SetHandle(access, slot).exposed
