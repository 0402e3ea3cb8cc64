/** Validates and describes the constant `clients`. */
import { UserError } from '../../checker/index.ts'
import { plural } from '../../core/text/quantities.ts'
import { splitClients } from './clients.ts'
import type { ReplicationConstants } from './state.ts'

const clientsMax = 6
const operationsMax = 24
/** The most writes in a workload. `executedBy` needs written values below 10. */
const writesMax = 9

/** @throws UserError `bad-constant` if the programs are malformed or too large */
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
}

/** Returns a phrase such as "2 clients with 1 write and 2 reads". */
export function describeClients(c: ReplicationConstants): string {
  const { clients, writes, reads } = countOperations(c)
  return `${plural(clients, 'client')} with ${plural(writes, 'write')} and ${plural(reads, 'read')}`
}

function countOperations({ clients }: ReplicationConstants): Readonly<Record<'clients' | 'writes' | 'reads', number>> {
  return { clients: splitClients(clients).length, writes: clients.match(/w/gi)?.length ?? 0, reads: clients.match(/r/gi)?.length ?? 0 }
}
