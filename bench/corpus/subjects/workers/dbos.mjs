import { defineModel, ids, processes, waitUntil } from 'counterpoint'

export default defineModel({
  name: 'partitions',
  about: 'Executors claim the head of each partition in a transaction of its own, and then run what they have claimed',
  bugs: { 'claims-discarded': { about: 'A lock conflict on one partition discards the earlier claims', violates: 'noOrphan' } },
  state: () => ({
    status: ['ENQUEUED', 'ENQUEUED'],
    isLocked: [false, false],
    executor: processes(2, { todo: [], claimed: [] }, { respawns: true, idle: 'list', fair: 'weak' }),
  }),
  actions: (on, _, bug) => {
    const next = (s, me) => {
      me.todo.shift()
      if (me.todo.length > 0) return 'lock'
      for (const p of me.claimed) s.status[p] = 'SUCCESS'
      return 'done'
    }
    return on.steps('executor', {
      list(s, me) {
        me.todo = ids(2).filter((p) => s.status[p] === 'ENQUEUED')
        waitUntil(me.todo.length > 0)
      },
      lock(s, me) {
        const p = me.todo[0]
        if (s.isLocked[p] && bug('claims-discarded')) return 'done'
        if (s.isLocked[p] || s.status[p] !== 'ENQUEUED') return next(s, me)
        s.isLocked[p] = true
      },
      mark(s, me) {
        const p = me.todo[0]
        s.status[p] = 'PENDING'
        s.isLocked[p] = false
        if (bug('claims-discarded')) me.claimed.push(p)
        else s.status[p] = 'SUCCESS'
        return next(s, me)
      },
    })
  },
  properties: (on) => ({
    noOrphan: on.always('an executor holds each pending workflow', (s) =>
      ids(2).every((p) => s.status[p] !== 'PENDING' || s.executor.some(({ claimed }) => claimed.includes(p))),
    ),
  }),
})
