/**
 * Converts a table with one row per operation, or per event, to events. The whole table is read first, because its rows may be in any order
 * and the meaning of a column shows only in all of them.
 */
import { basename } from 'node:path'
import { equal, showValue, type Value } from '../../core/value.ts'
import { isLookupName, memoizeByText, reportsFailure } from '../../properties/outcome-fields.ts'
import { noArgument } from '../../properties/signature.ts'
import { classifyVersionField, isZeroValue } from '../../properties/specs/versioned-values.ts'
import { type FieldMap, findCode, formatMapOption } from './field-map.ts'
import { assignProcess, neverReturned } from './porcupine-json.ts'
import { type RawEvent, rawEvent } from './raw-event.ts'
import type { ReadNotes } from './read-notes.ts'
import { createCellParser, parseCanonicalNumber } from './row-cells.ts'
import { type RowLayout, resolveLayout } from './row-layout.ts'
import { normalizeOperation } from './row-names.ts'
import { type RowOutcome, RowOutcomes } from './row-outcomes.ts'
import { findCell, type HistoryRow, isBlank, type RowTable, readCell } from './row-table.ts'
import { type RowInterval, readIntervals, toEventTime } from './row-times.ts'
import { findTransactionColumn, groupStatements, isTransactionControl, type RowOperation } from './row-transactions.ts'
import { joinVersions } from './row-versions.ts'
import type { TimeUnit } from './time-unit.ts'

export interface RowEvents {
  readonly events: Iterable<RawEvent>
  /** Whether the times have been converted to nanoseconds. Otherwise their unit is still unknown. */
  readonly areNanoseconds: boolean
}

/** The fields of a row other than its times and outcome. */
interface RowCall {
  readonly row: HistoryRow
  readonly client: Value
  readonly f: string
  readonly key: Value | undefined
  /** This and `output` are undefined if the file has no column for them. */
  readonly input: Value | undefined
  readonly output: Value | undefined
  /** Whether `output` already holds the meaning of the row's status. */
  readonly isAnswered?: boolean
}

/** @throws HistoryError that shows the option to add, if a column or a code has no certain meaning */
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
    const statements = names.map((f) => (f === 'select' ? 'read' : f === 'update' ? 'write' : f))
    notes.map = { ...notes.map, transaction }
    return splitOperations({ table, layout: grouped, map, notes, timeUnit }, readCalls(table, grouped, statements, map, notes))
  }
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

/** Whether an operation has a result but no argument, so that a lone `value` column holds its result. */
const isQuery = memoizeByText((f) => isLookupName(f) || /^(?:drain|generate|next)$/.test(f))

function readCalls(table: RowTable, layout: RowLayout, names: readonly string[], map: FieldMap, notes: ReadNotes): RowCall[] {
  const { rows, source } = table
  const { paths } = layout
  const cellOf = (row: HistoryRow, path: string | undefined): Value => (path === undefined ? null : readCell(row, path))
  const labelOf = (cell: Value): Value => (table.isUntyped && typeof cell === 'string' ? parseCanonicalNumber(cell) : cell)
  const queries = rows.filter((_, i) => isQuery(names[i] as string))
  const updates = rows.filter((_, i) => !isQuery(names[i] as string))
  const isFilled = (some: readonly HistoryRow[], path: string | undefined): boolean => some.some((row) => !isBlank(cellOf(row, path)))
  const resultPath = isFilled(queries, paths.output) ? paths.output : (paths.value ?? paths.output)
  const findFunctions = (path: string | undefined): Set<string> =>
    new Set(names.filter((_, i) => !isBlank(cellOf(rows[i] as HistoryRow, path))))
  const [inputFunctions, resultFunctions] = [findFunctions(paths.input), findFunctions(paths.output)]
  const argumentPathOf = (f: string): string | undefined => (inputFunctions.has(f) ? paths.input : (paths.value ?? paths.input))
  if (queries.length > 0 && !isFilled(queries, resultPath)) {
    const unused = [...layout.others, ...(paths.input === undefined ? [] : [paths.input])].filter((path) => isFilled(queries, path))
    // Versions are read back as values are, but mapping their column would hide them from the specification.
    const unversioned = unused.filter((path) => classifyVersionField(path) === null)
    const filled = unversioned.length > 0 ? unversioned : unused
    const onlyInQueries = filled.find((path) => !isFilled(updates, path))
    const proposal = onlyInQueries ?? (resultPath === undefined ? (proposeValueColumn(rows, queries, filled) ?? 'COLUMN') : undefined)
    if (proposal !== undefined && map['output'] === undefined) {
      const option = formatMapOption({
        [onlyInQueries === undefined && (paths.value ?? paths.input) === undefined ? 'value' : 'output']: proposal,
      })
      throw source.refuse(table.line, 1, `no column is known to hold the results of reads; add ${option} if that is right`)
    }
  }
  const parse = createCellParser(table, map, notes, {
    written: new Set(names.flatMap((f, i) => (isQuery(f) ? [] : [cellOf(rows[i] as HistoryRow, argumentPathOf(f))]))),
    appendsText:
      paths.transaction === undefined &&
      names.includes('append') &&
      paths.key !== undefined &&
      !queries.some((row) => String(cellOf(row, resultPath))[0] === '['),
  })
  const hasKeys = isFilled(rows, paths.key)
  const custom = notes.context.hasCustomSpec ? notes.context.spec : undefined
  /** A custom specification gets a result of null as it is, and not the argument instead. */
  const hasResult = (f: string): boolean =>
    resultFunctions.has(f) ||
    (paths.output !== undefined && argumentPathOf(f) === paths.input && (custom?.results?.has(f) || custom?.observers.has(f)) === true)
  /** Go writes the zero value as the argument of an operation that takes none. */
  const dropUnused = (f: string, argument: Value | undefined): Value | undefined => {
    if (argument === undefined || !isZeroValue(argument)) return argument
    const { spec } = notes.context
    const takesNone =
      spec === undefined ? (f === 'get' || f === 'delete' ? hasKeys : isQuery(f)) : spec.signatures?.[f]?.takes === noArgument
    return takesNone ? null : argument
  }
  return rows.map((row, i): RowCall => {
    const f = names[i] as string
    const argumentPath = argumentPathOf(f)
    const used = isQuery(f) ? [argumentPath, resultPath] : [argumentPath, paths.output, f === 'cas' ? paths.expected : undefined]
    for (const path of [paths.value, paths.expected]) {
      const cell = cellOf(row, path)
      if (path !== undefined && !isBlank(cell) && !used.some((other) => equal(cell, cellOf(row, other)))) notes.ignoreField(path)
    }
    const read = (path: string | undefined): Value | undefined => (path === undefined ? undefined : parse(readCell(row, path), row))
    const needsKey = hasKeys && paths.type === undefined && !(paths.transaction !== undefined && isTransactionControl(f))
    if (needsKey && isBlank(cellOf(row, paths.key)) && (table.isUntyped || cellOf(row, paths.key) === null))
      throw source.refuse(row.line, row.column, `found a ${f} without a ${paths.key}, but other rows have one; add it`)
    const key = hasKeys && cellOf(row, paths.key) !== (table.isUntyped ? '' : null) ? labelOf(cellOf(row, paths.key)) : undefined
    const client = labelOf(cellOf(row, paths.process))
    if (isQuery(f)) {
      const output = read(resultPath)
      const input = argumentPath === resultPath || isBlank(cellOf(row, argumentPath)) ? null : dropUnused(f, read(argumentPath))
      return { row, client, f, key, input: custom === undefined && equal(input, output) ? null : input, output }
    }
    if (/^(?:write|put|append|enqueue|push)$/.test(f) && paths.type === undefined) {
      if (argumentPath === undefined) {
        const option = formatMapOption({ input: proposeValueColumn(rows, updates, layout.others) ?? 'COLUMN' })
        throw source.refuse(row.line, row.column, `no column is known to hold the argument of ${f}; add ${option} if that is right`)
      }
      if (findCell(row, argumentPath) === undefined)
        throw source.refuse(row.line, row.column, `found a ${f} without a ${argumentPath}; add its argument, even if it is null or zero`)
      if (table.isUntyped && cellOf(row, argumentPath) === '' && map['empty'] === undefined)
        throw source.refuse(
          row.line,
          1,
          `found a ${f} with an empty ${argumentPath}; add --map empty=null, or --map empty=text if it is ""`,
        )
    }
    const argument = dropUnused(f, read(argumentPath))
    const input = f === 'cas' && paths.expected !== undefined ? [read(paths.expected) ?? null, argument ?? null] : argument
    // Without a result, the completion repeats the argument, as in Jepsen.
    return { row, client, f, key, input, output: hasResult(f) ? read(paths.output) : input }
  })
}

/** Proposes the column in which `some` rows most often repeat a cell of the other rows, as reads repeat the values of writes. */
function proposeValueColumn(rows: readonly HistoryRow[], some: readonly HistoryRow[], columns: readonly string[]): string | undefined {
  const chosen = new Set(some)
  const scores = columns.map((path) => {
    const cells = new Set(some.map((row) => readCell(row, path)).filter((cell) => !isBlank(cell)))
    const shared = new Set(rows.filter((row) => !chosen.has(row) && cells.has(readCell(row, path))).map((row) => readCell(row, path)))
    return { path, score: shared.size }
  })
  return scores.sort((a, b) => a.score - b.score).at(-1)?.path
}

function readOperationNames({ rows, source }: RowTable, path: string, map: FieldMap, notes: ReadNotes): string[] {
  const { hasCustomSpec } = notes.context
  const spell = (code: string): string => (hasCustomSpec ? code : normalizeOperation(code))
  // Errors show the normalized name, so an entry may use it too.
  const nameOf = memoizeByText((code) => findCode(map, 'f', code) ?? findCode(map, 'f', spell(code)) ?? spell(code))
  const codes = rows.map((row) => {
    const cell = readCell(row, path)
    if (isBlank(cell) || typeof cell === 'object')
      throw source.refuse(row.line, row.column, `found the ${path} ${showValue(cell, 40)}, expected an operation such as read; correct it`)
    return String(cell)
  })
  const distinct = [...new Set(codes)]
  const unknown = hasCustomSpec ? [] : distinct.filter((code) => /^(?:\d+|.?)$/.test(nameOf(code))).sort()
  const row = rows[codes.findIndex((code) => unknown.includes(code))]
  if (row !== undefined) {
    const proposals: FieldMap = { r: 'read', w: 'write', g: 'get', p: 'put', d: 'delete', c: 'cas' }
    const entries = unknown.slice(0, 10).map((code) => [`f.${code}`, proposals[code.toLowerCase()] ?? 'NAME'])
    const remedy = `add ${formatMapOption(Object.fromEntries(entries))}, with names such as read, write or cas`
    throw source.refuse(row.line, row.column, `the column ${path} has codes instead of the names of operations; ${remedy}`)
  }
  for (const name of Object.keys(map))
    if (name.startsWith('f.') && !distinct.some((code) => [code.toLowerCase(), spell(code)].includes(name.slice(2).toLowerCase())))
      notes.warn(name, () => `The entry ${name} of --map has no effect: no row of ${source.file} has that operation.`)
  const renamed = distinct.filter((code) => nameOf(code) !== code.toLowerCase() && findCode(map, 'f', code) === undefined)
  notes.map = { ...notes.map, ...Object.fromEntries(renamed.slice(0, 10).map((code) => [`f.${code}`, nameOf(code)])) }
  return codes.map(nameOf)
}

/** The columns without a field. It does not refer to the table, so that the rows can be released. */
interface OtherColumns {
  readonly paths: readonly string[]
  readonly isUntyped: boolean
}

function createEvent({ paths, isUntyped }: OtherColumns, { row, f, key }: RowCall, fields: Partial<RawEvent>): RawEvent {
  const event = Object.assign(rawEvent(row.line, row.column), fields)
  event.f = f
  event.key = key
  for (const path of paths) {
    const cell = readCell(row, path)
    if (isBlank(cell)) continue
    event.others ??= new Map()
    event.others.set(path, isUntyped ? parseCanonicalNumber(cell as string) : cell)
  }
  return event
}

const noFields: RowOperation['fields'] = []

function compareTimes(a: bigint, b: bigint): number {
  return a < b ? -1 : a > b ? 1 : 0
}

/** Splits each row, or each transaction, into an invocation and a completion, and returns them in chronological order. */
function splitOperations(context: RowContext, calls: readonly RowCall[]): RowEvents {
  const { table, layout, map, notes, timeUnit } = context
  const { intervals, hasUnit } = readIntervals(table, layout, map, timeUnit)
  const outcomes = new RowOutcomes(table, layout, map, notes, calls)
  const rows = calls.map(({ row, client, f, key, input, output, isAnswered }, i): RowOperation => {
    const { start, end } = intervals[i] as RowInterval
    const place = (): string => `${table.source.file}:${row.line}`
    const hasFailed =
      !isQuery(f) && typeof output === 'string' && output !== input && !notes.context.hasCustomSpec && reportsFailure(output)
    const outcome: RowOutcome = isAnswered ? { type: 'ok', fields: [] } : outcomes.read(row, f, hasFailed ? output : null)
    if (end === null && outcome.type === 'ok' && outcome.fields.length === 0)
      throw table.source.refuse(row.line, row.column, `found a ${f} that succeeded but has no end time; add the time`)
    const type = end === null && outcome.type !== 'fail' ? 'info' : (outcome.type ?? 'ok')
    if (end === null && outcome.type === null)
      notes.warn('row without an end', () => `Operations without an end time, as at ${place()}, may or may not have taken effect.`)
    if (isBlank(client))
      notes.warn('row without a client', () => `Operations without a client, as at ${place()}, are ordered only by their times.`)
    return { row, client, f, key, input, output, start, end, type, fields: outcome.fields.length === 0 ? noFields : outcome.fields }
  })
  const unsortedClients = findUnsortedClients(rows)
  const numbers = new Map<HistoryRow, number>()
  for (const [i, { row, client }] of rows.entries()) if (isBlank(client)) numbers.set(row, i + 1)
  const never = neverReturned ** 2n
  rows.sort((a, b) => compareTimes(a.start, b.start) || compareTimes(a.end ?? never, b.end ?? never))
  const { transaction } = layout.paths
  const operations = transaction === undefined ? rows : groupStatements(table, transaction, rows, notes)
  const clients = new Map<string, (number | bigint)[]>()
  const processes = operations.map(({ row, client, start, end, type }) => {
    // Only the order of the rows can order two operations of one client that take no time.
    const busyUntil = type === 'info' ? Number.POSITIVE_INFINITY : (end ?? start) + (end === start && unsortedClients.has(client) ? 1n : 0n)
    return isBlank(client) ? `${basename(table.source.file)}#${numbers.get(row)}` : assignProcess(clients, client, start, busyUntil)
  })
  const columns = { paths: layout.others, isUntyped: table.isUntyped }
  return { events: emitEvents(columns, operations, processes, hasUnit, transaction !== undefined), areNanoseconds: hasUnit }
}

/**
 * Creates each event when it is consumed, and releases its operation after the completion.
 * @param operations in the order of their start times; emptied in the process
 */
function* emitEvents(
  columns: OtherColumns,
  operations: (RowOperation | null)[],
  processes: readonly (number | string)[],
  hasUnit: boolean,
  areTransactions: boolean,
): Generator<RawEvent, void, undefined> {
  // The invocation of operation i is event 2i, and its completion 2i + 1.
  const timeOf = (event: number): bigint => {
    const { start, end } = operations[event >> 1] as RowOperation
    return event & 1 ? (end ?? start) : start
  }
  const order = Array.from({ length: 2 * operations.length }, (_, event) => event).sort((a, b) => compareTimes(timeOf(a), timeOf(b)))
  for (const event of order) {
    const operation = operations[event >> 1] as RowOperation
    const { input, output, end, type, fields } = operation
    const [process, time] = [processes[event >> 1], toEventTime(timeOf(event), hasUnit)]
    if ((event & 1) === 0) {
      yield createEvent(columns, operation, { process, type: 'invoke', value: input, time })
      continue
    }
    operations[event >> 1] = null
    if (end === null && type === 'info') continue
    const others = fields.length === 0 ? undefined : new Map(fields)
    // An indeterminate transaction has read its results, which count if it turns out to have committed.
    const hasResult = type === 'ok' || (type === 'info' && areTransactions)
    yield createEvent(columns, operation, { process, type, value: hasResult ? output : input, others, time })
  }
}

function findUnsortedClients(operations: readonly RowOperation[]): Set<Value> {
  const latest = new Map<Value, bigint>()
  const unsorted = new Set<Value>()
  for (const { client, start } of operations) {
    if (start < (latest.get(client) ?? start)) unsorted.add(client)
    latest.set(client, start)
  }
  return unsorted
}

/** Converts rows that are already invocations and completions. */
function convertEvents(context: RowContext, calls: readonly RowCall[]): RowEvents {
  const { table, layout, map, timeUnit } = context
  const times = layout.paths.time === undefined ? null : readIntervals(table, layout, map, timeUnit)
  const events = calls.map((call, i) => {
    const { row, client, input, output } = call
    const code = String(readCell(row, layout.paths.type as string))
    const type = findCode(map, 'type', code) ?? code.toLowerCase().replace(/^:/, '')
    if (!/^(?:invoke|ok|fail|info)$/.test(type)) {
      const option = formatMapOption({ [`type.${code}`]: /invo|call|start|begin|req|send/.test(type) ? 'invoke' : 'ok' })
      const remedy = `add ${option} if that is right (the types are invoke, ok, fail and info)`
      throw table.source.refuse(row.line, row.column, `the meaning of the type ${showValue(code, 40)} is unknown; ${remedy}`)
    }
    const outcomes = layout.outcomes.map(([name, path]) => [name, readCell(row, path)] as const).filter(([, cell]) => !isBlank(cell))
    return createEvent({ paths: layout.others, isUntyped: table.isUntyped }, call, {
      process: isBlank(client) ? undefined : client,
      type,
      value: type === 'invoke' ? input : output,
      time: times === null ? undefined : toEventTime((times.intervals[i] as RowInterval).start, times.hasUnit),
      others: outcomes.length === 0 ? undefined : new Map(outcomes),
    })
  })
  return { events, areNanoseconds: times?.hasUnit === true }
}
