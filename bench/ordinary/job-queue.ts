/** A reducer over one immutable value. Almost every input of its functions is new, so the transition cache cannot help. */
import { defineModel, ids, type Model } from 'counterpoint'

type Job = { readonly status: 'queued' | 'running' | 'done' | 'dead'; readonly worker: number | null; readonly tries: number }
type Store = { readonly jobs: readonly Job[]; readonly finished: number }
type JobEvent = { readonly type: 'claim' | 'finish' | 'fail'; readonly job: number; readonly worker: number }

function reduce(store: Store, { type, job, worker }: JobEvent): Store {
  const change = (old: Job): Job =>
    type === 'claim'
      ? { ...old, status: 'running', worker, tries: old.tries + 1 }
      : { ...old, worker: null, status: type === 'finish' ? 'done' : old.tries < 2 ? 'queued' : 'dead' }
  return {
    ...store,
    jobs: store.jobs.map((old, i) => (i === job ? change(old) : old)),
    finished: store.finished + (type === 'finish' ? 1 : 0),
  }
}

function allows({ jobs }: Store, { type, job, worker }: JobEvent): boolean {
  return type === 'claim' ? jobs[job]?.status === 'queued' && !jobs.some((one) => one.worker === worker) : jobs[job]?.worker === worker
}

export const jobQueue: Model = defineModel({
  name: 'job-queue',
  about: 'A queue of jobs whose whole state is one value behind a reducer',
  constants: { jobs: 6, workers: 2 },
  state: (c) => ({ store: { jobs: ids(c.jobs).map(() => ({ status: 'queued', worker: null, tries: 0 })), finished: 0 } as Store }),
  actions: (on, c) => ({
    dispatch: on.action({
      each: (['claim', 'finish', 'fail'] as const).flatMap((type) =>
        ids(c.jobs).flatMap((job) => ids(c.workers).map((worker) => ({ type, job, worker }))),
      ),
      when: (s, event) => allows(s.store, event),
      then: (s, event) => {
        s.store = reduce(s.store, event)
      },
    }),
  }),
  properties: (on) => ({
    counted: on.always(
      'finished jobs are counted',
      (s) => s.store.jobs.filter(({ status }) => status === 'done').length === s.store.finished,
    ),
  }),
})
