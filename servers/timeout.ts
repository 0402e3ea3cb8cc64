/** Bounds on how long a server may take to respond. A suspended server, or a full connection pool, accepts connections but never answers. */
import { settlesWithin } from '../core/timers.ts'

/** The response timeout for a server given with --target. */
export const targetTimeoutMs = 15_000

/** The response timeout for a private server, which competes with this process for the processor. */
export const privateTimeoutMs = 120_000

export class ResponseTimeoutError extends Error {
  override readonly name = 'ResponseTimeoutError'

  constructor(timeoutMs: number, hint = '') {
    super(`the server did not respond within ${timeoutMs / 1000} s${hint === '' ? '' : `; ${hint}`}`)
  }
}

/**
 * Waits for a request for at most `timeoutMs`. The request is not cancelled on a timeout; the caller must close the connection.
 * @throws ResponseTimeoutError
 */
export async function awaitResponse<T>(request: Promise<T>, timeoutMs: number, hint?: string): Promise<T> {
  if (await settlesWithin(request, timeoutMs)) return request
  throw new ResponseTimeoutError(timeoutMs, hint)
}
