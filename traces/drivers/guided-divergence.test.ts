import { describe, expect, it } from 'vitest'
import { check, ids, type Trace } from '../../checker/index.ts'
import { raft } from '../../models/index.ts'
import { replay } from '../document/replay.ts'
import { selfContained } from '../drawing/drawable.ts'
import { withDriverProcess } from './driver-process.ts'
import type { ProtocolFamily } from './family.ts'
import type { Guide } from './guide.ts'
import { compareWithTrace } from './guided-divergence.ts'
import type { JsonObject } from './protocol.ts'
import { DriverSession } from './session.ts'
import { electionDriver } from './testing/election-command.ts'

const trace = check(raft, { bugs: ['vote-not-persisted'] }).violations[0]?.trace as Trace
const restartStep = trace.steps.findIndex(({ action }) => action === 'restart') + 1

const compare: NonNullable<ProtocolFamily['compare']> = {
  model: (state) => ids(3).map((i) => ({ vote: (state[`server[${i}]`] as JsonObject)['votedFor'] ?? null })),
  real: (nodes) => nodes.map(({ vote = null }) => ({ vote })),
}

function withSession<T>(switches: readonly string[], use: (session: DriverSession, guide: Guide) => Promise<T>): Promise<T> {
  return withDriverProcess({ driver: electionDriver(...switches) }, (process) => {
    const session = new DriverSession(process, 'raft')
    return use(session, session.family.createGuide(trace, session.driver.greeting))
  })
}

function locate(switches: readonly string[], options = {}, constants = {}, real = compare.real) {
  return withSession(switches, ({ family, driver }, guide) =>
    compareWithTrace({ family: { ...family, compare: { ...compare, real } }, driver }, trace, guide, {
      ...options,
      constants,
    }),
  )
}

describe('compareWithTrace', () => {
  it.each([[[]], [['fifo']], [['no-key']]])(
    'names the restart that a correct driver with the switches %j survives',
    { tags: 'slow' },
    async (switches) => {
      const found = await locate(switches)
      expect(found.divergence).toEqual({ step: restartStep, differences: [{ path: 'node[1].vote', before: null, after: 0 }] })
      expect(found.path?.steps.at(-1)).toMatchObject({ action: 'restart', args: [1] })
    },
  )

  it('rejects a trace whose recorded state is malformed', async () => {
    const saved = selfContained(replay(raft, trace))
    const damaged = { ...saved, initial: { ...saved.initial, 'server[0]': null } }
    await expect(withSession([], (session, guide) => compareWithTrace(session, damaged, guide, {}))).rejects.toMatchObject({
      code: 'bad-trace',
    })
  })

  it('finds nothing if the driver matches every step', async () => {
    expect(await locate(['forgets-vote'])).toMatchObject({ divergence: null })
  })

  it('ignores fields that the real nodes do not report', { tags: 'slow' }, async () => {
    expect(await locate([], {}, {}, () => ids(3).map(() => ({})))).toMatchObject({ divergence: null })
  })

  it('reports a required step that cannot be taken', async () => {
    expect((await locate([], {}, { restarts: 0 })).divergence).toEqual({ step: restartStep, differences: [] })
  })

  it('claims nothing if it reaches a limit', { tags: 'slow' }, async () => {
    expect(await locate([], { maxStates: 2 })).toMatchObject({ divergence: null, limit: 'states' })
  })
})
