import { expect, it } from 'vitest'
import { judgeTable, type Table } from '../../checker/index.ts'
import { stores } from '../../models/stores/stores.ts'
import { cellLabel, columnHeading } from './table-labels.ts'
import { tableText } from './table-text.ts'

const systems = stores.tables['systems'] as Table

it('has a display label for every column and expected value of the stores tables', () => {
  for (const table of Object.values(stores.tables)) {
    for (const [i, column] of Object.keys(table.columns).entries()) {
      expect(columnHeading(table, column)).not.toBe(column)
      for (const words of Object.values(table.expect)) expect(cellLabel(table, column, words[i] ?? null), column).not.toBe(words[i])
    }
  }
})

it('does not relabel another table with the same column names', () => {
  const other = { ...systems, columns: { ...systems.columns } }
  expect([columnHeading(other, 'reads'), cellLabel(other, 'reads', 'fresh')]).toEqual(['reads', 'fresh'])
})

it('prints the labels unwrapped, and defines only those that occur', () => {
  const row = 'Redis (CP)'
  const redis = { ...systems, rows: { [row]: systems.rows[row] ?? {} }, expect: { [row]: systems.expect[row] ?? [] } }
  const text = tableText(judgeTable({ ...stores, tables: { redis } }, 'redis'), redis, 'stores', { width: 80, colour: false })
  expect(text).toMatch(/^ +node crash +power failure.*\nRedis \(CP\) +may lose recent writes +may lose recent writes/m)
  expect(text).toContain('\natomic within a group: atomic only if')
  expect(text).not.toContain('regular')
  expect(text).toContain('9 cells as expected')
})
