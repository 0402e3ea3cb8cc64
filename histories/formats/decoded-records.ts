/** Converts records to events with the `decode` function of a specification. No name or value is interpreted. */
import { thrownText } from '../../core/errors.ts'
import { suggest } from '../../core/names.ts'
import { isRecord, keyOf, showValue, type Value } from '../../core/value.ts'
import type { DecodedRecord, Spec } from '../../properties/spec.ts'
import { ProcessLanes } from './process-lanes.ts'
import { type RawEvent, rawEvent } from './raw-event.ts'
import type { FileRecord } from './rows/row-table.ts'
import type { TextSource } from './syntax/text-source.ts'
import { parseTimestamp } from './time-unit.ts'

type DecodedOperation = Extract<DecodedRecord, { readonly start: unknown }>

const operationFields = ['process', 'f', 'key', 'input', 'output', 'start', 'end', 'type']
const eventFields = ['process', 'f', 'key', 'value', 'time', 'type']

/** An estimate of the memory for a decoded operation and its events. */
const bytesPerOperation = 600

interface TimedOperation {
  readonly row: FileRecord
  readonly operation: DecodedOperation
  readonly start: number | bigint
  /** The time at which the operation returned, or null if it never did. */
  readonly end: number | bigint | null
}

/**
 * Converts records to events with a specification's `decode`. Events are yielded as they are read. Operations may be in any order, so they
 * are yielded at the end.
 * @throws HistoryError `specification` with the record's location, if `decode` throws or returns anything but a `DecodedRecord` or null
 */
export function* decodeRecords(rows: Iterable<FileRecord>, source: TextSource, spec: Spec): Generator<RawEvent, void, undefined> {
  const operations: TimedOperation[] = []
  let hasEvents = false
  for (const row of rows) {
    const refuse = (problem: string): never => {
      throw source.refuse(row.line, row.column, `${spec.name}: decode ${problem}`, 'specification')
    }
    const decoded = decodeRecord(row, spec, refuse)
    if (decoded === null) source.setAside(showValue(row.cells, 100), row.line)
    else if ('start' in decoded) operations.push({ row: { ...row, cells: {} }, operation: decoded, ...readInterval(decoded, refuse) })
    else {
      hasEvents = true
      yield Object.assign(rawEvent(row.line, row.column), decoded, { value: decoded.value ?? null, observed: isObserved(decoded.type) })
    }
    source.requireRoomForRows(operations.length, bytesPerOperation * operations.length, row.line)
    if (hasEvents && operations.length > 0) refuse('returned both operations and events; return one kind for the whole file')
  }
  const compare = (a: number | bigint, b: number | bigint): number => (a < b ? -1 : a > b ? 1 : 0)
  operations.sort((a, b) => compare(a.start, b.start) || compare(a.end ?? Number.POSITIVE_INFINITY, b.end ?? Number.POSITIVE_INFINITY))
  const lanes = new ProcessLanes()
  const timed: { readonly time: number | bigint; readonly event: RawEvent }[] = []
  for (const { row, operation, start, end } of operations) {
    const { f, key, input = null, output = null, type = end === null ? 'info' : 'ok' } = operation
    const caller = lanes.assign(operation.process, start, type === 'info' ? null : (end ?? start))
    const createEvent = (fields: Partial<RawEvent>): RawEvent => Object.assign(rawEvent(row.line, row.column), caller, { f, key }, fields)
    timed.push({ time: start, event: createEvent({ type: 'invoke', value: input, time: operation.start }) })
    if (end !== null)
      timed.push({ time: end, event: createEvent({ type, value: output, time: operation.end, observed: isObserved(type) }) })
  }
  for (const { event } of timed.sort((a, b) => compare(a.time, b.time))) yield event
}

/** Returns the `observed` flag for an event of this type. A decoded result is never an echo of the argument. */
function isObserved(type: string): true | undefined {
  return type === 'ok' ? true : undefined
}

function showResult(value: Value | undefined): string {
  return value === undefined ? 'undefined' : showValue(value, 60)
}

function decodeRecord({ cells }: FileRecord, spec: Spec, refuse: (problem: string) => never): DecodedRecord | null {
  let decoded: Value | undefined
  try {
    decoded = spec.decode?.(cells as never) as Value | undefined
  } catch (error) {
    refuse(`threw "${thrownText(error)}"; correct the record or the function`)
  }
  if (decoded === null) return null
  if (decoded === undefined || !isRecord(decoded) || !('start' in decoded || 'type' in decoded))
    return refuse(`returned ${showResult(decoded)}, expected { process, f, start, end }, { process, f, type }, or null to skip the record`)
  const fields = 'start' in decoded ? operationFields : eventFields
  for (const [name, value] of Object.entries(decoded)) {
    if (!fields.includes(name)) refuse(`returned the unknown field "${name}"${suggest(name, fields)}`)
    try {
      keyOf(value ?? null, name)
    } catch (error) {
      refuse(`returned an invalid value: ${thrownText(error)}`)
    }
  }
  if ((decoded['process'] ?? null) === null) refuse('returned no process; return the client of the record')
  return decoded as unknown as DecodedRecord
}

function readInterval(operation: DecodedOperation, refuse: (problem: string) => never): Pick<TimedOperation, 'start' | 'end'> {
  const readTime = (name: 'start' | 'end'): number | bigint =>
    parseTimestamp(operation[name]) ?? refuse(`returned the ${name} ${showResult(operation[name])}, expected a number or a date`)
  // A misspelled property of the record is undefined. If that meant "never returned", every history would hold.
  const [start, end] = [readTime('start'), operation.end === null ? null : readTime('end')]
  if (end !== null && end < start) refuse(`returned the end ${end}, which is before the start ${start}`)
  const { type } = operation
  if (type !== undefined && type !== 'info' && (end === null || (type !== 'ok' && type !== 'fail')))
    refuse(`returned the type ${showValue(type, 40)}, expected ${end === null ? 'info, because the end is null' : 'ok, fail or info'}`)
  return { start, end }
}
