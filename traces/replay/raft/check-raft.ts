/**
 * Checks the safety properties of the Raft paper's Figure 3 on the states that real nodes report. The checks do not use the model, and
 * apply to any prefix of any run.
 */
import type { HistoryEvent, Value } from '../../../properties/index.ts'
import type { HistoryFinding, ReplayedStep } from '../scenario.ts'
import { fromFacts, serverName } from './raft-library.ts'

/**
 * The value of a history event. `lead` has a leader's log when it was elected, `commit` has a server's committed prefix, and `log` has a
 * server's log whenever the log, the role or the term changes.
 */
type LogValue = {
  readonly term: number
  /** The term of each entry. */
  readonly log: readonly number[]
  /** The request ID of each entry. */
  readonly requests: readonly number[]
  /** Whether the server was the leader. Only `log` events have this field. */
  readonly isLeader?: boolean
}

interface Observation extends LogValue {
  readonly server: string
  readonly kind: 'lead' | 'commit' | 'log'
}

/** Yields a description of each violation. The observations are in chronological order. */
type PropertyCheck = (observations: readonly Observation[]) => Iterable<string>

const checks: Readonly<Record<string, PropertyCheck>> = {
  electionSafety: checkElectionSafety,
  leaderAppendOnly: checkLeaderAppendOnly,
  logMatching: checkLogMatching,
  leaderCompleteness: checkLeaderCompleteness,
  stateMachineSafety: checkStateMachineSafety,
}

export const safetyProperties: readonly string[] = Object.keys(checks)

/** Builds a history of elections, commits and log changes from the facts observed after each step. */
export function raftHistory(taken: readonly ReplayedStep[], servers: number): readonly HistoryEvent<Value>[] {
  const events: HistoryEvent<Value>[] = []
  const latest = new Map<string, string>()
  /** Appends an operation unless the server's previous one of this kind had the same `identity`. */
  const record = (process: string, f: Observation['kind'], identity: Value, value: LogValue): void => {
    const [key, text] = [`${process} ${f}`, JSON.stringify(identity)]
    if (latest.get(key) === text) return
    latest.set(key, text)
    const index = events.length
    events.push({ index, process, type: 'invoke', f, value: null }, { index: index + 1, process, type: 'ok', f, value })
  }
  for (const { facts } of taken) {
    for (let server = 0; server < servers; server++) {
      const state = fromFacts(server, facts)
      if (state === null) continue
      const { role, term, log, requests, committed } = state
      const process = serverName(server)
      if (role === 'leader') record(process, 'lead', term, { term, log, requests })
      // A node that loses its term in a restart can be elected in the same term again, with another log.
      else latest.delete(`${process} lead`)
      const contents = { term, log, requests, isLeader: role === 'leader' }
      if (log.length > 0 || latest.has(`${process} log`)) record(process, 'log', contents, contents)
      const prefix = { log: log.slice(0, committed), requests: requests.slice(0, committed) }
      if (committed > 0) record(process, 'commit', prefix, { term, ...prefix })
    }
  }
  return events
}

/** Checks all of `safetyProperties`. If several are violated, the result describes `preferred`. */
export function checkRaft(history: readonly HistoryEvent<Value>[], preferred: string): HistoryFinding {
  const observations = history.flatMap(({ type, f, process, value }) =>
    type === 'ok' ? [{ ...(value as LogValue), server: String(process), kind: f as Observation['kind'] }] : [],
  )
  for (const property of new Set([preferred, ...safetyProperties])) {
    const [violation] = checks[property]?.(observations) ?? []
    if (violation === undefined) continue
    if (property === preferred) return { violated: true, text: violation }
    return { violated: true, otherProperty: property, text: `${property} violated: ${violation}` }
  }
  return { violated: false, text: `${preferred} holds in the states that the servers reported` }
}

function* checkElectionSafety(observations: readonly Observation[]): Iterable<string> {
  const leaders = new Map<number, string>()
  for (const { server, term } of ofKind('lead', observations)) {
    const other = leaders.get(term) ?? server
    if (other !== server) yield `${other} and ${server} both led term ${term}`
    leaders.set(term, server)
  }
}

function* checkLeaderAppendOnly(observations: readonly Observation[]): Iterable<string> {
  const latest = new Map<string, Observation>()
  for (const after of ofKind('log', observations)) {
    const before = latest.get(after.server)
    latest.set(after.server, after)
    if (!before?.isLeader || !after.isLeader || before.term !== after.term) continue
    const at = findDifference(before, after, before.log.length)
    if (at >= 0) yield `${after.server} removed entry ${at + 1} (${entryText(before, at)}) while it led term ${after.term}`
  }
}

function* checkLogMatching(observations: readonly Observation[]): Iterable<string> {
  const latest = new Map<string, Observation>()
  for (const one of ofKind('log', observations)) {
    latest.set(one.server, one)
    for (const other of latest.values()) {
      const matching = one.log.findLastIndex((term, i) => other.log[i] === term) + 1
      const at = findDifference(one, other, matching)
      if (at >= 0) yield `${differenceText('has', at, other, one)}, although both have an entry of the same term at index ${matching}`
    }
  }
}

/**
 * Yields a message for each leader that lacks an entry committed in an earlier term. An entry that a server reports as committed was
 * committed no later than that server's current term.
 */
function* checkLeaderCompleteness(observations: readonly Observation[]): Iterable<string> {
  for (const commit of ofKind('commit', observations)) {
    for (const leader of ofKind('lead', observations)) {
      const at = leader.term > commit.term ? findDifference(commit, leader, commit.log.length) : -1
      if (at < 0) continue
      yield `${leader.server} led term ${leader.term} without entry ${at + 1} of term ${commit.log[at]}, which ${commit.server} had committed`
    }
  }
}

/**
 * Yields a message for each pair of commits that disagree on an entry. As in the model, a server also violates the property if it removes
 * an entry that it has committed.
 */
function* checkStateMachineSafety(observations: readonly Observation[]): Iterable<string> {
  const commits: Observation[] = []
  for (const one of observations) {
    for (const commit of commits) {
      if (one.kind === 'commit') {
        const at = findDifference(commit, one, Math.min(commit.log.length, one.log.length))
        if (at >= 0) yield differenceText('committed', at, commit, one)
      } else if (one.kind === 'log' && one.server === commit.server) {
        const at = findDifference(commit, one, commit.log.length)
        if (at >= 0) yield `${one.server} removed entry ${at + 1} (${entryText(commit, at)}), which it had committed`
      }
    }
    if (one.kind === 'commit') commits.push(one)
  }
}

function ofKind(kind: Observation['kind'], observations: readonly Observation[]): readonly Observation[] {
  return observations.filter((one) => one.kind === kind)
}

/** Returns the first 0-based position below `length` at which two logs differ, or -1. */
function findDifference(one: LogValue, other: LogValue, length: number): number {
  for (let i = 0; i < length; i++) if (one.log[i] !== other.log[i] || one.requests[i] !== other.requests[i]) return i
  return -1
}

function differenceText(verb: string, at: number, one: Observation, other: Observation): string {
  return `at index ${at + 1}, ${one.server} ${verb} ${entryText(one, at)} and ${other.server} ${verb} ${entryText(other, at)}`
}

function entryText({ log, requests }: LogValue, at: number): string {
  return `request ${requests[at]} of term ${log[at]}`
}
