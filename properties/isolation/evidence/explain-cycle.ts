/** Explains a dependency cycle as a proof by contradiction. */
import type { CycleStep } from '../anomaly.ts'
import type { Edge } from '../edge.ts'
import { type EdgeJustification, justifyEdge } from './explain-edges.ts'
import type { ExplanationContext } from './explain-orders.ts'
import type { TransactionLabels } from './transaction-labels.ts'

/** A dependency between two transactions, with the reason for it. */
export interface ExplainedEdge extends Edge, EdgeJustification {}

/** Returns the edges of a cycle, including the closing edge, each with its justification. */
export function explainCycleEdges(context: ExplanationContext, cycle: readonly CycleStep[]): ExplainedEdge[] {
  return explainPathEdges(context, cycle, (cycle[0] as CycleStep).transaction)
}

/** Returns the edges of a path whose last step leads to `end`, each with its justification. */
export function explainPathEdges(context: ExplanationContext, path: readonly CycleStep[], end: number): ExplainedEdge[] {
  return path.map(({ transaction: from, kind, key }, i) => {
    const edge: Edge = { from, to: path[i + 1]?.transaction ?? end, kind, key }
    return { ...edge, ...justifyEdge(context, edge) }
  })
}

/** Returns one sentence per edge, such as `T1 < T2, because ...`. The last one states the contradiction. */
export function cycleSentences(labels: TransactionLabels, edges: readonly ExplainedEdge[]): string[] {
  return edges.map(({ from, to, text }, i) => {
    const claim = `${labels.name(from)} < ${labels.name(to)}, because ${text}`
    return i === edges.length - 1 ? `However, ${claim}: a contradiction.` : `${claim}.`
  })
}
