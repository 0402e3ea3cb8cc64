/**
 * Strongly connected components by Pearce's one-pass algorithm, without recursion (A space-efficient algorithm for finding strongly
 * connected components, IPL 116, 2016).
 */
import type { BareCsr, Csr } from './edge-list.ts'
import { type Groups, groupIndices } from './groups.ts'

export class StrongComponents {
  /** The number of components. */
  readonly count: number
  /**
   * The number of each node's strongly connected component. Components are in reverse topological order, so no edge leads to a
   * higher-numbered one.
   */
  readonly component: Int32Array
  #groups: Groups | null = null

  constructor(component: Int32Array, count: number) {
    this.component = component
    this.count = count
  }

  /** Returns the number of nodes in a component. */
  size(component: number): number {
    const { from } = this.#grouped()
    return (from[component + 1] as number) - (from[component] as number)
  }

  /** Returns the nodes of a component in ascending order. */
  members(component: number): Int32Array {
    const { from, members } = this.#grouped()
    return members.subarray(from[component], from[component + 1])
  }

  /** Returns the smallest component with more than one node, or -1 if the graph is acyclic apart from self-loops. */
  smallestCyclic(): number {
    let smallest = -1
    for (let c = 0; c < this.count; c++) {
      if (this.size(c) > 1 && (smallest === -1 || this.size(c) < this.size(smallest))) smallest = c
    }
    return smallest
  }

  #grouped(): Groups {
    this.#groups ??= groupIndices(this.component, this.count)
    return this.#groups
  }
}

const allKinds = -1

/**
 * Computes the strongly connected components. If most edges lead to higher nodes, component numbers roughly reverse the node order.
 * @param kinds a mask of the edge kinds to follow (edge.ts); defaults to all
 * @param helpers the index of the first helper node. Helpers are tried last as DFS roots, to preserve that numbering.
 */
export function strongComponents(graph: BareCsr): StrongComponents
export function strongComponents(graph: Csr, kinds?: number, helpers?: number): StrongComponents
export function strongComponents(graph: BareCsr | Csr, kinds = allKinds, helpers: number = graph.nodes): StrongComponents {
  const { nodes, from, to } = graph
  const kind = kinds !== allKinds && 'kind' in graph ? graph.kind : null
  // 0 if unvisited; the low-link while the node's component is open; finally `nodes` minus the component number. Visit numbers of finished
  // nodes are reused, so a final rank is never below a visit number still in use.
  const rank = new Int32Array(nodes)
  // The DFS stack grows from the front. Finished nodes whose component is still open grow from the back.
  const stack = new Int32Array(nodes)
  const cursor = new Int32Array(nodes)
  const isRoot = new Uint8Array(nodes)
  let waiting = nodes
  let visits = 1
  let count = 0
  // Transactions are numbered roughly by time, so most edges lead upwards. Starting from the last node makes most visits end immediately.
  for (let i = nodes - 1; i >= 0; i--) {
    const start = i >= nodes - helpers ? i - (nodes - helpers) : i + helpers
    if (rank[start] !== 0) continue
    let depth = 0
    stack[0] = start
    cursor[0] = from[start] as number
    isRoot[0] = 1
    rank[start] = visits++
    while (depth >= 0) {
      const node = stack[depth] as number
      const end = from[node + 1] as number
      let edge = cursor[depth] as number
      let lowest = rank[node] as number
      let unvisited = -1
      for (; edge < end; edge++) {
        if (kind !== null && !((kind[edge] as number) & kinds)) continue
        const next = to[edge] as number
        const reached = rank[next] as number
        if (reached === 0) {
          unvisited = next
          break
        }
        if (reached < lowest) {
          lowest = reached
          isRoot[depth] = 0
        }
      }
      rank[node] = lowest
      if (unvisited !== -1) {
        // Revisit this edge after the child finishes, to pick up its low-link.
        cursor[depth++] = edge
        stack[depth] = unvisited
        cursor[depth] = from[unvisited] as number
        isRoot[depth] = 1
        rank[unvisited] = visits++
        continue
      }
      if (isRoot[depth--] === 0) {
        stack[--waiting] = node
        continue
      }
      const component = nodes - count++
      while (waiting < nodes && (rank[stack[waiting] as number] as number) >= lowest) {
        rank[stack[waiting++] as number] = component
        visits--
      }
      rank[node] = component
      visits--
    }
  }
  for (let node = 0; node < nodes; node++) rank[node] = nodes - (rank[node] as number)
  return new StrongComponents(rank, count)
}
