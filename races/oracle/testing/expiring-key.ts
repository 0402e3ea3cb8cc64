/** A key with a time to live in memory, which tells a run about expiries and locks as the adapter for Redis does. */
import { controlled } from '../../adapters/controlled.ts'
import { currentCall } from '../../scheduler/context.ts'
import { leasesOf } from '../../scheduler/leases.ts'
import type { RunCall } from '../../scheduler/run.ts'

export class ExpiringKey<T> {
  /** It is `undefined` while the key does not exist. */
  value: T | undefined
  readonly #name: string
  readonly #ttlMs: number
  readonly #users: Set<RunCall> = new Set()
  #deadlineMs = 0

  constructor(name: string, ttlMs: number) {
    this.#name = `key ${name}`
    this.#ttlMs = ttlMs
  }

  get(): Promise<T | undefined> {
    return this.#perform('get', () => this.value)
  }

  /** Changes the value atomically, and renews the time to live. */
  update(change: (value: T | undefined) => T): Promise<T> {
    return this.#perform('update', (call) => this.#write(call, change(this.value)))
  }

  /** Creates the key unless it exists, and returns whether it did. */
  lock(token: T): Promise<boolean> {
    return this.#perform('lock', (call) => {
      if (this.value !== undefined) return false
      this.#write(call, token)
      leasesOf(call.run).acquire(this.#name, call)
      return true
    })
  }

  /** Deletes the key if it has this token, or in any case if none is given. */
  unlock(token?: T): Promise<void> {
    return this.#perform('unlock', (call) => {
      if (token !== undefined && token !== this.value) return
      this.value = undefined
      leasesOf(call.run).release(this.#name, call, this.#ttlMs)
    })
  }

  #write({ run }: RunCall, value: T): T {
    this.value = value
    this.#deadlineMs = run.nowMs + this.#ttlMs
    return value
  }

  /** Runs an operation as a step, before which the key may expire. */
  #perform<Result>(name: string, operation: (call: RunCall) => Result): Promise<Awaited<Result>> {
    return controlled(() => {
      const call = currentCall() as RunCall
      const { run } = call
      const question = { ttlMs: this.#ttlMs, isWithinCall: this.#users.has(call) }
      this.#users.add(call)
      if (this.value !== undefined && (run.nowMs > this.#deadlineMs || run.decide(question))) {
        this.value = undefined
        leasesOf(run).expire(this.#name)
        run.markExpiredKey()
      }
      return operation(call)
    }, name)()
  }
}
