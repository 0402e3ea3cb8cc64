/**
 * Groups the values of each slot that a state predicate cannot tell apart, under any permutation. A predicate reads few parts of a value, so
 * verifying its symmetry in one state verifies it in the many states whose values are in the same classes.
 *
 * Invariant: if two values of a slot are in one class, their images under each permutation agree on every projection that was passed to
 * `addReads`.
 */
import { getOrMake } from '../../../core/get-or-make.ts'
import type { Projections } from '../../memo/projections.ts'
import { type ProjectionValues, Trie } from '../../memo/trie.ts'
import type { PermutationImages } from './images.ts'
import { ValueIdMap } from './transpositions.ts'

export class ValueClasses implements ProjectionValues {
  readonly #verified: Trie = new Trie()
  readonly #root: number = this.#verified.root()
  readonly #projections: Projections
  readonly #images: PermutationImages
  readonly #projectionsBySlot: readonly Set<number>[]
  readonly #scratch: Int32Array
  readonly #classesBySignature: Map<string, number> = new Map()
  #classesBySlot: ValueIdMap[] = []

  constructor(projections: Projections, images: PermutationImages, slots: number) {
    this.#projections = projections
    this.#images = images
    this.#projectionsBySlot = Array.from({ length: slots }, () => new Set())
    this.#scratch = new Int32Array(slots)
  }

  /** Records the read set of an evaluation. A new projection may separate any two values, so it discards the classes. */
  addReads(reads: readonly number[]): void {
    for (const projection of reads) {
      const known = this.#projectionsBySlot[this.#projections.slotOf(projection)] as Set<number>
      if (known.has(projection)) continue
      known.add(projection)
      this.#classesBySlot = []
      this.#classesBySignature.clear()
      this.#verified.clear()
    }
  }

  get bytes(): number {
    return this.#verified.bytes
  }

  isVerified(state: Int32Array): boolean {
    return this.#verified.findBy(this.#root, this, state) >= 0
  }

  /**
   * Records that the symmetry has been verified for a state's classes of values in these slots.
   * @param slots the slots of all projections so far, and their images
   */
  markVerified(slots: readonly number[], state: Int32Array): void {
    this.#verified.record(this.#root, slots, this, state, 0)
  }

  /** Returns the class of a slot's value. */
  value(slot: number, state: Int32Array): number {
    const value = state[slot] as number
    const known = this.#classesBySlot[slot]?.get(value) ?? -1
    return known >= 0 ? known : this.#classify(slot, value)
  }

  #classify(slot: number, value: number): number {
    const signature: number[] = []
    for (const [imageSlot, image] of this.#images.of(slot, value)) {
      this.#scratch[imageSlot] = image
      for (const projection of this.#projectionsBySlot[imageSlot] as Set<number>)
        signature.push(this.#projections.value(projection, this.#scratch))
    }
    const found = getOrMake(this.#classesBySignature, signature.join(), () => this.#classesBySignature.size)
    this.#classesBySlot[slot] ??= new ValueIdMap()
    this.#classesBySlot[slot].set(value, found)
    return found
  }
}
