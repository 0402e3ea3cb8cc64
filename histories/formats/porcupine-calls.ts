/**
 * Interprets the `Input` and `Output` of Porcupine operations. Each Go program defines its own, so their meaning is inferred from the
 * whole file, and a file that contradicts the defaults is rejected.
 */
import { equal, isRecord, showValue } from '../../core/value.ts'
import type { Value } from '../../properties/index.ts'
import {
  classifyField,
  isFailure,
  isLookupName,
  isReadName,
  memoizeByText,
  type OutcomeField,
  selectDecisive,
} from '../../properties/outcome-fields.ts'
import { classifyVersionField } from '../../properties/specs/versioned-values.ts'
import type { PorcupineCall } from './etcd-request.ts'
import { describeIndeterminate, readVersionedCall, showsExpectedVersion, type VersionedExchange } from './porcupine-versions.ts'
import type { ReadNotes } from './read-notes.ts'

export type Fields = { readonly [name: string]: Value }

/** One operation of the file, before its input and output are interpreted. */
export interface PorcupineRecord {
  readonly input: Value
  readonly output: Value
  /** Fields such as `Error` that stand beside `Input` and `Output`. */
  readonly outcomeFields: readonly OutcomeField[]
  /** The source location, as `file:line`. */
  readonly place: string
  readonly refuse: (message: string) => never
}

export const porcupineExample = '{"ClientId": 0, "Input": {"op": "put", "key": "x", "value": 1}, "Call": 0, "Output": null, "Return": 5}'

/** The operation codes of the key-value models in Porcupine and in the courses that use it. */
const operationCodes = ['get', 'put', 'append']
const valueName = /^(?:value|val|arg|argument|result|ok)$/
const updateName = /^(?:put|write|append|delete)$/
/** The fields that make an operation indeterminate, whatever the specification is. */
const documentedName = /^(?:err|error|unknown)$/

interface Request {
  readonly f: string
  /** The numeric operation code, if the request has no name. */
  readonly code: number | null
  readonly key: Value | undefined
  readonly argument: Value
}

/** Programs spell field names in their own way; this is the name in lower case, without underscores. */
export const normalizeName: (name: string) => string = memoizeByText((name) => name.toLowerCase().replaceAll('_', ''))

function normalizeNames(record: Fields): Fields {
  return Object.fromEntries(Object.entries(record).map(([name, value]) => [normalizeName(name), value]))
}

/** @returns the calls, in the order of the records; null for one that did not happen */
export function interpretCalls(records: readonly PorcupineRecord[], notes: ReadNotes): (PorcupineCall | null)[] {
  const requests = records.map(parseRequest)
  const exchangeAt = (record: PorcupineRecord, i: number): VersionedExchange => ({ ...record, ...(requests[i] as Request) })
  const hasVersions =
    !notes.context.hasCustomSpec &&
    records.some(
      (record, i) => isRecord(requests[i]?.argument ?? null) && (notes.context.hasVersions || showsExpectedVersion(exchangeAt(record, i))),
    )
  if (hasVersions) return records.map((record, i) => readVersionedCall(exchangeAt(record, i), notes))
  requireDefaultCodes(records, requests)
  const outputs = new OutputReader(records, requests, notes)
  return records.map((record, i) => outputs.read(record, requests[i] as Request))
}

function parseRequest({ input, refuse }: PorcupineRecord): Request {
  const { op, f = op, method = f, operation = method, key, ...rest } = isRecord(input) ? normalizeNames(input) : {}
  const code = key !== undefined && /^\d$/.test(String(operation)) ? Number(operation) : null
  const name = code === null ? operation : operationCodes[code]
  const refuseInput = (expected: string): never => refuse(`found the Input ${showValue(input, 60)}, expected ${expected}`)
  if (typeof name !== 'string') return refuseInput(`the name of its operation under op, as in ${porcupineExample}`)
  if (code !== null && Object.keys(rest).some((field) => field !== 'value' && classifyVersionField(field) === null))
    return refuseInput('only Op, Key, Value and Version when Op is a number; give the operation a name')
  const argument = unwrapValue(rest)
  // Go writes the zero value of fields that an operation does not use.
  const isUnused = (isLookupName(name) || /^delete$/i.test(name)) && isZero(argument)
  return { f: /^[A-Z]+[a-z]*$/.test(name) ? name.toLowerCase() : name, code, key, argument: isUnused ? null : argument }
}

/** A sole field called `value` or the like is the value itself. */
function unwrapValue(fields: Fields): Value {
  const [first, ...others] = Object.entries(fields)
  if (first === undefined) return null
  return others.length === 0 && valueName.test(first[0]) ? first[1] : fields
}

function isZero(value: Value | undefined): boolean {
  return value === undefined || value === null || value === '' || value === 0
}

/** Rejects a file whose operations with the code 1 or 2 cannot be puts or appends, because none of them has a value to write. */
function requireDefaultCodes(records: readonly PorcupineRecord[], requests: readonly Request[]): void {
  for (const code of [1, 2]) {
    const first = records[requests.findIndex((request) => request.code === code)]
    if (first === undefined || requests.some((request) => request.code === code && !isZero(request.argument))) continue
    const isEmptyPut = ({ argument }: Request, { output }: PorcupineRecord): boolean =>
      argument !== null && (!isRecord(output) || isZero(normalizeNames(output)['value']))
    // A program may put only the empty text or zero.
    const putsOnlyZero = requests.every((request, i) => request.code !== 1 || isEmptyPut(request, records[i] as PorcupineRecord))
    if (code === 1 && putsOnlyZero && requests.some((request) => request.code === 0)) continue
    first.refuse(
      `found the Op ${code}, which means ${operationCodes[code]} by default, but no operation with this Op has a value to write; ` +
        'give the operations names, such as "Op": "delete"',
    )
  }
}

/** Interprets the output of Porcupine operations, separating the result from status fields such as an error or a `found` flag. */
class OutputReader {
  readonly #notes: ReadNotes
  /** The fields of written values. In a result they are data, even if they are called `status` or `found`. */
  readonly #dataFields = new Set<string>()
  /** Whether any delete found its key. If none did, `found: false` may be an unused field. */
  readonly #deletesReportPresence: boolean
  /** Whether writes have a `found` flag too, which shows that all operations share one Go struct and its zero values. */
  readonly #writesHavePresenceFlag: boolean

  constructor(records: readonly PorcupineRecord[], requests: readonly Request[], notes: ReadNotes) {
    this.#notes = notes
    for (const { argument } of requests)
      if (isRecord(argument)) for (const name of Object.keys(argument)) this.#dataFields.add(normalizeName(name))
    this.#writesHavePresenceFlag = records.some(
      (record, i) => /^(?:put|write|append)$/.test(requests[i]?.f ?? '') && this.#split(record, 'put').fields.some(isPresenceFlag),
    )
    this.#deletesReportPresence = records.some(
      (record, i) => requests[i]?.f === 'delete' && this.#split(record, 'delete').fields.some(({ signal }) => signal === 'present'),
    )
  }

  read(record: PorcupineRecord, { f, key, argument }: Request): PorcupineCall | null {
    const { result, fields } = this.#split(record, f)
    const call: PorcupineCall = { f, key, input: argument, output: result, isUnknown: false }
    // Only a read uses its `found` flag.
    const decisive = selectDecisive(fields.filter((field) => isLookupName(f) || !isPresenceFlag(field)))
    if (decisive === null || decisive.signal === 'success') return isLookupName(f) ? call : this.#applyPresence(call, fields, record.place)
    const { name, value, signal } = decisive
    const shown = `${name}: ${showValue(value, 40)}`
    const indeterminate: PorcupineCall = { ...call, output: null, isUnknown: true }
    const { place } = record
    if (signal === 'present') return { ...call, observed: true }
    if (signal === 'unrecognized') {
      const question = `whether ${shown} means that the operation succeeded`
      const remedy = `record "ok" in ${name} on success, and an error otherwise`
      return this.#notes.raise(`status ${name}`, () => ({ place, question, remedy, threatens: 'violated' })) ? indeterminate : call
    }
    const { initial, hasCustomSpec } = this.#notes.context
    if (!hasCustomSpec) {
      const missing: PorcupineCall = { ...call, output: initial !== undefined && equal(result, initial) ? result : null, observed: true }
      const raise = (meaning: string, remedy: string): boolean =>
        this.#notes.raise(`${signal} ${f}`, () => ({ place, question: `whether ${shown} means ${meaning}`, remedy, threatens: 'holds' }))
      if (isLookupName(f) && signal === 'missing') {
        if (isZero(result) || result === false || result === -1) return missing
        record.refuse(`found a ${f} that returned ${showValue(result, 40)}, but ${shown} indicates a missing value; correct one of them`)
      }
      if (
        isLookupName(f) &&
        signal === 'negative' &&
        raise(`that ${f} failed or that there was no value`, 'use "found" or "error" instead')
      )
        return missing
      const mayMeanMissing = signal === 'error' && (typeof value === 'number' || /key|gone|nil\b/i.test(showValue(value)))
      if (isReadName(f) && mayMeanMissing && raise('that the key was missing', 'record a missing key as "found": false')) return missing
      const mayBeDefinite =
        updateName.test(f) && (signal === 'conflict' || (!documentedName.test(normalizeName(name)) && /^(?:negative|error)$/.test(signal)))
      if (mayBeDefinite && raise(`that ${f} definitely had no effect`, 'remove the operation if so, otherwise record "error": "unknown"'))
        return null
      const isRejected = signal === 'conflict' || signal === 'missing'
      if (f === 'cas' && isRejected && raise('that the comparison failed', 'record a failed comparison as the Output false'))
        return { ...call, output: false }
      if (f === 'delete' && signal === 'missing' && raise('that the key was missing', 'record "found": true or false for deletes'))
        return { ...missing, f: 'get', output: null }
    }
    this.#notes.warn(`failed ${name}`, () => describeIndeterminate(shown, place))
    return indeterminate
  }

  /** Turns the `found` flag of a delete into the number of deleted keys. */
  #applyPresence(call: PorcupineCall, fields: readonly OutcomeField[], place: string): PorcupineCall {
    const flag = fields.find(isPresenceFlag)
    if (flag === undefined) return call
    if (call.f === 'delete' && this.#deletesReportPresence && isZero(call.output))
      return { ...call, output: flag.signal === 'present' ? 1 : 0 }
    if (call.f === 'delete' && isZero(call.output) && !this.#writesHavePresenceFlag) {
      const question = `whether ${flag.name}: ${showValue(flag.value)} means that a delete did not find its key`
      const remedy = 'record "found": true for deletes that find their key, or remove the field'
      const wasMissing = this.#notes.raise('delete flag', () => ({ place, question, remedy, threatens: 'holds' }))
      return wasMissing ? { ...call, output: false } : call
    }
    if (flag.signal === 'present' || call.f === 'delete')
      this.#notes.warn(`flag ${call.f}`, () => `The field "${flag.name}" of ${call.f} was ignored.`)
    return call
  }

  /** Separates the result from the fields that report the outcome. */
  #split({ output, outcomeFields }: PorcupineRecord, f: string): { readonly result: Value; readonly fields: readonly OutcomeField[] } {
    if (!isRecord(output)) return { result: output, fields: outcomeFields }
    const isBuiltIn = !this.#notes.context.hasCustomSpec && (isLookupName(f) || updateName.test(f))
    const fields = [...outcomeFields]
    const rest: Record<string, Value> = Object.create(null)
    for (const [name, value] of Object.entries(output)) {
      const normalized = normalizeName(name)
      const signal = classifyField(name, value)
      const isDocumented = documentedName.test(normalized)
      if (signal !== null && (isDocumented || (!this.#dataFields.has(normalized) && (isBuiltIn || this.#isOutcomeOf(signal, name)))))
        fields.push({ name, value, signal })
      else if (!isDocumented) rest[normalized] = value
    }
    const isUpdate = isBuiltIn && !isLookupName(f)
    if (isUpdate && 'value' in rest && Object.keys(rest).some((name) => name !== 'value' && !this.#dataFields.has(name))) {
      for (const name of Object.keys(rest)) if (name !== 'value') this.#notes.ignoreField(name)
      return { result: rest['value'] ?? null, fields }
    }
    // For a compare-and-set or a lock, a sole flag is the result.
    const [only, ...others] = Object.entries(rest)
    const isFlag = only !== undefined && others.length === 0 && typeof only[1] === 'boolean' && classifyField(...only) !== null
    const isPositiveFlag = isFlag && /^(?:success|present)$/.test(classifyField(only[0], true) ?? '')
    if (isPositiveFlag && !isReadName(f) && !this.#notes.context.hasCustomSpec) return { result: only[1], fields }
    return { result: unwrapValue({ ...rest }), fields }
  }

  /** Whether a field reports the outcome of an operation that is not a lookup or a map update. There, a flag may be the result itself. */
  #isOutcomeOf(signal: OutcomeField['signal'], name: string): boolean {
    if (this.#notes.context.hasCustomSpec) return false
    const isResultFlag = classifyField(name, false) === 'negative' || isPresenceFlag({ name })
    return !isResultFlag && (signal === 'success' || isFailure(signal))
  }
}

function isPresenceFlag({ name }: Pick<OutcomeField, 'name'>): boolean {
  return classifyField(name, true) === 'present' || classifyField(name, false) === 'present'
}
