/**
 * Display labels for the `stores` tables, shared by `compare`, `check --table` and the generated model page. Column names and cell values
 * are a stable interface (`--json`, `expect`, trace file names), so they are translated only for display.
 */
import type { Table, TableResult } from '../../checker/index.ts'
import { columns as storeColumns } from '../../models/stores/tables.ts'

interface ColumnLabels {
  readonly heading: string
  /** The property that the column checks. The legend appends the column's `scope`. */
  readonly description: string
  /** The label of each cell value. */
  readonly cells: Readonly<Record<string, string>>
}

interface LegendEntry {
  readonly name: string
  readonly value: string
}

const recentWrites = 'may lose recent writes'
const regular = 'not linearizable (regular)'
const atomicInGroup = 'atomic within a group'

const durability = { kept: 'no writes lost', last: recentWrites, lost: 'may lose any write' }
const minority = { yes: 'possible', no: 'unavailable' }

const columnLabels: Readonly<Record<string, ColumnLabels>> = {
  'node fails': { heading: 'node crash', description: 'whether acknowledged writes survive the crash of one server', cells: durability },
  'power fails': { heading: 'power failure', description: 'whether acknowledged writes survive a power failure', cells: durability },
  reads: {
    heading: 'reads, no faults',
    description: 'whether reads and writes of one record are linearizable',
    cells: { fresh: 'linearizable', regular, stale: 'may be stale' },
  },
  updates: {
    heading: 'updates, no faults',
    description: 'whether two concurrent single-command read-modify-writes both survive, possibly as siblings',
    cells: { kept: 'no lost updates', lost: 'may lose updates' },
  },
  pairs: {
    heading: '2 records, no faults',
    description: 'whether a reader sees all or none of a write to two records',
    cells: { whole: 'atomic', grouped: atomicInGroup, halves: 'not atomic' },
  },
  'cut off: writes': { heading: 'minority writes', description: 'whether a partitioned server can acknowledge a write', cells: minority },
  'cut off: reads': { heading: 'minority reads', description: 'whether a partitioned server can answer a read', cells: minority },
  C: {
    heading: 'partition (CAP C)',
    description: 'whether reads and writes are linearizable while one server is partitioned',
    cells: { C: 'linearizable', '-': 'not linearizable' },
  },
  A: {
    heading: 'partition (CAP A)',
    description: 'whether every server accepts reads and writes while one is partitioned',
    cells: { A: 'available', '-': 'not fully available' },
  },
}

const cellDefinitions: readonly LegendEntry[] = [
  { name: recentWrites, value: 'an acknowledged write can be lost until it is replicated and on disk' },
  {
    name: regular,
    value: 'a read sees every acknowledged write, but during a write, one read can return the new value and a later read the old one',
  },
  { name: atomicInGroup, value: 'atomic only if both records are in the same group' },
]

/** Compares by identity, because other models may use the same column names. */
export function hasDisplayLabels(table: Table): boolean {
  return table.columns === storeColumns
}

function findLabels(table: Table, column: string): ColumnLabels | undefined {
  return hasDisplayLabels(table) ? columnLabels[column] : undefined
}

export function columnHeading(table: Table, column: string): string {
  return findLabels(table, column)?.heading ?? column
}

/** Returns the description of a labelled column, including its scope, or undefined if the column has no labels. */
function columnDescription(table: Table, column: string): string | undefined {
  const description = findLabels(table, column)?.description
  const scope = table.columns[column]?.scope
  return description === undefined || scope === undefined ? description : `${description} (${scope})`
}

/** Returns the display label of the cell value `word`, such as "may be stale" for `stale`, or `word` itself if it has none. */
export function cellLabel(table: Table, column: string, word: string | null): string | null {
  return word === null ? null : (findLabels(table, column)?.cells[word] ?? word)
}

/** Returns the result of `table` with display labels in place of its column names, column descriptions and cell values. */
export function applyDisplayLabels(result: TableResult, table: Table): TableResult {
  const columns = result.columns.map((column) => ({
    ...column,
    name: columnHeading(table, column.name),
    sentence: columnDescription(table, column.name) ?? column.sentence,
  }))
  const cells = result.cells.map((cell) => ({
    ...cell,
    column: columnHeading(table, cell.column),
    word: cellLabel(table, cell.column, cell.word),
    expected: cellLabel(table, cell.column, cell.expected),
  }))
  return { ...result, columns, cells }
}

/** Returns the definitions of the display labels that occur in `labels`. */
export function findCellDefinitions(labels: readonly (string | null)[]): readonly LegendEntry[] {
  return cellDefinitions.filter(({ name }) => labels.includes(name))
}
