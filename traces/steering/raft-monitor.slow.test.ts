import { describe, expect, it } from 'vitest'
import { checkBriefly, findFailure } from '../../cluster/testing/check.ts'
import { describeRaftObjects } from './testing/raft-clusters.ts'

const correct = describeRaftObjects('no-op')
const withState = (changes: object) => ({
  ...correct,
  runs: 1,
  raft: (node: unknown) => ({ ...correct.raft?.(node), ...changes }) as never,
})

describe('checkCluster with the option raft', () => {
  it('passes a correct library, and lists the properties that it has tested', async () => {
    const { summary, untested, warnings } = await checkBriefly(correct)
    expect([untested, warnings]).toEqual([[], []])
    expect(summary).toMatch(/Held in every run of 3 nodes: electionSafety, .*stateMachineSafety, .*voteStays, noFailure/)
  })

  it('finds a planted bug without a trace', async () => {
    const { property } = await findFailure(describeRaftObjects('commit-on-half'))
    expect(property).toBe('leaderCompleteness')
  })

  it.each([
    [2, undefined],
    [500, 'electionSafety'],
  ])('counts a leader that steps down %d ms after it has stored a later term as violating %s', async (delayMs, property) => {
    const start = ({ id }: { id: number }) => {
      const state = { role: id === 0 ? 'leader' : 'follower', term: 1, log: [], committed: 0 }
      setInterval(() => {}, 30)
      setTimeout(() => {
        Object.assign(state, { term: 2 }, id === 1 && { role: 'leader' })
        if (id === 0) setTimeout(() => Object.assign(state, { role: 'follower' }), delayMs)
      }, 10)
      return state
    }
    const outcome = checkBriefly({ start, raft: (state) => state, faults: [], runs: 1 })
    expect(await outcome.then(() => undefined).catch((error) => error.property ?? error)).toBe(property)
  })

  it('checks no property of skipProperties', async () => {
    const { property } = await findFailure({ ...describeRaftObjects('commit-on-half'), skipProperties: ['leaderCompleteness'] })
    expect(property).toMatch(/^(stateMachineSafety|committedStays)$/)
  })

  it('has a gap if no node ever shows a state', () =>
    expect(checkBriefly({ ...correct, raft: () => null, runs: 10 })).rejects.toThrow('the gap untested-property:electionSafety'))

  it('reports the properties of commits as untested if nothing is shown as committed', async () => {
    const { untested } = await checkBriefly({ ...withState({ committed: 0 }), runs: 10 })
    expect(untested).toContain('stateMachineSafety')
    expect(untested).not.toContain('electionSafety')
  })

  it.each([
    [withState({ role: 2 }), /raft returned .* for node 0: role: /],
    [withState({ log: [{ term: 1 }] }), /log\.0: expected an entry of the form \[term, value\]/],
    [withState({ committed: 1 }), /committed exceeds the log/],
    [{ ...correct, raft: (async () => ({})) as never }, /raft returned a promise/],
    [{ ...correct, raft: () => Reflect.get(undefined as never, 'role') }, /raft throws for node 0: .*return null while/],
    [{ ...correct, skipProperties: ['electionSafty'] }, /unknown "electionSafty".*electionSafety/],
  ])('rejects a malformed description (%#)', async (options, message) => {
    await expect(checkBriefly(options)).rejects.toThrow(message)
  })
})
