/** Searches real nodes for a violation near a trace, with seeded random runs of the cluster's model. */
import { type CheckOptions, type CheckResult, type Limit, type Program, program } from '../../../checker/index.ts'
import { limits, type SearchLimits } from '../../../checker/internal.ts'
import { badOption } from '../../../core/errors.ts'
import { RandomStream } from '../../../core/random-stream.ts'
import { yieldToEventLoop } from '../../../core/timers.ts'
import type { TraceDocument } from '../../document/format.ts'
import { bookkeeping, type NodeCell } from '../cluster.ts'
import { type PropertySelection, resolveSelection } from '../property-selection.ts'
import type { DriverSession } from '../session.ts'
import type { LiveCluster } from '../simulation/live-cluster.ts'
import { minimizeRun } from '../simulation/minimize-run.ts'
import { ClusterRun, type RunFinding, type RunPolicy } from './cluster-run.ts'

/** The options of a search near a trace. `constants` override the budgets that are derived from the trace. */
export interface GuidedSearchOptions
  extends PropertySelection,
    Pick<CheckOptions, 'constants' | 'maxStates' | 'timeMs' | 'memoryBytes' | 'signal' | 'accept'> {
  /** The seed of the random runs, an integer. Defaults to 1. */
  readonly seed?: number
  /** The number of random runs near the trace, at least 1. Defaults to 300 for Raft, and otherwise to 1,000. */
  readonly runs?: number
}

export interface NearbySearch {
  /** The minimized counterexample, which has yet to be confirmed, or `null`. */
  readonly trace: TraceDocument | null
  /** A property that the nodes violate besides that of `trace`, or `null`. */
  readonly alsoViolated: string | null
  readonly constants: CheckResult['constants']
  /** The number of runs that began, and of those that reached the trace's decisive step. */
  readonly runs: { readonly total: number; readonly decisive: number }
  /** The number of distinct combinations of node states. */
  readonly states: number
  /** The names of the actions that some run took. */
  readonly actions: ReadonlySet<string>
  /** The limit that ended the runs early, or `null`. */
  readonly limit: Limit | null
}

/** Lets the caller of a search watch it, and stop it. */
export interface SearchMonitor {
  readonly signal?: CheckOptions['signal']
  /** Called before each run. */
  readonly onRun?: (done: number, total: number) => void
}

const defaultMaxStates = 2_000_000
/** The budget of minimization: the candidates tried, and the inputs that the cache could not answer. */
const minimization = { attempts: 2000, inputs: 10_000 } as const

/**
 * Makes runs until one violates `property`. If none does, the counterexample is the shortest run that violated another property. If
 * `property` is not checked, any violation ends the search.
 * @throws UserError `bad-option` if an option is invalid, `bad-driver` if the driver misbehaves
 */
export async function searchNearby(
  { model, driver }: DriverSession,
  policy: RunPolicy,
  property: string,
  options: GuidedSearchOptions & SearchMonitor,
): Promise<NearbySearch> {
  const { seed = 1, runs: maxRuns = policy.runs, maxStates = defaultMaxStates, onRun } = options
  if (!Number.isSafeInteger(seed)) throw badOption(`seed must be an integer, not ${seed}`)
  if (!Number.isSafeInteger(maxRuns) || maxRuns < 1) throw badOption(`runs must be an integer of at least 1, not ${maxRuns}`)
  const constants = { ...policy.constants, ...options.constants }
  const instance = program(model, { constants, properties: resolveSelection(model, { ...options, constants }) })
  const isWanted = (name: string): boolean => name === property || !isSafetyProperty(instance, property)
  const coverage = new Coverage(limits({ ...options, maxStates }))
  let best: { readonly run: ClusterRun; readonly finding: RunFinding } | null = null
  let alsoViolated: string | null = null
  const runs = { total: 0, decisive: 0 }
  while (runs.total < maxRuns && coverage.limit === null) {
    onRun?.(runs.total, maxRuns)
    await yieldToEventLoop()
    const run = new ClusterRun(instance, isWanted, (state) => coverage.visit(state))
    if (await policy.steer(run, new RandomStream(seed, runs.total++))) runs.decisive++
    const { wanted, other } = run
    if (wanted !== null) {
      alsoViolated = (best?.finding ?? other)?.property ?? null
      best = { run, finding: wanted }
      break
    }
    if (other !== null && (best === null || isPreferable(other, best.finding))) best = { run, finding: other }
  }
  const { states, actions, limit } = coverage
  const summary = { constants: instance.constants, alsoViolated, runs, states, actions }
  if (best === null) return { ...summary, trace: null, limit }

  const { length, ...finding } = best.finding
  const maxCalls = driver.calls + minimization.inputs
  let attempts = 0
  const mayContinue = (): boolean => attempts++ < minimization.attempts && driver.calls < maxCalls && coverage.bounds.exceeded() === null
  const trace = await minimizeRun(instance, { ...finding, strategy: 'simulate', seed }, best.run.state.steps.slice(0, length), mayContinue)
  return { ...summary, trace, limit: null }
}

/** A violated property names the cause of a bug, whereas a panic often only follows from it. Otherwise the shorter run is better. */
function isPreferable(one: RunFinding, other: RunFinding): boolean {
  const [panics, otherPanics] = [one.property === 'noFailure', other.property === 'noFailure']
  return panics === otherPanics ? one.length < other.length : otherPanics
}

function isSafetyProperty({ properties }: Program, name: string): boolean {
  return ['always', 'step'].includes(properties.get(name)?.kind ?? '')
}

/** Records what the runs of a search have visited, and enforces its limits. */
class Coverage {
  readonly bounds: SearchLimits
  readonly actions: Set<string> = new Set()
  limit: Limit | null = null
  /** The IDs of the nodes' states, for each state of the cluster. */
  readonly #visited: Set<string> = new Set()
  #visits = 0

  constructor(bounds: SearchLimits) {
    this.bounds = bounds
  }

  get states(): number {
    return this.#visited.size
  }

  /** Records a state and the step that led to it. Returns whether the search may go on. */
  visit({ nodes, steps }: LiveCluster): boolean {
    const key = nodes.map((cell) => (cell as unknown as NodeCell<object, null>)[bookkeeping].id).join()
    const last = steps.at(-1)
    if (last !== undefined) this.actions.add(last.action)
    if (this.states < this.bounds.maxStates) this.#visited.add(key)
    else if (!this.#visited.has(key)) this.limit = 'states'
    if (this.#visits++ % 16 === 0) this.limit ??= this.bounds.exceeded()
    return this.limit === null
  }
}
