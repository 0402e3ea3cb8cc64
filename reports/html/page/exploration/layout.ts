/** A layered layout of the state graph, with one row per depth, ordered by the barycentre heuristic (Sugiyama, Tagawa and Toda, 1981). */
import type { DrawnGraph } from '../../document.ts'

export interface PlacedState {
  readonly x: number
  readonly y: number
}

const gapX = 26
const gapY = 54
/** The number of sweeps that reorder the states within each row. Further sweeps change the layout little. */
const sweeps = 6

/** Returns the position of each node, by index. */
export function layOut({ nodes, edges }: Pick<DrawnGraph, 'nodes' | 'edges'>): readonly PlacedState[] {
  const lines: number[][] = []
  for (const [i, { depth }] of nodes.entries()) {
    const line = lines[depth] ?? []
    line.push(i)
    lines[depth] = line
  }
  const x = nodes.map(() => 0)
  const spread = (line: readonly number[] | undefined): void => {
    for (const [i, node] of (line ?? []).entries()) x[node] = (i - ((line?.length ?? 1) - 1) / 2) * gapX
  }
  for (const line of lines) spread(line)
  const neighbours = neighboursOf(nodes.length, edges)
  for (let sweep = 0; sweep < sweeps; sweep++)
    for (const line of sweep % 2 === 0 ? lines : lines.toReversed()) {
      if (line === undefined) continue
      const centre = new Map(line.map((node) => [node, mean(neighbours[node] ?? [], x) ?? x[node] ?? 0]))
      line.sort((a, b) => (centre.get(a) ?? 0) - (centre.get(b) ?? 0))
      spread(line)
    }
  return nodes.map(({ depth }, i) => ({ x: x[i] ?? 0, y: depth * gapY }))
}

function neighboursOf(nodes: number, edges: DrawnGraph['edges']): number[][] {
  const neighbours = Array.from({ length: nodes }, (): number[] => [])
  for (const { from, to } of edges) {
    neighbours[from]?.push(to)
    neighbours[to]?.push(from)
  }
  return neighbours
}

function mean(nodes: readonly number[], x: readonly number[]): number | null {
  if (nodes.length === 0) return null
  return nodes.reduce((sum, node) => sum + (x[node] ?? 0), 0) / nodes.length
}
