/** Compares random programs with a reference that stores no state: it reruns each path from the initial state on real objects. */
import fc from 'fast-check'
import { expect, it } from 'vitest'
import { finish } from '../core/generators.ts'
import { effort } from '../core/testing/effort.ts'
import { Machine } from './engine/machine.ts'
import { StatePropertyChecker } from './engine/state-properties.ts'
import { check, defineModel, type Model, program, type State, simulation } from './index.ts'
import { defaultSettings, withSettings } from './settings.ts'
import { comparePlainEvaluator } from './testing/plain-evaluation.ts'

// biome-ignore lint/suspicious/noExplicitAny: random programs have no static types
type Any = any

class Box {
  x: unknown = null
}
const constants: unknown[] = [{ x: 0 }, { x: 0 }, [], () => 0]
const creators = [
  ...[0, 1, -0, undefined, Number.NaN, 1n, ...constants].map((value) => () => value),
  () => ({ x: 0 }),
  () => ({ y: 0, x: 0 }),
  () => ({ x: { x: 0 }, y: { x: 0 } }),
  () => ({ 0: { x: 0 }, '~x': 0 }),
  () => [0, { x: 0 }],
  () => new Box(),
  () => new Map(),
  () => new Set([1]),
]
const fields = ['a', 'b', 'c', 'd'] as const
const createState = (): Any => ({
  a: [{ x: 0 }, { x: 0, y: 0 }],
  b: new Map([[0, new Box()]]),
  c: constants[0],
  d: { x: { x: 0 }, y: { x: 0 } },
  steps: 0,
})
const isMutable = (value: unknown) => typeof value === 'object' && value !== null && !constants.includes(value)

const place = fc.record({ field: fc.constantFrom(...fields, 'a', 'd'), path: fc.array(fc.constantFrom(0, 1, 'x', 'y'), { maxLength: 2 }) })
const statement = fc.record({
  kind: fc.constantFrom('assign', 'put', 'put', 'put', 'remove', 'reverse', 'compare', 'has', 'list', 'spread', 'move'),
  target: place,
  index: fc.nat(2),
  source: fc.oneof(place, fc.nat(creators.length - 1)),
})
const actions = fc.array(fc.array(statement, { minLength: 1, maxLength: 3 }), { minLength: 2, maxLength: 4 })

/** Programs that use single members of the record `d`, whose steps are therefore cached by those members. */
const memberPlace = fc.record({ field: fc.constant('d'), path: fc.array(fc.constantFrom('x', 'y'), { maxLength: 2 }) })
const memberStatement = fc.record({
  kind: fc.constantFrom('put', 'put', 'put', 'remove', 'compare', 'has', 'list'),
  target: memberPlace,
  index: fc.nat(2),
  source: fc.oneof(memberPlace, fc.nat(2)),
})
const memberActions = fc.array(fc.array(memberStatement, { minLength: 1, maxLength: 2 }), { minLength: 3, maxLength: 4 })

/** Follows a path of keys and positions. A position makes the result depend on insertion order. */
function read(s: Any, { field, path }: Any): Any {
  const step = (at: Any, i: Any) =>
    Array.isArray(at) || typeof i === 'string' ? at[i] : at.values ? [...at.values()][i] : Object.values(at)[i]
  return path.reduce((at: Any, i: number) => (isMutable(at) ? step(at, i) : at), s[field])
}

function run(s: Any, statements: Any[]): void {
  s.steps++
  for (const { kind, target, index, source } of statements) {
    const value = typeof source === 'number' ? creators[source]?.() : read(s, source)
    const at = kind === 'assign' ? null : read(s, target)
    const key = Array.isArray(at) ? index : ('xyw'[index] as string)
    if (kind === 'assign') s[target.field] = value
    else if (kind === 'compare' && at === value) return
    else if (kind === 'compare' || !isMutable(at)) continue
    else if (kind === 'has' || kind === 'list') {
      if (kind === 'has' ? key in at : Object.keys(at)[0] === key) return
    } else if (kind === 'spread') s[target.field] = { ...at, [key]: value }
    else if (kind === 'move' && 'x' in at) [at.x, at.y] = [at.y, at.x]
    else if (kind === 'reverse') at.reverse?.()
    else if (kind === 'remove') at.delete?.([...at.keys()][0]) ?? at.splice?.(index, 1) ?? Reflect.deleteProperty(at, key)
    else at.set?.(value, index) ?? at.add?.(value) ?? Reflect.set(at, key, value)
  }
}

/** Describes everything that a program can observe of a state. */
function observe(s: Any): string {
  const seen: unknown[] = [...constants]
  const show = (value: Any): string => {
    if (seen.includes(value)) return `#${seen.indexOf(value)}`
    if (!isMutable(value)) return Object.is(value, -0) ? '-0' : `${typeof value} ${value}`
    seen.push(value)
    const entries = value.size === undefined ? Object.entries(value) : [...value.entries()]
    return `${value.constructor.name} ${value.length}(${entries.map((entry) => entry.map(show).join(': '))})`
  }
  return show([s.steps, ...fields.map((field) => s[field])])
}

const depth = 4

function observeAllPaths(effects: Any[][], path: Any[][] = []): string[] {
  const s = createState()
  for (const statements of path) run(s, statements)
  return [observe(s), ...(path.length < depth ? effects.flatMap((next) => observeAllPaths(effects, [...path, next])) : [])]
}

function createModel(effects: Any[][], properties: (on: Any) => Any, state = createState): Model {
  return defineModel({
    name: 'random',
    about: '',
    state,
    actions: (on) => ({
      run: on.action({ each: effects.keys(), when: (s: Any) => s.steps < depth, then: (s, i) => run(s, effects[i] as Any) }),
    }),
    properties,
  })
}

it('takes every step without labels, with the same result as with them', () => {
  // The evaluator leaves a step to the labelled functions if it meets a constant that no state has held yet, even in a discarded object.
  const holdAllConstants = () => ({ ...createState(), constants: [...constants] })
  const property = fc.property(actions, (effects) => {
    expect(comparePlainEvaluator(createModel(effects, () => ({}), holdAllConstants)).declined).toBe(0)
  })
  fc.assert(property, { numRuns: effort(200) })
})

it('reaches exactly the states that JavaScript does, each once', () => {
  const property = fc.property(fc.oneof(actions, memberActions), (effects) => {
    const expected = new Set(observeAllPaths(effects))
    const model = createModel(effects, (on) => ({
      reachable: on.always((s: Any) => expected.has(observe(s)) || observe(s)),
      intact: on.step(
        'both sides of a step are states',
        (before: Any, after: Any) => expected.has(observe(before)) && expected.has(observe(after)),
      ),
    }))
    // The step property reads everything, which would hide a read set that is too small.
    for (const options of [{ properties: ['reachable' as const] }, withSettings({ tier: 'alternate' }, {}), { memoize: false }])
      expect(check(model, options)).toMatchObject({ violations: [], distinct: expected.size })
    const { initialStates, transitions, view } = simulation(program(model))
    const follow = (state: State): string[] => [
      observe(view(state)),
      ...transitions(state)
        .slice(0, 2)
        .flatMap(({ after }) => follow(after)),
    ]
    expect(initialStates().flatMap(follow)).toEqual(observeAllPaths(effects.slice(0, 2)))
  })
  fc.assert(property, { numRuns: effort(200) })
})

const observers: ((value: Any) => unknown)[] = [
  () => '',
  (value) => Object.keys(value),
  (value) => ['x' in value, 1 in value, Object.hasOwn(value, 'y'), value['~x']],
  (value) => [value instanceof Box, Array.isArray(value), Object.isFrozen(value), value.length, value.size],
  (value) => observe({ a: value }),
]
const queries = fc.array(fc.record({ place, observer: fc.nat(observers.length - 1) }), { minLength: 1, maxLength: 3 })

/** Describes some places of some states, and which of them hold the same object. */
function answer(asked: Any[], states: Any[]): string {
  const found = asked.flatMap(({ place, observer }) => states.map((s) => ({ value: read(s, place), observer })))
  const describe = ({ value, observer }: Any) => [
    found.findIndex((other) => other.value === value),
    isMutable(value) ? observers[observer]?.(value) : observe({ a: value }),
  ]
  return JSON.stringify(found.map(describe))
}

it('gives a cached property the result that it has on real objects, in any state or pair of states', () => {
  const property = fc.property(actions, fc.array(queries, { minLength: 6, maxLength: 6 }), place, (effects, lists, frozen) => {
    const model = defineModel({
      ...createModel(effects, (on) =>
        Object.fromEntries(
          lists.flatMap((asked, i) => [
            [`state${i}`, on.always((s: Any) => answer(asked, [s]))],
            [`step${i}`, on.step('observes', (before: Any, after: Any) => answer(asked, i % 2 === 0 ? [before, after] : [after, before]))],
          ]),
        ),
      ).spec,
      actions: (on: Any) => ({
        run: on.action({ each: effects.keys(), when: (s: Any) => s.steps < 2, then: (s: Any, i: number) => run(s, effects[i] as Any) }),
        freeze: on.action({
          when: (s: Any) => s.steps === 1 && isMutable(read(s, frozen)),
          then: (s: Any) => {
            s.steps++
            Object.freeze(read(s, frozen))
          },
        }),
      }),
    } as Any)
    const settings = { ...defaultSettings, tier: 'cached', partLookupFrom: 1 } as const
    const machine = new Machine(program(model), { checkPurity: false, memoize: true, splitsArrays: true, settings })
    expect(machine.program.shape.slots.map(({ name }) => name)).toContain('d.x')
    const { memo, successors } = machine
    const initial = machine.initialStates()
    finish(initial.search())
    const states = new Map([...initial].map((state) => [state.join(), Int32Array.from(state) as Int32Array]))
    for (const state of states.values())
      for (const next of memo.tiers.bypass(() => successors.evaluate(state))) states.set(next.join(), next)
    const checker = new StatePropertyChecker(machine)
    const compare = (evaluate: () => unknown) => expect(evaluate()).toEqual(memo.tiers.bypass(evaluate))
    for (const before of states.values()) {
      expect(machine.encode(machine.record(before))).toEqual(before)
      compare(() => checker.check(before))
      for (const after of states.values()) compare(() => successors.entries.actionProperties.check(before, [...after.entries()], null))
    }
  })
  fc.assert(property, { numRuns: effort(200) })
})
