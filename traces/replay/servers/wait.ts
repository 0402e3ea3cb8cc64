/** Waiting for what a server says of itself: that it has come so far. */
import { setTimeout as sleep } from 'node:timers/promises'
import { clock } from '../../../core/clock.ts'
import { ServerError } from './server-sandbox.ts'
import { privateTimeoutMs } from './timeout.ts'

/** Asks again and again; false where it has not become true within the bound. */
export async function until(isTrue: () => boolean | Promise<boolean>): Promise<boolean> {
  const end = clock.wall() + privateTimeoutMs
  while (!(await isTrue())) {
    if (clock.wall() > end) return false
    await sleep(2)
  }
  return true
}

/** The same, of what a system needs in order to begin or to go on. @throws ServerError where that is too slow */
export async function become(what: string, isTrue: () => Promise<boolean>): Promise<void> {
  if (!(await until(isTrue))) throw new ServerError(`timeout: after ${privateTimeoutMs / 1000} s it is still false that ${what}`)
}

/** Of a cluster, some of whose servers may not answer yet. @throws ServerError where that is too slow */
export function clusterBecomes(what: string, isTrue: () => Promise<boolean>): Promise<void> {
  return become(what, () => isTrue().catch(() => false))
}
