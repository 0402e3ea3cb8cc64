/**
 * Configurations in the log (the dissertation, section 4.1). A server uses the latest one in its log, committed or not, and reverts to the
 * previous one if that entry is deleted.
 */
import { type Id, ids } from '../../../checker/index.ts'
import type { Configuration, RaftLog } from '../log.ts'
import type { Cluster } from '../server.ts'

/** Returns the latest configuration in the log, or `initial`. */
export function configurationOf(log: RaftLog, initial: Configuration): Configuration {
  return log.findLast(({ configuration }) => configuration !== undefined)?.configuration ?? initial
}

/** Returns the index of the latest configuration entry, or 0 if there is none. */
export function configurationIndex(log: RaftLog): number {
  return log.findLastIndex(({ configuration }) => configuration !== undefined) + 1
}

/** Returns all servers of a configuration, including the old ones during joint consensus. */
export function allMembers({ members, old }: Configuration): readonly Id[] {
  return old === null ? members : [...new Set([...members, ...old])].sort()
}

/**
 * Section 4.3: returns whether `voterIds` form a quorum. Joint consensus needs separate majorities of the old and new configurations.
 * `isUnion` is the bug that takes one majority of their union.
 */
export function isConfigurationQuorum(voterIds: Iterable<Id>, { members, old }: Configuration, isUnion: boolean): boolean {
  const voters = old === null ? [members] : isUnion ? [allMembers({ members, old })] : [members, old]
  const missing = voters.map(({ length }) => Math.floor(length / 2) + 1)
  for (const id of voterIds) {
    for (const [i, group] of voters.entries()) if (group.includes(id)) missing[i] = (missing[i] as number) - 1
    if (missing.every((count) => count <= 0)) return true
  }
  return false
}

/** Returns a cluster whose quorums follow the configuration in a server's log. A server counts itself only if it is a member. */
export function changingCluster(servers: number, initial: Configuration, isUnion: boolean): Cluster {
  return { servers, isQuorum: (who, log) => isConfigurationQuorum(who, configurationOf(log, initial), isUnion) }
}

/** Returns the non-empty member sets reachable in one change: those that differ by one server if `isSingle`, otherwise all others. */
export function nextMemberSets(servers: number, from: readonly Id[], isSingle: boolean): Id[][] {
  const all = Array.from({ length: 2 ** servers - 1 }, (_, mask) => ids(servers).filter((i) => ((mask + 1) >> i) & 1))
  return all.filter((to) => {
    const changed = ids(servers).filter((i) => to.includes(i) !== from.includes(i)).length
    return isSingle ? changed === 1 : changed > 0
  })
}
