import { expect, test } from 'vitest'
import { groupsOf, pushTo } from './groups.ts'

test('groupsOf preserves the insertion order of keys and items', () => {
  expect([...groupsOf([10, 3, 12, 1, 5], (number) => number % 2 === 0)]).toEqual([
    [true, [10, 12]],
    [false, [3, 1, 5]],
  ])
})

test('pushTo returns the new length of the list', () => {
  const lists = new Map<string, number[]>()
  expect([pushTo(lists, 'a', 7), pushTo(lists, 'a', 8), pushTo(lists, 'b', 9)]).toEqual([1, 2, 1])
})
