import { defineModel, processes } from 'counterpoint'

function pop(s) {
  if (s.delayed === 0) return
  s.delayed--
  s.popped++
}

export default defineModel({
  name: 'delayed-jobs',
  about: 'A scheduler pops the jobs of one time, and deletes their list once it is empty',
  bugs: { split: 'the length is read in one command, and the list deleted in another' },
  state: () => ({ delayed: 1, popped: 0, added: 1, scheduler: processes(1, { length: 0 }) }),
  actions: (on, _, bug) => ({
    ...on.steps('scheduler', {
      pop,
      popAgain: pop,
      count(s, me) {
        me.length = s.delayed
      },
      clean(s, me) {
        if (bug('split') && me.length === 0) s.delayed = 0
      },
    }),
    enqueue: on.action({
      when: (s) => s.added < 2,
      then: (s) => {
        s.added++
        s.delayed++
      },
    }),
  }),
  properties: (on) => ({ kept: on.always('no job is lost', (s) => s.delayed + s.popped === s.added) }),
  done: (s) => s.added === 2,
})
