/** Searches the schedules of concurrent calls for a race. */
import { join } from 'node:path'
import { badOption, thrownText } from '../core/errors.ts'
import { plural } from '../core/text/quantities.ts'
import { type ExecutionSettings, type RaceExecution, type RaceExecutor, raceDefaults } from './executor.ts'
import { type AnyRaceOptions, type RaceSearchResult, validateRaceOptions } from './options.ts'
import { chooseSerially, type RaceProblem, SerialOracle } from './oracle/serial-oracle.ts'
import { RaceError, type RaceReport } from './report.ts'
import { rawContext } from './scheduler/context.ts'
import { elapsedMs } from './scheduler/real-time.ts'
import type { SchedulingStrategy } from './scheduler/types.ts'
import { createRandomStrategy } from './search/random-strategy.ts'
import { ReplayStrategy } from './search/replay-string.ts'
import { searchSchedules } from './search/search.ts'
import { withExecutor } from './search-queue.ts'

/** The budget for finding a schedule with fewer preemptions than the first failing one. */
const maxSimplifyingSchedules = 100
/** The budget for random schedules, if runs do not repeat. */
const maxRandomSchedules = 100

/**
 * @param callerFiles the files of the calling frames, from which the project's packages are resolved
 * @param saveHtml implements the option `html`
 */
export async function searchForRaces(
  options: AnyRaceOptions,
  callerFiles: readonly string[],
  saveHtml: (path: string, report: RaceReport) => Promise<void>,
): Promise<RaceSearchResult> {
  validateRaceOptions(options)
  if (rawContext()?.call.run.phase === 'running' || rawContext()?.call.run.phase === 'setup')
    throw badOption('checkRaces cannot run inside another search')
  if ('clock' in setTimeout) throw badOption("checkRaces has its own virtual clock; turn off the test runner's fake timers")
  const origins = [...callerFiles.filter((file) => /^(file:|\/|[A-Z]:\\)/.test(file)), join(process.cwd(), 'index.js')]
  const found = await withExecutor(options, origins, (executor) => new RaceSearch(options, executor).run())
  if (!('problem' in found)) return found
  if (options.html === undefined) throw new RaceError(found)
  // A file that cannot be written must not hide the race.
  const note = await saveHtml(options.html, found).then(
    () => `The timeline is in ${options.html}.`,
    (error: unknown) => `The timeline could not be saved: ${thrownText(error)}`,
  )
  throw new RaceError({ ...found, notes: [...found.notes, note] })
}

interface FailedExecution {
  readonly execution: RaceExecution
  readonly problem: RaceProblem
}

class RaceSearch {
  readonly #options: AnyRaceOptions
  readonly #executor: RaceExecutor
  readonly #oracle: SerialOracle
  readonly #notes: Set<string> = new Set()
  readonly #uncontrolled: Set<string> = new Set()
  #hasSchedulingPoint = false
  #hasSkippedTimer = false
  /** The latest execution of a concurrent schedule. */
  #last: RaceExecution | undefined

  constructor(options: AnyRaceOptions, executor: RaceExecutor) {
    this.#options = options
    this.#executor = executor
    this.#oracle = new SerialOracle(options, executor)
  }

  async run(): Promise<RaceSearchResult | RaceReport> {
    const { calls, replay, schedules: maxSchedules = raceDefaults.schedules, seconds = Number.POSITIVE_INFINITY, separate } = this.#options
    // The first run opens connections and loads modules, which later runs do not.
    const positions = Object.keys(calls).map((_, i) => i)
    await this.#executor.execute({ choose: (steps) => chooseSerially(steps, positions) }, { isSerial: true })
    await this.#oracle.runSerialOrders()
    if (replay !== undefined) return this.#runReplay(replay)

    const deadline = elapsedMs() + (this.#options.timeMs ?? 1000 * seconds)
    const isOutOfTime = (): boolean => elapsedMs() > deadline
    const attempt = (strategy: SchedulingStrategy): Promise<FailedExecution | null> => this.#attempt(strategy)
    const searched = await searchSchedules(attempt, { isReduced: true, maxSchedules, isOutOfTime })
    const { diverged, isExhausted, failure } = searched
    let { schedules } = searched
    if (failure !== null) {
      // The reduction keeps one of several equivalent schedules, which need not be the simplest.
      const options = { isReduced: false, maxSchedules: maxSimplifyingSchedules, maxCost: Math.min(failure.cost, 100) - 1, isOutOfTime }
      const simpler = failure.cost > 2 && failure.value.problem.kind !== 'stuck' ? (await searchSchedules(attempt, options)).failure : null
      return this.#explain((simpler ?? failure).value, schedules)
    }
    // A run that does not repeat its prefix loses all schedules below it, which can end the search after a few runs.
    for (let seed = 0; diverged > 0 && seed < maxRandomSchedules && schedules < maxSchedules && !isOutOfTime(); seed++) {
      const found = await attempt(createRandomStrategy(seed))
      schedules++
      if (found !== null) return this.#explain(found, schedules)
    }
    // Calls that start in one tick, as with `Promise.all`, also interleave at plain awaits.
    const together = separate ? null : await this.#attempt(new ReplayStrategy(''), { startsTogether: true })
    if (together !== null) return this.#explain(together, schedules + 1)
    if (diverged > 0)
      this.#notes.add(
        `${plural(diverged, 'schedule')} did not repeat, so something is not reset by setup or is nondeterministic, such as a random delay or a timer that started before setup.`,
      )
    else if (!isExhausted) {
      const timeOption = this.#options.seconds === undefined ? 'timeMs' : 'seconds'
      const limit = schedules < maxSchedules ? timeOption : 'schedules'
      this.#notes.add(`The search stopped after ${plural(schedules, 'schedule')}; raise ${limit} to cover the rest.`)
    }
    return this.#conclude(schedules, isExhausted)
  }

  async #runReplay(replay: string): Promise<RaceSearchResult | RaceReport> {
    const failure = await this.#attempt(new ReplayStrategy(replay), { startsTogether: replay.startsWith('+') })
    if (failure !== null) return this.#explain(failure, 1)
    if (this.#last?.replay !== replay) this.#notes.add('The replay string does not fit this code, so a similar schedule was run.')
    return this.#conclude(1, false)
  }

  #conclude(schedules: number, isExhausted: boolean): RaceSearchResult {
    const uncontrolled = [...this.#uncontrolled]
    const ignored = uncontrolled.length === 0 ? [] : [`The order of this I/O was not controlled: ${uncontrolled.join(', ')}.`]
    if (!this.#hasSchedulingPoint)
      throw new Error(
        [
          'checkRaces: nothing was explored, because the calls reached no query, command, fetch or timer; wrap what they await in controlled().',
          ...ignored,
        ].join(' '),
      )
    const notes = [...this.#notes, ...ignored, ...this.#oracle.notes]
    const exhausted = isExhausted && uncontrolled.length === 0 && !this.#hasSkippedTimer
    if (this.#options.requireExhaustive && !exhausted)
      throw new Error(['checkRaces: no race was found, but the search was not exhaustive.', ...notes].join(' '))
    return { schedules, exhausted, uncontrolled, notes }
  }

  async #attempt(strategy: SchedulingStrategy, settings: ExecutionSettings = {}): Promise<FailedExecution | null> {
    const execution = await this.#executor.execute(strategy, { ...settings, expiryLimitMs: this.#oracle.expiryLimitMs })
    const { notes, uncontrolled, trace } = execution.run
    for (const note of notes) this.#notes.add(note)
    for (const io of uncontrolled) this.#uncontrolled.add(io)
    this.#hasSchedulingPoint ||= trace.some(({ kind, call }) => kind !== 'start' && call >= 0)
    this.#hasSkippedTimer ||= execution.run.hasSkippedTimer
    this.#last = execution
    const problem = await this.#oracle.findProblem(execution)
    return problem === null ? null : { execution, problem }
  }

  /** Replays a failure to record its source locations, and builds the report. */
  async #explain(found: FailedExecution, schedules: number): Promise<RaceReport> {
    const { replay } = found.execution
    const again = await this.#attempt(new ReplayStrategy(replay), { startsTogether: replay.startsWith('+'), locates: true })
    const { execution, problem } = again ?? found
    const notes = [
      ...(again === null ? ['The failure did not occur again on replay, so something is nondeterministic or not controlled.'] : []),
      ...(replay.includes('!')
        ? ['A key expires early here, as it does if a call pauses or the key is old. Set maxPause: 0 to rule that out.']
        : []),
      ...(problem.kind === 'outcome' && execution.run.trace.some(({ kind, call }) => kind === 'timer' && call < 0)
        ? ['A background timer fires here, and the serial orders may lack its effect. If it is unrelated to the calls, stop it in setup.']
        : []),
      ...this.#oracle.notes,
    ]
    const { run, outcome } = execution
    return { problem, log: run.log, outcome, serial: this.#oracle.serialOutcomes, replay, schedules, notes }
  }
}
