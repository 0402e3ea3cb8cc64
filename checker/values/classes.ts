/** Classifies objects by the state that they have besides their own properties. */
import { getOrMake } from '../../core/get-or-make.ts'

/** Stores values whose state is not in their properties, such as instances with private fields. `decode` must undo `encode`. */
// biome-ignore lint/suspicious/noExplicitAny: each codec of a model has its own types, which its functions declare
export interface ValueCodec<T = any, Data = any> {
  /** Whether the codec applies to an object or function. */
  readonly is: (value: object) => boolean
  /** Returns all of the value's state, as anything that a plain field can hold. */
  readonly encode: (value: T) => Data
  /** Creates a new value with that state. */
  readonly decode: (data: Data) => T
}

export type ObjectKind = 'record' | 'array' | 'map' | 'set' | 'date' | 'error' | 'codec'

export interface ObjectClass {
  /** The name of the class. It is empty for plain objects, arrays, maps, sets and dates. */
  readonly name: string
  readonly kind: ObjectKind
  readonly prototype: object | null
  readonly codec: ValueCodec | null
  /** Describes an instance, if its state cannot be read. */
  readonly hidden: string | null
}

function createBuiltIn(kind: ObjectKind, prototype: object): ObjectClass {
  return { name: '', kind, prototype, codec: null, hidden: null }
}

/** The supported built-in classes. They are keyed by constructor name, because a test runner such as Jest has several realms. */
export const builtInClasses: ReadonlyMap<string, ObjectClass> = new Map([
  ['Object', createBuiltIn('record', Object.prototype)],
  ['Array', createBuiltIn('array', Array.prototype)],
  ['Map', createBuiltIn('map', Map.prototype)],
  ['Set', createBuiltIn('set', Set.prototype)],
  ['Date', createBuiltIn('date', Date.prototype)],
])

const dictionary: ObjectClass = { name: 'Object', kind: 'record', prototype: null, codec: null, hidden: null }

/** Matches the use of private members, also as compilers translate it to a `WeakMap`. Reflection cannot see them. */
const privateMember = /[\w$)\]?]\.#[\w$]|__privateAdd|[cC]lassPrivateField|(?<![\w$.])[\w$]+\.set\(this,/

export class Classifier {
  readonly #byPrototype: Map<object, ObjectClass> = new Map()
  readonly #withCodecs: readonly ObjectClass[]

  constructor(codecs: Readonly<Record<string, ValueCodec>>) {
    this.#withCodecs = Object.entries(codecs).map(([name, codec]) => ({ name, kind: 'codec', prototype: null, codec, hidden: null }))
  }

  get hasCodecs(): boolean {
    return this.#withCodecs.length > 0
  }

  classify(value: object): ObjectClass {
    for (const known of this.#withCodecs) if (known.codec?.is(value)) return known
    return this.#classifyPrototype(Object.getPrototypeOf(value))
  }

  #classifyPrototype(prototype: object | null): ObjectClass {
    if (prototype === null) return dictionary
    return this.#byPrototype.get(prototype) ?? getOrMake(this.#byPrototype, prototype, () => this.#inspect(prototype))
  }

  #inspect(prototype: object): ObjectClass {
    const owner: unknown = Object.getOwnPropertyDescriptor(prototype, 'constructor')?.value
    if (typeof owner !== 'function') return { ...dictionary, prototype, hidden: 'an object whose prototype belongs to no class' }
    const name = String(owner.name) || 'anonymous'
    const derived = { ...this.#classifyPrototype(Object.getPrototypeOf(prototype)), name, prototype }
    const source = Function.prototype.toString.call(owner)
    if (!source.endsWith('[native code] }'))
      return privateMember.test(source) ? { ...derived, hidden: `an instance of ${name}, which has private fields` } : derived
    if (name.endsWith('Error')) return { ...derived, kind: 'error' }
    return builtInClasses.get(name) ?? { ...derived, hidden: `an instance of ${name}, which has internal state` }
  }
}

// Symbol.for: a user's model file may load a second copy of this module.
/** The key under which the checker's own proxies, which stand for plain data, expose their handler. */
export const viewKey: unique symbol = Symbol.for('counterpoint.view') as never

/** Whether a value has an identity. */
export function isReference(value: unknown): value is object {
  return (typeof value === 'object' && value !== null) || typeof value === 'function'
}

export function isArrayIndex(key: PropertyKey): boolean {
  return typeof key === 'string' && key.charCodeAt(0) <= 57 && String(Number(key) >>> 0) === key && key !== '4294967295'
}

/** Returns the own keys of an object, except for those of its contents and the stack of an error, which depends on the checker. */
export function listKeys(object: object, kind: ObjectKind): (string | symbol)[] {
  if (kind === 'codec') return []
  // These shortcuts are several times as fast as `Reflect.ownKeys`.
  const hasSymbols = Object.getOwnPropertySymbols(object).length > 0
  if (kind === 'array' && !hasSymbols && hasOnlyElements(object as unknown[])) return []
  const keys = hasSymbols ? Reflect.ownKeys(object) : Object.getOwnPropertyNames(object)
  if (kind === 'array') return keys.slice(keys.indexOf('length') + 1)
  return kind === 'error' ? keys.filter((key) => key !== 'stack') : keys
}

/** Whether an array certainly has no enumerable property besides its elements. */
export function hasOnlyElements(array: readonly unknown[]): boolean {
  if (array.length === 0) return Object.keys(array).length === 0
  return Object.values(array).length === array.length && !Array.prototype.includes.call(array, undefined)
}

/** Returns the state that is not in an object's properties. Keys and values of a map alternate. Ignores methods that a subclass overrides. */
export function listContents(object: object, { kind, codec }: ObjectClass): readonly unknown[] {
  if (kind === 'array') return object as unknown[]
  if (kind === 'date') return [Number.isNaN(Date.prototype.getTime.call(object)) ? null : Date.prototype.toISOString.call(object)]
  if (codec !== null) return [codec.encode(object)]
  const contents: unknown[] = []
  if (kind === 'set') Set.prototype.forEach.call(object, (element) => contents.push(element))
  if (kind === 'map') Map.prototype.forEach.call(object, (value, key) => contents.push(key, value))
  return contents
}

/** The contents of an object with their positions as keys, followed by its properties. */
export interface ObjectMembers {
  readonly keys: readonly PropertyKey[]
  readonly values: readonly unknown[]
}

/** Lists the contents and own properties of an object, without calling any getter. */
export function listMembers(object: object, type: ObjectClass): ObjectMembers {
  const values = [...listContents(object, type)]
  const keys: PropertyKey[] = values.map((_, index) => index)
  for (const key of listKeys(object, type.kind)) {
    keys.push(key)
    values.push(Object.getOwnPropertyDescriptor(object, key)?.value)
  }
  return { keys, values }
}

/** Returns the objects that are reachable from a value, without entering functions or the objects that `isExcluded` accepts. */
export function findReachable(value: unknown, classes: Classifier, isExcluded: (object: object) => boolean = () => false): object[] {
  const found = new Set<object>()
  const add = (part: unknown): void => {
    if (typeof part === 'object' && part !== null && !isExcluded(part)) found.add(part)
  }
  add(value)
  for (const part of found) listMembers(part, classes.classify(part)).values.forEach(add)
  return [...found]
}
