import { defineModel, ids, type Model } from '../../checker/index.ts'

class Job {
  owner: number
  tries = 0n

  constructor(owner: number) {
    this.owner = owner
  }
}

const urgent = { level: 'high' }

/** A model with plain fields. Its class and its constant first appear in a step, and a job is in both `queue` and `timers`. */
export const plainJobs: Model = defineModel({
  name: 'plain-jobs',
  about: 'Workers submit jobs, and a timer retries them',
  bugs: { 'retries-twice': 'A job is retried a second time' },
  state: () => ({
    worker: ids(2).map(() => ({ phase: 'idle', mode: undefined as object | undefined })),
    queue: [] as Job[],
    timers: new Map<number, Job>(),
    seen: new Set<number>(),
    recent: { b: 0, a: 0 },
  }),
  actions: (on, _, bug) => ({
    submit: on.action({
      each: ids(2),
      when: (s, i) => !s.seen.has(i),
      then: (s, i) => {
        const job = new Job(i)
        s.worker[i] = { phase: 'waiting', mode: urgent }
        s.queue.push(job)
        s.timers.set(i, job)
        s.seen.add(i)
      },
    }),
    retry: on.action({
      over: (s) => s.timers.values(),
      when: (_s, job) => job.tries < (bug('retries-twice') ? 2n : 1n),
      then: (s, job) => {
        job.tries++
        s.recent = { a: 0, b: 0 }
      },
    }),
  }),
  properties: (on) => ({
    once: on.always('a job is retried at most once', (s) => s.queue.every((job) => job.tries < 2n)),
    urgent: on.sometimes('a worker is urgent', (s) => s.worker.some(({ mode }) => mode === urgent)),
  }),
})
