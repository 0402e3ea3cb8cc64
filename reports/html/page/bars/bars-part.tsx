/** Draws the part of a timeline that lies in a viewport, with row names on the left and the time axis and states on top. */
import { Fragment, type JSX } from 'preact'
import { useMemo } from 'preact/hooks'
import { type CrowdSpan, mergeSpans } from './crowd.ts'
import { type BarEvidence, type BarLayout, labelRoom, type PlacedBar, pointWidth, type Tick } from './layout.ts'
import { barsBetween, pointsBetween } from './search.ts'
import { fitToWidth, textPixels, timeText } from './text.ts'
import type { Viewport } from './viewport.ts'

export const rowHeight = 46
const barHeight = 31
const axisHeight = 24
const statesHeight = 32
const faultsHeight = 22
/** State spans up to this many pixels wide are not drawn. */
const stateMin = 3
export const namesWidth = 104
/** The right margin, in pixels. */
export const rightMargin = 24
/** The most visible bars that are drawn with labels and order points. */
const labelledMax = 1200
/** The lowest zoom at which order points are drawn with their numbers. */
const numberedMin = 0.8

/** Returns the height of the fixed header above the rows. */
export function headHeight({ states, faults }: Pick<BarLayout, 'states' | 'faults'>): number {
  return axisHeight + (states.length === 0 ? 0 : statesHeight) + (faults.length === 0 ? 0 : faultsHeight)
}

export interface BarHighlights extends Pick<BarEvidence, 'gap'> {
  readonly chosen: number | null
  /** The IDs of the bars to draw with a bold outline. */
  readonly core: ReadonlySet<number>
  /** The IDs of the bars that match the search. */
  readonly matches: ReadonlySet<number>
  /** The ID of the bar to mark as the violation. */
  readonly failing: number | null
}

interface Properties extends BarHighlights {
  readonly layout: BarLayout
  /** Screen pixels per layout pixel. */
  readonly zoom: number
  /** The visible region of the full timeline. */
  readonly sight: Viewport
  readonly byRow: readonly (readonly PlacedBar[])[]
  readonly byId: ReadonlyMap<number, PlacedBar>
  /** Forces labels regardless of the number of bars. */
  readonly isLabelled?: boolean
  /** The origin of the time axis, in nanoseconds. Defaults to the first tick. */
  readonly since?: Tick['time'] | null
}

export function BarsPart({
  layout,
  zoom,
  chosen,
  core,
  matches,
  failing,
  gap,
  sight,
  byRow,
  byId,
  isLabelled = false,
  since = null,
}: Properties): JSX.Element {
  const head = headHeight(layout)
  const firstRow = Math.max(0, Math.floor((sight.y - head) / rowHeight))
  const lastRow = Math.min(layout.rows.length - 1, Math.ceil((sight.y + sight.height) / rowHeight))
  const rows = Array.from({ length: Math.max(0, lastRow - firstRow + 1) }, (_, i) => firstRow + i)
  const from = sight.x / zoom
  const to = (sight.x + sight.width) / zoom
  const xOf = (x: number): number => namesWidth + x * zoom - sight.x
  const yOf = (row: number): number => head + row * rowHeight - sight.y
  const bars = useMemo(() => rows.flatMap((row) => barsBetween(byRow[row] ?? [], from, to)), [byRow, sight, zoom])
  const isClose = isLabelled || bars.length <= labelledMax
  // Includes the highlighted bars, which are drawn again on top, so the path does not depend on the selection.
  const crowd = useMemo(
    () => (isClose ? '' : rows.map((row) => crowdPath(byRow[row] ?? [], xOf, yOf(row))).join('')),
    [byRow, sight, zoom, isClose],
  )
  const isSpecial = ({ item: { id } }: PlacedBar): boolean => core.has(id) || id === failing || id === chosen
  const drawn = (isClose ? bars : bars.filter(isSpecial)).map((bar): BarProperties => {
    const { id } = bar.item
    return {
      bar,
      x: Math.max(xOf(bar.from), -50),
      end: Math.min(Math.max(xOf(bar.to), xOf(bar.from) + 2), sight.width + 50),
      edge: sight.width,
      y: yOf(bar.row),
      isCore: core.has(id),
      isMatch: matches.has(id),
      isFailing: id === failing,
      isChosen: id === chosen,
    }
  })
  const points = !isClose ? [] : layout.isInTime ? pointsBetween(layout.points, from, to) : layout.points
  const near = points.filter(({ row, x }) => row >= firstRow - 1 && row <= lastRow + 1 && x >= from - 10 / zoom && x <= to + 10 / zoom)
  const bottom = sight.height + rowHeight
  return (
    <>
      {rows.map((row) => (
        <line key={row} class="row-line" x1={namesWidth} x2={sight.width} y1={yOf(row) + rowHeight - 2} y2={yOf(row) + rowHeight - 2} />
      ))}
      <Gap bars={[byId.get(gap?.before ?? -1), byId.get(gap?.after ?? -1)]} xOf={xOf} yOf={yOf} />
      <path class="many" d={crowd} />
      {drawn.map((one) => (
        <BarPicture key={one.bar.item.id} {...one} />
      ))}
      {drawn.map((one) => (
        <BarLabel key={one.bar.item.id} {...one} />
      ))}
      {isClose &&
        near.map(({ id, position, x, row }) => (
          <PointPicture
            key={id}
            x={xOf(x)}
            y={yOf(row) + barHeight + 2}
            position={zoom < numberedMin ? null : position}
            isChosen={id === chosen}
          />
        ))}
      {zoom < numberedMin && chosen !== null && <SelectionLine bar={byId.get(chosen)} xOf={xOf} bottom={bottom} />}
      <rect class="ground" x="0" y="0" width={namesWidth - 4} height={bottom} />
      {rows.map((row) => (
        <text key={row} class="row-name" x={namesWidth - 12} y={yOf(row) + 21} text-anchor="end">
          {fitToWidth(layout.rows[row] ?? '', namesWidth - 22)}
          <title>{`${layout.actor} ${layout.rows[row]}`}</title>
        </text>
      ))}
      <rect class="ground" x="0" y="0" width={sight.width} height={head - 2} />
      <States layout={layout} failing={byId.get(failing ?? -1)} xOf={xOf} sight={sight} />
      <Faults layout={layout} xOf={xOf} sight={sight} />
      <text class="axis" x={namesWidth - 12} y="15" text-anchor="end">
        {layout.actor}
      </text>
      {visibleTicks(layout, from, from + (sight.width - namesWidth) / zoom, zoom, since).map(({ x, text }) => (
        <g key={x}>
          <line class="tick" x1={xOf(x)} x2={xOf(x)} y1={axisHeight - 7} y2={axisHeight - 2} />
          <text class="axis" x={xOf(x)} y="15">
            {text}
          </text>
        </g>
      ))}
      {layout.ticks.length === 0 && (
        <text class="axis" x={namesWidth} y="15">
          time →
        </text>
      )}
    </>
  )
}

interface PointProperties {
  readonly x: number
  readonly y: number
  /** The number to display, or null if there is no room. */
  readonly position: number | null
  readonly isChosen: boolean
}

/** Draws a linearization point on the lower edge of its bar. */
function PointPicture({ x, y, position, isChosen }: PointProperties): JSX.Element {
  const width = position === null ? 7 : pointWidth(position)
  const height = position === null ? 7 : 17
  return (
    <>
      <rect
        class={`point${isChosen ? ' chosen' : ''}`}
        x={x - width / 2}
        y={y - height / 2}
        width={width}
        height={height}
        rx={height / 2}
      />
      {position !== null && (
        <text class="place" x={x} y={y + 4}>
          {position}
        </text>
      )}
    </>
  )
}

interface GapProperties {
  readonly bars: readonly [before: PlacedBar | undefined, after: PlacedBar | undefined]
  readonly xOf: (x: number) => number
  readonly yOf: (row: number) => number
}

/** Shades the interval between one operation's return and another's call. */
function Gap({ bars: [before, after], xOf, yOf }: GapProperties): JSX.Element | null {
  if (before === undefined || after === undefined) return null
  const [from, to] = [xOf(before.to), xOf(after.from)]
  const [top, bottom] = [yOf(Math.min(before.row, after.row)), yOf(Math.max(before.row, after.row)) + barHeight + 2]
  return (
    <g class="gap">
      <rect x={from} y={top + 2} width={Math.max(0, to - from)} height={bottom - top - 2} />
      <path d={`M${from},${top + 2}V${bottom}M${to},${top + 2}V${bottom}`} />
    </g>
  )
}

interface StatesProperties {
  readonly layout: BarLayout
  readonly failing: PlacedBar | undefined
  readonly xOf: (x: number) => number
  readonly sight: Viewport
}

/** Draws the object's state over time. */
function States({ layout: { states }, failing, xOf, sight }: StatesProperties): JSX.Element | null {
  if (states.length === 0) return null
  const y = axisHeight + 2
  const seen = states.filter(({ from, to }) => xOf(to) > namesWidth && xOf(from) < sight.width && xOf(to) - xOf(from) > stateMin)
  return (
    <>
      {seen.map(({ from, to, text }) => {
        const [start, end] = [Math.max(xOf(from), namesWidth - 4), Math.min(xOf(to), sight.width)]
        const isNow = failing !== undefined && from < failing.to && to > failing.from
        const label = fitToWidth(text, end - start - 8)
        return (
          <Fragment key={from}>
            <rect class={`state${isNow ? ' now' : ''}`} x={start} y={y} width={Math.max(1, end - start - 1)} height={statesHeight - 10} />
            <text class="held" x={(start + end) / 2} y={y + 15}>
              {label}
              {label !== text && <title>{text}</title>}
            </text>
          </Fragment>
        )
      })}
      <rect class="ground" x="0" y={y} width={namesWidth - 4} height={statesHeight - 8} />
      <text class="axis" x={namesWidth - 12} y={y + 15} text-anchor="end">
        state
      </text>
    </>
  )
}

/** Draws each fault as a label in the last line of the header, with a line across all rows. */
function Faults({ layout, xOf, sight }: Omit<StatesProperties, 'failing'>): JSX.Element | null {
  if (layout.faults.length === 0) return null
  const y = headHeight(layout) - faultsHeight
  const seen = layout.faults.filter(({ x }) => xOf(x) >= namesWidth && xOf(x) < sight.width)
  return (
    <>
      {seen.map(({ x, to, text }) => (
        <g key={x} class="fault">
          <line x1={xOf(x)} x2={xOf(x)} y1={y + 2} y2={sight.height} />
          <text x={xOf(x) + 4} y={y + 14}>
            {fitToWidth(text, xOf(to) - xOf(x) - 8)}
            <title>{text}</title>
          </text>
        </g>
      ))}
      <text class="axis" x={namesWidth - 12} y={y + 14} text-anchor="end">
        faults
      </text>
    </>
  )
}

interface BarProperties {
  readonly bar: PlacedBar
  /** The left and right ends, clamped near the viewport. */
  readonly x: number
  readonly end: number
  /** The right edge of the viewport, which labels must not cross. */
  readonly edge: number
  readonly y: number
  readonly isCore: boolean
  readonly isMatch: boolean
  readonly isFailing: boolean
  readonly isChosen: boolean
}

function BarPicture({ bar: { item }, x, end, y, isCore, isMatch, isFailing, isChosen }: BarProperties): JSX.Element {
  const isOpen = item.return === null
  return (
    <g
      class={`bar${isCore ? ' core' : ''}${isMatch ? ' match' : ''}${isFailing ? ' failing' : ''}${isChosen ? ' chosen' : ''}${isOpen ? ' open' : ''}`}
    >
      {isOpen ? (
        <>
          <rect class="inside" x={x} y={y + 2} width={Math.max(0, end - x)} height={barHeight} />
          <path class="frame" d={`M${end},${y + 2} H${x} V${y + 2 + barHeight} H${end}`} />
        </>
      ) : (
        <rect class="inside frame" x={x} y={y + 2} width={Math.max(1, end - x)} height={barHeight} rx="3" />
      )}
    </g>
  )
}

/** Draws a bar's label, which stays visible when the bar starts left of the viewport. */
function BarLabel({ bar: { item }, x, end, edge, y, isFailing, isChosen }: BarProperties): JSX.Element {
  const start = Math.max(x, namesWidth - 4)
  return (
    <text class={`label${isFailing ? ' failing' : ''}${isChosen ? ' chosen' : ''}`} x={start + 6} y={y + 19}>
      {fitToWidth(item.label, Math.min(end, edge) - start - (labelRoom - 8))}
    </text>
  )
}

/** Draws a vertical line that locates the selected bar when zoomed out. */
function SelectionLine({
  bar,
  xOf,
  bottom,
}: {
  readonly bar: PlacedBar | undefined
  readonly xOf: (x: number) => number
  readonly bottom: number
}): JSX.Element | null {
  if (bar === undefined) return null
  const x = xOf(bar.from)
  return <line class="here" x1={x} x2={x} y1={0} y2={bottom} />
}

function crowdPath(row: readonly PlacedBar[], xOf: (x: number) => number, y: number): string {
  const outline = ({ from, to }: CrowdSpan): string =>
    `M${from.toFixed(1)},${y + 2}H${to.toFixed(1)}V${y + 2 + barHeight}H${from.toFixed(1)}z`
  return mergeSpans(row.map((bar) => ({ from: xOf(bar.from), to: xOf(bar.to) })))
    .map(outline)
    .join('')
}

/** Returns the visible axis ticks that neither overlap nor cross the right edge. */
function visibleTicks(
  { ticks }: BarLayout,
  from: number,
  to: number,
  zoom: number,
  since: Tick['time'] | null,
): readonly { readonly x: number; readonly text: string }[] {
  const start = since ?? ticks[0]?.time ?? 0
  let free = Number.NEGATIVE_INFINITY
  return ticks.flatMap(({ x, time }) => {
    if (x < free) return []
    const text = typeof time === 'string' ? time : time === start ? '0' : `+${timeText(time - Number(start))}`
    free = x + Math.max(90, textPixels(text) + 16) / zoom
    return x >= from && x + textPixels(text) / zoom <= to ? [{ x, text }] : []
  })
}
