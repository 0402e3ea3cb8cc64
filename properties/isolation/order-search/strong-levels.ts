/**
 * Decides the levels that are NP-complete to check if the version order is unknown (Biswas and Enea, On the complexity of checking
 * transactional consistency, OOPSLA 2019). The decision is sound and complete, and is `unknown` only if a limit is reached.
 */
import { type Budget, withinLimits } from '../../../core/budget.ts'
import { clock } from '../../../core/clock.ts'
import { invariant } from '../../../core/invariant.ts'
import { shrink } from '../../../core/shrink.ts'
import type { Facts } from '../facts.ts'
import type { LevelOrder } from '../level.ts'
import { type StrongBase, shapeOf } from './level-shape.ts'
import { type OrderProof, renumberProof } from './proof.ts'
import { prove } from './prove.ts'
import { FactsRestrictor, type RestrictedFacts } from './restrict-facts.ts'
import { type OrderSearchOptions, type SearchViolated, searchOrders } from './search.ts'
import { supportOf } from './support.ts'
import { satisfiesLevel } from './verify-order.ts'

export type { StrongBase } from './level-shape.ts'
export type { OrderProof } from './proof.ts'

export type StrongDecision = StrongHolds | StrongViolated | StrongUnknown

export interface StrongHolds {
  readonly verdict: 'holds'
  /** The name of the search stage that reached the verdict. */
  readonly algorithm: string
  /** A version order that satisfies the level: per slot, its 0-based position within its key. */
  readonly orders: Int32Array
}

export interface StrongViolated {
  readonly verdict: 'violated'
  readonly algorithm: string
  /** Computes a core and a proof. This can take longer than the decision, and returns a partial result if its time runs out. */
  evidence(): StrongEvidence
}

/** @hidden */
export interface StrongEvidence {
  /** A subset of the transactions that violates the level on its own, in ascending order. */
  readonly core: Int32Array
  /** Whether removing any one transaction removes the violation. False if minimization did not finish. */
  readonly isMinimal: boolean
  /** A proof that mentions only transactions of the core. */
  readonly proof: OrderProof
}

export interface StrongUnknown {
  readonly verdict: 'unknown'
  readonly algorithm: string
  readonly limit: 'time' | 'memory'
  /** A description of the progress made before the limit. */
  readonly reached: string
}

/** The fraction of the remaining time allowed for minimizing the core, and again for proving it. */
const evidenceShare = 0.3
/**
 * The base time allowed for minimizing a core, and again for proving it. `evidenceFactor` times the search time is added, up to
 * `evidenceSecondsMax` in total.
 */
const evidenceSeconds = 0.5
const evidenceFactor = 3
const evidenceSecondsMax = 5
/** The most transactions of a history that is minimized as a whole, which is necessary if no support set is available. */
const wholeMax = 100_000

/**
 * Decides whether some version order consistent with the reads satisfies the level's condition on dependencies (level.ts). A witness order
 * is verified independently if the budget allows. The caller must check non-cycle anomalies, such as aborted reads.
 */
export function decideStrong(
  facts: Facts,
  base: StrongBase,
  order: LevelOrder,
  budget: Budget,
  options: OrderSearchOptions = {},
): StrongDecision {
  const started = clock.now()
  const end = searchOrders(facts, base, order, budget, options)
  switch (end.verdict) {
    case 'holds': {
      const checked = withinLimits(() => satisfiesLevel(facts, base, order, end.ranks, budget))
      invariant('limit' in checked || checked.value, 'the version order found by the search satisfies the level')
      return { verdict: 'holds', algorithm: end.algorithm, orders: end.ranks }
    }
    case 'violated': {
      const seconds = Math.min(evidenceSecondsMax, evidenceSeconds + (evidenceFactor * (clock.now() - started)) / 1000)
      return {
        verdict: 'violated',
        algorithm: end.algorithm,
        evidence: () => buildEvidence(facts, base, order, budget, seconds, end),
      }
    }
    case 'unknown':
      return end
  }
}

function buildEvidence(
  facts: Facts,
  base: StrongBase,
  order: LevelOrder,
  budget: Budget,
  seconds: number,
  end: SearchViolated,
): StrongEvidence {
  const whole = new FactsRestrictor(facts)
  const coreBudget = budget.part(evidenceShare, seconds)
  const isViolated = (part: RestrictedFacts): boolean => searchOrders(part.facts, base, order, coreBudget).verdict === 'violated'
  const all = Int32Array.from(facts.happened.keys()).filter((t) => facts.happened[t] === 1)
  const searched: OrderProof = { kind: 'searched', conflicts: end.conflicts }
  const { violation } = end
  const found = violation && withinLimits(() => whole.restrictTo(supportOf(end.graph, end.found, whole, violation, coreBudget)))
  const support = found !== null && 'value' in found && isViolated(found.value) ? found.value : null
  if (support === null && all.length > wholeMax) return { core: all, isMinimal: false, proof: searched }
  const start = support ?? whole.restrictTo(all)
  const parts = new FactsRestrictor(start.facts)
  const { kept, isMinimal } = shrink(
    [...start.transactions.keys()],
    (transactions) => isViolated(parts.restrictTo(Int32Array.from(transactions))),
    () => coreBudget.exhausted() === null,
  )
  const core = parts.restrictTo(Int32Array.from(kept))
  const transactions = core.transactions.map((t) => start.transactions[t] as number)
  const keys = core.keys.map((key) => start.keys[key] as number)
  const proof = prove(core.facts, shapeOf(base), order, budget.part(evidenceShare, seconds))
  return { core: transactions, isMinimal, proof: proof === null ? searched : renumberProof(proof, transactions, keys) }
}
