/**
 * Replays a counterexample of a bundled model on the nodes of `checkCluster`. It makes seeded random runs near the trace, and then tries to
 * refute a pass with the ordinary search of `checkCluster`.
 */
import type { ClusterPlan } from '../../cluster/engine/plan.ts'
import type { Steering } from '../../cluster/engine/steering.ts'
import type { FailedRun } from '../../cluster/failed-run.ts'
import type { NodeHost } from '../../cluster/node-host.ts'
import type { AnyClusterOptions, ClusterResult } from '../../cluster/options.ts'
import { type ClusterSearch, searchCluster, withClusterSearch } from '../../cluster/search.ts'
import type { UserWorkload } from '../../cluster/user-workload.ts'
import { type MergedCaveats, mergeCaveats } from '../../core/caveats.ts'
import { pick } from '../../core/collections.ts'
import { isUserError } from '../../core/errors.ts'
import { createGap, type Gap, getGapKind } from '../../core/gaps.ts'
import { getOrMake } from '../../core/get-or-make.ts'
import { RandomStream } from '../../core/random-stream.ts'
import { formatCount, plural } from '../../core/text/quantities.ts'
import type { TraceDocument } from '../document/format.ts'
import type { ClusterDescription } from './cluster-target.ts'
import type { Opening, Rehearse } from './first-primary.ts'

/** The part of a replay that depends on the trace's protocol. */
export interface TraceGuide {
  /** The number of nodes that the trace needs. */
  readonly nodes: number
  /** The default number of runs near the trace, if it is not the usual one. */
  readonly runs?: number
  /** Whether a node crashes in the trace. */
  readonly hasCrash: boolean
  /** The names of the properties that test the guarantee which the trace violates, best first. */
  readonly properties: readonly string[]
  /** The advice for options that check none of `properties`. */
  readonly remedy?: string
  /** The calls that must succeed in some run. */
  readonly requiredCalls: readonly string[]
  /** The calls that only a trace can give an argument, and that the ordinary search therefore leaves out. */
  readonly steeredCalls?: readonly string[]
  /** The reason why no run can follow the trace, and what to do about it. Only the ordinary search is then made. */
  readonly obstacle?: string | undefined
  /** Whether the trace does not concern these nodes: the simulator lacks one of its faults, or the options claim only other levels. */
  readonly isOutOfScope?: boolean
  /** A part of the trace that the runs lack. They may still find a violation, but cannot show that it is prevented. */
  readonly omission?: string | undefined
  /**
   * The trace's decisive event, as a clause, if the guide cannot tell how far the nodes have followed the trace's steps. The search then
   * ends with loose and forced runs.
   */
  readonly event?: string
  /** Present if the trace begins with a primary. Resolves with `undefined` if the nodes have none. */
  readonly findOpening?: ((rehearse: Rehearse) => Promise<Opening | undefined>) | undefined
  /** Makes one run on started nodes. Resolves with `followed` if it is known to contain the decisive event, or all steps. */
  steer(
    steering: Steering,
    run: UserWorkload,
    search: ClusterSearch,
    random: RandomStream,
    setting: RunSetting,
  ): Promise<MissedStep | 'followed' | undefined>
}

interface RunSetting {
  /** A `loose` run departs further from the trace than a `strict` one. A `forced` run aims only at the decisive event. */
  readonly style: 'strict' | 'loose' | 'forced'
  /** The number of forced runs before this one. */
  readonly attempt: number
  readonly opening: Opening | undefined
}

/** The first step of a trace that a run has not taken. */
export interface MissedStep {
  readonly step: number
  /**
   * Returns a sentence without a final stop.
   * @param untested the properties that no run has tested
   */
  describe(untested: ReadonlyMap<string, string>): string
}

export interface NearbyReplay extends MergedCaveats {
  readonly verdict: 'reproduced' | 'prevented' | 'inconclusive'
  /** The explanation of the verdict, as a sentence without a final stop. */
  readonly reason: string
  /** The property that the nodes violate, if it does not stand for the trace's. */
  readonly otherProperty?: string
  readonly foundBy?: 'trace' | 'search'
  /** The shrunk run that violates a property, if there is one. */
  readonly failed?: FailedRun
  /** The number of runs near the trace. */
  readonly runs: number
}

/** The results of the ordinary search by the number of nodes, which the replays on one cluster can share. A string is its error. */
export type OrdinarySearches = Map<number | undefined, Promise<ClusterResult | FailedRun | string>>

/** The facts about the runs near a trace, if none has violated a property. */
type NearbyPass = Awaited<ReturnType<ClusterSearch['concludeSteering']>> & {
  readonly runs: number
  readonly faithfulRuns: number
  /** Present if no run is faithful. */
  readonly gap: Gap | undefined
  /** The reason why the runs do not cover the trace. */
  readonly shortfall: string | undefined
}

/** The default budgets. They are counted, so that a verdict does not depend on the machine. */
const budget = { runs: 250, events: 150_000 } as const
/** The multiples of those budgets at which the loose and the forced runs end. The strict runs come first, since they find most bugs soonest. */
const extents = { loose: 1.5, forced: 1.8 } as const
const minForcedRuns = 20
/** The shares of its default budget that the ordinary search gets. Programs are slow, and `checkCluster` rarely lets them use all of it. */
const ordinaryShares = { programs: 0.03, others: 0.2 } as const
/** The number of runs for which the search goes on looking for the trace's property, once it has seen another violation. */
const runsAfterOtherViolation = 60
/** The number of runs that share a seed, so that they repeat the election of one rehearsal. */
const runsPerElection = 25
const noPrimary = 'the trace begins with a primary, but no node accepted a write after the start; let start choose or elect one'
const defaultNodes = 3

export async function replayNearby(
  trace: TraceDocument,
  guide: TraceGuide,
  { options: given, createHost }: ClusterDescription,
  searches: OrdinarySearches = new Map(),
): Promise<NearbyReplay> {
  const isResized = given.programs === undefined && given.nodes === undefined && guide.nodes > defaultNodes
  const options = isResized ? { ...given, nodes: guide.nodes } : given
  const describeFailure = (failed: FailedRun, foundBy: 'trace' | 'search', runs: number): NearbyReplay => {
    const notes = isResized ? [...failed.notes, `To repeat this run with checkCluster, also set nodes: ${guide.nodes}.`] : failed.notes
    const { simulator } = failed.run
    // The user's properties have no descriptions, but one that has the name of the trace's property stands for it.
    if (simulator.violation?.property === trace.property)
      simulator.violation = { sentence: trace.drawing?.sentence ?? '', ...simulator.violation }
    return {
      verdict: 'reproduced',
      ...explainFailure(trace, guide, failed, foundBy, runs),
      foundBy,
      failed: { ...failed, notes },
      runs,
      ...mergeCaveats([]),
    }
  }
  const nearby = await withHost(createHost, (host) =>
    // With a number of runs, a search has no default time limit.
    withClusterSearch({ ...options, runs: options.runs ?? budget.runs }, host, async (search) => {
      return findObstacle(guide, host, search) ?? searchNearTrace(guide, options, search)
    }),
  )
  if (typeof nearby === 'object' && 'failed' in nearby) return describeFailure(nearby.failed, 'trace', nearby.runs)

  const runs = typeof nearby === 'string' ? 0 : nearby.runs
  const ordinary = await getOrMake(searches, options.nodes, () => withHost(createHost, (host) => searchOrdinarily(guide, options, host)))
  if (typeof ordinary === 'object' && 'run' in ordinary) return describeFailure(ordinary, 'search', runs)
  const shared = mergeCaveats([nearby, ordinary].flatMap((search) => (typeof search === 'string' ? [] : pick(search, 'gaps', 'warnings'))))
  // Only the trace's own property and calls must have been tested, which is judged below.
  const sharedGaps = shared.gaps.filter((gap) => !['untested-property', 'always-refused', 'nothing-ran'].includes(getGapKind(gap)))
  const conclude = (verdict: NearbyReplay['verdict'], reason: string, gaps: readonly Gap[] = []): NearbyReplay => ({
    verdict,
    reason,
    runs,
    gaps: [...gaps, ...sharedGaps],
    untested: typeof nearby === 'string' ? [] : nearby.scope,
    warnings: shared.warnings,
  })
  if (typeof nearby === 'string') return conclude('inconclusive', nearby)
  const { faithfulRuns, gap } = nearby
  const obstacle = nearby.shortfall ?? guide.omission ?? findMissingFault(trace, options)
  if (obstacle !== undefined || typeof ordinary === 'string') return conclude('inconclusive', obstacle ?? String(ordinary), gap && [gap])
  const feat = guide.event === undefined ? 'took all of its steps' : 'forced its decisive event'
  const followed = faithfulRuns === 0 ? '' : `, of which ${formatCount(faithfulRuns)} ${feat}`
  const coverage = `no violation in ${plural(runs, 'run')} near the trace${followed}, or in ${plural(ordinary.runs, 'random run')}`
  if (!hasViolation(trace)) return conclude('inconclusive', `${coverage}, but the trace has no violation to prevent`)
  // Only the ordinary search finds out whether anything that the user's own properties read ever changes.
  const isVacuous = (name: string): boolean => name in { ...options.always, ...options.eventually } && ordinary.untested.includes(name)
  if (guide.properties.some((name) => nearby.tested.includes(name) && !isVacuous(name)))
    return conclude('prevented', coverage, gap && [gap])
  const [cause = `the options do not check it${guide.remedy === undefined ? '' : `; ${guide.remedy}`}`] = guide.properties.flatMap(
    (name) => (isVacuous(name) ? `nothing that ${name} reads was seen to change` : (nearby.untested.get(name) ?? [])),
  )
  return conclude('inconclusive', `${trace.property}, which the trace violates, was not tested: ${cause}`, gap && [gap])
}

/** A program's modules belong to the sandbox that has loaded them, so each search needs a host of its own. */
export async function withHost<T>(createHost: () => Promise<NodeHost>, use: (host: NodeHost) => Promise<T>): Promise<T> {
  const host = await createHost()
  return use(host).finally(() => host.close?.())
}

function hasViolation({ kind }: TraceDocument): boolean {
  return kind !== 'path' && kind !== 'sometimes'
}

/** Returns why the cluster cannot take the steps of a trace, if it cannot. */
function findObstacle({ nodes, hasCrash, obstacle }: TraceGuide, host: NodeHost, search: ClusterSearch): string | undefined {
  const roles = host.roles?.filter(({ isClient }) => !isClient)
  const size = roles?.length ?? search.size
  if (size < nodes) return `the trace needs ${plural(nodes, 'node')}, but the cluster has ${size}; raise ${roles ? 'count' : 'nodes'}`
  const canCrash = search.faults.includes('crash') && !roles?.every(({ spared }) => spared.includes('crash'))
  return obstacle ?? (hasCrash && !canCrash ? 'the trace restarts a node, but the options allow no crash; allow it in faults' : undefined)
}

/** Returns the fault that a trace needs, if it is off by default and the options do not turn it on. */
function findMissingFault({ bugs, initial, property, steps }: TraceDocument, options: AnyClusterOptions): string | undefined {
  const offsets = new Set(Object.entries(initial).flatMap(([name, value]) => (name.startsWith('ahead[') ? [value] : [])))
  // Skew affects convergence only through equal timestamps, which simultaneous writes have too.
  const hasSkew = steps.some(({ action }) => action === 'runAhead') || (offsets.size > 1 && property !== 'convergence')
  if (hasSkew && options.clockSkewMs === undefined) return 'the trace needs clocks that differ; set clockSkewMs'
  if (bugs.includes('buffered-writes') && options.loseUnsyncedWrites === undefined && (options.start ?? options.programs) !== undefined)
    return 'the trace needs a crash that loses unsynced writes; set loseUnsyncedWrites: true, or false if every write is durable at once'
  return undefined
}

async function searchNearTrace(
  guide: TraceGuide,
  options: AnyClusterOptions,
  search: ClusterSearch,
): Promise<NearbyPass | { readonly failed: FailedRun; readonly runs: number }> {
  const factor = guide.event === undefined ? 1 : extents.forced
  const { seed = 1, latencyMs = 10, runs: maxRuns = guide.runs ?? factor * budget.runs } = options
  const maxEvents = options.runs === undefined ? factor * budget.events : Number.POSITIVE_INFINITY
  const { tested, untested } = await search.concludeSteering()
  const focus = guide.properties.find((name) => tested.includes(name) || untested.has(name))
  /** The first run that has violated another property than the trace's. */
  let other: { readonly index: number; readonly plan: ClusterPlan } | undefined
  /** The latest step at which any run has first left the trace. */
  let furthest: MissedStep | undefined
  /** The latest opening that has worked, and the seed of its rehearsal. */
  let rehearsed: (Opening & { readonly seed: number }) | undefined
  let [runs, forcedRuns, faithfulRuns, events] = [0, 0, 0, 0]
  // The last strict or loose run may use up the events of the forced ones.
  const hasEvents = (): boolean => events < maxEvents || (guide.event !== undefined && forcedRuns < minForcedRuns)
  const hasBudget = (): boolean => runs < Math.min(maxRuns, (other?.index ?? maxRuns) + runsAfterOtherViolation) && hasEvents()
  while (hasBudget() && !(runs > 0 && search.isOverdue)) {
    const index = runs++
    const extent = Math.max((factor * index) / maxRuns, (factor * events) / maxEvents)
    const isForced = guide.event !== undefined && (extent >= extents.loose || (runs === maxRuns && forcedRuns === 0))
    const style = isForced ? 'forced' : extent >= 1 ? 'loose' : 'strict'
    const attempt = isForced ? forcedRuns++ : 0
    const random = new RandomStream(seed, index)
    const plan = { seed: random.below(2 ** 31), nodes: search.size, latencyMs, quietMs: 100 * latencyMs, steps: [], schedule: [], focus }
    const startRun: Rehearse = (policy) =>
      search.steerRun(index, plan, async (steering, run) => {
        await steering.start()
        await policy(steering, run)
      })
    if (index === 0 || (rehearsed?.settleMs && index % runsPerElection === 0)) {
      const opening = await guide.findOpening?.(startRun)
      if (opening !== undefined) rehearsed = { ...opening, seed: plan.seed }
    }
    if (rehearsed?.settleMs) plan.seed = rehearsed.seed
    const { simulator } = await startRun(async (steering, run) => {
      const progress = await guide.steer(steering, run, search, random, { style, attempt, opening: rehearsed })
      if (progress === 'followed') faithfulRuns++
      else if (progress !== undefined && progress.step > (furthest?.step ?? 0)) furthest = progress
    })
    events += simulator.eventCount
    const property = simulator.violation?.property
    if (property === undefined) continue
    if (focus === undefined || guide.properties.includes(property))
      return { failed: await search.shrinkRun(index, simulator.replayPlan), runs }
    other ??= { index, plan: { ...simulator.replayPlan, focus: property } }
  }
  if (other !== undefined) return { failed: await search.shrinkRun(other.index, other.plan), runs }

  const coverage = await search.concludeSteering()
  const failing = guide.requiredCalls.find((name) => coverage.failingCalls.has(name))
  const shortfall = hasBudget()
    ? `the time limit ended the search after ${plural(runs, 'run')}; raise timeMs`
    : failing && `the call ${failing} never succeeded: ${coverage.failingCalls.get(failing)}`
  const lacksPrimary = guide.findOpening !== undefined && rehearsed === undefined
  const miss =
    furthest?.describe(coverage.untested) ?? `No run had the trace's decisive event, in which ${guide.event ?? 'all steps are taken'}`
  const gap = faithfulRuns === 0 ? createGap('event-not-reached', { cause: `${miss}.` }) : undefined
  return { ...coverage, runs, faithfulRuns, gap, shortfall: shortfall ?? (lacksPrimary ? noPrimary : undefined) }
}

/** Runs a part of the search of `checkCluster`. Returns its error as text if it has tested too little to pass. */
async function searchOrdinarily(
  guide: TraceGuide,
  options: AnyClusterOptions,
  host: NodeHost,
): Promise<ClusterResult | FailedRun | string> {
  const calls = Object.fromEntries(Object.entries(options.calls ?? {}).filter(([name]) => !guide.steeredCalls?.includes(name)))
  const { replay: _, timeMs = Number.POSITIVE_INFINITY, ...others } = options
  const share = options.programs === undefined ? ordinaryShares.others : ordinaryShares.programs
  Object.assign(host, { defaultRuns: Math.ceil(share * host.defaultRuns) })
  try {
    return await searchCluster({ ...others, calls, timeMs }, host)
  } catch (error) {
    if (isUserError(error) && error.code === 'bad-option') return error.message.replace(/^checkCluster: /, '')
    throw error
  }
}

function explainFailure(
  trace: TraceDocument,
  guide: TraceGuide,
  { run }: FailedRun,
  foundBy: 'trace' | 'search',
  nearbyRuns: number,
): Pick<NearbyReplay, 'reason' | 'otherProperty'> {
  const { violation, schedule = [] } = run.simulator
  const { property = '', message } = violation ?? {}
  const isOther = !guide.properties.includes(property) && hasViolation(trace)
  // Such a run is more likely to have another cause than the trace.
  const addsRestart = schedule.some(({ kind }) => kind === 'restart') && !guide.hasCrash
  const inSearch = ` in a random run, though ${nearbyRuns === 0 ? 'no run could follow' : 'in none near'} the trace`
  const where = foundBy === 'search' ? inSearch : addsRestart ? ' after a restart that the trace lacks' : ''
  const contrast = isOther ? ` (the trace violates ${trace.property})` : ''
  return {
    reason: `${property} is violated${where}${contrast}${message ? `: ${message}` : ''}`,
    ...(isOther && { otherProperty: property }),
  }
}
