/**
 * Primary-replica replication, as in PostgreSQL, MySQL and Redis. One server accepts writes and streams its log to the others. If it seems
 * to have failed, a monitor promotes a replica. Three decisions determine what clients can rely on:
 *
 * - When is a write acknowledged? If the primary waits for no replica (--set mode=async), a failover can lose the write.
 * - Who takes over? A write is on `acks` replicas, and the monitor promotes the most advanced of the `failoverQuorum` replicas that it
 *   reaches. The write is sure to survive only if these groups always overlap (try --set failoverQuorum=1).
 * - Who serves reads? Replicas receive a write at different times, so a client that reads from them can see a new value and then an old
 *   one, even with synchronous replication (--set reads=any-replica).
 *
 * The database here is one register. Client n writes the value n, and client 0 reads any number of times.
 *
 * Omitted: a second failover, and session guarantees. `counterpoint list replication` describes the full model.
 * Source: Kleppmann, Designing Data-Intensive Applications, 2017, chapter 5.
 */
import { defineModel, ids, monitor, network } from 'counterpoint'
import { history, register } from 'counterpoint/properties'

type Message = { kind: 'entry'; epoch: number; value: number } | { kind: 'ack'; epoch: number; length: number }
type Server = {
  role: 'primary' | 'replica' | 'stopped'
  epoch: number // the number of failovers that this server knows of
  log: number[]
  committed: number // on a primary, the number of entries that clients may see
  confirmed: number[] // on a primary, the log length that each replica has acknowledged
}

function createServer(role: Server['role'], epoch: number, log: number[], servers: number): Server {
  return { role, epoch, log, committed: role === 'primary' ? log.length : 0, confirmed: ids(servers).map(() => 0) }
}

function readValue({ role, log, committed }: Server): number | null {
  // The primary hides uncommitted writes, because a failover could still undo them.
  const visible = role === 'primary' ? committed : log.length
  return log[visible - 1] ?? null
}

function nameMessage(message: Message): string {
  return `${message.kind === 'entry' ? `write ${message.value}` : `an ack of log length ${message.length}`} in epoch ${message.epoch}`
}

export default defineModel({
  name: 'my-replication',
  about: 'A primary streams writes to its replicas, and one of them takes over',
  constants: {
    servers: { default: 3, min: 2, max: 4, about: 'servers, including the primary' },
    mode: { default: 'semi-sync', oneOf: ['async', 'semi-sync', 'sync'], about: 'whether a write waits for no, some or all replicas' },
    acks: { default: 1, min: 1, max: 3, about: 'replicas that a semi-synchronous write waits for' },
    failoverQuorum: { default: 2, min: 1, max: 3, about: 'replicas that a failover must reach' },
    reads: { default: 'primary', oneOf: ['primary', 'any-replica'] },
    writes: { default: 2, min: 1, max: 5, isBound: true },
  },
  scope: (c) => `${c.servers} servers, ${c.writes} write(s), any number of reads, 1 failover`,
  design: (c) =>
    `a write waits for ${c.mode === 'async' ? 0 : c.mode === 'sync' ? 'all' : c.acks} of ${c.servers - 1} replica(s); the old primary is ` +
    `stopped, and the most advanced of ${c.failoverQuorum} is promoted; ${c.reads === 'primary' ? 'the primary' : 'any server'} serves reads`,
  // The defaults miss some mistakes. After a pass, a check also covers the `constants` of each bug, with the bug switched off.
  bugs: {
    'promotes-the-last': { about: 'The monitor promotes any replica, even the one that lags most', violates: 'durable' },
    'fencing-assumed': {
      about: 'The monitor assumes that an unresponsive primary is dead, and does not stop it',
      violates: 'linearizable',
    },
    'rejoin-without-truncating': { about: 'The old primary rejoins with writes that the new one never received', violates: 'convergence' },
    'first-ack-suffices': {
      about: 'The primary commits after one acknowledgement, however many it should wait for',
      violates: 'durable',
      constants: { mode: 'sync', failoverQuorum: 1 },
    },
  },

  state: (c) => ({
    servers: ids(c.servers).map((i) => createServer(i === 0 ? 'primary' : 'replica', 0, [], c.servers)),
    primary: 0, // the monitor's choice, which servers and clients may not know yet
    net: network<Message>({ nodes: c.servers, order: 'fifo', narrate: nameMessage }), // like TCP: in order, after any delay
    written: 0,
    // The remaining fields record what clients have observed, for the properties.
    acknowledged: [] as number[],
    history: monitor(history(register)),
  }),
  roles: (c) => ({ server: c.servers }),
  // `display` and `narrate` only affect how traces are shown. --verbose shows the raw state.
  display: (s) => ({ server: s.servers.map(({ role, epoch, log, committed }) => ({ role, epoch, log, committed: committed || null })) }),

  actions: (on, c, bug) => {
    const each = ids(c.servers)
    const requiredAcks = bug('first-ack-suffices') ? 1 : { async: 0, 'semi-sync': c.acks, sync: c.servers - 1 }[c.mode]
    return {
      // A client may reach any server that considers itself the primary.
      write: on.action({
        each,
        when: (s, i) => s.servers[i]?.role === 'primary' && s.written < c.writes,
        then: (s, i) => {
          const { log, epoch } = s.servers[i] as Server
          const value = ++s.written
          s.history.invoke(value, 'write', value)
          log.push(value)
          const connected = each.filter((j) => j !== i && s.servers[j]?.epoch === epoch)
          for (const j of connected) s.net.send(i, j, { kind: 'entry', epoch, value })
        },
        narrate: (_, s, i) => `server ${i} accepts write ${s.written} in epoch ${s.servers[i]?.epoch}`,
      }),
      receive: on.receive('net', {
        then: (s, i, message, from) => {
          const { role, epoch, log, confirmed } = s.servers[i] as Server
          // Messages from the old primary can still arrive after a failover.
          if (role === 'stopped' || message.epoch !== epoch) return
          if (message.kind === 'ack') confirmed[from] = message.length
          else {
            log.push(message.value)
            s.net.send(i, from, { kind: 'ack', epoch, length: log.length })
          }
        },
        narrate: (old, s, i, message) =>
          `server ${i} ${JSON.stringify(old.servers[i]) === JSON.stringify(s.servers[i]) ? 'ignores' : 'records'} ${nameMessage(message)}`,
      }),
      commit: on.action({
        each,
        when: (s, i) => {
          const { role, log, committed, confirmed } = s.servers[i] as Server
          return role === 'primary' && committed < log.length && confirmed.filter((length) => length > committed).length >= requiredAcks
        },
        then: (s, i) => {
          const server = s.servers[i] as Server
          const value = server.log[server.committed++] as number
          s.acknowledged.push(value)
          s.history.ok(value)
        },
        narrate: (_, s, i) => {
          const { committed, confirmed } = s.servers[i] as Server
          return `server ${i} acknowledges write ${s.acknowledged.at(-1)} after ${confirmed.filter((n) => n >= committed).length} ack(s)`
        },
      }),
      read: on.action({
        each,
        when: (s, i) => s.servers[i]?.role === 'primary' || (s.servers[i]?.role === 'replica' && c.reads === 'any-replica'),
        then: (s, i) => {
          s.history.invoke(0, 'read')
          s.history.ok(0, readValue(s.servers[i] as Server))
        },
        narrate: (s, _, i) =>
          `server ${i}, a ${s.servers[i]?.role}, answers a read with ${readValue(s.servers[i] as Server) ?? 'no value'}`,
      }),
      // A slow primary looks like a dead one, so a failover may happen at any time.
      promote: on.action({
        each,
        when: (s, i) => {
          const { role, log } = s.servers[i] as Server
          const notAhead = s.servers.filter((other) => other.role === 'replica' && other.log.length <= log.length)
          return s.primary === 0 && role === 'replica' && (notAhead.length >= c.failoverQuorum || bug('promotes-the-last'))
        },
        then: (s, i) => {
          const old = s.servers[s.primary] as Server
          const { log } = s.servers[i] as Server
          // Fencing: cut off the old primary first, or both would serve clients (split brain). Its waiting clients never get a reply.
          if (!bug('fencing-assumed')) s.servers[s.primary] = createServer('stopped', old.epoch, old.log, c.servers)
          // The new primary cannot tell which of its entries were acknowledged, so it commits them all.
          s.servers[i] = createServer('primary', old.epoch + 1, log, c.servers)
          s.primary = i
        },
        narrate: (old, s, i) =>
          `server ${i} is promoted with log [${s.servers[i]?.log}]; server ${old.primary} is ${s.servers[old.primary]?.role === 'primary' ? 'not ' : ''}stopped`,
      }),
      // A server connects to the new primary, discards the entries that the primary lacks (as pg_rewind does), and catches up.
      follow: on.action({
        each,
        when: (s, i) => s.servers[i]?.epoch !== s.servers[s.primary]?.epoch,
        then: (s, i) => {
          const { role, log } = s.servers[i] as Server
          const primary = s.servers[s.primary] as Server
          const common = log.filter((value, k) => value === primary.log[k])
          const kept = role !== 'replica' && bug('rejoin-without-truncating') ? log : common
          s.servers[i] = createServer('replica', primary.epoch, kept, c.servers)
          for (const value of primary.log.slice(common.length)) s.net.send(s.primary, i, { kind: 'entry', epoch: primary.epoch, value })
        },
        narrate: (old, s, i) => `server ${i} follows server ${s.primary}, keeping [${s.servers[i]?.log}] of log [${old.servers[i]?.log}]`,
      }),
    }
  },

  properties: (on, c) => ({
    durable: on.always('the primary has every acknowledged write', (s) => {
      const lost = s.acknowledged.find((value) => !s.servers[s.primary]?.log.includes(value))
      return lost === undefined || `write ${lost} is lost`
    }),
    linearizable: on.always('clients cannot tell the servers from a single register', (s) => s.history.linearizable),
    convergence: on.always('once all messages are delivered, the primary and its replicas have the same log', (s) => {
      if (s.net.size > 0) return true
      const connected = s.servers.filter(({ epoch }) => epoch === s.servers[s.primary]?.epoch)
      const logs = new Set(connected.map(({ log }) => `[${log}]`))
      return logs.size === 1 || `the logs ${[...logs].join(' and ')} differ`
    }),
    // Witnesses show that the search reaches the interesting cases. Print one with --witness writeDiscarded.
    failedOver: on.sometimes('all writes are acknowledged, and all servers have them after a failover', (s) =>
      s.servers.every(({ epoch, log }) => epoch > 0 && log.length === c.writes && s.acknowledged.length === c.writes),
    ),
    writeDiscarded: on.sometimes('a failover discards a write', (s) => s.written > 0 && s.servers.every(({ log }) => !log.includes(1))),
  }),
})
