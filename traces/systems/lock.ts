/** Runs schedules on a lock, and checks mutual exclusion and fencing. */
import { createGap } from '../../core/gaps.ts'
import type { Json } from '../../core/json.ts'
import { clip } from '../../core/text/text.ts'
import type { HistoryEvent, Value } from '../../properties/index.ts'
import { checkFencedLock, checkMutex } from '../replay/locks/check-lock.ts'
import type { LockSpec } from './contract.ts'
import type { SystemExecution } from './execution.ts'
import { listLockAnomalies, lockControls, planLockTrace } from './lock-schedules.ts'
import { createLockGenerator } from './random-schedules.ts'
import { formatResult, RefusalError, requireAccepted } from './results.ts'
import type { Observation, SystemSchedule, SystemStep } from './schedule.ts'
import type { SystemKind } from './system-kind.ts'

type UntypedSpec = LockSpec<unknown, unknown>

/** The behaviour of a lock, as observed in the control runs. */
interface LockProfile {
  /** The first result of each operation, which is a success. It is kept as text if it is falsy, and as `true` otherwise. */
  readonly successes: Record<string, string>
  /** Whether the lock of a holder that has crashed becomes free as virtual time passes. */
  outlastsCrash: boolean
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
const unknownLeaseMs = Number.MAX_SAFE_INTEGER
/** The number of probes that measure a lease. They may all wait at once, and an `EventEmitter` warns above 10 listeners. */
const leaseProbes = 9
/** The time for which a lease of unknown length is trusted. */
const assumedLeaseMs = 1000
/** The duration of an `idle` step. It outlasts the usual TTLs, unless periodic timers use up its rounds first. */
const idleMs = 40 * 24 * 3_600_000
const idleRounds = 300
const clients = ['A', 'B', 'C', 'D']
/** The rounds of timers that a client gets to take a lock that has long been free. */
const successorRounds = 20

export function createLockKind(spec: UntypedSpec): SystemKind {
  const profile: LockProfile = { successes: {}, outlastsCrash: false, safeLeaseMs: unknownLeaseMs, holdMs: 0 }
  let latest: LockRun
  return {
    guarantees: ['mutual-exclusion', 'fencing'],
    hooks: ['use', 'renew', 'expire', 'expireWaiter', 'restart'],
    controls: lockControls,
    profile,
    listGaps: () =>
      profile.successes['renew'] === 'undefined'
        ? [createGap('unchecked-renewal', { cause: '"renew" returns nothing, so a renewal that wrongly succeeds goes unnoticed.' })]
        : [],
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
  skipReason: string | undefined
  readonly #spec: UntypedSpec
  readonly #profile: LockProfile
  readonly #execution: SystemExecution
  /** The grants that clients have not released, including expired ones. */
  readonly #grants = new Map<string, Grant>()
  /** The clients that may rely on the lock, each with the time of its grant. */
  readonly #holders = new Map<string, number>()
  /** The clients that may still occupy the lock although they cannot rely on it, as after a renewal that an expiry has overlapped. */
  readonly #doubtful = new Set<string>()
  /** The clients whose lease has expired during their current call. Its result may be from before or after that. */
  readonly #interrupted = new Set<string>()
  /** The client that held the lock when it began a release that has not returned, with its grant. */
  #releasing: { readonly client: string; readonly grant: Grant } | undefined
  /** A description of the first renewal that succeeded although the lock had passed to another client. */
  #staleRenewal: string | undefined
  /** Whether a waiter may be stuck for a reason other than the lock: its own lease has ended, or the holder's release has failed. */
  #mayStrandWaiters = false
  #lock: unknown
  #generations = 0
  #firstGrantMs: number | undefined
  /** The clients whose leases `expire` has yet to end, or null if `expire` is not running. */
  #expiring: string[] | null = null
  #hasLapsed = false
  #isOver = false

  constructor(spec: UntypedSpec, profile: LockProfile, execution: SystemExecution) {
    this.#spec = spec
    this.#profile = profile
    this.#execution = execution
  }

  async run({ steps, isRandom }: SystemSchedule): Promise<void> {
    try {
      this.#lock = await this.#execution.start(() => this.#spec.start())
      this.#execution.cleanUp = () => this.#releaseAll()
      for (const [i, step] of steps.entries()) {
        if (isRandom && this.#isLeaseAtRisk()) break
        // A hook cannot stop the calls in progress, as a real crash would.
        if (step.operation === 'restart' && !this.#execution.isIdle()) continue
        if (step.overlapsNext) {
          this.#submit(step)
          continue
        }
        const beganMs = this.#execution.nowMs
        await this.#takeStep(step)
        if (this.#execution.isControl && step.operation === 'acquire')
          this.#requirePromptGrant(this.#execution.nowMs - beganMs, steps[i - 1])
      }
      if (await this.#execution.resume()) await this.#settle()
      await this.#detectLeak()
    } finally {
      this.#isOver = true
    }
    if (this.#hasLapsed && !this.#execution.isControl)
      throw new Error('a lease may have run out before "expire" was called; use a longer lease')
  }

  findViolation(guarantee: string): string | null {
    const holding = this.history.filter(({ f }) => f !== 'use')
    const findings = [
      ...(this.#generations > 0 ? [checkMutex(holding, guarantee)] : []),
      ...(guarantee === 'fencing' && this.history.some(({ f }) => f === 'use') ? [checkFencedLock(this.history, guarantee)] : []),
    ]
    const renewal = this.#staleRenewal === undefined ? null : `${guarantee} violated: ${this.#staleRenewal}`
    return findings.find(({ violated }) => violated)?.text ?? renewal
  }

  /** Tests whether a lease might run out by itself during another step. */
  #isLeaseAtRisk(): boolean {
    const { holdMs, safeLeaseMs } = this.#profile
    const limitMs = 1.5 * holdMs || Math.min(safeLeaseMs / 2, assumedLeaseMs)
    return [...this.#holders.values()].some((sinceMs) => this.#execution.nowMs - sinceMs > limitMs)
  }

  async #takeStep(step: SystemStep): Promise<void> {
    const execution = this.#execution
    if (step.operation === 'crash') return this.#crash(step)
    // A paused call may get a lease that nobody knows of yet, which neither a fault nor time must end unnoticed.
    const mayStayPaused = step.client !== undefined || (step.operation === 'expire' && execution.pausedCall?.step.operation !== 'acquire')
    if (!mayStayPaused && (await execution.resume())) await this.#settle()
    if (step.operation === 'expire') await this.#expire(step)
    else if (step.operation === 'expireWaiter') await this.#expireWaiter(step)
    else if (step.operation === 'idle') await this.#idle(step)
    else if (step.operation === 'restart') await this.#restart(step)
    else if (step.operation === 'wait') await execution.waitForBackground(() => execution.isIdle())
    else if (step.operation === 'hold') await this.#hold(step)
    else if (step.operation === 'measure') await this.#measureLease()
    else this.#submit(step)
    await this.#settle()
    if (await execution.endStep()) await this.#settle()
  }

  /** Waits until the pending calls have returned or have a reason to wait. */
  async #settle(): Promise<void> {
    const execution = this.#execution
    await execution.waitBriefly(() => execution.pendingCalls.every((call) => call === execution.pausedCall))
    // Only an `acquire` has a reason to wait, and only while the lock is held. More time would let the holder's lease run out.
    const mayBeHeld = (): boolean => this.#holders.size + this.#doubtful.size > 0 || execution.pausedCall !== undefined
    const isSettled = (): boolean =>
      execution.pendingCalls.every((call) => call === execution.pausedCall || (call.step.operation === 'acquire' && mayBeHeld()))
    if (!isSettled()) await execution.resume()
    if (!isSettled()) await execution.requireProgress(isSettled, mayBeHeld() || this.#mayStrandWaiters ? undefined : 'nobody held the lock')
  }

  /** Releases every grant, until no waiter is left. Holders and waiters may occupy connections, for which `stop` would wait. */
  async #releaseAll(): Promise<void> {
    const execution = this.#execution
    if (this.#spec.stop === undefined && !execution.hasOperations) return
    // A call that was paused finishes first.
    await execution.waitForBackground(() => true)
    for (const [client, { token }] of this.#grants) {
      this.#grants.delete(client)
      await execution.runUnrecorded('release', () => this.#spec.release(this.#lock, client, token))
      await execution.waitForTimeouts(() => this.#grants.size > 0 || execution.isIdle())
    }
  }

  /**
   * Crashes the client that is acquiring the lock, or else its holder, and lets other clients try much later. The crash of a holder shows
   * whether time frees the lock at all. `expire` is not called, because it may delete a lock that would never have expired.
   */
  async #crash(step: SystemStep): Promise<void> {
    const execution = this.#execution
    const [holder] = this.#holders.keys()
    const client = holder ?? execution.pausedCall?.step.client
    if (!execution.hasOperations) this.skipReason = 'the scheduler controls no commands between which a client could crash'
    if (client === undefined || this.skipReason !== undefined) return
    await execution.crash(step, client)
    this.#endHolding(client)
    const isFreed = await this.#tryMuchLater(clients.filter((other) => other !== client))
    if (holder !== undefined) this.#profile.outlastsCrash = isFreed
    if (!this.#profile.outlastsCrash) this.skipReason = 'virtual time does not end the lease of a crashed client'
    else if (!isFreed) execution.deadlock = `the lock stays taken forever after ${client} crashed within "acquire"`
  }

  /** Reports a lock that stays taken although every grant has been released, as after a leaked permit. */
  async #detectLeak(): Promise<void> {
    const execution = this.#execution
    // A lock that has never been granted is for the controls to judge.
    if (this.#generations === 0) return
    const last = execution.calls.findLast(({ step }) => step.operation === 'acquire')
    const isRefusedWhileFree =
      last?.outcome.kind === 'error' && execution.calls.every((call) => call.step.operation !== 'release' || call.ended < last.ended)
    const hasFault = execution.calls.some(({ step }) => ['expire', 'restart', 'crash'].includes(step.operation))
    if (!isRefusedWhileFree || hasFault || this.#grants.size > 0 || this.#mayStrandWaiters || execution.isControl || execution.isRealTime)
      return
    if (!(await this.#tryMuchLater(clients))) execution.deadlock = 'no client could acquire the lock any more, although nobody held it'
  }

  /**
   * Lets clients try to take the lock, each after a long time, and returns whether one succeeds. The first may only repair the lock, for
   * example by adding an expiry.
   */
  async #tryMuchLater(successors: readonly string[]): Promise<boolean> {
    const execution = this.#execution
    for (const successor of successors) {
      if (this.#holders.size > 0) break
      await execution.call({ operation: 'idle' }, 'a long time passes', async () => null)
      execution.leap(idleMs)
      await execution.waitForBackground(() => true)
      if (this.#holders.size === 0) this.#submit({ operation: 'acquire', client: successor })
      await execution.waitForBackground(() => this.#holders.size > 0 || execution.isIdle(), successorRounds)
    }
    return this.#holders.size > 0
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
      this.#releasing = undefined
      this.#beginHolding(client)
      return token === undefined ? 'granted' : `granted: ${clip(formatResult(token), 40)}`
    }
    const grant = this.#grants.get(client) as Grant
    if (operation === 'release') return this.#release(client, grant)
    const isSuperseded = this.#generations > grant.generation
    this.#interrupted.delete(client)
    const result = await this.#spec[operation as 'use' | 'renew']?.(this.#lock, client, grant.token)
    this.#requireSuccess(operation, result)
    const isInterrupted = this.#interrupted.has(client)
    if (operation === 'use') {
      if (!isInterrupted) this.#record(client, 'use', grant.generation)
    } else if (result === undefined || isInterrupted) {
      // A renewal that returns nothing, whether or not it works, promises nothing.
      if (!this.#holders.has(client)) this.#doubtful.add(client)
    } else {
      if (isSuperseded && !this.#isOver) this.#staleRenewal ??= `${client} renewed its lease after another client had held the lock`
      this.#beginHolding(client)
    }
    return null
  }

  async #release(client: string, grant: Grant): Promise<null> {
    const wasHolder = this.#holders.has(client)
    if (wasHolder) this.#releasing = { client, grant }
    this.#grants.delete(client)
    this.#doubtful.delete(client)
    this.#endHolding(client)
    try {
      await this.#spec.release(this.#lock, client, grant.token)
      return null
    } catch (error) {
      this.#mayStrandWaiters ||= wasHolder
      throw error
    } finally {
      if (this.#releasing?.client === client) this.#releasing = undefined
    }
  }

  /**
   * Throws a `RefusalError` if a result is a refusal. Null, undefined and 0 are refusals, unless the operation also returns them on
   * success.
   */
  #requireSuccess(operation: string, result: unknown): void {
    requireAccepted(result)
    const { successes } = this.#profile
    successes[operation] ??= String(result ? true : result)
    if (!result && String(result) !== successes[operation]) throw new RefusalError(`returned ${result}`)
  }

  async #expire(step: SystemStep): Promise<void> {
    const execution = this.#execution
    const latest = [...this.#holders.keys()].at(-1) ?? this.#releasing?.client
    if (latest === undefined) return
    const releasing = this.#releasing
    this.#releasing = undefined
    for (const holder of this.#holders.keys()) this.#endHolding(holder)
    const beganMs = execution.nowMs
    this.#expiring = [latest]
    for (const client of this.#expiring) {
      const grant = this.#grants.get(client)
      const expire = async (): Promise<unknown> => this.#spec.expire?.(this.#lock, client, (grant ?? releasing?.grant)?.token)
      const paused = execution.pausedCall?.step.client
      if (paused !== undefined) this.#interrupted.add(paused)
      // A paused release may have ended the lease already, which the hook may report as an error.
      await execution.injectFault(step, `the lease of ${client} expires`, grant === undefined ? () => expire().catch(() => {}) : expire)
    }
    this.#expiring = null
    const tookMs = execution.nowMs - beganMs
    if (execution.isControl && tookMs >= minLeaseMs) this.#profile.safeLeaseMs = tookMs / 2
  }

  async #expireWaiter(step: SystemStep): Promise<void> {
    const client = this.#execution.pendingCalls.find((call) => call.step.operation === 'acquire')?.step.client
    if (client === undefined) return
    this.#mayStrandWaiters = true
    await this.#execution.injectFault(step, `the lease of ${client} expires while it waits`, () =>
      this.#spec.expireWaiter?.(this.#lock, client),
    )
  }

  async #idle(step: SystemStep): Promise<void> {
    if (this.#holders.size > 0 || this.#execution.isRealTime || !this.#execution.isIdle()) return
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
    if (execution.isRealTime || execution.hasOperations || safeLeaseMs === unknownLeaseMs) return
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
