import { defineModel, processes } from 'counterpoint'

export default defineModel({
  name: 'lost-update',
  about: 'Workers increment a shared counter: read it, add one, write it back',
  constants: { workers: { default: 2, min: 1, max: 6 } },
  state: (c) => ({ counter: 0, worker: processes(c.workers, { seen: 0 }) }),
  actions: (on) => ({
    ...on.steps('worker', {
      read(s, me) {
        me.seen = s.counter
      },
      write(s, me) {
        s.counter = me.seen + 1
      },
    }),
  }),
  properties: (on) => ({
    noLostUpdate: on.always('every finished worker is counted', (s) => {
      const finished = s.worker.count(({ at }) => at === 'done')
      if (s.counter < finished) return `${finished} workers have finished, but the counter is ${s.counter}`
      return true
    }),
    allFinish: on.sometimes('all workers finish', (s) => s.worker.every(({ at }) => at === 'done')),
  }),
})
