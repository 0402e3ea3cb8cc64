/**
 * Runs a check in a process of its own.
 *
 * The memory limit is compared with the resident size of the process, which includes every thread and whatever earlier checks left behind.
 * A check that reaches the limit in a shared process is therefore run again here, and only this second result counts.
 */
import { memoryUsage } from 'node:process'
import { memoryLimit } from '../../checker/internal.ts'
import type { CheckRequest } from '../output/reproduce.ts'
import type { CheckOutcome } from './outcome.ts'
import { type FileSnapshot, hasChanged } from './snapshot.ts'
import { type CheckTask, noResult, TaskThread } from './task-thread.ts'

/** Whether a check stopped at the memory limit without a counterexample. */
export function needsIsolation(outcome: CheckOutcome): boolean {
  return 'result' in outcome && outcome.result.limit === 'memory' && outcome.result.verdict !== 'violated'
}

/** How many isolated checks can all reach their memory limit without exhausting the machine. At least 1. */
export function isolatedCapacity(request: CheckRequest): number {
  return Math.max(1, Math.floor(remainingMemory() / memoryLimit(request)))
}

/** Bytes that other processes may use beside this one. */
function remainingMemory(): number {
  return Math.max(1, memoryLimit({}) - memoryUsage.rss())
}

/** @returns `null` if the signal aborted the check or its process died */
export async function runIsolated({ request, ...task }: CheckTask, signal: AbortSignal): Promise<CheckOutcome | null> {
  const memoryBytes = Math.min(memoryLimit(request), remainingMemory())
  // The first run has already printed the model's output.
  const child = new TaskThread({ processOutput: 'ignore' })
  const outcome = await child.run<CheckOutcome>({ ...task, request: { ...request, memoryBytes } }, signal).finally(() => child.end())
  return outcome !== null && 'failed' in outcome && outcome.failed.startsWith(noResult) ? null : outcome
}

/**
 * Repeats a local check that reached the memory limit. Keeps the first outcome if the repetition does not finish, or if the model's files
 * are no longer those of `snapshot`.
 */
export async function repeatIsolated(
  request: CheckRequest,
  first: CheckOutcome,
  snapshot: FileSnapshot,
  signal: AbortSignal,
): Promise<CheckOutcome> {
  const second = await runIsolated({ request }, signal)
  return second === null || hasChanged(snapshot) ? first : second
}
