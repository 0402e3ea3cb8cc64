/**
 * Finds the properties that hold vacuously. "At most one leader" is true of a cluster that never elects one, and the sign of that is that
 * nothing the property reads ever changes. It is also true if the property reads a field that no node has.
 */
import { types } from 'node:util'
import { createGap, type Gap } from '../core/gaps.ts'
import { getOrMake } from '../core/get-or-make.ts'
import { snapshotValue } from './engine/values.ts'
import { interceptReads } from './intercept-reads.ts'

/** The property that a probe is evaluating, if any. */
let evaluation: { readonly probe: PropertyProbe; readonly property: string } | undefined

/**
 * Records a query of a store, such as a database, if a probed property is making it. A query for violating rows always has the same result,
 * so the store's version counts as read too.
 */
export function observeStore(store: object, readVersion: () => unknown): void {
  evaluation?.probe.observeVersion(evaluation.property, store, readVersion())
}

/** The fields that one property has read. */
interface FieldReads {
  /** The words of the property's source. */
  readonly words: ReadonlySet<string>
  /** The words that its source follows with `?.` or `??`, and so knows to be optional. */
  readonly optional: ReadonlySet<string>
  /** Maps the name of each field to whether any object from which it was read has had it. */
  readonly isPresent: Map<string, boolean>
  /** Whether it has read anything that exists, other than an object on the way. */
  hasValue: boolean
}

/** Matches the name of a field, except those that `await` and `JSON.stringify` look for. */
const fieldPattern = /^(?!then$|toJSON$)[A-Za-z_$][\w$]*$/

export class PropertyProbe {
  readonly #fields: ReadonlyMap<string, FieldReads>
  /** Maps each property that is not known to be exercised to the first value of each expression that it has read. */
  readonly #unexercised: Map<string, Map<string, string>>
  /** The view of each object for each property. A property that walks a cyclic structure relies on their identity. */
  readonly #views: WeakMap<object, Map<string, unknown>> = new WeakMap()
  /** The version of each store when each property first queried it. */
  readonly #versions: WeakMap<object, Map<string, unknown>> = new WeakMap()
  readonly #isEndless: boolean

  /** @param isEndless whether it keeps watching a property that is exercised, for `agreesWith` */
  constructor(properties: Readonly<Record<string, unknown>>, isEndless = false) {
    this.#isEndless = isEndless
    this.#unexercised = new Map(Object.keys(properties).map((name) => [name, new Map()]))
    const createReads = (source: string): FieldReads => ({
      words: new Set(source.match(/[\w$]+/g)),
      optional: new Set(source.match(/[\w$]+(?=\s*\?[.?])/g)),
      isPresent: new Map(),
      hasValue: false,
    })
    this.#fields = new Map(Object.entries(properties).map(([name, check]) => [name, createReads(String(check))]))
  }

  /** Whether further runs could clear a property. */
  get hasSuspects(): boolean {
    return this.listUntested().length > 0 || this.listGaps().length > 0
  }

  /** Returns whether the expressions that two endless probes have both seen began with the same values. */
  agreesWith(other: PropertyProbe): boolean {
    return [...this.#unexercised].every(([property, values]) =>
      [...values].every(([path, text]) => (other.#unexercised.get(property)?.get(path) ?? text) === text),
    )
  }

  isWatching(property: string): boolean {
    return this.#unexercised.has(property) || this.#listMissing(property).length > 0
  }

  markExercised(property: string): void {
    if (!this.#isEndless) this.#unexercised.delete(property)
  }

  /** Calls a property's function, and attributes to it the stores that are queried until it returns. */
  evaluate<T>(property: string, check: () => T): T {
    evaluation = { probe: this, property }
    try {
      return check()
    } finally {
      evaluation = undefined
    }
  }

  observeVersion(property: string, store: object, version: unknown): void {
    const versions = getOrMake(this.#versions, store, () => new Map())
    if (getOrMake(versions, property, () => version) !== version) this.markExercised(property)
  }

  /**
   * Returns a view of an argument of a property, which records what the property reads from it.
   * @param path the expression that yields the value, such as `node 1`
   */
  watch<T>(property: string, path: string, object: T): T {
    if (!this.isWatching(property) || typeof object !== 'object' || object === null) return object
    const createView = (): T =>
      interceptReads(object, (get, member, args) => {
        this.#noteField(property, object, member)
        // A callback can read any element of a collection.
        if (Array.isArray(object) || types.isMap(object) || types.isSet(object)) this.#observe(property, path, object)
        return this.#follow(property, `${path}.${String(member)}${JSON.stringify(snapshotValue(args, 2))}`, get())
      })
    const views = getOrMake(this.#views, object, () => new Map())
    return getOrMake(views, property, createView) as T
  }

  /** A property that reads neither nodes nor history depends on something that cannot be observed, so it is not listed. */
  listUntested(): string[] {
    return [...this.#unexercised].flatMap(([name, values]) => (values.size > 0 ? [name] : []))
  }

  /** Returns a gap for each field that a property reads, and that has never existed. */
  listGaps(): Gap[] {
    return [...this.#fields.keys()].flatMap((property) =>
      this.#listMissing(property).map((subject) =>
        createGap('misspelt-field', { subject, cause: `${property} reads the field ${subject}, which was never seen to exist.` }),
      ),
    )
  }

  /** A field that the source does not name may be a computed key or the probe of a library, so it counts only if nothing else was read. */
  #listMissing(property: string): string[] {
    const reads = this.#fields.get(property)
    if (reads === undefined) return []
    const isExercised = !this.#unexercised.has(property)
    const counts = (name: string): boolean =>
      reads.words.has(name) ? !isExercised || !reads.optional.has(name) : !isExercised && !reads.hasValue
    return [...reads.isPresent].flatMap(([name, isPresent]) => (!isPresent && counts(name) ? name : []))
  }

  #noteField(property: string, object: object, member: string | symbol): void {
    const { isPresent } = this.#fields.get(property) as FieldReads
    if (typeof member === 'string' && !isPresent.get(member) && fieldPattern.test(member)) isPresent.set(member, member in object)
  }

  /** Observes a value. An object is watched instead: it may have private state, or changing fields that the property ignores. */
  #follow(property: string, path: string, value: unknown): unknown {
    if (typeof value === 'function') return value
    if (types.isPromise(value)) return value.then((result) => this.#follow(property, path, result))
    const isObject = /Object|Disk|Generator|Iterator/.test(Object.prototype.toString.call(value))
    if (!isObject && value !== undefined) (this.#fields.get(property) as FieldReads).hasValue = true
    this.#observe(property, path, isObject ? {} : value)
    return isObject ? this.watch(property, path, value) : value
  }

  #observe(property: string, path: string, value: unknown): void {
    const values = this.#unexercised.get(property)
    if (values === undefined || (this.#isEndless && values.has(path))) return
    const text = JSON.stringify(snapshotValue(value, 4))
    if ((values.get(path) ?? text) === text) values.set(path, text)
    else this.markExercised(property)
  }
}
