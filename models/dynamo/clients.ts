/** Client workloads: writers, the first of which may end with a deletion, and readers. */
import type { Client } from '../parts/clients.ts'
import type { DynamoRequest } from './request.ts'
import type { KeyVersions } from './versions.ts'

export interface KeyOperation {
  readonly f: 'write' | 'read'
  readonly key: number
  /** The write's unique number, which is also the value written. 0 for a read. */
  readonly write: number
  readonly isDelete: boolean
}

export interface DynamoClient extends Client {
  /** The versions returned by the client's last get: the context of its next put. */
  context: KeyVersions
  request: DynamoRequest | null
}

export interface Programs {
  readonly keys: number
  readonly writers: number
  readonly writes: number
  readonly context: boolean
  readonly deletes: boolean
  readonly readers: number
  readonly reads: number
}

/** Returns a client's operations in order. The first `c.writers` clients are writers. With `context`, a read precedes each write. */
export function programOf(client: number, c: Programs): readonly KeyOperation[] {
  const key = client % c.keys
  const read: KeyOperation = { f: 'read', key: client < c.writers ? key : 0, write: 0, isDelete: false }
  if (client >= c.writers) return Array.from({ length: c.reads }, () => read)
  return Array.from({ length: c.writes }, (_, i): KeyOperation => {
    return { f: 'write', key, write: client * c.writes + i + 1, isDelete: c.deletes && client === 0 && i === c.writes - 1 }
  }).flatMap((write) => (c.context ? [read, write] : [write]))
}
