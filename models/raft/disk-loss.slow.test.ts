import { describe, expect, it } from 'vitest'
import { check } from '../../checker/index.ts'
import { raft } from './raft.ts'

const oneElection = { maxTerm: 1, maxLog: 0 }

describe('a server that rejoins with an empty disk', () => {
  it.each([0, 1])('votes twice in one term, with discard=%i', (discard) => {
    const [violation] = check(raft, { constants: { diskLoss: 1, discard }, properties: ['electionSafety'], strategy: 'bfs' }).violations
    const steps = violation?.trace.steps ?? []
    const loss = steps.findIndex(({ action }) => action === 'loseDisk')
    const receipts = steps.flatMap(({ action, args }, i) => (action === 'receive' && args[0] === steps[loss]?.args[0] ? [i] : []))
    expect([receipts.some((i) => i < loss), receipts.some((i) => i > loss)]).toEqual([true, true])
  })

  it.each([
    [1, 'holds'],
    [2, 'violated'],
  ])('gives four servers two leaders only if both voters that the majorities share forget: %i lost', (crashes, verdict) => {
    const constants = { ...oneElection, servers: 4, inFlight: 4, diskLoss: 1, crashes }
    expect(check(raft, { constants, properties: ['electionSafety'] }).verdict).toBe(verdict)
  })

  it('cannot occur without a crash, so such a check is inconclusive', () => {
    const { verdict, gaps } = check(raft, { constants: { ...oneElection, diskLoss: 1, crashes: 0 } })
    expect([verdict, gaps]).toMatchObject(['inconclusive', [{ cause: expect.stringContaining('a disk is lost only in a crash') }]])
  })
})
