/**
 * Monotonic writes and writes follow reads, as Terry et al. 1994 define them: a server executes a write only after the writes that it
 * depends on. They are checked on the servers' logs, because to a client, moving to a replica that lags looks like a violation.
 */
import type { Value } from '../../core/value.ts'
import { type SessionsMonitor, type SessionsValue, sessions } from '../../properties/in-models/sessions.ts'
import { register } from '../../properties/specs/register.ts'

export type WriteGuarantee = 'monotonicWrites' | 'writesFollowReads'

/** A client's operations in order, each with the value that it wrote or read. */
export type SessionAccesses = readonly { readonly f: string; readonly value: Value }[]

export interface ReplicationSessions extends Omit<SessionsMonitor, 'queries'> {
  readonly queries: SessionsMonitor['queries'] & { readonly accesses: (value: SessionsValue) => readonly SessionAccesses[] }
}

/** Creates a `sessions` monitor that also lists the operations of each client. */
export function createSessionsMonitor(): ReplicationSessions {
  const { name, initial, events, queries } = sessions(register)
  return { name, initial, events, valueSemantics: true, queries: { ...queries, accesses: listAccesses } }
}

function listAccesses({ open, sessions: live, crashed }: SessionsValue): SessionAccesses[] {
  const withPending = live.map(({ process, operations }): typeof operations => [
    ...operations,
    ...open.filter((call) => call.process === process),
  ])
  return [...withPending, ...crashed].map((operations) => operations.map(({ f, input, output }) => ({ f, value: input ?? output ?? null })))
}

/**
 * Describes a write that the server has executed without first executing a dependency, or returns undefined.
 * @param log the values that the server has written, in order
 */
export function findMissingDependency(
  guarantee: WriteGuarantee,
  clients: readonly SessionAccesses[],
  server: string,
  log: readonly Value[],
): string | undefined {
  const [kind, verb] = guarantee === 'monotonicWrites' ? ['write', 'written'] : ['read', 'read']
  for (const accesses of clients) {
    for (const [i, { f, value: write }] of accesses.entries()) {
      if (f !== 'write' || !log.includes(write)) continue
      const executed = log.slice(0, log.indexOf(write))
      const missing = accesses
        .slice(0, i)
        .find((earlier) => earlier.f === kind && earlier.value !== null && !executed.includes(earlier.value))
      if (missing !== undefined)
        return `${server} executed write ${write} without write ${missing.value}, which its client had ${verb} before`
    }
  }
  return undefined
}
