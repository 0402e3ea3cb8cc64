/** The neighbours that a `topology` request offers to broadcast nodes. The network delivers messages between any two nodes regardless. */
import type { Body } from './message.ts'

/** The names are those of Maelstrom: `grid` is its default, and `total` is a full mesh. */
export const topologies = ['grid', 'total'] as const
export type Topology = (typeof topologies)[number]

export function createTopologyRequest(nodes: readonly string[], topology: Topology): Body {
  const listNeighbours = (i: number): string[] => (topology === 'grid' ? listGridNeighbours(nodes, i) : nodes.toSpliced(i, 1))
  return { type: 'topology', topology: Object.fromEntries(nodes.map((node, i) => [node, listNeighbours(i)])) }
}

/** The nodes fill the smallest square that holds them, row by row. As in Maelstrom, the order is below, above, right and left. */
function listGridNeighbours(nodes: readonly string[], i: number): string[] {
  const side = Math.ceil(Math.sqrt(nodes.length))
  const column = i % side
  return [i + side, i - side, column + 1 < side ? i + 1 : -1, column > 0 ? i - 1 : -1].flatMap((other) => nodes[other] ?? [])
}
