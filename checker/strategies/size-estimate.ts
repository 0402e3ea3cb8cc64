/**
 * How many states a breadth-first search will find, judged by the sizes of its levels. How much larger each is than the one before falls with
 * the depth, about evenly in its logarithm: a line through the latest of these rates is followed until the levels are empty. Where random paths
 * have given an estimate, too (`random-paths.ts`), the two are averaged.
 */
import type { Progress } from '../search/result.ts'

/** How far a search is. */
interface Reached {
  /** Sizes of the levels of which all states are known. */
  readonly levels: readonly number[]
  /** Of the last of them: the part that was expanded, and the states that this has led to. */
  readonly share: number
  readonly next: number
  /** All states so far. */
  readonly found: number
  /** All states, by random paths. */
  readonly sampled?: number | null
}

/** With fewer levels, there is no line to speak of, and while each is much larger than the one before, no end to be seen. */
const [levelsMin, growthMax] = [7, 1.6]
/** So many levels are foreseen: a long chain of states would take as long to foresee as to search. */
const levelsMax = 10_000
/** Lines through few rates see a turn early, those through many are steady; what is foreseen is the least of them. */
const lines = [5, 8, 50]
/** What is foreseen is mostly right within a factor of three, once a sixth of the states is known. */
const [uncertainty, shareMin] = [Math.sqrt(10), 1 / 6]

export function isEndInSight(levels: readonly number[]): boolean {
  const [before = 1, last = 1] = levels.slice(-2)
  return levels.length >= levelsMin && last <= growthMax * before
}

/** @returns a range whose ends are at most ten times apart; `null` where nobody can tell */
export function statesExpected(reached: Reached): NonNullable<Progress['expected']> | null {
  const { found, sampled = null } = reached
  // An estimate that the search has passed says nothing any more.
  const estimates = [byLevels(reached), sampled !== null && sampled >= found ? sampled : null].filter((total) => total !== null)
  if (estimates.length === 0) return null
  const total = estimates.reduce((product, one) => product * one) ** (1 / estimates.length)
  return { least: Math.max(found, Math.ceil(total / uncertainty)), most: Math.max(found, Math.floor(total * uncertainty)) }
}

function byLevels({ levels, share, next, found }: Reached): number | null {
  const sizes = levels.slice(-Math.max(...lines) - 1)
  let known = found - next
  if (share > 0.3 && next > 0) {
    sizes.push(next / share)
    known += next / share
  }
  if (!isEndInSight(sizes)) return null
  const rates = sizes.slice(1).map((size, i) => Math.log(size / (sizes[i] as number)))
  const most = found / shareMin
  const total = known + Math.min(...lines.map((count) => statesBeyond(sizes.at(-1) as number, rates.slice(-count), most)))
  return total > most ? null : total
}

/** The states after a level of this size; where they are more than `most`, or lie too deep to look at all levels, infinitely many. */
function statesBeyond(last: number, rates: readonly number[], most: number): number {
  const middle = (rates.length - 1) / 2
  const mean = rates.reduce((sum, rate) => sum + rate, 0) / rates.length
  const slope = rates.reduce((sum, rate, i) => sum + (i - middle) * rate, 0) / rates.reduce((sum, _, i) => sum + (i - middle) ** 2, 0)
  let [rate, size, total] = [mean + slope * middle, last, 0]
  for (let level = 0; size > last / 1000; level++) {
    if (total > most || level > levelsMax) return Number.POSITIVE_INFINITY
    rate += slope
    size *= Math.exp(rate)
    total += size
  }
  return total
}
