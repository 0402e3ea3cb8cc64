import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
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

it('rejects a status that varies between serial runs', async () => {
  const random = seeded(1)
  const call = async (post: Post) => ({ ...(await like(post, true)), status: 200 + random(100) })
  await expect(checkRaces({ setup, calls: { ann: call, bob: call }, observe: ({ likes }) => likes })).rejects.toThrow('order differ')
})

it('reports a race whichever later run of setup throws', async () => {
  const notes = new Set<string | undefined>()
  for (let extraRuns = 0; !notes.has(undefined); extraRuns++) {
    let allowance = Number.POSITIVE_INFINITY
    const { message } = await raceOf(
      checkRaces({
        setup: () => (allowance-- > 0 ? setup() : Promise.reject(new Error('expected 201, got 429'))),
        calls: { ann: (post) => like(post, false), bob: (post) => like(post, false) },
        observe: ({ likes }) => {
          if (likes !== 2) allowance = Math.min(allowance, extraRuns)
          return likes
        },
      }),
    )
    expect(message).toContain('observed = 1')
    notes.add(/could not (\w+) .*: expected 201, got 429/.exec(message)?.[1])
  }
  expect([...notes]).toEqual(['confirm', 'finish', undefined])
})
