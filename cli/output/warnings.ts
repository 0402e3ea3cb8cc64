import type { CheckResult } from '../../checker/index.ts'
import { plural } from '../../core/text/quantities.ts'
import { renderLines, span, visible, wrap } from '../../core/text/text.ts'
import { exitStatus, type Io, type TextOutputOptions } from '../io.ts'

/** Formats the `warnings` of a result, one `warning: ...` paragraph each. Returns an empty string if there are none. */
export function warningsText(warnings: readonly string[], { width, colour }: TextOutputOptions): string {
  const lines = warnings.flatMap((warning) =>
    wrap([span('warning:', ['bold', 'yellow']), span(` ${visible(warning)}`)], { width, indent: 2 }),
  )
  return lines.length === 0 ? '' : renderLines(lines, colour)
}

/** Returns the exit status of a check. If `--fail-on-warning` fails one that holds, prints the reason. */
export function concludeCheck(
  { verdict, warnings }: Pick<CheckResult, 'verdict' | 'warnings'>,
  { failOnWarning = false }: { readonly failOnWarning?: boolean },
  io: Io,
): number {
  if (!failOnWarning || verdict !== 'holds' || warnings.length === 0) return exitStatus[verdict]
  io.stderr.write(`error: the check has ${plural(warnings.length, 'warning')}, and --fail-on-warning is set\n`)
  return exitStatus.violated
}
