/**
 * The shape of an object is everything about it except its members. The members are its contents (see `listContents`), with `arrayHole` for
 * a hole, followed by the values of its properties.
 */
import { arrayHole, type Integrity } from '../../core/value-tags.ts'
import { compileAccessors, type RecordAccessors } from './accessors.ts'
import { listContents, listKeys } from './classes.ts'
import type { ObjectType } from './registry.ts'

/** The number of uses of a shape after which its accessors are generated. Generating them costs about as much as those uses. */
const usesBeforeCompiling = 100

/** The type, integrity and keys of an object. It builds, reads and compares the objects that have them. */
export class ObjectShape {
  readonly type: ObjectType
  readonly integrity: Integrity
  /** The property keys, in the order of `listKeys`. */
  readonly keys: readonly (string | symbol)[]
  /** Whether the object has contents and no properties. */
  readonly #isBareContainer: boolean
  /** Whether the object is a bare container and an `Array`, and not of a subclass. */
  readonly #isList: boolean
  /** Whether no member can change. */
  readonly #isImmutable: boolean
  /** Whether assigning the keys creates own properties, because nothing inherited intercepts them. */
  readonly #isAssignable: boolean
  /** The generated accessors. Present for a frequent shape of records that have only ordinary properties. */
  #accessors: RecordAccessors | null = null
  #uses = 0

  constructor(type: ObjectType, integrity: Integrity, keys: readonly (string | symbol)[]) {
    this.type = type
    this.integrity = integrity
    this.keys = keys
    this.#isBareContainer = keys.length === 0 && type.kind !== 'record'
    this.#isList = type.kind === 'array' && type.name === '' && keys.length === 0
    this.#isImmutable = integrity === 'frozen' && (type.kind === 'array' || type.kind === 'record')
    this.#isAssignable = !keys.some((key) => type.prototype !== null && key in type.prototype)
  }

  /** Returns a new object with the `count` members from index `start` on. */
  build(members: readonly unknown[], start: number, count: number): object {
    if (this.#accessors !== null) return this.#applyIntegrity(this.#accessors.build(members, start))
    if (this.#isList) return this.#applyIntegrity(buildList(members, start, count))
    this.#countUse()
    return this.fill(this.type.codec?.decode(members[start]) ?? this.create(), members, start, count)
  }

  /** Returns an empty object for `fill`, so that its members can refer to it. The type must have no codec. */
  create(): object {
    const { kind, name, prototype } = this.type
    if (kind === 'record') return prototype === Object.prototype ? {} : Object.create(prototype)
    let object: object
    if (kind === 'array') object = []
    else if (kind === 'map') object = new Map()
    else if (kind === 'set') object = new Set()
    else object = kind === 'date' ? new Date(0) : new Error()
    return name === '' ? object : Object.setPrototypeOf(object, prototype)
  }

  fill(object: object, members: readonly unknown[], start: number, count: number): object {
    const { keys, type } = this
    const end = start + count - keys.length
    if (type.kind === 'array') Object.assign(object, buildList(members, start, end - start), { length: end - start })
    else if (type.kind === 'map') for (let i = start; i < end; i += 2) Map.prototype.set.call(object, members[i], members[i + 1])
    else if (type.kind === 'set') for (let i = start; i < end; i++) Set.prototype.add.call(object, members[i])
    else if (type.kind === 'date') Date.prototype.setTime.call(object, Date.parse(members[start] as string))
    for (let i = 0; i < keys.length; i++) {
      const key = keys[i] as string
      const value = members[end + i]
      if (this.#isAssignable) (object as Record<string, unknown>)[key] = value
      else Object.defineProperty(object, key, { value, writable: true, enumerable: true, configurable: true })
    }
    for (const special of type.special) Object.defineProperty(object, special.key, special)
    return this.#applyIntegrity(object)
  }

  /** Returns the members of an object that has this shape. The result may be the object itself. */
  read(object: object): readonly unknown[] {
    if (this.#accessors !== null) return this.#accessors.read(object)
    const contents = this.type.kind === 'array' ? markHoles(object as unknown[]) : listContents(object, this.type)
    if (this.keys.length === 0) return contents
    this.#countUse()
    const members = [...contents]
    for (const key of this.keys) members.push((object as Record<PropertyKey, unknown>)[key])
    return members
  }

  /** Returns the position of one of `count` members: its index among the contents, or the complement of its index among the keys. */
  findPosition(index: number, count: number): number {
    const property = index - count + this.keys.length
    return property < 0 ? index : ~property
  }

  /** Returns the member at a position of an object that has this shape. */
  readMember(object: object, position: number): unknown {
    return position < 0
      ? (object as Record<PropertyKey, unknown>)[this.keys[~position] as PropertyKey]
      : listContents(object, this.type)[position]
  }

  /** Whether an object that was built from these members still has them. It ignores integrity and the properties of a bare container. */
  matches(object: object, members: readonly unknown[], start: number, count: number): boolean {
    if (this.#isImmutable) return true
    if (this.#accessors !== null) return this.#accessors.matches(object, members, start)
    if (this.#isList) return hasElements(object as unknown[], members, start, count)
    if (this.#isBareContainer && this.type.name === '') {
      if (this.type.kind === 'map') return hasEntries(object as Map<unknown, unknown>, members, start, count)
      if (this.type.kind === 'set') return hasSetElements(object as Set<unknown>, members, start, count)
    }
    return this.hasKeys(object) && hasElements(this.read(object), members, start, count)
  }

  /** The part of `matches` that ignores the members. It may overlook a new `SpecialProperty`. */
  hasKeys(object: object): boolean {
    if (this.#accessors !== null) return this.#accessors.hasKeys(object)
    if (this.#isBareContainer) return true
    const { keys, type } = this
    this.#countUse()
    return Object.getPrototypeOf(object) === type.prototype && hasElements(listKeys(object, type.kind), keys, 0, keys.length)
  }

  /** Whether the objects are records whose keys `for...in` lists and assignments create, as generated code assumes. */
  isOrdinaryRecord(): boolean {
    const { kind, prototype, special } = this.type
    if (kind !== 'record' || prototype === null || special.length > 0 || !this.#isAssignable) return false
    for (const _ in prototype) return false
    return true
  }

  #applyIntegrity(object: object): object {
    if (this.integrity === 'extensible') return object
    if (this.integrity === 'frozen') return Object.freeze(object)
    return this.integrity === 'sealed' ? Object.seal(object) : Object.preventExtensions(object)
  }

  #countUse(): void {
    if (++this.#uses === usesBeforeCompiling && this.isOrdinaryRecord())
      this.#accessors = compileAccessors(this.type.prototype as object, this.keys as readonly string[])
  }
}

export function findIntegrity(object: object): Integrity {
  if (Object.isExtensible(object)) return 'extensible'
  if (Object.isFrozen(object)) return 'frozen'
  return Object.isSealed(object) ? 'sealed' : 'non-extensible'
}

/** Compares two values like `Object.is`, in a form that V8 compiles without a call in most cases. */
function isSameValue(one: unknown, other: unknown): boolean {
  return one === other ? Object.is(one, -0) === Object.is(other, -0) : Number.isNaN(one) && Number.isNaN(other)
}

/** Whether a list has exactly the `count` members from index `start` on, with a hole for each `arrayHole`. */
export function hasElements(list: readonly unknown[], members: readonly unknown[], start: number, count: number): boolean {
  if (list.length !== count) return false
  for (let i = 0; i < count; i++) {
    const element = list[i]
    if (!Object.is(element === undefined && !(i in list) ? arrayHole : element, members[start + i])) return false
  }
  return true
}

function hasEntries(map: ReadonlyMap<unknown, unknown>, members: readonly unknown[], start: number, count: number): boolean {
  if (2 * map.size !== count) return false
  let at = start
  if (count > 0) for (const entry of map) if (!isSameValue(entry[0], members[at++]) || !isSameValue(entry[1], members[at++])) return false
  return true
}

function hasSetElements(set: ReadonlySet<unknown>, members: readonly unknown[], start: number, count: number): boolean {
  if (set.size !== count) return false
  let at = start
  if (count > 0) for (const element of set) if (!isSameValue(element, members[at++])) return false
  return true
}

function markHoles(array: readonly unknown[]): readonly unknown[] {
  if (!Array.prototype.includes.call(array, undefined)) return array
  return Array.from({ length: array.length }, (_, i) => (i in array ? array[i] : arrayHole))
}

/** Returns an array of the `count` members from index `start` on, with a hole for each `arrayHole`. */
export function buildList(members: readonly unknown[], start: number, count: number): unknown[] {
  const list = members.slice(start, start + count)
  for (let i = 0; i < count; i++) if (typeof members[start + i] === 'symbol' && members[start + i] === arrayHole) delete list[i]
  return list
}
