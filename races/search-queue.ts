/**
 * Runs searches one at a time, since they patch the same clients. While code of an aborted search is still running, the clients also stay
 * patched between searches, so that its requests are refused.
 */

import { realTimers } from '../core/timers.ts'
import type { RequestGuard } from './adapters/http/request-guard.ts'
import { createGapError } from './coverage.ts'
import { RaceExecutor } from './executor.ts'
import type { AnyRaceOptions } from './options.ts'
import { runOutside } from './scheduler/context.ts'
import { withSchedulerRuntime } from './scheduler/runtime.ts'

/** The time after an abort at which user code that has not ended is assumed to wait forever. */
const fenceTimeoutMs = 60_000

/** A promise that settles when the latest queued task has ended. */
let queue: Promise<unknown> = Promise.resolve()
/** The aborted searches whose code is still running. It maps the promise of each to the files from which its packages are resolved. */
const stragglers = new Map<Promise<unknown>, readonly string[]>()
/** Keeps the adapters installed between searches. */
let idleExecutor: RaceExecutor | undefined

/** Calls `search` with an open executor, after all earlier searches have ended. */
export function withExecutor<T>(
  options: AnyRaceOptions,
  origins: readonly string[],
  guard: RequestGuard,
  search: (executor: RaceExecutor) => Promise<T>,
): Promise<T> {
  return runExclusively(async () => {
    options.signal?.throwIfAborted()
    const executor = new RaceExecutor(options, origins)
    try {
      executor.open(guard)
      const found = await executor.testTransaction.annotate(search(executor), options.signal)
      const { gap } = executor.testTransaction
      const { message } = Object(found) as { readonly message?: string }
      if (gap === undefined || message === undefined || options.accept?.includes(gap.name)) return found
      throw createGapError("a schedule fails, but that may be due to the test's transaction", { gaps: [gap] })
    } finally {
      await executor.close().finally(() => executor.straggler && addStraggler(executor.straggler, origins))
      guard.throwIfRefused()
    }
  })
}

function addStraggler(straggler: Promise<unknown>, origins: readonly string[]): void {
  const remove = (): unknown => stragglers.delete(straggler) && runExclusively(async () => {})
  stragglers.set(straggler, origins)
  realTimers.setTimeout(remove, fenceTimeoutMs).unref()
  void straggler.then(remove)
}

/**
 * Calls `task` with the scheduler's runtime, when no other task is running and no adapter is installed.
 * @param keepsFakeTimers see `withSchedulerRuntime`
 */
export function runExclusively<T>(task: () => Promise<T>, keepsFakeTimers = false): Promise<T> {
  const result = queue.then(async () => {
    await idleExecutor?.close()
    try {
      return await withSchedulerRuntime(task, keepsFakeTimers)
    } finally {
      idleExecutor = stragglers.size === 0 ? undefined : new RaceExecutor({ setup: () => {}, calls: {} }, [...stragglers.values()].flat())
      // Entering a context also resumes the tracking of contexts, which the runtime has stopped.
      if (idleExecutor !== undefined) runOutside(() => idleExecutor?.open())
    }
  })
  queue = result.catch(() => {})
  return result
}
