/** Messages beyond the paper's Figure 2: PreVote (the dissertation, section 9.6) and TimeoutNow (section 3.10). */
import type { CoreMessage } from '../messages.ts'

/** Requests a non-binding vote for a future term. It does not change the receiver's state. */
export interface PreVote {
  kind: 'preVote'
  /** The term of the election that the sender would start. */
  term: number
  lastLogIndex: number
  lastLogTerm: number
}

export interface PreVoteResult {
  kind: 'preVoteResult'
  /** The requested term if the pre-vote is granted, otherwise the receiver's current term. */
  term: number
  voteGranted: boolean
}

/** Makes the target of a leadership transfer start an election at once. */
export interface TimeoutNow {
  kind: 'timeoutNow'
  term: number
}

export type LeadershipMessage = CoreMessage | PreVote | PreVoteResult | TimeoutNow
