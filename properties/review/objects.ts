/** The review of a verdict on a history of objects, such as registers and queues. */
import { createGap } from '../../core/gaps.ts'
import { type ConsistencyResult, isUnopposed, noSessions } from '../decision.ts'
import { requirePartition } from '../partition.ts'
import { isInformativeWatch } from '../specs/etcd-watches.ts'
import { suggestDeletedAsInitial } from './deleted-as-initial.ts'
import { reviewObjectActivity } from './object-activity.ts'
import type { ObjectContext } from './object-context.ts'
import { formatFailOption } from './refusals.ts'
import { explainReturnedRefusals } from './returned-refusals.ts'
import { applyRules, type Review, type ReviewRule, type Revision } from './rule.ts'
import { reconsiderInitialValue } from './unknown-start.ts'

/** The rules that may change the verdict come first, so that the caveats describe the final one. */
const rules: readonly ReviewRule<ConsistencyResult, ObjectContext>[] = [
  (result, { isStartKnown, operations, spec, options, listEvents }) =>
    isStartKnown ? undefined : { result: reconsiderInitialValue(result, operations, spec, options, listEvents()) },
  (result, { survey, spec, recheck }) => survey.conflictStatuses.review(result, spec, recheck),
  (result, { survey, spec, options: { initial = spec.initial }, recheck }) => survey.updateResults.review(result, spec, initial, recheck),
  explainMissingSessions,
  reviewObjectActivity,
  (result, { survey }) => (isUnopposed(result) ? { standalone: survey.reviewCalls() } : undefined),
  reviewWatches,
  describeEchoes,
  describeOmittedFailures,
  reviewFinalReads,
  (result, { survey, spec, options: { initial = spec.initial }, recheck }) =>
    survey.calls.has('delete') ? suggestDeletedAsInitial(result, spec, initial, recheck) : undefined,
  explainReturnedRefusals,
]

/**
 * Reviews the verdict on one level.
 * @throws UnexplainedResultsError if the history is linearizable only without results that look like previous values
 * @throws HistoryError `specification` as `requirePartition` does
 */
export function reviewObjects(first: ConsistencyResult, context: ObjectContext): Review<ConsistencyResult> {
  requirePartition(context.spec, first.objects)
  return applyRules(rules, first, context)
}

/** Corrects the reason of `noSessions` if a client did make two calls in sequence, of which the checker could not use both. */
function explainMissingSessions(result: ConsistencyResult, { listEvents }: ObjectContext): Revision<ConsistencyResult> {
  if (result.decision !== noSessions) return undefined
  const finished = new Set<number | string>()
  const hasSession = listEvents().some(({ type, process, clientProcess = process }) => {
    if (type !== 'invoke') finished.add(clientProcess)
    return type === 'invoke' && finished.has(clientProcess)
  })
  const reason =
    'the guarantee was not tested: wherever a client has two operations in sequence, one failed, has an unknown result or was ignored'
  return hasSession ? { result: { ...result, decision: { ...noSessions, reason } } } : undefined
}

function reviewWatches(result: ConsistencyResult, { survey, spec, operations }: ObjectContext): Revision {
  if (spec.compareWatches === undefined || !survey.calls.has('watch') || !isUnopposed(result)) return undefined
  if (operations.some(isInformativeWatch)) return undefined
  const remedy = 'Let each watch return the events that it has received, even if its stream breaks.'
  return { standalone: { gaps: [createGap('never-answered', { subject: 'watch', cause: 'No watch returned an event.', remedy })] } }
}

function describeEchoes(result: ConsistencyResult, { survey }: ObjectContext): Revision {
  if (survey.hasRealResults || survey.echoing.size === 0 || !isUnopposed(result)) return undefined
  const remedy = 'If they are real results, add the field "observed": true to the completions.'
  return { untested: [...survey.echoing].map((f) => `The results of ${f}, which echo its arguments, as in Jepsen. ${remedy}`) }
}

/** The failures that remain omitted are those which the specification was not seen to define; see refusals.ts. */
function describeOmittedFailures({ verdict }: ConsistencyResult, { survey, spec, statedReading, options }: ObjectContext): Revision {
  // Only a cluster has assumptions, and it has no option `reading`.
  const omitted = verdict === 'holds' && !('assumptions' in options) ? survey.listOmittedFailures(statedReading) : []
  const describe = (f: string): string =>
    `The failures of ${f} were omitted. If they are refusals that ${spec.name} defines, add ${formatFailOption(f, 'observed')}.`
  return omitted.length === 0 ? undefined : { untested: omitted.map(describe) }
}

/** The scope of `eventual` with one final read for each key, which is still compared with the acknowledged updates. */
export const uncomparedReplicas =
  'No key has two final reads, so replicas were not compared. Read each replica with its own client, or mark those reads as final.'

function reviewFinalReads({ decision }: ConsistencyResult): Revision {
  if (decision.verdict !== 'holds') return undefined
  return decision.isUncompared ? { untested: [uncomparedReplicas] } : { closed: [uncomparedReplicas] }
}
