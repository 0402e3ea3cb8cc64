import { expect, it } from 'vitest'
import { ValueHashIndex } from './hash-index.ts'

it('returns exactly the values with a given hash after growing', () => {
  const hashOf = (value: number) => [0, -1, 2 ** 31 - 1, -(2 ** 31), Math.imul(value % 700, 0x9e3779b1)][value % 5] as number
  const values = Array.from({ length: 3000 }, (_, value) => value)
  const table = new ValueHashIndex<number>()
  for (const value of values) table.add(hashOf(value), value)
  for (const hash of [...new Set(values.map(hashOf)), 12_345]) {
    const found: number[] = []
    for (let value = table.first(hash); value !== null; value = table.next(hash)) found.push(value)
    expect(found.sort((a, b) => a - b)).toEqual(values.filter((value) => hashOf(value) === hash))
  }
})
