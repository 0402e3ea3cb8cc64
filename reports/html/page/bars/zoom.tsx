/** Buttons and keys to zoom by. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'

export interface Zoom {
  readonly zoom: number
  /** Whether everything is in sight where labels have the room that they need. */
  readonly fits: boolean
  readonly closer: () => void
  readonly further: () => void
  /** As large as labels need, and as large as there is room for. */
  readonly plain: () => void
  /** As small as it takes to see everything. */
  readonly whole: () => void
  readonly onWhole: (zoom: number) => void
}

const step = 1.5
/** Closer than labels need, where they leave room. */
const closest = 4
/** Browsers scroll over no more. */
const pixelsMax = 15_000_000

/** @param width of the picture, where labels have the room that they need */
export function useZoom(width: number): Zoom {
  // Null: as at first.
  const [chosen, choose] = useState<number | null>(null)
  const [whole, setWhole] = useState(1)
  const most = Math.max(1, whole, Math.min(closest, pixelsMax / width))
  const plain = Math.max(1, whole)
  const zoom = chosen ?? plain
  const to = (next: number): void => choose(Math.min(most, Math.max(Math.min(1, whole), next)))
  return {
    zoom,
    fits: whole >= 1,
    closer: () => to(zoom * step),
    further: () => to(zoom / step),
    plain: () => choose(null),
    whole: () => to(whole),
    onWhole: setWhole,
  }
}

/** `+`, `-`, `1` and `0`. */
export function zoomKeys({ closer, further, plain, whole }: Zoom): Readonly<Record<string, () => void>> {
  return { '+': closer, '-': further, '1': plain, '0': whole }
}

/** Where there is nothing to zoom to, there are none. */
export function ZoomButtons({ zoom: { fits, closer, further, plain, whole } }: { readonly zoom: Zoom }): JSX.Element | null {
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
        every label
      </button>
      <button type="button" title="0" onClick={whole}>
        show all
      </button>
    </>
  )
}
