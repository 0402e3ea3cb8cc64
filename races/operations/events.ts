/**
 * Decides whether a run differs from the plain sequential orders only because of its *events*: steps of background work between its calls,
 * `advanceClock` during a call, injected failures, aborts, and attempts that another call has outdated. Two conditions must hold.
 *
 * - The run is *reproducible*: an order with the same events has the same results. So no overlap of calls has caused the difference.
 * - The events are *harmless*: a plain order has the results too, once the calls that the events have struck may move. This is needed
 *   because an order with a failure loses a batch, or skips a compensation, just as the run does.
 */
import type { EventStep, ScenarioExecution } from './executor.ts'
import { advanceClock } from './helpers.ts'
import { acknowledges, type HistoryCall } from './history.ts'
import { listOvertakers } from './invocations.ts'
import { type Element, findOrder, type OrderSource } from './object-spec.ts'
import type { ResolvedOperation } from './options.ts'
import { createCall, type ObjectProfile } from './profile.ts'
import type { ScenarioCall } from './scenario.ts'
import type { CallRecord, ScenarioRun } from './scenario-run.ts'

/** An ID above those of the calls of a scenario. */
const firstAttemptId = 1000

/** Returns whether an order with the events of a run has its results. */
export async function isReproducible(execution: ScenarioExecution, calls: readonly HistoryCall[], source: OrderSource): Promise<boolean> {
  const { parallel, backgroundSteps } = execution.steps
  const { failures } = execution.scenario
  // Calls that have shared an invocation make one each in an order, so the same item may fail in a later one.
  const beginnings = (failures.length === 0 ? [0] : [0, 1, 2]).flatMap((shift): EventStep[] => {
    const shifted = failures.map((failure) => ({ ...failure, occurrence: failure.occurrence + shift }))
    return (backgroundSteps.length === 0 ? [false] : [true, false]).map((leavesWork) => ({
      token: `begin${encodeURI(JSON.stringify([shifted, leavesWork]))}`,
      perform: (steps) => steps.beginEvents(shifted, leavesWork),
    }))
  })
  const events = [
    { from: parallel.from, to: parallel.from, steps: beginnings },
    ...backgroundSteps.map(({ from, to, owner }) =>
      createEvent(from, to, `step${owner?.call.id}`, (steps) => steps.takeBackgroundStep(owner?.call.id)),
    ),
    createEvent(parallel.to, parallel.to, 'finish', (steps) => steps.endEvents()),
  ]
  const interrupted = calls.map((one) => ({
    ...one,
    alternatives: [...(one.alternatives ?? []), ...listInterruptions(one.record, execution)],
  }))
  return (await findOrder(execution, interrupted, source, events)).kind === 'explained'
}

/** Lists the steps that abort a call, or that move the clock in its place, at each point of a call. */
function listInterruptions(record: CallRecord, execution: ScenarioExecution): EventStep[] {
  const { call, advancedMs, abortedAt } = record
  const listPoints = (length: number, perform: (steps: ScenarioRun, point: number) => unknown): EventStep[] =>
    Array.from({ length }, (_, point) => ({ token: `${call.id}at${point}+${advancedMs}`, perform: (steps) => perform(steps, point) }))
  if (advancedMs !== undefined) {
    const struck = execution.calls.filter((other) => other !== record && overlaps(record, other.invokedAt, other.returnedAt))
    const length = Math.max(0, ...struck.map(({ steps }) => steps - 1))
    return listPoints(length, (steps, point) => steps.interrupt(point, () => steps.run.advanceBy(advancedMs)))
  }
  return listPoints(abortedAt === undefined ? 0 : record.steps, (steps, point) => steps.runAborted(call, point))
}

/**
 * Returns whether plain orders have the results of a run, with these allowances:
 *
 * - A call that has failed or was aborted may come earlier, since it may have done only the work that was pending then.
 * - A call may come as late as the end of its background work, if it may be a read. If that work has failed, the call may be left out.
 * - A *follower* runs during such work of a *leader*, and starts none although its operation can. It shares the leader's end and failure.
 *   Either could have come first, so its result is compared in an order of its own.
 * - `advanceClock` may be left out if a call or its work was under way, since that work can renew what has expired.
 * - A synchronous call cannot wait for the first work of `setup`, and may have any result until that is done.
 *
 * `recovery` is the call that has completed the work which a failure interrupted, and `events` are further elements of the orders.
 */
export async function hasHarmlessEvents(
  execution: ScenarioExecution,
  calls: readonly HistoryCall[],
  source: OrderSource,
  { recovery, events }: { readonly recovery?: CallRecord; readonly events?: readonly Element[] } = {},
): Promise<boolean> {
  const { backgroundSteps, injectedFailures } = execution.steps
  const { profile } = source
  const findEndOfWork = ({ call }: CallRecord): number => backgroundSteps.findLast(({ owner }) => owner?.call === call)?.to ?? 0
  const isUnderWay = (other: CallRecord, record: CallRecord): boolean =>
    other !== record && overlaps(record, other.invokedAt, Math.max(other.returnedAt, findEndOfWork(other)))
  const interruptsWork = (record: CallRecord): boolean =>
    execution.calls.some((other) => isUnderWay(other, record)) ||
    backgroundSteps.some(({ to, owner }) => owner === undefined && to > record.invokedAt)
  const late = execution.calls.filter((record) => record.isParallel && findEndOfWork(record) > 0 && mayBeStale(record, profile))
  const listLeaders = (record: CallRecord): CallRecord[] =>
    record.steps === 1 && profile.of(record.call.operation).steps > 1 && record.outcome?.isError === false && mayBeStale(record, profile)
      ? late.filter((other) => isUnderWay(other, record))
      : []
  const startedUpAt = findEndOfStartUp(execution, recovery)
  const moved = calls.map(({ record, from, deadline, isOptional, isResultUnknown }) => {
    const leaders = late.includes(record) ? [record] : listLeaders(record)
    const hasFailed = injectedFailures.some(({ owner }) => leaders.some(({ context }) => context === owner))
    return {
      record,
      from: from ?? (isOptional && isResultUnknown ? 0 : record.invokedAt),
      deadline: Math.max(deadline, ...leaders.map(findEndOfWork)),
      isOptional: isOptional || hasFailed || (record.advancesClock === true && record.isParallel && interruptsWork(record)),
      isResultUnknown: isResultUnknown || (record.isSynchronous === true && record.call.id > 0 && record.invokedAt < startedUpAt),
    }
  })
  const followers = moved.filter(({ record }) => listLeaders(record).length > 0)
  for (const compared of [moved.filter((one) => !followers.includes(one)), ...followers.map((one) => [one])]) {
    const history = moved.map((one) => (compared.includes(one) ? one : { ...one, isResultUnknown: true }))
    if ((await findOrder(execution, history, source, events)).kind !== 'explained') return false
  }
  return true
}

/**
 * Lists an optional copy of a call for each of its effects that another operation has overtaken. A cache drops a load that an invalidation has
 * outdated, so the call then acts as two: a discarded *attempt* before the invalidation, and the real one. The object itself decides whether
 * the second repeats the effect. An operation that always does gets no attempt, since that would explain any duplicate.
 */
export function listAttempts(execution: ScenarioExecution, profile: ObjectProfile): HistoryCall[] {
  return execution.steps.invocations.flatMap((invocation, index, all) => {
    const owner = execution.calls.find(({ context }) => context === invocation.owner)
    if (!invocation.isEffect || owner === undefined || profile.of(owner.call.operation).repeatsEffect) return []
    if (listOvertakers(execution, invocation).length === 0) return []
    const previous = all.findLast((other, position) => position < index && other.isEffect && other.owner === owner.context)
    const record = { ...owner, call: { ...owner.call, id: firstAttemptId + index } }
    return { record, from: previous?.invokedAt ?? owner.invokedAt, deadline: invocation.invokedAt, isOptional: true, isResultUnknown: true }
  })
}

/** Makes the calls optional that have only failed to refresh a value; see `ObjectProfile.isRefresh`. */
export async function excuseRefreshes(
  { steps }: ScenarioExecution,
  calls: readonly HistoryCall[],
  profile: ObjectProfile,
): Promise<HistoryCall[]> {
  const excused = new Set<HistoryCall>()
  for (const { name, owner } of steps.injectedFailures) {
    const one = calls.find(({ record }) => record.context === owner)
    if (one?.isOptional === false && (await profile.isRefresh(one.record.call.operation, name))) excused.add(one)
  }
  return calls.map((one) => (excused.has(one) ? { ...one, isOptional: true } : one))
}

/** Returns whether a call may be a read. An acknowledgement or a new ID instead tells the caller that the call has had its effect. */
function mayBeStale(record: CallRecord, profile: ObjectProfile): boolean {
  const { neverRepeats, isCached = false } = profile.of(record.call.operation)
  const result = record.outcome?.result
  return !neverRepeats && (!acknowledges(record, profile) || (isCached && result !== null && result !== true))
}

/** Returns the moment at which the first work of `setup` has ended, or 0 if that was before the clients started. */
function findEndOfStartUp({ scenario, steps, timers }: ScenarioExecution, recovery: CallRecord | undefined): number {
  if (scenario.prefix.length > 0) return 0
  const { background } = steps.run
  // A later timer begins other work, such as a poll.
  const nextAt = timers.find(({ owner, nowMs }) => owner === background && nowMs > 1)?.at ?? Number.POSITIVE_INFINITY
  const hasFailed = steps.injectedFailures.some(({ at, owner }) => owner === background && at < nextAt)
  if (hasFailed && recovery !== undefined) return recovery.invokedAt
  return steps.backgroundSteps.findLast(({ to, owner }) => owner === undefined && to < nextAt)?.to ?? 0
}

/**
 * Lists the calls that might complete the work which a failure has interrupted. They have no arguments, so the object must have kept that
 * work. One is a wait, in which a timer may retry it. If it was background work, they include any operation. A failed call may be repeated
 * if it got through some items, or has only cancelled a timer. Otherwise its repetition would hide a flag that it has left set.
 */
export async function listRecoveries(
  execution: ScenarioExecution,
  calls: readonly HistoryCall[],
  source: OrderSource,
  waitMs: number,
): Promise<ScenarioCall[]> {
  const { injectedFailures, invocations, backgroundSteps } = execution.steps
  const wait = { name: 'a wait', domains: [], body: () => advanceClock(Math.max(1, Math.ceil(waitMs))) }
  const unsettled = createEvent(0, 0, 'unsettled', (steps) => (steps.skipsSettling = true))
  const operations: ResolvedOperation[] = []
  for (const { name, at, owner } of injectedFailures) {
    const record = execution.calls.find(({ context }) => context === owner)
    const isOwn = (one: { name: string; owner: unknown }): boolean => one.name === name && one.owner === owner
    const isLeftBehind = record?.outcome?.isError === false && backgroundSteps.some((step) => step.owner?.call === record.call)
    if (record === undefined || record.returnedAt < at || isLeftBehind) operations.push(wait, ...execution.plan.operations)
    else if (record.outcome?.isError && record.call.args.length === 0) {
      const hasProgressed = invocations.filter(isOwn).length > injectedFailures.filter(isOwn).length
      if (hasProgressed || (await hasHarmlessEvents(execution, calls, source, { events: [unsettled] })))
        operations.push(record.call.operation)
    }
  }
  if (injectedFailures.length > 0) operations.push(wait)
  return [...new Set(operations)].filter(({ domains }) => domains.length === 0).map((operation) => createCall(operation))
}

/** Returns whether a call has succeeded, and a function that failed earlier has been invoked again since its start. */
export function hasRetried({ steps }: ScenarioExecution, { outcome, invokedAt, quietAt }: CallRecord): boolean {
  const retries = steps.invocations.filter((one) => invokedAt < one.invokedAt && one.invokedAt < quietAt)
  return outcome?.isError === false && retries.some(({ name }) => steps.injectedFailures.some((failure) => failure.name === name))
}

function createEvent(from: number, to: number, token: string, perform: EventStep['perform']): Element {
  return { from, to, steps: [{ token, perform }] }
}

function overlaps({ invokedAt, returnedAt }: CallRecord, from: number, to: number): boolean {
  return invokedAt < to && from < returnedAt
}
