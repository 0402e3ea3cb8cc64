/**
 * Builds Adya's direct serialization graph, and the start/commit graph that characterizes snapshot isolation.
 *
 * *Helper nodes* are graph nodes that are not transactions. They represent many dependencies with few edges. edge.ts defines the kinds of
 * edge.
 */
import { rw, wr, ww } from '../edge.ts'
import type { Facts } from '../facts.ts'
import { kindsOfOrder } from '../graph/client-order.ts'
import { addDependencies } from '../graph/dependencies.ts'
import { type BareCsr, BareEdgeList, type Csr, EdgeList } from '../graph/edge-list.ts'
import type { LevelOrder } from '../level.ts'

export interface DependencyGraph {
  /** The number of transaction nodes. Nodes from this index on are helper nodes. */
  readonly transactions: number
  readonly csr: Csr
}

/** Builds the graph of ww, wr and rw edges. The order `session` adds so edges, and `real-time` adds so and rt edges. */
export function dependencyGraph(facts: Facts, order: LevelOrder): DependencyGraph {
  const edges = new EdgeList(facts.slots + 2 * facts.readSlot.length + facts.table.count)
  const nodes = addDependencies(facts, ww | wr | rw | kindsOfOrder(order, facts), edges)
  return { transactions: facts.table.count, csr: edges.toCsr(nodes) }
}

/**
 * Splits each node u into a start node (2u) and a commit node (2u + 1). Each start leads to its commit, rw edges lead from a start to a
 * commit, and all other edges lead from a commit to a start.
 *
 * Paths in the result correspond to dependency paths with no two consecutive rw edges. It is therefore acyclic exactly if every dependency
 * cycle has adjacent rw edges, which is the condition for snapshot isolation (Cerone and Gotsman, PODC 2016, theorem 10).
 * @param transactions nodes from this index on are helper nodes, which use only their start node
 */
export function startCommitGraph(graph: Csr, transactions: number, kinds: number): BareCsr {
  const edges = new BareEdgeList(graph.to.length + transactions)
  for (let node = 0; node < graph.nodes; node++) {
    const isHelper = node >= transactions
    if (!isHelper) edges.add(2 * node, 2 * node + 1)
    for (let edge = graph.from[node] as number; edge < (graph.from[node + 1] as number); edge++) {
      const kind = graph.kind[edge] as number
      if (!(kind & kinds)) continue
      const isRw = (kind & rw) !== 0
      const target = graph.to[edge] as number
      edges.add(isHelper || isRw ? 2 * node : 2 * node + 1, isRw && target < transactions ? 2 * target + 1 : 2 * target)
    }
  }
  return edges.toCsr(2 * graph.nodes)
}
