/**
 * Extrapolates the final size of a breadth-first search from its level sizes. The logarithm of the ratio between consecutive levels tends
 * to fall linearly with depth, so a line is fitted to the latest ratios and followed until the levels are empty.
 */
import type { Progress } from '../search/result.ts'

interface LevelProgress {
  /** The sizes of the fully discovered levels. */
  readonly levels: readonly number[]
  /** The fraction of the last level that is expanded. `next` counts the states discovered from it so far. */
  readonly share: number
  readonly next: number
  /** The number of states discovered. */
  readonly found: number
}

/** The conditions for extrapolating: the fewest levels, and the greatest factor by which the last level may have grown. */
const [levelsMin, growthMax] = [7, 1.6]
/** The most levels to extrapolate. Without a limit, extrapolating a long chain of states would take as long as the search. */
const levelsMax = 10_000
/** Window sizes for the fit. Short windows react early and long ones are stable; the smallest estimate is used. */
const fitWindows = [5, 8, 50]
/**
 * The error factor of an estimate, and the share of states from which it applies. Estimates are usually within a factor of three once a
 * sixth of the states has been discovered.
 */
const [uncertainty, shareMin] = [Math.sqrt(10), 1 / 6]

function isEndInSight(levels: readonly number[]): boolean {
  const [before = 1, last = 1] = levels.slice(-2)
  return levels.length >= levelsMin && last <= growthMax * before
}

/** Returns a range for the total that spans at most a factor of ten, or `null` if there is no usable estimate. */
export function estimateStateCount(progress: LevelProgress): NonNullable<Progress['expected']> | null {
  const { found } = progress
  const total = extrapolateLevels(progress)
  if (total === null) return null
  return { least: Math.max(found, Math.ceil(total / uncertainty)), most: Math.max(found, Math.floor(total * uncertainty)) }
}

function extrapolateLevels({ levels, share, next, found }: LevelProgress): number | null {
  const sizes = levels.slice(-Math.max(...fitWindows) - 1)
  let counted = found - next
  if (share > 0.3 && next > 0) {
    sizes.push(next / share)
    counted += next / share
  }
  if (!isEndInSight(sizes)) return null
  const rates = sizes.slice(1).map((size, i) => Math.log(size / (sizes[i] as number)))
  const most = found / shareMin
  const total = counted + Math.min(...fitWindows.map((count) => sumFutureLevels(sizes.at(-1) as number, rates.slice(-count), most)))
  return total > most ? null : total
}

/**
 * Sums the extrapolated levels after one of size `last`. Returns infinity if the sum exceeds `most` or needs more than `levelsMax` levels.
 */
function sumFutureLevels(last: number, rates: readonly number[], most: number): number {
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
