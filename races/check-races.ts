/** Searches the schedules of concurrent calls for a race. */

import { describeOpenGaps } from '../core/caveats.ts'
import { badOption, thrownText, UserError } from '../core/errors.ts'
import type { Gap } from '../core/gaps.ts'
import { getOrMake } from '../core/get-or-make.ts'
import { withPrintedProgress } from '../core/progress.ts'
import { plural } from '../core/text/quantities.ts'
import { elapsedMs } from '../runtime/real-time.ts'
import { RequestGuard } from './adapters/http/request-guard.ts'
import { createGapError, SearchCoverage } from './coverage.ts'
import { type ExecutionSettings, type RaceExecution, type RaceExecutor, raceDefaults } from './executor.ts'
import type { GivenOperationsOptions } from './operations/options.ts'
import { searchOperations } from './operations/search.ts'
import { type AnyRaceOptions, type GivenRaceOptions, type RaceSearchResult, resolveRaceOptions } from './options.ts'
import { LastingRefusalError } from './oracle/lasting-refusals.ts'
import { respectsPrecedences } from './oracle/real-time-order.ts'
import { type RaceProblem, SerialOracle } from './oracle/serial-oracle.ts'
import { SerialFailure } from './oracle/serial-orders.ts'
import { ElapsedTimeError } from './oracle/timed-numbers.ts'
import { describeRace, RaceError, type RaceFailure, type RaceReport, type RaceTimeline } from './report.ts'
import { hasAdoptedWork, rawContext } from './scheduler/context.ts'
import { DatabaseClock } from './scheduler/database-clock.ts'
import type { ManagedRun, Run } from './scheduler/run.ts'
import { createFakeTimersError } from './scheduler/runtime.ts'
import type { SchedulingStrategy } from './scheduler/types.ts'
import { describeRemainder, runSearchParts } from './search/plan.ts'
import { parseReplay, ReplayStrategy } from './search/replay-string.ts'
import { simplifySchedule } from './search/simplify.ts'
import { chooseOldest } from './search/strategies.ts'
import { withExecutor } from './search-queue.ts'

/** The budget for finding damaged data, once a schedule has shown a wrong result. */
const maxSchedulesAfterMinor = 20
/** The number of times in a row that a schedule is repeated because operations from outside have entered it. */
const maxDisturbances = 4
/** The most schedules that are repeated to see whether the timeouts that they leave behind do anything. */
const maxLeftoverProbes = 8

/**
 * Implements `checkRaces`: validates the options and runs the search.
 * @param callerFiles the files of the calling frames, from which the project's packages are resolved
 * @param saveHtml implements the option `html`
 */
export async function searchForRaces(
  given: GivenRaceOptions | GivenOperationsOptions,
  callerFiles: readonly string[],
  saveHtml: (path: string, timelines: readonly RaceTimeline[]) => Promise<void>,
): Promise<RaceSearchResult> {
  if (rawContext()?.call.run.phase === 'running' || rawContext()?.call.run.phase === 'setup')
    throw badOption('checkRaces cannot run inside another search')
  if ('clock' in setTimeout) throw createFakeTimersError()
  const found = await (Object(given).operations === undefined
    ? searchCalls(given as GivenRaceOptions, callerFiles)
    : searchOperations(given as GivenOperationsOptions, callerFiles))
  if (!('timelines' in found)) return found
  if (given.html === undefined) throw new RaceError(found)
  // A file that cannot be written must not hide the race.
  const note = await saveHtml(given.html, found.timelines).then(
    () => `The timeline is in ${given.html}.`,
    (error: unknown) => `The timeline could not be saved: ${thrownText(error)}`,
  )
  throw new RaceError({ ...found, message: `${found.message}\nnote: ${note}` })
}

async function searchCalls(given: GivenRaceOptions, callerFiles: readonly string[]): Promise<RaceSearchResult | RaceFailure> {
  const options = withPrintedProgress('checkRaces', resolveRaceOptions(given))
  const guard = new RequestGuard(options.accept)
  const coverage = new SearchCoverage(options, guard)
  const watched = { ...options, calls: coverage.watchCalls() }
  return withExecutor(watched, callerFiles, guard, async (executor) => {
    const databaseClock = new DatabaseClock(options.accept)
    executor.databaseClock = databaseClock
    let first = await runTogether(executor, options)
    const excuseFirst = (): RaceExecution => {
      if (databaseClock.hasMisled(first.run)) first = { ...first, checkFailure: null, stuck: [] }
      return first
    }
    const search = (): Promise<RaceSearchResult | RaceReport> =>
      databaseClock.repeatIfMixed(() => new RaceSearch(options, executor, coverage).run(excuseFirst()))
    const found = await search().catch((error: unknown) => {
      if (error instanceof SerialFailure) refuseDoubtful(executor.clockExperiments.serialDoubt)
      if (error instanceof SerialFailure && databaseClock.note !== undefined) error.message += `\nnote: ${databaseClock.note}`
      if (!(error instanceof ElapsedTimeError)) throw error
      executor.clock.isMoving = executor.clock.hasMoved = false
      coverage.assumptions.add(
        'Time stood still between steps, because the serial outcomes differ if it moves; give check or observe to let it move.',
      )
      return search()
    })
    return 'problem' in found ? describeRace(found) : found
  })
}

/** @throws Error with the gap of a real clock that may have caused a failure, if there is one */
function refuseDoubtful(doubt: Gap | undefined): void {
  if (doubt !== undefined) throw createGapError(describeOpenGaps({ gaps: [doubt] }) as string, { gaps: [doubt] })
}

/** Runs the calls in lockstep. That is the first run of a search; see first-use.ts. It also opens connections and loads modules. */
function runTogether(executor: RaceExecutor, { separate }: AnyRaceOptions): Promise<RaceExecution> {
  return executor.execute({ choose: chooseOldest }, { startsTogether: !separate, isFirstUse: true })
}

interface FailedExecution {
  readonly execution: RaceExecution
  readonly problem: RaceProblem
}

interface FoundFailure extends FailedExecution {
  /** The number of schedules up to the failing one. */
  readonly schedules: number
}

/** How far a search without a race has got. */
interface Exploration extends Pick<RaceSearchResult, 'schedules' | 'samples' | 'exhausted' | 'serverOrders'> {
  readonly oracle: SerialOracle
}

/** Combines a search with the one that has followed it. */
function addCounts(early: Exploration, late: Exploration | RaceReport): Exploration | RaceReport {
  const schedules = early.schedules + late.schedules
  if ('problem' in late) return { ...late, schedules }
  return { ...late, schedules, samples: (early.samples ?? 0) + (late.samples ?? 0), exhausted: early.exhausted && late.exhausted }
}

class RaceSearch {
  readonly #options: AnyRaceOptions
  readonly #executor: RaceExecutor
  readonly #oracle: SerialOracle
  readonly #coverage: SearchCoverage
  /** The number of concurrent schedules so far, and how many of them were samples. */
  #schedules = 0
  #samples = 0
  #serialRuns = 0
  /** The greatest number of steps in which a schedule has read the date. */
  #mostTicks = 0
  /** The number of schedules at which the search ends, once it has found a race. */
  #lastSchedule: number = Number.POSITIVE_INFINITY
  #deadlineMs: number = Number.POSITIVE_INFINITY
  /** The number of consecutive runs with operations from outside; see `#isDisturbed`. */
  #disturbances = 0
  /** The worst failure so far. */
  #found: FoundFailure | undefined
  /** The latest run of a concurrent schedule. */
  #last: RaceExecution | undefined
  /** Schedules that leave timeouts behind, one for each number and longest delay of them. */
  readonly #withTimeouts: Map<string, RaceExecution> = new Map()
  /** The run that the oracle is judging. */
  #judged: RaceExecution | undefined

  constructor(options: AnyRaceOptions, executor: RaceExecutor, coverage: SearchCoverage) {
    this.#options = options
    this.#executor = executor
    this.#oracle = new SerialOracle(options, executor, () => {
      this.#serialRuns++
      this.#reportProgress()
    })
    this.#coverage = coverage
  }

  /** Runs the search. An error after a failure has shown, such as one of `setup`, becomes a note in the report of that failure. */
  async run(first: RaceExecution): Promise<RaceSearchResult | RaceReport> {
    try {
      return await this.#search(first)
    } catch (error) {
      if (error instanceof ElapsedTimeError || this.#options.signal?.aborted) throw error
      const found = this.#found ?? this.#findUnconfirmed(error)
      if (found === undefined) throw error
      const work = this.#found === undefined ? 'confirm this race with fresh serial runs' : 'finish examining this race'
      return this.#report(found, found.schedules, [`The search could not ${work}: ${thrownText(error).replace(/^checkRaces: /, '')}`])
    }
  }

  /** Returns the failure whose confirmation an error has interrupted, unless the cause of that error may explain the failure too. */
  #findUnconfirmed(error: unknown): FoundFailure | undefined {
    const execution = this.#judged
    if (execution === undefined || this.#findDoubt(execution) !== undefined) return undefined
    // A limiter or an outage that makes `setup` throw may also have refused a call.
    const mayBeFalse =
      error instanceof LastingRefusalError
        ? error.affects(execution)
        : error instanceof UserError || this.#oracle.hasUnusualRefusal(execution)
    if (mayBeFalse) return undefined
    const problem = this.#oracle.peekDifference(execution)
    return problem === null ? undefined : { execution, problem, schedules: this.#schedules + 1 }
  }

  async #search(first: RaceExecution): Promise<RaceSearchResult | RaceReport> {
    const { replay } = this.#options
    const recheck = (): Promise<void> => this.#oracle.orders.recheckSuccesses(first, () => runTogether(this.#executor, this.#options))
    try {
      await this.#oracle.orders.warmUp()
      await this.#oracle.orders.runAll()
    } catch (error) {
      const problem = error instanceof SerialFailure ? error.traceTo(first) : null
      if (problem !== null) return this.#reportFirstUse(first, problem)
      if (error instanceof SerialFailure || (error instanceof UserError && !(error instanceof LastingRefusalError))) await recheck()
      throw error
    }
    await recheck()
    let found = replay === undefined ? undefined : await this.#replayWithLeftovers(parseReplay(replay) as string)
    if (found === undefined) {
      if (replay !== undefined) this.#coverage.abandonReplay()
      this.#deadlineMs = elapsedMs() + (this.#options.timeMs ?? Number.POSITIVE_INFINITY)
      found = await this.#explore(first.run)
      const early = found
      if (!('problem' in early))
        found = (await this.#withLeftovers(async (late) => addCounts(early, await late.#explore(first.run)))) ?? early
    }
    if ('problem' in found) return found
    const suspected = this.#oracle.review.judgeFirstRun(first)
    if (suspected.violation !== null || suspected.work.length > 0) {
      const again = await this.#attempt({ choose: chooseOldest }, { startsTogether: first.run.startsTogether })
      // If the schedule fails again, it is an ordinary race, and so no concern of the replay of another.
      if (again !== null && found.samples !== undefined) return this.#explain({ ...again, schedules: this.#schedules + 1 })
      const { violation, work } = this.#oracle.review.judgeFirstRun(first, this.#last)
      if (again === null && violation !== null) return this.#reportFirstUse(first, violation)
      this.#coverage.addFirstUse(work)
    }
    return { ...(await this.#coverage.conclude(found, found.oracle)), ...(found.samples !== undefined && { samples: found.samples }) }
  }

  #reportFirstUse(execution: RaceExecution, problem: RaceProblem): RaceReport {
    if (problem.kind !== 'repeated') refuseDoubtful(this.#findDoubt(execution) ?? this.#executor.clockExperiments.serialDoubt)
    const report = this.#report({ execution, problem }, 1, [
      'Only the first run in a process fails so, because setup does not reset what the calls initialize on first use. If that is not part of the test, initialize it before the search.',
    ])
    // The first run has no stored data to show beside that of the serial orders.
    return (this.#options.check ?? this.#options.observe) ? report : { ...report, serial: [] }
  }

  /**
   * Calls `use` with a second search, in which the timeouts that the calls leave behind fire, if any of them writes. They cannot fire in the
   * only search, since one that cleans up would erase the traces of a race.
   */
  async #withLeftovers<T>(use: (late: RaceSearch) => Promise<T>): Promise<T | undefined> {
    // `check` or `observe` often assumes that a long timeout has not fired, as one that ends a reservation. The shorter ones then fire alone.
    let forbiddenMs = Number.POSITIVE_INFINITY
    try {
      for (const execution of [...this.#withTimeouts.values()].slice(0, maxLeftoverProbes))
        for (const delayMs of execution.run.backgroundWork.leftoverDelaysMs.toSorted((a, b) => b - a)) {
          if (delayMs >= forbiddenMs) continue
          this.#executor.lingerMs = Math.min(delayMs + execution.run.settings.latencyMs, forbiddenMs - 1)
          const late = await this.#prepareLateSearch(execution).catch(() => {
            this.#options.signal?.throwIfAborted()
            forbiddenMs = delayMs
          })
          if (late === null) break
          if (late === undefined) continue
          this.#coverage.beginLateSearch(await late.#oracle.review.dependsOnLeftovers(), this.#executor.lingerMs)
          return await use(late)
        }
      return undefined
    } finally {
      this.#executor.lingerMs = 0
    }
  }

  /** Returns a search whose serial orders have run with the leftover timeouts, or `null` if those of a schedule do nothing. */
  async #prepareLateSearch({ run, replay }: RaceExecution): Promise<RaceSearch | null> {
    const settings = { startsTogether: run.startsTogether, expiryLimitMs: this.#oracle.orders.expiryLimitMs }
    const probe = await this.#executor.execute(new ReplayStrategy(replay), settings)
    const countOperations = ({ trace }: Run): number => trace.filter(({ kind, call }) => kind === 'send' && call >= 0).length
    if (countOperations(probe.run) === countOperations(run) && this.#oracle.peekDifference(probe) === null) return null
    const late = new RaceSearch(this.#options, this.#executor, this.#coverage)
    late.#deadlineMs = this.#deadlineMs
    await late.#oracle.orders.runAll()
    return late
  }

  /**
   * Runs the schedules.
   * @param first the first run, which shows what the calls use
   */
  async #explore(first: ManagedRun): Promise<Exploration | RaceReport> {
    const { separate, schedules: budget, requireExhaustive } = this.#options
    const maxSchedules = budget ?? raceDefaults.schedules
    const parts = await runSearchParts({
      attempt: async (strategy, isSample) => {
        const failure = await this.#attempt(strategy, {}, this.#found !== undefined)
        const { run } = this.#last as RaceExecution
        if (this.#isDisturbed(run)) return null
        this.#count(failure, isSample)
        return run.callClock
      },
      isOver: () => this.#isOver(),
      maxSchedules,
      maxSamples: maxSchedules,
      isBounded: budget === undefined && !requireExhaustive,
      usesServers: first.reached.has('server') || first.reached.has('handler'),
      areCallsSeparate: separate === true,
    })
    const { ordered, all, diverged } = parts
    const schedules = this.#schedules - this.#samples
    // Calls that start together read the same date, from which they may derive the same name or ID. In lockstep they also read later ones.
    const continuations = this.#mostTicks > 1 ? [() => 0, chooseOldest] : [() => 0]
    for (const choose of continuations)
      if (!separate && this.#found === undefined) this.#count(await this.#attempt({ choose }, { startsTogether: true }), true)
    if (this.#found !== undefined) {
      this.#found = { ...this.#found, ...(await this.#simplify(this.#found)) }
      return this.#explain(this.#found)
    }
    await this.#oracle.orders.recheckRefusals(this.#last as RaceExecution)

    const isExhausted = all?.isExhausted === true
    if (diverged > 0)
      this.#coverage.assumptions.add(
        `${plural(diverged, 'schedule')} did not repeat, so something is not reset by setup or is nondeterministic, such as a random delay or a timer that started before setup.`,
      )
    else if (!isExhausted) {
      const limit = elapsedMs() > this.#deadlineMs && schedules < maxSchedules ? 'timeMs' : 'schedules'
      const { sentence, isNormal } = describeRemainder(parts, schedules, limit)
      this.#coverage[isNormal ? 'untested' : 'assumptions'].add(sentence)
      // A test that passes shows no result, and this bound leaves even some orders at the servers untried.
      if (isNormal && !ordered?.isExhausted) console.log(`checkRaces: not tested: ${sentence}`)
    }
    if (parts.hasUntriedWakeUps)
      this.#coverage.notes.add('A call was started at only some of the microtasks in which one call wakes another.')
    const serverOrders = ordered && { schedules: ordered.schedules, exhausted: ordered.isExhausted || isExhausted }
    return { schedules, exhausted: isExhausted, ...(serverOrders && { serverOrders }), samples: this.#samples, oracle: this.#oracle }
  }

  /** Like `#runReplay`, with and without the timeouts that the schedule leaves behind. */
  async #replayWithLeftovers(replay: string): Promise<Exploration | RaceReport | undefined> {
    const early = await this.#runReplay(replay)
    if (early !== undefined && 'problem' in early) return early
    return (await this.#withLeftovers((late) => late.#runReplay(replay))) ?? early
  }

  /** Runs the schedule of a replay string. It returns `undefined` if the string does not fit, and the similar schedule has passed. */
  async #runReplay(replay: string): Promise<Exploration | RaceReport | undefined> {
    const failure = await this.#attempt(new ReplayStrategy(replay), { startsTogether: replay.startsWith('+') })
    const execution = this.#last as RaceExecution
    if (failure === null && execution.replay !== replay) return undefined
    this.#count(failure, false)
    if (this.#found !== undefined) return this.#explain(this.#found)
    await this.#oracle.orders.recheckRefusals(execution)
    return { schedules: 1, exhausted: false, oracle: this.#oracle }
  }

  #isOver(): boolean {
    return this.#schedules >= this.#lastSchedule || (this.#schedules > 0 && elapsedMs() > this.#deadlineMs)
  }

  /**
   * Returns whether a run must be discarded because a real timer has sent operations into it, as the maintenance of a job queue does.
   * Operations that recur in several runs in a row belong to the calls after all, and have only lost their context.
   */
  #isDisturbed(run: Run): boolean {
    if (this.#disturbances > maxDisturbances) return false
    if (hasAdoptedWork(run)) return ++this.#disturbances <= maxDisturbances
    if (this.#disturbances > 0)
      this.#coverage.untested.add(
        'The operations of a timer that started before setup, such as the maintenance of a queue, were left out; start it in setup if it works for the calls.',
      )
    this.#disturbances = 0
    return false
  }

  /** Counts a schedule of the search. A failure ends the search, but after a minor one it looks a little further for damaged data. */
  #count(failure: FailedExecution | null, isSample: boolean): void {
    if (isSample) this.#samples++
    const schedules = ++this.#schedules
    this.#coverage.add((this.#last as RaceExecution).run)
    if (failure === null) return
    this.#found = { ...failure, schedules }
    this.#lastSchedule = Math.min(this.#lastSchedule, schedules + (failure.problem.isMinor ? maxSchedulesAfterMinor : 0))
  }

  /** Looks for a failure that is as bad and easier to read. Only the simplest is confirmed, since that repeats the serial orders. */
  async #simplify(found: FailedExecution): Promise<FailedExecution> {
    const { execution, problem } = found
    if (problem.kind === 'stuck' || problem.followUp !== undefined || execution.run.startsTogether) return found
    const simplest = await simplifySchedule(execution.replay, async (replay) => {
      if (elapsedMs() > this.#deadlineMs) return null
      const candidate = await this.#executor.execute(new ReplayStrategy(replay), { expiryLimitMs: this.#oracle.orders.expiryLimitMs })
      const difference = await this.#oracle.findDifference(candidate)
      return difference?.kind === problem.kind && (problem.isMinor || !difference.isMinor) ? candidate.replay : null
    })
    if (execution.replay.startsWith(simplest)) return found
    return (await this.#attempt(new ReplayStrategy(simplest), {}, !problem.isMinor)) ?? found
  }

  /** Counts the samples apart from the schedules, as the result does. */
  #reportProgress(): void {
    const samples = this.#samples === 0 ? '' : ` and ${plural(this.#samples, 'sample')}`
    const work = `${plural(this.#schedules - this.#samples, 'schedule')}${samples}, ${plural(this.#serialRuns, 'serial run')} to learn the correct outcomes`
    this.#options.onProgress?.(this.#found === undefined ? work : `${work}; examining a race`)
  }

  async #attempt(strategy: SchedulingStrategy, settings: ExecutionSettings = {}, ignoresMinor = false): Promise<FailedExecution | null> {
    this.#reportProgress()
    const execution = await this.#executor.execute(strategy, { ...settings, expiryLimitMs: this.#oracle.orders.expiryLimitMs })
    this.#judged = execution
    const problem = await this.#oracle.findProblem(execution, ignoresMinor)
    this.#judged = undefined
    this.#last = execution
    this.#mostTicks = Math.max(this.#mostTicks, execution.run.callClock.ticks)
    const delays = execution.run.backgroundWork.leftoverDelaysMs
    if (delays.length > 0) getOrMake(this.#withTimeouts, `${delays.length} ${Math.max(...delays)}`, () => execution)
    if (problem === null) return null
    const doubt = this.#findDoubt(execution) ?? (problem.kind === 'outcome' ? this.#executor.clockExperiments.serialDoubt : undefined)
    if (doubt === undefined) return { execution: problem.followUp ?? execution, problem }
    // The search goes on, since another schedule may fail without any help from the clock.
    this.#coverage.addGap(doubt)
    return null
  }

  #findDoubt({ run }: RaceExecution): Gap | undefined {
    return this.#executor.databaseClock?.findDoubt(run)
  }

  /** Replays a failure to record its source locations, and builds the report. */
  async #explain(found: FoundFailure): Promise<RaceReport> {
    const { replay } = found.execution
    const again = await this.#attempt(new ReplayStrategy(replay), { startsTogether: replay.startsWith('+'), locates: true })
    const notes =
      again === null
        ? [
            'The failure did not occur again on replay, so something is nondeterministic or not controlled, such as a parallel test that uses the same data.',
          ]
        : []
    return { ...this.#report(again ?? found, found.schedules, notes), replay }
  }

  #report({ execution, problem }: FailedExecution, schedules: number, firstNotes: readonly string[]): RaceReport {
    const { run, outcome, replay } = execution
    const hasEarlyExpiry = run.log.some(({ event }) => event?.kind === 'earlyExpiry')
    const notes = [
      ...firstNotes,
      ...this.#coverage.listReplayNotes(),
      ...(hasEarlyExpiry
        ? ['A key expires early here, as it does if a call pauses or the key is old. Set maxPause: 0 to rule that out.']
        : []),
      ...(outcome.clock.mayShareDates ? ['The calls start together here, and may read the same time from the clock.'] : []),
      ...[this.#executor.databaseClock?.note ?? []].flat(),
      ...this.#oracle.review.listNotes(true),
    ]
    const reversed = (problem.kind === 'outcome' && problem.reversed) || []
    const serial = this.#oracle.orders.serialOutcomes.filter(({ order }) => respectsPrecedences(order, reversed))
    return { problem, fault: run.fault?.kind, log: run.log, outcome: this.#oracle.restrict(outcome), serial, replay, schedules, notes }
  }
}
