import { expect, it } from 'vitest'
import { check } from '../../checker/index.ts'
import { raft } from './raft.ts'

it.each(Object.entries(raft.bugs))('finds %s with symmetry and without obsolete messages', (bug, { violates }) => {
  const { violations } = check(raft, { bugs: [bug], constants: { discard: 1 }, symmetry: true })
  expect(violations.map(({ property }) => property)).toEqual([violates])
})

it.each([
  { servers: 3, maxTerm: 1 },
  { servers: 2, maxTerm: 2, duplicates: 1, stepsDown: 1 },
])('reaches as many states of a server without obsolete messages: %o', (sizes) => {
  const [whole, reduced] = [0, 1].map((discard) => check(raft, { constants: { ...sizes, inFlight: 99, discard } }))
  expect(reduced).toMatchObject({ verdict: 'holds', warnings: [], slots: { server: whole?.slots['server'] } })
  expect(reduced?.distinct).toBeLessThan(whole?.distinct as number)
})
