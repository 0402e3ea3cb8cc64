/** Renders a fully labelled timeline for image export and printing. */
import type { JSX } from 'preact'
import { windowAround } from '../list-window.ts'
import { pngPart } from '../picture/png-size.ts'
import type { Drawing } from '../picture/save-picture.tsx'
import { type BarHighlights, BarsPart, headHeight, namesWidth, rightMargin, rowHeight } from './bars-part.tsx'
import { type Cut, chunk, cutsOf, withRows } from './cuts.ts'
import { type BarEvidence, type BarItem, type BarLayout, layOutBars } from './layout.ts'
import { barsBetween, barsById, barsByRow } from './search.ts'
import type { Viewport } from './viewport.ts'

/** The maximum number of bars to print. Those around the selection are chosen. */
export const printedMax = 2000
/** The width of a printed line, before it is scaled to the page. */
const paperWidth = 960
const rowsTogether = 20

interface Whole {
  readonly layout: BarLayout
  readonly marks: BarHighlights
  /** The plural noun for the bars, such as `operations`. */
  readonly what: string
}

/** Returns the full drawing, and a smaller one around the selected bar that fits in a PNG. */
export function barDrawings({ layout, marks, what }: Whole): readonly [Drawing, ...Drawing[]] {
  const width = namesWidth + Math.ceil(layout.width) + rightMargin
  const height = headHeight(layout) + layout.rows.length * rowHeight + 8
  const part = pngPart({ width, height })
  const bar = layout.bars.find(({ item }) => item.id === marks.chosen) ?? layout.bars[0]
  const [x, y] = bar === undefined ? [0, 0] : [(bar.from + Math.min(bar.to, bar.from + part.width)) / 2, bar.row * rowHeight]
  const near = {
    ...part,
    x: Math.max(0, Math.min(width - part.width, x - part.width / 2)),
    y: Math.max(0, Math.min(height - part.height, y - part.height / 2)),
  }
  const draw = (sight: Viewport) => (): JSX.Element => (
    <svg class="bars" width={sight.width} height={sight.height} role="img" aria-label={what}>
      <BarsPart layout={layout} zoom={1} {...marks} sight={sight} byRow={barsByRow(layout)} byId={barsById(layout)} isLabelled />
    </svg>
  )
  return [
    { width, height, part: null, draw: draw({ x: 0, y: 0, width, height }) },
    { ...part, part: `the ${what} around the selected one`, draw: draw(near) },
  ]
}

interface PrintedProperties {
  /** The items to draw as bars, in call order. */
  readonly items: readonly BarItem[]
  readonly evidence: BarEvidence
  readonly marks: BarHighlights
  readonly what: string
}

/** The printed timeline, wrapped into lines like a musical score. */
export function PrintedBars({ items, evidence, marks, what }: PrintedProperties): JSX.Element {
  const at = Math.max(
    0,
    items.findIndex(({ id }) => id === marks.chosen),
  )
  const { from, to } = windowAround(items.length, at, printedMax)
  const printed = items.slice(from, to + 1)
  const ids = new Set(printed.map(({ id }) => id))
  const { order } = evidence
  const layout = layOutBars(printed, {
    ...evidence,
    order: order && { ...order, places: order.places.filter(({ id }) => ids.has(id)) },
  })
  const count = (number: number): string => number.toLocaleString('en')
  return (
    <>
      {printed.length < items.length && (
        <p>
          Of {count(items.length)} {what}, {count(from + 1)} to {count(to + 1)} are printed, around the selected one.
        </p>
      )}
      <Lines layout={layout} marks={marks} since={items.find(({ callTime }) => callTime !== null)?.callTime ?? null} />
    </>
  )
}

interface LinesProperties extends Omit<Whole, 'what'> {
  /** The origin of the time axis, in nanoseconds. */
  readonly since: BarItem['callTime']
}

function Lines({ layout, marks, since }: LinesProperties): JSX.Element {
  const byRow = barsByRow(layout)
  return (
    <>
      {cutsOf(layout, paperWidth - namesWidth).flatMap((cut) => {
        const busy = byRow.flatMap((own, row) => (barsBetween(own, cut.from, cut.to).length > 0 ? [row] : []))
        return chunk(busy, rowsTogether).map((rows) => (
          <Line key={`${cut.from} ${rows[0]}`} layout={withRows(layout, rows)} marks={marks} since={since} cut={cut} />
        ))
      })}
    </>
  )
}

interface LineProperties extends LinesProperties {
  readonly cut: Cut
}

function Line({ layout, marks, since, cut: { from, to } }: LineProperties): JSX.Element {
  const sight = { x: from, y: 0, width: namesWidth + to - from, height: headHeight(layout) + layout.rows.length * rowHeight }
  return (
    <svg
      class="bars printed"
      width={paperWidth}
      height={sight.height}
      viewBox={`0 0 ${paperWidth} ${sight.height}`}
      role="img"
      aria-label={`${layout.rows.length} rows`}
    >
      <svg width={sight.width} height={sight.height} aria-hidden="true">
        <BarsPart
          layout={layout}
          zoom={1}
          {...marks}
          sight={sight}
          byRow={barsByRow(layout)}
          byId={barsById(layout)}
          isLabelled
          since={since}
        />
      </svg>
    </svg>
  )
}
