/** `counterpoint compare`: checks the guarantees of data stores with the `stores` model, and prints them side by side. */
import { type CellCheck, type Model, program, type Table, type TableCell, type TableResult } from '../../checker/index.ts'
import { UserError } from '../../core/errors.ts'
import { groupsOf } from '../../core/groups.ts'
import { launcher } from '../../core/launcher.ts'
import { nearest, suggest } from '../../core/names.ts'
import { plural } from '../../core/text/quantities.ts'
import { renderLines, type StyledText, span, visible, wrap } from '../../core/text/text.ts'
import { findProductName } from '../../models/by-name.ts'
import { editionOf } from '../../models/stores/editions.ts'
import { stores } from '../../models/stores/stores.ts'
import { exitStatus, type Io, type TextOutputOptions } from '../io.ts'
import { commandText, toPortableCommand } from '../output/command-text.ts'
import { type OutputFile, redirectForOutputs, saveHtml, validateOutputs } from '../output/files.ts'
import { createCommandProgress } from '../output/progress.ts'
import { modelOptions } from '../output/reproduce.ts'
import { failOnWarningOption, type ResultFlags, reportResult } from '../output/result.ts'
import { applyDisplayLabels, findCellDefinitions, headingLabel } from '../output/table-labels.ts'
import { formatGrid } from '../output/table-text.ts'
import { caveatsText } from '../output/warnings.ts'
import type { Command } from './command.ts'
import { runTables, wasInterrupted } from './run-tables.ts'

const tableName = 'comparison'

interface Flags extends ResultFlags {
  readonly html?: string
}

export const defineCompare: Command = (command, io, end) => {
  command
    .option('--json', 'print the result as a single JSON document')
    .option(...failOnWarningOption)
    .option('--html <file>', 'write an HTML table whose cells link to their counterexamples and witnesses')
    .addHelpText(
      'after',
      '\nExamples:\n  counterpoint compare redis cassandra postgresql\n  counterpoint compare "redis with sentinel" mongodb --json\n  counterpoint compare --html stores.html',
    )
    .action(async (names: readonly string[], flags: Flags) => end(await compare(names, flags, io)))
}

async function compare(names: readonly string[], flags: Flags, baseIo: Io): Promise<number> {
  const { json = false, html } = flags
  const writes: readonly OutputFile[] = [['--html', html]]
  const io = redirectForOutputs(baseIo, writes, json)
  validateOutputs(writes, [], io.cwd)
  const table = buildComparisonTable(names)
  const model: Model = { ...stores, tables: { [tableName]: table } }
  const [checked] = await runTables(model, [tableName], { model: stores.name }, createCommandProgress(json, io), io)
  if (checked === undefined) return exitStatus.inconclusive
  const result = applyDisplayLabels(checked, table)
  const formatText = (printing: TextOutputOptions): string =>
    comparisonText(result, printing) + (html === undefined || html === '-' ? '' : '\n')
  const save = async (): Promise<void> => {
    if (html === undefined) return
    const { tableHtml } = await import('../../reports/html/table-page.ts')
    const command = commandText('compare', names, [['--html', html === '-' ? 'stores.html' : html]])
    const next = [{ what: 'Generate this page', command }]
    saveHtml(tableHtml(result, model, { commandOf: commandFor, words: legendEntries(result), next }), html, json, io)
  }
  return reportResult({ ...result, isInterrupted: wasInterrupted(result), document: toJsonDocument(checked), formatText, save }, flags, io)
}

/** With more systems than this, the title gives only their number and the text omits the commands. */
const maxNamedSystems = 4

/** Keeps "not linearizable" on one line, and still fits three systems in 80 columns. */
const minWrapWidth = 18

/** Builds a table of the named rows from all tables of the model. Without names, uses all rows of the first table. */
function buildComparisonTable(names: readonly string[]): Table {
  const tables = Object.values(stores.tables)
  const [first] = tables
  const rows = names.length === 0 ? Object.keys(first?.rows ?? {}) : [...new Set(names.flatMap((name) => findRows(name, tables)))]
  const selectRows = <T>(pick: (table: Table) => Readonly<Record<string, T>>): Record<string, T> =>
    Object.fromEntries(tables.flatMap((table) => Object.entries(pick(table)).filter(([row]) => rows.includes(row))))
  const found = selectRows((table) => table.rows)
  const named = rows.length > maxNamedSystems ? `${rows.length} data stores` : new Intl.ListFormat('en').format(rows.map(systemOf))
  return {
    about: `Guarantees of ${named}`,
    columns: first?.columns ?? {},
    rows: Object.fromEntries(rows.map((row) => [row, found[row] ?? {}])),
    expect: selectRows((table) => table.expect),
  }
}

/** Resolves a system name, ignoring case. Tries exact matches, then the first prefix match, then all substring matches. */
function findRows(name: string, tables: readonly Table[]): readonly string[] {
  const rows = tables.flatMap((table) => Object.keys(table.rows))
  const wanted = name.trim().toLowerCase()
  const exact = rows.filter((row) => [row, systemOf(row), headingLabel(stores.name, row)].some((one) => one.toLowerCase() === wanted))
  if (exact.length > 0) return exact
  const prefixMatch = rows.find((row) => row.toLowerCase().startsWith(wanted))
  const found = prefixMatch === undefined ? rows.filter((row) => row.toLowerCase().includes(wanted)) : [prefixMatch]
  if (wanted !== '' && found.length > 0) return found
  const systems = [...new Set(rows.map(systemOf))]
  const remedy = nearest(name, systems) === null ? `; the systems are ${systems.join('; ')}` : suggest(name, systems)
  throw new UserError('bad-option', `unknown system "${name}"${remedy}`)
}

/** Strips the CAP classification from a row name: `Redis (CP)` becomes `Redis`. */
function systemOf(row: string): string {
  return row.replace(/ \([A-Z]+\)$/, '')
}

/** Returns the legend entries for the cell labels and row names. */
function legendEntries(result: TableResult): readonly { readonly name: string; readonly value: string }[] {
  const hasCapClass = result.rows.some(({ name }) => systemOf(name) !== name)
  const capClasses = { name: 'CP, AP, CA', value: 'the CAP class commonly attributed to a system; not a result of these checks' }
  const rowsByEdition = groupsOf(result.rows, ({ name }) => editionOf(findRowByLabel(name)))
  const editions = Array.from(rowsByEdition, ([edition, rows]) => ({
    name: rows.map(({ name }) => systemOf(name)).join('; '),
    value: `as of ${edition}`,
  }))
  return [...findCellDefinitions(result.cells.map(({ word }) => word)), ...(hasCapClass ? [capClasses] : []), ...editions]
}

function findRowByLabel(label: string): string {
  const rows = Object.values(stores.tables).flatMap((table) => Object.keys(table.rows))
  return rows.find((row) => headingLabel(stores.name, row) === label) ?? label
}

function comparisonText(result: TableResult, { width, colour }: TextOutputOptions): string {
  const { cells, columns, rows, searches, distinct } = result
  const transposed = { rows: columns, columns: rows, cells: cells.map((cell) => ({ ...cell, row: cell.column, column: cell.row })) }
  const cost = `${plural(searches, 'search', 'searches')} (${plural(distinct, 'state')})`
  const searched = `Based on ${cost} of the ${stores.name} model, not on tests of the products. "${launcher()} list ${stores.name}" explains the settings.`
  const legend = [...columns.map(({ name, sentence }) => ({ name, value: sentence })), ...legendEntries(result)]
  const isLong = rows.length > maxNamedSystems
  const hint = isLong ? `For traces, name up to ${maxNamedSystems} systems or add --html FILE.` : 'These commands print the traces:'
  const reasons = rows.flatMap(({ name, constants }): StyledText[] => {
    const others = otherConfigurations(findRowByLabel(name))
    const product = findProduct(findRowByLabel(name))
    return [
      [],
      ...wrap([span(visible(name), 'bold'), span(`: ${settingsText(constants)}`)], { width, indent: 2 }),
      ...(others.length === 0 ? [] : wrap([span(`  other configurations: ${others.join('; ')}`, 'dim')], { width, indent: 4 })),
      ...(product === null ? [] : [[span(`  for today's version and your settings: ${launcher()} check ${product}`, 'dim')]]),
      ...cells.flatMap((cell) => (cell.row === name ? commandLinesOf(cell) : [])).flat(),
    ]
  })
  const lines = [
    ...formatGrid(transposed, width, minWrapWidth),
    [],
    ...legend.flatMap(({ name, value }) => wrap([span(`${name}: ${value}`, 'dim')], { width, indent: 2 })),
    [],
    ...wrap([span(`${searched} ${hint}`)], { width }),
    ...(isLong ? [] : reasons),
  ]
  return `${renderLines(lines, colour)}${caveatsText(result, { width, colour })}`
}

function settingsText(constants: TableResult['rows'][number]['constants']): string {
  return Object.entries(constants)
    .flatMap(([name, value]) => (value === false ? [] : [`${name} ${value}`]))
    .join(', ')
}

/** Returns the other configurations of the same system, such as `Redis with Sentinel` for `Redis (CP)`. */
function otherConfigurations(row: string): string[] {
  const [system = ''] = row.split(/[ ,]/)
  const rows = Object.values(stores.tables).flatMap((table) => Object.keys(table.rows))
  return rows.filter((other) => other !== row && other.split(/[ ,]/)[0] === system).map(systemOf)
}

/** Returns the product that `check` knows for a row, or `null`. MySQL Cluster has another storage engine than the product `mysql`. */
function findProduct(row: string): string | null {
  const [system = ''] = row.split(/[ ,]/)
  return row.startsWith('MySQL Cluster') ? null : findProductName(system)
}

/** Returns the lines that show the command for a cell's trace; none if the cell has no trace. */
function commandLinesOf({ column, property, word, checks }: TableCell): StyledText[][] {
  const shown = checks.find(({ trace }) => trace !== null)
  if (shown === undefined || word === null) return []
  return [[[span(`  ${visible(column)}: ${visible(word)}`)], [span(`    ${commandFor(shown, property)}`, 'dim')]]]
}

/** Returns the `check` command that reproduces a cell's counterexample or witness. */
function commandFor({ constants: given, bugs, verdict }: CellCheck, property: string): string {
  const isWitness = verdict === 'holds'
  const defaults = program(stores).constants
  const constants = Object.fromEntries(Object.entries(given).filter(([name, value]) => defaults[name] !== value))
  return commandText(
    'check',
    [stores.name],
    [...modelOptions({ constants, bugs, properties: isWitness ? [] : [property] }), ['--witness', isWitness && property]],
  )
}

function toJsonDocument({ rows, cells, untested, warnings }: TableResult): object {
  return {
    systems: rows.map(({ name, constants }) => ({
      name,
      asOf: editionOf(name),
      constants,
      promises: cells.flatMap(({ row, column, property, word, checks }) => {
        const shown = checks.find(({ trace }) => trace !== null)
        return row === name
          ? [{ promise: column, word, property, command: shown === undefined ? null : toPortableCommand(commandFor(shown, property)) }]
          : []
      }),
    })),
    untested,
    warnings,
  }
}
