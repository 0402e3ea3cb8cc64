/**
 * Sequential clients. A program is a word such as `wr`: a write, then a read. All written values are distinct, so a read identifies the
 * write that it saw.
 */
import type { Id } from '../../checker/index.ts'
import type { ReplicationBugs } from './bugs.ts'
import { hasEntry, type ReplicationServer } from './server.ts'

/**
 * The last transaction that a session read or wrote. Logs are prefixes of one another, so one position represents both the read set and the
 * write set of Terry et al. 1994.
 */
export interface SessionToken {
  readonly id: number
  /** The transaction's 1-based position in the log. */
  readonly count: number
  /** The epoch of the transaction. */
  readonly epoch: number
}

export interface ReplicationClient {
  /** Number of completed operations. */
  answers: number
  /** The server at which its write waits to be acknowledged. */
  waitsAt: Id | null
  /** The server that the client is pinned to, if sessions are sticky. */
  home: Id | null
  /** The transaction that a server must have executed to serve this client, if session tokens are used. */
  token: SessionToken | null
}

export const newClient: ReplicationClient = { answers: 0, waitsAt: null, home: null, token: null }

export interface SessionOperation {
  readonly f: 'write' | 'read'
  /** The value written, which is also the transaction's ID. 0 for a read. */
  readonly id: number
}

/** Splits `w rr` or `w | r r` into one word per client. */
export function splitClients(clients: string): readonly string[] {
  const text = clients.trim().toLowerCase()
  return text.includes('|') ? text.replaceAll(/\s/g, '').split('|') : text.split(/\s+/)
}

/** Parses client programs that `validateClients` accepts. */
export function programs(clients: string): readonly (readonly SessionOperation[])[] {
  let writes = 0
  return splitClients(clients).map((word) =>
    [...word].map((letter) => (letter === 'w' ? { f: 'write', id: ++writes } : { f: 'read', id: 0 })),
  )
}

/** Returns the client's next operation as a one-element list, or an empty list if it is waiting or finished. */
export function next({ answers, waitsAt }: ReplicationClient, program: readonly SessionOperation[] = []): readonly SessionOperation[] {
  return waitsAt === null ? program.slice(answers, answers + 1) : []
}

/** Converts a client to the generic shape in parts/clients.ts. */
export function toRegisterClient({ answers, waitsAt }: ReplicationClient): { readonly answers: number; readonly isWaiting: boolean } {
  return { answers, isWaiting: waitsAt !== null }
}

/** Returns the client's unacknowledged write and the server that has it, or null. */
export function pendingWrite(
  { answers, waitsAt }: ReplicationClient,
  program: readonly SessionOperation[],
): { readonly id: number; readonly at: Id } | null {
  const operation = program[answers]
  return waitsAt === null || operation === undefined ? null : { id: operation.id, at: waitsAt }
}

/** Returns a token for transaction `id` in the server's log, or null if the server has not executed it. */
export function positionOf({ log }: ReplicationServer, id: number | null): SessionToken | null {
  const at = log.findIndex((entry) => entry.id === id)
  const entry = log[at]
  return entry === undefined ? null : { id: entry.id, count: at + 1, epoch: entry.epoch }
}

/** Returns whether a server has executed the token's transaction. It compares IDs, because positions are reused after a failover. */
export function satisfies({ log, epoch }: ReplicationServer, token: SessionToken | null, bug: ReplicationBugs): boolean {
  if (token === null) return true
  if (bug('token-dropped-on-failover') && epoch > token.epoch) return true
  return bug('token-without-epoch') ? log.length >= token.count : hasEntry(log, token.id)
}
