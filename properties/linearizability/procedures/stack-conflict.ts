/** Finds a small conflict among the stuck values of a stack history: those of which none can be at the bottom. */
import { firstWhere } from '../../../core/bisect.ts'
import type { ContainerTable } from './container-table.ts'
import { at, indexGroups, sortedIndexes } from './positions.ts'

/** The approximate number of start values to sample. */
const maxStarts = 24

/**
 * Returns a small set of values in which each has an operation whose interval is covered by the critical intervals of the others. Such a
 * set is not linearizable by itself.
 */
export function findBlockedValues(table: ContainerTable, stuck: Int32Array): readonly number[] {
  const blockers = blockersAmong(table, stuck)
  let best: readonly number[] = Array.from(stuck)
  const stride = Math.max(1, Math.floor(stuck.length / maxStarts))
  for (let i = 0; i < stuck.length; i += stride) best = closure(at(stuck, i), blockers, best)
  return best
}

/** Returns the transitive closure of `start` under `blockers`, or `best` if the closure is no smaller. */
function closure(start: number, blockers: (value: number) => readonly number[], best: readonly number[]): readonly number[] {
  const found = new Set([start])
  for (const value of found) {
    for (const blocker of blockers(value)) found.add(blocker)
    if (found.size >= best.length) return best
  }
  return [...found]
}

/** Returns a function that maps a stuck value to the fewest other values whose critical intervals cover one of its operations. */
function blockersAmong(table: ContainerTable, stuck: Int32Array): (value: number) => readonly number[] {
  const { end, insertCall, insertReturn, removeCall, removeReturn, observers, observed } = table
  const byLow = sortedIndexes(
    stuck.map((value) => at(insertReturn, value)),
    end,
  ).map((i) => at(stuck, i))
  const lows = byLow.map((value) => at(insertReturn, value))
  // For each prefix of `byLow`, the two values whose critical intervals end last.
  const first = new Int32Array(byLow.length)
  const second = new Int32Array(byLow.length)
  let [one, two] = [-1, -1]
  const endOf = (value: number): number => (value < 0 ? -1 : at(removeCall, value))
  for (const [index, value] of byLow.entries()) {
    if (endOf(value) > endOf(one)) [one, two] = [value, one]
    else if (endOf(value) > endOf(two)) two = value
    first[index] = one
    second[index] = two
  }
  const chain = (value: number, from: number, to: number): number[] | null => {
    const found: number[] = []
    for (let reached = from; reached <= to; reached = endOf(found.at(-1) ?? -1)) {
      const index = lastBelow(lows, reached)
      const longest = index < 0 ? -1 : at(first, index)
      const next = longest === value ? at(second, index) : longest
      if (endOf(next) <= reached) return null
      found.push(next)
    }
    return found
  }
  const observersOf = indexGroups(observed, insertCall.length)
  return (value) => {
    const seen = Array.from(observersOf(value), (i) => [at(observers.call, i), at(observers.return, i)] as const)
    const push = [at(insertCall, value), at(insertReturn, value)] as const
    const pop = [at(removeCall, value), at(removeReturn, value)] as const
    const chains = [push, pop, ...seen].map(([from, to]) => chain(value, from, to)).filter((found) => found !== null)
    return chains.reduce((least, next) => (next.length < least.length ? next : least), chains[0] ?? [])
  }
}

/** Returns the index of the last entry below `bound`, or -1. */
function lastBelow(sorted: Int32Array, bound: number): number {
  return firstWhere(0, sorted.length, (i) => at(sorted, i) >= bound) - 1
}
