/**
 * Renders a trace as text for a terminal or bug report. Each party has a lane, messages are arrows, and each step is described alongside.
 * The verdict and the changes from the initial state follow the last step. The output fits the requested width and is readable without
 * colour.
 */
import type { Model, State } from '../../checker/index.ts'
import { thrownText } from '../../core/errors.ts'
import { badHistoryOption } from '../../core/history-options.ts'
import { type OptionRules, validateOptions } from '../../core/options.ts'
import { packLines, renderLines, type Style, type StyledText, span, visible, wrap } from '../../core/text/text.ts'
import type { TraceDocument } from '../document/format.ts'
import { type Replay, replay } from '../document/replay.ts'
import { narrateRun } from '../replay/narrate-run.ts'
import { showRun } from '../replay/show-run.ts'
import { renderClientHistory } from './client-history.ts'
import { type Drawable, drawable, includeFailedStep } from './drawable.ts'
import { explainEnding } from './ending.ts'
import { buildHeadline, headerConstants, titleOf } from './headline.ts'
import { laneWords, type WordRun } from './lane-state.ts'
import { Lanes, laneLines } from './lanes.ts'
import { kindOf, literal } from './literal.ts'
import { findDisplayedStatuses } from './participants.ts'
import type { Parties } from './parties.ts'
import { describeParticipants, describeState, renderLastState, renderParticipants, stateRecord } from './show-state.ts'
import { stepRows, type TextRow } from './show-step.ts'
import { strategyNames } from './strategies.ts'
import { buildTimeline, type DrawnMessage, isEnvironmentStep, type TraceTimeline } from './timeline.ts'

/** The options of `showTrace` and `showReplay`. */
export interface ShowOptions {
  /** The maximum width in columns. Defaults to 80; values below 40 are treated as 40. */
  readonly width?: number
  /** Whether to use ANSI colours. Defaults to false. */
  readonly colour?: boolean
  /** Whether to print the initial and final states. Defaults to true. */
  readonly states?: boolean
  /** Whether to print raw states, state changes and messages even if the model has `display` or `narrate`. Defaults to false. */
  readonly verbose?: boolean
  /** Whether to start with the names of the model and its bugs, and its constants. Defaults to true. */
  readonly title?: boolean
}

const showOptionNames: OptionRules<ShowOptions> = { width: true, colour: true, states: true, verbose: true, title: true }

/**
 * Replays a trace and renders it as a text sequence diagram.
 *
 * @throws UserError `bad-trace` if the trace does not fit the model
 * @example
 * console.log(showTrace(model, trace, { width: 100, colour: true }))
 */
export function showTrace(model: Model, trace: TraceDocument, options: ShowOptions = {}): string {
  validateOptions('showTrace', options, showOptionNames, badHistoryOption)
  return showReplay(replay(model, trace), options)
}

/** Like `showTrace`, for a trace that has already been replayed. */
export function showReplay(replayed: Replay | Drawable, options: ShowOptions = {}): string {
  validateOptions('showReplay', options, showOptionNames, badHistoryOption)
  const { width: requestedWidth = 80, colour = false, states = true, verbose = false, title = true } = options
  const width = Math.max(requestedWidth, widthMin)
  const completed = drawable(replayed)
  const drawn: Drawable = { ...completed, execution: includeFailedStep(completed) }
  const { trace, execution } = drawn
  const timeline = buildTimeline(execution)
  const { rows, symbols } = renderDiagram(drawn, timeline, width, verbose)
  const displays = verbose ? [] : (execution.displays ?? [])
  const [first, last] = [displays[0], displays.at(-1)]
  const initial = first ? describeParticipants(first) : describeState(execution, timeline, 0)
  const final = last ? renderParticipants(last, endLabel(drawn), width) : renderLastState(execution, timeline, endLabel(drawn), width)
  const isEmpty = execution.steps.length === 0 && trace.loop === undefined
  const lines: StyledText[] = [
    ...(title ? [...renderTitle(drawn, width), []] : []),
    ...(states ? withLabel('initially', initial, width) : []),
    [],
    ...(isEmpty ? [] : rows),
    ...explainEnding(replayed).flatMap((text) => renderParagraph(text, width)),
    ...renderVerdict(drawn).flatMap((text) => wrap(text, { width, indent: 2 })),
    [],
    ...renderClientHistory(drawn, width),
    ...(isEmpty || !states ? [] : layOutState(endLabel(drawn), final, width)),
    ...('simulation' in replayed ? renderAlias(replayed, width) : []),
  ]
  // A model's display says what matters about a violation, but waiting messages can explain a lack of progress.
  if (last === undefined || trace.kind === 'deadlock' || trace.loop !== undefined)
    lines.push(...withLabel('in flight', timeline.inFlight.flatMap(inFlightFormatter(drawn, timeline.parties)), width, last ? 2 : 1))
  const seen = Object.entries(symbols).filter(([symbol]) => rows.some((row) => row.some(({ text }) => text.includes(symbol))))
  const hasAbbreviations = rows.length > 0 && seen.length > 0 && timeline.nodes.length > 0 && !drawn.spellsOutLanes
  const legend = [...(hasAbbreviations ? timeline.parties.legend() : []), ...seen]
  const meanings = legend.map(([symbol, meaning]) => [span(`${symbol} ${meaning}`, 'dim')])
  lines.push([], ...packLines(meanings, width, '   ').flatMap((line) => wrap(line, { width, indent: 2 })))
  for (const error of execution.narrationErrors ?? []) lines.push(...wrap([span(`! ${visible(error)}`, 'yellow')], { width, indent: 2 }))
  const { real } = trace
  const run = real === undefined ? '' : `\n${showRun(verbose ? real : narrateRun(real, replayed, drawn), { width, colours: colour })}`
  return `${renderLines(lines, colour).replace(/^\n+|(?<=\n\n)\n+/g, '')}${run}`
}

/** Renders the last state. `others` follow the tables, or stand beside the label if there are none. */
function layOutState(label: string, { tables, others }: ReturnType<typeof renderLastState>, width: number): StyledText[] {
  if (tables.length === 0) return withLabel(label, others, width)
  return [...tables, ...others.flatMap((text) => wrap(text, { width, indent: 2, linesMax })), []]
}

/** Renders the value of a TLA+ specification's ALIAS in each state. Returns no lines if there is no ALIAS. */
function renderAlias({ program: { tlc }, simulation, states }: Replay, width: number): StyledText[] {
  if (tlc === null || tlc.alias === null) return []
  const { name, of } = tlc.alias
  const textAt = (i: number): string => {
    try {
      const earlier = () => states.slice(0, i).map(simulation.view)
      return of(simulation.view(states[i] as State), simulation.view((states[i + 1] ?? states[i]) as State), earlier)
    } catch (error) {
      return `cannot be evaluated: ${thrownText(error)}`
    }
  }
  const lines = [...states.keys()].flatMap((i) => withLabel(i === 0 ? 'initially' : `step ${i}`, [[span(visible(textAt(i)))]], width))
  return [[], [span(`ALIAS ${visible(name)}`, 'bold')], ...lines, []]
}

/** The lane of steps that belong to no node. */
const environment = -1
const widthMin = 40
/** The width of the left margin, which holds labels such as `initially`. */
const margin = 11
const inFlightMax = 6
/** The maximum number of lines for one value. */
const linesMax = 6

const symbolsOfLanes: Readonly<Record<string, string>> = {
  '●': 'acts',
  '◆': 'timer',
  '↻': 'restart',
  '╌': 'sends',
  '─': 'receives',
  '╳': 'crash or loss',
  '║': 'partitioned',
}

function renderTitle({ trace, outdated, stepNumbers = [] }: Drawable, width: number): StyledText[] {
  const constants = Object.entries(headerConstants(trace))
    .map(([name, value]) => `${name}=${value}`)
    .join(' ')
  const walk = trace.seed === null ? '' : `, seed ${trace.seed}`
  const steps = `${lengthText(trace)} by ${strategyNames[trace.strategy]}${walk}`
  const fairness = trace.fairness === false ? ['fairness ignored'] : []
  const kind = [
    ...(trace.driver === undefined ? [] : ['real nodes']),
    ...(trace.kind === 'path' ? [trace.endsInError ? 'error' : 'valid path'] : []),
  ]
  const about = ['', ...kind, ...trace.bugs.map((bug) => `bug ${bug}`), ...fairness, steps].join(' · ')
  const source = outdated === undefined ? '' : `drawn from the saved trace, because ${outdated}`
  const subdivided = stepNumbers.find((number) => number.includes('.'))
  const numbering = subdivided === undefined ? '' : `step ${subdivided.split('.')[0]} stands for many events, of which ${subdivided} is one`
  const subtitles = [constants, source, numbering].filter((text) => text !== '').map((text) => [span('  '), span(visible(text), 'dim')])
  return [[span(visible(titleOf(trace)), 'bold'), span(visible(about))], ...subtitles].flatMap((line) => wrap(line, { width, indent: 2 }))
}

/** Describes the trace's length, giving stem and loop separately for a lasso. */
function lengthText({ steps, loop, failedStep }: TraceDocument): string {
  if (loop === undefined) return formatStepCount(steps.length + (failedStep === undefined ? 0 : 1))
  const stem = loop === 0 ? '' : `${formatStepCount(loop)}, then `
  return `${stem}${loop === steps.length ? 'stuttering' : `${formatStepCount(steps.length - loop)} repeated`} forever,`
}

function formatStepNumber({ stepNumbers }: Drawable, at: number): string {
  return stepNumbers?.[at - 1] ?? String(at)
}

function formatStepCount(steps: number): string {
  return `${steps} ${steps === 1 ? 'step' : 'steps'}`
}

function endLabel({ trace: { loop, steps } }: Drawable): string {
  return loop === undefined ? 'finally' : loop === steps.length ? 'forever' : 'loops from'
}

/** Wraps `texts` and puts `label` in the left margin of the first line. */
function withLabel(label: string, texts: readonly StyledText[], width: number, most = linesMax): StyledText[] {
  const lines = texts.flatMap((text) => wrap(text, { width: width - margin, indent: 2, linesMax: most }))
  return lines.map((line, i) => [span((i === 0 ? label : '').padEnd(margin), 'dim'), ...line])
}

/**
 * Returns a `flatMap` callback that lists undelivered messages. Content is shown in full only for messages in the initial state, which have
 * no sending step.
 */
function inFlightFormatter(
  drawn: Drawable,
  parties: Parties,
): (message: DrawnMessage, i: number, all: readonly DrawnMessage[]) => StyledText[] {
  return ({ from, to, content, label, sent }, i, all) => {
    if (i >= inFlightMax && all.length > inFlightMax + 1) return i === inFlightMax ? [[span(`and ${all.length - inFlightMax} more`)]] : []
    const way = `${from === null ? '' : ` from ${parties.nameOf(from)}`} to ${parties.relativeNameOf(to, from)}`
    const what = label !== undefined ? visible(label) : sent === 0 ? literal(content) : kindOf(content)
    return [[span(what, 'cyan'), span(`${way}${sent === 0 ? '' : `, sent in step ${formatStepNumber(drawn, sent)}`}`)]]
  }
}

function renderDiagram(
  drawn: Drawable,
  timeline: TraceTimeline,
  width: number,
  verbose: boolean,
): { rows: StyledText[]; symbols: Readonly<Record<string, string>> } {
  const { trace, execution, hidesState, spellsOutLanes } = drawn
  const { loop = null } = trace
  const numberOf = (at: number): string => formatStepNumber(drawn, at)
  const outside = timeline.steps.some(isEnvironmentStep)
  const nodes = [...timeline.nodes, ...(outside ? [environment] : [])]
  const margin = timeline.steps.reduce((widest, _, i) => Math.max(widest, numberOf(i + 1).length + 1), 4)
  const gap = laneGap(
    nodes.length,
    width - margin - 2,
    timeline.steps.some(({ sentence }) => sentence !== undefined),
  )
  const lanes = new Lanes(gap === null ? [] : nodes, gap ?? 2)
  const textWidthMax = width - margin - 2 - lanes.width
  const put = (number: string, { lane, text, indent }: TextRow, bracket: string): StyledText[] =>
    wrap(text, { width: textWidthMax - indent, indent: 2, linesMax: 5 }).map((line, i) => [
      span(`${i === 0 || bracket === '' ? bracket : '│'}${(i === 0 ? number : '').padStart(margin - bracket.length)}  `, 'dim'),
      ...(i === 0 ? lane : lanes.row()),
      span(' '.repeat(indent)),
      ...line,
    ])
  const words = execution.displays
    ? findDisplayedStatuses(
        timeline.nodes.map((node) => timeline.parties.titleOf(node)),
        execution.displays,
      )
    : laneWords(
        timeline.nodes.map((node) => ({ slots: timeline.slotsOf(node) })),
        execution.states.map((_, i) => stateRecord(execution, i)),
      )
  const ranks = words.map((runs) => runs.flatMap(({ from, to, rank }) => Array.from({ length: to - from + 1 }, () => rank)))
  const start = lanes.row()
  const seenActions = new Set<string>()
  const rows = timeline.steps.flatMap((step, i) => {
    const acting = step.lane ?? (isEnvironmentStep(step) ? environment : null)
    const become = (): void => {
      for (const [lane, node] of timeline.nodes.entries()) lanes.setRank(node, ranks[lane]?.[i + 1] ?? 0)
    }
    const ownedSlots = step.lane === null ? [] : timeline.slotsOf(step.lane)
    const bracket = (line: number): string => (loop === null || i < loop ? '' : i === loop && line === 0 ? '╭' : '│')
    // A sentence fills its line, so it is followed by the action's location only the first time.
    const isLocated = step.sentence === undefined || !seenActions.has(step.action)
    seenActions.add(step.action)
    return stepRows(step, lanes, {
      at: i + 1,
      numberOf,
      acting,
      width: textWidthMax,
      parties: timeline.parties,
      ownedSlots,
      updateLanes: become,
      hidesState,
      verbose,
      isLocated,
    }).flatMap((row, line) => put(line === 0 ? numberOf(i + 1) : '', row, bracket(line)))
  })
  if (loop !== null) rows.push(...wrap([span(endText(loop, timeline.steps.length), 'bold')], { width, indent: 6 }))
  if (lanes.width === 0) return { rows, symbols: {} }
  const names = spellsOutLanes
    ? lanes.staggeredHeader((lane) => (lane === environment ? 'env' : timeline.parties.nameOf(lane)))
    : lanes.header((lane) => (lane === environment ? { role: '', number: 'env' } : timeline.parties.shortNameOf(lane)))
  const word = timeline.parties.areNodes ? 'node' : ''
  const header = names.map((line, i): StyledText => [span(`${(i === 0 ? word : '').padStart(margin)}  `, 'dim'), ...line])
  return {
    rows: [...header, [span(' '.repeat(margin + 2)), ...start], ...rows],
    symbols: { ...symbolsOfLanes, ...statusLegend(words) },
  }
}

/** Wraps a paragraph below the diagram, and indents it past the step numbers. */
function renderParagraph(text: string, width: number): StyledText[] {
  const indent = ' '.repeat(6)
  return wrap([span(text)], { width: width - indent.length }).map((line) => [span(indent), ...line])
}

function endText(loop: number, steps: number): string {
  if (loop === steps) return '   ⟲  then stutters forever'
  return `╰⟲ back to ${loop === 0 ? 'the initial state' : `the state after step ${loop}`}, forever`
}

/** Returns the widest lane spacing that leaves enough room for the text, or null if the lanes do not fit at all. */
function laneGap(nodes: number, width: number, isNarrated: boolean): number | null {
  const roomy = [6, 5, 4, 3].find((gap) => width - nodes * gap >= (isNarrated ? 64 : 44))
  return roomy ?? [3, 2].find((gap) => width - nodes * gap >= 26) ?? null
}

/** Returns legend entries that map each line style to its statuses, such as `candidate` or `leader`. */
function statusLegend(words: readonly (readonly WordRun[])[]): Readonly<Record<string, string>> {
  const runs = words.flat()
  return Object.fromEntries(
    laneLines.slice(1).map((line, i) => {
      const those = runs.filter(({ rank }) => Math.min(rank, laneLines.length - 1) === i + 1)
      return [line, [...new Set(those.map(({ word }) => word))].join(', ')]
    }),
  )
}

/** Renders the verdict printed below the last step. */
function renderVerdict(drawn: Drawable): StyledText[] {
  const { trace, finding, refused } = drawn
  const { steps } = drawn.execution
  const when =
    trace.loop !== undefined
      ? 'forever'
      : steps.length === 0
        ? 'initially'
        : trace.kind === 'step'
          ? `in step ${steps.length}`
          : `after step ${formatStepNumber(drawn, steps.length)}`
  if (trace.endsInError)
    return [
      [
        span('✗ ', ['bold', 'red']),
        span(`${steps.length === 0 ? 'the initial state' : `step ${steps.length}`} ${visible(trace.message)}`, 'bold'),
      ],
    ]
  if (trace.kind === 'path')
    return [
      trace.real === undefined
        ? [span(`${when}: `, 'bold'), span(visible(trace.message))]
        : [span('≠ diverged: ', ['bold', 'yellow']), span(visible(trace.message), 'bold')],
    ]
  if (finding === null) {
    const gone = trace.kind === 'sometimes' ? 'is no longer witnessed' : 'is no longer violated'
    return [
      [
        span(`? ${trace.property}`, ['bold', 'yellow']),
        span(
          ` ${gone} ${when}${refused === undefined ? '' : `, because ${visible(refused)}`}; the trace reported: ${visible(trace.message)}`,
        ),
      ],
    ]
  }
  const [mark, style]: [string, Style] = trace.kind === 'sometimes' ? ['✓', ['bold', 'green']] : ['✗', ['bold', 'red']]
  const { headline, rule } = buildHeadline(drawn, finding)
  const general: StyledText =
    rule === null ? [] : [span('  '), ...(rule.name === null ? [] : [span(rule.name, 'bold'), span(' ')]), span(rule.text)]
  return [[span(`${mark} `, style), span(headline, 'bold')], ...(rule === null ? [] : [general])]
}
