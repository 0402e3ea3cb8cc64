/** Formats the result of a Maelstrom test as text: the verdict, the checker's evidence and the failing schedule. */
import { badHistoryOption } from '../core/history-options.ts'
import { validateOptions } from '../core/options.ts'
import { plural } from '../core/text/quantities.ts'
import { clip, renderLines, type StyledText, span, textWidth, visible, wrap } from '../core/text/text.ts'
import { showJson } from '../histories/formats/syntax/write-json.ts'
import type { LogEntry } from './cluster.ts'
import type { MaelstromResult } from './maelstrom.ts'
import type { Body } from './message.ts'
import { stepText } from './schedule.ts'
import type { TextOptions } from './workloads/workload.ts'

const marks = { holds: ['✓', 'green'], violated: ['✗', 'red'], inconclusive: ['?', 'yellow'] } as const
/** The maximum number of recovery steps to show after the schedule. */
const maxRecoverySteps = 12

/** Renders the verdict of `runMaelstrom` or `replayMaelstrom` as text, with the evidence for a violation. */
export function showMaelstrom(result: MaelstromResult, options: TextOptions): string {
  validateOptions('showMaelstrom', options, { width: true, colours: true }, badHistoryOption)
  const { verdict, reason, workload, nodes, clock, schedules, operations, seconds, run } = result
  const [mark, style] = marks[verdict]
  const times = clock === 'virtual' ? 'virtual clock' : 'real clocks, so a seed may not reproduce the run'
  const facts = [
    workload,
    plural(nodes, 'node'),
    times,
    plural(schedules, 'schedule'),
    plural(operations, 'operation'),
    `${seconds.toFixed(1)} s`,
  ]
  const { width } = options
  const head: StyledText[] = [
    ...wrap([span(`${mark} ${verdict}`, ['bold', style]), span(`: ${visible(reason)}`)], { width, indent: 2 }),
    ...wrap([span(`  ${facts.join(' · ')}`, 'dim')], { width, indent: 2 }),
  ]
  if (result.faults !== undefined) {
    const counts = Object.entries(result.faults).flatMap(([kind, count]) => (count > 0 ? [plural(count, kind.slice(0, -1))] : []))
    head.push(
      ...wrap([span(`  a sample, not a proof; faults that took effect: ${counts.join(', ') || 'none'}`, 'dim')], { width, indent: 2 }),
    )
  }
  const steps = run !== null && verdict === 'violated' ? [[], ...stepLines(result, run.log, width)] : []
  const evidence = run?.result?.verdict === 'violated' ? `\n${run.result.show(options)}` : ''
  return `${renderLines(head, options.colours)}${evidence}${renderLines(steps, options.colours)}`
}

function stepLines({ shrunk, document }: MaelstromResult, log: readonly LogEntry[], width: number): StyledText[] {
  const decided = log.filter(({ isClosing }) => !isClosing)
  const closing = log.filter(({ isClosing }) => isClosing)
  const heading =
    shrunk === null
      ? `the schedule, ${plural(decided.length, 'step')}:`
      : `the smallest schedule found, ${shrunk.to} of ${plural(shrunk.from, 'step')}${shrunk.isMinimal ? '; no step can be removed' : ''} (seed ${document?.seed}, ${plural(shrunk.runs, 'run')} to find it):`
  const texts = [...decided, ...closing.slice(0, maxRecoverySteps)].map(({ step }) => stepText(step))
  const column = texts.reduce((column, text) => Math.min(Math.floor(width / 2), Math.max(column, textWidth(text))), 0)
  const line = ({ step, message }: LogEntry, number: string): StyledText => {
    const shown = clip(visible(stepText(step)), column)
    const content = message === null ? '' : contentOf(message.body)
    const head = `${number.padStart(4)}  ${shown}`
    if (content === '') return [span(head)]
    return [
      span(`${head}${' '.repeat(Math.max(0, column - textWidth(shown)))}  `),
      span(clip(visible(content), Math.max(10, width - column - 9)), 'dim'),
    ]
  }
  return [
    ...wrap([span(heading, 'bold')], { width, indent: 2 }),
    ...decided.map((entry, i) => line(entry, String(i + 1))),
    ...(closing.length === 0 ? [] : [[span('then all messages in flight are delivered, in order:', 'bold')]]),
    ...closing.slice(0, maxRecoverySteps).map((entry) => line(entry, '')),
    ...(closing.length > maxRecoverySteps ? [[span(`      and ${plural(closing.length - maxRecoverySteps, 'step')} more`)]] : []),
  ]
}

/** Formats the fields of a body, other than its type and message IDs. */
function contentOf(body: Body): string {
  const fields = Object.entries(body).filter(([name]) => !['type', 'msg_id', 'in_reply_to'].includes(name))
  return fields.map(([name, value = null]) => `${name}: ${showJson(value)}`).join(', ')
}
