/** Cells whose values are not JSON. The engine, cached or not, must agree with the interpreter. */
import { expect, it } from 'vitest'
import { check, program } from './index.ts'
import { referenceExplore } from './testing/reference.ts'
import { compileModel } from './testing/text-model.ts'

const jobs = 'x: cell(new Map([[1, { id: 1 }], [2, { id: 2 }]]))'

it.each<[string, string[], string, number]>([
  ['x: cell(new Map())', ['s.x.set(choose([1, 2]), 0)'], 'always((s) => s.x instanceof Map)', 5],
  ['x: cell(null)', ['(s.x ??= new Set()).add(choose([1, 2]))', 's.x = null'], 'always((s) => s.x?.size !== 0)', 5],
  ['x: cell(null)', ['s.x ??= new Box(); if (s.x.n < 2) s.x.up()'], 'always((s) => !s.x || s.x instanceof Box)', 3],
  ['x: cell(0)', ['s.x = [undefined, NaN, Infinity, -Infinity, 1n][choose(ids(5))]'], `always((s) => typeof s.x !== 'object')`, 6],
  ['x: cell([1])', ['s.x[2] = 1', 'delete s.x[0]', 's.x.length = 3'], 'always((s) => !(1 in s.x))', 6],
  ['x: cell(new Date(0))', ['s.x.setTime(5)'], `step('p', 'x', (a, b) => b - a === 5)`, 2],
  ['x: cell({ n: 0 })', ['s.x.n = 1', 's.x.u = undefined', 'delete s.x.u'], 'always((s) => s.x.n < 2)', 4],
  ['x: cell({ n: 0 })', ['s.x.n = Infinity'], `step('p', 'x', (a, b) => a.n < b.n)`, 2],
  ['x: cell({ n: 0 }), y: cell([0])', ['s.x.n = 1n; s.y[0] = 1'], `step('p', (a, b) => b.y[0] === 1 && b.x.n === 1n)`, 2],
  ['x: cell(new Box()), n: cell(0)', ['s.n = 1'], `step('p', (a, b) => b.x === a.x)`, 2],
  [
    'x: cell({ l: [{ id: 1 }] })',
    ['if (s.x.l.length) s.x.m = new Map([[1, s.x.l.pop()]])'],
    'always((s) => (s.x.l[0] ?? s.x.m.get(1)).id === 1)',
    2,
  ],
  [jobs, ['{ over: (s) => s.x.values(), then: (s, job) => { job.done = true } }'], 'always((s) => s.x.size === 2)', 4],
  [
    jobs,
    ['{ over: (s) => s.x, then: (s, [id, job]) => { job.done = s.x.get(id) === job } }'],
    'always((s) => s.x.get(1).done !== false)',
    4,
  ],
  [jobs, ['choose(s.x.values()).done = true'], 'always((s) => s.x.size === 2)', 4],
  [`${jobs}, q: set()`, ['s.q.has(s.x.get(1)); s.x.get(1).id = 3'], 'always((s) => s.x.size === 2)', 2],
])('explores %s with %j', { tags: 'slow' }, (state, actions, property, distinct) => {
  const model = compileModel(state, actions, property)
  for (const memoize of [true, false]) expect(check(model, { memoize })).toMatchObject({ verdict: 'holds', distinct, warnings: [] })
  const { states, found } = referenceExplore(program(model))
  expect([states.size, found]).toEqual([distinct, {}])
})

it.each<[string, string, RegExp]>([
  ['{ when: (s) => s.x.delete(1), then() {} }', 'always(() => true)', /user\.js:2:\d+: when of action a0 .*changes x in place/],
  ['s.x.delete(2)', 'always((s) => s.x.get(1).id++ > 0)', /user\.js:3:\d+: property p .*changes x in place/],
  ['s.x.delete(2)', `step('p', 'x', (a, b) => b.delete(1))`, /property p .*changes x .*in place/],
  ['{ over: (s) => [s.x], then() {} }', 'always(() => true)', /over of action a0 .*is a Map/],
  ['s.x.set(1, s.x)', 'always(() => true)', /action a0 .*plain field/],
])('rejects %s with %s', (action, property, message) => {
  const model = compileModel(jobs, [action], property)
  for (const memoize of [true, false]) expect(() => check(model, { memoize })).toThrow(message)
  expect(() => referenceExplore(program(model))).toThrow(message)
})
