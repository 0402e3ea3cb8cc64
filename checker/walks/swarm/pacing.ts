/**
 * Divides the work of the default strategy between its breadth-first search and its walks. It uses only counts, and arithmetic that IEEE 754
 * defines exactly, so the division is the same on every machine. A share is the work of the walks per unit of the search's own.
 */
import type { SearchPosition } from '../../strategies/companion.ts'

/**
 * The work of the parts of a search, fitted to the CPU time of the models in bench/; see `workPerSecond`. They are a direct call of a model
 * function, a state that JavaScript or WebAssembly generates from the cache, storing a new state, and checking liveness on it.
 */
const costs = { call: 10, interpreted: 2.5, compiled: 0.08, stored: 1, liveness: 4 } as const

export const leastShare = 0.06
const greatestShare = 3

/** The walks' share of the projected work of the whole search. The projection can be five times too high. */
const projectedShare = 0.04

/** The number of states by which WebAssembly has usually taken over, if it ever does. */
const warmUpStates = 50_000

/** The number of states from which a search whose levels keep growing gives at least half of the work to the walks. */
const longSearchStates = 5_000_000

/** The number of levels for which the growth of such a search must last. A search that peaks sooner has its end in sight. */
const lastingLevels = 4

/** The factor by which the growth from one level to the next is assumed to fall with each level, unless it has lately fallen faster. */
const slowestDecline = 0.97

/** Returns the work of a search so far, or until it has found `total` states if WebAssembly finds the rest. */
export function estimateWork({ progress, counted, hasLiveness, otherWork = 0 }: SearchPosition, total: number = progress.distinct): number {
  const { distinct, generated, earlier = 0 } = progress
  const states = total - earlier
  // On users' protocols, the misses of the transition cache grow with about the square root of the states.
  const laterCalls = (counted.recentCalls * (Math.sqrt(states / Math.max(1, counted.states)) - 1)) / (1 - Math.SQRT1_2)
  const generating = (generated / distinct) * (costs.interpreted * counted.states + costs.compiled * (states - counted.states))
  return otherWork + costs.call * (counted.calls + laterCalls) + generating + states * (costs.stored + (hasLiveness ? costs.liveness : 0))
}

/**
 * Returns the share that the walks should have had by now. They get their part of the whole search in advance, so their share is large only
 * while most of the search is still to come.
 * @param levelsMax the most levels that the search is thought to have. The levels of a tree multiply until the last one.
 */
export function chooseShare(position: SearchPosition, levelsMax: number): number {
  const { levels, counted, progress } = position
  const { distinct, earlier = 0 } = progress
  const least = distinct > longSearchStates && keepsGrowing(levels) ? 1 : leastShare
  const total = projectTotal(position, levelsMax)
  const isInterpreted = counted.states >= Math.max(warmUpStates, distinct - earlier)
  const factor = isInterpreted ? total / distinct : estimateWork(position, total) / estimateWork(position)
  return Math.max(least, Math.min(greatestShare, projectedShare * factor))
}

/** Returns the smaller of the projections from the last two levels, since one uneven level can multiply a projection by a hundred. */
export function projectTotal({ levels, progress }: SearchPosition, levelsMax: number = Number.POSITIVE_INFINITY): number {
  return Math.max(progress.distinct, Math.min(projectStates(levels, levelsMax), projectStates(levels.slice(0, -1), levelsMax)))
}

/** Returns whether the levels grow, and will still do so after `lastingLevels` more if their growth falls as it has lately. */
function keepsGrowing(levels: readonly number[]): boolean {
  const [before = 0, last = 0] = levels.slice(-2)
  let growth = measureGrowth(levels, -1)
  const decline = Math.sqrt(growth / measureGrowth(levels, -3))
  for (let level = 0; level < lastingLevels; level++) growth *= decline
  return last >= before && growth >= 1
}

/** Returns the growth per level up to a level. It is measured over two, because requests and replies often make it alternate. */
function measureGrowth(levels: readonly number[], last: number): number {
  return Math.sqrt((levels.at(last) ?? 1) / (levels.at(last - 2) ?? 1))
}

/** Returns a rough estimate of the final number of states. Unlike `estimateStateCount`, it has an answer long before the end is in sight. */
function projectStates(levels: readonly number[], levelsMax: number): number {
  let growth = measureGrowth(levels, -1)
  const decline = Math.min(slowestDecline, Math.sqrt(growth / measureGrowth(levels, -3)))
  let total = levels.reduce((sum, states) => sum + states, 0)
  for (
    let level = levels.length, states = levels.at(-1) ?? 0;
    level < levelsMax && states >= 1 && total < Number.MAX_SAFE_INTEGER;
    level++
  ) {
    growth *= decline
    states *= growth
    total += states
  }
  return total
}
