/** What the compiled loop knows of which outcomes commute, see `assembly/sleep.ts`. There, 0 stands for all outcomes that never sleep. */
import type { Independence } from '../engine/independence.ts'
import type { LoopStates } from './compiled-states.ts'

/** Later outcomes than these never sleep: for each pair there is a byte. */
const outcomesMax = 2 ** 11
/** With fewer outcomes than these, sets of them are the bits of one number. */
const setMax = 64
const [no, yes] = [1, 2]

export class KnownOutcomes {
  /** Whether sets of outcomes are the bits of one number. */
  readonly hasSets: boolean
  /** Whether an outcome has come that has no place in these. */
  isOutgrown = false
  readonly #states: LoopStates
  readonly #independence: Independence
  #count = 0
  /** A byte for each pair. */
  #commuting: Uint8Array = new Uint8Array(0)

  constructor(states: LoopStates, independence: Independence) {
    const { memory, module } = states
    this.#states = states
    this.#independence = independence
    this.hasSets = independence.size < setMax - 1
    module.commutingSets.value = this.hasSets ? memory.take(4 * setMax) : 0
    // For all outcomes: sleep sets from before may have some that are not known here yet.
    module.stamps.value = memory.take(outcomesMax)
    this.#extend(setMax)
  }

  /** The loop's number for one of the machine. */
  numberOf(number: number): number {
    const outcome = number + 1
    if (outcome >= outcomesMax) return 0
    if (this.hasSets && outcome >= setMax) {
      this.isOutgrown = true
      return 0
    }
    while (outcome >= this.#count) this.#extend(2 * this.#count)
    return outcome
  }

  askCommute(a: number, b: number): number {
    const answer = a > 0 && b > 0 && this.#independence.commute(a - 1, b - 1) ? yes : no
    this.#commuting[a * this.#count + b] = answer
    this.#commuting[b * this.#count + a] = answer
    return answer
  }

  #extend(count: number): void {
    const { memory, module } = this.#states
    const before = this.#count
    const address = memory.take((count * count) / 4)
    const commuting = new Uint8Array(memory.words.buffer, address, count * count)
    for (let row = 0; row < before; row++) commuting.set(this.#commuting.subarray(row * before, (row + 1) * before), row * count)
    this.#commuting = commuting
    this.#count = count
    module.commuting.value = address
    module.outcomes.value = count
  }
}
