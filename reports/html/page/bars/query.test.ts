import { expect, it } from 'vitest'
import { findBars, type SearchedBar } from './query.ts'

const bars = (
  [
    ['1', 'write 7'],
    ["1'2", 'read → 17'],
    ['7', 'cas [7 (a+]'],
    ['Alice', 'read → 1'],
  ] as const
).map(([process, text], id): SearchedBar => {
  const sources = { call: { line: 100 + id, time: `${id}130` }, return: { line: 200 + id } }
  return { id, process, text, call: id, return: id, sources }
})

it.each([
  ['7', [0, 2]],
  ['1', [3]],
  ['READ', [1, 3]],
  ['read process 1', [1]],
  ['process:7', [2]],
  ['alice', [3]],
  ['line 101', [1]],
  ['line 202', [2]],
  ['103', [3]],
  ['2130', [2]],
  ['(a+', [2]],
  ['line 7', []],
  [' ', []],
])('the query %j finds the bars %j', (query, ids) => {
  expect(findBars(bars, query)).toEqual(ids)
})
