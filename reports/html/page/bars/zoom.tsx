/** Zoom state and controls for a timeline. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'

export interface Zoom {
  readonly zoom: number
  /** True if the whole timeline is visible at full label size. */
  readonly fits: boolean
  readonly zoomIn: () => void
  readonly zoomOut: () => void
  /** Resets the zoom to full label size, or larger to fill the viewport. */
  readonly reset: () => void
  /** Zooms to fit the whole timeline. */
  readonly fitAll: () => void
  readonly onWhole: (zoom: number) => void
}

const step = 1.5
/** The maximum zoom factor. */
const maxZoom = 4
/** The widest scrollable area that browsers handle, in pixels. */
const pixelsMax = 15_000_000

/**
 * Holds the zoom state of a timeline.
 * @param width the timeline's width at zoom 1
 */
export function useZoom(width: number): Zoom {
  // Null selects the default zoom.
  const [chosen, choose] = useState<number | null>(null)
  const [whole, setWhole] = useState(1)
  const most = Math.max(1, whole, Math.min(maxZoom, pixelsMax / width))
  const plain = Math.max(1, whole)
  const zoom = chosen ?? plain
  const to = (next: number): void => choose(Math.min(most, Math.max(Math.min(1, whole), next)))
  return {
    zoom,
    fits: whole >= 1,
    zoomIn: () => to(zoom * step),
    zoomOut: () => to(zoom / step),
    reset: () => choose(null),
    fitAll: () => to(whole),
    onWhole: setWhole,
  }
}

export function zoomKeys({ zoomIn: closer, zoomOut: further, reset: plain, fitAll: whole }: Zoom): Readonly<Record<string, () => void>> {
  return { '+': closer, '-': further, '1': plain, '0': whole }
}

/** Renders the zoom buttons, or nothing if the whole timeline already fits. */
export function ZoomButtons({
  zoom: { fits, zoomIn: closer, zoomOut: further, reset: plain, fitAll: whole },
}: {
  readonly zoom: Zoom
}): JSX.Element | null {
  if (fits) return null
  return (
    <>
      <button type="button" aria-label="zoom in" title="+" onClick={closer}>
        +
      </button>
      <button type="button" aria-label="zoom out" title="-" onClick={further}>
        −
      </button>
      <button type="button" title="1" onClick={plain}>
        fit labels
      </button>
      <button type="button" title="0" onClick={whole}>
        show all
      </button>
    </>
  )
}
