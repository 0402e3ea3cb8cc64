/**
 * Handles the fields that Jepsen's events do not define. Most are reported as ignored. One that may be a timestamp or may name the
 * object raises an ambiguity, and takes the place of `time` or `key` when the file is read with the alternative meaning.
 */
import { equal, isRecord } from '../../core/value.ts'
import type { Value } from '../../properties/index.ts'
import { isOutcomeField, memoizeByText, splitWords } from '../../properties/outcome-fields.ts'
import type { RawEvent } from '../formats/raw-event.ts'
import type { ReadNotes } from '../formats/read-notes.ts'
import { isObjectName } from '../formats/rows/row-names.ts'
import { quoted, type TextSource } from '../formats/syntax/text-source.ts'
import { parseTimestamp } from '../formats/time-unit.ts'
import { FieldBehaviour } from './field-behaviour.ts'
import { isNemesis } from './independent.ts'

const timeWord =
  /^(?:\w*time\w*|ts|t|at|when|date|clock|epoch|ticks?|now|wall|mono\w*|unix\w*|[num]?s|secs?|seconds|(?:nano|micro|milli)\w*)$/
const startWord = /^(?:start(?:ed)?|begin|began|call(?:ed)?|invoked?|sent|send)$/
const endWord = /^(?:end(?:ed)?|finish(?:ed)?|stop(?:ped)?|return(?:ed)?|completed?|received?|recv)$/
/** Words for a sequence number, which orders the events only if no value repeats. */
const sequenceWord = /^(?:seq\w*|index|idx|i|n|no|nr|num|number)$/
/** Words that make a number an identifier, a count or a duration. */
const notTimeWord =
  /^(?:\w*id|count\w*|line\w*|attempts?|retr\w+|term|version|rev\w*|offset|latency|duration|elapsed|took|timeout|ttl|deadline|size|bytes|port)$/
/**
 * Matches field names that may identify the object only in events without a key, as they often describe the caller or a key's placement.
 */
const fallbackKeyName = /^(?:sku|product|user|customer|file|shard|partition)(?: ?(?:id|name|key))?$/
/** Matches field names that describe the caller, unless one process uses several values. */
const callerName = /^(?:user|customer)\b/

interface FieldRole {
  /** The name of the field's clock, which fields such as `start_ms` and `end_ms` share, or null if the field cannot be a timestamp. */
  readonly clock: string | null
  readonly isNamedLikeTime: boolean
  readonly isSequenceNumber: boolean
  readonly edge: 'start' | 'end' | null
  readonly mayBeKey: boolean
  readonly mayBeFallbackKey: boolean
  readonly mayBeCaller: boolean
  readonly isHost: boolean
}

const roleOf = memoizeByText((name): FieldRole => {
  const words = splitWords(name).split(' ')
  const edge = words.some((word) => startWord.test(word)) ? 'start' : words.some((word) => endWord.test(word)) ? 'end' : null
  const clock = words.filter((word) => !startWord.test(word) && !endWord.test(word)).join(' ')
  return {
    clock: words.some((word) => notTimeWord.test(word)) ? null : clock,
    isNamedLikeTime: edge !== null || words.some((word) => timeWord.test(word)),
    isSequenceNumber: words.some((word) => sequenceWord.test(word)),
    edge,
    mayBeKey: isObjectName(name),
    mayBeFallbackKey: fallbackKeyName.test(words.join(' ')),
    mayBeCaller: callerName.test(words.join(' ')),
    isHost: words.includes('host') || words.includes('hostname'),
  }
})

/** The evidence that a field is a timestamp which disagrees with the order of the lines. */
interface ClockEvidence {
  latest: number | bigint | string | null
  /** The value at each open invocation, until one operation has shown that the field advances. */
  readonly calls: Map<Value | undefined, number | bigint>
  advances: boolean
  /** The first values of a sequence number. */
  readonly seen: Set<number | bigint>
  /** The first line whose value does not exceed all before it. */
  disagreesAt: number | null
}

const clocksLimit = 20
const seenLimit = 100_000

export class OtherFields {
  readonly #source: TextSource
  readonly #notes: ReadNotes
  readonly #behaviour: FieldBehaviour
  readonly #clocks = new Map<string, ClockEvidence>()
  readonly #firstKeys = new Map<string, Value>()

  constructor(source: TextSource, notes: ReadNotes) {
    this.#source = source
    this.#notes = notes
    this.#behaviour = new FieldBehaviour(source.file, notes)
  }

  *apply(events: Iterable<RawEvent>): Generator<RawEvent, void, undefined> {
    for (const event of events) {
      if (!isNemesis(event.process)) {
        this.#behaviour.add(event)
        if (event.others !== undefined) this.#inspect(event, event.others)
      }
      yield event
    }
  }

  #inspect(event: RawEvent, others: ReadonlyMap<string, Value>): void {
    const needsTime = (event.time ?? null) === null && event.index === undefined
    for (const [name, value] of others) {
      // The completion's own outcome fields are interpreted with it.
      if (value === null || isOutcomeField(name)) continue
      this.#notes.ignoreField(name)
      if (this.#notes.hosts.size < 2 && roleOf(name).isHost && typeof value !== 'object') this.#notes.hosts.add(value)
      const { mayBeKey, mayBeFallbackKey } = roleOf(name)
      if (mayBeKey || (mayBeFallbackKey && event.key === undefined)) this.#inspectKey(event, name, value)
      else {
        this.#behaviour.inspect(event, name, value)
        if (needsTime) this.#findTimes(event, name, value)
      }
    }
  }

  /** Looks for timestamps in a field and in the records nested in it, such as `meta.time`. */
  #findTimes(event: RawEvent, name: string, value: Value): void {
    const role = roleOf(name)
    if (role.clock === null || role.edge === (event.type === 'invoke' ? 'end' : 'start')) return
    if (!isRecord(value)) {
      this.#inspectTime(event, name, value, role)
      return
    }
    const nanoseconds = joinSecondsAndNanos(value)
    if (nanoseconds !== null) this.#inspectTime(event, name, nanoseconds, role)
    // A nested text that is not a date, such as an uptime, must not reject the file for being unsorted.
    else
      for (const [inner, nested] of Object.entries(value))
        if (isRecord(nested) || parseTimestamp(nested) !== null) this.#findTimes(event, `${name}.${inner}`, nested)
  }

  #inspectKey(event: RawEvent, name: string, value: Value): void {
    const id = `key ${name}`
    const scope = roleOf(name).mayBeCaller ? `${name} ${String(event.process)}` : name
    const first = this.#firstKeys.get(scope)
    if (first === undefined) this.#firstKeys.set(scope, value)
    else if (!equal(first, value))
      this.#notes.raise(id, () => ({
        place: `${this.#source.file}:${event.line}`,
        question: `whether the field ${quoted(name)} identifies the object of an operation`,
        remedy: this.#notes.suggestMapping('key', name) ?? 'make it the key or a part of the key, or remove it',
        threatens: 'both',
      }))
    if (this.#notes.usesAlternative(id)) event.key = event.key === undefined ? value : [value, event.key]
  }

  #inspectTime(event: RawEvent, name: string, value: Value, { clock, isNamedLikeTime, isSequenceNumber }: FieldRole): void {
    const id = `time ${clock}`
    const moment = parseTimestamp(typeof value === 'string' && /^\d+\.\d+$/.test(value) ? Number(value) : value)
    if (moment === null && !(isNamedLikeTime && typeof value === 'string' && /\d:\d\d/.test(value))) return
    if (!this.#clocks.has(id) && this.#clocks.size < clocksLimit)
      this.#clocks.set(id, {
        latest: null,
        calls: new Map(),
        advances: isNamedLikeTime && !isSequenceNumber,
        seen: new Set(),
        disagreesAt: null,
      })
    const evidence = this.#clocks.get(id)
    if (evidence === undefined) return
    if (moment === null) {
      this.#requireSortedText(event, name, value as string, evidence)
      return
    }
    if (isSequenceNumber && evidence.seen.has(moment)) this.#notes.dismiss(id)
    else if (isSequenceNumber && evidence.seen.size < seenLimit) evidence.seen.add(moment)
    if (!evidence.advances) {
      if (event.type === 'invoke') evidence.calls.set(event.process, moment)
      else evidence.advances = moment > (evidence.calls.get(event.process) ?? moment)
    }
    if (evidence.latest === null || typeof evidence.latest === 'string' || moment > evidence.latest) evidence.latest = moment
    else evidence.disagreesAt ??= event.line
    if (evidence.advances && evidence.disagreesAt !== null)
      this.#notes.raise(id, () => ({
        place: `${this.#source.file}:${evidence.disagreesAt}`,
        question: `whether the events are ordered by line or by the field ${quoted(name)}`,
        remedy: `rename ${quoted(name)} to time, or remove it`,
        threatens: 'both',
      }))
    if (this.#notes.usesAlternative(id)) event.time = moment
  }

  /**
   * Throws if a date sorts before the previous one as text. A date in an unsupported notation cannot be used as a time, but its text still
   * shows that the lines are out of order.
   */
  #requireSortedText({ line, column }: RawEvent, name: string, text: string, evidence: ClockEvidence): void {
    const { latest } = evidence
    if (typeof latest === 'string' && latest.length === text.length && text < latest) {
      const remedy = `rename ${quoted(name)} to time, and write it as a number or a date such as 2026-12-01T10:00:00.123456Z`
      throw this.#source.refuse(line, column, `found events that are not sorted by ${quoted(name)} and have no time field; ${remedy}`)
    }
    evidence.latest = text
  }
}

/** Converts a timestamp such as protobuf's `{seconds, nanos}` or Rust's `SystemTime` to nanoseconds. Returns null for other records. */
function joinSecondsAndNanos(record: { readonly [name: string]: Value }): bigint | null {
  const find = (pattern: RegExp): Value | undefined => Object.entries(record).find(([name]) => pattern.test(name))?.[1]
  const [seconds, nanos] = [find(/^(?:tv_)?sec/i), find(/^(?:tv_)?(?:nano|nsec)/i)]
  if (!Number.isInteger(seconds) || !Number.isInteger(nanos)) return null
  return BigInt(seconds as number) * 1_000_000_000n + BigInt(nanos as number)
}
