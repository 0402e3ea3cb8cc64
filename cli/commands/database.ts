/** `counterpoint database`: compares the guarantees of a running database with its promises. */

import { mkdirSync, mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { launcher } from '../../core/launcher.ts'
import { formatCount, plural } from '../../core/text/quantities.ts'
import { shellQuote } from '../../core/text/shell-quote.ts'
import { renderLines, type Style, type StyledText, span, visible, wrap } from '../../core/text/text.ts'
import type { DatabaseGuarantee } from '../../databases/check-database.ts'
import { checkDatabase, type DatabaseCheckResult } from '../../databases/check-database.ts'
import type { DatabaseWorkload } from '../../databases/findings.ts'
import { saveHistory } from '../../histories/recording/save-history.ts'
import { verifyFile } from '../../histories/verdicts/verify-file.ts'
import { verifyTransactionsFile } from '../../histories/verdicts/verify-transactions.ts'
import { isolationLevels, levelNames, specs } from '../../properties/index.ts'
import { strongest } from '../../properties/isolation/lattice.ts'
import { reportHtml } from '../../reports/html/report.ts'
import { verdictReport } from '../../reports/html/verdict-report.ts'
import { type Io, textOptionsFor } from '../io.ts'
import { requireNewFolder, saveText } from '../output/files.ts'
import { acceptOption, failOnWarningOption, type ResultFlags, reportResult } from '../output/result.ts'
import { caveatsText } from '../output/warnings.ts'
import { withProgress } from '../output/with-progress.ts'
import { integerAtLeast } from '../quantities.ts'
import { type Command, collect } from './command.ts'

interface Flags extends ResultFlags {
  readonly replica?: string
  readonly transactions?: number
  readonly out?: string
  readonly accept?: readonly string[]
}

export const defineDatabase: Command = (command, io, end) => {
  command
    .option('--replica <url>', 'replica of the server, to test for staleness and session guarantees')
    .option('--transactions <n>', 'number of transactions in each workload (default: 200)', integerAtLeast(1))
    .option(
      '--out <folder>',
      "save proofs, histories and reports of anomalies in a new folder inside this one (default: the system's temporary folder)",
    )
    .option('--json', 'print the result as a single JSON document')
    .option(...acceptOption, collect)
    .option(...failOnWarningOption)
    .addHelpText('after', help)
    .action(async (target: string, flags: Flags) => end(await runCheck(target, flags, io)))
}

const help = `
Examples:
  counterpoint database postgres
  counterpoint database mysql://USER:PASSWORD@HOST:3306/DATABASE
  counterpoint database redis://HOST:6379 --replica redis://REPLICA:6379

Exit status: 0 no broken promise was observed, 1 a promise was broken,
2 bad usage or an unusable server, 3 inconclusive.`

async function runCheck(target: string, flags: Flags, io: Io): Promise<number> {
  const { out, json = false, failOnWarning: _, ...options } = flags
  if (out !== undefined) requireNewFolder(out, io.cwd, '--out')
  const [result, isInterrupted] = await withProgress(io, json, async ({ signal, showProgress }) => {
    return [await checkDatabase(target, { ...options, signal, onProgress: showProgress }), signal.aborted] as const
  })
  const folder = saveEvidence(result, resolve(io.cwd, out ?? tmpdir()), io)
  const guarantees = result.guarantees.map((one) => ({ ...one, workloads: one.workloads.map(({ history: _, ...rest }) => rest) }))
  const verdict = result.verdict === 'unknown' ? 'inconclusive' : result.verdict
  const document = { ...result, guarantees, folder }
  return reportResult({ ...result, verdict, isInterrupted, document, formatText: () => formatResult(result, folder, io) }, flags, io)
}

/** Saves the proofs, the history and a report of each workload with an anomaly in a new folder, and returns it. */
function saveEvidence({ guarantees }: DatabaseCheckResult, parent: string, io: Io): string | null {
  const found = guarantees.flatMap(({ name, workloads }) =>
    workloads.filter(({ anomalies }) => anomalies.length > 0).map((one) => [name, one] as const),
  )
  if (found.length === 0) return null
  mkdirSync(parent, { recursive: true })
  const folder = mkdtempSync(join(parent, 'counterpoint-database-'))
  for (const [name, workload] of found) {
    const base = join(folder, `${name} ${workload.name}`.replaceAll(' ', '-'))
    saveText(workload.anomalies.map(({ proof }) => proof).join('\n'), `${base}.txt`, io)
    saveHistory(workload.history, `${base}.json`)
    saveText(renderReport(workload, `${base}.json`), `${base}.html`, io)
  }
  return folder
}

function renderReport({ model, verdicts }: DatabaseWorkload, file: string): string {
  const spec = specs.get(model)
  const found = spec
    ? verifyFile(file, { spec, levels: levelNames.filter((level) => level in verdicts) })
    : verifyTransactionsFile(file, { levels: isolationLevels.filter((level) => level in verdicts), anomalies: true })
  return reportHtml(verdictReport(found, `${launcher()} verify ${shellQuote(file)} --model ${model} --level all`))
}

const signs: Readonly<Record<DatabaseGuarantee['verdict'], readonly [sign: string, style: Style, summary: string]>> = {
  holds: ['✓', 'green', 'no broken promise was observed; a longer run or another workload may still find one'],
  violated: ['✗', 'red', 'a promise was broken'],
  unknown: ['?', 'yellow', 'inconclusive: some promises were not tested to the end'],
}

function formatResult(result: DatabaseCheckResult, folder: string | null, io: Io): string {
  const printing = textOptionsFor(io)
  const { width, colour } = printing
  const [sign, style, summary] = signs[result.verdict]
  const anomalies = result.guarantees.flatMap(({ workloads }) => workloads.flatMap((workload) => workload.anomalies))
  const lines: StyledText[] = [
    [span(visible(result.database), 'bold')],
    ...result.guarantees.flatMap((guarantee) => [[], ...formatGuarantee(guarantee, width)]),
    ...anomalies
      .filter(({ breaksPromise }) => breaksPromise)
      .flatMap(({ proof }) => ['', ...proof.trimEnd().split('\n')].map((line) => [span(visible(line))])),
    [],
    ...wrap([span(`${sign} ${summary}`, style)], { width, indent: 2 }),
  ]
  const evidence = folder === null ? '' : `proofs, histories and reports: ${shellQuote(folder)}\n`
  return `${renderLines(lines, colour)}${caveatsText(result, printing)}${evidence}`
}

function formatGuarantee({ name, promised, verdict, observed, workloads, note }: DatabaseGuarantee, width: number): StyledText[] {
  const [sign, style] = signs[verdict]
  const completed = workloads.reduce((sum, workload) => sum + workload.completed, 0)
  const anomalies = new Set(workloads.flatMap((workload) => workload.anomalies.map((anomaly) => anomaly.name)))
  const strong = isolationLevels.filter((level) => observed.includes(level))
  const levels = strong.length > 0 ? strongest(strong) : observed
  const rows = {
    promised,
    ...(workloads.length > 0 && {
      observed: `${levels.join(', ') || 'no level was confirmed'} (${formatCount(completed)} completed in ${plural(workloads.length, 'workload')})`,
      anomalies: [...anomalies].sort().join(', ') || 'none observed',
    }),
    ...(note !== undefined && { note }),
  }
  const margin = 13
  const formatRow = ([label, text]: [string, string]): StyledText[] =>
    wrap([span(`  ${label}`.padEnd(margin), 'dim'), span(visible(text))], { width, indent: margin })
  return [[span(`${sign} ${name}`, style)], ...Object.entries(rows).flatMap(formatRow)]
}
