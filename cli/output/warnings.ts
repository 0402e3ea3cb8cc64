import type { CheckResult } from '../../checker/index.ts'
import { type Caveats, labelCaveats } from '../../core/caveats.ts'
import { plural } from '../../core/text/quantities.ts'
import { renderLines, span, wrap } from '../../core/text/text.ts'
import { exitStatus, type Io, type TextOutputOptions } from '../io.ts'

/** Formats the `warnings` of a result, one `warning: ...` paragraph each. Returns an empty string if there are none. */
export function warningsText(warnings: readonly string[], printing: TextOutputOptions): string {
  return caveatsText({ warnings }, printing)
}

/** Like `warningsText`, but starts with a `not tested: ...` paragraph for each entry of `untested`. */
export function caveatsText(caveats: Caveats, { width, colour }: TextOutputOptions): string {
  const lines = labelCaveats(caveats).flatMap(({ label, text }) =>
    wrap([span(`${label}:`, label === 'warning' ? ['bold', 'yellow'] : 'bold'), span(` ${text}`)], { width, indent: 2 }),
  )
  return lines.length === 0 ? '' : renderLines(lines, colour)
}

/** The flag of every command that can warn, and its help. */
export const failOnWarningOption = ['--fail-on-warning', 'exit with status 1 instead of 0 if there is a warning'] as const

export interface WarningFlags {
  readonly failOnWarning?: boolean
}

/** Returns the exit status of a check of a model. */
export function concludeCheck(result: Pick<CheckResult, 'verdict' | 'sample' | 'warnings'>, flags: WarningFlags, io: Io): number {
  return applyFailOnWarning(result.sample?.isAccepted ? exitStatus.holds : exitStatus[result.verdict], result, flags, io)
}

/** Returns `status`, unless `--fail-on-warning` turns a success into a failure. It then prints the reason. */
export function applyFailOnWarning(status: number, { warnings }: Caveats, { failOnWarning }: WarningFlags, io: Io): number {
  if (!failOnWarning || status !== exitStatus.holds || warnings.length === 0) return status
  io.stderr.write(`error: the check has ${plural(warnings.length, 'warning')}, and --fail-on-warning is set\n`)
  return exitStatus.violated
}
