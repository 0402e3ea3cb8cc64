/**
 * Paths into the values of slots. Each path is interned as one object that caches its projection IDs, so recording a read needs no lookup
 * by key.
 */

/** The slot number of data outside the state. Reads of such data are not recorded. */
export const noSlot = -1

const unknown = -1

export class AccessPath {
  /** The path's ID, which is unique among the paths of one slot. */
  readonly id: number
  readonly slot: number
  readonly path: readonly string[]
  /** The projection ID for each kind of read, or -1 before the first such read. */
  peek: number = unknown
  keys: number = unknown
  whole: number = unknown
  tree: number = unknown
  /** Maps another path to the projection that compares the values at the two paths. */
  equalities: Map<AccessPath, number> | null = null
  /** The same path in the state on the other side of the step. Only step properties use it. */
  twin: AccessPath | null = null
  #dotted: string | null = null
  /** The counter for `id`, shared by all paths of a slot. */
  readonly #count: { places: number }
  readonly #members: Map<string, AccessPath> = new Map()

  constructor(slot: number, path: readonly string[] = [], parent: AccessPath | null = null) {
    this.#count = parent === null ? { places: 0 } : parent.#count
    this.id = this.#count.places++
    this.slot = slot
    this.path = path
  }

  /** The path as error messages show it. */
  get dotted(): string {
    this.#dotted ??= this.path.join('.')
    return this.#dotted
  }

  member(key: string): AccessPath {
    const known = this.#members.get(key)
    if (known !== undefined) return known
    const made = new AccessPath(this.slot, [...this.path, key], this)
    this.#members.set(key, made)
    return made
  }
}
