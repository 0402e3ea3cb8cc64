import { cells, defineModel, ids, network } from 'counterpoint'

// Node 0 is the first primary. A ping says whom its sender follows, and in which epoch that primary was elected.
export default defineModel({
  name: 'stale-gossip',
  about: 'The replicas of a shard learn of a failover from pings, which may be late',
  constants: { nodes: { default: 3, min: 3 }, pings: { default: 3, isBound: true }, failovers: { default: 1, isBound: true } },
  bugs: {
    'trust-old-ping': {
      about: 'A replica believes a ping from before the failover, and follows the primary that it names',
      source: 'https://github.com/valkey-io/valkey/pull/2811',
      violates: 'neverBack',
    },
  },
  state: (c) => ({
    node: cells(c.nodes, { up: true, primary: 0, epoch: 0 }),
    primary: 0,
    epoch: 0,
    pings: 0,
    net: network({ nodes: c.nodes }),
  }),
  actions: (on, c, bug) => ({
    ping: on.action({
      each: ids(c.nodes),
      when: (s, i) => s.node[i].up && s.pings < c.pings,
      then: (s, i) => {
        s.pings++
        s.net.broadcast(i, { primary: s.node[i].primary, epoch: s.node[i].epoch })
      },
    }),
    failover: on.action({
      each: ids(c.nodes),
      when: (s, i) => s.epoch < c.failovers && i !== s.primary && s.node[i].up && s.node[i].epoch === s.epoch,
      then: (s, i) => {
        s.node[s.primary].up = false
        s.primary = i
        s.node[i] = { up: true, primary: i, epoch: ++s.epoch }
        s.net.broadcast(i, { primary: i, epoch: s.epoch })
      },
    }),
    hear: on.receive('net', {
      fair: 'weak',
      then: (s, to, m, from) => {
        const me = s.node[to]
        if (!me.up) return
        if (m.epoch < me.epoch && !bug('trust-old-ping')) return
        if (m.primary === from && m.epoch > me.epoch) s.node[to] = { up: true, ...m }
        else if (me.primary === from && m.primary !== from) s.node[to] = { up: true, ...m } // avoid being a sub-replica
      },
    }),
  }),
  properties: (on) => ({
    neverBack: on.step('no node returns to an earlier primary', 'node', (before, after) => after.epoch >= before.epoch),
    agree: on.stabilizes('live nodes follow the primary', (s) => s.node.every((n) => !n.up || n.primary === s.primary)),
  }),
})
