/**
 * The properties of real Raft nodes: Figure 3 of the Raft paper, and the rules of Figure 2 that lead to it.
 *
 * Unlike the model's, they must allow for everything that a correct library may do. A restart may reset the commit index, and may lose
 * committed entries that only other nodes had stored (Ongaro's dissertation, section 10.2.1). So each node remembers what it has reported.
 */
import { ids, type PredicateResult } from '../../../checker/index.ts'
import { literal } from '../../drawing/literal.ts'
import { bookkeeping } from '../cluster.ts'
import {
  changesVote,
  findMissing,
  isLeading,
  logOf,
  memoryOf,
  type RaftCell,
  type RaftNodeState,
  type ReportedLog,
  roleOf,
  standardTimers,
} from './node-state.ts'

interface NodesView {
  readonly node: ArrayLike<RaftCell>
}

interface NodePropertyBuilder<Property> {
  always(sentence: string, parts: Readonly<Record<string, (s: NodesView) => PredicateResult>>): Property
  step(sentence: string, slot: 'node', check: (before: RaftCell, after: RaftCell) => PredicateResult): Property
}

type PairCheck = (a: RaftCell, b: RaftCell, i: number, j: number) => PredicateResult

/** A kind of state, and the properties that it exercises. */
interface ExercisingState {
  readonly properties: readonly string[]
  readonly isMet: (state: RaftNodeState) => boolean
  /** The reason why the properties are untested without such a state, or `null` if they need an optional field. */
  readonly reason: string | null
}

/** `preVoteKeepsTerms` and `transferCompletes` are missing, because they need the kinds of the messages. */
export const exercisingStates: readonly ExercisingState[] = [
  { properties: ['electionSafety', 'termGrows'], isMet: isLeading, reason: 'no leader was elected' },
  { properties: ['leaderAppendOnly', 'logMatching'], isMet: (state) => logOf(state).length > 0, reason: 'no entry was appended' },
  {
    properties: ['leaderCompleteness', 'stateMachineSafety', 'committedStays', 'commitsOwnTerm', 'commitGrows', 'commitWithinLog'],
    isMet: ({ committed }) => committed > 0,
    reason: 'no entry was committed',
  },
  { properties: ['voteStays'], isMet: ({ vote }) => (vote ?? null) !== null, reason: null },
  { properties: ['matchGrows'], isMet: ({ match }) => Array.isArray(match), reason: null },
  { properties: ['nextBeyondMatch'], isMet: ({ match, next }) => Array.isArray(match) && Array.isArray(next), reason: null },
]

export function declareNodeProperties<Property>(on: NodePropertyBuilder<Property>, servers: number): Record<string, Property> {
  const at = (s: NodesView, i: number): RaftCell => s.node[i] as RaftCell
  const forParts = (sentence: string, parts: readonly (readonly [number, number])[], check: PairCheck): Property => {
    const nameOf = (i: number, j: number): string => (i === j ? `node ${i}` : `nodes ${i} and ${j}`)
    return on.always(sentence, Object.fromEntries(parts.map(([i, j]) => [nameOf(i, j), (s: NodesView) => check(at(s, i), at(s, j), i, j)])))
  }
  // The pairs include a node with itself, because its present must agree with its past.
  const ordered = ids(servers).flatMap((i) => ids(servers).map((j) => [i, j] as const))
  const unordered = ordered.filter(([i, j]) => i <= j)
  const single = ordered.filter(([i, j]) => i === j)
  const whileLeading = (sentence: string, check: (before: RaftCell, after: RaftCell) => PredicateResult): Property =>
    on.step(sentence, 'node', (a, b) => !isLeading(a) || !isLeading(b) || a.term !== b.term || hasRestarted(a, b) || check(a, b))
  return {
    electionSafety: forParts('at most one node ever leads in a given term', unordered, electionSafety),
    leaderAppendOnly: whileLeading('a leader never overwrites or deletes entries', leaderAppendOnly),
    logMatching: forParts('two logs with an entry of the same index and term are identical up to it', unordered, logMatching),
    leaderCompleteness: forParts('a committed entry is in the logs of the leaders of all later terms', ordered, leaderCompleteness),
    stateMachineSafety: forParts('no two nodes commit different entries at the same index', unordered, stateMachineSafety),
    committedStays: on.step('a running node keeps its committed entries', 'node', committedStays),
    // A single node can commit any entry, because no other node can overwrite it.
    commitsOwnTerm: whileLeading(
      'a leader advances its commit index only to an entry of its own term',
      (a, b) => servers === 1 || commitsOwnTerm(a, b),
    ),
    commitGrows: on.step('the commit index decreases only in a restart', 'node', commitGrows),
    matchGrows: whileLeading('no match index decreases', matchGrows),
    nextBeyondMatch: forParts('the next index is greater than the match index', single, (a, _, i) => nextBeyondMatch(a, i, servers)),
    preVoteKeepsTerms: forParts('a pre-vote moves no node to a term that its sender has not reached', ordered, preVoteKeepsTerms),
    termGrows: on.step('the term of a running node never falls', 'node', termGrows),
    voteStays: on.step('a running node keeps its vote for the rest of the term', 'node', voteStays),
    commitWithinLog: on.step('the commit index never advances beyond the log', 'node', commitWithinLog),
  }
}

/** Checks a cluster that has no messages in flight, and no fault or request since a transfer to `target` began. */
export function transferCompletes({ node }: NodesView, servers: number, target: number): PredicateResult {
  const nodes = ids(servers).map((i) => node[i] as RaftCell)
  const successor = nodes[target] as RaftCell
  // The disk or one of the driver's own timers may still send something.
  const isBusy = nodes.some((one) => one[bookkeeping].timers.some((timer) => !standardTimers.includes(timer)))
  const hasFailure = nodes.some(({ failed }) => failed !== undefined)
  if (isBusy || hasFailure || !memoryOf(successor).wasTold || memoryOf(successor).led.length > 0) return true
  return `node ${target} was told to take over, but is a ${roleOf(successor)} after all messages have been delivered`
}

function electionSafety(a: RaftCell, b: RaftCell, i: number, j: number): PredicateResult {
  const term = i === j ? undefined : memoryOf(a).led.find((led) => memoryOf(b).led.includes(led))
  if (term === undefined) return true
  const isNow = [a, b].every((node) => isLeading(node) && node.term === term)
  return `nodes ${i} and ${j} both ${isNow ? 'lead' : 'led'} term ${term}`
}

function leaderAppendOnly(before: RaftCell, after: RaftCell): PredicateResult {
  const index = findMissing(logOf(before), logOf(after))
  return index === 0 || `the leader of term ${before.term} ${describeChange(before, after, index)}`
}

function logMatching(a: RaftCell, b: RaftCell, i: number, j: number): PredicateResult {
  const [one, other] = [logOf(a), logOf(b)]
  const shared = one.findLastIndex((entry, k) => entry !== null && entry[0] === other[k]?.[0]) + 1
  const index = findMissing(one.slice(0, shared), other)
  if (index === 0) return true
  const difference = `at index ${index}, node ${i} has ${describeEntry(one, index)} and node ${j} has ${describeEntry(other, index)}`
  return index === shared ? difference : `${difference}, although their entries at index ${shared} have the same term`
}

function leaderCompleteness(leader: RaftCell, other: RaftCell, i: number, j: number): PredicateResult {
  if (!isLeading(leader)) return true
  const { committed, committedIn } = memoryOf(other)
  // A deposed leader need not have the entries that were committed after its term.
  const due = committedIn.findLastIndex((term) => term <= leader.term) + 1
  const index = findMissing(committed.slice(0, due), logOf(leader))
  return index === 0 || `node ${i} leads term ${leader.term} without entry ${index}, which node ${j} has committed`
}

function stateMachineSafety(a: RaftCell, b: RaftCell, i: number, j: number): PredicateResult {
  const one = memoryOf(a).committed
  const other = i === j ? logOf(a).slice(0, a.committed) : memoryOf(b).committed
  const index = findMissing(one.slice(0, other.length), other)
  if (index === 0) return true
  const second = `${i === j ? 'later' : `node ${j} has committed`} ${describeEntry(other, index)}`
  return `at index ${index}, node ${i} has committed ${describeEntry(one, index)} and ${second}`
}

function committedStays(before: RaftCell, after: RaftCell): PredicateResult {
  // After a restart, a node needs only the entries that it still claims to have committed.
  const kept = hasRestarted(before, after) ? Math.min(before.committed, after.committed) : before.committed
  const index = findMissing(logOf(before).slice(0, kept), logOf(after))
  return index === 0 || `a committed entry is lost: the node ${describeChange(before, after, index)}`
}

function commitsOwnTerm(before: RaftCell, after: RaftCell): PredicateResult {
  const term = logOf(after)[after.committed - 1]?.[0] ?? after.term
  if (after.committed <= before.committed || term === after.term) return true
  return `the leader of term ${after.term} advances its commit index to entry ${after.committed}, which is of term ${term}`
}

function commitGrows(before: RaftCell, after: RaftCell): PredicateResult {
  if (hasRestarted(before, after) || after.committed >= before.committed) return true
  return `the commit index of a ${roleOf(after)} in term ${after.term} falls from ${before.committed} to ${after.committed}`
}

function termGrows(before: RaftCell, after: RaftCell): PredicateResult {
  return hasRestarted(before, after) || after.term >= before.term || `the term falls from ${before.term} to ${after.term}`
}

function voteStays(before: RaftCell, after: RaftCell): PredicateResult {
  if (hasRestarted(before, after) || !changesVote(before, after)) return true
  return `in term ${after.term}, the vote changes from ${literal(before.vote ?? null)} to ${literal(after.vote ?? null)}`
}

/**
 * Checks that the commit index does not advance beyond the end of the log. If the log shrinks below the commit index instead, the library
 * violates `committedStays`.
 */
function commitWithinLog(before: RaftCell, after: RaftCell): PredicateResult {
  const { length } = logOf(after)
  if (after.committed <= Math.max(length, before.committed)) return true
  return `the commit index advances to ${after.committed}, but the log, with its "compacted" entries, ends at index ${length}`
}

function matchGrows(before: RaftCell, after: RaftCell): PredicateResult {
  const [old, now] = [before.match ?? [], after.match ?? []]
  // After a membership change, the positions may stand for other nodes.
  const k = old.length === now.length ? old.findIndex((match, k) => match !== null && (now[k] ?? match) < match) : -1
  return k < 0 || `match[${k}] of the leader of term ${after.term} falls from ${old[k]} to ${now[k]}`
}

function nextBeyondMatch(node: RaftCell, i: number, servers: number): PredicateResult {
  // Libraries do not maintain these indexes on followers, or for the leader itself.
  const matches = isLeading(node) ? (node.match ?? []) : []
  const isOwn = (k: number): boolean => matches.length === servers && k === i
  const k = matches.findIndex((match, k) => match !== null && !isOwn(k) && (node.next?.[k] ?? match + 1) <= match)
  return k < 0 || `node ${i} has next[${k}] = ${node.next?.[k]} and match[${k}] = ${matches[k]}`
}

function preVoteKeepsTerms(node: RaftCell, sender: RaftCell, i: number, j: number): PredicateResult {
  if (memoryOf(node).raisedBy !== j || node.term <= sender.term) return true
  return `a pre-vote moved node ${i} to term ${node.term}, although its sender, node ${j}, is in term ${sender.term}`
}

function hasRestarted(before: RaftCell, after: RaftCell): boolean {
  return memoryOf(before).restarts !== memoryOf(after).restarts
}

function describeChange(before: RaftCell, after: RaftCell, index: number): string {
  return `had ${describeEntry(logOf(before), index)} at index ${index}, and now has ${describeEntry(logOf(after), index)}`
}

function describeEntry(log: ReportedLog, index: number): string {
  const entry = log[index - 1]
  if (entry === undefined) return 'no entry'
  if (entry === null) return 'a compacted entry'
  return `${entry[1] === null ? 'the no-op' : `the value ${literal(entry[1], 40)}`} of term ${entry[0]}`
}
