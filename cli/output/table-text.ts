/** Formats the result of a model's table as text that fits the terminal, or as Markdown. */
import type { Table, TableCell, TableResult } from '../../checker/index.ts'
import { groupBy } from '../../core/collections.ts'
import { plural } from '../../core/text/quantities.ts'
import { renderLines, type Style, type StyledText, span, textWidth, visible, wrap } from '../../core/text/text.ts'
import type { TextOutputOptions } from '../io.ts'
import { formatSeconds } from '../quantities.ts'
import { type CheckRequest, reproduceCommand } from './reproduce.ts'
import { verdictMarks } from './summary.ts'
import { applyDisplayLabels, findCellDefinitions, hasCellLabels } from './table-labels.ts'

/** Display labels are phrases, which are hard to read when wrapped. This fits the longest common one, "may lose recent writes". */
const labelWidth = 22

/** Formats the table, a legend of its columns, and the verdict with any unexpected cells. */
export function tableText(checked: TableResult, definition: Table, request: CheckRequest, { width, colour }: TextOutputOptions): string {
  const result = applyDisplayLabels(checked, definition)
  const { model, table, about, source, columns, cells, searches, distinct, seconds, parameters = {}, summary = [] } = result
  const title = wrap([span(`${model}, ${table}`, 'bold'), span(`: ${visible(about)}`)], { width, indent: 2 })
  const from = source === '' ? [] : wrap([span('  source  ', 'dim'), span(visible(source))], { width, indent: 10 })
  const margin = Math.min(Math.max(...columns.map(({ name }) => textWidth(visible(name)))), 24) + gap
  const legend = columns.flatMap(({ name, property, sentence }) =>
    wrap([span(`${visible(name).padEnd(margin - gap)}${' '.repeat(gap)}`, 'dim'), span(`${property}: ${visible(sentence)}`)], {
      width,
      indent: margin,
    }),
  )
  const definitions = findCellDefinitions(cells.map(({ word }) => word)).flatMap(({ name, value }) =>
    wrap([span(`${name}: `, 'dim'), span(value)], { width, indent: 2 }),
  )
  const searched = `${plural(searches, 'search', 'searches')} (${plural(distinct, 'state')})`
  const cost = wrap([span(`${plural(cells.length, 'cell')} from ${searched}, ${formatSeconds(seconds)}`)], { width, indent: 2 })
  const conclusion = [
    ...summary.flatMap((sentence) => wrap([span(visible(sentence))], { width, indent: 2 })),
    ...verdictLines(result, request, width),
  ]
  const lines = [
    ...title,
    ...from,
    ...Object.entries(parameters).flatMap(([name, value]) =>
      wrap([span(`  ${visible(name)}  `, 'dim'), span(visible(String(value)))], { width, indent: 4 }),
    ),
    [],
    ...formatGrid(result, width, hasCellLabels(definition) ? labelWidth : 0),
    [],
    ...legend,
    ...definitions,
    [],
    ...cost,
    ...(conclusion.length === 0 ? [] : [[], ...conclusion]),
  ]
  return renderLines(lines, colour)
}

export function tableMarkdown({ rows, columns, cells, summary = [] }: TableResult): string {
  const line = (texts: readonly string[]): string => `| ${texts.map(escapeMarkdown).join(' | ')} |`
  const head = [line(['', ...columns.map(({ name }) => name)]), `|${'---|'.repeat(columns.length + 1)}`]
  const body = rows.map((row) => line([row.name, ...columns.map((column) => cellTextOf(cellAt(cells, row.name, column.name)).text)]))
  return `${[...head, ...body, ...summary.map((sentence) => `\n${escapeMarkdown(sentence)}`)].join('\n')}\n`
}

/** Escapes the characters that have a meaning within a line of GitHub Flavored Markdown. Line breaks become visible escapes. */
function escapeMarkdown(text: string): string {
  return visible(text).replace(/[\\`*_[\]<>&|~$]/g, '\\$&')
}

interface CellText {
  readonly text: string
  readonly style?: Style
}

function cellAt(cells: Grid['cells'], row: string, column: string): Grid['cells'][number] | undefined {
  return cells.find((cell) => cell.row === row && cell.column === column)
}

/** Returns the text and style of a cell. An unexpected or undecided cell gets a mark, so it stands out without colour too. */
function cellTextOf(cell: Grid['cells'][number] | undefined): CellText {
  if (cell === undefined) return { text: '-', style: 'dim' }
  if (cell.word === null) return { text: `${verdictMarks.inconclusive.mark} ${cell.verdict}`, style: verdictMarks.inconclusive.style }
  if (cell.expected !== null && cell.word !== cell.expected)
    return { text: `${verdictMarks.violated.mark} ${visible(cell.word)}`, style: ['bold', 'red'] }
  return { text: visible(cell.word) }
}

const gap = 2

export interface Grid {
  readonly rows: readonly { readonly name: string }[]
  readonly columns: readonly { readonly name: string }[]
  readonly cells: readonly Pick<TableCell, 'row' | 'column' | 'word' | 'expected' | 'verdict'>[]
}

/**
 * Lays out the cells within `width`. Wraps cells at spaces if needed, and continues below with the columns that still do not fit.
 * @param minWrapWidth cells up to this width are not wrapped to make room for other columns
 */
export function formatGrid({ rows, columns, cells }: Grid, width: number, minWrapWidth = 0): StyledText[] {
  const headings = rows.map(({ name }) => visible(name))
  const margin = Math.min(Math.max(...headings.map(textWidth)), Math.floor(0.4 * width))
  const words = columns.map(({ name }) => [
    { text: visible(name), style: 'dim' } satisfies CellText,
    ...rows.map((row) => cellTextOf(cellAt(cells, row.name, name))),
  ])
  const narrowestOf = ({ text }: CellText): number => Math.max(Math.min(textWidth(text), minWrapWidth), ...text.split(' ').map(textWidth))
  const narrowest = words.map((column) => Math.max(...column.map(narrowestOf)))
  const widest = words.map((column) => Math.max(...column.map(({ text }) => textWidth(text))))
  const room = width - margin
  const blocks: number[][] = []
  const needs = widest.reduce((sum, each) => sum + gap + each, 0) <= room ? widest : narrowest
  for (const i of columns.keys()) {
    const block = blocks.at(-1)
    const taken = block?.reduce((sum, each) => sum + gap + (needs[each] ?? 0), gap + (needs[i] ?? 0)) ?? Number.POSITIVE_INFINITY
    if (block === undefined || taken > room) blocks.push([i])
    else block.push(i)
  }
  return blocks.flatMap((block, at) => {
    const fitted = block.map((i) => Math.max(1, Math.min(needs[i] ?? 1, room - gap)))
    const lines = ['', ...headings].flatMap((heading, row) =>
      sideBySide([{ text: heading }, ...block.map((i) => words[i]?.[row] ?? { text: '' })], [margin, ...fitted]),
    )
    return at === 0 ? lines : [[], ...lines]
  })
}

function sideBySide(texts: readonly CellText[], widths: readonly number[]): StyledText[] {
  const columns = texts.map(({ text, style }, i) => wrap([span(text, style)], { width: widths[i] ?? 1 }))
  const height = Math.max(...columns.map((lines) => lines.length))
  return Array.from({ length: height }, (_, at) =>
    columns.flatMap((lines, i): StyledText => {
      const line = lines[at] ?? []
      const used = line.reduce((sum, { text }) => sum + textWidth(text), 0)
      return [...line, span(' '.repeat((widths[i] ?? 0) - used + gap))]
    }),
  )
}

function verdictLines({ verdict: found, cells }: TableResult, { model, constants = {} }: CheckRequest, width: number): StyledText[] {
  const isCustom = Object.keys(constants).length > 0
  // Without expectations, "holds" would read as a verdict on the cells' properties.
  if (isCustom && found === 'holds') return []
  const { mark, style } = verdictMarks[found]
  const wrong = cells.filter(({ word, expected }) => word !== null && expected !== null && word !== expected)
  const free = cells.filter(({ expected }) => expected === null && !isCustom)
  const open = cells.filter(({ word }) => word === null)
  const problems = [...wrong.flatMap((cell) => describeUnexpectedCell(cell, model, width)), ...describeUndecidedCells(open, width)]
  const of = plural(cells.length, 'cell')
  const sum = [
    ...(wrong.length > 0 ? [`${wrong.length} of ${of} not as expected`] : []),
    ...(open.length > 0 ? [`${open.length} of ${of} inconclusive`] : []),
    ...(free.length > 0 ? [`${free.length} of ${of} without an expected value: add their rows to \`expect\``] : []),
  ]
  const why = sum.length > 0 ? sum.join(', ') : `${of} as expected`
  const line = wrap([span(`${mark} ${found}`, ['bold', style]), span(`: ${why}`)], { width, indent: 2 })
  return problems.length === 0 ? line : [...problems, [], ...line]
}

/** Describes a cell that differs from its expectation, with the commands that reproduce it. */
function describeUnexpectedCell(cell: TableCell, model: string, width: number): StyledText[] {
  const { word, expected, property, checks } = cell
  return [
    ...wrap([span(`${cellLocation(cell)}: expected ${visible(expected ?? '')}, got ${visible(word ?? '')}`)], { width, indent: 2 }),
    ...checks.map(({ constants, bugs }): StyledText => {
      const command = reproduceCommand({ model, constants, bugs, properties: [property] })
      return [span(`  reproduce: ${command}`, 'dim')]
    }),
  ]
}

/** Lists the undecided cells, grouped by reason and then by row. */
function describeUndecidedCells(open: readonly TableCell[], width: number): StyledText[] {
  const reason = ({ checks }: TableCell): string => {
    const limits = [...new Set(checks.flatMap(({ limit }) => limit ?? []))]
    if (limits.length === 0) return visible(checks.find(({ verdict }) => verdict === 'inconclusive')?.message ?? 'undecided')
    return limits.includes('interrupted') ? 'interrupted' : `limit reached: ${limits.join(' and ')}`
  }
  return Object.entries(groupBy(open, reason)).flatMap(([why, cells]) => {
    const rows = Object.entries(groupBy(cells, ({ row }) => row)).map(
      ([row, of]) => `${visible(row)} (${of.map(({ column }) => visible(column)).join(', ')})`,
    )
    return wrap([span(`${why}: ${rows.join('; ')}`)], { width, indent: 2 })
  })
}

function cellLocation({ row, column }: TableCell): string {
  return `row "${visible(row)}", column "${visible(column)}"`
}
