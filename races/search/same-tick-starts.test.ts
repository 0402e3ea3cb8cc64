import range from 'lodash/range.js'
import { expect, it, onTestFinished, vi } from 'vitest'
import { checkRaces, controlled } from '../../api/races.ts'
import { raceOf } from '../testing/outcomes.ts'

/** Returns a call that logs its name before each of its awaits and after the last. */
const createCall = (name: string, awaits: number) => async (log: string[]) => {
  for (const _ of range(awaits)) await log.push(name)
  log.push(name)
}

it.each([
  [0, 3],
  [2, 2],
  [7, 4],
])('interleaves calls of %i and %i plain awaits exactly as real callers can', async (...awaits) => {
  const warn = vi.spyOn(console, 'warn').mockImplementation(() => {})
  onTestFinished(() => warn.mockRestore())
  const [a, b] = [createCall('a', awaits[0]), createCall('b', awaits[1])]
  const real = new Set<string>()
  for (const [first, second] of [
    [a, b],
    [b, a],
  ] as const)
    for (const delay of range(20)) {
      const log: string[] = []
      const running = first(log)
      for (const _ of range(delay)) await null
      await Promise.all([running, second(log)])
      real.add(log.join(''))
    }
  const searched = new Set<string>()
  await checkRaces({ setup: (): string[] => [], calls: { a, b }, check: (log) => void searched.add(log.join('')) })
  expect(searched).toEqual(real)
})

it('reports a call that overtakes a woken waiter with its offset, and replays it', { tags: 'slow' }, async () => {
  const work = controlled(async () => {}, 'work')
  const setup = () => ({ inside: 0, most: 0, waiters: [] as (() => void)[] })
  const enter = async (app: ReturnType<typeof setup>) => {
    if (app.inside > 0) await new Promise<void>((wake) => app.waiters.push(wake))
    app.most = Math.max(app.most, ++app.inside)
    await work()
    app.inside--
    app.waiters.shift()?.()
  }
  const options = { setup, calls: { a: enter, b: enter, c: enter }, check: ({ most }: { most: number }) => most === 1 }
  const { message, replay } = await raceOf(checkRaces(options))
  expect(message).toMatch(/starts, in the same tick, 1 microtask later/)
  expect((await raceOf(checkRaces({ ...options, replay }))).message).toBe(message)
})
