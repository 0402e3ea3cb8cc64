import { expect, it } from 'vitest'
import type { Column, Model } from '../../checker/index.ts'
import { dynamo, stores, transactions } from '../index.ts'
import { auditTable } from './table-audit.ts'

/** Reduces a model to one cell of a table, which claims that the property holds without any scope. */
function overclaim(model: Model, table: string, row: string, column: string): Model {
  const { rows, columns } = model.tables[table] ?? expect.unreachable()
  const { scope: _, variants = [{}], ...rest } = columns[column] as Column
  const cell = {
    about: 'A cell that claims too much',
    rows: { [row]: rows[row] ?? expect.unreachable() },
    columns: { [column]: { ...rest, variants: variants.slice(0, 1) } },
    expect: { [row]: [rest.labels?.holds ?? 'holds'] },
  }
  return { ...model, tables: { [table]: cell } }
}

it.each([
  [stores, 'systems', 'Dynamo (AP)', 'reads', '"workload":"write-two-reads"'],
  [transactions, 'berenson', 'REPEATABLE READ', 'A5A read skew', '"workload":"read-skew-of-rows"'],
  [transactions, 'costs', 'cursor stability', 'writer waits for reader', '"workload":"fuzzy-read-by-cursor"'],
  [dynamo, 'versions', 'last writer wins, clocks that agree', 'writes one after the other are kept', '"writers":2'],
])('finds a workload that breaks an unqualified cell (%#)', (model, table, row, column, workload) => {
  expect(auditTable(overclaim(model, table, row, column), table, true).broken).toContainEqual(expect.stringContaining(workload))
})
