import type { Program } from '../../language/program.ts'
import { computeDigest } from './digest.ts'

/** The size, as in `Digest`, by which the state of a walk may grow. A state may also always reach `growthFactor` times its first size. */
const growthMax = 2 ** 16
const growthFactor = 16

/**
 * The binary logarithms of the factor by which one step is assumed to multiply the part of a state that has grown, and of the size that the
 * state can then gain before it is measured again. A step in which every replica appends the logs of all others multiplies by their number.
 */
const bitsPerStep = 4
const unmeasuredBits = 24

/** The most steps between two measurements. */
const intervalMax = 4

/**
 * Ends a walk whose state explodes, as when replicas merge their logs by concatenation. The memory limit cannot do so, because a few steps
 * can fill the heap, and because it would end the breadth-first search too. The more a state has grown, the more often it is measured.
 */
export class SizeGuard {
  /** The name of the largest field or slot once the state is too large, and `null` before. */
  oversized: string | null = null
  /** The total size of all measured states. */
  measured = 0
  readonly #program: Program
  #firstSize: number | null = null
  #stepsLeft = 0

  constructor(program: Program) {
    this.#program = program
  }

  /** Counts a state of the walk, and returns whether it must be passed to `measure`. */
  isDue(): boolean {
    return --this.#stepsLeft <= 0
  }

  /**
   * Measures a state, and returns its hash.
   * @param values the value of each slot
   * @param root see `computeDigest`
   */
  measure(values: readonly unknown[], root: object | null = null): number {
    const { registry, shape } = this.#program
    const { hash, size } = computeDigest(values, registry.classes, root)
    this.measured += size
    this.#firstSize ??= size
    const growth = Math.max(0, size - this.#firstSize)
    this.#stepsLeft = Math.min(intervalMax, Math.floor((unmeasuredBits - (32 - Math.clz32(growth))) / bitsPerStep))
    if (growth > growthMax && size > growthFactor * this.#firstSize) {
      const sizes = values.map((value) => computeDigest([value], registry.classes, root).size)
      this.oversized = shape.slots[sizes.indexOf(Math.max(...sizes))]?.family ?? null
    }
    return hash
  }
}
