import { EventEmitter } from 'node:events'
import { inspect } from 'node:util'
import { produce } from 'immer'
import { describe, expect, expectTypeOf, it } from 'vitest'
import { anyOf, bag, cell, check, choose, defineModel, fifo, ids, type Model, network, perId, program } from './index.ts'
import { withSettings } from './settings.ts'
import { checkWithResumes, comparableResult } from './testing/memory-journal.ts'
import { replay } from './testing/replay.ts'
import { inWebAssembly, machinePerWalk } from './testing/settings.ts'
import { compileModel } from './testing/text-model.ts'

// biome-ignore lint/suspicious/noExplicitAny: the tables below hold states of many shapes
type Any = any
type Effect = (s: Any) => unknown

/** A model that takes the given steps in turn. Its invariant fails at the end, with `observe`'s result as the message. */
function script(state: () => object, steps: Effect[], observe: Effect = () => null, more: object = {}): Model {
  return defineModel({
    name: 'script',
    about: '',
    state: () => Object.assign(state(), { at: 0 }),
    actions: (on) => ({ next: on.action({ when: (s) => s.at < steps.length, then: (s) => void steps[s.at++]?.(s) }) }),
    properties: (on) => ({ end: on.always((s) => s.at < steps.length || inspect(observe(s), { depth: 9 })) }),
    ...more,
  })
}

/** Expects the engine, with and without its cache, and the interpreter to observe the same as a plain run. */
function expectJavaScript(state: () => object, steps: Effect[], observe: Effect, more: object = {}): void {
  const real = state()
  for (const step of steps) step(real)
  const message = inspect(observe(real), { depth: 9 })
  const model = script(state, steps, observe, more)
  for (const memoize of [true, false]) {
    const [violation] = check(model, { memoize }).violations
    expect(violation?.message).toBe(message)
    expect(replay(program(model), violation?.trace as Any).findings).toMatchObject([{ message }])
  }
}

const [red, green, otherGreen] = [{ name: 'red' }, { name: 'green' }, { name: 'green' }]
const token = Symbol('token')
const double = (n: number) => 2 * n
const originalClone = structuredClone

class Stack {
  items: unknown[] = []
  get top() {
    return this.items.at(-1)
  }
  set top(item) {
    this.items.push(item)
  }
}
class Tally extends Map<string, number> {
  total = 0
  override set(key: string, count: number) {
    this.total += count
    return super.set(key, count)
  }
}
class Secret {
  #items: object[]
  constructor(items: object[] = []) {
    this.#items = items
  }
  list() {
    return this.#items
  }
}
const codecs = { Secret: { is: (x: object) => x instanceof Secret, encode: (x: Secret) => x.list(), decode: (x: []) => new Secret(x) } }

describe('a plain field', () => {
  it.each<[string, () => unknown]>([
    ['primitives that JSON lacks', () => [undefined, Number.NaN, -0, 1 / 0, -1 / 0, 2n ** 70n]],
    ['key order', () => ({ b: 1, 10: 1, a: { z: 1, y: undefined }, 2: 1 })],
    ['keys that look like tags', () => JSON.parse('{ "~map": 1, "~~": 2, "__proto__": 3, "constructor": 4 }')],
    ['maps and sets', () => new Map<unknown, unknown>().set('b', new Set([2, 1])).set({ a: 1 }, undefined)],
    ['hidden properties', () => Object.defineProperty({ z: 1 }, 'a', { value: 2 })],
    ['dates', () => [new Date(5), new Date(Number.NaN)]],
    ['holes and named members of arrays', () => [new Array(2), Object.assign([1], { [-1]: 2 })]],
    ['instances', () => [new Stack(), new Tally().set('a', 2), Object.create(null), new EventEmitter()]],
    ['constants', () => ({ red, token, double, [token]: 1 })],
  ])('keeps %s', (_, create) => {
    expectJavaScript(
      () => ({ a: create(), b: null }),
      [(s) => (s.b = create()), (s) => ([s.a, s.b] = [s.b, s.a])],
      (s) => [s.a, s.b],
    )
  })

  it.each<[string, Effect[], Effect]>([
    ['an object in two fields', [(s) => (s.b = s.a[0]), (s) => s.b.n++], (s) => s.a],
    ['an object whose first place is overwritten', [(s) => (s.b = s.a[1]), (s) => (s.a = 0)], (s) => s.b],
    ['an array in two fields', [(s) => (s.b = s.a), (s) => s.a.pop()], (s) => s.b],
    ['a cycle', [(s) => (s.a[0].all = s.a), (s) => s.a[0].all[1].n++], (s) => s.a],
    ['a reference to the state', [(s) => (s.a[0].owner = s), (s) => (s.a[0].owner.b = 7)], (s) => s.b],
    ['an object as a key', [(s) => (s.b = new Map([[s.a[1], 1]]))], (s) => s.a.map((x: object) => s.b.has(x))],
    ['equal constants', [(s) => (s.b = [{ ...green }, otherGreen, green])], (s) => [s.b.indexOf(green), s.b.indexOf(otherGreen)]],
    ['a frozen result of immer', [(s) => (s.a = produce(s.a, (a: Any) => void a[0].n++))], (s) => [s.a, Object.isFrozen(s.a[1])]],
    ['attributes', [(s) => Object.defineProperty(s.a[0], 'n', { writable: false })], (s) => Object.getOwnPropertyDescriptors(s.a[0])],
    ['an error', [(s) => (s.b = new RangeError('late'))], (s) => [s.b instanceof RangeError, s.b.message]],
    ['a clone', [(s) => (s.b = [structuredClone(s.a), originalClone(s.a)])], (s) => [s.b, s.b[0][0] === s.a[0]]],
    ['a clone by a saved function', [(s) => (s.b = originalClone(s.a))], (s) => s.b],
  ])('has the meaning of JavaScript for %s', (_, steps, observe) => {
    expectJavaScript(() => ({ a: [{ n: 0 }, { n: 0 }], b: null }), steps, observe)
  })

  it('keeps the name of a constant that a library locks with hidden properties', () => {
    const initial = { seen: new Map(), bytes: Uint8Array.of(1), n: 0 }
    const model = script(() => ({ a: initial }), [(s) => (s.a = produce(s.a, (a: Any) => void a.n++))])
    const [violation] = check(model).violations
    expect(replay(program(model), violation?.trace as Any).findings).toHaveLength(1)
  })

  it('may belong to an instance that is the whole state', () => {
    expectJavaScript(
      () => new Stack(),
      [(s) => (s.top = 1)],
      (s) => [s.top, s instanceof Stack],
    )
  })

  it('stores private fields through a codec, and keeps the objects that they share', () => {
    const steps: Effect[] = [(s) => s.secret.list().push(s.job), (s) => s.job.n++]
    expectJavaScript(
      () => ({ secret: new Secret(), job: { n: 0 } }),
      steps,
      (s) => s.secret.list(),
      { codecs },
    )
  })

  it.each<[RegExp, () => unknown]>([
    [/a\.list\[0\] is an instance of Secret, which has private fields.*codecs: \{ Secret: \{ is:/, () => new Secret()],
    [/a\.list\[0\]\.stop is a closure.*codecs/, () => ({ stop: () => {} })],
    [/is an instance of WeakMap, which has internal state/, () => new WeakMap()],
    [/own getter or setter size/, () => Object.defineProperty({}, 'size', { get: () => 1 })],
    [/is a Proxy/, () => new Proxy({}, {})],
    [/is a new symbol/, () => Symbol()],
    [/prototype belongs to no class|internal state/, () => [1].values()],
  ])('rejects a value that it cannot store: %s', (message, create) => {
    expect(() => check(script(() => ({ a: { list: [create()] } }), []))).toThrow(message)
    expect(() => check(script(() => ({ a: { list: [] } }), [(s) => s.a.list.push(create())]))).toThrow(message)
  })

  it('rejects a class that each step redeclares', () => {
    expect(() => check(script(() => ({ a: null }), [(s) => (s.a = new (class Job {})())]))).toThrow('recreated in each call')
  })

  it('rejects changes outside the state even without the purity check', () => {
    const job = { tries: 0 }
    const run =
      (step: Effect, more = {}) =>
      () =>
        check(
          script(
            () => ({ a: null }),
            [step],
            () => 0,
            more,
          ),
          { checkPurity: false },
        )
    expect(run((s) => (s.a = { id: job.tries++ }))).toThrow('give a different values')
    expect(run((s) => (s.a = Object.assign(job, { tries: job.tries + 1 })))).toThrow('stored in a has changed')
    const actions = (on: Any) => ({ retry: on.action({ each: [job], then: (_: Any, one: Any) => one.tries++ }) })
    expect(run(() => 0, { actions })).toThrow('changes an element of `each`')
  })

  it.each<(jobs: Any[]) => object>([
    (jobs) => ({ over: () => jobs, then: (s: Any, job: Any) => void s.started.push(Object.assign(job, { isStarted: true })) }),
    (jobs) => ({ then: (s: Any) => void s.started.push(Object.assign(choose(jobs), { isStarted: true })) }),
  ])('rejects a change to a listed constant: %#', (createAction) => {
    const actions = (on: Any) => ({ start: on.action(createAction([{ id: 1 }])) })
    expect(() => check(script(() => ({ started: [] }), [() => 0], undefined, { actions }))).toThrow('no longer lists {"id":1}')
  })

  it('reports a weak collection that outlives a step', () => {
    const listCauses = (effect: string) =>
      check(compileModel('job: {}', [effect])).gaps.flatMap(({ name, cause }) => (name === 'weak-collection' ? cause : []))
    expect(listCauses('(Box.marks ??= new WeakSet()).add(s.job)')).toEqual([expect.stringContaining('/models/user.js:2:')])
    expect(listCauses('new WeakSet().add(s.job).add(s)')).toEqual([])
  })

  it('rejects a change to a constant by the last property', () => {
    const list = [2, 1]
    expect(() =>
      check(
        script(
          () => ({ a: list }),
          [],
          (s) => s.a.sort(),
        ),
      ),
    ).toThrow('stored in a has changed')
  })

  it('rejects a slot inside it', () => {
    expect(() => check(script(() => ({ node: { inbox: bag() } }), []))).toThrow('node contains a slot')
  })

  it.each([true, false])('rejects a change to a module constant (memoize: %s)', (memoize) => {
    const initial = { flags: new Map([['on', false]]) }
    const model = script(() => ({ a: initial }), [(s) => s.a.flags.set('on', !s.a.flags.get('on'))])
    expect(() => check(model, { memoize })).toThrow(/stored in a has changed.*structuredClone/)
  })

  it.each<Effect>([(s) => s.a.reverse(), (s) => s.b.add(1), (s) => (s.b = 1)])('rejects a write by a property: %s', (write) => {
    expect(() => check(script(() => ({ a: [1, 2], b: new Set() }), [], write))).toThrow('only `then` may change the state')
  })

  it('has the type of its initial value', () => {
    defineModel({
      name: 'types',
      about: '',
      state: () => ({ n: 0, isOn: false, side: anyOf(['a', 'b']), top: undefined as Stack | undefined, old: cell(0) }),
      actions: (on) => ({
        step: on.action({
          then: (s) => {
            expectTypeOf({ ...s }).toEqualTypeOf<{ n: number; isOn: boolean; side: 'a' | 'b'; top: Stack | undefined; old: number }>()
            s.top = undefined
          },
        }),
      }),
      properties: (on) => ({ rises: on.step('n rises', 'n', (before, after) => after > before) }),
    })
  })
})

class Waiter {
  wakeups = 0
  light = red
}

/** Its class and constants enter the state only in steps, and one object is in both the queue and a timer. */
const pool = defineModel({
  name: 'pool',
  about: '',
  constants: { limit: 2 },
  state: () => ({ queue: [] as Waiter[], timers: new Set<Waiter>(), left: anyOf<number>([2, 3]), most: 0 }),
  actions: (on) => ({
    wait: on.action({
      when: (s) => s.left > 0,
      then: (s) => {
        s.left--
        s.queue.push(new Waiter())
        s.timers.add(s.queue.at(-1) as Waiter)
      },
      fair: 'weak',
    }),
    serve: on.action({
      each: [green, otherGreen],
      over: (s) => s.queue,
      then: (s, light, waiter) => {
        s.queue.splice(s.queue.indexOf(waiter), 1)
        waiter.light = light
        waiter.wakeups++
      },
      fair: 'weak',
    }),
    expire: on.action({
      then: (s) => {
        const waiter = choose(s.timers)
        s.timers.delete(waiter)
        if (waiter.light !== green) s.most = Math.max(s.most, ++waiter.wakeups)
      },
    }),
  }),
  properties: (on, c) => ({
    once: on.always((s) => s.most <= c.limit),
    served: on.stabilizes('the queue empties', (s) => s.queue.length === 0),
    expired: on.stabilizes('the timers expire', (s) => s.timers.size === 0),
  }),
})

describe('a model with plain fields', () => {
  it.each(['bfs', 'dfs', 'simulate', 'pct'] as const)('gives a trace that another program replays: %s', (strategy) => {
    const options = { constants: { limit: 1 }, properties: ['once' as const] }
    const [violation] = check(pool, withSettings(machinePerWalk, { ...options, strategy })).violations
    expect(replay(program(pool, options), JSON.parse(JSON.stringify(violation?.trace))).findings).toHaveLength(1)
  })

  it('names the fields that order multiplies', () => {
    const actions = (on: Any) => ({
      add: on.action({
        each: 'abc',
        when: (s: Any, key: string) => !s.seen.has(key),
        then: (s: Any, key: string) => void [s.seen.add(key), s.log.push(key), Object.assign(s.byKey, { [key]: 1 }), s.count++],
      }),
    })
    const { redundant } = check(
      script(
        () => ({ seen: new Set(), log: [], byKey: {}, count: 0 }),
        [() => 0],
        () => 0,
        { actions },
      ),
    )
    expect(redundant).toEqual(
      Object.entries({ seen: 'set', log: 'bag', byKey: 'cell' }).map(([field, slot]) => ({ field, slot, values: 16, distinct: 8 })),
    )
  })

  it('decides liveness', () => {
    expect(check(pool, { maxViolations: 9 }).properties).toMatchObject({ served: { verdict: 'holds' }, expired: { verdict: 'violated' } })
  })

  it('resumes from a checkpoint', () => {
    const options = { properties: ['once' as const] }
    expect(comparableResult(checkWithResumes(pool, options, [5, 30, 80]))).toEqual(comparableResult(check(pool, options)))
  })

  it('has the same states with workers', () => {
    const options = { properties: ['once' as const] }
    expect(check(pool, withSettings(inWebAssembly, { ...options, workers: 2 })).distinct).toBe(check(pool, options).distinct)
  })

  it('shows a step property the unchanged objects as the same', () => {
    const properties = (on: Any) => ({
      moved: on.step('', (b: Any, a: Any) =>
        inspect([a.list[0] === b.list[1], a.done === b.list[0], a.list === b.list, a.idle === b.idle]),
      ),
      idle: on.step('', 'idle', () => false),
    })
    const model = script(
      () => ({ list: [{ n: 1 }, { n: 2 }], done: null, idle: {} }),
      [(s) => (s.done = s.list.shift())],
      () => 0,
      { properties },
    )
    expect(check(model, { maxViolations: 9 }).violations).toMatchObject([{ message: '[ true, true, false, true ]' }])
  })

  it('shows a step property each state through the objects that refer to it', () => {
    class Cluster {
      term = 1
      node = { cluster: this }
    }
    const properties = (on: Any) => ({ terms: on.step('', (b: Any, a: Any) => `${b.node.cluster.term} to ${a.node.cluster.term}`) })
    expect(check(script(() => new Cluster(), [(s) => s.term--], undefined, { properties })).violations).toMatchObject([
      { message: '1 to 0' },
    ])
  })

  it.each([{}, { order: 'fifo' as const, drops: 1, duplicates: 1 }, { duplicates: Number.POSITIVE_INFINITY }])(
    'delivers exact copies: %o',
    (options) => {
      const create = () => ({ z: undefined, a: [new Set([2, 1]), new Stack()] })
      const model = defineModel({
        name: 'mail',
        about: '',
        state: () => ({
          isSent: false,
          kept: null as object | null,
          net: network<object>({ nodes: 2, initial: [{ from: 1, to: 1, message: create() }], ...options }),
        }),
        actions: (on) => ({
          send: on.action({ when: (s) => !s.isSent, then: (s) => void Object.assign(s, { isSent: true }).net.send(0, 1, create()) }),
          keep: on.receive('net', {
            when: (_s, _to, message) => 'z' in message,
            then: (s, _, message) => void Object.assign(s, { kept: message }),
          }),
        }),
        properties: (on) => ({
          kept: on.sometimes((s) => inspect(s.kept) === inspect(create())),
          pending: on.always((s) => s.net.pending(1).every(({ message }) => inspect(message) === inspect(create()))),
        }),
      })
      const result = check(model)
      expect(result).toMatchObject({ verdict: 'holds', warnings: [] })
      expect(replay(program(model), result.properties['kept']?.trace as Any).findings).toHaveLength(1)
    },
  )

  it('sends copies of its objects, and may change a message after storing it', () => {
    const model = defineModel({
      name: 'mail',
      about: '',
      state: () => ({ draft: { n: 0 }, kept: [] as { n: number }[], net: network<{ n: number }>({ nodes: 2, duplicates: 1 }) }),
      actions: (on) => ({
        send: on.action({ when: (s) => s.draft.n === 0, then: (s) => void [s.net.send(0, 1, s.draft), s.draft.n--] }),
        keep: on.receive('net', { then: (s, _, message) => s.kept.push(message) }),
        edit: on.action({ over: (s) => s.kept, when: (_, one) => one.n === 0, then: (_, one) => one.n++ }),
      }),
      properties: (on) => ({ apart: on.sometimes((s) => s.kept.map(({ n }) => n).join() === '0,1') }),
    })
    expect(check(model)).toMatchObject({ verdict: 'holds', warnings: [] })
  })

  it.each<[Effect, number]>([
    [(s) => s.jobs.push(s.job), 1],
    [(s) => (s.last.job = s.job), 1],
    [(s) => (s.job = s.last), 1],
    [(s) => (s.job = s.jobs.first), 1],
    [(s) => (s.job = s.jobs.shift()), 0],
    [(s) => s.jobs.push({ ...s.job }), 0],
  ])('has a gap if a step changes an object that is in both a field and a slot: %s', (step, count) => {
    const state = () => ({ job: { n: 0 }, jobs: fifo([{ n: 1 }]), last: cell({}) })
    const steps: Effect[] = [step, (s) => (s.job.n = 2)]
    expect(check(script(state, [step])).gaps).toEqual([])
    expect(check(script(state, steps)).gaps).toMatchObject(Array(count).fill({ name: 'differs-from-javascript' }))
    expect(check(script(state, steps, () => 0, { valueSemantics: true })).gaps).toEqual([])
  })

  const voters = (createVoter: () => object) =>
    defineModel({
      name: 'voters',
      about: '',
      state: () => ({ voter: ids(3).map(() => ({ choice: undefined as number | undefined, ...createVoter() })) }),
      actions: (on) => ({
        vote: on.action({ each: ids(3), then: (s, i) => void Object.assign(s.voter[i] as object, { choice: choose(ids(3)) }) }),
      }),
      properties: (on) => ({ any: on.always(() => true) }),
      symmetry: () => ({ ids: ids(3), in: { voter: perId({ choice: 'id' }) } }),
    })

  it('is reduced by symmetry', () => {
    const model = voters(() => ({ at: new Stack(), seen: new Set() }))
    // The partial functions on three unlabelled points: OEIS A126285.
    expect(check(model, { symmetry: true }).distinct).toBe(16)
  })

  it.each([
    [1, 'holds'],
    [2, 'violated'],
  ])('is refined by value: a step of %i', (size, verdict) => {
    const abstract = script(() => ({ sum: { low: 0, high: new Set([0]) } }), [(s) => s.sum.low++])
    const refines = { model: abstract, view: (s: Any) => ({ at: s.at, sum: { high: new Set([0]), low: s.n } }) }
    expect(
      check(
        script(
          () => ({ n: 0 }),
          [(s) => (s.n += size)],
          () => 0,
          { refines, properties: () => ({}) },
        ),
      ).verdict,
    ).toBe(verdict)
  })
})

it.each([
  ['objects of the state', 1, (s: Any) => s.jobs],
  ['computed records', 0, (s: Any) => s.jobs.map((_: unknown, index: number) => ({ index }))],
])("gives fair: 'each' over %s %i gaps", (_, count, over) => {
  const actions = (on: Any) => ({ run: on.action({ fair: 'each', over, then: (s: Any) => void Object.assign(s.jobs[0], { done: true }) }) })
  const properties = (on: Any) => ({ ends: on.eventually('the job ends', (s: Any) => s.jobs[0].done) })
  const { gaps } = check(script(() => ({ jobs: [{ done: false }] }), [() => {}], undefined, { actions, properties }))
  expect(gaps).toMatchObject(Array(count).fill({ name: 'changing-fairness:run' }))
})
