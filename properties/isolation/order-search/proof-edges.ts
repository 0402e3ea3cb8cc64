/** Enumerates all pairwise dependencies among a few transactions, each with the write order that it relies on. */
import { type EdgeKind, rw, wr, ww } from '../edge.ts'
import type { Facts } from '../facts.ts'
import { kindsOfOrder, orderBetween } from '../graph/client-order.ts'
import type { LevelOrder } from '../level.ts'

/** States that slot `first` precedes slot `second` in the version order of `key`. */
export interface SlotOrder {
  readonly key: number
  readonly first: number
  readonly second: number
}

export interface ProofEdge {
  readonly from: number
  readonly to: number
  readonly kind: EdgeKind
  readonly key: number
  /** The assumed or derived order that implies this edge, or null if the edge is unconditional. */
  readonly order: SlotOrder | null
}

/**
 * Returns the unconditional dependencies, and the pairs of slots whose order is open.
 * @param readers the readers of each slot, followed by those of each key's initial version
 */
export function knownEdges(
  facts: Facts,
  readers: readonly Int32Array[],
  order: LevelOrder,
): { readonly edges: ProofEdge[]; readonly open: SlotOrder[] } {
  const { slots, slotsFrom, place, writer, extra } = facts
  const edges: ProofEdge[] = []
  const open: SlotOrder[] = []
  for (let key = 0; key < slotsFrom.length - 1; key++) {
    for (let slot = slotsFrom[key] as number; slot < (slotsFrom[key + 1] as number); slot++) {
      const to = writer[slot] as number
      for (const reader of readers[slot] ?? []) edges.push({ from: to, to: reader, kind: wr, key, order: null })
      for (const reader of readers[slots + key] ?? []) if (reader !== to) edges.push({ from: reader, to, kind: rw, key, order: null })
      for (let earlier = slotsFrom[key] as number; earlier < slot; earlier++) {
        const pair = { key, first: earlier, second: slot }
        if (place[earlier] === -1) open.push(pair)
        else edges.push(...edgesOfOrder(facts, readers, pair).map((edge) => ({ ...edge, order: null })))
      }
    }
  }
  edges.push(...extra.filter(({ from, to }) => from !== to).map((edge) => ({ ...edge, order: null })))
  edges.push(...orderEdges(facts, order))
  return { edges, open }
}

/** Returns the ww and rw edges that an order of two slots implies. */
export function edgesOfOrder({ writer }: Facts, readers: readonly Int32Array[], order: SlotOrder): ProofEdge[] {
  const { key, first, second } = order
  const to = writer[second] as number
  const overtaken = Array.from(readers[first] ?? []).filter((reader) => reader !== to)
  return [
    { from: writer[first] as number, to, kind: ww, key, order },
    ...overtaken.map((reader): ProofEdge => ({ from: reader, to, kind: rw, key, order })),
  ]
}

/** Returns the session and real-time edges between all pairs of transactions. */
function orderEdges(facts: Facts, order: LevelOrder): ProofEdge[] {
  const kinds = kindsOfOrder(order, facts)
  const all = [...facts.happened.keys()].filter((t) => facts.happened[t] === 1)
  return all.flatMap((from) =>
    all.flatMap((to): ProofEdge[] => {
      const kind = orderBetween(facts, kinds, from, to)
      return kind === 0 ? [] : [{ from, to, kind, key: -1, order: null }]
    }),
  )
}
