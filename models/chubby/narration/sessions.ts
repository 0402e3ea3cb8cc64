/** The sentences and the compact state of sessions, KeepAlives and fail-overs, which the lock and cache models share. */
import { match } from 'ts-pattern'
import { type DisplayFields, type Id, ids, type NetworkView } from '../../../checker/index.ts'
import { joinWithAnd, plural } from '../../../core/text/quantities.ts'
import { formatNumbered, joinClauses } from '../../parts/wording.ts'
import { isOver, isSafe, type SessionConstants, type SessionMessage, type SessionState } from '../sessions.ts'

type SessionView = SessionState & { readonly net: NetworkView<{ readonly kind: string }> }

/** Shows when the client's lease runs out by its own estimate, and when it does at the master. */
export function displayLease(s: SessionView, i: Id, c: SessionConstants): DisplayFields {
  const [client, session] = [s.client[i], s.session[i]]
  return {
    lease: isOver(client) ? 'ended' : isSafe(client, c) ? plural(client.left - c.grace, 'tick') : 'in jeopardy',
    'at master': session === null ? 'ended' : plural(session.left, 'tick'),
  }
}

export function displayMaster({ master: { isUp, epoch } }: SessionView): DisplayFields {
  return { status: isUp ? null : 'down', epoch: epoch > 1 ? epoch : null }
}

export function nameSessionMessage(message: SessionMessage): string {
  return match(message)
    .with({ kind: 'keepAlive' }, ({ epoch }) => `a KeepAlive of epoch ${epoch}`)
    .with({ kind: 'extended' }, () => 'a lease extension')
    .with({ kind: 'rejected' }, ({ epoch }) => `notice of epoch ${epoch}`)
    .with({ kind: 'ended' }, () => "notice of the session's end")
    .exhaustive()
}

/** Narrates a tick of one clock, or of all clocks if `clock` is absent, with the leases that run out or are extended. */
export function narrateTick(before: SessionView, after: SessionView, c: SessionConstants, clock?: Id): string {
  const clients = ids(c.clients)
  const extended = clients.filter((i) => typeof before.session[i]?.held === 'number' && after.session[i]?.held === null)
  const describeExpiry = (i: Id): string | false => {
    const sides = [
      ...(isSafe(before.client[i], c) && !isSafe(after.client[i], c) ? ['for the client'] : []),
      ...(before.session[i]?.left !== 0 && after.session[i]?.left === 0 ? ['at the master'] : []),
    ]
    return sides.length > 0 && `client ${i}'s lease runs out ${joinWithAnd(sides)}`
  }
  const abandoned = clients.filter((i) => c.grace > 0 && !isOver(before.client[i]) && isOver(after.client[i]))
  return joinClauses(
    clock === undefined ? 'a tick passes' : `${clock === c.clients ? 'master' : `client ${clock}`} gains a tick on the other clocks`,
    ...clients.map(describeExpiry),
    abandoned.length > 0 && `the grace period ends for ${formatNumbered('client', abandoned)}`,
    extended.length > 0 && `the master extends the lease of ${formatNumbered('client', extended)} to ${plural(c.lease, 'tick')}`,
  )
}

export function narrateSessionMessage(
  before: SessionView,
  after: SessionView,
  to: Id,
  message: SessionMessage,
  from: Id,
  c: SessionConstants,
): string {
  if (message.kind === 'keepAlive') return narrateKeepAlive(before, after, from, message.epoch)
  const [old, client] = [before.client[to], after.client[to]]
  if (isOver(old)) return narrateIgnored(to, nameSessionMessage(message))
  if (message.kind === 'ended') return `client ${to} learns that its session has ended`
  if (message.kind === 'rejected') return `client ${to} learns of epoch ${message.epoch} and repeats its KeepAlive`
  const event = client.seen > old.seen ? `${formatEvent(client.seen)} with ` : ''
  const left = Math.max(0, client.left - c.grace)
  const atMaster = after.session[to]?.left ?? 0
  const estimate = left === 0 ? 'too late to use' : `and counts on ${plural(left, 'tick')} from now`
  return `client ${to} gets ${event}a lease extension ${estimate}${left > atMaster ? `, but has ${atMaster} left at the master` : ''}`
}

function narrateKeepAlive(before: SessionView, after: SessionView, i: Id, epoch: number): string {
  const [old, session] = [before.session[i], after.session[i]]
  if (old === null || session === null) return `master rejects the KeepAlive of client ${i}, whose session has ended`
  const isStale = epoch !== after.master.epoch
  const call = `client ${i}'s KeepAlive${isStale ? ` of the old epoch ${epoch}` : ''}`
  const isAcknowledged = session.seen > old.seen
  const isExtended = session.left > old.left || after.net.pending(i).some(({ message }) => message.kind === 'extended')
  if (isStale && session.held === null && !isAcknowledged && !isExtended) return `master rejects ${call}`
  return joinClauses(
    isAcknowledged
      ? `master takes ${call} to acknowledge ${formatEvent(session.seen)}`
      : `master ${session.held === null ? 'answers' : 'holds'} ${call}`,
    session.held === null && `it extends the lease to ${plural(session.left, 'tick')}`,
  )
}

/** Narrates the delivery of a message to a client that has died or abandoned its session. */
export function narrateIgnored(client: Id, message: string): string {
  return `client ${client} has no session any more, and ignores ${message}`
}

export function narrateEndSession(_: SessionView, __: SessionView, i: Id): string {
  return `master ends the expired session of client ${i}`
}

export function narrateFail(before: SessionView): string {
  const waiting = ids(before.client.length).filter((i) => typeof before.session[i]?.held === 'number' && !isOver(before.client[i]))
  return `master fails${waiting.length > 0 ? `, so ${formatNumbered('client', waiting)} must resend the KeepAlive` : ''}`
}

export function narrateElect(_: SessionView, after: SessionView): string {
  return `master of epoch ${after.master.epoch} takes over, and restarts all leases`
}

export function narrateDie(_: SessionView, __: SessionView, i: Id): string {
  return `client ${i} dies, and sends no more KeepAlives`
}

/** Names an event by its number in the epoch. A new master's first event announces the fail-over. */
function formatEvent(number: number): string {
  return number === 1 ? 'the fail-over event' : 'the invalidation'
}
