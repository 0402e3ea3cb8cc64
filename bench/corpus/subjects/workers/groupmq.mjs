import { defineModel, processes, waitUntil } from 'counterpoint'

export default defineModel({
  name: 'groups',
  about: 'Workers take the jobs of one group in order; an expired job goes back to its group',
  constants: { crashes: { default: 1, isBound: true } },
  bugs: { 'gate-kept': { about: 'Inline recovery leaves the job in the active list of its group', violates: 'notWedged' } },
  state: (c) => ({
    waiting: 0,
    processing: 0,
    active: 0,
    completed: 0,
    isExpired: false,
    worker: processes(2, {}, { respawns: true, idle: 'reserve', crashes: c.crashes, restarts: false, fair: 'weak' }),
  }),
  actions: (on, _, bug) => ({
    ...on.steps('worker', {
      reserve(s) {
        waitUntil(s.isExpired || (s.waiting > 0 && s.active === 0))
        if (s.isExpired) {
          Object.assign(s, { isExpired: false, processing: 0, waiting: s.waiting + 1 })
          if (!bug('gate-kept')) s.active = 0
        }
        if (s.active > 0) return 'done'
        Object.assign(s, { waiting: s.waiting - 1, processing: 1, active: 1 })
      },
      complete(s) {
        Object.assign(s, { processing: 0, active: 0, isExpired: false, completed: s.completed + 1 })
      },
    }),
    add: on.action({
      fair: 'weak',
      when: (s) => s.waiting + s.processing + s.completed === 0,
      then: (s) => {
        s.waiting = 1
      },
    }),
    expire: on.action({
      fair: 'weak',
      when: (s) => s.processing > 0 && !s.isExpired && s.worker.every(({ at }) => at !== 'complete'),
      then: (s) => {
        s.isExpired = true
      },
    }),
  }),
  properties: (on) => ({
    notWedged: on.always('a group is gated only while one of its jobs is in process', (s) => s.active === s.processing),
    drains: on.eventually('the job completes', (s) => s.completed === 1),
  }),
})
