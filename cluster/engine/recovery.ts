/**
 * Decides when a run ends. It waits until every fault is over, and then polls until the cluster has recovered or has had enough time.
 *
 * The nodes' timers show how much time is enough, unless there is a database: its leases are no timers, and each poll of a worker is a real
 * request. Such a cluster gets a number of events instead. If it has not recovered by then, all clocks *jump* ahead, which ends long leases.
 */
import { formatMs } from './log.ts'
import { type ClusterPlan, endOf } from './plan.ts'
import type { ClusterViolation } from './violation.ts'

/** The members of `ClusterSimulator` that the watch uses. */
interface WatchedRun {
  readonly plan: ClusterPlan
  readonly nowMs: number
  readonly timersMs: readonly number[]
  readonly eventCount: number
  readonly hasServers: boolean
  fail(violation: ClusterViolation): void
}

interface RecoveryHooks {
  /** Schedules an event that belongs to no node. */
  schedule(atMs: number, run: () => void): void
  /** Returns whether a program has been asked to stop, and has not yet exited. */
  isShuttingDown(): boolean
  /** See `ClusterWorkload.checkRecovery`. */
  checkRecovery(isLate: boolean): ClusterViolation | null
  /** Called when the quiet period ends. No further fault may begin. */
  onQuiet(): void
  /** Moves the time forward without running any event. */
  jump(ms: number): void
}

/** A timeout of Node or the kernel; see `Incarnation.startSystemTimer`. */
interface SystemTimer {
  readonly owner: { readonly isAlive: boolean }
  readonly startMs: number
  readonly dueMs: number
}

/** Recovery may take this long, and this many times the longest timer. Deadlines that are compared with a clock never appear as timers. */
const patience = { minMs: 60_000, timers: 40 } as const
/**
 * The stages in which a cluster with a database may recover, each after a jump. One lasts for `minMs` and `events`, but at most for `maxMs`.
 * The first outlasts the time in which a database notices a dead client.
 */
const stages = [
  { jumpMs: 0, minMs: 90_000, events: 4000, maxMs: 3_600_000 },
  { jumpMs: 1_200_000, minMs: 5000, events: 1500, maxMs: 600_000 },
  { jumpMs: 18_000_000, minMs: 5000, events: 1500, maxMs: 600_000 },
] as const
/** The share of the time for recovery after which a poll is one of the last three or four. */
const lateShare = 0.8
/** The least interval at which the simulator looks whether a program has finished shutting down. */
const shutdownPollMs = 100

export class RecoveryWatch {
  /** Whether the cluster has recovered, or its time for that is over. */
  isComplete = false
  /** The system timers that are pending or have fired. */
  readonly systemTimers: Set<SystemTimer> = new Set()
  /** Whether the first stage is half over. Until it ends, the simulator calls `noteActivity`. */
  isStalled = false
  /**
   * The property that has held only after a jump, although a database was active beforehand. The jump may then have ended a lease that a
   * hung worker would have renewed for ever.
   */
  doubtfulProperty: string | undefined
  #hasActivity = false
  /** The index of the current stage. */
  #stage = 0
  readonly #run: WatchedRun
  /** The time that the user allows for recovery. By default it follows the nodes' timers. */
  readonly #settleMs: number | undefined
  readonly #hooks: RecoveryHooks
  /** The time at which the last step ends and the last delayed message arrives, as far as it is known. */
  #healedMs: number
  /** The violation that the latest poll found, or `null` if it found none. */
  #unrecovered: ClusterViolation | null = null

  constructor(run: WatchedRun, settleMs: number | undefined, hooks: RecoveryHooks) {
    this.#run = run
    this.#settleMs = settleMs
    this.#hooks = hooks
    this.#healedMs = Math.max(0, ...run.plan.steps.map(endOf))
  }

  /** Treats the cluster as disturbed until `atMs`, as if a fault lasted until then. */
  postponeUntil(atMs: number): void {
    this.#healedMs = Math.max(this.#healedMs, atMs)
  }

  /** Records that a request has found or changed something. */
  noteActivity(): void {
    this.#hasActivity = true
  }

  /** Fails a run that is being cut short, if the cluster has already had a reasonable time to recover. */
  failIfOverdue(): void {
    const { nowMs, timersMs, hasServers } = this.#run
    if (hasServers && this.#settleMs === undefined) return
    const enoughMs = this.#settleMs ?? Math.min(patience.minMs, patience.timers * (timersMs.at(-1) ?? patience.minMs))
    if (this.#unrecovered !== null && nowMs - this.#healedMs >= enoughMs + this.#measureGrace()) this.#fail(this.#unrecovered)
  }

  /** Waits until no fault has been active for the plan's quiet period, so that a condition that holds only briefly is not accepted. */
  awaitQuiet(): void {
    const healedMs = this.#healedMs
    const settleMs = this.#settleMs
    // At least half of the time remains for polling, since an asynchronous condition never holds at the first poll.
    const quietMs = Math.min(this.#run.plan.quietMs, (settleMs ?? Number.POSITIVE_INFINITY) / 2)
    this.#hooks.schedule(Math.max(this.#run.nowMs, healedMs + quietMs), () => {
      this.#hooks.onQuiet()
      const limitMs = settleMs ?? Math.max(patience.minMs, patience.timers * (this.#run.timersMs.at(-1) ?? 0), 4 * healedMs, 2 * quietMs)
      if (this.#run.hasServers && settleMs === undefined) this.#pollInStages(healedMs, this.#run.nowMs, this.#run.eventCount)
      else this.#poll(healedMs, limitMs)
    })
  }

  /**
   * Polls the workload until it has recovered. If the cluster has been disturbed since `healedMs`, it waits for quiet again.
   * @param graceMs the time by which system timers extend the limit. It is fixed when the limit is reached, so that retries end.
   */
  #poll(healedMs: number, limitMs: number, graceMs?: number): void {
    if (this.#restartIfDisturbed(healedMs)) return
    this.#unrecovered = this.#hooks.checkRecovery(this.#run.nowMs - healedMs >= lateShare * limitMs)
    const waitedMs = this.#run.nowMs - this.#healedMs
    const extensionMs = graceMs ?? (waitedMs >= limitMs ? this.#measureGrace() : undefined)
    const leftMs = limitMs + (extensionMs ?? 0) - waitedMs
    if (this.#unrecovered === null) this.isComplete = true
    else if (leftMs <= 0) {
      this.#fail(this.#unrecovered)
      // A run that looks for another property would otherwise go on.
      this.isComplete = true
    }
    // The intervals grow slowly and share no period with the nodes, so a condition that holds only part of the time is seen.
    else
      this.#hooks.schedule(this.#run.nowMs + Math.min(Math.ceil(waitedMs / 16), leftMs), () => this.#poll(healedMs, limitMs, extensionMs))
  }

  /** Like `#poll`, for a cluster with a database. The other arguments are the time and the number of events at which the stage began. */
  #pollInStages(healedMs: number, startMs: number, startEvents: number): void {
    if (this.#restartIfDisturbed(healedMs)) return
    const { nowMs, eventCount } = this.#run
    const { minMs, events, maxMs } = stages[this.#stage] as (typeof stages)[number]
    const next = stages[this.#stage + 1]
    const waitedMs = nowMs - startMs
    const progress = Math.max(Math.min(waitedMs / minMs, (eventCount - startEvents) / events), waitedMs / maxMs)
    const violation = this.#hooks.checkRecovery(progress >= lateShare)
    this.isStalled = this.#stage === 0 && progress >= 0.5 && progress < 1
    if (violation === null) this.isComplete = true
    else if (progress < 1)
      this.#hooks.schedule(nowMs + 1 + Math.floor(waitedMs / 16), () => this.#pollInStages(healedMs, startMs, startEvents))
    else if (next === undefined) {
      this.#fail(violation)
      this.isComplete = true
    } else {
      if (this.#hasActivity) this.doubtfulProperty ??= violation.property
      this.#stage++
      this.#hooks.jump(next.jumpMs)
      this.#hooks.schedule(this.#run.nowMs, () => this.#pollInStages(healedMs, nowMs + next.jumpMs, eventCount))
    }
  }

  /** Waits for quiet again if the cluster has been disturbed since `healedMs`, and returns whether it has. */
  #restartIfDisturbed(healedMs: number): boolean {
    if (this.#hooks.isShuttingDown()) this.postponeUntil(this.#run.nowMs + shutdownPollMs)
    if (this.#healedMs <= healedMs) return false
    this.#unrecovered = null
    this.awaitQuiet()
    return true
  }

  /** Returns the time from the last call and fault to the last system timer, unless the user has limited the time for recovery. */
  #measureGrace(): number {
    if (this.#settleMs !== undefined) return 0
    let graceMs = 0
    for (const { owner, startMs, dueMs } of this.systemTimers) {
      // A recent timer belongs to a request that is merely in progress.
      const isStalled = dueMs <= this.#run.nowMs || startMs <= (this.#healedMs + this.#run.nowMs) / 2
      if (owner.isAlive && isStalled) graceMs = Math.max(graceMs, dueMs - this.#healedMs)
    }
    return graceMs
  }

  #fail(violation: ClusterViolation): void {
    const waited = `it does not hold ${formatMs(this.#run.nowMs - this.#healedMs)} after the last call and fault`
    this.#run.fail({ ...violation, message: violation.message === '' ? waited : `${violation.message}; ${waited}` })
  }
}
