/**
 * Breadth-first search: all states, level by level, so that counterexamples are shortest. The state table is the queue. Once there are many states,
 * the compiled loop expands them, as far as it can.
 */
import { isOutOfMemory } from '../../core/budget.ts'
import type { Limit } from '../search/result.ts'
import { judgeSteps, judgeTerminal, PerState, ProgressTimer, progressOf, type Search, type SearchRun } from '../search/search.ts'
import { JournalRecorder } from './checkpointer.ts'
import { GrowthWatch } from './growth.ts'
import { RandomPaths } from './knuth-estimator.ts'
import { statesExpected } from './size-estimate.ts'
import { StoragePolicy } from './storage-policy.ts'

export function* bfs(search: Search): SearchRun {
  const { space, judge, findings, limits, journal } = search
  const saved = journal?.saved?.checkpoint ?? null
  const parents = new PerState()
  const recorder = journal && new JournalRecorder(search, journal, parents)
  const pacer = new ProgressTimer()
  const growth = new GrowthWatch(space)
  const paths = new RandomPaths(space, limits)
  let generated = saved?.generated ?? 0
  let terminal = saved?.terminal ?? 0
  let limit: Limit | null = null
  const earlier = saved?.levels.reduce((sum, states) => sum + states, 0) ?? 0
  // The last level that was saved is the next one to be expanded.
  const levels: number[] = saved?.levels.slice(0, -1) ?? []
  const storage = new StoragePolicy(search, parents, recorder?.states ?? null, (found, state) =>
    findings.states(found, levels.length + 1, { state }),
  )

  const discover = (state: number, parent: number, depth: number): void => {
    parents.set(state, parent)
    const found = judge.judge(space.peek(state))
    if (found.length > 0) findings.states(found, depth, { state })
  }

  const expand = (head: number, depth: number): void => {
    space.load(head)
    search.reduction?.check(space.values)
    const known = space.table.size
    const count = space.expand()
    search.reduction?.checkCut()
    generated += count
    if (count === 0) {
      terminal++
      judgeTerminal(search, space.values, depth, { state: head })
    }
    if (space.failed.length > 0) judgeSteps(search, depth + 1, head)
    for (let state = known; state < space.table.size; state++) discover(state, head, depth + 1)
  }

  const save = (): void => {
    storage.compiled?.addCounts()
    const frontier = space.table.size - levelEnd
    recorder?.save({
      levels: [...levels, frontier],
      generated: generated + storage.compiledCounts.generated,
      terminal: terminal + storage.compiledCounts.terminal,
    })
  }

  if (journal?.saved) recorder?.restore(journal.saved, () => storage.resume(recorder.states.size))
  let levelEnd = levels.reduce((sum, states) => sum + states, 0)
  try {
    for (const state of saved === null ? search.initial : []) {
      const known = space.table.size
      const id = space.add(state)
      generated++
      if (id >= known) discover(id, -1, 1)
      if (!pacer.due()) continue
      yield progressOf(search, { generated, frontier: space.table.size, depth: 1 })
      limit = limits.exceeded()
      if (limit !== null) break
    }
    let done = 1
    for (let head = levelEnd; head < space.table.size && !findings.enough; head += done) {
      const { size } = space.table
      if (head === levelEnd) {
        if (limit === null && recorder?.isDue) save()
        levels.push(size - levelEnd)
        levelEnd = size
      }
      const depth = levels.length
      if (depth > limits.maxDepth) limit = 'depth'
      if (size > limits.maxStates) limit = 'states'
      if (pacer.due(done)) {
        const share = 1 - (levelEnd - head) / (levels.at(-1) ?? 1)
        const expected = statesExpected({ levels, share, next: size - levelEnd, found: size, sampled: paths.total(levels) })
        const growing = growth.at(limits.seconds())
        yield {
          ...progressOf(search, { generated: generated + storage.compiledCounts.generated, frontier: size - head, depth }),
          earlier,
          expected,
          growing,
        }
        limit = limits.exceeded() ?? limit
      }
      if (limit !== null) break
      storage.adapt()
      done = storage.compiled?.run(head, levelEnd, Math.min(findings.enoughAt, limits.maxStates + 1)) ?? 0
      if (done > 0) continue
      expand(head, depth)
      storage.compiled?.skip(head, space.table.size - size)
      done = 1
    }
    if (limit === null && !findings.enough) save()
  } catch (error) {
    if (!isOutOfMemory(error)) throw error
    limit = 'memory'
  } finally {
    storage.stopCompiled()
  }
  const { size } = space.table
  if (size > levelEnd) levels.push(size - levelEnd)
  return {
    limit,
    generated: generated + storage.compiledCounts.generated,
    depth: levels.length,
    levels,
    terminal: terminal + storage.compiledCounts.terminal,
    walks: null,
    workers: storage.compiledCounts.workers,
    earlier,
    guarantee: null,
    parents,
    parentBytes: parents.bytes + storage.bytes,
    lassos: [],
  }
}
