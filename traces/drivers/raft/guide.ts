/**
 * Converts a counterexample of a Raft model to a guide. Timeouts, votes, requests and restarts keep their order. Where the trace
 * replicates between two servers, these may exchange any replication messages, which absorbs a library's no-op entries and probes. Terms
 * are ignored, because libraries number them differently.
 */
import { ids, type Json, type TraceStep, UserError } from '../../../checker/index.ts'
import { uniqBy } from '../../../core/collections.ts'
import { sameJson } from '../../../core/json.ts'
import type { TraceDocument } from '../../document/format.ts'
import type { ClusterEvent, Guide, GuideStage } from '../guide.ts'
import type { NodeDriver } from '../node-driver.ts'
import type { NodeGreeting } from '../protocol.ts'
import { requestBudgets } from './constants.ts'
import { sendsWritesAtOnce } from './probe.ts'

/** The counterpart of a trace step on the real nodes. A `local` phase is one action, and the others allow messages. */
type RaftPhase = { readonly step: number } & (
  | { readonly is: 'local'; readonly action: string; readonly node: number; readonly value?: Json; readonly isOptional?: boolean }
  | { readonly is: 'vote'; readonly kind: string; readonly candidate: number; readonly voter: number; readonly isAnyVoter?: boolean }
  | { readonly is: 'preVote'; readonly candidate: number }
  | { readonly is: 'replication'; readonly pair: readonly number[] }
  | { readonly is: 'delivery' }
)

/** How far a search may stray from the trace. */
interface Latitude {
  /** The number of heartbeats, for a library that sends entries without waiting for one. */
  readonly heartbeats: number
  /** Whether the trace's duplicated messages are left out. A library's own retransmissions can take their place. */
  readonly omitsDuplicates?: boolean
  /** Whether a voter that may know a leader restarts before it votes. Some libraries reject all candidates until they forget it. */
  readonly restartsVoters?: boolean
  /** Whether a membership change may be committed before the next election. Some libraries apply it only then. */
  readonly commitsChanges?: boolean
  /** Whether the trace's requests may be omitted. A new leader's no-op can take the place of a write. */
  readonly skipsRequests?: boolean
}

/** The latitudes in the order in which they are searched. The narrow ones are much cheaper, and suffice for most libraries. */
const latitudes: readonly Latitude[] = [
  { heartbeats: 0, omitsDuplicates: true },
  { heartbeats: 0 },
  { heartbeats: 0, restartsVoters: true },
  { heartbeats: 1, commitsChanges: true },
  { heartbeats: 1, restartsVoters: true },
  { heartbeats: 1, commitsChanges: true, skipsRequests: true },
]

interface GuidePlan {
  readonly phases: readonly RaftPhase[]
  readonly heartbeats: number
  readonly duplicates: number
}

export function createRaftGuide(trace: TraceDocument, greeting: NodeGreeting, driver?: NodeDriver): Guide {
  const phases = planPhases(trace)
  requireRequests(phases, greeting)
  const needsHeartbeats = phases.some(({ is }) => is === 'replication') && (driver === undefined || !sendsWritesAtOnce(driver))
  const isFifo = greeting.network === 'fifo'
  const duplicates = isFifo ? 0 : trace.steps.filter(({ action }) => action === 'duplicate').length
  const plans = latitudes.map((latitude): GuidePlan => {
    const widened = widenPhases(trace, phases, latitude, greeting)
    // One heartbeat carries the entries, and another may have to repair the follower's log first.
    const most = 2 * widened.filter(({ is }) => is === 'replication').length
    const heartbeats = needsHeartbeats && latitude.heartbeats > 0 ? most : Math.min(most, latitude.heartbeats)
    return { phases: widened, heartbeats, duplicates: latitude.omitsDuplicates ? 0 : duplicates }
  })
  return uniqBy(plans, (plan) => JSON.stringify(plan))
    .map((plan) => buildGuide(trace, plan, isFifo))
    .reduceRight((fallback, guide) => ({ ...guide, fallback }))
}

function requireRequests(phases: readonly RaftPhase[], { name, requests }: NodeGreeting): void {
  for (const phase of phases)
    if (phase.is === 'local' && phase.action in requestBudgets && !requests.includes(phase.action))
      throw new UserError(
        'bad-trace',
        `step ${phase.step} of the trace needs the request "${phase.action}", which the driver of ${name} does not accept; add it to the driver and its "requests"`,
      )
}

function buildGuide(trace: TraceDocument, { phases, heartbeats, duplicates }: GuidePlan, isFifo: boolean): Guide {
  const stages = phases.map(
    (phase): GuideStage => ({
      step: phase.step,
      isRequired: phase.is === 'local' && phase.isOptional !== true,
      match: (event) => matchPhase(phase, event, isFifo),
    }),
  )
  const count = (action: string): number => phases.filter((phase) => phase.is === 'local' && phase.action === action).length
  const { servers, members, isElected } = clusterOf(trace)
  const constants = {
    servers,
    spares: servers - members,
    isElected,
    leaderOnly: true,
    elections: count('election'),
    heartbeats,
    ...Object.fromEntries(Object.entries(requestBudgets).map(([f, budget]) => [budget, count(f)])),
    compactions: count('compact'),
    restarts: count('restart'),
    drops: 0,
    duplicates,
    timers: Math.max(1, count('election')),
  }
  // A library need not have pre-votes. The other messages of a FIFO channel only make way for the one that a phase waits for.
  const last = phases.findLast(({ is }) => is !== 'preVote' && is !== 'delivery')
  const decisive: Guide['decisive'] = last && { step: last.step, match: (event) => matchPhase(last, event, false) }
  return { stages, decisive, constants, acceptsWholeChannels: isFifo }
}

function clusterOf({ constants, initial }: TraceDocument): { servers: number; members: number; isElected: boolean } {
  const servers = Object.keys(initial).filter((slot) => slot.startsWith('server[')).length
  const { role } = initial['server[0]'] as { readonly role: { readonly is: string } }
  return { servers, members: Number(constants['members'] ?? servers), isElected: role.is === 'leader' }
}

function planPhases({ steps }: TraceDocument): RaftPhase[] {
  const planned = steps.flatMap((step, i) => phasesOf(step, i + 1))
  const lastElection = planned.findLastIndex((phase) => phase.is === 'local' && phase.action === 'election')
  const lastCandidate = (planned[lastElection] as { readonly node: number } | undefined)?.node
  // The no-op of a new leader changes who may vote for whom, so any voter will do in the last election.
  const phases = planned.map((phase, i) =>
    phase.is === 'vote' && i > lastElection && phase.candidate === lastCandidate ? { ...phase, isAnyVoter: true } : phase,
  )
  const last = phases.at(-1)
  // In the model, a final change commits the leader's no-op. Without a no-op, the change itself has to be replicated.
  if (last?.is === 'local' && last.action === 'members') {
    const replication = phases.findLast((phase) => phase.is === 'replication' && phase.pair.includes(last.node))
    if (replication !== undefined) phases.push({ ...replication, step: last.step })
  }
  // `transferCompletes` is checked once all messages have been delivered.
  if (steps.some(({ action }) => action === 'handOver')) phases.push({ step: steps.length, is: 'delivery' })
  return phases
}

/** Adds the phases that a latitude allows, and merges consecutive replication between the same nodes. */
function widenPhases(trace: TraceDocument, planned: readonly RaftPhase[], latitude: Latitude, { requests }: NodeGreeting): RaftPhase[] {
  const { members, isElected } = clusterOf(trace)
  let phases = [...planned]
  if (latitude.restartsVoters) phases = restartVoters(phases, isElected ? ids(members) : [])
  if (latitude.commitsChanges) phases = commitChanges(phases, members, requests.includes('write'))
  if (latitude.skipsRequests)
    phases = phases.map((phase) => (phase.is === 'local' && phase.action in requestBudgets ? { ...phase, isOptional: true } : phase))
  return phases.filter((phase, i) => {
    const previous = phases[i - 1]
    return phase.is !== 'replication' || previous?.is !== 'replication' || !sameJson(phase.pair, previous.pair)
  })
}

/** Restarts each voter that may be a leader, or may have heard from one, before it is asked for its vote. */
function restartVoters(phases: readonly RaftPhase[], initiallyLed: readonly number[]): RaftPhase[] {
  const led = new Set(initiallyLed)
  return phases.flatMap((phase): RaftPhase[] => {
    if (phase.is === 'replication') for (const node of phase.pair) led.add(node)
    if (phase.is === 'local' && ['election', 'restart'].includes(phase.action)) led.delete(phase.node)
    if (phase.is !== 'vote') return [phase]
    if (phase.kind === 'requestVoteResult') led.add(phase.candidate)
    else if (led.delete(phase.voter)) return [{ step: phase.step, is: 'local', action: 'restart', node: phase.voter }, phase]
    return [phase]
  })
}

/**
 * Inserts phases before each election that follows a membership change. They let the leader replicate to a majority that includes the
 * candidate, and then commit a write under the new configuration.
 */
function commitChanges(phases: readonly RaftPhase[], members: number, canWrite: boolean): RaftPhase[] {
  let changer: number | null = null
  return phases.flatMap((phase): RaftPhase[] => {
    if (phase.is === 'local' && phase.action === 'members') changer = phase.node
    if (phase.is !== 'local' || phase.action !== 'election' || changer === null) return [phase]
    const [leader, { step }] = [changer, phase]
    changer = null
    const followers = [...new Set([phase.node, ...ids(members)])].filter((node) => node !== leader).slice(0, Math.floor(members / 2))
    const replications = followers.map((follower): RaftPhase => ({ step, is: 'replication', pair: [leader, follower].sort() }))
    const write: RaftPhase = { step, is: 'local', action: 'write', node: leader, isOptional: true }
    return [...replications, ...(canWrite ? [write] : []), phase]
  })
}

function phasesOf({ action, args }: TraceStep, step: number): RaftPhase[] {
  const [node, other] = [args[0]].flat() as [number, number]
  const local = (name: string, value?: Json): RaftPhase => ({
    step,
    is: 'local',
    action: name,
    node,
    ...(value !== undefined && { value }),
  })
  const replication = (...nodes: number[]): RaftPhase => ({ step, is: 'replication', pair: nodes.sort() })
  const vote = (kind: string, candidate: number, voter: number): RaftPhase => ({ step, is: 'vote', kind, candidate, voter })
  switch (action) {
    case 'timeout':
      return [local('election'), { step, is: 'preVote', candidate: node }]
    case 'restart':
    case 'compact':
      return [local(action)]
    case 'clientRequest':
      return [local('write')]
    case 'ask':
      return [local((args[1] as { readonly f: string }).f)]
    case 'takeCopy': {
      // Repeating a read has no effect.
      const { f } = args[1] as { readonly f: string }
      return f === 'write' ? [local('retry')] : []
    }
    case 'read':
    case 'readIndex':
      return [local('read')]
    case 'change':
      return [local('members', args[1] as Json)]
    case 'handOver':
      return [local('transfer', other)]
    case 'askForVote':
      return [vote('requestVote', node, other), vote('requestVoteResult', node, other)]
    case 'replicate':
    case 'retry':
      return [replication(node, other)]
    case 'receive': {
      const { from, message } = args[1] as { readonly from: number; readonly message: { readonly kind: string } }
      if (message.kind === 'requestVote') return [vote(message.kind, from, node)]
      if (message.kind === 'requestVoteResult') return [vote(message.kind, node, from)]
      if (message.kind.startsWith('preVote')) return [{ step, is: 'preVote', candidate: message.kind === 'preVote' ? from : node }]
      return [replication(node, from)]
    }
    default:
      if (implicitActions.includes(action)) return []
      throw new UserError(
        'bad-trace',
        `step ${step} of the trace, ${action}, has no counterpart on a Raft driver; search without a guide with check --driver`,
      )
  }
}

/**
 * Steps that need no phase. The network may delay or duplicate a message at any stage, and the disk and the driver's own timers, which
 * stand for its clock, may fire at any stage. A library sends heartbeats and `timeoutNow` in the phases that deliver them.
 */
const implicitActions = [
  ...['drop', 'duplicate', 'cutOff', 'comeBack', 'askAgain'],
  ...['noteVote', 'tick', 'runAhead', 'giveUp'],
  ...['heartbeat', 'timeoutNow'],
]

function matchPhase(phase: RaftPhase, event: ClusterEvent, isFifo: boolean): ReturnType<GuideStage['match']> {
  const { action, node, from, message, value } = event
  if (phase.is === 'local') {
    const isSameValue = phase.value === undefined || sameJson(phase.value, value ?? null)
    return phase.action === action && phase.node === node && isSameValue ? 'completes' : null
  }
  if (message === undefined || from === undefined)
    return phase.is === 'replication' && action === 'heartbeat' && phase.pair.includes(node) ? 'allowed' : null
  return acceptsMessage(phase, from, node, message.kind, isFifo) ? 'allowed' : null
}

/**
 * Returns whether a message may be delivered in a phase. On a FIFO network, a phase accepts every message of its channels, because the one
 * that it waits for may be behind them.
 */
function acceptsMessage(phase: RaftPhase, from: number, to: number, kind: string, isFifo: boolean): boolean {
  switch (phase.is) {
    case 'vote': {
      if (phase.kind === 'requestVote' && isPreVoteOf(phase.candidate, from, to, kind)) return true
      const [candidate, voter] = phase.kind === 'requestVote' ? [from, to] : [to, from]
      return candidate === phase.candidate && (phase.isAnyVoter || voter === phase.voter) && (isFifo || kind === phase.kind)
    }
    case 'preVote':
      return isPreVoteOf(phase.candidate, from, to, kind)
    case 'replication':
      return phase.pair.every((node) => node === from || node === to) && (isFifo || !/^(request|pre)Vote/.test(kind))
    default:
      return phase.is === 'delivery'
  }
}

function isPreVoteOf(candidate: number, from: number, to: number, kind: string): boolean {
  return (kind === 'preVote' && from === candidate) || (kind === 'preVoteResult' && to === candidate)
}
