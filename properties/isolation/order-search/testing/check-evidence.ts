/** Verifies the witness or proof of a decision directly against the definitions of the levels. */
import { expect } from 'vitest'
import type { CycleStep } from '../../anomaly.ts'
import type { Facts } from '../../facts.ts'
import type { LevelOrder } from '../../level.ts'
import { type AssumedWriteOrder, isDependency, slotOf } from '../../testing/is-dependency.ts'
import { allowsDependencies, literalOrders, satisfiesByDefinition, updatesOf } from '../../testing/literal-levels.ts'
import { FactsRestrictor } from '../restrict-facts.ts'
import type { OrderProof, StrongBase, StrongDecision, StrongEvidence } from '../strong-levels.ts'

export function checkEvidence(facts: Facts, base: StrongBase, order: LevelOrder, decision: StrongDecision): void {
  expect(decision.verdict).not.toBe('unknown')
  if (decision.verdict === 'holds') {
    expect(isOrderOf(facts, decision.orders)).toBe(true)
    expect(satisfiesByDefinition(facts, base, order, decision.orders)).toBe(true)
  }
  if (decision.verdict === 'violated') {
    const { core, isMinimal, proof } = decision.evidence()
    const violates = (part: Int32Array): boolean => literalOrders(new FactsRestrictor(facts).restrictTo(part).facts, base, order) === null
    expect(Array.from(core)).toEqual([...new Set(core)].sort((a, b) => a - b))
    expect(violates(core)).toBe(true)
    expect(isMinimal).toBe(true)
    for (const t of core) expect(violates(core.filter((other) => other !== t))).toBe(false)
    expect(isProven(facts, base, order, { core, isMinimal, proof })).toBe(true)
  }
}

/** Returns whether the proof of a violation is valid. A `searched` proof never is. */
export function isProven(facts: Facts, base: StrongBase, order: LevelOrder, { core, proof }: StrongEvidence): boolean {
  return provesViolation({ facts, base, order, core: new Set(core) }, proof, [])
}

interface Claim {
  readonly facts: Facts
  readonly base: StrongBase
  readonly order: LevelOrder
  readonly core: ReadonlySet<number>
}

/** Checks a proof under the write orders in `assumed`. */
function provesViolation(claim: Claim, proof: OrderProof, assumed: readonly AssumedWriteOrder[]): boolean {
  if (proof.kind === 'searched') return false
  if (proof.kind === 'either') {
    const { key, first, second } = proof
    return (
      [first, second].every((t) => claim.core.has(t) && slotOf(claim.facts, t, key) !== -1) &&
      provesViolation(claim, proof.ifBefore, [...assumed, { key, first, second }]) &&
      provesViolation(claim, proof.ifAfter, [...assumed, { key, first: second, second: first }])
    )
  }
  let known = assumed
  for (const { key, first, second, otherwise } of proof.orders) {
    if (!isForbidden(claim, otherwise, [...known, { key, first: second, second: first }])) return false
    known = [...known, { key, first, second }]
  }
  return isForbidden(claim, proof.cycle, known)
}

function isForbidden({ facts, base, order, core }: Claim, cycle: readonly CycleStep[], assumed: readonly AssumedWriteOrder[]): boolean {
  const edges = cycle.map(({ transaction, kind, key }, i) => {
    return { from: transaction, to: (cycle[i + 1] ?? (cycle[0] as CycleStep)).transaction, kind, key }
  })
  if (!edges.every((edge) => core.has(edge.from) && isDependency(facts, order, edge, assumed))) return false
  // A `Relation` holds at most 30 elements, so renumber the transactions of the cycle.
  const members = [...new Set(edges.map(({ from }) => from))]
  expect(members.length).toBeLessThanOrEqual(30)
  const own = edges.map((edge) => ({ ...edge, from: members.indexOf(edge.from), to: members.indexOf(edge.to) }))
  const updates = updatesOf(facts)
  const ownUpdates = new Set(members.flatMap((t, i) => (updates.has(t) ? [i] : [])))
  return !allowsDependencies(own, members.length, ownUpdates, base)
}

function isOrderOf({ slots, slotsFrom, place }: Facts, ranks: Int32Array): boolean {
  if (ranks.length !== slots) return false
  if (place.some((at, slot) => at !== -1 && ranks[slot] !== at)) return false
  return Array.from(slotsFrom.subarray(1), (end, key) => ranks.slice(slotsFrom[key], end).sort()).every((own) =>
    own.every((rank, i) => rank === i),
  )
}
