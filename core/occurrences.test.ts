import { expect, it } from 'vitest'
import { Occurrences } from './occurrences.ts'

it('counts each integer, and restarts from zero after clear', () => {
  const seen = new Occurrences()
  expect([3, 3, 0, 1000, 3].map((integer) => seen.add(integer))).toEqual([1, 2, 1, 1, 3])
  expect([0, 1, 3, 1000, 5000].map((integer) => seen.has(integer))).toEqual([true, false, true, true, false])
  seen.clear()
  expect([0, 3, 1000].some((integer) => seen.has(integer))).toBe(false)
  expect([3, 1, 3].map((integer) => seen.add(integer))).toEqual([1, 1, 2])
})
