/** Formats the result of `fuzz` for a terminal. */
import { badHistoryOption } from '../../core/history-options.ts'
import { validateOptions } from '../../core/options.ts'
import { formatCount } from '../../core/text/quantities.ts'
import { renderLines, type StyledText, span, visible, wrap } from '../../core/text/text.ts'
import { showRun } from '../replay/show-run.ts'
import type { FuzzResult } from './fuzz.ts'

/** The options of `showFuzz`. */
export interface FuzzTextOptions {
  /** The maximum width in columns. Defaults to 80. */
  readonly width?: number
  /** Whether to use ANSI colours. Defaults to false. */
  readonly colours?: boolean
}

const marks = { conforms: ['✓', 'green'], diverged: ['≠', 'yellow'], inconclusive: ['?', 'yellow'] } as const

/** Returns a summary of a fuzzing result, preceded by the diverging run if there is one. */
export function showFuzz(result: FuzzResult, options: FuzzTextOptions = {}): string {
  validateOptions('showFuzz', options, { width: true, colours: true }, badHistoryOption)
  const { width = 80, colours = false } = options
  const { divergence } = result
  const summary = [...summaryLines(result), ...verdictLines(result)].flatMap((line) => wrap(line, { width, indent: 14 }))
  const picture = divergence === null ? '' : `${showRun(divergence.trace.real, { width, colours })}\n`
  return `${picture}${renderLines(summary, colours)}`
}

function summaryLines({
  model,
  target,
  constants,
  bugs,
  runs,
  steps,
  branches,
  actions,
  prevented,
  notComparable,
  divergence,
}: FuzzResult): StyledText[] {
  const settings = [...Object.entries(constants).map(([name, value]) => `${name}=${value}`), ...bugs.map((bug) => `bug ${bug}`)]
  const never = Object.entries(actions).flatMap(([name, count]) => (count === 0 ? [name] : []))
  const taken = Object.entries(actions).flatMap(([name, count]) => (count === 0 ? [] : [`${name} ${formatCount(count)}`]))
  const branched = branches === 0 ? '' : `, ${formatCount(branches)} on another branch that the model allows`
  const row = (name: string, text: string): StyledText[] => (text === '' ? [] : [[span(name.padEnd(14), 'dim'), span(visible(text))]])
  return [
    ...row('model', [model, ...settings].join(' ')),
    ...row('on', target),
    ...row('runs', runsText(runs)),
    ...row('prevented', formatReasons(prevented)),
    ...row('not compared', formatReasons(notComparable)),
    ...row('steps', `${formatCount(steps)}${branched}`),
    ...row('actions', [taken.join(', '), never.length > 0 ? `never: ${never.join(', ')}` : ''].filter((text) => text !== '').join('; ')),
    ...(divergence === null ? [] : row('smallest', sizeText(divergence))),
    [],
  ]
}

function runsText({ taken, conforming, prevented, notComparable, diverged }: FuzzResult['runs']): string {
  const parts: readonly (readonly [number, string])[] = [
    [conforming, 'conforming'],
    [prevented, 'prevented'],
    [notComparable, 'not fully compared'],
    [diverged, 'diverged'],
  ]
  return `${formatCount(taken)}: ${parts.flatMap(([count, word]) => (count === 0 ? [] : [`${formatCount(count)} ${word}`])).join(', ') || 'none'}`
}

function sizeText({ trace, stepsBefore, shrinks, isRepeatable }: NonNullable<FuzzResult['divergence']>): string {
  const times = shrinks === 0 ? [] : [`shrunk ${shrinks === 1 ? 'once' : `${shrinks} times`}`]
  const once = isRepeatable ? 'reproduced: it diverged again' : 'not reproducible: it did not diverge when run again'
  return [`${trace.steps.length} of ${stepsBefore} steps`, ...times, ...(isRepeatable === null ? [] : [once])].join('; ')
}

function verdictLines({ verdict: word, reason, seconds }: FuzzResult): StyledText[] {
  const [mark, style] = marks[word]
  return [[span(`${mark} ${word}`, ['bold', style]), span(`: ${visible(reason)} (${seconds.toFixed(1)} s)`)]]
}

function formatReasons(counts: Readonly<Record<string, number>>): string {
  return Object.entries(counts)
    .map(([reason, count]) => `${formatCount(count)}: ${reason}`)
    .join('; ')
}
