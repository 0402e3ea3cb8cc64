/**
 * The space-time diagram: one lane per process, time running down, and an arrow per message (Lamport, Time, Clocks, and the Ordering of
 * Events, CACM 1978, figure 1). A lane is drawn wide while its status, such as leader, differs from its initial one.
 */
import type { JSX } from 'preact'
import { useId } from 'preact/hooks'
import { pushTo } from '../../../../core/groups.ts'
import { laneTitle } from '../../../../traces/drawing/lane-state.ts'
import type { Lane, TraceMessage } from '../../document.ts'
import { Arrow } from './arrow.tsx'
import { type LaneWord, RowPicture } from './row-picture.tsx'
import { type Row, rowIndex } from './rows.ts'
import { type DiagramData, endHeight, endTexts, heightOf, laneX, letterWidth, type Scale, top, wordWidth } from './scale.ts'

export const headHeight: number = top - 6
/** The approximate width of a bold character. */
const boldWidth = 7.9

interface Properties {
  readonly view: DiagramData
  readonly rows: readonly Row[]
  readonly scale: Scale
  /** The index of the selected state. */
  readonly step: number
  readonly compared: number | null
  /** The inclusive range of rows to draw. The other rows still take up space unless `isCut` is set. */
  readonly from: number
  readonly to: number
  readonly isCut?: boolean
  readonly onStep?: (step: number) => void
  readonly onOpen?: (first: number) => void
}

/** The lane names, which stay visible while the diagram scrolls. */
export function DiagramHead({ lanes, scale }: { readonly lanes: readonly Lane[]; readonly scale: Scale }): JSX.Element {
  const { width } = scale
  return (
    <svg class="diagram head" width={width} height={headHeight} viewBox={`0 0 ${width} ${headHeight}`} aria-hidden="true">
      <LaneNames lanes={lanes} scale={scale} />
    </svg>
  )
}

function LaneNames({ lanes, scale }: { readonly lanes: readonly Lane[]; readonly scale: Scale }): JSX.Element {
  const nameMax = Math.floor(scale.gap / letterWidth)
  return (
    <>
      {lanes.map((one, lane) => {
        const { name, short, kind } = one
        const whole = laneTitle(one)
        return (
          <text key={`${kind} ${name}`} class="lane-name" x={laneX(lane, scale)} y="19" text-anchor="middle">
            {whole.length > nameMax ? cut(short, nameMax) : whole}
            <title>{whole}</title>
          </text>
        )
      })}
      <text class="heading" x={scale.textX} y="19">
        step
      </text>
    </>
  )
}

function cut(text: string, max: number): string {
  return text.length > max ? `${text.slice(0, max - 1)}…` : text
}

export function Diagram(properties: Properties): JSX.Element {
  const { view, rows, scale, step, compared, from, to, isCut = false, onStep, onOpen } = properties
  const { width, rowHeight, textX } = scale
  const bottom = top + rows.length * rowHeight
  const height = top + heightOf(view, rows, scale)
  const y0 = isCut ? top + from * rowHeight : 0
  const drawn = isCut ? heightOf(view, rows, scale, from, to) : height
  // Each SVG needs its own marker and pattern IDs, because another copy may be hidden.
  const id = useId()
  const index = rowIndex(rows)
  const y = (at: number): number => top + (index[at] ?? 0) * rowHeight + rowHeight / 2
  const near = (first: number, last: number): boolean => (index[last] ?? rows.length) >= from && (index[first] ?? 0) <= to
  // The lanes' status changes, by step.
  const changed = new Map<number, LaneWord[]>()
  for (const [lane, runs] of view.words.entries()) for (const run of runs) pushTo(changed, run.from, { lane, ...run })
  const shifts = spreadMessages(view.messages, rowHeight)
  const reach = (lane: number, at: number): number => {
    const word = scale.hasWords && at > 0 ? changed.get(at)?.find((one) => one.lane === lane)?.word : undefined
    return word === undefined ? 6 : wordWidth(word) / 2 + 1
  }
  const violated = new Set(view.properties.flatMap(({ first, kind }) => (kind === 'sometimes' ? [] : [first])))
  const selected = top + (index[step] ?? 0) * rowHeight
  return (
    <svg
      class="diagram"
      width={width}
      height={drawn}
      viewBox={`0 ${y0} ${width} ${drawn}`}
      role="img"
      aria-label={`${view.steps.length} steps`}
    >
      <defs>
        <marker
          id={`${id}-head`}
          viewBox="0 0 8 8"
          refX="7"
          refY="4"
          markerUnits="userSpaceOnUse"
          markerWidth="10"
          markerHeight="10"
          orient="auto-start-reverse"
        >
          <path d="M0,0 L8,4 L0,8 z" />
        </marker>
        <pattern id={`${id}-hatch`} width="6" height="6" patternUnits="userSpaceOnUse" patternTransform="rotate(45)">
          <rect width="6" height="6" class="cut-ground" />
          <line x1="0" y1="0" x2="0" y2="6" class="cut-line" />
        </pattern>
      </defs>
      <rect class="selected" x="0" y={selected} width={width} height={rowHeight} />
      <rect class="selected-edge" x="0" y={selected} width="3" height={rowHeight} />
      {compared !== null && <rect class="compared" x="0" y={top + (index[compared] ?? 0) * rowHeight} width={width} height={rowHeight} />}
      <Partitions view={view} scale={scale} y={y} end={bottom} hatch={`url(#${id}-hatch)`} />
      {view.lanes.map(({ name, kind }, lane) => (
        <line key={`${kind} ${name}`} class={`lane ${kind}`} x1={laneX(lane, scale)} x2={laneX(lane, scale)} y1={top - 6} y2={bottom} />
      ))}
      <Bands view={view} scale={scale} y={y} end={bottom} near={near} />
      {view.messages.flatMap((message) =>
        !near(message.sent, message.ended ?? message.sent)
          ? []
          : [
              <Arrow
                key={message.name}
                message={message}
                scale={scale}
                y={y}
                shift={shifts.get(message.name) ?? 0}
                reach={reach}
                isOwn={view.steps[message.sent - 1]?.lane === message.from}
                step={step}
                head={`url(#${id}-head)`}
              />,
            ],
      )}
      {rows.slice(from, to + 1).map((row, i) => (
        <RowPicture
          key={rowKey(row)}
          changed={scale.hasWords && row.kind === 'step' ? (changed.get(row.step) ?? []) : []}
          row={row}
          at={from + i}
          view={view}
          scale={scale}
          violated={violated}
          onStep={onStep}
          onOpen={onOpen}
        />
      ))}
      {view.loop !== null && view.loop < view.steps.length && (
        <g class="lasso">
          <path
            d={`M30,${y(view.steps.length)} C4,${y(view.steps.length)} 4,${y(view.loop)} 30,${y(view.loop)}`}
            marker-end={`url(#${id}-head)`}
          />
        </g>
      )}
      {endTexts(view).map(({ is, text }, i) => {
        // Text too long for its column starts at the left edge.
        const x = text.length * boldWidth > width - textX ? 8 : textX
        return (
          <text key={is} class={is} x={x} y={bottom + i * endHeight + 18}>
            {cut(text, Math.floor((width - x) / boldWidth))}
            <title>{text}</title>
          </text>
        )
      })}
    </svg>
  )
}

/**
 * Returns a vertical offset for each call and each message that never arrives. Both stay within the row of their step, where they would
 * otherwise cover each other.
 */
function spreadMessages(messages: readonly TraceMessage[], rowHeight: number): ReadonlyMap<string, number> {
  const offsets = new Map<number, number>()
  const shifts = new Map<string, number>()
  const waiting = messages.filter(({ ended }) => ended === null)
  for (const { name, sent } of [...messages.filter(({ isCall }) => isCall), ...waiting]) {
    const offset = offsets.get(sent) ?? 0
    offsets.set(sent, offset + 9)
    shifts.set(name, Math.min(offset, rowHeight / 2))
  }
  return shifts
}

function rowKey(row: Row): string {
  return row.kind === 'start' ? '0' : row.kind === 'step' ? String(row.step) : `${row.first}-${row.last}`
}

interface PlacedProperties {
  readonly view: DiagramData
  readonly scale: Scale
  readonly y: (step: number) => number
  /** The y coordinate of the bottom of the lanes. */
  readonly end: number
}

/** Draws the wide segments in which a lane's status differs from its initial one. */
function Bands({ view, scale, y, end, near }: PlacedProperties & { readonly near: (first: number, last: number) => boolean }): JSX.Element {
  return (
    <>
      {view.words.flatMap((runs, lane) =>
        runs.flatMap(({ word, from, to, rank }) =>
          rank === 0 || !near(from, to + 1)
            ? []
            : [
                <line
                  key={`${lane} ${from}`}
                  class={`band rank${Math.min(rank, 2)}`}
                  x1={laneX(lane, scale)}
                  x2={laneX(lane, scale)}
                  y1={y(from)}
                  y2={to >= view.steps.length ? end : y(to + 1)}
                >
                  <title>{word}</title>
                </line>,
              ],
        ),
      )}
    </>
  )
}

function Partitions({ view, scale, y, end, hatch }: PlacedProperties & { readonly hatch: string }): JSX.Element {
  const { gap } = scale
  return (
    <>
      {view.partitions.flatMap(({ lanes, from, to }) =>
        lanes.map((lane) => (
          <rect
            key={`${from} ${lane}`}
            class="cut"
            fill={hatch}
            x={laneX(lane, scale) - gap / 2 + 6}
            width={gap - 12}
            y={y(from)}
            height={(to === null ? end : y(to)) - y(from)}
          >
            <title>partitioned</title>
          </rect>
        )),
      )}
    </>
  )
}
