import { randomUUID } from 'node:crypto'
import { describe, expect, it } from 'vitest'
import { checkRaces, controlled } from '../../api/races.ts'
import { raceOf } from '../testing/outcomes.ts'
import { containsWord, listFixtures } from './fixtures.ts'

const pause = controlled(async () => {}, 'pause')

describe('listFixtures', () => {
  it('names nested values, the entries of maps and the IDs within texts', () => {
    const app = { ann: { id: 7 }, urls: ['/users/8'], byName: new Map([['bob', 9n]]) }
    expect(Object.fromEntries(listFixtures(app))).toEqual({ 'ann.id': '7', 'urls.0': '/users/8', 'urls.0#1': '8', 'byName.bob': '9' })
  })

  it('runs no getter and no trap of a proxy', () => {
    const fail = () => expect.unreachable()
    const app = Object.defineProperty({ client: new Proxy({}, { ownKeys: fail, has: fail, get: fail }) }, 'id', {
      get: fail,
      enumerable: true,
    })
    expect(listFixtures(app).size).toBe(0)
  })
})

it.each([
  ['user:7', '7', true],
  ['17 7', '7', true],
  ['177', '7', false],
  ['7a', '7', false],
])('containsWord(%j, %j) is %s', (text, word, expected) => expect(containsWord(text, word)).toBe(expected))

let lastId = 0
describe.each([
  ['UUIDs', () => randomUUID()],
  ['serial IDs', () => ++lastId],
])('fixtures that differ only in their %s', (_, createId) => {
  const setup = () => ({ ann: { id: createId() }, bob: { id: createId() }, current: { id: createId() }, orders: [] as object[] })
  const check = (isShared: boolean) =>
    checkRaces({
      setup,
      calls: {
        async buy(app) {
          app.current = app.ann
          await pause()
          app.orders.push({ userId: (isShared ? app.current : app.ann).id })
        },
        async browse(app) {
          app.current = app.bob
          await pause()
        },
      },
      observe: (app) => app.orders,
    })

  it('are told apart by their names in the result of setup', async () => {
    expect((await raceOf(check(true))).message).toContain("observed.userId holds setup's bob.id instead of setup's ann.id.")
    expect(await check(false)).toMatchObject({ exhausted: true, warnings: [] })
  })
})

it.each([2, 3, 5])('accepts workers that claim the first of %i jobs by their random IDs', async (count) => {
  const setup = () => ({ jobs: Array.from({ length: count }, () => ({ id: randomUUID(), worker: '' })) })
  const claim = (worker: string) => async (app: ReturnType<typeof setup>) => {
    await pause()
    const job = app.jobs.filter((one) => one.worker === '').reduce((a, b) => (a.id < b.id ? a : b))
    job.worker = worker
    await pause()
    return job.id
  }
  const observe = (app: ReturnType<typeof setup>) => new Set(app.jobs.filter(({ worker }) => worker !== ''))
  for (let i = 0; i < 4; i++)
    expect(await checkRaces({ setup, calls: { a: claim('a'), b: claim('b') }, observe })).toMatchObject({ exhausted: true, warnings: [] })
})

it('tells fixtures apart that setup stores under their IDs', async () => {
  let [ann, bob, current] = ['', '', '']
  const setup = () => {
    ;[ann, bob] = [randomUUID(), randomUUID()]
    return { users: new Map([ann, bob].map((id) => [id, {}])), orders: [] as string[] }
  }
  function logIn(id: string) {
    current = id
    return pause()
  }
  const calls = { buy: (app: ReturnType<typeof setup>) => logIn(ann).then(() => app.orders.push(current)), browse: () => logIn(bob) }
  await raceOf(checkRaces({ setup, calls, observe: (app) => app.orders }))
})

it('tells apart the IDs that setup keeps only in variables', async () => {
  let ann = ''
  let bob = ''
  let current = ''
  let notes: object[] = []
  const check = (isShared: boolean) =>
    checkRaces({
      setup() {
        ;[ann, bob, current, notes] = [randomUUID(), randomUUID(), '', []]
      },
      calls: {
        async write() {
          current = ann
          await pause()
          notes.push({ userId: isShared ? current : ann })
        },
        async browse() {
          current = bob
          await pause()
        },
      },
      observe: () => notes,
    })
  expect((await raceOf(check(true))).message).toContain("observed.userId holds setup's ID bob instead of setup's ID ann.")
  expect(await check(false)).toMatchObject({ exhausted: true, warnings: [] })
})

it('accepts calls that take their IDs from a counter in a variable, in any order', async () => {
  let nextId = 1
  let orders: object[] = []
  const order = (name: string) => async () => {
    const id = nextId++
    await pause()
    orders.push({ id, name, place: orders.length })
  }
  const setup = () => {
    orders = []
  }
  expect(await checkRaces({ setup, calls: { a: order('a'), b: order('b') }, observe: () => orders })).toMatchObject({ exhausted: true })
})
