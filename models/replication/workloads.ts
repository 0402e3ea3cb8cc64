/** Validates and describes the constant `clients`. */
import { UserError } from '../../checker/index.ts'
import { plural } from '../../core/text/quantities.ts'
import { splitClients } from './clients.ts'
import type { ReplicationConstants, ReplicationGuarantee } from './state.ts'

/** For compatibility, these are accepted even with a guarantee that they cannot violate. */
export const standardClients: readonly string[] = [
  'w',
  'ww',
  'w w',
  'wr',
  'wr w',
  'wr rr',
  'w rr',
  'w r r',
  'ww rr',
  'wr wr',
  'w w rrr',
  'w rw rr',
]

const clientsMax = 6
const operationsMax = 24
/** `executedBy` needs written values below 10. */
const writesMax = 9

/** The operations without which a guarantee holds on any system. Each pattern must match the space-separated programs. */
const requirements: Partial<Record<ReplicationGuarantee, readonly [operations: string, ...patterns: RegExp[]]>> = {
  linearizable: ['a read, as in "w r"', /r/],
  readYourWrites: ['a client that reads after it writes, as in "wr"', /wr/],
  monotonicReads: ['a client that reads twice, as in "w rr"', /rw*r/],
  monotonicWrites: ['a client that writes twice, as in "ww"', /wr*w/],
  writesFollowReads: ['a write, and a client that writes after reading it, as in "w rw"', /w.*w/, /rw/],
  onePrimary: ['two writes, as in "w w"', /w.*w/],
}

/** @throws UserError `bad-constant` if the programs are malformed, too large, or unable to violate the selected guarantee */
export function validateClients(c: ReplicationConstants): void {
  const reject = (problem: string, index?: number): UserError =>
    new UserError('bad-constant', `clients${index === undefined ? '' : `, character ${index + 1}`}: ${problem}`)
  const unknown = /[^wr|\s]/iu.exec(c.clients)
  if (unknown !== null)
    throw reject(
      `unexpected ${JSON.stringify(unknown[0])}; use w and r without keys, and separate clients with spaces or |, as in "wr rr"`,
      unknown.index,
    )
  const empty = /(^|\|)\s*(\||$)/.exec(c.clients)
  if (empty !== null) throw reject('a client has no operations; write programs such as "wr rr"', empty.index)
  const { clients, writes, reads } = countOperations(c)
  if (clients > clientsMax || writes > writesMax || writes + reads > operationsMax)
    throw reject(
      `the limits are ${clientsMax} clients, ${writesMax} writes and ${operationsMax} operations; got ${clients}, ${writes} and ${writes + reads}`,
    )
  if (writes === 0) throw reject('no client writes, so nothing is replicated; add a w')
  const missing = findMissingOperations(c)
  if (missing !== null && !standardClients.includes(c.clients))
    throw reject(`these programs cannot violate ${c.check}, which needs ${missing}`)
}

/** Returns a phrase such as "2 clients with 1 write and 2 reads". */
export function describeClients(c: ReplicationConstants): string {
  const { clients, writes, reads } = countOperations(c)
  const size = `${plural(clients, 'client')} with ${plural(writes, 'write')} and ${plural(reads, 'read')}`
  return findMissingOperations(c) === null ? size : `${size} (which cannot violate ${c.check})`
}

function countOperations({ clients }: ReplicationConstants): Readonly<Record<'clients' | 'writes' | 'reads', number>> {
  return { clients: splitClients(clients).length, writes: clients.match(/w/gi)?.length ?? 0, reads: clients.match(/r/gi)?.length ?? 0 }
}

function findMissingOperations({ clients, check }: ReplicationConstants): string | null {
  const [operations = null, ...patterns] = requirements[check] ?? []
  const text = splitClients(clients).join(' ')
  return patterns.every((pattern) => pattern.test(text)) ? null : operations
}
