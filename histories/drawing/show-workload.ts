/** Formats the verdict on a workload, with the explanation and the events of each finding. */
import { badHistoryOption } from '../../core/history-options.ts'
import { validateOptions } from '../../core/options.ts'
import { formatShortDuration } from '../../core/text/quantities.ts'
import { renderLines, type StyledText, span, visible, wrap } from '../../core/text/text.ts'
import { showValue } from '../../core/value.ts'
import type { HistoryEvent, Value, WorkloadDecision, WorkloadFinding, WorkloadName } from '../../properties/index.ts'
import { processName } from '../../properties/operation-text.ts'
import { eventsAt } from '../reading/events-at.ts'
import { verdictText } from './verdict-text.ts'

/** A workload's history together with the result of checking it. */
export interface CheckedWorkload {
  readonly model: WorkloadName
  readonly history: readonly HistoryEvent<Value>[]
  readonly decision: WorkloadDecision
  readonly seconds: number
}

/** The options of `showWorkload`. */
export interface WorkloadTextOptions {
  /** The file name to display. */
  readonly file?: string
  /** The maximum width in columns; 80 by default. */
  readonly width?: number
  /** Whether to use ANSI colours; false by default. */
  readonly colours?: boolean
}

/** The most findings that are shown of each kind. */
const shownMax = 3

/** Formats a workload verdict for a terminal. */
export function showWorkload(result: CheckedWorkload, options: WorkloadTextOptions = {}): string {
  validateOptions('showWorkload', options, { file: true, width: true, colours: true }, badHistoryOption)
  const { file, width = 80, colours = false } = options
  const { model, history, decision, seconds } = result
  const { verdict, findings, counts, operations, note } = decision
  const { sign, text, style } = verdictText({ level: workloadLevel(model), verdict })
  const facts = [
    model,
    `${operations.toLocaleString('en-US')} ${operations === 1 ? 'operation' : 'operations'}`,
    formatShortDuration(seconds),
  ]
  const names = [...new Set(findings.map(({ name }) => name))]
  const others = [...counts].filter(([name]) => !names.includes(name)).map(([name, count]) => `${name} ${count.toLocaleString('en-US')}`)
  const lines: StyledText[] = [
    ...wrap([span(`${sign} ${text}`, style), span(file === undefined ? '' : `: ${visible(file)}`)], { width, indent: 2 }),
    ...wrap([span(`  ${facts.join(' · ')}`, 'dim')], { width, indent: 2 }),
    ...wrap([span(`  ${visible(note)}`)], { width, indent: 2 }),
    ...names.flatMap((name) =>
      findingGroupLines(
        findings.filter((finding) => finding.name === name),
        counts.get(name) ?? 1,
        history,
        width,
      ),
    ),
    ...(others.length === 0 ? [] : [[], ...wrap([span(`also counted, but not violations: ${others.join(', ')}`)], { width, indent: 2 })]),
  ]
  return renderLines(lines, colours)
}

/** Returns the phrase that stands for the level in a workload's verdict. */
export function workloadLevel(model: WorkloadName): string {
  return `the ${model} invariant`
}

function findingGroupLines(
  findings: readonly WorkloadFinding[],
  count: number,
  history: readonly HistoryEvent<Value>[],
  width: number,
): StyledText[] {
  const [{ name, violates }] = findings as [WorkloadFinding]
  const times = count === 1 ? '' : ` (${count.toLocaleString('en-US')})`
  const rulesOut = violates.length === 0 ? '' : `, which rules out ${violates.join(', ')} and all levels above`
  const shown = findings.slice(0, shownMax)
  const rest = findings.length - shown.length
  return [
    [],
    ...wrap([span(`${name}${times}`, 'bold'), span(rulesOut)], { width, indent: 2 }),
    ...shown.flatMap((finding, i) => [...(i === 0 ? [] : [[]]), ...findingLines(finding, history, width)]),
    ...(rest === 0 ? [] : [[], ...wrap([span(`${rest} more ${rest === 1 ? 'is' : 'are'} listed by --json`, 'dim')], { width })]),
  ]
}

function findingLines({ sentence, events }: WorkloadFinding, history: readonly HistoryEvent<Value>[], width: number): StyledText[] {
  const text = `${sentence.charAt(0).toUpperCase()}${sentence.slice(1)}.`
  const digits = Math.max(...events.map((event) => String(event).length))
  return [
    ...wrap([span(`  ${visible(text)}`)], { width, indent: 2 }),
    ...eventsAt(history, events).flatMap((event) => {
      const head = `    event ${String(event.index).padStart(digits)}  `
      return wrap([span(head, 'dim'), span(visible(eventText(event)))], { width, indent: head.length + 2 })
    }),
  ]
}

/** Formats an event, as in `process 3 ok read [1 2]`. */
export function eventText({ process, type, f, value, key }: HistoryEvent<Value>): string {
  const valueText = value === null ? '' : ` ${showValue(value, valueMax)}`
  return `${processName(process)} ${type} ${f}${key === undefined ? '' : ` of ${showValue(key)}`}${valueText}`
}

/** The most characters of a value, such as a large set, that are shown. */
const valueMax = 200
