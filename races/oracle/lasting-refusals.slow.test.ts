import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { PGlite } from '@electric-sql/pglite'
import { describe, expect, it, onTestFinished } from 'vitest'
import { checkRaces, controlled, RaceError } from '../../api/races.ts'
import { seeded } from '../../core/random.ts'
import { raceOf } from '../testing/outcomes.ts'

const step = controlled(async () => {}, 'step')
const setup = () => ({ likes: 0 })
type Post = ReturnType<typeof setup>
const stopped = /succeeded at first, but is now refused/

async function like(post: Post, isAtomic: boolean) {
  const { likes } = post
  await step()
  post.likes = (isAtomic ? post.likes : likes) + 1
  return { status: 200 }
}

const refusals: [string, () => unknown][] = [
  ['status 429', () => ({ status: 429 })],
  ['status 503', () => ({ status: 503 })],
  ['an error', () => Promise.reject(new Error('slow down'))],
  ['false', () => false],
]

const judges = [
  ['observe', { observe: ({ likes }: Post) => likes }],
  ['a strict check', { check: ({ likes }: Post) => likes === 2 }],
  ['a check that refusals pass', { check: ({ likes }: Post) => likes !== 1 }],
] as const

describe.each(refusals)('behind a limiter that refuses with %s', (_, refuse) => {
  /** Returns the outcome of a search, and whether the limiter has refused anything. */
  async function search(limit: number, isAtomic: boolean, judge: object, limited = ['ann', 'bob']) {
    let requests = 0
    const call = (name: string) => (post: Post) => (limited.includes(name) && ++requests > limit ? refuse() : like(post, isAtomic))
    const outcome = await checkRaces({ setup, calls: { ann: call('ann'), bob: call('bob') }, ...judge }).catch((error: Error) => error)
    return { outcome, isTripped: requests > limit }
  }

  it.each(judges)('never passes racy calls with %s, at any limit', async (_, judge) => {
    for (let limit = 1, isTripped = true; isTripped; limit++) {
      const result = await search(limit, false, judge)
      isTripped = result.isTripped
      if (!(result.outcome instanceof RaceError)) expect(String(result.outcome), `limit ${limit}`).toMatch(stopped)
    }
  })

  it.each(judges)('blames the limiter and not correct calls with %s, at any limit', async (_, judge) => {
    for (let limit = 1; ; limit++) {
      const { outcome, isTripped } = await search(limit, true, judge)
      if (!isTripped) return expect(outcome).toMatchObject({ exhausted: true })
      expect(outcome, `limit ${limit}`).not.toBeInstanceOf(RaceError)
      expect(String(outcome), `limit ${limit}`).toMatch(stopped)
    }
  })

  it.each(judges)('does not blame correct calls with %s if the limiter refuses setup too', async (_, judge) => {
    for (let limit = 10; limit < 45; limit++) {
      let requests = 0
      const call = (post: Post) => (++requests > limit ? refuse() : like(post, true))
      const logIn = () => (++requests > limit ? Promise.reject(new Error('expected 201, got 429')) : setup())
      const search = checkRaces({ setup: logIn, calls: { ann: call, bob: call }, ...judge })
      await expect(search, `limit ${limit}`).rejects.toThrow(/^expected 201, got 429/)
    }
  })

  it.each([1, 6])('notices a limit of %i on the second call alone', async (limit) => {
    expect(String((await search(limit, true, { check: () => true }, ['bob'])).outcome)).toMatch(/bob succeeded at first/)
  })
})

it('notices the status 429 although the calls discard their responses', async () => {
  let requests = 0
  const server = createServer((_, response) => void step().then(() => response.writeHead(++requests > 10 ? 429 : 200).end()))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close().closeAllConnections())
  const post = async () => void (await fetch(`http://127.0.0.1:${(server.address() as AddressInfo).port}/likes`, { method: 'POST' }))
  await expect(checkRaces({ setup, calls: { ann: post, bob: post }, check: () => true })).rejects.toThrow('refused with status 429')
})

it('passes a call that is refused once by chance', async () => {
  let requests = 0
  const call = (post: Post) => (++requests === 5 ? { status: 429 } : like(post, true))
  expect(await checkRaces({ setup, calls: { ann: call, bob: call }, observe: ({ likes }) => likes })).toMatchObject({
    exhausted: true,
    warnings: [],
  })
})

it('passes calls that may pick the same random seat', async () => {
  const random = seeded(1)
  async function book(seats: Set<number>) {
    const seat = random(2)
    await step()
    return !seats.has(seat) && seats.add(seat).has(seat)
  }
  for (let i = 0; i < 100; i++)
    await checkRaces({ setup: () => new Set<number>(), calls: { ann: book, bob: book }, check: (seats) => seats.size > 0, schedules: 1 })
})

it('notices a limiter that still admits the first call of each run', async () => {
  let runs = 0
  const call = (post: Post) => (runs > 3 && post.likes > 0 ? { status: 429 } : like(post, true))
  const search = checkRaces({ setup: () => ({ likes: 0, run: runs++ }), calls: { ann: call, bob: call }, observe: ({ likes }) => likes })
  await expect(search).rejects.toThrow(stopped)
})

it('passes a call whose deadline is missed only in the serial runs with a slower clock', async () => {
  async function call(post: Post) {
    const deadline = Date.now() + 4
    await step()
    return Date.now() <= deadline && ++post.likes > 0
  }
  const result = await checkRaces({ setup, calls: { ann: call, bob: call }, observe: ({ likes }) => likes })
  expect(result.untested.join()).toContain('Time stood still')
})

it('passes a call that is refused only in the serial runs that skip IDs', async () => {
  const db = new PGlite()
  onTestFinished(() => db.close())
  await db.query('create table items (id serial primary key)')
  const calls = {
    create: async () => void (await db.query('insert into items default values')),
    get: async () => ({ status: (await db.query('select from items where id = 1')).rows.length > 0 ? 200 : 404 }),
  }
  expect(await checkRaces({ setup: () => db.query('truncate items restart identity'), calls })).toMatchObject({ exhausted: true })
})

it('reports an unconfirmed race in which a call is refused as in the serial orders', async () => {
  let [runs, hasRaced] = [0, false]
  const call = async (post: Post) => (post.likes >= 1 ? { status: 403 } : like(post, true))
  const search = checkRaces({
    setup: () => (hasRaced ? Promise.reject(new Error('expected 201, got 429')) : setup()),
    calls: { ann: call, bob: call, cy: () => ({ status: 403 }) },
    observe: ({ likes }) => {
      hasRaced = runs++ > 0 && likes > 1
      return likes
    },
  })
  expect((await raceOf(search)).message).toContain('could not confirm')
})

it('rejects a status that varies between serial runs', async () => {
  const random = seeded(1)
  const call = async (post: Post) => ({ ...(await like(post, true)), status: 200 + random(100) })
  await expect(checkRaces({ setup, calls: { ann: call, bob: call }, observe: ({ likes }) => likes })).rejects.toThrow('order differ')
})

it('reports a race whichever later run of setup throws', async () => {
  const notes = new Set<string | undefined>()
  for (let extraRuns = 0; !notes.has(undefined); extraRuns++) {
    let [runs, allowance] = [0, Number.POSITIVE_INFINITY]
    const { message } = await raceOf(
      checkRaces({
        setup: () => (allowance-- > 0 ? setup() : Promise.reject(new Error('expected 201, got 429'))),
        calls: { ann: (post) => like(post, false), bob: (post) => like(post, false) },
        observe: ({ likes }) => {
          if (runs++ > 0 && likes !== 2) allowance = Math.min(allowance, extraRuns)
          return likes
        },
      }),
    )
    expect(message).toContain('observed = 1')
    notes.add(/could not (\w+) .*: expected 201, got 429/.exec(message)?.[1])
  }
  expect([...notes]).toEqual(['confirm', 'finish', undefined])
})
