/** Breadth-first search. It visits states level by level, so counterexamples are shortest. */
import { isOutOfMemory } from '../../core/budget.ts'
import { isHalting, recoverLimit } from '../../core/halt.ts'
import { attachErrorTrace } from '../search/error-trace.ts'
import type { Search, SearchRun } from '../search/search.ts'
import { BatchExpander } from './batch-expander.ts'
import type { Companion } from './companion.ts'
import { Frontier } from './frontier.ts'
import { Supervisor } from './supervisor.ts'

export function* bfs(search: Search, companion: Companion | null = null): SearchRun {
  const { space, findings, journal } = search
  const frontier = new Frontier(space, journal?.saved?.checkpoint)
  const expander = new BatchExpander(search, frontier)
  const supervisor = new Supervisor(search, frontier, expander, companion)
  const { parents, storage } = expander
  expander.restoreCheckpoint()
  try {
    yield* supervisor.addInitialStates()
    for (let expanded = 1; frontier.length > 0 && !findings.enough; frontier.head += expanded) {
      if (frontier.head === frontier.levelEnd) frontier.startLevel()
      if (supervisor.isDue(expanded) && (yield* supervisor.intervene())) break
      expanded = expander.expandNext(supervisor.sizeMax)
    }
    if (findings.enough) search.reduction?.checkUnexpanded(frontier.head, frontier.levelEnd)
    else supervisor.saveCheckpoint()
  } catch (error) {
    if (!isHalting() && !isOutOfMemory(error)) {
      storage.stopCompiled()
      // A search that infers obsolete messages also expands earlier states again.
      const from = search.inference === undefined ? frontier.head : 0
      yield* attachErrorTrace(error, search, { strategy: 'bfs', seed: null }, { parents, from, to: frontier.levelEnd })
      throw error
    }
    supervisor.limit = recoverLimit(error)
  } finally {
    storage.stopCompiled()
  }
  // The states that an unfinished level has discovered count as a level too.
  frontier.startLevel()
  const { limit, lassos } = supervisor
  const { levels, earlier } = frontier
  const { generated, terminal, workers } = expander
  const counts = { generated, terminal, workers, levels, depth: levels.length, earlier, parentBytes: parents.bytes + storage.bytes }
  return { ...counts, limit, lassos, parents, walks: null, guarantee: null, ...companion?.close(limit !== null || findings.enough) }
}
