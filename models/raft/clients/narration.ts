/** The sentences and the view of a server in traces of raft-clients. */
import { type DisplayFields, type Id, ids } from '../../../checker/index.ts'
import { plural } from '../../../core/text/quantities.ts'
import { type RegisterCommand, termAt } from '../log.ts'
import * as core from '../narration.ts'
import { program } from './serving.ts'
import { registerAt } from './session.ts'
import type { RaftClientMessage, RaftSetting, RaftState } from './state.ts'

export function displayServer(s: RaftState, i: Id): DisplayFields {
  const { lease } = s.leading[i]
  return { ...core.displayServer(s.server[i]), lease: lease > 0 ? plural(lease, 'tick') : null }
}

export function nameMessage(message: RaftClientMessage): string {
  if (message.kind === 'heartbeat') return `heartbeat ${message.round} of term ${message.term}`
  return message.kind === 'heartbeatResult' ? `the reply to heartbeat ${message.round}` : core.nameMessage(message)
}

/** Builds the sentence for a step of server `i`, followed by the replies that it sends to clients. */
export function narrateServer(before: RaftState, after: RaftState, i: Id, c: RaftSetting, ...clauses: core.Clause[]): string {
  return core.narrateServer(before, after, i, ...clauses) + describeReplies(before, after, i, c)
}

export function narrateRead(before: RaftState, after: RaftState, [i, client]: readonly [Id, Id], c: RaftSetting): string {
  const { role, currentTerm, log, commitIndex } = before.server[i]
  const { lease, round } = before.leading[i]
  const basis = lease > 0 ? `with ${plural(lease, 'tick')} left on its lease` : `as ${role.is} in term ${currentTerm}`
  const isConfirming = after.leading[i].round > round
  return narrateServer(
    before,
    after,
    i,
    c,
    `${isConfirming ? 'takes' : 'locally serves'} client ${client}'s read ${basis}`,
    role.is === 'leader' && termAt(log, commitIndex) !== currentTerm && 'has committed nothing in this term',
    isConfirming && 'sends heartbeats',
  )
}

export function narrateReceive(before: RaftState, after: RaftState, i: Id, message: RaftClientMessage, from: Id, c: RaftSetting): string {
  const narrate = (...clauses: core.Clause[]): string => narrateServer(before, after, i, c, ...clauses)
  const { currentTerm } = before.server[i]
  const promise = after.heard[i] > 0 && `votes for nobody for ${plural(after.heard[i], 'tick')}`
  if (message.kind === 'requestVote' && promise) return narrate(`ignores candidate ${from}`, promise)
  if (message.kind === 'heartbeat') {
    if (message.term < currentTerm) return narrate(`rejects a heartbeat of term ${message.term}: it is in term ${currentTerm}`)
    return narrate(`acknowledges the heartbeat of ${from}`, promise)
  }
  if (message.kind !== 'heartbeatResult') return core.narrateReceive(before, after, i, message, from) + describeReplies(before, after, i, c)
  if (message.term > currentTerm) return narrate(core.describeNewTerm(after.server[i], from))
  const [was, now] = [before.leading[i], after.leading[i]]
  if (now.answered.length === was.answered.length) return narrate(`ignores a late heartbeat reply from ${from}`)
  return narrate(`is confirmed as leader by ${from}`, now.lease > was.lease && `holds a lease for ${plural(now.lease, 'tick')}`)
}

/** Lists the timers that a tick has counted down, after `event`. */
export function narrateTick(before: RaftState, after: RaftState, event: string): string {
  const describe = (timer: string, was: number, now: number): string[] =>
    was === now ? [] : [`${timer} ${now === 0 ? 'runs out' : `has ${plural(now, 'tick')} left`}`]
  const timers = ids(before.server.length).flatMap((i) => [
    ...describe(`${i}'s lease`, before.leading[i].lease, after.leading[i].lease),
    ...describe(`${i}'s election timer`, before.heard[i], after.heard[i]),
  ])
  return [event, ...timers].join('; ')
}

/** Returns a suffix that gives the result of each operation that server `i` completed in the step. */
function describeReplies(before: RaftState, after: RaftState, i: Id, c: RaftSetting): string {
  const { log, lastApplied, currentTerm } = after.server[i]
  const replies = before.client.map(({ answers }, client) => {
    const operation = program(client, c)[answers]
    if (operation === undefined || after.client[client]?.answers === answers) return ''
    if (operation.f === 'write') return `; client ${client}'s write returns`
    // A read that goes through the log sees only the entries before its own.
    const isRead = (command?: RegisterCommand): boolean => command?.client === client && command.serial === answers
    const index = log.find(({ term, command }) => term === currentTerm && isRead(command))?.index ?? lastApplied
    return `; client ${client} reads ${registerAt(log, index, c.hasSessions) ?? 'no value'} at index ${index}`
  })
  return replies.join('')
}
