/** Timeouts and timestamps of the recorders. Both keep working under fake timers. */
import { clock } from '../../core/clock.ts'
import { HistoryError } from '../../core/history-error.ts'
import { requireLimit } from '../../core/options.ts'
import { startRealTimer } from '../../core/timers.ts'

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
  requireLimit('timeMs', timeMs, { name: 'timeoutMs', value: timeoutMs }, (problem) => new HistoryError('option', `${context}: ${problem}`))
  return timeMs ?? timeoutMs
}

/**
 * Calls `run` with an optional timeout.
 * @throws TimeoutError after `timeoutMs` of real time, or of fake time if a test advances that first
 */
export async function withTimeout<T>(run: () => T | PromiseLike<T>, timeoutMs: number | undefined, what: string): Promise<T> {
  if (timeoutMs === undefined) return run()
  let expire = (): void => {}
  const timeout = new Promise<never>((_, reject) => {
    expire = () => reject(new TimeoutError(`${what} timed out after ${timeoutMs} ms; its result is unknown`))
  })
  const timer = setTimeout(expire, timeoutMs)
  const cancelRealTimer = startRealTimer(timeoutMs, expire)
  try {
    return await Promise.race([run(), timeout])
  } finally {
    clearTimeout(timer)
    cancelRealTimer()
  }
}

/**
 * Returns a clock that counts nanoseconds from now. It follows fake time if a test advances it, for example to expire a lease, and real
 * time otherwise.
 */
export function startClock(): () => number {
  let [lastTest, lastReal] = [process.hrtime.bigint(), clock.wall()]
  let elapsed = 0
  return () => {
    const [test, real] = [process.hrtime.bigint(), clock.wall()]
    elapsed += test > lastTest ? Number(test - lastTest) : Math.round(1e6 * (real - lastReal))
    ;[lastTest, lastReal] = [test, real]
    return elapsed
  }
}
