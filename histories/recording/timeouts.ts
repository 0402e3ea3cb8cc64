/** The timeouts of the recorders, which keep working under fake timers. */
import { badHistoryOption } from '../../core/history-options.ts'
import { limitRule, validateOptions } from '../../core/options.ts'
import { settlesWithin, startRealTimer } from '../../core/timers.ts'

/** The error for a recorded operation that took too long, and whose outcome is therefore unknown. */
export class TimeoutError extends Error {
  override readonly name = 'TimeoutError'
}

/**
 * Returns the timeout that the options set under either of its names.
 * @throws HistoryError `option` if `timeMs` is invalid or the two disagree
 */
export function resolveTimeout(context: string, options: { readonly timeMs?: number; readonly timeoutMs?: number }): number | undefined {
  const { timeMs, timeoutMs } = options
  validateOptions(context, { timeMs }, { timeMs: limitRule }, badHistoryOption)
  if (timeMs !== undefined && timeoutMs !== undefined && timeMs !== timeoutMs)
    throw badHistoryOption(
      `${context}: timeMs (${timeMs}) and timeoutMs (${timeoutMs}) set the same limit to different values; remove timeoutMs`,
    )
  return timeMs ?? timeoutMs
}

/**
 * Calls `run` with an optional timeout.
 * @throws TimeoutError after `timeoutMs` of real time, or of fake time if a test advances that first
 */
export async function runOperation<T>(run: () => T | PromiseLike<T>, timeoutMs: number | undefined, what: string): Promise<T> {
  if (timeoutMs === undefined) return run()
  const result = Promise.resolve(run())
  if (await settlesWithin(result, timeoutMs, startRealAndFakeTimer)) return result
  throw new TimeoutError(`${what} timed out after ${timeoutMs} ms; its result is unknown`)
}

function startRealAndFakeTimer(delayMs: number, callback: () => void): () => void {
  const timer = setTimeout(callback, delayMs)
  const cancelRealTimer = startRealTimer(delayMs, callback)
  return () => {
    clearTimeout(timer)
    cancelRealTimer()
  }
}
