import { cells, defineModel, ids, network } from 'counterpoint'

export default defineModel({
  name: 'tombstone-gc',
  about: 'A row is deleted at a quorum of replicas, which later purge the tombstone',
  constants: { replicas: { default: 3, min: 3 }, drops: { default: 1, isBound: true } },
  bugs: {
    'purge-by-age': {
      about: 'A tombstone is purged after the grace period, whether or not a repair has spread it',
      source: 'https://github.com/scylladb/scylladb/issues/3560',
      violates: 'staysDeleted',
    },
  },
  state: (c) => ({
    row: cells(c.replicas, 'live'),
    phase: 'idle',
    acks: 0,
    graceOver: false,
    repaired: false,
    net: network({ nodes: c.replicas + 1, drops: c.drops }),
  }),
  actions: (on, c, bug) => ({
    remove: on.action({
      each: [c.replicas],
      when: (s) => s.phase === 'idle',
      then: (s, coordinator) => {
        s.phase = 'deleting'
        s.net.broadcast(coordinator, 'delete')
      },
    }),
    receive: on.receive('net', {
      then: (s, to, m, from) => {
        if (m === 'delete') {
          s.row[to] = 'tombstone'
          s.net.send(to, from, 'ack')
        } else if (++s.acks > c.replicas / 2) s.phase = 'deleted'
      },
    }),
    graceEnds: on.action({
      when: (s) => s.phase === 'deleted' && !s.graceOver,
      then: (s) => {
        s.graceOver = true
      },
    }),
    repair: on.action({
      fair: 'weak',
      then: (s) => {
        const winner = ['tombstone', 'live', 'empty'].find((x) => s.row.includes(x))
        for (const i of ids(c.replicas)) s.row[i] = winner
        if (winner === 'tombstone') s.repaired = true
      },
    }),
    compact: on.action({
      each: ids(c.replicas),
      when: (s, i) => s.row[i] === 'tombstone' && (bug('purge-by-age') ? s.graceOver : s.repaired),
      then: (s, i) => {
        s.row[i] = 'empty'
      },
    }),
  }),
  properties: (on) => ({
    staysDeleted: on.always(
      'a deleted row does not come back',
      (s) => s.phase !== 'deleted' || s.row.count((x) => x === 'live') < s.row.length / 2,
    ),
    reclaimed: on.sometimes('all tombstones are purged', (s) => s.row.every((x) => x === 'empty')),
  }),
})
