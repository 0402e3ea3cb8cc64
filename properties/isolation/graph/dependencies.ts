/**
 * Generates the edges of the direct serialization graph (Adya 1999, section 3.1) over the transactions that took effect.
 *
 * Apart from sorting, size and time are linear in the history. Version order and session order contribute edges only between neighbours,
 * since paths imply the rest. Dense relations go through helper nodes. Real-time order uses a chain of moments (client-order.ts): a
 * transaction leads to the first moment after its end, and a moment leads to the next moment and to the transactions that begin before that
 * one. If the transactions of a client may overlap, each session has such a chain too.
 *
 * Every edge that touches a helper node has the kind and key of the dependency that it encodes. A path between two transactions through
 * helper nodes is therefore one dependency, and a kind mask selects either all of it or none.
 */
import { rt, rw, so, wr, ww } from '../edge.ts'
import { type Facts, initialSlot } from '../facts.ts'
import { addAntiDependencies } from './anti-dependencies.ts'
import { type ClientOrderKind, mayOverlapInSessions, momentsOf, visitSessionEdges } from './client-order.ts'
import type { EdgeList } from './edge-list.ts'

/** An edge sink, which may ignore kinds and keys. */
type Edges = Pick<EdgeList, 'add'>

/**
 * Adds the dependencies whose kind is in the mask `kinds`.
 * @returns the node count: transactions first, then helper nodes
 */
export function addDependencies(facts: Facts, kinds: number, edges: Edges): number {
  let nodes = facts.table.count
  if (kinds & ww) addWrites(facts, edges)
  if (kinds & wr) addReads(facts, edges)
  if (kinds & rw) nodes = addAntiDependencies(facts, edges, nodes)
  addExtra(facts, kinds, edges)
  if (kinds & so && mayOverlapInSessions(facts)) nodes = addMoments(facts, so, edges, nodes)
  else if (kinds & so) visitSessionEdges(facts, (from, to) => edges.add(from, to, so, -1))
  return kinds & rt ? addMoments(facts, rt, edges, nodes) : nodes
}

export function addReads({ table, writer, readsFrom, readSlot, readKey }: Facts, edges: Edges): void {
  for (let reader = 0; reader < table.count; reader++) {
    const end = readsFrom[reader + 1] as number
    for (let read = readsFrom[reader] as number; read < end; read++) {
      const slot = readSlot[read] as number
      if (slot !== initialSlot && writer[slot] !== reader) edges.add(writer[slot] as number, reader, wr, readKey[read] as number)
    }
  }
}

export function addExtra({ extra }: Facts, kinds: number, edges: Edges): void {
  for (const { from, to, kind, key } of extra) if (kind & kinds && from !== to) edges.add(from, to, kind, key)
}

/** Adds ww edges between consecutive ordered writes of a key, and from the last ordered write to every unordered one. */
function addWrites({ slotsFrom, writer, place }: Facts, edges: Edges): void {
  for (let key = 0; key + 1 < slotsFrom.length; key++) {
    const end = slotsFrom[key + 1] as number
    let last = -1
    for (let slot = slotsFrom[key] as number; slot < end; slot++) {
      const transaction = writer[slot] as number
      if (last !== -1) edges.add(last, transaction, ww, key)
      if (place[slot] !== -1) last = transaction
    }
  }
}

/** Adds the edges of a client order, numbering the moments from `nodes`. Returns the new node count. */
function addMoments(facts: Facts, kind: ClientOrderKind, edges: Edges, nodes: number): number {
  const { previous, afterEnd, untilBegin } = momentsOf(facts, kind)
  for (const [moment, earlier] of previous.entries()) if (earlier !== -1) edges.add(nodes + earlier, nodes + moment, kind, -1)
  for (let t = 0; t < facts.table.count; t++) {
    if (afterEnd[t] !== -1) edges.add(t, nodes + (afterEnd[t] as number), kind, -1)
    if (untilBegin[t] !== -1) edges.add(nodes + (untilBegin[t] as number), t, kind, -1)
  }
  return nodes + previous.length
}
