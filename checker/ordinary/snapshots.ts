/**
 * Protects the model's constants from a replay. A cell gets a copy of a constant, but a replay stores the constant itself and may change it.
 * Constants cannot be told from new objects, so every object is saved when it enters the state.
 */
import { isObject } from '../language/plain/object-contents.ts'
import { type Classifier, listContents, type ObjectClass } from '../values/classes.ts'

/** A shallow copy of an object. */
interface Snapshot {
  readonly type: ObjectClass
  readonly contents: readonly unknown[]
  readonly keys: readonly string[]
  readonly values: readonly unknown[]
}

/** Saved copies of objects, from which later changes to them can be undone. */
export class Snapshots {
  readonly #classes: Classifier
  readonly #saved: Map<object, Snapshot> = new Map()

  constructor(classes: Classifier) {
    this.#classes = classes
  }

  /** Saves the objects that are reachable from some values and are not saved yet. Returns all reachable objects. */
  save(roots: readonly unknown[]): Set<object> {
    const reachable = new Set(roots.filter(isObject))
    for (const object of reachable) {
      const snapshot = takeSnapshot(object, this.#classes)
      if (!this.#saved.has(object) && snapshot.type.codec === null) this.#saved.set(object, snapshot)
      for (const member of snapshot.contents) if (isObject(member)) reachable.add(member)
      for (const member of snapshot.values) if (isObject(member)) reachable.add(member)
    }
    return reachable
  }

  /** Undoes all changes to the saved objects, and returns those that had changed. */
  restore(): Set<object> {
    const changed = new Set<object>()
    for (const [object, saved] of this.#saved) {
      const now = takeSnapshot(object, this.#classes)
      if (areSame(saved.contents, now.contents) && areSame(saved.keys, now.keys) && areSame(saved.values, now.values)) continue
      changed.add(object)
      if (!Object.isFrozen(object)) fill(object, saved)
    }
    return changed
  }
}

/** Returns a deep copy of a value that has no cycles. It keeps classes and key order, and is not frozen. */
export function copyTree(value: unknown, classes: Classifier): unknown {
  if (!isObject(value)) return value
  // Swarm walks copy every message, so plain arrays and records skip the general case.
  const { prototype } = classes.classify(value)
  if (prototype === Array.prototype) return [...(value as unknown[])].map((element) => copyTree(element, classes))
  if (prototype === Object.prototype) {
    const record: Record<string, unknown> = { ...value }
    for (const key in record) if (isObject(record[key])) record[key] = copyTree(record[key], classes)
    return record
  }
  const { type, contents, keys, values } = takeSnapshot(value, classes)
  const copyMember = (member: unknown): unknown => copyTree(member, classes)
  if (type.codec !== null) return type.codec.decode(copyMember(contents[0]))
  if (type.kind === 'error') return value
  const BuiltIn = { array: Array, map: Map, set: Set, date: Date, record: Object, codec: Object }[type.kind]
  const copy: object = Object.setPrototypeOf(Reflect.construct(BuiltIn, type.kind === 'date' ? [0] : []), type.prototype)
  fill(copy, { type, contents: contents.map(copyMember), keys, values: values.map(copyMember) })
  return copy
}

function takeSnapshot(object: object, classes: Classifier): Snapshot {
  const type = classes.classify(object)
  const keys = type.kind === 'array' || type.kind === 'codec' ? [] : Object.keys(object)
  return { type, contents: [...listContents(object, type)], keys, values: keys.map((key) => Reflect.get(object, key)) }
}

/** Replaces the members of an object. Ignores methods that a subclass overrides. */
function fill(object: object, { type: { kind }, contents, keys, values }: Snapshot): void {
  if (kind === 'array') {
    Object.assign(object, contents, { length: contents.length })
    return
  }
  if (kind === 'date') Date.prototype.setTime.call(object, Date.parse(contents[0] as string))
  if (kind === 'set') {
    Set.prototype.clear.call(object)
    for (const element of contents) Set.prototype.add.call(object, element)
  }
  if (kind === 'map') {
    Map.prototype.clear.call(object)
    for (let i = 0; i < contents.length; i += 2) Map.prototype.set.call(object, contents[i], contents[i + 1])
  }
  if (!areSame(Object.keys(object), keys)) for (const key of Object.keys(object)) Reflect.deleteProperty(object, key)
  for (const [i, key] of keys.entries())
    Reflect.defineProperty(object, key, { value: values[i], ...(!Object.hasOwn(object, key) && assignedAttributes) })
}

const assignedAttributes: PropertyDescriptor = { enumerable: true, writable: true, configurable: true }

function areSame(some: readonly unknown[], others: readonly unknown[]): boolean {
  return some.length === others.length && some.every((value, i) => Object.is(value, others[i]))
}
