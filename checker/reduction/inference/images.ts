/**
 * Extends the verification of a symmetry to the deliveries that inference removes. `SymmetryCheck` compares only the steps of stored
 * states, and no stored state holds a discarded message.
 */
import { getOrMake } from '../../../core/get-or-make.ts'
import { ComparedPart, ImageComparison, type PartResult } from '../symmetry/comparison.ts'
import type { Transposition, Transpositions } from '../symmetry/transpositions.ts'

/** A test of a state, which appends the slots that its result depends on to `reads`. */
type StateTest = (state: Int32Array, reads: number[]) => boolean

interface DeliveryTests {
  /** Tests whether the handlers of an inbox ignore a message. */
  isIgnored(inbox: number, message: number, state: Int32Array, reads: number[]): boolean
  /** Tests whether the step properties allow a step that changes nothing. */
  readonly mayStutter: StateTest
}

/** Compares the facts on which inference relies with their images. Each is evaluated once for each combination of the values that it reads. */
export class DeliveryImages {
  readonly #transpositions: Transpositions
  readonly #tests: DeliveryTests
  readonly #comparison: ImageComparison
  readonly #deliveries: Map<string, ComparedTest> = new Map()
  readonly #stuttering: ComparedTest

  constructor(transpositions: Transpositions, tests: DeliveryTests) {
    this.#transpositions = transpositions
    this.#tests = tests
    this.#comparison = new ImageComparison(transpositions)
    this.#stuttering = new ComparedTest(tests.mayStutter, () => this.#stuttering)
  }

  /** Returns whether `isIgnored` has the same result in all images of a message and a state. */
  isIgnoringSymmetric(inbox: number, message: number, state: Int32Array): boolean {
    return this.#comparison.findAsymmetry(this.#getDelivery(inbox, message), state) === null
  }

  /** Returns whether `mayStutter` has the same result in all images of a state. */
  isStutteringSymmetric(state: Int32Array): boolean {
    return this.#comparison.findAsymmetry(this.#stuttering, state) === null
  }

  #getDelivery(inbox: number, message: number): ComparedTest {
    const test: StateTest = (state, reads) => this.#tests.isIgnored(inbox, message, state, reads)
    const findImage = (swap: Transposition): ComparedTest =>
      this.#getDelivery(swap.slots[inbox] as number, this.#transpositions.elementOf(swap, inbox, message))
    return getOrMake(this.#deliveries, `${inbox} ${message}`, () => new ComparedTest(test, findImage))
  }
}

class ComparedTest extends ComparedPart {
  readonly #test: StateTest
  readonly #findImage: (swap: Transposition) => ComparedTest

  constructor(test: StateTest, findImage: (swap: Transposition) => ComparedTest) {
    super(null)
    this.#test = test
    this.#findImage = findImage
  }

  evaluate(state: Int32Array, reads: number[]): PartResult {
    const text = String(this.#test(state, reads))
    return { text, after: () => text }
  }

  after(swap: Transposition): ComparedTest {
    return this.#findImage(swap)
  }
}
