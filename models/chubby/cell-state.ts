/** The replicas and the messages of `chubby-cell`. */
import type { Id } from '../../checker/index.ts'
import type { Content } from '../parts/clients.ts'
import type { CrashableNode } from '../parts/failures.ts'

export interface Replica extends CrashableNode {
  /** The candidate that has this replica's vote, and the local ticks remaining. `to` is null while it abstains after a restart. */
  promise: { readonly to: Id | null; left: number } | null
  /** Local ticks for which this replica may still rely on each replica's vote, including its own. */
  promised: number[]
  /** Age in local ticks of the outstanding vote request to each replica, or null if there is none. */
  asked: (number | null)[]
  /** The local copy of the database. Used only if there are client operations. */
  content: Content
  /** Whether the replica was elected and has not voted for another since. Used only if there are client operations. */
  leads: boolean
  /** Number of restarts. Identifies stale replies to requests sent before a crash. */
  restarts: number
}

export type Message = { kind: 'ask'; restarts: number } | { kind: 'promise'; restarts: number }

/** Returns whether a live replica holds the master lease: by its own clock, it has unexpired votes from a majority. */
export function isMaster({ isUp, promised }: Replica): boolean {
  return isUp && 2 * promised.filter((left) => left > 0).length > promised.length
}
