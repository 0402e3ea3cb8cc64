/**
 * Parallel random walks. Each thread runs batches of walks and returns them as plain data. The coordinator merges them in order, which
 * gives the same result as running all walks on one thread.
 */

import { sortBy } from '../../core/collections.ts'
import { Space } from '../engine/space.ts'
import { Findings } from '../search/findings.ts'
import type { Progress } from '../search/result.ts'
import type { Search } from '../search/search.ts'
import { type SearchProvenance, traceOf } from '../search/traces.ts'
import type { ParallelWalks, WalkBatch } from '../strategies/walk-results.ts'
import type { WalkExploration } from './walk-loop.ts'

/** Distributes batch numbers among threads. */
export interface BatchQueue {
  /** Claims the next batch; returns `null` if no more are needed. */
  next(): number | null
  /** Declares that no later batch is needed. */
  end(): void
}

/** Runs batches until the queue is empty. Each batch has its own visited set, but all share the machine and its caches. */
export function* runBatches(
  search: Search,
  queue: BatchQueue,
  provenance: SearchProvenance,
  walk: (search: Search, first: number) => Generator<Progress, WalkExploration, void>,
): Generator<Progress, WalkBatch[], void> {
  const { machine } = search.space
  const batches: WalkBatch[] = []
  let reportedValues = machine.values.sizes().map(() => 0)
  let runs = 0
  for (let block = queue.next(); block !== null; block = queue.next()) {
    const space = new Space(machine, search.limits.reserve)
    const findings = new Findings(1, (property) => search.checker.retire(property), { space, witness: search.findings.witness })
    const batchSearch = { ...search, space, findings }
    let walked: WalkExploration
    try {
      walked = yield* walk(batchSearch, block * machine.settings.walksPerBatch)
    } catch {
      // Do not throw here, since an earlier batch may have a counterexample. If none has, the coordinator reruns this batch and gets the
      // error.
      queue.end()
      break
    }
    const { limit, walks, generated, depth, terminal, ends, reached, growing = [] } = walked
    if (limit !== 'walks') queue.end()
    const { layout, size } = space.table
    const words = new Int32Array(size * layout.words)
    for (let state = 0; state < size; state++) space.table.get(state, words.subarray(state * layout.words, (state + 1) * layout.words))
    batches.push({
      block,
      walks: walks ?? 0,
      limit: limit === 'walks' ? null : limit,
      generated,
      depth,
      terminal,
      growing,
      values: reportedValues.map((from, family) => [...machine.values.valuesOf(family, from)]),
      bits: layout.bits,
      words,
      ends: [...ends],
      found: [...findings.first.values()].map((found) => ({
        ...found,
        place: { state: found.place.state, trace: traceOf(found, batchSearch, null, provenance) },
      })),
      reached,
      outside: space.prunedCount,
      enabled: space.enabled,
      taken: space.taken,
      effective: [...space.effective],
      missing: new Map(machine.memo.tracker.missing),
      modelRuns: machine.memo.runs - runs,
      caveats: machine.program.listCaveats(),
    })
    reportedValues = machine.values.sizes()
    runs = machine.memo.runs
  }
  return batches
}

/**
 * Merges batches into a search in order, up to the first missing one. Translates each thread's value and state IDs to those of the search.
 */
export function* mergeBatches({ space, findings }: Search, { threads }: Pick<ParallelWalks, 'threads'>): Generator<WalkBatch, void, void> {
  const { machine } = space
  const { values, memo } = machine
  const batches = threads.flatMap((all) => {
    const ids: number[][] = values.sizes().map(() => [])
    return all.map((share) => ({ share, ids }))
  })
  const inOrder = sortBy(batches, ({ share }) => share.block)
  for (const [block, { share, ids }] of inOrder.entries()) {
    if (share.block !== block) return
    for (const [family, added] of share.values.entries()) {
      const slot = values.familyOf.indexOf(family)
      for (const value of added) ids[family]?.push(values.intern(slot, value))
    }
    const layout = space.table.layout.withBits(share.bits)
    const vector = new Int32Array(machine.slots)
    const states: number[] = []
    for (let at = 0; at < share.words.length; at += layout.words) {
      layout.unpack(share.words, vector, at)
      states.push(space.addUnchecked(vector.map((id, slot) => ids[values.familyOf[slot] as number]?.[id] as number)))
    }
    for (const found of share.found) findings.add({ ...found, place: { ...found.place, state: states[found.place.state] as number } })
    space.prunedCount += share.outside
    for (const [action, count] of share.enabled.entries()) space.enabled[action] = (space.enabled[action] as number) + count
    for (const [action, count] of share.taken.entries()) space.taken[action] = (space.taken[action] as number) + count
    for (const action of share.effective) space.effective.add(action)
    for (const [name, missing] of share.missing) if (!memo.tracker.missing.has(name)) memo.tracker.missing.set(name, missing)
    memo.runs += share.modelRuns
    yield { ...share, ends: share.ends.map((state) => states[state] as number) }
  }
}
