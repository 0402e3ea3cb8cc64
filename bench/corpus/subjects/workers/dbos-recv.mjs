import { defineModel, processes, waitUntil } from 'counterpoint'

export default defineModel({
  name: 'recv',
  about: 'A restarted worker recovers a workflow that another still runs, and both try to receive its one message',
  bugs: { silent: 'the worker that loses the checkpoint goes on' },
  state: () => ({ isBegun: false, isRestarted: false, isConsumed: false, output: '', worker: processes(2, { got: '' }) }),
  actions: (on, _, bug) => ({
    begin: on.action({
      each: [0],
      when: (s) => !s.isBegun,
      then: (s) => {
        s.isBegun = true
      },
    }),
    restart: on.action({
      each: [1],
      when: (s) => s.isBegun && !s.isRestarted && !s.isConsumed,
      then: (s) => {
        s.isRestarted = true
      },
    }),
    ...on.steps('worker', {
      consume(s, me, i) {
        waitUntil(i === 0 ? s.isBegun : s.isRestarted)
        me.got = s.isConsumed ? 'nothing' : 'hello'
        s.isConsumed = true
      },
      finish(s, me) {
        waitUntil(bug('silent') || me.got === 'hello')
        if (s.output === '') s.output = me.got
      },
    }),
  }),
  properties: (on) => ({ agrees: on.always('the result is the message', (s) => s.output !== 'nothing') }),
  done: () => true,
})
