/**
 * Display labels for the bundled tables, shared by `compare`, `check --table` and the generated model pages. Row names, column names and
 * cell values are a stable interface (`--json`, `expect`, trace file names), so they are translated only for display.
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

/** The labels of row and column names, by model name. The `stores` columns are in `columnLabels`. */
export const headingLabels: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  stores: { 'Cassandra, QUORUM': 'Cassandra, QUORUM, no read repair' },
  'raft-clients': {
    'lease, clocks agree': 'lease, no clock drift',
    'lease, clocks drift more than that': 'lease, clocks drift beyond the margin',
  },
  dynamo: {
    'R + W > N of a sloppy quorum': 'R + W > N, sloppy quorum',
    'the same, repair before reads return': 'R + W > N, sloppy, repair before reads return',
    'reads own writes': 'read your writes',
    'clocks that agree': 'synchronized clocks',
    'clocks that are apart': 'skewed clocks',
    'timestamps after the newest of R nodes': 'timestamps queried from R nodes',
    'timestamps after the newest, no repair': 'queried timestamps, no repair',
    'clocks that agree, R = N, no repair': 'synchronized clocks, R = N, no repair',
    'clocks that are apart, R = N, no repair': 'skewed clocks, R = N, no repair',
    'last writer wins, clocks that agree': 'last writer wins, synchronized clocks',
    'last writer wins, clocks that are apart': 'last writer wins, skewed clocks',
    'last writer wins, timestamps after the newest': 'last writer wins, queried timestamps',
    'vector clocks without': 'vector clocks without dots',
    'writes one after the other are kept': 'sequential writes survive',
    'concurrent writes are kept': 'concurrent writes survive',
    'what is read, changed and written back is kept': 'read-modify-writes survive',
    'what is deleted stays so': 'deleted values stay deleted',
    'R = 1, W = N of a sloppy quorum': 'R = 1, W = N, sloppy quorum',
    'W = 2 of a sloppy quorum': 'W = 2, sloppy quorum',
    'W = 3 of a sloppy quorum': 'W = 3, sloppy quorum',
    'answers during a crash': 'available, 1 crash',
    'answers during two': 'available, 2 crashes',
    'answers during a partition': 'available, partition',
    'writes outlive a disk': 'writes survive disk loss',
  },
  transactions: {
    'versions by statement': 'statement-level snapshots',
    'aborts in vain': 'unnecessary aborts',
  },
  replication: {
    'SET and WAIT 1, one of two replicas is heard': 'SET and WAIT 1, failover reaches 1 of 2 replicas',
    'SET and WAIT 1, both are heard': 'SET and WAIT 1, failover reaches both',
    'SET and WAIT 2, old primary goes on': 'SET and WAIT 2, old primary not fenced',
    'shown only once two have it': 'visible only after 2 acks',
    'shown only once two have it, old primary goes on': 'visible only after 2 acks, old primary not fenced',
    'of 3 replicas, 1 must have it': 'acks from 1 of 3 replicas',
    'of 3 replicas, 2 must have it': 'acks from 2 of 3 replicas',
    'of 3 replicas, 3 must have it': 'acks from 3 of 3 replicas',
    '1 heard': '1 reached',
    '2 heard': '2 reached',
    '3 heard': '3 reached',
  },
  chubby: {
    'requests within the lock-delay': 'latency within the lock-delay',
    'of any length': 'unbounded latency',
    'a tick in 3': '1 tick in 3',
    'a tick in 2': '1 tick in 2',
    'none reckoned with': 'assumes no drift',
    'a tick in 3 reckoned with': 'assumes 1 tick in 3',
    'a tick in 2 reckoned with': 'assumes 1 tick in 2',
  },
  'chubby-cache': {
    'reads see what events told': 'reads see notified writes',
  },
  'chubby-cell': {
    'a tick in 2': '1 tick in 2',
    'a tick in 1': '1 tick in 1',
    'none reckoned with': 'assumes no drift',
    'a tick in 2 reckoned with': 'assumes 1 tick in 2',
    'it looks at its lease': 'lease checked',
    'it does not': 'lease not checked',
    'it does, but clocks drift more than it reckons with': 'lease checked, drift exceeds the bound',
  },
  'consumer-offsets': {
    'commit before the work': 'commit before processing',
    'commit after the work': 'commit after processing',
    'the same, producer without sequence numbers': 'one transaction, non-idempotent producer',
    'effect twice': 'duplicate effect',
    'effect missing': 'missing effect',
  },
  sqs: {
    'fifo, work longer than the visibility timeout': 'fifo, visibility timeout exceeded',
    'done once': 'processed at most once',
    'done at all': 'eventually processed',
  },
  partitioning: {
    'rising keys': 'increasing keys',
  },
  'time-to-live': {
    'old answer after the purge': 'stale response after the purge',
  },
  'rate-limit': {
    'sliding log, counted by each node': 'sliding log, per-node counters',
    'more than the limit': 'limit exceeded',
  },
}

/** Returns whether the table has the `stores` columns. Compares variants by identity, because other models may use the same column names. */
export function hasCellLabels(table: Table): boolean {
  return Object.entries(storeColumns).every(([name, { variants }]) => table.columns[name]?.variants === variants)
}

function findLabels(table: Table, column: string): ColumnLabels | undefined {
  return hasCellLabels(table) ? columnLabels[column] : undefined
}

export function headingLabel(model: string, name: string): string {
  const labels = Object.hasOwn(headingLabels, model) ? (headingLabels[model] ?? {}) : {}
  return Object.hasOwn(labels, name) ? (labels[name] as string) : name
}

export function columnHeading(model: string, table: Table, column: string): string {
  return findLabels(table, column)?.heading ?? headingLabel(model, column)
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

/** Returns the result of `table` with display labels in place of its headings, column descriptions and cell values. */
export function applyDisplayLabels(result: TableResult, table: Table): TableResult {
  const { model } = result
  const rows = result.rows.map((row) => ({ ...row, name: headingLabel(model, row.name) }))
  const columns = result.columns.map((column) => ({
    ...column,
    name: columnHeading(model, table, column.name),
    sentence: columnDescription(table, column.name) ?? column.sentence,
  }))
  const cells = result.cells.map((cell) => ({
    ...cell,
    row: headingLabel(model, cell.row),
    column: columnHeading(model, table, cell.column),
    word: cellLabel(table, cell.column, cell.word),
    expected: cellLabel(table, cell.column, cell.expected),
  }))
  return { ...result, rows, columns, cells }
}

/** Returns the definitions of the display labels that occur in `labels`. */
export function findCellDefinitions(labels: readonly (string | null)[]): readonly LegendEntry[] {
  return cellDefinitions.filter(({ name }) => labels.includes(name))
}
