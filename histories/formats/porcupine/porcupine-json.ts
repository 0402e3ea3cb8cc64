/**
 * Reads Porcupine's `Operation` values as Go programs marshal them to JSON, in one array or in sequence. Each program defines its own
 * inputs and outputs, which porcupine-calls.ts interprets.
 * Source: model.go of Porcupine. The robustness tests of etcd save such files.
 */

import { HistoryError } from '../../../core/history-error.ts'
import { isRecord, showValue } from '../../../core/value.ts'
import type { Operation, Reading, Spec, Value } from '../../../properties/index.ts'
import { classifyField, type OutcomeField } from '../../../properties/outcome-fields.ts'
import { type FieldMap, findCode } from '../field-map.ts'
import { suggestField } from '../field-names.ts'
import { ProcessLanes } from '../process-lanes.ts'
import { type RawEvent, rawEvent } from '../raw-event.ts'
import type { ReadNotes } from '../read-notes.ts'
import { type JsonReader, jsonItems } from '../syntax/json.ts'
import type { TextSource } from '../syntax/text-source.ts'
import { parseTimestamp } from '../time-unit.ts'
import { findUnknownStep, isEtcdRequest, type PorcupineCall, readEtcd, splitReadsAtRevision } from './etcd-request.ts'
import { type Fields, interpretCalls, normalizeName, type PorcupineRecord, porcupineExample } from './porcupine-calls.ts'

/** Go's `math.MaxInt64`, the return time of an operation that never returned. */
const neverReturned: bigint = 2n ** 63n - 1n

/** Whether the start of a file looks like Porcupine operations. */
export function isPorcupineJson(start: string): boolean {
  return ['input', 'call', 'return'].every((name) => new RegExp(`"${name}"\\s*:`, 'i').test(start)) && !/"type"\s*:\s*"invoke"/.test(start)
}

/** Infers the specification from the requests at the start of a file. Returns null if they match none. */
export function modelOfPorcupineJson(head: string, map: FieldMap = {}): string | null {
  if (/"Type"\s*:\s*"(?:range|txn|leaseGrant|leaseRevoke|defragment|compact)"/.test(head)) return 'etcd'
  const field = map['f']?.slice('input.'.length).toLowerCase()
  const names = [...head.matchAll(/"([^"\n]{1,100})"\s*:\s*"?([\w-]+)/g)]
    .filter(([, name = '']) => (field === undefined ? /^(?:op|f)$/i.test(name) : name.toLowerCase() === field))
    .map(([, , code = '']) => findCode(map, 'f', code) ?? code)
  return names.some((name) => /^(?:[0-2]|get|put|append)$/i.test(name)) ? 'key-value' : null
}

/** Whether the map only locates operations and renames them or the members of their arguments. Any other entry needs the reader of tables. */
export function isPorcupineMap(map: FieldMap): boolean {
  return Object.entries(map).every(
    ([name, path]) =>
      name.startsWith('f.') || (name === 'f' ? /^input\.[^.]+$/i.test(path) : name.startsWith('input.') && !path.includes('.')),
  )
}

/** Returns the defaults for a model: the keys of a map start as `""`, and a null result of etcd is unknown. */
export function readingOfPorcupineJson(model: string | null): Reading {
  return model === 'etcd' ? { nil: 'unknown' } : model === 'key-value' ? { initial: '' } : {}
}

const operationFields: ReadonlySet<string> = new Set(['clientid', 'input', 'output', 'call', 'return', 'metadata'])

interface TimedRecord extends PorcupineRecord {
  readonly client: Value
  /** The original times; `start` and `end` are their numeric values. */
  readonly callTime: Value
  readonly returnTime: Value
  readonly start: number | bigint
  readonly end: number | bigint
  readonly line: number
  readonly column: number
}

/**
 * Yields the events of a Porcupine file. It reads the whole file before the first event: its lines may be in any order, and its dialect
 * shows only in all of them.
 */
export function* porcupineJsonEvents(source: TextSource, map: FieldMap, notes: ReadNotes): Generator<RawEvent, void, undefined> {
  const records = splitReadsAtRevision([...jsonItems(source, 'operation', (reader) => readRecord(reader, notes))], notes)
  const generic = records.filter(({ input }) => !isEtcdRequest(input))
  const calls = new Map<TimedRecord, PorcupineCall | null>(
    interpretCalls(generic, map, notes).map((call, i) => [generic[i] as TimedRecord, call]),
  )
  for (const record of records) if (!calls.has(record)) calls.set(record, readEtcdRecord(record, source, notes))
  const compare = (a: number | bigint, b: number | bigint): number => (a < b ? -1 : a > b ? 1 : 0)
  records.sort((a, b) => compare(a.start, b.start) || compare(a.end, b.end))
  // Porcupine needs no `ClientId`, and Go writes an unset one as 0.
  const namesClients = records.some(({ client }) => client !== 0)
  const lanes = new ProcessLanes()
  for (const record of records) {
    const call = calls.get(record)
    if (!call) continue
    const { f, key, isUnknown, observed } = call
    const { process, clientProcess } = lanes.assign(record.client, record.start, isUnknown ? null : record.end)
    const event = (type: string, value: Value, time: Value): RawEvent =>
      Object.assign(rawEvent(record.line, record.column), { process, type, f, key, value, time })
    yield Object.assign(event('invoke', call.input, record.callTime), namesClients && { clientProcess })
    if (record.end < neverReturned) yield Object.assign(event(isUnknown ? 'info' : 'ok', call.output, record.returnTime), { observed })
  }
}

function readRecord(reader: JsonReader, notes: ReadNotes): TimedRecord {
  const { source } = reader
  if (reader.code() !== 123) reader.unexpected(`an operation such as ${porcupineExample}`)
  const line = source.locate(source.at)
  const { column } = source
  const refuse = (message: string): never => {
    throw source.refuse(line, column, message)
  }
  const fields: Record<string, Value> = {}
  const outcomeFields: OutcomeField[] = []
  for (const [name, value] of Object.entries(reader.value() as Fields)) {
    const normalized = normalizeName(name)
    if (operationFields.has(normalized)) {
      fields[normalized] = value
      continue
    }
    const signal = classifyField(name, value)
    if (signal !== null) outcomeFields.push({ name, value, signal })
    else if (normalized === 'key') refuse(`found the field ${name} outside Input; move it into Input`)
    else if (suggestField(name) === 'process' || normalized === 'process') fields['otherclient'] ??= value
    else if (value !== null) notes.ignoreField(name)
  }
  const { otherclient = 0, clientid: client = otherclient, input = null, output = null, call, return: returnTime = null } = fields
  const start =
    parseTimestamp(call) ?? refuse(`found the Call ${showValue(call, 40)}, expected a time as a number, as in ${porcupineExample}`)
  const end =
    returnTime === null
      ? neverReturned
      : (parseTimestamp(returnTime) ?? refuse(`found the Return ${showValue(returnTime, 40)}, expected a time as a number`))
  if (end < start) refuse(`found an operation that returns at ${end}, before its Call at ${start}; correct its times`)
  const place = `${source.file}:${line}`
  return { client, input, output, outcomeFields, callTime: call as Value, returnTime, start, end, line, column, place, refuse }
}

/** Converts a record of etcd's robustness tests to an operation. Returns null for a request that neither reads nor changes keys. */
function readEtcdRecord(record: TimedRecord, source: TextSource, notes: ReadNotes): PorcupineCall | null {
  const input = record.input as Fields
  const step = findUnknownStep(input)
  if (step !== null)
    record.refuse(`found a step with the Type ${showValue(step, 40)}, expected range-operation, put-operation or delete-operation`)
  const call = readEtcd(input, record.output, record.outcomeFields, notes)
  if (call === null) source.setAside(showValue(input, 100), record.line)
  return call
}

/**
 * Rejects a history in which a field, such as a version, occurs only in written values or only in read values. Equal values would look
 * different and cause a false violation.
 * @param operations the operations of a history that did not hold
 * @throws HistoryError that names the field
 */
export function requireSameFields(operations: readonly Operation[], { access }: Spec): void {
  if (access === null) return
  const written = operations.map((operation) => access(operation).writes).filter((value) => value !== undefined)
  const example = written.find(isRecord) ?? written[0]
  if (example === undefined) return
  const shapes = new Set(written.map(shapeOf))
  for (const operation of operations) {
    const { reads = null } = access(operation)
    if (reads === null || reads === '' || shapes.has(shapeOf(reads))) continue
    const [more, fewer, where] = isRecord(reads) ? [reads, example, 'read'] : [example, reads, 'written']
    const field = isRecord(more) && Object.keys(more).find((name) => name !== 'value' && !(isRecord(fewer) && name in fewer))
    if (typeof field !== 'string') continue
    const message = `${operation.f} returned ${showValue(reads)}, but ${showValue(example)} was written: the field ${field} occurs only in ${where} values; remove it`
    throw new HistoryError('history-operation', `event ${operation.return}: ${message}`, operation.return)
  }
}

function shapeOf(value: Value): string {
  return isRecord(value) ? Object.keys(value).sort().join() : ''
}
