/**
 * Tabulates the effect of a symmetry on the values of slots.
 *
 * A transposition swaps two processes.
 */
import type { SlotValues } from '../../engine/slot-values.ts'
import type { Transposition, Transpositions } from './transpositions.ts'

/** The maximum number of permutations for the WebAssembly search, which tries each one on every state. */
export const imagesMax = 144

/** A slot and the ID of its value. */
export type SlotImage = readonly [slot: number, value: number]

/** Computes the images of slot values under every permutation of the processes, for the WebAssembly search, which tries them all. */
export class PermutationImages {
  /** The number of permutations. */
  readonly count: number
  readonly #transpositions: Transpositions
  readonly #values: SlotValues
  /** The transpositions of each process with later processes. Each permutation is a product of at most one from each list. */
  readonly #choices: readonly (readonly Transposition[])[]
  /** The progress in each slot family: one of its slots, and the number of its values whose images have been interned. */
  readonly #closedFamilies: readonly { readonly slot: number; count: number }[]

  private constructor(transpositions: Transpositions, values: SlotValues, count: number) {
    this.count = count
    this.#transpositions = transpositions
    this.#values = values
    this.#choices = transpositions.symmetry.ids.flatMap((ids) =>
      ids.map((id, at) => ids.slice(at + 1).map((other) => transpositions.of(id, other))),
    )
    this.#closedFamilies = values.families.map((_, family) => ({ slot: values.familyOf.indexOf(family), count: 0 }))
  }

  /** Returns `null` if there are more than `imagesMax` permutations. */
  static of(transpositions: Transpositions, values: SlotValues): PermutationImages | null {
    const count = transpositions.symmetry.ids.flatMap((ids) => [...ids.keys()]).reduce((product, at) => product * (at + 1), 1)
    return count <= imagesMax ? new PermutationImages(transpositions, values, count) : null
  }

  /** Returns the image of a slot's value under each permutation. The order is the same for all values, and starts with the identity. */
  of(slot: number, value: number): readonly SlotImage[] {
    let images: readonly SlotImage[] = [[slot, value]]
    for (const choice of this.#choices) {
      const products: SlotImage[] = []
      for (const image of images) {
        products.push(image)
        for (const transposition of choice) products.push(this.#transposeValue(transposition, image))
      }
      images = products
    }
    return images
  }

  /** Interns all images of the current values and returns the size of each family. A layout for these sizes can pack any state's images. */
  sizes(): readonly number[] {
    for (let isGrowing = true; isGrowing; ) {
      isGrowing = false
      for (const family of this.#closedFamilies) {
        for (; family.count < this.#values.sizeOf(family.slot); family.count++) {
          for (const transposition of this.#transpositions.neighbours) this.#transposeValue(transposition, [family.slot, family.count])
          isGrowing = true
        }
      }
    }
    return this.#values.sizes()
  }

  #transposeValue(transposition: Transposition, [slot, value]: SlotImage): SlotImage {
    return [transposition.slots[slot] as number, this.#transpositions.valueOf(transposition, slot, value)]
  }
}
