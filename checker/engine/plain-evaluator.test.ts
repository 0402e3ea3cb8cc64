import { EventEmitter } from 'node:events'
import { produce } from 'immer'
import { describe, expect, it, vi } from 'vitest'
import { bag, cell, check, choose, defineModel, fifo, ids, type Model, monitor, network, set } from '../index.ts'
import { withSettings } from '../settings.ts'
import { comparePlainEvaluator } from '../testing/plain-evaluation.ts'

// biome-ignore lint/suspicious/noExplicitAny: the tables below hold states of many shapes
type Any = any
type Effect = (s: Any) => unknown

function createModel(state: () => object, actions: (on: Any) => Any, more: object = {}): Model {
  return defineModel({ name: 'plain', about: '', state, actions, properties: (on) => ({ any: on.always(() => true) }), ...more })
}

/** A model whose effects run in any order, `depth` times in all. */
function interleave(state: () => object, effects: Effect[], depth = 4, more: object = {}): Model {
  const actions = (on: Any) => ({
    run: on.action({
      each: effects.keys(),
      when: (s: Any) => s.at < depth,
      then: (s: Any, i: number) => {
        s.at++
        effects[i]?.(s)
      },
    }),
  })
  return createModel(() => Object.assign(state(), { at: 0 }), actions, more)
}

function memoizeByIdentity(select: Effect): Effect {
  const results = new Map()
  return (key) => results.get(key) ?? results.set(key, select(key)).get(key)
}

class Secret {
  readonly #items: object[]
  constructor(items: object[] = []) {
    this.#items = items
  }
  list() {
    return this.#items
  }
}
const codecs = { Secret: { is: (x: object) => x instanceof Secret, encode: (x: Secret) => x.list(), decode: (x: []) => new Secret(x) } }
const hostileKeys = ['"]); throw 1; (["', '\\', '\n\u2028', '`', '*/', '~map', '']

describe('evaluation without labels', () => {
  it.each<[string, () => object, Effect[]]>([
    ['dates and errors', () => ({ a: new Date(0), b: null }), [(s) => s.a.setTime(s.at), (s) => (s.b = new RangeError(`${s.at}`))]],
    ['holes', () => ({ a: [0] }), [(s) => s.a.length++, (s) => s.a.push(undefined), (s) => delete s.a[0], (s) => (s.a[-1] = s.at)]],
    [
      'shared objects that move',
      () => ({ a: [{ n: 0 }], b: new Map(), c: new Set() }),
      [(s) => s.a.unshift({ n: s.at }), (s) => s.b.set(s.a.at(-1), s.a[0]).set('all', s.a), (s) => s.c.add(s.a.shift())],
    ],
    [
      'a new class in a dropped object',
      () => ({ a: [{ n: 0 }] }),
      [(s) => s.a.push({ n: 0 }), (s) => Object.assign(s.a.pop() ?? {}, { n: new URL('a:') })],
    ],
    ['cycles', () => ({ a: { next: null } }), [(s) => (s.a = { next: s.a }), (s) => (s.a.next = s.a), (s) => (s.a = s.a.next ?? s.a)]],
    ['symbol keys', () => ({ a: new EventEmitter() }), [(s) => s.a.setMaxListeners(s.at), (s) => (s.a = new EventEmitter())]],
    ['codecs', () => ({ a: new Secret(), b: { n: 0 } }), [(s) => s.a.list().push(s.b), (s) => s.b.n++, (s) => (s.a = new Secret())]],
    ['references to the state', () => ({ a: { n: 0 }, b: 0 }), [(s) => (s.a.s = s), (s) => s.a.s && s.a.s.b++, (s) => delete s.a.s]],
    ['references to a state with slots', () => ({ a: { n: 0 }, b: cell(0) }), [(s) => (s.a.s = s), (s) => s.a.s && s.a.s.b++]],
    ['choices', () => ({ a: [{ n: 0 }, { n: 0 }] }), [(s) => (choose<Any>(s.a).n = choose([0, -0, 0])), (s) => s.a.pop()]],
    ['choices from a slot', () => ({ a: null, b: fifo([{ n: 0 }, { n: 9 }]) }), [(s) => (s.a = choose(s.b)), (s) => s.b.push({ n: s.at })]],
    [
      'cells and sets',
      () => ({ a: [0], b: cell({ n: 0 }), c: set() }),
      [(s) => s.a.push(s.b.n++), (s) => s.c.add(s.a.length), (s) => (s.a = [...s.c])],
    ],
    [
      'a monitor',
      () => ({
        a: [0],
        b: monitor({ name: 'sum', initial: 0, events: { add: (x: number, n: number) => x + n }, queries: { sum: Number } }),
      }),
      [(s) => s.b.add(s.a.length), (s) => s.a.push(s.b.sum)],
    ],
    [
      'keys that look like code',
      () => ({ a: Object.fromEntries(hostileKeys.map((key) => [key, 0])), b: JSON.parse('{ "__proto__": 0 }') }),
      [...hostileKeys.map((key) => (s: Any) => s.a[key]++), (s) => Reflect.set(s.b, '__proto__', s.at)],
    ],
  ])('takes every step with %s', { tags: 'slow' }, (_, state, effects) => {
    expect(comparePlainEvaluator(interleave(state, effects, effects.length > 3 ? 2 : 4, { codecs })).declined).toBe(0)
  })

  it('takes every step with the objects that immer freezes', () => {
    const effects: Effect[] = [(s) => (s.a = produce(s.a, (a: Any) => void a[0].n++)), (s) => (s.a = [...s.a, { n: 0 }])]
    expect(comparePlainEvaluator(interleave(() => ({ a: [{ n: 0 }, { n: 0 }] }), effects, 6)).declined).toBe(0)
  })

  it.each([{ drops: 1, partitions: 1 }, { order: 'fifo' as const, duplicates: 1 }, { duplicates: Number.POSITIVE_INFINITY }])(
    'takes every step beside a network and a bag: %o',
    (options) => {
      const model = createModel(
        () => ({ kept: null, jobs: bag([{ n: 0 }, { n: 0 }, { n: 1 }]), net: network({ nodes: 2, ...options }) }),
        (on) => ({
          send: on.action({
            over: (s: Any) => s.jobs,
            then: (s: Any, job: Any) => {
              s.jobs.remove(job)
              s.net.send(0, 1, { seen: new Set([job.n]) })
            },
          }),
          keep: on.receive('net', { then: (s: Any, _: number, message: Any) => void Object.assign(s, { kept: message.seen.add(2) }) }),
        }),
      )
      expect(comparePlainEvaluator(model).declined).toBe(0)
    },
  )

  it('takes every step if the process forbids code generation', ({ onTestFinished }) => {
    const construct = vi.fn(() => {
      throw new EvalError('Code generation from strings disallowed for this context')
    })
    vi.stubGlobal('Function', new Proxy(Function, { construct }))
    onTestFinished(() => void vi.unstubAllGlobals())
    expect(comparePlainEvaluator(interleave(() => ({ a: { n: 0 } }), [(s) => s.a.n++], 200))).toEqual({ states: 201, declined: 0 })
    expect(construct).toHaveBeenCalled()
  })

  it.each<Effect>([(s) => (s.a[-1] = 1), (s) => Object.seal(s.a)])('does not attribute %s to the next effect on that array', (effect) => {
    const effects: Effect[] = [(s) => s.at === 3 && effect(s), (s) => s.a[0]++]
    expect(comparePlainEvaluator(interleave(() => ({ a: [0] }), effects, 3)).states).toBe(12)
  })

  it('counts the steps that leave the boundary as the cache does', () => {
    const effects: Effect[] = [(s) => s.a.push({ at: s.at }), (s) => s.a.shift()]
    const model = interleave(() => ({ a: [] }), effects, 8, { boundary: (s: Any) => s.a.length < 3 })
    const { distinct, generated, outside, actions } = check(model, withSettings({ tier: 'cached' }, {}))
    expect(outside).toBeGreaterThan(0)
    expect(check(model, { memoize: false })).toMatchObject({ distinct, generated, outside, actions })
  })
})

describe('a step that no sample repeats', () => {
  const rareStep = 200
  const idle = { n: 0 }

  /** Checks a chain of steps that all change the same fields, of which one also runs `effect`. */
  function checkRareStep(effect: Effect, isViolated: Effect) {
    const step = (s: Any) => {
      s.a.list[0]++
      s.a.last = { n: 0 }
      if (s.at === rareStep) effect(s)
    }
    const properties = (on: Any) => ({ rare: on.always((s: Any) => !isViolated(s)) })
    const state = () => ({ a: { list: [0], last: null }, b: { list: [0], long: ids(20), map: new Map(), n: 0 } })
    return check(interleave(state, [step], rareStep + 9, { properties }), { memoize: false })
  }

  it.each<[string, Effect, Effect]>([
    ['a constant that equals a new object', (s) => (s.a.last = idle), (s) => s.a.last === idle],
    ['a constant inside a new object', (s) => (s.a.last = new Map([[0, [idle]]])), (s) => s.a.last?.get?.(0)[0] === idle],
    ['a negative index in a changed array', (s) => (s.a.list[-1] = 1), (s) => s.a.list[-1]],
    ['a negative index in an unchanged array', (s) => (s.b.list[-1] = 1), (s) => s.b.list[-1]],
    ['a named property of a long array', (s) => (s.b.long.x = 1), (s) => s.b.long.x],
    ['a named property beside a hole', (s) => Object.assign(s.b.list, { length: 2, x: 1 }), (s) => s.b.list.x],
    ['a property of a map', (s) => (s.b.map.x = 1), (s) => s.b.map.x],
    ['a frozen object', (s) => Object.freeze(s.b), (s) => Object.isFrozen(s.b)],
    ['negative zero', (s) => (s.b.n = -0), (s) => 1 / s.b.n < 0],
    ['the order of keys', (s) => delete s.a.list && Object.assign(s.a, { list: [0] }), (s) => Object.keys(s.a)[0] === 'last'],
  ])('keeps %s', { tags: 'slow' }, (_, effect, isViolated) => {
    expect(checkRareStep(effect, isViolated).violations[0]?.trace.steps).toHaveLength(rareStep)
  })

  it('finds a symbol key in a later sample, and searches again', () => {
    const mark = Symbol('mark')
    const step = (s: Any) => {
      s.a.n++
      if (s.at >= rareStep) s.b[mark] = true
    }
    const properties = (on: Any) => ({ unmarked: on.always((s: Any) => !s.b[mark]) })
    const model = interleave(() => ({ a: { n: 0 }, b: { n: 0 } }), [step], 2 * rareStep, { properties })
    expect(check(model, { memoize: false }).violations[0]?.trace.steps).toHaveLength(rareStep)
  })

  it('reports a change to a constant that a second run would undo', () => {
    const flags = { isOn: false }
    const step = (s: Any) => {
      s.last = {}
      if (s.at === rareStep) s.flags.isOn = !s.flags.isOn
    }
    expect(() =>
      check(
        interleave(() => ({ flags, last: {} }), [step], rareStep),
        { memoize: false },
      ),
    ).toThrow('stored in flags has changed')
  })

  it.each<[string, Effect, Effect]>([
    ['is a closure', (s) => (s.a.last = () => 0), () => false],
    ['unknown field "c"', (s) => (s.c = 1), () => false],
    ['unknown field "faild"', () => 0, (s) => s.at === rareStep && s.faild],
    ['only `then` may change the state', () => 0, (s) => s.at === rareStep && s.b.list.pop()],
  ])('reports a mistake: %s', (message, effect, isViolated) => {
    expect(() => checkRareStep(effect, isViolated)).toThrow(message)
  })
})

describe('a selector that is memoized by identity', () => {
  const sum = (items: Any[]) => items.reduce((total, { n }) => total + n, 0)
  const replace = (s: Any, i: number) => (s.items = s.items.with(i, { n: s.items[i].n + 1 }))
  const mutate = (s: Any, i: number) => s.items[i].n++

  function createCounters(select: Effect, change: typeof mutate, isUsedByEffect: boolean): Model {
    const then = (s: Any, i: number) => {
      change(s, i)
      s.total = isUsedByEffect ? select(s) : sum(s.items)
    }
    return createModel(
      () => ({ items: ids(3).map(() => ({ n: 0 })), total: 0 }),
      (on) => ({ add: on.action({ each: ids(3), when: (s: Any) => (select(s) as number) < 6, then }) }),
      { properties: (on: Any) => ({ summed: on.always((s: Any) => s.total === sum(s.items) && s.total === select(s)) }) },
    )
  }
  const byItems = memoizeByIdentity(sum)

  it.each<[string, Model]>([
    [
      'the state',
      createCounters(
        memoizeByIdentity((s) => sum(s.items)),
        mutate,
        true,
      ),
    ],
    ['a value that effects replace', createCounters((s) => byItems(s.items), replace, true)],
    ['a value that effects change', createCounters((s) => byItems(s.items), mutate, false)],
    ['a value that an effect has just changed', createCounters((s) => byItems(s.items), mutate, true)],
  ])('needs no labels if its key is %s', (_, model) => {
    expect(comparePlainEvaluator(model)).toEqual({ states: 84, declined: 0 })
  })
})
