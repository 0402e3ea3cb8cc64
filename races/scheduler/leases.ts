/** Records which calls of a run take and release locks that expire. */
import { getOrMake } from '../../core/get-or-make.ts'
import type { Run, RunCall } from './run.ts'

/** The deletion of a lock by a call after the lock had expired and passed to another call. */
export interface LateUnlock {
  /** The lock as reports name it, such as `key lock:1`. */
  readonly lock: string
  /** The name of the lock in the requests of the log. */
  readonly key: string
  readonly ttlMs: number
  readonly holder: RunCall
  readonly successor: RunCall
}

/** Tracks the holders of expiring locks during one run, to detect a late unlock. */
export class RunLeases {
  /** The first late unlock of the run. */
  lateUnlock: LateUnlock | undefined
  /**
   * Maps each lock to the calls that have taken it and not released it. The inner map gives the call, if any, that took the lock over from
   * that holder after it had expired.
   */
  readonly #holders: Map<string, Map<RunCall, RunCall | undefined>> = new Map()
  /** The locks that have expired since they were last taken. */
  readonly #expired: Set<string> = new Set()

  expire(lock: string): void {
    this.#expired.add(lock)
  }

  acquire(lock: string, call: RunCall): void {
    const holders = getOrMake(this.#holders, lock, () => new Map<RunCall, RunCall | undefined>())
    if (this.#expired.delete(lock)) for (const [holder, successor] of holders) holders.set(holder, successor ?? call)
    holders.set(call, undefined)
  }

  /** Records that a call has deleted a lock, or would have if the lock still existed. */
  release(lock: string, call: RunCall, ttlMs: number, key: string = lock): void {
    const successor = this.#holders.get(lock)?.get(call)
    if (successor !== undefined) this.lateUnlock ??= { lock, key, ttlMs, holder: call, successor }
    this.#holders.get(lock)?.delete(call)
  }

  /** Returns whether the call with this index has taken a lock and not released it. The lock may have expired. */
  hasAcquired(lock: string, index: number): boolean {
    return [...(this.#holders.get(lock)?.keys() ?? [])].some((call) => call.index === index)
  }
}

const leases = new WeakMap<Run, RunLeases>()

export function leasesOf(run: Run): RunLeases {
  return getOrMake(leases, run, () => new RunLeases())
}
