/**
 * Interprets the `Input` and `Output` of Porcupine operations. Each Go program defines its own, so their meaning is inferred from the
 * whole file, and a file that contradicts the defaults is rejected.
 */
import { equal, isRecord, showValue } from '../../../core/value.ts'
import type { Value } from '../../../properties/index.ts'
import {
  classifyField,
  isFailure,
  isLookupName,
  isReadName,
  memoizeByText,
  type OutcomeField,
  selectDecisive,
} from '../../../properties/outcome-fields.ts'
import { classifyVersionField } from '../../../properties/specs/versioned-values.ts'
import { type FieldMap, findCode, formatMapOption } from '../field-map.ts'
import type { ReadNotes } from '../read-notes.ts'
import { guessField } from '../rows/row-names.ts'
import type { PorcupineCall } from './etcd-request.ts'
import { describeIndeterminate, readVersionedCall, showsExpectedVersion, type VersionedExchange } from './porcupine-versions.ts'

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

/** Converts a field name to lower case without underscores, because programs spell field names in their own way. */
export const normalizeName: (name: string) => string = memoizeByText((name) => name.toLowerCase().replaceAll('_', ''))

function normalizeNames(record: Fields): Fields {
  return Object.fromEntries(Object.entries(record).map(([name, value]) => [normalizeName(name), value]))
}

/**
 * Infers the operation, argument and result of each Porcupine record.
 * @returns the calls, in the order of the records; null for one that did not happen
 */
export function interpretCalls(records: readonly PorcupineRecord[], map: FieldMap, notes: ReadNotes): (PorcupineCall | null)[] {
  const requests = records.map((record) => parseRequest(record, records, map, notes))
  const field = locateOperation(records[0]?.input ?? null, map)
  for (const name of Object.keys(map))
    if (name.startsWith('f.') && !listCodes(records, field).some((code) => `f.${code}`.toLowerCase() === name.toLowerCase()))
      notes.warn(name, () => `The entry ${name} of --map has no effect: no Input has that operation.`)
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

/** Returns the field of an input that names its operation. */
function locateOperation(input: Value, map: FieldMap): string | undefined {
  const names = isRecord(input) ? Object.keys(input) : []
  const wanted = map['f'] === undefined ? ['operation', 'method', 'f', 'op'] : [normalizeName(map['f'].slice('input.'.length))]
  return wanted.map((one) => names.find((name) => normalizeName(name) === one)).find((name) => name !== undefined)
}

function listCodes(records: readonly PorcupineRecord[], field: string | undefined): string[] {
  const cells = records.map(({ input }) => (field !== undefined && isRecord(input) ? (input[field] ?? null) : null))
  return [...new Set(cells.filter((cell) => typeof cell !== 'object').map(String))]
}

/** Builds the option that names the operations. The proposed field is the one with the fewest distinct values, preferably words. */
function suggestOperationField(input: Value, records: readonly PorcupineRecord[], map: FieldMap): string {
  const known = locateOperation(input, map)
  const rank = (name: string): number => (guessField(name) === 'f' || guessField(name) === 'type' ? 0 : listCodes(records, name).length)
  const candidates = Object.keys(isRecord(input) ? input : {}).filter((name) => !/^(?:key|value)$/.test(guessField(name) ?? ''))
  const field = known ?? candidates.filter((name) => listCodes(records, name).length > 0).sort((a, b) => rank(a) - rank(b))[0]
  if (field === undefined) return 'give the specification a decode function'
  const codes = listCodes(records, field).filter((code) => /^(?:\d+|true|false)$/.test(code) && findCode(map, 'f', code) === undefined)
  const names = Object.fromEntries(codes.slice(0, 10).map((code) => [`f.${code}`, 'NAME']))
  return `add ${formatMapOption({ ...(known === undefined && { f: `Input.${field}` }), ...names })}`
}

function parseRequest(
  { input, place, refuse }: PorcupineRecord,
  records: readonly PorcupineRecord[],
  map: FieldMap,
  notes: ReadNotes,
): Request {
  const field = locateOperation(input, map)
  const members = isRecord(input) ? Object.entries(input) : []
  const operation = members.find(([name]) => name === field)?.[1]
  const key = members.find(([name]) => name !== field && normalizeName(name) === 'key')?.[1]
  const given = Object.fromEntries(members.filter(([name]) => name !== field && normalizeName(name) !== 'key'))
  const rest = normalizeNames(given)
  const mapped = findCode(map, 'f', String(operation))
  const code = mapped === undefined && key !== undefined && /^\d$/.test(String(operation)) ? Number(operation) : null
  const name = mapped ?? (code === null ? operation : operationCodes[code])
  const refuseInput = (expected: string): never =>
    refuse(`found the Input ${showValue(input, 60)}, expected ${expected}; ${suggestOperationField(input, records, map)}`)
  if (typeof name !== 'string') return refuseInput('the name of its operation under op')
  if (code !== null && Object.keys(rest).some((other) => other !== 'value' && classifyVersionField(other) === null))
    return refuseInput('only Op, Key, Value and Version when Op is a number')
  const unwrapped = unwrapValue(rest)
  const argument = unwrapped === rest ? chooseValue(given, rest, place, notes) : unwrapped
  // Go writes the zero value of fields that an operation does not use.
  const { spec, hasCustomSpec } = notes.context
  const f = /^[A-Z]+[a-z]*$/.test(name) && !(hasCustomSpec && Object.hasOwn(spec?.operations ?? {}, name)) ? name.toLowerCase() : name
  const takesArgument = hasCustomSpec && spec?.operations[f]?.length === 2
  const isUnused = (isLookupName(name) || /^delete$/i.test(name)) && isZero(argument) && !takesArgument
  return { f, code, key, argument: isUnused ? null : argument }
}

/** Returns the recorded value for a custom specification, and the one with normalized names and without wrappers for the others. */
function chooseValue(recorded: Value, unwrapped: Value, place: string, notes: ReadNotes): Value {
  if (!notes.context.hasCustomSpec || equal(recorded, unwrapped)) return unwrapped
  // The spelling that the specification uses shows which of the two it expects.
  const isUsed = (name: string): boolean => notes.context.usesField?.(name) === true
  const respelled = Object.keys(isRecord(recorded) ? recorded : {}).filter((name) => name !== normalizeName(name))
  if (respelled.some(isUsed)) return recorded
  if (isRecord(unwrapped) && respelled.some((name) => normalizeName(name) in unwrapped && isUsed(normalizeName(name)))) return unwrapped
  const wrapper = isRecord(recorded)
    ? Object.keys(recorded).find((name) => valueName.test(normalizeName(name)) && recorded[name] === unwrapped)
    : undefined
  const isUnwrapped = notes.offerUnwrapping(
    () => ({
      place,
      question: `whether the specification gets ${showValue(recorded, 40)} or ${showValue(unwrapped, 40)}`,
      remedy: 'give the specification a decode function to state the layout',
    }),
    wrapper,
  )
  return isUnwrapped ? unwrapped : recorded
}

/** Returns the value of a sole field called `value` or the like, null if there are no fields, and otherwise the whole record. */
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
        `add ${formatMapOption({ [`f.${code}`]: 'NAME' })}, with a name such as delete`,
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
  /** The outcome fields that report a success at least once, as `operation field`. */
  readonly #flagged = new Set<string>()

  constructor(records: readonly PorcupineRecord[], requests: readonly Request[], notes: ReadNotes) {
    this.#notes = notes
    for (const { argument } of requests)
      if (isRecord(argument)) for (const name of Object.keys(argument)) this.#dataFields.add(normalizeName(name))
    for (const [i, record] of records.entries()) {
      const { f } = requests[i] as Request
      for (const { name, signal } of this.#split(record, f).fields) if (signal === 'success') this.#flagged.add(`${f} ${name}`)
    }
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
    const decisive = selectDecisive(
      fields.filter((field) => (isLookupName(f) || !isPresenceFlag(field)) && !this.#isUnusedFlag(field, f, record.place)),
    )
    if (this.#isForSpecification(record, decisive)) {
      const checksField = decisive !== null && this.#notes.context.usesField?.(decisive.name, f)
      if (checksField || chooseValue(record.output, result, record.place, this.#notes) !== result) return { ...call, output: record.output }
    }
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
    this.#notes.limitScope(`failed ${name}`, () => describeIndeterminate(shown, place))
    return indeterminate
  }

  /** Whether a custom specification interprets the whole output, including a refusal in it. Only a lost request has no output to check. */
  #isForSpecification({ outcomeFields }: PorcupineRecord, decisive: OutcomeField | null): boolean {
    if (!this.#notes.context.hasCustomSpec) return false
    if (decisive === null || decisive.signal === 'success') return true
    return decisive.signal !== 'timeout' && decisive.signal !== 'unavailable' && !outcomeFields.includes(decisive)
  }

  /**
   * Returns whether a false flag is read as not applying to the operation. A flag that is false in every output of an update may be the
   * zero value of a field that only other operations use.
   */
  #isUnusedFlag({ name, signal }: OutcomeField, f: string, place: string): boolean {
    if (signal !== 'negative' || this.#flagged.has(`${f} ${name}`) || (isLookupName(f) && /^ok$/i.test(name))) return false
    return this.#notes.raise(`flag ${name}`, () => ({
      place,
      question: `whether every ${f} failed, or the field ${name} does not apply to it`,
      remedy: `remove the field from the outputs of ${f} if it does not apply, otherwise record an error`,
      threatens: 'both',
      isRoutine: true,
    }))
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
