/** Reads the version columns of a table whose puts name the version that they expect. */
import { keyOf, type Value } from '../../core/value.ts'
import { classifyField, isReadName } from '../../properties/outcome-fields.ts'
import { classifyVersionField, isZeroValue, parseVersionedStatus } from '../../properties/specs/versioned-values.ts'
import type { ReadNotes } from './read-notes.ts'
import { parseCanonicalNumber } from './row-cells.ts'
import type { RowLayout } from './row-layout.ts'
import { guessField } from './row-names.ts'
import { type HistoryRow, isBlank, type RowTable, readCell } from './row-table.ts'

interface UnversionedCall {
  readonly row: HistoryRow
  readonly f: string
  readonly input: Value | undefined
  readonly output: Value | undefined
}

interface VersionedRows<Call> {
  /** The layout without the version columns among its `others`. */
  readonly layout: RowLayout
  /** `isAnswered` is set if the status of an update is its result, as a refusal is. */
  readonly calls: readonly (Call & { readonly isAnswered?: boolean })[]
}

/** Joins values with their versions, as the versioned specifications take them. Changes nothing unless the puts are conditional. */
export function joinVersions<Call extends UnversionedCall>(
  table: RowTable,
  layout: RowLayout,
  calls: readonly Call[],
  notes: ReadNotes,
): VersionedRows<Call> {
  const kindOf = (path: string): ReturnType<typeof classifyVersionField> => classifyVersionField(path.slice(path.lastIndexOf('.') + 1))
  const { version: mappedCondition, 'read-version': mappedResult } = layout.paths
  const mapped = [mappedResult, mappedCondition].filter((path) => path !== undefined)
  const columns = [...mapped, ...layout.others.filter((path) => kindOf(path) !== null)]
  const puts = calls.filter(({ f }) => f === 'put' || f === 'write')
  const { hasVersions } = notes.context
  if (puts.length === 0 || hasVersions === false) for (const path of mapped) notes.ignoreField(path)
  if (columns.length === 0 || puts.length === 0 || hasVersions === false) return { layout, calls }
  const cellOf = (row: HistoryRow, path: string | undefined): Value => {
    const cell = path === undefined ? null : readCell(row, path)
    return isBlank(cell) ? null : table.isUntyped ? parseCanonicalNumber(cell as string) : cell
  }
  const isCondition = (path: string): boolean =>
    /expected|prev|(?:^|\.)if/i.test(path) || (path.includes('.') && guessField(path.slice(0, path.lastIndexOf('.'))) === 'input')
  const named = mappedCondition ?? columns.find(isCondition)
  const results = columns.filter((path) => path !== named)
  const expected = named ?? results.find((path) => !/new/i.test(path) && !path.includes('.'))
  const reads = calls.filter(({ f }) => isReadName(f))
  const observed = [...results, ...columns].find((path) => reads.some(({ row }) => cellOf(row, path) !== null))
  const returned = results.find((path) => path !== expected && puts.some(({ row }) => cellOf(row, path) !== null))

  /** Returns the status with which the store declined an update or left its outcome open; undefined for any other. */
  const answerOf = ({ row }: Call): Value | undefined => {
    const cells = layout.outcomes.map(([name, path]) => [name, cellOf(row, path)] as const).filter(([, cell]) => cell !== null)
    const statuses = cells.map(([, cell]) => String(cell))
    const answer = statuses.find((text) => (parseVersionedStatus(text)?.kind ?? 'applied') !== 'applied')
    const signals = cells.map(([name, cell]) => classifyField(name, typeof cell === 'string' ? cell.toLowerCase() : cell))
    const isNegative = signals.includes('negative') && signals.every((signal) => /^(?:negative|success|missing)$/.test(signal ?? ''))
    return answer ?? (isNegative ? false : undefined)
  }
  const showsIncrements = (): boolean => {
    const written = new Set(puts.map(({ row, input = null }) => keyOf([input, cellOf(row, expected)])))
    const count = (step: number): number =>
      reads.filter(({ row, output = null }) => written.has(keyOf([output, Number(cellOf(row, observed) ?? -1) - step]))).length
    return count(1) > count(0)
  }
  const isRefused = (call: Call): boolean => (call.output === false && call.input !== false) || typeof answerOf(call) === 'string'
  if (expected === undefined || !(hasVersions || named !== undefined || puts.some(isRefused) || showsIncrements())) {
    const remedy = 'add --model versioned-key-value or --model tagged-key-value'
    notes.warn('row versions', () => `Versions were not checked. If ${columns[0]} is the version that a put expects, ${remedy}.`)
    return { layout, calls }
  }
  const condition = kindOf(expected) === 'tag' ? 'ifMatch' : 'expectedVersion'
  const join = (call: Call): Call & { readonly isAnswered?: boolean } => {
    const { row, f, input = null, output = null } = call
    if (isReadName(f)) {
      const version = cellOf(row, observed)
      return { ...call, output: isZeroValue(version) && (output === null || output === '') ? null : { value: output, version } }
    }
    const answer = answerOf(call)
    const version = cellOf(row, returned)
    // A result that is the argument is an echo.
    const result = isZeroValue(version) ? (output === input || output === '' ? true : output) : { version }
    const argument = f === 'create' ? input : f === 'delete' ? cellOf(row, expected) : { value: input, [condition]: cellOf(row, expected) }
    return {
      ...call,
      input: argument,
      output: answer ?? (output === false && input !== false ? false : result),
      isAnswered: answer !== undefined,
    }
  }
  notes.map = { ...notes.map, version: expected, ...(observed !== undefined && observed !== expected && { 'read-version': observed }) }
  const used = [expected, observed, returned]
  return { layout: { ...layout, others: layout.others.filter((path) => !used.includes(path)) }, calls: calls.map(join) }
}
