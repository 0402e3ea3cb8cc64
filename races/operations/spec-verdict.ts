/** Checks the history of a run against a specification, such as `keyValue`. */
import { sortBy } from '../../core/collections.ts'
import type { Value } from '../../core/value.ts'
import { isUnopposed } from '../../properties/decision.ts'
import type { HistoryEvent } from '../../properties/history.ts'
import type { SampleCaveats } from '../../properties/review/sample.ts'
import type { Operation, Spec } from '../../properties/spec.ts'
import { reviewHistory } from '../../properties/verify.ts'
import { BlockingJudge } from '../concurrent/blocking.ts'
import type { Execution } from './executor.ts'
import type { HistoryCall } from './history.ts'
import type { ObjectProfile } from './profile.ts'
import { type CallRecord, isRunningAt } from './scenario-run.ts'
import { toSpecCall } from './spec-calls.ts'
import { describeCall, describeHang, type Symptom } from './symptoms.ts'

/** Returns the first symptom, or else the caveats of the pass. */
export function checkWithSpec(
  spec: Spec,
  execution: Execution,
  all: readonly HistoryCall[],
  profile: ObjectProfile,
): Symptom | SampleCaveats {
  // A call that was refused, or has given up waiting, must have had no effect.
  const effective = all.filter(({ isOptional, isResultUnknown }) => isResultUnknown || !isOptional)
  const timedOut = effective.filter(
    ({ record, isResultUnknown }) => !isResultUnknown && record.outcome?.isError && profile.of(record.call.operation).timesOut,
  )
  const calls = effective.filter((call) => !timedOut.includes(call))
  const thrower = calls.find(({ record, isResultUnknown }) => record.outcome?.isError && !isResultUnknown)?.record
  if (thrower !== undefined)
    return { ...describeCall(thrower, undefined, execution), explanation: `The specification ${spec.name} has no errors.` }

  const events = toHistory(spec, calls)
  const findRecord = (operation: Operation | null, history: readonly HistoryEvent[]): CallRecord =>
    execution.calls.find(({ invokedAt }) => invokedAt === history[operation?.call ?? 0]?.time) as CallRecord
  const review = reviewHistory(events, spec)
  const { decision } = review.result
  if (decision.verdict === 'violated')
    return {
      ...describeCall(findRecord(decision.failing, events), undefined, execution),
      explanation: `The history is not linearizable: ${decision.sentence}`,
    }
  if (!isUnopposed(review.result) && decision.verdict === 'unknown')
    throw new Error(`checkRaces: a history is undecided: ${decision.reached}`)

  const blocking = new BlockingJudge(spec, {})
  for (const { call } of execution.calls)
    blocking.waitsIfEmpty.set(call.operation.name, Boolean(profile.of(call.operation).waker ?? profile.of(call.operation).timesOut))
  // A call may time out, or outlast all other work, only if it may be blocked at that moment.
  const pauses = new Set(execution.calls.map(({ quietAt }) => quietAt).filter((at) => calls.some(({ record }) => isRunningAt(at, record))))
  const atTimeouts = timedOut.map((call) => toHistory(spec, [...calls, call], call.record.returnedAt))
  for (const history of [...[...pauses].map((at) => toHistory(spec, calls, at + 1)), ...atTimeouts]) {
    const stuck = blocking.findStuck(history)
    if (stuck !== null)
      return { ...describeHang(findRecord(stuck, history)), explanation: `The specification ${spec.name} allows it to finish.` }
  }
  return review.caveats
}

/** Returns the events of the calls that precede a moment. */
function toHistory(spec: Spec, calls: readonly HistoryCall[], before: number = Number.POSITIVE_INFINITY): HistoryEvent[] {
  const events = calls.flatMap((call) => listEvents(spec, call)).filter(({ time }) => Number(time) < before)
  return sortBy(events, ({ time }) => time).map((event, index) => ({ ...event, index }))
}

function listEvents(spec: Spec, { record, deadline, isResultUnknown }: HistoryCall): Omit<HistoryEvent, 'index'>[] {
  const { call, context, outcome, invokedAt, returnedAt } = record
  const { input, ...operation } = toSpecCall(spec, call)
  // Each call has a process of its own, because a sequential part goes on while one of its calls is blocked.
  const shared = { ...operation, process: call.id }
  const invocation = { ...shared, clientProcess: context.name, type: 'invoke' as const, value: input, time: invokedAt }
  if (isResultUnknown) return [invocation, { ...shared, type: 'info', value: input, time: deadline }]
  if (outcome === undefined) return [invocation]
  const looksLikeEcho = typeof input === 'number' && outcome.result === input
  return [invocation, { ...shared, type: 'ok', value: outcome.result as Value, time: returnedAt, ...(looksLikeEcho && { observed: true }) }]
}
