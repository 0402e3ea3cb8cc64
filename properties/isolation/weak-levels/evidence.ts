/** Builds the proof that a weak level is violated: a short cycle, with a justification for each forced order in it. */
import type { Budget } from '../../../core/budget.ts'
import { invariant } from '../../../core/invariant.ts'
import type { CycleStep } from '../anomaly.ts'
import { rw, wr, ww } from '../edge.ts'
import { type Facts, initialSlot } from '../facts.ts'
import type { BareCsr } from '../graph/edge-list.ts'
import { strongComponents } from '../graph/strong-components.ts'
import type { WrittenSlots } from '../written-slots.ts'
import type { ForcedOrder, WeakBase, WeakDecision } from './decision.ts'
import { ForcedOrders, type MissedWrite, readerOf } from './forced-orders.ts'
import { type ComponentFilter, type PathStep, VisibilityPaths } from './paths.ts'

/** The number of node visits after which the search for a shorter cycle stops. */
const maxVisits = 4_000_000

/** The inputs of one weak-level check. */
export interface WeakCheckContext {
  readonly facts: Facts
  readonly written: WrittenSlots
  readonly base: WeakBase
  /** A mask of the edge kinds that must be acyclic. */
  readonly kinds: number
  /** The resource limits of the check. If they are reached, the reported cycle may be longer than necessary. */
  readonly budget: Budget
}

/**
 * Builds the proof for a cyclic graph.
 * @param graph has the transactions as its first nodes, and the same reachability as the edges in `kinds` plus the forced orders
 */
export function evidenceOfCycle(context: WeakCheckContext, graph: BareCsr, orders: ForcedOrders): WeakDecision {
  const { facts, written, kinds, budget } = context
  const paths = new VisibilityPaths(facts, written, kinds, orders)
  const { within, members } = smallestComponent(graph, facts.table.count)
  let shortest: readonly PathStep[] | null = null
  for (const t of members) {
    if (shortest !== null && (shortest.length === 2 || paths.visits > maxVisits || budget.exhausted())) break
    const cycle = paths.shortest(t, t, within)
    if (cycle !== null && (shortest === null || cycle.length < shortest.length)) shortest = cycle
  }
  invariant(shortest !== null, 'a strong component of several nodes has a cycle through each of its transactions')
  const causes = causesOf(context)
  const forced = shortest.filter(({ forcedBy }) => forcedBy !== -1).map((step) => forcedOrder(context, causes, step))
  return { holds: false, proof: 'cycle', cycle: shortest.map(plainStep), forced }
}

/** Builds the proof that a reader missed a visible write: the visibility path, closed by an rw edge. */
export function evidenceOfMissed(context: WeakCheckContext, { by, reader, key, read }: MissedWrite): WeakDecision {
  const cycle = [...visibility(context, causesOf(context), by, reader, read), { transaction: reader, kind: rw, key } as const]
  return { holds: false, proof: 'cycle', cycle, forced: [] }
}

function forcedOrder(context: WeakCheckContext, causes: VisibilityPaths, { transaction: before, key, forcedBy }: PathStep): ForcedOrder {
  const { facts } = context
  const reader = readerOf(facts, forcedBy)
  const after = facts.writer[facts.readSlot[forcedBy] as number] as number
  return { before, after, key, reader, because: visibility(context, causes, before, reader, forcedBy) }
}

/** Returns the path that makes a transaction visible to a reader at one of its reads. */
function visibility(
  { facts, base }: WeakCheckContext,
  causes: VisibilityPaths,
  transaction: number,
  reader: number,
  read: number,
): readonly CycleStep[] {
  if (base === 'monotonic-atomic-view') return [{ transaction, kind: wr, key: keyReadFrom(facts, transaction, reader, read) }]
  const path = causes.shortest(transaction, reader)
  invariant(path !== null, 'the writer of a forced order or a missed write is visible to the reader')
  return path.map(plainStep)
}

/** Returns a key that `reader` read from `transaction` before the given read. */
function keyReadFrom({ writer, readsFrom, readSlot, readKey }: Facts, transaction: number, reader: number, read: number): number {
  for (let earlier = readsFrom[reader] as number; earlier < read; earlier++) {
    const slot = readSlot[earlier] as number
    if (slot !== initialSlot && writer[slot] === transaction) return readKey[earlier] as number
  }
  throw new Error('internal error: monotonic atomic view forces orders only by earlier reads')
}

/** Returns a path finder over the edges that confer visibility: wr and the level's client order. */
function causesOf({ facts, written, kinds }: WeakCheckContext): VisibilityPaths {
  return new VisibilityPaths(facts, written, kinds & ~ww, new ForcedOrders(facts))
}

function plainStep({ transaction, kind, key }: PathStep): CycleStep {
  return { transaction, kind, key }
}

/** Returns the smallest cyclic component and its transactions. */
function smallestComponent(graph: BareCsr, transactions: number): { readonly within: ComponentFilter; readonly members: Int32Array } {
  const components = strongComponents(graph)
  const number = components.smallestCyclic()
  invariant(number !== -1, 'a graph without loops that has a cycle has a strong component of several nodes')
  return { within: { component: components.component, number }, members: components.members(number).filter((node) => node < transactions) }
}
