/**
 * The values of cells as `then` receives them: lazy mutable copies behind proxies that record reads and writes. An effect that reads two
 * fields and sets a third yields a patch, which is valid for every value that agrees on those two fields.
 *
 * Immer is not used because its drafts of several values cannot be moved into one another, and because copying a draft would count as
 * reading it.
 */
import { UserError } from '../../core/errors.ts'
import { type Json, plain, type Reveal } from '../../core/json.ts'
import { fail, outdatedText } from '../language/calls/call.ts'
import { View } from '../language/calls/view.ts'
import type { TermTable } from '../values/terms.ts'
import { AccessPath, noSlot } from './access-path.ts'

/** Sets the member at a path to a term, removes it, or sets the length of an array. */
export type DraftChange =
  | { readonly path: readonly string[]; readonly set: number }
  | { readonly path: readonly string[]; readonly remove: true }
  | { readonly path: readonly string[]; readonly length: number }

/** The changes to one cell. None lies inside a member that another replaces, so their order does not matter. */
export interface DraftChanges {
  readonly all: readonly DraftChange[]
  /** A cache key for the changes. Equal keys imply equal changes. Equal changes made in another order may have different keys. */
  readonly key: string
  /** Whether the read set alone proves that the changes alter the value. */
  readonly isEvident: boolean
}

/** Receives every read of the values that the state had when the effect began. */
export interface DraftReads {
  /** Records a shallow read: a primitive's value, or the kind of an object and the length of an array. */
  peek(place: AccessPath): void
  wasPeeked(place: AccessPath): boolean
  keys(place: AccessPath): void
  whole(place: AccessPath): void
  /** Records the read of a member that the current value does not have. */
  missing(place: AccessPath, name: string, value: object): void
}

type Members = Record<string, unknown>

/** The drafts of one run of an effect. */
export class Drafts {
  readonly reads: DraftReads
  /** Maps each working copy to its draft. Copies contain other copies, never proxies of drafts. */
  parts: Map<unknown, DraftNode> = new Map()
  /** The drafts in which a member was assigned or deleted. */
  readonly touched: DraftNode[] = []
  /** Counts runs, so that a draft from an earlier run can be rejected. */
  run = 0
  readonly #terms: TermTable

  constructor(reads: DraftReads, terms: TermTable) {
    this.reads = reads
    this.#terms = terms
  }

  /** Invalidates all drafts for a new run. */
  clear(): void {
    this.run++
    if (this.parts.size > 0) this.parts = new Map()
    this.touched.length = 0
  }

  /** Returns a draft of the value at a path. */
  open(place: AccessPath, value: object): object {
    return new DraftNode(this, place, value).proxy
  }

  /** Returns a draft of data outside the state, such as a constant that an effect assigns and then changes. */
  adopt(value: object): object {
    return this.open(new AccessPath(noSlot), value)
  }

  /** Whether any member was assigned or deleted. */
  get isTouched(): boolean {
    return this.touched.length > 0
  }

  /** Whether a value is a draft, or was assigned to a member of one. */
  holds(value: object): boolean {
    return this.partOf(value) !== undefined || [...this.parts.values()].some(({ copy }) => Object.values(copy).includes(value))
  }

  /** Returns the changes made inside a cell's draft. `where` names the cell in errors. */
  changes(draft: object, where: string): DraftChanges {
    const root = this.partOf(draft)
    const all: DraftChange[] = []
    let key = ''
    let isEvident = false
    for (const part of this.touched) {
      if (rootOf(part) !== root) continue
      key += this.#addChanges(part, where, all)
      isEvident ||= this.#isProvablyChanged(part)
    }
    return { all, key, isEvident }
  }

  /** Returns the current data behind a draft, and records a read of all of it. */
  readonly reveal: Reveal = (value) => {
    const part = this.#find(value)
    return part === undefined ? undefined : this.#currentValue(part, new Set())
  }

  /** Returns the node behind a draft proxy, or `undefined` for any other value. Fails for a draft of an earlier run. */
  partOf(value: unknown): DraftNode | undefined {
    const part = View.of(value)
    if (!(part instanceof DraftNode) || part.drafts !== this) return undefined
    part.requireCurrent()
    return part
  }

  #find(value: object): DraftNode | undefined {
    return this.parts.get(value) ?? this.partOf(value)
  }

  #isProvablyChanged({ place, value, copy, assigned, isArray }: DraftNode): boolean {
    if (isArray && copy.length !== (value as unknown[]).length) return true
    for (const key of assigned) {
      const before = (value as Members)[key]
      if (typeof before !== 'object' && before !== copy[key] && this.reads.wasPeeked(place.member(key))) return true
    }
    return false
  }

  /** Appends the changes to a node's direct members, and returns their key. */
  #addChanges({ place, copy, assigned, isArray }: DraftNode, where: string, changes: DraftChange[]): string {
    let text = ''
    if (isArray) {
      const { length } = copy as unknown as unknown[]
      // `plain` throws the error for a hole.
      for (let i = 0; i < length; i++) if (copy[i] === undefined) plain(copy[i], `${[where, ...place.path].join('.')}[${i}]`)
      text += `${place.id}#${length} `
      changes.push({ path: place.path, length })
    }
    for (const key of assigned) {
      if (isArray && (key === 'length' || !Object.hasOwn(copy, key))) continue
      const member = place.member(key)
      const { path } = member
      if (Object.hasOwn(copy, key)) {
        const set = this.#terms.of(copy[key], `${where}.${member.dotted}`, this.reveal)
        text += `${member.id}=${set} `
        changes.push({ path, set })
      } else {
        text += `${member.id}- `
        changes.push({ path, remove: true })
      }
    }
    return text
  }

  #currentValue(part: DraftNode, inside: Set<DraftNode>): Json {
    if (inside.has(part))
      throw new UserError(
        'not-plain-data',
        'a value contains itself; slots, their messages and arguments hold only JSON; use a plain field for other values',
      )
    this.reads.whole(part.place)
    if (!part.isChanged && part.place.slot !== noSlot) return part.value as Json
    const within = new Set(inside).add(part)
    const reveal: Reveal = (value) => {
      const inner = this.#find(value)
      return inner === undefined ? undefined : this.#currentValue(inner, within)
    }
    return plain(part.isArray ? [...(part.copy as unknown as unknown[])] : { ...part.copy }, 'value', reveal)
  }
}

const none: Set<string> = new Set()

/** Returns the root draft of a node, or `null` if the node or an ancestor was moved or replaced. */
function rootOf(part: DraftNode): DraftNode | null {
  let { parent } = part
  let inner = part
  while (parent !== null) {
    if (parent.copy[inner.name] !== inner.copy || parent.assigned.has(inner.name)) return null
    inner = parent
    parent = inner.parent
  }
  return inner
}

/** The draft of one object: its original path and value, and a shallow copy whose members are copied on first read. */
class DraftNode extends View {
  readonly drafts: Drafts
  readonly place: AccessPath
  readonly value: object
  readonly copy: Members
  /** The draft that originally contained this object, under the key `name`. */
  readonly parent: DraftNode | null
  readonly name: string
  /** The members that were assigned or deleted. Reading them does not read the state. */
  assigned: Set<string> = none
  /** Whether a member of this node or of an original descendant was assigned or deleted. */
  isChanged = false
  readonly #run: number

  constructor(drafts: Drafts, place: AccessPath, value: object, parent: DraftNode | null = null, name = '') {
    super(Array.isArray(value))
    this.drafts = drafts
    this.parent = parent
    this.name = name
    this.#run = drafts.run
    this.place = place
    this.value = value
    // `slice` takes twenty times as long on a frozen array.
    this.copy = (this.isArray ? [...(value as unknown[])] : { ...value }) as Members
    drafts.parts.set(this.copy, this)
  }

  protected read(key: string): unknown {
    const value = this.#member(key)
    if (value === undefined) this.drafts.reads.missing(this.place, key, this.copy)
    return value
  }

  protected remove(key: string): void {
    this.#noteAssigned(key)
    Reflect.deleteProperty(this.copy, key)
  }

  protected owns(key: string): boolean {
    if (this.isArray) this.requireCurrent()
    else this.#look(key)
    return Object.hasOwn(this.copy, key)
  }

  protected keys(): string[] {
    this.requireCurrent()
    this.drafts.reads.keys(this.place)
    return Object.getOwnPropertyNames(this.copy)
  }

  #look(key: string): void {
    this.requireCurrent()
    if (!this.assigned.has(key)) this.drafts.reads.peek(this.place.member(key))
  }

  #member(key: string): unknown {
    const { copy, drafts } = this
    this.requireCurrent()
    // Methods are not data, and the length was recorded when the array was reached.
    if (this.isArray && (key === 'length' || !Object.hasOwn(copy, key))) return copy[key]
    this.#look(key)
    const value = copy[key]
    if (typeof value !== 'object' || value === null || !Object.hasOwn(copy, key)) return value
    const known = drafts.parts.get(value)
    if (known !== undefined) return known.proxy
    if (this.assigned.has(key)) return value
    const inner = new DraftNode(drafts, this.place.member(key), value, this, key)
    copy[key] = inner.copy
    return inner.proxy
  }

  /** Assigns a member of the draft without reading its old value. The engine determines later whether the step changed the state. */
  protected write(key: string, value: unknown): void {
    if (this.isArray && key !== 'length' && Number.isNaN(Number(key)))
      fail('not-plain-data', `assigns "${key}" of an array, but only its elements are stored; use a record for named members`)
    this.#noteAssigned(key)
    Reflect.set(this.copy, key, this.drafts.partOf(value)?.copy ?? value)
  }

  #noteAssigned(key: string): void {
    this.requireCurrent()
    if (this.assigned === none) {
      this.assigned = new Set()
      this.drafts.touched.push(this)
      for (let part: DraftNode | null = this; part !== null; part = part.parent) part.isChanged = true
    }
    this.assigned.add(key)
  }

  requireCurrent(): void {
    if (this.#run !== this.drafts.run) fail('impure', outdatedText)
  }
}
