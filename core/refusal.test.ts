import { expect, it } from 'vitest'
import { isRefusalValue } from './refusal.ts'

class LockHandle {
  readonly body: unknown = this
  error(): void {}
  get status(): never {
    throw new Error('not connected')
  }
}

it.each([
  { ok: false },
  { success: false },
  { error: new Error('held') },
  { errorCode: 7 },
  { statusCode: 409 },
  { body: { error: 'held' } },
])('takes %j for a refusal', (value) => expect(isRefusalValue(value)).toBe(true))

it.each([false, null, undefined, 'error', { error: null }, { errorCode: 0 }, { status: 503, ok: false }])(
  'does not take %j for a refusal',
  (value) => expect(isRefusalValue(value)).toBe(false),
)

it('ignores methods, cycles and getters that throw', () => {
  expect(isRefusalValue(new LockHandle())).toBe(false)
  expect(isRefusalValue(Object.assign(new LockHandle(), { errorCode: 'held' }))).toBe(true)
})

it('classifies a fetch response by its status, and leaves its body readable', async () => {
  const responses = [200, 423, 500].map((status) => new Response('text', { status }))
  expect(responses.map(isRefusalValue)).toEqual([false, true, false])
  for (const response of responses) expect(await response.text()).toBe('text')
})
