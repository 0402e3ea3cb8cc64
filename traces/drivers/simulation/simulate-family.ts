/** Samples long runs of a protocol family's real nodes, far beyond the budgets that an exhaustive search can afford. */
import { type CheckOptions, type CheckResult, explore, type Program, program, type Trace } from '../../../checker/index.ts'
import { type ClusterFaultKind, type ClusterPlan, defaultFaults, drawPlan } from '../../../cluster/engine/plan.ts'
import { addRun, createSample, type RunSample } from '../../../cluster/engine/sample.ts'
import { shrinkPlan } from '../../../cluster/engine/shrink.ts'
import { ClusterSimulator } from '../../../cluster/engine/simulator.ts'
import { clock } from '../../../core/clock.ts'
import { isUserError } from '../../../core/errors.ts'
import { RandomStream } from '../../../core/random-stream.ts'
import { yieldToEventLoop } from '../../../core/timers.ts'
import type { TraceDocument } from '../../document/format.ts'
import { DriverPool } from '../driver-pool.ts'
import { explainUntested, type ProtocolFamily } from '../family.ts'
import { NodeDriver } from '../node-driver.ts'
import { isSelected, type PropertySelection } from '../property-selection.ts'
import { minimizeRun } from './minimize-run.ts'
import type { CheckContext, SimulationPreset } from './preset.ts'
import { PresetWorkload } from './preset-workload.ts'

export interface FamilySimulationOptions
  extends PropertySelection,
    Pick<CheckOptions, 'constants' | 'seed' | 'walks' | 'timeMs' | 'signal'> {
  readonly minimize?: boolean
  /** The time for swarm walks after the runs, in addition to `timeMs`. Minimizing may take half as much again. By default there are none. */
  readonly swarmMs?: number
  /** Called before each run, and before each group of walks. */
  readonly onRun?: (done: number, total: number, unit: 'run' | 'walk') => void
}

export interface FamilySimulation {
  readonly sample: RunSample
  /** The counterexample, which has yet to be confirmed, or `null`. */
  readonly trace: TraceDocument | null
  /** The properties that some run exercised. */
  readonly tested: ReadonlySet<string>
  /** Maps each action's name to the number of times that it was taken. */
  readonly actions: ReadonlyMap<string, number>
  /** The number of steps of the longest run. */
  readonly longest: number
  /** The swarm walks that followed the runs. */
  readonly swarm: NonNullable<CheckResult['swarm']>
  /** Why runs were left out, if any were. */
  readonly limit: 'time' | 'interrupted' | null
  readonly seconds: number
}

/** The family, the bundled model that selects its defaults, and the driver of the bounded search. */
interface SimulationTarget {
  readonly family: ProtocolFamily
  readonly modelName: string
  readonly driver: NodeDriver
  createContext(options: Pick<CheckOptions, 'constants'>): CheckContext
}

/** The simulated network latency. Drivers have no clock, so only the ratio of the time between calls to the latency matters. */
const latencyMs = 10
const callIntervalsMs = [3, 10, 25]
const callCounts = [12, 25, 50]
/** The number of events after which the rest of a plan is skipped. Some libraries answer every reply with another message. */
const maxEvents = 1500
/** The budget of each of the two phases of shrinking: the candidates tried, and the inputs that the cache could not answer. */
const shrinking = { attempts: 200, inputs: 4000 } as const
/** The ratio of simulated runs to the swarm walks that follow them. */
const runsPerWalk = 3
/** The number of walks after which the budgets and the size of the cluster are drawn again. */
const walksPerCluster = 10
/** The maximum number of steps of a walk. */
const walkLength = 100

export async function simulateFamily(target: SimulationTarget, options: FamilySimulationOptions): Promise<FamilySimulation> {
  const pool = new DriverPool(target.driver.process.options)
  const sampler = new FamilySampler(target, options)
  try {
    return await sampler.sample(() => pool.createDriver())
  } catch (error) {
    if (!isUserError(error) || !['bad-driver', 'bad-trace'].includes(error.code)) throw error
    // Copies of a driver may disturb each other, for example through a fixed directory. One process shows whether it is really at fault.
    await pool.close()
    const single = new DriverPool(target.driver.process.options)
    const createDriver = (): NodeDriver => new NodeDriver(single.processOf(0), { usesKeys: false })
    return await sampler.sample(createDriver).finally(() => single.close())
  } finally {
    await pool.close()
  }
}

class FamilySampler {
  readonly #target: SimulationTarget
  readonly #options: FamilySimulationOptions
  readonly #context: CheckContext
  readonly #startedMs = clock.now()
  #deadlineMs: number

  constructor(target: SimulationTarget, options: FamilySimulationOptions) {
    this.#target = target
    this.#options = options
    this.#context = target.createContext(options)
    this.#deadlineMs = this.#startedMs + (options.timeMs ?? Number.POSITIVE_INFINITY)
  }

  async sample(createDriver: () => NodeDriver): Promise<FamilySimulation> {
    const { family } = this.#target
    const { seed = 1, walks: runs = family.simulation.runs, onRun } = this.#options
    const sample = createSample([])
    const tested = new Set<string>()
    const actions = new Map<string, number>()
    let trace: TraceDocument | null = null
    let longest = 0
    while (sample.runs < runs && trace === null && this.#findLimit() === null) {
      onRun?.(sample.runs, runs, 'run')
      const random = new RandomStream(seed, sample.runs)
      const constants = this.#drawConstants(random, sample.runs, family.simulation.drawBudgets)
      const run = await this.#run(createDriver(), constants, (instance) => this.#drawPlan(instance, random))
      const { driver, state } = run
      if (run.simulator.violation?.property === 'limit') break
      addRun(sample, run.simulator, driver.listRequests())
      for (const { action } of state.steps) actions.set(action, (actions.get(action) ?? 0) + 1)
      longest = Math.max(longest, state.steps.length)
      const untested = [
        ...(family.listUnobservable?.(driver) ?? []),
        ...Object.keys(explainUntested(family, driver, (name) => actions.has(name), state.program.constants)),
      ]
      for (const name of state.program.properties.keys()) if (!untested.includes(name)) tested.add(name)
      if (run.finding !== null) trace = await this.#createTrace(run)
    }
    // A crash of a node that the model does not restart only loses messages.
    if ('crash' in sample.faults) sample.faults.crash = family.simulation.restarts.reduce((sum, name) => sum + (actions.get(name) ?? 0), 0)
    const stop = trace === null && sample.runs < runs ? this.#findLimit() : null
    const swarm = { walks: 0, steps: 0, longest: 0 }
    trace ??= await this.#walk(createDriver, Math.floor(runs / runsPerWalk), swarm)
    const limit = trace !== null ? null : this.#options.signal?.aborted ? 'interrupted' : stop
    return { sample, swarm, trace, tested, actions, longest, limit, seconds: (clock.now() - this.#startedMs) / 1000 }
  }

  /**
   * Takes swarm walks, and returns their counterexample if there is one. The runs deliver most messages in about the order in which they
   * were sent, but a walk may hold one back while the cluster goes on.
   */
  async #walk(
    createDriver: () => NodeDriver,
    count: number,
    totals: { -readonly [K in keyof FamilySimulation['swarm']]: number },
  ): Promise<TraceDocument | null> {
    const { seed = 1, swarmMs = 0, signal, onRun } = this.#options
    const { drawBudgets, drawWalkBudgets = drawBudgets } = this.#target.family.simulation
    this.#deadlineMs = clock.now() + swarmMs
    for (let cluster = 0; cluster * walksPerCluster < count && this.#findLimit() === null; cluster++) {
      onRun?.(totals.walks, count, 'walk')
      const random = new RandomStream(seed, -1, cluster)
      const driver = createDriver()
      const instance = this.#tryInstantiate(driver, this.#drawConstants(random, cluster, drawWalkBudgets))
      if (instance === null) continue
      const { model, constants, properties } = instance
      // A witness is no reason to end a walk, and the main search looks for it.
      const selected = [...properties].flatMap(([name, { kind }]) => (kind === 'sometimes' ? [] : [name]))
      if (selected.length === 0) return null
      const run = explore(model, {
        constants,
        properties: selected,
        strategy: 'swarm',
        seed: random.below(2 ** 31),
        walks: Math.min(walksPerCluster, count - cluster * walksPerCluster),
        maxDepth: walkLength,
        timeMs: Math.max(1, this.#deadlineMs - clock.now()),
        signal,
      })
      let step = run.next()
      for (; !step.done; step = run.next()) await yieldToEventLoop()
      const { walks, generated, depth, violations } = step.value
      totals.walks += walks ?? 0
      totals.steps += generated - (walks ?? 0)
      totals.longest = Math.max(totals.longest, depth - 1)
      const [violation] = violations
      if (violation === undefined) continue
      this.#deadlineMs += swarmMs / 2
      return this.#minimize(driver, constants, { ...violation.trace, part: violation.part }, violation.trace.steps)
    }
    return null
  }

  #findLimit(): FamilySimulation['limit'] {
    return this.#options.signal?.aborted ? 'interrupted' : clock.now() >= this.#deadlineMs ? 'time' : null
  }

  #drawConstants(random: RandomStream, run: number, drawBudgets: SimulationPreset['drawBudgets']): Program['constants'] {
    const { sizes } = this.#target.family.simulation
    const { given } = this.#context
    const size = random.pick(sizes)
    const isSizeGiven = Object.keys(size).some((name) => name in given)
    return { ...(!isSizeGiven && size), ...drawBudgets(this.#context, random, run), ...given }
  }

  #drawPlan({ roles, actions }: Program, random: RandomStream): ClusterPlan {
    const { weights, restarts } = this.#target.family.simulation
    const nodes = roles[0]?.count ?? 0
    const has = (name: string): boolean => actions.some((action) => action.name === name)
    const needs: Partial<Record<ClusterFaultKind, readonly string[]>> = {
      drop: ['drop'],
      partition: ['drop'],
      duplicate: ['duplicate'],
      crash: restarts,
    }
    // An ordered connection loses messages only if it breaks.
    const isPossible = (kind: ClusterFaultKind): boolean => kind !== 'drop' || this.#target.driver.greeting.network === 'unordered'
    const faults = defaultFaults.filter((kind) => (needs[kind] ?? ['receive']).some(has) && isPossible(kind))
    const calls = Object.entries(weights).flatMap(([name, weights]) =>
      has(name) ? [{ name, weights, nodes: [...new Array(nodes).keys()] }] : [],
    )
    const callCount = random.pick(callCounts)
    const timing = { durationMs: callCount * random.pick(callIntervalsMs), latencyMs, quietMs: 10 * latencyMs, timersMs: [] }
    return drawPlan({ nodes, calls, callCount, faults }, timing, random)
  }

  #instantiate(driver: NodeDriver, constants: Program['constants']): Program {
    const { family, modelName } = this.#target
    const instance = program(family.createModel(driver, null, modelName), { constants })
    // A selected property may not exist under this run's budgets.
    return {
      ...instance,
      properties: new Map([...instance.properties].filter(([name]) => isSelected(name, this.#options))),
    }
  }

  /**
   * Instantiates the cluster's model with the given constants. Returns `null` if the nodes do not reach the initial state that the
   * constants ask for, such as one with a leader.
   */
  #tryInstantiate(driver: NodeDriver, constants: Program['constants']): Program | null {
    try {
      return this.#instantiate(driver, constants)
    } catch (error) {
      if (isUserError(error) && error.code === 'bad-constant') return null
      throw error
    }
  }

  async #run(driver: NodeDriver, constants: Program['constants'], planOf: (instance: Program) => ClusterPlan): Promise<PresetWorkload> {
    await yieldToEventLoop()
    const instance = this.#instantiate(driver, constants)
    const simulator = new ClusterSimulator(planOf(instance), { maxEvents })
    const run = new PresetWorkload(this.#target.family.simulation, driver, instance, simulator, () => this.#findLimit() !== null)
    await simulator.run(run)
    if (simulator.isCutShort && run.finding === null) {
      simulator.violation = null
      run.checkRecovery()
    }
    return run
  }

  /** Shrinks the plan, and then the trace. */
  async #createTrace(found: PresetWorkload): Promise<TraceDocument> {
    const { constants } = found.state.program
    const { state, finding } = await shrinkPlan(
      found,
      (plan) => this.#run(found.driver, constants, () => plan),
      this.#createBudget(found.driver),
    )
    return this.#minimize(found.driver, constants, { ...(finding as NonNullable<typeof finding>), strategy: 'simulate' }, state.steps)
  }

  /** Returns a function that says whether shrinking may try another candidate. */
  #createBudget(driver: NodeDriver): () => boolean {
    const { minimize = true } = this.#options
    const maxCalls = driver.calls + shrinking.inputs
    let attempts = 0
    return () => minimize && attempts++ < shrinking.attempts && driver.calls < maxCalls && this.#findLimit() === null
  }

  /** Returns the minimized trace of some steps, which one process must repeat. */
  #minimize(
    driver: NodeDriver,
    constants: Program['constants'],
    { property, kind, part, strategy }: Pick<TraceDocument, 'property' | 'kind' | 'part' | 'strategy'>,
    steps: Trace['steps'],
  ): Promise<TraceDocument> {
    const { seed = 1 } = this.#options
    const single = new NodeDriver(driver.process, { usesKeys: false })
    const origin = { property, kind, part: part ?? null, strategy, seed }
    return minimizeRun(this.#instantiate(single, constants), origin, steps, this.#createBudget(single))
  }
}
