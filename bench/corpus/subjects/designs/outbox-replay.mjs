import { defineModel, ids, network } from 'counterpoint'

const [phone, server] = [0, 1]

export default defineModel({
  name: 'outbox-replay',
  about: 'A phone replays the creates in its outbox until the server answers',
  constants: { creates: { default: 2, min: 1, isBound: true }, drops: { default: 2, isBound: true } },
  bugs: {
    'key-stays-local': {
      about: 'The idempotency key is not sent, so the server takes a replay for a new create',
      source: 'https://github.com/dartway/dartway/issues/105',
      violates: 'once',
    },
  },
  state: (c) => ({ outbox: ids(c.creates), rows: [], seen: new Set(), net: network({ nodes: 2, drops: c.drops }) }),
  actions: (on, _c, bug) => ({
    send: on.action({
      each: [phone],
      fair: 'weak',
      when: (s) => s.outbox.length > 0 && s.net.size < 2,
      then: (s) => s.net.send(phone, server, { kind: 'create', item: s.outbox[0], key: bug('key-stays-local') ? null : `k${s.outbox[0]}` }),
    }),
    create: on.receive('net', {
      fair: 'weak',
      when: (_s, _to, m) => m.kind === 'create',
      then: (s, to, { item, key }, from) => {
        if (!s.seen.has(key)) s.rows.push(item)
        if (key !== null) s.seen.add(key)
        s.net.send(to, from, { kind: 'saved', item })
      },
    }),
    saved: on.receive('net', {
      fair: 'weak',
      when: (_s, _to, m) => m.kind === 'saved',
      then: (s, _to, { item }) => {
        s.outbox = s.outbox.filter((x) => x !== item)
      },
    }),
  }),
  properties: (on, c) => ({
    once: on.always('no row is created twice', (s) => new Set(s.rows).size === s.rows.length),
    kept: on.always('an item leaves the outbox only when stored', (s) =>
      ids(c.creates).every((x) => s.outbox.includes(x) || s.rows.includes(x)),
    ),
    drains: on.eventually('the outbox empties', (s) => s.outbox.length === 0),
  }),
})
