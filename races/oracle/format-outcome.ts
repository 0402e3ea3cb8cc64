/** Formats the parts in which an outcome differs from serial outcomes. */
import type { Json } from '../../core/json.ts'
import { plural } from '../../core/text/quantities.ts'
import { clip } from '../../core/text/text.ts'
import { formatValue } from '../format-value.ts'
import { elementsOf, errorOf, isJsonObject, type RaceOutcome } from './outcome.ts'
import type { RaceOutcomePattern } from './outcome-pattern.ts'

/** A table with more rows than this is reduced to the rows that differ. */
const maxWholeRows = 5
const maxValueWidth = 1000

/** Returns one line for the outcome and one for each pattern, such as `sell = 9, table stock = [ { quantity: 9 } ]`. */
export function formatDifference(
  outcome: RaceOutcome,
  patterns: readonly RaceOutcomePattern[],
): { readonly actual: string; readonly expected: readonly string[] } {
  const differences = patterns.map((pattern) => pattern.compare(outcome))
  // If only the references differ for some order, any part may be the culprit.
  const showsAll = differences.some(
    ({ results, expectedState, actualState }) => results.length + expectedState.length + actualState.length === 0,
  )
  const calls = Object.keys(outcome.results).filter((name) => showsAll || differences.some(({ results }) => results.includes(name)))
  const differing = new Set(differences.flatMap(({ expectedState, actualState }) => [...expectedState, ...actualState]))
  const isGenerated = (name: string): boolean => patterns.some((pattern) => pattern.isGeneratedName(name))
  const formatLine = ({ results, state }: RaceOutcome, listDifferingRows: (name: string) => readonly number[]): string => {
    const names = Object.keys(state).filter((name) => showsAll || differing.has(name))
    const parts = [
      ...calls.flatMap((name) => formatResult(name, results[name] ?? null, showsAll)),
      ...names.map((name) => `${name} = ${formatData(state[name] ?? null, () => listDifferingRows(name))}`),
    ]
    // A name with a generated ID occurs in one outcome only, so the others say nothing about it.
    const unchanged = [...differing].filter((name) => !(name in state) && !isGenerated(name))
    return [...parts, ...unchanged.map((name) => `${name} unchanged`)].join(', ') || (differing.size > 0 ? 'no such data' : '')
  }
  return {
    actual: formatLine(outcome, (name) => patterns.flatMap((pattern) => pattern.compareRows(name, outcome).actual)),
    expected: patterns.map((pattern) => formatLine(pattern.outcome, (name) => pattern.compareRows(name, outcome).expected)),
  }
}

function formatResult(name: string, result: Json, omitsNull: boolean): string[] {
  const error = errorOf(result)
  if (error !== undefined) return [`${name} throws "${clip(error, maxValueWidth)}"`]
  return result === null && omitsNull ? [] : [`${name} = ${formatJson(result)}`]
}

function formatData(value: Json, listDifferingRows: () => readonly number[]): string {
  const rows = elementsOf(value) ?? []
  const shown = new Set(rows.length > maxWholeRows ? listDifferingRows() : rows.keys())
  // An array whose rows all have counterparts differs in their order.
  if (shown.size === rows.length || (shown.size === 0 && Array.isArray(value))) return formatJson(value)
  return `${formatJson(rows.filter((_, i) => shown.has(i)))} and ${plural(rows.length - shown.size, 'equal row')}`
}

function formatJson(value: Json): string {
  const unwrap = (part: Json): Json =>
    elementsOf(part)?.map(unwrap) ??
    (isJsonObject(part) ? Object.fromEntries(Object.entries(part).map(([key, member]) => [key, unwrap(member)])) : part)
  return clip(formatValue(unwrap(value)), maxValueWidth)
}
