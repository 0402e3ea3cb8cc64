/** Predicates for availability while a server is down. */
import { type FamilyView, type Id, ids } from '../../checker/index.ts'
import { programs, type ReplicationClient } from './clients.ts'
import { isBehind } from './failover.ts'
import { hasEntry, type ReplicationServer, storedEntries } from './server.ts'
import { acksNeeded } from './shipping.ts'
import type { ReplicationConstants } from './state.ts'

interface View {
  readonly server: FamilyView<ReplicationServer>
  readonly client: FamilyView<ReplicationClient>
}

/** Returns the clients that have not finished their programs. */
export function unserved(s: View, { clients }: ReplicationConstants): Id[] {
  const all = programs(clients)
  return ids(all.length).filter((i) => s.client[i].answers < (all[i]?.length ?? 0))
}

/** Returns whether the servers that are up can serve the client without waiting for a failed one. */
export function canBeServed(s: View, client: Id, c: ReplicationConstants): boolean {
  const { waitsAt, home, token } = s.client[client]
  const up = s.server.filter(({ isUp }) => isUp)
  if (waitsAt !== null) return isBehind(s.server[waitsAt], s.server) || up.length - 1 >= acksNeeded(c)
  if (token !== null) return up.some((server) => hasEntry(storedEntries(server), token.id))
  return home === null || s.server[home].isUp
}
