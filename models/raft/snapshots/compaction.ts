/**
 * Log compaction (the paper, section 7): a snapshot of the state machine replaces the entries that produced it.
 *
 * Discarded entries are blanked instead of removed, so indices do not shift and the replication rules work unchanged. The last one retains
 * its index and term, as a snapshot does.
 */
import { type RaftEntry, type RaftLog, termAt } from '../log.ts'
import type { AppendEntries, AppendEntriesResult } from '../messages.ts'
import { asLeader, commit, type Server } from '../server.ts'

/** Figure 12. */
export interface Snapshot {
  /** The index of the last included entry, or 0 if there is no snapshot. */
  lastIndex: number
  lastTerm: number
  /** The state machine, represented by the entries applied to it, of which any state machine is a function. */
  state: readonly RaftEntry[]
}

export interface CompactedServer extends Server {
  /** Persistent. */
  snapshot: Snapshot
}

/** Figure 13: invoked by leaders to send a snapshot, here in one piece. The result is that of an AppendEntries up to its last index. */
export interface InstallSnapshot {
  kind: 'installSnapshot'
  term: number
  snapshot: Snapshot
}

export const noSnapshot: Snapshot = { lastIndex: 0, lastTerm: 0, state: [] }

/** Returns the server with its discarded entries restored, for checking properties. */
export function uncompacted(server: CompactedServer): Server {
  return { ...server, log: wholeLog(server) }
}

/** Snapshots the applied entries and discards them from the log. */
export function compact(server: CompactedServer, forgetsTerm: boolean): void {
  const { log, lastApplied: lastIndex } = server
  const lastTerm = forgetsTerm ? 0 : termAt(log, lastIndex)
  server.snapshot = { lastIndex, lastTerm, state: wholeLog(server).slice(0, lastIndex) }
  server.log = discardPrefix(server.snapshot, log)
}

/** Whether the leader has discarded the entry that it would send next. */
export function needsSnapshot(server: CompactedServer, follower: number): boolean {
  return (asLeader(server).nextIndex[follower] as number) <= server.snapshot.lastIndex
}

export function installSnapshot(server: CompactedServer, follower: number): InstallSnapshot {
  const role = asLeader(server)
  role.awaited[follower] = true
  role.toldCommit[follower] = server.snapshot.lastIndex
  return { kind: 'installSnapshot', term: server.currentTerm, snapshot: server.snapshot }
}

/** InstallSnapshot RPC, receiver. */
export function handleInstallSnapshot(server: CompactedServer, request: InstallSnapshot, discardsAll: boolean): AppendEntriesResult {
  const { currentTerm: term, log, lastApplied } = server
  const { snapshot } = request
  const { lastIndex, lastTerm } = snapshot
  // 1. Reply immediately if term < currentTerm.
  if (request.term < term) return { kind: 'appendEntriesResult', term, success: false, matchIndex: 0 }
  if (server.role.is === 'candidate') server.role = { is: 'follower' }
  const result: AppendEntriesResult = { kind: 'appendEntriesResult', term, success: true, matchIndex: lastIndex }
  if (lastIndex > lastApplied || discardsAll) {
    // 6. If an existing log entry has same index and term as the snapshot's last included entry, retain log entries following it and reply.
    const isPrefix = termAt(log, lastIndex) === lastTerm && !discardsAll
    // 7. Discard the entire log. 8. Reset the state machine using the contents of the snapshot.
    server.log = discardPrefix(snapshot, isPrefix ? log : [])
    server.snapshot = snapshot
  }
  commit(server, lastIndex)
  return result
}

/** Strips the entries that the receiver's snapshot covers from an AppendEntries. They are committed, so every leader has the same ones. */
export function withoutCovered(request: AppendEntries, { lastIndex, lastTerm }: Snapshot): AppendEntries {
  const covered = lastIndex - request.prevLogIndex
  if (covered <= 0) return request
  return { ...request, prevLogIndex: lastIndex, prevLogTerm: lastTerm, entries: request.entries.slice(covered) }
}

function wholeLog({ log, snapshot }: CompactedServer): RaftEntry[] {
  return [...snapshot.state, ...log.slice(snapshot.lastIndex)]
}

/** Returns the log with the entries that the snapshot covers blanked. */
function discardPrefix({ lastIndex, lastTerm }: Snapshot, log: RaftLog): RaftEntry[] {
  const blanks = Array.from({ length: lastIndex - 1 }, (): RaftEntry => ({ term: 0, leader: -1, index: 0 }))
  return [...blanks, { term: lastTerm, leader: -1, index: lastIndex }, ...log.slice(lastIndex)]
}
