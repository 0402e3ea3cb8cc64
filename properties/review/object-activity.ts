/** Finds out whether any read and any update has succeeded in a history of objects. */
import { equal } from '../../core/value.ts'
import { type ConsistencyResult, isUnopposed } from '../decision.ts'
import { returnsValue } from '../operation.ts'
import { validateOutcomes } from '../outcomes.ts'
import { resolveInitialState } from '../signature.ts'
import type { Apply, Spec } from '../spec.ts'
import type { ObjectContext } from './object-context.ts'
import type { Revision } from './rule.ts'
import { type Activity, decideVacuity, describeFailedCalls } from './vacuity.ts'

export function reviewObjectActivity(result: ConsistencyResult, context: ObjectContext): Revision {
  return isUnopposed(result) ? decideVacuity(surveyReads(context), surveyUpdates(result, context)) : undefined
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

/** Without an acknowledged update, one has taken effect only if objects that never change cannot explain the results. */
function surveyUpdates({ level }: ConsistencyResult, { survey, spec, options, operations, recheck }: ObjectContext): Activity {
  if (survey.hasAcknowledgedUpdate) return 'succeeded'
  const failed = [...survey.calls.values()].filter(({ f, hasResult }) => !hasResult && !spec.observers.has(f))
  if (failed.length === 0) return 'not-tried'
  // A register shows a change in the values that were read, which saves the second check.
  const initial = resolveInitialState(spec, options.initial)
  if (operations.some((operation) => !equal(spec.access?.(operation).reads ?? initial, initial))) return 'succeeded'
  // Both levels compare every result with the constant state, but only `sequential` applies to a history without times.
  const { verdict } = recheck(withConstantState(spec), level === 'linearizable' || spec.timed ? 'linearizable' : 'sequential')
  return verdict === 'violated' ? 'succeeded' : describeFailedCalls(failed)
}

/** Returns the specification in which no update changes the state, and none with an unknown outcome takes place. */
function withConstantState(spec: Spec): Spec {
  const restrict = (f: string, apply: Apply): Apply => {
    const restricted: Apply = (state, input, operation) => {
      const outcomes = operation.completion === 'info' ? [] : validateOutcomes(apply(state, input, operation), f, spec)
      const kept = typeof outcomes === 'string' ? [] : outcomes.filter(({ state: next = state }) => equal(next, state))
      return kept.length > 0 ? kept : 'the state is constant'
    }
    // The number of parameters decides how the events of a stream are read; see `repeatsArgument`.
    return Object.defineProperty(restricted, 'length', { value: apply.length })
  }
  const operations = Object.entries(spec.operations).map(([f, apply]) => [f, spec.observers.has(f) ? apply : restrict(f, apply)])
  // These shortcuts of the search describe the original updates.
  const { addition: _, unconditional: __, ...general } = spec
  return { ...general, operations: Object.fromEntries(operations), access: null, monitors: [] }
}
