/** Restricts a dependency graph to its strongly connected components with more than one node. Usually there are none. */
import { type Csr, EdgeList } from '../graph/edge-list.ts'
import { strongComponents } from '../graph/strong-components.ts'
import type { DependencyGraph } from './dependency-graph.ts'

/**
 * A flag on the kind of every edge that leaves a helper node. Such an edge continues a dependency that was already counted on entering the
 * helper nodes. Every kind mask used on a cyclic subgraph must include this flag.
 */
export const through = 32

/** The nodes and edges of a dependency graph that lie on cycles, renumbered in their original order. */
export interface CyclicSubgraph {
  readonly graph: Csr
  /** The number of transaction nodes. Nodes from this index on are helper nodes. */
  readonly transactions: number
  /** Maps each node of the subgraph to its index in the full graph. */
  readonly original: Int32Array
}

/** Returns the subgraph that contains all cycles, or null if the graph is acyclic. */
export function cyclicSubgraph({ csr, transactions }: DependencyGraph): CyclicSubgraph | null {
  const components = strongComponents(csr)
  if (components.count === csr.nodes) return null
  const { component } = components
  const part = new Int32Array(csr.nodes).fill(-1)
  let nodes = 0
  let inside = 0
  for (let node = 0; node < csr.nodes; node++) {
    if (components.size(component[node] as number) === 1) continue
    part[node] = nodes++
    if (node < transactions) inside = nodes
  }
  const original = new Int32Array(nodes)
  const edges = new EdgeList()
  for (let node = 0; node < csr.nodes; node++) {
    const at = part[node] as number
    if (at === -1) continue
    original[at] = node
    for (let edge = csr.from[node] as number; edge < (csr.from[node + 1] as number); edge++) {
      const target = csr.to[edge] as number
      if (component[target] !== component[node]) continue
      const kind = csr.kind[edge] as number
      edges.add(at, part[target] as number, node < transactions ? kind : kind | through, csr.key[edge] as number)
    }
  }
  return { graph: edges.toCsr(nodes), transactions: inside, original }
}
