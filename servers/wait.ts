/** Polling with a timeout, for waiting until a private server reaches a state. */
import { setTimeout as sleep } from 'node:timers/promises'
import { clock } from '../core/clock.ts'
import { ServerError } from './server-sandbox.ts'
import { waitLimitMs } from './wait-limit.ts'

/** Polls until `isTrue` returns true. Returns false after `waitLimitMs()`. */
export async function pollUntil(isTrue: () => boolean | Promise<boolean>): Promise<boolean> {
  const end = clock.wall() + waitLimitMs()
  while (!(await isTrue())) {
    if (clock.wall() > end) return false
    await sleep(2)
  }
  return true
}

/**
 * Like `pollUntil`, but throws on timeout.
 *
 * @param what The awaited condition, phrased to follow "waiting for" in the error message.
 * @throws ServerError on timeout
 */
export async function waitOrThrow(what: string, isTrue: () => Promise<boolean>): Promise<void> {
  if (!(await pollUntil(isTrue))) throw new ServerError(`timed out after ${waitLimitMs() / 1000} s waiting for ${what}`)
}

/** Like `waitOrThrow`, but treats errors as false, because some cluster members may not be responding yet. */
export function waitForCluster(what: string, isTrue: () => Promise<boolean>): Promise<void> {
  return waitOrThrow(what, () => isTrue().catch(() => false))
}
