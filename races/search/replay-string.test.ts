import { expect, it } from 'vitest'
import { checkRaces, controlled } from '../../api/races.ts'
import { currentCall } from '../scheduler/context.ts'

const pause = controlled(async () => {})

function searchCounter(hasExtendedStep: boolean, replay?: string) {
  const increment = async (store: { count: number }) => {
    if (hasExtendedStep && currentCall()?.run.admitExtendedStep()) await pause()
    const { count } = store
    await pause()
    store.count = count + 1
  }
  const calls = { a: increment, b: increment }
  return checkRaces({ setup: () => ({ count: 0 }), calls, check: ({ count }) => count === 2, ...(replay && { replay }) })
}

it('marks the string of a program with extended steps, and replays it', async () => {
  const { replay } = await searchCounter(true).catch((error) => error)
  expect(replay).toMatch(/^[ab]{10}\^$/)
  await expect(searchCounter(true, replay)).rejects.toMatchObject({ replay })
})

it('replays an unmarked string without extended steps', async () => {
  const { replay } = await searchCounter(false).catch((error) => error)
  expect(replay).toMatch(/^[ab]{6}$/)
  await expect(searchCounter(true, replay)).rejects.toMatchObject({ replay })
})
