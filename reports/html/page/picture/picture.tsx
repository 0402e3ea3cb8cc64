/** Exports a picture as a standalone SVG, or as a PNG rendered from it. */
import { type JSX, render } from 'preact'
import { wrapToWidth } from '../bars/text.ts'
import { titleHeightMax } from './png-size.ts'

export interface Picture {
  readonly title: string
  /** A CSS class. The page's rules that mention it are embedded in the SVG. */
  readonly style: string
  /** An `svg` element of `width` by `height` pixels. */
  readonly content: JSX.Element
  readonly width: number
  readonly height: number
}

export interface SvgPicture {
  readonly text: string
  readonly width: number
  readonly height: number
}

const margin = 12
const lineHeight = 20
const linesMax = 3
/** Shrinks the wrapping width, because the title's font is wider than the one that text is measured in. */
const titleRoom = 0.88
/** The minimum width, so that the title fits. */
const widthMin = 480

/** Serializes a picture with its title. CSS variables are replaced by their current colours. */
export function svgOf({ title, style, content, width, height }: Picture): SvgPicture {
  const container = document.createElement('div')
  const wide = Math.max(widthMin, Math.ceil(width))
  const lines = wrapToWidth(title, (wide - 2 * margin) * titleRoom, linesMax)
  const titleHeight = Math.min(titleHeightMax, lines.length * lineHeight + margin)
  const size = { width: wide, height: Math.ceil(height) + titleHeight }
  render(
    <svg {...size} viewBox={`0 0 ${size.width} ${size.height}`} role="img">
      <title>{title}</title>
      <style>{`${generalStyle} ${rulesOf(style)}`.replace(/var\((--[\w-]+)\)/g, (_, variable: string) => colour(variable))}</style>
      <rect width="100%" height="100%" fill={colour('--ground')} />
      {lines.map((line, i) => (
        <text key={`${i} ${line}`} class="picture-title" x={margin} y={(i + 1) * lineHeight} fill={colour('--text')}>
          {line}
        </text>
      ))}
      <g transform={`translate(0 ${titleHeight})`}>{content}</g>
    </svg>,
    container,
  )
  const svg = container.firstElementChild
  if (!(svg instanceof SVGElement)) throw new Error('the picture was not rendered')
  // Declare the namespace for programs that read the file.
  svg.setAttribute('xmlns', 'http://www.w3.org/2000/svg')
  const text = sanitizeXml(new XMLSerializer().serializeToString(svg))
  render(null, container)
  return { text, ...size }
}

const generalStyle = 'text { font-family: sans-serif; font-size: 13px } .picture-title { font-weight: 600; unicode-bidi: isolate }'

export async function pngOf({ text, width, height }: SvgPicture, scale: number): Promise<Blob> {
  const image = new Image()
  image.src = `data:image/svg+xml;charset=utf-8,${encodeURIComponent(text)}`
  await image.decode()
  const canvas = document.createElement('canvas')
  canvas.width = Math.floor(width * scale)
  canvas.height = Math.floor(height * scale)
  canvas.getContext('2d')?.drawImage(image, 0, 0, canvas.width, canvas.height)
  return new Promise((resolve, reject) => {
    canvas.toBlob((blob) => (blob === null ? reject(new Error('the picture is too large for this browser')) : resolve(blob)), 'image/png')
  })
}

/** Returns the page's CSS rules that mention a class. */
function rulesOf(name: string): string {
  const rules = [...document.styleSheets].flatMap(({ cssRules }) => [...cssRules])
  return rules.flatMap((rule) => (rule instanceof CSSStyleRule && rule.selectorText.includes(`.${name}`) ? [rule.cssText] : [])).join(' ')
}

/** Resolves a CSS colour variable in the current theme. */
function colour(variable: string): string {
  const probe = document.createElement('span')
  probe.style.color = `var(${variable})`
  document.body.append(probe)
  const { color } = getComputedStyle(probe)
  probe.remove()
  return color
}

/** Replaces the characters that XML forbids, even as character references. */
function sanitizeXml(text: string): string {
  return text.replace(/[^\t\n\r\u0020-\uD7FF\uE000-\uFFFD\u{10000}-\u{10FFFF}]/gu, '\uFFFD')
}
