/**
 * Converts a run to a history, and decides what a fault excuses.
 *
 * Sequential orders have no faults. A call that a fault has struck therefore has an unknown result, and may or may not have taken effect.
 * All other calls must behave normally, and so expose a slot that the fault has leaked or an error that was cached.
 */
import { sortBy } from '../../core/collections.ts'
import { thrownText } from '../../core/errors.ts'
import { isConflict } from '../oracle/refusal.ts'
import type { Execution } from './executor.ts'
import type { OperationsPlan } from './options.ts'
import type { ObjectProfile } from './profile.ts'
import type { CallRecord, TimerEvent } from './scenario-run.ts'

/** A call as the judge sees it. */
export interface HistoryCall {
  readonly record: CallRecord
  /** The moment by which the call must have its place in the order. */
  readonly deadline: number
  /** Whether any result is acceptable. */
  readonly isResultUnknown: boolean
  /** Whether the order may leave the call out. */
  readonly isOptional: boolean
}

/** Matches the name, code or message of an error that reports a timeout. */
const timeoutText = /time.?out|timed.?out|deadline|expired|abort/i
/** The number of early timers whose time a sequential order repeats separately. Each multiplies the orders. */
const maxEarlyWaits = 2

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
    const { outcome, invokedAt, returnedAt, quietAt, isParallel } = record
    const excuse = ignored.has(record)
      ? { isResultUnknown: true, isOptional: outcome?.isError !== false }
      : findExcuse(record, execution, profile)
    // The work of a failed call, and that of the timers which a call has fired, may go on after the call.
    const hasFiredTimers = record.advancesClock && execution.timers.some(({ at }) => invokedAt < at && at < returnedAt)
    const deadline = excuse?.isOptional || hasFiredTimers ? quietAt : Math.min(returnedAt, quietAt)
    const isRefused = isParallel && outcome !== undefined && isConflict(outcome.value, plan)
    return { record, deadline, isResultUnknown: false, isOptional: isRefused, ...excuse }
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
  if (isError && /^(Type|Reference)Error$/.test(Object(value).name)) return undefined
  const traits = profile.of(call.operation)
  const text = JSON.stringify(result)
  const isUsual = !isError && traits.results.has(text)
  // A call that gives its usual acknowledgement must take effect, even if it has swallowed a failure.
  const isAcknowledged = isUsual && traits.results.size === 1 && (result === null || result === true)
  for (const { at, owner } of injectedFailures) {
    if (at > returnedAt && owner !== context) continue
    // Calls that share a load also share the value that replaces it.
    const first = execution.calls.find((other) => other.context === owner)
    const hasFallback =
      first?.call.operation === call.operation && invokedAt < first.returnedAt && JSON.stringify(first.outcome?.result) === text
    if (isError || (hasFallback && !isAcknowledged)) return { isResultUnknown: true, isOptional: true }
  }
  if (abortedAt > returnedAt && !(isError && hasTimedOut(record, execution, traits.sleeps === true))) return undefined
  // A waiter that gives up must not get the lock or the item for which it has waited.
  const hasOnlyWaited = (traits.waits || traits.timesOut) && !record.hasSent
  return hasOnlyWaited && isUsual ? undefined : { isResultUnknown: !hasOnlyWaited, isOptional: true }
}

/**
 * Returns whether a call that has thrown was slow for a good reason: a timer has overtaken running work, or another call was still busy.
 * A timeout while nothing is happening shows a lost wake-up.
 * @param sleeps whether the operation has timers that are not timeouts
 */
function hasTimedOut(record: CallRecord, { timers, calls }: Execution, sleeps: boolean): boolean {
  const error = record.outcome?.value
  const { name, code, constructor: type } = Object(error)
  const saysTimeout = timeoutText.test([name, code, type?.name, thrownText(error)].join())
  const isRunningAt = (at: number, { invokedAt, returnedAt }: CallRecord): boolean => invokedAt < at && at < returnedAt
  return timers.some(
    ({ at, owner, reason }) =>
      isRunningAt(at, record) &&
      (saysTimeout || (owner === record.context && !sleeps)) &&
      (reason === 'beforeWork' || calls.some((other) => isRunningAt(at, other) && other.outcome?.isError === false)),
  )
}
