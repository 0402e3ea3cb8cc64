/** Records which calls of a run take and release locks that expire. */
import { getOrMake } from '../../core/get-or-make.ts'
import type { Run, RunCall } from './run.ts'

/** A call has deleted a lock after it had expired and passed to another call. */
export interface LateUnlock {
  /** The lock as reports name it, such as `key lock:1`. */
  readonly lock: string
  readonly ttlMs: number
  readonly holder: RunCall
  readonly successor: RunCall
}

export class RunLeases {
  /** The first late unlock of the run. */
  lateUnlock: LateUnlock | undefined
  /** By lock, the calls that have taken it and not released it, in order. It has expired for all but the last. */
  readonly #holders: Map<string, RunCall[]> = new Map()
  /** The locks that have expired since they were last taken. */
  readonly #expired: Set<string> = new Set()

  expire(lock: string): void {
    this.#expired.add(lock)
  }

  acquire(lock: string, call: RunCall): void {
    if (!this.#expired.delete(lock)) this.#holders.delete(lock)
    getOrMake(this.#holders, lock, () => []).push(call)
  }

  /** Records that a call has deleted a lock. */
  release(lock: string, call: RunCall, ttlMs: number): void {
    const holders = this.#holders.get(lock) ?? []
    const successor = holders.at(-1) ?? call
    if (successor !== call && holders.includes(call)) this.lateUnlock ??= { lock, ttlMs, holder: call, successor }
    this.#holders.delete(lock)
  }

  /** Returns whether the call with this index has taken a lock that nobody has deleted since. The lock may have expired. */
  hasAcquired(lock: string, index: number): boolean {
    return this.#holders.get(lock)?.some((call) => call.index === index) === true
  }
}

const leases = new WeakMap<Run, RunLeases>()

export function leasesOf(run: Run): RunLeases {
  return getOrMake(leases, run, () => new RunLeases())
}
