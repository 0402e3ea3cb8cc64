/**
 * The sentences and the view of a server that traces of the Raft models share. A log is shown as the terms of its entries, as in the paper's
 * Figure 8. Outcomes are read from the states around a step, so a sentence stays true when a bug changes a rule.
 */

import type { DisplayFields, FamilyView, Id, NetworkView } from '../../checker/index.ts'
import { joinWithAnd } from '../../core/text/quantities.ts'
import { joinClauses } from '../parts/wording.ts'
import { type Configuration, firstDifference, isUpToDate, type RaftEntry, type RaftLog, type RegisterCommand, termAt } from './log.ts'
import type { AppendEntries, AppendEntriesResult, CoreMessage, RequestVote, RequestVoteResult } from './messages.ts'
import { asLeader, type Server } from './server.ts'

interface View {
  readonly server: FamilyView<Server>
}

export interface NarratedState<S extends Server = Server> {
  readonly server: FamilyView<S>
  readonly net: Pick<NetworkView<{ readonly kind: string; readonly success?: boolean }>, 'pending'>
}

/** A predicate whose subject is a server, or false if it does not apply. */
export type Clause = string | false

export function displayServer({ role, currentTerm, log, commitIndex }: Server): DisplayFields {
  return { role: role.is, term: currentTerm, log: log.map(formatEntry), 'commit index': commitIndex || null }
}

export function nameMessage(message: CoreMessage): string {
  switch (message.kind) {
    case 'requestVote':
      return `RequestVote for term ${message.term}`
    case 'requestVoteResult':
      return `the ${message.voteGranted ? 'vote' : 'denied vote'} in term ${message.term}`
    case 'appendEntries':
      return `AppendEntries with ${describeRequest(message)}`
    case 'appendEntriesResult':
      return message.success ? `the acknowledgement of entry ${message.matchIndex}` : `the rejection in term ${message.term}`
  }
}

/** Builds the sentence for a step of server `i` from its clauses, followed by any election, append, commit or demotion that resulted. */
export function narrateServer(before: View, after: View, i: Id, ...clauses: Clause[]): string {
  const [was, now] = [before.server[i], after.server[i]]
  const isLeading = now.role.is === 'leader' || (was.role.is === 'leader' && was.currentTerm === now.currentTerm)
  const appended = isLeading ? now.log.slice(was.log.length) : []
  const configuration = now.log.findLast((entry) => entry.configuration)?.configuration
  const results = [
    now.role.is === 'leader' &&
      was.role.is !== 'leader' &&
      `wins term ${now.currentTerm}${configuration ? ` under configuration ${formatConfiguration(configuration)}` : ''}`,
    ...appended.map((entry) => `appends ${describeAppended(entry)}`),
    now.commitIndex > was.commitIndex && describeCommit(now),
    was.role.is === 'leader' && now.role.is === 'follower' && 'steps down',
  ]
  return `server ${i} ${joinClauses(...clauses, ...results)}`
}

export function narrateTimeout(before: View, after: View, i: Id): string {
  return narrateServer(before, after, i, `times out and campaigns in term ${after.server[i].currentTerm}`)
}

export function narrateReplicate(before: View, _: View, [i, j]: readonly [Id, Id]): string {
  const leader = before.server[i]
  const entries = leader.log.slice((asLeader(leader).nextIndex[j] as number) - 1)
  return `server ${i} sends ${describeRequest({ entries, leaderCommit: leader.commitIndex })} to server ${j}`
}

export function narrateRestart(before: View, after: View, i: Id): string {
  const [was, now] = [before.server[i], after.server[i]]
  const lost = [
    ...(now.currentTerm < was.currentTerm ? [`its term (${was.currentTerm})`] : []),
    ...(now.votedFor !== was.votedFor ? [`its vote for ${was.votedFor}`] : []),
    ...(now.log.length < was.log.length ? ['its log'] : []),
  ]
  return `server ${i} crashes and restarts ${lost.length > 0 ? `without ${joinWithAnd(lost)}` : 'as a follower'}`
}

export function narrateReceive(before: NarratedState, after: NarratedState, i: Id, message: CoreMessage, from: Id): string {
  const [was, now] = [before.server[i], after.server[i]]
  const narrate = (clause: Clause): string =>
    narrateServer(
      before,
      after,
      i,
      message.term > now.currentTerm && `sees term ${message.term} but stays in term ${now.currentTerm}`,
      clause,
    )
  switch (message.kind) {
    case 'requestVote':
      return narrate(describeVote(was, now, message, from))
    case 'requestVoteResult':
      return narrate(describeVoteResult(was, now, message, from))
    case 'appendEntries': {
      const countSuccesses = ({ net }: NarratedState): number => net.pending(from).filter((reply) => reply.message.success).length
      return narrate(describeAppend(was, now, message, from, countSuccesses(after) > countSuccesses(before)))
    }
    case 'appendEntriesResult':
      return narrate(describeAppendResult(was, now, message, from))
  }
}

export function describeVote(was: Server, now: Server, { term, lastLogIndex, lastLogTerm }: RequestVote, candidate: Id): string {
  const vote = `for ${candidate} in term ${term}`
  const behind = !isUpToDate(lastLogIndex, lastLogTerm, was.log) && `${candidate}'s log is behind its own`
  if (term < was.currentTerm) return `refuses to vote ${vote}: it is in term ${was.currentTerm}`
  if (now.deciding?.includes(candidate)) return `decides to vote ${vote} (not yet recorded)`
  if (now.votedFor !== candidate) return `refuses to vote ${vote}: ${behind || `it voted for ${now.votedFor}`}`
  if (was.votedFor === candidate && was.currentTerm === term) return `is asked again, and keeps its vote ${vote}`
  if (behind) return `votes ${vote}, although ${behind}`
  const ownTerm = termAt(was.log, was.log.length)
  return `votes ${vote}${was.log.length > 0 && lastLogTerm > ownTerm ? ` (last log term ${lastLogTerm} beats its own ${ownTerm})` : ''}`
}

function describeVoteResult(was: Server, now: Server, { term, voteGranted }: RequestVoteResult, voter: Id): string {
  if (now.currentTerm > was.currentTerm) return describeNewTerm(now, voter)
  if (!voteGranted) return `is refused server ${voter}'s vote`
  const vote = `server ${voter}'s vote${term === was.currentTerm ? '' : ` from term ${term}`}`
  if (was.role.is !== 'candidate' || (now.role.is === 'candidate' && now.role.votes.length === was.role.votes.length))
    return `ignores ${vote}`
  return `counts ${vote}${was.role.votes.includes(voter) ? ' again' : ''} (${was.role.votes.length + 1} votes)`
}

function describeAppend(was: Server, now: Server, request: AppendEntries, leader: Id, isAcknowledged: boolean): string {
  const { term, prevLogIndex, prevLogTerm } = request
  if (term < was.currentTerm) return `rejects AppendEntries of term ${term}: it is in term ${was.currentTerm}`
  const change = describeLogChange(was.log, now.log)
  if (change && firstDifference(was.log, now.log, now.log.length) === 0)
    return `gets ${describeRequest(request)}, finds no conflict, but ${change}`
  const outcome = change || `acknowledges ${describeRequest(request)} from server ${leader}`
  if (termAt(was.log, prevLogIndex) === prevLogTerm || (prevLogIndex < was.commitIndex && !change)) return outcome
  const gap = `it lacks the preceding entry ${prevLogIndex} (term ${prevLogTerm})`
  return change || isAcknowledged ? `${outcome}, although ${gap}` : `rejects AppendEntries: ${gap}`
}

function describeAppendResult(was: Server, now: Server, result: AppendEntriesResult, follower: Id): Clause {
  if (now.currentTerm > was.currentTerm) return describeNewTerm(now, follower)
  if (was.role.is !== 'leader' || result.term < was.currentTerm) return `ignores a late reply from server ${follower}`
  // The clause for the commit names the follower.
  if (now.role.is === 'leader' && now.commitIndex > was.commitIndex && now.commitIndex === result.matchIndex) return false
  return `learns that server ${follower} ${result.success ? `has entry ${result.matchIndex}` : 'rejected its AppendEntries'}`
}

export function describeNewTerm({ currentTerm }: Server, from: Id): string {
  return `learns of term ${currentTerm} from server ${from}`
}

/** Describes how a follower's log changed, if it did. */
export function describeLogChange(was: RaftLog, now: RaftLog): Clause {
  const index = firstDifference(was, now, Math.max(was.length, now.length))
  if (index === 0) return false
  const [removed, added] = [was.slice(index - 1), now.slice(index - 1)]
  if (added.length === 0) return `deletes ${describeEntries(removed)}`
  if (removed.length > 0) return `replaces ${describeEntries(removed)} with ${describeEntries(added)}`
  return `stores ${describeEntries(added)}${added[0]?.index === index ? '' : ` at index ${index}`}`
}

/** Describes a commit. For a leader, it gives the two facts that the commitment rule tests: the entry's term and its replicas. */
function describeCommit({ role, log, commitIndex, currentTerm }: Server): string {
  const commit = `commits entry ${commitIndex}`
  if (role.is !== 'leader') return commit
  const term = termAt(log, commitIndex)
  const holders = role.matchIndex.flatMap((index, i) => (index >= commitIndex ? [`${i}`] : []))
  const age = term === currentTerm ? '' : ` of term ${term} in term ${currentTerm}`
  return `${commit}${age}, stored on ${holders.length === 1 ? 'only server' : 'servers'} ${joinWithAnd(holders)}`
}

function describeRequest({ entries, leaderCommit }: Pick<AppendEntries, 'entries' | 'leaderCommit'>): string {
  if (entries.length > 0) return describeEntries(entries)
  return leaderCommit > 0 ? `commit index ${leaderCommit}` : 'a heartbeat'
}

/** Names one or more entries by index and term, as in `entries 1 and 2 (term 1)`. */
export function describeEntries(entries: RaftLog): string {
  const terms = [...new Set(entries.map(({ term }) => term))]
  const indexes = joinWithAnd(entries.map(({ index }) => `${index}`))
  return `${entries.length === 1 ? 'entry' : 'entries'} ${indexes} (${terms.length === 1 ? 'term' : 'terms'} ${terms.join(', ')})`
}

function describeAppended(entry: RaftEntry): string {
  if (entry.configuration) return `configuration ${formatConfiguration(entry.configuration)} as entry ${entry.index}`
  return entry.command
    ? `client ${entry.command.client}'s ${formatCommand(entry.command)} as entry ${entry.index}`
    : describeEntries([entry])
}

/** Formats an entry as its term, followed by the configuration or the value that it sets, if any. */
function formatEntry({ term, command, configuration }: RaftEntry): string {
  if (configuration) return `${term} ${formatConfiguration(configuration)}`
  return command?.f === 'write' ? `${term} x=${command.value}` : `${term}`
}

export function formatCommand({ f, value }: Pick<RegisterCommand, 'f' | 'value'>): string {
  return f === 'write' ? `write x=${value}` : 'read'
}

function formatConfiguration({ members, old }: Configuration): string {
  return old === null ? `{${members}}` : `joint {${old}}+{${members}}`
}
