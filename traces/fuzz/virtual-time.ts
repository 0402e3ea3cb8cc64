/**
 * Runs the calls of an in-process implementation in virtual time, which passes only while a call waits for a timer.
 *
 * Servers, files and other processes have real clocks, which virtual time must not outrun. The first sign of real I/O therefore ends
 * virtual time for good, and so does a call that no timer can finish. SQLite in memory and a saved `Date.now` are real clocks too, but
 * little code depends on them, so only the runs that may have done so are repeated in real time.
 */
import childProcess from 'node:child_process'
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { Server, Socket } from 'node:net'
import { createGap } from '../../core/gaps.ts'
import { type OpenScope, openScope } from '../../core/open-scope.ts'
import { startRealTimer } from '../../core/timers.ts'
import { AdapterSet } from '../../races/adapters/adapter-set.ts'
import { currentContext } from '../../races/scheduler/context.ts'
import type { PendingStep } from '../../races/scheduler/run.ts'
import { withSchedulerRuntime } from '../../races/scheduler/runtime.ts'
import { SteppedRun } from '../../races/stepped-run.ts'
import { type AnyFunction, Patches } from '../../runtime/patches.ts'
import { nextTurn } from '../../runtime/real-time.ts'
import type { ClockReview } from './call-step.ts'
import { type ClockReading, watchSqliteClock } from './sqlite-readings.ts'

/** The virtual time and the number of timers after which a call counts as waiting for something else. A heartbeat alone never ends. */
const waitLimits = { ms: 2 ** 31, advances: 100_000 } as const

/** The most timers that one `skip` fires. */
const maxSkippedTimers = 2500

/** The longest wait of a call with which a run is still repeated in real time. */
const maxRealWaitMs = 5000

/** The functions that involve a real clock, but that the scheduler does not report, because it has no order to control for them. */
const unreportedIo: readonly (readonly [owner: object, names: readonly string[]])[] = [
  [fs, ['openSync', 'writeFileSync', 'appendFileSync', 'mkdirSync', 'mkdtempSync', 'statSync', 'lstatSync', 'fstatSync']],
  [childProcess, ['execSync', 'execFileSync', 'spawnSync']],
  [Server.prototype, ['listen']],
  [Socket.prototype, ['connect']],
]

/** The time of successive instances of one implementation. */
export class VirtualTime {
  /** The adapter that notices readings of SQLite's clock, while `#runtime` is open. */
  #sqlite: AdapterSet | undefined
  /** The patches of timers and clocks, from the first call until `close`. */
  #runtime: OpenScope<void> | undefined
  /** The run of the current instance. */
  #run: SteppedRun | undefined
  #isReal: boolean
  /** The instance that repeats a run in real time, if any. */
  #repetition: 'next' | 'current' | undefined
  /** A reading of the current instance after virtual time has passed, preferably one that is compared. */
  #reading: ClockReading | undefined
  /** The longest virtual time for which a call of the current instance has waited. */
  #longestWaitMs = 0
  /** The timers that were pending when the latest step began. */
  #earlierTimers: ReadonlySet<PendingStep> = new Set()
  /** Whether a run has failed in real time too, so that readings without a comparison are no longer suspected. */
  #hasRealFailure = false

  /** @param isReal whether time is real from the start */
  constructor(isReal: boolean) {
    this.#isReal = isReal
  }

  /** Whether the current instance has real timers. */
  get isReal(): boolean {
    return this.#isReal || this.#repetition === 'current'
  }

  /**
   * Calls the implementation, and lets time pass until the call has settled.
   * @throws whatever `task` or the callback of a timer throws
   */
  async call<T>(task: () => Promise<T>): Promise<T> {
    if (this.isReal) return task()
    const run = this.#run ?? (await this.#beginRun())
    // A client loads its native code only when the implementation opens a database.
    await this.#sqlite?.restore()
    const startMs = run.nowMs
    let isDone = false
    const result = run.enter('implementation', task)
    const finish = (): void => {
      isDone = true
    }
    // A call that needs only microtasks gives the event loop no turn, so the work that it has deferred stays pending.
    await Promise.race([result.then(finish, finish), nextTurn()])
    if (!isDone && !run.hasRealIo) await run.runUntil(() => isDone || run.hasRealIo, waitLimits.ms, waitLimits.advances)
    this.#longestWaitMs = Math.max(this.#longestWaitMs, run.nowMs - startMs)
    if (!isDone || run.hasRealIo) {
      this.#isReal = true
      run.release()
    }
    return result
  }

  /**
   * Decides whether a real clock may have misled the run of the current instance. A reading that SQL does not compare, such as the default
   * of a column, is usually harmless, and so matters only if the run has failed.
   */
  reviewClock(hasFailed: boolean): ClockReview {
    this.#hasRealFailure ||= hasFailed && this.#repetition === 'current'
    const { cause, compares } = this.#reading ?? {}
    if (cause === undefined || !(compares || (hasFailed && !this.#hasRealFailure))) return {}
    if (this.#longestWaitMs <= maxRealWaitMs) {
      this.#repetition = 'next'
      return { mustRepeat: true }
    }
    return {
      gap: createGap('real-clock', {
        cause: `A call has skipped more than ${maxRealWaitMs / 1000} s of virtual time, but ${cause}.`,
        remedy: 'Shorten the waits in this test, take all times from the global Date on each use, or set realTime: true in the adapter.',
      }),
    }
  }

  /**
   * Lets time pass between calls. It needs no global timer function, which the test may have faked.
   * @throws whatever the callback of a timer throws
   */
  async wait(ms: number): Promise<void> {
    const run = this.isReal ? undefined : this.#run
    let remainingMs = ms
    if (run !== undefined) {
      const endMs = run.nowMs + ms
      run.setAlarm(ms)
      await run.runUntil(() => run.hasRealIo, ms)
      if (!run.hasRealIo) return
      remainingMs = Math.max(0, endMs - run.nowMs)
      this.#isReal = true
      run.release()
    }
    await new Promise<void>((resolve) => startRealTimer(remainingMs, resolve))
  }

  /** Marks the start of a step, for `listTimeouts`. */
  beginStep(): void {
    this.#earlierTimers = new Set(this.#listTimers())
  }

  /** Implements `SkippableTime.listTimeouts`. */
  listTimeouts(): number[] {
    const started = this.#listTimers().filter((timer) => !timer.repeats && !this.#earlierTimers.has(timer))
    return started.map(({ dueMs = 0 }) => dueMs - (this.#run?.nowMs ?? 0))
  }

  /** Implements `SkippableTime.skip`. */
  async skip(ms: number, mayLeap: boolean): Promise<number> {
    const run = this.isReal ? undefined : this.#run
    if (run === undefined) return 0
    const startMs = run.nowMs
    const cancelAlarm = run.setAlarm(ms)
    await run.runUntil(() => run.hasRealIo, ms, maxSkippedTimers)
    cancelAlarm()
    if (mayLeap && !run.hasRealIo && run.nowMs < startMs + ms) {
      run.advanceBy(startMs + ms - run.nowMs)
      await run.runUntil(() => run.hasRealIo, 0)
    }
    if (run.hasRealIo) {
      this.#isReal = true
      run.release()
    }
    return run.nowMs - startMs
  }

  #listTimers(): PendingStep[] {
    return this.isReal ? [] : (this.#run?.listTimers() ?? [])
  }

  /** Discards the virtual timers of the current instance. The next call starts a new clock. */
  async endInstance(): Promise<void> {
    const run = this.#run
    this.#run = this.#reading = undefined
    this.#longestWaitMs = 0
    this.#repetition = this.#repetition === 'next' ? 'current' : undefined
    await run?.end(false)
    if (this.#isReal) await this.#removePatches()
  }

  async close(): Promise<void> {
    await this.endInstance()
    await this.#removePatches()
  }

  async #beginRun(): Promise<SteppedRun> {
    this.#runtime ??= await openScope((body) => withSchedulerRuntime(() => withUnreportedIoWatched(body), true))
    if (this.#sqlite === undefined) {
      this.#sqlite = new AdapterSet([])
      this.#sqlite.open([(environment) => watchSqliteClock(environment, this.#noteReading)], 0)
    }
    this.#run = new SteppedRun({ io: {}, onSavedClock: (cause) => this.#noteReading({ cause, compares: true }) })
    await this.#run.begin()
    return this.#run
  }

  readonly #noteReading = (reading: ClockReading): void => {
    if (!this.#reading?.compares) this.#reading = reading
  }

  async #removePatches(): Promise<void> {
    const [runtime, sqlite] = [this.#runtime, this.#sqlite]
    this.#runtime = this.#sqlite = undefined
    await sqlite?.close()
    await runtime?.close()
  }
}

async function withUnreportedIoWatched(body: () => Promise<void>): Promise<void> {
  const patches = new Patches()
  patches.onRestore(syncBuiltinESMExports)
  for (const [owner, names] of unreportedIo)
    for (const name of names)
      patches.interpose(owner as Record<string, AnyFunction>, name, (original) => {
        return function reportIo(this: unknown, ...args: never[]): unknown {
          currentContext()?.call.run.expectUnknownIo()
          return original.apply(this, args)
        }
      })
  syncBuiltinESMExports()
  try {
    await body()
  } finally {
    patches.restore()
  }
}
