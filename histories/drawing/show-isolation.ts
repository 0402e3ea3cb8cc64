/** Formats isolation verdicts: one level with its proof, or a table of levels with proofs for the weakest violated ones. */
import { badHistoryOption } from '../../core/history-options.ts'
import { type OptionRules, validateOptions } from '../../core/options.ts'
import { formatShortDuration } from '../../core/text/quantities.ts'
import { renderLines, type Style, type StyledText, span, visible, wrap } from '../../core/text/text.ts'
import type { IsolationEvidence, IsolationResult, LevelResult } from '../../properties/index.ts'
import { collectAnomalyEvidence, explanationText } from '../../properties/isolation/evidence/explain.ts'
import { collectLevelEvidence } from '../../properties/isolation/evidence/level-evidence.ts'
import { levelNamed } from '../../properties/isolation/lattice.ts'
import { type LevelBase, type LevelOrder, levelBases } from '../../properties/isolation/level.ts'
import { algorithmLabel } from './algorithm-label.ts'
import { verdictText } from './verdict-text.ts'

/** The options of `showIsolation` and `showAnomalies`. */
export interface IsolationTextOptions {
  /** The file name to display. */
  readonly file?: string
  /** The transaction model, such as `list-append`. */
  readonly model: string
  /** The maximum width in columns; 80 by default. */
  readonly width?: number
  /** Whether to use ANSI colours; false by default. */
  readonly colours?: boolean
  /** Advice to print if a resource limit stopped the check. */
  readonly hint?: string
}

const textOptionNames: OptionRules<IsolationTextOptions> = { file: true, model: true, width: true, colours: true, hint: true }

/** Formats an isolation verdict for a terminal: in detail for a single level, and as a table for several. */
export function showIsolation(result: IsolationResult, options: IsolationTextOptions): string {
  validateOptions('showIsolation', options, textOptionNames, badHistoryOption)
  const [only] = result.levels
  if (only && result.levels.length === 1) return showSingleLevel(result, only, options)
  return showLevelTable(result, options)
}

/** Lists the anomalies that were found, with a proof of the first of each kind. */
export function showAnomalies(result: IsolationResult, options: IsolationTextOptions): string {
  validateOptions('showAnomalies', options, textOptionNames, badHistoryOption)
  const { width = 80, colours = false } = options
  const { anomalies, counts, facts, anomaliesLimit } = result
  const stopped = anomaliesLimit === null ? '' : ` before the ${anomaliesLimit} limit`
  const named = [...new Map([...anomalies].reverse().map((anomaly) => [anomaly.name, anomaly])).values()].reverse()
  if (named.length === 0) return renderLines([[], [span(`no anomaly found${stopped}`, stopped ? 'yellow' : 'green')]], colours)
  const counted = named.map(({ name }) => {
    const count = counts.get(name) ?? 1
    return count === 1 ? name : `${name} (${count.toLocaleString('en-US')})`
  })
  const proofs = named.flatMap((anomaly) => proofLines(collectAnomalyEvidence(anomaly, facts), width))
  return renderLines(
    [[], ...wrap([span(`anomalies${stopped && ` found${stopped}`}: ${counted.join(', ')}`, 'bold')], { width, indent: 2 }), ...proofs],
    colours,
  )
}

/** Returns a one-line reason for the first violated level, or an empty string if there is none. */
export function isolationReason(result: IsolationResult): string {
  const violated = result.levels.find(({ verdict }) => verdict === 'violated')
  const evidence = violated && collectLevelEvidence(violated, result)
  return evidence === null || evidence === undefined ? '' : evidence.explanation.title
}

function showSingleLevel(
  result: IsolationResult,
  level: LevelResult,
  { file, model, width = 80, colours = false, hint }: IsolationTextOptions,
): string {
  const { sign, text: verdict, style } = verdictText(level)
  const facts = [model, transactionsText(result), algorithmLabel(level.algorithm), formatShortDuration(result.seconds)].join(' · ')
  const head = [
    ...wrap([span(`${sign} ${verdict}`, style), span(file === undefined ? '' : `: ${visible(file)}`)], { width, indent: 2 }),
    ...wrap([span(`  ${facts}`, 'dim')], { width, indent: 2 }),
  ]
  const evidence = collectLevelEvidence(level, result)
  const { because } = level
  const rest: StyledText[] =
    evidence !== null
      ? proofLines(evidence, width)
      : because.kind === 'limit'
        ? wrap([span(`  stopped by the ${because.limit} limit: ${because.reached}${hint === undefined ? '' : `; hint: ${hint}`}`)], {
            width,
            indent: 2,
          })
        : because.kind === 'inapplicable'
          ? wrap([span(`  ${because.reason}`)], { width, indent: 2 })
          : []
  return renderLines([...head, ...rest], colours)
}

const columns: readonly LevelOrder[] = ['none', 'session', 'real-time']
const columnNames: Readonly<Record<LevelOrder, string>> = { none: 'plain', session: 'session', 'real-time': 'real time' }
const columnWidth = 11

function showLevelTable(result: IsolationResult, { file, model, width = 80, colours = false }: IsolationTextOptions): string {
  const { levels, weakest, strongest } = result
  const nameWidth = Math.max(...levelBases.map((base) => base.length)) + 2
  const title = [
    span(file === undefined ? '' : visible(file), 'bold'),
    span(`${file === undefined ? '' : ' · '}${model} · ${transactionsText(result)}`),
  ]
  const header = [span(' '.repeat(nameWidth)), ...columns.map((order) => span(columnNames[order].padEnd(columnWidth), 'dim'))]
  const rows = [...levelBases]
    .reverse()
    .map((base): StyledText => [span(base.padEnd(nameWidth)), ...columns.map((order) => cell(levels, base, order))])
  const shown = levels.filter(({ level, because }) => weakest.includes(level) && because.kind !== 'implied')
  const proofs = distinctProofs(shown.flatMap((level) => collectLevelEvidence(level, result) ?? []))
  const limits = levels.flatMap(({ level, because }) =>
    because.kind === 'limit'
      ? wrap([span(`? ${level}: stopped by the ${because.limit} limit: ${because.reached}`)], { width, indent: 2 })
      : [],
  )
  const reasons = new Set(levels.flatMap(({ verdict, because }) => (verdict === 'unknown' && 'reason' in because ? [because.reason] : [])))
  return renderLines(
    [
      ...wrap(title, { width, indent: 2 }),
      [],
      header,
      ...rows,
      [],
      ...wrap([span(`strongest that hold: ${strongest.join(', ') || 'none'}`)], { width, indent: 2 }),
      ...wrap([span(`weakest violated: ${weakest.join(', ') || 'none'}`)], { width, indent: 2 }),
      ...limits,
      ...[...reasons].flatMap((reason) => wrap([span(`? ${reason}`)], { width, indent: 2 })),
      ...proofs.flatMap((evidence) => proofLines(evidence, width)),
    ],
    colours,
  )
}

const cells: Readonly<Record<LevelResult['verdict'], readonly [string, Style | readonly Style[]]>> = {
  holds: ['✓ holds', 'green'],
  violated: ['✗ violated', 'red'],
  unknown: ['? unknown', 'yellow'],
  inapplicable: ['– no times', 'dim'],
}

function cell(levels: readonly LevelResult[], base: LevelBase, order: LevelOrder): StyledText[number] {
  const name = levelNamed(base, order)
  const found = name === null ? undefined : levels.find(({ level }) => level === name)
  if (found === undefined) return span('·'.padEnd(columnWidth), 'dim')
  const [sign, style] = cells[found.verdict]
  return span(sign.padEnd(columnWidth), style as Style)
}

function proofLines(evidence: IsolationEvidence, width: number): StyledText[] {
  const [title = '', ...lines] = explanationText(evidence.explanation, width)
  return [[], [span(title, 'bold')], ...lines.map((line): StyledText => [span(visible(line))])]
}

function distinctProofs(proofs: readonly IsolationEvidence[]): IsolationEvidence[] {
  return [...new Map(proofs.map((evidence) => [explanationText(evidence.explanation, 80).join('\n'), evidence])).values()]
}

/** Formats the counts of transactions, as in `130 committed, 70 aborted transactions`. */
export function transactionsText({ transactions: { committed, aborted, unknown } }: IsolationResult): string {
  const parts = [
    `${committed.toLocaleString('en-US')} committed`,
    ...(aborted ? [`${aborted.toLocaleString('en-US')} aborted`] : []),
    ...(unknown ? [`${unknown.toLocaleString('en-US')} unknown`] : []),
  ]
  return `${parts.join(', ')} ${committed === 1 && parts.length === 1 ? 'transaction' : 'transactions'}`
}
