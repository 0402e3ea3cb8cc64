/**
 * Values of cells as `then` sees them: mutable copies behind proxies that tell what is read and remember what is set. An
 * action that looks at two fields and sets a third then has one outcome for all values that agree on those two: a patch,
 * which is applied to whatever the rest of the value is.
 *
 * Not immer here: its drafts of several values do not survive being moved into one another, and count every copy as a read.
 */
import { UserError } from '../../core/errors.ts'
import { type Json, plain, type Reveal } from '../../core/json.ts'
import { fail, outdatedText } from '../language/call.ts'
import { View } from '../language/view.ts'
import { nobody, Place } from './access-path.ts'
import type { TermTable } from './terms.ts'

/** Sets the member at a path to a value, given as a term, removes it, or cuts an array to a length. */
export type DraftChange =
  | { readonly path: readonly string[]; readonly set: number }
  | { readonly path: readonly string[]; readonly remove: true }
  | { readonly path: readonly string[]; readonly length: number }

/** Changes of which none is inside of what another one replaces, so that their order does not matter. */
export interface DraftChanges {
  readonly all: readonly DraftChange[]
  /** Equal only for equal changes that were made in the same order. */
  readonly key: string
  /** Whether what was read shows that the value is another one afterwards. */
  readonly isEvident: boolean
}

/** Is told of every look at what the state held when `then` began. */
export interface DraftReads {
  /** A look at a member: a primitive, or only the kind of value (with its length, for arrays). */
  peek(place: Place): void
  wasPeeked(place: Place): boolean
  keys(place: Place): void
  whole(place: Place): void
  /** See `SharingDetector.assumeUnshared`. */
  assumeUnshared(createError: () => Error): boolean
  /** A look at a member that a value, as it is now, has not. */
  missing(place: Place, name: string, value: object): void
}

type Members = Record<string, unknown>

export class Drafts {
  readonly reads: DraftReads
  /** By the copies that stand in other copies. */
  parts: Map<unknown, Part> = new Map()
  /** Those of which a member was assigned or deleted. */
  readonly touched: Part[] = []
  /** The number of the run. */
  run = 0
  /** The objects that were assigned to a cell or to a part of one in this run. */
  readonly stored: object[] = []
  readonly #terms: TermTable

  constructor(reads: DraftReads, terms: TermTable) {
    this.reads = reads
    this.#terms = terms
  }

  /** Forgets everything: another run begins. */
  clear(): void {
    this.run++
    this.stored.length = 0
    if (this.parts.size > 0) this.parts = new Map()
    this.touched.length = 0
  }

  /** The draft of the value at a place. */
  open(place: Place, value: object): object {
    return new Part(this, place, value).proxy
  }

  /** A copy to work on of data that belongs to nobody, such as a constant that a model assigns and then changes. */
  adopt(value: object): object {
    return this.open(new Place(nobody), value)
  }

  /** Whether any member was assigned or deleted. */
  get isTouched(): boolean {
    return this.touched.length > 0
  }

  /** Whether a value is a draft, or was assigned to a member of one. */
  holds(value: object): boolean {
    return this.partOf(value) !== undefined || [...this.parts.values()].some(({ copy }) => Object.values(copy).includes(value))
  }

  /** What was changed inside of a draft. */
  changes(draft: object, where: string): DraftChanges {
    const root = this.partOf(draft)
    const all: DraftChange[] = []
    let key = ''
    let isEvident = false
    for (const part of this.touched) {
      if (rootOf(part) !== root) continue
      key += this.#addChanges(part, where, all)
      isEvident ||= this.#isSeenToChange(part)
    }
    return { all, key, isEvident }
  }

  /** The data behind a part of the state as it is now; reading it whole. */
  readonly reveal: Reveal = (value) => {
    const part = this.#find(value)
    return part === undefined ? undefined : this.#settled(part, new Set())
  }

  /** The part of which a value is the draft. */
  partOf(value: unknown): Part | undefined {
    const part = View.of(value)
    if (!(part instanceof Part) || part.drafts !== this) return undefined
    part.requireCurrent()
    return part
  }

  #find(value: object): Part | undefined {
    return this.parts.get(value) ?? this.partOf(value)
  }

  #isSeenToChange({ place, value, copy, assigned, isArray }: Part): boolean {
    if (isArray && copy.length !== (value as unknown[]).length) return true
    for (const key of assigned) {
      const before = (value as Members)[key]
      if (typeof before !== 'object' && before !== copy[key] && this.reads.wasPeeked(place.member(key))) return true
    }
    return false
  }

  /** Adds the changes of members of a part. Returns their key. */
  #addChanges({ place, copy, assigned, isArray }: Part, where: string, changes: DraftChange[]): string {
    let text = ''
    if (isArray) {
      const { length } = copy as unknown as unknown[]
      // A hole is refused, in the words of `plain`.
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

  #settled(part: Part, inside: Set<Part>): Json {
    if (inside.has(part))
      throw new UserError('not-plain-data', 'a value contains itself; states, messages and arguments hold plain JSON data only')
    this.reads.whole(part.place)
    if (!part.isChanged && part.place.slot !== nobody) return part.value as Json
    const within = new Set(inside).add(part)
    const reveal: Reveal = (value) => {
      const inner = this.#find(value)
      return inner === undefined ? undefined : this.#settled(inner, within)
    }
    return plain(part.isArray ? [...(part.copy as unknown as unknown[])] : { ...part.copy }, 'value', reveal)
  }
}

const none: Set<string> = new Set()

/** The draft that a part is still in where it was when `then` began, if it is. */
function rootOf(part: Part): Part | null {
  let { parent } = part
  let inner = part
  while (parent !== null) {
    if (parent.copy[inner.name] !== inner.copy || parent.assigned.has(inner.name)) return null
    inner = parent
    parent = inner.parent
  }
  return inner
}

/** A part of the state: where it was when `then` began, and a copy whose members are copied when they are looked at. */
class Part extends View {
  readonly drafts: Drafts
  readonly place: Place
  readonly value: object
  readonly copy: Members
  /** The part that it is a member of. */
  readonly parent: Part | null
  readonly name: string
  /** Members that are no longer what the state says. */
  assigned: Set<string> = none
  /** Whether a member was assigned, of it or of a part that was inside of it. */
  isChanged = false
  readonly #run: number

  constructor(drafts: Drafts, place: Place, value: object, parent: Part | null = null, name = '') {
    super(Array.isArray(value))
    this.drafts = drafts
    this.parent = parent
    this.name = name
    this.#run = drafts.run
    this.place = place
    this.value = value
    // Not `slice`, which takes twenty times as long for a frozen array.
    this.copy = (this.isArray ? [...(value as unknown[])] : { ...value }) as Members
    drafts.parts.set(this.copy, this)
  }

  override isTracedIn(list: View): boolean {
    return this.parent === list
  }

  override isDistinctFromCopies(list: View, createError: () => Error): boolean {
    return list instanceof Part && this.drafts.reads.assumeUnshared(createError)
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
    // Methods and the length of an array are no members; the length is known from the look at the array.
    if (this.isArray && (key === 'length' || !Object.hasOwn(copy, key))) return copy[key]
    this.#look(key)
    const value = copy[key]
    if (typeof value !== 'object' || value === null || !Object.hasOwn(copy, key)) return value
    const known = drafts.parts.get(value)
    if (known !== undefined) return known.proxy
    if (this.assigned.has(key)) return value
    const inner = new Part(drafts, this.place.member(key), value, this, key)
    copy[key] = inner.copy
    return inner.proxy
  }

  /** What was there does not matter: whether a step changes the state is found out when its effect is known. */
  protected write(key: string, value: unknown): void {
    if (this.isArray && key !== 'length' && Number.isNaN(Number(key)))
      fail('not-plain-data', `assigns "${key}" of an array, which keeps only its elements; use a record for named members`)
    this.#noteAssigned(key)
    if (typeof value === 'object' && value !== null) this.drafts.stored.push(value)
    Reflect.set(this.copy, key, this.drafts.partOf(value)?.copy ?? value)
  }

  #noteAssigned(key: string): void {
    this.requireCurrent()
    if (this.assigned === none) {
      this.assigned = new Set()
      this.drafts.touched.push(this)
      for (let part: Part | null = this; part !== null; part = part.parent) part.isChanged = true
    }
    this.assigned.add(key)
  }

  requireCurrent(): void {
    if (this.#run !== this.drafts.run) fail('impure', outdatedText)
  }
}
