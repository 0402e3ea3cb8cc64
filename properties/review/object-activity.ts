/** Finds out whether any read and any update has succeeded in a history of objects, and whether any result depends on an update. */
import { Budget } from '../../core/budget.ts'
import { resolveLimits, withTimeLeft } from '../../core/history-options.ts'
import { keyOf } from '../../core/value.ts'
import { type ConsistencyResult, isUnopposed, withLimitReached } from '../decision.ts'
import { returnsValue } from '../operation.ts'
import { resolveInitialState } from '../signature.ts'
import { SpecTimer } from '../spec-call.ts'
import { isInformativeWatch } from '../specs/etcd-watches.ts'
import { type Dependence, ForgetfulStore } from './forgetful-store.ts'
import type { ObjectContext } from './object-context.ts'
import type { Revision } from './rule.ts'
import { type Activity, decideVacuity, describeFailedCalls, describeUnreadUpdates } from './vacuity.ts'

export function reviewObjectActivity(result: ConsistencyResult, context: ObjectContext): Revision<ConsistencyResult> {
  if (!isUnopposed(result)) return undefined
  const { survey, spec, options } = context
  const updates = [...survey.calls.values()].filter(({ f }) => !spec.observers.has(f))
  if (updates.length === 0) return decideVacuity(surveyReads(context), 'not-tried')
  const timer = new SpecTimer(new Budget(resolveLimits(withTimeLeft(options, result.seconds))))
  const timed = timer.run(() => findDependence(result, context))
  if ('limit' in timed) return { result: withLimitReached(result, timed.limit) }
  if (timed.value === 'certain') return decideVacuity(surveyReads(context), 'succeeded', 'seen')
  // If a specification declares no observers, its reads count as updates.
  const onlyReads = timed.value === 'unchanged' && spec.observers.size === 0
  if (survey.hasAcknowledgedUpdate)
    return decideVacuity(surveyReads(context), 'succeeded', onlyReads ? undefined : { cause: explainIndependence(context) })
  return decideVacuity(surveyReads(context), describeFailedCalls(updates.filter(({ hasResult }) => !hasResult)))
}

/** The reads are the observers that were invoked or, if there are none, the other operations that return a value, such as `dequeue`. */
function surveyReads({ survey, spec, operations }: ObjectContext): Activity {
  const calls = [...survey.calls.values()]
  const observers = calls.filter(({ f }) => spec.observers.has(f))
  const reads = observers.length > 0 ? observers : calls.filter(({ f }) => spec.results?.has(f) || returnsValue(spec, f))
  if (reads.some(({ hasResult }) => hasResult) || (observers.length === 0 && survey.hasRealResults)) {
    // This reading is never streamed, so `operations` is complete.
    const isIgnored = survey.reading.neverWritten === 'ignored' && !operations.some(({ f }) => reads.some((read) => read.f === f))
    return isIgnored ? { failure: 'the completed reads were ignored, since no operation wrote their values' } : 'succeeded'
  }
  if (survey.unknownReads === 0) return describeFailedCalls(reads)
  return {
    failure:
      'every completed read returned nil, which is treated as an unknown result. If nil means that there was no value, add ' +
      "--nil value (in code, reading: { nil: 'value' })",
  }
}

function findDependence({ level }: ConsistencyResult, context: ObjectContext): Dependence {
  const { survey, spec, options, operations, listOperations, recheck } = context
  // Watches are compared with the updates outside the operations of the specification.
  if (spec.compareWatches !== undefined && operations.some(isInformativeWatch)) return 'certain'
  const initial = resolveInitialState(spec, options.initial)
  const store = new ForgetfulStore(survey.updateResults.withPreviousValues(spec, initial), initial)
  const dependence = store.findDependence(listOperations(), survey.omittedUpdates)
  const isProven = dependence === 'undone' && (level === 'linearizable' || recheck(spec, 'linearizable').verdict === 'holds')
  return isProven ? 'certain' : dependence
}

function explainIndependence({ spec, listOperations }: ObjectContext): string {
  let read: string | undefined
  let updated: string | undefined
  for (const { f, key = null } of listOperations()) {
    if (spec.observers.has(f)) read ??= keyOf(key)
    else updated ??= keyOf(key)
    if (read !== undefined && updated !== undefined) break
  }
  return describeUnreadUpdates(read, updated)
}
