import { defineModel } from 'counterpoint'

const each = [0, 1]

export default defineModel({
  name: 'mutex',
  about: 'Two clients hold a lock under a lease, which they refresh',
  bugs: { retake: 'a refresh takes a free lock' },
  state: () => ({ owner: -1, lastAcquirer: -1, holds: [false, false] }),
  actions: (on, _, bug) => ({
    acquire: on.action({
      each,
      when: (s, i) => !s.holds[i] && s.owner === -1,
      then: (s, i) => {
        s.holds[i] = true
        s.owner = s.lastAcquirer = i
      },
    }),
    release: on.action({
      each,
      when: (s, i) => s.holds[i],
      then: (s, i) => {
        s.holds[i] = false
        if (s.owner === i) s.owner = -1
      },
    }),
    refresh: on.action({
      each,
      when: (s, i) => s.holds[i],
      then: (s, i) => {
        if (bug('retake') && s.owner === -1) s.owner = i
        else if (s.owner !== i) s.holds[i] = false
      },
    }),
    lapse: on.action({
      when: (s) => s.owner !== -1,
      then: (s) => {
        s.owner = -1
      },
    }),
  }),
  properties: (on) => ({
    noReturn: on.always('a lock that another has held does not come back unnoticed', (s) => s.owner === -1 || s.owner === s.lastAcquirer),
  }),
})
