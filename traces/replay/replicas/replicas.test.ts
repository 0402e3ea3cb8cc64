/** Replays CRDT counterexamples on Yjs, and on test replicas that implement each of the model's bugs. */
import { describe, expect, it } from 'vitest'
import { check } from '../../../checker/index.ts'
import { growOnlyCounter, lastWriterWinsRegister } from '../../../models/index.ts'
import { replay } from '../../document/replay.ts'
import { hasYjs, yjs, yjsRemedy } from '../../targets/yjs/yjs.ts'
import { type RealRun, replayOn } from '../replayer.ts'
import { checkReplicas } from './check-replicas.ts'
import { ReplicaGroup } from './replica-group.ts'
import { kindOf, replicasPlan } from './replicas-plan.ts'
import type { Replica, ReplicatedData } from './replicated-data.ts'

const run = async (library: ReplicatedData, bug: string, constants: Record<string, number> = {}): Promise<string> => {
  const model = [lastWriterWinsRegister, growOnlyCounter].find(({ bugs }) => bug in bugs) ?? growOnlyCounter
  const { violates = '' } = model.bugs[bug] ?? {}
  const [violation] = check(model, {
    bugs: [bug],
    constants: { ...model.bugs[bug]?.constants, ...constants },
    properties: [violates],
  }).violations
  if (violation === undefined) throw new Error(`${bug} breaks nothing`)
  const plan = replicasPlan(replay(model, { ...violation.trace, part: violation.part }))
  return formatVerdict(await replayOn(new ReplicaGroup(library, kindOf(model.name), plan.nodes ?? 0), plan))
}

const formatVerdict = ({ verdict, reason }: RealRun): string => `${verdict}: ${reason}`

describe.skipIf(!hasYjs())(`yjs (if it is missing, ${yjsRemedy})`, () => {
  it.each([
    ['ties-unbroken', '1 → 0: 2: observed value 2, but the model predicts value 1'],
    ['last-message-wins', '0 → 1: 1: observed value 2, but the model predicts value 1'],
    ['clock-not-advanced', '0 → 1: 1: observed value 1, but the model predicts value 2'],
    ['merge-by-sum', '1 → 0: 2: observed value 2, but the model predicts value 3'],
    ['one-entry', '1 → 0: 1: observed value 2, but the model predicts value 1'],
  ])('prevents %s', async (bug, seen) => {
    expect(await run(yjs(), bug)).toBe(`prevented: ${seen}`)
  })

  it('loses an increment if all replicas increment the same entry', async () => {
    expect(await run(yjs('one entry'), 'one-entry')).toBe('reproduced: at the end, the replicas count 1 and 1 of 2 increments')
  })
})

describe('replicas with an injected bug', () => {
  it.each([
    ['ties-unbroken', 'in the end, replica 0 returns 1, replica 1 returns 2'],
    ['last-message-wins', 'in the end, replica 0 returns 2, replica 1 returns 1'],
    ['clock-not-advanced', '"write 1" was acknowledged, but in the end replica 1 returns 2'],
    ['merge-by-sum', 'a replica counted 3 of 2 increments'],
    ['one-entry', 'at the end, the replicas count 1 and 1 of 2 increments'],
  ])('reproduce the counterexample for %s', async (bug, seen) => {
    expect(await run(buggyLibrary(bug), bug)).toBe(`reproduced: ${seen}`)
    expect(await run(buggyLibrary('none'), bug)).toMatch(/^prevented/)
  })

  it('reproduce a counterexample with partitions and duplicates enabled', async () => {
    expect(await run(buggyLibrary('ties-unbroken'), 'ties-unbroken', { partitions: 1, duplicates: 1 })).toMatch(/^reproduced/)
  })
})

describe('checkReplicas', () => {
  it('finds no violation in a correct history', () => {
    const history = [
      { index: 0, process: 'replica 0', type: 'invoke', f: 'write', value: 1 },
      { index: 1, process: 'replica 0', type: 'ok', f: 'write', value: 1 },
      { index: 2, process: 'replica 1', type: 'invoke', f: 'read', value: null },
      { index: 3, process: 'replica 1', type: 'ok', f: 'read', value: 1 },
    ] as const
    for (const property of ['convergence', 'durability']) expect(checkReplicas(history, 'register', property).violated).toBe(false)
    const counted = history.map((event) => ({ ...event, f: event.f === 'write' ? 'increment' : 'read' }))
    for (const property of ['convergence', 'durability', 'noInventedCount'])
      expect(checkReplicas(counted, 'counter', property).violated).toBe(false)
  })
})

/** Returns a register and counter that follow the models, with one bug enabled. */
function buggyLibrary(bug: string): ReplicatedData {
  interface EncodedState {
    readonly version: Version
    readonly counts: readonly number[]
  }
  type Version = readonly [clock: number, replica: number, value: number | null]
  const makeReplica = (self: number): Replica => {
    let clock = 0
    let version: Version = [0, 0, null]
    let counts: readonly number[] = [0, 0]
    const entry = bug === 'one-entry' ? 0 : self
    const wins = (other: Version): boolean =>
      bug === 'last-message-wins' || other[0] > version[0] || (other[0] === version[0] && other[1] > version[1] && bug !== 'ties-unbroken')
    return {
      write: (value) => {
        clock += 1
        version = [clock, self, value]
      },
      increment: () => {
        counts = counts.map((count, i) => (i === entry ? count + 1 : count))
      },
      value: () => version[2],
      count: () => counts.reduce((sum, count) => sum + count, 0),
      encode: () => new TextEncoder().encode(JSON.stringify({ version, counts })),
      merge: (update) => {
        const other = JSON.parse(new TextDecoder().decode(update)) as EncodedState
        if (bug !== 'clock-not-advanced') clock = Math.max(clock, other.version[0])
        if (wins(other.version)) version = other.version
        counts = counts.map((count, i) => {
          const theirs = other.counts[i] ?? 0
          return bug === 'merge-by-sum' ? count + theirs : Math.max(count, theirs)
        })
      },
    }
  }
  return { name: 'replicas of our own', counter: 'entry per replica', makeReplica }
}
