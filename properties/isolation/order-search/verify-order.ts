/** Verifies a complete version order against a level, independently of the solver that found it. */
import type { Budget } from '../../../core/budget.ts'
import { type Facts, initialSlot } from '../facts.ts'
import { topologicalOrder } from '../graph/topological-order.ts'
import type { LevelOrder } from '../level.ts'
import { KnownGraph } from './known-graph.ts'
import { findCrossLayerWalk } from './layer-walks.ts'
import { type StrongBase, shapeOf } from './level-shape.ts'

/**
 * Returns whether a version order satisfies the level's condition on dependencies.
 * @param ranks per slot, its position in its key's version order
 * @throws LimitReached
 */
export function satisfiesLevel(facts: Facts, base: StrongBase, order: LevelOrder, ranks: Int32Array, budget: Budget): boolean {
  const graph = new KnownGraph(withOrders(facts, ranks), shapeOf(base), order)
  if (topologicalOrder(graph.arcs.toCsr(graph.nodes)) === null) return false
  return !graph.shape.hasLayers || findCrossLayerWalk(graph, budget) === -1
}

/** Returns a copy of the facts in which every slot has the position given by `ranks`. */
export function withOrders(facts: Facts, ranks: Int32Array): Facts {
  const { slots, slotsFrom } = facts
  const moved = new Int32Array(slots)
  const writer = new Int32Array(slots)
  for (let key = 0; key < slotsFrom.length - 1; key++) {
    for (let slot = slotsFrom[key] as number; slot < (slotsFrom[key + 1] as number); slot++) {
      moved[slot] = (slotsFrom[key] as number) + (ranks[slot] as number)
      writer[moved[slot] as number] = facts.writer[slot] as number
    }
  }
  const place = new Int32Array(slots)
  for (let slot = 0; slot < slots; slot++) place[moved[slot] as number] = ranks[slot] as number
  const readSlot = facts.readSlot.map((slot) => (slot === initialSlot ? initialSlot : (moved[slot] as number)))
  return { ...facts, writer, place, readSlot }
}
