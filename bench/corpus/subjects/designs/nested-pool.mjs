import { defineModel, processes, waitUntil } from 'counterpoint'

export default defineModel({
  name: 'nested-pool',
  about: 'Requests run a transaction with a lookup inside it, on a small connection pool',
  constants: { requests: { default: 2, min: 1, isBound: true }, pool: { default: 3, min: 1 } },
  bugs: {
    'second-connection': {
      about: 'The lookup takes a connection of its own while the transaction holds one',
      source: 'https://github.com/pachyderm/pachyderm/pull/9953',
      violates: 'noDeadlock',
    },
  },
  state: (c) => ({ free: c.pool, request: processes(c.requests, { held: 0 }) }),
  actions: (on, _c, bug) => {
    const take = (s, me) => {
      waitUntil(s.free > 0)
      s.free--
      me.held++
    }
    const give = (s, me) => {
      s.free++
      me.held--
    }
    return on.steps('request', {
      begin: take,
      prepare() {
        if (!bug('second-connection')) return 'lookUp'
      },
      borrow: take,
      lookUp(s, me) {
        if (me.held > 1) give(s, me)
      },
      commit: give,
    })
  },
  properties: (on, c) => ({
    accounted: on.always('no connection leaks', (s) => s.request.reduce((n, r) => n + r.held, s.free) === c.pool),
  }),
})
