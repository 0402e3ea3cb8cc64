/** Bars with all that belongs to them: buttons above, what is chosen beside them, and the picture to save. */
import type { ComponentChildren, JSX } from 'preact'
import { SavePicture } from '../picture/save-picture.tsx'
import { usePrinting } from '../use-printing.ts'
import { BarsPicture } from './bars.tsx'
import type { Marks } from './bars-part.tsx'
import type { BarEvidence, BarItem, BarLayout } from './layout.ts'
import { type BarChoice, ChoiceButtons } from './use-bar-choice.tsx'
import { barDrawings, PrintedBars } from './whole-bars.tsx'
import { type Zoom, ZoomButtons } from './zoom.tsx'

interface Properties {
  /** What one bar is; more have an s. */
  readonly what: 'operation' | 'transaction'
  readonly items: readonly BarItem[]
  readonly evidence: BarEvidence
  readonly layout: BarLayout
  readonly marks: Marks
  readonly zoom: Zoom
  readonly choice: BarChoice
  readonly onChoose: (id: number) => void
  /** Of the picture, for whoever does not see it. */
  readonly label: string
  /** Of the file of a picture, and what stands above it there. */
  readonly saved: { readonly name: string; readonly title: string }
  readonly buttons?: ComponentChildren
  readonly legend?: ComponentChildren
  /** Other pictures, which come first. */
  readonly above?: ComponentChildren
  /** What stands beside the pictures. */
  readonly details: ComponentChildren
}

export function BarsFrame(properties: Properties): JSX.Element {
  const { what, items, evidence, layout, marks, zoom, choice, onChoose, label, saved, buttons, legend, above, details } = properties
  const isPrinting = usePrinting()
  const all = { layout, marks, what: `${what}s` }
  return (
    <div class="picture-and-details">
      <div class="drawings">
        {above}
        <div class="drawing over-time">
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
            onChoose={onChoose}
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
