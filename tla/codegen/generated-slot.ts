/** Decides whether a generated function stays in use. */
import { throwIfHalted } from '../../core/halt.ts'

/** The cost of an exception in generated code, as an equivalent number of evaluations by the closure evaluator. */
const failureCost = 16
/** The number of failures that generated code may have in any case. */
const freeFailures = 64

/** Generates a function on first use, and drops it if it gives up too often. */
export class GeneratedSlot<F> {
  readonly #generate: () => F | null
  #function: F | null | undefined
  #credit = freeFailures * failureCost

  constructor(generate: () => F | null) {
    this.#generate = generate
  }

  /** Returns the generated function and counts one use of it. Returns `null` if it could not be generated or has been dropped. */
  take(): F | null {
    this.#credit++
    if (this.#function === undefined) this.#function = this.#generate()
    return this.#function
  }

  countFailure(): void {
    throwIfHalted()
    this.#credit -= failureCost
    if (this.#credit < 0) this.#function = null
  }
}
