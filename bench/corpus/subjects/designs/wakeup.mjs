// POCO's wakeUpAll reaches only threads that already wait, so a late worker blocks shutdown.
// https://github.com/pocoproject/poco/issues/5213
import { cell, cells, defineModel, ids } from 'counterpoint'

export default defineModel({
  name: 'wakeup',
  about: 'The main thread stops two workers',
  bugs: { 'forget-wakeup': 'The queue does not remember wakeUpAll' },
  state: () => ({ stopped: cell(false), pc: cells(2, 'loop') }),
  roles: () => ({ worker: 2, main: null }),
  display: (s) => ({ worker: s.pc.map((at) => ({ at })), main: { stopped: s.stopped } }),
  actions: (on, _, bug) => ({
    test: on.action({
      each: ids(2),
      fair: 'weak',
      when: (s, i) => s.pc[i] === 'loop',
      then: (s, i) => {
        s.pc[i] = s.stopped ? 'exited' : 'dequeue'
      },
      narrate: (before, _, i) => `worker ${i} ${before.stopped ? 'sees the stop flag and exits' : 'sees no stop flag'}`,
    }),
    wait: on.action({
      each: ids(2),
      fair: 'weak',
      when: (s, i) => s.pc[i] === 'dequeue',
      then: (s, i) => {
        s.pc[i] = s.stopped && !bug('forget-wakeup') ? 'loop' : 'asleep'
      },
      narrate: (_, after, i) => `worker ${i} ${after.pc[i] === 'asleep' ? 'sleeps on the empty queue' : 'returns at once'}`,
    }),
    stop: on.action({
      by: 'main',
      when: (s) => !s.stopped,
      then: (s) => {
        s.stopped = true
        for (const i of ids(2)) if (s.pc[i] === 'asleep') s.pc[i] = 'loop'
      },
      narrate: (before) => `main sets the stop flag; sleepers woken: ${before.pc.count((at) => at === 'asleep')}`,
    }),
  }),
  properties: (on) => ({
    shutsDown: on.leadsTo(
      'stopped workers exit',
      (s) => s.stopped,
      (s) => s.pc.every((at) => at === 'exited'),
    ),
  }),
})
