/** Runs a call as its client would under faults: again after a crash or a lost reply, and twice if it is duplicated. */
import type { Json } from '../core/json.ts'
import type { Patches } from '../runtime/patches.ts'
import { interceptUncaught } from '../runtime/uncaught.ts'
import { hasStatus, isRejection } from './oracle/refusal.ts'
import { rawContext } from './scheduler/context.ts'
import type { RunCall, StepSpec } from './scheduler/run.ts'
import { scheduleStart } from './scheduler/starts.ts'

export interface AttemptPlan {
  /** Performs one attempt. */
  readonly body: () => unknown
  /** Whether a call that a fault has broken is retried. */
  readonly retries: boolean
  /** The virtual time after which a failed retry is repeated once, so that the locks of the first attempt have expired. */
  readonly backoffMs: number
  /** The further virtual time after which a call that still fails gets a last retry. By default it gets none. */
  readonly lastRetryMs: number | undefined
  readonly isConflict: (result: unknown) => boolean
  /** Called if every retry has failed. */
  readonly onExhausted: () => void
  /** Cleans up after a crashed attempt, as the servers would when its process dies. */
  readonly endAttempt: (call: RunCall) => Promise<void>
  /** Starts the process again. */
  readonly restart: () => unknown
}

/** The size of the range of step IDs that each attempt gets, so that the IDs do not depend on how the attempts interleave. */
const stepsPerAttempt = 1_000_000
/**
 * The maximum number of times that an interval may fire before the last retry. Beyond it the clock leaps, so that the run keeps its
 * steps.
 */
const maxTicksBeforeLastRetry = 200

/** Resolves to the result of the last attempt. Call it in the context of a call, when that starts. */
export function runAttempts(plan: AttemptPlan): Promise<unknown> {
  const { body, retries, backoffMs, lastRetryMs, isConflict, endAttempt, restart } = plan
  const { call } = rawContext() as { readonly call: RunCall }
  const { run } = call
  let attempts = 0

  /** Runs `start` as a new attempt, in a step of its own. */
  const addAttempt = (title: string, start: () => unknown, spec: Partial<StepSpec> = {}): Promise<unknown> => {
    const attempt: RunCall = {
      run,
      name: `${call.name} (${title})`,
      index: call.index,
      stepCount: ++attempts * stepsPerAttempt,
      get outcome() {
        return call.outcome
      },
    }
    return scheduleStart(attempt, () => start(), spec)
  }
  const isRetryable = (result: unknown): boolean => isUnsuccessful(result) || isConflict(result)
  const retry = async (start: () => unknown, spec?: Partial<StepSpec>): Promise<unknown> => {
    let result = addAttempt('retry', start, spec)
    const needsRetry = async (): Promise<boolean> => retries && result.then(isRetryable, () => true)
    if (await needsRetry()) result = addAttempt('later retry', body, { kind: 'timer', dueMs: run.nowMs + backoffMs })
    if (lastRetryMs !== undefined && (await needsRetry())) {
      const dueMs = run.nowMs + lastRetryMs
      const nearMs = run.nowMs + lastRetryMs / maxTicksBeforeLastRetry
      if (run.hasPendingSteps((step) => (step.dueMs ?? dueMs) < nearMs)) run.suspendFor(Math.max(0, lastRetryMs - backoffMs))
      result = addAttempt(`retry after ${lastRetryMs / 60_000} min`, body, { kind: 'timer', dueMs })
    }
    if (await needsRetry()) plan.onExhausted()
    return result
  }

  if (run.injectFault(call, 'duplicate', call.name))
    return Promise.allSettled([(async () => body())(), addAttempt('duplicate', body)]).then(([first, second]) => {
      // The client sees one result, but must not miss a failure of either delivery. The call is a conflict only if both are.
      const served = [first, second].filter((one) => !isConflict(one.status === 'rejected' ? one.reason : one.value))
      const shown = served.find((one) => one.status === 'rejected' || hasStatus(one.value, 500)) ?? served.at(-1) ?? second
      return shown.status === 'rejected' ? Promise.reject(shown.reason) : shown.value
    })

  return new Promise((resolve, reject) => {
    const first = (async () => body())()
    let hasSettled = false
    const settle = (hasFailed: boolean): void => {
      hasSettled = true
      if (call.hasCrashed) return
      resolve(hasFailed && retries && run.fault?.kind === 'lostReply' && run.fault.call === call ? retry(body) : first)
    }
    first.then(
      (value) => settle(isRetryable(value)),
      () => settle(true),
    )
    // The crashed attempt runs on, without reaching a server, so that it returns its connections and mutexes. It may never settle.
    const hasUnwound = (): boolean =>
      !run.hasPendingSteps((step) => step.call === call && (step.kind !== 'timer' || !(hasSettled || step.isOptional?.()))) &&
      ![...run.io.inFlight].some((operation) => operation.call === call)
    const recoverFromCrash = async (isAnswered: boolean): Promise<unknown> => {
      await run.io.holdUntil(endAttempt(call), 'the cleanup after a crash')
      await restart()
      return retries && !isAnswered ? body() : undefined
    }
    run.on('fault', () => {
      if (!call.hasCrashed) return
      // A client that already has its answer does not notice the crash.
      const isAnswered = hasSettled
      retry(() => recoverFromCrash(isAnswered), { isReady: hasUnwound }).then(resolve, reject)
    })
  })
}

/** Whether a client would take a return value for a failure. */
export function isUnsuccessful(result: unknown): boolean {
  return hasStatus(result, 400) || isRejection(result as Json)
}

/** Keeps a fault from ending the test's process through a promise that the application never awaits. The outcome shows what was lost. */
export function ignoreRejectionsAfterFaults(patches: Patches): void {
  interceptUncaught(patches, (_, promise) => promise !== undefined && rawContext()?.call.run.fault !== undefined)
}
