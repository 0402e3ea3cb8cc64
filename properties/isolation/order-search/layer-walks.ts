/** Detects the forbidden walks of a layered graph (level-shape.ts): those from a transaction's node 0 to its node 1. */
import type { Budget } from '../../../core/budget.ts'
import { type Chains, Clocks, chainsOf, latestFirst } from '../graph/chains.ts'
import type { BareCsr } from '../graph/edge-list.ts'
import { BareEdgeList } from '../graph/edge-list.ts'
import { strongComponents } from '../graph/strong-components.ts'
import { topologicalOrder } from '../graph/topological-order.ts'
import type { KnownGraph } from './known-graph.ts'
import { sessionsAsChains } from './session-chains.ts'

/**
 * Returns a transaction that has a walk from its node 0 to its node 1, or -1. The graph must be acyclic. Merging each transaction's nodes
 * turns the walk into a cycle, so only the strongly connected components of the merged graph are searched.
 * @throws LimitReached
 */
export function findCrossLayerWalk(graph: KnownGraph, budget: Budget): number {
  const { arcs, facts, shape } = graph
  const transactions = new BareEdgeList(arcs.length)
  for (let arc = 0; arc < arcs.length; arc++) transactions.add(ownerOf(graph, arcs.from, arc), ownerOf(graph, arcs.to, arc))
  const components = strongComponents(transactions.toCsr(graph.nodes / shape.stride))
  const { component } = components
  const componentArcs = new BareEdgeList()
  for (let arc = 0; arc < arcs.length; arc++) {
    const from = transactions.from[arc] as number
    if (component[from] === component[transactions.to[arc] as number] && components.size(component[from] as number) > 1) {
      componentArcs.add(arcs.from[arc] as number, arcs.to[arc] as number)
    }
  }
  if (componentArcs.length === 0) return -1
  const isSource = new Uint8Array(graph.nodes)
  for (let t = 0; t < facts.table.count; t++) {
    if (components.size(component[t] as number) > 1 && !graph.readsOnly[t]) isSource[t * shape.stride] = 1
  }
  const successor = sessionsAsChains(graph).map((next, node) => {
    const isInComponent = next !== -1 && component[Math.floor(next / shape.stride)] === component[Math.floor(node / shape.stride)]
    return isInComponent ? next : -1
  })
  return firstBetween(graph, componentArcs.toCsr(graph.nodes), isSource, successor, budget)
}

function firstBetween(graph: KnownGraph, rows: BareCsr, isSource: Uint8Array, successor: Int32Array, budget: Budget): number {
  const order = topologicalOrder(rows)
  if (order === null) throw new Error('internal error: the graph must be acyclic')
  const { shape, facts } = graph
  const chains: Chains = chainsOf(rows, order, isSource, successor)
  const predecessors = latestFirst(rows, order)
  const width = Clocks.width(chains, graph.nodes, budget.bytes / 4)
  const memory = new Int32Array(Clocks.bytes(chains, graph.nodes, width) / 4)
  for (let first = 0; first < chains.count; first += width) {
    const clocks = new Clocks(chains, first, width, memory)
    clocks.fill(predecessors, order, budget)
    for (let t = 0; t < facts.table.count; t++) {
      if (isSource[t * shape.stride] && clocks.reaches(t * shape.stride, t * shape.stride + 1)) return t
    }
    clocks.clear(order)
  }
  return -1
}

/** Returns the transaction or helper that owns one end of an arc. */
function ownerOf({ shape }: KnownGraph, ends: Int32Array, arc: number): number {
  return Math.floor((ends[arc] as number) / shape.stride)
}
