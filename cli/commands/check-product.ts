/** `counterpoint check PRODUCT`: decides the guarantees of a product's settings with the bundled models, and prints them. */

import { join } from 'node:path'
import { type CellCheck, type Model, program, type Table, type TableCell, type TableResult } from '../../checker/index.ts'
import { acceptGaps, describeOpenGaps, mergeCaveats } from '../../core/caveats.ts'
import { badOption, isUserError, UserError } from '../../core/errors.ts'
import { groupsOf } from '../../core/groups.ts'
import { canonicalKey } from '../../core/json.ts'
import { launcher } from '../../core/launcher.ts'
import { suggest } from '../../core/names.ts'
import { loadProduct } from '../../models/by-name.ts'
import type { Configuration, Product, ProductGuarantee } from '../../models/products/product.ts'
import { resolveSettings } from '../../models/products/settings.ts'
import { requireWitness } from '../../models/products/witnesses.ts'
import { type Replay, replay } from '../../traces/document/replay.ts'
import { showTrace } from '../../traces/drawing/show.ts'
import { clock, type Io, type TextOutputOptions } from '../io.ts'
import { type LoadedModel, loadBundledModel } from '../loading/load-model.ts'
import { toPortableCommand } from '../output/command-text.ts'
import {
  type OutputFile,
  redirectForOutputs,
  requireWritableFolder,
  saveHtml,
  validateOutputs,
  validateTraceNames,
} from '../output/files.ts'
import { commandsAfterCheck } from '../output/next-commands.ts'
import { formatProductReport, type GuaranteeReport, type ProductReport } from '../output/product-text.ts'
import { createCommandProgress } from '../output/progress.ts'
import { type CheckRequest, reproduceCommand } from '../output/reproduce.ts'
import { reportResult } from '../output/result.ts'
import { formatSavedTraces, type TableCommandOptions } from './check-table.ts'
import { runTables, wasInterrupted } from './run-tables.ts'
import { type SavedTraces, saveTrace } from './trace-file.ts'

interface ProductCommandOptions extends Omit<TableCommandOptions, 'markdown'> {
  /** The warnings about the command line. */
  readonly warnings: readonly string[]
  readonly html?: string
}

interface CheckedGuarantee {
  readonly guarantee: ProductGuarantee
  readonly loaded: LoadedModel
  /** The result in each of the guarantee's situations. */
  readonly checks: readonly CellCheck[]
}

/**
 * Prints the table of a product. As with other tables, a "no" is an answer and not a failure, unless the request names that guarantee.
 * @param request its `model` is the product's name, its `constants` are settings, and its `properties` are guarantees
 */
export async function checkProduct(request: CheckRequest, options: ProductCommandOptions, baseIo: Io): Promise<number> {
  const { properties = [], out } = request
  const { html, json } = options
  const writes: readonly OutputFile[] = [['--html', html, 'report']]
  validateOutputs(writes, [], baseIo.cwd)
  const io = redirectForOutputs(baseIo, writes, json)
  const { report, checked, isInterrupted } = await decideProduct(request, options, io)
  const { written, failure }: SavedTraces = out === undefined ? { written: [] } : saveCounterexamples(checked, out, io)
  const saved = out === undefined ? '' : formatSavedTraces(written, out)
  const formatText = (printing: TextOutputOptions): string =>
    formatProductReport(report, printing, properties.length === 0 ? undefined : drawCounterexamples(checked, printing)) + saved
  const save = async (): Promise<void> => {
    if (html === undefined) return
    const { renderProductPage } = await import('../output/product-page.ts')
    const next = commandsAfterCheck({ request, isFound: false, saved: undefined, html })
    saveHtml(renderProductPage(report, replayCounterexamples(checked), next), html, json, io)
  }
  return reportResult({ ...report, isInterrupted, document: report, formatText, save, failure }, options, io)
}

/** Runs the searches for the guarantees of a product. The request is that of `checkProduct`. */
export async function decideProduct(
  request: CheckRequest,
  options: ProductCommandOptions,
  io: Io,
): Promise<{ readonly report: ProductReport; readonly checked: readonly CheckedGuarantee[]; readonly isInterrupted: boolean }> {
  const { model: name, constants: given = {}, properties = [], out } = request
  const product = await loadProduct(name)
  const { settings, configuration } = configureProduct(name, product, given as Readonly<Record<string, string>>)
  const guarantees = selectGuarantees(name, configuration.guarantees, properties)
  if (out !== undefined) {
    requireWritableFolder(out, io.cwd)
    validateTraceNames(out, (file) => guarantees.some((guarantee) => file === `${guarantee.name}.json`), io.cwd)
  }
  const { checked, tables } = await checkGuarantees(guarantees, request, options, io)
  const answers = checked.map(reportGuarantee)
  const isViolated = checked.some((one) => !isUndermined(one) && one.checks.some(({ verdict }) => verdict === 'violated'))
  const verdict =
    properties.length > 0 && isViolated ? 'violated' : answers.some(({ answer }) => answer === 'undecided') ? 'inconclusive' : 'holds'
  const caveats = acceptGaps(mergeCaveats([options, configuration, ...tables]), request.accept, verdict === 'holds')
  const report: ProductReport = {
    product: name,
    title: product.title,
    source: product.source,
    verdict: verdict === 'holds' && describeOpenGaps(caveats) !== null ? 'inconclusive' : verdict,
    settings,
    guarantees: answers,
    assumptions: configuration.assumptions,
    limits: configuration.limits,
    searches: tables.reduce((sum, { searches }) => sum + searches, 0),
    distinct: tables.reduce((sum, { distinct }) => sum + distinct, 0),
    ...caveats,
  }
  return { report, checked, isInterrupted: tables.some(wasInterrupted) }
}

/** Returns the configuration for the user's settings, and the value of each setting that has an effect. */
function configureProduct(
  name: string,
  product: Product,
  given: Readonly<Record<string, string>>,
): { readonly settings: ProductReport['settings']; readonly configuration: Configuration } {
  try {
    const resolved = resolveSettings(product.settings, given)
    const configuration = product.configure(resolved)
    const { derived = {}, inactive = [] } = configuration
    const active = Object.keys(product.settings).filter((setting) => !inactive.includes(setting))
    return { configuration, settings: Object.fromEntries(active.map((setting) => [setting, derived[setting] ?? resolved.get(setting)])) }
  } catch (error) {
    throw isUserError(error)
      ? new UserError(error.code, `${name}: ${error.message} ("${launcher()} list ${name}" has the settings)`)
      : error
  }
}

function selectGuarantees(product: string, all: readonly ProductGuarantee[], wanted: readonly string[]): readonly ProductGuarantee[] {
  const names = all.map(({ name }) => name)
  const unknown = wanted.find((name) => !names.includes(name))
  if (unknown !== undefined)
    throw badOption(`${product}: no guarantee "${unknown}" is checked with these settings${suggest(unknown, names, names.length)}`)
  return wanted.length === 0 ? all : all.filter(({ name }) => wanted.includes(name))
}

/** Checks the guarantees of each model as one table, whose only row is the product. The time limit applies to all of them together. */
async function checkGuarantees(
  guarantees: readonly ProductGuarantee[],
  { model: product, constants: _, accept: __, timeMs = Number.POSITIVE_INFINITY, ...limits }: CheckRequest,
  { json = false, parallelOptionsFor }: ProductCommandOptions,
  io: Io,
): Promise<{ readonly checked: readonly CheckedGuarantee[]; readonly tables: readonly TableResult[] }> {
  const now = clock(io)
  const end = now() + timeMs
  const tables: TableResult[] = []
  const checked = new Map<ProductGuarantee, CheckedGuarantee>()
  for (const [modelName, group] of groupsOf(guarantees, ({ model }) => model)) {
    const loaded = await loadBundledModel(modelName)
    const columns = Object.fromEntries(group.map(({ name, property, situations }) => [name, { property, variants: situations }]))
    const table: Table = { about: product, rows: { [product]: {} }, columns, expect: {} }
    const model: Model = { ...loaded.model, tables: { [product]: table } }
    // After an interrupt, the remaining tables get no time, so that their cells stay undecided.
    const request = { ...limits, model: modelName, timeMs: tables.some(wasInterrupted) ? 0 : end - now() }
    const [result] = await runTables(model, [product], request, createCommandProgress(json, io), io, await parallelOptionsFor(loaded))
    const { cells } = result as TableResult
    tables.push(result as TableResult)
    for (const [i, guarantee] of group.entries()) {
      const { checks } = cells[i] as TableCell
      checked.set(guarantee, { guarantee: requireWitness(guarantee, loaded.model, checks), loaded, checks })
    }
  }
  return { checked: guarantees.map((guarantee) => checked.get(guarantee) as CheckedGuarantee), tables }
}

/** Returns the check that decides the answer: that of the most favourable situation in which the guarantee is not known to hold. */
function findDecisive(checks: readonly CellCheck[]): CellCheck | undefined {
  return checks.find(({ verdict }) => verdict !== 'holds')
}

/** Returns whether the real product may contradict the model's verdict, because of something that the model omits. */
function isUndermined({ guarantee, checks }: CheckedGuarantee): boolean {
  return guarantee.omission?.undermines === (findDecisive(checks)?.verdict ?? 'holds')
}

function reportGuarantee(checked: CheckedGuarantee): GuaranteeReport {
  const { guarantee, loaded, checks } = checked
  const { name, sentence, model, property, situations, omission } = guarantee
  const decisive = findDecisive(checks)
  const condition = decisive?.verdict === 'violated' ? (situations[checks.indexOf(decisive) - 1]?.condition ?? null) : null
  return {
    name,
    sentence,
    answer: decisive === undefined ? 'yes' : decisive.verdict === 'inconclusive' ? 'undecided' : condition === null ? 'no' : 'only',
    ...(isUndermined(checked) && { answer: 'undecided', sentence: `${sentence}; ${omission?.reason}` }),
    condition,
    command: decisive === undefined ? null : toPortableCommand(formatShortestCommand(loaded.model, property, decisive)),
    model,
    property,
    checks: checks.map(({ constants, bugs, verdict, limit, distinct }) => ({ constants, bugs, verdict, limit, distinct })),
  }
}

/** Returns the command that repeats a check, without the constants that the model would choose anyway. */
function formatShortestCommand(model: Model, property: string, { constants: all, bugs }: CellCheck): string {
  const question = { bugs, properties: [property] }
  const identify = (constants: CellCheck['constants']): string | null => {
    try {
      return canonicalKey(program(model, { ...question, constants }).constants)
    } catch (error) {
      // The default of one constant can be invalid with the value of another.
      if (isUserError(error)) return null
      throw error
    }
  }
  const wanted = identify(all)
  let constants = all
  for (const name of Object.keys(all).reverse()) {
    const { [name]: _, ...others } = constants
    if (identify(others) === wanted) constants = others
  }
  return reproduceCommand({ model: model.name, constants, ...question })
}

/** Returns the drawing of each guarantee's counterexample, by the guarantee's name. */
function drawCounterexamples(checked: readonly CheckedGuarantee[], printing: TextOutputOptions): ReadonlyMap<string, string> {
  return new Map(
    checked.flatMap(({ guarantee, loaded, checks }) => {
      const { trace, part = null } = findDecisive(checks) ?? {}
      return trace ? [[guarantee.name, showTrace(loaded.model, { ...trace, part }, { ...printing, title: false })] as const] : []
    }),
  )
}

/** Returns the replay of each guarantee's counterexample, by the guarantee's name. */
function replayCounterexamples(checked: readonly CheckedGuarantee[]): ReadonlyMap<string, Replay> {
  return new Map(
    checked.flatMap(({ guarantee, loaded, checks }) => {
      const { trace, part = null } = findDecisive(checks) ?? {}
      return trace ? [[guarantee.name, replay(loaded.model, { ...trace, part })] as const] : []
    }),
  )
}

/** Saves the counterexample of each guarantee that has one, in a file named after the guarantee. */
function saveCounterexamples(checked: readonly CheckedGuarantee[], folder: string, io: Io): SavedTraces {
  const written: string[] = []
  try {
    for (const { guarantee, loaded, checks } of checked) {
      const decisive = findDecisive(checks)
      if (!decisive?.trace) continue
      const file = join(folder, `${guarantee.name}.json`)
      saveTrace({ ...decisive.trace, part: decisive.part }, file, io, loaded)
      written.push(file)
    }
    return { written }
  } catch (failure) {
    return { written, failure }
  }
}
