import { defineModel, processes, waitUntil } from 'counterpoint'

/** Its traces and checkpoints hold the labels, locals and crashes of processes. Its shortest counterexample has a needless crash. */
export default defineModel({
  name: 'processes',
  about: 'A worker sends a reminder in every round, and never marks it as sent',
  constants: { crashes: { default: 1, isBound: true } },
  state: (c) => ({ sent: 0, worker: processes(1, { seen: 0 }, { crashes: c.crashes, respawns: true, idle: 'send' }) }),
  actions: (on) =>
    on.steps('worker', {
      send(s, me) {
        waitUntil(s.sent < 2)
        me.seen = ++s.sent
      },
      log() {},
      sleep() {},
    }),
  properties: (on) => ({ once: on.always('the reminder is sent at most once', (s) => s.sent <= 1) }),
})
