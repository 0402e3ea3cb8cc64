import { choose, defineModel, processes, waitUntil } from 'counterpoint'

export default defineModel({
  name: 'attempts',
  about: 'Workers claim one job under a lease; a supervisor requeues it when the lease has lapsed',
  constants: { workers: 2, retryLimit: 1, crashes: { default: 1, isBound: true } },
  bugs: { unfenced: { about: 'complete and fail match the job by ID and state only', violates: 'ownerSettles' } },
  state: (c) => ({
    job: { state: 'created', attempt: 0, owner: -1, settledBy: -1 },
    isLapsed: false,
    worker: processes(c.workers, { attempt: -1, isOk: true }, { respawns: true, idle: 'fetch', crashes: c.crashes, fair: 'weak' }),
  }),
  actions: (on, c, bug) => ({
    ...on.steps('worker', {
      fetch(s, me, i) {
        waitUntil(s.job.state === 'created' || s.job.state === 'retry')
        if (s.job.state === 'retry') s.job.attempt++
        s.job.state = 'active'
        s.job.owner = i
        s.isLapsed = false
        me.attempt = s.job.attempt
      },
      handle(_, me) {
        me.isOk = choose([true, false])
      },
      settle(s, me, i) {
        if (s.job.state !== 'active' || (!bug('unfenced') && s.job.attempt !== me.attempt)) return
        s.job.state = me.isOk ? 'completed' : s.job.attempt < c.retryLimit ? 'retry' : 'failed'
        s.job.settledBy = i
      },
    }),
    lapse: on.action({
      fair: 'weak',
      when: (s) => s.job.state === 'active' && !s.isLapsed,
      then: (s) => {
        s.isLapsed = true
      },
    }),
    supervise: on.action({
      fair: 'weak',
      when: (s) => s.job.state === 'active' && s.isLapsed,
      then: (s) => {
        s.job.state = s.job.attempt < c.retryLimit ? 'retry' : 'failed'
      },
    }),
  }),
  properties: (on) => ({
    ownerSettles: on.always(
      'only the current owner completes the job',
      (s) => s.job.state !== 'completed' || s.job.settledBy === s.job.owner,
    ),
    ends: on.eventually('the job ends', (s) => s.job.state === 'completed' || s.job.state === 'failed'),
  }),
})
