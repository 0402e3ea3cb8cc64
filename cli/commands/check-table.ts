/** `counterpoint check --table`: checks a model's tables and prints them. */
import { join } from 'node:path'
import type { CellCheck, Model, Table, TableResult, Verdict } from '../../checker/index.ts'
import { requireTables } from '../../checker/internal.ts'
import { mergeCaveats } from '../../core/caveats.ts'
import { countBy } from '../../core/collections.ts'
import { UserError } from '../../core/errors.ts'
import { launcher } from '../../core/launcher.ts'
import { plural } from '../../core/text/quantities.ts'
import { shellQuote } from '../../core/text/shell-quote.ts'
import { type Io, type TextOutputOptions, textOptionsFor } from '../io.ts'
import { type LoadedModel, loadModel } from '../loading/load-model.ts'
import { requireWritableFolder, validateTraceNames } from '../output/files.ts'
import { createCommandProgress } from '../output/progress.ts'
import { type CheckRequest, reproduceCommand } from '../output/reproduce.ts'
import { type ResultFlags, reportResult } from '../output/result.ts'
import { applyDisplayLabels } from '../output/table-labels.ts'
import { tableMarkdown, tableText } from '../output/table-text.ts'
import { caveatsText } from '../output/warnings.ts'
import { type ParallelRunOptions, runTables, wasInterrupted } from './run-tables.ts'
import { type SavedTraces, saveTrace } from './trace-file.ts'

/** The output format (text, unless `json` or `markdown` is set), and how to parallelize the searches. */
export interface TableCommandOptions extends ResultFlags {
  readonly markdown?: boolean
  readonly parallelOptionsFor: (loaded: LoadedModel) => Promise<ParallelRunOptions | undefined>
}

export async function checkTables(request: CheckRequest, options: TableCommandOptions, io: Io): Promise<number> {
  const { json = false, markdown, parallelOptionsFor } = options
  const loaded = await loadModel(request.model, io.cwd)
  const { model } = loaded
  const { out } = request
  const names = selectTables(model, request)
  if (out !== undefined) {
    requireWritableFolder(out, io.cwd)
    validateTraceNames(
      out,
      (file) => file.endsWith('.json') && names.some((table) => isCellFile(file, table, model.tables[table] as Table)),
      io.cwd,
    )
  }
  const progress = createCommandProgress(json, io)
  const results = await runTables(model, names, request, progress, io, await parallelOptionsFor(loaded))
  const { written, failure } = out === undefined ? { written: [] } : saveTraces(results, out, io, loaded)
  const definitionOf = ({ table }: TableResult): Table => model.tables[table] as Table
  const formatText = (printing: TextOutputOptions): string => {
    if (markdown) return results.map((result) => tableMarkdown(applyDisplayLabels(result, definitionOf(result)))).join('\n')
    const texts = results.map((result) => `${tableText(result, definitionOf(result), request, printing)}${caveatsText(result, printing)}`)
    if (out !== undefined) texts.push(formatSavedTraces(written, out))
    return `${texts.join('\n')}\nreproduce: ${reproduceCommand(request)}\n`
  }
  const outcome = { verdict: worstVerdict(results), ...mergeCaveats(results), isInterrupted: results.some(wasInterrupted) }
  // Warnings go to stderr, because users paste Markdown into documents.
  if (markdown) io.stderr.write(caveatsText(outcome, { ...textOptionsFor(io), colour: false }))
  return reportResult({ ...outcome, document: toJsonDocument(model, results), formatText, failure }, options, io)
}

export function formatSavedTraces(written: readonly string[], folder: string): string {
  const hint = written[0] === undefined ? '' : `; to view one: ${launcher()} show ${shellQuote(written[0])}`
  return `${plural(written.length, 'trace')} in ${folder}${hint}\n`
}

/** Saves the counterexamples and witnesses of the cells, in files named after their table, row and column. */
function saveTraces(results: readonly TableResult[], folder: string, io: Io, loaded: LoadedModel): SavedTraces {
  const traces = results.flatMap(({ table, cells }) =>
    cells.flatMap(({ row, column, checks }) =>
      checks.flatMap(({ trace, part }, i) =>
        trace === null
          ? []
          : [{ trace, part, name: [table, row, column, ...(checks.length > 1 ? [`${i + 1}`] : [])].map(slugify).join('-') }],
      ),
    ),
  )
  // Names that differ only in punctuation collide, and get a numeric suffix.
  const repeated = countBy(traces, ({ name }) => name)
  const written: string[] = []
  try {
    for (const [i, { trace, part, name }] of traces.entries()) {
      const file = join(folder, `${name}${repeated[name] === 1 ? '' : `-${i + 1}`}.json`)
      saveTrace({ ...trace, part }, file, io, loaded)
      written.push(file)
    }
    return { written }
  } catch (failure) {
    return { written, failure }
  }
}

/** Returns whether a file is named like the trace of a cell of this table. */
function isCellFile(file: string, name: string, { rows }: Table): boolean {
  return Object.keys(rows).some((row) => file.startsWith(`${slugify(name)}-${slugify(row)}-`))
}

function slugify(name: string): string {
  return name.replaceAll(/[^\p{L}\p{N}]+/gu, '-').replace(/^-|-$/g, '')
}

/** Returns the named table, or else all tables that have the parameters which the request sets. */
function selectTables(model: Model, { table: selection, constants = {} }: CheckRequest): readonly string[] {
  if (typeof selection === 'string') return [selection]
  const names = Object.keys(model.tables)
  if (names.length === 0) throw new UserError('bad-option', `model ${model.name} has no tables`)
  requireTables(model)
  const matching = names.filter((name) => Object.keys(constants).every((constant) => model.tables[name]?.parameters?.includes(constant)))
  if (matching.length === 0)
    throw new UserError(
      'bad-option',
      `no table of model ${model.name} lets you set ${Object.keys(constants).join(' and ')}; remove --set or --table`,
    )
  return matching
}

function toJsonDocument({ name }: Model, results: readonly TableResult[]): object {
  const checks = ({ trace: _, part: __, ...check }: CellCheck): object => check
  const tables = results.map(({ model: _, ...result }) => ({
    ...result,
    cells: result.cells.map((cell) => ({ ...cell, checks: cell.checks.map(checks) })),
  }))
  return { model: name, verdict: worstVerdict(results), tables, ...mergeCaveats(results) }
}

function worstVerdict(results: readonly TableResult[]): Verdict {
  const verdicts = results.map(({ verdict }) => verdict)
  return verdicts.find((verdict) => verdict === 'violated') ?? verdicts.find((verdict) => verdict === 'inconclusive') ?? 'holds'
}
