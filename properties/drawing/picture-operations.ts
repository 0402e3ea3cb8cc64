/**
 * Draws operations as a text timeline: one lane per process, and one bar from each call to its return. The output stays within the
 * requested width and is readable without colour.
 */
import { sortBy } from '../../core/collections.ts'
import { type Style, type StyledText, span, textWidth, visible } from '../../core/text/text.ts'
import { unbreakable, wrapKeepingPhrases } from '../../core/text/unbreakable-text.ts'
import { operationText, shortened } from '../operation-text.ts'
import type { FaultEvent } from '../recording.ts'
import type { Operation } from '../spec.ts'
import { formatFault, selectFaults } from './faults.ts'
import { type Band, type Bar, type BarWidth, isOpen, layOut } from './picture-layout.ts'

interface RowOptions {
  /** The maximum width in columns; 80 by default. */
  readonly width?: number
  /** The IDs of the failing operations, which are marked with `✗`. */
  readonly mark?: ReadonlySet<number>
  /** The IDs of the operations that cannot be ordered together, which are drawn with heavy lines. By default all are drawn alike. */
  readonly core?: ReadonlySet<number>
  /** Formats an operation in at most `width` characters. */
  readonly textOf?: (operation: Operation, width: number) => string
  /** The trace step of each call or return, indexed like the events. If present, each band has an axis of step numbers. */
  readonly steps?: readonly number[]
  /** The faults of the run. Those near the operations get a lane of their own. */
  readonly faults?: readonly FaultEvent[]
}

/** The most faults in one timeline. */
const maxFaults = 6

/** The minimum width of a timeline, in columns. Smaller requests are raised to it. */
export const widthMin = 40

/** Returns the timeline and its legend as styled lines. */
export function operationRows(
  calls: readonly Operation[],
  { width: requestedWidth = 80, mark = new Set(), core, textOf = operationText, steps, faults = [] }: RowOptions,
): StyledText[] {
  if (calls.length === 0) return []
  const near = selectFaults(faults, calls, Number.POSITIVE_INFINITY)
  const markers = new Map(near.slice(-maxFaults).map((fault, i) => [toMarker(fault, i), fault]))
  const operations = [...markers.keys(), ...calls]
  const width = Math.max(requestedWidth, widthMin)
  const names = new Map(
    operations.map(({ process }) => [process, fitToColumns(nameOf(process), Math.max(heading.length, Math.floor(width / 6)))]),
  )
  const margin = Math.max(heading.length, ...[...names.values()].map(textWidth))
  const differs = calls.some(({ id }) => core !== undefined && !core.has(id))
  const drawing: TimelineStyle = {
    name: (process) => names.get(process) ?? '',
    margin,
    width,
    mark,
    heavy: (id) => differs && (mark.has(id) || core?.has(id) === true),
    light: (id) => differs && !mark.has(id) && core?.has(id) !== true,
    textOf: (operation, room) => {
      const fault = markers.get(operation)
      if (fault !== undefined) return formatFault(fault, room)
      const node = operation.node === undefined ? '' : ` @${shortened(visible(String(operation.node)), Math.max(3, Math.floor(room / 3)))}`
      return `${textOf(operation, room - [...node].length)}${node}`
    },
    isFault: (operation) => markers.has(operation),
    omittedFaults: near.length - markers.size,
    label: (operation) => operationText(operation),
  }
  const eventWidth = steps === undefined ? 1 : String(steps.at(-1)).length + 1
  const { bands, label } = fitBands(operations, width - margin - gap, eventWidth, drawing)
  const header = (title: string, text: string): StyledText => [span(`${title.padStart(margin)}${' '.repeat(gap)}${text}`, 'dim')]
  const rows = bands.flatMap((band, i) => [
    ...(i === 0 ? [] : [[]]),
    ...(steps !== undefined ? [header('step', drawStepAxis(band, steps))] : i === 0 ? [header(heading, 'time →')] : []),
    ...bandRows(band, { ...drawing, label }),
  ])
  return [...rows, ...legend(bands, drawing)]
}

/** Returns the placeholder by which the i-th fault is laid out: an operation between the fault's neighbouring events. */
function toMarker({ index, f }: FaultEvent, i: number): Operation {
  const call = index - 1 + (i + 1) / (maxFaults + 1)
  return { id: -1 - i, process: 'faults', key: undefined, f, input: null, output: null, completion: 'ok', call, return: call }
}

/** Returns a line with the number of a step above each call and return of the band. */
function drawStepAxis({ lanes }: Band, steps: readonly number[]): string {
  const ends = lanes
    .flatMap(({ bars }) => bars)
    .flatMap(({ operation, from, to, begun, continues }) => [
      ...(begun ? [] : [{ column: from, event: operation.call }]),
      ...(continues || isOpen(operation) ? [] : [{ column: to, event: operation.return }]),
    ])
  return sortBy(ends, ({ column }) => column).reduce((line, { column, event }) => `${line.padEnd(column)}${steps[event]}`, '')
}

const heading = 'process'
const gap = 2

interface TimelineStyle {
  readonly name: (process: Operation['process']) => string
  readonly margin: number
  readonly width: number
  readonly mark: ReadonlySet<number>
  readonly heavy: (id: number) => boolean
  readonly light: (id: number) => boolean
  readonly textOf: NonNullable<RowOptions['textOf']>
  readonly isFault: (operation: Operation) => boolean
  readonly omittedFaults: number
  readonly label: (operation: Operation) => string
}

/** Uses the longest labels with which the timeline fits in one band. If none fit, wraps it with labels of medium length. */
function fitBands(
  operations: readonly Operation[],
  columns: number,
  eventWidth: number,
  { mark, textOf, isFault }: TimelineStyle,
): { readonly bands: Band[]; readonly label: TimelineStyle['label'] } {
  const longest = columns - openExtra - bandExtra - eventWidth
  for (const labelMax of [60, 40, 28, 20]) {
    const tried = attempt(Math.min(labelMax, longest))
    if (tried.bands.length === 1) return tried
  }
  return attempt(Math.min(32, longest))

  function attempt(labelMax: number): { bands: Band[]; label: TimelineStyle['label'] } {
    const labels = new Map(
      operations.map((operation) => [operation, labelOf((width) => textOf(operation, width), mark.has(operation.id), labelMax)]),
    )
    const label: TimelineStyle['label'] = (operation) => labels.get(operation) ?? ''
    const barWidth: BarWidth = (operation) =>
      textWidth(label(operation)) + (isFault(operation) ? faultExtra : isOpen(operation) ? openExtra : returnedExtra)
    return { bands: layOut(operations, columns, barWidth, eventWidth), label }
  }
}

/** The columns that a bar needs beside its label, in `├─ label ─┤`, `├─ label ╌╌ ?` and `▼ label`, and that a band needs for continuation marks. */
const faultExtra = 2
const returnedExtra = 6
const openExtra = 8
const bandExtra = 2

function labelOf(text: (characters: number) => string, marked: boolean, columns: number): string {
  const sign = marked ? '✗ ' : ''
  return `${sign}${fitToColumns(text, columns - sign.length)}`
}

/** Shortens a text until it fits in `columns` columns. Wide characters take two. */
function fitToColumns(text: string | ((characters: number) => string), columns: number): string {
  const version = typeof text === 'string' ? (characters: number) => shortened(text, characters) : text
  let characters = columns
  while (textWidth(version(characters)) > columns) characters--
  return version(characters)
}

function bandRows({ lanes, stillOpen }: Band, drawing: TimelineStyle): StyledText[] {
  const { name, margin, width, textOf } = drawing
  const rows = lanes.map(({ process, bars }): StyledText => {
    const line = [span(padToColumns(name(process), margin), 'bold'), span(' '.repeat(gap))]
    let column = 0
    for (const bar of bars) {
      line.push(span(' '.repeat(bar.from - column)), span(drawBar(bar, drawing), styleOf(bar, drawing)))
      column = bar.to + 1
    }
    return line
  })
  if (stillOpen.length === 0) return rows
  const texts = stillOpen.slice(0, stillOpenMax).map((operation) => unbreakable(`${textOf(operation, 24)} (${name(operation.process)})`))
  const more = stillOpen.length > stillOpenMax ? ` and ${stillOpen.length - stillOpenMax} more` : ''
  const note = wrapKeepingPhrases([span(`still open: ${texts.join(', ')}${more}`, 'dim')], {
    width: width - margin - gap,
    indent: 2,
    linesMax: 3,
  })
  return [...rows, ...note.map((line): StyledText => [span(' '.repeat(margin + gap)), ...line])]
}

const stillOpenMax = 6

function drawBar({ operation, from, to, begun, continues }: Bar, { heavy, label, isFault }: TimelineStyle): string {
  if (isFault(operation))
    return begun
      ? ' '.repeat(to - from + 1)
      : `▼ ${label(operation)}${' '.repeat(to - from + 1 - faultExtra - textWidth(label(operation)))}`
  const [start, end, line, dashed] = heavy(operation.id) ? '┣┫━╍' : '├┤─╌'
  const open = isOpen(operation)
  const left = `${begun ? '…' : start}${line} ${label(operation)} `
  const right = open ? ' ?' : continues ? '…' : (end ?? '')
  return `${left}${(open ? dashed : line)?.repeat(to - from + 1 - textWidth(left) - right.length)}${right}`
}

function styleOf({ operation }: Bar, { mark, light, isFault }: TimelineStyle): Style | undefined {
  const { id } = operation
  if (isFault(operation)) return 'yellow'
  return mark.has(id) ? ['bold', 'red'] : light(id) ? 'dim' : undefined
}

/** Explains the symbols that occur in the timeline. */
function legend(bands: readonly Band[], { mark, heavy, width, isFault, omittedFaults }: TimelineStyle): StyledText[] {
  const bars = bands.flatMap(({ lanes }) => lanes.flatMap((lane) => lane.bars))
  const signs: readonly (readonly [string, (bar: Bar) => boolean])[] = [
    ['✗ cannot be explained', ({ operation }) => mark.has(operation.id)],
    ['━ part of the conflict', ({ operation }) => heavy(operation.id)],
    ['? never returned', ({ operation }) => isOpen(operation)],
    [`▼ fault${omittedFaults === 0 ? '' : ` (${omittedFaults} earlier not shown)`}`, ({ operation }) => isFault(operation)],
    ['@ node', ({ operation }) => operation.node !== undefined],
    ['… continues in the next part', ({ operation, continues }) => continues && !isFault(operation)],
  ]
  const shown = signs.filter(([, isShown]) => bars.some(isShown)).map(([meaning]) => meaning)
  return shown.length === 0 ? [] : [[], ...wrapKeepingPhrases([span(shown.map(unbreakable).join('   '), 'dim')], { width })]
}

function nameOf(process: Operation['process']): string {
  return visible(String(process))
}

function padToColumns(text: string, columns: number): string {
  return `${' '.repeat(Math.max(0, columns - textWidth(text)))}${text}`
}
