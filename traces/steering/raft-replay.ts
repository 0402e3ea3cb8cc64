/** Searches for a violation on the nodes of `checkCluster`, in seeded random runs near a counterexample of a bundled Raft model. */
import type { Json } from '../../checker/index.ts'
import type { ClusterPlan } from '../../cluster/engine/plan.ts'
import type { HeldMessage, Steering } from '../../cluster/engine/steering.ts'
import type { NodeHost } from '../../cluster/node-host.ts'
import { type AnyClusterOptions, selectNodes } from '../../cluster/options.ts'
import { type ClusterSearch, type FailedRun, withClusterSearch } from '../../cluster/search.ts'
import { badOption } from '../../core/errors.ts'
import { RandomStream } from '../../core/random-stream.ts'
import { formatCount, plural } from '../../core/text/quantities.ts'
import type { TraceDocument } from '../document/format.ts'
import { stepText } from '../document/replay.ts'
import { listServers, type RaftRun } from './raft-monitor.ts'
import { planRaftScript, type RaftPhase, type RaftScript } from './raft-phases.ts'
import { type RaftCluster, steerRaft } from './raft-policy.ts'

export interface RaftReplay {
  readonly verdict: 'reproduced' | 'prevented' | 'inconclusive'
  /** The explanation of the verdict, as a sentence without a final stop. */
  readonly reason: string
  /** The property that the nodes violate, if it is not the trace's. */
  readonly otherProperty?: string
  /** The shrunk run that violates a property, if there is one. */
  readonly failed?: FailedRun
  readonly runs: number
  readonly warnings: readonly string[]
}

/** The default budget. It is counted, so that a verdict does not depend on the machine. */
const budget = { runs: 250, events: 150_000 } as const
/** The number of runs for which the search goes on looking for the trace's property, once it has seen another violation. */
const runsAfterOtherViolation = 60
/** The names of the calls that a trace can ask for. */
const requestNames: readonly string[] = ['write', 'read', 'retry', 'members', 'transfer', 'compact']

/** @param host has the monitor of the option `raft` */
export function replayOnRaftNodes(trace: TraceDocument, options: AnyClusterOptions, host: NodeHost): Promise<RaftReplay> {
  const script = planRaftScript(trace)
  // With a number of runs, a search has no default time limit.
  return withClusterSearch({ ...options, runs: options.runs ?? budget.runs }, host, async (search) => {
    const obstacle = findObstacle(script, options, host, search)
    return obstacle === null
      ? searchNearTrace(trace, script, options, search)
      : { verdict: 'inconclusive', reason: obstacle, runs: 0, warnings: [] }
  })
}

/** Returns why the cluster cannot take the steps of a trace, or `null` if it can. */
function findObstacle(
  { servers, members, phases }: RaftScript,
  options: AnyClusterOptions,
  host: NodeHost,
  search: ClusterSearch,
): string | null {
  const roles = host.roles?.filter(({ isClient }) => !isClient)
  const size = roles?.length ?? search.size
  if (size < servers) return `the trace needs ${plural(servers, 'node')}, but the cluster has ${size}; raise ${roles ? 'count' : 'nodes'}`
  if (members < servers) return 'the trace begins with spare servers, which only a node driver can start'
  const canRestart = search.faults.includes('crash') && !roles?.some(({ spared }) => spared.includes('crash'))
  if (!canRestart && phases.some(({ kind }) => kind === 'restart')) return 'the trace restarts a node, but the options allow no crash'
  const calls = mapRequests(options)
  const [missing] = phases.flatMap((phase) => (phase.kind === 'request' && !calls.has(phase.name) ? [phase.name] : []))
  return missing === undefined ? null : `the trace needs the call ${missing}; add it to calls`
}

/** Maps each request that the nodes accept to the name of its call. A single call with another name is taken for the write. */
function mapRequests({ calls = {} }: AnyClusterOptions): Map<string, string> {
  const names = Object.keys(calls)
  const [other, ...further] = names.filter((name) => !requestNames.includes(name))
  const known = names.filter((name) => requestNames.includes(name)).map((name) => [name, name] as const)
  return new Map([...(other !== undefined && further.length === 0 ? [['write', other] as const] : []), ...known])
}

async function searchNearTrace(
  trace: TraceDocument,
  script: RaftScript,
  options: AnyClusterOptions,
  search: ClusterSearch,
): Promise<RaftReplay> {
  const { seed = 1, latencyMs = 10, runs: maxRuns = budget.runs } = options
  /** The first run that has violated another property than the trace's. */
  let other: { readonly index: number; readonly plan: ClusterPlan } | undefined
  /** The latest phase at which any run has first left the trace, or `null` once a run has followed all of it. */
  let furthest: RaftPhase | null | undefined
  let [runs, faithfulRuns, events] = [0, 0, 0]
  const hasBudget = (): boolean =>
    runs < Math.min(maxRuns, (other?.index ?? maxRuns) + runsAfterOtherViolation) && (options.runs !== undefined || events < budget.events)
  while (hasBudget() && !(runs > 0 && search.isOverdue)) {
    const index = runs++
    const random = new RandomStream(seed, index)
    const plan = {
      seed: random.below(2 ** 31),
      nodes: search.size,
      latencyMs,
      quietMs: 100 * latencyMs,
      steps: [],
      schedule: [],
      focus: trace.property,
    }
    const { simulator } = await search.steerRun(index, plan, async (steering, run) => {
      await steering.start()
      const cluster = createCluster(steering, run.monitor as RaftRun, options, search)
      if (cluster.servers.length < script.servers && !steering.simulator.isOver)
        throw badOption(
          `the trace needs ${plural(script.servers, 'node')}, but raft shows a state for ${cluster.servers.length}; raise count`,
        )
      const missed = steering.simulator.isOver ? null : await steerRaft(cluster, script, random)
      if (missed === null) faithfulRuns++
      if (furthest !== null && (missed === null || missed.step > (furthest?.step ?? 0))) furthest = missed
      if (options.eventually !== undefined && random.chance(0.2)) await steering.release()
    })
    events += simulator.eventCount
    const property = simulator.violation?.property
    if (property === trace.property) return describeFailure(trace, await search.shrinkRun(index, simulator.replayPlan), runs)
    if (property !== undefined) other ??= { index, plan: { ...simulator.replayPlan, focus: property } }
  }
  if (other !== undefined) return describeFailure(trace, await search.shrinkRun(other.index, other.plan), runs)

  const { tested, untested, failingCalls, warnings } = search.concludeSteering()
  const conclude = (verdict: RaftReplay['verdict'], reason: string): RaftReplay => ({ verdict, reason, runs, warnings })
  if (hasBudget()) return conclude('inconclusive', `the time limit ended the search after ${plural(runs, 'run')}; raise timeMs`)
  if (furthest) return conclude('inconclusive', describeMiss(trace, furthest, untested))
  const write = mapRequests(options).get('write') ?? ''
  if (failingCalls.has(write)) return conclude('inconclusive', `the call ${write} never succeeded: ${failingCalls.get(write)}`)
  const coverage = `no violation in ${plural(runs, 'run')} near the trace, of which ${formatCount(faithfulRuns)} took all of its steps`
  if (trace.kind === 'path' || trace.kind === 'sometimes')
    return conclude('inconclusive', `${coverage}, but it has no violation to prevent`)
  if (tested.includes(trace.property)) return conclude('prevented', coverage)
  return conclude(
    'inconclusive',
    `${trace.property}, which the trace violates, was not tested: ${untested.get(trace.property) ?? 'the options do not check it'}`,
  )
}

function describeFailure(trace: TraceDocument, failed: FailedRun, runs: number): RaftReplay {
  const { violation, schedule = [] } = failed.run.simulator
  const { property = '', message } = violation ?? {}
  const isOther = property !== trace.property && trace.kind !== 'path' && trace.kind !== 'sometimes'
  const contrast = isOther ? ` (the trace violates ${trace.property})` : ''
  // Such a run is more likely to have another cause than the trace.
  const addsRestart = schedule.some(({ kind }) => kind === 'restart') && !trace.steps.some(({ action }) => action === 'restart')
  const reason = `${property} is violated${addsRestart ? ' after a restart that the trace lacks' : ''}${contrast}${message ? `: ${message}` : ''}`
  return { verdict: 'reproduced', reason, ...(isOther && { otherProperty: property }), failed, runs, warnings: [] }
}

function describeMiss({ steps }: TraceDocument, phase: RaftPhase, untested: ReadonlyMap<string, string>): string {
  const causes: Partial<Record<RaftPhase['kind'], string>> = {
    campaign: 'did not become a candidate in a new term',
    vote: 'sent no request for that vote',
  }
  const step = stepText(steps[phase.step - 1] as TraceDocument['steps'][number])
  const hint = untested.has('electionSafety') ? '; no leader was elected at all, so check the transport and the roles that raft shows' : ''
  return `no run reached step ${phase.step}, ${step}: node ${phase.node} ${causes[phase.kind] ?? 'did not act as the leader'}${hint}`
}

/** Presents the started nodes of a steering to the policy. */
function createCluster(steering: Steering, { cells }: RaftRun, options: AnyClusterOptions, { faults }: ClusterSearch): RaftCluster {
  const { simulator } = steering
  const { roles } = simulator
  const calls = mapRequests(options)
  const hasState = (id: number): boolean =>
    cells.some((cell, other) => cell !== undefined && roles?.[other]?.program === roles?.[id]?.program)
  const servers = listServers(simulator).filter((id) => cells.length === 0 || hasState(id))
  /** The time of the first campaign, which is about one election timeout. */
  let timeoutMs = 0
  const advance = async (node: number, maxTimers?: number): Promise<HeldMessage[]> => {
    const sent = await steering.advance(node, maxTimers)
    if (timeoutMs === 0 && maxTimers === undefined && sent.length > 0) timeoutMs = simulator.nowMs
    return sent
  }
  const request = (node: number, f: string, value?: Json): Promise<HeldMessage[]> => {
    const name = calls.get(f) as string
    const call = options.calls?.[name]
    const callers = selectNodes(options, name, typeof call === 'function' ? undefined : call?.nodes)
    const write = options.calls?.[calls.get('write') ?? '']
    // A retry repeats the first write, which is the first call.
    const argument = f !== 'retry' ? value : (typeof write === 'object' && (write.value?.(1) as Json)) || 1
    return steering.call(callers.includes(node) ? node : (callers[0] as number), name, argument)
  }
  return {
    servers,
    faults: faults.filter((kind) => !servers.some((id) => simulator.isSpared(id, kind))),
    requests: [...calls.keys()],
    get pending() {
      return steering.pending
    },
    stateOf: (node) => cells[node],
    deliver: (message, settings) => steering.deliver(message, settings),
    drop: (message) => steering.drop(message),
    restart: (node) => steering.restart(node),
    advance,
    request,
    hasShortTimer: (node) => (steering.peekTimer(node)?.delayMs ?? Number.POSITIVE_INFINITY) < timeoutMs / 2,
  }
}
