/** Replays traces of `raft` on liferaft, which has several of the known bugs, and on coaty-raft, which has none. */
import { describe, expect, it } from 'vitest'
import { check } from '../../../checker/index.ts'
import { getOrMake } from '../../../core/get-or-make.ts'
import { raft } from '../../../models/index.ts'
import { type Replay, replay } from '../../document/replay.ts'
import { RaftCluster } from '../../replay/raft/raft-cluster.ts'
import type { Packet, RaftLibrary, RaftNode } from '../../replay/raft/raft-library.ts'
import { raftPlan } from '../../replay/raft/raft-plan.ts'
import { recordedRun } from '../../replay/recorded-run.ts'
import { type RealRun, replayOn } from '../../replay/replayer.ts'
import { hasCoaty } from './coaty-modules.ts'
import { coatyRaft, coatyRemedy } from './coaty-raft.ts'
import { hasLiferaft, liferaft, liferaftRemedy } from './liferaft.ts'
import { cases } from './testing/known-bugs.ts'

const traces = new Map<string, Replay>()

function findTrace(...bugs: readonly string[]): Replay {
  return getOrMake(traces, bugs.join(), () => {
    const [violation] = check(raft, { bugs: [...bugs] }).violations
    if (violation === undefined) throw new Error(`${bugs.join(', ')} violates no property`)
    return replay(raft, { ...violation.trace, part: violation.part })
  })
}

function replayBugs(library: RaftLibrary, ...bugs: readonly string[]): Promise<RealRun> {
  const plan = raftPlan(findTrace(...bugs))
  return replayOn(new RaftCluster(library, plan.nodes ?? 0), plan)
}

function summarize({ verdict, at, firstDifference, steps }: RealRun): { verdict: string; differsAt: number | null } {
  return { verdict, differsAt: steps[firstDifference ?? at ?? -1]?.planned.of ?? null }
}

describe.skipIf(!hasLiferaft())(`liferaft (if it is missing, ${liferaftRemedy})`, () => {
  it.each(cases.filter(({ target }) => target === 'liferaft'))(
    'gets the verdict $verdict for $bug',
    async ({ bug, verdict, differsAt }) => {
      expect(summarize(await replayBugs(liferaft(), bug))).toEqual({ verdict, differsAt })
    },
  )

  it('reports the violation and the first difference if it forgets more in a restart than the model', async () => {
    const run = await replayBugs(liferaft(), 'vote-not-persisted')
    expect(run.reason).toBe(
      'server 0 and server 2 both led term 1; the run first differed from the model at step 4: ' +
        'server 1: restart: observed follower 0, no vote, but the model predicts follower 1, no vote',
    )
    const { rows } = recordedRun(run, raftPlan(findTrace('vote-not-persisted')))
    expect(rows.filter(({ isAllowed }) => !isAllowed)).toMatchObject([
      { of: 4, text: 'server 1: restart' },
      { of: 4, text: 'server 1: term', model: '1', real: '0' },
    ])
  })

  it('matches every step if the model forgets both the term and the vote', async () => {
    const run = await replayBugs(liferaft(), 'vote-not-persisted', 'term-not-persisted')
    expect(summarize(run)).toEqual({ verdict: 'reproduced', differsAt: null })
  })

  it('records both leaders of a term in the history', async () => {
    const { reason, history } = await replayBugs(liferaft(), 'votes-counted-not-voters')
    expect(reason).toBe('server 0 and server 3 both led term 1')
    expect(history.map(({ process, type, f, value }) => [process, type, f, value])).toEqual([
      ['server 0', 'invoke', 'lead', null],
      ['server 0', 'ok', 'lead', { term: 1, log: [], requests: [] }],
      ['server 3', 'invoke', 'lead', null],
      ['server 3', 'ok', 'lead', { term: 1, log: [], requests: [] }],
    ])
  })

  it('prevents vote-decided-in-two-steps if its storage responds before the second request arrives', async () => {
    const real = liferaft()
    const library: RaftLibrary = { ...real, start: (...args) => withoutSuspension(real.start(...args)) }
    expect(summarize(await replayBugs(library, 'vote-decided-in-two-steps'))).toEqual({ verdict: 'prevented', differsAt: 7 })
  })

  it('prevents vote-without-log-check if the candidate reports term 0 for its empty log', async () => {
    const real = liferaft()
    const correctLastTerm = (packet: Packet): Packet => {
      const content = packet.content as { readonly last: { readonly index: number } }
      if (packet.from !== 2 || content.last.index > 0) return packet
      return { ...packet, content: { ...content, last: { ...content.last, term: 0 } } }
    }
    const library: RaftLibrary = {
      ...real,
      start: (self, servers, storage, send) => real.start(self, servers, storage, (packet) => send(correctLastTerm(packet))),
    }
    expect(summarize(await replayBugs(library, 'vote-without-log-check'))).toEqual({ verdict: 'prevented', differsAt: 11 })
  })

  it('conforms to a witness of leaderElected', async () => {
    const { properties } = check(raft, { constants: { servers: 2, maxTerm: 1, maxLog: 0, crashes: 0 } })
    const witness = properties['leaderElected']?.trace
    if (witness == null) throw new Error('no leader is elected')
    const plan = raftPlan(replay(raft, witness))
    expect(await replayOn(new RaftCluster(liferaft(), 2), plan)).toMatchObject({ verdict: 'conforms' })
  })
})

describe.skipIf(!hasCoaty())(`coaty-raft (if it is missing, ${coatyRemedy})`, () => {
  it.each(cases.filter(({ target }) => target === 'coaty-raft'))(
    'gets the verdict $verdict for $bug',
    async ({ bug, verdict, differsAt }) => {
      expect(summarize(await replayBugs(coatyRaft(), bug))).toEqual({ verdict, differsAt })
    },
  )
})

describe('the known bugs of raft', () => {
  it('each have a case for both libraries', () => {
    expect(cases.map(({ bug }) => bug)).toEqual(Object.keys(raft.bugs ?? {}).flatMap((bug) => [bug, bug]))
  })
})

describe('raftPlan', () => {
  it('rejects a trace whose property is not observable', () => {
    const { trace, ...rest } = findTrace('vote-not-persisted')
    expect(() => raftPlan({ ...rest, trace: { ...trace, property: 'noDeadlock' } })).toThrow(/this one violates noDeadlock/)
  })
})

/** Makes a node handle each message to completion as soon as it receives it. */
function withoutSuspension(node: RaftNode): RaftNode {
  const receive = node.receive.bind(node)
  node.receive = (packet) => {
    const handled = receive(packet)()
    return () => handled
  }
  return node
}
