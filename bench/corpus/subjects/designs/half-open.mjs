import { choose, defineModel, processes } from 'counterpoint'

export default defineModel({
  name: 'half-open',
  about: 'A circuit breaker admits one probe at a time to an upstream that has trouble for a while',
  constants: { callers: { default: 2, min: 1, isBound: true }, troubles: { default: 3, isBound: true } },
  bugs: {
    'no-probe-timeout': {
      about: 'A probe that exits without recording an outcome keeps the slot forever',
      source: 'https://github.com/getnora-io/nora/pull/607',
      violates: 'recovers',
    },
  },
  state: (c) => ({
    circuit: 'closed',
    probing: false,
    troubles: 0,
    caller: processes(c.callers, { outcome: null }, { respawns: true, fair: 'weak' }),
  }),
  actions: (on, c, bug) => ({
    ...on.steps('caller', {
      admit(s) {
        if (s.circuit === 'open' || s.probing) return 'done' // 503
        if (s.circuit === 'half-open') s.probing = true
      },
      fetch(s, me) {
        me.outcome = choose(s.troubles < c.troubles ? [200, 404, 500] : [200])
        if (me.outcome !== 200) s.troubles++
        if (me.outcome === 404) return 'done' // records nothing
      },
      record(s, me) {
        s.circuit = me.outcome === 200 ? 'closed' : 'open'
        s.probing = false
      },
    }),
    coolDown: on.action({
      fair: 'weak',
      when: (s) => s.circuit === 'open',
      then: (s) => {
        s.circuit = 'half-open'
      },
    }),
    probeTimeout: on.action({
      fair: 'weak',
      when: (s) => !bug('no-probe-timeout') && s.probing,
      then: (s) => {
        s.probing = false
      },
    }),
  }),
  properties: (on) => ({
    recovers: on.leadsTo(
      'an open circuit closes again',
      (s) => s.circuit === 'open',
      (s) => s.circuit === 'closed',
    ),
  }),
})
