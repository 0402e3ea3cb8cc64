/** What becomes of values by every permutation of the processes. Where there are few of these, the compiled loop tries them all on each state. */
import type { SlotValues } from '../../engine/slot-values.ts'
import { type Exchange, type Exchanges, tuning } from './transpositions.ts'

/** A value, and the slot that has it. */
export type PlacedValue = readonly [slot: number, value: number]

export class Images {
  /** How many permutations there are. */
  readonly count: number
  readonly #exchanges: Exchanges
  readonly #values: SlotValues
  /** For each process, its exchanges with those behind it. A permutation is made of at most one of each. */
  readonly #choices: readonly (readonly Exchange[])[]
  /** By family, one of its slots, and of how many of its values all images have numbers. */
  readonly #numbered: readonly { readonly slot: number; count: number }[]

  private constructor(exchanges: Exchanges, values: SlotValues, count: number) {
    this.count = count
    this.#exchanges = exchanges
    this.#values = values
    this.#choices = exchanges.symmetry.ids.flatMap((ids) => ids.map((id, at) => ids.slice(at + 1).map((other) => exchanges.of(id, other))))
    this.#numbered = values.families.map((_, family) => ({ slot: values.familyOf.indexOf(family), count: 0 }))
  }

  /** `null` where there are too many permutations. */
  static of(exchanges: Exchanges, values: SlotValues): Images | null {
    const count = exchanges.symmetry.ids.flatMap((ids) => [...ids.keys()]).reduce((product, at) => product * (at + 1), 1)
    return count <= tuning.imagesMax ? new Images(exchanges, values, count) : null
  }

  /** What a value of a slot becomes by each permutation, in an order that is the same for all. The first is the value itself. */
  of(slot: number, value: number): readonly PlacedValue[] {
    let images: readonly PlacedValue[] = [[slot, value]]
    for (const choice of this.#choices)
      images = images.flatMap((image) => [image, ...choice.map((exchange) => this.#exchanged(exchange, image))])
    return images
  }

  /** Distinct values per family, with all images of those that there are so far: a layout with room for these can pack the images of any state. */
  sizes(): readonly number[] {
    for (let isGrowing = true; isGrowing; ) {
      isGrowing = false
      for (const family of this.#numbered) {
        for (; family.count < this.#values.sizeOf(family.slot); family.count++) {
          for (const exchange of this.#exchanges.neighbours) this.#exchanged(exchange, [family.slot, family.count])
          isGrowing = true
        }
      }
    }
    return this.#values.sizes()
  }

  #exchanged(exchange: Exchange, [slot, value]: PlacedValue): PlacedValue {
    return [exchange.slots[slot] as number, this.#exchanges.valueOf(exchange, slot, value)]
  }
}
