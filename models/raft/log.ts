/** Raft logs. Indices start at 1. */
import type { Id } from '../../checker/index.ts'

/**
 * A log entry. Commands are irrelevant to Raft, but entries must be distinguishable or bugs would go undetected. A leader creates at most
 * one entry per term and index, so (term, leader, index) is unique.
 */
export interface RaftEntry {
  term: number
  leader: number
  index: number
  /** The client's command. Only in raft-clients. */
  command?: RegisterCommand
  /** The new configuration. Only in raft-membership. */
  configuration?: Configuration
}

/** A register operation. The client's serial number lets servers detect duplicates. */
export interface RegisterCommand {
  f: 'write' | 'read'
  value: number | null
  client: Id
  serial: number
}

/** A cluster configuration. A quorum is a majority of `members` and, during joint consensus, also of `old`. */
export interface Configuration {
  members: readonly Id[]
  old: readonly Id[] | null
}

export type RaftLog = readonly RaftEntry[]

/** Returns the term of the entry at `index`, or 0 if there is none. */
export function termAt(log: RaftLog, index: number): number {
  return log[index - 1]?.term ?? 0
}

/** Section 5.4.1: of two logs, the one with the later last term is more up-to-date; with the same last term, the longer one. */
export function isUpToDate(lastLogIndex: number, lastLogTerm: number, log: RaftLog): boolean {
  const ownLastTerm = termAt(log, log.length)
  return lastLogTerm > ownLastTerm || (lastLogTerm === ownLastTerm && lastLogIndex >= log.length)
}

/** Returns the first index up to `upTo` at which two logs differ, or 0 if they agree. */
export function firstDifference(a: RaftLog, b: RaftLog, upTo: number): number {
  for (let index = 1; index <= upTo; index++) {
    const [ours, theirs] = [a[index - 1], b[index - 1]]
    if (ours?.term !== theirs?.term || ours?.leader !== theirs?.leader || ours?.index !== theirs?.index) return index
  }
  return 0
}

/** Returns the last index at which two logs have entries of the same term, or 0 if there is none. */
export function lastSameTerm(a: RaftLog, b: RaftLog): number {
  let index = Math.min(a.length, b.length)
  while (index > 0 && termAt(a, index) !== termAt(b, index)) index--
  return index
}
