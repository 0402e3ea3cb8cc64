import { defineModel, processes, waitUntil } from 'counterpoint'

export default defineModel({
  name: 'job-wakeup',
  about: 'Producers queue jobs for a runner thread that sleeps on a condition variable',
  constants: { producers: { default: 2, min: 1, isBound: true } },
  bugs: {
    'other-mutex': {
      about: 'The runner waits on an unrelated mutex, without testing the queue again',
      source: 'https://github.com/orlyatomics/orly/pull/473',
      violates: 'allRun',
    },
  },
  state: (c) => ({
    queued: 0,
    ran: 0,
    parked: false,
    producer: processes(c.producers, {}, { fair: 'weak' }),
    runner: processes(1, {}, { fair: 'weak', idle: 'sleep' }),
  }),
  actions: (on, _c, bug) => ({
    ...on.steps('producer', {
      push(s) {
        s.queued++
      },
      notify(s) {
        s.parked = false
      },
    }),
    ...on.steps('runner', {
      poll(s) {
        if (s.queued === 0) return 'park'
        s.queued--
      },
      run(s) {
        s.ran++
        return 'poll'
      },
      park(s) {
        if (!bug('other-mutex') && s.queued > 0) return 'poll'
        s.parked = true
      },
      sleep(s) {
        waitUntil(!s.parked)
        return 'poll'
      },
    }),
  }),
  properties: (on, c) => ({ allRun: on.eventually('every job runs', (s) => s.ran === c.producers) }),
})
