/** Heartbeat rounds, with which a leader confirms its leadership for ReadIndex and leases (the dissertation, section 6.4). */
import type { Id } from '../../../checker/index.ts'
import { termAt } from '../log.ts'
import type { Server } from '../server.ts'
import { answerRead } from './serving.ts'
import type { Heartbeat, HeartbeatResult, LeaderReadState, RaftDraft, RaftSetting } from './state.ts'

/**
 * Section 6.4, step 1: returns whether the leader has committed an entry of its own term. Until then its commitIndex may be stale: Leader
 * Completeness guarantees that it has all committed entries, but not that it has marked them as committed.
 */
export function hasCommittedInTerm({ log, commitIndex, currentTerm }: Server): boolean {
  return termAt(log, commitIndex) === currentTerm
}

/** Starts a heartbeat round. In a single-server cluster the round completes at once. */
export function beginRound(s: RaftDraft, i: Id, reader: LeaderReadState['reader'], c: RaftSetting): void {
  const round = s.leading[i].round + 1
  s.leading[i] = { ...s.leading[i], round, age: c.reads === 'lease' ? 0 : null, answered: [], reader }
  s.net.broadcast(i, { kind: 'heartbeat', term: s.server[i].currentTerm, round })
  completeRoundIfQuorum(s, i, c)
}

export function handleHeartbeat(s: RaftDraft, i: Id, from: Id, { term, round }: Heartbeat, c: RaftSetting): void {
  const server = s.server[i]
  if (term === server.currentTerm && server.role.is === 'candidate') server.role = { is: 'follower' }
  if (term === server.currentTerm && c.reads === 'lease') s.heard[i] = c.electionTimeout
  s.net.send(i, from, { kind: 'heartbeatResult', term: server.currentTerm, round })
}

export function handleHeartbeatResult(s: RaftDraft, i: Id, from: Id, { term, round }: HeartbeatResult, c: RaftSetting): void {
  const leading = s.leading[i]
  const isOver = c.reads === 'lease' && leading.age === null
  if (term !== s.server[i].currentTerm || round !== leading.round || isOver || leading.answered.includes(from)) return
  leading.answered = [...leading.answered, from].sort()
  completeRoundIfQuorum(s, i, c)
}

/** Completes the round if a majority, including the leader, has answered: renews the lease or answers the waiting read. */
function completeRoundIfQuorum(s: RaftDraft, i: Id, c: RaftSetting): void {
  const { age, answered, reader } = s.leading[i]
  if (!c.cluster.isQuorum([i, ...answered], [])) return
  if (age !== null) s.leading[i].lease = c.leaseTicks - age
  if (reader === null) return
  s.leading[i].reader = null
  const { answers, isWaiting } = s.client[reader.client]
  if (isWaiting && answers === reader.serial) answerRead(s, i, reader.client, c)
}
