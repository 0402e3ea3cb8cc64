/**
 * Lets a trace choose the events of a simulated run, with these operations: deliver or drop a message, advance a node until it sends, make
 * a call, crash or restart a node, fail over to a replica, and let time pass.
 *
 * Messages stay in flight until a step delivers them, and a node's timers wait until a step advances that node. All nodes share the
 * simulator's clock, so a timer can be late, as in a paused process, but is never early. Whatever needs no decision happens within the
 * step that causes it: I/O, TCP handshakes, and timers of up to the plan's `latencyMs` in total.
 */
import { sortBy } from '../../core/collections.ts'
import { getOrMake } from '../../core/get-or-make.ts'
import type { Json } from '../../core/json.ts'
import type { RunLog } from './log.ts'
import { formatMs, type LoggedSegment } from './log.ts'
import type { OrderedChannel } from './network.ts'
import { type MessageStep, type PlannedFault, plainFault, type SteeredStep, selectLink } from './plan.ts'
import type { ClusterSimulator, ClusterWorkload, EventHolder, Incarnation, PendingTimer, Transmission } from './simulator.ts'

/** A message in flight. Over TCP, it is everything that one event has written to a connection, or one request to a database. */
export interface HeldMessage extends Pick<MessageStep, 'from' | 'to' | 'sentIn' | 'index'> {
  /** The value or datagram that was sent, or `null` over TCP. */
  readonly content: unknown
  /** The TCP segments. They list their messages only if the run keeps a log. */
  readonly segments: readonly LoggedSegment[]
  /** The channel on which the message cannot overtake others or be duplicated, if there is one. */
  readonly channel: OrderedChannel | undefined
}

/** Returns whether a message carries a commit of a database to its replica. */
export function isCommit({ channel }: HeldMessage): boolean {
  return channel?.isReplication === true
}

interface MessageInFlight extends HeldMessage {
  readonly segments: LoggedSegment[]
  /** The number of the simulator's event that sent the message. */
  readonly event: number
  readonly sentMs: number
  /** For each segment, and for any end of the connection that follows, the function that schedules its arrival. */
  readonly arrivals: ((outcome: MessageStep['kind']) => void)[]
}

export interface HeldTimer extends PendingTimer {
  /** The earliest time at which the timer may fire, by the simulator's clock. A run in which this is changed has no replay string. */
  dueMs: number
  /** Whether `advance` passes over the timer. A run in which this is set has no replay string either. */
  isWithheld?: boolean
  /** The log's `stepCount` when the timer was started. */
  readonly stepCount: number
  /** The time at which it is due by its node's `elapsedMs`, which orders the node's timers. */
  readonly rankMs: number
  /** Cancels the timer's event, once it has been scheduled. */
  cancel?: () => void
}

interface TimerQueue {
  readonly timers: Set<HeldTimer>
  /** The time for which the node has been advanced. */
  elapsedMs: number
}

/** The number of timers after which `advance` gives up on a node that only ticks. */
export const defaultMaxTimers = 1000
/** The longest time for the I/O of one step. It ends a step in which a node polls with `setImmediate`. */
const maxStepMs = 250

/** Every operation resolves with the messages that it has caused, and does nothing once the run is over. */
export class Steering implements EventHolder {
  readonly simulator: ClusterSimulator
  /** The steps so far. */
  readonly steps: SteeredStep[] = []
  readonly #workload: ClusterWorkload
  #messages: MessageInFlight[] = []
  readonly #queues: Map<Incarnation, TimerQueue> = new Map()
  /** The crashes that last until a step restarts their node. */
  readonly #crashes: Map<number, PlannedFault> = new Map()
  /** The number of transmissions so far, including those of TCP that carry no data. */
  #sendCount = 0
  #callCount = 0
  /** The longest chain of short timers that has fired in the current step. */
  #waitedMs = 0
  /** The delay of the timer that `advance` has fired last. Another timer of that length is a periodic one, and so is never short. */
  #periodMs = 0

  constructor(simulator: ClusterSimulator, workload: ClusterWorkload) {
    this.simulator = simulator
    this.#workload = workload
    simulator.holder = this
    simulator.schedule = this.steps
  }

  /** The messages in flight, oldest first. */
  get pending(): readonly HeldMessage[] {
    return this.#messages
  }

  /** Returns the timer that `advance` would fire first. */
  peekTimer(node: number): HeldTimer | undefined {
    // This must create no queue. Their order breaks the ties between timers in `release`, and `follow` does not repeat a peek.
    const timers = [...(this.#queues.get(this.simulator.incarnationOf(node))?.timers ?? [])].filter(({ isWithheld }) => !isWithheld)
    return sortBy(timers, ({ rankMs }) => rankMs)[0]
  }

  /** Starts the nodes. It must be the first operation. */
  start(): Promise<HeldMessage[]> {
    return this.#takeStep(null, () => this.simulator.begin(this.#workload))
  }

  /**
   * Delivers a message of `pending`, after any that precede it on its channel.
   * @param options `keeps` leaves a copy in flight, unless the message has a channel
   */
  deliver(message: HeldMessage, { keeps = false, overlaps = false }: { keeps?: boolean; overlaps?: boolean } = {}): Promise<HeldMessage[]> {
    return this.#transfer(keeps && message.channel === undefined ? 'duplicate' : 'deliver', message, overlaps)
  }

  /** Loses a message of `pending`. That resets a TCP connection. */
  drop(message: HeldMessage): Promise<HeldMessage[]> {
    return this.#transfer('drop', message, false)
  }

  /** Fires a node's timers in order until it sends something or tries to connect. */
  advance(node: number, maxTimers?: number): Promise<HeldMessage[]> {
    return this.#takeStep({ kind: 'advance', node, maxTimers }, async () => {
      const { simulator } = this
      const sendCount = this.#sendCount
      // The work that an overlapping step has left comes first, since the clock is about to pass it.
      await this.#settle()
      for (let left = maxTimers ?? defaultMaxTimers; left > 0 && this.#sendCount === sendCount && !simulator.isOver; left--) {
        const incarnation = simulator.incarnationOf(node)
        const queue = this.#queueOf(incarnation)
        const timer = this.peekTimer(node)
        if (timer === undefined) return
        queue.elapsedMs = Math.max(queue.elapsedMs, timer.rankMs)
        ;[this.#waitedMs, this.#periodMs] = [0, timer.delayMs]
        this.#scheduleTimer(incarnation, timer)
        await this.#settle(timer.dueMs)
      }
    })
  }

  /** Begins a call. It ends whenever later steps allow it to. */
  call(node: number, name: string, argument?: Json): Promise<HeldMessage[]> {
    const step = { kind: 'call', name, node, value: ++this.#callCount, argument } as const
    return this.#takeStep(step, () => this.simulator.scheduleStep({ ...step, atMs: this.simulator.nowMs }))
  }

  /** Crashes a node, which stays down until `restart` or `release`. Until then, it takes no calls, and loses the messages that it gets. */
  crash(node: number): Promise<HeldMessage[]> {
    return this.#takeStep({ kind: 'crash', node }, () => {
      if (!this.#crashes.has(node)) this.#crashes.set(node, this.#scheduleCrash(node, Number.POSITIVE_INFINITY))
    })
  }

  /** Starts a node again. Unless `crash` has taken it down, it crashes first. */
  restart(node: number): Promise<HeldMessage[]> {
    return this.#takeStep({ kind: 'restart', node }, () => {
      if (!this.#endCrash(node)) this.#scheduleCrash(node, 1)
    })
  }

  /** Gives a primary the data of this replica. The primary's connections are reset, and it is back within the step. */
  failOver(replica: number): Promise<HeldMessage[]> {
    return this.#takeStep({ kind: 'failover', node: replica }, () => {
      const { roles, plan, nowMs } = this.simulator
      const link = selectLink(roles?.[replica]?.primary ?? replica, replica, plan.nodes)
      this.simulator.scheduleStep({ kind: 'failover', atMs: nowMs, durationMs: 1, ...plainFault, ...link })
    })
  }

  /** Moves the clock of all nodes forward. The timers that become due are late, and still wait for `advance`. */
  wait(ms: number): Promise<HeldMessage[]> {
    return this.#takeStep({ kind: 'wait', ms }, async () => {
      const { simulator } = this
      for (const queue of this.#queues.values()) queue.elapsedMs += ms
      simulator.observer.schedule(ms, `${formatMs(ms)} have passed`, () => {})
      await simulator.runEvents(simulator.nowMs + ms)
    })
  }

  /**
   * Ends the steering. Crashed nodes restart, all messages arrive, and the nodes run freely until they have recovered. It must be the last
   * operation.
   */
  async release(): Promise<void> {
    const { simulator } = this
    if (simulator.isOver) return
    this.steps.push({ kind: 'release' })
    simulator.holder = undefined
    for (const node of this.#crashes.keys()) this.#endCrash(node)
    for (const { arrivals } of this.#messages.splice(0)) for (const arrive of arrivals) arrive('deliver')
    for (const [node, { timers }] of this.#queues) for (const timer of timers) this.#scheduleTimer(node, timer)
    simulator.recovery.postponeUntil(simulator.nowMs)
    simulator.recovery.awaitQuiet()
    await simulator.runEvents()
  }

  /**
   * Starts the nodes and repeats the steps of an earlier run. If a step's message has not been sent, as after shrinking or a change to the
   * code, the latest message on the same link takes its place.
   */
  async follow(schedule: readonly SteeredStep[]): Promise<void> {
    await this.start()
    /** The number in this run of each step of the schedule. They differ once a step has been skipped. */
    const numbers = [0]
    for (const step of schedule) {
      const next = this.steps.length + 1
      if (step.kind === 'call') await this.call(step.node, step.name, step.argument)
      else if (step.kind === 'advance') await this.advance(step.node, step.maxTimers)
      else if (step.kind === 'wait') await this.wait(step.ms)
      else if (step.kind === 'release') await this.release()
      else if (step.kind === 'failover') await this.failOver(step.node)
      else if ('node' in step) await this[step.kind](step.node)
      else {
        const onLink = this.#messages.filter(({ from, to }) => from === step.from && to === step.to)
        const message = onLink.find(({ sentIn, index }) => sentIn === numbers[step.sentIn] && index === step.index) ?? onLink.at(-1)
        if (message !== undefined) await this.#transfer(step.kind, message, step.overlaps === true)
      }
      numbers.push(this.steps.length === next ? next : -1)
    }
  }

  holdMessage({ from, to, content, segment, channel }: Transmission, arrive: MessageInFlight['arrivals'][number]): void {
    this.#sendCount++
    const event = this.simulator.eventCount
    const previous = segment && this.#messages.findLast((message) => message.channel === channel)
    if (segment?.control !== undefined) {
      if (previous === undefined) arrive('deliver')
      else previous.arrivals.push(arrive)
    } else if (segment !== undefined && !segment.isWhole && previous?.event === event) {
      previous.segments.push(segment)
      previous.arrivals.push(arrive)
    } else {
      const sentIn = this.steps.length
      const index = this.#messages.filter((other) => other.sentIn === sentIn && other.from === from && other.to === to).length
      const segments = segment ? [segment] : []
      this.#messages.push({ from, to, sentIn, index, content, segments, channel, event, sentMs: this.simulator.nowMs, arrivals: [arrive] })
    }
  }

  holdTimer(node: Incarnation, timer: PendingTimer): () => void {
    const { delayMs, text, hasRef } = timer
    const waitedMs = this.#waitedMs + delayMs
    if (waitedMs <= this.simulator.plan.latencyMs && delayMs !== this.#periodMs) {
      const fire = (): void => {
        this.#waitedMs = Math.max(this.#waitedMs, waitedMs)
        timer.fire()
      }
      return node.schedule(delayMs, text, fire, hasRef)
    }
    const { timers, elapsedMs } = this.#queueOf(node)
    const { nowMs, log } = this.simulator
    // A database is never paused, so its time is the simulator's.
    const rankMs = (this.simulator.roles?.[node.id]?.isServer ? nowMs : elapsedMs) + delayMs
    const held: HeldTimer = { ...timer, stepCount: log?.stepCount ?? 0, dueMs: nowMs + delayMs, rankMs }
    timers.add(held)
    return () => {
      timers.delete(held)
      held.cancel?.()
    }
  }

  #queueOf(node: Incarnation): TimerQueue {
    return getOrMake(this.#queues, node, () => {
      const timers = new Set<HeldTimer>()
      node.handles.push(() => [...timers].some(({ hasRef }) => hasRef?.() !== false))
      return { timers, elapsedMs: 0 }
    })
  }

  #scheduleTimer(node: Incarnation, timer: HeldTimer): void {
    this.#queueOf(node).timers.delete(timer)
    timer.cancel = node.schedule(Math.max(0, timer.dueMs - this.simulator.nowMs), timer.text, timer.fire, timer.hasRef)
  }

  #scheduleCrash(node: number, durationMs: number): PlannedFault {
    const fault = { kind: 'crash', node, atMs: this.simulator.nowMs, durationMs, ...plainFault } as const
    this.simulator.scheduleStep(fault)
    return fault
  }

  /** Restarts a node if `crash` has taken it down, and returns whether it has. A crash has no effect on a node that is spared or has exited. */
  #endCrash(node: number): boolean {
    const { simulator } = this
    const fault = this.#crashes.get(node)
    this.#crashes.delete(node)
    if (fault === undefined || !simulator.effectiveSteps.has(fault)) return false
    Object.assign(fault, { durationMs: simulator.nowMs - fault.atMs })
    simulator.restart(node)
    return true
  }

  #transfer(kind: MessageStep['kind'], message: HeldMessage, overlaps: boolean): Promise<HeldMessage[]> {
    const { from, to, sentIn, index, channel } = message
    const position = this.#messages.indexOf(message as MessageInFlight)
    const precedes = (other: HeldMessage, at: number): boolean =>
      kind !== 'drop' && at < position && channel !== undefined && other.channel === channel
    const taken = this.#messages.filter((other, at) => at === position || precedes(other, at))
    return this.#takeStep({ kind, from, to, sentIn, index, ...(overlaps && { overlaps }) }, () => {
      if (kind !== 'duplicate') this.#messages = this.#messages.filter((other) => !taken.includes(other))
      for (const { arrivals } of taken) for (const arrive of arrivals) arrive(kind)
    })
  }

  /** @param begin schedules the step's first events */
  async #takeStep(step: SteeredStep | null, begin: () => Promise<void> | void): Promise<HeldMessage[]> {
    const { simulator } = this
    if (simulator.isOver) return []
    if (step !== null) this.steps.push(step)
    ;[this.#waitedMs, this.#periodMs] = [0, 0]
    await begin()
    await (step !== null && 'overlaps' in step ? simulator.runEvents(simulator.nowMs) : this.#settle())
    if (simulator.log !== null) this.#measureHolds(simulator.log)
    return this.#messages.filter(({ sentIn }) => sentIn === this.steps.length)
  }

  #measureHolds({ longestHoldsMs: longest }: RunLog): void {
    const { nowMs } = this.simulator
    longest.message = Math.max(longest.message, nowMs - (this.#messages[0]?.sentMs ?? nowMs))
    for (const [node, { timers }] of this.#queues)
      if (node.isAlive) for (const { dueMs } of timers) longest.timer = Math.max(longest.timer, nowMs - dueMs)
  }

  /** Runs the scheduled events, of which the first may be as late as `startMs`. */
  #settle(startMs = 0): Promise<void> {
    const { simulator } = this
    return simulator.runEvents(Math.max(simulator.nowMs, startMs) + simulator.plan.latencyMs + maxStepMs)
  }
}
