/** One run of a schedule on a user's system: it makes the calls, waits for them, and records what they return. */

import { fileURLToPath } from 'node:url'
import { inspect } from 'node:util'
import { thrownText } from '../../core/errors.ts'
import type { Json } from '../../core/json.ts'
import { locateFrameFolders } from '../../core/package-folders.ts'
import { redactText } from '../../core/redact.ts'
import type { CompletedOperation, OperationResult } from '../../servers/operation-result.ts'
import { isAllowed, type PlannedStep, type ReplayedStep } from '../replay/scenario.ts'
import type { SystemSpec } from './contract.ts'
import type { SystemCall, SystemStep } from './schedule.ts'
import { type IoUsage, SystemRuntime } from './system-runtime.ts'

/** The timing of a system, as measured in the earlier runs of a check. */
export interface SystemProfile extends IoUsage {
  /** The longest virtual time that a client's call took without contention. */
  latencyMs: number
}

/** A recorded call, with the details that reports show. */
interface CallEntry {
  readonly call: SystemCall
  /** Whether the schedule went on before the call returned. */
  wasBlocked: boolean
  readonly completed: CompletedOperation[]
}

/** A refusal that the system expressed without throwing. */
export class RefusalError extends Error {
  override readonly name = 'refused'
}

/**
 * The names of the errors that are never refusals. They are compared by name, because a test runner may load the adapter in another
 * realm.
 */
const programmingErrors = ['TypeError', 'ReferenceError', 'SyntaxError', 'RangeError', 'AssertionError']
/** Errors of the environment, which say nothing about the schedule. */
const environmentCodes = ['EMFILE', 'ENOSPC', 'ENOMEM', 'ERR_MODULE_NOT_FOUND', 'MODULE_NOT_FOUND']
/**
 * The codes of connection errors, which leave an operation's outcome unknown. Only a replica set, whose nodes are cut off on purpose, is
 * expected to have them.
 */
const connectionCodes = ['ECONNRESET', 'ECONNREFUSED', 'EPIPE']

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

/** One schedule's instance of a user's system. It queues the calls of each client, lets time pass, and records the results. */
export class SystemExecution {
  readonly isControl: boolean
  readonly #spec: SystemSpec
  readonly #profile: SystemProfile
  readonly #runtime: SystemRuntime
  readonly #signal: AbortSignal | undefined
  readonly #log: CallEntry[] = []
  /** By client, the end of its queue of tasks. A client without tasks has no entry. */
  readonly #queues = new Map<string, Promise<void>>()
  #started: { readonly instance: unknown } | null = null
  #failure: Error | null = null
  #events = 0
  #isOver = false
  #hasFault = false

  constructor(spec: SystemSpec, profile: SystemProfile, isControl: boolean, signal?: AbortSignal) {
    this.#spec = spec
    this.#profile = profile
    this.#runtime = new SystemRuntime(profile)
    this.isControl = isControl
    this.#signal = signal
  }

  get calls(): readonly SystemCall[] {
    return this.#log.map(({ call }) => call)
  }

  get pendingCalls(): readonly SystemCall[] {
    return this.calls.filter(({ outcome }) => outcome.kind === 'blocked')
  }

  get nowMs(): number {
    return this.#runtime.uptimeMs
  }

  get isRealTime(): boolean {
    return this.#runtime.isRealTime
  }

  /** The calls in the form that reports use. */
  get steps(): readonly ReplayedStep[] {
    let of = 0
    return this.#log.map(({ call: { step, text, outcome: final }, wasBlocked, completed }) => {
      of = step.of ?? of
      const planned: PlannedStep = {
        step: { kind: 'operation', actor: step.client ?? 'environment', operation: step.operation, argument: step.key ?? null },
        text: step.overlapsNext ? `${text} &` : text,
        of,
        allowed: [step.predicted === undefined ? { kind: 'ok' } : { kind: 'ok', value: step.predicted }],
        show: (value) => (typeof value === 'string' ? value : JSON.stringify(value)),
        ...(step.operation === 'read' && { showsNull: true }),
      }
      const outcome = wasBlocked ? blocked : final
      return { planned, outcome, completed, isAllowed: isAllowed(outcome, planned.allowed), facts: {} }
    })
  }

  /** Creates the instance, and returns it. */
  async start(create: () => unknown): Promise<unknown> {
    await this.#runLifecycleHook('start', async () => {
      this.#started = { instance: await create() }
    })
    return this.#started?.instance
  }

  /** Ends the recording, and releases the instance. */
  async stop(): Promise<void> {
    const started = this.#started
    this.#isOver = true
    this.#failure = null
    try {
      if (started !== null && this.#spec.stop !== undefined) await this.#runLifecycleHook('stop', () => this.#spec.stop?.(started.instance))
    } finally {
      this.#runtime.isOpen = false
    }
  }

  /** Runs a task once the client's earlier tasks have finished. */
  enqueue(client: string, task: () => Promise<unknown>): void {
    const previous = this.#queues.get(client) ?? Promise.resolve()
    const last: Promise<void> = previous
      .then(() => (this.#isOver || this.#failure !== null ? undefined : this.#runtime.enter(task)))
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

  /** Makes and records a call, within a task. Resolves to whether it succeeded. */
  async call(step: SystemStep, text: string, perform: () => Promise<Json>): Promise<boolean> {
    if (this.#isOver || this.#failure !== null) return false
    const call: SystemCall = { step, text, began: this.#events++, ended: Number.POSITIVE_INFINITY, outcome: blocked }
    const entry: CallEntry = { call, wasBlocked: false, completed: [] }
    const beganMs = this.nowMs
    this.#log.push(entry)
    let outcome: OperationResult
    try {
      outcome = { kind: 'ok', value: await perform() }
    } catch (error) {
      outcome = this.#classifyError(text, error)
    }
    if (this.#isOver) return false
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
    const task = this.#runtime.enter(async () => hook())
    const ended = task.catch((error: unknown) => {
      thrown = describeFailure(name, error)
    })
    this.#queues.set(
      name,
      ended.then(() => void this.#queues.delete(name)),
    )
    await this.#wait(() => isDone() || this.#runtime.isRealTime, hookTimeoutMs, maxHookAdvances)
    if (!isDone()) await this.#wait(isDone, timeoutMs)
    await this.#runtime.awaitUnseenWork(isDone, realTimeoutFactor * this.#blockedAfterMs)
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
    await this.#wait(isDone, Math.max(4 * this.#profile.latencyMs, this.#profile.isRemote ? this.#blockedAfterMs : 0))
  }

  /** Waits for long enough that retries, timeouts and deadlock detection take place. */
  async waitForTimeouts(isDone: () => boolean): Promise<void> {
    const realLimitMs = realTimeoutFactor * this.#blockedAfterMs
    await this.#wait(isDone, this.#runtime.isRealTime ? realLimitMs : timeoutMs)
    if (this.isControl) await this.#runtime.awaitUnseenWork(isDone, realLimitMs / 5)
  }

  /** Lets background work, such as replication, take place. */
  async waitForBackground(isDone: () => boolean = () => false, maxAdvances: number = maxBackgroundAdvances): Promise<void> {
    await this.#wait(isDone, this.#runtime.isRealTime ? this.#blockedAfterMs : timeoutMs, maxAdvances)
  }

  /** Lets a call get ahead of the step that overlaps it: by its head start, or else by `stagger` microtasks. */
  async giveHeadStart({ client, headStart }: SystemStep, stagger = 0): Promise<void> {
    if (headStart !== undefined) return this.waitForBackground(() => this.isIdle(client), headStart)
    // The caller's `await` is the first microtask.
    for (let tick = 1; tick < stagger; tick++) await Promise.resolve()
  }

  /** Lets time pass, for at most `maxAdvances` rounds of timers. */
  async sleep(delayMs: number, maxAdvances?: number): Promise<void> {
    const cancel = this.#runtime.setAlarm(delayMs, () => {})
    await this.#wait(() => false, delayMs, maxAdvances)
    cancel()
  }

  /** Throws if a call is still pending. */
  requireIdle(): void {
    const [pending] = this.pendingCalls
    if (pending !== undefined) throw new Error(`"${pending.text}" never returned`)
  }

  get #blockedAfterMs(): number {
    return this.#spec.blockedAfterMs ?? defaultBlockedAfterMs
  }

  async #wait(isDone: () => boolean, limitMs: number, maxAdvances?: number): Promise<void> {
    const isInterrupted = (): boolean => this.#signal?.aborted === true && !this.#isOver
    try {
      await this.#runtime.runUntil(() => isDone() || this.#failure !== null || isInterrupted(), limitMs, maxAdvances)
    } catch (error) {
      this.#fail('a timer', error)
    }
    // Successive steps get different timestamps.
    this.#runtime.uptimeMs += 1
    for (const entry of this.#log) entry.wasBlocked ||= entry.call.outcome.kind === 'blocked'
    if (this.#failure !== null) throw this.#failure
    if (isInterrupted()) throw new Error('the run was interrupted')
  }

  /** Runs `start` or `stop` without recording its I/O. That I/O, such as loading a module, says nothing about the operations. */
  async #runLifecycleHook(name: string, hook: () => unknown): Promise<void> {
    const { usesFiles, isRemote } = this.#profile
    await this.runHook(name, hook)
    Object.assign(this.#profile, { usesFiles, isRemote })
  }

  #classifyError(text: string, error: unknown): OperationResult {
    const { name = 'thrown', code, message = String(error) } = Object(error) as Partial<NodeJS.ErrnoException>
    const isUnexpected = programmingErrors.includes(name) || environmentCodes.includes(code ?? '')
    const isDisconnected = ['transactions', 'chubby'].includes(this.#spec.model) && connectionCodes.includes(code ?? '')
    const definite =
      error instanceof RefusalError ||
      (!isUnexpected && (this.#spec.isRefusal === undefined ? !isDisconnected : Boolean(this.#spec.isRefusal(error))))
    if (!definite) this.#fail(`"${text}"`, error)
    const className = name === 'Error' ? (error as Error).constructor.name : name
    return { kind: 'error', code: String(code ?? className), message: redactText(String(message)), definite }
  }

  #fail(where: string, error: unknown): void {
    if (!this.#isOver) this.#failure ??= describeFailure(where, error)
  }
}

function describeFailure(where: string, error: unknown): Error {
  const { name, stack } = Object(error) as Partial<Error>
  const location = error instanceof ResultError ? undefined : findUserFrame(stack ?? '')
  const problem = error instanceof ResultError ? error.message : `threw ${name === undefined ? '' : `${name}: `}${thrownText(error)}`
  return new Error(`${where} ${problem}${location === undefined ? '' : ` (${location})`}`, { cause: error })
}

/** Returns the file and line of the innermost frame outside Node and the virtual timers. */
function findUserFrame(stack: string): string | undefined {
  const folders = locateFrameFolders('scheduler').flatMap((url) => [url.href, fileURLToPath(url)])
  const frames = [...stack.matchAll(/^\s+at (?:.*\()?([^\s()]+:\d+):\d+\)?$/gm)].map(([, frame = '']) => frame)
  return frames.find((frame) => !['node:', ...folders].some((prefix) => frame.startsWith(prefix)))
}

/** A result of the adapter that the contract does not allow. */
export class ResultError extends TypeError {
  constructor(result: unknown, expected: string) {
    super(`returned ${formatResult(result)}; return ${expected}`)
  }
}

export function formatResult(result: unknown): string {
  return inspect(result, { depth: 0, breakLength: Number.POSITIVE_INFINITY, compact: true })
}

/** Converts the result of a read. A store may hand a number back as text, bytes or a bigint. */
export function parseValue(result: unknown): number | null {
  if (result === null || result === undefined) return null
  const value = ArrayBuffer.isView(result) ? new TextDecoder().decode(result as Uint8Array) : result
  if (typeof value !== 'object' && /^[1-9]\d*$/.test(String(value))) return Number(value)
  throw new ResultError(result, 'the number that was written, or null or undefined for a missing key')
}

/**
 * Checks the result of an operation for a refusal.
 * @throws RefusalError if an operation returned false, or an object whose `ok` or `success` is false
 */
export function requireAccepted(result: unknown): null {
  const { ok, success } = Object(result) as { readonly ok?: unknown; readonly success?: unknown }
  if ([result, ok, success].includes(false)) throw new RefusalError(`returned ${formatResult(result)}`)
  return null
}
