/**
 * The safety properties of the paper's Figure 3, each checked on a pair of servers or on one server before and after a step.
 *
 * They need no history variables: lastApplied is persistent, and a leader is checked in every state in which it leads.
 */
import type { FamilyView, Id, PredicateResult, Property } from '../../checker/index.ts'
import { links, pairs } from '../parts/links.ts'
import { firstDifference, lastSameTerm, type RaftLog, termAt } from './log.ts'
import type { Server } from './server.ts'

type Servers = (id: Id) => Server

/** The slot in which these properties expect the servers. */
interface View<S> {
  readonly server: FamilyView<S>
}

interface On<S> {
  always(sentence: string, parts: (() => boolean) | Readonly<Record<string, (s: View<S>) => PredicateResult>>): Property
  step(sentence: string, slot: 'server', check: (before: S, after: S) => PredicateResult): Property
}

type Safety = 'electionSafety' | 'leaderAppendOnly' | 'logMatching' | 'leaderCompleteness' | 'stateMachineSafety'

/** Declares the five properties. `withFullLog` restores a server's compacted log entries, in models with snapshots. */
export function figure3<S extends Server>(
  on: On<S>,
  servers: number,
  withFullLog: (server: S) => Server = (server) => server,
): Record<Safety, Property> {
  const perPair = (all: readonly [Id, Id][], check: (servers: Servers, i: Id, j: Id) => PredicateResult) => {
    // A single server has no pairs to check.
    if (all.length === 0) return () => true
    const checkPair = ({ server }: View<S>, i: Id, j: Id) => check((id) => withFullLog(server[id]), i, j)
    return Object.fromEntries(all.map(([i, j]) => [`servers ${i} and ${j}`, (s: View<S>) => checkPair(s, i, j)]))
  }
  return {
    electionSafety: on.always('at most one server leads in a given term', perPair(pairs(servers), electionSafety)),
    leaderAppendOnly: on.step('a leader never overwrites or deletes entries in its log', 'server', (before, after) =>
      leaderAppendOnly(withFullLog(before), withFullLog(after)),
    ),
    logMatching: on.always(
      'two logs with an entry of the same index and term are identical up to it',
      perPair(pairs(servers), logMatching),
    ),
    leaderCompleteness: on.always(
      'a committed entry is in the logs of the leaders of all later terms',
      perPair(links(servers), leaderCompleteness),
    ),
    stateMachineSafety: on.always('no two servers apply different entries at the same index', perPair(pairs(servers), stateMachineSafety)),
  }
}

/** Election Safety: at most one leader can be elected in a given term. */
function electionSafety(servers: Servers, i: Id, j: Id): PredicateResult {
  const [first, other] = [servers(i), servers(j)]
  if (first.role.is !== 'leader' || other.role.is !== 'leader' || first.currentTerm !== other.currentTerm) return true
  return `servers ${i} and ${j} both lead term ${first.currentTerm}`
}

/** Leader Append-Only: a leader never overwrites or deletes entries in its log; it only appends new entries. */
function leaderAppendOnly(before: Server, after: Server): PredicateResult {
  if (before.role.is !== 'leader' || after.role.is !== 'leader') return true
  const index = firstDifference(before.log, after.log, before.log.length)
  if (index === 0) return true
  return `the leader of term ${before.currentTerm} ${index > after.log.length ? 'deleted' : 'overwrote'} entry ${index} (term ${termAt(before.log, index)}) of its own log`
}

/** Log Matching: if two logs contain an entry with the same index and term, then they are identical in all entries up to it. */
function logMatching(servers: Servers, i: Id, j: Id): PredicateResult {
  const [first, other] = [servers(i).log, servers(j).log]
  const same = lastSameTerm(first, other)
  const index = firstDifference(first, other, same)
  return (
    index === 0 ||
    `servers ${i} and ${j} both have an entry of term ${termAt(first, same)} at index ${same}, but their logs differ at index ${index}`
  )
}

/**
 * Leader Completeness: if an entry is committed in a given term, then it will be present in the logs of the leaders for all higher-numbered
 * terms. An entry that a server has applied was committed no later than that server's current term.
 */
function leaderCompleteness(servers: Servers, i: Id, j: Id): PredicateResult {
  const [leader, other] = [servers(i), servers(j)]
  if (leader.role.is !== 'leader' || leader.currentTerm < other.currentTerm) return true
  const index = firstDifference(leader.log, other.log, Math.min(other.lastApplied, other.log.length))
  return (
    index === 0 ||
    `server ${i} leads term ${leader.currentTerm} without entry ${index} (term ${termAt(other.log, index)}), which server ${j} committed`
  )
}

/** State Machine Safety: if a server has applied an entry at a given index, no other ever applies a different one for that index. */
function stateMachineSafety(servers: Servers, i: Id, j: Id): PredicateResult {
  const [first, other] = [servers(i), servers(j)]
  const index = firstDifference(first.log, other.log, Math.min(first.lastApplied, other.lastApplied))
  if (index === 0) return true
  const describe = (log: RaftLog): string => (index > log.length ? 'no entry' : `an entry of term ${termAt(log, index)}`)
  return `servers ${i} and ${j} both applied index ${index}, but their logs differ there: ${i} has ${describe(first.log)}, and ${j} has ${describe(other.log)}`
}
