/**
 * Decides whether a schedule shows a race, by comparing it with runs in which the calls do not overlap. This file decides which of those
 * runs are needed. serial-runs.ts performs them, and comparison.ts has the rules by which an outcome must match them.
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
import { sortBy, uniqBy } from '../../core/collections.ts'
import { badOption } from '../../core/errors.ts'
import { getOrMake } from '../../core/get-or-make.ts'
import { formatCount } from '../../core/text/quantities.ts'
import { waitUntilNext } from '../../runtime/real-time.ts'
import { isUnsuccessful } from '../attempts.ts'
import { type ExecutionSettings, type RaceExecution, type RaceExecutor, raceDefaults } from '../executor.ts'
import type { AnyRaceOptions } from '../options.ts'
import { leasesOf } from '../scheduler/leases.ts'
import type { RaceLogEntry } from '../scheduler/types.ts'
import { ReplayStrategy } from '../search/replay-string.ts'
import {
  type ComparisonRules,
  compareExecution,
  hasState,
  listOmittable,
  type SerialReference,
  type SerialViolation,
  selectPatterns,
} from './comparison.ts'
import { type Diagnosis, diagnose } from './diagnosis.ts'
import { dropPayloads, isEffectName } from './effects.ts'
import { OracleFindings } from './findings.ts'
import { formatDifference } from './format-outcome.ts'
import { describeRefusal } from './lasting-refusals.ts'
import { LateRetryProbe } from './late-retry.ts'
import { LateUnlockProbe } from './late-unlock.ts'
import { elementsOf, errorOf, isTableName, type RaceOutcome } from './outcome.ts'
import { RaceOutcomePattern } from './outcome-pattern.ts'
import { type CallPrecedence, describeReversal, listPrecedences, respectsPrecedences } from './real-time-order.ts'
import { listNewServerErrors } from './refusal.ts'
import { extendVariant, SerialRunner, type SerialVariant } from './serial-runs.ts'
import { containsWholeSeconds, listIntegers } from './text-pattern.ts'
import { type FieldVariation, VaryingFields } from './varying-fields.ts'

export interface SerialOutcome {
  /** The names of the calls, in the order in which they ran. */
  readonly order: readonly string[]
  readonly pattern: RaceOutcomePattern
  /** The steps of a run in this order. */
  readonly log: readonly RaceLogEntry[]
}

/** The runs of one serial order in which the same keys expire at the same points. */
interface SerialSamples extends SerialReference {
  /** Whether no key expires and no job is postponed. */
  readonly isPlain: boolean
  readonly outcomes: RaceOutcome[]
  /** The outcomes of the runs that skipped some IDs. Their IDs do not coincide by chance, so they become the patterns. */
  readonly varied: RaceOutcome[]
  patterns: readonly RaceOutcomePattern[]
}

/** A run that may match only the serial orders in which these pairs of calls keep their order. */
interface OrderedExecution extends RaceExecution {
  readonly precedences?: readonly CallPrecedence[]
}

/** Ends a search whose outcomes depend on how much time has passed, so that they can be compared only if it stands still. */
export class ElapsedTimeError extends Error {}

/** The reason why a schedule is a race. */
export type RaceProblem = SerialViolation &
  Diagnosis & {
    /** The run to report, if the problem shows in a follow-up of the schedule. It has the schedule's replay string. */
    readonly followUp?: RaceExecution
  }

/** The most serial orders to run if the test has a `check`. They then only show which errors are normal, so a sample is enough. */
const maxOrdersWithCheck = 24
/**
 * The repetitions of a serial order in one round, after which its varying fields are sought. Two runs may differ by chance, for example if
 * a rate limiter's window ends between them.
 */
const repetitionsPerRound = 3
/** The most further runs of a schedule that may show a field to vary. A field with few possible values often repeats by chance. */
const maxProbes = 12
/** The replays in which a schedule must change extra rows to be a race, if no other process has been seen to write. */
const minReplaysForExtraRows = 3
/**
 * The most variants of a serial order that run in advance, since there can be exponentially many. Further ones run only to explain an
 * outcome, up to `maxDeferredVariants` in a search.
 */
const maxVariantsPerOrder = 32
const maxDeferredVariants = 256
/** The time between the steps of every other repetition of a serial run. It reveals the values that are computed from elapsed time. */
const slowTickMs = 5

export class SerialOracle {
  readonly #options: AnyRaceOptions
  readonly #rules: ComparisonRules
  readonly #executor: RaceExecutor
  readonly #runner: SerialRunner
  readonly #lateRetries: LateRetryProbe
  readonly #lateUnlocks: LateUnlockProbe
  readonly #findings: OracleFindings = new OracleFindings()
  /** The serial runs so far, by their order and answers as JSON. */
  readonly #samples: Map<string, SerialSamples> = new Map()
  /** The latest log of each order, by that order as JSON. */
  readonly #logs: Map<string, readonly RaceLogEntry[]> = new Map()
  readonly #varying: VaryingFields = new VaryingFields()
  /** The effects and files whose structure differs between runs of one serial order, so that only their number can be compared. */
  readonly #counted: Set<string> = new Set()
  /** The variants of serial runs that have yet to run. The key of each is its order and answers as JSON, as in `#samples`. */
  readonly #deferred: Map<string, SerialVariant> = new Map()
  /** The sets of calls, as JSON, without which the orders have run since the last `runSerialOrders`. */
  readonly #omissions: Set<string> = new Set()
  /** Caches the result of `#isRepeatable` for each call name. */
  readonly #repeatable: Map<string, boolean> = new Map()
  #deferredBudget: number = maxDeferredVariants
  /** The shortest time to live whose expiry the test does not allow, and a clause that says why. */
  #expiryLimit: { readonly ttlMs: number; readonly reason: string } | undefined
  /** Whether the operations of the calls, or their results, differ between the latest runs of the serial orders. */
  #doOperationsDependOnOrder = false
  #hasWaitedForSecond = false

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
    this.#runner = new SerialRunner(executor, this.#rules.calls, this.#findings, this.#counted, onSerialRun)
    this.#lateRetries = new LateRetryProbe(executor)
    this.#lateUnlocks = new LateUnlockProbe(executor)
  }

  /** Keys with this time to live or more must not expire early. */
  get expiryLimitMs(): number {
    return this.#expiryLimit?.ttlMs ?? Number.POSITIVE_INFINITY
  }

  /** The latest outcome of each order in which no key expires. */
  get serialOutcomes(): SerialOutcome[] {
    return [...this.#samples.values()].flatMap(({ order, isPlain, patterns }) =>
      !isPlain || this.#listOmitted(order).length > 0
        ? []
        : patterns.slice(-1).map((pattern) => ({ order, pattern, log: this.#logs.get(JSON.stringify(order)) ?? [] })),
    )
  }

  /** The data that is not compared although a race can show in it, as noun phrases. */
  get unseen(): string[] {
    const names = this.#varying.all.flatMap(({ name, isFraction }) => (isFraction ? [] : name))
    return [
      ...[...this.#counted].map((name) => `the content of ${name}, which varies between serial runs`),
      ...[...this.#findings.disturbed].map(
        (name) => `the rows of ${name} that change in only some runs of a schedule (written by a parallel test, or not reset by setup)`,
      ),
      ...(names.length === 0 ? [] : [`the parts of ${names.join(', ')} that vary between serial runs (generated, or not reset by setup)`]),
    ]
  }

  /** The sentence that names the fields with random fractions, if there are any. */
  get untested(): string[] {
    const names = this.#varying.all.flatMap(({ name, isFraction }) => (isFraction ? name : []))
    if (names.length === 0) return []
    return [
      `These fields differ between runs of the same schedule, so their varying parts were not compared: ${names.join(', ')}. If one is not generated, make setup reset it.`,
    ]
  }

  /** @param isBrief whether the notes are for the report of a race */
  listNotes(isBrief: boolean): string[] {
    return this.#findings.listNotes(this.#rules.hasCheck ? [] : this.#listPatterns(), isBrief)
  }

  /** The notes which mean that a race may have passed for a serial outcome, or was never tried. */
  get warnings(): string[] {
    const limit = this.#expiryLimit
    return [
      ...this.#findings.listWarnings(this.#rules.hasCheck),
      ...(limit === undefined
        ? []
        : [`Keys that live ${formatCount(limit.ttlMs)} ms or more never expired early, because ${limit.reason}.`]),
    ]
  }

  /** Returns whether the calls change anything: stored data, effects, or what an operation or a call returns in another order. */
  async findsChange(): Promise<boolean> {
    const patterns = this.serialOutcomes.map(({ pattern }) => pattern)
    const [first] = patterns
    if (first === undefined || patterns.some(({ outcome }) => !this.#matches(first, outcome))) return true
    if (Object.keys(first.outcome.state).some((name) => name !== 'observed')) return true
    if (this.#options.observe === undefined && !this.#rules.hasCheck) return false
    // The calls may preserve the observed value, as they do a total.
    if (this.#doOperationsDependOnOrder) return true
    const settings = { isSerial: true, omitted: this.#rules.calls, limitsObserve: true }
    // `observe` may fail without the data that the calls create.
    const idle = await this.#executor.execute({ choose: () => 0 }, settings).catch(() => this.#options.signal?.throwIfAborted())
    return idle === undefined || idle.checkFailure !== null || !this.#matches(first, idle.outcome, true)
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
    const countedBefore = this.#counted.size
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
      await this.#learn(order, [], plain.execution.outcome)
      await this.#runVariants(order, plain.ttls, includesExpiries)
    }
    this.#doOperationsDependOnOrder = operations.size > 1
    this.#omissions.clear()
    if (this.#counted.size > countedBefore) {
      this.#samples.clear()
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
    if (isDeferred && this.#listSamples(precedences).some(({ patterns }) => patterns.some(hasResults))) return undefined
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
    if (
      !this.#hasWaitedForSecond &&
      clock.virtualMs > 0 &&
      (hasReadSkippedTime || containsWholeSeconds(JSON.stringify([results, state])))
    ) {
      this.#hasWaitedForSecond = true
      await waitUntilNext(1000)
    }
    await this.runSerialOrders(execution.run.hasExpiredKey)
    let confirmed = await this.#compareWithOmissions(execution)
    for (let hasWidened = true; confirmed !== null && hasWidened; confirmed = this.#compare(execution))
      hasWidened = await this.#widenByReplay(execution)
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
      return this.restrict(again.outcome)
    }
    const outcomes = [this.restrict(execution.outcome), await repeat()]
    // The schedule may have met a rare value, which the serial runs have yet to show.
    for (let i = 0; hasPassed && i < maxProbes && this.#listVariations().length === 0; i++) await this.runSerialOrders()
    // A word of a varying field may be stable by chance in the few runs of an order.
    const hasFewRuns = (): boolean =>
      this.#listSamples().some(
        ({ order, isPlain, outcomes }) => isPlain && this.#listOmitted(order).length === 0 && outcomes.length <= maxProbes,
      )
    while (this.#varying.all.length > 0 && hasFewRuns()) await this.runSerialOrders()
    const fresh = this.#listVariations()
    if (fresh.length > 0) await waitUntilNext(1000)
    const candidates = uniqBy([...fresh, ...this.#varying.all], ({ name }) => name)
    return this.#widen(await this.#selectVarying(candidates, outcomes, repeat), hasPassed)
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
    const outcome = this.restrict(execution.outcome)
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

  /** Lists the fields that have differed between any two runs of a serial order, in parts that are still compared. */
  #listVariations(): FieldVariation[] {
    return this.#listSamples().flatMap(
      ({ patterns, outcomes }) => patterns.at(-1)?.listVariations(outcomes, this.#rules.ignoresResults) ?? [],
    )
  }

  /** Like `#widenByReplay`, for a serial run that differs from the previous run of its order. */
  async #widenByRepetition(
    { patterns, outcomes }: SerialSamples,
    previous: RaceOutcome,
    repeat: () => Promise<RaceOutcome>,
  ): Promise<boolean> {
    const pattern = patterns.at(-1) as RaceOutcomePattern
    const candidates = pattern.listVariations(outcomes, this.#rules.ignoresResults)
    // These are signs that `setup` leaves a different state each time, so the test is rejected.
    const suspects = candidates.filter(({ name, isFraction }) => !isFraction && !isCountable(name))
    if (suspects.some(({ isCounter }) => isCounter)) return false
    if (
      suspects.some(({ isNumber }) => isNumber) &&
      pattern.listFields().every((path) => suspects.some(({ name, isNumber }) => name === path && isNumber))
    )
      return false
    const known = candidates.filter(({ name }) => this.#varying.get(name) !== undefined)
    if (this.#widen(this.#selectDiffering(known, outcomes), false)) return true
    // A field that depends on elapsed time can still be compared if time stands still, so it must not count as varying.
    const { movingTime } = this.#executor
    const { isAllowed } = movingTime
    movingTime.isAllowed = false
    try {
      return this.#widen(await this.#selectVarying(candidates, [], repeat), pattern.listCrossedPaths(previous).length > 0)
    } finally {
      movingTime.isAllowed = isAllowed
    }
  }

  /**
   * Repeats a schedule, and returns the candidates that differ between its runs.
   * @param outcomes the runs so far, to which the new ones are added
   */
  async #selectVarying(
    candidates: readonly FieldVariation[],
    outcomes: RaceOutcome[],
    repeat: () => Promise<RaceOutcome>,
  ): Promise<FieldVariation[]> {
    let varying: FieldVariation[] = []
    while (varying.length < candidates.length && outcomes.length <= maxProbes) {
      await waitUntilNext(1)
      outcomes.push(await repeat())
      varying = this.#selectDiffering(candidates, outcomes)
    }
    return varying
  }

  /**
   * Returns the candidates in which runs of one schedule differ. A field that is known to vary must differ whichever run is the pattern,
   * because a random word gets no hole in a run in which it equals a stable one.
   */
  #selectDiffering(candidates: readonly FieldVariation[], outcomes: readonly RaceOutcome[]): FieldVariation[] {
    const seen = new Map<RaceOutcome, FieldVariation[]>()
    const listSeen = (outcome: RaceOutcome): FieldVariation[] =>
      getOrMake(seen, outcome, () => new RaceOutcomePattern(outcome, outcomes, this.#varying).listVariations(outcomes))
    return candidates.filter(({ name }) =>
      outcomes
        .slice(this.#varying.get(name) === undefined ? -1 : 0)
        .every((outcome) => listSeen(outcome).some((field) => field.name === name)),
    )
  }

  /**
   * Compares less of the varying fields, and returns whether that was possible.
   * @param mayCoincide whether runs of one schedule seem to differ in which of their values are equal
   */
  #widen(fields: readonly FieldVariation[], mayCoincide: boolean): boolean {
    if (!this.#varying.widen(fields) && !(mayCoincide && this.#varying.dropReferences())) return false
    for (const samples of this.#samples.values()) this.#compilePatterns(samples)
    return true
  }

  #compilePatterns(samples: SerialSamples): void {
    const outcomes = [...samples.outcomes]
    samples.patterns = samples.varied.map((varied) => new RaceOutcomePattern(varied, outcomes, this.#varying))
  }

  #listSamples(precedences: readonly CallPrecedence[] = []): SerialSamples[] {
    return [...this.#samples.values()].filter(({ order }) => respectsPrecedences(order, precedences))
  }

  /** Returns the part of an outcome that is compared. */
  restrict(outcome: RaceOutcome): RaceOutcome {
    return dropPayloads(outcome, this.#counted)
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
        await this.#learn(order, [], plain.execution.outcome)
        for (const variant of extendVariant(order, [], plain.ttls)) this.#defer(variant)
      }
      problem = this.#compare(execution)
    }
    return problem
  }

  /** Compares a run with the serial runs so far, and keeps the notes of the comparison. */
  #compare(execution: OrderedExecution, rules: ComparisonRules = this.#rules): SerialViolation | null {
    const restricted = { ...execution, outcome: this.restrict(execution.outcome) }
    const { violation, reworded, assumed } = compareExecution(restricted, this.#listSamples(execution.precedences), rules)
    for (const name of reworded) this.#findings.reworded.add(name)
    for (const pattern of assumed) this.#findings.assumed.add(pattern)
    return violation
  }

  /** Returns whether the outcome of one serial run matches the pattern of another, and notes if that was only assumed. */
  #matches(pattern: RaceOutcomePattern, outcome: RaceOutcome, ignoresResults = false): boolean {
    const verdict = pattern.matches(outcome, () => ignoresResults)
    if (verdict === 'assumed') this.#findings.assumed.add(pattern)
    return verdict !== false
  }

  /** Lists the outcomes of the orders that have all calls, with and without expiries. */
  #listPatterns(): RaceOutcomePattern[] {
    return selectPatterns(this.#listSamples(), this.#rules.calls, true, [])
  }

  /**
   * Repeats a serial run to find its generated values, and rebuilds the patterns of its order from all runs so far.
   * @throws ElapsedTimeError if the runs differ in more than varying fields while time moves, and UserError if they do while it stands still
   */
  async #learn(order: readonly string[], answers: readonly boolean[], outcome: RaceOutcome, hasExpiry = false): Promise<void> {
    const create = (): SerialSamples => ({ order, isPlain: answers.length === 0, hasExpiry, outcomes: [], varied: [], patterns: [] })
    const samples = getOrMake(this.#samples, JSON.stringify([order, answers]), create)
    const { hasCheck, ignoresResults } = this.#rules
    const isCompared = !hasCheck || Object.values(outcome.results).some((result) => errorOf(result) !== undefined)
    if (isCompared && !this.#executor.tracksIds) {
      this.#executor.tracksIds = true
      return this.#learn(order, answers, (await this.#runner.run(order, answers)).execution.outcome, hasExpiry)
    }
    samples.outcomes.push(outcome)
    if (!isCompared) {
      samples.patterns = [...samples.patterns, new RaceOutcomePattern(outcome, [outcome])]
      return
    }
    const addSample = (sample: RaceOutcome): RaceOutcomePattern => {
      samples.outcomes.push(sample)
      this.#compilePatterns(samples)
      return samples.patterns.at(-1) as RaceOutcomePattern
    }
    for (let repetition = 1, previous = outcome; ; repetition++) {
      await waitUntilNext(1)
      const avoidedIds = listIntegers(JSON.stringify([previous.results, previous.state]))
      const tickMs = !hasCheck && repetition % repetitionsPerRound !== 2 ? slowTickMs : 1
      const repeat = async (): Promise<RaceOutcome> => (await this.#runner.run(order, answers, { avoidedIds, tickMs })).execution.outcome
      const repeated = await repeat()
      samples.varied.push(repeated)
      const pattern = addSample(repeated)
      const hasTimeMoved = this.#executor.movingTime.isSet
      if (!hasCheck && hasTimeMoved && pattern.hasVaryingFraction) throw new ElapsedTimeError()
      if (hasCheck || this.#matches(pattern, previous, ignoresResults)) return
      for (const name of Object.keys({ ...previous.state, ...repeated.state }).filter(isTableName))
        if (elementsOf(previous.state[name])?.length !== elementsOf(repeated.state[name])?.length) this.#findings.disturbed.add(name)
      // A run that skips no IDs shows which numbers are computed from them.
      if (repeated.clock.idRanges?.size && this.#matches(addSample((await this.#runner.run(order, answers)).execution.outcome), previous))
        return
      const isUnexplained = repetition % repetitionsPerRound === 0 && !(await this.#widenByRepetition(samples, previous, repeat))
      if (isUnexplained && hasTimeMoved) throw new ElapsedTimeError()
      // Rows can swap their random values several times in a row, so that no field seems to vary in the first round.
      if (isUnexplained && repetition > repetitionsPerRound) {
        const { expectedState, actualState } = pattern.compare(previous)
        const differing = [...expectedState, ...actualState]
        const candidates = differing.length > 0 ? differing : Object.keys(previous.state)
        const varying = candidates.filter((name) => isCountable(name) && !this.#counted.has(name))
        for (const name of varying) this.#counted.add(name)
        if (varying.length > 0) return
        const { actual, expected } = formatDifference(previous, [pattern])
        const isolate = candidates.some(isTableName) ? 'give parallel tests a schema or database each, ' : ''
        throw badOption(
          `checkRaces: two runs of one serial order differ (first ${actual.join(', ')}; then ${expected[0]?.join(', ')}); make setup reset all state, ${isolate}or give check or observe`,
        )
      }
      previous = repeated
    }
  }

  /** Runs an order once for each way in which keys can expire between its calls, and jobs can be postponed. `ttls` are those of the plain run. */
  async #runVariants(order: readonly string[], ttls: readonly number[], includesExpiries: boolean): Promise<void> {
    const queue = extendVariant(order, [], ttls)
    let count = 0
    for (const variant of queue) {
      if (variant.ttlMs > 0 && !includesExpiries) continue
      if (variant.polls === 0 && count++ < maxVariantsPerOrder) queue.push(...(await this.#runVariant(variant)))
      // A failure of `check` is never compared with further variants, so an expiry that it may reject must not happen.
      else if (this.#rules.hasCheck && variant.ttlMs > 0)
        this.#limitExpiries(variant.ttlMs, 'they can expire between calls in too many ways')
      else this.#defer(variant)
    }
  }

  /** Learns the outcome of a variant, and returns those that extend it. */
  async #runVariant({ order, answers, ttlMs }: SerialVariant): Promise<SerialVariant[]> {
    if (ttlMs >= this.expiryLimitMs) return []
    const { execution, ttls } = await this.#runner.run(order, answers)
    if (execution.stuck.length > 0 || execution.checkFailure !== null) {
      const failure = execution.stuck.length > 0 ? 'a call does not finish' : 'check fails'
      this.#limitExpiries(ttlMs, `${failure} if one expires between calls; fix that if it is a bug, or else make the test allow it`)
      return []
    }
    const hasExpiry = answers.some((answer, at) => answer && (ttls[at] ?? 1) > 0)
    await this.#learn(order, answers, execution.outcome, hasExpiry)
    return extendVariant(order, answers, ttls)
  }

  #defer(variant: SerialVariant): void {
    const key = JSON.stringify([variant.order, variant.answers])
    if (!this.#samples.has(key)) this.#deferred.set(key, variant)
  }

  #limitExpiries(ttlMs: number, reason: string): void {
    if (ttlMs > 0 && ttlMs < this.expiryLimitMs) this.#expiryLimit = { ttlMs, reason }
  }

  #listOmitted(order: readonly string[]): string[] {
    return this.#rules.calls.filter((name) => !order.includes(name))
  }
}

/** Returns whether a name or a path is that of an effect or a file, which can be counted if its content cannot be compared. */
function isCountable(name: string): boolean {
  return isEffectName(name) || name.startsWith('file ')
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
