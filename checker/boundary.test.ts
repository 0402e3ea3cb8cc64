import { describe, expect, it } from 'vitest'
import { type CheckOptions, cell, check, defineModel, type Model, program } from './index.ts'
import { withSettings } from './settings.ts'
import { replay } from './testing/replay.ts'
import { inWebAssembly, smallMemory } from './testing/settings.ts'

/** A queue whose boundary admits three items. It has a capacity of three only once the clock has reached its last value. */
function createQueue(wrap: (value: number) => unknown): Model {
  return defineModel({
    name: 'queue',
    about: '',
    state: () => ({ size: wrap(0) as number, clock: wrap(0) as number }),
    actions: (on) => ({
      put: on.action({ then: (s) => void s.size++ }),
      tick: on.action({ when: (s) => s.clock < 20, then: (s) => void s.clock++ }),
    }),
    boundary: (s) => s.size <= 3,
    properties: (on) => ({
      bounded: on.always((s) => s.size <= 3 || s.clock < 20),
      almostBounded: on.always((s) => s.size <= 4),
      overflows: on.sometimes((s) => s.size === 4),
    }),
  })
}

describe.each([
  ['plain fields', createQueue((value) => value)],
  ['cells', createQueue(cell)],
])('an invariant of a model with %s', (_, queue) => {
  it.each<[string, CheckOptions]>([
    ['bfs', {}],
    ['bfs without the cache', { memoize: false }],
    ['bfs in WebAssembly', withSettings({ ...inWebAssembly, ...smallMemory }, {})],
    ['dfs', { strategy: 'dfs' }],
    ['random walks', { strategy: 'random' }],
    ['swarm walks', { strategy: 'swarm' }],
  ])('is checked after the step that leaves the boundary, by %s', (_, options) => {
    const [violation] = check(queue, options).violations
    expect(violation?.property).toBe('bounded')
    expect(replay(program(queue), violation?.trace as never).findings).toHaveLength(1)
  })

  it('is not checked beyond that step, nor if it is not selected', () => {
    expect(check(queue, { properties: ['almostBounded'] })).toMatchObject({ verdict: 'holds', distinct: 4 * 21 })
  })

  it.each([{}, withSettings({ ...inWebAssembly, ...smallMemory }, {})])(
    'does not lead a search for all violations further out',
    (options) => {
      const { violations, distinct } = check(queue, { ...options, properties: ['bounded'], maxViolations: 100 })
      expect([violations.length, distinct]).toEqual([1, 4 * 21 + 1])
    },
  )

  it('leaves the trace of another property replayable', () => {
    const trace = check(queue).properties['overflows']?.trace
    expect(trace?.boundary).toBe(false)
    expect(replay(program(queue, { properties: ['overflows'], boundary: false }), trace as never).findings).toHaveLength(1)
  })
})
