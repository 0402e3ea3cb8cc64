/** Estimates text widths without measuring them in the DOM. */

/** The width in pixels of a character in the monospaced label font. */
const charWidth = 7.3

export function textPixels(text: string): number {
  let width = 0
  for (const character of text) width += isWide(character) ? 2 * charWidth : charWidth
  return width
}

/** Shortens text to a width by replacing its middle with `…`. Returns the empty string if nothing fits. */
export function fitToWidth(text: string, pixels: number): string {
  if (textPixels(text) <= pixels) return text
  const characters = Array.from(text)
  let kept = Math.min(characters.length, Math.floor(pixels / charWidth) - 1)
  for (; kept > 0; kept--) {
    const tail = Math.floor(kept / 2)
    const short = `${characters.slice(0, kept - tail).join('')}…${characters.slice(characters.length - tail).join('')}`
    if (textPixels(short) <= pixels) return short
  }
  return ''
}

/** Wraps text into at most `linesMax` lines, at spaces if possible. The last line is shortened to fit. */
export function wrapToWidth(text: string, pixels: number, linesMax: number): readonly string[] {
  const lines: string[] = []
  let rest = text.trim()
  while (lines.length < linesMax - 1 && textPixels(rest) > pixels) {
    const fits = lengthWithin(rest, pixels)
    const space = rest.lastIndexOf(' ', fits)
    const end = space > 0 ? space : fits
    if (end === 0) break
    lines.push(rest.slice(0, end))
    rest = rest.slice(end).trimStart()
  }
  return [...lines, fitToWidth(rest, pixels)]
}

/** Returns the length, in UTF-16 units, of the longest prefix that fits. */
function lengthWithin(text: string, pixels: number): number {
  let [length, width] = [0, 0]
  for (const character of text) {
    width += isWide(character) ? 2 * charWidth : charWidth
    if (width > pixels) break
    length += character.length
  }
  return length
}

/** Estimates whether a character is wide, as East Asian characters and emoji are. */
function isWide(character: string): boolean {
  return (character.codePointAt(0) ?? 0) >= 0x1100
}

/** Formats a duration, such as `4 ms` or `1.25 s`. */
export function timeText(nanoseconds: number): string {
  const size = Math.abs(nanoseconds)
  const [unit, name] = size >= 1e9 ? [1e9, 's'] : size >= 1e6 ? [1e6, 'ms'] : size >= 1e3 ? [1e3, 'µs'] : [1, 'ns']
  return `${Number((nanoseconds / unit).toPrecision(6))} ${name}`
}

/** Shortens text to `maxLength` characters by replacing its middle with `…`. */
export function truncateMiddle(text: string, maxLength: number): string {
  const characters = Array.from(text)
  if (characters.length <= maxLength) return text
  const tail = Math.floor((maxLength - 1) / 2)
  return `${characters.slice(0, maxLength - 1 - tail).join('')}…${characters.slice(characters.length - tail).join('')}`
}
