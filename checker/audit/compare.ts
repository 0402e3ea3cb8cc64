/** Compares values. Sharing and the order of keys and of the elements of maps and sets do not count: they matter only once a model observes them. */
import { sortBy } from '../../core/collections.ts'
import { getOrMake } from '../../core/get-or-make.ts'
import { canonicalKey } from '../../core/json.ts'
import { tags } from '../../core/value-tags.ts'
import { isObject } from '../language/plain/object-contents.ts'
import { type Classifier, listContents } from '../values/classes.ts'
import { summarize } from '../values/summary.ts'

/** A value that is not the same in the replay as in the check. */
export interface Mismatch {
  /** The path of the value, or the function that returned it. */
  readonly subject: string
  readonly replayed: unknown
  readonly checked: unknown
}

/** A deep comparison of the values in a replay with those in the check. */
export class Comparison {
  readonly #classes: Classifier
  /** The pairs of objects whose comparison has begun. A pair that is met again is assumed to be equal, which ends cycles. */
  readonly #pairs: Map<object, Set<object>> = new Map()

  constructor(classes: Classifier) {
    this.#classes = classes
  }

  /** Returns the first part in which two values differ. Classes, functions and symbols may be new in each replay, so only their names count. */
  findMismatch(subject: string, replayed: unknown, checked: unknown): Mismatch | null {
    if (replayed === checked) return null
    const mismatch = { subject, replayed, checked }
    if (!isObject(replayed) || !isObject(checked))
      return typeof replayed === typeof checked && this.#keyOf(replayed) === this.#keyOf(checked) ? null : mismatch
    const partners = getOrMake(this.#pairs, replayed, () => new Set())
    if (partners.has(checked)) return null
    partners.add(checked)

    const ours = this.#listMembers(replayed)
    const theirs = this.#listMembers(checked)
    if (ours.size !== theirs.size || Array.isArray(replayed) !== Array.isArray(checked)) return mismatch
    for (const [key, member] of ours) {
      if (!theirs.has(key)) return mismatch
      const inner = this.findMismatch(typeof key === 'string' ? `${subject}.${key}` : `${subject}[${key}]`, member, theirs.get(key))
      if (inner !== null) return typeof key === 'string' || Array.isArray(replayed) ? inner : mismatch
    }
    return null
  }

  /** Like `findMismatch`, for lists whose order does not count. */
  findUnorderedMismatch(subject: string, replayed: readonly unknown[], checked: readonly unknown[]): Mismatch | null {
    return this.findMismatch(subject, this.#sort(replayed), this.#sort(checked)) && { subject, replayed, checked }
  }

  /** Returns the contents of an object by position, and its properties by name. */
  #listMembers(object: object): Map<string | number, unknown> {
    const type = this.#classes.classify(object)
    const contents = type.kind === 'map' ? [...Map.prototype.entries.call(object)] : listContents(object, type)
    const members = new Map<string | number, unknown>(
      (type.kind === 'map' || type.kind === 'set' ? this.#sort(contents) : contents).entries(),
    )
    if (type.kind === 'array' || type.kind === 'codec') return members
    // A disk stores the key order of a record under a tag.
    for (const key of Object.keys(object)) if (key !== tags.keys) members.set(key, Reflect.get(object, key))
    return members
  }

  #sort(elements: readonly unknown[]): readonly unknown[] {
    return elements.length < 2 ? elements : sortBy(elements, (element) => this.#keyOf(element))
  }

  #keyOf(value: unknown): string {
    return canonicalKey(summarize(value === 0 ? 0 : value, this.#classes))
  }
}
