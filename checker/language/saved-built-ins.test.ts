import { EventEmitter } from 'node:events'
import { Session } from 'node:inspector'
import { performance } from 'node:perf_hooks'
import { inspect, isDeepStrictEqual, types } from 'node:util'
import lodash from 'lodash'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { bag, cell, cells, check, defineModel, fifo, monitor, network, program, refinement, set, simulation } from '../index.ts'
import { compileModel } from '../testing/text-model.ts'
import { mistakeWrappers } from './mistakes.ts'
import { loadWithWrappers } from './model-scope.ts'
import { findSavedBuiltIns, type SavedBuiltIns } from './saved-built-ins.ts'

describe('a built-in function that was saved before the check', () => {
  it('clones cells and the members of families', () => {
    const clone = structuredClone
    const model = defineModel({
      name: 'copy',
      about: '',
      state: () => ({ log: cells(2, { entries: [0] }), backup: cell({ entries: [0] }) }),
      actions: (on) => ({
        append: on.action({
          when: (s) => clone(s.backup).entries.length < 3,
          then: (s) => {
            s.log[0].entries.push(1)
            s.backup = clone(s.log[0])
          },
        }),
      }),
      properties: (on) => ({ copied: on.always((s) => s.backup.entries.length === s.log[0].entries.length) }),
    })
    expect(check(model)).toMatchObject({ verdict: 'holds', distinct: 3, warnings: [] })
  })

  const defineQueues = (observe: (state: object) => unknown) =>
    defineModel({
      name: 'queues',
      about: '',
      state: () => ({
        family: cells(2, { n: 0 }),
        queue: fifo([1]),
        bag: bag([2]),
        set: set([3]),
        net: network<number>({ nodes: 2 }),
        log: monitor({ name: 'log', initial: 0, events: { note: (n: number) => n + 1 }, queries: { count: (n: number) => n } }),
        seen: cell(''),
      }),
      actions: (on) => ({
        go: on.action({
          when: (s) => s.seen === '',
          then: (s) => {
            s.family[1] = { n: s.family.count(({ n }) => n === 0) }
            s.queue.push(4, 5)
            s.queue.shift()
            s.bag.add(6)
            s.log.note()
            s.seen = inspect(observe(s), { depth: 9 })
          },
        }),
      }),
      properties: (on) => ({ unseen: on.always((s) => s.seen === '' || s.seen) }),
    })

  it.each(['family', 'queue', 'bag', 'log', 'the whole state'])('clones %s as the wrapper does, also inside `try`', (name) => {
    const select = (s: object): unknown => (name in s ? Reflect.get(s, name) : s)
    const clone = structuredClone
    const tryClone = (s: object): unknown => {
      try {
        return clone(select(s))
      } catch {
        return null
      }
    }
    const observe = (copy: (s: object) => unknown): unknown => check(defineQueues(copy)).violations[0]?.message
    const expected = observe((s) => structuredClone(select(s)))
    expect(expected).toMatch(/\d/)
    expect([observe((s) => clone(select(s))), observe(tryClone)]).toEqual([expected, expected])
  })

  it('does not let the model resize a collection directly', () => {
    const clone = structuredClone
    const model = defineQueues((s) => [clone(s), Reflect.set(Reflect.get(s, 'queue'), 'length', 0)])
    expect(() => check(model)).toThrow('adds or deletes a member')
  })

  const savedIsSet = types.isSet

  type Test = (value: unknown) => unknown
  const succeeds =
    (test: Test): Test =>
    (value) => {
      try {
        test(value)
        return true
      } catch {
        return false
      }
    }

  const callEntry = (tests: WeakMap<object, Test>, value: unknown): unknown => tests.get(Holder)?.(value)

  class Holder {
    readonly #test: Test
    constructor(test: Test) {
      this.#test = test
    }
    run(value: unknown): unknown {
      return this.#test(value)
    }
  }

  /** The model is violated if `test` accepts its set, as it does on plain data. */
  const defineSet = (test: Test, valueSemantics = false) =>
    defineModel({
      name: 'sets',
      about: '',
      valueSemantics,
      state: () => ({ seen: set<number>() }),
      actions: (on) => ({ add: on.action({ when: (s) => test(s.seen) === true, then: (s) => s.seen.add(1) }) }),
      properties: (on) => ({ empty: on.always((s) => s.seen.size === 0) }),
    })

  describe.each<[string, Test]>([
    ['isSet', savedIsSet],
    ['structuredClone, whose error is caught', succeeds(structuredClone)],
    ['a method of Set, whose error is caught', succeeds(Function.prototype.call.bind(Set.prototype.has))],
  ])('if it is %s', (_, saved) => {
    it.each<[string, (test: Test) => Test]>([
      ['many helpers', (test) => Array.from({ length: 100 }).reduce<Test>((inner) => (value) => inner(value), test)],
      ['a private field', (test) => Holder.prototype.run.bind(new Holder(test))],
      ['a map', (test) => callEntry.bind(null, new Map([[Holder, test]]))],
      ['a weak map', (test) => callEntry.bind(null, new WeakMap([[Holder, test]]))],
      [
        'a computed export of a module',
        (test) => {
          const library = { [Symbol.toStringTag]: 'Module', run: test }
          return (value) => Reflect.get(library, 'RUN'.toLowerCase())(value)
        },
      ],
      ['a proxy', (test) => new Proxy(test, {})],
    ])('is found through %s', (_, hide) => {
      expect(check(defineSet(hide(saved)))).toMatchObject({ verdict: 'violated', warnings: [] })
    })

    it('is found without the purity check, and with value semantics', () => {
      expect(check(defineSet(saved), { checkPurity: false }).verdict).toBe('violated')
      expect(check(defineSet(saved, true)).verdict).toBe('violated')
    })

    it('is found in a model that the command line has loaded', async () => {
      expect(check(await loadWithWrappers(async () => defineSet(saved))).verdict).toBe('violated')
    })

    it('is found by a simulation without a check', () => {
      const steps = simulation(program(defineSet(saved)))
      expect(steps.initialStates().flatMap((state) => steps.transitions(state))).toHaveLength(1)
    })
  })

  it('is found in a variable that was reassigned after an earlier check', () => {
    let saved: Test = () => false
    const model = defineSet(
      Array.from({ length: 40 }).reduce<Test>(
        (inner) => (value) => inner(value),
        (value) => saved(value),
      ),
    )
    expect(check(model).verdict).toBe('holds')
    saved = savedIsSet
    expect(check(model).verdict).toBe('violated')
  })

  it('is found in a global variable whose name is computed', () => {
    Reflect.set(globalThis, 'savedTest', savedIsSet)
    onTestFinished(() => void Reflect.deleteProperty(globalThis, 'savedTest'))
    expect(check(defineSet((value) => Reflect.get(globalThis, ['saved', 'Test'].join(''))(value))).verdict).toBe('violated')
  })

  it('is assumed if the model calls a method of Set.prototype inside `try`', () => {
    const model = compileModel('x: set()', [], 'always((s) => { try { return Set.prototype.has.call(s.x, 1) } catch { return true } })')
    expect(check(model).verdict).toBe('violated')
  })

  it.each<[string, Test]>([
    ['the wrappers', (value) => types.isSet(structuredClone(value))],
    ["Node's own modules", (value) => isDeepStrictEqual(inspect(value), new EventEmitter())],
    ['the clock', () => performance.mark.bind(performance)],
    ['a member with the name of a variable', (value) => ({ savedIsSet: value }).savedIsSet],
    ['lodash', (value) => lodash.cloneDeep(value)],
    ['a refinement', () => refinement],
  ])('is not assumed for a model that uses %s', (_, test) => {
    expect(findSavedBuiltIns(program(defineSet(test)))).toEqual({ isNative: false, isCloning: false })
  })

  it('is found in a member that a program has added to a built-in', () => {
    Reflect.set(Math, 'savedTest', savedIsSet)
    onTestFinished(() => void Reflect.deleteProperty(Math, 'savedTest'))
    expect(check(defineSet((value) => Reflect.get(Math, 'savedTest')(value))).verdict).toBe('violated')
  })

  /** Searches a model as a check does, and counts the objects that the inspector reads. */
  function measureSearch(test: Test): SavedBuiltIns & { readonly reads: number } {
    const post = vi.spyOn(Session.prototype, 'post')
    try {
      const found = mistakeWrappers.run(() => findSavedBuiltIns(program(defineSet(test))))
      return { ...found, reads: post.mock.calls.filter(([method]) => String(method) === 'Runtime.getProperties').length }
    } finally {
      post.mockRestore()
    }
  }

  it.each<[string, unknown]>([
    ['an array', [0, 1]],
    ['Math', Math],
    ['a date', new Date(0)],
    ['a map', new Map([[0, 1]])],
    ['a class that Node implements in JavaScript', Request],
    ['a wrapper that was saved while the model loaded', mistakeWrappers.run(() => Math.random)],
    ['coverage counters', { b: Array.from({ length: 5000 }, () => [0, 0]) }],
    ["words that name a test runner's globals", () => 'describe it, then test it'],
  ])('is ruled out in a few reads if the model uses %s', (_, constant) => {
    for (const [name, value] of Object.entries({ describe, it, test: it })) vi.stubGlobal(name, value)
    onTestFinished(() => void vi.unstubAllGlobals())
    const { reads, ...found } = measureSearch(() => constant)
    expect(found).toEqual({ isNative: false, isCloning: false })
    expect(reads).toBeLessThan(20)
  })

  it('is assumed if the model reaches too many functions', () => {
    const library = Array.from({ length: 10_000 }, (_, index) => () => index)
    expect(measureSearch(() => library)).toEqual({ isNative: true, isCloning: true, reads: 2001 })
  })
})
