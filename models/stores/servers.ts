/** The three servers of a store: what they hold, whom they reach, and who takes writes, acknowledges them and answers reads. */
import { type FamilyView, type Id, ids } from '../../checker/index.ts'
import { pairs } from '../parts/links.ts'
import type { Settings } from './settings.ts'

/** A change of one record, or of both in one. */
export interface StoreChange {
  /** Who has made it. */
  readonly client: number
  readonly keys: 'x' | 'y' | 'xy'
  readonly epoch: number
  readonly clock: number
  readonly isSynced: boolean
}

export interface StoreServer {
  isUp: boolean
  /** Whether it takes itself for the leader, and since which election. */
  leads: boolean
  epoch: number
  /** The oldest first. */
  held: readonly StoreChange[]
}

interface Servers {
  readonly server: FamilyView<StoreServer>
  /** The one that is cut off from the two others. */
  readonly cut: Id | null
}

export const all: readonly Id[] = ids(3)

/** Whether a server has a change, on disk or not. */
export function has({ held }: StoreServer, { client, keys }: StoreChange): boolean {
  return held.some((change) => change.client === client && change.keys === keys)
}

/** The servers that are up on the same side, itself included. */
export function reached({ server, cut }: Servers, i: Id): Id[] {
  return all.filter((j) => server[j].isUp && (i === j || (cut !== i && cut !== j)))
}

export function takesWrites({ failover }: Settings, s: Servers, i: Id): boolean {
  const { isUp, leads } = s.server[i]
  return isUp && (failover === 'peers' || (leads && (failover !== 'fenced' || reached(s, i).length >= 2)))
}

/** Whether something can be acknowledged that these of the servers have which are reached. */
export function isEnough({ replication, standIns }: Settings, s: Servers, i: Id, isThere: (server: StoreServer) => boolean): boolean {
  const there = reached(s, i)
  const having = there.filter((j) => s.server[j].epoch === s.server[i].epoch && isThere(s.server[j])).length
  const needed = { async: 1, both: 2, sync: there.length }[replication]
  return having + (standIns ? all.length - there.length : 0) >= needed
}

/** Where a client can read now: sets of servers, of which it sees everything together. */
export function readers(c: Settings, s: Servers): Id[][] {
  if (c.reads === 'any') return all.filter((i) => s.server[i].isUp).map((i) => [i])
  if (c.reads === 'quorum') {
    const both = pairs(3).filter(([i, j]) => s.server[i].isUp && reached(s, i).includes(j))
    return c.standIns && s.cut !== null ? [...both, [s.cut]] : both
  }
  // A leader that may be replaced shows nothing that its successor may lack.
  const isKnown = (i: Id): boolean => isEnough(c, s, i, (server) => s.server[i].held.every((one) => has(server, one)))
  return all.filter((i) => takesWrites(c, s, i) && (c.failover !== 'fenced' || isKnown(i))).map((i) => [i])
}

/** Whether a write that begins now can be acknowledged. */
export function canWrite(c: Settings, s: Servers, i: Id | null): boolean {
  return i !== null && takesWrites(c, s, i) && isEnough(c, s, i, () => true)
}

export function canRead(c: Settings, s: Servers, i: Id | null): boolean {
  return readers(c, s).some((from) => from.some((j) => i === j))
}
