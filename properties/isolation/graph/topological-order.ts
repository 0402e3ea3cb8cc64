/** A topological sort that stays close to node order, which for transactions is roughly chronological. */
import type { BareCsr } from './edge-list.ts'

/** Returns the nodes in topological order, or null if the graph has a cycle. */
export function topologicalOrder({ nodes, from, to }: BareCsr): Int32Array | null {
  const incoming = new Int32Array(nodes)
  for (let edge = 0; edge < to.length; edge++) (incoming[to[edge] as number] as number)++
  const order = new Int32Array(nodes)
  const ready = new Int32Array(nodes)
  let found = 0
  for (let next = 0; next < nodes; next++) {
    if (incoming[next] !== 0) continue
    let waiting = 1
    ready[0] = next
    while (waiting > 0) {
      const node = ready[--waiting] as number
      order[found++] = node
      // Mark the node as emitted.
      incoming[node] = -1
      const end = from[node + 1] as number
      for (let edge = from[node] as number; edge < end; edge++) {
        const later = to[edge] as number
        // The outer loop will reach higher-numbered nodes.
        if (--(incoming[later] as number) === 0 && later < next) ready[waiting++] = later
      }
    }
  }
  return found === nodes ? order : null
}
