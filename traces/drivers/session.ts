/** A running node driver with the model of its cluster. Every trace that leaves a session has been confirmed on a fresh process. */
import {
  type CheckOptions,
  type CheckResult,
  simulation as interpret,
  type Model,
  type PropertyResult,
  program,
  type Trace,
} from '../../checker/index.ts'
import { applyGaps, selectConstants, summarizeCheck } from '../../checker/internal.ts'
import { describeSample, type RunSample } from '../../cluster/engine/sample.ts'
import { clock } from '../../core/clock.ts'
import { memoize, pick } from '../../core/collections.ts'
import { createGap } from '../../core/gaps.ts'
import { plural } from '../../core/text/quantities.ts'
import type { TraceDocument } from '../document/format.ts'
import { replay } from '../document/replay.ts'
import { selfContained } from '../drawing/drawable.ts'
import { bookkeeping, type NodeCell } from './cluster.ts'
import { describeDivergence } from './divergence-text.ts'
import { requireDriverKind } from './driver-kind.ts'
import { DriverProcess } from './driver-process.ts'
import { familyOf } from './families.ts'
import { explainUntested, type ProtocolFamily } from './family.ts'
import {
  describeCutShort,
  describeExhausted,
  type FaultSearch,
  type FaultSearchOutcome,
  planFaultSearches,
  summarizeFaultSearch,
} from './fault-searches.ts'
import { followTrace } from './follow-trace.ts'
import { NodeDriver } from './node-driver.ts'
import { describeSkipped, isSelected, type PropertySelection, resolveSelection } from './property-selection.ts'
import type { CheckContext } from './simulation/preset.ts'
import { createSimulationResult } from './simulation/result.ts'
import { type FamilySimulation, type FamilySimulationOptions, simulateFamily } from './simulation/simulate-family.ts'

/** The result of a check of real nodes. Its traces are confirmed, and can be drawn without the driver. */
export interface DriverCheckResult extends CheckResult {
  readonly driver: {
    readonly name: string
    /** The number of distinct inputs that the driver processed. */
    readonly calls: number
    /** Whether the search merged node states because the driver reported equal keys for them. */
    readonly trustsKeys: boolean
    /** What the simulation before the bounded search tested. Absent if there was none. */
    readonly simulation?: Readonly<RunSample>
    /** The swarm walks that ended the simulation. */
    readonly swarm?: CheckResult['swarm']
    /** The searches of one kind of fault each that followed the simulation. Absent if there were none. */
    readonly searches?: readonly FaultSearch[]
  }
}

/** Runs a simulation. The command line supplies a version that shows progress. */
export type SimulationRunner = (options: FamilySimulationOptions) => Promise<FamilySimulation>

export class DriverSession {
  readonly driver: NodeDriver
  readonly family: ProtocolFamily
  readonly modelName: string
  /** The unguided model of the cluster. */
  readonly model: Model

  /**
   * @param process remains the caller's to close
   * @param modelName a bundled model of the protocol, or the `model` of a trace of real nodes
   * @throws UserError if the model has no protocol family, or the process is not a node driver for it
   */
  constructor(process: DriverProcess, modelName: string) {
    requireDriverKind(process, 'node')
    this.modelName = modelName
    this.family = familyOf(modelName)
    this.driver = new NodeDriver(process, { usesKeys: true })
    this.model = this.family.createModel(this.driver, null, modelName)
  }

  /**
   * Runs a trace of `model` on a new driver process, without keys or cached replies. Returns it self-contained, with each node's inputs.
   * @throws UserError `bad-driver` if that run differs
   */
  async confirm(found: TraceDocument): Promise<TraceDocument> {
    const trace = selfContained(replay(this.model, found))
    const process = new DriverProcess(this.driver.process.options)
    try {
      const fresh = new NodeDriver(process, { usesKeys: false })
      const model = this.family.createModel(fresh, null, trace.model)
      const { finding, divergence, state } = followTrace(model, trace, trace.kind === 'path' ? ['noFailure'] : [trace.property])
      process.verify()
      if (divergence !== null || (finding === null && trace.kind !== 'path' && trace.kind !== 'sometimes'))
        process.fail({
          problem: `did not repeat a counterexample in a fresh process: ${divergence === null ? `${trace.property} was not violated` : describeDivergence(divergence, trace)}`,
          remedy: 'make the driver deterministic, and include all hidden state in "key" or omit "key"',
        })
      const nodes = Object.entries(state).flatMap(([slot, cell]) => (slot.startsWith('node[') ? [cell as NodeCell<object, null>] : []))
      return { ...trace, driver: { name: fresh.greeting.name, inputs: nodes.map((cell) => fresh.inputsOf(cell[bookkeeping].id)) } }
    } finally {
      await process.close()
    }
  }

  /** Whether a check begins with a simulation: it does unless the user has chosen a strategy or a bound. */
  simulates({ strategy, witness, maxStates, maxDepth, maxViolations, constants = {} }: CheckOptions): boolean {
    const { configuration } = this.family.simulation
    return (
      (strategy ?? witness ?? maxStates ?? maxDepth ?? maxViolations) === undefined &&
      Object.keys(constants).every((name) => configuration.includes(name))
    )
  }

  createContext({ constants: overrides = {} }: Pick<CheckOptions, 'constants'>): CheckContext {
    const constants = selectConstants(this.model, { constants: overrides }).values
    return {
      greeting: this.driver.greeting,
      model: this.modelName,
      constants,
      given: pick(constants, Object.keys(overrides)) as CheckContext['given'],
    }
  }

  /** Returns a sentence about the events that the driver's protocol version rules out, if there are any. */
  describeSparedEvents(constants: CheckResult['constants']): string[] {
    const { greeting } = this.driver
    const events = greeting.driver === 1 ? this.family.listSparedEvents(greeting, constants) : []
    if (events.length === 0) return []
    return [`A driver of protocol version 1 gets no ${events.join(', and no ')}. To test these, declare "driver": 2.`]
  }

  /** Simulates the cluster. A counterexample is a trace of `model`. */
  readonly simulate: SimulationRunner = async (options) => {
    const simulated = await simulateFamily(this, options)
    if (simulated.trace === null) return simulated
    // The IDs of node states differ between drivers.
    const { record, initialStates } = interpret(program(this.model, { constants: simulated.trace.constants }))
    return { ...simulated, trace: { ...simulated.trace, initial: record(initialStates()[0] ?? []) } }
  }

  /**
   * Runs the main search. If `simulates(options)`, a simulation and a search for each kind of fault come first, because the main search
   * may never end. The first violation ends the check. The runs of the simulation get half of a time limit, and its walks a third.
   *
   * A search never takes walks of its own, because their many node states would stay in the driver's cache.
   * @param search runs a bounded search of `model`
   */
  async check<Options extends CheckOptions & PropertySelection>(
    options: Options,
    search: (options: Omit<Options, 'seed' | 'walks' | 'skipProperties'>) => CheckResult | Promise<CheckResult>,
    simulate: SimulationRunner = this.simulate,
  ): Promise<DriverCheckResult> {
    const properties = resolveSelection(this.model, options)
    const { seed: _, walks: __, skipProperties: ___, ...given } = options
    // A search would warn that it has none of the gaps which are added to its result afterwards.
    const bounded = { ...given, accept: options.accept?.filter((name) => !/^(untested-property|always-refused):/.test(name)) ?? [] }
    if (!this.simulates(options))
      return this.#confirmResult(await search({ strategy: 'bfs', ...bounded, ...pick(options, ['seed', 'walks']), properties }), options)

    const { timeMs } = options
    const startedMs = clock.now()
    const searchInTime = (overrides: CheckOptions): CheckResult | Promise<CheckResult> =>
      search({
        ...bounded,
        strategy: 'bfs',
        ...overrides,
        ...(timeMs !== undefined && { timeMs: Math.max(1, startedMs + timeMs - clock.now()) }),
      })
    const simulated = await simulate({
      ...options,
      swarmMs: (timeMs ?? Number.POSITIVE_INFINITY) / 3,
      ...(timeMs !== undefined && { timeMs: timeMs / 2 }),
    })
    if (simulated.trace !== null || simulated.limit === 'interrupted')
      return this.#confirmResult(createSimulationResult(this.model, options, simulated), options, simulated)

    const outcomes: FaultSearchOutcome[] = []
    for (const plan of planFaultSearches(this.model, this.family, this.createContext(options), options)) {
      const result = await searchInTime(plan.options)
      outcomes.push({ ...plan, result })
      if (result.verdict === 'violated' || (result.limit !== null && result.limit !== 'states')) {
        const unchecked = result.unchecked.filter((name) => !isSelected(name, options))
        return this.#confirmResult({ ...result, unchecked }, options, simulated, outcomes)
      }
    }
    return this.#confirmResult(await searchInTime({ properties }), options, simulated, outcomes)
  }

  /** Confirms the traces of a check, and adds the assumptions on which a passing verdict rests. */
  async #confirmResult(
    found: CheckResult,
    options: PropertySelection & Pick<CheckOptions, 'accept'>,
    simulated: FamilySimulation | null = null,
    outcomes: readonly FaultSearchOutcome[] = [],
  ): Promise<DriverCheckResult> {
    const tested = simulated?.tested ?? new Set()
    const observable = this.#withoutUnobservable(withoutModelAdvice(found), tested)
    const result = this.#markUntested(this.#rejectVacuousPass(observable, simulated), tested)
    const { process, greeting, calls, hasMerged } = this.driver
    process.verify()
    const confirm = memoize((trace: Trace, part: string | null) => this.confirm({ ...trace, part }))
    const violations = []
    for (const violation of result.violations) violations.push({ ...violation, trace: await confirm(violation.trace, violation.part) })
    const properties = { ...result.properties }
    for (const [name, property] of Object.entries(properties))
      if (property.trace !== null) properties[name] = { ...property, trace: await confirm(property.trace, property.part) }
    const isClean = result.verdict !== 'violated'
    const untested = [
      ...result.untested,
      ...(isClean ? [...describeSkipped(options), ...this.describeSparedEvents(result.constants), ...describeCutShort(outcomes)] : []),
      ...(result.verdict === 'holds' ? this.#describeAssumptions(result) : []),
      ...(simulated !== null && isClean
        ? [[...describeSample(simulated.sample), ...describeWalks(simulated), ...describeExhausted(outcomes)].join(' ')]
        : []),
      ...(simulated?.limit === 'time' ? ['The simulation stopped early, at half of the time limit.'] : []),
    ]
    const judged = applyGaps({ ...result, violations, properties, untested }, options.accept)
    return summarizeCheck({
      ...judged,
      driver: {
        name: greeting.name,
        calls,
        trustsKeys: hasMerged,
        ...(simulated && { simulation: simulated.sample, swarm: simulated.swarm }),
        ...(outcomes.length > 0 && { searches: outcomes.map(summarizeFaultSearch) }),
      },
    })
  }

  /** Lists a property as unchecked, not as holding, if the driver does not report the state that it needs. */
  #withoutUnobservable(result: CheckResult, tested: ReadonlySet<string>): CheckResult {
    const unobservable = (this.family.listUnobservable?.(this.driver) ?? []).filter(
      (name) => result.properties[name]?.trace === null && !tested.has(name),
    )
    if (unobservable.length === 0) return result
    const properties = Object.fromEntries(Object.entries(result.properties).filter(([name]) => !unobservable.includes(name)))
    const gaps = unobservable.map((subject) =>
      createGap('untested-property', {
        subject,
        cause: `The driver does not report what ${subject} would check.`,
        remedy: 'Add it to "state" in the replies.',
      }),
    )
    return {
      ...result,
      properties,
      unchecked: [...result.unchecked, ...unobservable],
      ...(result.verdict === 'holds' && isVacuous(properties) && { gaps: [...result.gaps, ...gaps] }),
    }
  }

  /**
   * Marks a property as inconclusive if nothing exercised it. That is a gap if it leaves only `noFailure` and witnesses, or if no election
   * succeeded.
   */
  #markUntested(result: CheckResult, tested: ReadonlySet<string>): CheckResult {
    if (result.verdict !== 'holds') return result
    const wasTaken = (action: string): boolean => Boolean(result.actions[action]?.taken)
    const reasons = Object.entries(explainUntested(this.family, this.driver, wasTaken, result.constants))
    const untested = reasons.filter(([name]) => name in result.properties && !tested.has(name))
    const properties = { ...result.properties }
    for (const [name, reason] of untested)
      properties[name] = { ...(properties[name] as PropertyResult), verdict: 'inconclusive', message: `not tested: ${reason}` }
    const decisive = untested.filter(([name]) => isVacuous(properties) || (name === 'electionSafety' && wasTaken('election')))
    const gaps = decisive.map(([subject, reason]) =>
      createGap('untested-property', { subject, cause: `${subject} was not tested: ${reason}.` }),
    )
    return { ...result, properties, gaps: [...result.gaps, ...gaps] }
  }

  /**
   * Makes a pass inconclusive if no message was delivered or some kind of request never succeeded. A driver that forgets to report its
   * timers, messages or answers would satisfy every property.
   */
  #rejectVacuousPass(result: CheckResult, simulated: FamilySimulation | null): CheckResult {
    if (result.verdict !== 'holds') return result
    const isSilent = result.actions['receive']?.enabled === 0 && program(this.model, { constants: result.constants }).roles[0]?.count !== 1
    const [unanswered] = Object.entries(simulated?.sample.calls ?? {}).find(([, { ok }]) => ok === 0) ?? []
    if (!isSilent && unanswered === undefined) return result
    const reason = isSilent
      ? 'the nodes exchanged no message, so the protocol never ran; check the budgets, and "timers" and "sent" in the replies'
      : `the request ${unanswered} never succeeded in the simulation; check "answers" in the replies`
    const properties = Object.entries(result.properties).map(([name, property]) => [name, { ...property, verdict: 'inconclusive' }])
    return { ...result, verdict: 'inconclusive', reason, properties: Object.fromEntries(properties) }
  }

  #describeAssumptions({ constants, actions }: CheckResult): string[] {
    // Most drivers have no `disk` or further timers.
    const unused = Object.keys(actions).filter((name) => actions[name]?.enabled === 0 && !['disk', 'timer', 'receive'].includes(name))
    const bounds = Object.entries(constants).map(([name, value]) => `${name}=${value}`)
    const keys = "The search trusts the driver's state keys: a key that omits hidden state can hide a violation."
    return [
      `The verdict covers only these bounds: ${bounds.join(', ')}.`,
      ...(unused.length > 0 ? [`These actions were never enabled: ${unused.join(', ')}.`] : []),
      ...(this.driver.hasMerged ? [keys] : []),
    ]
  }
}

/** Whether nothing holds except `noFailure` and witnesses. */
function isVacuous(properties: CheckResult['properties']): boolean {
  return Object.entries(properties).every(
    ([name, { kind, verdict }]) => verdict !== 'holds' || kind === 'sometimes' || name === 'noFailure',
  )
}

function describeWalks({ swarm }: FamilySimulation): string[] {
  return swarm.walks === 0 ? [] : [`No violation in ${plural(swarm.walks, 'swarm walk')}.`]
}

/** Removes hints that are meant for the author of a model. A cluster's model reads optional fields, and its budgets bound it. */
function withoutModelAdvice(result: CheckResult): CheckResult {
  return { ...result, misspelt: [], growing: [] }
}
