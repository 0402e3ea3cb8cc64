/** ReadIndex (the dissertation, section 6.4): before answering a read, the leader confirms its leadership with a round of heartbeats. */

import type { Id } from '../../../checker/index.ts'
import type { ClientsBugs } from './bugs.ts'
import { beginRound, hasCommittedInTerm } from './heartbeats.ts'
import { narrateRead } from './narration.ts'
import { answerRead, invoke, program, serverClientPairs } from './serving.ts'
import type { ClientsAction, RaftSetting } from './state.ts'

/**
 * Enabled iff the client starts or retries a read, and the server is a leader that has committed in its term and has no other read pending.
 * The leader starts a heartbeat round.
 */
export function readIndex(c: RaftSetting, bug: ClientsBugs): ClientsAction<[Id, Id]> {
  return {
    each: serverClientPairs(c),
    when: (s, [i, client]) => {
      const { answers, isWaiting } = s.client[client]
      const isLeader = s.server[i].role.is === 'leader'
      const isReady = hasCommittedInTerm(s.server[i]) || bug('read-index-before-own-term')
      const isNext = program(client, c)[answers]?.f === 'read'
      return isLeader && isReady && isNext && s.leading[i].reader === null && (!isWaiting || s.retries > 0)
    },
    then: (s, [i, client]) => {
      const { answers, isWaiting } = s.client[client]
      if (isWaiting) s.retries -= 1
      else invoke(s, client, { f: 'read', value: null }, c)
      if (bug('stale-read-from-deposed-leader')) answerRead(s, i, client, c)
      else beginRound(s, i, { client, serial: answers }, c)
    },
    narrate: (before, after, pair) => narrateRead(before, after, pair, c),
  }
}
