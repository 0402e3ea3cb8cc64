import { describe, expect, it } from 'vitest'
import { useSteppingClock } from '../../../core/testing/clock.ts'
import {
  type CheckOptions,
  type CheckResult,
  check,
  defineModel,
  type Model,
  program,
  type Trace,
  traceOfError,
  UserError,
} from '../../index.ts'
import { compileDefinition } from '../../testing/live-walks.ts'
import { expectRepeatable } from '../../testing/repeatable.ts'
import { replay } from '../../testing/replay.ts'

/** Skips the audit, which would take most of the time. */
function walk(model: Model, options: CheckOptions = {}): CheckResult {
  return check(model, { strategy: 'swarm', walks: 100, checkPurity: false, ...options })
}

function catchError(run: () => unknown): Error {
  try {
    run()
  } catch (error) {
    return error as Error
  }
  throw new Error('nothing was thrown')
}

/** A counter that goes up to 30, and then stops. */
function defineCounter(members: string, effect = ''): Model {
  return compileDefinition(`state: () => ({ n: 0, list: [] }),
    actions: (on) => ({ up: on.action({ fair: 'weak', when: (s) => s.n < 30, then: (s) => { s.n++; ${effect} } }) }), ${members}`)
}
const withProperty = (property: string, effect = ''): Model => defineCounter(`properties: (on) => ({ p: on.${property} })`, effect)

describe('the findings of swarm walks', () => {
  it.each([
    ['an invariant', 'always((s) => s.n !== 20)', 20],
    ['an invariant of the initial state', 'always((s) => s.n !== 0)', 0],
    ['a part of an invariant', "always({ one: () => true, other: (s) => s.n !== 20 || 'twenty' })", 20],
    ['a step property', "step('', (before, after) => before.n + after.n !== 39)", 20],
    ['a step property of a field', "step('', 'n', (before, after) => before + after !== 39)", 20],
    ['eventually', "eventually('', (s) => s.n === 31)", 30],
    ['leadsTo', "leadsTo('', (s) => s.n === 20, (s) => s.n === 10)", 30],
    ['alwaysEventually', "alwaysEventually('', (s) => s.n === 20)", 30],
    ['stabilizes', "stabilizes('', (s) => s.n < 30)", 30],
    ['remains', "remains('', (s) => s.n === 0, (s) => s.n !== 20)", 30],
  ])('include a violation of %s, on ordinary objects', (_, property, steps) => {
    const { verdict, violations, modelRuns } = walk(withProperty(property))
    expect({ verdict, modelRuns }).toEqual({ verdict: 'violated', modelRuns: 0 })
    expect(violations.map(({ trace }) => [trace.property, trace.strategy, trace.steps.length])).toEqual([['p', 'swarm', steps]])
  })

  it.each([
    'always((s) => s.n <= 30)',
    "step('', 'list', () => false)",
    "step('', (before, after) => before.list === after.list)",
    "eventually('', (s) => s.n === 20)",
    "leadsTo('', (s) => s.n === 10, (s) => s.n === 20)",
    "stabilizes('', (s) => s.n === 30)",
    "remains('', (s) => s.n === 1, (s) => s.n !== 20)",
  ])('include no violation of %s, which holds', (property) => {
    expect(walk(withProperty(property), { walks: 10 })).toMatchObject({
      verdict: 'inconclusive',
      limit: 'walks',
      violations: [],
      terminal: 10,
    })
  })

  it('include a violation by one member of a family of cells', () => {
    const model = compileDefinition(`state: () => ({ n: cells(2, 0) }),
      actions: (on) => ({ up: on.action({ each: ids(2), then: (s, i) => { s.n[i] = (s.n[i] + i) % 9 } }) }),
      properties: (on) => ({ grows: on.step('', 'n', (before, after) => before < after) })`)
    expect(walk(model)).toMatchObject({ verdict: 'violated', modelRuns: 0 })
  })

  it('include a step that does not refine another model', () => {
    const abstract = `const abstract = defineModel({ name: 'a', about: '', state: () => ({ n: cell(0) }), properties: () => ({}),
      actions: (on) => ({ up: on.action({ then: (s) => { s.n++ } }) }) })`
    const refine = (mapped: string): CheckResult =>
      walk(
        compileDefinition(
          `state: () => ({ n: 0 }), actions: (on) => ({ up: on.action({ when: (s) => s.n < 30, then: (s) => { s.n++ } }) }),
          properties: (on) => ({ refines: on.step('', refinement(abstract, (s) => ({ n: ${mapped} }))) })`,
          abstract,
        ),
        { walks: 3 },
      )
    expect(refine('s.n >> 1').violations).toEqual([])
    expect(refine('s.n % 20').violations[0]?.trace.steps).toHaveLength(20)
  })

  it.each([
    ['no guard holds', '', 30],
    ['the only enabled effect chooses from an empty list', 'choose(s.n > 20 ? [] : [0])', 20],
  ])('include a deadlock if %s', (_, effect, steps) => {
    const [violation] = walk(defineCounter('done: () => false', effect)).violations
    expect([violation?.property, violation?.trace.steps.length]).toEqual(['noDeadlock', steps])
  })

  it('include no deadlock at the boundary', () => {
    const result = walk(defineCounter('done: () => false, boundary: (s) => s.n < 20'), { walks: 10 })
    expect(result).toMatchObject({ violations: [], terminal: 0, outside: 10, depth: 20 })
  })

  it('include only the violated invariants of an initial state outside the boundary', () => {
    const define = (holds: boolean) =>
      defineCounter(`done: () => false, boundary: (s) => s.n > 0, properties: (on) => ({ p: on.always(() => ${holds}) })`)
    expect(walk(define(true))).toMatchObject({ violations: [], generated: 0, outside: 100 })
    expect(walk(define(false))).toMatchObject({ violations: [{ property: 'p', depth: 1 }] })
  })

  it('include a witness, which ends a witness search', () => {
    const model = withProperty('sometimes((s) => s.n === 20)')
    expect(walk(model)).toMatchObject({ walks: 100, properties: { p: { verdict: 'holds', depth: 21 } } })
    expect(walk(model, { witness: 'p' })).toMatchObject({ verdict: 'holds', walks: 1 })
  })

  it('include several violated properties if maxViolations allows it', () => {
    const model =
      compileDefinition(`state: () => ({ n: 0 }), actions: (on) => ({ set: on.action({ then: (s) => { s.n = choose([1, 2]) } }) }),
      properties: (on) => ({ one: on.always((s) => s.n !== 1), two: on.always((s) => s.n !== 2) })`)
    const { violations } = walk(model, { maxViolations: 2 })
    expect(violations.map(({ property }) => property).sort()).toEqual(['one', 'two'])
  })

  it('are the same with any clock, and differ between seeds', () => {
    const model = withProperty("always((s) => !s.list.join('').includes('01201'))", 's.list.push(choose([0, 1, 2]))')
    const { violations } = expectRepeatable(model, () => ({ strategy: 'swarm', checkPurity: false }))
    expect(replay(program(model), violations[0]?.trace as Trace).findings).toHaveLength(1)
    expect(walk(model, { seed: 2, walks: 10_000 }).violations[0]?.trace.steps).not.toEqual(violations[0]?.trace.steps)
  })
})

describe('swarm walks of a model that behaves differently on ordinary objects', () => {
  /** The engine sorts the set, so that `first` is the least element instead of the oldest. */
  const defineSorted = (property: string): Model =>
    compileDefinition(`valueSemantics: true, state: () => ({ seen: set([5]), first: cell(5) }),
      actions: (on) => ({
        add: on.action({ over: (s) => [s.first - 1], when: (s) => s.seen.size < 5, then: (s, n) => { s.seen.add(n); s.first = [...s.seen][0] } }),
      }),
      properties: (on) => ({ p: on.always((s) => ${property}) })`)

  it('find a violation that only the engine reaches', () => {
    expect(walk(defineSorted('s.first > 1')).violations[0]?.trace.steps).toHaveLength(4)
  })

  it('report no violation that only ordinary objects have', () => {
    const result = walk(defineSorted('s.first + s.seen.size === 6'), { walks: 10 })
    expect(result).toMatchObject({ verdict: 'inconclusive', violations: [], terminal: 10 })
    expect(result.modelRuns).toBeGreaterThan(0)
  })

  it('deliver messages on the machine', () => {
    const model =
      compileDefinition(`state: () => ({ n: 0, net: network({ nodes: 2, initial: [{ from: 0, to: 1, message: { z: 0, a: 0 } }] }) }),
      boundary: () => false,
      actions: (on) => ({ reply: on.receive('net', { then: (s, to, message, from) => { s.n++; s.net.send(to, from, message) } }) }),
      properties: (on) => ({ p: on.always((s) => s.n < 20) })`)
    expect(walk(model, { boundary: false }).violations[0]?.trace.steps).toHaveLength(20)
  })
})

describe('an error in a swarm walk', () => {
  const fail = "{ if (s.n === 20) throw new Error('planted'); return true }"

  it.each([
    ['an effect', defineCounter('', "if (s.n === 20) throw new Error('planted')"), 19],
    ['an invariant', withProperty(`always((s) => ${fail})`), 20],
    ['a step property', withProperty(`step('', (_, s) => ${fail})`), 20],
    ['the boundary', defineCounter(`boundary: (s) => ${fail}`), 20],
  ])('has the trace that leads to it, if %s throws it', (_, model, steps) => {
    const error = catchError(() => walk(model))
    expect(error.message).toContain('planted')
    expect(traceOfError(error)?.steps).toHaveLength(steps)
  })

  it('has its trace if it is too deep for the trial of ordinary objects', () => {
    const model = compileDefinition(`state: () => ({ n: 0 }),
      actions: (on) => ({ up: on.action({ when: (s) => s.n < 150 || s.missing.field, then: (s) => { s.n++ } }) })`)
    expect(traceOfError(catchError(() => walk(model)))?.steps).toHaveLength(150)
  })

  it('is thrown if an effect never stops choosing', () => {
    expect(() => walk(defineCounter('', 'while (s.n === 20) choose([0])'))).toThrow('more than 100 times')
  })

  it('is thrown at once if a driver has failed', () => {
    let failures = 0
    const model = defineModel({
      name: 'm',
      about: '',
      state: () => ({ n: 0 }),
      actions: (on) => ({
        up: on.action({
          then: (s) => {
            if (++s.n === 20 && failures++ === 0) throw new UserError('bad-driver', 'the driver is not deterministic')
          },
        }),
      }),
      properties: () => ({}),
    })
    expect(() => walk(model)).toThrow('the driver is not deterministic')
    expect(failures).toBe(1)
  })
})

describe('the module constants of a model', () => {
  it('stay unchanged if `state` returns the same object each time', () => {
    const initial = { n: 0 }
    const model = defineModel({
      name: 'm',
      about: '',
      state: () => initial,
      actions: (on) => ({ up: on.action({ when: (s) => s.n < 30, then: (s) => void s.n++ }) }),
      properties: (on) => ({ p: on.always((s) => s.n !== 20) }),
    })
    expect(walk(model).violations[0]?.trace.steps).toHaveLength(20)
    expect(initial).toEqual({ n: 0 })
  })

  it.each([
    ['holds one at first', 'idle', 'false'],
    ['stores one in a late step', '{ isBusy: false }', 's.n === 150'],
  ])('cause an error instead of a false violation, if a plain field %s and changes it', (_, initial, resets) => {
    const model = compileDefinition(
      `state: () => ({ n: 0, job: ${initial}, starts: 0 }),
      actions: (on) => ({
        wait: on.action({ when: (s) => s.n < 150, then: (s) => { s.n++ } }),
        reset: on.action({ when: (s) => ${resets}, then: (s) => { s.n++; s.job = idle } }),
        start: on.action({ when: (s) => s.n >= 150 && s.job === idle && s.starts === 0, then: (s) => { s.starts++; s.job.isBusy = true } }),
      }),
      properties: (on) => ({ p: on.always((s) => !s.job.isBusy || s.starts > 0) })`,
      'const idle = { isBusy: false }',
    )
    expect(() => walk(model)).toThrow('an object that was stored in job has changed')
  })
})

describe('steps that change nothing', () => {
  const defineReader = (read: string): Model =>
    compileDefinition(`state: () => ({ n: 0, isStale: false }), done: () => false,
      actions: (on) => ({
        up: on.action({ when: (s) => s.n < 30, then: (s) => { s.n++ } }),
        read: on.action({ each: ids(3), then: (s, i) => { ${read} } }),
      }),
      properties: (on) => ({ p: on.always((s) => !s.isStale) })`)

  it('do not count as steps, and end a walk without a deadlock if no others remain', () => {
    expect(walk(defineReader(''))).toMatchObject({ violations: [], generated: 100 * 31, terminal: 0 })
  })

  it('do not make a walk evaluate the guards of the same state again', () => {
    let evaluations = 0
    const model = defineModel({
      name: 'reader',
      about: 'Counts, and reads at any time',
      state: () => ({ n: 0 }),
      actions: (on) => ({
        up: on.action({ when: (s) => s.n < 30, then: (s) => void s.n++ }),
        read: on.action({ when: () => ++evaluations > 0, then: () => {} }),
      }),
      properties: () => ({}),
    })
    const { generated } = walk(model)
    expect(evaluations).toBeLessThan(generated)
  })

  it('are tried again once the state has changed', () => {
    expect(walk(defineReader('s.isStale = s.n === 25 && i === 2')).violations[0]?.trace.steps).toHaveLength(26)
  })

  it('leave the other steps of a seed unchanged', () => {
    const model = compileDefinition(`state: () => ({ digits: '' }), properties: (on) => ({ p: on.always((s) => s.digits.length < 12) }),
      actions: (on) => ({ add: on.action({ each: ids(9), then: (s, i) => { s.digits += i } }), read: on.action({ each: ids(9), then: () => {} }) })`)
    const steps = walk(model).violations[0]?.trace.steps
    expect(steps?.map(({ args }) => args).join('')).toBe('536424685664')
  })

  it('do not include one that only shares an equal object', () => {
    const model =
      compileDefinition(`state: () => ({ a: {}, b: {} }), actions: (on) => ({ share: on.action({ then: (s) => { s.b = s.a } }) }),
      properties: (on) => ({ p: on.always((s) => s.a !== s.b) })`)
    expect(walk(model).verdict).toBe('violated')
  })
})

describe('a walk whose state explodes', () => {
  it.each([
    ['an array', '[0]', '[...s.log, ...s.log, ...s.log]'],
    ['a string', "'a'", 's.log + s.log'],
    ['a cell', 'cell([])', '[s.log, s.log]'],
  ])('ends, and the result names the field, if it is %s', { tags: 'slow' }, (_, initial, grown) => {
    const model = compileDefinition(`state: () => ({ n: 0, log: ${initial} }), properties: (on) => ({ p: on.always(() => true) }),
      actions: (on) => ({ merge: on.action({ then: (s) => { if (++s.n > 100) s.log = ${grown} } }) })`)
    expect(walk(model, { walks: 4 })).toMatchObject({ verdict: 'inconclusive', limit: 'walks', growing: ['log'] })
  })

  it.each([
    [5, '({ ...entry })'],
    [16, '1'],
  ])('ends long before the heap is full, if each of %i replicas appends the logs of all', { tags: 'slow' }, (replicas, copy) => {
    const model = compileDefinition(`state: () => ({ logs: ids(${replicas}).map((by) => [{ by }]) }),
      actions: (on) => ({ sync: on.action({ then: (s) => { s.logs = s.logs.map(() => [].concat(...s.logs).map((entry) => ${copy})) } }) }),
      properties: (on) => ({ p: on.always((s) => s.logs[0].length < 2 ** 17) })`)
    expect(walk(model, { walks: 1 })).toMatchObject({ verdict: 'inconclusive', limit: 'walks', growing: ['logs'] })
  })
})

describe('the limits of swarm walks', () => {
  const endless = compileDefinition(`state: () => ({ n: 0 }), actions: (on) => ({ up: on.action({ then: (s) => { s.n++ } }) }),
    properties: (on) => ({ p: on.always((s) => s.n >= 0), early: on.sometimes((s) => s.n === 3) })`)

  it('count one state beyond maxStates, and keep the findings before it', () => {
    expect(walk(endless, { maxStates: 10 })).toMatchObject({ limit: 'states', generated: 11, properties: { early: { verdict: 'holds' } } })
  })

  it('let nothing beyond maxDepth run, even after a witness in the last state', () => {
    const model = withProperty('sometimes((s) => s.n === 19)', "if (s.n === 20) throw new Error('too deep')")
    expect(walk(model, { maxDepth: 19 })).toMatchObject({ limit: 'walks', depth: 20, properties: { p: { verdict: 'holds' } } })
  })

  it('include the time', () => {
    useSteppingClock(50)
    expect(check(endless, { strategy: 'swarm', timeMs: 1000, checkPurity: false })).toMatchObject({
      verdict: 'inconclusive',
      limit: 'time',
    })
  })

  it('include an interruption', () => {
    useSteppingClock(50)
    expect(walk(endless, { signal: AbortSignal.abort() })).toMatchObject({ verdict: 'inconclusive', limit: 'interrupted' })
  })
})
