/** Decides which column holds each field: from the user's mapping, or else from a name that has only one plausible meaning. */
import { HistoryError } from '../../../core/history-error.ts'
import { isRecord, keyOf, type Value } from '../../../core/value.ts'
import { classifyText, isLookupName, isOutcomeField, memoizeByText, reportsFailure } from '../../../properties/outcome-fields.ts'
import { type FieldMap, findCode, findName, formatMapOption, type RowField, rowFields } from '../field-map.ts'
import type { ReadNotes } from '../read-notes.ts'
import { parseTimestamp } from '../time-unit.ts'
import { listMemberEntries } from './argument-members.ts'
import { guessField, normalizeOperation } from './row-names.ts'
import type { RowTable } from './row-table.ts'

export interface RowLayout {
  /** The path of each field that the file has. */
  readonly paths: Readonly<Partial<Record<RowField, string>>>
  /** The columns that report outcomes, each with the name under which `classifyField` understands it. */
  readonly outcomes: readonly (readonly [name: string, path: string])[]
  /** The columns that together form the argument, as a record. */
  readonly members: readonly string[]
  /** The columns without a field. */
  readonly others: readonly string[]
}

/**
 * Decides which column holds each field of an operation.
 * @throws HistoryError that shows the `--map` entries to add, if a field is missing or ambiguous
 */
export function resolveLayout(table: RowTable, map: FieldMap, notes: ReadNotes): RowLayout {
  const paths: Partial<Record<RowField, string>> = {}
  for (const [name, path] of Object.entries(map)) {
    const field = rowFields.find((one) => one === name.replace(/^duration-.*/, 'duration'))
    if (field !== undefined) paths[field] = findPath(table, name, path)
  }
  const ignored = map['ignore']?.split('+').map((path) => findPath(table, 'ignore', path)) ?? []
  const mapped = [...Object.values(paths), ...ignored]
  const members = listMemberEntries(map).flatMap(([, path]) => (hasColumn(table, path) ? path : (findName(table.names, path) ?? [])))
  const columns = table.names
    .flatMap((name) => expandColumn(table, name, mapped, notes))
    .filter((path) => !mapped.includes(path) && !members.includes(path))
  const guesses = new Map(columns.map((path) => [path, guessColumn(table, path, map, notes)]))
  const candidatesOf = (field: RowField): string[] => columns.filter((path) => guesses.get(path) === field)
  const has = (field: RowField): boolean => paths[field] !== undefined || candidatesOf(field).length > 0
  const reassign = (from: RowField, to: RowField): void => {
    for (const path of candidatesOf(from)) guesses.set(path, to)
  }
  const areEvents = paths.type !== undefined || (has('type') && has('f') && !has('start') && !has('end') && !has('duration'))
  if (!areEvents && !has('f')) reassign('type', 'f')
  if (!areEvents && !has('start') && has('end')) reassign('time', 'start')
  const isUsed = (field: RowField): boolean => {
    if (field === 'type' || field === 'time') return areEvents
    if (field === 'start' || field === 'end') return !areEvents && !(field === 'end' && paths.duration !== undefined)
    if (field === 'duration') return !areEvents && (paths.start === undefined || paths.end === undefined)
    return field !== 'status' && field !== 'transaction'
  }
  const problems: string[] = []
  const additions: Record<string, string> = {}
  for (const field of rowFields) {
    const [first, ...more] = paths[field] === undefined && isUsed(field) ? candidatesOf(field) : []
    if (first === undefined) continue
    paths[field] = first
    if (more.length === 0) continue
    problems.push(`${field} could be ${[first, ...more].join(' or ')}`)
    additions[field] = first
  }
  const clocks = [paths.start ?? [], paths.end ?? [], paths.time ?? candidatesOf('time')].flat()
  const onlyClock = !areEvents && paths.duration === undefined && clocks.length === 1 ? clocks[0] : undefined
  const transaction = paths.transaction ?? candidatesOf('transaction')[0]
  // A transaction lasts from its first statement to its last, so each statement needs only one time.
  if (onlyClock !== undefined && paths.key !== undefined && !notes.context.checksOperations && hasRepeatedCells(table, transaction)) {
    paths.start = onlyClock
    paths.end = onlyClock
  }
  const unused = columns.filter((path) => !Object.values(paths).includes(path))
  const others = unused.filter((path) => guesses.get(path) !== 'status')
  const missing: RowField[] = paths.f === undefined ? ['f'] : []
  const edges = (['start', 'end'] as const).filter((field) => paths[field] === undefined)
  if (!areEvents) missing.push(...(paths.duration === undefined ? edges : edges.length === 2 ? (['start'] as const) : []))
  const proposals = proposeColumns(
    table,
    others.filter((path) => path !== transaction),
    missing,
  )
  if (onlyClock !== undefined && problems.length === 0 && missing.some((field) => field !== 'f' && proposals[field] === undefined)) {
    const option = formatMapOption({ start: onlyClock, end: onlyClock })
    const remedy = `log both the start and the end of each operation, or add ${option} if each took effect exactly at that time`
    throw table.source.refuse(table.line, 1, `${onlyClock} is the only time; ${remedy}`)
  }
  for (const field of missing) additions[field] = proposals[field] ?? 'COLUMN'
  const unknown = missing.map((field) => (field === 'f' ? 'the operation' : `the ${field} time`))
  if (unknown.length > 0) problems.push(`no column is known to hold ${unknown.join(' or ')}`)
  if (missing.includes('start') && paths.duration !== undefined) problems.push('a time beside a duration may be the start or the end')
  if (problems.length > 0) {
    const check = `if that is right (the columns are ${[...mapped, ...columns].slice(0, 30).join(', ')})`
    throw table.source.refuse(table.line, 1, `${problems.join(', and ')}; add ${formatMapOption(additions)} ${check}`)
  }
  const outcomes = [
    ...(['status', 'error', 'found'] as const).flatMap((name) => (paths[name] === undefined ? [] : [[name, paths[name]] as const])),
    ...unused
      .filter((path) => !others.includes(path))
      .map((path) => [isOutcomeField(leafOf(path)) ? leafOf(path) : 'status', path] as const),
  ]
  return { paths, outcomes, members, others }
}

/** Whether two rows have the same cell in a column, as the statements of a transaction have in that of its ID. */
export function hasRepeatedCells(table: RowTable, path: string | undefined): boolean {
  const cells = path === undefined ? [] : table.listCells(path)
  return new Set(cells.map((cell) => keyOf(cell))).size < cells.length
}

function hasColumn(table: RowTable, path: string): boolean {
  return table.names.includes(path) || table.rows.some((row) => table.read(row, path) !== null)
}

/** Returns the path as the file spells it. */
function findPath(table: RowTable, entry: string, path: string): string {
  if (hasColumn(table, path)) return path
  const columns = table.names.flatMap((name) => expandColumn(table, name, []))
  const found = findName(columns, path)
  if (found !== undefined) return found
  const choices = columns.slice(0, 30).join(', ')
  throw new HistoryError(
    'option',
    `${table.source.file}: ${formatMapOption({ [entry]: path })}: there is no such column; choose one of ${choices}`,
  )
}

/**
 * The most members into which a column of objects is expanded. It bounds the time if the objects are maps, with new members in each row.
 */
const membersMax = 100

/** Replaces a column of objects with the paths of their members, unless the objects are themselves values or errors. */
function expandColumn(table: RowTable, path: string, mapped: readonly string[], notes?: ReadNotes): string[] {
  if (table.isUntyped || mapped.includes(path)) return [path]
  const members = new Set<string>()
  let hasScalars = false
  for (const row of table.rows) {
    const cell = table.read(row, path)
    if (isRecord(cell)) for (const name in cell) members.add(name)
    else hasScalars ||= cell !== null
  }
  if (members.size === 0 || hasScalars) return [path]
  const field = guessField(leafOf(path))
  const isEnvelope = [...members].some((name) => /^(?:f|key|value|status)$/.test(guessField(name) ?? ''))
  const isWhole = field === 'input' || field === 'output' ? !isEnvelope : /^(?:value|key|expected|status)$/.test(field ?? '')
  const isMappedInside = mapped.some((other) => other.startsWith(`${path}.`))
  if (!isMappedInside && (isWhole || (notes !== undefined && staysWrapped(table, path, [...members], notes)))) return [path]
  const paths = [...members].map((name) => `${path}.${name}`)
  for (const unread of paths.slice(membersMax)) if (!mapped.includes(unread)) notes?.ignoreField(unread)
  return paths.slice(0, membersMax).flatMap((member) => expandColumn(table, member, mapped, notes))
}

/** Whether a custom specification gets the objects of a column as they are. A request that names its operation is always taken apart. */
function staysWrapped(table: RowTable, path: string, members: readonly string[], notes: ReadNotes): boolean {
  const field = guessField(leafOf(path))
  if (!notes.context.hasCustomSpec || (field !== 'input' && field !== 'output')) return false
  const hasOwnOperation = table.names.some((name) => name !== path && guessField(name) === 'f')
  if (!hasOwnOperation && members.some((name) => guessField(name) === 'f')) return false
  const content = members.find((name) => guessField(name) === 'value') ?? members.find((name) => guessField(name) === 'key')
  const isUnwrapped =
    content !== undefined &&
    table.rows.some((row) => table.read(row, `${path}.${content}`) !== null && !reportsFailure(table.read(row, path))) &&
    notes.offerUnwrapping(
      () => ({
        place: `${table.source.file}:${table.line}`,
        question: `whether the specification gets ${path} or ${path}.${content}`,
        remedy: `add ${formatMapOption({ [guessField(content) === 'key' ? 'key' : field]: `${path}.${content}` })} or ${formatMapOption({ [field]: path })}`,
      }),
      content,
    )
  return !isUnwrapped
}

function leafOf(path: string): string {
  return path.slice(path.lastIndexOf('.') + 1)
}

/** Returns the field that a column's name suggests, unless its cells contradict the name. */
function guessColumn(table: RowTable, path: string, map: FieldMap, notes: ReadNotes): RowField | null {
  const field = guessField(path) ?? guessField(leafOf(path))
  const hasCell = (test: (cell: Value) => boolean): boolean =>
    table.rows.some((row) => table.isFilled(row, path) && test(table.read(row, path)))
  const hasOnly = (test: (cell: Value) => boolean): boolean => !hasCell((cell) => !test(cell))
  const isInvocation = memoizeByText((code) => /^:?invoke$/i.test(findCode(map, 'type', code) ?? code))
  if ((field === 'status' || field === 'type') && hasCell((cell) => isInvocation(String(cell)))) return 'type'
  const parent = path.includes('.') ? guessField(path.slice(0, path.lastIndexOf('.'))) : null
  if (field === 'value' && (parent === 'input' || parent === 'output')) return parent
  if (field === 'status' && parent === 'input') return null
  if (!hasCell(() => true)) return field
  const isFlag = (cell: Value): boolean => /^(?:true|false)$/i.test(String(cell))
  if (field === 'end' && hasOnly(isFlag)) return 'status'
  const isStatus = (cell: Value): boolean =>
    typeof cell === 'string' && /\p{L}/u.test(cell) && !isFlag(cell) && classifyText(cell) !== 'unrecognized'
  if (field === 'type' && hasOnly((cell) => isStatus(cell) || cell === 'info')) return 'status'
  // A column of outcome words is a status only if every row has one; otherwise it may hold the results of reads.
  if (field !== 'output' || !table.rows.every((row) => isStatus(table.read(row, path)))) return field
  const isUnwrapped =
    !notes.context.hasCustomSpec ||
    notes.offerUnwrapping(() => ({
      place: `${table.source.file}:${table.line}`,
      question: `whether ${path} is a status or a result for the specification`,
      remedy: `add ${formatMapOption({ status: path })} or ${formatMapOption({ output: path })}`,
    }))
  return isUnwrapped ? 'status' : field
}

/** Proposes columns for an error message. They are never used without the user's confirmation. */
function proposeColumns(table: RowTable, columns: readonly string[], fields: readonly RowField[]): Partial<Record<RowField, string>> {
  const profiles = columns.map((path) => {
    const cells = table.listCells(path)
    const times = cells.map((cell) => Number(parseTimestamp(typeof cell === 'string' ? cell.replace(',', '.') : cell) ?? Number.NaN))
    const mean = times.reduce((sum, time) => sum + time, 0) / times.length
    return { path, first: times[0] ?? 0, mean, distinct: new Set(cells).size, isFull: cells.length === table.rows.length }
  })
  const edges = fields.filter((field) => field !== 'f')
  const clocks = profiles
    .filter(({ mean }) => !Number.isNaN(mean))
    .sort((a, b) => b.mean - a.mean)
    .slice(0, edges.length)
    .sort((a, b) => a.first - b.first)
  const isRead = (cell: Value): boolean => isLookupName(normalizeOperation(String(cell))) || /^r$/i.test(String(cell))
  const candidates = profiles.filter((one) => one.isFull && !clocks.includes(one)).sort((a, b) => a.distinct - b.distinct)
  const names = candidates.find(({ path }) => table.listCells(path).some(isRead)) ?? candidates.find(({ distinct }) => distinct > 1)
  return { ...Object.fromEntries(clocks.map(({ path }, i) => [edges[i], path])), ...(names && { f: names.path }) }
}
