/** Renders the full space-time diagram for image export and printing. */
import type { JSX } from 'preact'
import { windowAround } from '../list-window.ts'
import { pngHeight } from '../picture/png-size.ts'
import type { Drawing } from '../picture/save-picture.tsx'
import { Diagram, DiagramHead, headHeight } from './diagram.tsx'
import { everyRow, type Row } from './rows.ts'
import { type DiagramData, heightOf, letterWidth, type Scale, scaleOf } from './scale.ts'

const widthMin = 760
const widthMax = 1600
/** The row limit of an exported image. More would take too long to render. */
const rowsMax = 20_000
/** The row limit for printing. The rows around the selected step are chosen. */
export const printedMax = 2000
/** The number of rows in a block that page breaks do not split. */
const rowsPerBlock = 5

/** Returns the full drawing, and a smaller one around `step` that fits in a PNG. */
export function drawingsOf(view: DiagramData, step: number): readonly [Drawing, ...Drawing[]] {
  const rows = everyRow(view.steps)
  const scale = scaleFor(view)
  const small = Math.floor((pngHeight(scale.width) - headHeight) / scale.rowHeight) - 2
  return [drawing(view, rows, step, scale, rowsMax), drawing(view, rows, step, scale, small)]
}

/** Returns a scale wide enough for the longest step text, within limits. */
function scaleFor(view: DiagramData): Scale {
  const texts = view.steps.map(({ words }) => words.reduce((sum, { text }) => sum + text.length, 0))
  const longest = texts.reduce((maxRows, length) => Math.max(maxRows, length), 0)
  const { textX } = scaleOf(view, widthMax)
  return scaleOf(view, Math.ceil(Math.min(widthMax, Math.max(widthMin, textX + (longest + 3) * letterWidth))))
}

function drawing(view: DiagramData, rows: readonly Row[], step: number, scale: Scale, maxRows: number): Drawing {
  const { from, to } = windowAround(rows.length, step, maxRows)
  return {
    width: scale.width,
    height: headHeight + heightOf(view, rows, scale, from, to),
    part: to - from + 1 === rows.length ? null : `${partText(view, from, to)}, around the selected one`,
    draw: () => (
      <>
        <DiagramHead lanes={view.lanes} scale={scale} />
        <g transform={`translate(0 ${headHeight})`}>
          <Diagram view={view} rows={rows} step={step} compared={null} from={from} to={to} isCut scale={scale} />
        </g>
      </>
    ),
  }
}

function partText(view: DiagramData, from: number, to: number): string {
  return `the states after steps ${formatStep(view, from)} to ${formatStep(view, to)}`
}

function formatStep({ steps }: DiagramData, step: number): string {
  return steps[step - 1]?.number ?? step.toLocaleString('en')
}

/** The printed diagram. A table repeats the lane names on each page and avoids splitting rows. */
export function PrintedDiagram({ view, step }: { readonly view: DiagramData; readonly step: number }): JSX.Element {
  const rows = everyRow(view.steps)
  const scale = scaleFor(view)
  const { from, to } = windowAround(rows.length, step, printedMax)
  const starts = Array.from({ length: Math.ceil((to - from + 1) / rowsPerBlock) }, (_, i) => from + i * rowsPerBlock)
  return (
    <>
      {to - from + 1 < rows.length && (
        <p>
          Of {view.steps.length.toLocaleString('en')} steps, {partText(view, from, to)} are printed, around step {formatStep(view, step)}.
        </p>
      )}
      <table class="printed">
        <thead>
          <tr>
            <td>
              <DiagramHead lanes={view.lanes} scale={scale} />
            </td>
          </tr>
        </thead>
        <tbody>
          {starts.map((start) => (
            <tr key={start}>
              <td>
                <Diagram
                  view={view}
                  rows={rows}
                  step={step}
                  compared={null}
                  from={start}
                  to={Math.min(to, start + rowsPerBlock - 1)}
                  isCut
                  scale={scale}
                />
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </>
  )
}
