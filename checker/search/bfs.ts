/**
 * Breadth-first search: all states, level by level, so that counterexamples are shortest. The state table is the queue. Once there are many states,
 * the compiled loop expands them, as far as it can.
 */
import { isOutOfMemory } from '../../core/budget.ts'
import { CompiledSearch } from '../engine/compiled/compiled-search.ts'
import { workersWithin } from '../engine/compiled/helpers.ts'
import { KeptStates } from '../engine/compiled/kept-states.ts'
import { tuning } from '../engine/compiled/tuning.ts'
import { isKept } from '../engine/kept-form-table.ts'
import { KeptTable } from '../engine/kept-table.ts'
import { StateTable } from '../engine/state-table.ts'
import { GrowthWatch } from '../growth.ts'
import type { Limit } from '../result.ts'
import { HeldStates } from './held-states.ts'
import { bytesBeforeLeaving, canLeaveStates, JournalRecorder } from './journal.ts'
import { statesExpected } from './outlook.ts'
import { RandomPaths } from './random-paths.ts'
import { judgeSteps, judgeTerminal, PerState, ProgressTimer, progressOf, type Search, type SearchRun } from './search.ts'
import { StateBlocks } from './state-blocks.ts'

/** The words of a state for which `tuning.windowStates` is meant. */
const windowWords = 4
/** What each word of a state takes in memory at most, with its share of the index and of the parent. */
const bytesPerWord = 12

export function* bfs(search: Search): SearchRun {
  const { space, judge, findings, limits, journal } = search
  const saved = journal?.saved?.checkpoint ?? null
  const parents = new PerState()
  const recorder = journal && new JournalRecorder(search, journal, parents)
  const pacer = new ProgressTimer()
  const growth = new GrowthWatch(space)
  const paths = new RandomPaths(space, limits)
  let compiled = null as CompiledSearch | null
  let generated = saved?.generated ?? 0
  let terminal = saved?.terminal ?? 0
  let limit: Limit | null = null
  const earlier = saved?.levels.reduce((sum, states) => sum + states, 0) ?? 0
  // The last level that was saved is the next one to be expanded.
  const levels: number[] = saved?.levels.slice(0, -1) ?? []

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

  const orbits = search.reduction?.orbits ?? null
  const workers = search.reduction === undefined ? workersWithin(limits.memoryMax, search.workers ?? 1) : 1
  let workersUsed = 1
  // The compiled loop knows orbits only as it knows states that are kept elsewhere, and nothing of other states that are alike.
  const held = orbits !== null && journal === undefined ? new HeldStates() : null
  const mayLeave = journal?.store !== undefined && canLeaveStates(space.machine.program)
  const wordsMax = mayLeave ? bytesBeforeLeaving(workers, limits.memoryMax) / bytesPerWord : Number.POSITIVE_INFINITY
  let isOnDisk = false
  const store = mayLeave ? recorder?.states : held && new StateBlocks(space, parents, held)
  const isCompilable = orbits === null ? space.table instanceof StateTable : store !== null
  const compile = (): CompiledSearch | null =>
    CompiledSearch.of(
      {
        ...search,
        ...(store && (isOnDisk || held !== null) && { store }),
        isOnDisk,
        queue: journal?.store?.queue ?? null,
        orbits,
        workers: isOnDisk ? 1 : workers,
        found: (found, state) => findings.states(found, levels.length + 1, { state }),
        discovered: (first, of) => parents.setAll(first, of),
      },
      limits.reserve,
    )

  const endCompiled = (): void => {
    if (compiled === null) return
    compiled.end()
    generated += compiled.generated
    terminal += compiled.terminal
    workersUsed = Math.max(workersUsed, compiled.workers)
    compiled = null
  }

  /** Where the compiled loop does not see to it, has states stay in the journal once they take some room. */
  const leave = (count: number): void => {
    const { table } = space
    const fills = (states: number): boolean => states * table.layout.words >= windowWords * tuning.windowStates
    if (isKept(table) && fills(table.index.states.recent)) table.flush()
    if (isKept(table) || table instanceof KeptStates || !fills(count) || !store) return
    store.flush()
    const layout = table.layout.wider()
    space.moveTo(search.reduction?.table(layout, store) ?? new KeptTable(layout, store, limits.reserve, null))
  }

  const save = (): void => {
    compiled?.addCounts()
    const frontier = space.table.size - levelEnd
    recorder?.save({
      levels: [...levels, frontier],
      generated: generated + (compiled?.generated ?? 0),
      terminal: terminal + (compiled?.terminal ?? 0),
    })
  }

  if (journal?.saved)
    recorder?.restore(journal.saved, () => {
      const { size } = recorder.states
      isOnDisk = size * space.table.layout.wider().words >= wordsMax
      if (isOnDisk && isCompilable && size >= tuning.from) compiled = compile()
      if (isOnDisk) leave(size)
      return space.table.size > 0
    })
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
    let mayCompile = isCompilable && compiled === null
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
          ...progressOf(search, { generated: generated + (compiled?.generated ?? 0), frontier: size - head, depth }),
          earlier,
          expected,
          growing,
        }
        limit = limits.exceeded() ?? limit
      }
      if (limit !== null) break
      if (!isOnDisk && size * space.table.layout.words >= wordsMax) {
        isOnDisk = true
        mayCompile = isCompilable
        endCompiled()
      }
      if (mayCompile && CompiledSearch.pays(space)) {
        compiled = compile()
        mayCompile = false
      }
      if (isOnDisk) leave(size)
      done = compiled?.run(head, levelEnd, Math.min(findings.enoughAt, limits.maxStates + 1)) ?? 0
      if (done > 0) continue
      expand(head, depth)
      compiled?.skip(head, space.table.size - size)
      done = 1
    }
    if (limit === null && !findings.enough) save()
  } catch (error) {
    if (!isOutOfMemory(error)) throw error
    limit = 'memory'
  } finally {
    endCompiled()
  }
  const { size } = space.table
  if (size > levelEnd) levels.push(size - levelEnd)
  return {
    limit,
    generated,
    depth: levels.length,
    levels,
    terminal,
    walks: null,
    workers: workersUsed,
    earlier,
    guarantee: null,
    parents,
    parentBytes: parents.bytes + (held?.bytes ?? 0),
    lassos: [],
  }
}
