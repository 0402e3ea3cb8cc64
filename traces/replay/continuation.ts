/** Schedules for the rest of a replay, after the real system has first differed from the model. */
import type { OperationResult } from '../../servers/operation-result.ts'
import { isAllowedCompletion, type ReplayContinuation, type ReplayedStep } from './scenario.ts'

/** Attempts every step. Suitable if a step that cannot be taken fails at once and has no effect. */
export const attemptEveryStep: ReplayContinuation['next'] = (remaining) => remaining[0]

/**
 * Takes the steps in order until the system rejects or blocks one against the model's prediction. The steps that follow would act on, or
 * wait for, something that did not happen.
 */
export const stopAtRefusal: ReplayContinuation['next'] = (remaining, taken) => (taken.some(isRefused) ? undefined : remaining[0])

/** Like `stopAtRefusal`, for systems that also refuse by returning null, such as a lock that is held or a queue that is empty. */
export const stopAtRefusalOrNull: ReplayContinuation['next'] = (remaining, taken) =>
  taken.some(({ outcome, isAllowed }) => !isAllowed && outcome.kind === 'ok' && outcome.value === null)
    ? undefined
    : stopAtRefusal(remaining, taken)

/**
 * Picks the next step of a scenario that consists of the operations of independent clients. The operations of a blocked client are
 * postponed until it resumes, and a client stops at its first error.
 */
export const runReadyClients: ReplayContinuation['next'] = (remaining, taken) => {
  const latest = latestOutcomes(taken)
  return remaining.find(({ step }) => step.kind === 'operation' && (latest.get(step.actor)?.kind ?? 'ok') === 'ok')
}

/** Returns the current outcome of each client's latest operation. */
export function latestOutcomes(taken: readonly ReplayedStep[]): ReadonlyMap<string, OperationResult> {
  const latest = new Map<string, OperationResult>()
  for (const { planned, outcome, completed } of taken) {
    if (planned.step.kind === 'operation') latest.set(planned.step.actor, outcome)
    for (const one of completed) latest.set(one.actor, one.outcome)
  }
  return latest
}

function isRefused(step: ReplayedStep, index: number, taken: readonly ReplayedStep[]): boolean {
  if (!step.isAllowed && step.outcome.kind !== 'ok') return true
  return step.completed.some((one) => one.outcome.kind !== 'ok' && !isAllowedCompletion(one, taken.slice(0, index + 1)))
}
