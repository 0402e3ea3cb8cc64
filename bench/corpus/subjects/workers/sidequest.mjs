import { defineModel, processes, waitUntil } from 'counterpoint'

export default defineModel({
  name: 'stale-jobs',
  about: 'A reaper reads the jobs that have run for too long, and then releases them',
  bugs: { unfenced: 'the reaper writes its snapshot of a job back by ID alone' },
  state: () => ({ job: 'waiting', isStale: false, wasDone: false, worker: processes(1, {}), reaper: processes(1, {}) }),
  actions: (on, _, bug) => ({
    ...on.steps('worker', {
      run(s) {
        waitUntil(s.job === 'waiting' && !s.wasDone)
        s.job = 'running'
      },
      complete(s) {
        waitUntil(s.job === 'running')
        s.job = 'completed'
        s.wasDone = true
      },
    }),
    ...on.steps('reaper', {
      scan(s) {
        waitUntil(s.job === 'running' && s.isStale)
      },
      release(s) {
        if (bug('unfenced') || s.job === 'running') s.job = 'waiting'
      },
    }),
    lapse: on.action({
      when: (s) => s.job === 'running' && !s.isStale,
      then: (s) => {
        s.isStale = true
      },
    }),
  }),
  properties: (on) => ({ final: on.always('a completed job stays so', (s) => !s.wasDone || s.job === 'completed') }),
  done: () => true,
})
