/**
 * One execution of concurrent calls. Every start, operation, reply and timer is held back as a pending step, and a strategy releases one
 * step at a time. Before the next choice, the run waits until JavaScript is idle and every operation at a server has either finished or
 * is blocked on a lock, so the same choices produce the same execution.
 *
 * Plain awaits are not steps: Node runs microtasks in a fixed order, and reordering them would invent failures.
 */
import { sortBy, uniqBy } from '../../core/collections.ts'
import { elapsedMs, nextTurn, realDateNow, startTimer } from '../../runtime/real-time.ts'
import { RaceClock } from './clock.ts'
import type { RaceFaultKind, RaceFaults } from './faults.ts'
import { type Footprint, sharedMemory } from './footprint.ts'
import type { DelegatingStrategy, IdRange, OutgoingEffect, RaceLogEntry, RaceStepKind, RunQuestion, StepChoice } from './types.ts'

export interface RunSettings {
  /** The virtual milliseconds by which a step may be late, and so the furthest that a timer can overtake it. */
  readonly latencyMs: number
  /** Whether the calls share nothing but servers. Replies then need no steps of their own. */
  readonly areCallsSeparate: boolean
  /**
   * Whether a call starts only when the others have finished or cannot continue. Timers then fire, however long they are, while a call is
   * unfinished, and wait otherwise.
   */
  readonly isSerial?: boolean
  /**
   * The schedule prefixes after which a call of a serial run has waited in vain, so that it evidently needs another call. Runs share the
   * set, which spares later ones the wait.
   */
  readonly knownWaits?: Set<string>
  readonly faults?: RaceFaults | undefined
  /** Implements `Run.admitExtendedStep`. Without it, the run takes no extended steps. */
  readonly extendedSteps?: { admit(): boolean }
  readonly maxSteps: number
  /** The real time for which unfinished calls may have no step before they count as stuck, if no real I/O is known to be pending. */
  readonly idleTimeoutMs: number
  /** Returns whether the run should end now, whatever is still pending. */
  readonly isOver?: () => boolean
  /** Returns the application's current source location. It is slow, so only the run for a report has it. */
  readonly locate?: () => string | undefined
}

export interface RunCall {
  readonly run: Run
  readonly name: string
  /** The position among the calls; -1 for the background. */
  readonly index: number
  /** The number of steps created so far, which numbers the next one. */
  stepCount: number
  /** Set when the call has returned or thrown. */
  outcome?: { readonly isError: boolean; readonly value: unknown } | undefined
  /** Whether its process has crashed. A retry is another `RunCall` with the same index. */
  hasCrashed?: boolean
}

export interface StepSpec {
  readonly kind: RaceStepKind
  readonly footprint: () => Footprint
  readonly fire: () => void
  readonly label?: (() => string) | undefined
  /** Overrides the ID, for a step whose creation order depends on the schedule. */
  readonly id?: string
  /** Steps of one kind on the same connection keep their order. */
  readonly connection?: object | undefined
  /** Whether the step continues an operation that already occupies its connection. */
  readonly isContinuation?: boolean
  /** The virtual time at which a timer fires. */
  readonly dueMs?: number
  /** Returns whether the run may end while this timer is pending. */
  readonly isOptional?: () => boolean
  /** Whether the step gives a job to a background consumer. */
  readonly startsJob?: boolean
  /** Returns whether a step other than a timer can be chosen yet. */
  readonly isReady?: () => boolean
}

export interface PendingStep extends StepSpec {
  readonly id: string
  readonly call: RunCall
  /** The virtual time, and the index of the last executed step, when this step was created. */
  readonly sinceMs: number
  readonly cause: number
}

/** An operation that a server is executing. */
export interface ServerOperation {
  readonly call: RunCall
  readonly connection?: object | undefined
  readonly locks?: LockMonitor | undefined
  readonly entry: RaceLogEntry
}

/** Asks a server which of its operations wait for locks. */
export interface LockMonitor {
  /**
   * Resolves to true if all of these operations are blocked, and only a further step can release them. If they form a deadlock, the
   * monitor aborts one and resolves to false.
   */
  areAllBlocked(operations: readonly ServerOperation[]): Promise<boolean>
}

export type CallBody = readonly [name: string, body: (call: RunCall) => Promise<unknown>]

type RunEvent = 'start' | 'fault' | 'end'

/** The real time for which the run waits for a server, a connection or other real I/O. */
const ioTimeoutMs = 30_000
/** The delays between lock queries. They affect only speed: an operation counts as blocked only if its server says so. */
const pollMs = { first: 1, max: 50 }

export class Run {
  readonly settings: RunSettings
  /** `aborted` means that some call never finished. */
  phase: 'setup' | 'running' | 'finished' | 'aborted' = 'setup'
  /** Whether the search was aborted during this run. Another test may own the data now, so adapters refuse the run's requests. */
  isFenced = false
  readonly calls: RunCall[] = []
  /** The owner of work that `setup` started, or that has lost its context. */
  readonly background: RunCall = { run: this, name: 'background', index: -1, stepCount: 0 }
  /** The executed steps. */
  readonly trace: StepChoice[] = []
  readonly log: RaceLogEntry[] = []
  /** Remarks on what the search did not vary, as sentences. */
  readonly notes: Set<string> = new Set()
  /** The unchecked assumptions of the search, as sentences. A race could hide behind each, so a pass prints them. */
  readonly assumptions: Set<string> = new Set()
  /** The real I/O whose order the run did not control, as noun phrases. */
  readonly uncontrolled: Set<string> = new Set()
  /** The acknowledged writes that no snapshot can see, as noun phrases. */
  readonly unseen: Set<string> = new Set()
  readonly effects: Set<OutgoingEffect> = new Set()
  /** What the operations of the calls have reached. `handler` is an HTTP server of this process that has answered without an error. */
  readonly reached: Set<'server' | 'handler' | 'other'> = new Set()
  /** The errors with which servers have answered operations. */
  readonly serverErrors: string[] = []
  /** The names of the calls that were still under way when another started. */
  readonly overlappedCalls: Set<string> = new Set()
  /** The kinds of fault that the run could have injected. */
  readonly offeredFaults: Set<RaceFaultKind> = new Set()
  /** The fault that the run has injected. */
  fault: { readonly kind: RaceFaultKind; readonly call: RunCall } | undefined
  /** By generator, the IDs that it issued. */
  readonly idRanges: Map<string, IdRange> = new Map()
  /** The operations at servers. Between steps, all of them are blocked. */
  readonly inFlight: Set<ServerOperation> = new Set()
  /** The connections that an operation occupies. */
  readonly busyConnections: Set<object> = new Set()
  /** The virtual time since the start of the calls, and the real `Date.now()` at that start. */
  nowMs = 0
  epochMs = 0
  /** The clock of the run's code, or `undefined` while that code reads the real time. */
  clock: RaceClock | undefined
  /** Whether a call may be waiting for real I/O whose completion cannot be observed, such as a reply on an unknown socket. */
  mayAwaitUnknownIo = false
  /** Whether the run ended before a timeout of a call had fired, so that deferred work may not have run. */
  hasSkippedTimer = false
  /** Whether a key has expired, early or when it was due. */
  hasExpiredKey = false
  /** Whether timers may overtake the start of a call by more than `latencyMs`, as if its request arrived later. */
  mayStartLate = false
  /** Whether the run has scheduled I/O that the first version of replay strings has no steps for; see replay-string.ts. */
  hasLowLevelSteps = false
  /** The call whose step ran last. Only one step runs at a time, so work that has lost its context belongs to that call. */
  runningCall: RunCall = this.background
  /** A further call, which runs alone once the others and the work that they left behind have finished. Cleared when it starts. */
  finalCall: CallBody | undefined
  readonly #clock: RaceClock = new RaceClock(() => this.epochMs + this.nowMs)
  #strategy: DelegatingStrategy | null = null
  #pending: PendingStep[] = []
  #executed: PendingStep[] = []
  readonly #holds: Map<{ readonly isPending: () => boolean; readonly isRealIo?: boolean }, string> = new Map()
  readonly #standingHolds: Map<{ readonly isPending: () => boolean }, string> = new Map()
  readonly #listeners: Record<RunEvent, (() => void)[]> = { start: [], fault: [], end: [] }
  /** The index from which calls get no faults, which is that of `finalCall`. */
  #faultFreeIndex = 0
  /** For each job that has started, a function that returns whether it has finished. */
  readonly #jobs: (() => boolean)[] = []
  /** The virtual time at which the last call or job finished. */
  #finishedAtMs: number | undefined
  #wake: () => void = () => {}

  constructor(settings: RunSettings) {
    this.settings = settings
  }

  /** Registers a listener for the start of the calls, for the injection of a fault, or for the end of the run, however it ends. */
  on(event: RunEvent, listener: () => void): void {
    this.#listeners[event].push(listener)
  }

  addStep(call: RunCall, spec: StepSpec): PendingStep {
    const id = spec.id ?? `${call.index}.${call.stepCount++}`
    const step = { ...spec, id, call, sinceMs: this.nowMs, cause: this.trace.length - 1 }
    this.#pending.push(step)
    this.wake()
    return step
  }

  /**
   * Returns whether the run may take a step, or ask a question, that unmarked replay strings have no token for; see replay-string.ts. If it
   * may, its string gets the mark, so call this only when the step is about to be added.
   */
  admitExtendedStep(): boolean {
    return this.settings.extendedSteps?.admit() ?? false
  }

  /**
   * Adds a step in which a background consumer starts a job. The run then lasts until the job has finished, and a serial run lets it
   * overlap no call or other job. `start` is also called if the run ends first.
   */
  addJob(title: string, hasFinished: () => boolean, start: () => void): void {
    const fire = (): void => {
      this.#jobs.push(hasFinished)
      this.#finishedAtMs = undefined
      this.record(this.background, `starts ${title}`)
      start()
    }
    this.on('end', start)
    if (this.phase !== 'running') start()
    else this.addStep(this.background, { kind: 'send', startsJob: true, footprint: () => this.memoryOf(this.background), fire })
  }

  get hasStartedJob(): boolean {
    return this.#jobs.length > 0
  }

  /** Advances the clock as if the process had been suspended. Its timers keep their remaining time, so that none overtakes a step. */
  suspendFor(ms: number): void {
    this.nowMs += ms
    if (this.#finishedAtMs !== undefined) this.#finishedAtMs += ms
    for (const step of this.#pending)
      Object.assign(step, { sinceMs: step.sinceMs + ms }, step.dueMs !== undefined && { dueMs: step.dueMs + ms })
  }

  /** Advances the clock to the earliest timer without firing it, provided that only timers and the starts of calls are pending. */
  advanceToNextTimer(): void {
    const times = this.#pending.flatMap(({ kind, dueMs = this.nowMs }) => (kind === 'start' ? [] : [dueMs]))
    if (times.length > 0) this.nowMs = Math.max(this.nowMs, Math.min(...times))
  }

  /** Records I/O that the run neither orders nor sees the end of. */
  reportUncontrolled(what: string): void {
    this.uncontrolled.add(what)
    this.mayAwaitUnknownIo = true
  }

  removeStep(step: PendingStep): void {
    this.#pending = this.#pending.filter((other) => other !== step)
  }

  hasPendingSteps(isCounted: (step: PendingStep) => boolean = () => true): boolean {
    return this.#pending.some(isCounted)
  }

  /** Whether the application may be waiting for I/O that is not a step, and so continue after the run has ended. */
  mayAwaitRealIo(): boolean {
    return this.mayAwaitUnknownIo || [...this.#holds.keys()].some(({ isRealIo, isPending }) => isRealIo && isPending())
  }

  record(call: RunCall, text: string, location?: string): RaceLogEntry {
    const entry = { call: call.name, text, ...(location !== undefined && { location }) }
    this.log.push(entry)
    return entry
  }

  /** Asks the strategy a question. Ask about a key only while performing an operation whose footprint writes it. */
  decide(question: RunQuestion): boolean {
    return this.#strategy?.decide?.(question) ?? false
  }

  /** Whether a fault of this kind is enabled, and the run has had no fault yet. */
  mayInject(kind: RaceFaultKind): boolean {
    return this.phase === 'running' && this.fault === undefined && Boolean(this.settings.faults?.[kind])
  }

  /**
   * Asks the strategy whether a fault strikes a call now. If it does, the caller must carry it out and log it.
   * @param text the operation, or the name of the call, to which the user's pattern applies
   */
  injectFault(call: RunCall, kind: RaceFaultKind, text: string): boolean {
    const scope = this.settings.faults?.[kind]
    if (!this.mayInject(kind) || call.index < 0 || call.index >= this.#faultFreeIndex) return false
    if (typeof scope === 'object' && text.search(scope) < 0) return false
    this.offeredFaults.add(kind)
    if (!this.decide({ kind: 'fault' })) return false
    this.fault = { kind, call }
    if (kind === 'crash') call.hasCrashed = true
    for (const listener of this.#listeners.fault) listener()
    return true
  }

  /**
   * Delays the next step until a promise settles. Use it for work that cannot depend on another call, such as opening a connection.
   * @param what a noun phrase for the timeout error
   */
  holdUntil<T>(promise: Promise<T>, what: string): Promise<T> {
    let isPending = true
    this.#holds.set({ isPending: () => isPending }, what)
    const release = (): void => {
      isPending = false
      this.wake()
    }
    promise.then(release, release)
    return promise
  }

  /** Delays the next step until `isPending` first returns false. It is polled, so it must have no effects. */
  holdWhile(isPending: () => boolean, what: string): void {
    this.#holds.set({ isPending, isRealIo: true }, what)
  }

  /** Delays every step before which `isPending` returns true, for I/O that starts and stops without notice. It is polled. */
  holdWhenever(isPending: () => boolean, what: string): void {
    this.#standingHolds.set({ isPending }, what)
  }

  /** Makes the run look again at its operations and holds, if it is waiting for them. */
  wake(): void {
    this.#wake()
  }

  /**
   * Runs the calls until all have finished or none can continue. Use `executeRun`, which gives each body its context.
   * @param startsTogether whether all calls start in the same tick, as with `Promise.all`, instead of in steps of their own
   * @throws Error if the calls exceed `maxSteps`, or real I/O does not finish
   */
  async execute(bodies: readonly CallBody[], strategy: DelegatingStrategy, startsTogether = false): Promise<void> {
    this.#faultFreeIndex = bodies.length
    this.#strategy = strategy
    this.epochMs = realDateNow()
    this.clock = this.#clock
    this.phase = 'running'
    for (const listener of this.#listeners.start) listener()
    for (const body of bodies) this.#addCall(body, startsTogether)
    try {
      await this.#loop(strategy)
    } finally {
      this.end()
    }
  }

  /** Ends the run and discards its pending steps. May be called repeatedly, and before or during `execute`. */
  end(): void {
    if (this.phase === 'finished' || this.phase === 'aborted') return
    this.phase = this.calls.every(({ outcome }) => outcome !== undefined) ? 'finished' : 'aborted'
    this.#pending = []
    this.clock = undefined
    for (const listener of this.#listeners.end) listener()
    this.wake()
  }

  /**
   * Calls `body` after the end of the run, with a clock that continues from the virtual time. Connections keep the context in which they
   * were opened, so the clock must not outlast `body`.
   * @param epilogue the run in whose context `body` executes
   */
  async continueClock<T>(epilogue: Run, body: () => Promise<T>): Promise<T> {
    this.#clock.resumeRealTime()
    this.clock = epilogue.clock = this.#clock
    try {
      return await body()
    } finally {
      this.clock = epilogue.clock = undefined
    }
  }

  /** Returns the footprint of running a call's own code. */
  memoryOf({ index }: RunCall): Footprint {
    return this.settings.areCallsSeparate ? { reads: [], writes: [`call/${index}/`] } : sharedMemory
  }

  #isOver(): boolean {
    return this.phase !== 'running' || this.settings.isOver?.() === true
  }

  #addCall([name, body]: CallBody, startsNow: boolean): void {
    const call: RunCall = { run: this, name, index: this.calls.length, stepCount: 0 }
    this.calls.push(call)
    if (startsNow) this.#start(call, body)
    else this.addStep(call, { kind: 'start', footprint: () => this.memoryOf(call), fire: () => this.#start(call, body) })
  }

  #start(call: RunCall, body: (call: RunCall) => Promise<unknown>): void {
    for (const other of this.#listCallsUnderWay()) if (other !== call) this.overlappedCalls.add(other.name)
    this.runningCall = call
    this.record(call, 'starts')
    const finish = (isError: boolean) => (value: unknown) => {
      // After the run, adapters make stuck calls fail, so that they release their connections. Those calls still count as stuck.
      if (this.phase === 'running') call.outcome = { isError, value }
      this.wake()
    }
    body(call).then(finish(false), finish(true))
  }

  async #loop(strategy: DelegatingStrategy): Promise<void> {
    const { areCallsSeparate, latencyMs, maxSteps } = this.settings
    let idleSince: number | undefined
    for (;;) {
      await this.#settle()
      if (this.#isOver()) return
      const [reply] = areCallsSeparate ? sortSteps(this.#pending.filter(({ kind }) => kind === 'reply')) : []
      if (reply !== undefined) {
        this.removeStep(reply)
        this.runningCall = reply.call
        reply.fire()
        continue
      }
      if (this.calls.every(({ outcome }) => outcome !== undefined) && !this.#isJobUnderWay(0)) {
        // Work that the calls left behind still runs, except for timers that are optional or far away, such as uncancelled timeouts.
        this.#finishedAtMs ??= this.nowMs
        const horizonMs = this.#finishedAtMs + latencyMs
        if (this.#pending.every(({ dueMs, isOptional }) => dueMs !== undefined && (dueMs > horizonMs || isOptional?.()))) {
          if (this.finalCall !== undefined) {
            this.#addCall(this.finalCall, true)
            this.finalCall = this.#finishedAtMs = undefined
            continue
          }
          this.hasSkippedTimer = this.#pending.some(({ isOptional }) => !isOptional?.())
          if (this.hasSkippedTimer)
            this.notes.add(`A timer that was due over ${latencyMs} ms after the calls had returned never fired; raise latency to run it.`)
          return
        }
      }
      const enabled = this.#listEnabled()
      const overlap = this.#findOverlap(enabled)
      if (overlap !== undefined || (enabled.length === 0 && !strategy.hasOwnTasks?.())) {
        idleSince ??= elapsedMs()
        if (elapsedMs() - idleSince < (this.mayAwaitUnknownIo ? ioTimeoutMs / 6 : this.settings.idleTimeoutMs))
          await this.#sleep(pollMs.max)
        else if (overlap === undefined) return
        else {
          this.settings.knownWaits?.add(overlap)
          idleSince = undefined
        }
        continue
      }
      if (idleSince !== undefined && this.uncontrolled.size === 0) this.uncontrolled.add('an unknown event that a call waited for')
      idleSince = undefined
      if (this.trace.length === maxSteps)
        throw new Error(`the calls are still running after ${maxSteps} steps; check for an endless retry loop`)
      const choices = enabled.map((step) => this.#describe(step))
      const isTimerNear = this.#pending.some(({ dueMs }) => dueMs !== undefined && dueMs - this.nowMs <= latencyMs)
      const choice = strategy.choose(choices, isTimerNear)
      const index = typeof choice === 'number' ? choice : await choice
      if (index === -1) continue
      const step = enabled[index] as PendingStep
      this.trace.push(choices[index] as StepChoice)
      this.#executed.push(step)
      this.removeStep(step)
      this.nowMs = Math.max(this.nowMs, step.dueMs ?? 0)
      this.runningCall = step.call
      step.fire()
    }
  }

  /** Returns the schedule so far if a serial run could only continue by starting a call while another waits for something unknown. */
  #findOverlap(enabled: readonly PendingStep[]): string | undefined {
    const { isSerial, knownWaits } = this.settings
    if (!isSerial || knownWaits === undefined || enabled.length === 0 || enabled.some(({ kind }) => kind !== 'start')) return undefined
    const waiting = this.calls.filter((call) => call.outcome === undefined && !enabled.some((step) => step.call === call))
    if (waiting.every((call) => [...this.inFlight].some((operation) => operation.call === call))) return undefined
    const prefix = String(this.trace.map(({ id }) => id))
    return knownWaits.has(prefix) ? undefined : prefix
  }

  /** A connection keeps its order. Only the earliest timer can fire, and only if that makes no other step later than `latencyMs`. */
  #listEnabled(): PendingStep[] {
    const steps = this.#pending.filter(({ kind, isReady }) => kind !== 'timer' && isReady?.() !== false)
    const isReady = (step: PendingStep, i: number): boolean =>
      step.connection === undefined ||
      step.isContinuation === true ||
      (!steps.slice(0, i).some((other) => this.#shareQueue(step, other)) &&
        !(step.kind === 'send' && this.busyConnections.has(step.connection)))
    const last = this.trace.at(-1)?.call
    const ready = sortBy(sortSteps(steps.filter(isReady)), ({ call }) => call.index !== last)
    const timers = sortBy(
      this.#pending.filter(({ kind }) => kind === 'timer'),
      ({ dueMs }) => dueMs,
    )
    const [timer] = timers
    const { latencyMs, isSerial, areCallsSeparate } = this.settings
    if (isSerial) return this.#listEnabledSerially(ready, timer)
    if (timer === undefined) return ready
    // The steps of separate calls commute, so the order in which they set timers for one moment must not decide which fires first.
    const tied = timers.filter(({ dueMs }) => dueMs === timer.dueMs)
    const earliest = areCallsSeparate ? sortSteps(uniqBy(tied, ({ call }) => call)) : [timer]
    if (ready.every(({ kind, sinceMs }) => (kind === 'start' && this.mayStartLate) || (timer.dueMs as number) - sinceMs <= latencyMs))
      return [...ready, ...earliest]
    this.notes.add(`No step was delayed by more than ${latencyMs} ms, so longer timers never fired first; raise latency to try that.`)
    return ready
  }

  /**
   * A job starts between calls, or when a call can only be waiting for it. While it runs, nothing else starts. If a call sleeps, the strategy
   * must tell whether it waits for the job, and so gets both the jobs and the timer.
   */
  #listEnabledSerially(ready: PendingStep[], timer: PendingStep | undefined): PendingStep[] {
    const timers = timer === undefined ? [] : [timer]
    const work = ready.filter(({ kind, startsJob }) => kind !== 'start' && !startsJob)
    if (this.#isJobUnderWay(this.settings.latencyMs)) return work.length > 0 ? work : timers
    const isCallUnderWay = this.#listCallsUnderWay().length > 0
    // A call that has used up its share of the steps probably polls for a call or a job that has not started.
    const sinceStart = this.trace.length - this.trace.findLastIndex(({ kind }) => kind === 'start')
    const maySleep = isCallUnderWay && sinceStart < this.settings.maxSteps / (this.calls.length + 1)
    const jobs = ready.filter(({ startsJob }) => startsJob)
    if (work.length === 0 && jobs.length > 0 && isCallUnderWay) {
      const hasOwnTimer = this.#pending.some(({ kind, call }) => kind === 'timer' && call.index >= 0 && call.outcome === undefined)
      return maySleep && hasOwnTimer ? [...jobs, ...timers] : jobs
    }
    const steps = work.length > 0 ? ready.filter(({ startsJob }) => !startsJob) : ready
    return maySleep || steps.length === 0 ? [...steps, ...timers] : steps
  }

  /**
   * Whether the background has work to do for a job that has started.
   * @param marginMs how far away a timer may be that a finished job has left behind; 0 to ignore such work
   */
  #isJobUnderWay(marginMs: number): boolean {
    const isUnfinished = this.#jobs.some((hasFinished) => !hasFinished())
    if (!isUnfinished && (marginMs === 0 || !this.hasStartedJob)) return false
    const isWork = ({ call, startsJob, isOptional, dueMs = this.nowMs }: PendingStep): boolean =>
      call === this.background && !startsJob && !isOptional?.() && (isUnfinished || dueMs - this.nowMs <= marginMs)
    return (isUnfinished && this.mayAwaitUnknownIo) || this.#pending.some(isWork)
  }

  /** Lists the calls that have started and not finished. */
  #listCallsUnderWay(): RunCall[] {
    const hasStarted = (call: RunCall): boolean => !this.#pending.some((step) => step.kind === 'start' && step.call === call)
    return this.calls.filter((call) => call.outcome === undefined && hasStarted(call))
  }

  #shareQueue(a: PendingStep, b: PendingStep): boolean {
    if (a.connection === undefined || a.connection !== b.connection || a.kind !== b.kind) return false
    return !this.settings.areCallsSeparate || a.call === b.call
  }

  #describe(step: PendingStep): StepChoice {
    const { id, kind, call, cause, label } = step
    const { reads, writes } = step.footprint()
    const predecessor = step.connection === undefined ? -1 : this.#executed.findLastIndex((other) => this.#shareQueue(step, other))
    return {
      id,
      kind,
      ...(label && { label }),
      ...(step.startsJob && { startsJob: true }),
      call: call.index,
      isDetached: call.index < 0 || call.outcome !== undefined,
      causes: [cause, predecessor].filter((index) => index >= 0),
      reads,
      writes: this.settings.areCallsSeparate ? [...writes, ...this.memoryOf(call).writes] : writes,
    }
  }

  /** Waits until JavaScript is idle, nothing holds the run, and every operation at a server has finished or is blocked. */
  async #settle(): Promise<void> {
    const began = elapsedMs()
    for (let delayMs = pollMs.first; elapsedMs() - began < ioTimeoutMs; ) {
      await nextTurn()
      for (const [hold, what] of this.#standingHolds) this.#holds.set(hold, what)
      if (this.#isOver()) return
      for (const hold of this.#holds.keys()) if (!hold.isPending()) this.#holds.delete(hold)
      const operations = [...this.inFlight]
      if (this.#holds.size === 0 && operations.length === 0) return
      // Operations that were blocked before the last step are probably still blocked, so there is no point in waiting for them.
      const areKnownBlocked = delayMs === pollMs.first && this.#holds.size === 0 && operations.every(({ entry }) => entry.isBlocked)
      if (!areKnownBlocked && (await this.#sleep(delayMs)) === 'woken') continue
      delayMs = Math.min(2 * delayMs, pollMs.max)
      if (this.#holds.size > 0 || !(await areAllBlocked(operations))) continue
      await nextTurn()
      if (this.#holds.size > 0 || this.inFlight.size !== operations.length || !operations.every((one) => this.inFlight.has(one))) continue
      for (const { entry } of operations) entry.isBlocked = true
      return
    }
    const waiting = [...this.#holds.values(), ...[...this.inFlight].map(({ entry }) => entry.text)]
    throw new Error(`no response within ${ioTimeoutMs / 1000} s to: ${waiting.join('; ')}`)
  }

  #sleep(ms: number): Promise<'woken' | 'timeout'> {
    return new Promise((resolve) => {
      const cancel = startTimer(ms, () => resolve('timeout'))
      this.#wake = () => {
        cancel()
        resolve('woken')
      }
    })
  }
}

async function areAllBlocked(operations: readonly ServerOperation[]): Promise<boolean> {
  for (const monitor of new Set(operations.map(({ locks }) => locks)))
    if (!(await monitor?.areAllBlocked(operations.filter(({ locks }) => locks === monitor)))) return false
  return true
}

const collator = new Intl.Collator('en', { numeric: true })

/** Sorts steps by call and then by age, with background work last. The order of their creation may depend on real time. */
function sortSteps(steps: PendingStep[]): PendingStep[] {
  const rank = ({ call }: PendingStep): number => (call.index < 0 ? Number.MAX_SAFE_INTEGER : call.index)
  return steps.sort((a, b) => rank(a) - rank(b) || collator.compare(a.id, b.id))
}
