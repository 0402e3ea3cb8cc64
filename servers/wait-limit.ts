/** A scoped limit on how long an adapter polls a private server. */
import { AsyncLocalStorage } from 'node:async_hooks'
import { privateTimeoutMs } from './timeout.ts'

const limits = new AsyncLocalStorage<number>()

/** Runs `action` with a shorter limit. Unlike a timeout around the action, this leaves nothing running when the limit is reached. */
export function withWaitLimit<T>(limitMs: number, action: () => Promise<T>): Promise<T> {
  return limits.run(limitMs, action)
}

export function waitLimitMs(): number {
  return limits.getStore() ?? privateTimeoutMs
}
