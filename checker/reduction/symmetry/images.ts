import type { SlotValues } from '../../engine/slot-values.ts'
import { type Exchange, type Exchanges, tuning } from './transpositions.ts'

/** A slot and the ID of its value. */
export type PlacedValue = readonly [slot: number, value: number]

/** Computes the images of slot values under every permutation of the processes, for the WebAssembly search, which tries them all. */
export class Images {
  /** The number of permutations. */
  readonly count: number
  readonly #exchanges: Exchanges
  readonly #values: SlotValues
  /** For each process, its transpositions with later processes. Each permutation is a product of at most one from each list. */
  readonly #choices: readonly (readonly Exchange[])[]
  /** For each family, one of its slots and the number of its values whose images have been interned. */
  readonly #numbered: readonly { readonly slot: number; count: number }[]

  private constructor(exchanges: Exchanges, values: SlotValues, count: number) {
    this.count = count
    this.#exchanges = exchanges
    this.#values = values
    this.#choices = exchanges.symmetry.ids.flatMap((ids) => ids.map((id, at) => ids.slice(at + 1).map((other) => exchanges.of(id, other))))
    this.#numbered = values.families.map((_, family) => ({ slot: values.familyOf.indexOf(family), count: 0 }))
  }

  /** Returns `null` if there are more than `tuning.imagesMax` permutations. */
  static of(exchanges: Exchanges, values: SlotValues): Images | null {
    const count = exchanges.symmetry.ids.flatMap((ids) => [...ids.keys()]).reduce((product, at) => product * (at + 1), 1)
    return count <= tuning.imagesMax ? new Images(exchanges, values, count) : null
  }

  /** Returns the image of a slot's value under each permutation. The order is the same for all values, and starts with the identity. */
  of(slot: number, value: number): readonly PlacedValue[] {
    let images: readonly PlacedValue[] = [[slot, value]]
    for (const choice of this.#choices)
      images = images.flatMap((image) => [image, ...choice.map((exchange) => this.#exchanged(exchange, image))])
    return images
  }

  /** Interns all images of the current values and returns the size of each family. A layout for these sizes can pack any state's images. */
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
