import { linearizable } from 'counterpoint/fast-check'
import { register } from 'counterpoint/properties'
import fc from 'fast-check'
import { expect, it } from 'vitest'
import { CarefulCache, RacingCache } from './cache.ts'

/** The clients' commands. The simplest comes first, because failures shrink towards it. */
const commands = { read: fc.constant(null), write: fc.integer({ min: 1, max: 9 }) }

/** The cache starts empty, in front of a database that holds 0. */
const fromZero = { initial: 0, commands }

it('finds the stale read of a cache that races with a write, and shrinks it to the smallest program', { timeout: 60_000 }, async () => {
  const property = linearizable(register, { ...fromZero, system: (schedule) => new RacingCache(schedule(new Map([['x', 0]]), 'database')) })
  await expect(fc.assert(property)).rejects.toThrow('client 0: read, read; client 1: write 1')
})

it('finds no violation in a cache that does not fill during concurrent writes', { timeout: 60_000 }, async () => {
  await fc.assert(
    linearizable(register, { ...fromZero, system: (schedule) => new CarefulCache(schedule(new Map([['x', 0]]), 'database')) }),
  )
})
