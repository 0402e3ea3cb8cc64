/**
 * Skips the idle time of a cluster with a database, in which each poll costs a real request. Leases and due dates are data there, not
 * timers, so the only way to reach them is to let hours or days pass.
 *
 * The clock never jumps. A *stretch* is a time without a call, a fault or a new kind of reply. Once it has lasted for a while, the periodic
 * timers that start in it get *slack*: they fire late, by the time since the slack began. All timers get the same slack, so a
 * timeout still follows the request that it guards. Every other event is on time, and the slack shrinks to nothing before it.
 *
 * A late poll only notices a deadline late, but a late heartbeat can lose its lease, and no request shows which of the two it is. So an
 * experiment decides. If anything happens after slack, the run is repeated with a much lower limit on the slack of that stretch. A deadline
 * comes again in the repetition, whereas a lease that is renewed in time never ends.
 */
import { getOrMake } from '../../core/get-or-make.ts'
import type { ClusterPlan } from './plan.ts'
import { findShape } from './shape.ts'

/** The members of `ClusterSimulator` that are used here. */
interface SkippedRun {
  readonly plan: ClusterPlan
  readonly nowMs: number
  readonly eventCount: number
}

interface IdleHooks {
  /** Returns the next time at which a fault ends or a property is due, or infinity. */
  findDeadline(): number
  onSkip(): void
  /** Called when a stretch with slack ends. */
  onWake(): void
}

/** A timer of a node. */
export interface SkippableTimer {
  readonly owner: { readonly id: number; readonly isAlive: boolean }
  readonly isOfServer: boolean
  readonly delayMs: number
  readonly hasRef?: (() => boolean) | undefined
  /** Schedules the timer's event, which must call `onFire` first. Returns a function that cancels it. */
  schedule(delayMs: number, onFire: () => void): () => void
}

interface RunningTimer {
  readonly timer: SkippableTimer
  /** Whether it has started before the replies of its stretch were watched, as the timer of a long job does. */
  readonly isEarly: boolean
  readonly isPeriodic: boolean
  dueMs: number
  cancel: () => void
}

interface Stretch {
  readonly startMs: number
  readonly startEvents: number
  readonly thresholds: (typeof thresholds)[keyof typeof thresholds]
  /** Whether a request has found or changed something while the stretch was watched, and has not done so in an earlier one. */
  isBusy: boolean
  /** Present once timers get slack. `index` counts the run's stretches with slack, and `eventsPerMs` is the rate without slack. */
  skipping?: { readonly index: number; readonly startMs: number; readonly eventsPerMs: number; maxSlackMs: number }
}

/**
 * The events of a stretch after which its replies are watched, and the events and time after which timers get slack. The first stretch after
 * a call or fault outlasts the time in which a database notices a dead client.
 */
const thresholds = { first: { watched: 250, events: 500, ms: 90_000 }, later: { watched: 50, events: 150, ms: 30_000 } } as const
/** The events for which a busy stretch stays on time, since it probably has heartbeats. A repetition can afford as many again. */
const busyEvents = 1500
/** The limit on the slack in a repetition, as a share of the greatest slack before. A lease is noticed to end within a few doublings. */
const limitShare = 1 / 16
/** The number of timers of about the same delay after which a node's further ones count as periodic. */
const periodicStarts = 2
/** Shorter timers are part of a request: the commit of a database, and a node's wait for the next turn of its event loop. */
const minPeriodMs = { server: 100, node: 2 } as const

export class IdleTime {
  /** If present, the run's outcome is in doubt, and it must be repeated with these `ClusterPlan.slackLimitsMs`. */
  nextLimitsMs: ClusterPlan['slackLimitsMs']
  /** The times at which the stretches with slack began to give it. */
  readonly skipsMs: number[] = []
  readonly #run: SkippedRun
  readonly #canRepeat: boolean
  readonly #hooks: IdleHooks
  readonly #timers: Set<RunningTimer> = new Set()
  /** The number of timers that have started since the last call or fault, by their node and order of magnitude. */
  readonly #starts: Map<string, number> = new Map()
  /** The kinds of reply that have been seen since then, each with the stretch in which it was first. */
  readonly #replies: Map<string, Stretch> = new Map()
  readonly #shapes: Map<string, string> = new Map()
  #stretch: Stretch = { startMs: 0, startEvents: 0, thresholds: thresholds.first, isBusy: false }
  #isStopped = false

  /** @param canRepeat whether the run can be repeated. If not, a busy stretch gets no slack. */
  constructor(run: SkippedRun, canRepeat: boolean, hooks: IdleHooks) {
    this.#run = run
    this.#canRepeat = canRepeat
    this.#hooks = hooks
  }

  /** Whether the databases must report their replies. */
  get isWatching(): boolean {
    return this.#run.eventCount - this.#stretch.startEvents >= this.#stretch.thresholds.watched
  }

  get stretchStartMs(): number {
    return this.#stretch.startMs
  }

  /** Whether the plan limits the slack of the current stretch. */
  get isLimited(): boolean {
    return this.#findLimit() !== undefined
  }

  /** Whether a program still waits for a timer that has started with the last call, fault or new kind of reply. */
  get hasPendingWork(): boolean {
    return [...this.#timers].some(({ timer, isEarly }) => isEarly && timer.owner.isAlive && !timer.isOfServer && timer.hasRef?.() !== false)
  }

  /** Returns a function that cancels the timer. */
  startTimer(timer: SkippableTimer): () => void {
    const isEarly = !this.isWatching
    const isPeriodic = !isEarly && this.#countStart(timer) > periodicStarts
    const running: RunningTimer = { timer, isEarly, isPeriodic, dueMs: 0, cancel: () => {} }
    this.#schedule(running, timer.delayMs + (isPeriodic ? this.#grantSlack(timer) : 0))
    this.#timers.add(running)
    return () => {
      this.#timers.delete(running)
      running.cancel()
    }
  }

  /** Records the reply to a program's request. A new request that finds nothing changes nothing, and so does not end the stretch. */
  noteReply(program: string, code: string, isEmpty: boolean): void {
    const request = `${program} ${getOrMake(this.#shapes, code, () => findShape(code))}`
    const isNew = !this.#replies.has(`${isEmpty} ${request}`) && (!isEmpty || this.#replies.has(`false ${request}`))
    const first = getOrMake(this.#replies, `${isEmpty} ${request}`, () => this.#stretch)
    if (this.#stretch.skipping === undefined) this.#stretch.isBusy ||= !isEmpty && first === this.#stretch
    else if (isNew) this.noteChange()
  }

  /** Records a change that slack may have caused, such as a violation or a recovery. */
  noteChange(): void {
    const { skipping } = this.#stretch
    if (skipping === undefined) return
    if (skipping.maxSlackMs > 0 && !this.isLimited) {
      const isCheap = (this.#run.nowMs - skipping.startMs) * skipping.eventsPerMs <= busyEvents
      const limits = this.nextLimitsMs ?? this.#run.plan.slackLimitsMs ?? []
      const padded = Array.from({ length: Math.max(limits.length, skipping.index + 1) }, (_, index) => limits[index] ?? null)
      this.nextLimitsMs = padded.with(skipping.index, isCheap ? 0 : Math.floor(limitShare * skipping.maxSlackMs))
    }
    this.#endStretch(thresholds.later)
  }

  /** Records a call, or the beginning or end of a fault. */
  noteDisturbance(): void {
    this.#isStopped = false
    this.#starts.clear()
    this.#replies.clear()
    this.#endStretch(thresholds.first)
  }

  /** Puts all timers back on time until the next call or fault. */
  stop(): void {
    this.#isStopped = true
    this.#removeSlack()
  }

  #endStretch(next: Stretch['thresholds']): void {
    const { skipping } = this.#stretch
    this.#stretch = { startMs: this.#run.nowMs, startEvents: this.#run.eventCount, thresholds: next, isBusy: false }
    if (skipping === undefined) return
    this.#removeSlack()
    this.#hooks.onWake()
  }

  /** Restarts the timers that have slack. Firing them at once would let a timeout overtake its request. */
  #removeSlack(): void {
    for (const running of this.#timers) {
      if (!running.timer.owner.isAlive || running.dueMs <= this.#run.nowMs + running.timer.delayMs) continue
      running.cancel()
      this.#schedule(running, running.timer.delayMs)
    }
  }

  #schedule(running: RunningTimer, delayMs: number): void {
    running.dueMs = this.#run.nowMs + delayMs
    running.cancel = running.timer.schedule(delayMs, () => this.#timers.delete(running))
  }

  #countStart({ owner, delayMs }: SkippableTimer): number {
    const key = `${owner.id} ${Math.clz32(delayMs)}`
    const count = (this.#starts.get(key) ?? 0) + 1
    this.#starts.set(key, count)
    return count
  }

  #findLimit(): number | undefined {
    return this.#run.plan.slackLimitsMs?.[this.#stretch.skipping?.index ?? -1] ?? undefined
  }

  #grantSlack({ delayMs, isOfServer }: SkippableTimer): number {
    if (this.#isStopped || delayMs < minPeriodMs[isOfServer ? 'server' : 'node']) return 0
    const skipping = this.#stretch.skipping ?? this.#beginSkipping()
    if (skipping === undefined) return 0
    const { nowMs } = this.#run
    let deadlineMs = this.#hooks.findDeadline()
    for (const { timer, isPeriodic, dueMs } of this.#timers)
      if (!isPeriodic && timer.owner.isAlive && dueMs > nowMs) deadlineMs = Math.min(deadlineMs, dueMs)
    const limits = [nowMs - skipping.startMs, (deadlineMs - nowMs - delayMs) / 2, this.#findLimit() ?? deadlineMs]
    const slackMs = Math.max(0, Math.floor(Math.min(...limits)))
    if (slackMs > 0 && skipping.maxSlackMs === 0) this.#hooks.onSkip()
    skipping.maxSlackMs = Math.max(skipping.maxSlackMs, slackMs)
    return slackMs
  }

  #beginSkipping(): Stretch['skipping'] {
    const stretch = this.#stretch
    const { nowMs, eventCount } = this.#run
    const [elapsedMs, events] = [nowMs - stretch.startMs, eventCount - stretch.startEvents]
    if (elapsedMs < stretch.thresholds.ms || events < (stretch.isBusy ? busyEvents : stretch.thresholds.events)) return undefined
    if (stretch.isBusy && !this.#canRepeat) return undefined
    stretch.skipping = { index: this.skipsMs.push(nowMs) - 1, startMs: nowMs, eventsPerMs: events / elapsedMs, maxSlackMs: 0 }
    return stretch.skipping
  }
}
