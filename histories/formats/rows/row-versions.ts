/** Reads the version columns of a table whose puts name the version that they expect. */
import { createGap } from '../../../core/gaps.ts'
import { keyOf, type Value } from '../../../core/value.ts'
import { classifyField, hasHttpStatus, isReadName } from '../../../properties/outcome-fields.ts'
import { classifyVersionField, isZeroValue, parseVersioned, parseVersionedStatus } from '../../../properties/specs/versioned-values.ts'
import { type FieldMap, findCode, formatMapOption } from '../field-map.ts'
import type { ReadNotes } from '../read-notes.ts'
import type { RowCall, RowCalls } from './row-calls.ts'
import { parseCanonicalNumber } from './row-cells.ts'
import type { RowLayout } from './row-layout.ts'
import { guessField } from './row-names.ts'
import { isBlank, type RowIndex, type RowTable } from './row-table.ts'

interface VersionedRows {
  /** The layout without the version columns among its `others`. */
  readonly layout: RowLayout
  readonly calls: RowCalls
}

/** The ID of the ambiguity whose alternative meaning is that the history must be checked against `tagged-key-value`. */
export const uncheckedTagsId = 'unchecked tags'

/** Joins values with their versions, as the versioned specifications take them. Changes nothing unless the puts are conditional. */
export function joinVersions(table: RowTable, layout: RowLayout, calls: RowCalls, map: FieldMap, notes: ReadNotes): VersionedRows {
  const { names } = calls
  const convertCalls = (convert: (call: RowCall) => RowCall): RowCalls => ({ names, at: (row) => convert(calls.at(row)) })
  const kindOf = (path: string): ReturnType<typeof classifyVersionField> => classifyVersionField(path.slice(path.lastIndexOf('.') + 1))
  const { version: mappedCondition, 'read-version': mappedResult } = layout.paths
  const mapped = [mappedResult, mappedCondition].filter((path) => path !== undefined)
  const columns = [...mapped, ...layout.others.filter((path) => kindOf(path) !== null)]
  const puts = table.rows.filter((row) => names[row] === 'put' || names[row] === 'write')
  const hasVersions = notes.usesAlternative(uncheckedTagsId) || notes.context.hasVersions
  if (puts.length === 0 || hasVersions === false) for (const path of mapped) notes.ignoreField(path)
  if (puts.length === 0 || hasVersions === false) return { layout, calls }
  const createOnly = layout.others.find((path) => /(?:^|\.)if.?none.?match$/i.test(path))
  const cellOf = (row: RowIndex, path: string | undefined): Value => {
    const cell = table.read(row, path)
    return isBlank(cell) ? null : table.isUntyped ? parseCanonicalNumber(cell as string) : cell
  }
  const isCondition = (path: string): boolean =>
    /expected|prev|(?:^|\.)if/i.test(path) || (path.includes('.') && guessField(path.slice(0, path.lastIndexOf('.'))) === 'input')
  const named = mappedCondition ?? columns.find(isCondition)
  const results = columns.filter((path) => path !== named)
  const reads = table.rows.filter((row) => isReadName(names[row] as string))
  const observed = [...results, ...columns].find((path) => reads.some((row) => cellOf(row, path) !== null))
  /** Counts the reads that return the value of a put with a version that exceeds the put's cell in `path` by `step`. */
  const countReads = (path: string | undefined, step: number): number => {
    const written = new Set(Array.from(puts, (row) => keyOf([calls.at(row).input ?? null, cellOf(row, path)])))
    return reads.filter((row) => {
      const { output = null } = calls.at(row)
      const version = cellOf(row, observed)
      if (typeof version === 'number') return written.has(keyOf([output, version - step]))
      return step === 0 && version !== null && written.has(keyOf([output, version]))
    }).length
  }
  // A tag that is read back with the value of its put, or that a create-only put has, comes from the response.
  const isReturnedTag = (path: string): boolean =>
    kindOf(path) === 'tag' && (countReads(path, 0) > 0 || puts.some((row) => cellOf(row, createOnly) === '*' && cellOf(row, path) !== null))
  const expected = named ?? results.find((path) => !/new/i.test(path) && !path.includes('.') && !isReturnedTag(path))
  const returned = results.find((path) => path !== expected && puts.some((row) => cellOf(row, path) !== null))

  const usesTags = createOnly !== undefined || columns.some((path) => kindOf(path) === 'tag')
  const has412 = usesTags && puts.some((row) => layout.outcomes.some(([, path]) => hasHttpStatus(cellOf(row, path), 412)))
  /**
   * Returns whether the status 409 is read as a failed condition. HTTP reports a failed condition with 412. S3 uses 409 for a concurrent
   * request, whatever the tag is, but CouchDB for a mismatch.
   */
  const isConflictRefusal = (row: RowIndex, status: string): boolean =>
    !has412 &&
    !hasHttpStatus(status, 'ConditionalRequestConflict') &&
    notes.raise('status 409', () => ({
      place: table.placeOf(row),
      question: `whether the status ${status} reports a concurrent request or a failed condition`,
      remedy: `add ${formatMapOption({ [`status.${status}`]: 'fail' })} for the former, as in S3, or ${formatMapOption({ [`status.${status}`]: 'refused' })}`,
      threatens: 'holds',
      isRoutine: true,
    }))
  /** Returns the status with which the store declined an update or left its outcome open; undefined for any other. */
  const answerOf = ({ row }: RowCall): Value | undefined => {
    const cells = layout.outcomes.map(([name, path]) => [name, cellOf(row, path)] as const).filter(([, cell]) => cell !== null)
    const statuses = cells.map(([, cell]) => String(cell))
    const code = statuses.map((text) => findCode(map, 'status', text)).find((one) => one !== undefined && one !== 'ok')
    if (code === 'refused') return false
    const answer = statuses.find((text) => (parseVersionedStatus(text)?.kind ?? 'applied') !== 'applied')
    if (
      code === 'info' ||
      (answer !== undefined && usesTags && hasHttpStatus(answer, 409) && (code === 'fail' || !isConflictRefusal(row, answer)))
    )
      return undefined
    const signals = cells.map(([name, cell]) => classifyField(name, typeof cell === 'string' ? cell.toLowerCase() : cell))
    const isNegative = signals.includes('negative') && signals.every((signal) => /^(?:negative|success|missing)$/.test(signal ?? ''))
    return answer ?? (isNegative ? false : undefined)
  }
  if (columns.length === 0 && createOnly === undefined) {
    if (!puts.every((row) => parseVersioned(calls.at(row).input ?? null) !== null)) return { layout, calls }
    // The arguments already hold their versions, and a refusal is a result to check.
    const keepAnswer = (call: RowCall): RowCall => {
      if (isReadName(call.f)) return call
      const kind = typeof call.output === 'string' ? parseVersionedStatus(call.output)?.kind : undefined
      const answer = kind !== undefined && kind !== 'applied' ? call.output : hasVersions ? answerOf(call) : undefined
      return answer === undefined ? call : { ...call, output: answer, isAnswered: true }
    }
    return { layout, calls: convertCalls(keepAnswer) }
  }
  const showsIncrements = (): boolean => countReads(expected, 1) > countReads(expected, 0)
  const isRefused = (call: RowCall): boolean => (call.output === false && call.input !== false) || typeof answerOf(call) === 'string'
  const creates = puts.some((row) => cellOf(row, createOnly) === '*')
  const isConditional =
    expected !== undefined && (hasVersions || named !== undefined || puts.some((row) => isRefused(calls.at(row))) || showsIncrements())
  if (!isConditional && !creates && !(hasVersions && usesTags)) {
    if (columns.length === 0) return { layout, calls }
    const remedy = 'add --model versioned-key-value or --model tagged-key-value'
    const advice =
      expected === undefined && usesTags
        ? `To check ${columns[0]}, add --model tagged-key-value`
        : `If ${columns[0]} is the version that a put expects, ${remedy}`
    const tags = columns.find((path) => kindOf(path) === 'tag')
    if (tags !== undefined)
      notes.raise(uncheckedTagsId, () => ({
        place: `${table.source.file}:${table.line}`,
        question: `whether the tags in ${tags} are checked`,
        remedy: `add --model tagged-key-value to check them, or ${formatMapOption({ ignore: tags })}`,
        threatens: 'holds',
        isRoutine: true,
      }))
    // A specification that the user has chosen is the scope, and the verdict on tags is compared with that of the other reading.
    if (expected === undefined || hasVersions !== undefined || tags !== undefined)
      notes.limitScope('row versions', () => `Versions were not checked. ${advice}.`)
    else {
      const cause = `The puts have versions in ${expected}, which were not checked.`
      notes.addGap(createGap('unclear-meaning', { subject: expected, cause, remedy: `${advice}. Otherwise add --model key-value.` }))
    }
    return { layout, calls }
  }
  const condition = expected === undefined || kindOf(expected) === 'tag' ? 'ifMatch' : 'expectedVersion'
  // A key that `create` made has version 0, and may hold 0.
  const hasCreates = names.includes('create') || notes.context.spec?.name === 'zookeeper'
  const isUnset = (value: Value): boolean => (hasCreates ? isBlank(value) : isZeroValue(value))
  const join = (call: RowCall): RowCall => {
    const { row, f, input = null, output = null } = call
    if (isReadName(f)) {
      const version = cellOf(row, observed)
      return { ...call, output: isZeroValue(version) && isUnset(output) ? null : { value: output, version } }
    }
    const answer = answerOf(call)
    const version = cellOf(row, returned)
    // A result that is the argument is an echo, and no put returns version 0.
    const result = isZeroValue(version)
      ? output === input || output === '' || (output === 0 && (f === 'put' || f === 'write'))
        ? true
        : output
      : { version }
    const guard = cellOf(row, createOnly) === '*' ? { ifNoneMatch: '*' } : { [condition]: cellOf(row, expected) }
    const argument = f === 'create' ? input : f === 'delete' ? cellOf(row, expected) : { value: input, ...guard }
    return {
      ...call,
      input: argument,
      output: answer ?? (output === false && input !== false ? false : result),
      isAnswered: answer !== undefined,
    }
  }
  notes.map = {
    ...notes.map,
    ...(expected !== undefined && { version: expected }),
    ...(observed !== undefined && observed !== expected && { 'read-version': observed }),
  }
  const isCreation = (row: RowIndex): boolean =>
    cellOf(row, createOnly) === '*' && cellOf(row, expected) === null && !isReadName(names[row] as string)
  const usesCreateOnly = table.rows.every((row) => cellOf(row, createOnly) === null || isCreation(row))
  const used = [expected, observed, returned, usesCreateOnly ? createOnly : undefined]
  return { layout: { ...layout, others: layout.others.filter((path) => !used.includes(path)) }, calls: convertCalls(join) }
}
