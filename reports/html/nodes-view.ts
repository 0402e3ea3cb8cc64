/** Builds the report view for the nodes that a model's trace has steered. */
import type { ClusterComparison } from '../../traces/drawing/cluster-comparison.ts'
import type { PropertyStrip, TraceView } from './document.ts'
import { traceView } from './trace-view.ts'

export function nodesView({ drawn, comparisons }: ClusterComparison): TraceView {
  const holds = comparisons.map(({ isAllowed }) => isAllowed)
  // The run ends with the model's step that differs, and the nodes are compared after the last of its events.
  const first = holds.includes(false) ? holds.length - 1 : null
  const strip: PropertyStrip = {
    name: 'conformance',
    kind: 'always',
    sentence: 'the nodes match the model',
    holds,
    first,
    message: first === null ? '' : drawn.trace.message,
  }
  return { ...traceView(drawn), properties: [strip], comparisons }
}
