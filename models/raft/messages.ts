/** The two RPCs of the paper's Figure 2 and their results, as messages. The network supplies the sender's ID. */
import type { RaftEntry } from './log.ts'

/** Invoked by candidates to gather votes (section 5.2). */
export interface RequestVote {
  kind: 'requestVote'
  term: number
  lastLogIndex: number
  lastLogTerm: number
}

export interface RequestVoteResult {
  kind: 'requestVoteResult'
  term: number
  voteGranted: boolean
}

/** Invoked by leaders to replicate log entries (section 5.3). */
export interface AppendEntries {
  kind: 'appendEntries'
  term: number
  prevLogIndex: number
  prevLogTerm: number
  entries: RaftEntry[]
  leaderCommit: number
}

export interface AppendEntriesResult {
  kind: 'appendEntriesResult'
  term: number
  success: boolean
  /** The last index at which the logs now match. The paper's leader derives it from its request; here results are separate messages. */
  matchIndex: number
}

export type CoreMessage = RequestVote | RequestVoteResult | AppendEntries | AppendEntriesResult
