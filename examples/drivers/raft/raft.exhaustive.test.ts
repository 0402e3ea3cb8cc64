import { check } from 'counterpoint'
import { checkDriver, replayOnDriver } from 'counterpoint/drivers'
import { raft } from 'counterpoint/models'
import { assert, expect, it } from 'vitest'

const cwd = import.meta.dirname
const buggy = 'node driver.mjs follower-reads-locally'
const fixed = 'node driver.mjs'

/** Two nodes and a few runs keep the example quick. Omit `constants` and `walks` for a thorough check. */
function checkRaft(driver: string) {
  return checkDriver('raft', { driver, cwd, constants: { servers: 2 }, walks: 10 })
}

it('finds the stale read of a follower, and keeps it as a regression test', { timeout: 300_000 }, async () => {
  const [violation] = (await checkRaft(buggy)).violations
  assert(violation)
  expect(violation.property).toBe('linearizable')

  expect(await replayOnDriver(violation.trace, { driver: buggy, cwd })).toMatchObject({ verdict: 'reproduced' })
  expect(await replayOnDriver(violation.trace, { driver: fixed, cwd })).toMatchObject({ verdict: 'prevented' })
})

it('passes the same check once followers refuse reads', { timeout: 300_000 }, async () => {
  expect(await checkRaft(fixed)).toMatchObject({ verdict: 'holds' })
})

it("replays the model's counterexample of a forgotten vote", { timeout: 300_000 }, async () => {
  const [violation] = check(raft, { bugs: ['vote-not-persisted'] }).violations
  assert(violation)
  // With a bound, no simulation follows the replay.
  const replay = (driver: string) => replayOnDriver(violation.trace, { driver, cwd, maxStates: 100_000 })

  expect(await replay('node driver.mjs vote-not-persisted')).toMatchObject({ verdict: 'reproduced', property: 'electionSafety' })
  expect(await replay(fixed)).toMatchObject({ verdict: 'prevented' })
})
