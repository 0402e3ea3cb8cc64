/** The known bugs of the Raft models on real libraries: as published where a library has the bug, and planted in etcd's otherwise. */
import type { DriverCase, ExampleDriver } from '../../testing/driver-case.ts'
import { libraft, plantedEtcdRaft, pySyncObj } from './example-drivers.ts'

/** The options of the etcd driver without which a bug cannot show. */
export const etcdOptions: Readonly<Record<string, readonly string[]>> = {
  // A batch would carry the new leader's no-op together with the entry of the earlier term.
  'commit-earlier-term': ['-max-message-size=0'],
  'lease-read-under-drift': ['-check-quorum'],
  'pre-vote-adopts-term': ['-pre-vote'],
  'transfer-through-pre-vote': ['-pre-vote', '-check-quorum'],
}

/** The default runs visit fewer states. A bound keeps a replay from going on to a simulation, which could find another bug. */
export const maxCaseStates = 100_000

function unmodified(driver: ExampleDriver, model: string, bug: string, violates: string): DriverCase {
  return { model, bug, driver, origin: 'unmodified', switches: [], maxStates: maxCaseStates, expect: { violates } }
}

function planted(model: string, bug: string, violates: string): DriverCase {
  const switches = [`-bug=${bug}`, ...(etcdOptions[bug] ?? [])]
  return { ...unmodified(plantedEtcdRaft, model, bug, violates), origin: 'planted', switches }
}

export const cases: readonly DriverCase[] = [
  unmodified(pySyncObj, 'raft', 'vote-not-persisted', 'electionSafety'),
  unmodified(pySyncObj, 'raft', 'term-not-persisted', 'electionSafety'),
  unmodified(libraft, 'raft', 'commit-earlier-term', 'leaderCompleteness'),
  unmodified(libraft, 'raft-membership', 'single-server-change-before-own-term', 'leaderCompleteness'),
  planted('raft', 'vote-not-persisted', 'electionSafety'),
  planted('raft', 'term-not-persisted', 'electionSafety'),
  planted('raft', 'vote-without-log-check', 'leaderCompleteness'),
  planted('raft', 'votes-kept-across-terms', 'electionSafety'),
  planted('raft', 'votes-counted-not-voters', 'electionSafety'),
  planted('raft', 'vote-decided-in-two-steps', 'electionSafety'),
  planted('raft', 'leader-ignores-higher-term', 'leaderAppendOnly'),
  planted('raft', 'append-without-consistency-check', 'logMatching'),
  planted('raft', 'truncate-committed', 'committedStays'),
  planted('raft', 'commit-on-half', 'leaderCompleteness'),
  planted('raft', 'commit-earlier-term', 'leaderCompleteness'),
  planted('raft-clients', 'duplicated-command-on-retry', 'linearizable'),
  planted('raft-clients', 'stale-read-from-deposed-leader', 'linearizable'),
  planted('raft-clients', 'read-index-before-own-term', 'linearizable'),
  planted('raft-clients', 'lease-read-under-drift', 'linearizable'),
  planted('raft-leadership', 'pre-vote-adopts-term', 'preVoteKeepsTerms'),
  planted('raft-leadership', 'transfer-through-pre-vote', 'transferCompletes'),
  planted('raft-leadership', 'transfer-without-catch-up', 'transferCompletes'),
  planted('raft-membership', 'several-servers-at-once', 'leaderCompleteness'),
  planted('raft-membership', 'second-change-before-first', 'leaderCompleteness'),
  planted('raft-membership', 'joint-majority-of-all', 'leaderCompleteness'),
  planted('raft-snapshots', 'snapshot-forgets-last-term', 'leaderCompleteness'),
  planted('raft-snapshots', 'snapshot-discards-what-follows', 'committedStays'),
]
