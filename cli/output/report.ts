/** The text report of a check: the verdict, the counterexamples, the summary, and the follow-up commands. */
import type { CheckResult, Program } from '../../checker/index.ts'
import { reportedFindings } from '../../checker/search/result.ts'
import { showTrace } from '../../traces/drawing/show.ts'
import type { TextOutputOptions } from '../io.ts'
import { commandLines, commandsAfterCheck } from './next-commands.ts'
import { type CheckRequest, commandText, driverOptions } from './reproduce.ts'
import { summaryText, verdictText } from './summary.ts'

export interface ReportContext {
  readonly request: CheckRequest
  /** The files to which the counterexamples or the witness were saved. */
  readonly written: readonly string[]
  readonly minimal: boolean | null
  readonly verbose: boolean
  readonly printing: TextOutputOptions
}

export function reportText(result: CheckResult, instance: Program, context: ReportContext): string {
  const { request, written, minimal, verbose, printing } = context
  const found = reportedFindings(result)
  const parts = [verdictText(result, printing)]
  for (const [i, { trace, part }] of found.entries()) {
    const number = found.length > 1 ? `counterexample ${i + 1} of ${found.length}\n\n` : ''
    // Lassos are not minimized.
    const note = trace.loop === undefined ? minimalNote(minimal) : ''
    parts.push(`${number}${showTrace(instance.model, { ...trace, part }, printing)}${note}`)
  }
  parts.push(summaryText(result, instance, printing, { maxViolations: request.maxViolations, verbose }))
  if (request.out !== undefined && found.length === 0)
    parts.push(`no ${result.witness === null ? 'counterexample' : 'witness'}, so nothing was written to ${request.out}\n`)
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
