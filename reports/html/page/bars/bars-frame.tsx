/** The frame of a timeline of bars: its controls, details panel and image export. */
import type { ComponentChildren, JSX } from 'preact'
import { SavePicture } from '../picture/save-picture.tsx'
import { usePrinting } from '../use-printing.ts'
import { BarsPicture } from './bars.tsx'
import type { BarHighlights } from './bars-part.tsx'
import type { BarEvidence, BarItem, BarLayout } from './layout.ts'
import { type BarSelection, ChoiceButtons } from './use-bar-choice.tsx'
import { barDrawings, PrintedBars } from './whole-bars.tsx'
import { type Zoom, ZoomButtons } from './zoom.tsx'

interface Properties {
  /** The singular noun for a bar. */
  readonly what: 'operation' | 'transaction'
  readonly items: readonly BarItem[]
  readonly evidence: BarEvidence
  readonly layout: BarLayout
  readonly marks: BarHighlights
  readonly zoom: Zoom
  readonly choice: BarSelection
  /** The search field, which goes above the controls. */
  readonly search?: ComponentChildren
  /** The accessible label of the picture. */
  readonly label: string
  /** The file name and title of an exported image. */
  readonly saved: { readonly name: string; readonly title: string }
  readonly buttons?: ComponentChildren
  readonly legend?: ComponentChildren
  /** Pictures to render above the timeline. */
  readonly above?: ComponentChildren
  /** The content of the side panel. */
  readonly details: ComponentChildren
}

export function BarsFrame(properties: Properties): JSX.Element {
  const { what, items, evidence, layout, marks, zoom, choice, search, label, saved, buttons, legend, above, details } = properties
  const isPrinting = usePrinting()
  const all = { layout, marks, what: `${what}s` }
  return (
    <div class="picture-and-details">
      <div class="drawings">
        {above}
        <div class="drawing over-time">
          {search}
          <div class="controls">
            <ChoiceButtons choice={choice} what={what} />
            {buttons}
            <ZoomButtons zoom={zoom} />
          </div>
          <BarsPicture
            layout={layout}
            zoom={zoom.zoom}
            {...marks}
            label={label}
            request={choice.request}
            onHover={choice.hover}
            onWhole={zoom.onWhole}
          />
          {isPrinting && <PrintedBars items={items} evidence={evidence} marks={marks} what={all.what} />}
          {legend}
          <SavePicture {...saved} style="bars" drawings={barDrawings(all)} />
        </div>
      </div>
      <div class="side">{details}</div>
    </div>
  )
}
