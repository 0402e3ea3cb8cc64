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
 * A *follow-up* is a further run derived from a schedule; see late-retry.ts and late-unlock.ts. excuses.ts has the reasons
 * why a run may differ without a race, and first-use.ts judges the first run.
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
import { findBrokenTie, listChangedNumbers } from './changed-numbers.ts'
import {
  type Comparison,
  type ComparisonRules,
  compareExecution,
  hasState,
  listOmittable,
  maxCallsInAllOrders,
  type SerialViolation,
  selectPatterns,
} from './comparison.ts'
import { type Diagnosis, diagnose } from './diagnosis.ts'
import { isEffectName } from './effects.ts'
import { findDisturbedTables, findFreeChoice, type ScheduleRerun } from './excuses.ts'
import { OracleFindings } from './findings.ts'
import { type FirstUseWork, findFirstUseViolation, findLastingViolation, listFirstUseWork } from './first-use.ts'
import type { FixtureScope } from './fixtures.ts'
import { describeRefusal, LastingRefusalError } from './lasting-refusals.ts'
import { LateRetryProbe } from './late-retry.ts'
import { LateUnlockProbe } from './late-unlock.ts'
import { errorOf, type RaceOutcome } from './outcome.ts'
import type { OutcomeDifference, RaceOutcomePattern } from './outcome-pattern.ts'
import { type CallPrecedence, listPrecedences } from './real-time-order.ts'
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

/** Ends a search whose test fails in a serial order. */
export class SerialFailure extends Error {
  readonly #execution: RaceExecution

  constructor(order: readonly string[], execution: RaceExecution) {
    const { stuck, checkFailure } = execution
    const failure = stuck.length > 0 ? `${stuck.join(' and ')} did not finish` : checkFailure?.message
    super(`checkRaces: the test fails without concurrency (${order.join(', then ')}): ${failure}`, { cause: checkFailure?.cause })
    this.#execution = execution
  }

  /** Returns the violation of the first run that has caused this failure, or `null`. */
  traceTo(first: RaceExecution): SerialViolation | null {
    return findLastingViolation(first, this.#execution)
  }
}

/** The most serial orders to run if the test has a `check`. They are all the orders of `maxCallsInAllOrders` calls. */
const maxOrdersWithCheck = 24
/** The replays in which a schedule must change extra rows to be a race, if no other process has been seen to write. */
const minReplaysForExtraRows = 3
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

  /** Whether all of the outcomes is compared. */
  get isComplete(): boolean {
    return this.#serial.isComplete
  }

  restrict(outcome: RaceOutcome): RaceOutcome {
    return this.#serial.restrict(outcome)
  }

  /** @param isBrief whether the notes are for the report of a race */
  listNotes(isBrief: boolean): string[] {
    return this.#findings.listNotes(this.#rules.hasCheck ? [] : this.#listPatterns(), isBrief)
  }

  /** Returns the caveats of a search without a race, and the writes that it has not compared, as noun phrases. */
  async listCaveats(): Promise<MergedCaveats & { readonly unseen: readonly string[] }> {
    const numbers = await this.#listHiddenNumbers()
    const unseen = [...this.#serial.unseen, ...numbers.map((name) => `${name}, a number that varies between serial runs`)]
    const caveats = {
      gaps: this.#findings.listGaps(this.#rules.hasCheck),
      warnings: [],
      untested: this.#serial.listUntested(numbers),
      unseen,
    }
    if (this.#expiryLimit === undefined) return caveats
    const { ttlMs, reason } = this.#expiryLimit
    const cause = `Keys that live ${formatCount(ttlMs)} ms or more never expired early, because ${expiryObstacles[reason]}.`
    // A correct `check` often assumes that no key expires, as that of a rate limiter does.
    if (reason === 'stuck') caveats.gaps.push(createGap('stuck-after-expiry', { cause }))
    else caveats.untested.push(cause)
    return caveats
  }

  /** Lists the varying fields in which a race can hide. */
  async #listHiddenNumbers(): Promise<string[]> {
    const { offset } = this.#serial.ties
    if (this.#rules.hasCheck || !this.#listPatterns().some(({ outcome }) => hasState(outcome))) return [...offset]
    const runSerially = async (): Promise<RaceExecution> =>
      (await this.#runner.run(this.#rules.calls, [], { observesSetup: true })).execution
    return listChangedNumbers(
      this.#serial.varying.all.map(({ name }) => name),
      runSerially,
    )
  }

  /**
   * Returns whether the data depends on whether the timers that a call leaves behind fire before the next call or after it, although the
   * results do not. Both are serial orders, so a lost update would pass for one of them.
   */
  async dependsOnLeftovers(): Promise<boolean> {
    for (const { order } of this.#rules.hasCheck ? [] : this.serialOutcomes) {
      const outcome = this.#serial.restrict((await this.#runner.run(order, [], { awaitsLeftovers: true })).execution.outcome)
      const differences = this.#listPatterns().map((pattern) => pattern.compare(outcome))
      const comparable = differences.filter(({ results }) => results.length === 0)
      // A write that is debounced has fewer effects.
      const hasOtherData = ({ actualState, expectedState }: OutcomeDifference): boolean =>
        ![...actualState, ...expectedState].every(isEffectName)
      if (comparable.length > 0 && comparable.every(hasOtherData)) return true
    }
    return false
  }

  /** Returns whether the calls change anything: stored data, effects, or what an operation or a call returns in another order. */
  async findsChange(): Promise<boolean> {
    const patterns = this.serialOutcomes.map(({ pattern }) => pattern)
    const [first] = patterns
    if (first === undefined || patterns.some(({ outcome }) => !this.#serial.matches(first, outcome))) return true
    if (Object.keys(first.outcome.state).some((name) => name !== 'observed')) return true
    if (this.#options.observe === undefined && !this.#rules.hasCheck) return false
    const isStored = ({ request, error, isEmpty }: RaceLogEntry): boolean =>
      request?.kind !== 'function' && request?.kind !== 'url' && Boolean(request?.writes.length) && error === undefined && !isEmpty
    if (this.#rules.hasCheck && this.serialOutcomes.some(({ log }) => log.some(isStored))) return true
    // The calls may preserve the observed value, as they do a total.
    if (this.#doOperationsDependOnOrder) return true
    const settings = { isSerial: true, omitted: this.#rules.calls, limitsObserve: true }
    // `observe` may fail without the data that the calls create.
    const idle = await this.#executor.execute({ choose: () => 0 }, settings).catch(() => this.#options.signal?.throwIfAborted())
    return idle === undefined || idle.checkFailure !== null || !this.#serial.matches(first, idle.outcome, true)
  }

  /** Runs the calls in their given order without comparing the outcome, since a later call may initialize what the first run has not. */
  async warmUp(): Promise<void> {
    await this.#runner.run(this.#rules.calls, [])
  }

  /**
   * Returns why the first run of a search is a race, or `null`, and the work that only it has done.
   * @param again a later run of the same schedule. Its work is normal too, such as an insertion that a conflict undoes.
   */
  judgeFirstRun(
    execution: RaceExecution,
    again?: RaceExecution,
  ): { readonly violation: SerialViolation | null; readonly work: readonly FirstUseWork[] } {
    const first = { ...execution, outcome: this.#serial.restrict(execution.outcome) }
    const serial = this.serialOutcomes.map(({ pattern, log }) => ({ outcome: pattern.outcome, log }))
    if (again !== undefined) serial.push({ outcome: this.#serial.restrict(again.outcome), log: again.run.log })
    const work = listFirstUseWork({ outcome: first.outcome, log: first.run.log }, serial)
    return { violation: findFirstUseViolation(first, work, this.#serial.list(), this.#rules), work }
  }

  /**
   * @param repeat runs the schedule of the first run again
   * @throws LastingRefusalError if a call has succeeded only in the first run, which has used up something that `setup` does not reset
   */
  async recheckSuccesses(first: RaceExecution, repeat: () => Promise<RaceExecution>): Promise<void> {
    const names = this.#rules.calls.filter((name) => describeRefusal(first, name) === undefined && !this.#runner.hasSucceeded(name))
    if (names.length === 0) return
    const again = await repeat()
    for (const name of names) {
      const refusal = describeRefusal(again, name)
      if (refusal !== undefined) throw new LastingRefusalError(name, this.#rules.calls, refusal)
    }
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
   * @throws SerialFailure, or UserError if the test checks nothing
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
      if (stuck.length > 0 || checkFailure !== null) {
        await this.recheckRefusals(plain.execution)
        throw new SerialFailure(order, plain.execution)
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
    const ordered = this.#orderInRealTime(schedule)
    const violation = ordered && (await this.#confirmProblem(ordered, ignoresMinor))
    if (!violation) return null
    const precedences = listPrecedences(schedule.run)
    const pair = precedences.find((one) => this.#compare({ ...schedule, precedences: [one] }) !== null)
    const remedies = ['If a stale outcome is acceptable, give check to state what must hold.']
    return { kind: 'outcome', isMinor: violation.isMinor === true, reversed: pair === undefined ? precedences : [pair], remedies }
  }

  /** Returns an acceptable schedule with its precedences, if it matches only serial orders that contradict them. */
  #orderInRealTime(schedule: RaceExecution): OrderedExecution | undefined {
    const { run, outcome } = schedule
    const precedences = listPrecedences(run)
    // A retry takes effect after its call has started, and a lagging replica is stale by definition.
    if (this.#rules.hasCheck || run.fault !== undefined || precedences.length === 0) return undefined
    const execution = { ...schedule, precedences }
    if (this.#compare(execution) === null) return undefined
    // Work that outlasts its call, such as an entry in an audit log, promises no order unless a result shows it.
    const hasResults = (pattern: RaceOutcomePattern): boolean => this.#rules.ignoresResults || pattern.compare(outcome).results.length === 0
    const isDeferred = run.trace.some(({ isDetached }) => isDetached)
    return isDeferred && this.#serial.list(precedences).some(({ patterns }) => patterns.some(hasResults)) ? undefined : execution
  }

  /** Compares a run with the serial runs so far. Unlike `findProblem`, it does not confirm a difference with fresh ones. */
  async findDifference(execution: RaceExecution): Promise<SerialViolation | null> {
    return (await this.#compareWithOmissions(execution)) ?? this.#compare(this.#orderInRealTime(execution) ?? execution)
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

  async #diagnose(execution: RaceExecution, violation: SerialViolation): Promise<Diagnosis> {
    const diagnosis = await diagnose(execution, violation, {
      options: this.#options,
      rules: this.#rules,
      patterns: this.#listPatterns(),
      serialSteps: [...this.#logs.values()].flat(),
      passesIgnoringResults: () => this.#compare(execution, { ...this.#rules, ignoresResults: true }) === null,
      passesWithConflicts: async (conflicts) =>
        (await this.#compareWithOmissions({ ...execution, conflicts }, { limitsObserve: true })) === null,
    })
    const { earlyPolls } = execution.run.backgroundWork
    const isInDoubt =
      violation.kind !== 'check' && mayBeVariant(execution) && [...this.#deferred.values()].some(({ polls }) => polls <= earlyPolls)
    const doubt = 'Keys can expire and jobs can run between the calls in more ways than were tried; one of those may have this outcome.'
    const tie = this.#findBrokenTie(execution)
    const notes = [...(tie ? [`${tie.join(' and ')} differ here, but are equal in every serial run.`] : []), ...(isInDoubt ? [doubt] : [])]
    return { ...diagnosis, remedies: [...notes, ...(diagnosis.remedies ?? [])] }
  }

  /** Returns why a run is a race, or `null`, and records what the comparison has assumed in order to accept it. */
  async #confirmProblem(execution: OrderedExecution, ignoresMinor: boolean): Promise<SerialViolation | null> {
    let problem = await this.#compareWithOmissions(execution)
    const mayBeExcused = problem !== null && problem.kind !== 'stuck' && problem.kind !== 'check'
    if (mayBeExcused && !(problem?.isMinor && ignoresMinor)) problem = await this.#seekExcuse(execution)
    if (problem !== null) return problem.isMinor && ignoresMinor ? null : problem
    const { violation, reworded, assumed } = this.#describeComparison(execution)
    for (const name of reworded) this.#findings.reworded.add(name)
    for (const pattern of assumed) this.#findings.assumed.add(pattern)
    if (violation === null && execution.conflicts.length > 0 && this.#compare({ ...execution, conflicts: [] }) !== null)
      for (const name of execution.conflicts) this.#findings.aborted.add(name)
    return null
  }

  /** Tries each reason why a run may differ from the serial runs so far, the cheapest first. Returns the difference if none applies. */
  async #seekExcuse(execution: OrderedExecution): Promise<SerialViolation | null> {
    const replay: ScheduleRerun = () => this.#replay(execution)
    const outcome = this.#serial.restrict(execution.outcome)
    const patterns = this.#listPatterns().filter((pattern) => this.#rules.ignoresResults || pattern.compare(outcome).results.length === 0)
    const { disturbed } = this.#findings
    const tables = await findDisturbedTables(
      { ...execution, outcome },
      patterns,
      replay,
      disturbed.size > 0 ? maxProbes : minReplaysForExtraRows,
    )
    for (const name of tables) disturbed.add(name)
    if (tables.length > 0 || (mayBeVariant(execution) && (await this.#explainByVariant(execution)))) return null

    await this.#refreshSerialRuns(execution)
    let problem = await this.#compareWithOmissions(execution)
    for (let hasWidened = true; problem !== null && hasWidened; problem = this.#compare(execution))
      hasWidened = await this.#widenByReplay(execution)
    if (problem === null) return null

    const passes = (scope: FixtureScope): boolean => this.#describeComparison(execution, this.#rules, scope).violation === null
    const scope = await findFreeChoice(execution, this.#serial.findPassingScope(passes), replay)
    if (scope === undefined) return problem
    this.#serial.fixtureScope = scope
    return null
  }

  /**
   * Runs the serial orders again, since a difference counts only against fresh runs. An outcome may depend on the wall clock, and a time in
   * whole seconds looks fixed until a run in a later second shows otherwise.
   */
  async #refreshSerialRuns(execution: RaceExecution): Promise<void> {
    const { run, outcome } = execution
    const hasReadSkippedTime = run.nowMs > 0 && run.callClock.ticks > 0
    // The orders without some calls first run after the schedule, so all their runs may lie in one later second.
    const omittable = listOmittable(execution, this.#rules)
    if (
      !this.#spanningSeconds.has(JSON.stringify(omittable)) &&
      (outcome.clock.virtualMs > 0 || omittable.length > 0) &&
      (hasReadSkippedTime || containsWholeSeconds(JSON.stringify([outcome.results, outcome.state])))
    ) {
      this.#spanningSeconds.add(JSON.stringify(omittable))
      await waitUntilNext(1000)
    }
    await this.runSerialOrders(run.hasExpiredKey)
    if (!this.#rules.hasCheck || this.#rules.calls.length <= maxCallsInAllOrders) return
    // Only a sample of the orders has run, and the one in which the calls have finished is the likeliest to match.
    const order = sortBy(this.#rules.calls, (name) => run.log.findLastIndex(({ call }) => call === name))
    await this.#serial.learn(order, [], (await this.#runner.run(order, [])).execution.outcome)
  }

  /**
   * Replays a failing schedule to find its varying fields, and returns whether less is compared from now on. A field must vary between the
   * serial runs too. If it varies only in the schedule, it shows the race, and if it varies only in the serial runs, that was by chance.
   */
  async #widenByReplay(execution: OrderedExecution): Promise<boolean> {
    if (this.#rules.hasCheck && !hasState(execution.outcome)) return false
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

  /** Returns how a run differs from the serial runs so far, or `null`. */
  #compare(execution: OrderedExecution, rules?: ComparisonRules): SerialViolation | null {
    return this.#describeComparison(execution, rules).violation
  }

  #describeComparison(execution: OrderedExecution, rules: ComparisonRules = this.#rules, scope?: FixtureScope): Comparison {
    const restricted = { ...execution, outcome: this.#serial.restrict(execution.outcome, scope) }
    const comparison = compareExecution(restricted, this.#serial.list(execution.precedences), rules)
    const isBroken = comparison.violation === null && !rules.ignoresResults && this.#findBrokenTie(execution) !== undefined
    return isBroken ? { ...comparison, violation: { kind: 'outcome', isMinor: true } } : comparison
  }

  #findBrokenTie({ run, outcome, conflicts }: RaceExecution): readonly string[] | undefined {
    return run.fault === undefined && conflicts.length === 0 ? findBrokenTie(this.#serial.ties, outcome) : undefined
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

/** Returns whether a run may match a serial order in which keys expire, jobs are postponed or the background polls. */
function mayBeVariant({ run }: RaceExecution): boolean {
  return run.hasExpiredKey || run.backgroundWork.hasStartedJob || run.backgroundWork.earlyPolls > 0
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
