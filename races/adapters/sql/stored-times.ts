/**
 * Notices when an application compares its own date with a time that a database has taken from the real clock.
 *
 * It does so if it converts such a time to a number in a step in which it also reads the date. Returning, storing or formatting the time does
 * no harm. Times are recognized by their value, since ORMs and date libraries copy them.
 */

import { readFileSync } from 'node:fs'
import { memoize } from '../../../core/collections.ts'
import { getOrMake } from '../../../core/get-or-make.ts'
import { findPackageName, listCallerFiles, listCallSites } from '../../../runtime/caller-files.ts'
import { type AnyFunction, Patches } from '../../../runtime/patches.ts'
import { realDateNow } from '../../../runtime/real-time.ts'
import { isApplicationFile } from '../../scheduler/call-sites.ts'
import { runOutside } from '../../scheduler/context.ts'
import { noteRealComparison } from '../../scheduler/real-clock.ts'
import type { Run } from '../../scheduler/run.ts'

/** The members of a client's result that matter here. The result may also be a row, a list of rows or a list of results. */
interface QueryResult {
  readonly rows?: unknown
  readonly fields?: readonly ColumnDescription[]
  readonly columns?: readonly ColumnDescription[]
}

type ColumnDescription = string | { readonly name: string }

const dateLibraries = /^(dayjs|date-fns|luxon|moment)/
/** Matches the names of columns that usually only record a time. */
const recordingColumns = /creat|insert|updat|modif/i
const timestamp = /^\d{4}-\d\d-\d\d[ T]\d\d:\d\d/
const { parse } = Date

/** Matches a name next to `-`, `+`, `<` or `>`, as in `now - row.at` and `row.at * 1000 < now`. */
const operands = /(?<=\s(?:[-+]|[<>]=?) \(*(?:[\w$]+\??\.)*)\w+\b(?![?.])|\b\w+(?=(?: \* \w+)?\)* (?:[-+]|[<>]=?)\s)/g
/** Returns the operands in a source file, in normal form. */
const readOperands = memoize((file: string): ReadonlySet<string> => {
  try {
    const source = runOutside(() => readFileSync(file.startsWith('file:') ? new URL(file) : file, 'utf8'))
    return new Set(source.match(operands)?.map(normalize))
  } catch {
    // Evaluated code has no file.
    return new Set()
  }
})

/** The function that reports a comparison, for each time in milliseconds that a run has read. */
const watchedTimes = new WeakMap<Run, Map<number, () => void>>()

/**
 * Watches the times in the result of a call's statement.
 * @param columns the names of the columns that may hold the real time
 */
export function watchStoredTimes(run: Run, sql: string, columns: readonly string[], result: unknown): void {
  const { callClock } = run
  const isReal = (ms: number): boolean => Math.abs(ms - realDateNow()) < Math.abs(ms - callClock.peekDate())
  for (const [name, value] of listCells(result)) {
    // An ORM may select a column as `updatedAt` or `Job_updated_at`.
    const column = columns.find((one) => normalize(name).endsWith(normalize(one)))
    const readings = column === undefined ? [] : listReadings(value)
    if (!readings.some(isReal)) continue
    const report = (): void => noteRealComparison(run, sql, `column ${column}, which the application compares with its own date`)
    // The operators on a number or a string cannot be observed.
    const mayBeCompared = (typeof value === 'number' && !recordingColumns.test(name)) || (!(value instanceof Date) && isOperand(name))
    if (mayBeCompared) run.on('end', () => callClock.ticks > 0 && report())
    const times = getOrMake(watchedTimes, run, () => watchConversions(run))
    for (const ms of readings) times.set(ms, report)
  }
}

/** @param header the columns of the rows that are arrays */
function listCells(result: unknown, header: readonly ColumnDescription[] = []): (readonly [name: string, value: unknown])[] {
  const { rows, fields, columns }: QueryResult = Object(result)
  if (typeof rows === 'object') return listCells(rows, fields ?? columns)
  if (!Array.isArray(result)) return Object.entries(Object(result))
  const isRow = result.some((member) => typeof member !== 'object' || member instanceof Date)
  if (!isRow) return result.flatMap((member) => listCells(member, header))
  return header.map((column, i) => [typeof column === 'string' ? column : column.name, result[i]])
}

/** Returns whether one of the application's files on the stack computes with a variable or field of this name. */
function isOperand(name: string): boolean {
  const files = listCallerFiles(isOperand, 40).filter(isApplicationFile)
  return files.some((file) => readOperands(file).has(normalize(name)))
}

function normalize(name: string): string {
  return name.replaceAll('_', '').toLowerCase()
}

/** Lists the times for which an application may take a value: text in the local zone or in UTC, and a number in milliseconds or seconds. */
function listReadings(value: unknown): number[] {
  if (value instanceof Date) return [value.getTime()]
  if (typeof value === 'number') return [Math.trunc(value), Math.trunc(1000 * value)]
  return typeof value === 'string' && timestamp.test(value) ? [parse(value), parse(`${value}Z`)].filter(Number.isFinite) : []
}

/** Until a run ends, reports each of the returned times that the application converts to a number. */
function watchConversions(run: Run): Map<number, () => void> {
  const times = new Map<number, () => void>()
  const patches = new Patches()
  const watch = (original: AnyFunction): AnyFunction =>
    function convert(this: unknown, ...args: never[]): unknown {
      const ms = original.apply(this, args) as number
      const report = times.get(ms)
      if (report !== undefined && isCalledByApplication(convert)) queueMicrotask(() => run.callClock.isReadInStep && report())
      return ms
    }
  for (const name of ['getTime', 'valueOf']) patches.interpose(Date.prototype as unknown as Record<string, AnyFunction>, name, watch)
  patches.interpose(Date as unknown as Record<string, AnyFunction>, 'parse', watch)
  run.on('end', () => patches.restore())
  return times
}

/** The built-in `toJSON` calls `valueOf`, and a date library acts for its caller. */
function isCalledByApplication(callee: AnyFunction): boolean {
  for (const site of listCallSites(callee, 12)) {
    const file = site.getFileName()
    if (/^(toJSON|toISOString|format)$/.test(site.getFunctionName()?.split('.').at(-1) ?? '')) return false
    if (file && !dateLibraries.test(findPackageName(file) ?? '')) return isApplicationFile(file)
  }
  return false
}
