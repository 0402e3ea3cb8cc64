/** The sentences and the view of a server in traces of raft-leadership. */
import type { DisplayFields, FamilyView, Id } from '../../../checker/index.ts'
import { isUpToDate } from '../log.ts'
import * as core from '../narration.ts'
import { asLeader } from '../server.ts'
import { type Connectivity, type FallibleServer, isDelayed, listReachable } from './connectivity.ts'
import type { LeadershipMessage, PreVote } from './messages.ts'

interface LeadershipState extends Connectivity, core.NarratedState<FallibleServer> {
  readonly preVotes: FamilyView<readonly Id[] | null>
  readonly handover: FamilyView<{ readonly to: Id } | null>
}

export function displayServer(s: LeadershipState, i: Id): DisplayFields {
  const server = s.server[i]
  return {
    ...core.displayServer(server),
    ...(server.isDown && { role: 'down' }),
    'cut off from': isDelayed(s, i, i) ? 'all' : server.unreachable?.join(', '),
  }
}

export function nameMessage(message: LeadershipMessage): string {
  switch (message.kind) {
    case 'preVote':
      return `PreVote for term ${message.term}`
    case 'preVoteResult':
      return `the ${message.voteGranted ? 'pre-vote for' : 'denied pre-vote in'} term ${message.term}`
    case 'timeoutNow':
      return 'TimeoutNow'
    default:
      return core.nameMessage(message)
  }
}

export function narrateTimeout(before: LeadershipState, after: LeadershipState, i: Id): string {
  return core.narrateServer(before, after, i, `times out and ${describeCandidacy(before, after, i)}`)
}

export function narrateReceive(before: LeadershipState, after: LeadershipState, i: Id, message: LeadershipMessage, from: Id): string {
  const narrate = (...clauses: core.Clause[]): string => core.narrateServer(before, after, i, ...clauses)
  const { currentTerm } = before.server[i]
  const hasNewTerm = after.server[i].currentTerm > currentTerm
  switch (message.kind) {
    case 'preVote':
      return narrate(hasNewTerm && `adopts term ${message.term} from a PreVote`, describePreVote(before, after, i, message, from))
    case 'preVoteResult':
      if (!message.voteGranted)
        return narrate(hasNewTerm ? core.describeNewTerm(after.server[i], from) : `is refused the pre-vote of ${from}`)
      if (before.preVotes[i]?.length === after.preVotes[i]?.length) return narrate(`ignores the pre-vote of ${from}`)
      return narrate(`counts the pre-vote of ${from}`, hasNewTerm && describeCandidacy(before, after, i))
    case 'timeoutNow':
      if (message.term !== currentTerm) return narrate(`ignores TimeoutNow of term ${message.term}: it is in term ${currentTerm}`)
      return narrate(`gets TimeoutNow and ${describeCandidacy(before, after, i)}`)
    default:
      return core.narrateReceive(before, after, i, message, from)
  }
}

export function narrateHeartbeat(before: LeadershipState, after: LeadershipState, [i, j]: readonly [Id, Id]): string {
  const { currentTerm } = after.server[i]
  const isDeposed = currentTerm > before.server[i].currentTerm
  return core.narrateServer(
    before,
    after,
    i,
    `sends a heartbeat to ${j}, which ${isDeposed ? 'replies with' : 'adopts'} term ${currentTerm}`,
  )
}

export function narrateStepDown(before: LeadershipState, _: LeadershipState, i: Id): string {
  return `server ${i} steps down (CheckQuorum); it reaches ${listReachable(before, i).length} of ${before.server.length} servers`
}

export function narrateTimeoutNow(before: LeadershipState, _: LeadershipState, i: Id): string {
  const leader = before.server[i]
  const target = before.handover[i]?.to as Id
  const missing = leader.log.slice(asLeader(leader).matchIndex[target])
  return `server ${i} sends TimeoutNow to ${target}, which ${missing.length > 0 ? `has not acknowledged ${core.describeEntries(missing)}` : 'has its whole log'}`
}

function describeCandidacy(before: LeadershipState, after: LeadershipState, i: Id): string {
  const term = before.server[i].currentTerm + 1
  return `${after.server[i].currentTerm === term ? 'campaigns in' : 'asks for pre-votes for'} term ${term}`
}

function describePreVote(
  before: LeadershipState,
  after: LeadershipState,
  i: Id,
  { term, lastLogIndex, lastLogTerm }: PreVote,
  from: Id,
): string {
  const { currentTerm, log, role } = after.server[i]
  const refusal = `refuses ${from} a pre-vote`
  if (term < currentTerm) return `${refusal} for term ${term}: it is in term ${currentTerm}`
  if (after.net.pending(from).length > before.net.pending(from).length) return `grants ${from} a pre-vote for term ${term}`
  if (!isUpToDate(lastLogIndex, lastLogTerm, log)) return `${refusal}: ${from}'s log is behind its own`
  return `${refusal}: it ${role.is === 'leader' ? 'is the' : 'still hears a'} leader`
}
