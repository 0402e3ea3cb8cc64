/**
 * Object identity across a step. An object after the step is the same as one before it if it has the same value at the same path, or else
 * if it has moved: the two have equal values, and the step changed both paths. Objects are paired when they are first reached.
 */
import type { AccessPath } from './access-path.ts'
import type { Reader } from './readers.ts'

export interface StepPaths {
  /** Slots from this number on belong to the state after the step. */
  readonly offset: number
  /** Returns the same path on the other side of the step. */
  twinOf(place: AccessPath): AccessPath
  /** Compares the values at two paths, and adds the comparison to the read set. */
  areEqual(one: AccessPath, other: AccessPath): boolean
}

export class StepIdentity {
  readonly #places: StepPaths
  /** The readers that have no partner on the other side of the step yet: first those of the state before, then those of the state after. */
  readonly #unpaired: readonly [Map<AccessPath, Reader>, Map<AccessPath, Reader>] = [new Map(), new Map()]

  constructor(places: StepPaths) {
    this.#places = places
  }

  /** Returns the reader for a path: one from the other side of the step if it is the same object, and a new one otherwise. */
  open(place: AccessPath, create: () => Reader): Reader {
    const side = place.slot < this.#places.offset ? 0 : 1
    const others = this.#unpaired[side === 0 ? 1 : 0]
    const partner = others.size === 0 ? undefined : this.#findPartner(place, others)
    if (partner !== undefined) {
      others.delete(partner.place)
      return partner
    }
    const reader = create()
    this.#unpaired[side].set(place, reader)
    return reader
  }

  #findPartner(place: AccessPath, others: ReadonlyMap<AccessPath, Reader>): Reader | undefined {
    const { twinOf, areEqual } = this.#places
    const twin = twinOf(place)
    if (areEqual(place, twin)) return others.get(twin)
    for (const [other, reader] of others) if (other !== twin && !areEqual(other, twinOf(other)) && areEqual(place, other)) return reader
    return undefined
  }
}
