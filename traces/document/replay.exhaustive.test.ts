import { describe, expect, it } from 'vitest'
import { check, defineModel, ids, isUserError, type Model, network, type Strategy } from '../../checker/index.ts'
import { models } from '../../models/index.ts'
import { counters, election } from '../testing/models.ts'
import { pathOf } from '../testing/paths.ts'
import type { TraceDocument } from './format.ts'
import { replay, stepText } from './replay.ts'

const options = { bugs: ['votes-twice'], property: 'oneLeader' }

function counterexample(strategy: Strategy, property = 'oneLeader'): TraceDocument {
  const { violations } = check(election, { bugs: ['votes-twice'], properties: [property], strategy })
  return violations[0]?.trace as TraceDocument
}

function replayError(model: Model, trace: TraceDocument): string {
  try {
    replay(model, trace)
  } catch (error) {
    expect(isUserError(error) && error.code).toBe('bad-trace')
    expect((error as Error).message).not.toContain('\n')
    return (error as Error).message
  }
  throw new Error('fits')
}

describe('replay', () => {
  it.each(['bfs', 'dfs', 'random', 'pct'] as const)('confirms the violation found by %s', (strategy) => {
    const trace = counterexample(strategy)
    const { states, transitions, finding } = replay(election, trace)
    expect(transitions).toHaveLength(trace.steps.length)
    expect(states).toHaveLength(trace.steps.length + 1)
    expect(finding).toMatchObject({ property: 'oneLeader', kind: 'always', message: trace.message })
  })

  it('confirms the violations and witnesses of every built-in model', () => {
    for (const model of models) {
      const { properties } = check(model, { maxStates: 2000 })
      for (const { trace } of Object.values(properties)) if (trace) expect(replay(model, trace).finding?.property).toBe(trace.property)
    }
  })

  it('confirms violations of a step property, of a named part and in the initial state', () => {
    const steps: [string, number][] = [
      ['raise', 1],
      ['raise', 1],
      ['raise', 1],
    ]
    expect(replay(counters, pathOf(counters, { property: 'goals' }, steps)).finding).toMatchObject({
      part: 'others',
      message: 'another counter is there',
    })
    const jump = pathOf(counters, { property: 'slowly' }, [['raise', 0], ['jump']])
    expect(replay(counters, jump).finding).toMatchObject({ kind: 'step', message: 'n[0]: from 1 to 3' })
    const none = pathOf(counters, { property: 'goals', constants: { goal: 0 } }, [])
    expect(replay(counters, none).finding?.part).toBe('zero')
  })

  it('returns no finding if the violation no longer occurs', () => {
    const fixed = pathOf(election, { ...options, bugs: [] }, [['timeout', 0]])
    expect(replay(election, fixed).finding).toBeNull()
    const part = {
      ...pathOf(counters, { property: 'goals' }, [
        ['raise', 0],
        ['raise', 0],
        ['raise', 0],
      ]),
      part: 'others',
    }
    expect(replay(counters, part).finding).toBeNull()
  })
})

describe('replay of a trace that no longer fits the model', () => {
  const trace = pathOf(election, options, [
    ['timeout', 0],
    ['timeout', 1],
    ['timeout', 2],
  ])
  const again = '; run counterpoint check MODEL --out FILE to write a new one'
  const unfit = 'model election no longer allows this trace: '

  it('rejects a step with an unknown action', () => {
    const steps = trace.steps.map((step, i) => (i === 1 ? { ...step, action: 'elect' } : step))
    expect(replayError(election, { ...trace, steps })).toBe(`${unfit}step 2, elect(1), is not possible: unknown action elect${again}`)
  })

  it('rejects a step that is not enabled', () => {
    const steps = [...trace.steps, ...trace.steps]
    expect(replayError(election, { ...trace, steps })).toMatch(
      /: step 4, timeout\(0\), is not possible: action timeout is not enabled with these arguments; run counterpoint check/,
    )
    const odd = [{ action: 'timeout', args: [7], process: 7 }]
    expect(replayError(election, { ...trace, steps: odd })).toContain(
      'step 1, timeout(7), is not possible: action timeout is not enabled with these arguments',
    )
  })

  it('rejects a step that leaves the boundary', () => {
    const bounded: Model = {
      ...election,
      spec: { ...election.spec, boundary: (s) => (s['server'] as { role: string }[])[1]?.role === 'follower' },
    }
    expect(replayError(bounded, trace)).toContain('step 2, timeout(1), is not possible: it leaves the boundary')
  })

  it('rejects an unknown or invalid constant, bug or property', () => {
    expect(replayError(election, { ...trace, constants: { ...trace.constants, node: 3 } })).toBe(
      `${unfit}model election: unknown constant "node"; did you mean "nodes"?${again}`,
    )
    expect(replayError(election, { ...trace, constants: { ...trace.constants, nodes: 99 } })).toContain(
      'model election no longer allows this trace: model election: nodes must be 1 to 9, got 99',
    )
    expect(replayError(election, { ...trace, bugs: ['votes-thrice'] })).toContain('unknown bug "votes-thrice"')
    expect(replayError(election, { ...trace, property: 'oneLeaders' })).toContain('unknown property "oneLeaders"')
    expect(replayError(election, { ...trace, kind: 'step' })).toContain('property oneLeader is now of kind always, but step in the trace')
  })

  it('rejects a changed initial state and names the slot', () => {
    const started = { ...trace.initial, 'server[1]': { role: 'leader' } }
    expect(replayError(election, { ...trace, initial: started })).toBe(
      `${unfit}its initial state is not one of the model's: server[1] is {role: leader} in the trace, now {role: follower, term: 0, votedFor: null, votes: []}${again}`,
    )
    const { 'server[2]': _, ...fewer } = trace.initial
    expect(replayError(election, { ...trace, initial: fewer })).toContain('the trace has no slot server[2]')
    expect(replayError(election, { ...trace, initial: { ...trace.initial, clock: 0 } })).toContain('the model has no slot clock')
  })

  it('rejects a trace of another model', () => {
    expect(replayError(counters, trace)).toBe('the trace belongs to model election, not counters')
  })

  it('propagates an exception thrown by the model', () => {
    const broken = defineModel({
      name: 'broken',
      about: 'throws',
      state: () => ({ net: network<string>({ nodes: 2 }) }),
      actions: (on) => ({
        go: on.action({
          each: ids(2),
          then: () => {
            throw new Error('oops')
          },
        }),
      }),
      properties: (on) => ({ fine: on.always('fine', () => true) }),
    })
    const step = { action: 'go', args: [0], process: 0 }
    const initial = { 'net.inbox[0]': [], 'net.inbox[1]': [] }
    expect(() => replay(broken, { ...trace, model: 'broken', constants: {}, bugs: [], property: 'fine', initial, steps: [step] })).toThrow(
      'action go of model broken threw: oops',
    )
  })
})

describe('stepText', () => {
  it('formats the action and its arguments, truncating long ones', () => {
    expect(stepText({ action: 'stop', args: [] })).toBe('stop()')
    expect(stepText({ action: 'receive', args: [1, { from: 0, message: { kind: 'ping' } }] })).toBe('receive(1, {from: 0, message: ping})')
    expect(stepText({ action: 'put', args: ['x'.repeat(100)] }, 20)).toBe(`put(${'x'.repeat(19)}…)`)
  })
})
