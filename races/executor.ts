/** Runs the user's `setup`, calls and `check` under one schedule, with the adapters installed. */
import { thrownText } from '../core/errors.ts'
import type { AdapterSession } from './adapters/adapter.ts'
import { raceAdapters } from './adapters/adapters.ts'
import { ProjectModules } from './adapters/project-modules.ts'
import type { AnyRaceOptions } from './options.ts'
import { captureOutcome, type RaceOutcome } from './oracle/outcome.ts'
import { SourceLocator } from './scheduler/call-sites.ts'
import { runInContext, runOutside, setAdoptingRun } from './scheduler/context.ts'
import { Patches } from './scheduler/patches.ts'
import { realDateNow } from './scheduler/real-time.ts'
import { Run } from './scheduler/run.ts'
import { executeRun } from './scheduler/runtime.ts'
import type { SchedulingStrategy } from './scheduler/types.ts'
import { recordChoices } from './search/replay-string.ts'

export interface ExecutionSettings {
  readonly startsTogether?: boolean
  /** See `RunSettings`. */
  readonly isSerial?: boolean
  /** See `IdTracking`. */
  readonly avoidedIds?: readonly number[] | undefined
  /** Whether to record source locations, which is slow. */
  readonly locates?: boolean
  /** Keys with this time to live or more never expire early. */
  readonly expiryLimitMs?: number
}

/** A completed run with everything that the oracle and the report need. */
export interface RaceExecution {
  readonly run: Run
  readonly replay: string
  /** The names of the calls that never finished. If there are any, nothing was checked or observed. */
  readonly stuck: readonly string[]
  /** Its state is the stored data, or the value of `observe` under the name `observed`. With `check`, it has no state. */
  readonly outcome: RaceOutcome
  /** Why `check` failed, or `null`. */
  readonly checkFailure: { readonly message: string; readonly cause: unknown } | null
  /** The names of the calls whose results `check` has read. */
  readonly inspected: ReadonlySet<string>
}

export const raceDefaults = { schedules: 1000, latency: 1000, maxPause: 30_000 } as const
const maxSteps = 5000
const idleTimeoutMs = 500

export class RaceExecutor {
  /** Whether runs record their generated IDs, which costs further queries. */
  tracksIds: boolean
  readonly #options: AnyRaceOptions
  readonly #patches: Patches = new Patches()
  readonly #modules: ProjectModules
  readonly #sessions: AdapterSession[] = []

  /** @param origins files from which to resolve the project's packages */
  constructor(options: AnyRaceOptions, origins: readonly string[]) {
    this.#options = options
    this.tracksIds = options.check === undefined
    this.#modules = new ProjectModules(origins)
  }

  /** Installs the adapters. `close` must follow, even if this throws. */
  open(): void {
    const environment = {
      patches: this.#patches,
      onModule: this.#modules.add.bind(this.#modules),
      maxPauseMs: this.#options.maxPause ?? raceDefaults.maxPause,
    }
    for (const adapter of raceAdapters) this.#sessions.push(adapter(environment))
    this.#modules.refresh()
  }

  async close(): Promise<void> {
    try {
      await this.#forEachSession((session) => session.close?.())
    } finally {
      this.#patches.restore()
    }
  }

  /** @throws whatever `setup`, `observe` or `teardown` throws; Error if the calls or a server do not come to an end */
  async execute(strategy: SchedulingStrategy, settings: ExecutionSettings = {}): Promise<RaceExecution> {
    const { setup, calls, teardown, latency = raceDefaults.latency, separate = false } = this.#options
    const { isSerial = false, startsTogether = false, avoidedIds, locates = false, expiryLimitMs = Number.POSITIVE_INFINITY } = settings
    const locator = locates ? new SourceLocator() : null
    const run = new Run({
      latencyMs: latency,
      areCallsSeparate: separate,
      isSerial,
      maxSteps,
      idleTimeoutMs,
      ...(locator && { locate: () => locator.locate() }),
    })
    const tokens = startsTogether ? ['+'] : []
    const recording = recordChoices(strategy, tokens)
    const limited: SchedulingStrategy = {
      ...recording,
      decide: (question) => question.ttlMs < expiryLimitMs && recording.decide?.(question) === true,
    }
    const firstMs = realDateNow()
    try {
      const app = await runInContext({ call: run.background }, async () => setup())
      try {
        this.#modules.refresh()
        try {
          await this.#forEachSession((session) => session.beginRun?.(run, this.tracksIds ? { avoided: avoidedIds } : undefined))
          setAdoptingRun(run)
          const bodies = Object.entries(calls).map(([name, call]) => [name, () => call(app)] as const)
          await executeRun(run, bodies, limited, startsTogether)
        } finally {
          setAdoptingRun(null)
          run.end()
          await this.#forEachSession((session) => session.endRun?.(run))
        }
        return { run, replay: tokens.join(''), ...(await this.#evaluate(run, app, firstMs)) }
      } finally {
        await teardown?.(app)
      }
    } finally {
      run.end()
      locator?.close()
    }
  }

  async #evaluate(run: Run, app: unknown, firstMs: number): Promise<Omit<RaceExecution, 'run' | 'replay'>> {
    const { check, observe } = this.#options
    const stuck = run.calls.flatMap(({ name, outcome }) => (outcome === undefined ? [name] : []))
    const inspected = new Set<string>()
    const captureErrors = (): Promise<RaceOutcome> => captureOutcome(run, null, firstMs)
    const unchecked = { stuck, inspected, checkFailure: null }
    if (stuck.length > 0) return { ...unchecked, outcome: await captureErrors() }
    if (check === undefined) {
      const state: Record<string, unknown> = observe === undefined ? {} : { observed: await observe(app) }
      if (observe === undefined) await this.#forEachSession(async (session) => Object.assign(state, await session.snapshot?.(run)))
      return { ...unchecked, outcome: await captureOutcome(run, state, firstMs) }
    }
    const values = Object.fromEntries(run.calls.map(({ name, outcome }) => [name, outcome?.value]))
    const results = new Proxy(values, { get: (target, name) => inspected.add(String(name)) && Reflect.get(target, name) })
    let checkFailure: RaceExecution['checkFailure'] = null
    try {
      if ((await check(app, results)) === false) checkFailure = { message: 'it returned false', cause: undefined }
    } catch (cause) {
      checkFailure = { message: thrownText(cause).trim(), cause }
    }
    // These results only appear in a report. They are copied after `check`, because copying may consume the body of a response.
    const isReported = run.settings.isSerial === true || run.settings.locate !== undefined
    return {
      stuck,
      inspected,
      checkFailure,
      outcome: await (isReported ? captureOutcome(run, {}, firstMs).catch(captureErrors) : captureErrors()),
    }
  }

  /** Calls `use` for every session, even if it throws for one, and then throws the first error. */
  async #forEachSession(use: (session: AdapterSession) => unknown): Promise<void> {
    const errors: unknown[] = []
    for (const session of this.#sessions) await runOutside(async () => use(session)).catch((error: unknown) => errors.push(error))
    if (errors.length > 0) throw errors[0]
  }
}
