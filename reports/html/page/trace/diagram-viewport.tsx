/** The scrollable container of the diagram. It renders only nearby rows and keeps the selected step visible. */
import type { JSX, RefObject } from 'preact'
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks'
import { useVisibleRows, type VisibleRows } from '../use-visible-rows.ts'
import { Diagram, DiagramHead } from './diagram.tsx'
import { type Row, rowIndex, rowsOf } from './rows.ts'
import { type DiagramData, type Scale, scaleOf } from './scale.ts'

interface ScrolledDiagram extends VisibleRows {
  readonly rows: readonly Row[]
  readonly scale: Scale
  readonly scroller: RefObject<HTMLElement | null>
  readonly open: (first: number) => void
}

export function useDiagram(view: DiagramData, step: number): ScrolledDiagram {
  const [opened, setOpened] = useState<ReadonlySet<number>>(new Set())
  const rows = useMemo(() => rowsOf(view.steps, view.messages, opened, step), [view, opened, step])
  const scroller = useRef<HTMLElement>(null)
  const width = useWidth(scroller)
  const scale = useMemo(() => scaleOf(view, width), [view, width])
  const { rowHeight } = scale
  const visible = useVisibleRows(scroller, rows.length, rowHeight)
  useScrollToRow(scroller, rowIndex(rows)[step] ?? 0, rowHeight, view)
  return { ...visible, rows, scale, scroller, open: (first) => setOpened(new Set([...opened, first])) }
}

interface Properties {
  readonly diagram: ScrolledDiagram
  readonly view: DiagramData
  readonly label: string
  readonly step: number
  readonly compared?: number | null
  readonly onStep: (step: number) => void
  /** Whether to include this container when printing. */
  readonly isPrinted?: boolean
}

export function DiagramViewport({ diagram, view, label, step, compared = null, onStep, isPrinted = false }: Properties): JSX.Element {
  const { scroller, open, ...drawn } = diagram
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: scrollable regions must be focusable (WCAG 2.1.1)
    <section class={`scrolled diagram-place${isPrinted ? '' : ' on-screen'}`} ref={scroller} tabIndex={0} aria-label={label}>
      <DiagramHead lanes={view.lanes} scale={drawn.scale} />
      <Diagram view={view} {...drawn} step={step} compared={compared} onStep={onStep} onOpen={open} />
    </section>
  )
}

/**
 * Scrolls a row into view.
 *
 * @param list an extra dependency: a change of its identity scrolls again
 */
function useScrollToRow(box: RefObject<HTMLElement | null>, row: number, rowHeight: number, list: unknown): void {
  useEffect(() => {
    const element = box.current
    if (element === null) return
    const y = row * rowHeight
    if (y < element.scrollTop || y > element.scrollTop + element.clientHeight - 3 * rowHeight)
      element.scrollTop = y - element.clientHeight / 2
  }, [box, row, rowHeight, list])
}

/** Returns an element's inner width in pixels, or 0 before it is mounted. */
function useWidth(place: RefObject<HTMLElement | null>): number {
  const [width, setWidth] = useState(0)
  useLayoutEffect(() => {
    const element = place.current
    if (element === null) return undefined
    const look = (): void => setWidth(element.clientWidth)
    look()
    const observer = new ResizeObserver(look)
    observer.observe(element)
    return () => observer.disconnect()
  }, [place])
  return width
}
