/** Formats the check of a system for a terminal or an assertion. */
import { plural } from '../../core/text/quantities.ts'
import { renderLines, type Style, type StyledText, span, visible, wrap } from '../../core/text/text.ts'
import { recordedRun } from '../replay/recorded-run.ts'
import type { RealRun } from '../replay/replayer.ts'
import type { RunTextOptions } from '../replay/show-run.ts'
import type { AnomalyResult } from './system-check.ts'

/** The result of replaying the catalogue, or a trace, on a system. */
export interface SystemResult {
  /** The system's name. */
  readonly name: string
  /** The guarantees that were claimed. */
  readonly guarantees: readonly string[]
  /** `violated` if a forbidden anomaly was reproduced. Otherwise `inconclusive` if one was not run, the adapter failed, or nothing ran. */
  readonly verdict: 'holds' | 'violated' | 'inconclusive'
  /** The outcome of each anomaly, or of the trace. */
  readonly anomalies: readonly AnomalyResult[]
  /** The table of anomalies, and the steps of the first failure. */
  readonly text: string
}

export function isViolation({ verdict, isForbidden }: AnomalyResult): boolean {
  return verdict === 'reproduced' && isForbidden
}

export function isGap({ verdict }: AnomalyResult): boolean {
  return verdict === 'not-run'
}

export function showSystem(result: Omit<SystemResult, 'text'>, { width, colours }: RunTextOptions): string {
  const { name, guarantees, anomalies } = result
  const nameWidth = Math.max(...anomalies.map((anomaly) => anomaly.name.length))
  const shown = anomalies.find(isViolation) ?? anomalies.find((one) => one.run !== null && (isGap(one) || anomalies.length === 1))
  const rows = anomalies.flatMap((anomaly, i) => {
    const [mark, style, text] = describeVerdict(anomaly, anomalies[i - 1])
    return layOut([span(`${mark} `, style), span(anomaly.name.padEnd(nameWidth + 2))], nameWidth + 4, text, width)
  })
  const lines = [
    [span(visible(name), 'bold'), span(` · claims ${guarantees.join(', ')}`)],
    [],
    ...rows,
    ...(shown?.run?.steps.length ? [[], [span(`${shown.name}:`, 'bold')], ...listSteps(shown.run, width)] : []),
    [],
    ...wrap(summarize(result), { width, indent: 2 }),
  ]
  return renderLines(lines, colours)
}

function describeVerdict(anomaly: AnomalyResult, previous: AnomalyResult | undefined): readonly [mark: string, style: Style, text: string] {
  const { verdict, isForbidden, reason, violatedClaim } = anomaly
  if (violatedClaim !== undefined) return ['✗', 'red', `its schedule violates ${violatedClaim}`]
  if (verdict === 'prevented') return ['✓', 'green', verdict]
  if (verdict === 'reproduced') return isForbidden ? ['✗', 'red', verdict] : ['·', 'dim', 'reproduced, which the claim allows']
  if (verdict === 'skipped') return ['·', 'dim', `skipped: ${reason}`]
  return ['?', 'yellow', `not run: ${reason === previous?.reason ? 'as above' : reason}`]
}

function listSteps(run: RealRun, width: number): readonly StyledText[] {
  const { rows } = recordedRun(run, { steps: [] })
  const indent = Math.max(...rows.map(({ text }) => text.length)) + 4
  return rows.flatMap(({ text, real }) => layOut([span(`  ${visible(text)}`.padEnd(indent))], indent, real ?? '', width))
}

/** Wraps text beside a label that is `indent` columns wide. */
function layOut(label: StyledText, indent: number, text: string, width: number): readonly StyledText[] {
  const lines = wrap([span(visible(text))], { width: Math.max(20, width - indent) })
  return lines.map((line, i) => [...(i === 0 ? label : [span(' '.repeat(indent))]), ...line])
}

function summarize({ verdict, anomalies }: Omit<SystemResult, 'text'>): StyledText {
  const violation = anomalies.find(isViolation)
  if (violation !== undefined) return [span('✗ ', 'red'), span(visible(violation.reason))]
  const schedules = anomalies.reduce((sum, anomaly) => sum + anomaly.schedules, 0)
  if (verdict === 'holds') return [span('✓ ', 'green'), span(`no forbidden anomaly in ${plural(schedules, 'schedule')}`)]
  const gaps = anomalies.filter(isGap).length
  return [
    span('? ', 'yellow'),
    span(`inconclusive: ${gaps === 0 ? 'nothing was run' : `${plural(gaps, 'anomaly', 'anomalies')} could not be run`}`),
  ]
}
