import { describe, expect, it } from 'vitest'
import { effort } from '../core/testing/effort.ts'
import { checkBriefly, findFailure } from './testing/check.ts'
import { protocols } from './testing/protocols.ts'

/** The evidence against linearizability states how long its check took. */
const omitElapsed = (message: string) => message.replace(/·\s[\d.]+\sm?s\b/, '')

describe.each(Object.entries(protocols))('%s', (_, { bugs, create }) => {
  it('passes with every property tested and every fault in effect', async () => {
    const { untested, warnings, faults } = await checkBriefly({ ...create(), runs: effort(600) })
    expect([untested, warnings]).toEqual([[], []])
    expect(Object.values(faults).filter((count) => count > 0)).toHaveLength(6)
  })

  it.each(Object.entries(bugs))('with the bug %s violates %s by default, in a few steps that replay', async (bug, property) => {
    const error = await findFailure(create(bug))
    expect(error.property).toBe(property)
    expect(error.message).toMatch(/It takes [0-4] calls? and [0-3] faults?/)
    const replayed = await findFailure({ ...create(bug), replay: error.replay })
    expect(omitElapsed(replayed.message)).toBe(omitElapsed(error.message))
  })
})

it('breaks a lease that assumes equal clocks only if clock skew is enabled', async () => {
  const error = await findFailure({ ...protocols.leaseElection.create(), clockSkewMs: 2000 })
  expect(error.message).toMatch(/^oneLeader is violated.*the clock of node/s)
})
