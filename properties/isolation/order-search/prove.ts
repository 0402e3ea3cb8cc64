/** Builds a readable refutation for a small core, DPLL-style: propagate the forced write orders, then split on an open pair. */
import { type Budget, withinLimits } from '../../../core/budget.ts'
import type { Facts } from '../facts.ts'
import type { LevelOrder } from '../level.ts'
import type { LevelShape } from './level-shape.ts'
import type { OrderProof } from './proof.ts'
import type { ProofEdge, SlotOrder } from './proof-edges.ts'
import { ProofState } from './proof-state.ts'

/** The most transactions for which a proof is attempted, because all pairwise dependencies are materialized. */
const transactionsMax = 400
/** Limits on the nesting of case splits, and on the total number of splits tried. */
const depthMax = 100
const casesMax = 2000
/** The maximum number of pairs tried as the next split. */
const candidatesMax = 40

/** Returns a proof that the facts violate the level, or null if none is found within the limits. */
export function prove(facts: Facts, shape: LevelShape, order: LevelOrder, budget: Budget): OrderProof | null {
  if (facts.table.count > transactionsMax) return null
  const proof = withinLimits(() => refute(ProofState.of(facts, shape, order, budget), facts, { cases: casesMax, budget }, depthMax))
  return 'value' in proof ? proof.value : null
}

interface ProofBudget {
  cases: number
  readonly budget: Budget
}

function refute(state: ProofState, facts: Facts, effort: ProofBudget, depth: number): OrderProof | null {
  const done = propagate(state, facts, effort)
  if (done !== null) return done
  if (depth === 0) return null
  const split = bestSplit(state, facts, effort)
  if (split === null) return null
  const [before, after] = split.states
  const ifBefore = split.proofs[0] ?? refute(before, facts, effort, depth - 1)
  const ifAfter = ifBefore && (split.proofs[1] ?? refute(after, facts, effort, depth - 1))
  return ifAfter && eitherOf(split.pair, facts, ifBefore as OrderProof, ifAfter)
}

/** Adds forced orders until a contradiction arises, and returns its proof. Returns null at a fixed point or when the budget runs out. */
function propagate(state: ProofState, facts: Facts, effort: ProofBudget): OrderProof | null {
  for (;;) {
    const cycle = state.forbiddenCycle()
    if (cycle !== null) return state.proof(cycle)
    const forced: { readonly order: SlotOrder; readonly otherwise: readonly ProofEdge[] }[] = []
    let shortest: readonly [SlotOrder, readonly ProofEdge[], readonly ProofEdge[]] | null = null
    for (const pair of state.open) {
      const before = state.cycleClosedBy(pair)
      const after = state.cycleClosedBy(reverseOrder(pair))
      if (before !== null && after !== null) {
        if (shortest === null || before.length + after.length < shortest[1].length + shortest[2].length) shortest = [pair, before, after]
      } else if (before !== null) forced.push({ order: reverseOrder(pair), otherwise: before })
      else if (after !== null) forced.push({ order: pair, otherwise: after })
    }
    if (shortest !== null) return eitherOf(shortest[0], facts, state.proof(shortest[1]), state.proof(shortest[2]))
    if (forced.length === 0 || effort.budget.exhausted()) return null
    for (const { order, otherwise } of forced) state.force(order, otherwise)
  }
}

interface CaseSplit {
  readonly pair: SlotOrder
  readonly states: readonly [ProofState, ProofState]
  /** The refutations of the two cases. An entry is null if propagation alone found none. */
  readonly proofs: readonly [OrderProof | null, OrderProof | null]
}

/**
 * Chooses a split by lookahead. Prefers one whose cases are both refuted by propagation, and otherwise minimizes the open pairs in the
 * harder case.
 */
function bestSplit(state: ProofState, facts: Facts, effort: ProofBudget): CaseSplit | null {
  let best: CaseSplit | null = null
  for (const pair of state.open.slice(0, candidatesMax)) {
    if (--effort.cases < 0 || effort.budget.exhausted()) return null
    const states = [state.copy(), state.copy()] as const
    states[0].assume(pair)
    states[1].assume(reverseOrder(pair))
    const split: CaseSplit = { pair, states, proofs: [propagate(states[0], facts, effort), propagate(states[1], facts, effort)] }
    if (split.proofs[0] !== null && split.proofs[1] !== null) return split
    if (best === null || cost(split) < cost(best)) best = split
  }
  return best
}

function cost({ states, proofs }: CaseSplit): number {
  return Math.max(...states.map(({ open }, i) => (proofs[i] === null ? open.length : 0))) + (proofs.includes(null) ? 1 : 0)
}

function reverseOrder({ key, first, second }: SlotOrder): SlotOrder {
  return { key, first: second, second: first }
}

function eitherOf(pair: SlotOrder, { writer }: Facts, ifBefore: OrderProof, ifAfter: OrderProof): OrderProof {
  return { kind: 'either', key: pair.key, first: writer[pair.first] as number, second: writer[pair.second] as number, ifBefore, ifAfter }
}
