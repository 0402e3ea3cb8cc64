import { expect, it } from 'vitest'
import { checkRaces } from '../../api/races.ts'
import { loadSavedClock } from '../testing/saved-clock.ts'

const sleep = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms))

function measureSleep(read: () => number, ms: number, check: (elapsedMs: number) => boolean) {
  const measure = async () => {
    const start = read()
    await sleep(ms)
    return read() - start
  }
  return checkRaces({ setup: () => ({}), calls: { a: measure, b: measure }, check: (_, { a, b }) => check(Number(a)) && check(Number(b)) })
}

it.each(['Date.now', 'performance.now.bind(performance)', 'process.hrtime.bigint'])(
  'has a gap if a saved %s is read after a long sleep',
  async (saved) => {
    await expect(measureSleep(await loadSavedClock(saved), 3_600_000, () => true)).rejects.toThrow(
      /gap real-clock.*clock\.mjs:1 reads the real time/s,
    )
  },
)

it('has a gap if a library has saved the clock, unless it only logs the time', async () => {
  const search = async (library: string) => measureSleep(await loadSavedClock('Date.now', library), 3_600_000, () => true)
  await expect(search('leases')).rejects.toThrow(/gap real-clock.*the package leases reads the real time/s)
  expect((await search('pino')).gaps).toEqual([])
})

it('names a saved clock in the failure that it causes', async () => {
  const search = measureSleep(await loadSavedClock('Date.now'), 3_600_000, (elapsedMs) => elapsedMs >= 3_600_000)
  await expect(search).rejects.toThrow(/note: .*saved before the check/)
})

it('lets a short sleep pass on a saved clock', async () => {
  expect((await measureSleep(await loadSavedClock('Date.now'), 30, (elapsedMs) => elapsedMs >= 30)).gaps).toEqual([])
})

it('has no gap if the clock is looked up on each use', async () => {
  expect((await measureSleep(await loadSavedClock('() => Date.now()'), 3_600_000, (elapsedMs) => elapsedMs >= 3_600_000)).gaps).toEqual([])
})
