import fc from 'fast-check'
import lodash from 'lodash'
import { expect, it } from 'vitest'
import { clamp, countBy, groupBy, memoize, pick, sortBy, uniqBy } from './collections.ts'

const numbers = fc.constantFrom<unknown>(-1, 0, 2, 10, Number.POSITIVE_INFINITY, true, false, null, undefined)
const names = fc.constantFrom('', 'a', 'B', '2', '10', '__proto__', 'constructor')
const rows = fc.array(fc.record({ number: numbers, name: names }))

type Row = { readonly number: unknown; readonly name: string }
const byNumber = ({ number }: Row): unknown => number
const byName = ({ name }: Row): string => name

it('sorts, groups and removes duplicates as lodash does', () => {
  fc.assert(
    fc.property(rows, (list) => {
      expect(sortBy(list, byNumber, byName)).toEqual(lodash.sortBy(list, byNumber, byName))
      expect(sortBy(list, ['name'])).toEqual(lodash.sortBy(list, [byName]))
      expect(sortBy(list.map(byName))).toEqual(lodash.sortBy(list.map(byName)))
      expect(uniqBy(list, byNumber)).toEqual(lodash.uniqBy(list, byNumber))
      expect(Object.entries(groupBy(list, byName))).toEqual(Object.entries(lodash.groupBy(list, byName)))
      expect(Object.entries(countBy(list, byNumber))).toEqual(Object.entries(lodash.countBy(list, byNumber)))
    }),
  )
})

it('picks the members that are present, even if they are undefined', () => {
  const object: { a?: number | undefined; b?: number; c?: number; d: number } = { a: undefined, b: 1, d: 2 }
  expect(pick(object, 'a', ['b', 'c'])).toStrictEqual({ a: undefined, b: 1 })
})

it('clamps to the minimum if the range is empty', () => {
  expect([clamp(0, 1, 3), clamp(2, 1, 3), clamp(5, 1, 3), clamp(2, 3, 1)]).toEqual([1, 2, 3, 3])
})

it('memoizes every result, including undefined', () => {
  const calls: number[] = []
  const record = memoize((n: number) => void calls.push(n), Math.abs)
  for (const n of [1, -1, 2]) record(n)
  expect(calls).toEqual([1, 2])
})
