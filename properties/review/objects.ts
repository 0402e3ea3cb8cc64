/** The review of a verdict on a history of objects, such as registers and queues. */
import { type ConsistencyResult, isUnopposed, noSessions } from '../decision.ts'
import { describeMissingPartition } from '../partition.ts'
import type { Spec } from '../spec.ts'
import { suggestDeletedAsInitial } from './deleted-as-initial.ts'
import { reviewObjectActivity } from './object-activity.ts'
import type { ObjectContext } from './object-context.ts'
import { explainReturnedRefusals } from './returned-refusals.ts'
import { applyRules, type Review, type ReviewRule, type Revision, warn } from './rule.ts'
import { reconsiderInitialValue } from './unknown-start.ts'

/** The rules that may change the verdict come first, so that the caveats describe the final one. */
const rules: readonly ReviewRule<ConsistencyResult, ObjectContext>[] = [
  (result, { isStartKnown, operations, spec, options, listEvents }) =>
    isStartKnown ? undefined : { result: reconsiderInitialValue(result, operations, spec, options, listEvents()) },
  (result, { survey, spec, recheck }) => survey.conflictStatuses.review(result, spec, recheck),
  (result, { survey, spec, options: { initial = spec.initial }, recheck }) => survey.updateResults.review(result, spec, initial, recheck),
  explainMissingSessions,
  ({ objects }, { spec }) => warn('missing-partition', describeMissingPartition(spec, objects)[0]),
  reviewObjectActivity,
  warnOfEchoes,
  warnOfOmittedFailures,
  warnOfUncomparedReads,
  (result, { survey, spec, options: { initial = spec.initial }, recheck }) =>
    survey.calls.has('delete') ? suggestDeletedAsInitial(result, spec, initial, recheck) : undefined,
  explainReturnedRefusals,
]

/**
 * Reviews the verdict on one level.
 * @throws UnexplainedResultsError if the history is linearizable only without results that look like previous values
 */
export function reviewObjects(first: ConsistencyResult, context: ObjectContext): Review<ConsistencyResult> {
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

function warnOfEchoes(result: ConsistencyResult, { survey }: ObjectContext): Revision {
  if (survey.hasRealResults) return { refuted: ['echoed-results'] }
  if (survey.echoing.size === 0 || !isUnopposed(result)) return undefined
  return warn(
    'echoed-results',
    `Every result of ${[...survey.echoing].join(' and ')} equals its argument, so the results were treated as echoes (Jepsen's convention) and not ` +
      'checked. If they are real results, add the field "observed": true to the completions.',
  )
}

function warnOfOmittedFailures({ verdict }: ConsistencyResult, { survey, spec, statedReading }: ObjectContext): Revision {
  const omitted = verdict === 'holds' ? survey.listOmittedFailures(statedReading) : []
  if (omitted.length === 0) return undefined
  const remedy = "set reading.fail to 'observed' for them; otherwise set it to 'did-not-happen'"
  return warn('omitted-failures', describeOmittedFailures(spec, omitted, remedy))
}

export function describeOmittedFailures({ name }: Spec, operations: readonly string[], remedy: string): string {
  return `The failures of ${operations.join(' and ')} were omitted. If they are refusals that ${name} defines, ${remedy}.`
}

function warnOfUncomparedReads({ decision }: ConsistencyResult): Revision {
  if (decision.verdict !== 'holds') return undefined
  if (!decision.isUncompared) return { refuted: ['uncompared-reads'] }
  return warn(
    'uncompared-reads',
    'No key has two final reads, so replicas were not compared. Read each replica with its own client, or mark those reads as final.',
  )
}
