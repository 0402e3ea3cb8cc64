import { expect, it } from 'vitest'
import { RunningJobs } from './running-jobs.ts'

it('no job begins while an exclusive job waits or runs', async () => {
  const jobs = new RunningJobs()
  const ends: (() => void)[] = []
  const begins = (...areLastTries: boolean[]): boolean[] =>
    areLastTries.map((isLastTry) => jobs.begin(() => new Promise<void>((end) => ends.push(end)), isLastTry) !== null)
  const endAll = (): Promise<void> => {
    for (const end of ends) end()
    return jobs.ended()
  }
  expect(begins(false, false, true, false)).toEqual([true, true, false, false])
  await endAll()
  expect(begins(true, false, true)).toEqual([true, false, false])
  await endAll()
  expect(begins(false, false)).toEqual([true, true])
})
