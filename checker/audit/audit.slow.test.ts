import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { isUserError } from '../../core/errors.ts'
import { canonicalKey } from '../../core/json.ts'
import { type Random, seeded } from '../../core/random.ts'
import { effort } from '../../core/testing/effort.ts'
import { findExamples } from '../../core/testing/examples.ts'
import { type CheckOptions, cell, check, defineModel, disk, network } from '../index.ts'
import { type State, simulation, type Transition } from '../interpreter/simulation.ts'
import type { Model } from '../language/model.ts'
import { program } from '../language/program.ts'
import type { StateDraft, StateView } from '../language/state.ts'
import type { CheckResult } from '../search/result.ts'
import { withSettings } from '../settings.ts'
import { MemoryJournal } from '../testing/memory-journal.ts'
import { getSearchVerdict } from '../testing/search-verdict.ts'
import { compileModel, prelude } from '../testing/text-model.ts'

function listDifferences({ gaps }: CheckResult): string[] {
  return gaps.flatMap(({ name, cause, remedy }) => (name === 'differs-from-javascript' ? `${cause} ${remedy}` : []))
}

function changeSpec(model: Model, changes: Partial<Model['spec']>): Model {
  return { ...model, spec: { ...model.spec, ...changes } }
}

type Example = readonly [state: string, actions: readonly string[], property?: string]

const fill = `{ each: ['a', 'b', 'c'], then(s, k) { s.x[k] = 1 } }`
const add = `{ each: ['a', 'b', 'c'], then(s, k) { s.x.add(k) } }`
const pair = 'x: cell(null), l: cell([{ id: 1 }])'
const avoid = (list: string, order: string): string => `always((s) => ${list}.join('') !== '${order}')`
const log = (initial: string, event: string, question: string, rest: string = ''): string =>
  `m: monitor({ name: 'log', initial: ${initial}, events: { see: (v, x) => ${event} }, queries: { ok: (v) => ${question} }, ${rest} })`
const see = `s.m.see(choose(['a', 'b']))`
const isOk = 'always((s) => s.m.ok)'

const differing: readonly Example[] = [
  ['x: cell({})', [fill, 's.n = Object.keys(s.x)[0] ?? 0']],
  ['x: cell({})', [fill, 'const keys = Object.keys(s.x); if (keys.length === 3) s.n = keys[1]']],
  ['x: cell({ b: 1, a: 2 })', ['const { a } = { ...s.x }\n s.n = a + Object.values(s.x)[0]\n Object.keys(s.x)']],
  ['x: set()', [add, 's.n = [...s.x].join()']],
  ['x: set()', ['s.x.add({ b: 1, a: 2 })', '{ over: (s) => s.x, when: (s, m) => Object.keys(m)[0] === "a", then() {} }']],
  ['x: cell({ a: 1, b: 2 }), y: cell({ b: 2, a: 1 })', [], 'always((s) => JSON.stringify(s.x) === JSON.stringify(s.y))'],
  ['x: cell({})', [fill], `step('p', 'x', (a, b) => Object.keys(b).join() !== 'b,a')`],
  ['x: cell(new Map([[1, { b: 1, a: 2 }]]))', ['s.n = Object.keys(s.x.get(1))[0]']],
  ['p: 0, x: cell([1]), q: set()', ['s.q.add(s.x)', 's.x.pop()']],
  ['x: set()', [add], avoid('[...s.x]', 'bac')],
  ['x: cell({})', [fill], avoid('Object.keys(s.x)', 'acb')],
  ['x: cell(new Box())', [fill], avoid('Object.keys(s.x)', 'nbac')],
  [`x: set([...'cafbed'])`, [], avoid('[...s.x]', 'cafbed')],
  [`x: set([...'bac']), y: bag([...'dfe'])`, [], avoid('[...s.x, ...s.y]', 'bacdfe')],
  [`x: set([...'bdac'])`, ['s.n = 1'], `always((s) => [...s.x].join('') !== 'bdac' || s.n === 0)`],
  ['', ['{ each: [[Object.freeze({ b: 1, a: 1 })]], then(s, u) { s.n = JSON.stringify(u) } }']],
  ['x: cell([])', ['{ over: (s) => [{ b: s.x, a: 1 }], then(s, u) { s.n = Object.keys(u)[0] } }']],
  ['x: cell([{ b: 1, a: 2 }])', ['s.n = Object.keys(choose(s.x))[0]']],
  ['x: cell({ b: 1, a: 1 })', ['{ over: (s) => [{ ...s.x }], then(s, u) { s.n = Object.keys(u)[0] } }']],
  ['x: cell({})', [fill, '{ over: (s) => [[{ ...s.x }]], when: (s, [u]) => Object.keys(u).join("") === "bac", then() {} }']],
  [log('{}', '({ ...v, [x]: 1 })', `Object.keys(v).join() !== 'b,a'`), [see], isOk],
  [log('{}', '({ ...v, [x]: Object.keys(v)[0] ?? 0 })', 'true'), [see]],
  [log('0', 'Object.keys(x)[0]', 'true'), ['s.m.see({ b: 1, a: 2 })']],
  [log('{ b: 1, a: 2 }', 'v', 'v'), [], avoid('Object.keys(s.m.ok)', 'ba')],
  [log('null', 'x', 'v !== A'), ['s.m.see(A)'], isOk],
  [log('null', 'A', 'v !== A'), [see], isOk],
  [`x: cell([1]), ${log('[1]', 'x', 'v.length > 0')}`, ['if (s.x.length > 0) s.m.see(s.x)', 's.x.pop()'], isOk],
  [pair, ['s.x = s.l[0]', 's.l[0].id = 2']],
  [pair, ['s.l[0].id = 2', 'if (s.n < 3) s.n++; else if (s.l[0].id === 1) s.x = s.l[0]']],
  ['x: cell([1]), q: set()', ['s.q.add({ rows: s.x })\n s.x.pop()']],
  ['x: cell([1]), q: set()', ['s.q.add({ rows: s.x })', 's.x.pop()']],
  ['x: cell(Array(2).fill({ n: 0 }))', ['s.x[0].n = 1']],
  ['x: cell(null)', ['s.x = A', 'if (s.x) s.x.n = 1']],
  ['x: cell(new Box()), m: cell(new Map())', ['s.m.set(1, s.x)', 'if (s.x.n < 1) s.x.up()']],
  ['x: cell(A)', [], 'always((s) => ![A].includes(s.x))'],
  ['x: cell(A)', ['if (s.x === A) s.x.n++; s.n = A.n']],
  ['x: cell(null)', ['{ each: [A, B], then(s, u) { s.x = u; if (s.x === u) s.n = 1 } }']],
  ['x: cell(null)', ['{ each: [A, B], then(s, u) { if (s.x === u) s.n = 1; s.x = u } }']],
  ['x: cell(null), q: fifo([{ id: 1 }])', ['{ over: (s) => s.q.front, then(s, j) { s.x = j; s.n = +(s.x === j) } }']],
  ['x: cells(2, null)', ['s.x[0] = B', 's.x[1] = A'], 'always((s) => !(s.x[0] === B && s.x[1] === A))'],
  [pair, ['s.x = s.l[0]'], 'always((s) => s.l.every((node) => node !== s.x))'],
  ['x: cell(null), l: cell([{}, {}])', ['s.x = s.l[1]'], 'always((s) => s.l[1] !== s.x)'],
  ['x: cell([{}]), l: cell([{}])', ['if (s.n < 3) s.n++; else s.x = [...s.l]'], 'always((s) => !s.x.includes(s.l[0]))'],
  ['x: fifo([{}]), q: fifo([{}])', ['s.n = new Set([s.x.first, s.q.first]).size']],
  ['x: cell(anyOf([{ a: 1 }, { b: 1, a: 1 }]))', ['s.n = Object.keys(s.x)[0]']],
  ['', ['{ each: [{ b: 1, a: 1 }], then(s, u) { s.n = Object.keys(u)[0] } }']],
  ['x: bag([2, 1])', ['s.n = s.x[0]']],
  ['x: cell(null)', ['{ each: [A], when: (s) => s.n < 3, then(s, u) { if (s.n++ === 1) s.x.n = 1; else s.x = u } }']],
  [
    'x: set(), p: {}',
    [add, 'for (const k of s.x) s.p[k] = 1'],
    'always((s) => s.x.size < 3 || Object.keys(s.p).join() === Object.keys(s.p).sort().join())',
  ],
  ['x: cells(2, B)', [], `eventually('p', (s) => s.x[0] === B)`],
  [pair, ['s.x = s.l[0]', 's.n = choose(s.l.filter((y) => y === s.x)).id']],
  ['x: cell(A)', ['if (s.x === A) throw new Error()']],
  ['x: cell(A), y: cell(B)', ['s.x.n = 1', '{ when: (s) => s.x.n === 1 && s.y === B, then() {} }']],
  ['x: cell(A)', ['if (s.n < 60) s.n++'], 'always((s) => s.n < 60 || s.x !== A)'],
  [
    'net: network({ nodes: 2 })',
    ['if (s.net.size === 0) s.net.send(0, 1, { b: 1, a: 1 })'],
    avoid('s.net.pending(1).flatMap((e) => Object.keys(e.message))', 'ba'),
  ],
]

const agreeing: readonly Example[] = [
  ['x: bag([1, 2])', ['s.n = s.x[0]']],
  ['x: set([0, 1]), up: cells(2, (i) => i === 0)', ['s.up[1] = true', 's.n = [...s.x].find((i) => s.up[i])']],
  ['x: set(), p: {}', [add, 'for (const k of s.x) s.p[k] = 1']],
  ['x: cell({}), p: {}', [fill, 's.p = { ...s.x }']],
  ['x: set([{ c: 1, d: 2 }]), p: null', ['s.x.add({ b: 1, a: 2 })', '{ over: (s) => s.x, then(s, m) { s.p = { ...m } } }']],
  ['x: cell({ a: 1, b: 2 })', ['s.n = JSON.stringify(s.x)']],
  ['x: cell({})', ['s.x[choose([1, 2])] = 1', 's.n = Object.keys(s.x).join()']],
  ['x: cell({})', [fill, 's.n = Object.values(s.x).reduce((a, b) => a + b, 0)', 's.n = Object.keys(s.x).sort().join()']],
  ['x: cell({})', [fill, '{ over: (s) => Object.keys(s.x), then(s, k) { delete s.x[k] } }', 's.n = choose(Object.keys(s.x))']],
  ['x: set(), y: set()', [add, '{ over: (s) => [...s.x], then(s) { s.n = choose(s.x) } }', 'for (const k of s.x) s.y.add(k)']],
  ['x: set()', [add], 'always((s) => s.x.size < 3 || [...s.x].join())'],
  ['x: set(ids(4))', [], 'always((s) => [...s.x].join() === [...s.x].join())'],
  ['x: cell({ a: 1, b: 1 })', ['{ over: (s) => [{ ...s.x }], then(s, u) { s.n = Object.keys(u)[0] } }']],
  ['x: cell({})', [fill, '{ over: (s) => [{ ...s.x }], then(s, u) { s.n = Object.keys(u).length } }']],
  ['', ['{ each: [A], then(s, u) { s.n = new Map([[A, [1]]]).get(u).length + Object.keys(u).length } }', 's.n = choose([A]) === A']],
  [log('{}', '({ ...v, [x]: 1 })', 'Object.keys(v).length < 2 || Object.keys(v).join()'), [see], isOk],
  [log('{ b: 1, a: 2 }', 'v', `Object.keys(v)[0] === 'a'`, 'valueSemantics: true'), [see], isOk],
  ['x: cell(null)', ['s.x = B; s.x.n = 1']],
  [pair, ['s.x = s.l[0]', 's.l[0] = { id: 2 }']],
  [pair, ['s.x = { ...s.l[0] }', 's.l[0].id = 2'], 'always((s) => s.l[0] !== s.x)'],
  [pair, ['s.x ??= s.l.pop()', 'if (s.x) s.x.id = 2']],
  [pair, ['s.x = s.l[0]; s.n = 1', 'if (s.n === 0) s.l[0].id = 2']],
  ['x: cells(2, A)', ['s.x[choose([0, 1])].n = 1']],
  ['x: cell(null), q: fifo([{ id: 1 }])', ['s.x ??= s.q.shift()', 'if (s.x) s.x.id = 2']],
  ['x: cell(null)', ['{ over: () => [{ id: 1 }], then(s, job) { s.x = job } }', 'if (s.x) s.x.id = 2']],
  ['x: cell([{}]), l: cell([{}])', ['s.x = [{}, {}]'], 'always((s) => !s.x.includes(s.l[0]))'],
  ['x: cell(null), l: cell([{}, {}])', ['s.x = s.l[1]'], 'always((s) => s.l[0] !== s.l[1])'],
  ['x: set([{ id: 1 }, { id: 2 }])', ['{ over: (s) => s.x, then(s, m) { s.n = [...s.x].filter((y) => y !== m).length } }']],
  ['x: cell(null)', ['{ each: [A, B], then(s, u) { s.x = u } }'], `step('p', (a, b) => a.x !== b.x)`],
  ['x: cell({ inner: B })', ['s.x.inner.n = 1']],
  ['x: cells(2, A)', ['{ each: [0, 1], then(s, i) { s.x[i].n = 1 } }']],
  ['x: cells(2, {})', [], 'always((s) => s.x[0] !== s.x[1])'],
  ['x: fifo([B]), p: null', ['s.p ??= s.x.shift()', 'if (s.p) s.p.n = 1']],
  [`x: set(['b', 'a']), y: cell({})`, ['for (const k of s.x) s.y[k] = choose([0, 1])', 'for (const k of s.x) s.y[k] = choose([0, k])']],
  ['x: bag([2, 1])', ['{ over: (s) => s.x.keys(), then(s, i) { s.n = s.x[i] } }']],
  [
    'x: set([1, 0]), l: cell([1]), net: network({ nodes: 2, drops: 1 })',
    ['if (s.n++ === 0) for (const to of s.x) s.net.send(0, to, s.l); s.n = 1', 's.l.pop()'],
  ],
  ['p: { n: 0 }, q: set()', ['s.q.add(s.p)', 's.p = { n: 1 }']],
  ['p: anyOf([[new Box()], [new Box(), new Box()]])', ['{ over: (s) => s.p, when: (s, box) => box.n < 2, then(s, box) { box.up() } }']],
]

function compileExample([state, actions, property]: Example): Model {
  return compileModel(`n: cell(0), ${state}`, actions, property)
}

it.each(differing)('reports a difference and keeps the counts: %s %j', (...example) => {
  const result = check(compileExample(example as unknown as Example))
  expect(listDifferences(result)[0]).toMatch(/^\/models\/user\.js:\d+:\d+: /)
  const declared = check(changeSpec(compileExample(example as unknown as Example), { valueSemantics: true }))
  expect([listDifferences(declared), getSearchVerdict(declared), declared.distinct]).toEqual([
    [],
    getSearchVerdict(result),
    result.distinct,
  ])
})

it.each(agreeing)('is silent if order and identity change no result: %s %j', (...example) => {
  const result = check(compileExample(example as unknown as Example))
  expect([listDifferences(result), result.untested]).toEqual([[], []])
})

const shared: Example = [pair, ['s.x = s.l[0]', '{ each: [2], then(s, id) { s.l[0].id = id } }']]

it.each<CheckOptions>([{}, { memoize: false }, { strategy: 'dfs' }, { strategy: 'random', seed: 1, walks: 5, maxDepth: 9 }])(
  'names the line, the steps, the field, both values and the remedy with %j',
  (options) => {
    expect(listDifferences(check(compileExample(shared), options))).toEqual([
      expect.stringMatching(
        /^\/models\/user\.js:3:8: After a0 → a1\(2\), x\.id is 2 in plain JavaScript, but 1 in the check\. .* Use plain fields/,
      ),
    ])
  },
)

it('does not run without the purity check', () => {
  expect(listDifferences(check(compileExample(shared), { checkPurity: false }))).toEqual([])
})

it('replays a counterexample that is too long for the sample', () => {
  const model = compileExample(['x: cell(A)', ['s.n++', 's.n = 0'], 'always((s) => s.n < 100 || s.x === A)'])
  expect(listDifferences(check(model))).toEqual([
    expect.stringMatching(/After 70 steps → a0 .* property p is true in plain JavaScript, but false/),
  ])
})

it('replays the steps before a checkpoint too', () => {
  const create = (): Model => compileExample(['x: cell(A)', ['s.n = s.n === 0 && s.x === A ? 9 : Math.min(s.n + 1, 9)']])
  const journal = new MemoryJournal()
  check(create(), withSettings({ checkpointIntervalMs: 0 }, { journal, maxDepth: 5 }))
  expect(journal.saved).not.toBeNull()
  expect(listDifferences(check(create(), { journal }))).toEqual([expect.stringContaining('After a0, n is 9')])
})

it('reports that it was interrupted', () => {
  const controller = new AbortController()
  const model = compileExample(['', ['s.n = 1']])
  let calls = 0
  const state: Model['spec']['state'] = (...parameters) => {
    if (++calls > 1) controller.abort()
    return model.spec.state(...parameters)
  }
  const result = check(changeSpec(model, { state }), withSettings({ pollIntervalMs: 0 }, { signal: controller.signal }))
  expect(result.untested).toEqual([expect.stringContaining('stopped early (interrupted)')])
})

/** A model with one action and one invariant. */
function defineStep<L extends object>(
  state: () => L,
  then: (s: StateDraft<L>) => void,
  holds: (s: StateView<L>) => boolean = () => true,
): Model {
  return defineModel({
    name: 'm',
    about: '',
    state,
    actions: (on) => ({ go: on.action({ then }) }),
    properties: (on) => ({ p: on.always(holds) }),
  })
}

it('leaves the constants of the model unchanged', () => {
  const create = () => ({ tries: [0], seen: new Map([[1, 1]]) })
  const initial = create()
  const model = defineStep(
    () => ({ job: cell(initial) }),
    (s) => {
      s.job.tries[0] = 1
      s.job.seen.clear()
    },
  )
  expect(check(model)).toMatchObject({ distinct: 2, gaps: [] })
  expect(initial).toEqual(create())
})

it.each([
  [0, 1],
  [3, 0],
])('if a codec keeps counts up to %i of 3, gives %i gaps', (max, count) => {
  class Counter {
    #count: number
    constructor(count: number) {
      this.#count = count
    }
    add(amount: number): number {
      this.#count = Math.min(this.#count + amount, 3)
      return this.#count
    }
  }
  const codec = {
    is: (x: object) => x instanceof Counter,
    encode: (x: Counter) => Math.min(x.add(0), max),
    decode: (n: number) => new Counter(n),
  }
  const model = defineStep(
    () => ({ counter: new Counter(0), last: 0 }),
    (s) => {
      s.last = s.counter.add(1)
    },
  )
  expect(listDifferences(check(changeSpec(model, { codecs: { Counter: codec } })))).toEqual(
    Array(count).fill(expect.stringMatching(/last is 2 .* codec/)),
  )
})

it.each([true, false])('rejects an effect that adds to a set outside the state, with memoize: %s', (memoize) => {
  const used = new Set<string>()
  const model = defineStep(
    () => ({ charges: 0 }),
    (s) => {
      if (!used.has('key')) s.charges++
      used.add('key')
    },
  )
  expect(() => check(model, { memoize })).toThrow(/impure|disagree/)
})

describe.each([{}, { field: 0 }])('beside the plain fields %j', (fields) => {
  it.each([true, false])('follows messages and crashes, and has a gap only if an object is shared after them: %s', (isShared) => {
    const model = defineModel({
      name: 'm',
      about: '',
      state: () => ({
        ...fields,
        current: cell({ term: 0, isOpen: false }),
        backup: cell({ term: 0, isOpen: false }),
        net: network<{ term: number }>({
          nodes: 2,
          initial: [{ from: 0, to: 1, message: { term: 1 } }],
          obsolete: (_s, to) => to === 0,
        }),
        disk: disk({ crashes: 1 }),
      }),
      actions: (on) => ({
        deliver: on.receive('net', {
          when: (_s, to) => to === 1,
          then: (s, to, message, from) => {
            s.net.send(to, from, message)
            s.disk.append('log', s.current)
            s.disk.sync('log')
            s.current.term = message.term
          },
        }),
        crash: on.crash('disk', {
          then: (s) => {
            s.backup = isShared && s.current.term > 0 ? s.current : { ...s.current }
          },
        }),
        open: on.action({
          when: (s) => s.backup.term > 0,
          then: (s) => {
            s.current.isOpen = true
          },
        }),
      }),
      properties: (on) => ({ p: on.always(() => true) }),
    })
    expect(listDifferences(check(model))).toEqual(
      isShared ? [expect.stringMatching(/deliver.* → crash.* → open, backup.isOpen is true/)] : [],
    )
  })
})

/** Generates the bodies of three actions. */
function generateBodies(random: Random): string[] {
  const pick = (choices: readonly string[]): string => choices[random(choices.length)] as string
  const place = (): string => pick(['s.x', 's.y', 's.l[0]', 's.l[1]'])
  const object = (): string => pick([place(), place(), place(), 'A', '({ id: 1, n: 0 })', `({ ...${place()} })`, '(s.q[0] ?? s.x)'])
  const key = (): string => pick(['"a"', '"b"', '"c"'])
  const statement = (): string =>
    pick([
      `${place()} = ${object()}`,
      `${place()} = ${object()}`,
      `${place()}.n = ${random(2)}`,
      `s.out = ${object()} === ${object()}`,
      pick([`s.out = s.l.indexOf(${object()})`, `s.out = ${object()}.n`, 's.l.reverse()']),
      pick([`s.q.push(${object()})`, `if (s.q.length > 0) ${place()} = s.q.shift()`]),
      pick([`s.r[${key()}] = 1`, `delete s.r[${key()}]`, `s.r = { ...s.r, ${key()}: 2 }`, `s.k.add(${key()})`]),
      `s.out = ${pick(['Object.keys(s.r)', '[...s.k]', `Object.keys(${place()})`])}${pick(['[0]', '[1]', '.length'])} ?? 0`,
    ])
  return [0, 1, 2].map(() => `s.t++; ${statement()}; ${random(2) === 0 ? statement() : ''}`)
}

it('reports most random programs that differ from plain JavaScript, and no others', () => {
  const cells = Object.entries({
    t: '0',
    out: '0',
    x: '{ id: 1, n: 0 }',
    y: '{ id: 2, n: 0 }',
    l: '[{ id: 1, n: 0 }, { id: 3, n: 1 }]',
    r: '{ b: 1 }',
  })
  const paths: number[][] = [[]]
  for (const path of paths) if (path.length < 3) paths.push(...[0, 1, 2].map((action) => [...path, action]))
  const create = (bodies: readonly string[]): Model =>
    compileModel(
      `${cells.map(([name, value]) => `${name}: cell(${value})`)}, q: fifo(), k: set(['b'])`,
      bodies.map((body) => `{ when: (s) => s.t < 3, then(s) { ${body} } }`),
    )
  const agrees = (bodies: readonly string[]): boolean => {
    const replay = new Function(
      'path',
      `${prelude} const s = { ${cells.map((entry) => entry.join(':'))}, q: [], k: new Set(['b']) }
      for (const action of path) [${bodies.map((body) => `() => { ${body} }`)}][action]()
      return Object.values({ ...s, k: [...s.k].sort() })`,
    )
    const { initialStates, take } = simulation(program(create(bodies)))
    const follow = (path: readonly number[]): State =>
      path.reduce((state, action) => (take(state, { action: `a${action}`, args: [] }) as Transition).after, initialStates()[0] as State)
    return paths.every((path) => canonicalKey(follow(path)) === canonicalKey(replay(path)))
  }
  // About one program in ten differs. The examples are not selected by their gaps, so the audit misses its usual share of them.
  const programs = fc.noBias(fc.integer()).map((seed) => generateBodies(seeded(seed)))
  const differing = findExamples(programs, effort(2) + 6, (bodies) => ignoreUserError(() => agrees(bodies)) === false)
  const random = seeded(Number(process.env['FUZZ_SEED'] ?? 1))
  const counts = { differing: 0, missed: 0, agreeing: 0 }
  for (const [i, bodies] of [...differing, ...Array.from({ length: effort(80) }, () => generateBodies(random))].entries())
    ignoreUserError(() => {
      const result = check(create(bodies), { memoize: i % 3 > 0 })
      if (agrees(bodies)) {
        counts.agreeing++
        expect.soft(listDifferences(result), bodies.join(' | ')).toEqual([])
      } else {
        counts.differing++
        if (listDifferences(result).length === 0) counts.missed++
      }
    })
  expect(Math.min(counts.differing, counts.agreeing)).toBeGreaterThan(effort(2))
  expect(counts.missed).toBeLessThan(counts.differing / 2)
})

/** Returns the result of `run`, or `undefined` if the model has an error. */
function ignoreUserError<T>(run: () => T): T | undefined {
  try {
    return run()
  } catch (error) {
    if (isUserError(error)) return undefined
    throw error
  }
}
