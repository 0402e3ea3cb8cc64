/**
 * Commands that go through the log, which includes all writes. The leader appends a command and replies once it is applied. A waiting
 * client may resend its command, and the copy can reach any leader at any later time. Sessions filter these duplicates.
 */
import { type Id, ids } from '../../../checker/index.ts'
import { next, type RegisterOperation } from '../../parts/clients.ts'
import type { RaftEntry, RegisterCommand } from '../log.ts'
import { appendAsLeader } from '../replication.ts'
import { noRaftBugs } from '../rules.ts'
import type { Server } from '../server.ts'
import { answer, invoke, program, serverClientPairs } from './serving.ts'
import { registerAt } from './session.ts'
import { notLeading, type RaftDraft, type RaftSetting, type RaftState } from './state.ts'

/** Section 6.4, step 1: returns whether a new leader appends a no-op to establish its commitIndex. */
export function startsWithNoOp(reads: RaftSetting['reads']): boolean {
  return reads === 'read-index' || reads === 'lease'
}

/**
 * Applies `step` to server `i` and handles the consequences: a deposed leader drops its read state, a new leader appends a no-op if needed,
 * and a leader replies to newly applied commands.
 */
export function stepServer(s: RaftDraft, i: Id, c: RaftSetting, step: (server: Server) => void): void {
  const server = s.server[i]
  const [wasLeader, term, applied] = [server.role.is === 'leader', server.currentTerm, server.lastApplied]
  step(server)
  const isLeader = server.role.is === 'leader'
  if (wasLeader && (!isLeader || server.currentTerm !== term)) s.leading[i] = notLeading
  if (isLeader && !wasLeader && startsWithNoOp(c.reads)) appendAsLeader(server, i, c.cluster, noRaftBugs)
  if (!isLeader) return
  for (let index = applied + 1; index <= server.lastApplied; index++) {
    const { leader, term: entryTerm, command } = server.log[index - 1] as RaftEntry
    // A leader replies only for entries that it appended in its current term.
    if (command === undefined || leader !== i || entryTerm !== server.currentTerm) continue
    const { answers, isWaiting } = s.client[command.client]
    if (isWaiting && answers === command.serial)
      answer(s, command.client, command.f === 'read' ? registerAt(server.log, index, c.hasSessions) : null, c)
  }
}

interface CommandAction<E, X> {
  readonly each: readonly E[]
  readonly over: (s: RaftState, each: E) => Iterable<X>
  readonly then: (s: RaftDraft, each: E, chosen: X) => void
}

/** Enabled iff the client's next operation goes through the log and the server is the leader. */
export function ask(c: RaftSetting): CommandAction<[Id, Id], RegisterOperation> {
  return {
    each: serverClientPairs(c),
    over: (s, [i, client]) => (s.server[i].role.is === 'leader' ? next(s.client[client], program(client, c)).filter(isCommand(c)) : []),
    then: (s, [i, client], operation) => {
      invoke(s, client, operation, c)
      appendCommand(s, i, c, { ...operation, client, serial: s.client[client].answers })
    },
  }
}

/** Enabled iff the client is waiting for a command's result and retries remain. It sends a copy of the command. */
export function askAgain(c: RaftSetting): CommandAction<Id, RegisterOperation> {
  return {
    each: ids(c.clients),
    over: (s, client) => {
      const { answers, isWaiting } = s.client[client]
      return isWaiting && s.retries > 0
        ? program(client, c)
            .slice(answers, answers + 1)
            .filter(isCommand(c))
        : []
    },
    then: (s, client, operation) => {
      s.retries -= 1
      s.copies.add({ ...operation, client, serial: s.client[client].answers })
    },
  }
}

/** Enabled iff a copy is in flight and the server is the leader, which appends it like any other command. */
export function takeCopy(c: RaftSetting): CommandAction<Id, RegisterCommand> {
  return {
    each: ids(c.cluster.servers),
    over: (s, i) => (s.server[i].role.is === 'leader' ? s.copies : []),
    then: (s, i, command) => {
      s.copies.remove(command)
      appendCommand(s, i, c, command)
    },
  }
}

function isCommand({ reads }: RaftSetting): (operation: RegisterOperation) => boolean {
  return ({ f }) => f === 'write' || reads === 'log'
}

function appendCommand(s: RaftDraft, i: Id, c: RaftSetting, command: RegisterCommand): void {
  stepServer(s, i, c, (server) => appendAsLeader(server, i, c.cluster, noRaftBugs, { command }))
}
