/**
 * Converts a table with one row per operation, or per event, to events. The whole table is read and validated first, because its rows may
 * be in any order and the meaning of a column shows only in all of them. Each event is created when it is consumed.
 */
import { basename } from 'node:path'
import { showValue, type Value } from '../../../core/value.ts'
import { memoizeByText, reportsFailure } from '../../../properties/outcome-fields.ts'
import { type FieldMap, findCode, formatMapOption } from '../field-map.ts'
import { Intervals } from '../intervals.ts'
import { type Caller, ProcessLanes } from '../process-lanes.ts'
import { type RawEvent, rawEvent } from '../raw-event.ts'
import type { ReadNotes } from '../read-notes.ts'
import type { TimeUnit } from '../time-unit.ts'
import { isQuery, type RowCall, type RowCalls, readCalls, readOperationNames } from './row-calls.ts'
import { parseCanonicalNumber } from './row-cells.ts'
import { type RowLayout, resolveLayout } from './row-layout.ts'
import { type RowOutcome, RowOutcomes } from './row-outcomes.ts'
import { isBlank, type RowIndex, type RowTable } from './row-table.ts'
import { readIntervals, toEventTime } from './row-times.ts'
import { findTransactionColumn, groupStatements, normalizeStatement, type RowOperation } from './row-transactions.ts'
import { joinVersions } from './row-versions.ts'

export interface RowEvents {
  readonly events: Iterable<RawEvent>
  /** Whether the times have been converted to nanoseconds. Otherwise their unit is still unknown. */
  readonly areNanoseconds: boolean
}

/**
 * Converts the rows of a table to the events of a history.
 * @throws HistoryError that shows the option to add, if a column or a code has no certain meaning
 */
export function readRowEvents(table: RowTable, map: FieldMap, timeUnit: TimeUnit | undefined, notes: ReadNotes): RowEvents {
  if (table.rows.length === 0) throw table.source.refuse(table.line, 1, 'found no rows, expected one for each operation')
  const layout = resolveLayout(table, map, notes)
  const outcomes = layout.outcomes.map(([name, path]) => [
    /err|exception/i.test(name) ? 'error' : /found|exist/i.test(name) ? 'found' : 'status',
    path,
  ])
  const { duration, ...paths } = layout.paths
  const hasDuration = duration !== undefined && !Object.keys(map).some((name) => name.startsWith('duration'))
  notes.map ??= { ...paths, ...(hasDuration && { duration }), ...Object.fromEntries(outcomes), ...map }
  for (const name of ['cells', 'empty'])
    if (name in map && !table.isUntyped) notes.warn(name, () => `The entry ${name} of --map has no effect: JSON values have types.`)
  if ('rows' in map && table.isUntyped) notes.warn('rows', () => 'The entry rows of --map has no effect: a CSV file has no lists.')
  const names = readOperationNames(table, paths.f as string, map, notes)
  const transaction = findTransactionColumn(table, layout, names, notes)
  if (transaction !== undefined) {
    if (paths.type !== undefined || paths.key === undefined)
      throw table.source.refuse(
        table.line,
        1,
        `grouping by ${transaction} needs one row for each statement, with a key, a start and an end`,
      )
    const grouped = { ...layout, paths: { ...layout.paths, transaction }, others: layout.others.filter((path) => path !== transaction) }
    const statements = names.map(normalizeStatement)
    notes.map = { ...notes.map, transaction }
    return splitOperations({ table, layout: grouped, map, notes, timeUnit }, readCalls(table, grouped, statements, map, notes))
  }
  if (paths.affected !== undefined)
    throw table.source.refuse(table.line, 1, `${formatMapOption({ affected: paths.affected })} applies only to transactions; remove it`)
  const calls = readCalls(table, layout, names, map, notes)
  if (layout.paths.type !== undefined) return convertEvents({ table, layout, map, notes, timeUnit }, calls)
  const joined = joinVersions(table, layout, calls, map, notes)
  return splitOperations({ table, layout: joined.layout, map, notes, timeUnit }, joined.calls)
}

interface RowContext {
  readonly table: RowTable
  readonly layout: RowLayout
  readonly map: FieldMap
  readonly notes: ReadNotes
  readonly timeUnit: TimeUnit | undefined
}

/** Adds the position of a row and the text of one of its times to an event, if the consumer wants them. */
function withSource(event: RawEvent, { table, notes }: RowContext, row: RowIndex, path: string | undefined, hasUnit: boolean): RawEvent {
  if (!notes.context.keepsSources) return event
  const time = table.isFilled(row, path) ? String(table.read(row, path)).trim() : undefined
  return { ...event, source: { line: table.lineOf(row), column: table.columnOf(row), time, hasUnit } }
}

function createEvent({ table, layout }: RowContext, { row, f, key }: RowCall, others?: Map<string, Value>): RawEvent {
  const event = rawEvent(table.lineOf(row), table.columnOf(row))
  event.f = f
  event.key = key
  event.others = others
  for (const path of layout.others) {
    const cell = table.read(row, path)
    if (isBlank(cell)) continue
    if (/^node$/i.test(path) && typeof cell !== 'object') event.node = String(cell)
    else {
      event.others ??= new Map()
      event.others.set(path, table.isUntyped ? parseCanonicalNumber(cell as string) : cell)
    }
  }
  return event
}

/** Splits each row, or each transaction, into an invocation and a completion, and returns them in chronological order. */
function splitOperations(context: RowContext, calls: RowCalls): RowEvents {
  const { table, layout, map, notes, timeUnit } = context
  const { intervals, hasUnit } = readIntervals(table, layout, map, timeUnit)
  const outcomes = new RowOutcomes(table, layout, map, notes, calls.names)
  const completionOf = ({ row, f, input, output, isAnswered }: RowCall): Pick<RowOperation, 'type' | 'fields'> => {
    const hasFailed =
      !isQuery(f) && typeof output === 'string' && output !== input && !notes.context.hasCustomSpec && reportsFailure(output)
    const { type, fields }: RowOutcome = isAnswered ? { type: 'ok', fields: [] } : outcomes.read(row, f, hasFailed ? output : null)
    if (intervals.hasEnd(row)) return { type: type ?? 'ok', fields }
    if (type === 'ok' && fields.length === 0) throw table.refuse(row, `found a ${f} that succeeded but has no end time; add the time`)
    if (type === null)
      notes.limitScope(
        'row without an end',
        () => `Operations without an end time, as at ${table.placeOf(row)}, may or may not have taken effect.`,
      )
    return { type: type === 'fail' ? 'fail' : 'info', fields }
  }
  const operationAt = (row: RowIndex): RowOperation => {
    const call = calls.at(row)
    const { client, f, key, input, output, hasResult = false } = call
    const { start, end } = intervals.at(row)
    const { type, fields } = completionOf(call)
    return { row, client, f, key, input, output, hasResult, start, end, type, fields }
  }
  const latestRows = new Map<Value, RowIndex>()
  const unsortedClients = new Set<Value>()
  // A streaming consumer may stop early, so errors and ambiguities must be found now.
  for (const row of table.rows) {
    const call = calls.at(row)
    completionOf(call)
    const { client } = call
    if (isBlank(client))
      notes.limitScope(
        'row without a client',
        () => `Operations without a client, as at ${table.placeOf(row)}, are ordered only by their times.`,
      )
    if (intervals.compareStarts(row, latestRows.get(client) ?? row) < 0) unsortedClients.add(client)
    latestRows.set(client, row)
  }
  const emit = (others: readonly string[], order: Iterable<number>, at: (index: number) => RowOperation): RowEvents => ({
    events: emitEvents({ ...context, layout: { ...layout, others } }, order, at, unsortedClients, hasUnit),
    areNanoseconds: hasUnit,
  })
  const byStart = intervals.sortByStart()
  if (layout.paths.transaction === undefined) return emit(layout.others, intervals.listEvents(byStart), operationAt)
  const transactions = groupStatements(table, layout, Array.from(byStart, operationAt), map, notes)
  const transactionAt = (index: number): RowOperation => transactions[index] as RowOperation
  return emit([], new Intervals(transactions.length, transactionAt).listEvents([...transactions.keys()]), transactionAt)
}

/**
 * Yields the invocations and completions of the rows' operations in the given order.
 * @param order 2i for the invocation of operation i, and 2i + 1 for its completion
 * @param unsortedClients the clients whose rows are not in the order of their start times
 */
function* emitEvents(
  context: RowContext,
  order: Iterable<number>,
  operationAt: (index: number) => RowOperation,
  unsortedClients: ReadonlySet<Value>,
  hasUnit: boolean,
): Generator<RawEvent, void, undefined> {
  const file = basename(context.table.source.file)
  const { paths } = context.layout
  const lanes = new ProcessLanes()
  const pending = new Map<number, { readonly operation: RowOperation; readonly process: number | string }>()
  for (const step of order) {
    const index = step >> 1
    const invoked = pending.get(index)
    const operation = invoked?.operation ?? operationAt(index)
    const { row, client, input, output, start, end, type, fields } = operation
    if (invoked === undefined) {
      // Only the order of the rows can order two operations of one client that take no time.
      const busyUntil = type === 'info' ? null : (end ?? start) + (end === start && unsortedClients.has(client) ? 1n : 0n)
      const caller: Caller = isBlank(client) ? { process: `${file}#${row + 1}` } : lanes.assign(client, start, busyUntil)
      pending.set(index, { operation, process: caller.process })
      const call = withSource(createEvent(context, operation), context, row, paths.start ?? paths.time, hasUnit)
      yield Object.assign(call, caller, { type: 'invoke', value: input, time: toEventTime(start, hasUnit) })
      continue
    }
    pending.delete(index)
    if (end === null && type === 'info') continue
    // An indeterminate transaction has read its results, which count if it turns out to have committed.
    const hasResult = type === 'ok' || (type === 'info' && paths.transaction !== undefined)
    const completion = createEvent(context, operation, fields.length === 0 ? undefined : new Map(fields))
    yield Object.assign(withSource(completion, context, operation.lastRow ?? row, paths.end, hasUnit), {
      process: invoked.process,
      type,
      value: hasResult ? output : input,
      time: toEventTime(end ?? start, hasUnit),
    })
  }
}

/** Converts rows that are already invocations and completions. */
function convertEvents(context: RowContext, calls: RowCalls): RowEvents {
  const { table, layout, map, timeUnit } = context
  const times = layout.paths.time === undefined ? null : readIntervals(table, layout, map, timeUnit)
  const typeOfCode = memoizeByText((code) => findCode(map, 'type', code) ?? code.toLowerCase().replace(/^:/, ''))
  const codeAt = (row: RowIndex): string => String(table.read(row, layout.paths.type))
  for (const row of table.rows) {
    calls.at(row)
    const code = codeAt(row)
    const type = typeOfCode(code)
    if (/^(?:invoke|ok|fail|info)$/.test(type)) continue
    const option = formatMapOption({ [`type.${code}`]: /invo|call|start|begin|req|send/.test(type) ? 'invoke' : 'ok' })
    const remedy = `add ${option} if that is right (the types are invoke, ok, fail and info)`
    throw table.refuse(row, `the meaning of the type ${showValue(code, 40)} is unknown; ${remedy}`)
  }
  function* convertRows(): Generator<RawEvent, void, undefined> {
    for (const row of table.rows) {
      const call = calls.at(row)
      const type = typeOfCode(codeAt(row))
      const outcomes = layout.outcomes.map(([name, path]) => [name, table.read(row, path)] as const).filter(([, cell]) => !isBlank(cell))
      const event = createEvent(context, call, outcomes.length === 0 ? undefined : new Map(outcomes))
      yield Object.assign(withSource(event, context, row, layout.paths.time, times?.hasUnit === true), {
        process: isBlank(call.client) ? undefined : call.client,
        type,
        value: type === 'invoke' ? call.input : call.output,
        time: times === null ? undefined : toEventTime(times.intervals.at(row).start, times.hasUnit),
      })
    }
  }
  return { events: convertRows(), areNanoseconds: times?.hasUnit === true }
}
