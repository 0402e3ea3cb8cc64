/** Formats the table of a product's guarantees. */
import type { CellCheck, Verdict } from '../../checker/index.ts'
import type { Caveats } from '../../core/caveats.ts'
import { insertLauncher } from '../../core/launcher.ts'
import { plural } from '../../core/text/quantities.ts'
import { shellQuote } from '../../core/text/shell-quote.ts'
import { renderLines, type Style, type StyledText, span, visible, wrap } from '../../core/text/text.ts'
import type { TextOutputOptions } from '../io.ts'
import { toRunnableCommand } from './command-text.ts'
import { caveatsText } from './warnings.ts'

/** The result of `check PRODUCT`, and its JSON output. */
export interface ProductReport extends Caveats {
  readonly product: string
  readonly title: string
  readonly source: string
  /** `holds` means that every guarantee is decided. Only a guarantee that `--property` names can make it `violated`. */
  readonly verdict: Verdict
  /** The value of each setting that has an effect. */
  readonly settings: Readonly<Record<string, string>>
  readonly guarantees: readonly GuaranteeReport[]
  readonly assumptions: readonly string[]
  readonly limits: readonly string[]
  readonly searches: number
  readonly distinct: number
}

export interface GuaranteeReport {
  readonly name: string
  readonly sentence: string
  /** `only` means that the guarantee holds under `condition`, and is violated otherwise. */
  readonly answer: 'yes' | 'only' | 'no' | 'undecided'
  readonly condition: string | null
  /** The command that prints the counterexample, or repeats the undecided check. It is `null` for a yes. */
  readonly command: string | null
  readonly model: string
  readonly property: string
  readonly checks: readonly Pick<CellCheck, 'constants' | 'bugs' | 'verdict' | 'limit' | 'distinct'>[]
}

const answerStyles: Readonly<Record<GuaranteeReport['answer'], Style>> = { yes: 'green', only: 'yellow', no: 'red', undecided: 'yellow' }

export function formatProductReport(report: ProductReport, printing: TextOutputOptions): string {
  const { product, title, source, settings, guarantees, assumptions, limits, searches, distinct } = report
  const { width, colour } = printing
  const formatParagraph = (label: string, text: string): StyledText[] =>
    wrap([span(`${label}:`, 'bold'), span(` ${visible(text)}`)], { width, indent: 2 })
  const assignments = Object.entries(settings).flatMap(([name, value]) => (value === '' ? [] : [`${name}=${shellQuote(value)}`]))
  const margin = Math.max(...guarantees.map(({ name }) => name.length)) + 4
  // Commands are not wrapped, so that they can be copied.
  const commands = guarantees.flatMap(({ name, command }) =>
    command === null ? [] : [[span(`  ${name}`.padEnd(margin)), span(toRunnableCommand(command), 'dim')]],
  )
  const isDecided = guarantees.every(({ answer }) => answer !== 'undecided')
  const effort = `${plural(searches, 'search', 'searches')} (${plural(distinct, 'state')})`
  const basis = `The answers come from ${effort} of models with a few clients and faults, not from tests of the product.`
  const lines = [
    ...formatParagraph(product, title),
    ...formatParagraph('settings', assignments.join(' ')),
    [],
    ...guarantees.flatMap((guarantee) => formatGuarantee(guarantee, margin, width)),
    [],
    ...(commands.length === 0
      ? []
      : [[span(isDecided ? 'counterexamples:' : 'counterexamples and undecided checks:', 'bold')], ...commands, []]),
    ...formatParagraph('design', assumptions.join('; ')),
    [span('limits:', 'bold')],
    ...[...limits, basis].flatMap((limit) => wrap([span(`  - ${insertLauncher(limit)}`)], { width, indent: 4 })),
    ...formatParagraph('source', source),
  ]
  return `${renderLines(lines, colour)}${caveatsText(report, printing)}`
}

/** Formats a row. A conditional guarantee reads as a "no" with an exception, so that a glance never takes it for a "yes". */
function formatGuarantee({ name, sentence, answer, condition }: GuaranteeReport, margin: number, width: number): StyledText[] {
  const word = answer === 'only' ? 'no' : answer
  const exception = condition === null ? [] : [[span(' '.repeat(margin + 5)), span(`holds only ${condition}`, answerStyles[answer])]]
  const row = [span(`  ${name}`.padEnd(margin)), span(`${word.padEnd(3)}  `, answerStyles[answer]), span(sentence)]
  return [row, ...exception].flatMap((line) => wrap(line, { width, indent: margin + 5 }))
}
