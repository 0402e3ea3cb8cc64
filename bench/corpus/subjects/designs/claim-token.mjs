import { defineModel, ids } from 'counterpoint'

export default defineModel({
  name: 'claim-token',
  about: 'Workers lease a run; a reaper frees expired leases while the old attempt may live on',
  constants: { workers: 2, claims: { default: 3, isBound: true } },
  bugs: {
    'owner-by-name': {
      about: 'Ownership is tested by worker name, which two attempts of one worker share',
      source: 'https://github.com/aegra/aegra/pull/547',
    },
  },
  state: () => ({ run: { status: 'pending', owner: null, token: 0, lease: null, result: null }, attempts: [] }),
  actions: (on, c, bug) => {
    const owns = (s, a) => (bug('owner-by-name') ? s.run.owner === a.worker : s.run.owner !== null && s.run.token === a.token)
    const at = (phase) => (s) => s.attempts.filter((a) => a.phase === phase)
    return {
      claim: on.action({
        each: ids(c.workers),
        when: (s) => s.run.status === 'pending' && s.attempts.length < c.claims,
        then: (s, worker) => {
          Object.assign(s.run, { status: 'running', owner: worker, token: s.run.token + 1, lease: 'live' })
          s.attempts.push({ worker, token: s.run.token, phase: 'working' })
        },
      }),
      expire: on.action({
        when: (s) => s.run.lease === 'live',
        then: (s) => {
          s.run.lease = 'expired'
        },
      }),
      heartbeat: on.action({
        over: at('working'),
        then: (s, a) => {
          if (owns(s, a)) s.run.lease = 'live'
          else a.phase = 'leaving'
        },
      }),
      reap: on.action({
        when: (s) => s.run.status === 'running' && s.run.lease === 'expired',
        then: (s) => {
          Object.assign(s.run, { status: 'pending', owner: null, lease: null })
        },
      }),
      finalize: on.action({
        over: at('working'),
        then: (s, a) => {
          if (owns(s, a) && s.run.status === 'running') Object.assign(s.run, { status: 'finished', result: a.token })
          a.phase = 'leaving'
        },
      }),
      release: on.action({
        over: at('leaving'),
        then: (s, a) => {
          if (owns(s, a)) Object.assign(s.run, { owner: null, lease: null })
          a.phase = 'gone'
        },
      }),
    }
  },
  properties: (on) => ({
    latestWins: on.always('only the latest attempt stores a result', (s) => s.run.result === null || s.run.result === s.run.token),
    reapable: on.always('a running run has a lease', (s) => s.run.status !== 'running' || s.run.lease !== null),
    recovered: on.sometimes('a second attempt finishes', (s) => s.run.result > 1),
  }),
})
