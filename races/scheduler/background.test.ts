import { AsyncResource } from 'node:async_hooks'
import { setTimeout as sleep } from 'node:timers/promises'
import { describe, expect, it } from 'vitest'
import { checkRaces, controlled } from '../../api/races.ts'
import { raceOf } from '../testing/outcomes.ts'

const createStore = () => ({ jobs: [] as string[], welcomed: {} as Record<string, boolean>, count: 0, stop: (): unknown => undefined })
type Store = ReturnType<typeof createStore>

const enqueue = controlled(async (store: Store, name: string) => void store.jobs.push(name), 'enqueue')
const takeJob = controlled(async (store: Store) => store.jobs.shift() ?? null, 'takeJob')
const addUser = controlled(async (store: Store, name: string) => void Object.assign(store.welcomed, { [name]: false }), 'addUser')

async function welcomeNext(store: Store) {
  const name = await takeJob(store)
  if (name !== null && name in store.welcomed) store.welcomed[name] = true
}

/** Returns a `setup` that starts a polling loop. The store's `stop` waits for the loop's end. */
const pollEvery = (periodMs: number, poll: (store: Store) => unknown) => () => {
  const store = createStore()
  let isStopped = false
  const loop = (async () => {
    while (await sleep(periodMs).then(() => !isStopped)) await poll(store)
  })()
  store.stop = () => {
    isStopped = true
    return loop
  }
  return store
}

const signUp = (name: string) => (store: Store) => addUser(store, name).then(() => enqueue(store, name))
const signUpTooEarly = (store: Store) => enqueue(store, 'ann').then(() => addUser(store, 'ann'))
const observe = ({ jobs, welcomed, count }: Store) => ({ jobs, welcomed, count })

describe('a polling worker', () => {
  it.each([700, 2000, 10_000])(
    'can take a job too early, and otherwise finishes it, with a period of %i ms',
    { tags: 'slow' },
    async (periodMs) => {
      const options = { setup: pollEvery(periodMs, welcomeNext), observe }
      const { replay, message } = await raceOf(checkRaces({ ...options, calls: { ann: signUpTooEarly } }))
      expect(message).toContain('ann: false')
      await raceOf(checkRaces({ ...options, calls: { ann: signUpTooEarly }, replay }))
      const check = ({ welcomed }: Store) => welcomed['ann'] === true
      const result = await checkRaces({
        setup: options.setup,
        calls: { ann: (store) => enqueue(Object.assign(store, { welcomed: { ann: false } }), 'ann') },
        check,
      })
      expect(result.warnings).toEqual([])
    },
  )

  it('passes with several calls, and lets teardown wait for its loop', { tags: 'slow' }, async () => {
    const calls = { ann: signUp('ann'), bob: signUp('bob') }
    const result = await checkRaces({ setup: pollEvery(900, welcomeNext), calls, observe, teardown: ({ stop }) => stop(), schedules: 30 })
    expect(result.schedules).toBe(30)
  })

  it('may run between the calls of a serial order', { tags: 'slow' }, async () => {
    const sendBatch = (store: Store) => store.jobs.splice(0).length > 0 && store.count++
    const calls = { ann: (store: Store) => enqueue(store, 'ann'), bob: (store: Store) => enqueue(store, 'bob') }
    expect((await checkRaces({ setup: pollEvery(900, sendBatch), calls, observe })).warnings).toEqual([])
  })

  it('does not overlap a call of a serial order while its job sleeps', { tags: 'slow' }, async () => {
    async function countJob(store: Store) {
      if ((await takeJob(store)) !== null) store.count += await sleep(50, 1)
    }
    const calls = { ann: (store: Store) => enqueue(store, 'ann'), bob: (store: Store) => void store.count++ }
    expect((await raceOf(checkRaces({ setup: pollEvery(900, countJob), calls, observe }))).message).toContain('count: 1')
  })

  it('is interrupted by a call in a large default search', { tags: 'slow' }, async () => {
    const log = controlled(async () => {}, 'log')
    const slowly = (call: (store: Store) => unknown) => async (store: Store) => {
      for (let i = 0; i < 10; i++) await log()
      await call(store)
    }
    async function countJob(store: Store) {
      if ((await takeJob(store)) !== null) store.count += await log().then(() => 1)
    }
    const calls = { ann: slowly((store) => enqueue(store, 'ann')), bob: slowly((store) => store.count++) }
    expect((await raceOf(checkRaces({ setup: pollEvery(2000, countJob), calls, observe }))).message).toContain('count: 1')
  })

  it('is told from a second one in the cause of a race', async () => {
    const readJobs = controlled(async (store: Store) => store.jobs.length, 'readJobs')
    const deleteJobs = controlled(async (store: Store) => void store.jobs.splice(0), 'deleteJobs')
    const setup = () => {
      const store = createStore()
      const poll = async () => (await readJobs(store)) > 0 && deleteJobs(store).then(() => store.count++)
      for (let i = 0; i < 2; i++) setInterval(poll, 2000)
      return store
    }
    const { message } = await raceOf(checkRaces({ setup, calls: { ann: (store) => enqueue(store, 'ann') }, observe }))
    expect(message).toMatch(/^Race: background( 2)? called readJobs.*, and background( 2)? called deleteJobs/)
  })

  it('passes work on to a slower poller', async () => {
    const setup = () => {
      const store = pollEvery(1500, welcomeNext)()
      const relay = controlled(async () => store.count-- > 0 && store.jobs.push('ann'))
      setInterval(relay, 9000)
      return store
    }
    const calls = { ann: (store: Store) => addUser(store, 'ann').then(() => store.count++) }
    const result = await checkRaces({ setup, calls, check: ({ welcomed }) => welcomed['ann'], replay: 'aaa___________________________' })
    expect(result.schedules).toBe(1)
  })

  it('is stopped, and listed as untested, if it always finds work', { tags: 'slow' }, async () => {
    const tick = controlled(async (store: Store) => ++store.count)
    const { untested } = await checkRaces({ setup: pollEvery(2000, tick), calls: { ann: signUp('ann') }, observe, schedules: 1 })
    expect(untested).toContainEqual(expect.stringContaining('still found work after 100 rounds'))
  })

  it('is reported as untested if its period is too long', async () => {
    const result = await checkRaces({ setup: pollEvery(60_000, welcomeNext), calls: { ann: signUpTooEarly }, observe })
    expect(result).toMatchObject({ warnings: [], untested: [expect.stringContaining('Background timers of over 10 s')] })
  })
})

it('keeps a search exhaustive beside an unrelated interval', async () => {
  const options = { calls: { ann: (store: Store) => addUser(store, 'ann'), bob: (store: Store) => addUser(store, 'bob') }, observe }
  const { schedules } = await checkRaces({ ...options, setup: createStore })
  expect(await checkRaces({ ...options, setup: pollEvery(5000, () => {}) })).toMatchObject({ schedules, exhausted: true, untested: [] })
})

it('does not fire the distant timeout of a call while the background polls', async () => {
  const ann = (store: Store) => signUp('ann')(store).then(() => void setTimeout(() => store.count++, 3000))
  const result = await checkRaces({ setup: pollEvery(2000, () => {}), calls: { ann }, check: ({ count }) => count === 0 })
  expect(result.untested).toEqual(['No schedule fired a timeout that a call left pending; raise latency to run it.'])
})

it('repeats a schedule into which code from before setup has sent an operation', async () => {
  const maintain = AsyncResource.bind(() => void takeJob(createStore()))
  const search = (period: number) => {
    let count = 0
    const ann = (store: Store) => addUser(store, 'ann').then(() => void (++count % period === 0 && maintain()))
    return checkRaces({ setup: createStore, calls: { ann, bob: (store) => addUser(store, 'bob') }, observe })
  }
  const { schedules } = await search(Number.POSITIVE_INFINITY)
  expect(await search(4)).toMatchObject({ schedules, warnings: [], untested: [expect.stringContaining('started before setup')] })
})

it('ends a schedule although two intervals could keep overtaking their own work', { tags: 'slow' }, async () => {
  async function sweep(store: Store) {
    for (let i = 0; i < 5; i++) await takeJob(store)
  }
  function setup() {
    const store = createStore()
    for (let i = 0; i < 2; i++) setInterval(sweep, 1000, store)
    return store
  }
  const count = controlled(async (store: Store) => void store.count++, 'count')
  const result = await checkRaces({ setup, calls: { a: count, b: count }, check: (store) => store.count === 2, schedules: 20 })
  expect(result.samples).toBeGreaterThanOrEqual(20)
  expect(result.notes.join()).toContain('ahead of pending work at most 10 times')
})
