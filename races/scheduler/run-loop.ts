/**
 * One execution of concurrent calls. Every start, operation, reply and timer is held back as a pending step, and a strategy releases one
 * step at a time. Before the next choice, the run waits until JavaScript is idle and every operation at a server has either finished or
 * is blocked on a lock, so the same choices produce the same execution.
 *
 * Plain awaits are not steps: Node runs microtasks in a fixed order, and reordering them would invent failures. A call can
 * start between two of them, however; see microtasks.ts.
 *
 * The *background* is the work that belongs to no call, such as pollers that `setup` has started. A *round* is one of its timers together
 * with the steps that follow from it; see background.ts. A *job* is a task that a queue gives to a background consumer.
 */
import { sortBy, uniqBy } from '../../core/collections.ts'
import { elapsedMs, nextTurn, realDateNow, startTimer } from '../../runtime/real-time.ts'
import { BackgroundRounds, backgroundLimits, isPoll } from './background.ts'
import { RaceClock } from './clock.ts'
import type { RaceFaultKind } from './faults.ts'
import { type Footprint, sharedMemory } from './footprint.ts'
import { mayJoinTick, profileTick, runAtOffset } from './microtasks.ts'
import type { CallBody, ManagedRun, PendingStep, RunCall, RunEvent, RunPhase, RunSettings, ServerOperation, StepSpec } from './run.ts'
import { RunRecord } from './run-record.ts'
import { describeStart } from './starts.ts'
import type { DelegatingStrategy, RunQuestion, StepChoice } from './types.ts'

/** The real time for which the run waits for a server, a connection or other real I/O. */
const ioTimeoutMs = 30_000
/** The delays between lock queries. They affect only speed: an operation counts as blocked only if its server says so. */
const pollMs = { first: 1, max: 50 }

/** Creates a run in the phase `setup`. */
export function createRun(settings: RunSettings): ManagedRun {
  return new RunLoop(settings)
}

class RunLoop extends RunRecord implements ManagedRun {
  readonly settings: RunSettings
  phase: RunPhase = 'setup'
  isFenced = false
  readonly calls: RunCall[] = []
  readonly background: RunCall = { run: this, name: 'background', index: -1, stepCount: 0 }
  readonly trace: StepChoice[] = []
  readonly uncontrolled: Set<string> = new Set()
  readonly overlappedCalls: Set<string> = new Set()
  readonly offeredFaults: Set<RaceFaultKind> = new Set()
  fault: { readonly kind: RaceFaultKind; readonly call: RunCall } | undefined
  readonly inFlight: Set<ServerOperation> = new Set()
  /** The connections that an operation occupies. */
  readonly #busyConnections: Set<object> = new Set()
  nowMs = 0
  pollingSinceMs: number | undefined
  readonly callClock: RaceClock
  clock: RaceClock | undefined
  mayAwaitUnknownIo = false
  hasSkippedTimer = false
  earlyPolls = 0
  hasPollingWorker = false
  startsTogether = false
  hasSameTickStart = false
  #mayStartLate = false
  runningCall: RunCall = this.background
  /** The argument of `setFinalCall`, until that call starts. */
  #finalCall: CallBody | undefined
  /** The rounds of the background that are under way, after the calls or between those of a serial run. */
  #rounds: BackgroundRounds | undefined
  #strategy: DelegatingStrategy | null = null
  #pending: PendingStep[] = []
  #executed: PendingStep[] = []
  readonly #holds: Map<{ readonly isPending: () => boolean; readonly isRealIo?: boolean }, string> = new Map()
  readonly #standingHolds: Map<{ readonly isPending: () => boolean }, string> = new Map()
  readonly #listeners: Record<RunEvent, (() => void)[]> = { start: [], fault: [], idle: [], end: [], release: [] }
  /** The index from which calls get no faults, which is that of `finalCall`. */
  #faultFreeIndex = 0
  /** The background jobs that have started, each as a function that returns whether it has finished. */
  readonly #jobs: (() => boolean)[] = []
  /** The virtual time at which the last call or job finished. */
  #finishedAtMs: number | undefined
  /** Whether the loop has found no step to take, and none has been added or taken since. */
  #isOutOfSteps = false
  #wake: () => void = () => {}

  constructor(settings: RunSettings) {
    super()
    this.settings = settings
    this.callClock = new RaceClock(() => this.nowMs, settings.clockMotion)
    if (settings.startDateMs !== undefined) this.#startClock()
  }

  on(event: RunEvent, listener: () => void): void {
    this.#listeners[event].push(listener)
  }

  addStep(call: RunCall, spec: StepSpec): PendingStep {
    const id = spec.id ?? `${call.index}.${call.stepCount++}`
    // The spread comes last, because V8 is slow to add members after one.
    const step = { id, call, sinceMs: this.nowMs, cause: this.trace.length - 1, ...spec }
    if (this.settings.pollsEarly && call === this.background && this.nowMs === 0 && this.#isPollInReach(step))
      step.dueMs = Math.min(step.dueMs as number, this.settings.latencyMs)
    this.#pending.push(step)
    this.#isOutOfSteps = false
    this.wake()
    return step
  }

  admitExtendedStep(): boolean {
    return this.settings.extendedSteps?.admit() ?? false
  }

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

  get hasUnfinishedJob(): boolean {
    return this.#jobs.some((hasFinished) => !hasFinished())
  }

  get isIdle(): boolean {
    return this.#isOutOfSteps && ![...this.#holds.keys(), ...this.#standingHolds.keys()].some(({ isPending }) => isPending())
  }

  suspendFor(ms: number): void {
    this.nowMs += ms
    if (this.#finishedAtMs !== undefined) this.#finishedAtMs += ms
    for (const step of this.#pending)
      Object.assign(step, { sinceMs: step.sinceMs + ms }, step.dueMs !== undefined && { dueMs: step.dueMs + ms })
  }

  advanceToNextTimer(): void {
    const times = this.#pending.flatMap(({ kind, dueMs = this.nowMs }) => (kind === 'start' ? [] : [dueMs]))
    if (times.length > 0) this.nowMs = Math.max(this.nowMs, Math.min(...times))
  }

  removeStep(step: PendingStep): void {
    this.#pending = this.#pending.filter((other) => other !== step)
  }

  hasPendingSteps(isCounted: (step: PendingStep) => boolean = () => true): boolean {
    return this.#pending.some(isCounted)
  }

  mayAwaitRealIo(): boolean {
    return this.mayAwaitUnknownIo || [...this.#holds.keys()].some(({ isRealIo, isPending }) => isRealIo && isPending())
  }

  setInFlight(operation: ServerOperation, isInFlight: boolean): void {
    if (isInFlight) this.inFlight.add(operation)
    else this.inFlight.delete(operation)
  }

  setBusy(connection: object, isBusy: boolean): void {
    if (isBusy) this.#busyConnections.add(connection)
    else this.#busyConnections.delete(connection)
  }

  switchToBackground(): void {
    this.runningCall = this.background
  }

  expectUnknownIo(): void {
    this.mayAwaitUnknownIo = true
  }

  addUncontrolled(what: string): void {
    this.uncontrolled.add(what)
    this.settings.onUncontrolled?.(what, false)
  }

  addUnknownIo(what: string): void {
    this.uncontrolled.add(what)
    this.settings.onUncontrolled?.(what, true)
    this.expectUnknownIo()
  }

  setFinalCall(body: CallBody): void {
    this.#finalCall = body
  }

  allowLateStarts(): void {
    this.#mayStartLate = true
  }

  fence(): void {
    this.isFenced = true
  }

  decide(question: RunQuestion): boolean {
    return this.#strategy?.decide?.(question) ?? false
  }

  mayInject(kind: RaceFaultKind): boolean {
    return this.phase === 'running' && this.fault === undefined && Boolean(this.settings.faults?.[kind])
  }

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

  holdWhile(isPending: () => boolean, what: string): void {
    this.#holds.set({ isPending, isRealIo: true }, what)
  }

  holdWhenever(isPending: () => boolean, what: string): void {
    this.#standingHolds.set({ isPending }, what)
  }

  wake(): void {
    this.#wake()
  }

  async execute(bodies: readonly CallBody[], strategy: DelegatingStrategy, startsTogether = false): Promise<void> {
    this.#faultFreeIndex = bodies.length
    this.#strategy = strategy
    this.startsTogether = startsTogether
    this.begin()
    for (const body of bodies) this.#addCall(body, startsTogether)
    try {
      await this.#loop(strategy)
    } finally {
      this.end()
    }
  }

  #startClock(): void {
    this.callClock.startMs = this.settings.startDateMs ?? realDateNow()
    this.clock = this.callClock
  }

  begin(): void {
    this.#startClock()
    this.phase = 'running'
    for (const listener of this.#listeners.start) listener()
  }

  async awaitSteps(): Promise<readonly PendingStep[]> {
    await this.#settle()
    return [...this.#listReady(), ...this.#listTimers()]
  }

  async takeStep(step: PendingStep): Promise<void> {
    if (step.readsRealClock) await this.callClock.awaitDatabase()
    this.#fire(step, this.#describe(step), false)
  }

  async takeChosenStep(
    enabled: readonly PendingStep[],
    strategy: DelegatingStrategy,
    onChoice?: (step: PendingStep) => void,
  ): Promise<void> {
    const choices = enabled.map((step) => this.#describe(step))
    const isTimerNear =
      (enabled.length > 1 && enabled.some(({ kind }) => kind === 'timer')) ||
      this.#pending.some(({ dueMs }) => dueMs !== undefined && dueMs - this.nowMs <= this.settings.latencyMs)
    const choice = strategy.choose(choices, isTimerNear)
    const index = typeof choice === 'number' ? choice : await choice
    const step = enabled[index]
    if (step === undefined) return
    onChoice?.(step)
    const joiners = [...enabled.entries()].filter(([, other]) => other !== step && mayJoinTick(step.kind, other.kind))
    const offsets = joiners.map(([position]) => strategy.chooseOffset?.(choices[position] as StepChoice))
    if (step.readsRealClock) await this.callClock.awaitDatabase()
    this.#fire(step, choices[index] as StepChoice, enabled.length > 1)
    for (const [position, other] of joiners) {
      const offset = offsets.shift()
      if (offset !== undefined) void runAtOffset(offset, () => this.#fire(other, choices[position] as StepChoice, true, offset))
    }
    if (joiners.some(([, { kind }]) => kind === 'start')) strategy.onTick?.(await profileTick(step.call))
  }

  #fire(step: PendingStep, choice: StepChoice, hasAlternative: boolean, offset?: number): void {
    if (this.phase !== 'running') return
    this.#advanceTime(step, hasAlternative)
    this.workers.enter(step, this.#executed[step.cause])
    this.trace.push(choice)
    this.#executed.push(step)
    this.removeStep(step)
    this.runningCall = step.call
    this.hasSameTickStart ||= offset !== undefined
    if (offset !== undefined && step.kind === 'reply') this.record(step.call, describeStart('resumes', offset))
    step.fire(offset)
  }

  advanceBy(ms: number): void {
    this.nowMs += ms
  }

  end(): void {
    this.#endAs(this.calls.every(({ outcome }) => outcome !== undefined) ? 'finished' : 'aborted')
  }

  abort(): void {
    this.#endAs('aborted')
  }

  release(): void {
    this.#endAs('finished', 'release')
  }

  #endAs(phase: RunPhase, event: RunEvent = 'end'): void {
    if (this.phase === 'finished' || this.phase === 'aborted') return
    this.phase = phase
    this.#pending = []
    this.clock = undefined
    for (const listener of this.#listeners[event]) listener()
    this.wake()
  }

  async continueClock<T>(epilogue: this, body: () => Promise<T>): Promise<T> {
    this.callClock.resumeRealTime()
    this.clock = epilogue.clock = this.callClock
    try {
      return await body()
    } finally {
      this.clock = epilogue.clock = undefined
    }
  }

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
    else this.addStep(call, { kind: 'start', footprint: () => this.memoryOf(call), fire: (offset) => this.#start(call, body, offset) })
  }

  #start(call: RunCall, body: (call: RunCall) => Promise<unknown>, offset?: number): void {
    for (const other of this.#listCallsUnderWay()) if (other !== call) this.overlappedCalls.add(other.name)
    this.runningCall = call
    this.record(call, describeStart('starts', offset))
    const finish = (isError: boolean) => (value: unknown) => {
      // After the run, adapters make stuck calls fail, so that they release their connections. Those calls still count as stuck.
      if (this.phase === 'running') call.outcome = { isError, value }
      this.wake()
    }
    body(call).then(finish(false), finish(true))
  }

  async #loop(strategy: DelegatingStrategy): Promise<void> {
    const { areCallsSeparate, maxSteps } = this.settings
    let idleSince: number | undefined
    for (;;) {
      await this.#settle()
      if (this.#isOver()) return
      const [reply] = areCallsSeparate ? sortSteps(this.#pending.filter(({ kind }) => kind === 'reply')) : []
      if (reply !== undefined) {
        this.removeStep(reply)
        this.callClock.beginStep(this.#executed.at(-1)?.readsRealClock)
        this.runningCall = reply.call
        reply.fire()
        continue
      }
      if (this.#isWorkDone() && !this.#beginRound()) {
        if (this.#finalCall === undefined) return this.#recordSkippedTimers()
        this.callClock.beginStep()
        this.#addCall(this.#finalCall, true)
        this.#finalCall = this.#finishedAtMs = this.pollingSinceMs = undefined
        continue
      }
      const poll = this.#pollBetweenCalls()
      const enabled = poll === undefined ? this.#listEnabled() : [poll]
      const overlap = this.#findOverlap(enabled)
      if (overlap !== undefined || (enabled.length === 0 && !strategy.hasOwnTasks?.())) {
        if (!this.#isOutOfSteps) for (const listener of this.#listeners.idle) listener()
        this.#isOutOfSteps = true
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
      this.#isOutOfSteps = false
      if (this.trace.length === maxSteps)
        throw new Error(`the calls are still running after ${maxSteps} steps; check for an endless retry loop`)
      await this.takeChosenStep(enabled, strategy)
    }
  }

  /**
   * Advances the virtual clock to the time at which a step runs.
   * @param hasAlternative whether another step could have run instead, so that nothing depends on the passing of this time
   */
  #advanceTime(step: PendingStep, hasAlternative: boolean): void {
    const previous = this.#executed.at(-1)
    const isSimultaneous =
      this.startsTogether && previous?.call !== step.call && [previous, step].every((one) => one?.kind === 'reply' || one?.isArrival)
    if (!isSimultaneous) this.callClock.beginStep(previous?.readsRealClock)
    if (step.dueMs === undefined) return
    const dueMs = Math.max(this.nowMs, step.dueMs)
    if (!isPoll(step)) this.callClock.restoreWaits(step.sinceMs)
    else if (this.#rounds !== undefined || (hasAlternative && !this.settings.isSerial)) this.callClock.omitWait(this.nowMs, dueMs)
    if (isPoll(step) && this.#rounds === undefined) this.earlyPolls++
    this.nowMs = dueMs
  }

  /**
   * Returns whether the calls and jobs have finished, and so has the work that they left behind. That excludes timers that are optional or
   * far away, such as uncancelled timeouts.
   */
  #isWorkDone(): boolean {
    if (this.calls.some(({ outcome }) => outcome === undefined) || this.#isJobUnderWay(0)) return false
    this.#finishedAtMs ??= this.nowMs
    const horizonMs = this.#finishedAtMs + this.settings.latencyMs
    return this.#pending.every(({ dueMs, isOptional }) => dueMs !== undefined && (dueMs > horizonMs || isOptional?.()))
  }

  /** Prepares the next round of the background after the calls, and returns whether there is one. */
  #beginRound(): boolean {
    if (this.#rounds === undefined) {
      if (!this.#pending.some((step) => this.#isPollInReach(step))) return false
      // Unmarked replay strings have steps for the timers that follow a job.
      if (!this.settings.backgroundRounds?.admit() && !this.hasStartedJob) return false
      this.#rounds = new BackgroundRounds(this.log, this.#pending, this.#maxPollWaitMs)
      this.pollingSinceMs = this.nowMs
    }
    if (this.#rounds.selectTimer(this.#pending, this.nowMs) !== undefined) return true
    this.hasPollingWorker ||= this.#rounds.hasFoundWork
    if (this.#rounds.isCutShort)
      this.addAssumption(
        `The background still found work after ${backgroundLimits.rounds} rounds of its timers, and was stopped; give it less to do, or do not start it in setup.`,
      )
    this.#rounds = undefined
    return false
  }

  /** Returns the background timer that fires before the next call of a serial run, if the strategy asks for a poll there. */
  #pollBetweenCalls(): PendingStep | undefined {
    const { isSerial, backgroundRounds, latencyMs } = this.settings
    if (!isSerial || !backgroundRounds?.isAllowed || this.#listCallsUnderWay().length > 0 || this.#isJobUnderWay(0)) return undefined
    const others = this.#pending.filter(({ kind, startsJob }) => kind !== 'timer' && !startsJob)
    if (others.length === 0 || others.some(({ kind }) => kind !== 'start')) return undefined
    const timers = this.#listTimers()
    const next = this.#rounds?.selectTimer(timers, this.nowMs)
    if (next !== undefined) return next
    const poll = timers.find((timer) => isPoll(timer) && (timer.dueMs as number) - this.nowMs <= latencyMs)
    const isWanted = poll !== undefined && backgroundRounds.admit() && this.decide({ kind: 'poll' })
    this.#rounds = isWanted ? new BackgroundRounds(this.log, timers, this.#maxPollWaitMs, poll) : undefined
    return this.#rounds?.selectTimer(timers, this.nowMs)
  }

  get #maxPollWaitMs(): number {
    return Math.max(backgroundLimits.waitMs, this.settings.latencyMs)
  }

  #isPollInReach(step: PendingStep): boolean {
    return isPoll(step) && (step.periodMs as number) <= this.#maxPollWaitMs
  }

  #recordSkippedTimers(): void {
    this.hasSkippedTimer = this.#pending.some(({ isOptional }) => !isOptional?.())
    if (this.hasSkippedTimer)
      this.notes.add(
        `A timer that was due over ${this.settings.latencyMs} ms after the calls had returned never fired; raise latency to run it.`,
      )
    if (this.#pending.some((step) => isPoll(step) && !this.#isPollInReach(step)))
      this.untested.add(
        `Background timers of over ${this.#maxPollWaitMs / 1000} s did not fire after the calls; shorten any that does work for them.`,
      )
  }

  /** Lists the steps other than timers that can run next. */
  #listReady(): PendingStep[] {
    const steps = this.#pending.filter(({ kind, isReady }) => kind !== 'timer' && isReady?.() !== false)
    const isReady = (step: PendingStep, i: number): boolean =>
      step.connection === undefined ||
      step.isContinuation === true ||
      (!steps.slice(0, i).some((other) => this.#shareQueue(step, other)) &&
        !(step.kind === 'send' && this.#busyConnections.has(step.connection)))
    return sortSteps(steps.filter(isReady))
  }

  /** Lists the pending timers, the earliest first. */
  #listTimers(): PendingStep[] {
    return sortBy(
      this.#pending.filter(({ kind }) => kind === 'timer'),
      ({ dueMs }) => dueMs,
    )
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

  /**
   * Lists the steps that can run next. A connection keeps its order. Only the earliest timer can fire, and only if that makes no other
   * step later than `latencyMs`.
   */
  #listEnabled(): PendingStep[] {
    const last = this.trace.at(-1)?.call
    const ready = sortBy(this.#listReady(), ({ call }) => call.index !== last)
    const timers = this.#listTimers()
    const [timer] = timers
    const { latencyMs, isSerial, areCallsSeparate } = this.settings
    if (isSerial) return this.#listEnabledSerially(ready, timer)
    if (timer === undefined) return ready
    // The steps of separate calls commute, so the order in which they set timers for one moment must not decide which fires first.
    const tied = timers.filter(({ dueMs }) => dueMs === timer.dueMs)
    const earliest = areCallsSeparate ? sortSteps(uniqBy(tied, ({ call }) => call)) : [timer]
    const startLatencyMs = this.#mayStartLate ? Number.POSITIVE_INFINITY : (this.settings.startLatencyMs ?? latencyMs)
    if (ready.every(({ kind, sinceMs }) => (timer.dueMs as number) - sinceMs <= (kind === 'start' ? startLatencyMs : latencyMs)))
      return [...ready, ...earliest]
    this.notes.add(`No step was delayed by more than ${latencyMs} ms, so longer timers never fired first; raise latency to try that.`)
    return ready
  }

  /**
   * Lists the steps that can run next in a serial run.
   *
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
    const isUnfinished = this.hasUnfinishedJob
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
      call: call.index,
      isDetached: call.index < 0 || call.outcome !== undefined,
      causes: [cause, predecessor].filter((index) => index >= 0),
      reads,
      writes: this.settings.areCallsSeparate ? [...writes, ...this.memoryOf(call).writes] : writes,
      ...(label && { label }),
      ...(step.startsJob && { startsJob: true }),
    }
  }

  /** Waits until JavaScript is idle, nothing holds the run, and every operation at a server has finished or is blocked. */
  async #settle(): Promise<void> {
    // The step's own code runs in the first turn, where a debugger may pause it.
    let began: number | undefined
    for (let delayMs = pollMs.first; began === undefined || elapsedMs() - began < ioTimeoutMs; ) {
      await nextTurn()
      began ??= elapsedMs()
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
