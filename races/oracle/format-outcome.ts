/** Formats the parts in which an outcome differs from serial outcomes. */
import { sortBy } from '../../core/collections.ts'
import type { Json } from '../../core/json.ts'
import { formatValue } from '../../core/text/format-value.ts'
import { plural } from '../../core/text/quantities.ts'
import { clip } from '../../core/text/text.ts'
import { beforeKey } from '../adapters/adapter.ts'
import { isEffectName } from './effects.ts'
import { elementsOf, errorOf, isJsonObject, isTableName, type RaceOutcome, unorderedKey } from './outcome.ts'
import { isWithinPath, type RaceOutcomePattern } from './outcome-pattern.ts'

export interface FormattedDifference {
  /** The parts of the outcome, such as `sell = 9` and `table stock = [ { quantity: 9 } ]`. */
  readonly actual: readonly string[]
  /** For each serial outcome, its version of the parts in `actual`. */
  readonly expected: readonly (readonly string[])[]
  /** The names of the data and effects that differ. */
  readonly names: readonly string[]
}

/**
 * The size up to which a table is printed whole. A table with more rows than this is reduced to the rows that differ, and a longer text to
 * the columns that differ.
 */
const maxWhole = { rows: 5, width: 320 }
const maxValueWidth = 1000
/** The number of rows beyond which a value is clipped anyway. Abridging a row takes a pass over its table. */
const maxAbridgedRows = 100
/** The number of columns that identify a row which differs from another only in generated values. */
const maxSampleColumns = 4
/** The member that stands for those which an abridged object omits. */
const omissionKey = '…'

/** Returns whether the value at a path, such as `table users.id`, is generated. */
type GeneratedTest = (path: string) => boolean

export function formatDifference(outcome: RaceOutcome, patterns: readonly RaceOutcomePattern[]): FormattedDifference {
  const crossed = patterns.flatMap((pattern) => pattern.listCrossedPaths(outcome))
  const isCrossed = (name: string): boolean => patterns.some((pattern) => crossed.some((path) => isWithinPath(path, pattern.pathOf(name))))
  const differences = patterns.map((pattern) => pattern.compare(outcome))
  // An outcome that equals a serial one has failed `check`, for which any part may be the reason.
  const showsAll = patterns.some((pattern) => pattern.matches(outcome))
  const calls = Object.keys(outcome.results).filter(
    (name) => showsAll || isCrossed(name) || differences.some(({ results }) => results.includes(name)),
  )
  const differing = new Set(differences.flatMap(({ expectedState, actualState }) => [...expectedState, ...actualState]))
  const hasGeneratedName = (name: string): boolean => patterns.some((pattern) => pattern.isGeneratedName(name))
  const isGenerated: GeneratedTest = (path) => !showsAll && !crossed.includes(path) && patterns.some(({ generated }) => generated.has(path))
  const serial = patterns.map((pattern) => pattern.outcome)

  /** A serial value that equals the schedule's is abridged like it, so that the two show the same members. */
  const selectCounterparts = (value: Json, counterparts: Json[], name: string, part: 'results' | 'state'): Json[] =>
    counterparts.some((other) => countDifferences(value, other, name, isGenerated) > 0)
      ? counterparts
      : serial.map((other) => other[part][name] ?? null)

  const formatParts = ({ results, state }: RaceOutcome, others: readonly RaceOutcome[], listRows: (name: string) => number[]): string[] => {
    const formatResult = (name: string): string[] => {
      const [result = null, ...counterparts] = [results, ...others.map((other) => other.results)].map((all) => all[name] ?? null)
      const error = errorOf(result)
      if (error !== undefined) return [`${name} throws "${clip(error, maxValueWidth)}"`]
      const shown = isShort(result) ? result : abridge(result, selectCounterparts(result, counterparts, name, 'results'), name, isGenerated)
      return result === null && showsAll ? [] : [`${name} = ${formatJson(shown)}`]
    }
    const formatState = (name: string): string => {
      const versions = [state, ...others.map((other) => other.state)].map((all) => all[name] ?? null)
      const [value = null, ...counterparts] = isTableName(name) ? omitOldRows(versions, name, isGenerated) : versions
      if (isTableName(name) && elementsOf(value)?.length === 0) return `${name} as after setup`
      if (isEffectName(name)) return `${name} ${formatEffects(value, counterparts, name, isGenerated)}`
      const listShown = (): number[] => (isCrossed(name) ? [...(elementsOf(value) ?? []).keys()] : listRows(name))
      const compared = elementsOf(value) === undefined ? selectCounterparts(value, counterparts, name, 'state') : counterparts
      return `${name} = ${formatData(value, compared, name, isGenerated, listShown, others === serial)}`
    }
    // A name with a generated ID occurs in one outcome only, so the others say nothing about it.
    const absent = [...differing].filter((name) => !(name in state) && !hasGeneratedName(name))
    const parts = [
      ...calls.flatMap(formatResult),
      ...Object.keys(state).flatMap((name) => (showsAll || isCrossed(name) || differing.has(name) ? [formatState(name)] : [])),
      ...absent.map((name) => `${name} ${isEffectName(name) ? 'sent 0 times' : 'as after setup'}`),
    ]
    return parts.length === 0 && differing.size > 0 ? ['no such data'] : parts
  }
  return {
    actual: formatParts(outcome, serial, (name) => patterns.flatMap((pattern) => pattern.compareRows(name, outcome).actual)),
    expected: patterns.map((pattern) =>
      formatParts(pattern.outcome, [outcome], (name) => [...pattern.compareRows(name, outcome).expected]),
    ),
    names: [...new Set([...differing, ...Object.keys(outcome.state).filter(isCrossed)])],
  }
}

/** Removes the old versions of updated rows from the tables of several outcomes, unless only they tell the first table from another. */
function omitOldRows(tables: readonly Json[], name: string, isGenerated: GeneratedTest): readonly Json[] {
  const omit = (row: Json): Json => Object.fromEntries(Object.entries(row as object).filter(([column]) => column !== beforeKey))
  const reduced = tables.map((table) => (elementsOf(table) === undefined ? table : { [unorderedKey]: elementsOf(table)?.map(omit) ?? [] }))
  const isAlike = (all: readonly Json[], i: number): boolean => countDifferences(all[0] ?? null, all[i] ?? null, name, isGenerated) === 0
  return tables.some((_, i) => isAlike(reduced, i) && !isAlike(tables, i)) ? tables : reduced
}

/**
 * Formats the payloads of one kind of outgoing effect. A payload may hold credentials, so it shows only the fields that differ from the
 * serial orders, and no fields if the number of effects differs.
 */
function formatEffects(value: Json, counterparts: readonly Json[], name: string, isGenerated: GeneratedTest): string {
  const count = elementsOf(value)?.length ?? 0
  const alike = counterparts.filter((other) => elementsOf(other)?.length === count)
  const payloads = alike.length === 0 ? [] : (elementsOf(abridge(value, alike, name, isGenerated, false)) ?? [])
  return `sent ${plural(count, 'time')}${payloads.length === 0 ? '' : ` with ${formatJson(payloads)}`}`
}

/**
 * Formats one item of stored data, and shortens a large table to the parts that differ.
 * @param isActual whether the value is that of the schedule, whose number of rows is compared with those of the serial orders
 */
function formatData(
  value: Json,
  counterparts: readonly Json[],
  name: string,
  isGenerated: GeneratedTest,
  listRows: () => number[],
  isActual: boolean,
): string {
  const rows = elementsOf(value)
  if (rows === undefined) return formatJson(isShort(value) ? value : abridge(value, counterparts, name, isGenerated))
  const shown = new Set(rows.length > maxWhole.rows || !isShort(value) ? listRows() : rows.keys())
  // An array whose rows all have counterparts differs in their order.
  if (shown.size === 0 && Array.isArray(value) && rows.length > 0) return formatJson(value)
  const kept = rows.filter((_, i) => shown.has(i))
  const tables = counterparts.map((other) => elementsOf(other) ?? [])
  const text = formatJson(
    isShort(value) || (rows.length > maxWhole.rows && isShort(kept))
      ? kept
      : kept.map((row, i) => (i < maxAbridgedRows ? abridgeRow(row, tables, name, isGenerated, true) : row)),
  )
  const isWhole = shown.size === rows.length
  const list = isWhole ? text : kept.length === 0 ? '[ … ]' : text.replace(/ \]$/, ', … ]')
  const counts = sortBy([...new Set(tables.map(({ length }) => length))], (count) => count)
  // The size of unchanged data is unknown, and a short list of plain values needs no count.
  const isCounted =
    isActual && counterparts.every((other) => elementsOf(other)) && (!isWhole || [rows, ...tables].flat().some(isJsonObject))
  if (isCounted && !counts.includes(rows.length)) return `${list} (${plural(rows.length, 'row')} instead of ${counts.join(' or ')})`
  return isWhole ? list : `${list} (${plural(rows.length, 'row')})`
}

/**
 * Reduces a value to the members and rows in which it differs from any of its counterparts.
 * @param identifies whether to keep some equal members by which the reader can recognize an object
 */
function abridge(value: Json, counterparts: readonly Json[], path: string, isGenerated: GeneratedTest, identifies = true): Json {
  const rows = elementsOf(value)
  if (rows !== undefined) {
    const tables = counterparts.map((other) => elementsOf(other) ?? [])
    const tests = tables.map((table) => createAbsenceTest(table, path, isGenerated))
    const isNew = (row: Json): boolean => tests.some((isAbsent) => isAbsent(row))
    const differing = rows.some(isNew) || !identifies ? rows.filter(isNew) : rows
    return differing.map((row, i) => (i < maxAbridgedRows ? abridgeRow(row, tables, path, isGenerated, identifies) : row))
  }
  if (!isJsonObject(value)) return value
  const members = Object.entries(value).map(([name, member]) => {
    const others = counterparts.map((other) => (isJsonObject(other) ? (other[name] ?? null) : null))
    const differs = others.some((other) => countDifferences(member, other, `${path}.${name}`, isGenerated) > 0)
    return { name, differs, shown: differs ? abridge(member, others, `${path}.${name}`, isGenerated, identifies) : member }
  })
  const samples = members.some(({ differs }) => differs)
    ? []
    : members.filter(({ name }) => !isGenerated(`${path}.${name}`)).slice(0, maxSampleColumns)
  const kept = members.filter((one) => one.differs || (identifies && (/^_?id$/.test(one.name) || samples.includes(one))))
  const omission = identifies && kept.length < members.length ? [[omissionKey, null]] : []
  return Object.fromEntries([...kept.map(({ name, shown }) => [name, shown]), ...omission])
}

/**
 * Reduces a row to the columns in which it differs from the most similar row of each table. With `identifies`, it also keeps some columns
 * by which the reader can recognize the row.
 */
function abridgeRow(row: Json, tables: readonly (readonly Json[])[], path: string, isGenerated: GeneratedTest, identifies: boolean): Json {
  const closest = tables.flatMap((table) => sortBy(table, (other) => countDifferences(row, other, path, isGenerated)).slice(0, 1))
  return abridge(row, closest, path, isGenerated, identifies)
}

/** Counts the values that differ between two outcomes. Generated values count as equal unless one of them is `null`. */
function countDifferences(a: Json, b: Json, path: string, isGenerated: GeneratedTest): number {
  const [rows, otherRows] = [elementsOf(a), elementsOf(b)]
  if (rows !== undefined && otherRows !== undefined)
    return rows.filter(createAbsenceTest(otherRows, path, isGenerated)).length + Math.abs(rows.length - otherRows.length)
  if (!isJsonObject(a) || !isJsonObject(b)) return Number(a !== b && (a === null || b === null || !isGenerated(path)))
  const names = [...new Set([...Object.keys(a), ...Object.keys(b)])]
  return names.reduce(
    (sum, name) => sum + countDifferences(a[name] ?? null, b[name] ?? null, name === beforeKey ? path : `${path}.${name}`, isGenerated),
    0,
  )
}

/** Returns a test of whether a row differs from all rows of a table, in the sense of `countDifferences`. */
function createAbsenceTest(table: readonly Json[], path: string, isGenerated: GeneratedTest): (row: Json) => boolean {
  const mask = (value: Json, at: string): string => {
    const rows = elementsOf(value)
    if (rows !== undefined) return `${rows.length}[${[...new Set(rows.map((row) => mask(row, at)))].sort()}]`
    if (!isJsonObject(value)) return value !== null && isGenerated(at) ? '*' : JSON.stringify(value)
    const members = Object.entries(value).filter(([, member]) => member !== null)
    return `{${members.map(([name, member]) => `${name}:${mask(member, name === beforeKey ? at : `${at}.${name}`)}`).sort()}}`
  }
  const texts = new Set(table.map((row) => mask(row, path)))
  return (row) => !texts.has(mask(row, path))
}

function isShort(value: Json): boolean {
  return formatJson(value).length <= maxWhole.width
}

function formatJson(value: Json): string {
  const unwrap = (part: Json): Json =>
    elementsOf(part)?.map(unwrap) ??
    (isJsonObject(part) ? Object.fromEntries(Object.entries(part).map(([key, member]) => [key, unwrap(member)])) : part)
  return clip(formatValue(unwrap(value)).replaceAll(`'${omissionKey}': null`, omissionKey), maxValueWidth)
}
