import { describe, expect, it } from 'vitest'
import {
  type CheckOptions,
  cell,
  check,
  defineModel,
  isUserError,
  type Model,
  monitor,
  program,
  type State,
  simulation,
  type Trace,
  traceOfError,
} from '../index.ts'
import { withSettings } from '../settings.ts'

type Counters = { readonly a: number; readonly b: number; readonly c: number }
const places = ['when', 'then', 'always', 'step', 'boundary', 'eventually'] as const

/** Three counters up to 6. The function at `place` throws only if they are 5, 4 and 3, which takes 12 steps. */
function modelThatThrowsIn(place: (typeof places)[number]): Model {
  const probe = (here: typeof place, { a, b, c }: Counters): true => {
    if (here === place && a === 5 && b === 4 && c === 3) throw new Error('planted')
    return true
  }
  return defineModel({
    name: 'counters',
    about: 'Three counters with a planted error',
    state: () => ({ a: cell(0), b: cell(0), c: cell(0) }),
    actions: (on) => ({
      a: on.action({ when: (s) => s.a < 6, then: (s) => void s.a++ }),
      b: on.action({ when: (s) => s.b < 6, then: (s) => void s.b++ }),
      c: on.action({ when: (s) => probe('when', s) && s.c < 6, then: (s) => void (probe('then', s) && s.c++) }),
    }),
    boundary: (s) => probe('boundary', s),
    properties: (on) => ({
      state: on.always('no error', (s) => probe('always', s)),
      ...(place === 'step' && { step: on.step('no error', (_, after) => probe('step', after)) }),
      ...(place === 'eventually' && { live: on.eventually('no error', (s) => probe('eventually', s)) }),
    }),
  })
}

function catchError(model: Model, options: CheckOptions): unknown {
  try {
    return check(model, options)
  } catch (error) {
    return error
  }
}

describe.each(places)('an error in %s', (place) => {
  const expectTrace = (options: CheckOptions): void => {
    const model = modelThatThrowsIn(place)
    const error = catchError(model, options)
    expect(isUserError(error) && error.message).toContain('planted')
    const { steps, failedStep } = traceOfError(error) as Trace
    expect(failedStep).toEqual(place === 'when' || place === 'then' ? { action: 'c', args: [], process: null } : undefined)
    const { initialStates, take } = simulation(program(model))
    let state = initialStates()[0] as State
    for (const step of steps) {
      const taken = take(state, step)
      if ('refused' in taken) expect.unreachable(taken.refused)
      state = taken.after
    }
    expect(steps).toHaveLength(12)
    expect(state).toEqual([5, 4, 3])
  }

  it.each(['bfs', 'dfs', 'random', 'pct'] as const)('has a shortest trace to the failing state under %s', { tags: 'slow' }, (strategy) =>
    expectTrace({ strategy }),
  )

  it('has a trace if WebAssembly expands the states', { tags: 'slow' }, () => {
    expectTrace(withSettings({ wasmFrom: 8, statesPerList: 0 }, {}))
  })
})

describe('an error in the event of a monitor', () => {
  const add = (count: number): number => {
    if (count === 20) throw new Error('planted')
    return count + 1
  }
  const model = defineModel({
    name: 'tally',
    about: 'A monitor rejects its 21st event',
    state: () => ({ tally: monitor({ name: 'tally', initial: 0, events: { add }, queries: {} }) }),
    actions: (on) => ({ add: on.action({ then: (s) => s.tally.add() }) }),
    properties: (on) => ({ trivial: on.always('no error', () => true) }),
  })

  it.each<[string, CheckOptions]>([
    ['bfs', {}],
    ['dfs', { strategy: 'dfs' }],
    ['random', { strategy: 'random' }],
    ['simulate', { strategy: 'simulate' }],
    ['WebAssembly', withSettings({ wasmFrom: 8, statesPerList: 0 }, {})],
  ])('has a trace to the failing step under %s', (_, options) => {
    const trace = traceOfError(catchError(model, options))
    expect(trace?.steps).toHaveLength(20)
    expect(trace?.failedStep?.action).toBe('add')
  })
})

it('an invalid option has no trace', () => {
  const error = catchError(modelThatThrowsIn('when'), { properties: ['missing'] })
  expect(isUserError(error)).toBe(true)
  expect(traceOfError(error)).toBeNull()
})
