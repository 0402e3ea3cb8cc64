/**
 * The breadth-first search driver. It visits states level by level, so counterexamples are shortest.
 *
 * The visited set is also the queue: IDs follow discovery order, so the frontier is the range from `head` to the size of the set. The driver
 * tracks levels, limits, progress and checkpoints, and leaves the states themselves to an `Expander`.
 */
import { isOutOfMemory } from '../../core/budget.ts'
import { isHalting, recoverLimit, throwIfHalted } from '../../core/halt.ts'
import type { Expander } from '../engine/expander.ts'
import type { Trace } from '../language/trace.ts'
import { attachErrorTrace } from '../search/error-trace.ts'
import type { Limit } from '../search/result.ts'
import { ProgressTimer, progressOf, type Search, type SearchRun, StateIntArray } from '../search/search.ts'
import { ThreadExpander } from '../threads/thread-expander.ts'
import { limitWorkers } from '../wasm/worker-pool.ts'
import { CallCounter } from './call-counter.ts'
import { Checkpointer } from './checkpointer.ts'
import type { Companion, SearchPosition, TurnOutcome } from './companion.ts'
import { JavaScriptExpander, TieredExpander } from './expanders.ts'
import { GrowthWatch } from './growth.ts'
import { LassoWatch } from './lasso-watch.ts'
import { estimateStateCount } from './size-estimate.ts'
import { StoragePolicy } from './storage-policy.ts'

/** The workers of WebAssembly count as used only if they have shared at least this part of the states. */
const sharedShareMin = 0.05

export function* bfs(search: Search, companion: Companion | null = null): SearchRun {
  const { space, findings, limits, caches, journal } = search
  const saved = journal?.saved?.checkpoint ?? null
  const parents = new StateIntArray()
  const recorder = journal && new Checkpointer(search, journal, parents)
  const timer = new ProgressTimer(limits.clock)
  const growth = new GrowthWatch(space)
  const lassoWatch = new LassoWatch(search)
  let lassos: readonly Trace[] = []
  let limit: Limit | null = null
  const earlier = saved?.levels.reduce((sum, states) => sum + states, 0) ?? 0
  // The loop below counts the last saved level again.
  const levels: number[] = saved?.levels.slice(0, -1) ?? []
  let levelEnd = levels.reduce((sum, states) => sum + states, 0)
  let head = levelEnd - (saved?.unexpanded ?? 0)

  const storage = new StoragePolicy(search, parents, recorder?.states ?? null, (found, state) =>
    findings.addStateFindings(found, levels.length + 1, { state }),
  )
  caches.dropCopy = () => storage.compiled?.dropCache()
  const javaScript = new JavaScriptExpander(search, parents, () => levels.length)
  const { settings } = space.machine
  const counted = new CallCounter(space, earlier)
  const threadsMax = limitWorkers(limits.memoryMax, search.workers ?? 1, settings) - 1
  const threaded =
    search.startThread && threadsMax > 0
      ? new ThreadExpander(search, {
          local: javaScript,
          parents,
          currentDepth: () => levels.length,
          mayDispatch: () => counted.isExtrapolating,
          start: search.startThread,
          threadsMax,
        })
      : null
  const expander: Expander = new TieredExpander(search, storage, threaded ?? javaScript, parents)
  const generated = (): number => (saved?.generated ?? 0) + expander.generated
  const terminal = (): number => (saved?.terminal ?? 0) + expander.terminal

  const locate = (): SearchPosition => ({
    progress: { ...progressOf(search, { generated: generated(), frontier: space.table.size - head, depth: levels.length }), earlier },
    levels,
    counted,
    hasLiveness: Number.isFinite(lassoWatch.dueAt),
    isLast: limit !== null,
  })

  const saveCheckpoint = (): void => {
    if (recorder === undefined) return
    storage.compiled?.flushCounts()
    const sizes = [...levels, space.table.size - levelEnd]
    const unexpanded = levelEnd - head
    // A level whose expansion has not begun is the last one.
    const position = unexpanded === levels.at(-1) ? { levels } : { levels: sizes, ...(unexpanded > 0 && { unexpanded }) }
    recorder.save({ ...position, generated: generated(), terminal: terminal() })
  }

  if (journal?.saved) recorder?.restore(journal.saved, () => storage.resume(recorder.states.size))
  try {
    for (const state of saved === null ? search.initial : []) {
      javaScript.addInitial(state)
      caches.trim()
      if (!timer.due()) continue
      yield progressOf(search, { generated: generated(), frontier: space.table.size, depth: 1 })
      limit = limits.exceeded()
      if (limit !== null) break
    }
    const hasInitialStates = limit === null
    let batchSize = 1
    for (; head < space.table.size && !findings.enough; head += batchSize) {
      const { size } = space.table
      recorder?.encodeNewFindings()
      if (head === levelEnd) {
        if (hasInitialStates && recorder?.isDue) saveCheckpoint()
        levels.push(size - levelEnd)
        levelEnd = size
        if (limit === null && size >= lassoWatch.dueAt)
          lassos = yield* lassoWatch.check({ strategy: 'bfs', parents, size: head, generated: generated(), depth: levels.length })
        if (lassos.length > 0) break
      }
      const depth = levels.length
      if (depth > limits.maxDepth) limit = 'depth'
      if (size > limits.maxStates) limit = 'states'
      if (timer.due(batchSize)) {
        const share = 1 - (levelEnd - head) / (levels.at(-1) ?? 1)
        const expected = estimateStateCount({ levels, share, next: size - levelEnd, found: size })
        const growing = companion?.seemsFinite ? [] : growth.at(limits.seconds())
        const position = locate()
        yield { ...(companion?.describeProgress(position) ?? position.progress), expected, growing }
        caches.review()
        limit = limits.exceeded() ?? limit
        if (limit === null && recorder?.isDue) saveCheckpoint()
      }
      if (companion !== null && (limit === null ? size >= companion.dueAt : limit === 'states' || limit === 'depth')) {
        const outcome: TurnOutcome = yield* companion.takeTurn(locate())
        lassos = outcome.lassos
        if (findings.enough || lassos.length > 0) {
          limit = null
          break
        }
        limit = outcome.limit ?? limit
      }
      if (limit !== null) break
      caches.trim()
      counted.begin()
      const sizeMax = Math.min(findings.enoughAt, limits.maxStates + 1, companion?.dueAt ?? Number.POSITIVE_INFINITY)
      batchSize = expander.expand(head, levelEnd, sizeMax)
      counted.end(storage.compiled !== null)
      // WebAssembly completes its round and returns, although a halt has left states unchecked.
      throwIfHalted()
    }
    if (findings.enough) search.reduction?.checkUnexpanded(head, levelEnd)
    if (hasInitialStates && !findings.enough && lassos.length === 0) saveCheckpoint()
  } catch (error) {
    if (!isHalting() && !isOutOfMemory(error)) {
      storage.stopCompiled()
      yield* attachErrorTrace(error, search, { strategy: 'bfs', seed: null }, { parents, from: head, to: levelEnd })
      throw error
    }
    limit = recoverLimit(error)
  } finally {
    storage.stopCompiled()
  }
  const { size } = space.table
  if (size > levelEnd) levels.push(size - levelEnd)
  const { workers, sharedStates } = storage.compiledCounts
  return {
    limit,
    generated: generated(),
    depth: levels.length,
    levels,
    terminal: terminal(),
    walks: null,
    ...companion?.close(limit !== null || findings.enough),
    workers: Math.max(threaded?.workers ?? 1, sharedStates >= sharedShareMin * (head - earlier) ? workers : 1),
    earlier,
    guarantee: null,
    parents,
    parentBytes: parents.bytes + storage.bytes,
    lassos,
  }
}
