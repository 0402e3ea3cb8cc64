/**
 * Converts a counterexample of a Raft model to a guide. Timeouts, votes, requests and restarts keep their order, and only timeouts and
 * restarts are required. Where the trace replicates between two servers, these may exchange any replication messages, which absorbs a
 * library's no-op entries, probes and heartbeats.
 */
import { type Json, type TraceStep, UserError } from '../../../checker/index.ts'
import { sameJson } from '../../../core/json.ts'
import type { TraceDocument } from '../../document/format.ts'
import type { ClusterEvent, Guide, GuideStage } from '../guide.ts'
import type { NodeGreeting } from '../protocol.ts'

type RaftPhase =
  | { readonly is: 'local'; readonly action: string; readonly node: number; readonly value?: Json }
  | { readonly is: 'vote'; readonly from: number; readonly to: number; readonly kind: string; readonly term?: number }
  | { readonly is: 'replication'; readonly pair: readonly number[] }

export function createRaftGuide(trace: TraceDocument, { network }: NodeGreeting): Guide {
  const isFifo = network === 'fifo'
  const phases = trace.steps
    .flatMap((step, i) => phasesOf(step).map((phase) => ({ phase, step: i + 1 })))
    .filter(({ phase }, i, all) => phase.is !== 'replication' || !sameJson(phase, all[i - 1]?.phase ?? null))
  const isLocal = (action: string) => (entry: { readonly phase: RaftPhase }) => entry.phase.is === 'local' && entry.phase.action === action
  const lastElection = phases.findLastIndex(isLocal('election'))
  const stages = phases.map(
    ({ phase, step }, i): GuideStage => ({
      step,
      isRequired: phase.is === 'local' && ['election', 'restart'].includes(phase.action),
      match: (event) => matchPhase(phase, event, { isFifo, isLastElection: i > lastElection }),
    }),
  )
  const count = (action: string): number => phases.filter(isLocal(action)).length
  const { role } = trace.initial['server[0]'] as { readonly role: { readonly is: string } }
  const constants = {
    servers: trace.constants['servers'] ?? 3,
    isElected: role.is === 'leader',
    elections: count('election'),
    heartbeats: 1,
    writes: count('write'),
    reads: count('read'),
    changes: count('members'),
    compactions: count('compact'),
    restarts: count('restart'),
    duplicates: isFifo ? 0 : (trace.constants['duplicates'] ?? 0),
  }
  return { stages, constants, acceptsWholeChannels: isFifo }
}

function phasesOf({ action, args }: TraceStep): RaftPhase[] {
  const [node, other] = [args[0]].flat() as [number, number]
  const local = (name: string): RaftPhase[] => [{ is: 'local', action: name, node }]
  const replication = (peer: number): RaftPhase[] => [{ is: 'replication', pair: [node, peer].sort() }]
  switch (action) {
    case 'timeout':
      return local('election')
    case 'restart':
    case 'compact':
      return local(action)
    case 'clientRequest':
      return local('write')
    case 'ask':
      return local((args[1] as { readonly f: string }).f)
    case 'readIndex':
      return local('read')
    case 'change':
      return [{ is: 'local', action: 'members', node, value: args[1] as Json }]
    case 'askForVote':
      return [
        { is: 'vote', from: node, to: other, kind: 'requestVote' },
        { is: 'vote', from: other, to: node, kind: 'requestVoteResult' },
      ]
    case 'replicate':
    case 'retry':
      return replication(other)
    case 'drop':
    case 'duplicate':
    case 'noteVote':
      return []
    case 'receive': {
      const { from, message } = args[1] as { readonly from: number; readonly message: { readonly kind: string; readonly term: number } }
      return isVote(message.kind) ? [{ is: 'vote', from, to: node, kind: message.kind, term: message.term }] : replication(from)
    }
    default:
      throw new UserError('bad-trace', `the step ${action} has no counterpart on a Raft driver; search without a guide with check --driver`)
  }
}

function matchPhase(
  phase: RaftPhase,
  { action, node, from = -1, message, value }: ClusterEvent,
  { isFifo, isLastElection }: { readonly isFifo: boolean; readonly isLastElection: boolean },
): ReturnType<GuideStage['match']> {
  if (phase.is === 'local')
    return phase.action === action && phase.node === node && sameJson(phase.value ?? null, value ?? null) ? 'completes' : null
  if (phase.is === 'replication') {
    const isOfPair = action === 'heartbeat' || (message !== undefined && phase.pair.includes(from) && (isFifo || !isVote(message.kind)))
    return isOfPair && phase.pair.includes(node) ? 'allowed' : null
  }
  const isRequest = phase.kind === 'requestVote'
  // Some followers reject all candidates while they have a leader. A spare restart makes them forget it.
  if (action === 'restart') return isRequest && (isLastElection ? node !== phase.from : node === phase.to) ? 'allowed' : null
  // The no-op of a new leader changes who may vote for whom, so any voter will do in the last election.
  const isFrom = from === phase.from || (isLastElection && !isRequest)
  const isTo = node === phase.to || (isLastElection && isRequest)
  if (message === undefined || !isFrom || !isTo) return null
  if (message.kind === phase.kind && message['term'] === (phase.term ?? message['term'])) return 'completes'
  return isFifo ? 'allowed' : null
}

function isVote(kind: string): boolean {
  return kind.startsWith('requestVote')
}
