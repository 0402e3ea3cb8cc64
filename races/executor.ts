/** Runs the user's `setup`, calls and `check` under one schedule, with the adapters installed. */
import { thrownText } from '../core/errors.ts'
import { realDateNow } from '../runtime/real-time.ts'
import { AdapterSet } from './adapters/adapter-set.ts'
import { clientAdapters, lowLevelAdapters } from './adapters/adapters.ts'
import { ignoreRejectionsAfterFaults, runAttempts } from './attempts.ts'
import { type AnyRaceOptions, recoveryName } from './options.ts'
import { groupEffects } from './oracle/effects.ts'
import { captureOutcome, type RaceOutcome } from './oracle/outcome.ts'
import { isConflict } from './oracle/refusal.ts'
import { SourceLocator } from './scheduler/call-sites.ts'
import { settlesWithin } from './scheduler/cancellation.ts'
import type { ClockMotion } from './scheduler/clock.ts'
import { runInContext, setAdoptingRun } from './scheduler/context.ts'
import type { ManagedRun, RunCall } from './scheduler/run.ts'
import { createRun } from './scheduler/run-loop.ts'
import { executeRun } from './scheduler/runtime.ts'
import { SearchClock } from './scheduler/search-clock.ts'
import { wakeBackground } from './scheduler/timers.ts'
import type { SchedulingStrategy } from './scheduler/types.ts'
import { ReplayMark, ReplayStrategy, recordChoices } from './search/replay-string.ts'

export interface ExecutionSettings {
  readonly startsTogether?: boolean
  /** See `RunSettings`. */
  readonly isSerial?: boolean
  /** The names of the calls that do nothing in this run. */
  readonly omitted?: readonly string[]
  /** Whether to throw if `observe` does not return soon, because it may wait for an omitted call. */
  readonly limitsObserve?: boolean
  /** See `IdTracking`. */
  readonly avoidedIds?: readonly number[] | undefined
  /** See `ClockMotion`; 1 by default. */
  readonly tickMs?: number
  /** Whether to record source locations, which is slow. */
  readonly locates?: boolean
  /** Keys with this time to live or more never expire early. */
  readonly expiryLimitMs?: number
  /** The name of a call that runs twice in a row, and has the second result. */
  readonly repeated?: string
  /** The further virtual time after which a call that still fails gets a last retry; see `AttemptPlan`. */
  readonly lastRetryMs?: number
  /** Receives the run before it starts. */
  readonly onRun?: (run: ManagedRun) => void
}

/** A completed run with everything that the oracle and the report need. */
export interface RaceExecution {
  readonly run: ManagedRun
  readonly replay: string
  /** The names of the calls that never finished. If there are any, nothing was checked or observed. */
  readonly stuck: readonly string[]
  /**
   * The results of the calls and the final state. The state consists of the outgoing effects, and either the stored data or the value of
   * `observe` under the name `observed`. With `check`, there is no state.
   */
  readonly outcome: RaceOutcome
  /** Why `check` failed, or `null`. */
  readonly checkFailure: { readonly message: string; readonly cause: unknown } | null
  /** The names of the calls whose results `check` has read. */
  readonly inspected: ReadonlySet<string>
  /** The names of the calls that got a busy reply, which means "try again". */
  readonly conflicts: readonly string[]
  /** Whether a call that a fault has broken has failed in every retry. */
  readonly hasExhaustedRetries: boolean
}

export const raceDefaults = { schedules: 1000, latency: 1000, maxPause: 30_000 } as const
const maxSteps = 5000
const idleTimeoutMs = 500
/** The real time for which an aborted search waits for the user's code, both before and after it waits for the servers. */
const unwindTimeoutMs = 250

export class RaceExecutor {
  /** Whether runs record their generated IDs, which costs further queries. */
  tracksIds: boolean
  /** A promise that resolves when user code that has outlived an abort ends. `close` sets it if there is such code. */
  straggler: Promise<unknown> | undefined
  /** Whether time may move between steps, and whether any run has noticed. */
  readonly movingTime: ReplayMark
  readonly #options: AnyRaceOptions
  readonly #adapters: AdapterSet
  readonly #extendedSteps: ReplayMark
  readonly #backgroundRounds: ReplayMark
  readonly #clock: SearchClock
  /** Whether the first run has shown a poller that works for the calls; see `RunSettings.pollsEarly`. */
  #hasPollingWorker: boolean | undefined
  /** The real time for which `teardown` runs before it is assumed to wait for a poller. */
  #teardownWaitMs: number = idleTimeoutMs
  readonly #knownWaits: Set<string> = new Set()
  /** The errors of `restart`, which must fail the search, and not the call that is retried. */
  readonly #restartErrors: unknown[] = []
  /** The runs in which every retry has failed. */
  readonly #exhaustedRuns: WeakSet<ManagedRun> = new WeakSet()
  /** The latest run and its calls. */
  #userCode: Promise<unknown>[] = []

  /** @param origins files from which to resolve the project's packages */
  constructor(options: AnyRaceOptions, origins: readonly string[]) {
    this.#options = options
    this.tracksIds = options.check === undefined
    this.#extendedSteps = new ReplayMark('^', options.replay)
    this.movingTime = new ReplayMark('@', options.replay)
    this.#backgroundRounds = new ReplayMark('*', options.replay)
    this.#clock = new SearchClock(this.movingTime)
    this.#adapters = new AdapterSet(origins, options.signal)
  }

  /** Installs the adapters. `close` must follow, even if this throws. */
  open(): void {
    const { replay, faults, maxPause = raceDefaults.maxPause } = this.#options
    const adapters = replay === undefined || replay.includes('~') ? [...lowLevelAdapters, ...clientAdapters] : clientAdapters
    this.#adapters.open(adapters, maxPause)
    if (faults !== undefined) ignoreRejectionsAfterFaults(this.#adapters.patches)
  }

  async close(): Promise<void> {
    try {
      if (this.#adapters.cancellation.signal.aborted) {
        const ended = Promise.allSettled(this.#userCode)
        await settlesWithin(ended, unwindTimeoutMs)
        await this.#adapters.sessionWork
        await this.#adapters.cancellation.drain()
        if (!(await settlesWithin(ended, unwindTimeoutMs))) this.straggler = ended
      }
    } finally {
      await this.#adapters.close()
    }
  }

  /**
   * Runs `setup` and the calls under the schedule that a strategy chooses.
   * @throws whatever `setup`, `restart`, `observe` or `teardown` throws; Error if the calls or a server do not come to an end; the signal's reason as
   * soon as it is aborted
   */
  async execute(strategy: SchedulingStrategy, settings: ExecutionSettings = {}): Promise<RaceExecution> {
    const execution = await this.#executeUntilAborted(strategy, settings)
    this.#hasPollingWorker ??= execution.run.hasPollingWorker && this.#backgroundRounds.isSet
    const hasCrossedSecond = await this.#clock.endRun(execution.run.callClock)
    // A strategy that acts on its run does more than a replay string records.
    if (!hasCrossedSecond || settings.onRun !== undefined) return execution
    const repeated = await this.#executeUntilAborted(new ReplayStrategy(execution.replay), settings)
    await this.#clock.endRun(repeated.run.callClock)
    return repeated
  }

  async #executeUntilAborted(strategy: SchedulingStrategy, settings: ExecutionSettings): Promise<RaceExecution> {
    const { signal } = this.#adapters.cancellation
    await this.#adapters.modules.ready
    await this.#adapters.forEachSession((session) => session.restore?.())
    const clockMotion = await this.#clock.beginRun(settings.tickMs ?? 1)
    signal.throwIfAborted()
    return new Promise((resolve, reject) => {
      const runs: ManagedRun[] = []
      const fence = (): void => {
        for (const run of runs) {
          run.fence()
          // The end of work that no call awaits, such as an HTTP handler, cannot be observed.
          if (run.phase === 'running' && run.mayAwaitRealIo()) this.#userCode.push(new Promise(() => {}))
          // A run in `setup` goes on, because `setup` may need its timers to reach `teardown`.
          if (run.phase === 'running') run.end()
        }
        reject(signal.reason)
      }
      signal.addEventListener('abort', fence)
      const execution = this.#execute(strategy, settings, clockMotion, runs).finally(() => signal.removeEventListener('abort', fence))
      this.#userCode = [execution.then(resolve, reject)]
    })
  }

  /**
   * Runs one schedule from `setup` to `teardown`.
   * @param runs receives the runs in whose contexts the user's code executes
   */
  async #execute(
    strategy: SchedulingStrategy,
    settings: ExecutionSettings,
    clockMotion: ClockMotion,
    runs: ManagedRun[],
  ): Promise<RaceExecution> {
    const { signal } = this.#adapters.cancellation
    const { setup, teardown, faults, latency = raceDefaults.latency, separate = false } = this.#options
    const { isSerial = false, startsTogether = false, avoidedIds, locates = false, expiryLimitMs = Number.POSITIVE_INFINITY } = settings
    const locator = locates ? new SourceLocator() : null
    const run = createRun({
      latencyMs: latency,
      areCallsSeparate: separate,
      isSerial,
      knownWaits: this.#knownWaits,
      faults: isSerial ? undefined : faults,
      extendedSteps: this.#extendedSteps,
      clockMotion,
      backgroundRounds: this.#backgroundRounds,
      pollsEarly: this.#hasPollingWorker === true,
      maxSteps,
      idleTimeoutMs,
      ...(locator && { locate: () => locator.locate() }),
    })
    // The context of a finished run has real timers and no steps, but can be fenced.
    const epilogue = createRun(run.settings)
    epilogue.end()
    runs.push(run, epilogue)
    settings.onRun?.(run)
    const runAfterCalls = <T>(body: () => Promise<T>): Promise<T> =>
      run.continueClock(epilogue, () => runInContext({ call: epilogue.background }, body))
    const tokens = startsTogether ? ['+'] : []
    const recording = recordChoices(strategy, tokens)
    const limited: SchedulingStrategy = {
      ...recording,
      decide: (question) => (!('ttlMs' in question) || question.ttlMs < expiryLimitMs) && recording.decide?.(question) === true,
    }
    const firstMs = realDateNow()
    try {
      const app = await runInContext({ call: run.background }, async () => setup())
      try {
        signal.throwIfAborted()
        this.#adapters.modules.refresh()
        await this.#adapters.modules.ready
        try {
          await this.#adapters.forEachSession((session) => session.beginRun?.(run, this.tracksIds ? { avoided: avoidedIds } : undefined))
          signal.throwIfAborted()
          setAdoptingRun(run)
          await executeRun(run, this.#prepareCalls(run, app, settings), limited, startsTogether)
        } finally {
          setAdoptingRun(null)
          run.end()
          await this.#adapters.forEachSession((session) => session.endRun?.(run))
        }
        signal.throwIfAborted()
        if (this.#restartErrors.length > 0) throw this.#restartErrors[0]
        const evaluation = runAfterCalls(() => this.#evaluate(run, app, firstMs))
        if (settings.limitsObserve && !(await settlesWithin(evaluation, idleTimeoutMs))) throw new Error('observe waits for the calls')
        const marks = [this.#extendedSteps, this.movingTime, this.#backgroundRounds].map(({ suffix }) => suffix)
        return { run, replay: [...tokens, run.hasLowLevelSteps ? '~' : '', ...marks].join(''), ...(await evaluation) }
      } finally {
        await this.#awaitTeardown(
          run,
          runAfterCalls(async () => teardown?.(app)),
        )
      }
    } finally {
      run.end()
      locator?.close()
    }
  }

  /** Waits for `teardown`, which may itself wait for a poller that sleeps on a timer of the run. */
  async #awaitTeardown(run: ManagedRun, teardown: Promise<unknown>): Promise<void> {
    if (!(await settlesWithin(teardown, this.#teardownWaitMs))) {
      this.#teardownWaitMs = 1
      wakeBackground(run)
    }
    await teardown
  }

  /** Returns the bodies of the calls, and gives the run `recover` as its final call. */
  #prepareCalls(
    run: ManagedRun,
    initialApp: unknown,
    { omitted = [], repeated, lastRetryMs }: ExecutionSettings,
  ): (readonly [string, () => unknown])[] {
    const { calls, restart, recover, retry: retries = true, maxPause } = this.#options
    let app = initialApp
    if (recover !== undefined)
      run.setFinalCall([recoveryName, (call) => runInContext({ call }, async () => void (await this.#watch(recover(app))))])
    const plan = {
      retries,
      backoffMs: (maxPause || raceDefaults.maxPause) + 1,
      lastRetryMs,
      isConflict: (result: unknown) => isConflict(result, this.#options),
      onExhausted: () => this.#exhaustedRuns.add(run),
      endAttempt: (call: RunCall) => this.#adapters.forEachSession((session) => session.endAttempt?.(call)),
      restart: async (): Promise<void> => {
        app = (await (async () => restart?.(app))().catch((error: unknown) => void this.#restartErrors.push(error))) ?? app
      },
    }
    return Object.entries(calls).map(([name, call]) => {
      const body = (): unknown => (omitted.includes(name) ? undefined : this.#watch(call(app)))
      if (name === repeated) return [name, () => Promise.resolve(body()).then(body)]
      return [name, run.settings.faults === undefined ? body : () => runAttempts({ ...plan, body })]
    })
  }

  /** Converts the result to a promise once, since a query builder sends its query whenever it is awaited. */
  #watch(result: unknown): Promise<unknown> {
    const promise = Promise.resolve(result)
    this.#userCode.push(promise)
    return promise
  }

  async #evaluate(run: ManagedRun, app: unknown, firstMs: number): Promise<Omit<RaceExecution, 'run' | 'replay'>> {
    const { check, observe, harmless } = this.#options
    const stuck = run.calls.flatMap(({ name, outcome }) => (outcome === undefined ? [name] : []))
    const inspected = new Set<string>()
    const captureErrors = (): Promise<RaceOutcome> => captureOutcome(run, null, firstMs)
    const conflicts = Object.keys(this.#options.calls).filter((_, i) => isConflict(run.calls[i]?.outcome?.value, this.#options))
    const unchecked = { stuck, inspected, conflicts, hasExhaustedRetries: this.#exhaustedRuns.has(run), checkFailure: null }
    if (stuck.length > 0) return { ...unchecked, outcome: await captureErrors() }
    if (check === undefined) {
      const state: Record<string, unknown> = observe === undefined ? {} : { observed: await observe(app) }
      if (observe === undefined) await this.#adapters.forEachSession(async (session) => Object.assign(state, await session.snapshot?.(run)))
      Object.assign(state, await groupEffects(run.effects, harmless))
      return { ...unchecked, outcome: await captureOutcome(run, state, firstMs) }
    }
    const values = Object.fromEntries(Object.keys(this.#options.calls).map((name, i) => [name, run.calls[i]?.outcome?.value]))
    const results = new Proxy(values, { get: (target, name) => inspected.add(String(name)) && Reflect.get(target, name) })
    let checkFailure: RaceExecution['checkFailure'] = null
    try {
      if ((await check(app, results)) === false) checkFailure = { message: 'it returned false', cause: undefined }
    } catch (cause) {
      checkFailure = { message: thrownText(cause).trim(), cause }
    }
    // These results only appear in a report. They are copied after `check`, because copying may consume the body of a response.
    const isReported = checkFailure !== null || run.settings.isSerial === true || run.settings.locate !== undefined
    return {
      ...unchecked,
      checkFailure,
      outcome: await (isReported ? captureOutcome(run, {}, firstMs).catch(captureErrors) : captureErrors()),
    }
  }
}
