/** Decides whether an integer is the sum of a subset of others, by keeping all sums as intervals. */
import { type Integer, minus, plus } from './integer.ts'

type SumInterval = readonly [least: Integer, most: Integer]

/**
 * The most intervals that `isSubsetSum` visits. Its work is exponential for large, unrelated amounts. The sums of small amounts merge into
 * a few intervals.
 */
const maxIntervalsVisited = 500_000

/** Returns whether some subset of `amounts` sums to `target`, or null if there are too many sums to decide. */
export function isSubsetSum(target: Integer, amounts: readonly Integer[]): boolean | null {
  // Including a negative amount is the same as starting with it and leaving out its magnitude.
  const goal = amounts.filter((amount) => amount < 0).reduce(minus, target)
  const magnitudes = amounts.map((amount) => (amount < 0 ? minus(0, amount) : amount)).sort(compareIntegers)
  // Either a subset or its complement sums to at most half of the total, so larger sums are not needed.
  const complement = minus(magnitudes.reduce(plus, 0), goal)
  const sought = complement < goal ? complement : goal
  let sums: readonly SumInterval[] = [[0, 0]]
  let visited = 0
  const isFound = (): boolean => sums.some(([least, most]) => least <= sought && sought <= most)
  for (const amount of magnitudes) {
    if (isFound()) return true
    visited += sums.length
    if (visited > maxIntervalsVisited) return null
    const shifted = sums.map(([least, most]): SumInterval => [plus(least, amount), plus(most, amount)])
    sums = mergeIntervals([...sums, ...shifted.filter(([least]) => least <= sought)])
  }
  return isFound()
}

/** The most intervals that `SubsetSums` keeps, which bounds the time of each of its operations. */
const maxIntervalsKept = 256

/** The sums of the subsets of a growing list. If they are too scattered, gaps are closed, so only a negative answer is certain. */
export class SubsetSums {
  #sums: readonly SumInterval[]

  constructor(initial: Integer) {
    this.#sums = [[initial, initial]]
  }

  add(amount: Integer): void {
    const sums = mergeIntervals([
      ...this.#sums,
      ...this.#sums.map(([least, most]): SumInterval => [plus(least, amount), plus(most, amount)]),
    ])
    this.#sums = sums.length <= maxIntervalsKept ? sums : [[(sums[0] as SumInterval)[0], (sums.at(-1) as SumInterval)[1]]]
  }

  mayInclude(value: Integer): boolean {
    return this.#sums.some(([least, most]) => least <= value && value <= most)
  }
}

function mergeIntervals(intervals: SumInterval[]): SumInterval[] {
  const merged: SumInterval[] = []
  for (const next of intervals.sort(([a], [b]) => compareIntegers(a, b))) {
    const last = merged.at(-1)
    if (last === undefined || next[0] > plus(last[1], 1)) merged.push(next)
    else if (next[1] > last[1]) merged[merged.length - 1] = [last[0], next[1]]
  }
  return merged
}

function compareIntegers(a: Integer, b: Integer): number {
  return a < b ? -1 : a > b ? 1 : 0
}
