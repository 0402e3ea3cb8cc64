/** Tells the WebAssembly search which steps commute. */
import { type Independence, outcomesMax } from '../engine/independence.ts'
import type { WasmVisitedSet } from './visited-set.ts'

/** The number of bits in a sleep set that is stored as a bitset. That form is used while all outcome numbers fit. */
const bitsetSize = 64
const [no, yes] = [1, 2]

/** Caches in WebAssembly memory which outcomes commute, for `assembly/sleep.ts`. Outcome 0 there stands for all that never sleep. */
export class IndependenceMatrix {
  /** Whether sleep sets are 64-bit bitsets instead of lists. */
  readonly hasSets: boolean
  /** Whether an outcome did not fit in a bitset, so that the cache must be rebuilt. */
  isOutgrown = false
  readonly #states: WasmVisitedSet
  readonly #independence: Independence
  #count = 0
  /** The row-major matrix: 0 (unknown), `no` or `yes` for each pair. */
  #commuting: Uint8Array = new Uint8Array(0)

  constructor(states: WasmVisitedSet, independence: Independence) {
    const { memory, module } = states
    this.#states = states
    this.#independence = independence
    this.hasSets = independence.size < bitsetSize - 1
    module.commutingSets.value = this.hasSets ? memory.allocate(4 * bitsetSize) : 0
    // Allocate a stamp for every possible outcome, since queued sleep sets may contain outcomes that this matrix has not seen.
    module.stamps.value = memory.allocate(outcomesMax)
    this.#grow(bitsetSize)
  }

  /** Converts an engine outcome ID to the module's outcome number, growing the matrix if necessary. Returns 0 if it does not fit. */
  numberOf(outcomeId: number): number {
    const outcome = outcomeId + 1
    if (outcome >= outcomesMax) return 0
    if (this.hasSets && outcome >= bitsetSize) {
      this.isOutgrown = true
      return 0
    }
    while (outcome >= this.#count) this.#grow(2 * this.#count)
    return outcome
  }

  askCommute(a: number, b: number): number {
    const answer = a > 0 && b > 0 && this.#independence.commute(a - 1, b - 1) ? yes : no
    this.#commuting[a * this.#count + b] = answer
    this.#commuting[b * this.#count + a] = answer
    return answer
  }

  #grow(count: number): void {
    const { memory, module } = this.#states
    const before = this.#count
    const address = memory.allocate((count * count) / 4)
    const commuting = new Uint8Array(memory.words.buffer, address, count * count)
    for (let row = 0; row < before; row++) commuting.set(this.#commuting.subarray(row * before, (row + 1) * before), row * count)
    this.#commuting = commuting
    this.#count = count
    module.commuting.value = address
    module.outcomes.value = count
  }
}
