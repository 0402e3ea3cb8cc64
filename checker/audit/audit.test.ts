import { describe, expect, it } from 'vitest'
import { isUserError } from '../../core/errors.ts'
import { finish } from '../../core/generators.ts'
import { canonicalKey } from '../../core/json.ts'
import { seeded } from '../../core/random.ts'
import { effort } from '../../core/testing/effort.ts'
import { check, runWalkBatches } from '../check.ts'
import type { Model } from '../language/model.ts'
import { program } from '../language/program.ts'
import type { CheckResult } from '../search/result.ts'
import { withSettings } from '../settings.ts'
import { MemoryJournal } from '../testing/memory-journal.ts'
import { referenceExplore } from '../testing/reference.ts'
import { compileModel, prelude } from '../testing/text-model.ts'

/** Returns the cause and line of each warning of the check. */
function summarize({ warnings }: CheckResult): string {
  return warnings
    .filter((text) => text.includes('valueSemantics: true'))
    .map((text) => `${/order|same object|changes/.exec(text)} ${/^\/models\/user\.js:(\d+):\d+: /.exec(text)?.[1]}`)
    .join()
}

function declareValueSemantics(model: Model): Model {
  return { ...model, spec: { ...model.spec, valueSemantics: true } }
}

type Example = readonly [expected: string, state: string, actions: readonly string[], property?: string]

const fill = `{ each: ['a', 'b', 'c'], then(s, k) { s.x[k] = 1 } }`
const add = `{ each: ['a', 'b', 'c'], then(s, k) { s.x.add(k) } }`
const pair = 'x: cell(null), l: cell([{ id: 1 }])'
const avoid = (list: string, order: string): string => `always((s) => ${list}.join('') !== '${order}')`
const log = (initial: string, event: string, question: string, rest: string = ''): string =>
  `m: monitor({ name: 'log', initial: ${initial}, events: { see: (v, x) => ${event} }, queries: { ok: (v) => ${question} }, ${rest} })`
const see = `s.m.see(choose(['a', 'b']))`
const isOk = 'always((s) => s.m.ok)'

const examples: readonly Example[] = [
  ['order 3', 'x: cell({})', [fill, 's.n = Object.keys(s.x)[0] ?? 0']],
  ['order 3', 'x: cell({})', [fill, 'const keys = Object.keys(s.x); if (keys.length === 3) s.n = keys[1]']],
  ['order 3', 'x: cell({ b: 1, a: 2 })', ['const { a } = { ...s.x }\n s.n = a + Object.values(s.x)[0]\n Object.keys(s.x)']],
  ['order 3', 'x: set()', [add, 's.n = [...s.x].join()']],
  ['order 2', 'x: bag([1, 2])', ['s.n = s.x[0]']],
  ['order 3', 'x: set([0, 1]), up: cells(2, (i) => i === 0)', ['s.up[1] = true', 's.n = [...s.x].find((i) => s.up[i])']],
  ['order 3', 'x: set()', ['s.x.add({ b: 1, a: 2 })', '{ over: (s) => s.x, when: (s, m) => Object.keys(m)[0] === "a", then() {} }']],
  ['order 2', 'x: cell({ a: 1, b: 2 }), y: cell({ b: 2, a: 1 })', [], 'always((s) => JSON.stringify(s.x) === JSON.stringify(s.y))'],
  ['order 3', 'x: cell({})', [fill], `step('p', 'x', (a, b) => Object.keys(b).join() !== 'b,a')`],
  ['order 2', 'x: cell(new Map([[1, { b: 1, a: 2 }]]))', ['s.n = Object.keys(s.x.get(1))[0]']],
  ['order 3', 'x: set(), p: {}', [add, 'for (const k of s.x) s.p[k] = 1']],
  ['order 3', 'x: cell({}), p: {}', [fill, 's.p = { ...s.x }']],
  ['changes 3', 'p: 0, x: cell([1]), q: set()', ['s.q.add(s.x)', 's.x.pop()']],
  ['order 3', 'x: set([{ c: 1, d: 2 }]), p: null', ['s.x.add({ b: 1, a: 2 })', '{ over: (s) => s.x, then(s, m) { s.p = { ...m } } }']],
  ['', 'x: cell({ a: 1, b: 2 })', ['s.n = JSON.stringify(s.x)']],
  ['', 'x: cell({})', ['s.x[choose([1, 2])] = 1', 's.n = Object.keys(s.x).join()']],
  ['', 'x: cell({})', [fill, 's.n = Object.values(s.x).reduce((a, b) => a + b, 0)', 's.n = Object.keys(s.x).sort().join()']],
  ['', 'x: cell({})', [fill, '{ over: (s) => Object.keys(s.x), then(s, k) { delete s.x[k] } }', 's.n = choose(Object.keys(s.x))']],
  ['', 'x: set(), y: set()', [add, '{ over: (s) => [...s.x], then(s) { s.n = choose(s.x) } }', 'for (const k of s.x) s.y.add(k)']],
  ['', 'x: set()', [add], 'always((s) => s.x.size < 3 || [...s.x].join())'],

  ['order 3', 'x: set()', [add], avoid('[...s.x]', 'bac')],
  ['order 3', 'x: cell({})', [fill], avoid('Object.keys(s.x)', 'acb')],
  ['order 3', 'x: cell(new Box())', [fill], avoid('Object.keys(s.x)', 'nbac')],
  ['order 2', `x: set([...'cafbed'])`, [], avoid('[...s.x]', 'cafbed')],
  ['order 2', `x: set([...'bac']), y: bag([...'dfe'])`, [], avoid('[...s.x, ...s.y]', 'bacdfe')],
  ['order 3', `x: set([...'bdac'])`, ['s.n = 1'], `always((s) => [...s.x].join('') !== 'bdac' || s.n === 0)`],
  ['order 3', 'x: set(ids(8))', ['if (s.n < 200) s.n++'], 'always((s) => s.n < 0 || [...s.x][2] !== 7)'],
  ['', 'x: set(ids(4))', [], 'always((s) => [...s.x].join() === [...s.x].join())'],

  ['order 2', '', ['{ each: [A], then(s, u) { s.n = Object.keys(u)[0] } }']],
  ['order 2', '', ['{ each: [[A]], when: (s, [u]) => Object.keys(u)[0] === "n", then() {} }']],
  ['order 2', '', ['{ each: [A], over: () => [1], then(s, u) { for (s.n in u); } }']],
  ['order 2', '', ['{ each: [[Object.freeze({ b: 1, a: 1 })]], then(s, u) { s.n = JSON.stringify(u) } }']],
  ['order 2', '', ['{ each: [A], then(s, u) { s.n = (u === A) + Object.keys(u)[0] } }']],
  ['order 2', '', ['{ over: () => [A], then(s, u) { s.n = Object.keys(u)[0] } }']],
  ['order 2', 'x: cell([])', ['{ over: (s) => [{ b: s.x, a: 1 }], then(s, u) { s.n = Object.keys(u)[0] } }']],
  ['order 2', '', ['s.n = Object.keys(choose([A]))[0]']],
  ['order 2', 'x: cell([{ b: 1, a: 2 }])', ['s.n = Object.keys(choose(s.x))[0]']],
  ['order 3', 'x: cell({})', ['{ each: [A], then(s, u) { s.x = { ...u } } }'], avoid('Object.keys(s.x)', 'nid')],
  ['order 3', 'x: set()', ['s.x.add(choose([A]))'], avoid('[...s.x].map((u) => Object.keys(u)[0])', 'n')],
  ['order 2', 'x: cell({ b: 1, a: 1 })', ['{ over: (s) => [{ ...s.x }], then(s, u) { s.n = Object.keys(u)[0] } }']],
  ['order 3', 'x: cell({})', [fill, '{ over: (s) => [[{ ...s.x }]], when: (s, [u]) => Object.keys(u).join("") === "bac", then() {} }']],
  ['', 'x: cell({ a: 1, b: 1 })', ['{ over: (s) => [{ ...s.x }], then(s, u) { s.n = Object.keys(u)[0] } }']],
  ['', 'x: cell({})', [fill, '{ over: (s) => [{ ...s.x }], then(s, u) { s.n = Object.keys(u).length } }']],
  ['', '', ['{ each: [A], then(s, u) { s.n = new Map([[A, [1]]]).get(u).length + Object.keys(u).length } }', 's.n = choose([A]) === A']],

  ['order 1', log('{}', '({ ...v, [x]: 1 })', `Object.keys(v).join() !== 'b,a'`), [see], isOk],
  ['order 1', log('{}', '({ ...v, [x]: Object.keys(v)[0] ?? 0 })', 'true'), [see]],
  ['order 2', log('0', 'Object.keys(x)[0]', 'true'), ['s.m.see({ b: 1, a: 2 })']],
  ['order 2', log('{ b: 1, a: 2 }', 'v', 'v'), [], avoid('Object.keys(s.m.ok)', 'ba')],
  ['same object 3', log('null', 'x', 'v !== A'), ['s.m.see(A)'], isOk],
  ['same object 3', log('null', 'A', 'v !== A'), [see], isOk],
  ['changes 3', `x: cell([1]), ${log('[1]', 'x', 'v.length > 0')}`, ['if (s.x.length > 0) s.m.see(s.x)', 's.x.pop()'], isOk],
  ['', log('{}', '({ ...v, [x]: 1 })', 'Object.keys(v).length < 2 || Object.keys(v).join()'), [see], isOk],
  ['', `x: cells(2, 0), ${log('0', 'x.all', 'true')}`, ['s.x[0] = 1', 's.m.see({ all: s.x })']],
  ['', log('{ b: 1, a: 2 }', 'v', `Object.keys(v)[0] === 'a'`, 'valueSemantics: true'), [see], isOk],

  ['changes 3', pair, ['s.x = s.l[0]', 's.l[0].id = 2']],
  ['changes 2', pair, ['s.l[0].id = 2', 'if (s.n < 3) s.n++; else if (s.l[0].id === 1) s.x = s.l[0]']],
  ['changes 3', 'x: cell([1]), q: set()', ['s.q.add({ rows: s.x })\n s.x.pop()']],
  ['changes 3', 'x: cell([1]), q: set()', ['s.q.add({ rows: s.x })', 's.x.pop()']],
  ['changes 2', 'x: cell(Array(2).fill({ n: 0 }))', ['s.x[0].n = 1']],
  ['changes 3', 'x: cell(null)', ['s.x = A', 'if (s.x) s.x.n = 1']],
  ['changes 2', 'x: cell(null)', ['s.x = B; s.x.n = 1']],
  ['changes 3', 'x: cell(new Box()), m: cell(new Map())', ['s.m.set(1, s.x)', 'if (s.x.n < 1) s.x.up()']],
  ['', pair, ['s.x = s.l[0]', 's.l[0] = { id: 2 }']],
  ['', pair, ['s.x = { ...s.l[0] }', 's.l[0].id = 2'], 'always((s) => s.l[0] !== s.x)'],
  ['', pair, ['s.x ??= s.l.pop()', 'if (s.x) s.x.id = 2']],
  ['', pair, ['s.x = s.l[0]; s.n = 1', 'if (s.n === 0) s.l[0].id = 2']],
  ['', 'x: cells(2, A)', ['s.x[choose([0, 1])].n = 1']],
  ['', 'x: cell(null), q: fifo([{ id: 1 }])', ['s.x ??= s.q.shift()', 'if (s.x) s.x.id = 2']],
  ['', 'x: cell(null)', ['{ over: () => [{ id: 1 }], then(s, job) { s.x = job } }', 'if (s.x) s.x.id = 2']],

  ['same object 2', 'x: cell(A)', [], 'always((s) => ![A].includes(s.x))'],
  ['same object 2', 'x: cell(A)', ['if (s.x === A) s.x.n++; s.n = A.n']],
  ['same object 2', 'x: cell(null)', ['{ each: [A, B], then(s, u) { s.x = u; if (s.x === u) s.n = 1 } }']],
  ['same object 2', 'x: cell(null)', ['{ each: [A, B], then(s, u) { if (s.x === u) s.n = 1; s.x = u } }']],
  ['same object 2', 'x: cell(null), q: fifo([{ id: 1 }])', ['{ over: (s) => s.q.front, then(s, j) { s.x = j; s.n = +(s.x === j) } }']],
  ['same object 4', 'x: cells(2, null)', ['s.x[0] = B', 's.x[1] = A'], 'always((s) => !(s.x[0] === B && s.x[1] === A))'],
  ['same object 3', pair, ['s.x = s.l[0]'], 'always((s) => s.l.every((node) => node !== s.x))'],
  ['same object 3', 'x: cell(null), l: cell([{}, {}])', ['s.x = s.l[1]'], 'always((s) => s.l[1] !== s.x)'],
  ['same object 3', 'x: cell([{}]), l: cell([{}])', ['if (s.n < 3) s.n++; else s.x = [...s.l]'], 'always((s) => !s.x.includes(s.l[0]))'],
  ['same object 3', 'x: cell(null), q: fifo([{ id: 1 }])', ['s.x ??= s.q.shift()'], `step('p', (a, b) => b.x !== a.q.first)`],
  ['same object 2', 'x: fifo([{}]), q: fifo([{}])', ['s.n = new Set([s.x.first, s.q.first]).size']],
  ['same object 3', 'x: cell({ box: new Box(), n: 0 })', ['s.x.n = 1'], `step('p', (a, b) => a.x.box !== b.x.box)`],
  ['', 'x: cell([{}]), l: cell([{}])', ['s.x = [{}, {}]'], 'always((s) => !s.x.includes(s.l[0]))'],
  ['', 'x: cell(null), l: cell([{}, {}])', ['s.x = s.l[1]'], 'always((s) => s.l[0] !== s.l[1])'],
  ['', 'x: set([{ id: 1 }, { id: 2 }])', ['{ over: (s) => s.x, then(s, m) { s.n = [...s.x].filter((y) => y !== m).length } }']],
  ['', 'x: cell(null)', ['{ each: [A, B], then(s, u) { s.x = u } }'], `step('p', (a, b) => a.x !== b.x)`],
]

describe.each([true, false])('with memoize: %s', (memoize) => {
  it.each(examples)('warns of "%s" and keeps the result: %s %j', (...example) => {
    const [expected, state, actions, property] = example as unknown as Example
    const create = (): Model => compileModel(`n: cell(0), ${state}`, actions, property)
    const result = check(create(), { memoize })
    expect(summarize(result)).toBe(expected)
    const declared = check(declareValueSemantics(create()), { memoize })
    expect([summarize(declared), declared.verdict, declared.distinct]).toEqual(['', result.verdict, result.distinct])
  })
})

describe('beyond the states that are searched again', { tags: 'slow' }, () => {
  // Many instances keep the second search short.
  const idle = '{ each: ids(200), when: () => false, then() {} }'
  const compileLate = (first: string, second: string): Model =>
    compileModel('n: cell(0), x: cell({ id: 0 }), y: cell({ id: 1 })', [`if (s.n < 300) s.n++; if (s.n === 200) ${first}`, second, idle])

  it.each([
    ['s.x = B', '{ when: (s) => s.x === B, then() {} }', 'same object 3'],
    ['s.x = s.y', '{ when: (s) => s.x === s.y, then() {} }', 'same object 3'],
    ['s.x = s.y; else if (s.n === 150) s.x = { id: 1 }', '{ when: (s) => s.x === s.y, then() {} }', 'same object 3'],
    ['s.x = s.y', 's.y.id = 2', 'changes 3'],
    ['s.x = B', 'if (s.x.votes) s.x.votes = 2; else s.x = { votes: 1 }', ''],
  ])('checks a function that was cached before %s: %s', (first, second, expected) => {
    expect(summarize(check(compileLate(first, second)))).toBe(expected)
  })

  it.each([
    [`x: set([...'bac']), y: cell([0])`, 'if (s.y[0] < 300) s.y[0]++', `s.y && ([...s.x].join('') !== 'bac' || s.y[0] < 300)`, 'order 4'],
    ['y: cell({ b: 1, c: 1, d: 1, a: 1 })', '', `Object.keys(s.y).join('') !== 'bcda' || s.n < 300`, 'order 4'],
    ['x: cell(A)', '', 's.x !== A || s.n < 300', 'same object 4'],
    [log('{ b: 1, a: 0 }', '({ ...v, a: v.a < 250 ? v.a + 1 : Object.keys(v)[0] })', 'true'), 's.m.see()', 'true', 'order 1'],
  ])('checks a cached function whose dependence on order or identity begins late: %s', (state, effect, condition, expected) => {
    const model = compileModel(`n: cell(0), ${state}`, [effect || 'if (s.n < 300) s.n++', idle], `always((s) => ${condition})`)
    expect(summarize(check(model))).toBe(expected)
  })

  const count = 'if (s.x.n < 301) s.x.n++'
  const never = (condition: string): string => `always((s) => !(${condition} && s.x.n > 300))`
  const bothFull = 'a: fifo([{}]), b: fifo([{}])'
  it.each<Example>([
    ['same object 4', 'x: cell({ l: A, n: 0 })', [count], never('s.x.l === A')],
    ['same object 4', 'x: cell({ l: A, n: 0 }), p: 0', [count], never('s.x.l === A')],
    ['same object 4', 'x: cell({ l: A, n: 0 })', [count], `step('p', (a, b) => !(a.x.n >= 0 && b.x.l === A && b.x.n > 300))`],
    ['same object 5', 'x: cell({ l: {}, k: null, n: 0 })', ['s.x.k = s.x.l', count], never('s.x.l === s.x.k')],
    ['same object 4', `x: cell({ n: 0 }), ${bothFull}`, [count], never('s.x && s.a.first !== s.b.first')],
    [
      'same object 4',
      'x: cell(A), k: set([0])',
      ['if (s.n < 301) s.k.add(++s.n)'],
      'always((s) => !(s.k.has(0) && s.x === A && s.k.has(300)))',
    ],
    ['order 4', 'x: cell({ r: { b: 1, c: 1, d: 1, a: 1 }, n: 0 })', [count], never(`Object.keys(s.x.r).join('') === 'bcda'`)],
    ['order 3', 'x: cell({ n: 0 })', [count, '{ each: [A], when: (s, u) => s.x && Object.keys(u)[0] === "n" && s.x.n > 300, then() {} }']],
    ['same object 3', 'x: cell({ l: A, n: 0 })', [`${count}; else s.n = 1`, 'if (s.x.l === A) s.n = 0']],
    ['same object 3', 'x: cell({ l: A, n: 0, m: 0 })', [`${count}; else s.x.m = 1`, 'if (s.x.l !== A) s.x.m = 0']],
    ['same object 3', 'x: cell({ l: A, n: 0 }), k: set([1])', [`${count}; else s.k.delete(1)`, 'if (s.x.l === A) s.k.add(1)']],
    ['', 'x: cell({ l: A, n: 0 })', [count], never('s.x.l.id === 2')],
  ])('warns of "%s" if only a shadow run uses the part that changes late: %s %j', (...example) => {
    const [expected, state, actions, property] = example as unknown as Example
    expect(summarize(check(compileModel(`n: cell(0), ${state}`, [...actions, idle], property)))).toBe(expected)
  })

  it.each([
    ['always((s) => s.x !== B)', 10],
    ['always((s) => s.x !== B)', 2500],
    [`step('p', (a, b) => a.x !== B)`, 10],
  ])('checks %s after its cache is evicted, if a constant is first stored at step %i', (property, first) => {
    // The constant returns only after the eviction, and only then is it in the slot that the property reads.
    const effect = `if (s.n < 3000) s.n++; if (s.n === ${first}) { s.y = B; s.y = s.z = s.x; s.x = { id: 0 }; s.z = B }; if (s.n === 2900) s.x = s.z`
    const model = compileModel('n: cell(0), x: cell({ id: 0 }), y: cell(null), z: cell(null)', [effect], property)
    expect(summarize(check(model))).toBe('same object 3')
  })

  it.each([
    ['s.x.id = Object.keys(s.y)[0]', 's.y = { b: 1, a: 1 }', 'order 2'],
    ['s.x = s.y', 'if (s.n === 300) s.y.id = 2', 'changes 3'],
  ])('warns after resuming a checkpoint that was saved after %s', (first, second, expected) => {
    const journal = new MemoryJournal()
    check(compileLate(first, second), withSettings({ checkpointIntervalMs: 0 }, { journal, maxDepth: 250 }))
    expect(journal.saved?.checkpoint.levels.length).toBeGreaterThan(210)
    expect(summarize(check(compileLate(first, second), { journal }))).toBe(expected)
  })
})

it('warns once of a cell that holds an object with a codec, unless the model declares value semantics', () => {
  const base = compileModel('n: cell(0), x: cell([/a/]), p: /b/', ['s.n = s.x[0].source', 's.n = s.x[0].source + s.p.source'])
  const codecs = { RegExp: { is: (x: object) => x instanceof RegExp, encode: (x: RegExp) => x.source, decode: RegExp } }
  const model = { ...base, spec: { ...base.spec, codecs } }
  expect(check(model).warnings).toEqual([expect.stringMatching(/user\.js:2:\d+: slot x holds an object with a codec.* not checked/)])
  expect(check(declareValueSemantics(model)).warnings).toEqual([])
})

describe('the cases that a pass did not test', () => {
  const sum = 'always((s) => [...s.x].reduce((a, b) => a + b) > 0)'

  it.each<Example>([
    ['orders of keys or elements were not compared with plain JavaScript in property p.', 'x: set(ids(7))', [], sum],
    ['by its name', '', ['{ each: [A], then(s) { s.n = Object.keys(A)[0] } }']],
    ['by its name', '', ['{ each: [A], then(s, u) { if (u === A) s.n = Object.keys(u)[0] } }']],
    ['by its name', '', ['{ over: () => [{ c: A }], then(s) { s.n = Object.keys(A)[0] } }']],
    ['by its name', '', ['choose([A]); s.n = Object.keys(A)[0]']],
    ['several equal objects', 'x: cell(null), l: cell(ids(6).map(() => ({})))', ['s.x = s.l[5]'], 'always((s) => s.l[5] !== s.x)'],
    ['identities of some constants', 'x: cell(B)', ['s.x = (Box.twin ??= { ...B })'], 'always((s) => s.x !== Box.twin)'],
  ])('include "%s", without a warning: %s %j', (...example) => {
    const [expected, state, actions, property] = example as unknown as Example
    const create = (): Model => compileModel(`n: cell(0), ${state}`, actions, property)
    const result = check(create())
    expect(summarize(result)).toBe('')
    expect(result.untested).toContainEqual(expect.stringContaining(expected))
    expect(check(declareValueSemantics(create())).untested).toBeUndefined()
  })

  it.each<Example>([
    ['every order is tried', 'x: set(ids(5))', [], sum],
    ['an argument is new in each call', '', ['{ over: () => [{ b: 1, a: 1 }], then(s, u) { s.n = u.a } }']],
    ['a property is violated', 'x: set(ids(7))', [], 'always((s) => [...s.x].length < 0)'],
  ])('are absent if %s', (...example) => {
    const [, state, actions, property] = example as unknown as Example
    expect(check(compileModel(`n: cell(0), ${state}`, actions, property)).untested).toBeUndefined()
  })

  it('survive a checkpoint', { tags: 'slow' }, () => {
    const create = (): Model => compileModel('n: cell(0), x: set(ids(7))', ['if (s.n < 9) s.n += s.n === 0 ? [...s.x].length - 6 : 1'])
    const journal = new MemoryJournal()
    check(create(), withSettings({ checkpointIntervalMs: 0 }, { journal, maxDepth: 5 }))
    expect(check(create(), { journal }).untested).toEqual([expect.stringContaining('in action a0.')])
  })
})

it.each([
  ['(v, x) => x', 's.m.see(s.p)', 1],
  ['(v, x) => v', 's.p = s.m.all', 1],
  ['(v, x) => [...x]', 's.m.see(s.p)', 0],
  ['(v, x) => v', 's.p = s.m.copy', 0],
])('with the event %s, gives `%s` %i warnings about an object in a monitor and a field', (event, effect, count) => {
  const slot = `monitor({ name: 'log', initial: [1], events: { see: ${event} }, queries: { all: (v) => v, copy: (v) => [...v] } })`
  const { warnings } = check(compileModel(`p: [2], m: ${slot}`, [effect]))
  expect(warnings).toEqual(Array(count).fill(expect.stringContaining('both the field p and the slot m')))
})

it('reports the warnings of walks on other threads', () => {
  const model = compileModel('n: cell(0), x: set()', [add, 's.n = [...s.x].join()'])
  const options = { strategy: 'random', seed: 1, walks: 5, maxDepth: 9 } as const
  const queue = [0]
  const batches = finish(runWalkBatches(model, options, { next: () => queue.pop() ?? null, end: () => {} }))
  expect(summarize(check(model, { ...options, walked: { threads: [batches], ms: 0 } }))).toBe('order 3')
})

it('warns or fails whenever a random program reaches other values than in plain JavaScript', { tags: 'slow' }, () => {
  const random = seeded(Number(process.env['FUZZ_SEED'] ?? 1))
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
  const counts = { differing: 0, silent: 0 }
  for (let i = 0; i < effort(80); i++) {
    const bodies = [0, 1, 2].map(() => `s.t++; ${statement()}; ${random(2) === 0 ? statement() : ''}`)
    const replay = new Function(
      'path',
      `${prelude} const s = { ${cells.map((entry) => entry.join(':'))}, q: [], k: new Set(['b']) }
      for (const action of path) [${bodies.map((body) => `() => { ${body} }`)}][action]()
      return Object.values({ ...s, k: [...s.k].sort() })`,
    )
    const create = (): Model =>
      compileModel(
        `${cells.map(([name, value]) => `${name}: cell(${value})`)}, q: fifo(), k: set(['b'])`,
        bodies.map((body) => `{ when: (s) => s.t < 3, then(s) { ${body} } }`),
      )
    const describeAll = (states: readonly unknown[]): string => [...new Set(states.map((state) => canonicalKey(state)))].sort().join()
    try {
      const result = check(create(), { memoize: i % 3 > 0 })
      const { states } = referenceExplore(program(create()))
      expect.soft(result.distinct, bodies.join(' | ')).toBe(states.size)
      const warnings = summarize(result)
      if (warnings === '') counts.silent++
      if (describeAll([...states.values()]) === describeAll(paths.map((path) => replay(path)))) continue
      counts.differing++
      expect.soft(warnings, bodies.join(' | ')).not.toBe('')
    } catch (error) {
      if (!isUserError(error)) throw error
    }
  }
  expect(Math.min(counts.differing, counts.silent)).toBeGreaterThan(effort(2))
})
