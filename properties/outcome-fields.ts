/**
 * Classifies the fields and words with which test harnesses report how an operation ended, such as `error`, `status: "timeout"` or
 * `found: false`. Readers use the classification to apply such a field, or to notice that it contradicts the type of its event.
 */
import { isList, isRecord, type Value } from '../core/value.ts'

export type OutcomeSignal =
  | 'success'
  /** The key was found. */
  | 'present'
  /** The key was not found. */
  | 'missing'
  /** The client stopped waiting, so the operation may have taken effect. */
  | 'timeout'
  /** The request did not reach the object, so the failure reveals nothing about its state. */
  | 'unavailable'
  /** The object rejected the request because of its state, as in a failed comparison. */
  | 'conflict'
  /** The operation failed with an error of none of the kinds above. */
  | 'error'
  /** A flag such as `ok` is false: an error, a refusal, or a missing key as in Go's `value, ok :=`. */
  | 'negative'
  /** A status that is not recognized. */
  | 'unrecognized'

export interface OutcomeField {
  readonly name: string
  readonly value: Value
  readonly signal: OutcomeSignal
}

type FieldKind = 'error' | 'status' | 'success-flag' | 'timeout-flag' | 'error-flag' | 'found-flag' | 'missing-flag'

/** The patterns that classify a field by its name. They are matched against the words of the name, joined without separators. */
const fieldPatterns: readonly (readonly [FieldKind, RegExp])[] = [
  ['error', /^(?:(?:client|rpc|last|has|is)?(?:err|error|exception)s?(?:msg|message|code|no|str|string|text|type|kind|name)?|failure)$/],
  ['status', /^(?:(?:http|rpc|op|txn|tx|result|response)?(?:status|outcome)(?:code)?|(?:http|result|return|response|exit)?code|rc)$/],
  ['success-flag', /^(?:is|was)?(?:ok|success|successful|succeeded|ack|acked|acknowledged|committed|applied|completed|swapped)$/],
  ['timeout-flag', /^(?:is|did)?(?:timeout|timedout|unknown|indeterminate|uncertain|ambiguous|maybe|crashed|pending)$/],
  ['error-flag', /^(?:is|was)?(?:fail|failed|aborted|rolledback|rejected|cancell?ed)$/],
  ['found-flag', /^(?:is|was|key)?(?:found|exists?|existed|present|hit|hasvalue)$/],
  ['missing-flag', /^(?:is|was|key)?(?:missing|notfound|absent|nokey)$/],
]

const successText =
  /^(?:(?:status|err|http|20\d) )?(?:|20\d|0|ok|okay|true|success|successful|succeeded|done|commit|committed|completed?|stored|written|ack|acked|acknowledged|applied|created|updated|deleted|found|hit|none|nil|null|no error)$/

/**
 * The patterns that classify the text of a status or an error. The first match applies: "leader not found" is not a missing key, and a lock
 * wait timeout is a definite abort.
 */
const textPatterns: readonly (readonly [OutcomeSignal, RegExp])[] = [
  ['success', successText],
  ['missing', /\bunknown key\b/],
  ['error', /\block\b.*\btime/],
  ['unavailable', /\b(?:conn\w* (?:refused|time ?out|timed out)|econnrefused|enotfound)\b/],
  ['timeout', /\b(?:timeout|timed? ?out|etimedout|deadline|unknown|indeterminate|uncertain|ambiguous|maybe|pending|504|408)\b/],
  ['timeout', /\b(?:econnreset|broken pipe|eof|conn\w* (?:reset|lost|loss|closed))\b/],
  ['unavailable', /\b(?:unavailable|unreachable|network|socket|connect(?:ion)?|502|503)\b/],
  ['unavailable', /\b(?:no|not|wrong) (?:leader|primary|quorum)\b|\b(?:leader|primary|quorum|host|server|session) (?:not|changed|lost)\b/],
  ['missing', /\b(?:not ?found|no ?(?:such ?)?(?:key|node|value|entry|rows?)|not exists?|doesn t exist|non ?existent|missing|absent)\b/],
  ['missing', /\b(?:enoent|key error|redis nil|miss|empty|404)\b/],
  [
    'conflict',
    /\b(?:mismatch|precondition|conflict|compare|comparison|err version|(?:already|not) held|already exists|expected|insufficient|409|412)\b/,
  ],
  ['error', /\b(?:err|error|exception|fail\w*|false|abort\w*|reject\w*|refused|denied|cancel\w*|crash\w*|roll\w* ?back|[45]\d\d)\b/],
]

/** Splits camel case and punctuation: `ErrNoKey` and `:err/no-key` both become `err no key`. */
export function splitWords(text: string): string {
  return text
    .replace(/([a-z\d])([A-Z])/g, '$1 $2')
    .toLowerCase()
    .replace(/[^\p{L}\d]+/gu, ' ')
    .trim()
}

/** Bounds the caches below, in case every event has a new field name or error text. */
const cacheLimit = 1000

export function memoizeByText<T>(compute: (text: string) => T): (text: string) => T {
  const cache = new Map<string, T>()
  return (text) => {
    if (cache.has(text)) return cache.get(text) as T
    const result = compute(text)
    if (cache.size < cacheLimit) cache.set(text, result)
    return result
  }
}

const kindOfField = memoizeByText((name): FieldKind | null => {
  const joined = splitWords(name).replaceAll(' ', '')
  return fieldPatterns.find(([, pattern]) => pattern.test(joined))?.[0] ?? null
})

export const classifyText: (text: string) => OutcomeSignal = memoizeByText((text) => {
  const words = splitWords(text)
  return textPatterns.find(([, pattern]) => pattern.test(words))?.[0] ?? 'unrecognized'
})

/** The words of each status: its number, or the name of S3's error. */
const httpStatusPatterns: Readonly<Record<409 | 412 | 'ConditionalRequestConflict', RegExp>> = {
  409: /\b(?:409|conditional ?request ?conflict)\b/,
  412: /\b(?:412|precondition ?failed)\b/,
  ConditionalRequestConflict: /\bconditional ?request ?conflict\b/,
}

/** Whether a status or a result has the HTTP status code, as `409`, `"409 Conflict"` and `{status: 409}` do. */
export function hasHttpStatus(status: Value, code: 409 | 412 | 'ConditionalRequestConflict'): boolean {
  if (isRecord(status)) return findOutcomeFields(status).some(({ value }) => hasHttpStatus(flatten(value), code))
  return httpStatusPatterns[code].test(splitWords(flatten(status)))
}

/** Returns the truth value with which a field such as `rows_affected` or `conflict` reports a failed comparison; null for other fields. */
export const failedComparisonFlag: (name: string) => boolean | null = memoizeByText((name) => {
  const words = splitWords(name)
  if (/\b(?:conflict(?:ed)?|mismatch(?:ed)?|refused|unchanged|noop|not|failed)\b/.test(words)) return true
  return /\b(?:rows?|rowcount|affected|match(?:ed|es)?|modified|updated|changed|changes|replaced|written|applied)\b/.test(words) &&
    !/\b(?:leader|term|cache|read|scanned|examined|at|index)\b/.test(words)
    ? false
    : null
})

export function isOutcomeField(name: string): boolean {
  return kindOfField(name) !== null
}

/** Returns the outcome that a field reports, or null if it reports none, as in `timeout: 5000`. */
export function classifyField(name: string, value: Value): OutcomeSignal | null {
  const kind = kindOfField(name)
  if (kind === null) return null
  if (value === null) return 'success'
  if (kind === 'error' || kind === 'status') {
    if (kind === 'error' && (value === false || (isList(value) && value.length === 0))) return 'success'
    const signal = classifyText(flatten(value))
    if (kind === 'status') return signal
    // Go marshals an `error` as {}.
    return signal === 'unrecognized' || value === true || (signal === 'success' && typeof value === 'object') ? 'error' : signal
  }
  if (typeof value === 'number' && quantityName.test(name)) return null
  const flag = flagValues.get(typeof value === 'string' ? value.toLowerCase() : value)
  return flag === undefined ? null : flagSignals[kind][flag ? 0 : 1]
}

/** Matches the names of fields that are durations, counts or log positions, rather than flags, if they hold a number. */
const quantityName = /^(?:timeout|pending|applied|committed|completed|ack|acked|hit)$/i

/** The signals of a flag that is true, and false. */
const flagSignals: Readonly<Record<Exclude<FieldKind, 'error' | 'status'>, readonly [OutcomeSignal, OutcomeSignal]>> = {
  'success-flag': ['success', 'negative'],
  'timeout-flag': ['timeout', 'success'],
  'error-flag': ['error', 'success'],
  'found-flag': ['present', 'missing'],
  'missing-flag': ['missing', 'present'],
}

const flagValues: ReadonlyMap<Value, boolean> = new Map<Value, boolean>([
  [true, true],
  ['true', true],
  [1, true],
  [false, false],
  ['false', false],
  [0, false],
])

function flatten(value: Value): string {
  if (value === null) return ''
  return typeof value === 'object' ? Object.values(value).map(flatten).join(' ') : String(value)
}

/** The signals in order of precedence. If the fields of one event disagree, the signal that comes first here applies. */
const precedence: readonly OutcomeSignal[] = [
  'timeout',
  'unavailable',
  'conflict',
  'error',
  'missing',
  'negative',
  'unrecognized',
  'present',
  'success',
]

export function selectDecisive(fields: readonly OutcomeField[]): OutcomeField | null {
  // A failed operation leaves `found` false too, so "missing" outranks another error only if it comes from a status or error field.
  const rank = ({ name, signal }: OutcomeField): number =>
    signal === 'missing' && /^(?:error|status)$/.test(kindOfField(name) ?? '') ? 1.5 : precedence.indexOf(signal)
  return fields.reduce<OutcomeField | null>((best, field) => (best === null || rank(field) < rank(best) ? field : best), null)
}

export function findOutcomeFields(record: { readonly [name: string]: Value }): OutcomeField[] {
  return Object.entries(record).flatMap(([name, value]) => {
    const signal = classifyField(name, value)
    return signal === null ? [] : [{ name, value, signal }]
  })
}

export function isFailure(signal: OutcomeSignal): boolean {
  return signal === 'timeout' || signal === 'unavailable' || signal === 'conflict' || signal === 'error' || signal === 'negative'
}

/** Whether the result of an update reports a failure, as `"timeout"` and `{error: "refused"}` do. */
export function reportsFailure(result: Value): boolean {
  // Stricter than `classifyText`, because a result may also be a tag or a stored text.
  if (typeof result === 'string') return failureText.test(splitWords(result)) && classifyText(result) !== 'success'
  return isRecord(result) && findOutcomeFields(result).some(({ signal }) => isFailure(signal))
}

const failureText =
  /\b(?:err|error|exception|timeout|timed out|deadline|fail(?:ed|ure)?|refused|unavailable|aborted|rejected|denied)\b|^unknown$/

/** Whether a text is a common placeholder for "no value". */
export function spellsMissing(text: string): boolean {
  return text.length <= 20 && missingText.test(splitWords(text).replaceAll(' ', ''))
}

const missingText = /^(?:err)?(?:|nil|null|none|nothing|undefined|empty|missing|absent|(?:key)?notfound|no(?:such)?key|novalue)$/

/** Whether a function name is that of a plain read. */
export function isReadName(f: string): boolean {
  return /^(?:get|read)$/i.test(f)
}

/** Whether a function name is that of an operation which returns an item, or nothing if there is none. */
export function isLookupName(f: string): boolean {
  return /^(?:get|get-and-delete|read|dequeue|poll|(?:pop|peek)(?:-front|-back)?)$/i.test(f)
}
