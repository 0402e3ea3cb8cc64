import { cell, choose, defineModel, ids, type Model, set } from 'counterpoint'

const workers = ['ada', 'bob'] as const
type Worker = (typeof workers)[number]

/** The same model as Jobs.tla, with the same names, so that one driver serves both. The queue has no counterpart of `submitted`. */
const jobs: Model = defineModel({
  name: 'jobs',
  about: 'A queue leases jobs to workers, and takes them back from a lost worker',
  constants: { jobs: { default: 4, min: 1 } },
  bugs: { 'requeues-one-job': 'only the oldest job of a lost worker returns to the queue' },
  state: () => ({
    pending: set<number>(),
    running: cell<Record<Worker, number[]>>({ ada: [], bob: [] }),
    done: set<number>(),
    submitted: set<number>(),
  }),
  actions: (on, c, bug) => ({
    Submit: on.action({
      each: ids(c.jobs, 1),
      when: (s, job) => !s.submitted.has(job),
      then: (s, job) => {
        s.submitted.add(job)
        s.pending.add(job)
      },
    }),
    Claim: on.action({
      each: workers,
      then: (s, worker) => {
        const job = choose(s.pending)
        s.pending.delete(job)
        s.running[worker].push(job)
      },
    }),
    Finish: on.action({
      each: workers,
      when: (s, worker) => s.running[worker].length > 0,
      then: (s, worker) => {
        s.done.add(s.running[worker].shift() as number)
      },
    }),
    Disconnect: on.action({
      each: workers,
      then: (s, worker) => {
        for (const job of bug('requeues-one-job') ? s.running[worker].slice(0, 1) : s.running[worker]) s.pending.add(job)
        s.running[worker] = []
      },
    }),
  }),
  properties: (on) => ({
    noJobIsLost: on.always('every submitted job is pending, running or done', (s) => {
      const running = workers.flatMap((worker) => s.running[worker])
      return [...s.submitted].every((job) => s.pending.has(job) || running.includes(job) || s.done.has(job))
    }),
  }),
})

export default jobs
