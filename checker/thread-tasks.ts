/** The work that other threads do for a check. Each loads the model and builds a search of its own. */

import { iterateHaltable } from '../core/halt.ts'
import { invariant } from '../core/invariant.ts'
import { programForCheck, programForSearch } from './attempts.ts'
import { watchCheck } from './language/calls/model-scope.ts'
import { setRealObjects } from './language/calls/real-objects.ts'
import type { Model } from './language/model.ts'
import { planSearch } from './plan.ts'
import { prepareWithinLimits } from './preparation.ts'
import { createSearch, findInitialStates, runWalks } from './run-search.ts'
import type { Progress } from './search/result.ts'
import { enumerateInitialStates, progressOf, type Search } from './search/search.ts'
import type { ExpansionOrder, ExpansionReceipt } from './search/thread-protocol.ts'
import { settingsOf } from './settings.ts'
import type { CheckOptions } from './strategies/check-options.ts'
import type { WalkOrder, WalkReceipt } from './strategies/companion.ts'
import type { WalkBatch } from './strategies/walk-results.ts'
import { createOrderFiller } from './threads/order-filler.ts'
import { SideWalks } from './walks/swarm/companion.ts'
import { type BatchQueue, runBatches } from './walks/walk-batches.ts'

/**
 * Runs batches of walks on one thread until the queue is empty. The coordinator merges the batches of all threads through the option
 * `walked`.
 * @throws UserError if the model or the options are invalid
 */
export function runWalkBatches(model: Model, options: CheckOptions, queue: BatchQueue): Generator<Progress, readonly WalkBatch[], void> {
  return watchCheck(model, options.checkPurity ?? true, planAndRunBatches(model, options, queue))
}

function* planAndRunBatches(model: Model, options: CheckOptions, queue: BatchQueue): Generator<Progress, readonly WalkBatch[], void> {
  const prepared = prepareWithinLimits(model, options, () => programForCheck(model, options))
  if ('result' in prepared) return []
  const instance = prepared.value
  const plan = planSearch(instance, { strategy: 'random', ...options })
  const { strategy, walks } = plan
  invariant(walks !== null, 'only random walks run in batches')
  const search = createSearch(instance, plan, options)
  const { initial, limits } = search
  const progress = (): Progress => progressOf(search, { generated: 0, frontier: initial.length, depth: 0 })
  if ((yield* iterateHaltable(limits, enumerateInitialStates(instance, initial, limits, progress))) !== null) return []
  const runBatch = (batchSearch: Search, first: number) =>
    runWalks(
      batchSearch,
      strategy,
      { ...walks, count: Math.min(walks.count, first + settingsOf(options).walksPerBatch) },
      options.walked,
      first,
    )
  return yield* runBatches(search, queue, { strategy, seed: walks.seed }, (...batch) => iterateHaltable(limits, runBatch(...batch)))
}

/** Returns a function that takes the walks of a default check for a `WalkThread`. Its first call prepares the search. */
export function prepareWalkOrders(model: Model, options: CheckOptions): (order: WalkOrder) => Generator<Progress, WalkReceipt, void> {
  let walks: SideWalks | undefined
  function* fill(order: WalkOrder): Generator<Progress, WalkReceipt, void> {
    if (walks === undefined) {
      const instance = programForSearch(model, options)
      const plan = planSearch(instance, { ...options, symmetry: false, reduce: false })
      invariant(plan.companion !== null, 'only the default strategy orders walks')
      const search = createSearch(instance, plan, options)
      yield* findInitialStates(instance, search)
      walks = new SideWalks(search, plan.companion)
    }
    return yield* walks.fill(order)
  }
  return (order) => watchCheck(model, options.checkPurity ?? true, fill(order))
}

/** Returns a function that expands states for an `ExpansionThread`. */
export function prepareExpansionOrders(model: Model, options: CheckOptions): (order: ExpansionOrder) => ExpansionReceipt {
  function* serve(): Generator<ExpansionReceipt, void, void> {
    const instance = programForSearch(model, options)
    const fill = createOrderFiller(instance, ({ isReduced, needsRealObjects, ignoresSymmetry, splitsRecords }) => {
      setRealObjects(instance, needsRealObjects)
      // The search has already found that caching does not pay. Without slots, a cache would only have to find that out again.
      const memoize = options.memoize !== false && instance.shape.fields?.slots.length !== instance.shape.slots.length
      const own = { ...options, strategy: 'bfs' as const, requireExhaustive: true, symmetry: false, reduce: isReduced, memoize }
      return createSearch(instance, planSearch(instance, own), own, { ignoresSymmetry, splitsRecords })
    })
    for (;;) yield fill(pending as ExpansionOrder)
  }
  let pending: ExpansionOrder | undefined
  const run = watchCheck(model, options.checkPurity ?? true, serve())
  return (order) => {
    pending = order
    return run.next().value as ExpansionReceipt
  }
}
