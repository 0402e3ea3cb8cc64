/** Finds the invocations of `controlled` and `fallible` functions that calls have shared or duplicated. */
import { formatValue } from '../../core/text/format-value.ts'
import { type Execution, nameResult, type ScenarioExecution } from './executor.ts'
import type { ObjectProfile } from './profile.ts'
import { formatScenarioCall, type ScenarioCall } from './scenario.ts'
import type { CallRecord } from './scenario-run.ts'

/**
 * Returns a copy of a run in which the calls that have shared an invocation are one call, with the function's name, or `undefined` if none
 * have. That call follows every update that any of them follows, so joining an outdated invocation still gives a wrong result.
 * @param order a sequential run of the same calls, which shows the operations that invoke a function if they are alone
 */
export function mergeSharingCalls(
  execution: ScenarioExecution,
  order: Execution,
  profile: ObjectProfile,
): { readonly name: string; readonly merged: ScenarioExecution } | undefined {
  let { calls } = execution
  let shared: string | undefined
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
    const outdated = joiners.filter(({ invokedAt }) =>
      updates.some((one) => leader.invokedAt < one.returnedAt && one.returnedAt < invokedAt),
    )
    const invokedAt = Math.max(...[leader, ...outdated].map((one) => one.invokedAt))
    calls = calls.filter((one) => !joiners.includes(one)).map((one) => (one === leader ? { ...one, invokedAt } : one))
  }
  const results = Object.fromEntries(calls.flatMap(({ call, outcome }) => (outcome ? [[nameResult(call), outcome.result]] : [])))
  return shared === undefined ? undefined : { name: shared, merged: { ...execution, calls, outcome: { ...execution.outcome, results } } }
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
