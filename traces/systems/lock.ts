/** Runs schedules on a lock, and checks mutual exclusion and fencing. */
import type { Json } from '../../core/json.ts'
import { clip } from '../../core/text/text.ts'
import type { HistoryEvent, Value } from '../../properties/index.ts'
import { checkFencedLock, checkMutex } from '../replay/locks/check-lock.ts'
import type { LockSpec } from './contract.ts'
import { formatResult, RefusalError, requireAccepted, type SystemExecution } from './execution.ts'
import { listLockAnomalies, lockControls, planLockTrace } from './lock-schedules.ts'
import { createLockGenerator } from './random-schedules.ts'
import type { Observation, SystemSchedule, SystemStep } from './schedule.ts'
import type { SystemKind } from './system-kind.ts'

type UntypedSpec = LockSpec<unknown, unknown>

/** The behaviour of a lock, as observed in the control runs. */
interface LockProfile {
  /** By operation, its first result, which is a success. */
  readonly successes: Map<string, unknown>
  /** The time for which a lease can be trusted: half of what `expire` takes, if it sleeps. */
  safeLeaseMs: number
  /** A quarter of the measured lease, or 0 if it is unknown. */
  holdMs: number
}

/** A successful `acquire`. */
interface Grant {
  readonly token: unknown
  /** The 1-based position among all grants. Tokens themselves are never compared. */
  readonly generation: number
}

/** The shortest plausible lease. If `expire` returns sooner, it has ended the lease by other means than sleeping. */
const minLeaseMs = 20
const maxJitterMs = 500
/** The number of probes that measure a lease. They may all wait at once, and an `EventEmitter` warns above 10 listeners. */
const leaseProbes = 9
/** The time for which a lease of unknown length is trusted. */
const assumedLeaseMs = 1000
/** The duration of an `idle` step. It outlasts the usual TTLs, unless periodic timers use up its rounds first. */
const idleMs = 40 * 24 * 3_600_000
const idleRounds = 300

export function createLockKind(spec: UntypedSpec): SystemKind {
  const profile: LockProfile = { successes: new Map(), safeLeaseMs: Number.POSITIVE_INFINITY, holdMs: 0 }
  let latest: LockRun
  return {
    guarantees: ['mutual-exclusion', 'fencing'],
    hooks: ['use', 'renew', 'expire', 'expireWaiter', 'restart'],
    controls: lockControls,
    implies: (stronger, weaker) => stronger === weaker || stronger === 'fencing',
    listAnomalies: () => listLockAnomalies(spec.expire === null),
    createGenerator: createLockGenerator,
    planTrace: planLockTrace,
    run: (schedule, execution) => {
      latest = new LockRun(spec, profile, execution)
      return latest.run(schedule)
    },
    observe: () => latest,
  }
}

/** Runs one schedule on a user's lock, and tracks who holds it. */
class LockRun implements Observation {
  /**
   * The history of the run. A client holds the lock from the return of `acquire` until it calls `release` or its lease starts to expire.
   */
  readonly history: HistoryEvent<Value>[] = []
  readonly #spec: UntypedSpec
  readonly #profile: LockProfile
  readonly #execution: SystemExecution
  /** The grants that clients have not released, including expired ones. */
  readonly #grants = new Map<string, Grant>()
  /** The clients that may rely on the lock, each with the time of its grant. */
  readonly #holders = new Map<string, number>()
  #lock: unknown
  #generations = 0
  #firstGrantMs: number | undefined
  /** While `expire` runs: the clients whose leases are yet to be ended. */
  #expiring: string[] | null = null
  #hasLapsed = false
  #isOver = false

  constructor(spec: UntypedSpec, profile: LockProfile, execution: SystemExecution) {
    this.#spec = spec
    this.#profile = profile
    this.#execution = execution
  }

  async run({ steps, stagger = 0, isRandom }: SystemSchedule): Promise<void> {
    try {
      this.#lock = await this.#execution.start(() => this.#spec.start())
      for (const [i, step] of steps.entries()) {
        if (isRandom && this.#isLeaseAtRisk()) break
        // A hook cannot stop the calls in progress, as a real crash would.
        if (step.operation === 'restart' && !this.#execution.isIdle()) continue
        if (step.overlapsNext) {
          this.#submit(step)
          if (stagger > 0) await this.#execution.giveHeadStart(step, stagger)
          continue
        }
        const beganMs = this.#execution.nowMs
        await this.#takeStep(step)
        if (this.#execution.isControl && step.operation === 'acquire')
          this.#requirePromptGrant(this.#execution.nowMs - beganMs, steps[i - 1])
      }
    } finally {
      this.#isOver = true
    }
    if (this.#hasLapsed && !this.#execution.isControl)
      throw new Error('a lease may have run out before "expire" was called; use a longer lease')
  }

  findViolation(guarantee: string): string | null {
    const findings = [
      ...(this.#generations > 0 ? [checkMutex(this.history.filter(({ f }) => f !== 'use'))] : []),
      ...(guarantee === 'fencing' && this.history.some(({ f }) => f === 'use') ? [checkFencedLock(this.history)] : []),
    ]
    return findings.find(({ violated }) => violated)?.text.replace(/^\S+/, guarantee) ?? null
  }

  /** Tests whether a lease might run out by itself during another step. */
  #isLeaseAtRisk(): boolean {
    const { holdMs, safeLeaseMs } = this.#profile
    const limitMs = 1.5 * holdMs || Math.min(safeLeaseMs / 2, assumedLeaseMs)
    return [...this.#holders.values()].some((sinceMs) => this.#execution.nowMs - sinceMs > limitMs)
  }

  async #takeStep(step: SystemStep): Promise<void> {
    const execution = this.#execution
    if (step.operation === 'expire') await this.#expire(step)
    else if (step.operation === 'expireWaiter') await this.#expireWaiter(step)
    else if (step.operation === 'idle') await this.#idle(step)
    else if (step.operation === 'restart') await this.#restart(step)
    else if (step.operation === 'wait') await execution.waitForBackground(() => execution.isIdle())
    else if (step.operation === 'hold') await this.#hold(step)
    else if (step.operation === 'measure') await this.#measureLease()
    else this.#submit(step)
    await execution.waitBriefly(() => execution.pendingCalls.length === 0)
    // Only an `acquire` has a reason to wait, and only while the lock is held. More time would let the holder's lease run out.
    const isSettled = (): boolean => execution.pendingCalls.every((call) => call.step.operation === 'acquire' && this.#holders.size > 0)
    if (!isSettled()) await execution.waitForTimeouts(isSettled)
    if (!isSettled()) execution.requireIdle()
  }

  /**
   * Throws if a grant after a release took much longer than the first grant. If `release` does nothing, an `acquire` that waits still
   * succeeds, once the lease has run out.
   */
  #requirePromptGrant(tookMs: number, previous: SystemStep | undefined): void {
    this.#firstGrantMs ??= tookMs
    if (previous?.operation === 'release' && !this.#execution.isRealTime && tookMs > 4 * this.#firstGrantMs + maxJitterMs)
      throw new Error(`"release" did not free the lock: the next client waited for ${Math.round(tookMs)} ms`)
  }

  /**
   * Queues a client's step. Skips the steps that a correct client would not take: any while it waits, and all but `acquire` without a
   * grant.
   */
  #submit(step: SystemStep): void {
    const { client = '', operation } = step
    const isPossible = operation === 'acquire' ? !this.#grants.has(client) : this.#grants.has(client)
    if (!isPossible || !this.#execution.isIdle(client)) return
    this.#execution.enqueue(client, () => this.#execution.call(step, `${client}: ${operation}`, () => this.#perform(client, operation)))
  }

  async #perform(client: string, operation: string): Promise<Json> {
    if (operation === 'acquire') {
      const token = await this.#spec.acquire(this.#lock, client)
      if (token === null) throw new RefusalError('returned null')
      this.#requireSuccess(operation, token)
      this.#grants.set(client, { token, generation: ++this.#generations })
      this.#beginHolding(client)
      return token === undefined ? 'granted' : `granted: ${clip(formatResult(token), 40)}`
    }
    const { token, generation } = this.#grants.get(client) as Grant
    if (operation === 'release') {
      this.#grants.delete(client)
      this.#endHolding(client)
      await this.#spec.release(this.#lock, client, token)
      return null
    }
    const result = await this.#spec[operation as 'use' | 'renew']?.(this.#lock, client, token)
    this.#requireSuccess(operation, result)
    if (operation === 'use') this.#record(client, 'use', generation)
    // A renewal that returns nothing, whether or not it works, promises nothing.
    else if (result !== undefined) this.#beginHolding(client)
    return null
  }

  /**
   * Throws a `RefusalError` if a result is a refusal. Null, undefined and 0 are refusals, unless the operation also returns them on
   * success.
   */
  #requireSuccess(operation: string, result: unknown): void {
    requireAccepted(result)
    const { successes } = this.#profile
    if (!successes.has(operation)) successes.set(operation, result)
    if (!result && result !== successes.get(operation)) throw new RefusalError(`returned ${result}`)
  }

  async #expire(step: SystemStep): Promise<void> {
    const execution = this.#execution
    const latest = [...this.#holders.keys()].at(-1) ?? [...this.#grants.keys()].at(-1)
    if (latest === undefined) return
    for (const holder of this.#holders.keys()) this.#endHolding(holder)
    const beganMs = execution.nowMs
    this.#expiring = [latest]
    for (const client of this.#expiring) {
      await execution.injectFault(step, `the lease of ${client} expires`, () =>
        this.#spec.expire?.(this.#lock, client, this.#grants.get(client)?.token),
      )
    }
    this.#expiring = null
    const tookMs = execution.nowMs - beganMs
    if (execution.isControl && tookMs >= minLeaseMs) this.#profile.safeLeaseMs = tookMs / 2
  }

  async #expireWaiter(step: SystemStep): Promise<void> {
    const client = this.#execution.pendingCalls[0]?.step.client
    if (client === undefined) return
    await this.#execution.injectFault(step, `the lease of ${client} expires while it waits`, () =>
      this.#spec.expireWaiter?.(this.#lock, client),
    )
  }

  async #idle(step: SystemStep): Promise<void> {
    if (this.#holders.size > 0 || this.#execution.isRealTime) return
    await this.#execution.call(step, 'a long time passes', async () => null)
    await this.#execution.sleep(idleMs, idleRounds)
  }

  /**
   * Restarts the service, and ends the leases that ran out meanwhile. A service that forgets its grants is safe if it stays down until
   * they have expired.
   */
  async #restart(step: SystemStep): Promise<void> {
    const beganMs = this.#execution.nowMs
    await this.#execution.injectFault(step, 'the service restarts', () => this.#spec.restart?.(this.#lock))
    const { safeLeaseMs, holdMs } = this.#profile
    const leaseMs = 4 * holdMs || Math.min(safeLeaseMs, maxJitterMs)
    if (this.#execution.nowMs - beganMs >= leaseMs) for (const holder of this.#holders.keys()) this.#endHolding(holder)
  }

  /** Finds out how long the current lease lasts at least, since `expire` may sleep for much longer. */
  async #measureLease(): Promise<void> {
    const execution = this.#execution
    const { safeLeaseMs } = this.#profile
    if (execution.isRealTime || !Number.isFinite(safeLeaseMs)) return
    const beganMs = execution.nowMs
    const generations = this.#generations
    for (let probe = 0; probe < leaseProbes; probe++) {
      await execution.sleep((2 * safeLeaseMs) / leaseProbes)
      const ageMs = execution.nowMs - beganMs
      const client = `probe ${probe}`
      // Refusals are expected here, so the call is not part of the control.
      execution.enqueue(client, () => this.#perform(client, 'acquire').catch(() => {}))
      await execution.sleep(4 * (this.#firstGrantMs ?? 0))
      if (this.#generations > generations) break
      this.#profile.holdMs = Math.floor(Math.min(ageMs, 2 * safeLeaseMs) / 4)
    }
  }

  async #hold(step: SystemStep): Promise<void> {
    const { holdMs } = this.#profile
    if (holdMs === 0) return
    await this.#execution.call(step, `${holdMs} ms pass`, async () => null)
    await this.#execution.sleep(holdMs)
  }

  #beginHolding(client: string): void {
    // A lease that is granted while `expire` lets time pass may or may not be over, so it is ended as well.
    this.#expiring?.push(client)
    if (this.#expiring !== null || this.#holders.has(client)) return
    const { nowMs } = this.#execution
    for (const [holder, sinceMs] of this.#holders) {
      if (nowMs - sinceMs < this.#profile.safeLeaseMs) continue
      this.#hasLapsed = true
      this.#endHolding(holder)
    }
    this.#holders.set(client, nowMs)
    this.#record(client, 'acquire', null)
  }

  #endHolding(client: string): void {
    if (this.#holders.delete(client)) this.#record(client, 'release', null)
  }

  #record(process: string, f: string, value: Value): void {
    if (this.#isOver) return
    for (const type of ['invoke', 'ok'] as const) this.history.push({ index: this.history.length, process, type, f, value })
  }
}
