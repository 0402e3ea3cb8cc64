/** Searches for lassos in the part of the state graph that an exhaustive search has explored so far. See `sampled.ts` for why they are real. */
import { iterateHaltable, recoverLimit } from '../../core/halt.ts'
import { isLiveness } from '../language/properties.ts'
import type { Strategy, Trace } from '../language/trace.ts'
import type { Progress } from '../search/result.ts'
import { type Exploration, progressOf, type Search, type StateIntArray } from '../search/search.ts'
import { findSampledLassos } from './sampled.ts'

/** The explored part of a state graph. */
export interface ExploredPart extends Pick<Exploration, 'generated' | 'depth'> {
  readonly strategy: Strategy
  readonly parents: StateIntArray
  /** The number of states in the part, which consists of those with IDs below this number. */
  readonly size: number
}

export function hasLivenessProperty({ space }: Search): boolean {
  return [...space.machine.program.properties.values()].some(isLiveness)
}

/** Returns a counterexample for each liveness property that is violated within the part. Gives up at a limit. */
export function* findLassosInPart(
  search: Search,
  { strategy, parents, size, generated, depth }: ExploredPart,
): Generator<Progress, readonly Trace[], void> {
  const initial = new Set<number>()
  for (let state = 0; state < size && parents.get(state) === -1; state++) initial.add(state)
  const run = iterateHaltable(search.limits, findSampledLassos(search, { initial, depth, how: { strategy, seed: null } }, size))
  try {
    for (let next = run.next(); ; next = run.next()) {
      if (next.done) return next.value.lassos
      yield progressOf(search, { generated, frontier: 0, depth })
    }
  } catch (error) {
    recoverLimit(error)
    return []
  }
}

/**
 * Searches for lassos after a limit has stopped a search. If time or memory ran out, it examines growing parts of the graph for a tenth of
 * the time that the search took, up to `overtimeSecondsMax`.
 */
export function* findLassosAtLimit(
  search: Search,
  strategy: Strategy,
  { limit, parents, levels, generated, depth }: Exploration,
): Generator<Progress, readonly Trace[], void> {
  const { space, limits } = search
  if (parents === null || limit === 'interrupted' || !hasLivenessProperty(search)) return []
  // No step beyond the depth limit may be evaluated. BFS has not expanded its last level, whereas DFS stores such states among the others.
  if (strategy === 'dfs' && Number.isFinite(limits.maxDepth)) return []
  const size = space.table.size - (levels.at(-1) ?? 0)
  const part = { strategy, parents, size, generated, depth }
  if (limit !== 'time' && limit !== 'memory') return yield* findLassosInPart(search, part)
  const deadline = limits.seconds() + Math.min(0.1 * limits.seconds(), overtimeSecondsMax)
  const exceeded = (): 'interrupted' | 'time' | null =>
    limits.exceeded() === 'interrupted' ? 'interrupted' : limits.seconds() > deadline ? 'time' : null
  const sizeMax = limit === 'memory' ? Math.min(size, 16 * firstPartSize) : size
  for (let states = firstPartSize; ; states *= 4) {
    const lassos = yield* findLassosInPart({ ...search, limits: { ...limits, exceeded } }, { ...part, size: Math.min(states, sizeMax) })
    if (lassos.length > 0 || states >= sizeMax || exceeded() !== null) return lassos
  }
}

const firstPartSize = 256
const overtimeSecondsMax = 0.4
