/** Renders the HTML report of a product: a table whose rows link to their counterexamples, or the counterexample of its only row. */
import { formatCaveats } from '../../core/caveats.ts'
import { insertLauncher } from '../../core/launcher.ts'
import { plural } from '../../core/text/quantities.ts'
import type { Fact, NextCommand, ReportDocument, TableDocument, Tone } from '../../reports/html/document.ts'
import { pageHtml, reportHtml } from '../../reports/html/report.ts'
import { traceReport } from '../../reports/html/trace-report.ts'
import type { Replay } from '../../traces/document/replay.ts'
import { toRunnableCommand } from './command-text.ts'
import { describeBasis, formatSettings, type GuaranteeReport, type ProductReport } from './product-text.ts'

const tones: Readonly<Record<GuaranteeReport['answer'], Tone>> = { yes: 'good', only: 'bad', no: 'bad', undecided: 'unsure' }

/** @param replays the counterexamples, by guarantee */
export function renderProductPage(report: ProductReport, replays: ReadonlyMap<string, Replay>, next: readonly NextCommand[]): string {
  const { product, title, source, guarantees, searches, distinct } = report
  const warnings = [...formatCaveats({ gaps: report.gaps, untested: report.untested }, 'command'), ...report.warnings]
  const settings = formatSettings(report.settings)
  const facts: readonly Fact[] = [
    { name: 'design', value: report.assumptions.join('; ') },
    { name: 'limits', value: [...report.limits.map((limit) => insertLauncher(limit)), describeBasis(searches, distinct)].join(' ') },
  ]
  const reportRow = (row: GuaranteeReport): ReportDocument => {
    const command = toRunnableCommand(row.command ?? '')
    const commands = [{ what: 'Check the model behind this row', command }, ...next]
    const { header, views } = traceReport(replays.get(row.name) as Replay, { command, next: commands, facts })
    const { opening } = header
    const about = [`${row.name} (${row.sentence}): ${describeAnswer(row)}`, `settings: ${settings}`, ...(opening?.about ?? [])]
    const what = `counterexample to ${row.name}, in the model ${row.model}`
    return { header: { ...header, title: product, warnings, ...(opening && { opening: { ...opening, what, about } }) }, views }
  }
  const drawn = guarantees.filter(({ name }) => replays.has(name))
  const reports = drawn.map(reportRow)
  if (guarantees.length === 1 && reports[0] !== undefined) return reportHtml(reports[0])
  const table: TableDocument = {
    title: product,
    about: title,
    source,
    rows: guarantees.map(({ name }) => name),
    columns: [{ name: 'answer', sentence: `whether ${product} gives the guarantee with the settings ${settings}` }],
    words: [...guarantees.map(({ name, sentence }) => ({ name, value: sentence })), ...facts],
    warnings,
    cells: guarantees.map((row) => ({
      row: row.name,
      column: 'answer',
      word: describeAnswer(row),
      tone: tones[row.answer],
      report: drawn.includes(row) ? drawn.indexOf(row) : null,
    })),
    reports,
    cost: `${plural(searches, 'search', 'searches')} of ${plural(distinct, 'state')}`,
    next,
  }
  return pageHtml(title, 'table', table)
}

function describeAnswer({ answer, condition }: GuaranteeReport): string {
  return answer === 'undecided' ? '? undecided' : answer === 'only' ? `no; holds only ${condition}` : answer
}
