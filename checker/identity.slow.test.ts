/** Object identity as docs/reference/slot-values.md defines it, and errors that a model cannot swallow. The engine, cached or not, must agree with the interpreter. */
import { isDeepStrictEqual } from 'node:util'
import { compileFunction } from 'node:vm'
import { produce } from 'immer'
import _ from 'lodash'
import { describe, expect, it } from 'vitest'
import {
  anyOf,
  bag,
  cell,
  cells,
  check,
  choose,
  defineModel,
  fifo,
  id,
  type Model,
  monitor,
  network,
  program,
  set,
  simulation,
} from './index.ts'
import { referenceExplore } from './testing/reference.ts'

// biome-ignore lint/suspicious/noExplicitAny: the code under test is untyped text
type Untyped = any

/** Compiles code as a user's file. */
function compile(code: string): Untyped {
  const scope = { _, choose, id, isDeepStrictEqual, produce }
  const constants = `const A = { name: 'a', id: 1 }, B = { name: 'b', id: 2 }, ALL = [A, B];`
  return compileFunction(`'use strict'; ${constants} return ${code}`, Object.keys(scope), { filename: '/models/user.js' })(
    ...Object.values(scope),
  )
}

const [one, two, three] = [{ id: 1 }, { id: 2 }, { id: 3 }]

/** One step of an action, whose effect returns what it observed. `step` is a property of that step. */
function modelOf(action: string, step = '() => true', lists: readonly object[][] = [[one, two]]): Model {
  const { then, when = () => true, ...spec } = compile(`(${action})`)
  return defineModel({
    name: 'm',
    about: '',
    constants: { size: 1 },
    state: () => ({
      out: cell<string | null>(null),
      list: cell(anyOf(lists)),
      other: cell({ list: [three], copy: one }),
      family: cells(2, (i) => ({ id: i })),
      queue: fifo([one, one, two]),
      bag: bag([one, one]),
      set: set([one, two]),
      net: network({ nodes: 2, initial: [one, one].map((message) => ({ from: 0, to: 1, message })) }),
      log: monitor({ name: 'log', initial: 0, events: { note: (n: number) => n + 1 }, queries: { count: (n: number) => n } }),
    }),
    actions: (on, c, bug) => ({
      go: on.action({
        ...spec,
        when: (s: Untyped, ...args: unknown[]) => s.out === null && when(s, ...args),
        then: (s: Untyped, ...args: unknown[]) => {
          s.out = JSON.stringify(then.call({ c, bug }, s, ...args) ?? null)
        },
      } as Untyped),
    }),
    properties: (on) => ({ out: on.always((s) => s.out ?? true), step: on.step('step', compile(step)) }),
  })
}

/** The distinct messages of a property, sorted. */
function findings(model: Model, property = 'out'): string[] {
  const { checkState, checkStep, transitions } = simulation(program(model))
  const states = [...referenceExplore(program(model)).states.values()]
  const interpreted = states.flatMap((state) => [
    ...checkState(state),
    ...transitions(state).flatMap(({ after }) => checkStep(state, after)),
  ])
  const messages = (all: readonly { property: string; message: string }[]): string[] =>
    [...new Set(all.filter((found) => found.property === property).map(({ message }) => message))].sort()
  for (const memoize of [true, false]) {
    const { violations, distinct } = check(model, { memoize, maxViolations: 999 })
    expect({ messages: messages(violations), distinct }).toEqual({ messages: messages(interpreted), distinct: states.length })
  }
  return messages(interpreted)
}

describe('an argument is the object that was listed', () => {
  it.each<[string, string[]]>([
    ['{ over: (s) => s.list, then: (s, x) => s.list.indexOf(x) }', ['0', '1']],
    ['{ over: (s) => s.list, when: (s, x) => x !== s.list[0], then: (s, x) => x }', ['{"id":2}']],
    ['{ over: (s) => s.list.filter((x) => x.id > 1), then: (s, x) => (s.list = s.list.filter((y) => y !== x)) }', ['[{"id":1}]']],
    ['{ over: (s) => s.list, then: (s, x) => [x.id += 5, s.list] }', ['[6,[{"id":6},{"id":2}]]', '[7,[{"id":1},{"id":7}]]']],
    ['{ over: (s) => s.list.entries(), then: (s, [i, x]) => s.list[i] === x }', ['true']],
    ['{ over: (s) => s.list.map((x) => ({ x, n: 0 })), then: (s, { x }) => new Set(s.list).has(x) }', ['true']],
    ['{ over: (s) => s.family, then: (s, x) => s.family.indexOf(x) }', ['0', '1']],
    ['{ over: (s) => s.set, then: (s, x) => [...s.set].indexOf(x) }', ['0', '1']],
    ['{ over: (s) => s.set.where({ id: 2 }), then: (s, x) => [...s.set].indexOf(x) }', ['1']],
    ['{ over: (s) => s.bag, then: (s, x) => s.bag.filter((y) => y !== x).length }', ['1']],
    ['{ over: (s) => s.queue.front, then: (s, x) => [s.queue.first === x, s.queue.shift() === x] }', ['[true,true]']],
    ['{ each: ALL, then: (s, x) => ALL.indexOf(x) }', ['0', '1']],
    ['{ each: [Object.freeze(B)], then: (s, x) => x === B }', ['true']],
    ['{ each: ALL, then: (s, x) => [s.queue.push(x), s.queue.at(-1) === x] }', ['[4,true]']],
    ['{ over: () => ALL, then: (s, x) => ALL.indexOf(x) }', ['0', '1']],
    ['{ then: (s) => ALL.indexOf(choose(ALL)) }', ['0', '1']],
    ['{ then: (s) => [s.family[0] = choose(ALL), s.family[0].id += 5, ALL.map((x) => x.id)].slice(1) }', ['[6,[1,2]]', '[7,[1,2]]']],
    ['{ then: (s) => s.list.indexOf(choose(s.list)) }', ['0', '1']],
    ['{ then: (s) => [choose(s.list).id = 0, s.list][1] }', ['[{"id":0},{"id":2}]', '[{"id":1},{"id":0}]']],
    ['{ then: (s) => [...s.set].indexOf(choose(s.set)) }', ['0', '1']],
  ])('%s', (action, expected) => expect(findings(modelOf(action))).toEqual(expected))

  it('when an equal element has another index in another state', () => {
    const model = modelOf('{ over: (s) => s.list, then: (s, x) => [x.id, s.list.indexOf(x)] }', undefined, [[one, two], [two, one], [two]])
    expect(findings(model)).toEqual(['[1,0]', '[1,1]', '[2,0]', '[2,1]'])
  })

  it.each([
    '{ over: (s) => s.list, then: (s, x) => s.list.splice(s.list.indexOf(x), 1) }',
    '{ then: (s) => s.list.splice(s.list.indexOf(choose(s.list)), 1) }',
  ])('equal objects count as one argument, and are rejected if the result differs between them: %s', (action) => {
    expect(check(modelOf(action, undefined, [[one, one]]), { maxViolations: 9 })).toMatchObject({ distinct: 2, generated: 2 })
    const ambiguous = modelOf(action, undefined, [[one, two, one]])
    expect(() => check(ambiguous)).toThrow(/lists equal objects.*list their indexes instead/)
    expect(() => referenceExplore(program(ambiguous))).toThrow(/lists equal objects/)
  })
})

it('iterates over the duplicates of a bag, while over, choose, where and pending stay distinct', () => {
  const model = modelOf(
    '{ over: (s) => s.bag, then: (s) => [choose(s.bag), [...s.bag], s.bag.where({}), s.net.pending(1).length, s.net.size] }',
  )
  expect(findings(model)).toEqual([JSON.stringify([one, [one, one], [one], 1, 2])])
  expect(check(model, { maxViolations: 9 }).generated).toBe(2)
})

it('copies a collection or a family that is stored or sent', () => {
  const action =
    '{ then: (s) => [s.other = { queue: s.queue }, s.bag.add(s.family), s.family[0].id = 7, s.bag[0], s.other.queue.length].slice(3) }'
  expect(findings(modelOf(action))).toEqual(['[[{"id":0},{"id":1}],3]'])
})

it('shows a set to JSON.stringify as an array of its elements', () => {
  expect(findings(modelOf('{ then: (s) => [s.set, s.set instanceof Set, Set.prototype.has.call(s.set, 1)] }'))).toEqual([
    '[[{"id":1},{"id":2}],true,false]',
  ])
})

describe('across a step', () => {
  const slots = ['list', 'other', 'family', 'queue', 'bag', 'set', 'net', 'log']
  const changes: readonly (readonly [string, string])[] = [
    ['', 's.list = structuredClone(s.list)'],
    ['list', 's.list[0].id = 5'],
    ['other', 's.other.list.pop()'],
    ['family', 's.family[1].id = 5'],
    ['queue', 's.queue.shift()'],
    ['bag', 's.bag.add(1)'],
    ['set', 's.set.add(1)'],
    ['net', 's.net.send(1, 0, 1)'],
    ['log', 's.log.note()'],
  ]
  describe.each([
    ['===', 'a[slot] === b[slot]'],
    ['=== from the right', 'b[slot] === a[slot]'],
    ['isDeepStrictEqual', 'isDeepStrictEqual(a[slot], b[slot])'],
    ['lodash isEqual', '_.isEqual(a[slot], b[slot])'],
    ['JSON.stringify', 'JSON.stringify(a[slot]) === JSON.stringify(b[slot])'],
    ['structuredClone', 'isDeepStrictEqual(structuredClone(a)[slot], structuredClone(b)[slot])'],
  ])('%s finds the slot that has changed', (_name, same) => {
    it.each(changes)('%s: %s', (slot, change) => {
      const step = `(a, b) => 'changed ' + ${JSON.stringify(slots)}.filter((slot) => !(${same}))`
      expect(findings(modelOf(`{ then: (s) => void (${change}) }`, step), 'step')).toEqual([`changed ${slot}`])
    })
  })

  it.each<[string, string, string[]]>([
    ['s.list[0].id = 5', 'a.list.map((x, i) => x === b.list[i])', ['false,true']],
    ['s.list.shift()', 'a.list.map((x) => b.list.indexOf(x))', ['-1,0']],
    ['s.list.reverse()', 'b.list.map((x) => a.list.indexOf(x))', ['1,0']],
    ['s.list.push({ id: 1 })', 'b.list.map((x) => a.list.includes(x))', ['true,true,false']],
    ['s.other.list.push(s.list.pop())', '[b.other.list.includes(a.list[1]), a.other.copy === b.other.copy]', ['true,true']],
    ['s.family[1].id = 5', 'a.family.map((x, i) => x === b.family[i])', ['true,false']],
    ['s.set.add({ id: 0 })', '[...b.set].map((x) => [...a.set].includes(x))', ['false,true,true']],
  ])('after %s, %s', (change, expression, expected) => {
    expect(findings(modelOf(`{ then: (s) => void (${change}) }`, `(a, b) => String(${expression})`), 'step')).toEqual(expected)
  })

  it.each(['whole', 'cell'])('the cache distinguishes steps that differ only in identity, for a %s property', (kind) => {
    const model = defineModel({
      name: 'm',
      about: '',
      state: () => ({ x: cell(anyOf([1, 2, 3].map((id) => ({ epoch: 0, leader: { id } })))) }),
      actions: (on) => ({
        elect: on.action({
          then: (s) => {
            s.x.epoch = 1
            s.x.leader.id = 3
          },
        }),
      }),
      properties: (on) => ({
        step:
          kind === 'whole' ? on.step('step', (a, b) => a.x.leader !== b.x.leader) : on.step('step', 'x', (a, b) => a.leader !== b.leader),
      }),
    })
    expect(findings(model, 'step')).toHaveLength(1)
    expect(check(model, { maxViolations: 9 }).violations.map(({ trace }) => trace.initial['x'])).toEqual([{ epoch: 0, leader: { id: 3 } }])
  })
})

describe('an error fails the check at its line even if the model catches it', () => {
  it.each<[string, string, RegExp]>([
    ['then', 's.lsit', /unknown slot "lsit"/],
    ['then', 's.queue.size', /unknown slot member "size"/],
    ['then', 's.set.length', /unknown slot member "length"/],
    ['then', 's.net.sent', /unknown slot member "sent"/],
    ['then', 's.log.cuont', /unknown slot member "cuont"/],
    ['then', 's.family.id', /did you mean family\[i\]\.id/],
    ['then', 's.queue = []', /assigns queue, which is not a cell/],
    ['then', 's.set.add(undefined)', /undefined \(use null/],
    ['then', 's.net.send(0, 5, 1)', /unknown node 5/],
    ['then', 's.bag.where(1)', /needs a record of fields/],
    ['then', 'while (true) s.queue.shift()', /empty fifo; check its length/],
    ['then', 'for (const x of s.queue) s.queue.shift()', /shifts a fifo while iterating over it; use while/],
    ['then', 's.queue.shift().id++', /changes an argument or an element of a collection in place; change a copy/],
    ['then', 's.list.owner = 1', /only its elements are stored; use a record/],
    ['then', 's.other.copy = s.set', /stores a set in a cell; store its elements/],
    ['then', 's.family = []', /change its members instead/],
    ['then', 'id(-1)', /an id must be a non-negative integer/],
    ['then', 'this.c.sise', /unknown constant "sise"/],
    ['then', "this.bug('none')", /unknown bug "none"/],
    ['when', 's.list.pop()', /only `then` may change the state/],
    ['when', 's.out = 1', /only `then` may change the state/],
    ['when', 's.bag.add(1)', /only `then` may change the state/],
    ['when', 'choose([1])', /can be called only in `then`/],
  ])('in %s: %s', (part, code, message) => {
    const model = modelOf(`{ then() {}, ${part}(s) { try { ${code} } catch {} return true } }`)
    for (const memoize of [true, false]) expect(() => check(model, { memoize })).toThrow(message)
    if (!/this\./.test(code)) expect(() => check(model)).toThrow(/^\/models\/user\.js:1:\d+: /)
  })

  it('when the write to an element happens only in a late state', () => {
    const lists = Array.from({ length: 100 }, (_, id) => [{ id }])
    const then = compile('(s) => { try { if (s.list[0].id === 90) s.queue.shift().id++ } catch {} }')
    const base = modelOf('{ then() {} }', undefined, lists)
    const model = { ...base, spec: { ...base.spec, actions: (on: Untyped) => ({ go: on.action({ then }) }) } }
    expect(() => check(model, { maxViolations: 999 })).toThrow(/changes an argument or an element/)
  })

  it('in the interpreter as well as in the engine', () => {
    expect(() => referenceExplore(program(modelOf('{ then(s) { try { s.lsit } catch {} } }')))).toThrow(/unknown slot "lsit"/)
  })

  it("except for the model's own errors and errors after a caught choose()", () => {
    expect(findings(modelOf('{ then(s) { try { throw new Error() } catch { return 1 } } }'))).toEqual(['1'])
    expect(findings(modelOf('{ then(s) { let i; try { i = choose([0, 1]) } catch {} return id(i) } }'))).toEqual(['0', '1'])
  })
})
