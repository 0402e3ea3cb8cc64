import { describe, expect, it } from 'vitest'
import { check, type Model } from '../checker/index.ts'
import { chubby, dynamo, raft, raftLeadership } from '../models/index.ts'
import type { TraceDocument } from './document/format.ts'
import { type Replay, replay } from './document/replay.ts'
import { createLockGuide } from './drivers/chubby/guide.ts'
import { createDynamoGuide } from './drivers/dynamo/guide.ts'
import type { NodeGreeting } from './drivers/protocol.ts'
import { lockPlan } from './replay/locks/lock-plan.ts'
import { quorumPlan } from './replay/quorum/quorum-plan.ts'
import { raftPlan } from './replay/raft/raft-plan.ts'
import { planRaftScript } from './steering/raft-phases.ts'

describe('targets and drivers reject a trace that they could only seem to prevent', () => {
  it('if it has blocking read repair', () => {
    const replayed = findViolation(dynamo, { readRepair: 'blocking', R: 1, W: 1 }, 'freshReads')
    const greeting = { requests: ['read', 'write'] } as unknown as NodeGreeting
    expect(() => quorumPlan(replayed)).toThrow('readRepair=blocking')
    expect(() => createDynamoGuide(replayed.trace, greeting)).toThrow('readRepair=blocking')
  })

  it('if a failover loses a lock', () => {
    const replayed = findViolation(chubby, { lockStorage: 'async', instantDelivery: true }, 'exclusive')
    expect(() => lockPlan(replayed)).toThrow('lockStorage=consensus')
    expect(() => createLockGuide(replayed.trace)).toThrow('lockStorage=consensus')
  })

  it('if a Raft server loses its disk', () => {
    const replayed = findViolation(raft, { diskLoss: 1 }, 'electionSafety')
    expect(() => raftPlan(replayed)).toThrow('loseDisk')
    expect(() => planRaftScript(replayed.trace)).toThrow('loseDisk')
  })

  it.each([
    [{ down: 2 }, 'available', 'down=2'],
    [{ brokenLinks: 1, preVote: false }, 'undisturbed', 'brokenLinks=1'],
    [{ cuts: 1, isElected: true, preVote: false, isSticky: true }, 'undisturbed', 'isSticky=true'],
  ])('if Raft has the options %j', (constants, property, option) => {
    expect(() => planRaftScript(findViolation(raftLeadership, constants, property).trace)).toThrow(option)
  })
})

function findViolation(model: Model, constants: Readonly<Record<string, unknown>>, property: string): Replay {
  const [violation] = check(model, { constants, properties: [property], strategy: 'bfs' }).violations
  return replay(model, violation?.trace as TraceDocument)
}
