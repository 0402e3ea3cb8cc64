import { badHistoryOption } from '../../core/history-options.ts'
import { validateOptions } from '../../core/options.ts'
import { isolateDirection } from '../../core/text/text.ts'
import type { Replay } from '../../traces/document/replay.ts'
import { type Drawable, drawable } from '../../traces/drawing/drawable.ts'
import { headerConstants, titleOf } from '../../traces/drawing/headline.ts'
import { strategyNames } from '../../traces/drawing/strategies.ts'
import { narrateRun } from '../../traces/replay/narrate-run.ts'
import { clientHistoryViews } from './client-history-view.ts'
import type { Fact, NextCommand, ReportDocument, ReportHeader, ReportView } from './document.ts'
import { buildSummary } from './opening.ts'
import { replayHeader, replayView } from './replay-view.ts'
import { traceView } from './trace-view.ts'

/** The options of `traceReport`. */
export interface TraceReportOptions {
  /** The command that reproduces the trace. */
  readonly command?: string
  /** Suggested follow-up commands. Defaults to `command`. */
  readonly next?: readonly NextCommand[]
  /** Facts about the search. Defaults to the strategy and seed recorded in the trace. */
  readonly facts?: readonly Fact[]
  /** The names of other violated properties, whose traces are not shown. */
  readonly others?: readonly string[]
  /** Additional tabs. */
  readonly views?: readonly ReportView[]
}

/**
 * Builds the report for a trace.
 *
 * @example
 * const html = reportHtml(traceReport(replay(model, trace)))
 */
export function traceReport(replayed: Replay | Drawable, options: TraceReportOptions = {}): ReportDocument {
  validateOptions('traceReport', options, { command: true, next: true, facts: true, others: true, views: true }, badHistoryOption)
  const { command, facts, others = [], views = [] } = options
  const { next = command === undefined ? [] : [{ what: 'Reproduce this result', command }] } = options
  const drawn = drawable(replayed)
  const header = headerOf(drawn)
  const real = replayed.trace.real && narrateRun(replayed.trace.real, replayed, drawn)
  const opening = buildSummary(replayed, drawn, header.sentence, next)
  return {
    header: {
      ...(real === undefined ? { ...header, opening } : replayHeader(header, opening, real)),
      facts: [
        ...header.facts,
        ...(others.length > 0 ? [{ name: 'also violated', value: others.join(', ') }] : []),
        ...(facts ?? searchFacts(replayed)),
      ],
      command: command ?? null,
    },
    views: [...(real === undefined ? [] : [replayView(real)]), traceView(replayed, drawn), ...clientHistoryViews(drawn), ...views],
  }
}

/** Lists the enabled bugs and the constants as facts. */
export function modelFacts(bugs: readonly string[], constants: Readonly<Record<string, unknown>>): Fact[] {
  return [
    ...bugs.map((bug) => ({ name: 'bug', value: bug })),
    ...Object.entries(constants).map(([name, value]) => ({ name, value: String(value) })),
  ]
}

function headerOf({ trace, sentence, finding, refused, outdated }: Drawable): ReportHeader {
  const { property, kind, message, bugs, steps, loop, failedStep } = trace
  const length = steps.length + (failedStep === undefined ? 0 : 1)
  const because = sentence === '' ? '' : `${kind === 'sometimes' ? '' : '; it requires'}: ${isolateDirection(sentence)}`
  const name = isolateDirection(property)
  const gone = `${name} is no longer ${kind === 'sometimes' ? 'witnessed' : 'violated'}${refused === undefined ? '' : `, because ${isolateDirection(refused)}`}`
  const found = `${name} is ${kind === 'sometimes' ? 'witnessed' : 'violated'}${because}${reasonOf(sentence, finding?.message ?? '')}`
  const forEver = loop === undefined ? '' : loop === steps.length ? ', then stuttering forever' : `, repeating forever after step ${loop}`
  const subject =
    failedStep === undefined
      ? `${isolateDirection(titleOf(trace))} allows these steps; ${trace.endsInError ? 'they' : 'this path'} `
      : `step ${length} `
  const source = outdated === undefined ? [] : [{ name: 'drawn from the saved trace', value: outdated }]
  return {
    title: titleOf(trace),
    tone: trace.endsInError
      ? 'bad'
      : kind === 'path' || (finding !== null && kind === 'sometimes')
        ? 'good'
        : finding === null
          ? 'unsure'
          : 'bad',
    sentence: kind === 'path' ? `${subject}${isolateDirection(message)}` : finding === null ? gone : found,
    facts: [...modelFacts(bugs, headerConstants(trace)), { name: 'steps', value: `${length}${forEver}` }, ...source],
    command: null,
  }
}

/** Returns a finding's message as a suffix, unless it only repeats the property's description. */
function reasonOf(general: string, message: string): string {
  return message === '' || message === general ? '' : `; here, ${isolateDirection(message)}`
}

function searchFacts({ trace: { strategy, seed } }: Pick<Replay, 'trace'>): Fact[] {
  return [{ name: 'strategy', value: strategyNames[strategy] }, ...(seed === null ? [] : [{ name: 'seed', value: String(seed) }])]
}
