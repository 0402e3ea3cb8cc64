/** Renders a model's table of verdicts as a page. Each cell that has a trace links to its report. */

import type { CellCheck, Model, TableCell, TableResult } from '../../checker/index.ts'
import { formatCaveats } from '../../core/caveats.ts'
import { plural } from '../../core/text/quantities.ts'
import { replay } from '../../traces/document/replay.ts'
import type { Fact, NextCommand, ReportDocument, TableDocument, Tone } from './document.ts'
import { pageHtml } from './report.ts'
import { traceReport } from './trace-report.ts'

interface TablePageOptions {
  /** Returns the command that reproduces a cell's trace. */
  readonly commandOf: (check: CellCheck, property: string) => string
  readonly words: readonly Fact[]
  readonly next: readonly NextCommand[]
}

export function tableHtml(result: TableResult, model: Model, options: TablePageOptions): string {
  return pageHtml(`${result.about} · ${model.name}`, 'table', tableDocument(result, model, options))
}

function tableDocument(result: TableResult, model: Model, { commandOf, words, next }: TablePageOptions): TableDocument {
  const { about, source, rows, columns, cells, searches, distinct } = result
  const reports = new Map<string, ReportDocument>()
  const reportOf = ({ property, checks }: TableCell): number | null => {
    const shown = checks.find(({ trace }) => trace !== null)
    if (shown?.trace === undefined || shown.trace === null) return null
    const command = commandOf(shown, property)
    if (!reports.has(command)) reports.set(command, traceReport(replay(model, { ...shown.trace, part: shown.part }), { command }))
    return [...reports.keys()].indexOf(command)
  }
  return {
    title: model.name,
    about,
    source,
    rows: rows.map(({ name }) => name),
    columns: columns.map(({ name, sentence }) => ({ name, sentence })),
    words,
    warnings: [...formatCaveats({ gaps: result.gaps }, 'command'), ...(result.untested ?? []), ...result.warnings],
    cells: cells.map((cell) => ({
      row: cell.row,
      column: cell.column,
      word: wordOf(cell),
      tone: tones[cell.verdict],
      report: reportOf(cell),
    })),
    reports: [...reports.values()],
    cost: `${plural(searches, 'search', 'searches')} of ${plural(distinct, 'state')}`,
    next,
  }
}

const tones: Readonly<Record<TableCell['verdict'], Tone>> = { holds: 'good', violated: 'bad', differs: 'unsure', inconclusive: 'unsure' }

function wordOf({ word, expected, verdict }: TableCell): string {
  if (word === null) return `? ${verdict}`
  return expected === null || word === expected ? word : `✗ ${word}, not ${expected}`
}
