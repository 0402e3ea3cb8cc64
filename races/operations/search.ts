/**
 * Implements the option `operations` of `checkRaces`. It generates scenarios, gives each to the search of search/plan.ts, and goes on after
 * a failure, so that one finding does not hide another. The method is that of Line-Up (Burckhardt et al., PLDI 2010) and Lincheck (Koval et
 * al., CAV 2023), with timers, I/O and faults.
 */
import { clamp } from '../../core/collections.ts'
import { withPrintedProgress } from '../../core/progress.ts'
import { plural } from '../../core/text/quantities.ts'
import { elapsedMs } from '../../runtime/real-time.ts'
import type { RaceFailure } from '../report.ts'
import { runOutside } from '../scheduler/context.ts'
import type { SchedulingStrategy } from '../scheduler/types.ts'
import { type FailureSearch, findFailure } from '../search/find-failure.ts'
import { ReplayStrategy } from '../search/replay-string.ts'
import { runExclusively } from '../search-queue.ts'
import { OperationsCoverage } from './coverage.ts'
import { ScenarioExecutor } from './executor.ts'
import { FindingSet, isSameSymptom, listFaults, type RaceFinding } from './findings.ts'
import { type FaultOffers, ScenarioGenerator } from './generator.ts'
import { type ScenarioFailure, ScenarioJudge } from './judge.ts'
import { type GivenOperationsOptions, type OperationsPlan, type RaceOperationsResult, resolveOperationsOptions } from './options.ts'
import { createCall, ObjectProfile } from './profile.ts'
import { describeFindings, type LocatedFinding, outlineSearch } from './report.ts'
import { createScenario, decodeReplay, encodeReplay, type ObjectScenario } from './scenario.ts'
import { type ShrinkCandidate, shrinkFailure } from './shrink.ts'
import type { Symptom } from './symptoms.ts'

/** The default budget of the scenarios that follow the basic ones, in steps. Confirming and shrinking a failure are free. */
const defaultWork = { base: 12_000, perOperation: 2000 } as const
/**
 * The number of schedules of one scenario. A race late in a long call needs a late switch, so it grows with the steps that the clients take.
 * The abort of a lone call can be tried at most of its microtasks.
 */
const runsPerScenario = {
  basic: { least: 60, perStep: 1, most: 100 },
  basicWithFault: { least: 20, perStep: 1, most: 60 },
  larger: { least: 14, perStep: 0.5, most: 40 },
  shrunk: { least: 60, perStep: 2, most: 150 },
  loneAbort: { least: 80, perStep: 25, most: 250 },
} as const
/** The most schedules with one context switch that are added for two clients in a basic or a shrunk scenario. */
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
/** The numbers of unaccepted triggers and findings at which the search ends. */
const maxReported = { triggers: 6, findings: 20 } as const
/** The number of failures that are examined in one scenario. */
const maxFailuresPerScenario = 12

/** @param origins the files from which the project's packages are resolved */
export function searchOperations(given: GivenOperationsOptions, origins: readonly string[]): Promise<RaceOperationsResult | RaceFailure> {
  const plan = withPrintedProgress('checkRaces', resolveOperationsOptions(given, origins))
  const replay = plan.replay === undefined ? undefined : decodeReplay(plan.replay, plan.operations)
  return runExclusively(async () => {
    plan.signal?.throwIfAborted()
    const executor = new ScenarioExecutor(plan, origins)
    try {
      executor.open()
      const search = runOutside(() => new OperationsSearch(plan, executor).run(replay))
      return await executor.testTransaction.annotate(search, plan.signal)
    } finally {
      await executor.close()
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
  /** The number of turns taken so far. */
  #turns: number = 0
  /** The value of the executor's `work` at which the search ends. */
  #maxWork: number = Number.POSITIVE_INFINITY

  constructor(plan: OperationsPlan, executor: ScenarioExecutor) {
    this.#plan = plan
    this.#executor = executor
    this.#profile = new ObjectProfile(plan.operations, executor)
    this.#judge = new ScenarioJudge(plan, executor, this.#profile)
    this.#generator = new ScenarioGenerator(plan, this.#profile)
    this.#findings = new FindingSet(plan.accept)
    this.#coverage = new OperationsCoverage(plan)
    this.#deadlineMs = elapsedMs() + (plan.timeMs ?? 1000 * (plan.seconds ?? Number.POSITIVE_INFINITY))
  }

  async run(
    replay: { readonly scenario: ObjectScenario; readonly schedule: string } | undefined,
  ): Promise<RaceOperationsResult | RaceFailure> {
    this.#executor.watchdog.describe(['The operations were running one at a time.'])
    // The first run opens connections, loads modules, and shows which I/O the object has.
    const prefix = this.#plan.operations.map((operation) => createCall(operation))
    await this.#executor.runScenario(createScenario({ prefix }), new ReplayStrategy(''))
    this.#executor.resetDate()
    await this.#profile.learn()
    await (replay === undefined ? this.#searchAll() : this.#replay(replay.scenario, replay.schedule))
    const located: LocatedFinding[] = []
    for (const finding of this.#findings.unaccepted) located.push(await this.#locate(finding))
    if (located.length === 0) return this.#coverage.conclude(this.#executor, this.#judge, this.#findings)
    const rest = this.#hasEnoughFindings() ? ['The search stopped at these findings, so there may be more.'] : []
    return describeFindings(located, [
      ...rest,
      ...(this.#plan.seed === 1 ? [] : [`The seed was ${this.#plan.seed}; a replay needs it too.`]),
      ...this.#coverage.listGaps(),
    ])
  }

  async #searchAll(): Promise<void> {
    const { schedules, operations } = this.#plan
    const basic = this.#generator.listBasic()
    for (const scenario of basic) await this.#searchWithFaults(scenario, 'basic')
    const searched = new Set(basic.map((scenario) => encodeReplay(scenario)))
    // These pairs take no turn, so they only add finds: later scenarios get the same schedules with or without them.
    for (const [seed, scenario] of this.#generator.listBarePairs().entries())
      if (!searched.has(encodeReplay(scenario))) await this.#searchScenario(scenario, 'basic', { seed, repetition: 1 })
    const hasAllPairs = !this.#isOver()
    if (schedules === undefined) this.#maxWork = this.#executor.work + defaultWork.base + defaultWork.perOperation * operations.length
    const halfwayWork = (this.#executor.work + this.#maxWork) / 2
    for (const scenario of this.#generator.listContended())
      if (this.#executor.work < halfwayWork) await this.#searchWithFaults(scenario, 'basic')
    for (const scenario of this.#generator.generateLarger()) {
      if (this.#isOver()) break
      await this.#searchWithFaults(scenario, 'larger')
    }
    const limit = this.#isLate() ? 'timeMs' : 'schedules'
    if (!hasAllPairs) this.#coverage.assumptions.add(`The search stopped before it had covered every pair of operations; raise ${limit}.`)
    else if (this.#isLate() && schedules !== Number.POSITIVE_INFINITY)
      this.#coverage.assumptions.add('The search stopped early; raise timeMs.')
  }

  async #searchWithFaults(scenario: ObjectScenario, stage: 'basic' | 'larger'): Promise<void> {
    this.#executor.resetDate()
    const offers = await this.#searchScenario(scenario, stage)
    for (const variant of this.#generator.addFaults(scenario, offers, variantsPerScenario[stage])) {
      const [first, second] = variant.clients.flat()
      const isLoneAbort = first?.isAborted && second === undefined && listFaults(variant).length === 1
      await this.#searchScenario(variant, isLoneAbort ? 'loneAbort' : stage === 'basic' ? 'basicWithFault' : stage)
    }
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
      return this.#judge.findFailure(execution, (symptom) => !examined.has(symptom.text) && !this.#findings.explains(scenario, symptom))
    }
    for (let failures = 0; failures < maxFailuresPerScenario; failures++) {
      const failure = await this.#searchSchedules(attempt, this.#countRuns(scenario, depth, repetition), seed, () => this.#isOver())
      if (failure === null) break
      const { work } = this.#executor
      if (!(await this.#judge.confirm(failure))) continue
      examined.add(failure.symptom.text)
      this.#findings.add(
        await shrinkFailure(failure, (candidate, current) => this.#reproduce(candidate, current)),
        this.#coverage.schedules,
      )
      this.#maxWork += this.#executor.work - work
    }
    return offers
  }

  #countRuns({ clients }: ObjectScenario, depth: SearchDepth, repetition = 1): RunLimits {
    const { least, perStep, most } = runsPerScenario[depth]
    const steps = clients.flat().reduce((sum, { operation }) => sum + this.#profile.of(operation).steps, 0)
    // Most runs of a short scenario start a call between two microtasks, which rarely matters before a request to a server.
    const maxRuns = repetition * clamp(Math.ceil(perStep * steps), this.#executor.usesServers ? Math.min(least, 25) : least, most)
    return clients.length === 2 && (depth === 'basic' || depth === 'shrunk') ? { maxRuns, maxSingleSwitches } : { maxRuns }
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
      this.#judge.findFailure(await this.#executor.runScenario(scenario, strategy), isWanted)
    // A failure that is half shrunk has another name, which `accept` would not match.
    const isOver = (): boolean => this.#plan.accept === undefined && this.#isLate()
    if (isOver()) return null
    this.#announce(scenario)
    this.#reportProgress()
    const replayed = await attempt(new ReplayStrategy(execution.schedule))
    return replayed ?? (needsSearch ? this.#searchSchedules(attempt, this.#countRuns(scenario, 'shrunk'), 0, isOver) : null)
  }

  async #replay(scenario: ObjectScenario, schedule: string): Promise<void> {
    this.#announce(scenario)
    this.#coverage.scenarios++
    for (let failures = 0; failures < maxFailuresPerScenario; failures++) {
      const execution = await this.#executor.runScenario(scenario, new ReplayStrategy(schedule))
      if (failures === 0) this.#coverage.addExecution(execution)
      if (execution.schedule !== schedule || execution.steps.injectedFailures.length < scenario.failures.length)
        this.#coverage.assumptions.add('The replay string does not fit this code, so a similar schedule was run.')
      const failure = await this.#judge.findFailure(execution, (symptom) => !this.#findings.explains(scenario, symptom))
      if (failure === null) return
      if (await this.#judge.confirm(failure)) this.#findings.add(failure, 1)
    }
  }

  /** Repeats the run of a finding and its closest order, to record their source locations and results. */
  async #locate(finding: RaceFinding): Promise<LocatedFinding> {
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

  #isOver(): boolean {
    const { schedules = Number.POSITIVE_INFINITY } = this.#plan
    return this.#executor.work >= this.#maxWork || this.#coverage.schedules >= schedules || this.#isLate() || this.#hasEnoughFindings()
  }

  #isLate(): boolean {
    return elapsedMs() > this.#deadlineMs
  }

  #hasEnoughFindings(): boolean {
    const { unaccepted } = this.#findings
    return unaccepted.length >= maxReported.findings || new Set(unaccepted.map(({ trigger }) => trigger)).size >= maxReported.triggers
  }
}
