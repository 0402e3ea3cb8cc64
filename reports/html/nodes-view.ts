/** Builds the report view for the nodes that a model's trace has steered. */
import type { RealVerdict } from '../../traces/document/recorded-run.ts'
import type { ClusterComparison } from '../../traces/drawing/cluster-comparison.ts'
import type { PropertyStrip, TraceView } from './document.ts'
import { traceView } from './trace-view.ts'

/** The step bar shows the violation if the nodes have one, and otherwise whether they match the model. */
export function nodesView({ drawn, comparisons }: ClusterComparison, verdict: RealVerdict): TraceView {
  const view = { ...traceView(drawn), comparisons }
  if (verdict === 'reproduced') return view
  const holds = comparisons.map(({ isAllowed }) => isAllowed)
  // The run ends with the model's step that differs, and the nodes are compared after the last of its events.
  const first = holds.includes(false) ? holds.length - 1 : null
  const strip: PropertyStrip = {
    name: 'conformance',
    kind: 'always',
    sentence: 'the nodes match the model',
    holds,
    first,
    message: first === null ? '' : 'the nodes differ from the model',
  }
  return { ...view, properties: [strip] }
}
