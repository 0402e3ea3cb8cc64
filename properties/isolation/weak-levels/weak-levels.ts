/**
 * Checks the weak levels in polynomial time by saturation (Biswas and Enea, OOPSLA 2019; Møldrup and Pavlogiannis, AWDIT, PLDI 2025). If a
 * level makes one write visible to a read that observed another write of the key, the first must precede the second. The level holds
 * exactly if its dependencies plus these forced orders are acyclic:
 *
 * - Any version order that satisfies the level contains the known and the forced orders, and creates no cycle.
 * - Conversely, order each key's writes by a topological order of the graph. WW then adds no cycle. Every write visible to a read precedes
 *   or equals the version observed, so no RW edge leads back to it.
 *
 * The caller must check the non-cycle anomalies: aborted reads, intermediate reads and internal inconsistency.
 */
import { Budget } from '../../../core/budget.ts'
import { rt, so, wr, ww } from '../edge.ts'
import type { Facts } from '../facts.ts'
import { kindsOfOrder, successorsInSessions, successorsInTime } from '../graph/client-order.ts'
import { addDependencies } from '../graph/dependencies.ts'
import { BareEdgeList } from '../graph/edge-list.ts'
import { topologicalOrder } from '../graph/topological-order.ts'
import type { LevelOrder } from '../level.ts'
import { writtenSlots } from '../written-slots.ts'
import { decideCut } from './cut.ts'
import { type ForcedOrder, type WeakBase, type WeakDecision, weakBases } from './decision.ts'
import { evidenceOfCycle, evidenceOfMissed, type WeakCheckContext } from './evidence.ts'
import { ForcedOrders } from './forced-orders.ts'
import { saturateAtomic } from './saturate-atomic.ts'
import { buildHappensBefore, saturateCausal } from './saturate-causal.ts'
import { saturateMonotonic } from './saturate-monotonic.ts'

export type { ForcedOrder, WeakBase, WeakDecision }
export { weakBases }

/** The estimated memory of a level's graph per transaction, slot and read. */
const bytesPerEntry = 32

/**
 * Decides whether some version order consistent with the reads satisfies the level's condition on dependencies (level.ts).
 * @throws LimitReached
 */
export function decideWeak(facts: Facts, base: WeakBase, order: LevelOrder, budget: Budget = new Budget()): WeakDecision {
  budget.requireTime()
  budget.requireBytes(bytesPerEntry * (facts.table.count + facts.slots + facts.readSlot.length))
  if (base === 'item-cut-isolation') return decideCut(facts)
  const added = kindsOfOrder(order, facts) | (base === 'causal' ? so : 0)
  const context: WeakCheckContext = {
    facts,
    written: writtenSlots(facts),
    base,
    kinds: ww | (base === 'read-uncommitted' ? 0 : wr) | added,
    budget,
  }
  const orders = new ForcedOrders(facts, budget)
  if (base === 'monotonic-atomic-view') saturateMonotonic(facts, context.written, orders, budget)
  if (base === 'read-atomic') saturateAtomic(facts, context.written, added, orders, budget)
  if (base === 'causal') {
    const violation = saturateByCauses(context, orders)
    if (violation !== null) return violation
  }
  if (orders.missed !== null) return evidenceOfMissed(context, orders.missed)
  const edges = new BareEdgeList(facts.readSlot.length + 2 * facts.table.count)
  const nodes = addDependencies(facts, context.kinds, edges)
  orders.addTo(edges)
  const graph = edges.toCsr(nodes)
  return topologicalOrder(graph) !== null ? { holds: true } : evidenceOfCycle(context, graph, orders)
}

/** Adds the orders that causal consistency forces. Returns a violation if happens-before is itself cyclic, and null otherwise. */
function saturateByCauses(context: WeakCheckContext, orders: ForcedOrders): WeakDecision | null {
  const { facts, written } = context
  const kinds = context.kinds & ~ww
  const edges = new BareEdgeList(facts.readSlot.length + 2 * facts.table.count)
  const graph = edges.toCsr(addDependencies(facts, kinds, edges))
  const order = topologicalOrder(graph)
  if (order === null) return evidenceOfCycle({ ...context, kinds }, graph, orders)
  const successor = kinds & rt ? successorsInTime(facts) : successorsInSessions(facts)
  saturateCausal(facts, written, buildHappensBefore(facts, graph, order, successor), orders, context.budget)
  return null
}
