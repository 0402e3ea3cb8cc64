import { expect, it } from 'vitest'
import type { TableResult } from '../../checker/index.ts'
import { tableMarkdown } from './table-text.ts'

it.each([
  ['<none>', '\\<none\\>'],
  ['2*n*k', '2\\*n\\*k'],
  ['a\\|b', 'a\\\\\\|b'],
  ['[a](b) &lt; `c`', '\\[a\\](b) \\&lt; \\`c\\`'],
  ['a\n\x1b', 'a\\\\u{a}\\\\u{1b}'],
])('a Markdown table shows %j as plain text in headings and cells', (text, escaped) => {
  const cell = { row: text, column: text, word: text, expected: null, verdict: 'holds' }
  const table = { rows: [{ name: text }], columns: [{ name: text }], cells: [cell] } as unknown as TableResult
  expect(tableMarkdown(table)).toBe(`|  | ${escaped} |\n|---|---|\n| ${escaped} | ${escaped} |\n`)
})
