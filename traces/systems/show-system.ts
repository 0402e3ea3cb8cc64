/** Formats the check of a system for a terminal or an assertion. */
import { describeOpenGaps, labelCaveats, type SharedCheckResult } from '../../core/caveats.ts'
import { plural } from '../../core/text/quantities.ts'
import { clip, renderLines, type Style, type StyledText, span, visible, wrap } from '../../core/text/text.ts'
import { recordedRun } from '../replay/recorded-run.ts'
import type { RealRun } from '../replay/replayer.ts'
import type { RunTextOptions } from '../replay/show-run.ts'
import type { SystemCommand } from './execution.ts'
import { type AnomalyResult, isGap, isViolation } from './system-check.ts'

/** The result of replaying the catalogue, or a trace, on a system. */
export interface SystemResult extends SharedCheckResult {
  /** The system's name. */
  readonly name: string
  /** The guarantees that were claimed. */
  readonly guarantees: readonly string[]
  /**
   * The overall verdict. It is `violated` if a forbidden anomaly was reproduced. Otherwise it is `inconclusive` if one was not run, the
   * adapter failed, nothing ran, or a gap is not accepted.
   */
  readonly verdict: 'holds' | 'violated' | 'inconclusive'
  /** The outcome of each anomaly, or of the trace. */
  readonly anomalies: readonly AnomalyResult[]
  /** The table of anomalies, and the steps of the first failure. */
  readonly text: string
}

export const abandonedReplayWarning = 'The replay string no longer fits this system, so the whole catalogue ran; remove replay.'

const verdictMarks = { holds: span('✓ ', 'green'), violated: span('✗ ', 'red'), inconclusive: span('? ', 'yellow') }
/** The most commands that are shown below one step. A client that polls can send hundreds. */
const maxCommands = 12
const maxCommandWidth = 160

export function showSystem(result: Omit<SystemResult, 'text'>, { width, colours }: RunTextOptions): string {
  const { name, guarantees, anomalies } = result
  const nameWidth = Math.max(...anomalies.map((anomaly) => anomaly.name.length))
  const shown = anomalies.find(isViolation) ?? anomalies.find((one) => one.run !== null && (isGap(one) || anomalies.length === 1))
  const rows = anomalies.flatMap((anomaly, i) => {
    const [mark, style, text] = describeVerdict(anomaly, anomalies[i - 1])
    return layOut([span(`${mark} `, style), span(anomaly.name.padEnd(nameWidth + 2))], nameWidth + 4, text, width)
  })
  // The rows already show the anomalies that were left out.
  const untested = result.untested.filter((text) => !anomalies.some((anomaly) => text.startsWith(`${anomaly.name}: `)))
  const { verdict, gaps, warnings } = result
  const caveats = labelCaveats(
    verdict === 'holds' || gaps.length > 0
      ? { gaps, untested, warnings }
      : { warnings: warnings.filter((text) => text === abandonedReplayWarning) },
    'code',
  )
  const lines = [
    [span(visible(name), 'bold'), span(` · claims ${guarantees.join(', ')}`)],
    [],
    ...rows,
    ...(shown?.run?.steps.length ? [[], [span(`${shown.name}:`, 'bold')], ...listSteps(shown.run, shown.commands ?? [], width)] : []),
    [],
    ...wrap([verdictMarks[result.verdict], span(visible(describeOutcome(result)))], { width, indent: 2 }),
    ...caveats.flatMap(({ label, text }) => wrap([span(`${label}: `, 'yellow'), span(text)], { width, indent: 2 })),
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

function listSteps(run: RealRun, commands: readonly SystemCommand[], width: number): readonly StyledText[] {
  const { rows } = recordedRun(run, { steps: [] })
  // A step has a row of its own, followed by one for each call that it has unblocked.
  const sent = run.steps.flatMap(({ completed }, index) => [commands.filter(({ step }) => step === index), ...completed.map(() => [])])
  const indent = Math.max(...rows.map(({ text }) => text.length)) + 4
  return rows.flatMap(({ text, real }, row) => [
    ...layOut([span(`  ${visible(text)}`.padEnd(indent))], indent, real ?? '', width),
    ...formatCommands(sent[row] ?? []).map((line) => [span(`      ${visible(line)}`, 'dim')]),
  ])
}

function formatCommands(commands: readonly SystemCommand[]): string[] {
  const lines = commands.map(
    ({ client, text, location }) => `${client}  ${clip(text, maxCommandWidth)}${location === undefined ? '' : `  at ${location}`}`,
  )
  return lines.length > maxCommands ? [...lines.slice(0, maxCommands), `and ${plural(lines.length - maxCommands, 'more command')}`] : lines
}

/** Wraps text beside a label that is `indent` columns wide. */
export function layOut(label: StyledText, indent: number, text: string, width: number): readonly StyledText[] {
  const lines = wrap([span(visible(text))], { width: Math.max(20, width - indent) })
  return lines.map((line, i) => [...(i === 0 ? label : [span(' '.repeat(indent))]), ...line])
}

/** Returns the verdict as a line of text. */
export function describeOutcome({ verdict, anomalies, gaps }: Pick<SystemResult, 'verdict' | 'anomalies' | 'gaps'>): string {
  const violation = anomalies.find(isViolation)
  if (violation !== undefined) return violation.reason
  const schedules = anomalies.reduce((sum, anomaly) => sum + anomaly.schedules, 0)
  if (verdict === 'holds') return `no forbidden anomaly in ${plural(schedules, 'schedule')}`
  const missed = anomalies.filter(isGap).length
  return `inconclusive: ${missed > 0 ? `${plural(missed, 'anomaly', 'anomalies')} could not be run` : (describeOpenGaps({ gaps }) ?? 'nothing was run')}`
}
