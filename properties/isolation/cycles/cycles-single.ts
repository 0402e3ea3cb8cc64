/**
 * Finds the rw edges that close a G-single cycle: those whose target reaches their source without another rw edge.
 *
 * Reachability is computed bit-parallel, for 32 targets per pass over the components between those targets and their sources. Components
 * are numbered roughly by time, and a candidate edge joins transactions that are close in time, so each pass is usually short.
 */
import { rw } from '../edge.ts'
import type { StrongComponents } from '../graph/strong-components.ts'
import type { CyclicSubgraph } from './cyclic-subgraph.ts'

export interface GSingleQuery {
  readonly part: CyclicSubgraph
  /** A mask of the edge kinds allowed on the return path. Excludes rw. */
  readonly kinds: number
  /** The strongly connected components under `kinds`. */
  readonly components: StrongComponents
  /** The strongly connected components under `kinds` plus rw. */
  readonly closed: StrongComponents
  /** A mask of edge kinds, one of which must be on the return path, or 0 for no requirement. */
  readonly required: number
}

/**
 * Calls `found` with each rw edge that closes a G-single cycle, until it returns false. If an edge kind is required, the return path may
 * visit a transaction twice.
 */
export function forEachGSingleEdge(query: GSingleQuery, found: (edge: number) => boolean): void {
  const { required, components } = query
  const { to } = query.part.graph
  const layout = layOutComponents(query)
  const { position } = layout
  const { edges, sources } = candidatesOf(query, position)
  const fulfils = required === 0 ? null : markRequiredEdges(query, position)
  // Per position: bit masks of the current targets that reach it, and of those that reach it through a required edge.
  const reached = new Int32Array(components.count)
  const fulfilled = required === 0 ? reached : new Int32Array(components.count)
  const bits = new Int32Array(edges.length)
  for (let done = 0; done < edges.length; ) {
    // Candidates are sorted by descending target position. Edges with the same target position share a bit.
    const first = done
    const high = position[to[edges[first] as number] as number] as number
    let low = high
    let last = -1
    for (let bit = -1; done < edges.length; done++) {
      const start = position[to[edges[done] as number] as number] as number
      if (start !== last && ++bit === 32) break
      last = start
      bits[done] = 1 << bit
      reached[start] = (reached[start] as number) | (1 << bit)
      low = Math.min(low, position[sources[done] as number] as number)
    }
    propagateMasks(query, layout, reached, fulfilled, fulfils, low, high)
    for (let i = first; i < done; i++) {
      const isClosed = (fulfilled[position[sources[i] as number] as number] as number) & (bits[i] as number)
      if (isClosed && !found(edges[i] as number)) return
    }
    reached.fill(0, low, high + 1)
    fulfilled.fill(0, low, high + 1)
  }
}

/**
 * Assigns each component a position such that every `closed` component is contiguous and its non-rw edges never lead to a higher position.
 */
interface ComponentLayout {
  /** The position of each node's component, indexed by node. */
  readonly position: Int32Array
  /** All nodes, sorted by position. */
  readonly nodes: Int32Array
  /** The offset in `nodes` at which the component at each position starts, followed by the final end offset. */
  readonly from: Int32Array
}

function layOutComponents({ part, components, closed }: GSingleQuery): ComponentLayout {
  const { component, count } = components
  const closedOf = new Int32Array(count)
  for (let node = 0; node < part.graph.nodes; node++) closedOf[component[node] as number] = closed.component[node] as number
  const next = new Int32Array(closed.count + 1)
  for (let c = 0; c < count; c++) (next[(closedOf[c] as number) + 1] as number)++
  for (let c = 0; c < closed.count; c++) next[c + 1] = (next[c] as number) + (next[c + 1] as number)
  const place = new Int32Array(part.graph.nodes)
  const nodes = new Int32Array(part.graph.nodes)
  const from = new Int32Array(count + 1)
  const positionOf = new Int32Array(count)
  for (let c = 0; c < count; c++) {
    const at = (next[closedOf[c] as number] as number)++
    positionOf[c] = at
    from[at + 1] = components.size(c)
  }
  for (let at = 0; at < count; at++) from[at + 1] = (from[at] as number) + (from[at + 1] as number)
  const filled = from.slice()
  for (let node = 0; node < part.graph.nodes; node++) {
    const at = positionOf[component[node] as number] as number
    place[node] = at
    nodes[(filled[at] as number)++] = node
  }
  return { position: place, nodes, from }
}

/** Propagates the reachability masks along edges, from position `high` down to `low`. */
function propagateMasks(
  { part, kinds, closed, required }: GSingleQuery,
  { position, nodes, from: membersFrom }: ComponentLayout,
  reached: Int32Array,
  fulfilled: Int32Array,
  fulfils: Uint8Array | null,
  low: number,
  high: number,
): void {
  const { from, to, kind } = part.graph
  for (let at = high; at >= low; at--) {
    const all = reached[at] as number
    if (all === 0) continue
    if (fulfils?.[at] === 1) fulfilled[at] = all
    const better = fulfilled[at] as number
    for (let i = membersFrom[at] as number; i < (membersFrom[at + 1] as number); i++) {
      const node = nodes[i] as number
      for (let edge = from[node] as number; edge < (from[node + 1] as number); edge++) {
        const target = to[edge] as number
        const next = position[target] as number
        if (!((kind[edge] as number) & kinds) || next === at || next < low || closed.component[target] !== closed.component[node]) continue
        reached[next] = (reached[next] as number) | all
        fulfilled[next] = (fulfilled[next] as number) | ((kind[edge] as number) & required ? all : better)
      }
    }
  }
}

/** Returns the rw edges whose target might reach their source, and their sources, sorted by descending target position. */
function candidatesOf({ part, components, closed }: GSingleQuery, place: Int32Array): { edges: Int32Array; sources: Int32Array } {
  const { nodes, from, to, kind } = part.graph
  const mayClose = (source: number, edge: number): boolean => {
    const target = to[edge] as number
    return (
      kind[edge] === rw && closed.component[source] === closed.component[target] && (place[target] as number) >= (place[source] as number)
    )
  }
  // Counting sort: per position, the output index of the next candidate that targets it.
  const next = new Int32Array(components.count + 1)
  for (let node = 0; node < nodes; node++) {
    for (let edge = from[node] as number; edge < (from[node + 1] as number); edge++) {
      if (mayClose(node, edge)) (next[place[to[edge] as number] as number] as number)++
    }
  }
  let total = 0
  for (let at = components.count - 1; at >= 0; at--) {
    const here = next[at] as number
    next[at] = total
    total += here
  }
  const edges = new Int32Array(total)
  const sources = new Int32Array(total)
  for (let node = 0; node < nodes; node++) {
    for (let edge = from[node] as number; edge < (from[node + 1] as number); edge++) {
      if (!mayClose(node, edge)) continue
      const i = (next[place[to[edge] as number] as number] as number)++
      edges[i] = edge
      sources[i] = node
    }
  }
  return { edges, sources }
}

/** Returns, per position, 1 if its component contains an edge of a required kind. */
function markRequiredEdges({ part, components, required }: GSingleQuery, place: Int32Array): Uint8Array {
  const { nodes, from, to, kind } = part.graph
  const has = new Uint8Array(components.count)
  for (let node = 0; node < nodes; node++) {
    for (let edge = from[node] as number; edge < (from[node + 1] as number); edge++) {
      if ((kind[edge] as number) & required && place[node] === place[to[edge] as number]) has[place[node] as number] = 1
    }
  }
  return has
}
