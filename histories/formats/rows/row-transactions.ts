/** Groups the rows of a log with one row per statement into transactions. */
import { equal, keyOf, showValue, type Value } from '../../../core/value.ts'
import type { Completion } from '../../../properties/index.ts'
import { classifyField, failedComparisonFlag } from '../../../properties/outcome-fields.ts'
import { type FieldMap, formatMapOption } from '../field-map.ts'
import type { ExactInterval } from '../intervals.ts'
import type { ReadNotes } from '../read-notes.ts'
import type { RowCall } from './row-calls.ts'
import { createLabelReader } from './row-cells.ts'
import { hasRepeatedCells, type RowLayout } from './row-layout.ts'
import { guessField, isObjectName, isTransactionControl, isTransactionEnd } from './row-names.ts'
import { isBlank, type RowIndex, type RowTable } from './row-table.ts'

/** A row with its times and outcome. */
export interface RowOperation extends RowCall, ExactInterval {
  readonly type: Completion
  /** The row of a transaction's last statement. */
  readonly lastRow?: RowIndex
  /** The fields that `CompletionOutcomes` still has to interpret. */
  readonly fields: readonly (readonly [name: string, value: Value])[]
}

/** Elle's step for each statement. */
const stepNames: ReadonlyMap<string, string> = new Map([
  ['read', 'r'],
  ['get', 'r'],
  ['write', 'w'],
  ['put', 'w'],
  ['append', 'append'],
  ['delete', 'delete'],
])

const sqlNames: ReadonlyMap<string, string> = new Map([
  ['select', 'read'],
  ['update', 'write'],
  ['insert', 'write'],
])

/** Converts SQL's name of a statement to that of the operation, whose argument and result are then read as in any table. */
export function normalizeStatement(f: string): string {
  return sqlNames.get(f) ?? f
}

/** Returns the column that groups the rows: the mapped one, or one that is named like it and groups statements. */
export function findTransactionColumn(table: RowTable, layout: RowLayout, names: readonly string[], notes: ReadNotes): string | undefined {
  if (layout.paths.transaction !== undefined) return layout.paths.transaction
  const path = layout.others.find((name) => guessField(name) === 'transaction')
  if (path === undefined || notes.context.checksOperations || layout.paths.key === undefined || layout.paths.type !== undefined)
    return undefined
  if (!names.some((f) => stepNames.has(normalizeStatement(f)))) return undefined
  return hasRepeatedCells(table, path) ? path : undefined
}

/**
 * Returns one `txn` operation for each client and ID. A row without an ID is a transaction of its own. A transaction ends at its commit
 * or rollback, after which its ID may be used again.
 * @param rows in the order of their start times
 * @throws HistoryError for an operation that is not a statement, or statements of one transaction that overlap
 */
export function groupStatements(
  table: RowTable,
  layout: RowLayout,
  rows: readonly RowOperation[],
  map: FieldMap,
  notes: ReadNotes,
): RowOperation[] {
  const path = layout.paths.transaction as string
  const idAt = createLabelReader(table, path, map, notes)
  const statements = qualifyKeys(table, layout.others, rows, notes)
  const groups: RowOperation[][] = []
  const open = new Map<string, RowOperation[]>()
  const clients = new Map<string, Value>()
  for (const statement of statements) {
    const { row, client, f, start } = statement
    const refuse = (message: string): Error => table.refuse(row, message)
    if (!stepNames.has(f) && !isTransactionControl(f)) {
      const options = `${formatMapOption({ [`f.${f}`]: 'NAME' })} or ${formatMapOption({ ignore: path })}`
      throw refuse(`found a ${f} in a transaction, expected read, write, insert, delete, append, begin, commit or rollback; add ${options}`)
    }
    const id = idAt(row)
    const name = keyOf([client, id])
    const group = (isBlank(id) ? undefined : open.get(name)) ?? []
    const previous = group.at(-1)
    if (previous === undefined) groups.push(group)
    else if (previous.type !== 'info' && start < (previous.end ?? start))
      throw refuse(
        `found a ${f} that overlaps line ${table.lineOf(previous.row)} in the transaction ${showValue(id, 40)}; correct its times or ID`,
      )
    if (!isBlank(id) && keyOf(clients.get(keyOf(id)) ?? client) !== keyOf(client))
      notes.warn('shared transaction', () => `Rows with the same ${path} and different clients were read as different transactions.`)
    if (id !== client && typeof id === 'string' && /^T\d+$/.test(id))
      notes.warn('transaction labels', () => `The labels T1, T2 and so on in proofs are not the IDs in ${path}.`)
    clients.set(keyOf(id), client)
    group.push(statement)
    if (isTransactionEnd(f)) open.delete(name)
    else open.set(name, group)
  }
  const logsCommits = statements.some(({ f }) => f === 'commit')
  if (!logsCommits)
    notes.limitScope('no commits', () => 'The log has no commit rows, so each transaction was assumed to commit with its last statement.')
  const changedNothing = findUnchanged(table, layout, statements, notes)
  return groups.map((group) => joinStatements(group, changedNothing, logsCommits && table.isFilled((group[0] as RowOperation).row, path)))
}

/**
 * Adds a column such as `table` to the keys of statements, if it is read as a part of the key. The other columns belong to single
 * statements, and a transaction has none.
 */
function qualifyKeys(
  table: RowTable,
  columns: readonly string[],
  statements: readonly RowOperation[],
  notes: ReadNotes,
): readonly RowOperation[] {
  const steps = statements.filter(({ f }) => stepNames.has(f))
  const qualifiers = columns.filter((path) => {
    if (statements.some(({ row }) => table.isFilled(row, path))) notes.ignoreField(path)
    const other = isObjectName(path) && steps.find(({ row }) => !equal(table.read(row, path), table.read(steps[0]?.row ?? row, path)))
    return (
      other &&
      notes.raise(`key ${path}`, () => ({
        place: table.placeOf(other.row),
        question: `whether the field ${path} is a part of the key`,
        remedy: `include it in the key if it is, otherwise add ${formatMapOption({ ignore: path })}`,
        threatens: 'both',
      }))
    )
  })
  if (qualifiers.length === 0) return statements
  return statements.map((one) => ({ ...one, key: [...qualifiers.map((path) => table.read(one.row, path)), one.key ?? null] }))
}

/** Returns the updates that succeeded but matched no row: they report a missing key or no affected rows, or return 0 while others return 1. */
function findUnchanged(
  table: RowTable,
  layout: RowLayout,
  statements: readonly RowOperation[],
  notes: ReadNotes,
): ReadonlySet<RowOperation> {
  const updates = statements.filter(({ f, type }) => type === 'ok' && (stepNames.get(f) ?? 'r') !== 'r')
  const reads = statements.filter(({ f }) => stepNames.get(f) === 'r')
  const counted = updates.filter(({ hasResult }) => hasResult)
  // Go leaves the result of an operation that has none at zero.
  const counting = new Set(counted.filter(({ output }) => output === 1 || output === true).map(({ f }) => f))
  const zeros = counted.filter(({ output }) => output === 0 || output === false)
  const empty = zeros.filter(({ f }) => counting.has(f))
  if (empty.length < zeros.length && layout.paths.affected === undefined)
    notes.limitScope(
      'zero results',
      () =>
        'Updates that returned 0 were read as writes, because none returned 1. If 0 counts the matched rows, log it in a column of its own and add --map affected=COLUMN.',
    )
  const unchanged = new Set([...empty, ...updates.filter(reportsMissing), ...findUnaffected(table, layout, updates, reads, notes)])
  if (unchanged.size > 0)
    notes.limitScope('unchanged', () => 'Updates and deletes that matched no row were left out of their transactions.')
  return unchanged
}

/**
 * Returns the updates whose count of affected rows is zero. An unmapped column may hold that count if its name says so, or if it has a count
 * in every update and in no read.
 */
function findUnaffected(
  table: RowTable,
  { paths, others }: RowLayout,
  updates: readonly RowOperation[],
  reads: readonly RowOperation[],
  notes: ReadNotes,
): RowOperation[] {
  const findZeros = (path: string): RowOperation[] =>
    updates.filter(({ row }) => /^(?:0(?:\.0+)?|false)$/i.test(String(table.read(row, path))))
  const isCount = (row: RowIndex, path: string): boolean => /^(?:\d+(?:\.0+)?|true|false)$/i.test(String(table.read(row, path)))
  const { affected } = paths
  if (affected !== undefined) {
    const wrong = updates.find(({ row }) => table.isFilled(row, affected) && !isCount(row, affected))
    if (wrong === undefined) return findZeros(affected)
    throw table.refuse(
      wrong.row,
      `found the ${affected} ${showValue(table.read(wrong.row, affected), 40)}, expected a number of rows; correct it`,
    )
  }
  return others.flatMap((path) => {
    const zeros = findZeros(path)
    const [first] = zeros
    const looksLikeCount = (): boolean =>
      zeros.length < updates.length && updates.every(({ row }) => isCount(row, path)) && !reads.some(({ row }) => table.isFilled(row, path))
    if (first === undefined || !(failedComparisonFlag(path) === false || looksLikeCount())) return []
    const isAffected = notes.raise(`affected ${path}`, () => ({
      place: table.placeOf(first.row),
      question: `whether ${path}: ${String(table.read(first.row, path))} means that a ${first.f} matched no row`,
      remedy: `add ${formatMapOption({ affected: path })} or ${formatMapOption({ ignore: path })}`,
      threatens: 'both',
    }))
    return isAffected ? zeros : []
  })
}

function reportsMissing({ fields }: RowOperation): boolean {
  return fields.some(([name, value]) => classifyField(name, value) === 'missing')
}

/**
 * Combines the statements of one transaction into a single operation.
 * @param needsCommit whether the transaction's outcome is unknown without a commit row
 */
function joinStatements(statements: readonly RowOperation[], unchanged: ReadonlySet<RowOperation>, needsCommit: boolean): RowOperation {
  const [first, last] = [statements[0], statements.at(-1)] as [RowOperation, RowOperation]
  const isCommitted = last.f === 'commit' && last.type === 'ok'
  const has = (type: Completion): boolean => statements.some((statement) => statement.type === type)
  // Some databases commit the other statements after one has failed, and others roll back while acknowledging the commit.
  const isUncertain = has('info') || (isCommitted && has('fail')) || (needsCommit && !isTransactionEnd(last.f) && !has('fail'))
  const isAborted = (isTransactionEnd(last.f) && last.f !== 'commit') || last.type === 'fail'
  const type = isAborted ? 'fail' : isUncertain ? 'info' : has('fail') ? 'fail' : 'ok'
  // A read without a result shows nothing, and a failed write belongs only to an aborted transaction.
  const steps = statements.filter(
    (one) =>
      stepNames.has(one.f) &&
      !unchanged.has(one) &&
      (one.type === 'ok' || (stepNames.get(one.f) !== 'r' && (one.type === 'info' || type === 'fail'))),
  )
  const listSteps = (hasResults: boolean): Value =>
    steps.map((step) => {
      const { key = null, input = null, output = null } = step
      const name = stepNames.get(step.f) as string
      if (name === 'delete') return [name, key]
      return [name, key, name !== 'r' ? input : hasResults && !reportsMissing(step) ? output : null]
    })
  const end = last.end ?? last.start
  return { ...first, f: 'txn', key: undefined, input: listSteps(false), output: listSteps(true), end, lastRow: last.row, type, fields: [] }
}
