/** Prints the results of `verify` as text or JSON, and writes the requested output files. */

import type { AnyVerdict } from '../../../api/traces.ts'
import { anyDocument, cycleGraph } from '../../../histories/verdicts/any-verdict.ts'
import { jsonText, worstVerdict } from '../../../histories/verdicts/verdict-document.ts'
import type { OracleVerdict } from '../../../properties/index.ts'
import { exitStatus, type Io, type Printing } from '../../io.ts'
import { saveText } from '../../output/files.ts'
import { quoted } from '../../output/reproduce.ts'
import { sized } from '../../quantities.ts'
import type { VerifyFlags } from './options.ts'
import { verifyCommand } from './reproduce.ts'
import { anyText, type FileSummary, filesText, summaryOf } from './verdicts.ts'

export interface VerifiedFindings {
  /** The paths as the user wrote them. With `--merge`, they are the parts of one history. */
  readonly files: readonly string[]
  readonly found: readonly AnyVerdict[]
  /** One message for each file that could not be read. */
  readonly errors: readonly string[]
}

export async function report({ files, found, errors }: VerifiedFindings, flags: VerifyFlags, printing: Printing, io: Io): Promise<void> {
  const { json, graph, html } = flags
  const [first] = found
  const only = files.length === 1 || flags.merge ? first : undefined
  if (only === undefined) return reportFiles(found.map(judgedFile), errors, flags, printing, io)
  const say = (text: string): void => {
    if (!json) io.stdout.write(text)
  }
  reportDocument(anyDocument(only), () => textOf(only, flags, printing), flags, io)
  if (graph !== undefined) {
    // There is no graph unless a cycle violates a level.
    const drawn = 'kind' in only && only.kind === 'transactions' ? cycleGraph(only, graph.endsWith('.mmd') ? 'mermaid' : 'dot') : null
    if (drawn !== null) saveText(drawn, graph, io, '--graph')
    say(drawn === null ? 'no graph: no cycle violates a level\n' : `graph: ${quoted(graph)}\n`)
  }
  if (html !== undefined) {
    const { reportHtml, verdictReport } = await import('../../../reports/html/index.ts')
    saveText(reportHtml(verdictReport(only, verifyCommand(files, flags))), html, io, '--html')
    if (html !== '-') say(`open ${quoted(html)} in a browser\n`)
  }
}

/** The result for one of several files. It is plain data, because it may come from a queue worker. */
export interface JudgedFile {
  readonly summary: FileSummary
  readonly document: object
}

export function judgedFile(found: AnyVerdict): JudgedFile {
  return { summary: summaryOf(found), document: anyDocument(found) }
}

export function reportFiles(
  judged: readonly JudgedFile[],
  errors: readonly string[],
  flags: VerifyFlags,
  printing: Printing,
  io: Io,
): void {
  const summaries = judged.map(({ summary }) => summary)
  const verdict = worstOf(summaries)
  const document = {
    verdict: verdict === 'holds' && errors.length > 0 ? 'unknown' : verdict,
    files: judged.map((one) => one.document),
    errors,
    warnings: summaries.flatMap(({ file, warnings = [] }) => warnings.map((warning) => `${file}: ${warning}`)),
  }
  reportDocument(document, () => filesText(summaries, errors.length, printing), flags, io)
}

/** Prints a result as text or JSON, and saves the JSON to `--out` if that is set. */
export function reportDocument(document: object, text: () => string, { json, out }: VerifyFlags, io: Io): void {
  io.stdout.write(json ? jsonText(document) : text())
  if (out === undefined) return
  saveText(jsonText(document), out, io)
  if (out !== '-' && !json) io.stdout.write(`evidence: ${quoted(out)}\n`)
}

/** Formats the full report for one history. */
export function textOf(found: AnyVerdict, flags: VerifyFlags, printing: Printing): string {
  return anyText(found, printing, { hint: hint(flags), anomalies: flags.anomalies === true })
}

/** Returns the exit status. A violation outranks an unreadable file, which outranks an unknown verdict. */
export function statusOf(summaries: readonly FileSummary[], errors: readonly string[]): number {
  const verdict = worstOf(summaries)
  if (verdict === 'violated') return exitStatus.violated
  if (errors.length > 0) return exitStatus.badInput
  return verdict === 'unknown' ? exitStatus.inconclusive : exitStatus.holds
}

/** Returns the worst verdict. A file to which no level applies counts as unknown. */
function worstOf(summaries: readonly FileSummary[]): OracleVerdict {
  return worstVerdict(summaries.map(({ verdict }) => verdict))
}

/** Returns the advice that accompanies an unknown verdict. */
function hint({ time, memory }: VerifyFlags): string {
  return `raise --time (now ${time / 1000} s) or --memory (now ${memory === undefined ? '1 GiB' : sized(memory)}), or check a part of the history`
}
