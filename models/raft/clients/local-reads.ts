/** Local reads: any server answers from its applied state, which may be stale. */

import type { Id } from '../../../checker/index.ts'
import { narrateRead } from './narration.ts'
import { answerRead, invoke, readsNext, serverClientPairs } from './serving.ts'
import type { ClientsAction, RaftSetting } from './state.ts'

/** Enabled iff the client's next operation is a read. It is answered at once. */
export function readLocally(c: RaftSetting): ClientsAction<[Id, Id]> {
  return {
    each: serverClientPairs(c),
    when: (s, [, client]) => readsNext(client, s.client[client], c),
    then: (s, [i, client]) => {
      invoke(s, client, { f: 'read', value: null }, c)
      answerRead(s, i, client, c)
    },
    narrate: (before, after, pair) => narrateRead(before, after, pair, c),
  }
}
