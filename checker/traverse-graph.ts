/**
 * Lists the states and edges of a finished breadth-first search. The search stores no edges, and its visited set may not support lookups,
 * so the traversal repeats it on one thread, without checking properties.
 */
import { iterateHaltable, recoverLimit, runHaltable } from '../core/halt.ts'
import type { Json } from '../core/json.ts'
import { plural } from '../core/text/quantities.ts'
import { Machine } from './engine/machine.ts'
import { outside, Space } from './engine/space.ts'
import { StatePropertyChecker } from './engine/state-properties.ts'
import type { State } from './interpreter/simulation.ts'
import type { Program } from './language/program.ts'
import type { TraceStep } from './language/trace.ts'
import { SymmetryReduction } from './reduction/symmetry/reduction.ts'
import { CacheLimiter } from './search/cache-limiter.ts'
import { type CheckResult, isInferred, type Limit, reportedFindings } from './search/result.ts'
import { enumerateInitialStates, ProgressTimer } from './search/search.ts'
import { stepOf } from './search/traces.ts'
import type { CheckOptions } from './strategies/check-options.ts'
import { limits } from './strategies/limits.ts'
import { StoragePolicy } from './strategies/storage-policy.ts'

export interface TraversedState {
  /** The state's number, counted from 0 in order of discovery. */
  readonly id: number
  readonly state: State
  readonly isInitial: boolean
  /** Whether the search generated the state's successors before it ended. If it did not, `edges` is empty. */
  readonly isExpanded: boolean
  /** Whether a step leaves the boundary. Such steps are not in `edges`. */
  readonly leavesBoundary: boolean
  /**
   * The steps from this state that stay inside the boundary, including self-loops. With symmetry or a view, `to` is the representative of
   * the successor.
   */
  readonly edges: readonly (TraceStep & { readonly to: number })[]
}

export interface GraphSummary {
  readonly states: number
  readonly edges: number
  /** Why reachable states or edges are missing, as clauses. Empty if the graph is complete. */
  readonly partial: readonly string[]
  /** The reductions by which one state stands for several. */
  readonly reductions: readonly string[]
}

/**
 * Calls `visit` for each state in order of ID, and periodically yields the number of states visited.
 * @param result the result of a breadth-first search of `program`
 * @param options the limits, which restart for the traversal. After reaching one, the traversal visits the remaining states without expanding them.
 * @returns `null` if `options.signal` aborted the traversal
 */
export function* traverseGraph(
  program: Program,
  result: CheckResult,
  options: CheckOptions,
  visit: (state: TraversedState) => void,
): Generator<number, GraphSummary | null, void> {
  const bounds = limits(options)
  const skipsIdleSteps = result.reduce?.status === 'applied'
  const machine = new Machine(program, { checkPurity: false, memoize: true, splitsArrays: true, skipsIdleSteps })
  const space = new Space(machine, bounds.reserve)
  const symmetry = result.symmetry === null ? null : SymmetryReduction.create(space, bounds.reserve)
  StoragePolicy.initialize(space, symmetry, program.alikeBy, bounds.reserve)
  const caches = new CacheLimiter(space, new StatePropertyChecker(machine), bounds)
  const isUnexpanded = program.model.spec.searchHooks?.(program.constants).isUnexpanded
  const skipped = isUnexpanded && machine.predicate('isUnexpanded', () => isUnexpanded(machine.view))
  const timer = new ProgressTimer(bounds.clock)
  const initial = machine.initialStates(bounds.reserve)
  let limit: Limit | null = yield* iterateHaltable(
    bounds,
    enumerateInitialStates(program, initial, bounds, () => 0),
  )
  const runWithinLimits = <T>(compute: () => T): T | null => {
    try {
      return runHaltable(bounds, compute)
    } catch (error) {
      limit = recoverLimit(error)
      return null
    }
  }
  let [generated, terminal, expanded, edgeCount] = [0, 0, 0, 0]
  const isStoppedEarly = result.limit !== null || reportedFindings(result).length > 0 || isInferred(result)
  // The counts locate the end of the search. Going further could fail, for example after a type invariant was violated.
  const isBehindSearch = (): boolean => !isStoppedEarly || generated < result.generated || terminal < result.terminal
  runWithinLimits(() => {
    for (const state of initial) {
      if (!isBehindSearch()) break
      space.add(state)
      generated++
    }
  })

  const initialCount = space.table.size
  const hasAllInitial = generated === initial.length
  // An expansion that a limit ends may have added states. No edge leads to them, so `states` excludes them.
  let states = initialCount
  let hasExits = space.startsOutside
  for (let id = 0; id < states; id++) {
    if (timer.due()) {
      yield id
      caches.review()
      if (options.signal?.aborted) return null
      limit ??= bounds.exceeded()
    }
    caches.trim()
    space.load(id)
    const record = machine.record(space.values)
    const count = limit === null && isBehindSearch() ? runWithinLimits(() => (skipped?.ask(space.values) ? null : space.revisit())) : null
    const steps = Array.from({ length: count ?? 0 }, (_, i) => ({
      instance: space.instances[i] as number,
      to: space.successors[i] as number,
    }))
      // A skipped step appears as a self-loop, which it is not.
      .filter(({ instance, to }) => to !== id || !machine.idleSteps?.mayBeIdle(machine.actions.describeStep(instance).action))
      .map(({ instance, to }) => ({ ...stepOf({ space }, instance), to }))
    const edges = steps.filter(({ to }) => to !== outside)
    const leavesBoundary = edges.length < steps.length
    if (count !== null) {
      states = space.table.size
      expanded++
      generated += count
      terminal += Number(count === 0)
      edgeCount += edges.length
      hasExits ||= leavesBoundary
    }
    const state = program.shape.slots.map(({ name }) => record[name] as Json)
    visit({ id, state, isInitial: id < initialCount, isExpanded: count !== null, leavesBoundary, edges })
  }
  if (options.signal?.aborted) return null

  const isCutShort = expanded < states || !hasAllInitial
  const finding = result.witness === null ? 'violation' : 'witness'
  const early = isInferred(result)
    ? 'the graph has only as many steps as the search, which inferred obsolete messages'
    : `the search stopped at a ${finding}`
  const stop = isStoppedEarly ? early : result.reason === null && 'the model stopped the search'
  const partial = [
    // A limit may instead have ended the analysis of liveness, after the search.
    result.limit !== null && (isCutShort || limit !== null) && `the search reached its limit on ${result.limit}`,
    limit !== null && limit !== result.limit && `the export reached its limit on ${limit}`,
    isCutShort && result.limit === null && limit === null && stop,
    !isStoppedEarly && limit === null && states !== result.distinct && `the check found ${plural(result.distinct, 'state')}`,
    // For other models, the reason concerns the properties and not the search.
    program.tlc !== null && result.reason,
    skipsIdleSteps && 'the steps that only remove a message are omitted (--reduce)',
    hasExits && `states outside the ${program.tlc === null ? 'boundary' : 'CONSTRAINT'} are omitted`,
  ]
  return {
    states,
    edges: edgeCount,
    partial: partial.filter((reason) => typeof reason === 'string'),
    reductions: [symmetry && 'symmetry', result.alikeBy].filter((name) => name !== null),
  }
}
