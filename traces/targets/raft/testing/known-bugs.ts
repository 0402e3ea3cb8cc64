/** The verdicts of the known bugs of `raft` on the in-process libraries, for the tests and the table of known bugs. */
import type { RealVerdict } from '../../../document/recorded-run.ts'

/** A replay of a known bug's shortest counterexample on an unmodified library. */
export interface LibraryCase {
  readonly model: 'raft'
  readonly bug: string
  /** The name of the target, as in `replay --on`. */
  readonly target: 'liferaft' | 'coaty-raft'
  readonly verdict: RealVerdict
  /** The first step of the trace at which the library differs from the model, or null if it never does. */
  readonly differsAt: number | null
  /** The library's behaviour, as a phrase for the table. */
  readonly reason: string
}

type Expectation = readonly [verdict: RealVerdict, differsAt: number | null, reason: string]

const noOpEntry = "a new leader's no-op entry changes its AppendEntries requests, so the trace's message is never sent"

const expectations: Readonly<Record<string, readonly [liferaft: Expectation, coaty: Expectation]>> = {
  'vote-not-persisted': [
    ['reproduced', 4, 'a restarted server forgets its term and its vote, so two servers lead term 1'],
    ['prevented', 4, 'the vote survives a restart'],
  ],
  'term-not-persisted': [
    ['reproduced', 4, 'a restarted server forgets its term and its vote, so two servers lead term 1'],
    ['prevented', 4, 'the term survives a restart'],
  ],
  'vote-without-log-check': [
    ['reproduced', null, 'an empty log counts as ending in the current term, so a leader lacks a committed entry'],
    ['inconclusive', 6, noOpEntry],
  ],
  'votes-kept-across-terms': [
    ['prevented', 4, 'a vote from an earlier term is ignored'],
    ['prevented', 4, 'a vote from an earlier term is ignored'],
  ],
  'votes-counted-not-voters': [
    ['reproduced', null, 'a duplicated vote counts twice, so two servers lead term 1'],
    ['prevented', 11, 'a duplicated vote counts once'],
  ],
  'vote-decided-in-two-steps': [
    ['reproduced', null, 'a server reads its log between checking and recording its vote, so two servers lead term 1'],
    ['prevented', 7, 'a server checks and records its vote atomically'],
  ],
  'leader-ignores-higher-term': [
    ['prevented', 12, 'the leader steps down'],
    ['inconclusive', 12, noOpEntry],
  ],
  'append-without-consistency-check': [
    ['inconclusive', 5, 'a restarted server forgets its term, so it does not reach term 2'],
    ['inconclusive', 12, noOpEntry],
  ],
  'truncate-committed': [
    ['prevented', 11, "the follower does not learn the commit index from the trace's messages, and the late request removes nothing"],
    ['inconclusive', 7, noOpEntry],
  ],
  'commit-on-half': [
    ['prevented', 4, 'the leader waits for a majority'],
    ['prevented', 4, 'the leader waits for a majority'],
  ],
  'commit-earlier-term': [
    ['inconclusive', 8, 'an empty log counts as ending in the current term, so the elections end differently and nothing is committed'],
    ['inconclusive', 23, 'the entry is committed together with a no-op entry, so its leader denies the next vote'],
  ],
}

export const cases: readonly LibraryCase[] = Object.entries(expectations).flatMap(([bug, [liferaft, coaty]]) => [
  toCase(bug, 'liferaft', liferaft),
  toCase(bug, 'coaty-raft', coaty),
])

function toCase(bug: string, target: LibraryCase['target'], [verdict, differsAt, reason]: Expectation): LibraryCase {
  return { model: 'raft', bug, target, verdict, differsAt, reason }
}
