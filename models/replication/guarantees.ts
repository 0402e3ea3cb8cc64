/** The guarantees of the replication model. Each run checks one of them and records only the history that it needs. */

import { everyOf, type FamilyView, type PredicateResult } from '../../checker/index.ts'
import { durable } from '../../properties/in-models/convergence.ts'
import { formatContent, linearizability } from '../parts/wording.ts'
import { canBeServed, unserved } from './availability.ts'
import type { ReplicationBugs } from './bugs.ts'
import { currentPrimary, hasEntry, type ReplicationServer, sourceOf, storedEntries, visibleValue } from './server.ts'
import { nextShipped, transactionOf } from './shipping.ts'
import type { ReplicationConstants, ReplicationGuarantee, ReplicationState } from './state.ts'
import { findMissingDependency, type WriteGuarantee } from './write-guarantees.ts'

/** Returns whether this is one of the four session guarantees (Terry et al. 1994). */
export function isSessionGuarantee(name: ReplicationGuarantee): boolean {
  return ['readYourWrites', 'monotonicReads', 'monotonicWrites', 'writesFollowReads'].includes(name)
}

/** Returns the description and the predicate of each guarantee. */
export function guaranteeChecks(
  c: ReplicationConstants,
  bug: ReplicationBugs,
): Readonly<Record<ReplicationGuarantee, readonly [sentence: string, check: (s: ReplicationState) => PredicateResult]>> {
  return {
    linearizable: [linearizability, (s) => s.history.linearizable],
    readYourWrites: ['a client never reads a value older than its own last write', (s) => s.sessions.readYourWrites],
    monotonicReads: ['a client never reads an older value than before', (s) => s.sessions.monotonicReads],
    monotonicWrites: ['a server executes a write only after the earlier writes of its client', (s) => checkLogs(s, 'monotonicWrites')],
    writesFollowReads: [
      'a server executes a write only after the writes that its client had read',
      (s) => checkLogs(s, 'writesFollowReads'),
    ],
    durable: [
      'the primary has every write that was acknowledged',
      (s) => {
        const primaryEntries = storedEntries(currentPrimary(s.server))
        return durable(s.acknowledged, (id) => hasEntry(primaryEntries, id))
      },
    ],
    onePrimary: [
      'no two servers acknowledge writes as primaries at the same time',
      ({ sides: [one, other] }) =>
        other === undefined || `servers ${one} and ${other} have both acknowledged writes while both were primaries`,
    ],
    available: [
      'no client waits for a server that is down, or for a write that is lost',
      (s) => everyOf(unserved(s, c), (i) => canBeServed(s, i, c) || `client ${i} cannot get a response until the fault ends`),
    ],
    convergence: [
      'after all transactions are replicated and executed, all servers return the same value',
      (s) => !isQuiet(s.server, bug) || checkSameValue(s.server),
    ],
    noDivergence: ['a replica has no transaction that its primary lacks', (s) => agreesWithPrimary(s.server)],
    noResurrection: [
      'writes lost in a failover never reappear on a later primary',
      (s) => {
        const primary = currentPrimary(s.server)
        const resurrected = s.lost.find((id) => hasEntry(storedEntries(primary), id))
        return resurrected === undefined || `the primary of epoch ${primary.epoch} has write ${resurrected}, which was lost in a failover`
      },
    ],
  }
}

function checkLogs(s: ReplicationState, guarantee: WriteGuarantee): PredicateResult {
  const clients = s.sessions.accesses.map((accesses) =>
    accesses.map(({ f, value }) => ({ f, value: typeof value === 'number' ? transactionOf(value) : null })),
  )
  for (const [i, { log }] of s.server.entries()) {
    const executed = log.map(({ id }) => id)
    const violation = findMissingDependency(guarantee, clients, `server ${i}`, executed)
    if (violation !== undefined) return violation
  }
  return true
}

/** Returns whether all servers are up, follow the current primary and have nothing left to fetch or execute. */
export function isQuiet(servers: FamilyView<ReplicationServer>, bug: ReplicationBugs = () => false): boolean {
  const { epoch } = currentPrimary(servers)
  return servers.every(
    (server) => server.isUp && server.epoch === epoch && server.queue.length === 0 && nextShipped(server, servers, bug) === undefined,
  )
}

function checkSameValue(servers: FamilyView<ReplicationServer>): PredicateResult {
  const values = servers.map(visibleValue)
  const other = values.findIndex((value) => value !== values[0])
  const describe = (i: number): string => `server ${i} has ${formatContent(values[i] ?? null)}`
  return other === -1 || `no replica has anything left to fetch, but ${describe(0)} and ${describe(other)}`
}

/** Checks that no replica has errant transactions (MySQL: GTID_SUBTRACT of the replica's and the primary's gtid_executed is empty). */
function agreesWithPrimary(servers: FamilyView<ReplicationServer>): PredicateResult {
  for (const [i, server] of servers.entries()) {
    const source = sourceOf(server, servers)
    const errant = source && storedEntries(server).find(({ id }) => !hasEntry(storedEntries(source), id))
    if (errant) return `server ${i} has write ${errant.id}, which its primary lacks`
  }
  return true
}
