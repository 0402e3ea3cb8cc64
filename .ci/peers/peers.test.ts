/** Uses the integrations with Vitest and fast-check. It must compile and pass with every supported version of both. */
import 'counterpoint/vitest'
import { linearizable, walks } from 'counterpoint/fast-check'
import { recorder } from 'counterpoint/histories'
import { register } from 'counterpoint/properties'
import { checkRaces } from 'counterpoint/races'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { CarefulCache, RacingCache } from './cache.js'
import lock from './my-model.js'

test('the matchers for models pass and fail', () => {
  expect(lock).toHold()
  expect(lock).toBreak('exclusive', { bugs: ['no-test'] })
  expect(() => expect(lock).toHold({ bugs: ['no-test'] })).toThrow('exclusive')
  // @ts-expect-error: the model has no such property
  expect(() => expect(lock).toBreak('exclusiv')).toThrow('exclusiv')
})

test('the matchers for histories pass and fail', async () => {
  const record = recorder()
  const client = record.client()
  await client.call('write', 1, () => null)
  await client.call('read', null, () => 1)
  await client.call('read', null, () => null)
  expect(record).not.toBeLinearizable(register)
  expect(() => expect(record).toBeLinearizable(register)).toThrow('linearizable')
})

test('operations draw and shrink the values of an arbitrary', async () => {
  const search = checkRaces({
    setup: () => ({ sum: 0 }),
    operations: { add: [fc.integer({ min: 7, max: 9999 }), async (cell, amount) => (cell.sum = (await cell.sum) + amount)] },
    schedules: 30,
  })
  await expect(search).rejects.toThrow('add(7) → 7')
})

test('toSatisfy still accepts a predicate', () => {
  expect(1).toSatisfy(Number.isInteger)
  expect(() => expect(0.5).toSatisfy(Number.isInteger)).toThrow('to satisfy')
})

test('a failing walk is shrunk', async () => {
  const shortWalks = fc.asyncProperty(walks(lock), async (steps) => steps.length < 2)
  await expect(fc.assert(shortWalks, { seed: 1 })).rejects.toThrow(/Shrunk [1-9]/)
})

test('a race in a cache is shrunk, and a correct cache passes', async () => {
  const options = { initial: 0, commands: { read: fc.constant(null), write: fc.integer({ min: 1, max: 9 }) } }
  const racing = linearizable(register, { ...options, system: (schedule) => new RacingCache(schedule(new Map([['x', 0]]))) })
  await expect(fc.assert(racing, { seed: 1 })).rejects.toThrow('client 0: read, read; client 1: write 1')
  const careful = linearizable(register, { ...options, system: (schedule) => new CarefulCache(schedule(new Map([['x', 0]]))) })
  await fc.assert(careful, { seed: 1, numRuns: 10 })
  expect(careful.tried.programs).toBe(10)
})
