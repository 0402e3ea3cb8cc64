/**
 * Decides whether a schedule shows a race, by comparing it with runs in which the calls do not overlap. This file decides which of those
 * runs are needed. serial-runs.ts performs them, serial-patterns.ts learns what varies between them, and comparison.ts has the rules by
 * which an outcome must match them.
 *
 * A key that can expire may do so between two calls without any race, so those serial runs count for a schedule in which a key
 * expires. If `check` rejects one of them, the test evidently assumes that the key lives on, and the search does not let it expire.
 *
 * A background poller may also run between two calls. Those serial runs are tried only to explain a schedule in which it polls early.
 *
 * A call that is refused with a busy reply is like an aborted transaction: the orders without it count too. They run only when
 * needed.
 *
 * A *follow-up* is a further run derived from a schedule; see late-retry.ts and late-unlock.ts.
 */

import type { MergedCaveats } from '../../core/caveats.ts'
import { sortBy, uniqBy } from '../../core/collections.ts'
import { badOption } from '../../core/errors.ts'
import { createGap } from '../../core/gaps.ts'
import { formatCount } from '../../core/text/quantities.ts'
import { waitUntilNext } from '../../runtime/real-time.ts'
import { isUnsuccessful } from '../attempts.ts'
import { type ExecutionSettings, type RaceExecution, type RaceExecutor, raceDefaults } from '../executor.ts'
import type { AnyRaceOptions } from '../options.ts'
import { leasesOf } from '../scheduler/leases.ts'
import type { RaceLogEntry } from '../scheduler/types.ts'
import { ReplayStrategy } from '../search/replay-string.ts'
import { type ComparisonRules, compareExecution, hasState, listOmittable, type SerialViolation, selectPatterns } from './comparison.ts'
import { type Diagnosis, diagnose } from './diagnosis.ts'
import { OracleFindings } from './findings.ts'
import { describeRefusal } from './lasting-refusals.ts'
import { LateRetryProbe } from './late-retry.ts'
import { LateUnlockProbe } from './late-unlock.ts'
import { errorOf, type RaceOutcome } from './outcome.ts'
import type { RaceOutcomePattern } from './outcome-pattern.ts'
import { type CallPrecedence, describeReversal, listPrecedences } from './real-time-order.ts'
import { listNewServerErrors } from './refusal.ts'
import { maxProbes, SerialPatterns } from './serial-patterns.ts'
import { extendVariant, SerialRunner, type SerialVariant } from './serial-runs.ts'
import { containsWholeSeconds } from './text-pattern.ts'

/** The reasons why some keys never expire early, as clauses. */
const expiryObstacles = {
  stuck: 'a call does not finish if one expires between calls',
  checkFails: 'check fails if one expires between calls; fix that if it is a bug, or else make the test allow it',
  tooMany: 'they can expire between calls in too many ways',
}
type ExpiryObstacle = keyof typeof expiryObstacles

export interface SerialOutcome {
  /** The names of the calls, in the order in which they ran. */
  readonly order: readonly string[]
  readonly pattern: RaceOutcomePattern
  /** The steps of a run in this order. */
  readonly log: readonly RaceLogEntry[]
}

/** A run that may match only the serial orders in which these pairs of calls keep their order. */
interface OrderedExecution extends RaceExecution {
  readonly precedences?: readonly CallPrecedence[]
}

/** The reason why a schedule is a race. */
export type RaceProblem = SerialViolation &
  Diagnosis & {
    /** The run to report, if the problem shows in a follow-up of the schedule. It has the schedule's replay string. */
    readonly followUp?: RaceExecution
  }

/** The most serial orders to run if the test has a `check`. They then only show which errors are normal, so a sample is enough. */
const maxOrdersWithCheck = 24
/** The replays in which a schedule must change extra rows to be a race, if no other process has been seen to write. */
const minReplaysForExtraRows = 3
/** The replays in which a schedule must use the wrong fixture to be a race. A fair choice of two does that once in 16 million times. */
const maxReplaysForFixtures = 24
/**
 * The most variants of a serial order that run in advance, since there can be exponentially many. Further ones run only to explain an
 * outcome, up to `maxDeferredVariants` in a search.
 */
const maxVariantsPerOrder = 32
const maxDeferredVariants = 256

export class SerialOracle {
  readonly #options: AnyRaceOptions
  readonly #rules: ComparisonRules
  readonly #executor: RaceExecutor
  readonly #runner: SerialRunner
  readonly #serial: SerialPatterns
  readonly #lateRetries: LateRetryProbe
  readonly #lateUnlocks: LateUnlockProbe
  readonly #findings: OracleFindings = new OracleFindings()
  /** The latest log of each order, by that order as JSON. */
  readonly #logs: Map<string, readonly RaceLogEntry[]> = new Map()
  /** The variants of serial runs that have yet to run. The key of each is its order and answers as JSON. */
  readonly #deferred: Map<string, SerialVariant> = new Map()
  /** The sets of calls, as JSON, without which the orders have run since the last `runSerialOrders`. */
  readonly #omissions: Set<string> = new Set()
  /** Caches the result of `#isRepeatable` for each call name. */
  readonly #repeatable: Map<string, boolean> = new Map()
  #deferredBudget: number = maxDeferredVariants
  /** The shortest time to live whose expiry the test does not allow, and a clause that says why. */
  #expiryLimit: { readonly ttlMs: number; readonly reason: ExpiryObstacle } | undefined
  /** Whether the operations of the calls, or their results, differ between the latest runs of the serial orders. */
  #doOperationsDependOnOrder = false
  /** The sets of omittable calls, as JSON, whose orders have run in two different seconds. */
  readonly #spanningSeconds: Set<string> = new Set()

  /** @param onSerialRun is called before each serial run */
  constructor(options: AnyRaceOptions, executor: RaceExecutor, onSerialRun: () => void) {
    this.#options = options
    this.#rules = {
      calls: Object.keys(options.calls),
      hasCheck: options.check !== undefined,
      retries: options.retry !== false,
      ignoresResults: options.results?.ignore === true,
    }
    this.#executor = executor
    const counted = new Set<string>()
    this.#runner = new SerialRunner(executor, this.#rules.calls, this.#findings, counted, onSerialRun)
    this.#serial = new SerialPatterns(executor, this.#runner, this.#rules, this.#findings, counted)
    this.#lateRetries = new LateRetryProbe(executor)
    this.#lateUnlocks = new LateUnlockProbe(executor)
  }

  /** Keys with this time to live or more must not expire early. */
  get expiryLimitMs(): number {
    return this.#expiryLimit?.ttlMs ?? Number.POSITIVE_INFINITY
  }

  /** The latest outcome of each order in which no key expires. */
  get serialOutcomes(): SerialOutcome[] {
    return this.#serial
      .list()
      .flatMap(({ order, isPlain, patterns }) =>
        !isPlain || this.#listOmitted(order).length > 0
          ? []
          : patterns.slice(-1).map((pattern) => ({ order, pattern, log: this.#logs.get(JSON.stringify(order)) ?? [] })),
      )
  }

  get unseen(): string[] {
    return this.#serial.unseen
  }

  get untested(): string[] {
    return this.#serial.untested
  }

  restrict(outcome: RaceOutcome): RaceOutcome {
    return this.#serial.restrict(outcome)
  }

  /** @param isBrief whether the notes are for the report of a race */
  listNotes(isBrief: boolean): string[] {
    return this.#findings.listNotes(this.#rules.hasCheck ? [] : this.#listPatterns(), isBrief)
  }

  /** Returns the caveats of a search without a race. */
  listCaveats(): MergedCaveats {
    const [gaps, warnings] = [this.#findings.listGaps(this.#rules.hasCheck), this.#findings.listWarnings()]
    if (this.#expiryLimit === undefined) return { gaps, warnings, untested: [] }
    const { ttlMs, reason } = this.#expiryLimit
    const cause = `Keys that live ${formatCount(ttlMs)} ms or more never expired early, because ${expiryObstacles[reason]}.`
    // A correct `check` often assumes that no key expires, as that of a rate limiter does.
    if (reason !== 'stuck') return { gaps, warnings, untested: [cause] }
    return { gaps: [...gaps, createGap('stuck-after-expiry', { cause })], warnings, untested: [] }
  }

  /** Returns whether the calls change anything: stored data, effects, or what an operation or a call returns in another order. */
  async findsChange(): Promise<boolean> {
    const patterns = this.serialOutcomes.map(({ pattern }) => pattern)
    const [first] = patterns
    if (first === undefined || patterns.some(({ outcome }) => !this.#serial.matches(first, outcome))) return true
    if (Object.keys(first.outcome.state).some((name) => name !== 'observed')) return true
    if (this.#options.observe === undefined && !this.#rules.hasCheck) return false
    // The calls may preserve the observed value, as they do a total.
    if (this.#doOperationsDependOnOrder) return true
    const settings = { isSerial: true, omitted: this.#rules.calls, limitsObserve: true }
    // `observe` may fail without the data that the calls create.
    const idle = await this.#executor.execute({ choose: () => 0 }, settings).catch(() => this.#options.signal?.throwIfAborted())
    return idle === undefined || idle.checkFailure !== null || !this.#serial.matches(first, idle.outcome, true)
  }

  /** Performs the first run of a search, whose outcome is not compared. */
  warmUp(): Promise<RaceExecution> {
    return this.#runner.warmUp()
  }

  /** @throws LastingRefusalError if a call that a run has refused no longer succeeds serially either */
  async recheckRefusals(execution: RaceExecution): Promise<void> {
    for (const name of this.#listRefused(execution)) await this.#runner.requireSuccess(name)
  }

  /** Returns whether a run has refused a call in a way that no serial run has shown to be normal. */
  hasUnusualRefusal(execution: RaceExecution): boolean {
    const { results, clock } = execution.outcome
    const isUsual = (name: string): boolean =>
      // A call that discards its response has the same result if a limiter refuses it.
      describeRefusal(execution, name) !== 'status 429' &&
      this.#listPatterns().some((pattern) => pattern.hasResult(results[name] ?? null, clock))
    return !this.#listRefused(execution).every(isUsual)
  }

  #listRefused(execution: RaceExecution): string[] {
    return this.#rules.calls.filter((name) => describeRefusal(execution, name) !== undefined)
  }

  /**
   * Runs the serial orders, and adds their outcomes to the accepted ones.
   * @param includesExpiries whether to run the variants in which keys expire, which only a schedule with an expiry may match
   * @throws Error if the test fails without concurrency, or checks nothing
   */
  async runSerialOrders(includesExpiries: boolean = true): Promise<void> {
    const { calls: names, hasCheck } = this.#rules
    const countedBefore = this.#serial.counted.size
    const hidden = new Set<string>()
    const operations = new Set<string>()
    let [count, haveAllThrown] = [0, true]
    for (const order of permutations(names)) {
      if (hasCheck && count++ === maxOrdersWithCheck) break
      const plain = await this.#runner.run(order, [])
      const { stuck, checkFailure, run } = plain.execution
      const recovery = run.calls[names.length]?.outcome
      if (recovery?.isError) throw recovery.value
      const failure = stuck.length > 0 ? `${stuck.join(' and ')} did not finish` : checkFailure?.message
      if (failure !== undefined) {
        await this.recheckRefusals(plain.execution)
        throw new Error(`checkRaces: the test fails without concurrency (${order.join(', then ')}): ${failure}`, {
          cause: checkFailure?.cause,
        })
      }
      for (const io of [...run.uncontrolled, ...run.unseen]) hidden.add(io)
      haveAllThrown &&= run.calls.slice(0, names.length).every(({ outcome }) => outcome?.isError)
      this.#logs.set(JSON.stringify(order), run.log)
      operations.add(JSON.stringify(sortBy(run.log, ({ call }) => call).map(({ text, result }) => [text, result])))
      await this.#serial.learn(order, [], plain.execution.outcome)
      await this.#runVariants(order, plain.ttls, includesExpiries)
    }
    this.#doOperationsDependOnOrder = operations.size > 1
    this.#omissions.clear()
    if (this.#serial.counted.size > countedBefore) {
      this.#serial.clear()
      return this.runSerialOrders()
    }
    const outcomes = this.#listPatterns().map(({ outcome }) => outcome)
    const [first = ''] = names
    if (haveAllThrown)
      throw badOption(`checkRaces: nothing was checked, because every call fails: ${first} throws ${errorOf(outcomes[0]?.results[first])}`)
    if (!hasCheck && !outcomes.some(hasState)) requireComparableResults(outcomes, [...hidden], this.#options)
  }

  /** Returns why a schedule or one of its follow-ups is a race, or `null`. */
  async findProblem(schedule: RaceExecution, ignoresMinor = false): Promise<RaceProblem | null> {
    for await (const execution of this.#followUp(schedule)) {
      const problem = await this.#confirmProblem(execution, ignoresMinor)
      // No fresh serial run has confirmed these verdicts.
      if (problem === null ? this.#listRefused(execution).length === this.#rules.calls.length : problem.kind === 'check')
        await this.recheckRefusals(execution)
      if (problem !== null)
        return { ...problem, ...(await this.#diagnose(execution, problem)), ...(execution !== schedule && { followUp: execution }) }
    }
    if (this.#rules.hasCheck && schedule.run.fault === undefined) {
      const serial = this.#listPatterns().map(({ outcome }) => outcome)
      // The outcome of a run that passes `check` has only the errors.
      const results = Object.fromEntries(schedule.run.calls.map(({ name, outcome }) => [name, outcome?.value]))
      for (const name of listNewServerErrors(results, serial))
        if (!schedule.inspected.has(name) && !schedule.conflicts.includes(name)) this.#findings.unreadFailures.add(name)
    }
    if (!ignoresMinor) this.#findings.reversal ??= await this.#findReversal(schedule)
    return null
  }

  /** Returns a warning if an acceptable schedule matches only serial orders that contradict real time. */
  async #findReversal(schedule: RaceExecution): Promise<string | undefined> {
    const { run, outcome, replay } = schedule
    const precedences = listPrecedences(run)
    // A retry takes effect after its call has started, and a lagging replica is stale by definition.
    if (this.#rules.hasCheck || run.fault !== undefined || precedences.length === 0) return undefined
    const execution = { ...schedule, precedences }
    if (this.#compare(execution) === null) return undefined
    // Work that outlasts its call, such as an entry in an audit log, promises no order unless a result shows it.
    const hasResults = (pattern: RaceOutcomePattern): boolean => this.#rules.ignoresResults || pattern.compare(outcome).results.length === 0
    const isDeferred = run.trace.some(({ isDetached }) => isDetached)
    if (isDeferred && this.#serial.list(precedences).some(({ patterns }) => patterns.some(hasResults))) return undefined
    if ((await this.#confirmProblem(execution, false)) === null) return undefined
    const reversed = precedences.find((pair) => this.#compare({ ...schedule, precedences: [pair] }) !== null)
    return describeReversal(reversed === undefined ? precedences : [reversed], replay)
  }

  /** Compares a run with the serial runs so far. Unlike `findProblem`, it does not confirm a difference with fresh ones. */
  findDifference(execution: RaceExecution): Promise<SerialViolation | null> {
    return this.#compareWithOmissions(execution)
  }

  /** Like `findDifference`, but runs nothing. */
  peekDifference(execution: RaceExecution): SerialViolation | null {
    return this.#compare(execution)
  }

  /** Yields the runs by which a schedule is judged: itself or its repetition with a last retry, and then those that probe a late unlock. */
  async *#followUp(schedule: RaceExecution): AsyncGenerator<RaceExecution> {
    yield schedule.hasExhaustedRetries ? await this.#retryLate(schedule) : schedule
    const { lateUnlock } = leasesOf(schedule.run)
    if (lateUnlock === undefined) return
    this.#findings.lateUnlock ??= lateUnlock
    const { maxPause = raceDefaults.maxPause } = this.#options
    if (lateUnlock.ttlMs <= maxPause && lateUnlock.ttlMs < this.expiryLimitMs) yield* this.#lateUnlocks.runFollowUps(schedule, lateUnlock)
  }

  async #retryLate(schedule: RaceExecution): Promise<RaceExecution> {
    const isTemporary = await this.#isRepeatable(schedule.run.fault?.call.name as string)
    const passes = async (execution: RaceExecution): Promise<boolean> =>
      !(isTemporary && execution.hasExhaustedRetries) && (await this.#compareWithOmissions(execution)) === null
    if (await passes(schedule)) return schedule
    const followUp = await this.#lateRetries.runFollowUp(schedule, this.expiryLimitMs, passes)
    if (isTemporary || (await passes(followUp))) return followUp
    // The schedule may have failed only because the serial runs were stale.
    return (await this.#confirmProblem(schedule, false)) === null ? schedule : followUp
  }

  /** Returns whether a call succeeds twice in a row after all other calls. A refusal of its retry then cannot mean "already done". */
  async #isRepeatable(name: string): Promise<boolean> {
    if (!this.#repeatable.has(name)) {
      const order = sortBy(this.#rules.calls, (other) => other === name)
      const { run, conflicts } = (await this.#runner.run(order, [], { repeated: name })).execution
      const outcome = run.calls.find((call) => call.name === name)?.outcome
      this.#repeatable.set(name, outcome?.isError === false && !isUnsuccessful(outcome.value) && !conflicts.includes(name))
    }
    return this.#repeatable.get(name) === true
  }

  #diagnose(execution: RaceExecution, violation: SerialViolation): Promise<Diagnosis> {
    return diagnose(execution, violation, {
      options: this.#options,
      rules: this.#rules,
      patterns: this.#listPatterns(),
      passesIgnoringResults: () => this.#compare(execution, { ...this.#rules, ignoresResults: true }) === null,
      passesWithConflicts: async (conflicts) =>
        (await this.#compareWithOmissions({ ...execution, conflicts }, { limitsObserve: true })) === null,
    })
  }

  /**
   * Returns why a run is a race, or `null`. A difference from the serial outcomes counts only against fresh serial runs: an outcome
   * may depend on the wall clock, and a time in whole seconds looks fixed until a run in a later second shows otherwise.
   */
  async #confirmProblem(execution: OrderedExecution, ignoresMinor: boolean): Promise<SerialViolation | null> {
    const problem = await this.#compareWithOmissions(execution)
    if (problem === null && execution.conflicts.length > 0 && this.#compare({ ...execution, conflicts: [] }) !== null)
      for (const name of execution.conflicts) this.#findings.aborted.add(name)
    if (problem?.isMinor && ignoresMinor) return null
    if (problem?.kind !== 'outcome' && problem?.kind !== 'threw') return problem
    if (problem.kind === 'outcome' && (await this.#explainByOtherWriter(execution))) return null
    const mayBeVariant =
      execution.run.hasExpiredKey || execution.run.backgroundWork.hasStartedJob || execution.run.backgroundWork.earlyPolls > 0
    if (mayBeVariant && (await this.#explainByVariant(execution))) return null
    const { results, state, clock } = execution.outcome
    const hasReadSkippedTime = execution.run.nowMs > 0 && execution.run.callClock.ticks > 0
    // The orders without some calls first run after the schedule, so all their runs may lie in one later second.
    const omittable = listOmittable(execution, this.#rules)
    if (
      !this.#spanningSeconds.has(JSON.stringify(omittable)) &&
      (clock.virtualMs > 0 || omittable.length > 0) &&
      (hasReadSkippedTime || containsWholeSeconds(JSON.stringify([results, state])))
    ) {
      this.#spanningSeconds.add(JSON.stringify(omittable))
      await waitUntilNext(1000)
    }
    await this.runSerialOrders(execution.run.hasExpiredKey)
    let confirmed = await this.#compareWithOmissions(execution)
    for (let hasWidened = true; confirmed !== null && hasWidened; confirmed = this.#compare(execution))
      hasWidened = await this.#widenByReplay(execution)
    if (confirmed !== null && (await this.#explainByChoiceOfFixture(execution))) return null
    const hasUntriedVariants = [...this.#deferred.values()].some(({ polls }) => polls <= execution.run.backgroundWork.earlyPolls)
    if (confirmed !== null && mayBeVariant && hasUntriedVariants) this.#findings.hasUntriedVariants = true
    return confirmed?.isMinor && ignoresMinor ? null : confirmed
  }

  /**
   * Replays a failing schedule to find its varying fields, and returns whether less is compared from now on. A field must vary between the
   * serial runs too. If it varies only in the schedule, it shows the race, and if it varies only in the serial runs, that was by chance.
   */
  async #widenByReplay(execution: OrderedExecution): Promise<boolean> {
    if (this.#rules.hasCheck) return false
    let hasPassed = false
    const repeat = async (): Promise<RaceOutcome> => {
      const [again, passes] = await this.#replay(execution)
      hasPassed ||= passes
      return this.#serial.restrict(again.outcome)
    }
    const outcomes = [this.#serial.restrict(execution.outcome), await repeat()]
    // The schedule may have met a rare value, which the serial runs have yet to show.
    for (let i = 0; hasPassed && i < maxProbes && this.#serial.listVariations().length === 0; i++) await this.runSerialOrders()
    // A word of a varying field may be stable by chance in the few runs of an order.
    const hasFewRuns = (): boolean =>
      this.#serial
        .list()
        .some(({ order, isPlain, outcomes }) => isPlain && this.#listOmitted(order).length === 0 && outcomes.length <= maxProbes)
    while (this.#serial.varying.all.length > 0 && hasFewRuns()) await this.runSerialOrders()
    const fresh = this.#serial.listVariations()
    if (fresh.length > 0) await waitUntilNext(1000)
    const candidates = uniqBy([...fresh, ...this.#serial.varying.all], ({ name }) => name)
    return this.#serial.widen(await this.#serial.selectVarying(candidates, outcomes, repeat), hasPassed)
  }

  /** Runs a schedule again, and returns that run and whether it passes with the same steps. */
  async #replay({ replay, run, precedences = [] }: OrderedExecution): Promise<[again: RaceExecution, hasPassed: boolean]> {
    const settings = { expiryLimitMs: this.expiryLimitMs, startsTogether: run.startsTogether }
    const again = await this.#executor.execute(new ReplayStrategy(replay), settings)
    // A follow-up has the replay string of its schedule, but other steps.
    const [steps, repeatedSteps] = [run, again.run].map(({ trace }) => String(trace.map(({ id }) => id)))
    return [again, steps === repeatedSteps && this.#compare({ ...again, precedences }) === null]
  }

  /**
   * Returns whether a run fails only because of rows that its calls do not account for, such as those of a parallel test. That is so if it
   * has a serial outcome apart from extra rows, and a replay passes in which every statement affects as many rows.
   */
  async #explainByOtherWriter(execution: OrderedExecution): Promise<boolean> {
    const outcome = this.#serial.restrict(execution.outcome)
    const tables = this.#listPatterns()
      .filter((pattern) => this.#rules.ignoresResults || pattern.compare(outcome).results.length === 0)
      .flatMap((pattern) => pattern.listTablesWithExtraRows(outcome))
    const listCounts = ({ run }: RaceExecution): string => String(run.log.map(({ result = '' }) => /^[\d,]+ rows?\b/.exec(result)))
    for (let i = 0; tables.length > 0 && i < (this.#findings.disturbed.size > 0 ? maxProbes : minReplaysForExtraRows); i++) {
      const [again, hasPassed] = await this.#replay(execution)
      if (!hasPassed || listCounts(again) !== listCounts(execution)) continue
      for (const name of tables) this.#findings.disturbed.add(name)
      return true
    }
    return false
  }

  /**
   * Returns whether a run fails only because it uses other fixtures than the serial runs, although any will do. That is so if a replay
   * shows the choice to be by chance, or if a statement asks for whichever rows are not locked.
   */
  async #explainByChoiceOfFixture(execution: OrderedExecution): Promise<boolean> {
    if (!this.#serial.passesWithAnyFixtures(() => this.#compare(execution) === null)) return false
    this.#serial.varying.areFixturesInterchangeable = execution.run.log.some(({ text }) => /\bskip\s+locked\b/i.test(text))
    for (let i = 0; i < maxReplaysForFixtures && !this.#serial.varying.areFixturesInterchangeable; i++)
      [, this.#serial.varying.areFixturesInterchangeable] = await this.#replay(execution)
    return this.#serial.varying.areFixturesInterchangeable
  }

  /** Runs deferred variants until one explains a schedule, and returns whether one does. */
  async #explainByVariant(execution: OrderedExecution): Promise<boolean> {
    for (const [key, variant] of this.#deferred) {
      if (variant.polls > execution.run.backgroundWork.earlyPolls) continue
      if (this.#deferredBudget-- <= 0) break
      this.#deferred.delete(key)
      for (const next of await this.#runVariant(variant)) this.#defer(next)
      if (this.#compare(execution) === null) return true
    }
    return false
  }

  /** Like `#compare`, but first runs as many of the orders without the omittable calls as it takes to explain the outcome. */
  async #compareWithOmissions(execution: OrderedExecution, settings: ExecutionSettings = {}): Promise<SerialViolation | null> {
    let problem = this.#compare(execution)
    if (this.#rules.hasCheck || problem?.kind === 'stuck') return problem
    for (const omitted of listSubsets(listOmittable(execution, this.#rules))) {
      if (problem === null || omitted.length === 0 || this.#omissions.has(JSON.stringify(omitted))) continue
      this.#omissions.add(JSON.stringify(omitted))
      for (const order of permutations(this.#listOmitted(omitted))) {
        // The other calls or `observe` may fail without the omitted calls. Such an order explains nothing.
        const plain = await this.#runner.run(order, [], settings).catch(() => this.#options.signal?.throwIfAborted())
        if (plain === undefined || plain.execution.stuck.length > 0) continue
        await this.#serial.learn(order, [], plain.execution.outcome)
        for (const variant of extendVariant(order, [], plain.ttls)) this.#defer(variant)
      }
      problem = this.#compare(execution)
    }
    return problem
  }

  /** Compares a run with the serial runs so far, and keeps the notes of the comparison. */
  #compare(execution: OrderedExecution, rules: ComparisonRules = this.#rules): SerialViolation | null {
    const restricted = { ...execution, outcome: this.#serial.restrict(execution.outcome) }
    const { violation, reworded, assumed } = compareExecution(restricted, this.#serial.list(execution.precedences), rules)
    for (const name of reworded) this.#findings.reworded.add(name)
    for (const pattern of assumed) this.#findings.assumed.add(pattern)
    return violation
  }

  /** Lists the outcomes of the orders that have all calls, with and without expiries. */
  #listPatterns(): RaceOutcomePattern[] {
    return selectPatterns(this.#serial.list(), this.#rules.calls, true, [])
  }

  /** Runs an order once for each way in which keys can expire between its calls, and jobs can be postponed. `ttls` are those of the plain run. */
  async #runVariants(order: readonly string[], ttls: readonly number[], includesExpiries: boolean): Promise<void> {
    const queue = extendVariant(order, [], ttls)
    let count = 0
    for (const variant of queue) {
      if (variant.ttlMs > 0 && !includesExpiries) continue
      if (variant.polls === 0 && count++ < maxVariantsPerOrder) queue.push(...(await this.#runVariant(variant)))
      // A failure of `check` is never compared with further variants, so an expiry that it may reject must not happen.
      else if (this.#rules.hasCheck && variant.ttlMs > 0) this.#limitExpiries(variant.ttlMs, 'tooMany')
      else this.#defer(variant)
    }
  }

  /** Learns the outcome of a variant, and returns those that extend it. */
  async #runVariant({ order, answers, ttlMs }: SerialVariant): Promise<SerialVariant[]> {
    if (ttlMs >= this.expiryLimitMs) return []
    const { execution, ttls } = await this.#runner.run(order, answers)
    if (execution.stuck.length > 0 || execution.checkFailure !== null) {
      this.#limitExpiries(ttlMs, execution.stuck.length > 0 ? 'stuck' : 'checkFails')
      return []
    }
    const hasExpiry = answers.some((answer, at) => answer && (ttls[at] ?? 1) > 0)
    await this.#serial.learn(order, answers, execution.outcome, hasExpiry)
    return extendVariant(order, answers, ttls)
  }

  #defer(variant: SerialVariant): void {
    if (!this.#serial.has(variant)) this.#deferred.set(JSON.stringify([variant.order, variant.answers]), variant)
  }

  #limitExpiries(ttlMs: number, reason: ExpiryObstacle): void {
    if (ttlMs > 0 && ttlMs < this.expiryLimitMs) this.#expiryLimit = { ttlMs, reason }
  }

  #listOmitted(order: readonly string[]): string[] {
    return this.#rules.calls.filter((name) => !order.includes(name))
  }
}

/**
 * Rejects a search that has neither `check` nor any data, unless it can compare the results of the calls.
 * @param hidden the I/O and the writes that the search cannot see, as noun phrases
 * @throws UserError `bad-option`
 */
function requireComparableResults(outcomes: readonly RaceOutcome[], hidden: readonly string[], { results, faults }: AnyRaceOptions): void {
  const cause = hidden.length === 0 ? '' : `. The search cannot see ${hidden.join(', ')}`
  if (results?.ignore)
    throw badOption(
      `checkRaces: nothing was checked, because results.ignore is set and the calls have no stored data or effects; give observe${cause}`,
    )
  if (outcomes.every((outcome) => Object.values(outcome.results).every((value) => value === null)))
    throw badOption(`checkRaces: nothing was checked, because the calls return and store nothing; give check or observe${cause}`)
  if (faults?.crash || faults?.lostReply || faults?.duplicate)
    throw badOption(
      `checkRaces: the faults were not checked, because the calls have no stored data or effects; give check or observe${cause}`,
    )
}

/** Lists all subsets, from the whole set to the empty one. */
function listSubsets<T>(items: readonly T[]): T[][] {
  return items.reduce<T[][]>((subsets, item) => subsets.flatMap((subset) => [[...subset, item], subset]), [[]])
}

function* permutations<T>(items: readonly T[]): Generator<T[]> {
  if (items.length === 0) yield []
  for (const [i, first] of items.entries()) for (const rest of permutations(items.toSpliced(i, 1))) yield [first, ...rest]
}
