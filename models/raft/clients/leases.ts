/**
 * Lease reads (section 6.4.1). A majority that has acknowledged a heartbeat elects no other leader for one election timeout. The leader
 * answers reads locally during that time, shortened by the drift bound.
 */
import { type Id, ids } from '../../../checker/index.ts'
import type { ModelClocks } from '../../parts/clocks.ts'
import { beginRound, hasCommittedInTerm } from './heartbeats.ts'
import { readLocally } from './local-reads.ts'
import { readsNext } from './serving.ts'
import type { ClientsAction, RaftDraft, RaftSetting, RaftState } from './state.ts'

/** Returns whether the server has heard from a leader within its election timeout, and so ignores candidates (section 4.2.3). */
export function hearsLeader({ heard }: Pick<RaftState, 'heard'>, i: Id, { reads }: RaftSetting): boolean {
  return reads === 'lease' && heard[i] > 0
}

/** Returns the clocks that drive the leaders' leases and the followers' election timers. */
export function leaseClocks(c: RaftSetting, driftEvery: number): ModelClocks<RaftState, RaftDraft> {
  const isUsed = ({ heard, leading }: RaftState, i: Id): boolean => heard[i] > 0 || leading[i].age !== null || leading[i].lease > 0
  return {
    clocks: c.cluster.servers,
    driftEvery,
    mayPass: (s) => ids(c.cluster.servers).some((i) => isUsed(s, i)),
    isUsed,
    advance: (s, i) => {
      const leading = s.leading[i]
      s.heard[i] = Math.max(0, s.heard[i] - 1)
      leading.lease = Math.max(0, leading.lease - 1)
      if (leading.age === null) return
      leading.age += 1
      if (leading.age < c.leaseTicks) return
      leading.age = null
      leading.answered = []
    },
  }
}

/** Enabled iff the client's next operation is a read, and the server holds a lease and has committed in its term. It answers at once. */
export function readUnderLease(c: RaftSetting): ClientsAction<[Id, Id]> {
  return {
    ...readLocally(c),
    when: (s, [i, client]) => readsNext(client, s.client[client], c) && hasCommittedInTerm(s.server[i]) && s.leading[i].lease > 0,
  }
}

/** Enabled iff rounds remain, the server is the leader and its clock has ticked since the last round. It sends heartbeats. */
export function heartbeat(c: RaftSetting): ClientsAction<Id> {
  return {
    each: ids(c.cluster.servers),
    when: (s, i) => s.rounds > 0 && s.server[i].role.is === 'leader' && s.leading[i].age !== 0,
    then: (s, i) => {
      s.rounds -= 1
      beginRound(s, i, null, c)
    },
    narrate: (_, __, i) => `server ${i} sends heartbeats to renew its lease`,
  }
}
