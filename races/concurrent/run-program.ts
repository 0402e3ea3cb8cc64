/**
 * Runs a generated test of concurrent clients against an asynchronous system, and records its history. The steps are the start of each
 * operation, the request and the reply of each call to a scheduled dependency, and timers.
 */

import { memoize } from '../../core/collections.ts'
import { badArgument, badOption } from '../../core/errors.ts'
import { badHistoryOption } from '../../core/history-options.ts'
import { validateOptions } from '../../core/options.ts'
import { equal } from '../../core/value.ts'
import { type RecordedCall, type RecordingClient, recorder } from '../../histories/recording/recorder.ts'
import { type History, isHistoryError, operations, type Value } from '../../properties/index.ts'
import type { Precondition } from '../../properties/spec.ts'
import { rawContext, runInContext } from '../scheduler/context.ts'
import { everything } from '../scheduler/footprint.ts'
import type { ManagedRun, RunCall } from '../scheduler/run.ts'
import { createRun } from '../scheduler/run-loop.ts'
import { executeRun, withSchedulerRuntime } from '../scheduler/runtime.ts'
import type { DelegatingStrategy, RaceLogEntry, StepChoice } from '../scheduler/types.ts'
import type { Choose } from './delay-bounding.ts'
import { DependencyWrapper, type Schedule } from './dependency-wrapper.ts'
import { createFastCheckStrategy, describeStep, type TaskScheduler } from './fast-check-strategy.ts'
import { type ClientCall, type ConcurrentProgram, formatCall } from './program.ts'

/** The number of generated tests and interleavings that a property has run so far. */
export interface ProgramCounts {
  readonly programs: number
  /** The number of generated tests whose interleavings were explored exhaustively. */
  readonly whole: number
  readonly interleavings: number
}

/** The argument of `system`. It wraps dependencies and identifies the calling client. */
export interface ClientSchedule extends Schedule {
  /**
   * Returns the index of the client whose operation is running, which is also its process in the history. A lock can use it as the owner.
   * @throws Error outside an operation
   */
  client(): number
}

/** The options for running one interleaving of a generated test. */
export interface RunOptions {
  /** Classifies an error that an operation throws, as in `recorder`. Without it, such an error ends the run. */
  readonly errors?: (error: unknown, call: RecordedCall) => 'fail' | 'info'
  /** The virtual milliseconds by which a timer may overtake other steps; 0 by default. Longer timers fire when nothing else can run. */
  readonly latency?: number
  /**
   * Releases what `system` created. It runs after every interleaving. A failing one abandons its operations, so destroy the connections
   * that they may hold.
   */
  readonly teardown?: () => unknown
}

/** One scheduling decision of a run, described for reports. */
export interface RunStep {
  /** The index of the client; -1 for background work. */
  readonly client: number
  readonly text: string
}

/** What happened in one interleaving of a generated test. */
export interface ProgramRun {
  /** The history of the clients' operations. A blocked operation has no completion. Times are numbers of steps. */
  readonly history: History
  readonly steps: readonly RunStep[]
}

export interface ProgramAttempt extends ProgramRun {
  /** The errors that ended the run. */
  readonly failures: readonly unknown[]
  readonly log: readonly RaceLogEntry[]
  /** Whether any step did more than start an operation. */
  readonly hasSchedulingPoint: boolean
}

export interface AttemptOptions extends RunOptions {
  /** Returns whether the unfinished operations of a history may stay blocked. If not, the run waits longer for them. */
  readonly mayBlock: (history: History) => boolean
  /** Chooses the operation that starts in the same tick as another, or 0 for none. Without it, each starts in a tick of its own. */
  readonly chooseSameTick?: Choose
}

type SystemFactory = (schedule: ClientSchedule) => object
type SystemUnderTest = Readonly<Record<string, ((input: Value, key?: Value) => unknown) | undefined>>

const maxSteps = 10_000
/**
 * The default of the option `latency`. With 0, no timer overtakes a step, so the timeouts of a system do not expire merely because it is
 * being tested.
 */
const defaultLatencyMs = 0

/**
 * The limits after which unfinished operations count as blocked: `idleTimeoutMs` of real time without a step, or `maxIdleTimers` timers
 * during which no operation started or returned, as with polling. If blocking is allowed, it is frequent, and giving up early causes no
 * failure.
 */
const blockingLimits = {
  allowed: { idleTimeoutMs: 0, maxIdleTimers: 50 },
  forbidden: { idleTimeoutMs: 50, maxIdleTimers: 1000 },
} as const

/**
 * Runs the clients, in the order that a fast-check scheduler chooses, until all have finished or are blocked.
 * @throws the error of an operation, unless `errors` classifies it; Error if the clients exceed 10,000 steps
 */
export async function runProgram(
  program: ConcurrentProgram,
  scheduler: TaskScheduler,
  system: (schedule: ClientSchedule) => object,
  options: RunOptions = {},
): Promise<ProgramRun> {
  validateOptions('runProgram', options, { errors: true, latency: true, teardown: true }, badHistoryOption)
  const { history, steps, failures } = await withProgramRuntime(() =>
    attemptProgram(program, createFastCheckStrategy(scheduler), system, { ...options, mayBlock: () => true }),
  )
  if (failures.length > 0) throw failures[0]
  return { history, steps }
}

/** Installs the scheduler's patches while `body` runs. A test that uses fake timers advances them itself, so they are left in place. */
export function withProgramRuntime<T>(body: () => Promise<T>): Promise<T> {
  return withSchedulerRuntime(body, true)
}

/** Like `runProgram`, but returns the error of an operation instead of throwing it. It requires `withProgramRuntime`. */
export async function attemptProgram(
  program: ConcurrentProgram,
  strategy: DelegatingStrategy,
  createSystem: SystemFactory,
  { errors, latency = defaultLatencyMs, teardown, mayBlock, chooseSameTick }: AttemptOptions,
  precondition?: Precondition,
): Promise<ProgramAttempt> {
  if (!(typeof latency === 'number' && latency >= 0))
    throw badArgument(`latency must be a number of at least 0, not ${latency}`, RangeError)
  if (teardown !== undefined && typeof teardown !== 'function') throw badArgument('teardown must be a function')
  const steps: RunStep[] = []
  const failures: unknown[] = []
  const record = recorder({ clock: () => steps.length, ...(errors === undefined ? {} : { errors }) })
  /**
   * Maps each client's index to the process ID of its latest operation in the history. A client gets a new process after an indeterminate
   * operation.
   */
  const processes = new Map<number, number | string | undefined>()
  /** The operations that have started and not finished. */
  const running = new Set<RunCall>()
  /** Maps each operation that waits for its start step to a function that starts it at once. */
  const starters = new Map<RunCall, () => void>()
  let idleTimers = 0
  /** Returns the limits on waiting for a blocked operation. It is cached by history length, because a waiting run asks repeatedly. */
  const findLimits = memoize((_length: number) => blockingLimits[mayBlock(record.history) ? 'allowed' : 'forbidden'])
  const isPolling = (): boolean =>
    idleTimers > blockingLimits.allowed.maxIdleTimers && idleTimers > findLimits(record.history.length).maxIdleTimers
  const run: ManagedRun = createRun({
    latencyMs: latency,
    // Separate calls would lose the real-time order, on which linearizability depends.
    areCallsSeparate: false,
    maxSteps,
    get idleTimeoutMs() {
      return findLimits(record.history.length).idleTimeoutMs
    },
    isOver: () => failures.length > 0 || isPolling() || run.calls.every(({ outcome }) => outcome !== undefined),
  })
  const dependencies = new DependencyWrapper(run)
  const schedule: Schedule = (dependency, name) => dependencies.wrap(dependency, name)
  let system: SystemUnderTest
  let attempt: ProgramAttempt
  try {
    const argument = Object.assign(schedule, { client: getActiveClient })
    system = (await runInContext({ call: run.background }, () => createSystem(argument))) as SystemUnderTest
    const bodies = program.clients.map((calls, client) => {
      const recording = record.client(client)
      return [`client ${client}`, () => runClient(calls, recording).catch((error: unknown) => failures.push(error))] as const
    })
    // The clients start together, because each operation has a start step of its own.
    await executeRun(run, bodies, { ...strategy, choose }, true)
  } finally {
    run.end()
    // Teardown may settle abandoned operations, which must not change the result of the run.
    const log = run.log.filter(({ text }) => text !== 'starts')
    attempt = {
      history: record.history,
      steps,
      failures: [...failures],
      log,
      hasSchedulingPoint: run.trace.some(({ kind }) => kind !== 'start'),
    }
    if (teardown !== undefined) await dependencies.runUnscheduled(teardown)
  }
  return attempt

  function choose(enabled: readonly StepChoice[], isTimerNear: boolean): number | Promise<number> {
    const recordStep = (index: number): number => {
      const step = enabled[index]
      if (step !== undefined) steps.push({ client: step.call, text: describeStep(step) })
      if (step?.kind === 'timer' && enabled.length === 1) idleTimers++
      return index
    }
    const choice = strategy.choose(enabled, isTimerNear)
    return typeof choice === 'number' ? recordStep(choice) : choice.then(recordStep)
  }

  async function runClient(calls: readonly ClientCall[], recording: RecordingClient): Promise<void> {
    const client = rawContext()?.call as RunCall
    for (const call of calls) {
      if (precondition?.(call, listEarlierCalls(record.history, processes.get(client.index), call.key)) === false) continue
      const operation = createOperationCall(client)
      await runInContext({ call: operation }, () => perform(call, operation, recording))
      running.delete(operation)
      operation.outcome = { isError: false, value: undefined }
      idleTimers = 0
    }
  }

  /**
   * Waits until an operation may start, and returns whether it starts in the same tick as another. That is tried while a third operation
   * is blocked, because a newcomer can then take a lock between its release and the microtask in which the waiter wakes up.
   */
  function waitForStart(operation: RunCall, text: string): Promise<boolean> {
    return new Promise((resolve) => {
      const fire = (): void => {
        starters.delete(operation)
        resolve(false)
        const hasWaiter = [...running].some((other) => !run.hasPendingSteps(({ call }) => call === other))
        if (!hasWaiter || starters.size === 0 || chooseSameTick === undefined) return
        const startOther = [...starters.values()][chooseSameTick(starters.size + 1) - 1]
        startOther?.()
      }
      const step = run.addStep(operation, { kind: 'start', label: () => text, footprint: () => everything, fire })
      starters.set(operation, () => {
        starters.delete(operation)
        run.removeStep(step)
        steps.push({ client: operation.index, text })
        resolve(true)
      })
    })
  }

  async function perform(call: ClientCall, operation: RunCall, recording: RecordingClient): Promise<void> {
    const { f, input, key } = call
    const command = system[f]
    if (typeof command !== 'function') throw badArgument(`the system has no function "${f}"`)
    const text = formatCall(call)
    const isSameTick = await waitForStart(operation, text)
    running.add(operation)
    run.record(operation, isSameTick ? `${text}, in the same tick` : text)
    idleTimers = 0
    try {
      const completion = recording.call(f, input, () => command.call(system, input, key), {
        ...(key !== undefined && { key }),
        result: (result) => dependencies.unwrap(result),
      })
      processes.set(operation.index, record.history.at(-1)?.process)
      await completion
    } catch (error) {
      // A value that cannot be recorded is a mistake in the test, so `errors` does not apply to it.
      if (errors === undefined || isHistoryError(error)) throw error
    }
  }
}

/** Lists the successful calls of a process on a key. After an indeterminate call there are none, because it may have released a lock. */
function listEarlierCalls(history: History, process: number | string | undefined, key: Value = null): Parameters<Precondition>[1] {
  const events = history.filter((event) => event.process === process)
  if (events.at(-1)?.type === 'info') return []
  return operations(events as History<Value>).flatMap(({ invocation, completion }) =>
    completion?.type === 'ok' && equal(invocation.key ?? null, key)
      ? [{ f: invocation.f, input: invocation.value, output: completion.value }]
      : [],
  )
}

/**
 * Creates the call that owns the steps of one operation. It has its own outcome, so that work that the operation leaves behind counts as
 * background work, and shares the client's step counter, so that step IDs stay unique.
 */
function createOperationCall(client: RunCall): RunCall {
  return {
    run: client.run,
    name: client.name,
    index: client.index,
    get stepCount() {
      return client.stepCount
    },
    set stepCount(count) {
      client.stepCount = count
    },
  }
}

function getActiveClient(): number {
  const index = rawContext()?.call.index ?? -1
  if (index < 0) throw badOption('no client is active; call schedule.client() inside an operation')
  return index
}
