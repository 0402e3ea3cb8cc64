/**
 * Computes the canonical form of a state under process symmetry, and the size of its orbit (the states reachable by permuting processes).
 *
 * Each process has a key that permutations preserve. The canonical form is the lexicographically least vector of value IDs among the
 * permutations that sort the processes by key. A backtracking search fills one position at a time and branches only on tied keys. Tied
 * processes whose transposition leaves the state unchanged share one branch. The orbit size is the number of all permutations divided by
 * the number that yield the canonical form.
 */

import type { SlotValues } from '../../engine/slot-values.ts'
import type { Canonicalizer } from '../../store/canonical-set.ts'
import type { StateLayout } from '../../store/layout.ts'
import { ProcessKeys } from './keys.ts'
import { requireSmallOrbit, type Transposition, type Transpositions } from './transpositions.ts'

/** One level of the backtracking search: position `at` in a list of interchangeable processes, with its scratch buffers. */
interface Position {
  readonly ids: readonly number[]
  readonly at: number
  /** The transpositions of the list's processes. `[i][j]` swaps the processes at positions i and j for i < j, and is `null` otherwise. */
  readonly exchanges: readonly (readonly (Transposition | null)[])[]
  /** The state after a process has been swapped into this position. */
  readonly state: Int32Array
  /** The key of the process at each position. */
  readonly keys: Int32Array
  /** The number of equivalent candidates that each candidate represents, itself included. It is 0 if the candidate need not be tried. */
  readonly multiplicity: Int32Array
}

export class OrbitCanonicalizer implements Canonicalizer {
  /** The orbit size of the state that was canonicalized last. */
  size = 0
  readonly layout: StateLayout
  readonly #exchanges: Transpositions
  readonly #keys: ProcessKeys
  readonly #positions: readonly Position[]
  readonly #permutations: number
  readonly #least: Int32Array
  /** The number of permutations that yield the least state so far. */
  #leastCount = 0
  #tried = 0

  /** @param minorSlots the slots that only break ties between the orders of processes */
  constructor(exchanges: Transpositions, values: SlotValues, layout: StateLayout, minorSlots: readonly number[] = []) {
    this.layout = layout
    this.#exchanges = exchanges
    this.#keys = new ProcessKeys(exchanges, values, minorSlots)
    const slots = values.familyOf.length
    this.#positions = exchanges.symmetry.ids.flatMap((ids) => {
      const among = ids.map((one, i) => ids.map((other, j) => (i < j ? exchanges.of(one, other) : null)))
      return ids.map((_, at) => ({
        ids,
        at,
        exchanges: among,
        state: new Int32Array(slots),
        keys: new Int32Array(ids.length),
        multiplicity: new Int32Array(ids.length),
      }))
    })
    this.#permutations = this.#positions.reduce((product, { at }) => product * (at + 1), 1)
    this.#least = new Int32Array(slots)
  }

  canonicalize(state: Int32Array): Int32Array {
    this.#leastCount = 0
    this.#tried = 0
    this.#fillPosition(state, 0, 1)
    this.size = this.#permutations / this.#leastCount
    return this.#least
  }

  /**
   * Tries each process with the least key at position `from`, and recurses.
   * @param ways the number of permutations that this branch represents
   */
  #fillPosition(state: Int32Array, from: number, ways: number): void {
    const position = this.#positions[from]
    if (position === undefined) {
      this.#considerCandidate(state, ways)
      return
    }
    const { ids, at, keys, multiplicity } = position
    const before = this.#positions[from - 1]?.keys
    for (let i = 0; i < ids.length; i++) keys[i] = at === 0 || !before ? this.#keys.of(ids[i] as number, state) : (before[i] as number)
    let least = keys[at] as number
    for (let i = at + 1; i < ids.length; i++) least = Math.min(least, keys[i] as number)
    for (let i = at; i < ids.length; i++) {
      multiplicity[i] = 0
      if (keys[i] !== least) continue
      // If swapping two processes leaves the state unchanged, both branches yield the same states.
      let first = at
      while (first < i && !((multiplicity[first] as number) > 0 && this.#areInterchangeable(position, first, i, state))) first++
      multiplicity[first] = (multiplicity[first] as number) + 1
    }
    for (let i = at; i < ids.length; i++)
      if ((multiplicity[i] as number) > 0) this.#swapInto(position, i, state, from, ways * (multiplicity[i] as number))
  }

  #swapInto({ at, exchanges, state: next, keys }: Position, i: number, state: Int32Array, from: number, ways: number): void {
    const exchange = exchanges[at]?.[i] ?? null
    if (exchange === null) {
      this.#fillPosition(state, from + 1, ways)
      return
    }
    this.#exchanges.apply(exchange, state, next)
    const [here, there] = [keys[at] as number, keys[i] as number]
    keys[at] = there
    keys[i] = here
    this.#fillPosition(next, from + 1, ways)
    keys[at] = here
    keys[i] = there
  }

  #areInterchangeable({ exchanges }: Position, one: number, other: number, state: Int32Array): boolean {
    return this.#exchanges.fixes(exchanges[one]?.[other] as Transposition, state)
  }

  #considerCandidate(state: Int32Array, ways: number): void {
    requireSmallOrbit(++this.#tried, this.#exchanges.orbitSizeMax)
    const order = this.#leastCount === 0 ? -1 : compareStates(state, this.#least)
    if (order > 0) return
    if (order < 0) {
      for (let slot = 0; slot < state.length; slot++) this.#least[slot] = state[slot] as number
      this.#leastCount = 0
    }
    this.#leastCount += ways
  }
}

function compareStates(one: Int32Array, other: Int32Array): number {
  for (let slot = 0; slot < one.length; slot++) {
    const difference = (one[slot] as number) - (other[slot] as number)
    if (difference !== 0) return difference
  }
  return 0
}
