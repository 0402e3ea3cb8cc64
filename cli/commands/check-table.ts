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
import { exitStatus, type Io, textOptionsFor } from '../io.ts'
import { type LoadedModel, loadModel } from '../loading/load-model.ts'
import { requireWritableFolder } from '../output/files.ts'
import { createCommandProgress } from '../output/progress.ts'
import { type CheckRequest, reproduceCommand } from '../output/reproduce.ts'
import { applyDisplayLabels } from '../output/table-labels.ts'
import { tableMarkdown, tableText } from '../output/table-text.ts'
import { caveatsText, concludeCheck, type WarningFlags } from '../output/warnings.ts'
import { type ParallelRunOptions, runTables } from './run-tables.ts'
import { type SavedTraces, saveTrace } from './trace-file.ts'

/** The output format (text, unless `json` or `markdown` is set), and how to parallelize the searches. */
export interface TableCommandOptions extends WarningFlags {
  readonly json: boolean
  readonly markdown: boolean
  readonly parallelOptionsFor: (loaded: LoadedModel) => Promise<ParallelRunOptions | undefined>
}

export async function checkTables(request: CheckRequest, options: TableCommandOptions, io: Io): Promise<number> {
  const { json, markdown, parallelOptionsFor } = options
  const loaded = await loadModel(request.model, io.cwd)
  const { model } = loaded
  const { out } = request
  const names = selectTables(model, request)
  if (out !== undefined) requireWritableFolder(out, io.cwd)
  const progress = createCommandProgress(json, io)
  const results = await runTables(model, names, request, progress, io, await parallelOptionsFor(loaded))
  const { written, failure } = out === undefined ? { written: [] } : saveTraces(results, out, io, loaded)
  const definitionOf = ({ table }: TableResult): Table => model.tables[table] as Table
  if (json) io.stdout.write(`${JSON.stringify(toJsonDocument(model, results), null, 2)}\n`)
  else if (markdown) {
    io.stdout.write(results.map((result) => tableMarkdown(applyDisplayLabels(result, definitionOf(result)))).join('\n'))
    // Warnings go to stderr, because users paste stdout into documents.
    io.stderr.write(caveatsText(mergeCaveats(results), { ...textOptionsFor(io), colour: false }))
  } else {
    const printing = textOptionsFor(io)
    const texts = results.map((result) => `${tableText(result, definitionOf(result), request, printing)}${caveatsText(result, printing)}`)
    if (out !== undefined)
      texts.push(
        `${plural(written.length, 'trace')} in ${out}${written[0] === undefined ? '' : `; to view one: ${launcher()} show ${shellQuote(written[0])}`}\n`,
      )
    io.stdout.write(`${texts.join('\n')}\nreproduce: ${reproduceCommand(request)}\n`)
  }
  // Throw only after printing, so that a full disk does not lose the result of a long search.
  if (failure !== undefined) throw failure
  return isInterrupted(results)
    ? exitStatus.interrupted
    : concludeCheck({ verdict: worstVerdict(results), ...mergeCaveats(results) }, options, io)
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

function isInterrupted(results: readonly TableResult[]): boolean {
  return results.some(({ cells }) => cells.some(({ checks }) => checks.some(({ limit }) => limit === 'interrupted')))
}
