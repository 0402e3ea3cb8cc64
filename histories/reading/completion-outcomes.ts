/**
 * Compares the type and value of a completion with its fields such as `error`, `status` and `found`. A field that refines the type is
 * applied, a contradiction is an error, and anything with two plausible meanings raises an ambiguity.
 */
import { equal, isList, showValue } from '../../core/value.ts'
import { describeFailedOk } from '../../properties/history.ts'
import type { Completion, Value } from '../../properties/index.ts'
import {
  classifyField,
  classifyText,
  failedComparisonFlag,
  hasHttpStatus,
  isFailure,
  isLookupName,
  isOutcomeField,
  isReadName,
  memoizeByText,
  type OutcomeField,
  reportsFailure,
  selectDecisive,
  spellsMissing,
  splitWords,
} from '../../properties/outcome-fields.ts'
import { isDone } from '../../properties/signature.ts'
import { isZeroValue } from '../../properties/specs/versioned-values.ts'
import { formatMapOption } from '../formats/field-map.ts'
import type { RawEvent } from '../formats/raw-event.ts'
import type { Ambiguity, ReadNotes } from '../formats/read-notes.ts'
import { quoted, type TextSource } from '../formats/syntax/text-source.ts'
import { isDiagnostic } from './field-behaviour.ts'

export interface InterpretedCompletion {
  type: Completion
  value: Value
  observed: boolean | undefined
}

const isLookup = memoizeByText(isLookupName)
const isResultName = memoizeByText((name) =>
  /^(?:result|res|ret|retval|return(?:ed)?|output|response|reply|prev|previous|old|new)(?: val(?:ue)?)?$/.test(splitWords(name)),
)

export interface OutcomeOptions {
  /** Whether Counterpoint saved the file, so that no value is a placeholder. */
  readonly isSaved: boolean
  /** Whether the program that wrote the file fills in zero values, as Go does. */
  readonly hasZeroValues: boolean
  /** Whether the format already reads `""` as a missing key. */
  readonly startsEmpty: boolean
}

export class CompletionOutcomes {
  readonly #source: TextSource
  readonly #notes: ReadNotes
  readonly #options: OutcomeOptions
  /** The status fields that have reported a success, and the first value of each that was not recognized. */
  readonly #statuses = new Map<string, { hasSucceeded: boolean; unrecognized?: { readonly line: number; readonly value: Value } }>()

  constructor(source: TextSource, notes: ReadNotes, options: OutcomeOptions) {
    this.#source = source
    this.#notes = notes
    this.#options = options
  }

  /** Notes the value that an invocation writes, which rules that value out as a placeholder. */
  noteInvocation(f: string, value: Value): void {
    if (value === null || isLookup(f)) return
    const written = f === 'cas' && isList(value) ? (value[1] ?? null) : value
    if (this.#classifyPlaceholder(written) !== null) this.#notes.dismiss(placeholderId(written))
  }

  /** Applies a completion's status and error fields to `outcome`, which it updates in place. */
  interpret(raw: RawEvent, f: string, input: Value, outcome: InterpretedCompletion): void {
    if (this.#options.isSaved && raw.others === undefined) return
    const fields = raw.others === undefined ? noFields : this.#findFields(raw.others)
    if (outcome.type !== 'ok') {
      this.#interpretFailure(raw, f, fields, outcome)
      return
    }
    if (fields.length > 0) this.#interpretSuccess(raw, f, fields, outcome)
    if (this.#notes.context.hasCustomSpec && raw.others === undefined) return
    if (raw.others !== undefined) this.#inspectIgnoredFields(raw, f, input, raw.others, outcome)
    if (isLookup(f)) this.#inspectPlaceholder(raw, f, outcome)
    else if (raw.others !== undefined && isDone(outcome.value, input)) this.#inspectResultFields(raw, f, raw.others, outcome)
  }

  #findFields(others: ReadonlyMap<string, Value>): OutcomeField[] {
    const fields: OutcomeField[] = []
    for (const [name, value] of others) {
      const signal = classifyField(name, value)
      if (signal !== null) fields.push({ name, value, signal })
      else if (isOutcomeField(name)) this.#notes.ignoreField(name)
    }
    return fields
  }

  #interpretSuccess(raw: RawEvent, f: string, fields: readonly OutcomeField[], outcome: InterpretedCompletion): void {
    for (const field of fields) this.#inspectStatus(raw, field, outcome)
    const { name, value, signal } = selectDecisive(fields) as OutcomeField
    const isFlag = typeof value === 'boolean' || value === 0 || value === 1
    if (isFailure(signal) || (signal === 'missing' && !isFlag && /^(?:cas|put|write|append)$/.test(f)))
      throw this.#refuse(raw, describeFailedOk(name, value))
    if (signal !== 'missing' && signal !== 'present') return
    const { initial, hasCustomSpec } = this.#notes.context
    if (!isLookup(f) || hasCustomSpec) {
      this.#notes.ignoreField(name)
      if (f !== 'delete' || !isFlag || hasCustomSpec || !isDone(outcome.value, null)) return
      if (signal === 'missing') this.#raiseResultField(raw, f, name)
      if (this.#notes.usesAlternative(`result ${name}`)) outcome.value = signal === 'present'
      return
    }
    outcome.observed = true
    if (signal === 'present') return
    if (outcome.value !== null && this.#classifyPlaceholder(outcome.value) !== 'missing') {
      const found = `found a ${f} that returned ${showValue(outcome.value, 40)}`
      throw this.#refuse(raw, `${found}, but its field ${quoted(name)} indicates a missing value; correct one of them`)
    }
    if (initial === undefined || !equal(outcome.value, initial)) outcome.value = null
    raw.value ??= null
  }

  /** Tracks the values of a status field. One that is sometimes a success and sometimes unrecognized may report failures. */
  #inspectStatus(raw: RawEvent, { name, value, signal }: OutcomeField, outcome: InterpretedCompletion): void {
    if (signal !== 'success' && signal !== 'unrecognized') return
    const status = this.#statuses.get(name) ?? { hasSucceeded: false }
    this.#statuses.set(name, status)
    if (signal === 'success') status.hasSucceeded = true
    else {
      status.unrecognized ??= { line: raw.line, value }
      this.#notes.ignoreField(name)
      if (this.#notes.usesAlternative(`status ${name}`)) outcome.type = 'info'
    }
    const { hasSucceeded, unrecognized } = status
    if (!hasSucceeded || unrecognized === undefined) return
    this.#raise(unrecognized, `status ${name}`, () => ({
      question: `whether ${name}: ${showValue(unrecognized.value, 40)} means that the operation succeeded`,
      remedy: 'use the type fail or info if it did not, otherwise remove the field',
      threatens: 'violated',
    }))
  }

  #interpretFailure(raw: RawEvent, f: string, fields: readonly OutcomeField[], outcome: InterpretedCompletion): void {
    const { value: reason } = outcome
    const isKeyword = isReadName(f) && typeof reason === 'string' && reason.startsWith(':')
    const decisive = selectDecisive(isKeyword ? [...fields, { name: 'value', value: reason, signal: classifyText(reason) }] : fields)
    if (decisive === null) return
    const { name, value, signal } = decisive
    const show = (): string => `${name}: ${showValue(value, 40)}`
    if (signal === 'missing' && isReadName(f)) {
      const isMissing = this.#raise(raw, 'failed read of a missing key', () => ({
        question: `whether a ${f} that failed with ${show()} observed that the key was missing`,
        remedy: 'record it with the type ok, the value null and "found": false',
        threatens: 'holds',
      }))
      if (!isMissing) return
      Object.assign(outcome, { type: 'ok', value: this.#notes.context.initial === '' ? '' : null, observed: true })
      raw.value ??= null
      return
    }
    if (outcome.type !== 'fail' || outcome.observed !== undefined) return
    if (signal === 'unavailable' || signal === 'timeout') outcome.observed = false
    if (signal === 'timeout' && !isLookup(f)) {
      const mayHaveHappened = this.#raise(raw, 'failure after a timeout', () => ({
        question: `whether a ${f} with the type fail and ${show()} may have taken effect`,
        remedy: 'use the type info for operations that time out',
        threatens: 'violated',
      }))
      if (mayHaveHappened) outcome.type = 'info'
    } else if (signal === 'error' || signal === 'unrecognized' || hasHttpStatus(value, 409)) {
      const wasNotObserved = this.#raise(raw, 'failure with an error', () => ({
        question: `whether a ${f} that failed with ${show()} reached the object`,
        remedy: 'add --fail did-not-happen, or remove the error from failures that the object itself reported',
        threatens: 'violated',
        isAboutObservedFailure: true,
      }))
      if (wasNotObserved) outcome.observed = false
    }
  }

  /** Raises an ambiguity if a read may have returned a placeholder, such as "NOT_FOUND" or "timeout", instead of a value. */
  #inspectPlaceholder(raw: RawEvent, f: string, outcome: InterpretedCompletion): void {
    const { value } = outcome
    const { initial, hasCustomSpec } = this.#notes.context
    const { hasZeroValues, startsEmpty } = this.#options
    if (value === null || outcome.observed === true || initial !== undefined || hasCustomSpec) return
    if (typeof value === 'string' ? value === '' && startsEmpty : !hasZeroValues && f !== 'get') return
    const meaning = this.#classifyPlaceholder(value)
    if (meaning === null) return
    const isPlaceholder = this.#raise(raw, placeholderId(value), () => ({
      question: `whether the value ${JSON.stringify(value)} returned by a ${f}, which no operation writes, means ${meaning === 'missing' ? 'that there was no value' : 'that it failed'}`,
      remedy: meaning === 'missing' ? 'record a missing value as null, or pass --initial' : 'record a failed operation as an error',
      threatens: 'violated',
    }))
    if (isPlaceholder) Object.assign(outcome, meaning === 'missing' ? { value: null, observed: true } : { type: 'fail', observed: false })
  }

  #classifyPlaceholder(value: Value): 'missing' | 'failure' | null {
    if (typeof value !== 'string') return value === 0 || value === -1 || value === false ? 'missing' : null
    if (spellsMissing(value)) return 'missing'
    return /^:?(?:err|timeout|timed.?out|fail|unavailable)/i.test(value) && value.length <= 40 && reportsFailure(value) ? 'failure' : null
  }

  /** Looks for the real result of an update in its other fields, since `value` may only repeat the argument. */
  #inspectResultFields(raw: RawEvent, f: string, others: ReadonlyMap<string, Value>, outcome: InterpretedCompletion): void {
    for (const [name, value] of others) {
      const isFlag = typeof value === 'boolean' || value === 0 || value === 1
      if (f === 'cas' && isFlag && failedComparisonFlag(name) === Boolean(value) && classifyField(name, value) === null) {
        const hasFailed = this.#raise(raw, `comparison ${name}`, () => ({
          question: `whether ${name}: ${value} means that the comparison of a cas failed`,
          remedy: 'record a failed comparison with the value false, or remove the field',
          threatens: 'both',
        }))
        if (hasFailed) outcome.value = false
      }
      if (!isResultName(name)) continue
      const isPrevious = /^(?:prev|old)/i.test(name)
      if (!isPrevious && (reportsFailure(value) || (value === false && /^(?:put|write|append)$/.test(f))))
        throw this.#refuse(raw, describeFailedOk(name, value))
      const id = `result ${name}`
      const isAcknowledgement = typeof value === 'string' && value !== '' && classifyText(value) === 'success'
      if (value !== null && (typeof value === 'object' || isAcknowledgement)) continue
      if (value !== null && !equal(value, outcome.value)) this.#raiseResultField(raw, f, name)
      if (this.#notes.usesAlternative(id)) outcome.value = value
    }
  }

  /**
   * Looks for a missing result among the ignored fields of a completion. If the chosen specification checks a result that the completion
   * lacks, any ignored field may hold it, as `token` does for a fenced lock. A field that also has values in operations without a result is
   * ruled out.
   */
  #inspectIgnoredFields(raw: RawEvent, f: string, input: Value, others: ReadonlyMap<string, Value>, outcome: InterpretedCompletion): void {
    const { spec, hasVersions } = this.#notes.context
    if (spec === undefined || hasVersions) return
    const hasResult = spec.results?.has(f) === true
    // The field may be the argument of an observer, as an offset is.
    const takesArgument = spec.observers.has(f) && (spec.operations[f]?.length ?? 0) > 1
    for (const [name, value] of others) {
      if (isOutcomeField(name) || isResultName(name) || isDiagnostic(name)) continue
      const id = `ignored result ${name}`
      if (!hasResult && !takesArgument && !isZeroValue(value) && value !== false) this.#notes.dismiss(id)
      if (!hasResult || value === null || !isDone(outcome.value, input)) continue
      if (this.#raise(raw, id, () => ({ ...this.#describeResultField(f, name), threatens: 'holds', isRoutine: true })))
        outcome.value = value
    }
  }

  #describeResultField(f: string, name: string): Pick<Ambiguity, 'question' | 'remedy'> {
    const question = `whether the field ${quoted(name)} is the result of ${f}`
    const renaming = `rename ${quoted(name)} to value, or remove it`
    const { map } = this.#notes
    if (map === undefined || !isOutcomeField(name)) return { question, remedy: this.#notes.suggestMapping('output', name) ?? renaming }
    // Other operations need the flag, so it cannot become the column of results.
    const option = formatMapOption({ [`flag.${map['found'] ?? name}`]: 'get+read' })
    return { question, remedy: `add ${option} if it applies only to reads, otherwise record it as the result` }
  }

  #raiseResultField(raw: RawEvent, f: string, name: string): void {
    this.#raise(raw, `result ${name}`, () => ({ ...this.#describeResultField(f, name), threatens: 'both' }))
  }

  #raise({ line }: { readonly line: number }, id: string, describe: () => Omit<Ambiguity, 'id' | 'place'>): boolean {
    return this.#notes.raise(id, () => ({ place: `${this.#source.file}:${line}`, ...describe() }))
  }

  #refuse({ line, column }: RawEvent, message: string): Error {
    return this.#source.refuse(line, column, message, 'history-events')
  }
}

const noFields: readonly OutcomeField[] = []

function placeholderId(value: Value): string {
  return `placeholder ${JSON.stringify(value)}`
}
