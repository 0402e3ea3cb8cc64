/**
 * Sessions, KeepAlives and fail-overs (the paper, sections 2.8 and 2.9), shared by the lock and cache models.
 *
 * A client always has one KeepAlive outstanding. The master blocks the call until the lease is about to expire or it has an event to
 * deliver. The reply extends the lease, and the client immediately calls again. Node i is client i and the last node after them is the
 * master. A cell has at most one master at a time (see chubby-cell), so one node represents all successive masters.
 *
 * The network loses nothing. A call blocked at a failed master is retried at its successor, and a call still in flight reaches the
 * successor with a stale epoch.
 */
import { match } from 'ts-pattern'
import { type FamilyView, type Id, id, ids, type NetworkView, UserError } from '../../checker/index.ts'
import { safeLeaseTicks } from '../parts/clocks.ts'

export interface SessionConstants {
  readonly clients: number
  /** Maximum number of clients that die. */
  readonly deaths: number
  /** Ticks for which the master extends a session's lease. */
  readonly lease: number
  /** The grace period: ticks for which a client waits for the master after its lease expires. */
  readonly grace: number
  /** The drift bound that clients assume: a clock gains at most one tick in this many. 0 means no drift. */
  readonly assumedDriftEvery: number
}

/** The client's state of a session. */
export interface ClientView {
  /** The latest master epoch that the client has seen. */
  epoch: number
  /** Number of the last event received in that epoch. */
  seen: number
  /** Local ticks until the client abandons the session: the rest of the lease plus the grace period. */
  left: number
  /** Local ticks since the outstanding KeepAlive was sent. */
  age: number
}

/** The master's state of a session. Only its existence is stored in the database; the fields are volatile. */
export interface LeaseSession {
  /** Ticks of the master's clock until it may end the session. */
  left: number
  /** Ticks for which the master has blocked the client's KeepAlive, or null if it holds none. */
  held: number | null
  /** Number of events for the client in this epoch. The first announces the new session or the fail-over. */
  events: number
  /** Number of events that the client has acknowledged. */
  seen: number
}

export interface Master {
  isUp: boolean
  /** Each new master picks a new epoch and rejects calls from earlier ones. */
  epoch: number
  /** Ticks without a master. Counted only if the constant `outage` bounds them. */
  outage: number
}

export type SessionMessage =
  | { kind: 'keepAlive'; epoch: number; seen: number }
  /** The reply to a KeepAlive that was blocked for `held` ticks. */
  | { kind: 'extended'; held: number; events: number }
  /** The KeepAlive had a stale epoch. `epoch` is the current one. */
  | { kind: 'rejected'; epoch: number }
  /** The session no longer exists. */
  | { kind: 'ended' }

/** The slots that the session protocol reads. */
export interface SessionState {
  readonly master: Master
  readonly session: FamilyView<LeaseSession | null>
  readonly client: FamilyView<ClientView>
  readonly failovers: number
  readonly deaths: number
}

interface Slots<C extends ClientView> {
  readonly master: Master
  readonly steady: { [index: number]: number }
  readonly session: { [index: number]: LeaseSession | null }
  readonly client: { [index: number]: C }
  readonly net: { send(from: number, to: number, message: SessionMessage): void }
  failovers: number
  deaths: number
}

interface Options<C> {
  readonly terms: SessionConstants
  /** Empties the client's cache. */
  readonly flush: (client: C) => void
  readonly isLeaseFromReceipt: boolean
  readonly isEpochIgnored: boolean
}

export function isSessionMessage(message: { readonly kind: string }): message is SessionMessage {
  return ['keepAlive', 'extended', 'rejected', 'ended'].includes(message.kind)
}

/** Returns whether the client's lease is valid, so that it may rely on its locks and its cache. */
export function isSafe(client: ClientView, { grace }: SessionConstants): boolean {
  return client.left > grace
}

/** Returns whether the lease has expired but the grace period has not. */
export function isInJeopardy(client: ClientView, { grace }: SessionConstants): boolean {
  return client.left > 0 && client.left <= grace
}

/** Returns whether the client has abandoned its session or died. Other nodes cannot distinguish the two. */
export function isOver(client: ClientView): boolean {
  return client.left === 0
}

/** Throws if the lease is too short to be renewed in time under the drift bound. */
export function validateSessionConstants(terms: SessionConstants): void {
  if (keepAliveReplyDelay(terms) < 1)
    throw new UserError('bad-constant', 'the lease must be at least two ticks longer than the drift that clients allow for; increase lease')
}

/**
 * Returns how many of its own ticks after the last extension the master replies to a KeepAlive. The reply can then arrive before the lease
 * expires at the client, even if the client's clock is faster.
 */
export function keepAliveReplyDelay({ lease, assumedDriftEvery }: SessionConstants): number {
  return safeLeaseTicks(safeLeaseTicks(lease, assumedDriftEvery), assumedDriftEvery) - 1
}

/** Returns the client state of a newly opened session, whose KeepAlive is already blocked at the master. */
export function newClient({ lease, grace, assumedDriftEvery }: SessionConstants): ClientView {
  return { epoch: 1, seen: 1, left: safeLeaseTicks(lease, assumedDriftEvery) + grace, age: 0 }
}

export function newSession({ lease }: SessionConstants): LeaseSession {
  return { left: lease, held: 0, events: 1, seen: 1 }
}

export const newMaster: Master = { isUp: true, epoch: 1, outage: 0 }

/**
 * Section 2.9, steps 4 to 7: returns whether every session has acknowledged the fail-over or ended. Until then the master processes only
 * KeepAlives.
 */
export function isReady({ master, session }: SessionState): boolean {
  return master.isUp && session.every((each) => each === null || each.seen > 0)
}

/** Returns whether no live node has a message to process or an expired session to end. */
export function isQuiet<M>(s: SessionState & { readonly net: NetworkView<M> }, isDeliverable: (message: M) => boolean): boolean {
  const master = id(s.client.length)
  return (
    ids(master).every((i) => isOver(s.client[i]) || s.net.pending(i).length === 0) &&
    !s.net.pending(master).some(({ message }) => isDeliverable(message)) &&
    !(s.master.isUp && s.session.some((session) => session?.left === 0))
  )
}

/** An action definition for `on.action`. */
interface SessionAction<S> {
  readonly each?: readonly Id[]
  readonly by?: 'master'
  readonly fair?: 'weak'
  readonly when: (s: SessionState, i: Id) => boolean
  readonly then: (s: S, i: Id) => void
}

/** The session protocol of the clients and the master. */
export interface SessionRules<S> {
  /** Advances a client's clock by one tick. */
  readonly tickClient: (s: S, i: Id) => void
  /** Advances the master's clock by one tick. Session timers stop while there is no master. */
  readonly tickMaster: (s: S) => void
  /** Queues an event for client `i`, delivered with the next KeepAlive reply. */
  readonly addEvent: (s: S, i: Id) => void
  /** Handles a session message at a client or at the master. */
  readonly handleMessage: (s: S, to: Id, message: SessionMessage, from: Id) => void
  /** Enabled iff a session's lease has expired at the master, which ends the session. `lose` releases the session's resources. */
  readonly endSession: (lose: (s: S, i: Id) => void) => SessionAction<S>
  /** Enabled iff there is a master and fail-overs remain. Volatile state is lost (section 2.9); `forget` clears the model's own. */
  readonly fail: (forget?: (s: S) => void) => SessionAction<S>
  /** Enabled iff there is no master. The new master starts with full leases and then runs `begin`. */
  readonly elect: (begin?: (s: S) => void) => SessionAction<S>
  /** Enabled iff the client is alive and deaths remain. */
  readonly die: SessionAction<S>
}

export function sessionRules<C extends ClientView, S extends Slots<C>>(options: Options<C>): SessionRules<S> {
  const { terms, flush, isLeaseFromReceipt, isEpochIgnored } = options
  const { clients, deaths, lease, grace, assumedDriftEvery } = terms
  const master = id(clients)
  const clientAt = (s: S, i: number): C => s.client[i] as C
  const sessionAt = (s: S, i: number): LeaseSession | null => s.session[i] ?? null
  const all = ids(clients)

  const sendToClient = (s: S, i: Id, message: SessionMessage): void => {
    if (!isOver(clientAt(s, i))) s.net.send(master, i, message)
  }

  const sendKeepAlive = (s: S, i: Id): void => {
    const client = clientAt(s, i)
    client.age = 0
    s.net.send(i, master, { kind: 'keepAlive', epoch: client.epoch, seen: client.seen })
  }

  const abandonSession = (s: S, i: Id): void => {
    const client = clientAt(s, i)
    client.left = 0
    client.age = 0
    flush(client)
  }

  /** Replies to a blocked KeepAlive if the lease is about to expire or an event is pending. */
  const replyIfDue = (s: S, i: Id): void => {
    const session = sessionAt(s, i)
    if (session === null || session.held === null) return
    if (lease - session.left < keepAliveReplyDelay(terms) && session.seen === session.events) return
    sendToClient(s, i, { kind: 'extended', held: session.held, events: session.events })
    session.left = lease
    session.held = null
  }

  return {
    tickClient: (s, i) => {
      const client = clientAt(s, i)
      if (isOver(client)) return
      client.left -= 1
      // The age saturates, because an older reply cannot extend the lease.
      client.age = Math.min(client.age + 1, 2 * lease)
      if (client.left === 0) abandonSession(s, i)
      else if (!isSafe(client, terms)) flush(client)
    },
    tickMaster: (s) => {
      for (const i of s.master.isUp ? all : []) {
        const session = sessionAt(s, i)
        if (session === null) continue
        session.left = Math.max(0, session.left - 1)
        if (session.held !== null) session.held += 1
        replyIfDue(s, i)
      }
    },
    addEvent: (s, i) => {
      const session = sessionAt(s, i)
      if (session === null) return
      session.events += 1
      replyIfDue(s, i)
    },
    handleMessage: (s, to, message, from) =>
      match(message)
        .with({ kind: 'keepAlive' }, ({ epoch, seen }) => {
          const session = sessionAt(s, from)
          if (session === null) sendToClient(s, from, { kind: 'ended' })
          else if (epoch !== s.master.epoch && !isEpochIgnored) sendToClient(s, from, { kind: 'rejected', epoch: s.master.epoch })
          else {
            session.seen = Math.max(session.seen, Math.min(seen, session.events))
            session.held = 0
            replyIfDue(s, from)
          }
        })
        .with({ kind: 'extended' }, ({ held, events }) => {
          const client = clientAt(s, to)
          if (isOver(client)) return
          // Conservatively assume that the reply was in flight for the whole round trip, minus the time the master blocked the call.
          const extended = isLeaseFromReceipt
            ? safeLeaseTicks(lease, assumedDriftEvery)
            : safeLeaseTicks(held + lease, assumedDriftEvery) - client.age
          if (extended > 0) client.left = Math.max(client.left, extended + grace)
          if (events > client.seen) {
            client.seen = events
            flush(client)
          }
          sendKeepAlive(s, to)
        })
        .with({ kind: 'rejected' }, ({ epoch }) => {
          const client = clientAt(s, to)
          if (isOver(client)) return
          client.epoch = epoch
          client.seen = 0
          sendKeepAlive(s, to)
        })
        .with({ kind: 'ended' }, () => abandonSession(s, to))
        .exhaustive(),
    endSession: (lose) => ({
      each: all,
      by: 'master',
      fair: 'weak',
      when: (s, i) => s.master.isUp && s.session[i]?.left === 0,
      then: (s, i) => {
        s.session[i] = null
        lose(s, i)
      },
    }),
    fail: (forget) => ({
      by: 'master',
      when: (s) => s.master.isUp && s.failovers > 0,
      then: (s) => {
        s.failovers -= 1
        s.master.isUp = false
        for (const i of all) {
          const session = sessionAt(s, i)
          if (session === null) continue
          const wasHeld = session.held !== null
          s.session[i] = { left: lease, held: null, events: 1, seen: 0 }
          if (wasHeld && !isOver(clientAt(s, i))) sendKeepAlive(s, i)
        }
        forget?.(s)
      },
    }),
    elect: (begin) => ({
      by: 'master',
      fair: 'weak',
      when: (s) => !s.master.isUp,
      then: (s) => {
        s.master.isUp = true
        s.master.epoch += 1
        s.master.outage = 0
        // The new master has a different clock.
        s.steady[master] = 0
        begin?.(s)
      },
    }),
    die: {
      each: deaths > 0 ? all : [],
      when: (s, i) => s.deaths > 0 && !isOver(s.client[i]),
      then: (s, i) => {
        s.deaths -= 1
        abandonSession(s, i)
      },
    },
  }
}
