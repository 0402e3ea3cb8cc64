/**
 * The things outside the state that encoded values refer to by name: classes and module constants. A compiled model learns them as its
 * effects store them, so two compiled models agree on the names if they take the steps that stored new ones in the same order.
 */
import { types } from 'node:util'
import { UserError } from '../../core/errors.ts'
import { getOrMake } from '../../core/get-or-make.ts'
import { canonicalKey, type Json } from '../../core/json.ts'
import { tags } from '../../core/value-tags.ts'
import { builtInClasses, type Classifier, findReachable, isReference, listMembers, type ObjectClass, type ObjectKind } from './classes.ts'
import { ObjectSnapshot } from './snapshot.ts'
import { summarize } from './summary.ts'

/** A property with a symbol as its key, or with attributes that an assignment would not give it. */
export interface SpecialProperty {
  readonly key: string | symbol
  readonly writable: boolean
  readonly enumerable: boolean
  readonly configurable: boolean
}

/** A class with the special properties of some of its instances. Its name is unique unless it is empty. */
export interface ObjectType extends ObjectClass {
  readonly special: readonly SpecialProperty[]
}

/** A step that stored a new class or constant. */
export interface RegisteringStep {
  /** The state in which the step is taken, as a map from slot name to value. */
  readonly state: Readonly<Record<string, Json>>
  readonly action: string
  readonly args: readonly Json[]
}

export class ValueRegistry {
  /** The steps that registered a class or constant, in order. Another process can repeat them to learn the same names. */
  readonly steps: RegisteringStep[] = []
  readonly classes: Classifier
  /** Maps each constant to its encoding. */
  readonly constants: Map<unknown, Json> = new Map()
  /** The objects that collections have handed out. They outlive a call and are frozen, but only because the checker interns them. */
  readonly elements: WeakSet<object> = new WeakSet()
  /** The key orders of the initial state, by the canonical key of the sorted keys. */
  readonly initialOrders: Map<string, readonly string[]> = new Map()
  /** The registry of another compilation of the model, whose states this one can then decode. */
  peer: ValueRegistry = this
  /** Whether learning a name throws. Set during a step that has no labels, and so cannot be added to `steps`. */
  isSealed = false
  /** The number of types that have joined another type of the same class. Only reflection can tell such types apart. */
  variantCount = 0
  readonly #constantsByKey: Map<string, unknown> = new Map()
  readonly #types: Map<ObjectClass, ObjectType[]> = new Map()
  readonly #typesByName: Map<string, ObjectType> = new Map()
  readonly #watched: Set<object> = new Set()
  readonly #snapshots: { readonly path: string; readonly snapshot: ObjectSnapshot }[] = []
  /** The path of the first stored constant that was found changed. It stays set, because repeating the call may undo the change. */
  #changedPath: string | undefined

  constructor(classes: Classifier) {
    this.classes = classes
  }

  /** The number of names learnt so far. */
  get size(): number {
    return this.#typesByName.size + this.constants.size
  }

  internType(base: ObjectClass, special: readonly SpecialProperty[]): ObjectType {
    const known = getOrMake(this.#types, base, () => [])
    for (const type of known) if (areSameProperties(type.special, special)) return type
    const stem = special.length === 0 ? base.name : base.name || (base.prototype as object).constructor.name
    if (stem !== '') this.#requireUnsealed()
    let name = stem
    for (let count = 2; this.#typesByName.has(name); count++) name = `${stem}#${count}`
    const type = { ...base, name, special }
    if (known.push(type) > 1) this.variantCount++
    if (name !== '') this.#typesByName.set(name, type)
    return type
  }

  /** Returns the type of a class if no instance has had a special property so far, and otherwise `null`. */
  findOnlyType(base: ObjectClass): ObjectType | null {
    const known = this.#types.get(base)
    return known?.length === 1 && known[0]?.special.length === 0 ? known[0] : null
  }

  /** Whether `findOnlyType` returns this type for its class. */
  isOnlyType(type: ObjectType): boolean {
    for (const known of this.#types.values()) if (known[0] === type) return known.length === 1 && type.special.length === 0
    return false
  }

  findType(name: string, kind: ObjectKind): ObjectType {
    const builtIn = name === '' ? [...builtInClasses.values()].find((one) => one.kind === kind) : undefined
    return builtIn === undefined
      ? (this.#typesByName.get(name) ?? this.peer.#typesByName.get(name) ?? rejectUnknown(`the class ${name}`))
      : this.internType(builtIn, [])
  }

  findConstant(data: Json): unknown {
    const key = canonicalKey(data)
    return this.#constantsByKey.get(key) ?? this.peer.#constantsByKey.get(key) ?? rejectUnknown(`the constant ${key}`)
  }

  /**
   * Registers a module constant and its parts, so that states can refer to them by name.
   * @param path where the state first held it
   */
  addConstant(value: object | symbol, path: string): void {
    this.#requireUnsealed()
    if (typeof value === 'object') this.#watch(value, path)
    // Parts are named now, so that the numbers of equal ones do not depend on the order of steps.
    const parts = new Set([value])
    for (const part of parts) {
      if (this.constants.has(part)) continue
      this.#nameConstant(part)
      if (typeof part !== 'object' || this.classes.classify(part).name !== '') continue
      for (const member of listMembers(part, this.classes.classify(part)).values) if (isReference(member)) parts.add(member)
    }
  }

  /** @throws UserError `impure` if a constant has changed since it entered the state */
  requireUnchangedConstants(): void {
    for (const { path, snapshot } of this.#snapshots) if (!snapshot.isIntact) this.#changedPath ??= path
    if (this.#changedPath === undefined) return
    throw new UserError(
      'impure',
      `an object that was stored in ${this.#changedPath} has changed, but it was created outside the state, so all states share it; create it inside \`state\` or \`then\`, or store a copy, as in structuredClone(x)`,
    )
  }

  #requireUnsealed(): void {
    if (this.isSealed) throw new Error('the checker is restarting this function to name a class or constant; do not catch this error')
  }

  #nameConstant(value: unknown): void {
    const first = { [tags.constant]: summarize(value, this.classes, true) }
    let data: Json = first
    for (let count = 2; this.#constantsByKey.has(canonicalKey(data)); count++) data = { ...first, [tags.occurrence]: count }
    this.constants.set(value, data)
    this.#constantsByKey.set(canonicalKey(data), value)
  }

  #watch(constant: object, path: string): void {
    if (this.#watched.has(constant)) return
    const parts = findReachable(constant, this.classes, (part) => this.#watched.has(part))
    for (const part of parts) {
      const type = this.classes.classify(part)
      if (type.hidden !== null && !types.isRegExp(part) && !types.isTypedArray(part))
        throw createCodecError(`${path} ${part === constant ? 'is' : 'contains'} ${type.hidden}`, type.name)
    }
    for (const part of parts) this.#watched.add(part)
    this.#snapshots.push({ path, snapshot: new ObjectSnapshot(parts, this.classes) })
  }
}

function areSameProperties(some: readonly SpecialProperty[], others: readonly SpecialProperty[]): boolean {
  const attributes = ['key', 'writable', 'enumerable', 'configurable'] as const
  return some.length === others.length && some.every((one, i) => attributes.every((name) => one[name] === others[i]?.[name]))
}

function rejectUnknown(what: string): never {
  throw new UserError(
    'bad-model',
    `the state refers to ${what}, which no step has stored yet; reach the state by steps of the same program`,
  )
}

/**
 * Creates the error for a value that cannot be stored without a codec.
 * @param name the class that needs the codec, or '' if there is none
 */
export function createCodecError(problem: string, name: string): UserError {
  const test = name === '' ? '...' : `x instanceof ${name}`
  const example = `${name || 'Name'}: { is: (x) => ${test}, encode: (x) => /* its state as data */, decode: (data) => /* a new one */ }`
  return new UserError(
    'not-plain-data',
    `${problem}, so it cannot be stored; use data or a class with ordinary fields, or give the model a codec for it or its owner, as in codecs: { ${example} }; see docs/reference/plain-state.md`,
  )
}
