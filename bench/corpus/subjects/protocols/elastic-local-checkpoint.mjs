// Report and fix: https://github.com/elastic/elasticsearch/pull/25452
// (background: https://github.com/elastic/elasticsearch/issues/10708)
// Copies of a shard must agree up to the global checkpoint, the least of their local checkpoints.
// A replica kept its local checkpoint under a new primary, and so vouched for the old one's operations.
// Fix: on seeing a new term, it throws its local checkpoint back to the global checkpoint.
import { cell, cells, defineModel, ids, network } from 'counterpoint'

const [gap, noOp] = [0, -1]
// The local checkpoint counts the operations that were processed without a gap.
const localOf = (done) => (done.includes(false) ? done.indexOf(false) : done.length)

export default defineModel({
  name: 'elastic-local-checkpoint',
  about: 'A primary replicates operations out of order, and resyncs the replicas after a failover',
  constants: { copies: { default: 4, min: 3 }, writes: { default: 3, isBound: true }, failovers: { default: 2, isBound: true } },
  bugs: { b: 'A replica keeps its local checkpoint when it learns of a new primary' },
  state: (c) => ({
    copy: cells(c.copies, () => ({
      isUp: true,
      term: 1,
      global: 0,
      ops: ids(c.writes).map(() => gap),
      done: ids(c.writes).map(() => false),
    })),
    primary: cell(0),
    term: cell(1),
    reported: cells(c.copies, 0), // the local checkpoints that the primary has heard
    writes: cell(0),
    net: network({ nodes: c.copies }),
  }),
  actions: (on, c, bug) => ({
    write: on.action({
      each: ids(c.copies),
      when: (s, i) => i === s.primary && s.writes < c.writes,
      then: (s, i) => {
        const me = s.copy[i]
        const seq = localOf(me.done)
        me.ops[seq] = ++s.writes
        me.done[seq] = true
        s.net.broadcast(i, { kind: 'op', term: me.term, seq, value: s.writes, global: me.global })
      },
    }),
    // The primary crashes. Its successor fills its gaps, and resends all above the global checkpoint.
    promote: on.action({
      each: ids(c.copies),
      when: (s, i) => i !== s.primary && s.copy[i].isUp && s.term <= c.failovers,
      then: (s, i) => {
        const me = s.copy[i]
        s.copy[s.primary].isUp = false
        s.primary = i
        me.term = ++s.term
        for (const j of ids(c.copies)) s.reported[j] = 0
        for (let seq = me.global; seq <= me.ops.findLastIndex((op) => op !== gap); seq++) {
          if (me.ops[seq] === gap) me.ops[seq] = noOp
          me.done[seq] = true
          s.net.broadcast(i, { kind: 'op', term: me.term, seq, value: me.ops[seq], global: me.global })
        }
      },
    }),
    receive: on.receive('net', {
      then: (s, to, m, from) => {
        const me = s.copy[to]
        if (!me.isUp || m.term < me.term) return
        if (m.kind === 'op') {
          me.global = Math.max(me.global, m.global)
          if (m.term > me.term && !bug('b')) me.done = me.done.map((_, seq) => seq < me.global)
          me.term = m.term
          me.ops[m.seq] = m.value
          me.done[m.seq] = true
          s.net.send(to, from, { kind: 'ack', term: m.term, local: localOf(me.done) })
        } else {
          s.reported[from] = Math.max(s.reported[from], m.local)
          const others = ids(c.copies).filter((j) => j !== to && s.copy[j].isUp)
          me.global = Math.max(me.global, Math.min(localOf(me.done), ...others.map((j) => s.reported[j])))
        }
      },
    }),
  }),
  properties: (on) => ({
    agree: on.always('live copies agree up to the global checkpoint', (s) => {
      const { ops, global } = s.copy[s.primary]
      for (const copy of s.copy)
        for (const seq of ids(global)) if (copy.isUp && copy.ops[seq] !== ops[seq]) return `copies differ at sequence number ${seq}`
      return true
    }),
    advances: on.sometimes('a new primary has a global checkpoint', (s) => s.term > 1 && s.copy[s.primary].global > 0),
  }),
})
