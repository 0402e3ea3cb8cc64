/**
 * A scrollable timeline with one row of operation bars per process. It is virtualized: a viewport-sized SVG stays fixed while an empty
 * full-size one provides the scroll range.
 */
import type { JSX } from 'preact'
import { useEffect, useLayoutEffect, useMemo, useRef } from 'preact/hooks'
import { type BarHighlights, BarsPart, headHeight, namesWidth, rightMargin, rowHeight } from './bars-part.tsx'
import type { BarLayout, PlacedBar } from './layout.ts'
import { barsBetween, barsById, barsByRow } from './search.ts'
import type { BarRequest } from './use-bar-choice.tsx'
import { useViewport } from './viewport.ts'

export const virtualizationNote =
  'Only the visible part is drawn; scroll to see the rest. If the view is too dense, labels and the line are hidden; zoom in to see them.'

interface Properties extends BarHighlights {
  readonly layout: BarLayout
  /** Screen pixels per layout pixel. */
  readonly zoom: number
  readonly label: string
  readonly request: BarRequest
  /** Called with null when the pointer is not over a bar. */
  readonly onHover: (id: number | null) => void
  /** Called with the zoom that fits the whole timeline, initially and whenever it changes. */
  readonly onWhole: (zoom: number) => void
}

export function BarsPicture(properties: Properties): JSX.Element {
  const { layout, zoom, chosen, label, request, onHover, onWhole } = properties
  const box = useRef<HTMLElement>(null)
  const sight = useViewport(box)
  const byRow = useMemo(() => barsByRow(layout), [layout])
  const byId = useMemo(() => barsById(layout), [layout])
  const width = namesWidth + Math.ceil(layout.width * zoom) + rightMargin
  const head = headHeight(layout)
  const height = head + layout.rows.length * rowHeight + 8
  useEffect(() => {
    const room = (box.current?.clientWidth ?? sight.width) - namesWidth - rightMargin
    onWhole(Math.max(1e-4, room / layout.width))
  }, [sight.width, layout])
  const bar = chosen === null ? undefined : byId.get(chosen)
  useAnchoredZoom(box, zoom, bar)
  useEffect(() => {
    if (box.current === null || bar === undefined) return
    scrollAcross(box.current, bar, zoom)
    scrollDown(box.current, bar, head)
  }, [bar, request.count])
  const at = (event: MouseEvent): number | null => {
    const frame = box.current?.getBoundingClientRect()
    if (frame === undefined) return null
    const x = event.clientX - frame.left - namesWidth
    const y = event.clientY - frame.top - head
    if (x < 0 || y < 0) return null
    const inLayout = (x + sight.x) / zoom
    const [hit] = barsBetween(byRow[Math.floor((y + sight.y) / rowHeight)] ?? [], inLayout - 1 / zoom, inLayout + 1 / zoom)
    return hit?.item.id ?? null
  }
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: scrollable regions must be focusable (WCAG 2.1.1)
    <section class="bars-place on-screen" ref={box} tabIndex={0} aria-label={label}>
      <div class="wide">
        <svg class="room" width={width} height={height} aria-hidden="true" />
        {/* biome-ignore lint/a11y/useKeyWithClickEvents: keys and buttons reach every operation, too */}
        <svg
          class="bars"
          width={Math.min(width, sight.width)}
          height={Math.min(height, Math.max(sight.height, head + rowHeight))}
          role="img"
          aria-label={`${layout.bars.length} bars in ${layout.rows.length} rows`}
          onClick={(event) => {
            const hit = at(event)
            if (hit !== null) request.choose(hit)
          }}
          onMouseMove={(event) => onHover(at(event))}
          onMouseLeave={() => onHover(null)}
        >
          <BarsPart {...properties} sight={sight} byRow={byRow} byId={byId} />
        </svg>
      </div>
    </section>
  )
}

function scrollAcross(element: HTMLElement, { from, to, item }: PlacedBar, zoom: number): void {
  const [x, end] = [from * zoom, item.return === null ? from * zoom + 80 : to * zoom]
  const seen = element.clientWidth - namesWidth
  if (x < element.scrollLeft || end > element.scrollLeft + seen) element.scrollLeft = Math.max(0, Math.min(x - 8, (x + end - seen) / 2))
}

function scrollDown(element: HTMLElement, { row }: PlacedBar, head: number): void {
  const y = row * rowHeight
  const high = element.clientHeight - head
  if (y < element.scrollTop || y + rowHeight > element.scrollTop + high) element.scrollTop = y - high / 2
}

/** Keeps the selected bar in view while zooming. If the user has scrolled away from it, keeps the centre of the viewport fixed instead. */
function useAnchoredZoom(box: { readonly current: HTMLElement | null }, zoom: number, bar: PlacedBar | undefined): void {
  const last = useRef(zoom)
  // The position is read before the new width is drawn, which may clamp it.
  const left = last.current === zoom ? 0 : (box.current?.scrollLeft ?? 0)
  useLayoutEffect(() => {
    const [element, before] = [box.current, last.current]
    last.current = zoom
    if (element === null || before === zoom) return
    const seen = element.clientWidth - namesWidth
    const isInView = bar !== undefined && bar.to * before >= left && bar.from * before <= left + seen
    const anchor = isInView ? Math.max(0, bar.from * before - left) : seen / 2
    element.scrollLeft = ((left + anchor) / before) * zoom - anchor
    if (isInView) scrollAcross(element, bar, zoom)
  }, [zoom])
}
