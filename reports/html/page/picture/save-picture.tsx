/** Buttons that export a picture as SVG, or as PNG if it is small enough. */
import type { ComponentChildren, JSX } from 'preact'
import { useId, useState } from 'preact/hooks'
import { save } from '../save.ts'
import { pngOf, svgOf } from './picture.tsx'
import { pngScale, titleHeightMax } from './png-size.ts'

/** An exportable rendering of a picture or of part of it. */
export interface Drawing {
  readonly width: number
  readonly height: number
  /** Describes the part that is drawn, or null for the whole picture. */
  readonly part: string | null
  readonly draw: () => JSX.Element
}

interface Properties {
  /** The file name, without an extension. */
  readonly name: string
  readonly title: string
  /** The CSS class whose rules the picture needs. */
  readonly style: string
  /** Alternatives, largest first. SVG export uses the first, and PNG export the first that fits. */
  readonly drawings: readonly [Drawing, ...Drawing[]]
  /** Additional buttons. */
  readonly children?: ComponentChildren
}

export function SavePicture({ name, title, style, drawings, children }: Properties): JSX.Element {
  const [status, setStatus] = useState('')
  const about = useId()
  const [largest] = drawings
  const forPng = drawings.find(({ width, height }) => pngScale({ width, height: height + titleHeightMax }) !== null)
  const file = fileName(name)
  const svg = (drawing: Drawing): ReturnType<typeof svgOf> =>
    svgOf({ title: titleOf(title, drawing), style, ...drawing, content: drawing.draw() })
  const savePng = async (drawing: Drawing): Promise<void> => {
    try {
      const picture = svg(drawing)
      save(await pngOf(picture, pngScale(picture) ?? 1), `${file}.png`)
      setStatus('')
    } catch {
      setStatus('This browser could not render the PNG. Save it as SVG instead.')
    }
  }
  const notes = notesOf(largest, forPng)
  return (
    <fieldset class="exports">
      <legend>Save as</legend>
      <button type="button" onClick={() => save(new Blob([svg(largest).text], { type: 'image/svg+xml' }), `${file}.svg`)}>
        SVG
      </button>
      <button
        type="button"
        disabled={forPng === undefined}
        {...(notes.length > 0 && { 'aria-describedby': about })}
        onClick={() => forPng !== undefined && void savePng(forPng)}
      >
        PNG
      </button>
      {children}
      {notes.length > 0 && (
        <span class="faint" id={about}>
          {notes.join(' ')}
        </span>
      )}
      <span role="status">{status}</span>
    </fieldset>
  )
}

/** Converts text to a portable file name. */
export function fileName(text: string): string {
  return text.replace(/[^\w-]+/g, '-').slice(0, 60) || 'picture'
}

function titleOf(title: string, { part }: Drawing): string {
  return part === null ? title : `${title} (${part})`
}

function notesOf(largest: Drawing, forPng: Drawing | undefined): readonly string[] {
  const svg = largest.part === null ? [] : [`Includes only ${largest.part}.`]
  if (forPng === largest) return svg
  const size = `${Math.ceil(largest.width).toLocaleString('en')} × ${Math.ceil(largest.height).toLocaleString('en')} pixels`
  if (forPng === undefined) return [...svg, `PNG is unavailable: ${size} is too large for browsers. The SVG is complete.`]
  return [...svg, `The PNG shows ${forPng.part ?? 'everything'}: ${size} is too large for browsers.`]
}
