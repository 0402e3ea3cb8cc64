/**
 * Implements the option `operations` of `checkRaces`. It generates scenarios, gives each to the search of search/plan.ts, and goes on after
 * a failure, so that one finding does not hide another. The method is that of Line-Up (Burckhardt et al., PLDI 2010) and Lincheck (Koval et
 * al., CAV 2023), with timers, I/O and faults.
 */

import { clamp } from '../../core/collections.ts'
import { thrownText, UserError } from '../../core/errors.ts'
import { describeGap } from '../../core/gaps.ts'
import { withPrintedProgress } from '../../core/progress.ts'
import { plural } from '../../core/text/quantities.ts'
import { elapsedMs } from '../../runtime/real-time.ts'
import { RequestGuard } from '../adapters/http/request-guard.ts'
import { describeRefusedResult, LastingRefusalError } from '../oracle/lasting-refusals.ts'
import { isMarkedConflict } from '../oracle/refusal.ts'
import type { RaceFailure } from '../report.ts'
import { runOutside } from '../scheduler/context.ts'
import type { SchedulingStrategy } from '../scheduler/types.ts'
import { type FailureSearch, findFailure } from '../search/find-failure.ts'
import { ReplayStrategy } from '../search/replay-string.ts'
import { runExclusively } from '../search-queue.ts'
import { OperationsCoverage } from './coverage.ts'
import { type ScenarioExecution, ScenarioExecutor } from './executor.ts'
import { FindingSet, isSameSymptom, listFaults, type RaceFinding } from './findings.ts'
import { findFirstUseFailure, runTogether } from './first-use.ts'
import { type FaultOffers, ScenarioGenerator } from './generator.ts'
import { mergeSharingCalls } from './invocations.ts'
import { type ScenarioFailure, ScenarioJudge } from './judge.ts'
import {
  type GivenOperationsOptions,
  type OperationsPlan,
  type RaceOperationsResult,
  type ResolvedOperation,
  resolveOperationsOptions,
} from './options.ts'
import { createCall, ObjectProfile } from './profile.ts'
import { describeFindings, type LocatedFinding, outlineSearch } from './report.ts'
import { createScenario, decodeReplay, encodeReplay, formatScenarioCall, type ObjectScenario, type ScenarioReplay } from './scenario.ts'
import type { CallRecord } from './scenario-run.ts'
import { type ShrinkCandidate, shrinkFailure } from './shrink.ts'
import { listDirectSymptoms, type Symptom } from './symptoms.ts'

/** The default budget of the scenarios that follow the basic ones, in steps. Confirming and shrinking a failure are free. */
const defaultWork = { base: 12_000, perOperation: 2000 } as const
/**
 * The number of schedules of one scenario. A race late in a long call needs a late switch, so it grows with the steps that the clients take.
 * The abort of a lone call can be tried at most of its microtasks.
 */
const runsPerScenario = {
  basic: { least: 60, perStep: 1, most: 100 },
  basicWithFault: { least: 20, perStep: 1, most: 60 },
  overtaking: { least: 4, perStep: 0, most: 4 },
  burst: { least: 4, perStep: 0, most: 4 },
  larger: { least: 14, perStep: 0.5, most: 40 },
  shrunk: { least: 60, perStep: 2, most: 150 },
  loneAbort: { least: 80, perStep: 25, most: 250 },
} as const
/** The most schedules with one context switch that are added for two clients in a basic, overtaking or shrunk scenario. */
const maxSingleSwitches = 150
type SearchDepth = keyof typeof runsPerScenario
type RunLimits = Pick<FailureSearch<ScenarioFailure>, 'maxRuns' | 'maxSingleSwitches'>
/** A scenario's place in the search, which selects its schedules and their number. */
interface SearchTurn {
  readonly seed: number
  /** The number of searches of the same clients and faults, including this one. */
  readonly repetition: number
}
/** The number of variants of one scenario that have a fault. */
const variantsPerScenario = { basic: 6, larger: 2 } as const
/** The share of the budget after which no further scenario of a usual shape begins, for each kind. */
const shapeShare = 1 / 6
/** The number of triggers with unaccepted findings at which the search ends. */
const maxTriggers = 6
/** The number of failures that are examined in one scenario. */
const maxFailuresPerScenario = 12

/** @param origins the files from which the project's packages are resolved */
export function searchOperations(given: GivenOperationsOptions, origins: readonly string[]): Promise<RaceOperationsResult | RaceFailure> {
  const plan = withPrintedProgress('checkRaces', resolveOperationsOptions(given, origins))
  const replay = plan.replay === undefined ? undefined : decodeReplay(plan.replay, plan.operations)
  return runExclusively(async () => {
    plan.signal?.throwIfAborted()
    const executor = new ScenarioExecutor(plan, origins)
    const guard = new RequestGuard(plan.accept)
    try {
      executor.open(guard)
      const search = runOutside(async () => {
        executor.watchdog.describe(['Two clients were each calling every operation.'])
        // The first runs open connections, load modules, and show which I/O the object has.
        let first = await runTogether(executor)
        return executor.databaseClock.repeatIfMixed(() => {
          if (executor.databaseClock.hasMisled(first.steps.run)) first = { ...first, checkFailure: undefined }
          return new OperationsSearch(plan, executor, guard).run(first, replay)
        })
      })
      return await executor.testTransaction.annotate(search, plan.signal)
    } finally {
      await executor.close()
      guard.throwIfRefused()
    }
  })
}

class OperationsSearch {
  readonly #plan: OperationsPlan
  readonly #executor: ScenarioExecutor
  readonly #profile: ObjectProfile
  readonly #judge: ScenarioJudge
  readonly #generator: ScenarioGenerator
  readonly #findings: FindingSet
  readonly #coverage: OperationsCoverage
  readonly #deadlineMs: number
  /** The number of searches of the same clients and faults so far. An object with few operations repeats them, and gets deeper searches. */
  readonly #repetitions: Map<string, number> = new Map()
  /** The notes of a report about the errors that have cut the search short. */
  readonly #interruptions: Set<string> = new Set()
  /** The number of turns taken so far. */
  #turns: number = 0
  /** The work of confirming and shrinking so far. */
  #freeWork: number = 0
  /** The value of `#spentWork` at which the search ends. */
  #maxWork: number = Number.POSITIVE_INFINITY

  constructor(plan: OperationsPlan, executor: ScenarioExecutor, guard: RequestGuard) {
    this.#plan = plan
    this.#executor = executor
    this.#profile = new ObjectProfile(plan.operations, executor)
    this.#judge = new ScenarioJudge(plan, executor, this.#profile)
    this.#generator = new ScenarioGenerator(plan, this.#profile)
    this.#findings = new FindingSet(plan.accept)
    this.#coverage = new OperationsCoverage(plan, guard)
    this.#deadlineMs = elapsedMs() + (plan.timeMs ?? Number.POSITIVE_INFINITY)
  }

  /** @param replay the decoded option `replay`, if it is given and has only operations and values of this test */
  async run(first: ScenarioExecution, replay: ScenarioReplay | undefined): Promise<RaceOperationsResult | RaceFailure> {
    let early = first
    let isReplayed = false
    try {
      early = await this.#prepare(first)
      isReplayed = replay !== undefined && (await this.#replay(replay))
      if (!isReplayed && this.#plan.replay !== undefined) this.#coverage.abandonReplay()
      if (!isReplayed) await this.#searchAll()
    } catch (error) {
      // A race of the first run may have broken state that `setup` needs.
      const [symptom] = this.#findings.all.length > 0 || error instanceof UserError ? [] : listDirectSymptoms(first)
      if (symptom !== undefined) this.#findings.add({ execution: first, symptom }, 1)
      this.#noteInterruption('finish', error)
    }
    const located: LocatedFinding[] = []
    for (const finding of this.#findings.unaccepted)
      try {
        const doubt = this.#executor.databaseClock.findDoubt(finding.execution.steps.run)
        if (doubt === undefined) located.push(await this.#locate(finding))
        else this.#coverage.addGap(doubt)
      } catch (error) {
        this.#noteInterruption('repeat a run to locate its steps', error)
        located.push({ ...finding, closest: undefined, hasRecurred: true })
      }
    if (located.length === 0 && !isReplayed) await this.#requireSameSuccesses(early)
    if (located.length === 0) return this.#coverage.conclude(this.#executor, this.#judge, this.#findings)
    const rest = this.#hasEnoughFindings() ? ['The search stopped at these findings, so there may be more.'] : []
    return describeFindings(located, [
      ...this.#coverage.listReplayNotes(),
      ...rest,
      ...[...this.#findings.crowded.keys()].map((trigger) => `There may be more findings that involve ${trigger}.`),
      ...this.#interruptions,
      ...(this.#plan.seed === 1 ? [] : [`The seed was ${this.#plan.seed}; a replay needs it too.`]),
      ...this.#coverage.listGaps().map(describeGap),
    ])
  }

  /** Judges the first run, and learns the object's profile. Returns a sequential run of every operation. */
  async #prepare(first: ScenarioExecution): Promise<ScenarioExecution> {
    this.#executor.watchdog.describe(['The operations were running one at a time.'])
    const sequence = createScenario({ prefix: this.#plan.operations.map((operation) => createCall(operation)) })
    await this.#executor.runScenario(sequence, new ReplayStrategy(''))
    this.#executor.resetDate()
    const early = await this.#executor.runScenario(sequence, new ReplayStrategy(''))
    const firstUse = await findFirstUseFailure(first, early, this.#executor)
    if (firstUse !== null) this.#findings.add(firstUse, 1)
    await this.#profile.learn()
    return early
  }

  async #searchAll(): Promise<void> {
    const { schedules, operations } = this.#plan
    const basic = this.#generator.listBasic()
    const timed: ResolvedOperation[] = []
    for (const scenario of basic) {
      const { hasTimer } = await this.#searchWithFaults(scenario, 'basic')
      const calls = scenario.clients.flat()
      if (hasTimer && calls.length === 1) timed.push(...calls.map(({ operation }) => operation))
    }
    const searched = new Set(basic.map((scenario) => encodeReplay(scenario)))
    // These pairs take no turn, so they only add finds: later scenarios get the same schedules with or without them.
    for (const [seed, scenario] of this.#generator.listBarePairs().entries())
      if (!searched.has(encodeReplay(scenario))) await this.#searchScenario(scenario, 'basic', { seed, repetition: 1 })
    const hasAllPairs = !this.#isOver()
    const budget = defaultWork.base + defaultWork.perOperation * operations.length
    if (schedules === undefined) this.#maxWork = this.#spentWork + budget
    const halfwayWork = this.#executor.work + (this.#maxWork - this.#spentWork) / 2
    for (const scenario of this.#generator.listContended())
      if (this.#executor.work < halfwayWork) await this.#searchWithFaults(scenario, 'basic')
    await this.#searchShapes(this.#generator.listOvertakings(), 'overtaking', shapeShare * budget)
    await this.#searchShapes(this.#generator.listAbandonments(timed), 'basic', shapeShare * budget)
    await this.#searchShapes(this.#generator.listBursts(), 'burst', shapeShare * budget)
    for (const scenario of this.#generator.generateLarger()) {
      if (this.#isOver()) break
      await this.#searchWithFaults(scenario, 'larger')
    }
    const limit = this.#isLate() ? 'timeMs' : 'schedules'
    if (!hasAllPairs) this.#coverage.assumptions.add(`The search stopped before it had covered every pair of operations; raise ${limit}.`)
    else if (this.#isLate() && schedules !== Number.POSITIVE_INFINITY)
      this.#coverage.assumptions.add('The search stopped early; raise timeMs.')
  }

  /** Searches scenarios until they have taken `maxWork` from the budget. Like the bare pairs, they take no turn. */
  async #searchShapes(scenarios: readonly ObjectScenario[], depth: SearchDepth, maxWork: number): Promise<void> {
    const end = this.#spentWork + maxWork
    // One costly scenario of an earlier shape must not use up the share of this one.
    this.#maxWork = Math.max(this.#maxWork, end)
    for (const [seed, scenario] of scenarios.entries())
      if (this.#spentWork < end) await this.#searchScenario(scenario, depth, { seed, repetition: 1 })
  }

  async #searchWithFaults(scenario: ObjectScenario, stage: 'basic' | 'larger'): Promise<FaultOffers> {
    this.#executor.resetDate()
    const offers = await this.#searchScenario(scenario, stage)
    for (const variant of this.#generator.addFaults(scenario, offers, variantsPerScenario[stage])) {
      const [first, second] = variant.clients.flat()
      const isLoneAbort = first?.isAborted && second === undefined && listFaults(variant).length === 1
      await this.#searchScenario(variant, isLoneAbort ? 'loneAbort' : stage === 'basic' ? 'basicWithFault' : stage)
    }
    return offers
  }

  #takeTurn(scenario: ObjectScenario): SearchTurn {
    const key = encodeReplay({ ...scenario, prefix: [], suffix: [] })
    const repetition = (this.#repetitions.get(key) ?? 0) + 1
    this.#repetitions.set(key, repetition)
    return { seed: this.#turns++, repetition }
  }

  /** Searches a scenario until it shows no new failure, and returns the faults that it could have. */
  async #searchScenario(scenario: ObjectScenario, depth: SearchDepth, turn?: SearchTurn): Promise<FaultOffers> {
    const offers: FaultOffers = { failures: [], hasTimer: false }
    if (this.#isOver()) return offers
    this.#announce(scenario)
    this.#coverage.scenarios++
    const { seed, repetition } = turn ?? this.#takeTurn(scenario)
    const examined = new Set<string>()
    const attempt = async (strategy: SchedulingStrategy): Promise<ScenarioFailure | null> => {
      const execution = await this.#executor.runScenario(scenario, strategy)
      this.#coverage.addExecution(execution)
      this.#reportProgress()
      offers.failures.push(...execution.steps.possibleFailures)
      offers.hasTimer ||= execution.steps.hasWithheldTimer
      return this.#findNewFailure(execution, (symptom) => !examined.has(symptom.text) && !this.#findings.explains(scenario, symptom))
    }
    for (let failures = 0; failures < maxFailuresPerScenario; failures++) {
      const failure = await this.#searchSchedules(attempt, this.#countRuns(scenario, depth, repetition), seed, () => this.#isOver())
      if (failure === null) break
      const { work } = this.#executor
      if (!(await this.#examine(failure, true))) continue
      examined.add(failure.symptom.text)
      this.#freeWork += this.#executor.work - work
    }
    return offers
  }

  /** Confirms a failure and records it, or returns `false`. An error leaves it recorded as far as it has been shrunk, and is rethrown. */
  async #examine(failure: ScenarioFailure, shrinks: boolean): Promise<boolean> {
    let confirmed: ScenarioFailure | undefined
    try {
      if (!(await this.#judge.confirm(failure))) return false
      confirmed = failure
      if (shrinks)
        confirmed = await shrinkFailure(failure, async (candidate, current) => {
          const simpler = await this.#reproduce(candidate, current)
          confirmed = simpler ?? current
          return simpler
        })
      this.#findings.add(confirmed, this.#coverage.schedules, await this.#nameSharedInvocation(confirmed))
      return true
    } catch (error) {
      // A mistake in the test, such as state that `setup` does not reset, may be the cause of an unconfirmed failure.
      if (confirmed !== undefined || !(error instanceof UserError)) this.#findings.add(confirmed ?? failure, this.#coverage.schedules)
      throw error
    }
  }

  /** Like the judge's `findFailure`, but passes a run whose calls only share an invocation of a function that already has that finding. */
  async #findNewFailure(execution: ScenarioExecution, isWanted: (symptom: Symptom) => boolean): Promise<ScenarioFailure | null> {
    const { sharedInvocations } = this.#findings
    const failure = await this.#judge.findFailure(execution, isWanted)
    const shared = failure === null || sharedInvocations.size === 0 ? undefined : await this.#nameSharedInvocation(failure)
    return shared !== undefined && sharedInvocations.has(shared) ? null : failure
  }

  /** Returns the name of the finding if an order explains a failed run once the calls that have shared an invocation count as one. */
  async #nameSharedInvocation({ execution, symptom: { mismatch } }: ScenarioFailure): Promise<string | undefined> {
    const sharing = mismatch && mergeSharingCalls(execution, mismatch.node.run.execution, this.#profile)
    const remaining = sharing && (await this.#judge.findFailure(sharing.merged, (symptom) => symptom.mismatch !== undefined))
    return remaining === null ? sharing?.name : undefined
  }

  /** Keeps an error for the report, or rethrows it if there is no finding to report. */
  #noteInterruption(work: string, error: unknown): void {
    if (this.#plan.signal?.aborted || this.#findings.unaccepted.length === 0) throw error
    this.#interruptions.add(`The search could not ${work}: ${thrownText(error).replace(/^checkRaces: /, '')}`)
  }

  /**
   * Repeats an early sequential run. If state that outlasts `setup` refuses its calls by now, it has refused the sequential orders too, which have
   * then explained every run.
   * @throws LastingRefusalError if a call that succeeded then is refused three times in a row
   */
  async #requireSameSuccesses({ scenario, calls }: ScenarioExecution): Promise<void> {
    const describeRefusal = ({ outcome }: CallRecord): string | undefined =>
      outcome && describeRefusedResult(outcome, isMarkedConflict(outcome.value, this.#plan))
    const succeeded = calls.filter((record) => record.call.id > 0 && record.outcome && !describeRefusal(record)).map(({ call }) => call.id)
    for (let runs = 1; ; runs++) {
      const again = await this.#executor.runScenario(scenario, new ReplayStrategy(''))
      const refused = again.calls.find((record) => succeeded.includes(record.call.id) && describeRefusal(record))
      if (refused === undefined) return
      const order = scenario.prefix.slice(0, refused.call.id).map(formatScenarioCall)
      if (runs === 3) throw new LastingRefusalError(refused.call.operation.name, order, describeRefusal(refused) as string)
    }
  }

  #countRuns({ clients }: ObjectScenario, depth: SearchDepth, repetition = 1): RunLimits {
    const { least, perStep, most } = runsPerScenario[depth]
    const steps = clients.flat().reduce((sum, { operation }) => sum + this.#profile.of(operation).steps, 0)
    // Most runs of a short scenario start a call between two microtasks, which rarely matters before a request to a server.
    const maxRuns = repetition * clamp(Math.ceil(perStep * steps), this.#executor.usesServers ? Math.min(least, 25) : least, most)
    return clients.length === 2 && ['basic', 'overtaking', 'shrunk'].includes(depth) ? { maxRuns, maxSingleSwitches } : { maxRuns }
  }

  async #searchSchedules(
    attempt: (strategy: SchedulingStrategy) => Promise<ScenarioFailure | null>,
    limits: RunLimits,
    seed: number,
    isOver: () => boolean,
  ): Promise<ScenarioFailure | null> {
    const usesServers = this.#executor.usesServers === true
    const { found } = await findFailure({ ...limits, attempt, usesServers, isOver, seed: 1000 * this.#plan.seed + seed })
    return found?.failure ?? null
  }

  async #reproduce({ scenario, needsSearch }: ShrinkCandidate, { execution, symptom }: ScenarioFailure): Promise<ScenarioFailure | null> {
    const isWanted = (other: Symptom): boolean => isSameSymptom(execution.scenario, symptom, scenario, other)
    const attempt = async (strategy: SchedulingStrategy): Promise<ScenarioFailure | null> =>
      this.#findNewFailure(await this.#executor.runScenario(scenario, strategy), isWanted)
    // A failure that is half shrunk has another name, which `accept` would not match.
    const isOver = (): boolean => this.#plan.accept === undefined && this.#isLate()
    if (isOver()) return null
    this.#announce(scenario)
    this.#reportProgress()
    const replayed = await attempt(new ReplayStrategy(execution.schedule))
    return replayed ?? (needsSearch ? this.#searchSchedules(attempt, this.#countRuns(scenario, 'shrunk'), 0, isOver) : null)
  }

  /** Runs the schedule of a replay string. It returns `false` if the string does not fit. */
  async #replay({ scenario, schedule }: ScenarioReplay): Promise<boolean> {
    this.#announce(scenario)
    for (let failures = 0; failures < maxFailuresPerScenario; failures++) {
      const execution = await this.#executor.runScenario(scenario, new ReplayStrategy(schedule))
      if (failures === 0) {
        if (execution.schedule !== schedule || execution.steps.injectedFailures.length < scenario.failures.length) return false
        this.#coverage.scenarios++
        this.#coverage.addExecution(execution)
      }
      const failure = await this.#findNewFailure(execution, (symptom) => !this.#findings.explains(scenario, symptom))
      if (failure === null) break
      await this.#examine(failure, false)
    }
    return true
  }

  /** Repeats the run of a finding and its closest order, to record their source locations and results. */
  async #locate(finding: RaceFinding): Promise<LocatedFinding> {
    if (finding.symptom.isFirstUse) return { ...finding, closest: undefined, hasRecurred: true }
    const { scenario, schedule } = finding.execution
    const execution = await this.#executor.runScenario(scenario, new ReplayStrategy(schedule), { locates: true })
    const again = await this.#judge.findFailure(execution, ({ text }) => text === finding.symptom.text)
    const order = (again ?? finding).symptom.mismatch?.node.run.order
    return {
      ...finding,
      ...again,
      hasRecurred: again !== null,
      closest: order && (await this.#executor.runOrder(order, { locates: true })),
    }
  }

  #announce(scenario: ObjectScenario): void {
    this.#executor.watchdog.describe(outlineSearch(scenario, this.#findings.unaccepted))
  }

  #reportProgress(): void {
    const latest = this.#findings.unaccepted.at(-1)
    this.#plan.onProgress?.(`${plural(this.#coverage.schedules, 'schedule')}${latest === undefined ? '' : `; found ${latest.name}`}`)
  }

  get #spentWork(): number {
    return this.#executor.work - this.#freeWork
  }

  #isOver(): boolean {
    const { schedules = Number.POSITIVE_INFINITY } = this.#plan
    return this.#spentWork >= this.#maxWork || this.#coverage.schedules >= schedules || this.#isLate() || this.#hasEnoughFindings()
  }

  #isLate(): boolean {
    return elapsedMs() > this.#deadlineMs
  }

  #hasEnoughFindings(): boolean {
    return new Set(this.#findings.unaccepted.map(({ trigger }) => trigger)).size >= maxTriggers
  }
}
