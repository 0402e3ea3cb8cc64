/**
 * Searches for a version order that satisfies a strong level. The stages run from cheapest to most expensive, and the first verdict wins:
 *
 * 1. Check the known graph. This is conclusive if it has a forbidden cycle or the version order is fully determined.
 * 2. Briefly try a stronger level that is cheaper to solve. Only a positive result is used.
 * 3. Run the solver from a heuristic order, with a work limit.
 * 4. Briefly try the level's session variant. Only a positive result is used.
 * 5. Derive forced orders (infer-orders.ts).
 * 6. Run the solver until it finishes or the budget runs out.
 */
import { type Budget, LimitReached, withinLimits } from '../../../core/budget.ts'
import type { Facts } from '../facts.ts'
import { topologicalOrder } from '../graph/topological-order.ts'
import type { LevelOrder } from '../level.ts'
import { type DerivedOrders, OrderInference } from './infer-orders.ts'
import { KnownGraph } from './known-graph.ts'
import { findCrossLayerWalk } from './layer-walks.ts'
import { type StrongBase, shapeOf } from './level-shape.ts'
import { likelyOrder } from './likely-order.ts'
import { OrderSolver } from './order-solver.ts'
import { OrderTheory } from './order-theory.ts'
import type { OrderViolation } from './support.ts'

/** Switches that disable stages of the search, for tests and for nested attempts. */
export interface OrderSearchOptions {
  /** Whether to give up after the work-limited solver run. Defaults to false. */
  readonly isAttempt?: boolean
  /** Whether to run the work-limited solver before deriving orders. Defaults to true. */
  readonly guesses?: boolean
  /** Whether to derive forced orders before the full search. Defaults to true. */
  readonly infers?: boolean
  /** Whether to try stronger levels first. Defaults to true. */
  readonly strengthens?: boolean
}

/** The budget for trying a stronger level: a fraction of the remaining time, capped in seconds. */
const strongerShare = 0.2
const strongerSeconds = 5

export type OrderSearchResult = SearchHolds | SearchViolated | SearchUnknown

export interface SearchHolds {
  readonly verdict: 'holds'
  readonly algorithm: string
  /** The version orders that were found, as the position of each slot in its key's order. */
  readonly ranks: Int32Array
}

export interface SearchViolated {
  readonly verdict: 'violated'
  readonly algorithm: string
  readonly graph: KnownGraph
  readonly found: DerivedOrders
  /** The cause of the violation, or null if the solver's derivation log overflowed. */
  readonly violation: OrderViolation | null
  readonly conflicts: number
}

export interface SearchUnknown {
  readonly verdict: 'unknown'
  readonly algorithm: string
  readonly limit: 'time' | 'memory'
  /** A description of the progress made before the limit. */
  readonly reached: string
}

const knownGraphStage = 'dependency cycles'
const heuristicStage = 'likely order of writes'
const inferenceStage = 'inference of write orders'
const solverStage = 'search of write orders'

/** The work limit of the first solver run: a constant plus an amount per arc. */
const earlyWork = 1 << 22
const earlyWorkPerArc = 400

/** Maps each level to one that implies it and is cheaper to solve, because its graph is smaller or has no layers. */
const strongerBases: Partial<Readonly<Record<StrongBase, StrongBase>>> = {
  prefix: 'snapshot-isolation',
  'parallel-snapshot-isolation': 'snapshot-isolation',
  'snapshot-isolation': 'serializable',
  'update-serializable': 'serializable',
}

/** Searches for a version order that satisfies the level. Returns `unknown` if the budget runs out. */
export function searchOrders(
  facts: Facts,
  base: StrongBase,
  order: LevelOrder,
  budget: Budget,
  options: OrderSearchOptions = {},
): OrderSearchResult {
  const reached: OrderSearchProgress = {
    algorithm: knownGraphStage,
    text: `still collecting the dependencies of ${facts.table.count} transactions`,
  }
  const end = withinLimits(() => search(facts, base, order, budget, options, reached))
  if ('value' in end) return end.value
  return { verdict: 'unknown', algorithm: reached.algorithm, limit: end.limit, reached: reached.text }
}

/** The current stage and progress, reported if a limit interrupts the search. */
interface OrderSearchProgress {
  algorithm: string
  text: string
}

function search(
  facts: Facts,
  base: StrongBase,
  order: LevelOrder,
  budget: Budget,
  options: OrderSearchOptions,
  reached: OrderSearchProgress,
): OrderSearchResult {
  const shape = shapeOf(base)
  budget.requireTime()
  budget.requireBytes(32 * shape.stride * (facts.table.count + facts.slots + facts.readSlot.length))
  const graph = new KnownGraph(facts, shape, order)
  const inference = new OrderInference(graph, budget)
  const violated = (algorithm: string, violation: OrderViolation | null, conflicts = 0): OrderSearchResult => {
    return { verdict: 'violated', algorithm, graph, found: inference.found, violation, conflicts }
  }
  const betweenLayers = (): number => (shape.hasLayers ? findCrossLayerWalk(graph, budget) : -1)
  const solve = (workMax?: number): OrderSearchResult | null => {
    const theory = new OrderTheory(graph, likelyOrder(graph, graph.arcs.toCsr(graph.nodes)))
    const solver = new OrderSolver(theory, budget)
    const end = solver.solve(workMax)
    const algorithm = solver.conflicts > 0 ? solverStage : inference.rounds > 0 ? inferenceStage : heuristicStage
    if (end === 'solved') return { verdict: 'holds', algorithm, ranks: graph.ranksBy(theory.order()) }
    if (end === 'given up') return null
    if (end === 'contradiction') {
      const lemmas = solver.lemmas()
      return violated(solverStage, lemmas && { kind: 'lemmas', lemmas, pairs: theory.pairs }, solver.conflicts)
    }
    const text = `${theory.pairs.count} unordered pairs of writes, ${solver.conflicts} conflicts`
    return { verdict: 'unknown', algorithm: solverStage, limit: end, reached: text }
  }

  const first = topologicalOrder(graph.arcs.toCsr(graph.nodes))
  if (first === null) return violated(knownGraphStage, { kind: 'cycle' })
  reached.text = 'the known dependencies are acyclic'
  const early = betweenLayers()
  if (early !== -1) return violated(knownGraphStage, { kind: 'layers', transaction: early })
  if (graph.isOrdered()) return { verdict: 'holds', algorithm: knownGraphStage, ranks: graph.ranksBy(first) }
  const hasStronger = options.strengthens !== false
  const hasSessions = order === 'none' && facts.table.sessions.length > 0
  const tryStronger = (stronger: StrongBase, variant: LevelOrder): SearchHolds | null => {
    const attempt: OrderSearchOptions = { infers: false, strengthens: false, isAttempt: true }
    const end = searchOrders(facts, stronger, variant, budget.part(strongerShare, strongerSeconds), attempt)
    return end.verdict === 'holds' ? end : null
  }
  const strongerBase = strongerBases[base]
  if (hasStronger && strongerBase !== undefined) {
    const end = (hasSessions ? tryStronger(strongerBase, 'session') : null) ?? tryStronger(strongerBase, order)
    if (end !== null) return end
  }
  if (options.guesses !== false) {
    const end = solve(earlyWork + earlyWorkPerArc * graph.arcs.length)
    if (end !== null) return end
  }
  if (options.isAttempt) throw new LimitReached('time')
  const ofSessions = hasStronger && hasSessions ? tryStronger(base, 'session') : null
  if (ofSessions !== null) return ofSessions
  if (options.infers !== false) {
    reached.algorithm = inferenceStage
    const isPossible = withinLimits(() => inference.run())
    reached.text = `${inference.found.run.length} write orders inferred in ${inference.rounds} rounds`
    if ('limit' in isPossible) throw new LimitReached(isPossible.limit)
    if (!isPossible.value) return violated(inferenceStage, { kind: 'cycle' })
    const late = betweenLayers()
    if (late !== -1) return violated(inferenceStage, { kind: 'layers', transaction: late })
  }
  reached.algorithm = solverStage
  return solve() as OrderSearchResult
}
