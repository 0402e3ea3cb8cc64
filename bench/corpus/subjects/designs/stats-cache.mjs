import { defineModel, processes, waitUntil } from 'counterpoint'

export default defineModel({
  name: 'stats-cache',
  about: 'Readers share one in-flight query for cached statistics, which a writer invalidates',
  constants: { readers: { default: 3, isBound: true }, writes: { default: 2, min: 1, isBound: true } },
  bugs: {
    'keep-flight': {
      about: 'Invalidation removes the entry but not the in-flight query, which is joined and cached',
      source: 'https://github.com/vectorize-io/hindsight/pull/2315',
      violates: 'fresh',
    },
  },
  state: (c) => ({
    db: 0,
    acked: 0,
    cached: null,
    flight: null,
    results: Array(c.readers).fill(null),
    reader: processes(c.readers, { follows: null, value: null, floor: 0 }),
    writer: processes(1, {}, { first: c.readers }),
  }),
  actions: (on, c, bug) => ({
    ...on.steps('reader', {
      get(s, me, i) {
        me.floor = s.acked
        if (s.cached !== null) {
          me.value = s.cached
          return 'done'
        }
        if (s.flight !== null) {
          me.follows = s.flight
          return 'join'
        }
        s.flight = i
      },
      query(s, me) {
        me.value = s.db
      },
      fill(s, me, i) {
        if (s.flight === i) {
          s.cached = me.value
          s.flight = null
        }
        s.results[i] = me.value
        return 'done'
      },
      join(s, me) {
        waitUntil(s.results[me.follows] !== null)
        me.value = s.results[me.follows]
      },
    }),
    ...on.steps('writer', {
      commit(s) {
        s.db++
      },
      invalidate(s) {
        s.cached = null
        if (!bug('keep-flight')) s.flight = null
        s.acked = s.db
        if (s.db < c.writes) return 'commit'
      },
    }),
  }),
  properties: (on) => ({
    fresh: on.always('a read sees every write that ended before it began', (s) =>
      s.reader.every((r) => r.at !== 'done' || r.value >= r.floor),
    ),
  }),
})
