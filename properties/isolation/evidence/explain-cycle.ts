/** Explains a dependency cycle as a proof by contradiction. */
import type { CycleStep } from '../anomaly.ts'
import type { Edge } from '../edge.ts'
import { type Reason, reasonOf } from './explain-edges.ts'
import type { Scene } from './explain-orders.ts'
import type { Cast } from './transaction-labels.ts'

export interface ReasonedEdge extends Edge, Reason {}

/** Returns the edges of a cycle, including the closing edge, each with its justification. */
export function reasonedEdges(scene: Scene, cycle: readonly CycleStep[]): ReasonedEdge[] {
  return reasonedPath(scene, cycle, (cycle[0] as CycleStep).transaction)
}

/** Returns the edges of a path whose last step leads to `end`, each with its justification. */
export function reasonedPath(scene: Scene, path: readonly CycleStep[], end: number): ReasonedEdge[] {
  return path.map(({ transaction: from, kind, key }, i) => {
    const edge: Edge = { from, to: path[i + 1]?.transaction ?? end, kind, key }
    return { ...edge, ...reasonOf(scene, edge) }
  })
}

/** Returns one sentence per edge, such as `T1 < T2, because ...`. The last one states the contradiction. */
export function cycleSentences(cast: Cast, edges: readonly ReasonedEdge[]): string[] {
  return edges.map(({ from, to, text }, i) => {
    const claim = `${cast.name(from)} < ${cast.name(to)}, because ${text}`
    return i === edges.length - 1 ? `However, ${claim}: a contradiction.` : `${claim}.`
  })
}
