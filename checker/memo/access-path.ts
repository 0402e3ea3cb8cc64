/** Places inside of what slots hold. There is one object for each, so that a look there finds the number of its probe at once. */

/** The slot of data that is not part of the state: looking at it tells nothing. */
export const nobody = -1

const unknown = -1

export class Place {
  /** Tells it from all others of its slot. */
  readonly id: number
  readonly slot: number
  readonly path: readonly string[]
  /** The numbers of the probes for a look of each kind, once there was one. */
  peek: number = unknown
  keys: number = unknown
  whole: number = unknown
  /** By other place, the probe for whether the two have equal values. */
  equalities: Map<Place, number> | null = null
  /** In a step property, the same place on the other side of the step. */
  twin: Place | null = null
  #dotted: string | null = null
  /** How many places the slot has. */
  readonly #count: { places: number }
  readonly #members: Map<string, Place> = new Map()

  constructor(slot: number, path: readonly string[] = [], count: { places: number } = { places: 0 }) {
    this.id = count.places++
    this.#count = count
    this.slot = slot
    this.path = path
  }

  /** The path as messages have it. */
  get dotted(): string {
    this.#dotted ??= this.path.join('.')
    return this.#dotted
  }

  member(key: string): Place {
    const known = this.#members.get(key)
    if (known !== undefined) return known
    const made = new Place(this.slot, [...this.path, key], this.#count)
    this.#members.set(key, made)
    return made
  }
}
