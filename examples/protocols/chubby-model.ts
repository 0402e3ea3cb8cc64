/**
 * Chubby is a lock service, like ZooKeeper and etcd. A client that dies must not keep its lock forever, so the lock belongs to a session
 * with a lease. The client renews the lease with KeepAlives. If the lease runs out, the master ends the session and frees the lock.
 *
 * The client's estimate of its lease must never outlast the master's. Then at most one client relies on the lock at any time.
 *
 * That is not enough to protect a resource, such as a file server. A holder can check its lease and send a write, which is delayed until
 * the lock has a new holder. There are two defences:
 *
 * - A sequencer, or fencing token. Each write carries the lock's generation, and the resource rejects one older than it has seen.
 * - A lock-delay, for resources that cannot check. The lock stays unavailable for a while after a session ends. This works only if delays
 *   are bounded: try --set resource=trusts --set lockDelay=2, with and without --set latency=2.
 *
 * Omitted: clock drift, caching, and the election and failover of masters. `counterpoint list chubby` describes the full model.
 * Source: Burrows, The Chubby Lock Service for Loosely-Coupled Distributed Systems, 2006, sections 2.4 and 2.8.
 */
import { defineModel, ids, network } from 'counterpoint'

type Message = { kind: 'keepAlive' | 'extended' | 'acquire' | 'release' } | { kind: 'acquired' | 'write'; generation: number }
type Client = ReturnType<typeof createClient>

// Timers are relative, in ticks. An absolute clock would make the number of states infinite.
function createClient(lease: number) {
  return {
    phase: 'waiting' as 'waiting' | 'holding' | 'done',
    generation: 0, // the sequencer of the lock that it holds
    lease, // ticks left, by its own estimate
    keepAliveAge: null as number | null, // ticks since it sent the outstanding KeepAlive
    writeAge: null as number | null, // ticks since it sent the outstanding write
  }
}

/** A client whose lease has run out is in jeopardy: it may still hold the lock, but must not use it until a KeepAlive succeeds. */
function canUseLock(client: Client | undefined): boolean {
  return client?.phase === 'holding' && client.lease > 0
}

function nameMessage(message: Message): string {
  return `"${message.kind}"${'generation' in message ? ` with sequencer ${message.generation}` : ''}`
}

function formatLock({ holder, delay }: { holder: number | null; delay: number }): string {
  return holder !== null ? `held by client ${holder}` : delay > 0 ? `free in ${delay} tick(s)` : 'free'
}

export default defineModel({
  name: 'my-chubby',
  about: 'Clients with leased sessions take turns holding a lock that protects a resource',
  constants: {
    clients: { default: 2, min: 2, max: 3, isBound: true, about: 'clients that acquire the lock once each' },
    lease: { default: 2, min: 1, about: 'length of a lease, in ticks' },
    resource: { default: 'checks', oneOf: ['checks', 'trusts'], about: 'whether the resource checks sequencers' },
    lockDelay: { default: 0, min: 0, about: "ticks for which the lock is unavailable after its holder's session ends" },
    latency: { default: 0, min: 0, about: 'maximum ticks for a write to arrive; 0 for unbounded' },
  },
  scope: (c) => `${c.clients} clients that may pause or die, 1 lock, no clock drift, no master failover`,
  design: (c) =>
    `the resource ${c.resource === 'checks' ? 'checks sequencers' : 'trusts clients'}, the lock-delay is ${c.lockDelay} tick(s), and writes take ` +
    `${c.latency === 0 ? 'any time' : `at most ${c.latency}`}; clocks do not drift, and the master never fails`,
  // The defaults miss some mistakes. After a pass, a check also covers the `constants` of each bug, with the bug switched off.
  bugs: {
    'no-sequencer-check': { about: 'The resource accepts a late write from a client that has lost the lock', violates: 'ordered' },
    'lease-from-receipt': {
      about: 'A client measures its lease from the arrival of the reply, ignoring the message delay',
      violates: 'conservative',
    },
    'no-lock-delay': {
      about: 'The master frees the lock at once, although the resource does not check sequencers',
      violates: 'ordered',
      constants: { resource: 'trusts', lease: 1, lockDelay: 2, latency: 2 },
    },
  },

  // Skips the deliveries that change nothing, which leaves fewer states and the same verdicts.
  reduceByDefault: true,
  state: (c) => ({
    clients: ids(c.clients).map(() => createClient(c.lease)),
    sessions: ids(c.clients).map(() => c.lease as number | null), // ticks left at the master, or null once the session has ended
    lock: { holder: null as number | null, generation: 0, delay: 0 },
    lastWrite: 0, // the generation of the last write that the resource accepted
    // Every client has asked the master for the lock.
    net: network<Message>({
      nodes: c.clients + 2,
      initial: ids(c.clients).map((from) => ({ from, to: c.clients, message: { kind: 'acquire' } })),
      narrate: nameMessage,
    }),
  }),
  // Nodes of the network are numbered in this order.
  roles: (c) => ({ client: c.clients, master: null, resource: null }),
  // `display` and `narrate` only affect how traces are shown. --verbose shows the raw state.
  display: (s) => ({
    client: s.clients.map(({ phase, lease }, i) => ({ phase, 'ticks left': lease, 'at master': s.sessions[i] ?? 'ended' })),
    master: { lock: formatLock(s.lock) },
  }),

  actions: (on, c, bug) => {
    const each = ids(c.clients)
    const [master, resource] = [c.clients, c.clients + 1]
    return {
      // Time may pass between any two steps, which covers slow networks and paused or dead clients.
      tick: on.action({
        when: (s) => c.latency === 0 || s.clients.every(({ writeAge }) => writeAge !== c.latency),
        then: (s) => {
          for (const client of s.clients) {
            client.lease = Math.max(0, client.lease - 1)
            if (client.keepAliveAge !== null) client.keepAliveAge = Math.min(c.lease, client.keepAliveAge + 1)
            if (client.writeAge !== null && c.latency > 0) client.writeAge += 1
          }
          s.sessions = s.sessions.map((left) => (left === null ? null : Math.max(0, left - 1)))
          s.lock.delay = Math.max(0, s.lock.delay - 1)
        },
        narrate: (_, s) =>
          `a tick passes; the leases have [${s.clients.map(({ lease }) => lease)}] left, [${s.sessions.map((left) => left ?? '-')}] at the master`,
      }),
      keepAlive: on.action({
        each,
        when: (s, i) => s.clients[i]?.phase !== 'done' && s.clients[i]?.keepAliveAge === null,
        then: (s, i) => {
          const client = s.clients[i] as Client
          client.keepAliveAge = 0
          s.net.send(i, master, { kind: 'keepAlive' })
        },
        narrate: (_, __, i) => `client ${i} sends a KeepAlive`,
      }),
      write: on.action({
        each,
        when: (s, i) => canUseLock(s.clients[i]) && s.clients[i]?.writeAge === null,
        then: (s, i) => {
          const client = s.clients[i] as Client
          client.writeAge = 0
          s.net.send(i, resource, { kind: 'write', generation: client.generation })
        },
        narrate: (s, _, i) => `client ${i} sends a write with sequencer ${s.clients[i]?.generation}`,
      }),
      // A holder waits for its write to finish first, so a release needs no lock-delay.
      release: on.action({
        each,
        when: (s, i) => s.clients[i]?.writeAge === null && canUseLock(s.clients[i]),
        then: (s, i) => {
          s.clients[i] = { ...createClient(0), phase: 'done' }
          s.net.send(i, master, { kind: 'release' })
        },
        narrate: (_, __, i) => `client ${i} releases the lock`,
      }),
      masterReceives: on.receive('net', {
        // A request for the lock waits until the lock is available.
        when: (s, to, { kind }) => to === master && (kind !== 'acquire' || (s.lock.holder === null && s.lock.delay === 0)),
        then: (s, _, { kind }, from) => {
          // An ended session never returns: its lock may belong to another client by now.
          if (s.sessions[from] === null) return
          if (kind === 'keepAlive') {
            s.sessions[from] = c.lease
            s.net.send(master, from, { kind: 'extended' })
          } else if (kind === 'acquire') {
            s.lock.holder = from
            s.lock.generation += 1
            s.net.send(master, from, { kind: 'acquired', generation: s.lock.generation })
          } else if (kind === 'release') s.lock.holder = null
        },
        narrate: (_, s, __, { kind }, from) => {
          const outcome = kind === 'keepAlive' ? `its lease has ${s.sessions[from]} tick(s) left` : `the lock is now ${formatLock(s.lock)}`
          return `master gets "${kind}" from client ${from}; ${s.sessions[from] === null ? 'its session has ended' : outcome}`
        },
      }),
      clientReceives: on.receive('net', {
        when: (_, to) => to < master,
        then: (s, i, message) => {
          const client = s.clients[i] as Client
          if (message.kind === 'acquired') {
            client.phase = 'holding'
            client.generation = message.generation
          } else if (message.kind === 'extended' && client.keepAliveAge !== null) {
            // The master renewed the lease at some point during the round trip. Only the earliest is safe to assume.
            client.lease = bug('lease-from-receipt') ? c.lease : c.lease - client.keepAliveAge
            client.keepAliveAge = null
          }
        },
        narrate: (_, s, i, message) => `client ${i} gets ${nameMessage(message)}, and counts on ${s.clients[i]?.lease} more tick(s)`,
      }),
      resourceReceives: on.receive('net', {
        when: (_, to) => to === resource,
        then: (s, _, message, from) => {
          if (message.kind !== 'write') return
          const isChecked = c.resource === 'checks' && !bug('no-sequencer-check')
          if (!isChecked || message.generation >= s.lastWrite) s.lastWrite = message.generation
          const client = s.clients[from] as Client
          client.writeAge = null
        },
        narrate: (_, s, __, message) =>
          `resource ${'generation' in message && message.generation === s.lastWrite ? 'accepts' : 'rejects'} ${nameMessage(message)}`,
      }),
      endSession: on.action({
        each,
        by: 'master',
        when: (s, i) => s.sessions[i] === 0,
        then: (s, i) => {
          s.sessions[i] = null
          if (s.lock.holder === i) s.lock = { ...s.lock, holder: null, delay: bug('no-lock-delay') ? 0 : c.lockDelay }
        },
        narrate: (_, s, i) => `master ends the session of client ${i}; the lock is ${formatLock(s.lock)}`,
      }),
    }
  },

  properties: (on, c) => ({
    exclusive: on.always('at most one client relies on the lock', (s) => s.clients.filter(canUseLock).length <= 1),
    conservative: on.always('a client relies on the lock only while the master agrees', (s) => {
      const mistaken = s.clients.findIndex((client, i) => canUseLock(client) && s.lock.holder !== i)
      return mistaken === -1 || `client ${mistaken} relies on the lock, which is ${formatLock(s.lock)}`
    }),
    ordered: on.step(
      'the resource never serves an earlier holder after a later one',
      'lastWrite',
      (before, after) => before <= after || `sequencer ${after} was accepted after sequencer ${before}`,
    ),
    // `ordered` tells holders apart by their sequencers, so it depends on this.
    sequencersGrow: on.step('each holder gets a larger sequencer than all earlier ones', 'lock', (before, after) =>
      after.holder === null || after.holder === before.holder
        ? after.generation >= before.generation
        : after.generation > before.generation,
    ),
    // Witnesses show that the search reaches the interesting cases. Print one with --witness lockLost.
    handedOver: on.sometimes(
      'the last holder writes, and no session has ended',
      (s) => s.lastWrite === c.clients && !s.sessions.includes(null),
    ),
    lockLost: on.sometimes(
      'a client loses the lock without being told',
      (s) => s.clients.filter(({ phase }) => phase === 'holding').length > 1,
    ),
  }),
})
