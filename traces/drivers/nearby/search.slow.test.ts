import { describe, expect, it } from 'vitest'
import { check, type Trace } from '../../../checker/index.ts'
import { raft } from '../../../models/index.ts'
import { replayOnDriver } from '../replay-driver.ts'
import { electionDriver } from '../testing/election-command.ts'

const forgottenVote = check(raft, { bugs: ['vote-not-persisted'] }).violations[0]?.trace as Trace
const correct = electionDriver()
const buggy = electionDriver('forgets-vote')

describe("the search near a model's trace", () => {
  it.each([1, 2, 3])("minimizes its counterexample to the length of the model's with seed %i", async (seed) => {
    const { trace } = await replayOnDriver(forgottenVote, { driver: buggy, seed })
    expect(trace).toMatchObject({ property: 'electionSafety', seed, steps: { length: 7 } })
  })

  it('makes the given number of runs, and repeats them with the same seed', async () => {
    const search = (seed: number) => replayOnDriver(forgottenVote, { driver: correct, runs: 10, seed })
    const first = await search(1)
    // A simulation would describe its sample.
    expect(first).toMatchObject({ verdict: 'prevented', runs: { total: 10, decisive: 10 }, limit: null, untested: [], warnings: [] })
    expect(await search(1)).toEqual(first)
    expect((await search(2)).states).not.toBe(first.states)
  })

  it("prefers the trace's property to one that is violated earlier, and names that one in a warning", async () => {
    // Every leader reports a commit index beyond its log, so the first one violates a property before there is a second.
    const driver = `${buggy} | sed -u '/"role":"leader"/s/"committed":0/"committed":1/'`
    const result = await replayOnDriver(forgottenVote, { driver })
    expect(result).toMatchObject({ property: 'electionSafety', warnings: [expect.stringContaining('also violate commitWithinLog')] })
  })

  it("reports another violation only after all runs have spared the trace's property", async () => {
    const result = await replayOnDriver(forgottenVote, { driver: electionDriver('panics'), runs: 20 })
    expect(result).toMatchObject({ verdict: 'reproduced', otherProperty: 'noFailure', runs: { total: 20 } })
  })

  it("ends at the first violation if the trace's property is not checked", async () => {
    const result = await replayOnDriver(forgottenVote, { driver: electionDriver('panics'), properties: ['noFailure'] })
    expect(result).toMatchObject({ property: 'noFailure', runs: { total: 1 } })
  })

  it.each([
    ['states', { maxStates: 5 }],
    ['time', { timeMs: 1 }],
    ['interrupted', { signal: AbortSignal.abort() }],
  ])('is inconclusive if it stops with the limit %s', async (limit, options) => {
    expect(await replayOnDriver(forgottenVote, { driver: correct, ...options })).toMatchObject({ verdict: 'not-reproduced', limit })
  })

  it.each([{ runs: 0 }, { runs: 1.5 }, { seed: 0.5 }])('rejects the options %j', async (options) => {
    await expect(replayOnDriver(forgottenVote, { driver: correct, ...options })).rejects.toMatchObject({ code: 'bad-option' })
  })
})
