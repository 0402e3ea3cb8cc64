import { type Caveats, labelCaveats } from '../../core/caveats.ts'
import { renderLines, span, wrap } from '../../core/text/text.ts'
import type { TextOutputOptions } from '../io.ts'

/** Formats the `warnings` of a result, one `warning: ...` paragraph each. Returns an empty string if there are none. */
export function warningsText(warnings: readonly string[], printing: TextOutputOptions): string {
  return caveatsText({ warnings }, printing)
}

/** Like `warningsText`, but starts with a paragraph for each gap and each entry of `untested`. */
export function caveatsText(caveats: Caveats, { width, colour }: TextOutputOptions): string {
  const lines = labelCaveats(caveats, 'command').flatMap(({ label, text }) =>
    wrap([span(`${label}:`, label === 'warning' || label === 'gap' ? ['bold', 'yellow'] : 'bold'), span(` ${text}`)], { width, indent: 2 }),
  )
  return lines.length === 0 ? '' : renderLines(lines, colour)
}
