import { describe, expect, it } from 'vitest'
import { check, ids, type Trace } from '../../checker/index.ts'
import { raft } from '../../models/index.ts'
import { withDriverProcess } from './driver-process.ts'
import type { ProtocolFamily } from './family.ts'
import type { Guide } from './guide.ts'
import { compareWithTrace } from './guided-divergence.ts'
import type { JsonObject } from './protocol.ts'
import { replayInSession } from './replay-driver.ts'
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
    const { fallback: _, ...guide } = session.family.createGuide(trace, session.driver.greeting)
    return use(session, guide)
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

  it('gives a replay its reason if only the comparison reaches a limit', { tags: 'slow' }, async () => {
    const controller = new AbortController()
    const { result } = await withSession([], (session, guide) => {
      Object.assign(session, { family: { ...session.family, createGuide: () => guide } })
      return replayInSession(session, trace, { signal: controller.signal }, (model, options) => {
        const searched = check(model, options)
        controller.abort()
        return searched
      })
    })
    expect(result).toMatchObject({ verdict: 'not-reproduced', limit: 'interrupted', reason: expect.stringContaining('interrupted while') })
  })
})

describe('a guide with a fallback', () => {
  const replayWithFallback = (options = {}) =>
    withSession(['forgets-vote'], async (session, guide) => {
      const strict = { ...guide, constants: { ...guide.constants, restarts: 0 }, fallback: guide }
      Object.assign(session, { family: { ...session.family, createGuide: () => strict } })
      return (await replayInSession(session, trace, options, check)).result
    })

  it('is followed by its fallback once it is exhausted', { tags: 'slow' }, async () => {
    const { verdict, constants } = await replayWithFallback()
    expect([verdict, constants['restarts']]).toEqual(['reproduced', 1])
  })

  it("applies the user's constants to both, and counts the states of both against the limit", { tags: 'slow' }, async () => {
    const constants = { restarts: 0 }
    const { states, ...exhausted } = await replayWithFallback({ constants })
    expect(exhausted).toMatchObject({ verdict: 'not-reproduced', limit: null })
    expect(await replayWithFallback({ constants, maxStates: states / 2 + 1 })).toMatchObject({ limit: 'states' })
  })
})
