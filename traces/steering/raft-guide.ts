/** Lets a counterexample of a Raft model guide a search on the nodes of `checkCluster`. */
import type { Json } from '../../checker/index.ts'
import type { HeldMessage, Steering } from '../../cluster/engine/steering.ts'
import { type AnyClusterOptions, selectNodes } from '../../cluster/options.ts'
import type { ClusterSearch } from '../../cluster/search.ts'
import { badOption } from '../../core/errors.ts'
import { plural } from '../../core/text/quantities.ts'
import type { TraceDocument } from '../document/format.ts'
import { stepText } from '../document/replay.ts'
import type { TraceGuide } from './nearby-search.ts'
import { listServers, type RaftRun } from './raft-monitor.ts'
import { planRaftScript, type RaftPhase } from './raft-phases.ts'
import { type RaftCluster, steerRaft } from './raft-policy.ts'

/** The calls whose argument comes from the trace. */
const steeredCalls: readonly string[] = ['retry', 'members', 'transfer']
/** The names of the calls that a trace can ask for. */
const requestNames: readonly string[] = ['write', 'read', 'compact', ...steeredCalls]

/** @param options must have `raft` */
export function createRaftGuide(trace: TraceDocument, options: AnyClusterOptions): TraceGuide {
  const script = planRaftScript(trace)
  const { servers, members, phases } = script
  const calls = mapRequests(options)
  const [missing] = phases.flatMap((phase) => (phase.kind === 'request' && !calls.has(phase.name) ? [phase.name] : []))
  return {
    nodes: servers,
    hasCrash: phases.some(({ kind }) => kind === 'restart'),
    properties: [trace.property],
    requiredCalls: [calls.get('write') ?? 'write'],
    steeredCalls,
    obstacle:
      members < servers
        ? 'the trace begins with spare servers, which only a node driver can start'
        : missing && `the trace needs the call ${missing}; add it to calls`,
    async steer(steering, run, search, random) {
      const cluster = createCluster(steering, run.monitor as RaftRun, options, search)
      if (steering.simulator.isOver) return 'followed'
      if (cluster.servers.length < servers)
        throw badOption(`the trace needs ${plural(servers, 'node')}, but raft shows a state for ${cluster.servers.length}; raise count`)
      const missed = await steerRaft(cluster, script, random)
      if ((options.eventually ?? options.consistency) !== undefined && random.chance(0.2)) await steering.release()
      return missed === null ? 'followed' : { step: missed.step, describe: (untested) => describeMiss(trace, missed, untested) }
    },
  }
}

/** Maps each request that the nodes accept to the name of its call. A single call with another name is taken for the write. */
function mapRequests({ calls = {} }: AnyClusterOptions): Map<string, string> {
  const names = Object.keys(calls)
  const [other, ...further] = names.filter((name) => !requestNames.includes(name))
  const known = names.filter((name) => requestNames.includes(name)).map((name) => [name, name] as const)
  return new Map([...(other !== undefined && further.length === 0 ? [['write', other] as const] : []), ...known])
}

function describeMiss({ steps }: TraceDocument, phase: RaftPhase, untested: ReadonlyMap<string, string>): string {
  const causes: Partial<Record<RaftPhase['kind'], string>> = {
    campaign: 'did not become a candidate in a new term',
    vote: 'sent no request for that vote',
  }
  const step = stepText(steps[phase.step - 1] as TraceDocument['steps'][number])
  const hint = untested.has('electionSafety') ? '; no leader was elected at all, so check the transport and the roles that raft shows' : ''
  return `No run reached step ${phase.step}, ${step}: node ${phase.node} ${causes[phase.kind] ?? 'did not act as the leader'}${hint}`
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
