import { cells, defineModel, ids, monitor, network } from 'counterpoint'
import { history, register } from 'counterpoint/properties'

// Elections and writes are atomic at a majority; only the read path uses messages. Node i's reader is client i.
export default defineModel({
  name: 'read-index',
  about: 'A Raft leader serves reads from its own state machine',
  constants: { terms: { default: 3, isBound: true }, writes: { default: 2, isBound: true }, reads: { default: 2, isBound: true } },
  bugs: {
    'no-quorum-check': {
      about: 'The leader answers before a majority confirms its term',
      source: 'https://github.com/deventlab/d-engine/issues/381',
      violates: 'linearizable',
    },
  },
  state: () => ({
    node: cells(3, (i) => ({ term: 1, leads: i === 0, value: 0, read: null })),
    writes: 0,
    reads: 0,
    net: network({ nodes: 3, drops: 1, partitions: 1 }),
    ops: monitor(history({ ...register, initial: 0 })),
  }),
  actions: (on, c, bug) => {
    const peers = (s, i) => ids(3).filter((j) => j !== i && s.net.connected(i, j))
    const follow = (s, i, term) => {
      if (s.node[i].read) s.ops.fail(i)
      Object.assign(s.node[i], { term, leads: false, read: null })
    }
    return {
      elect: on.action({
        each: ids(3),
        over: peers,
        when: (s, i, j) =>
          !s.node[i].leads && s.node[i].term < c.terms && s.node[j].term <= s.node[i].term && s.node[j].value <= s.node[i].value,
        then: (s, i, j) => {
          follow(s, j, ++s.node[i].term)
          s.node[i].leads = true
          s.node[j].value = s.node[i].value
        },
      }),
      write: on.action({
        each: ids(3),
        over: peers,
        when: (s, i, j) => s.node[i].leads && s.writes < c.writes && s.node[j].term <= s.node[i].term,
        then: (s, i, j) => {
          follow(s, j, s.node[i].term)
          s.node[i].value = s.node[j].value = ++s.writes
          s.ops.invoke(3, 'write', s.writes)
          s.ops.ok(3)
        },
      }),
      read: on.action({
        each: ids(3),
        when: (s, i) => s.node[i].leads && !s.node[i].read && s.reads < c.reads,
        then: (s, i) => {
          s.ops.invoke(i, 'read')
          s.net.broadcast(i, { kind: 'beat', term: s.node[i].term, id: ++s.reads })
          if (bug('no-quorum-check')) s.ops.ok(i, s.node[i].value)
          else s.node[i].read = { id: s.reads, value: s.node[i].value }
        },
      }),
      receive: on.receive('net', {
        then: (s, to, m, from) => {
          if (m.term > s.node[to].term) follow(s, to, m.term)
          const me = s.node[to]
          if (m.kind === 'beat') s.net.send(to, from, { kind: 'ack', term: me.term, id: m.id })
          else if (m.term === me.term && me.read?.id === m.id) {
            s.ops.ok(to, me.read.value)
            me.read = null
          }
        },
      }),
    }
  },
  properties: (on) => ({ linearizable: on.always('clients see one register', (s) => s.ops.linearizable) }),
})
