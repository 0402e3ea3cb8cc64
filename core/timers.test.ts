import { expect, it, vi } from 'vitest'
import { settlesWithin } from './timers.ts'

it.each([
  ['fulfilled', () => Promise.resolve()],
  ['rejected', () => Promise.reject(new Error('failed'))],
])('settlesWithin is true for a %s promise, and cancels its timer', async (_, create) => {
  const cancel = vi.fn()
  expect(await settlesWithin(create(), 1, () => cancel)).toBe(true)
  expect(cancel).toHaveBeenCalledOnce()
})

it('settlesWithin is false for a promise that stays pending', async () => {
  expect(await settlesWithin(new Promise(() => {}), 1)).toBe(false)
})

it('settlesWithin waits without a limit if the timeout is infinite', async () => {
  expect(await settlesWithin(new Promise((resolve) => setTimeout(resolve, 10)), Number.POSITIVE_INFINITY)).toBe(true)
})
