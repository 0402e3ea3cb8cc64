/** One row of the diagram: a marker on the acting lane, the step's description and its changes. */
import type { JSX } from 'preact'
import type { WordRun } from '../../../../traces/drawing/lane-state.ts'
import type { ChangeText, Phrase } from '../../../../traces/drawing/phrases.ts'
import type { DrawnStep } from '../../document.ts'
import { fitChanges, fitWords } from './fit-text.ts'
import { formatStepNumber, type Row } from './rows.ts'
import { countLetters, type DiagramData, laneX, type Scale, top, wordWidth } from './scale.ts'

/** A lane's status over a range of states. */
export interface LaneWord extends WordRun {
  readonly lane: number
}

interface Properties {
  readonly row: Row
  /** The status changes in this row. */
  readonly changed: readonly LaneWord[]
  readonly at: number
  readonly view: DiagramData
  readonly scale: Scale
  /** The states in which some property is first violated. */
  readonly violated: ReadonlySet<number | null>
  readonly onStep: ((step: number) => void) | undefined
  readonly onOpen: ((first: number) => void) | undefined
}

/** The width of a character in the list of changes. */
const codeWidth = 7.2

/** Draws row number `at` of the trace diagram in SVG: the initial state, one step, or a collapsed run of local steps. */
export function RowPicture({ row, changed, at, view, scale, violated, onStep, onOpen }: Properties): JSX.Element {
  const { width, textX, rowHeight, textLines, left } = scale
  const start = top + at * rowHeight
  const middle = start + rowHeight / 2
  const step = row.kind === 'step' ? view.steps[row.step - 1] : undefined
  const lane = row.kind === 'run' ? row.lane : (step?.lane ?? null)
  const words: readonly Phrase[] =
    row.kind === 'start'
      ? [{ text: 'initially', is: 'aside' }]
      : row.kind === 'run'
        ? [{ text: `${row.last - row.first + 1} local steps: expand`, is: 'message' }]
        : [...(step?.words ?? []), ...describeSource(step?.source ?? step?.messageSources?.find(({ isSent }) => isSent)?.source)]
  const letters = countLetters(scale)
  // The initial row consists of an aside, so it must not be dropped.
  const lines = row.kind === 'start' ? [words] : fitWords(words, letters, textLines + (step?.isNarrated ? 1 : 0))
  const changes = step?.brief ?? []
  const { shown, more } = fitChanges(step?.isNarrated ? [] : changes, Math.floor((width - textX - 8) / codeWidth))
  const isViolated = row.kind !== 'run' && violated.has(row.kind === 'start' ? 0 : row.step)
  const positions = row.kind === 'start' ? [0] : row.kind === 'run' ? [row.first, row.last] : [row.step]
  const number = positions.map((position) => formatStepNumber(view, position)).join('–')
  const firstLine = middle + (shown.length === 0 ? 5 : -3) - (lines.length - 1) * 8
  return (
    // biome-ignore lint/a11y/noStaticElementInteractions: a shortcut for the mouse; the slider and the keys reach every step, too
    <g
      class={`row ${row.kind} ${step?.mark ?? ''}`}
      onClick={() => (row.kind === 'run' ? onOpen?.(row.first) : onStep?.(row.kind === 'start' ? 0 : row.step))}
    >
      <rect class="target" x="0" y={start} width={width} height={rowHeight} />
      <text class="number" x={left - 8} y={middle + 4} text-anchor="end">
        {number}
      </text>
      {isViolated && (
        <text class="violation" x="6" y={middle + 5}>
          ✗<title>a property is violated here for the first time</title>
        </text>
      )}
      {lane !== null && row.kind === 'step' && <Mark x={laneX(lane, scale)} y={middle} mark={step?.mark ?? null} />}
      {lane !== null && row.kind === 'run' && (
        <line class="run" x1={laneX(lane, scale)} x2={laneX(lane, scale)} y1={start + 2} y2={start + rowHeight - 2} />
      )}
      {changed.map(({ lane: of, word, rank }) => (
        <g key={of} class={`word rank${Math.min(rank, 2)}`}>
          <rect x={laneX(of, scale) - wordWidth(word) / 2} y={middle - 10} width={wordWidth(word)} height="20" rx="10" />
          <text x={laneX(of, scale)} y={middle + 4} text-anchor="middle">
            {word}
          </text>
        </g>
      ))}
      {lines.map((line, i) => (
        <text key={i} class="what" x={textX} y={firstLine + i * 17}>
          {line.map(({ text, is }, j) => (
            <tspan key={j} class={`said-${is}`}>
              {text}
            </tspan>
          ))}
        </text>
      ))}
      {shown.length > 0 && (
        <text class="change" x={textX} y={firstLine + lines.length * 17 - 1}>
          {shown.map((change, i) => (
            <ChangeSpans key={i} change={change} isFirst={i === 0} />
          ))}
          {more > 0 && <tspan dx="12">+ {more}</tspan>}
        </text>
      )}
      <title>
        {`${step?.text ?? ''}\n${changes.map(({ path, before, after }) => `${path}: ${before ?? ''} → ${after ?? ''}`).join('\n')}`.trim()}
      </title>
    </g>
  )
}

/** Returns the file name and line of an action or a send as an aside. The state's panel has the whole path. */
function describeSource(source: string | undefined): Phrase[] {
  return source === undefined ? [] : [{ text: ` · ${source.replace(/^.*[\\/]/, '')}`, is: 'aside' }]
}

function ChangeSpans({
  change: { path, before, after },
  isFirst,
}: {
  readonly change: ChangeText
  readonly isFirst: boolean
}): JSX.Element {
  return (
    <>
      <tspan dx={isFirst ? 0 : 12}>{path} </tspan>
      {before !== null && <tspan class="was">{before}</tspan>}
      {before !== null && after !== null && <tspan> → </tspan>}
      {after !== null && <tspan class="is">{before === null ? `+ ${after}` : after}</tspan>}
    </>
  )
}

function Mark({ x, y, mark }: { readonly x: number; readonly y: number; readonly mark: DrawnStep['mark'] }): JSX.Element {
  if (mark === 'crash') return <path class="event fault" d={`M${x - 5},${y - 5} l10,10 m0,-10 l-10,10`} />
  if (mark === 'restart')
    return (
      <>
        <circle class="clear" cx={x} cy={y} r="10" />
        <path class="event again" d={`M${x + 2},${y - 5.5} A6,6 0 1 0 ${x + 6},${y + 0.5} M${x + 1},${y - 9} l4,3.4 l-4.6,3`} />
      </>
    )
  if (mark === 'timer') return <rect class="event" x={x - 5} y={y - 5} width="10" height="10" transform={`rotate(45 ${x} ${y})`} />
  return <circle class="event" cx={x} cy={y} r="5" />
}
