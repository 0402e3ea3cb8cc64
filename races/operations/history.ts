/**
 * Converts a run to a history, and decides what a fault excuses.
 *
 * Plain sequential orders have no faults. A call that a fault has struck therefore has an unknown result, and may or may not have taken effect.
 * All other calls must behave normally, and so expose a slot that the fault has leaked or an error that was cached.
 */
import { sortBy } from '../../core/collections.ts'
import { thrownText } from '../../core/errors.ts'
import { isLanguageError, isMarkedConflict } from '../oracle/refusal.ts'
import type { RunCall } from '../scheduler/run.ts'
import type { Execution, SequentialStep } from './executor.ts'
import type { OperationsPlan } from './options.ts'
import type { ObjectProfile } from './profile.ts'
import { type CallRecord, isRunningAt, type TimerEvent } from './scenario-run.ts'

/** A call as the judge sees it. */
export interface HistoryCall {
  readonly record: CallRecord
  /** The moment from which the call may have its place in the order. By default, it is that of its start. */
  readonly from?: number
  /** The moment by which the call must have its place in the order. */
  readonly deadline: number
  /** Whether any result is acceptable. */
  readonly isResultUnknown: boolean
  /** Whether the order may leave the call out. */
  readonly isOptional: boolean
  /** The steps that may take the call's place. */
  readonly alternatives?: readonly SequentialStep[]
}

/** Matches the name, code or message of an error that reports a timeout. */
const timeoutText = /time.?out|timed.?out|deadline|expired|abort/i
/** The number of early timers whose time a sequential order repeats separately. Each multiplies the orders. */
const maxEarlyWaits = 2
/** The least share of its wait during which a call that times out must have been held up. A call that polls sleeps on for a while. */
const minBusyShare = 0.1

/**
 * Lists the calls of a run with what is required of each.
 * @param ignored the calls that are already known to be wrong
 */
export function listHistoryCalls(
  execution: Execution,
  plan: OperationsPlan,
  profile: ObjectProfile,
  ignored: ReadonlySet<CallRecord>,
): HistoryCall[] {
  return execution.calls.map((record) => {
    const { outcome, returnedAt, quietAt, isParallel } = record
    const excuse = ignored.has(record)
      ? { isResultUnknown: true, isOptional: outcome?.isError !== false }
      : findExcuse(record, execution, profile)
    // The work of a failed call, and that of the timers which a call has fired, may go on after the call.
    const hasTimer = execution.timers.some(({ at }) => isRunningAt(at, record))
    const placedBy = excuse?.isOptional || (record.advancesClock && hasTimer) ? quietAt : Math.min(returnedAt, quietAt)
    const others = execution.calls.filter((other) => isRunningAt(other.invokedAt, record) || isRunningAt(record.invokedAt, other))
    // A lock or a queue need not be fair, unless its reference is.
    const mayBeOvertaken = plan.createReference === undefined && returnedAt > quietAt
    const overtakers = others.filter(
      (other) => mayBeOvertaken && other.isParallel && other.call.operation === record.call.operation && other.returnedAt < returnedAt,
    )
    const deadline = Math.max(placedBy, ...overtakers.map((other) => other.returnedAt))
    const isRefused = isParallel && (others.length > 0 || hasTimer) && outcome !== undefined && isMarkedConflict(outcome.value, plan)
    // The time that another call sleeps meanwhile adds to that of `advanceClock` in a sequential order, but not in the run.
    const overlapsSleep = execution.timers.some(
      ({ at, owner }) => isRunningAt(at, record) && others.some(({ context }) => context === owner),
    )
    const alternatives = overlapsSleep && record.advancedToMs !== undefined ? [{ untilMs: record.advancedToMs }] : []
    return { record, deadline, alternatives, isResultUnknown: false, isOptional: isRefused, ...excuse }
  })
}

/**
 * Lists the timers of the parallel part whose time must also pass in a sequential order, since a value may have expired meanwhile. They are
 * the last one, and the early ones that have skipped the most time.
 */
export function listWaits({ timers, steps: { parallel } }: Execution): TimerEvent[] {
  const fired = timers.filter(
    ({ at, reason, skippedMs }) => parallel.from < at && at < parallel.to && reason !== 'advanced' && skippedMs > 0,
  )
  const early = fired.filter(({ reason }) => reason !== 'awaited')
  const longest = sortBy(early, ({ skippedMs }) => -skippedMs).slice(0, maxEarlyWaits)
  const kept = fired.filter((timer) => longest.includes(timer) || timer === fired.at(-1))
  // A wait also stands for the timers since the previous one, and so may begin with the first of them.
  return kept.map((timer, index) => ({ ...timer, at: (fired.find(({ at }) => at > (kept[index - 1]?.at ?? 0)) as TimerEvent).at }))
}

function findExcuse(
  record: CallRecord,
  execution: Execution,
  profile: ObjectProfile,
): Omit<HistoryCall, 'record' | 'deadline'> | undefined {
  const { call, context, outcome, invokedAt, returnedAt, abortedAt = Number.POSITIVE_INFINITY } = record
  const { injectedFailures, parallel } = execution.steps
  if (outcome === undefined || invokedAt > parallel.to) return undefined
  const { isError, value, result } = outcome
  if (isError && isLanguageError(value) && !wrapsFailure(value)) return undefined
  const traits = profile.of(call.operation)
  const text = JSON.stringify(result)
  const isUsual = hasUsualResult(record, profile)
  const isAcknowledged = acknowledges(record, profile)
  for (const { at, owner } of injectedFailures) {
    if (owner !== context && (at > returnedAt || hasWaitedInVain(record, at, execution))) continue
    // Calls that share a load also share the value that replaces it.
    const first = findFailedCall(at, owner, execution, profile)
    const hasFallback =
      first?.call.operation === call.operation && invokedAt < first.returnedAt && JSON.stringify(first.outcome?.result) === text
    if (isError || (hasFallback && !isAcknowledged)) return { isResultUnknown: true, isOptional: true }
  }
  if (isAcknowledged && result !== null) return undefined
  if (abortedAt > returnedAt && !(isError && hasTimedOut(record, execution, traits.sleeps === true))) return undefined
  // A waiter that gives up must not get the lock or the item for which it has waited.
  const hasOnlyWaited = (traits.waker !== undefined || traits.timesOut) && !record.hasSent
  return hasOnlyWaited && isUsual ? undefined : { isResultUnknown: !hasOnlyWaited, isOptional: true }
}

/** Returns whether a call gives its usual acknowledgement. It must then have taken effect, even if it has swallowed a failure. */
export function acknowledges(record: CallRecord, profile: ObjectProfile): boolean {
  const { results, mutates = false } = profile.of(record.call.operation)
  const result = record.outcome?.result
  return hasUsualResult(record, profile) && results.size === 1 && (mutates || result === null || result === true)
}

/** Returns whether an error is an injected failure, quotes one, or has one among its causes. */
function wrapsFailure(error: unknown, depth = 5): boolean {
  if (error === undefined || depth === 0) return false
  const { cause, errors } = Object(error)
  return thrownText(error).includes('injected failure of ') || [cause, errors].flat().some((inner) => wrapsFailure(inner, depth - 1))
}

/** Returns whether a call has gone on waiting after the failure at a moment, and has given up when nothing was left to wake it. */
function hasWaitedInVain(record: CallRecord, failedAt: number, { timers }: Execution): boolean {
  const { outcome, context } = record
  const last = timers.findLast(({ at }) => at > failedAt && isRunningAt(at, record))
  if (last?.reason !== 'awaited' || last.isRetryPending || !outcome?.isError || wrapsFailure(outcome.value)) return false
  return saysTimeout(outcome.value) || (last.owner === context && last.skippedMs > 1)
}

function saysTimeout(error: unknown): boolean {
  const { name, code, constructor: type } = Object(error)
  return timeoutText.test([name, code, type?.name, thrownText(error)].join())
}

/**
 * Returns the call for which a function has failed. A queue may start the task of one call in the context of another, so if the owner of
 * that context has succeeded, it is the first running call that has not.
 */
function findFailedCall(at: number, owner: RunCall | undefined, { calls }: Execution, profile: ObjectProfile): CallRecord | undefined {
  const own = calls.find(({ context }) => context === owner)
  const unusual = calls.filter((record) => isRunningAt(at, record) && !hasUsualResult(record, profile))
  const isOwn = own !== undefined && (unusual.includes(own) || (profile.of(own.call.operation).results.size > 1 && isRunningAt(at, own)))
  return isOwn ? own : (sortBy(unusual, 'returnedAt')[0] ?? own)
}

/** Returns whether a call has succeeded with a result that it also has without faults. */
function hasUsualResult({ call, outcome }: CallRecord, profile: ObjectProfile): boolean {
  return outcome?.isError === false && profile.of(call.operation).results.has(JSON.stringify(outcome.result))
}

/**
 * Returns whether a call that has thrown was slow for a good reason: a timer has overtaken running work, or another call was still busy.
 * A timeout while nothing is happening shows a lost wake-up, even if a short timer has fired earlier in the wait.
 * @param sleeps whether the operation has timers that are not timeouts
 */
function hasTimedOut(record: CallRecord, { timers, calls }: Execution, sleeps: boolean): boolean {
  const isTimeout = saysTimeout(record.outcome?.value)
  const fired = timers.filter(({ at }) => isRunningAt(at, record))
  const busy = fired.filter(
    ({ at, reason }) => reason === 'beforeWork' || calls.some((other) => isRunningAt(at, other) && other.outcome?.isError === false),
  )
  const sumSkipped = (events: readonly TimerEvent[]): number => events.reduce((sum, { skippedMs }) => sum + skippedMs, 0)
  return (
    busy.some(({ owner }) => isTimeout || (owner === record.context && !sleeps)) && sumSkipped(busy) >= minBusyShare * sumSkipped(fired)
  )
}
