/**
 * The state object that a model function receives. Each call gets new objects for the state, its families and its collections, created on first
 * use, so a cache that is keyed by one of them never answers for another state.
 */
import { suggest } from '../../../core/names.ts'
import { slotAccessKey } from '../codecs.ts'
import { heapKey, type PlainHeap } from '../plain/plain-heap.ts'
import type { AccumulatorSlot, CellSlot, CompositeSlot, Slot, SlotAccess } from '../slots.ts'
import { calls, fail, rethrow } from './call.ts'
import { watchForMessages } from './mistakes.ts'
import { readUnknown } from './strict-members.ts'
import { arrayKeys, indexOfKey, View } from './view.ts'

/** A slot of the layout, with the slots inside it. */
export interface SlotNode {
  readonly name: string
  readonly slot: Slot<unknown, unknown>
  /** The node's ID, which is unique within the layout. */
  readonly id: number
  /** The index of the first flattened slot that the node covers. The last is `to - 1`. */
  readonly from: number
  readonly to: number
  readonly members: readonly SlotNode[]
  readonly parts: ReadonlyMap<string, SlotNode>
}

/** Lazily creates and caches the views through which one call of a model function accesses a state and its non-cell slots. */
export class StateObjects implements SlotAccess {
  /**
   * The state on the other side of the step, or `null` outside a step property. Slots that the step leaves unchanged are the same object in
   * both.
   */
  twin: { readonly objects: StateObjects; readonly isUnchanged: (slot: number) => boolean } | null = null
  readonly #access: SlotAccess
  /** The views created so far, by node ID. */
  #objects: (object | undefined)[] = []
  /** Caches the record of each composite slot's parts, indexed by the slot's node ID. */
  readonly #parts: (object | undefined)[] = []

  /** Whether `renew` has been called, so that the views of parts serve many calls. */
  #isReused = false

  /** The heap that holds the state's plain fields, if it has any. */
  readonly heap: PlainHeap | undefined

  constructor(access: SlotAccess, heap: PlainHeap | undefined) {
    this.heap = heap
    this.#access = heap?.slots ?? access
  }

  /**
   * Creates the state object that a model function receives.
   * @param isOptional whether a missing slot exists with other constants or bugs, and therefore reads as `undefined`
   */
  createRoot(nodes: ReadonlyMap<string, SlotNode>, isOptional: (name: string) => boolean): Record<string, unknown> {
    const root = new StateHandle(this, nodes, isOptional).expose() as Record<string, unknown>
    if (this.heap !== undefined) this.heap.root = root
    return root
  }

  get access(): SlotAccess {
    return this.#access
  }

  read(node: SlotNode): unknown {
    if (this.heap !== undefined && (node.slot as CellSlot<unknown>).isPlain) return this.heap.read(node.from)
    if (node.slot.kind === 'cell') return this.#access.get(node.from)
    this.#objects[node.id] ??= this.#fromTwin(node) ?? this.#create(node)
    return this.#objects[node.id]
  }

  write(node: SlotNode, value: unknown): void {
    if (this.heap !== undefined && (node.slot as CellSlot<unknown>).isPlain) this.heap.write(node.from, value)
    else if (node.slot.kind === 'cell') this.set(node.from, value)
    // As in `s.seen = s.seen.add(x)`.
    else if (value !== this.read(node)) {
      const remedy = node.slot.kind === 'family' ? `change its members instead, as in s.${node.name}[i]` : 'call its operations instead'
      fail('bad-operation', `assigns ${node.name}, which is not a cell; ${remedy}`)
    }
  }

  // Handles reach their slots through the following methods, so a model cannot swallow an error from any kind of slot.

  get(slot: number): unknown {
    return this.#access.get(slot)
  }

  set(slot: number, value: unknown): void {
    try {
      this.#access.set(slot, value)
    } catch (error) {
      rethrow(error)
    }
  }

  operate(slot: number, operation: string, argument: unknown): void {
    try {
      this.#access.operate(slot, operation, argument)
      calls.version++
      if (calls.current?.isCloning) for (const update of calls.current.afterOperation) update()
    } catch (error) {
      rethrow(error)
    }
  }

  query(slot: number, query: string, argument: unknown): ReturnType<SlotAccess['query']> {
    try {
      return this.#access.query(slot, query, argument)
    } catch (error) {
      return rethrow(error)
    }
  }

  #fromTwin({ id, from, to, slot: declared }: SlotNode): object | undefined {
    const { twin } = this
    const known = twin === null ? undefined : twin.objects.#objects[id]
    if (known === undefined) return undefined
    // Whether both states have the same network object tells a step property whether the messages have changed.
    const usage = (declared as { readonly info?: { readonly usage: { reads: number; readonly isWatched: boolean } } }).info?.usage
    if (usage?.isWatched) usage.reads++
    for (let slot = from; slot < to; slot++) if (!twin?.isUnchanged(slot)) return undefined
    return known
  }

  #create(node: SlotNode): object {
    const { slot } = node
    if (slot.kind === 'family') return new FamilyHandle(this, node).expose()
    if (slot.kind === 'accumulator') return (slot as AccumulatorSlot<unknown, unknown>).handle(this, node.from)
    this.#parts[node.id] ??= this.#isReused ? this.#createParts(node) : new StateHandle(this, node.parts, isAlwaysOptional).expose()
    return (slot as CompositeSlot<unknown, unknown>).view(this.#parts[node.id] as Record<string, unknown>)
  }

  /** Returns the parts of a composite slot as an ordinary record, which is slower to create than a proxy but faster to use. */
  #createParts({ parts }: SlotNode): object {
    const record = {}
    for (const [name, part] of parts) {
      const descriptor: PropertyDescriptor =
        part.members[0]?.slot.kind === 'accumulator'
          ? { value: part.members.map((member) => this.read(member)) }
          : { get: () => this.read(part), set: (value) => this.write(part, value) }
      Object.defineProperty(record, name, { ...descriptor, enumerable: true })
    }
    return record
  }

  /** Prepares these objects for another call of a model function; see `renewState`. */
  renew(): void {
    if (!this.#isReused) this.#parts.length = 0
    this.#isReused = true
    this.#objects = []
  }
}

/**
 * Returns a state object for another call, with the same access and heap. The views of the parts of networks and disks are reused, because
 * the model never sees them. Neither call may use native objects.
 */
export function renewState(s: object): Record<string, unknown> {
  return (View.of(s) as StateHandle).renew()
}

const isAlwaysOptional = (): boolean => true

class StateHandle extends View {
  readonly #objects: StateObjects
  readonly #nodes: ReadonlyMap<string, SlotNode>
  readonly #isOptional: (name: string) => boolean

  constructor(objects: StateObjects, nodes: ReadonlyMap<string, SlotNode>, isOptional: (name: string) => boolean) {
    super(false)
    this.#objects = objects
    this.#nodes = nodes
    this.#isOptional = isOptional
  }

  renew(): Record<string, unknown> {
    this.#objects.renew()
    return this.#objects.createRoot(this.#nodes, this.#isOptional)
  }

  protected read(key: string): unknown {
    const node = this.#nodes.get(key)
    if (node !== undefined) return this.#objects.read(node)
    if (key in this.getPrototypeOf()) return Reflect.get(this.getPrototypeOf(), key, this.proxy)
    return this.#isOptional(key) ? undefined : readUnknown(key, this.get, () => this.#unknownText(key))
  }

  override getPrototypeOf(): object {
    return this.#objects.heap?.fields.prototype ?? Object.prototype
  }

  protected override hiddenKeys(): readonly symbol[] {
    return [heapKey, slotAccessKey]
  }

  protected override readSymbol(key: symbol): unknown {
    if (key === heapKey) return this.#objects.heap
    return key === slotAccessKey ? this.#objects.access : super.readSymbol(key)
  }

  protected owns(key: string): boolean {
    return this.#nodes.has(key)
  }

  protected keys(): string[] {
    return [...this.#nodes.keys()]
  }

  protected write(key: string, value: unknown): void {
    const node = this.#nodes.get(key)
    if (node !== undefined) this.#objects.write(node, value)
    else (findSetter(this.getPrototypeOf(), key) ?? fail('bad-model', this.#unknownText(key))).call(this.proxy, value)
  }

  protected remove(key: string): void {
    if (this.#nodes.has(key)) fail('bad-operation', `deletes the slot ${key}; assign null to it instead`)
  }

  #unknownText(key: string): string {
    return `unknown ${this.#objects.heap === undefined ? 'slot' : 'field'} "${key}"${suggest(key, this.keys())}`
  }
}

function findSetter(prototype: object | null, key: string): ((value: unknown) => void) | undefined {
  if (prototype === null || prototype === Object.prototype) return undefined
  return Object.getOwnPropertyDescriptor(prototype, key)?.set ?? findSetter(Object.getPrototypeOf(prototype), key)
}

type Visitor = (member: unknown, index: number, family: unknown) => unknown
type Reducer = (result: unknown, member: unknown, index: number, family: unknown) => unknown

/** The original `every` and `some` of arrays, saved because a check replaces them with slower wrappers. */
const quantifiers = { every: Array.prototype.every, some: Array.prototype.some }
const resizers = new Set(['pop', 'push', 'shift', 'unshift'])

class FamilyHandle extends View {
  readonly #objects: StateObjects
  readonly #node: SlotNode

  constructor(objects: StateObjects, node: SlotNode) {
    super(true)
    this.#objects = objects
    this.#node = node
  }

  protected read(key: string): unknown {
    const { members, name } = this.#node
    const index = indexOfKey(key)
    if (index >= 0) return index < members.length ? this.#objects.read(members[index] as SlotNode) : undefined
    switch (key) {
      case 'length':
        return members.length
      case 'count':
        return (test: Visitor) => members.filter(this.#visiting(test, undefined)).length
      // The generic methods go through two traps per member, and guards and properties call these most.
      case 'every':
      case 'some':
        return (visit: Visitor, self?: unknown) => quantifiers[key].call(members, this.#visiting(watchForMessages(key, visit, self), self))
      case 'findIndex':
      case 'flatMap':
      case 'forEach':
      case 'map':
        return (visit: Visitor, self?: unknown) => (members[key] as typeof members.map)(this.#visiting(visit, self))
      case 'filter':
        return (visit: Visitor, self?: unknown) => this.#filter(visit, self)
      case 'reduce':
      case 'reduceRight':
        return (combine: Reducer, ...initial: unknown[]) => this.#reduce(key, combine, initial)
    }
    if (resizers.has(key)) return () => this.#rejectResizing(`calls ${key}()`)
    if (key in Array.prototype || !Number.isNaN(Number(key))) return Reflect.get(Array.prototype, key)
    return readUnknown(key, this.get, () => `${name} is a family of slots: unknown member "${key}"; did you mean ${name}[i].${key}?`)
  }

  protected override hiddenKeys(): readonly string[] {
    return ['count', ...resizers]
  }

  protected owns(key: string): boolean {
    const index = indexOfKey(key)
    return index < 0 ? key === 'length' : index < this.#node.members.length
  }

  protected keys(): string[] {
    return arrayKeys(this.#node.members.length)
  }

  protected write(key: string, value: unknown): void {
    const { members, name } = this.#node
    const member = members[indexOfKey(key)]
    if (member !== undefined) this.#objects.write(member, value)
    else if (key !== 'length') fail('bad-model', `${name} has no member ${key}; to change its length, keep an array in a cell`)
    else if (value !== members.length) this.#rejectResizing('assigns length')
  }

  protected remove(): void {
    this.#rejectResizing('deletes a member')
  }

  #visiting(visit: Visitor, self: unknown): (member: SlotNode, index: number) => unknown {
    // The array method then throws its own TypeError.
    if (typeof visit !== 'function') return visit
    return (member, index) => visit.call(self, this.#objects.read(member), index, this.proxy)
  }

  #filter(test: Visitor, self: unknown): unknown[] {
    if (typeof test !== 'function') return [].filter(test)
    const kept: unknown[] = []
    this.#node.members.forEach((member, index) => {
      const value = this.#objects.read(member)
      if (test.call(self, value, index, this.proxy)) kept.push(value)
    })
    return kept
  }

  #reduce(method: 'reduce' | 'reduceRight', combine: Reducer, initial: readonly unknown[]): unknown {
    const { members } = this.#node
    if (typeof combine !== 'function' || members.length === 0) return Reflect.apply(Array.prototype[method], [], [combine, ...initial])
    let result = initial[0]
    for (let i = 0; i < members.length; i++) {
      const index = method === 'reduce' ? i : members.length - 1 - i
      const value = this.#objects.read(members[index] as SlotNode)
      result = i === 0 && initial.length === 0 ? value : combine(result, value, index, this.proxy)
    }
    return result
  }

  #rejectResizing(change: string): never {
    return fail('bad-operation', `${change} of ${this.#node.name}, a family of fixed length; to change the length, keep an array in a cell`)
  }
}
