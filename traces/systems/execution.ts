/** One run of a schedule on a user's system: it makes the calls, waits for them, and records what they return. */

import type { Json } from '../../core/json.ts'
import { redact } from '../../core/redact.ts'
import { settlesWithin } from '../../core/timers.ts'
import { describeStart } from '../../races/scheduler/starts.ts'
import { type IoUsage, type PauseCounter, SteppedRun, type SteppedRunSettings } from '../../races/stepped-run.ts'
import type { CompletedOperation, OperationResult } from '../../servers/operation-result.ts'
import { isAllowed, type PlannedStep, type ReplayedStep } from '../replay/scenario.ts'
import type { SystemSpec } from './contract.ts'
import { classifyError, describeFailure } from './results.ts'
import type { SystemCall, SystemStep } from './schedule.ts'

/** The timing of a system, as measured in the earlier runs of a check. */
export interface SystemProfile extends IoUsage {
  /** The longest virtual time that a client's call took without contention. */
  latencyMs: number
  /** Whether a call of the control runs has had a point at which it could be paused. */
  hasPausePoints?: boolean
  /** Whether a fault had to wait for a paused call, although no server was blocking it. */
  sharesConnection?: boolean
}

/** The settings of one run of a schedule. */
export interface ExecutionSettings extends Omit<SteppedRunSettings, 'io'> {
  readonly isControl: boolean
  readonly signal?: AbortSignal | undefined
}

/** A command that a client sent to a server during a schedule. */
export interface SystemCommand {
  /** The index of the step that had started last. */
  readonly step: number
  /** The client or hook that sent the command. */
  readonly client: string
  /** The command and its result. */
  readonly text: string
  /** The source line that sent the command, such as `src/lock.ts:12`. */
  readonly location?: string
}

/** A recorded call, with the details that reports show. */
interface CallEntry {
  readonly call: SystemCall
  /** Whether the schedule went on before the call returned. */
  wasBlocked: boolean
  wasPaused?: boolean
  /** The offset at which the call began within the tick of another step, if a search chose one. */
  readonly offset: number | undefined
  readonly completed: CompletedOperation[]
  /** The length of the scheduler's log when the call began. */
  readonly logLength: number
}

const blocked: OperationResult = { kind: 'blocked', on: 'a later step' }
const defaultBlockedAfterMs = 100
/** The virtual time to wait for a blocked call: long enough for the usual timeouts of locks and replication to fire. */
const timeoutMs = 120_000
/** The timeout of a system on real time, as a multiple of `blockedAfterMs`. */
const realTimeoutFactor = 50
/** The virtual time to wait for a hook, which may sleep through a long lease. */
const hookTimeoutMs = 2 ** 31
const maxHookAdvances = 100_000
/** The maximum number of rounds of timers for background work. A system with heartbeats is never idle. */
const maxBackgroundAdvances = 300
/** The maximum number of rounds of timers in a wait for timeouts, if each round may send commands. */
const maxPollingAdvances = 500

/** One schedule's instance of a user's system. It queues the calls of each client, lets time pass, and records the results. */
export class SystemExecution {
  readonly isControl: boolean
  /** A description of a call that can never succeed although nothing is in its way, which violates every claim. */
  deadlock: string | null = null
  /** Releases what the clients still hold. It runs before the adapter's `stop`, and nothing of it is recorded. */
  cleanUp: (() => Promise<void>) | undefined
  readonly #spec: SystemSpec
  readonly #profile: SystemProfile
  readonly #run: SteppedRun
  readonly #signal: AbortSignal | undefined
  readonly #log: CallEntry[] = []
  /** Maps each client to the promise of the last task in its queue. A client without tasks has no entry. */
  readonly #queues = new Map<string, Promise<void>>()
  #started: { readonly instance: unknown } | null = null
  #failure: Error | null = null
  /** The call that may be paused, and the number of steps, its own included, after which it resumes. */
  #pause: { readonly call: SystemCall; readonly counter: PauseCounter; steps: number } | undefined
  /** Whether a search orders the calls that overlap. */
  readonly #isSearched: boolean
  /** Maps each client to the offset at which its latest task began. */
  readonly #offsets = new Map<string | undefined, number | undefined>()
  readonly #crashed = new Set<string | undefined>()
  /** The length of the scheduler's log when the recording ended. */
  #logLength: number | undefined
  #events = 0
  #isOver = false
  #hasFault = false

  constructor(spec: SystemSpec, profile: SystemProfile, { isControl, signal, ...settings }: ExecutionSettings) {
    this.#spec = spec
    this.#profile = profile
    this.#run = new SteppedRun({ ...settings, io: profile })
    this.isControl = isControl
    this.#isSearched = settings.strategy !== undefined
    this.#signal = signal
  }

  get calls(): readonly SystemCall[] {
    return this.#log.map(({ call }) => call)
  }

  get pendingCalls(): readonly SystemCall[] {
    return this.calls.filter(({ step, outcome }) => outcome.kind === 'blocked' && !this.#crashed.has(step.client))
  }

  get nowMs(): number {
    return this.#run.nowMs
  }

  get isRealTime(): boolean {
    return this.#run.isRealTime
  }

  get hasOperations(): boolean {
    return this.#profile.hasOperations === true
  }

  /** The scheduler's measure of the work so far, and its own error, if any. */
  get scheduler(): Pick<SteppedRun, 'cost' | 'failure' | 'hasReachedServer' | 'record'> {
    return this.#run
  }

  /** The call that is paused between two of its commands, if any. */
  get pausedCall(): SystemCall | undefined {
    const call = this.#pause?.call
    return call !== undefined && this.#run.isPaused(call.step.client ?? '') ? call : undefined
  }

  /** The commands of the calls and faults, in the order in which the servers performed them. */
  get commands(): readonly SystemCommand[] {
    return this.#run.log.slice(0, this.#logLength).flatMap(({ call: client, text, event, result, location }, index) => {
      const step = this.#log.findLastIndex(({ logLength }) => logLength <= index)
      if (step < 0 || event?.kind === 'timer') return []
      return [{ step, client, text: redact(result === undefined ? text : `${text} → ${result}`), ...(location && { location }) }]
    })
  }

  /** The calls in the form that reports use. */
  get steps(): readonly ReplayedStep[] {
    let of = 0
    return this.#log.map(({ call: { step, text, ended, outcome: final }, wasBlocked, wasPaused, offset, completed }, index) => {
      const next = this.#log[index + 1]?.call
      const overlapsNext = this.#isSearched ? !wasBlocked && next !== undefined && next.began < ended : step.overlapsNext
      of = step.of ?? of
      const planned: PlannedStep = {
        step: { kind: 'operation', actor: step.client ?? 'environment', operation: step.operation, argument: step.key ?? null },
        text: wasPaused ? `${text}, paused` : describeStart(text, offset) + (overlapsNext ? ' &' : ''),
        of,
        allowed: [step.predicted === undefined ? { kind: 'ok' } : { kind: 'ok', value: step.predicted }],
        show: (value) => (typeof value === 'string' ? value : JSON.stringify(value)),
        ...(step.operation === 'read' && { showsNull: true }),
      }
      const outcome = wasBlocked ? blocked : final
      return { planned, outcome, completed, isAllowed: isAllowed(outcome, planned.allowed), facts: {} }
    })
  }

  /** Starts the scheduler's run. `stop` must follow. */
  begin(): Promise<void> {
    return this.#run.begin()
  }

  /** Creates the instance, and returns it. */
  async start(create: () => unknown): Promise<unknown> {
    await this.#runLifecycleHook('start', async () => {
      this.#started = { instance: await create() }
    })
    await this.#run.patchNewModules()
    return this.#started?.instance
  }

  /** Ends the recording, and releases the instance. */
  async stop(): Promise<void> {
    const stopInstance = async (): Promise<unknown> => {
      const started = this.#started
      this.#started = null
      return started && this.#spec.stop?.(started.instance)
    }
    this.#isOver = true
    this.#failure = null
    this.#logLength = this.#run.log.length
    this.#endPause()
    try {
      if (this.#run.failure !== undefined || this.#started === null) return
      await this.cleanUp?.()
      if (this.#spec.stop !== undefined) await this.#runLifecycleHook('stop', stopInstance)
    } finally {
      const stopsTasks = this.hasOperations && (!this.isIdle() || this.#crashed.size > 0)
      await this.#run.end(stopsTasks)
      // If the scheduler has failed, the instance has yet to be stopped, with real timers.
      if (this.#run.failure !== undefined) await settlesWithin(stopInstance(), this.#realTimeoutMs)
    }
  }

  /** Runs a task that is not part of the schedule, for as long as a call may take, and ignores its errors. */
  async runUnrecorded(name: string, task: () => unknown): Promise<void> {
    let isDone = false
    const finish = (): void => {
      isDone = true
    }
    this.#run.enter(name, async () => task()).then(finish, finish)
    await this.waitForTimeouts(() => isDone)
  }

  /** Runs a task once the client's earlier tasks have finished. */
  enqueue(client: string, task: () => Promise<unknown>): void {
    const previous = this.#queues.get(client) ?? Promise.resolve()
    const begin = (offset?: number): Promise<unknown> => {
      this.#offsets.set(client, offset)
      return task()
    }
    const last: Promise<void> = previous
      .then(() => (this.#isOver || this.#failure !== null ? undefined : this.#run.start(client, begin)))
      .catch((error: unknown) => this.#fail(client, error))
      .then(() => {
        if (this.#queues.get(client) === last) this.#queues.delete(client)
      })
    this.#queues.set(client, last)
  }

  /** Tests whether a client, or by default every client, has finished its tasks. */
  isIdle(client?: string): boolean {
    return client === undefined ? this.#queues.size === 0 : !this.#queues.has(client)
  }

  /**
   * Makes and records a call, within a task. Resolves to whether it succeeded.
   * @param mayFail whether the run goes on after an error that is no refusal, which leaves the call's outcome unknown
   */
  async call(step: SystemStep, text: string, perform: () => Promise<Json>, mayFail = false): Promise<boolean> {
    if (this.#isOver || this.#failure !== null) return false
    const call: SystemCall = { step, text, began: this.#events++, ended: Number.POSITIVE_INFINITY, outcome: blocked }
    const entry: CallEntry = {
      call,
      wasBlocked: false,
      offset: this.#offsets.get(step.client),
      completed: [],
      logLength: this.#run.log.length,
    }
    const counter = this.#countPoints(call)
    const beganMs = this.nowMs
    this.#log.push(entry)
    let outcome: OperationResult
    try {
      outcome = { kind: 'ok', value: await perform() }
    } catch (error) {
      outcome = this.#crashed.has(step.client) ? blocked : classifyError(error, this.#spec)
      if (outcome.kind === 'error' && !outcome.definite && !mayFail) this.#fail(`"${text}"`, error)
    }
    if (this.#pause?.call === call) this.#endPause()
    if (this.#isOver || this.#crashed.has(step.client)) return false
    call.points = counter?.passed ?? 0
    // Outside the controls, a call may sleep only because it waits for another.
    if (this.isControl && call.points > 0) this.#profile.hasPausePoints = true
    call.outcome = outcome
    call.ended = this.#events++
    entry.wasBlocked &&= entry !== this.#log.at(-1)
    if (entry.wasBlocked) this.#log.at(-1)?.completed.push({ actor: step.client ?? 'environment', outcome })
    if (this.isControl && step.client !== undefined && !this.#hasFault)
      this.#profile.latencyMs = Math.max(this.#profile.latencyMs, this.nowMs - beganMs)
    return outcome.kind === 'ok'
  }

  /** Runs a function that must return, and that may not refuse. */
  async runHook(name: string, hook: () => unknown): Promise<void> {
    const isDone = (): boolean => this.isIdle(name)
    let thrown: Error | undefined
    const task = this.#run.enter(name, async () => hook())
    const ended = task.catch((error: unknown) => {
      thrown = describeFailure(name, error)
    })
    this.#queues.set(
      name,
      ended.then(() => void this.#queues.delete(name)),
    )
    await this.#wait(() => isDone() || this.#run.isRealTime, hookTimeoutMs, maxHookAdvances)
    if (!isDone()) await this.#wait(isDone, timeoutMs)
    // The hook may be waiting for a lock or a connection that the paused call holds.
    if (!isDone() && this.pausedCall?.step.pauseAt && this.hasOperations && !this.#run.hasBlockedOperation)
      this.#profile.sharesConnection = true
    if (!isDone() && (await this.resume())) await this.#wait(isDone, timeoutMs)
    await this.#run.awaitUnseenWork(isDone, this.#realTimeoutMs)
    if (thrown !== undefined) throw thrown
    if (!isDone()) throw new Error(`${name} did not return`)
  }

  /** Runs a hook, and records it as a step. */
  async injectFault(step: SystemStep, text: string, hook: () => unknown): Promise<void> {
    this.#hasFault = true
    await this.call(step, text, async () => null)
    await this.runHook(step.operation, hook)
  }

  /** Waits for as long as a call without contention may take. Timeouts and leases do not run out meanwhile. */
  async waitBriefly(isDone: () => boolean): Promise<void> {
    if (this.isControl) return this.waitForTimeouts(isDone)
    await this.#wait(isDone, Math.max(4 * this.#profile.latencyMs, this.#profile.remote === undefined ? 0 : this.#blockedAfterMs))
  }

  /** Waits for long enough that retries, timeouts and deadlock detection take place. */
  async waitForTimeouts(isDone: () => boolean): Promise<void> {
    const realLimitMs = this.#realTimeoutMs
    await this.#wait(isDone, this.#run.isRealTime ? realLimitMs : timeoutMs, this.hasOperations ? maxPollingAdvances : undefined)
    if (this.isControl) await this.#run.awaitUnseenWork(isDone, realLimitMs / 5)
  }

  /** Like `waitForTimeouts`, but in virtual time also waits for timers that take days. */
  async waitForLongTimeouts(isDone: () => boolean): Promise<void> {
    await this.waitForTimeouts(isDone)
    // A server may need real time, for example to end a session, and a client may sleep until the end of a long lease.
    if (this.hasOperations) await this.#ignoreIo(() => this.#run.awaitUnseenWork(isDone, this.#realTimeoutMs / 5))
    if (!isDone() && !this.isRealTime) await this.#wait(isDone, hookTimeoutMs, maxBackgroundAdvances)
  }

  /** Lets background work, such as replication, take place. */
  async waitForBackground(isDone: () => boolean = () => false, maxAdvances: number = maxBackgroundAdvances): Promise<void> {
    await this.#wait(isDone, this.#run.isRealTime ? this.#blockedAfterMs : timeoutMs, maxAdvances)
  }

  /** Lets a call get ahead of the step that overlaps it. */
  giveHeadStart({ client, headStart }: SystemStep): Promise<void> {
    return this.waitForBackground(() => this.isIdle(client), headStart)
  }

  /** Counts a step that the schedule has waited for, and resumes the paused call if its span is over. Returns whether it did. */
  async endStep(): Promise<boolean> {
    return this.#pause !== undefined && --this.#pause.steps <= 0 && this.resume()
  }

  /** Lets the paused call continue, and returns whether there was one. */
  async resume(): Promise<boolean> {
    const client = this.pausedCall?.step.client
    this.#endPause()
    if (client === undefined) return false
    await this.call({ operation: 'resume' }, `the pause of ${client} ends`, async () => null)
    await this.waitBriefly(() => this.isIdle(client))
    return true
  }

  /** Kills a client, whose pending call never returns. */
  async crash(step: SystemStep, client: string): Promise<void> {
    await this.call(step, `${client} crashes`, async () => null)
    this.#crashed.add(client)
    this.#queues.delete(client)
    await this.#run.crash(client)
  }

  /** Advances the clock at once, as if every client had been suspended. */
  leap(delayMs: number): void {
    this.#run.advanceBy(delayMs)
  }

  /** Lets time pass, for at most `maxAdvances` rounds of timers. */
  async sleep(delayMs: number, maxAdvances?: number): Promise<void> {
    const cancel = this.#run.setAlarm(delayMs)
    await this.#wait(() => false, delayMs, maxAdvances)
    cancel()
  }

  /**
   * Waits for calls that have no reason to block, and throws if they do not return.
   * @param circumstance a clause that says why the system is then at fault. Without it, the adapter may be.
   */
  async requireProgress(isDone: () => boolean, circumstance?: string): Promise<void> {
    await this.waitForLongTimeouts(isDone)
    if (isDone()) return
    const problem = `"${this.pendingCalls[0]?.text}" never returned`
    // In real time, a reply or a retry may only be late.
    const isCertain = !this.isRealTime || (this.#profile.remote === undefined && !this.#run.hasTimers)
    if (isCertain && circumstance !== undefined && this.pendingCalls.length > 0) this.deadlock = `${problem}, although ${circumstance}`
    throw new Error(problem)
  }

  /** Starts to count the commands of a client's call, and arranges its pause. Only one call is paused at a time. */
  #countPoints(call: SystemCall): PauseCounter | undefined {
    const { client, pauseAt, span = 1 } = call.step
    if (client === undefined) return undefined
    // The timers in a call of a store or replica set mostly belong to its servers, which a client's pause does not stop.
    const counter = this.#run.countPoints(client, this.#spec.model === 'chubby', this.#pause === undefined ? pauseAt : undefined)
    if (counter.pauseAt !== undefined) this.#pause = { call, counter, steps: span + 1 }
    return counter
  }

  #endPause(): void {
    if (this.#pause !== undefined) this.#pause.counter.pauseAt = undefined
    this.#pause = undefined
  }

  get #realTimeoutMs(): number {
    return realTimeoutFactor * this.#blockedAfterMs
  }

  get #blockedAfterMs(): number {
    return this.#spec.blockedAfterMs ?? defaultBlockedAfterMs
  }

  async #wait(isDone: () => boolean, limitMs: number, maxAdvances?: number): Promise<void> {
    const isInterrupted = (): boolean => this.#signal?.aborted === true && !this.#isOver
    try {
      await this.#run.runUntil(() => isDone() || this.#failure !== null || isInterrupted(), limitMs, maxAdvances)
    } catch (error) {
      if (error === this.#run.failure) throw error
      this.#fail('a timer', error)
    }
    const isReplicated = this.#spec.model === 'replication' || this.#spec.model === 'dynamo'
    if (isReplicated && this.hasOperations && this.#run.hasReachedServer) this.#profile.remote ??= 'the replication between servers'
    // Successive steps get different timestamps.
    this.#run.advanceBy(1)
    const { pausedCall } = this
    for (const entry of this.#log) {
      entry.wasBlocked ||= entry.call.outcome.kind === 'blocked'
      entry.wasPaused ||= entry.call === pausedCall
    }
    if (this.#failure !== null) throw this.#failure
    if (isInterrupted()) throw new Error('the run was interrupted')
  }

  /** Runs `start` or `stop` without recording its I/O. That I/O, such as loading a module, says nothing about the operations. */
  #runLifecycleHook(name: string, hook: () => unknown): Promise<void> {
    return this.#ignoreIo(() => this.runHook(name, hook))
  }

  async #ignoreIo(body: () => Promise<void>): Promise<void> {
    const { hasOperations, hasRealClock, remote } = this.#profile
    await body()
    Object.assign(this.#profile, { hasOperations, hasRealClock, remote })
  }

  #fail(where: string, error: unknown): void {
    if (!this.#isOver) this.#failure ??= describeFailure(where, error)
  }
}
