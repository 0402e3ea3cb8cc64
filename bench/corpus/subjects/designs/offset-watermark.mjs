import { defineModel, ids, set } from 'counterpoint'

export default defineModel({
  name: 'offset-watermark',
  about: 'A listener handles the records of a partition in parallel, and flushes an offset now and then',
  constants: { records: { default: 4, isBound: true }, parallel: 3, crashes: { default: 1, isBound: true } },
  bugs: {
    'store-own-offset': {
      about: 'Each handler stores its own offset plus one, whatever is still in flight',
      source: 'https://github.com/JasperFx/wolverine/pull/3162',
      violates: 'allHandled',
      constants: { records: 2 },
    },
  },
  state: () => ({ committed: 0, stored: 0, position: 0, inFlight: set(), handled: set(), crashes: 0 }),
  actions: (on, c, bug) => ({
    poll: on.action({
      fair: 'weak',
      when: (s) => s.position < c.records && s.inFlight.size < c.parallel,
      then: (s) => {
        s.inFlight.add(s.position++)
      },
    }),
    complete: on.action({
      fair: 'weak',
      over: (s) => s.inFlight,
      then: (s, offset) => {
        s.inFlight.delete(offset)
        s.handled.add(offset)
        s.stored = bug('store-own-offset') ? offset + 1 : Math.min(s.position, ...s.inFlight)
      },
    }),
    flush: on.action({
      fair: 'weak',
      when: (s) => s.stored !== s.committed,
      then: (s) => {
        s.committed = s.stored
      },
    }),
    crash: on.action({
      when: (s) => s.crashes < c.crashes,
      then: (s) => {
        s.crashes++
        s.inFlight.clear()
        s.position = s.stored = s.committed
      },
    }),
  }),
  properties: (on, c) => ({
    allHandled: on.eventually('every record is handled', (s) => s.handled.size === c.records),
    forward: on.step('the committed offset never goes back', (a, b) => b.committed >= a.committed),
    covered: on.always('records below the committed offset are handled', (s) => ids(s.committed).every((o) => s.handled.has(o))),
  }),
})
