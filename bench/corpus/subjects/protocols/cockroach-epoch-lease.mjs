// Report: https://github.com/cockroachdb/cockroach/issues/101836
// Fix: https://github.com/cockroachdb/cockroach/pull/101942
// An epoch lease lasts as long as its holder's liveness record. A node that replaced an expired one
// with an expiration lease did not raise the holder's epoch, so a heartbeat revived the old lease.
import { cell, cells, defineModel, ids, network } from 'counterpoint'

// An expiration lease has epoch 0, and an epoch lease has until 0.

const [livenessRange, dataRange] = [3, 4] // both are replicated, so each acts as one reliable node
const duration = 2
const firstLease = { seq: 1, holder: 0, epoch: 1, until: 0 }
const holds = (lease, record, now) => (lease.epoch === 0 ? now < lease.until : lease.epoch === record.epoch && now < record.until)

export default defineModel({
  name: 'cockroach-epoch-lease',
  about: 'Three nodes compete for a range lease, which is tied to an epoch or to an expiration time',
  constants: { ticks: { default: 4, isBound: true }, heartbeats: { default: 2, isBound: true }, attempts: { default: 3, isBound: true } },
  bugs: { b: 'Taking an expiration lease does not raise the epoch of the previous holder' },
  reduceByDefault: true,
  state: () => ({
    now: cell(0), // clocks are exact
    liveness: cells(3, { epoch: 1, until: duration }),
    lease: cell({ ...firstLease }),
    // Each node's possibly stale copy of the above.
    view: cells(3, () => ({ lease: { ...firstLease }, liveness: ids(3).map(() => ({ epoch: 1, until: duration })) })),
    heartbeats: cell(0),
    attempts: cell(0),
    net: network({ nodes: 5 }),
  }),
  actions: (on, c, bug) => ({
    tick: on.action({
      when: (s) => s.now < c.ticks,
      then: (s) => {
        s.now++
      },
    }),
    heartbeat: on.action({
      each: ids(3),
      when: (s) => s.heartbeats < c.heartbeats,
      then: (s, i) => {
        s.heartbeats++
        s.net.send(i, livenessRange, { kind: 'heartbeat', record: { epoch: s.view[i].liveness[i].epoch, until: s.now + duration } })
      },
    }),
    // A node that sees an expired lease first fences its holder, and proposes its own at the next attempt.
    acquire: on.action({
      each: ids(3),
      over: () => ['epoch', 'expiration'],
      when: (s) => s.attempts < c.attempts,
      then: (s, i, type) => {
        const { lease, liveness } = s.view[i]
        const record = liveness[lease.holder]
        if (holds(lease, record, s.now) || record.epoch < lease.epoch) return
        s.attempts++
        if (lease.epoch === record.epoch && (type === 'epoch' || !bug('b')))
          return s.net.send(i, livenessRange, { kind: 'fence', node: lease.holder, record })
        const term = type === 'epoch' ? { epoch: liveness[i].epoch, until: 0 } : { epoch: 0, until: s.now + duration }
        s.net.send(i, dataRange, { kind: 'propose', lease: { seq: lease.seq + 1, holder: i, ...term } })
      },
    }),
    receive: on.receive('net', {
      then: (s, to, m, from) => {
        if (m.kind === 'heartbeat' || m.kind === 'fence') {
          // Both are conditional writes, and the result is gossiped.
          const node = m.kind === 'fence' ? m.node : from
          const record = s.liveness[node]
          if (record.epoch !== m.record.epoch) return
          if (m.kind === 'heartbeat') record.until = Math.max(record.until, m.record.until)
          else if (record.until === m.record.until) record.epoch++
          for (const i of ids(3)) s.net.send(to, i, { kind: 'liveness', node, record })
        } else if (m.kind === 'liveness') {
          const known = s.view[to].liveness[m.node]
          if (m.record.epoch > known.epoch || m.record.until > known.until) s.view[to].liveness[m.node] = { ...m.record }
        } else if (m.kind === 'propose') {
          if (m.lease.seq !== s.lease.seq + 1) return
          s.lease = { ...m.lease }
          for (const i of ids(3)) s.net.send(to, i, { kind: 'lease', lease: m.lease })
        } else if (m.lease.seq > s.view[to].lease.seq) s.view[to].lease = { ...m.lease }
      },
    }),
  }),
  properties: (on) => ({
    disjoint: on.always('at most one node serves the range', (s) => {
      const serving = ids(3).filter((i) => s.view[i].lease.holder === i && holds(s.view[i].lease, s.view[i].liveness[i], s.now))
      return serving.length < 2 || `nodes ${serving.join(' and ')} both hold the lease`
    }),
    moves: on.sometimes('another node gets the lease', (s) => s.lease.holder !== 0),
  }),
})
