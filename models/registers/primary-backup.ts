/**
 * A primary-backup register with local reads. A client uses one replica, which forwards writes to the primary and acknowledges them once it
 * has applied them in the primary's order. As in ZooKeeper, this is sequentially consistent but not linearizable, because a replica may
 * lag. Failures are omitted.
 *
 * Source: Hunt, Konar, Junqueira & Reed, ZooKeeper: Wait-free coordination for Internet-scale systems, USENIX ATC 2010, sections 2.3 and
 * 4.4 (FIFO client order, local reads).
 */
import { cells, defineModel, type Id, ids, type Model, monitor, network } from '../../checker/index.ts'
import { history } from '../../properties/in-models/history.ts'
import { sessions } from '../../properties/in-models/sessions.ts'
import { register } from '../../properties/specs/register.ts'
import { type Client, type Content, idle, next, reads, requests, write } from '../parts/clients.ts'
import { formatContent, joinClauses } from '../parts/wording.ts'

/** A message that carries a write between replicas. `at` is the replica that the client waits at. */
type Message =
  | { readonly kind: 'forward'; readonly client: Id; readonly at: Id; readonly value: Content }
  | { readonly kind: 'apply'; readonly client: Id; readonly at: Id; readonly value: Content }

const primary = 0

/** Clients write a register through a primary, and read it at the nearest replica. */
export const primaryBackupRegister: Model = defineModel({
  name: 'primary-backup-register',
  about: 'Clients write a register through a primary, and read it at the nearest replica',
  source: 'Hunt, Konar, Junqueira & Reed, ZooKeeper, USENIX ATC 2010',
  covers: [
    'Clients connected to one replica, which forwards writes to the primary and replies once it has applied them in order',
    'Reads that a replica serves from its local state, so they may be stale (section 4.4)',
    'FIFO channels',
  ],
  omits: {
    'failures and failover': 'these guarantees assume no failures; the replication and raft models cover failover',
  },
  constants: {
    replicas: { default: 2, min: 1, max: 4, isBound: true, about: 'the primary and its backups' },
    clients: { default: 2, min: 1, max: 3, isBound: true, about: 'clients, each of which writes once' },
    reads: { default: 2, min: 0, max: 3, isBound: true, about: 'reads per client, after its write' },
  },
  bugs: {
    'roaming-clients': {
      about: 'A client uses a different replica each time, which may lag behind what the client has seen',
      source: 'Terry et al., Session guarantees for weakly consistent replicated data, PDIS 1994',
      violates: 'readYourWrites',
      constants: { clients: 1, reads: 1 },
    },
    'acknowledged-by-primary': {
      about: 'A write is acknowledged by the primary before it reaches the replica from which the client reads',
      source: 'Terry et al. 1994: read your writes; MySQL and Redis with asynchronous replication and reads from replicas',
      violates: 'readYourWrites',
      constants: { reads: 1 },
    },
    'unordered-replication': {
      about: 'Backups apply writes in the order of arrival, which may differ from that of the primary',
      source: 'Hunt et al. 2010, section 4.2: channels between the leader and its followers keep their order',
      violates: 'sequential',
      constants: { reads: 1 },
    },
  },
  valueSemantics: true,
  state: (c, bug) => ({
    replica: cells<Content>(c.replicas, null),
    client: cells<Client>(c.clients, idle),
    net: network<Message>({
      nodes: c.replicas,
      order: bug('unordered-replication') ? 'unordered' : 'fifo',
      narrate: ({ kind, value }) => `the ${kind === 'forward' ? 'forwarded ' : ''}write of value ${value}`,
    }),
    ops: monitor(sessions(register)),
    /** Monitors the clients' history for linearizability, which this design does not guarantee. */
    strict: monitor(history(register)),
  }),
  roles: (c) => ({ replica: c.replicas, client: c.clients }),
  calls: (before, after, { action, args, process }) => {
    const replica = action === 'ask' ? (args[0] as readonly [Id, Id])[1] : (process ?? primary)
    return requests(before.client, after.client, () => ['replica', replica])
  },
  display: (s) => ({ replica: s.replica.map((value, r) => ({ role: r === primary ? 'primary' : 'backup', value: value ?? 'none' })) }),
  actions: (on, c, bug) => {
    type Draft = Parameters<Parameters<typeof on.receive<'net'>>[1]['then']>[0]
    const connections = ids(c.clients).flatMap((i) =>
      ids(c.replicas)
        .filter((r) => bug('roaming-clients') || r === i % c.replicas)
        .map((r): [Id, Id] => [i, r]),
    )
    const answer = (s: Draft, i: Id, value: Content): void => {
      s.client[i] = { answers: s.client[i].answers + 1, isWaiting: false }
      s.ops.ok(i, value)
      s.strict.ok(i, value)
    }
    /** The primary applies a write and broadcasts it, which fixes its position in the total order. */
    const sequenceWrite = (s: Draft, client: Id, at: Id, value: Content): void => {
      s.replica[primary] = value
      s.net.broadcast(primary, { kind: 'apply', client, at, value })
      if (at === primary || bug('acknowledged-by-primary')) answer(s, client, null)
    }
    return {
      /** Enabled iff the client is idle and has operations left. Reads are answered at once. */
      ask: on.action({
        each: connections,
        by: 'client',
        over: (s, [i]) => next(s.client[i], [write(i), ...reads(c.reads)]),
        then: (s, [i, r], { f, value }) => {
          s.ops.invoke(i, f, value)
          s.strict.invoke(i, f, value)
          s.client[i].isWaiting = true
          if (f === 'read') answer(s, i, s.replica[r])
          else if (r === primary) sequenceWrite(s, i, r, value)
          else s.net.send(r, primary, { kind: 'forward', client: i, at: r, value })
        },
        narrate: (s, _, [i, r], { f, value }) =>
          f === 'read'
            ? `client ${i} reads ${formatContent(s.replica[r])} at replica ${r}`
            : `client ${i} writes value ${value} at replica ${r}, which ${r === primary ? 'applies, broadcasts and acknowledges it' : 'forwards it to the primary'}`,
      }),
      /** Enabled iff a message is in flight. */
      receive: on.receive('net', {
        then: (s, to, { kind, client, at, value }) => {
          if (kind === 'forward') return sequenceWrite(s, client, at, value)
          s.replica[to] = value
          if (to === at && !bug('acknowledged-by-primary')) answer(s, client, null)
        },
        narrate: (before, after, to, { kind, client, value }) =>
          joinClauses(
            `replica ${to} applies ${kind === 'forward' ? 'and broadcasts ' : ''}value ${value}${before.replica[to] === null ? '' : ` over value ${before.replica[to]}`}`,
            after.client[client].answers > before.client[client].answers && `it acknowledges the write to client ${client}`,
          ),
      }),
    }
  },
  properties: (on, c) => ({
    readYourWrites: on.always('a client never reads a value older than its own last write', (s) => s.ops.readYourWrites),
    monotonicReads: on.always('a client never reads an older value than before', (s) => s.ops.monotonicReads),
    sequential: on.always("one order of all operations explains every read and keeps each client's own order", (s) => s.ops.sequential),
    ...(c.replicas > 1 &&
      c.clients > 1 &&
      c.reads > 0 && {
        staleRead: on.sometimes(
          'a client reads a value that another client has already overwritten',
          (s) => s.strict.linearizable !== true,
        ),
      }),
  }),
  done: (s, c) => s.client.every(({ answers }) => answers === 1 + c.reads),
  instances: [
    { expect: 'holds', distinct: 139, generated: 222, depth: 10 },
    { constants: { reads: 1 }, expect: 'holds', distinct: 61, generated: 89, depth: 8 },
    { constants: { clients: 1, reads: 1 }, expect: 'holds', distinct: 5, generated: 6, depth: 4 },
    { constants: { replicas: 3 }, expect: 'holds', distinct: 391, generated: 862, depth: 12 },
    { bugs: ['roaming-clients'], expect: 'readYourWrites', depth: 3 },
    { bugs: ['acknowledged-by-primary'], expect: 'readYourWrites', depth: 4 },
    { bugs: ['unordered-replication'], expect: 'sequential', depth: 8 },
  ],
})
