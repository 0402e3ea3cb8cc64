import range from 'lodash/range.js'
import { expect, it } from 'vitest'
import { cacheUsage } from '../../core/cache-usage.ts'
import { IntMatrix } from './int-matrix.ts'

it('keeps every entry as it grows, and has 0 elsewhere', () => {
  const matrix = new IntMatrix(Int32Array, 3)
  for (const at of range(30)) matrix.set(Math.floor(at / 3), at % 3, 1000 + at)
  expect(range(20).flatMap((row) => range(3).map((column) => matrix.get(row, column)))).toEqual(
    range(60).map((at) => (at < 30 ? 1000 + at : 0)),
  )
})

it('ignores a value that its type would truncate', () => {
  const matrix = new IntMatrix(Uint8Array, 2)
  matrix.set(0, 0, 255)
  matrix.set(0, 1, 257)
  expect([matrix.get(0, 0), matrix.get(0, 1)]).toEqual([255, 0])
})

it('doubles its rows when it grows, and meters them', () => {
  const matrix = new IntMatrix(Int32Array, 2)
  const { bytes } = cacheUsage
  for (const row of [0, 4, 9]) matrix.set(row, 0, 1)
  expect([matrix.bytes, cacheUsage.bytes - bytes]).toEqual([80, 80])
})

it('frees its rows but keeps its columns when it is cleared', () => {
  const matrix = new IntMatrix(Uint8Array, 2)
  matrix.set(0, matrix.addColumn(), 1)
  matrix.clear()
  expect([matrix.bytes, matrix.get(0, 0), matrix.isFull]).toEqual([0, 0, false])
  expect([matrix.addColumn(), matrix.isFull]).toEqual([1, true])
})
