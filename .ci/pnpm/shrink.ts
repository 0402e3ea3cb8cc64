/** Uses the fast-check integration with fast-check 5. */
import assert from 'node:assert/strict'
import { linearizable, walks } from 'counterpoint/fast-check'
import { twoPhaseCommit } from 'counterpoint/models'
import { register } from 'counterpoint/properties'
import * as fc from 'fast-check'
import { CarefulCache, RacingCache } from './cache.js'

const shortWalks = fc.property(walks(twoPhaseCommit), (steps) => steps.length < 2)
await assert.rejects(fc.assert(shortWalks, { seed: 1 }), /Shrunk [1-9]/)

const options = { initial: 0, commands: { read: fc.constant(null), write: fc.integer({ min: 1, max: 9 }) } }
const racing = linearizable(register, { ...options, system: (schedule) => new RacingCache(schedule(new Map([['x', 0]]))) })
await assert.rejects(fc.assert(racing, { seed: 1 }), /client 0: read, read; client 1: write 1/)
const careful = linearizable(register, { ...options, system: (schedule) => new CarefulCache(schedule(new Map([['x', 0]]))) })
await fc.assert(careful, { seed: 1, numRuns: 10 })
assert.equal(careful.tried.programs, 10)
