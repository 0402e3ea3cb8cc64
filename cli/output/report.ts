/** The text report of a check: the summary, the counterexamples, and the follow-up commands. */
import type { CheckResult, Program } from '../../checker/index.ts'
import { reportedFindings } from '../../checker/search/result.ts'
import { showTrace } from '../../traces/drawing/show.ts'
import type { TextOutputOptions } from '../io.ts'
import { commandLines, commandsAfterCheck } from './next-commands.ts'
import { type CheckRequest, commandText, driverOptions } from './reproduce.ts'
import { summaryText, verdictText } from './summary.ts'
import { warningsText } from './warnings.ts'

export interface ReportContext {
  readonly request: CheckRequest
  /** The files to which the counterexamples or the witness were saved. */
  readonly written: readonly string[]
  readonly minimal: boolean | null
  readonly printing: TextOutputOptions
}

export function reportText(result: CheckResult, instance: Program, { request, written, minimal, printing }: ReportContext): string {
  const { properties, limit, witness } = result
  const found = reportedFindings(result)
  const parts = [summaryText(result, instance, printing, request.maxViolations)]
  for (const [i, { trace, part }] of found.entries()) {
    const number = found.length > 1 ? `counterexample ${i + 1} of ${found.length}\n\n` : ''
    // Lassos are not minimized.
    const note = trace.loop === undefined ? minimalNote(minimal) : ''
    parts.push(`${number}${showTrace(instance.model, { ...trace, part }, printing)}${note}`)
  }
  if (request.out !== undefined && found.length === 0)
    parts.push(`no ${witness === null ? 'counterexample' : 'witness'}, so nothing was written to ${request.out}\n`)
  if (result.warnings.length > 0) parts.push(warningsText(result.warnings, printing))
  const violated = Object.values(properties).filter(({ verdict }) => verdict === 'violated')
  // The drawing of a witness or a single counterexample already ends with the verdict.
  const isVerdictShown = found.length === 1 && (witness !== null || (violated.length === 1 && limit === null))
  if (!isVerdictShown) parts.push(verdictText(result, printing))
  const next = commandsAfterCheck({ request, isFound: found.length > 0, saved: written[0], html: 'report.html' })
  const others = written
    .slice(1)
    .map((file) => ({ what: 'Replay the trace', command: commandText('replay', [file], driverOptions(request)) }))
  return `${parts.join('\n')}\n${commandLines(found.length === 0 ? next.slice(0, 1) : [...next, ...others])}`
}

function minimalNote(minimal: boolean | null): string {
  if (minimal === null) return ''
  return minimal ? 'minimized: no single step can be removed\n' : 'minimization interrupted: some steps may be unnecessary\n'
}
