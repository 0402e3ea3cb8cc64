/** Reads the client, operation, key, argument and result of each row. */
import { equal, showValue, type Value } from '../../../core/value.ts'
import { isLookupName, memoizeByText } from '../../../properties/outcome-fields.ts'
import { noArgument } from '../../../properties/signature.ts'
import { classifyVersionField, isZeroValue } from '../../../properties/specs/versioned-values.ts'
import { type FieldMap, findCode, formatMapOption } from '../field-map.ts'
import { missingKeyRemedy, type ReadNotes } from '../read-notes.ts'
import { createCellParser, createLabelReader, isKeyword } from './row-cells.ts'
import type { RowLayout } from './row-layout.ts'
import { isTransactionControl, normalizeOperation } from './row-names.ts'
import { isBlank, type RowIndex, type RowTable } from './row-table.ts'

/** The fields of a row other than its times and outcome. */
export interface RowCall {
  readonly row: RowIndex
  readonly client: Value
  readonly f: string
  readonly key: Value | undefined
  /** The operation's argument. This and `output` are undefined if the file has no column for them. */
  readonly input: Value | undefined
  readonly output: Value | undefined
  /** Whether the `output` of an update is its own result, and not its argument repeated. */
  readonly hasResult?: boolean
  /** Whether `output` already holds the meaning of the row's status. */
  readonly isAnswered?: boolean
}

export interface RowCalls {
  /** The operation of each row. */
  readonly names: readonly string[]
  /**
   * Converts a row on demand, so that no object is kept for it.
   * @throws HistoryError if the row lacks its key or argument
   */
  readonly at: (row: RowIndex) => RowCall
}

/** Whether an operation has a result but no argument, so that a lone `value` column holds its result. */
export const isQuery: (f: string) => boolean = memoizeByText((f) => isLookupName(f) || /^(?:drain|generate|next)$/.test(f))

export function readCalls(table: RowTable, layout: RowLayout, names: readonly string[], map: FieldMap, notes: ReadNotes): RowCalls {
  const { rows, source } = table
  const { paths } = layout
  const [keyAt, clientAt] = [createLabelReader(table, paths.key, map, notes), createLabelReader(table, paths.process, map, notes)]
  const queries = rows.filter((row) => isQuery(names[row] as string))
  const updates = rows.filter((row) => !isQuery(names[row] as string))
  const isFilled = (some: Uint32Array, path: string | undefined): boolean =>
    path !== undefined && some.some((row) => table.isFilled(row, path))
  const resultPath = isFilled(queries, paths.output) ? paths.output : (paths.value ?? paths.output)
  const findFunctions = (path: string | undefined): Set<string> =>
    new Set(path === undefined ? [] : names.filter((_, row) => table.isFilled(row, path)))
  const [inputFunctions, resultFunctions] = [findFunctions(paths.input), findFunctions(paths.output)]
  const argumentPathOf = (f: string): string | undefined => (inputFunctions.has(f) ? paths.input : (paths.value ?? paths.input))
  if (queries.length > 0 && !isFilled(queries, resultPath)) {
    const unused = [...layout.others, ...(paths.input === undefined ? [] : [paths.input])].filter((path) => isFilled(queries, path))
    // Versions are read back as values are, but mapping their column would hide them from the specification.
    const unversioned = unused.filter((path) => classifyVersionField(path) === null)
    const filled = unversioned.length > 0 ? unversioned : unused
    const onlyInQueries = filled.find((path) => !isFilled(updates, path))
    const proposal = onlyInQueries ?? (resultPath === undefined ? (proposeValueColumn(table, queries, filled) ?? 'COLUMN') : undefined)
    if (proposal !== undefined && map['output'] === undefined) {
      const option = formatMapOption({
        [onlyInQueries === undefined && (paths.value ?? paths.input) === undefined ? 'value' : 'output']: proposal,
      })
      throw source.refuse(table.line, 1, `no column is known to hold the results of reads; add ${option} if that is right`)
    }
  }
  const argumentOf = (row: RowIndex): Value => table.read(row, argumentPathOf(names[row] as string))
  const parse = createCellParser(table, map, notes, {
    written: new Set(
      Array.from(
        updates.filter((row) => isKeyword(argumentOf(row))),
        argumentOf,
      ),
    ),
    appendsText:
      paths.transaction === undefined &&
      names.includes('append') &&
      paths.key !== undefined &&
      !queries.some((row) => String(table.read(row, resultPath))[0] === '['),
  })
  const hasKeys = isFilled(rows, paths.key)
  const hasTotals =
    !notes.context.hasCustomSpec &&
    !('value' in map) &&
    (paths.input ?? paths.output ?? paths.type) === undefined &&
    decideTotals(table, names, paths, notes)
  const custom = notes.context.hasCustomSpec ? notes.context.spec : undefined
  /** Returns whether an operation has a result. A custom specification gets a result of null as it is, and not the argument instead. */
  const hasResult = (f: string): boolean =>
    resultFunctions.has(f) ||
    (paths.output !== undefined && argumentPathOf(f) === paths.input && (custom?.results?.has(f) || custom?.observers.has(f)) === true)
  /** Replaces with null the zero value that Go writes as the argument of an operation that takes none. */
  const dropUnused = (f: string, argument: Value | undefined): Value | undefined => {
    if (argument === undefined || !isZeroValue(argument)) return argument
    const { spec } = notes.context
    const takesNone =
      spec === undefined ? (f === 'get' || f === 'delete' ? hasKeys : isQuery(f)) : spec.signatures?.[f]?.takes === noArgument
    return takesNone ? null : argument
  }
  const at = (row: RowIndex): RowCall => {
    const f = names[row] as string
    const argumentPath = argumentPathOf(f)
    // Go fills these columns in reads too, but the built-in reads take no record.
    const members = isQuery(f) && custom === undefined ? [] : layout.members.filter((path) => table.isFilled(row, path))
    const sources = members.length > 0 ? members.map((path) => (path.startsWith(`${argumentPath}.`) ? argumentPath : path)) : [argumentPath]
    const used = isQuery(f) ? [...sources, resultPath] : [...sources, paths.output, f === 'cas' ? paths.expected : undefined]
    for (const path of [argumentPath, paths.value, paths.expected]) {
      if (path === undefined || used.includes(path) || !table.isFilled(row, path)) continue
      if (!used.some((other) => equal(table.read(row, path), table.read(row, other)))) notes.ignoreField(path)
    }
    const read = (path: string | undefined): Value | undefined => (path === undefined ? undefined : parse(table.read(row, path), row))
    const needsKey =
      hasKeys &&
      custom?.partition === undefined &&
      paths.type === undefined &&
      !(paths.transaction !== undefined && isTransactionControl(f))
    if (needsKey && !table.isFilled(row, paths.key) && (table.isUntyped || table.read(row, paths.key) === null))
      throw table.refuse(row, `found a ${f} without a ${paths.key}, but other rows have one; ${missingKeyRemedy}`)
    const key = hasKeys && table.read(row, paths.key) !== (table.isUntyped ? '' : null) ? keyAt(row) : undefined
    const client = clientAt(row)
    const record = members.length > 0 ? Object.fromEntries(members.map((path) => [path, read(path) ?? null])) : undefined
    if (isQuery(f)) {
      const output = read(resultPath)
      const input = record ?? (argumentPath === resultPath || !table.isFilled(row, argumentPath) ? null : dropUnused(f, read(argumentPath)))
      return { row, client, f, key, input: custom === undefined && equal(input, output) ? null : input, output }
    }
    if (hasTotals) return { row, client, f, key, input: null, output: read(paths.value), hasResult: true }
    if (/^(?:write|put|put-if-absent|append|enqueue|push)$/.test(f) && paths.type === undefined && record === undefined) {
      if (argumentPath === undefined) {
        const option = formatMapOption({ input: proposeValueColumn(table, updates, layout.others) ?? 'COLUMN' })
        throw table.refuse(row, `no column is known to hold the argument of ${f}; add ${option} if that is right`)
      }
      if (table.find(row, argumentPath) === undefined)
        throw table.refuse(row, `found a ${f} without a ${argumentPath}; add its argument, even if it is null or zero`)
      if (table.isUntyped && table.read(row, argumentPath) === '' && map['empty'] === undefined)
        throw table.refuse(row, `found a ${f} with an empty ${argumentPath}; add --map empty=null, or --map empty=text if it is ""`)
    }
    const argument = record ?? dropUnused(f, read(argumentPath))
    const input = f === 'cas' && paths.expected !== undefined ? [read(paths.expected) ?? null, argument ?? null] : argument
    // Without a result, the completion repeats the argument, as in Jepsen.
    const isOwn = hasResult(f)
    return { row, client, f, key, input, output: isOwn ? read(paths.output) : input, hasResult: isOwn }
  }
  return { names, at }
}

/**
 * Returns whether the column of values holds the totals that increments returned. Only Redis's `INCR` is known to take no amount. Under
 * another name, the same numbers are also those of distinct amounts, and of a counter that keeps only the last.
 */
function decideTotals(table: RowTable, names: readonly string[], { f, value }: RowLayout['paths'], notes: ReadNotes): boolean {
  if (value === undefined || !resemblesTotals(table, names, value)) return false
  const other = table.rows.find((row) => names[row] === 'increment' && !/^incr$/i.test(String(table.read(row, f))))
  const amounts = formatMapOption({ value })
  if (other === undefined) {
    notes.warn('totals', () => `The column ${value} was read as the result of increment. If it is the amount, add ${amounts}.`)
    return true
  }
  return notes.raise('totals', () => ({
    place: `${table.source.file}:${table.line}`,
    question: `whether the column ${value} has the amounts of the increments or the totals that they returned`,
    remedy: `add ${amounts} for amounts, or ${formatMapOption({ output: value })} for totals`,
    threatens: 'violated',
  }))
}

/**
 * Whether a column may hold the totals that increments returned. Totals are dense, and reads stay within them, whereas
 * a sum of amounts soon exceeds the greatest amount.
 */
function resemblesTotals(table: RowTable, names: readonly string[], path: string): boolean {
  if (!names.every((f) => f === 'increment' || f === 'get' || f === 'read')) return false
  const totals = new Set<number>()
  let [increments, unanswered, greatestRead] = [0, 0, Number.NEGATIVE_INFINITY]
  for (const row of table.rows) {
    const value = table.isFilled(row, path) ? Number(table.read(row, path)) : Number.NaN
    if (names[row] !== 'increment') greatestRead = value > greatestRead ? value : greatestRead
    else if (Number.isNaN(value)) unanswered++
    else totals.add(value)
    if (names[row] === 'increment') increments++
  }
  const sorted = [...totals].sort((a, b) => a - b)
  const [least = 0, greatest = 0] = [sorted[0], sorted.at(-1)]
  return totals.size >= 3 && greatest - least < increments && greatestRead > least && greatestRead <= greatest + unanswered
}

/** Proposes the column in which `some` rows most often repeat a cell of the other rows, as reads repeat the values of writes. */
function proposeValueColumn(table: RowTable, some: Uint32Array, columns: readonly string[]): string | undefined {
  const chosen = new Set(some)
  const others = table.rows.filter((row) => !chosen.has(row))
  const scores = columns.map((path) => {
    const cells = new Set(table.listCells(path, some))
    const shared = new Set(table.listCells(path, others).filter((cell) => cells.has(cell)))
    return { path, score: shared.size }
  })
  return scores.sort((a, b) => a.score - b.score).at(-1)?.path
}

/** Returns the operation of each row. */
export function readOperationNames(table: RowTable, path: string, map: FieldMap, notes: ReadNotes): string[] {
  const { rows, source } = table
  const { hasCustomSpec } = notes.context
  const spell = (code: string): string => (hasCustomSpec ? code : normalizeOperation(code))
  // Errors show the normalized name, so an entry may use it too.
  const nameOf = memoizeByText((code) => findCode(map, 'f', code) ?? findCode(map, 'f', spell(code)) ?? spell(code))
  const codes = Array.from(rows, (row) => {
    const cell = table.read(row, path)
    if (isBlank(cell) || typeof cell === 'object')
      throw table.refuse(row, `found the ${path} ${showValue(cell, 40)}, expected an operation such as read; correct it`)
    return String(cell)
  })
  const distinct = [...new Set(codes)]
  const unknown = hasCustomSpec ? [] : distinct.filter((code) => /^(?:\d+|.?)$/.test(nameOf(code))).sort()
  const row = rows[codes.findIndex((code) => unknown.includes(code))]
  if (row !== undefined) {
    const proposals: FieldMap = { r: 'read', w: 'write', g: 'get', p: 'put', d: 'delete', c: 'cas' }
    const entries = unknown.slice(0, 10).map((code) => [`f.${code}`, proposals[code.toLowerCase()] ?? 'NAME'])
    const remedy = `add ${formatMapOption(Object.fromEntries(entries))}, with names such as read, write or cas`
    throw table.refuse(row, `the column ${path} has codes instead of the names of operations; ${remedy}`)
  }
  for (const name of Object.keys(map))
    if (name.startsWith('f.') && !distinct.some((code) => [code.toLowerCase(), spell(code)].includes(name.slice(2).toLowerCase())))
      notes.warn(name, () => `The entry ${name} of --map has no effect: no row of ${source.file} has that operation.`)
  const renamed = distinct.filter((code) => nameOf(code) !== code.toLowerCase() && findCode(map, 'f', code) === undefined)
  notes.map = { ...notes.map, ...Object.fromEntries(renamed.slice(0, 10).map((code) => [`f.${code}`, nameOf(code)])) }
  return codes.map(nameOf)
}
