/** Converts the start, end and duration cells of rows to exact intervals. */
import { showValue, type Value } from '../../../core/value.ts'
import { type FieldMap, formatMapOption } from '../field-map.ts'
import { type ExactInterval, Intervals } from '../intervals.ts'
import { findEpochUnit, nanosecondsIn, parseTimestamp, type TimeUnit } from '../time-unit.ts'
import type { RowLayout } from './row-layout.ts'
import { findUnitInName } from './row-names.ts'
import { isBlank, type RowIndex, type RowTable } from './row-table.ts'

export interface RowTimes {
  /** The start and end times of each row: in nanoseconds if `hasUnit`, otherwise in billionths of the file's unit. */
  readonly intervals: Intervals
  readonly hasUnit: boolean
}

const billion = 1_000_000_000n
/** How loggers spell a time that was never set, including Go's zero time and `math.MaxInt64`. */
const unsetTime = /^(?:|-|-1|null|nil|<nil>|none|nan|nat|n\/?a|\\N|\+?inf(?:inity)?|0001-01-01.*|9223372036854775807)$/i
const timeOfDay = /^\d\d?:\d\d:\d\d(?:[.,]\d+)?$/
const halfDayNs = 12n * 3600n * billion

/**
 * Reads the start and end time of each row.
 * @throws HistoryError if a time is invalid, or if its unit matters and is unknown
 */
export function readIntervals(table: RowTable, { paths }: RowLayout, map: FieldMap, timeUnit: TimeUnit | undefined): RowTimes {
  const { rows, source } = table
  const startPath = paths.start ?? paths.time
  const clockPath = (startPath ?? paths.end) as string
  const [starts, ends, durations] = [
    normalizeNumbers(table, startPath),
    normalizeNumbers(table, paths.end),
    normalizeNumbers(table, paths.duration),
  ]
  const clocks = startPath === undefined ? ends : starts
  const sampleRow = rows.find((row) => !unsetTime.test(clocks(row)))
  const sample = sampleRow === undefined ? '' : clocks(sampleRow)
  const areDates = sample.includes(':')
  const durationUnit =
    (Object.keys(nanosecondsIn) as TimeUnit[]).find((unit) => `duration-${unit}` in map) ?? findUnitInName(paths.duration ?? '')
  const hasDurationUnit =
    durationUnit !== undefined || (paths.duration !== undefined && rows.some((row) => parseDuration(durations(row)) !== null))
  const epochUnit = findEpochUnit(Number(sample))
  const namedUnit = timeUnit ?? findUnitInName(clockPath) ?? findUnitInName(paths.end ?? '')
  // A fraction rules out a count of nanoseconds. Other Unix timestamps are left to the inference that all formats share.
  const isFractional = rows.some((row) => starts(row).includes('.'))
  const unit = areDates ? 'ns' : (namedUnit ?? (hasDurationUnit || isFractional ? epochUnit : undefined))
  if (paths.duration !== undefined && hasDurationUnit && unit === undefined)
    throw source.refuse(table.line, 1, `the unit of ${clockPath} is unknown; add --time-unit ns, us, ms or s`)
  if (paths.duration !== undefined && !hasDurationUnit && (unit ?? epochUnit) !== undefined) {
    const option = formatMapOption({ 'duration-ms': paths.duration })
    throw source.refuse(table.line, 1, `the unit of ${paths.duration} is unknown; add ${option}, or the same with ns, us or s`)
  }
  const refuse = (row: RowIndex, path: string, expected: string): never => {
    throw table.refuse(row, `found the ${path} ${showValue(table.read(row, path), 50)}, expected ${expected}; correct it`)
  }
  const createReader = (path: string | undefined, textOf: (row: RowIndex) => string): ((row: RowIndex) => bigint | null) => {
    const ownUnit = timeUnit ?? findUnitInName(path ?? '') ?? unit
    return (row) => {
      const text = textOf(row)
      if (path === undefined || unsetTime.test(text) || (areDates && text === '0')) return null
      if (table.isUntyped && isRounded(text)) refuse(row, path, 'all of its digits, which a spreadsheet may have rounded')
      const date = text.includes(':') ? parseTimestamp(timeOfDay.test(text) ? `1970-01-01 ${text}` : text) : null
      const time = areDates ? (date as bigint | null) : scaleDecimal(text, ownUnit ?? 's')
      return time ?? refuse(row, path, 'numbers in all rows, or dates such as 2026-12-01T10:00:00.123456Z in all rows')
    }
  }
  const [readStart, readEnd] = [createReader(startPath, starts), createReader(paths.end, ends)]
  const intervals = new Intervals(rows.length, (row): ExactInterval => {
    const text = durations(row)
    const duration = unsetTime.test(text)
      ? null
      : (parseDuration(text) ??
        scaleDecimal(text, durationUnit ?? 's') ??
        refuse(row, paths.duration as string, 'a duration such as 1.5ms'))
    const logged = readEnd(row)
    const derived = startPath === undefined && logged !== null && duration !== null ? logged - duration : null
    const start = readStart(row) ?? derived ?? refuse(row, startPath ?? (paths.duration as string), 'the time when the operation began')
    const end = logged ?? (duration === null ? null : start + duration)
    // Go and Java leave an unset integer at zero.
    if (end === 0n && start > 0n) return { start, end: null }
    if (end !== null && end < start) refuse(row, paths.end ?? (paths.duration as string), 'an end that is not before the start')
    return { start, end }
  })
  if (timeOfDay.test(sample)) {
    const first = intervals.at(0).start
    const far = rows.find((row) => intervals.at(row).start - first > halfDayNs || first - intervals.at(row).start > halfDayNs)
    if (far !== undefined) refuse(far, clockPath, 'a date as well, because the history may cross midnight')
  }
  return { intervals, hasUnit: unit !== undefined }
}

/** Converts a time of `RowTimes` to the `time` of an event. */
export function toEventTime(time: bigint, hasUnit: boolean): Value {
  if (hasUnit) return time
  return time % billion === 0n ? time / billion : Number(time) / 1e9
}

/** Returns a function that reads the cells of a column as text, with decimal points and without digit grouping. */
function normalizeNumbers(table: RowTable, path: string | undefined): (row: RowIndex) => string {
  const textOf = (row: RowIndex): string => {
    const cell = table.read(row, path)
    return isBlank(cell) ? '' : typeof cell === 'object' ? showValue(cell) : String(cell).trim()
  }
  if (path === undefined) return textOf
  const isNumber = (row: RowIndex): boolean => /^\d[\d.,]*$/.test(textOf(row))
  const punctuated = table.rows.filter((row) => /[.,]/.test(textOf(row)))
  if (punctuated.length === 0) return textOf
  const isGroupedBy = (pattern: RegExp): boolean => punctuated.some((row) => pattern.test(textOf(row)) && isNumber(row))
  const group = isGroupedBy(/,\d{3}[.,]/) ? ',' : isGroupedBy(/\.\d{3}[.,]/) ? '.' : undefined
  const withComma = punctuated.filter((row) => textOf(row).includes(',') && isNumber(row))
  const [first] = withComma
  const isUnclear =
    first !== undefined &&
    group === undefined &&
    withComma.every((row) => /^[1-9]\d{0,2},\d{3}$/.test(textOf(row))) &&
    table.rows.some((row) => isNumber(row) && !textOf(row).includes(','))
  if (isUnclear)
    throw table.refuse(first, `the comma in the ${path} ${textOf(first)} may group digits or begin a fraction; remove it or use a point`)
  return (row) => {
    const text = textOf(row)
    return text.includes(':') ? text : (group === undefined ? text : text.replaceAll(group, '')).replace(',', '.')
  }
}

/** Whether a number such as `1.77E+12` lacks some of its integer digits. */
function isRounded(text: string): boolean {
  const match = /^\d(?:\.(\d+))?e\+?(\d+)$/i.exec(text)
  return match !== null && Number(match[2]) > (match[1] ?? '').length
}

/** Converts a decimal number of a unit to nanoseconds without passing through a double. Returns null for other text. */
function scaleDecimal(text: string, unit: TimeUnit): bigint | null {
  if (/^\d{1,40}$/.test(text)) return BigInt(text) * BigInt(nanosecondsIn[unit])
  const [, whole, fraction = '', exponent = '0'] = /^([+-]?\d{1,40})(?:\.(\d{0,40}))?(?:e([+-]?\d\d?))?$/i.exec(text) ?? []
  if (whole === undefined) return null
  const scaled = BigInt(whole + fraction) * BigInt(nanosecondsIn[unit])
  const shift = Number(exponent) - fraction.length
  return shift < 0 ? scaled / 10n ** BigInt(-shift) : scaled * 10n ** BigInt(shift)
}

/** Parses a duration with units to nanoseconds, as Go (`1m2.5s`), Java (`PT0.5S`) and Python (`0:00:00.5`) print it. */
function parseDuration(text: string): bigint | null {
  const spelled = text
    .replace(/^PT/, '')
    .replace(/^(\d+):(\d\d):([\d.]+)$/, '$1h$2m$3s')
    .replace(/[µμ]/, 'u')
  const [, hours = '0', minutes = '0', rest = '0', unit = 's'] = /^(?:(\d{1,9})h)?(?:(\d{1,9})m)?(?:([\d.]+) ?([num]?s))?$/i.exec(
    spelled,
  ) ?? ['', '']
  const nanoseconds = scaleDecimal(rest, unit.toLowerCase() as TimeUnit)
  if (text === '' || hours === '' || nanoseconds === null) return null
  return (BigInt(hours) * 60n + BigInt(minutes)) * 60n * billion + nanoseconds
}
