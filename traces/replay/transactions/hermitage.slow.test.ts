import { expect, it } from 'vitest'
import { productLevels } from '../../../models/transactions/product-levels.ts'
import { published, surveyControl } from './testing/hermitage.ts'

const rows = (
  [
    ['PostgreSQL', published.PostgreSQL],
    ['MySQL', published.InnoDB],
  ] as const
).flatMap(([product, table]) =>
  Object.entries(productLevels[product].controls).flatMap(([level, control]) =>
    level in table ? [{ product, level, control, row: table[level] }] : [],
  ),
)

it.each(rows)('$control has the row of Hermitage for $product at $level', ({ control, row }) => {
  expect(surveyControl(control)).toEqual(row)
})
