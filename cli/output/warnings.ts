import { renderLines, span, visible, wrap } from '../../core/text/text.ts'
import type { TextOutputOptions } from '../io.ts'

/** Formats the `warnings` of a result, one `warning: ...` paragraph each. Returns an empty string if there are none. */
export function warningsText(warnings: readonly string[], { width, colour }: TextOutputOptions): string {
  const lines = warnings.flatMap((warning) =>
    wrap([span('warning:', ['bold', 'yellow']), span(` ${visible(warning)}`)], { width, indent: 2 }),
  )
  return lines.length === 0 ? '' : renderLines(lines, colour)
}
