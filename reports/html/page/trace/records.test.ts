import { expect, test } from 'vitest'
import { tabulateRecords } from './records.ts'

test('tabulates similar records, and leaves a missing key blank', () => {
  expect(tabulateRecords([{ term: 1, value: 'a' }, { term: 2 }])).toEqual({
    keys: ['term', 'value'],
    rows: [
      [1, 'a'],
      [2, undefined],
    ],
  })
})

test.each([[[]], [[1, 2]], [[{ a: 1 }, null]], [[{ a: 1 }, { b: 1 }, { c: 1 }]], [{ a: 1 }]])('does not tabulate %j', (value) => {
  expect(tabulateRecords(value as never)).toBeNull()
})
