import { defineModel } from 'counterpoint'

class Job {
  tries = 0
}

/** Its traces and checkpoints hold a map, a set, a class instance and a shared reference. */
export default defineModel({
  name: 'plain-state',
  about: 'A worker retries a job without a limit',
  state: () => ({ jobs: new Map<string, Job>(), seen: new Set<number>(), current: null as Job | null }),
  actions: (on) => ({
    submit: on.action({
      when: (s) => s.current === null,
      then: (s) => {
        s.current = new Job()
        s.jobs.set('first', s.current)
      },
    }),
    attempt: on.action({
      when: (s) => s.current !== null,
      then: (s) => {
        if (s.current !== null) s.seen.add(s.current.tries++)
      },
    }),
  }),
  properties: (on) => ({ fewTries: on.always('a job is tried at most three times', (s) => (s.jobs.get('first')?.tries ?? 0) <= 3) }),
})
