/** Finds the invocations of `controlled` and `fallible` functions that calls have shared or duplicated. */
import { sortBy } from '../../core/collections.ts'
import { formatValue } from '../../core/text/format-value.ts'
import { groupEffects, isEffectName } from '../oracle/effects.ts'
import { copyValue } from '../oracle/outcome.ts'
import { type Execution, nameResult, type ScenarioExecution } from './executor.ts'
import type { ObjectProfile } from './profile.ts'
import { formatScenarioCall, type ScenarioCall } from './scenario.ts'
import type { CallRecord, Invocation } from './scenario-run.ts'

/** The number of sets of interrupted effects that are tried for one run. */
const maxSubsets = 16
/** The start of the name of a finding about calls of one operation that share an invocation. */
export const sharingPrefix = 'overlapping calls share one invocation of '

/**
 * Returns a copy of a run in which the calls that have shared an invocation are one call, with the name of that finding, or `undefined` if
 * none have. That call follows every update that any of them follows, so joining an outdated invocation still gives a wrong result. If the
 * operations differ, the name says which has joined which, since a `get` may join a `refresh` that must not join the `get`.
 * @param order a sequential run of the same calls, which shows the operations that invoke a function if they are alone
 */
export function mergeSharingCalls(
  execution: ScenarioExecution,
  order: Execution,
  profile: ObjectProfile,
): { readonly name: string; readonly merged: ScenarioExecution } | undefined {
  let { calls } = execution
  let shared: string | undefined
  let mixed: string | undefined
  const updates = calls.filter(({ call, outcome }) => outcome?.result === null || profile.of(call.operation).mutates)
  for (const { name, owner, returnedAt } of execution.steps.invocations) {
    const leader = calls.find(({ context }) => context === owner)
    if (leader === undefined || name !== (shared ?? name)) continue
    const wouldInvoke = ({ call }: CallRecord): boolean =>
      [order, execution].some((run) =>
        run.calls.some((one) => one.call.operation === call.operation && listInvoked(run, one).includes(name)),
      )
    const joiners = calls.filter(
      (one) => one.returnedAt > returnedAt && isDuplicateOf(leader, one) && listInvoked(execution, one).length === 0 && wouldInvoke(one),
    )
    if (joiners.length === 0) continue
    shared = name
    const other = joiners.find(({ call }) => call.operation !== leader.call.operation)
    mixed ??= other && `${other.call.operation.name} shares the invocation of ${name} that ${leader.call.operation.name} has started`
    const outdated = joiners.filter(({ invokedAt }) =>
      updates.some((one) => leader.invokedAt < one.returnedAt && one.returnedAt < invokedAt),
    )
    const invokedAt = Math.max(...[leader, ...outdated].map((one) => one.invokedAt))
    calls = calls.filter((one) => !joiners.includes(one)).map((one) => (one === leader ? { ...one, invokedAt } : one))
  }
  const results = Object.fromEntries(calls.flatMap(({ call, outcome }) => (outcome ? [[nameResult(call), outcome.result]] : [])))
  const merged = { ...execution, calls, outcome: { ...execution.outcome, results } }
  return shared === undefined ? undefined : { name: mixed ?? `${sharingPrefix}${shared}`, merged }
}

/**
 * Returns whether a call begins before another ends, and has its arguments and its result. If both succeed, another operation may return
 * nothing instead.
 */
function isDuplicateOf(original: CallRecord, { call, outcome, invokedAt }: CallRecord): boolean {
  if (outcome === undefined || invokedAt > original.returnedAt || outcome.isError !== original.outcome?.isError) return false
  const formatArguments = (one: ScenarioCall): string => formatScenarioCall(one).slice(one.operation.name.length)
  const results = [outcome.result, original.outcome?.result]
  const isComparable = call.operation === original.call.operation || !results.includes(null)
  return (
    formatArguments(call) === formatArguments(original.call) && (!isComparable || JSON.stringify(results[0]) === JSON.stringify(results[1]))
  )
}

/** Lists the calls of other operations that overlap an invocation or the call that has made it. */
export function listOvertakers({ calls }: Execution, invocation: Invocation): CallRecord[] {
  const owner = calls.find(({ context }) => context === invocation.owner)
  const { from, to } = findSpan(calls, invocation)
  return calls.filter(
    (one) => one.isParallel && one.call.operation !== owner?.call.operation && one.invokedAt < to && from < one.returnedAt,
  )
}

function findSpan(calls: readonly CallRecord[], invocation: Invocation): Record<'from' | 'to', number> {
  const owner = calls.find(({ context }) => context === invocation.owner) ?? invocation
  return { from: owner.invokedAt, to: Math.max(owner.returnedAt, invocation.returnedAt) }
}

/**
 * Yields copies of a run without some of the effects that were interrupted and then repeated, each with the interruption in words.
 * Nothing in a run tells such a second load from a double charge, so the user must. The words are `null`, and the copy comes first, if the
 * effects were *cancelled*: their own signals were aborted, and their operations do not have an effect on every call, as a payment does.
 */
export async function* dropInterruptedEffects(
  execution: ScenarioExecution,
  profile: ObjectProfile,
): AsyncGenerator<readonly [cause: string | null, ScenarioExecution]> {
  const { calls, effects, outcome, plan, scenario, steps, timers } = execution
  const contents = new Map<unknown, string>()
  for (const { name, args, read } of effects) contents.set(args, JSON.stringify([name, await read()]))
  const invocations = steps.invocations.filter(({ args }) => contents.has(args))
  let subsets: { readonly cause: string | null; readonly invocation: Invocation }[][] = [[]]
  for (const invocation of invocations) {
    const { from, to } = findSpan(calls, invocation)
    const repeat = invocations.findLast((other) => contents.get(other.args) === contents.get(invocation.args)) as Invocation
    const isWithin = (at = 0): boolean => from <= at && at < Math.min(to, repeat.invokedAt)
    const [cause] = [
      ...(calls.some(({ abortedAt }) => isWithin(abortedAt)) ? ['an abort'] : []),
      ...(scenario.hasEarlyTimers && timers.some(({ at, reason }) => reason === 'beforeWork' && isWithin(at)) ? ['a timeout'] : []),
      ...listOvertakers(execution, invocation).flatMap(({ call, invokedAt }) => (invokedAt < repeat.invokedAt ? call.operation.name : [])),
    ]
    const owner = calls.find(({ context }) => context === invocation.owner)
    const isCancelled = repeat.cancelled.includes(invocation) && !(owner && profile.of(owner.call.operation).repeatsEffect)
    if (cause !== undefined && repeat !== invocation && subsets.length < maxSubsets)
      subsets = subsets.flatMap((subset) => [subset, [...subset, { cause: isCancelled ? null : cause, invocation }]])
  }
  const findCause = (subset: (typeof subsets)[number]): string | null => subset.find(({ cause }) => cause !== null)?.cause ?? null
  for (const subset of sortBy(subsets.slice(1), [(one) => findCause(one) !== null, 'length'])) {
    const kept = effects.filter(({ args }) => !subset.some(({ invocation }) => invocation.args === args))
    const state = Object.fromEntries([
      ...Object.entries(outcome.state).filter(([name]) => !isEffectName(name)),
      ...Object.entries(await groupEffects(kept, plan.harmless)).map(([name, payloads]) => [name, copyValue(payloads)]),
    ])
    yield [findCause(subset), { ...execution, outcome: { ...outcome, state } }]
  }
}

/** Finds the functions that overlap themselves with equal arguments, although a sequential call reuses their result. */
export class DuplicateInvocations {
  readonly names: Set<string> = new Set()
  /** The functions that a call has invoked, and that an equal call right after it has not. */
  readonly #reused: Set<string> = new Set()

  add(execution: ScenarioExecution): void {
    const { calls, scenario, steps } = execution
    if (scenario.clients.length === 0)
      for (const [index, record] of calls.entries()) {
        const next = calls[index + 1]
        if (next?.outcome?.isError !== false || formatScenarioCall(next.call) !== formatScenarioCall(record.call)) continue
        for (const name of listInvoked(execution, record)) if (!listInvoked(execution, next).includes(name)) this.#reused.add(name)
      }
    // A failing invocation is never an effect.
    for (const { name, args, isEffect, invokedAt } of scenario.failures.length === 0 ? steps.invocations : []) {
      if (isEffect || !this.#reused.has(name) || this.names.has(name)) continue
      const running = steps.invocations.filter(
        (other) => other.name === name && other.invokedAt < invokedAt && invokedAt < other.returnedAt,
      )
      if (running.some((other) => formatValue(other.args) === formatValue(args))) this.names.add(name)
    }
  }
}

function listInvoked({ steps }: Execution, { context }: CallRecord): string[] {
  return steps.invocations.filter(({ owner }) => owner === context).map(({ name }) => name)
}
