/** Converts an explorer path to a trace document for `show` and `replay`. */
import { UserError } from '../../checker/index.ts'
import type { TraceDocument } from '../../traces/document/format.ts'
import { noProperty, pathDocument } from '../../traces/document/path-document.ts'
import { findingText } from '../../traces/document/replay.ts'
import { checkLoop, earlierVisits } from './lasso.ts'
import type { Walker, WalkerNode } from './walker.ts'

type Stops = readonly [WalkerNode, ...WalkerNode[]]
type Claim = Pick<TraceDocument, 'property' | 'kind' | 'message' | 'part'>

/**
 * Returns a counterexample to the first property violated at the end of the path. If none is violated, the trace has kind `path` and only
 * records the steps.
 */
export function pathTrace(walker: Walker, stops: Stops): TraceDocument {
  const [finding] = walker.violations(stops)
  if (finding === undefined) return traceOf(walker, stops, manualPathClaim)
  return traceOf(walker, stops, {
    property: finding.property,
    kind: finding.kind,
    message: findingText(finding),
    part: finding.part,
  })
}

/**
 * Returns a lasso trace for the first liveness property that it violates, or one of kind `path` if it violates none.
 *
 * @param loop the number of steps before the cycle, or the path's length to stutter in the last state
 * @throws UserError if the state after `loop` steps differs from the last state
 */
export function lassoTrace(walker: Walker, stops: Stops, loop: number): TraceDocument {
  if (loop !== stops.length - 1 && !earlierVisits(stops).includes(loop))
    throw new UserError('bad-option', `the last state of the path differs from the state after step ${loop}; save it without a loop`)
  const { unfair, findings } = checkLoop(walker, stops, loop)
  const [finding] = findings
  if (finding !== undefined)
    return { ...traceOf(walker, stops, { property: finding.property, kind: finding.kind, message: findingText(finding) }), loop }
  const message = unfair === null ? manualPathClaim.message : `${manualPathClaim.message}, and cannot repeat forever, because ${unfair}`
  return { ...traceOf(walker, stops, { ...manualPathClaim, message }), loop }
}

const manualPathClaim: Claim = { ...noProperty, message: 'was chosen step by step in the explorer' }

function traceOf(walker: Walker, stops: Stops, claim: Claim): TraceDocument {
  const steps = stops.flatMap(({ transition }) => transition ?? [])
  return pathDocument(walker.program, { strategy: 'by-hand', seed: null, ...claim }, walker.simulation.record(stops[0].state), steps)
}
