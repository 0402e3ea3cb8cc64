/**
 * Collects, in one pass over a history, the facts that decide how it is interpreted and that its caveats report. It works on events and
 * uses bounded memory, so it serves both in-memory and streamed histories.
 */
import type { Caveats } from '../../core/caveats.ts'
import type { Reading } from '../../core/history-options.ts'
import type { Value } from '../../core/value.ts'
import { keyValueWithEmptyAsMissing, storesEmptyText } from '../empty-as-missing.ts'
import type { HistoryEvent, PairingListener } from '../history.ts'
import { isWithoutEffect, returnsValue } from '../operation.ts'
import { classifyText } from '../outcome-fields.ts'
import { classifyResult } from '../result-convention.ts'
import { isRefusal } from '../signature.ts'
import type { Operation, Spec } from '../spec.ts'
import { isCustomSpec } from '../specs/index.ts'
import { keyValue } from '../specs/key-value.ts'
import { resolveLockExpiry } from '../specs/lock.ts'
import { AnswerTally, type CallCounts } from './calls.ts'
import { ConflictStatuses } from './conflict-statuses.ts'
import { withDeletedAsInitial } from './deleted-as-initial.ts'
import { UpdateResults } from './update-results.ts'

/** The calls of one operation. */
interface OperationCalls extends CallCounts {
  readonly isObserver: boolean
  /** Whether the specification declares the shapes of the operation. Only then can its result be a refusal, an echo or unchecked. */
  readonly hasSignature: boolean
  /** Whether some call has completed with an outcome that the check uses. */
  hasResult: boolean
}

/** The specification and initial value with which to check a history. */
export interface StartingPoint {
  readonly spec: Spec
  readonly initial: Value | undefined
}

/** The most entries of `omittedUpdates`. */
const maxOmittedUpdates = 1000

export class HistorySurvey implements PairingListener {
  readonly reading: Reading
  readonly updateResults: UpdateResults
  readonly conflictStatuses: ConflictStatuses = new ConflictStatuses()
  /** The operations that were invoked, by name. */
  readonly calls: Map<string, OperationCalls> = new Map()
  /** The operations with a result that equals its argument. See result-convention.ts for this and `hasRealResults`. */
  readonly echoing: Set<string> = new Set()
  hasRealResults = false
  /** Whether an update has completed, other than a `cas` that returned false, a `dequeue` that found nothing, and the like. */
  hasAcknowledgedUpdate = false
  /** The number of reads of nil that the reading leaves out. */
  unknownReads = 0
  /** The first updates whose failures the reading leaves out, as if they had succeeded with an unknown result. */
  readonly omittedUpdates: Operation[] = []
  readonly #spec: Spec
  readonly #open = new Map<number | string, HistoryEvent>()
  /** The operations with a failure that may have been a refusal by the object. */
  readonly #failed = new Set<string>()
  readonly #answers = new AnswerTally()
  #readsNull = false
  #storesEmptyText = false

  constructor(spec: Spec, reading: Reading) {
    this.#spec = spec
    this.reading = reading
    this.updateResults = new UpdateResults(spec)
  }

  /** Adds the next event of a history that has not been paired or validated. */
  add(event: HistoryEvent): void {
    const { process } = event
    if (event.type === 'invoke') {
      this.#open.set(process, event)
      this.addInvocation(event)
      return
    }
    const invocation = this.#open.get(process)
    this.#open.delete(process)
    if (invocation !== undefined) this.addCompletion(invocation, event)
  }

  addInvocation({ f, value = null, time }: HistoryEvent): void {
    this.#answers.addCall(this.calls.get(f) ?? this.#addOperation(f), time)
    if (storesEmptyText(f, value as Value)) this.#storesEmptyText = true
  }

  #addOperation(f: string): OperationCalls {
    const { observers, signatures } = this.#spec
    const calls = { f, calls: 0, answers: 0, isObserver: observers.has(f), hasSignature: signatures?.[f] !== undefined, hasResult: false }
    this.calls.set(f, calls)
    return calls
  }

  addCompletion(invocation: HistoryEvent, event: HistoryEvent): void {
    const { type, f, value = null } = event
    const calls = this.calls.get(invocation.f) as OperationCalls
    const { isObserver } = calls
    const hasFailed = type === 'fail' || isRefusal(invocation, event, this.#spec)
    if (hasFailed && !isWithoutEffect(f, event, { fail: 'observed' })) {
      this.#failed.add(f)
      if (!isObserver && isWithoutEffect(f, event, this.reading)) this.#addOmittedUpdate(invocation, event)
    }
    this.conflictStatuses.add(invocation, event, this.#spec)
    const isMiss = isObserver && value === null && this.#spec.allowsMisses
    if (isObserver && type === 'ok' && value === null && this.reading.nil === 'unknown' && event.observed !== true) this.unknownReads++
    else if (hasFailed ? !isObserver && !isWithoutEffect(f, event, this.reading) : type === 'ok' && !isMiss) calls.hasResult = true
    if (type === 'ok' || (type === 'fail' && this.#isAnswer(event, isObserver))) this.#answers.addAnswer(calls, event.time)
    if (type !== 'ok') return
    if (isObserver) {
      if (value === null) this.#readsNull = true
      else if (value === '' && event.observed === true) this.#storesEmptyText = true
      return
    }
    const { value: input = null } = invocation
    this.hasAcknowledgedUpdate ||= value === false ? input === false : value !== null || input !== null || !returnsValue(this.#spec, f)
    if (!calls.hasSignature) return
    const kind = classifyResult(invocation, event, this.#spec)
    if (kind === 'real') this.hasRealResults = true
    else if (kind === 'echo') this.echoing.add(invocation.f)
    this.updateResults.add(invocation, event)
  }

  /** Whether a failure is the object's answer: one that is checked, or a failed update whose error, if it has one, reports a conflict. */
  #isAnswer(failure: HistoryEvent, isObserver: boolean): boolean {
    const { f, error } = failure
    if (!isWithoutEffect(f, failure, this.reading)) return true
    return (
      !isObserver && !isWithoutEffect(f, failure, { fail: 'observed' }) && (typeof error !== 'string' || classifyText(error) === 'conflict')
    )
  }

  #addOmittedUpdate({ process, key, f, value = null, index: call, time }: HistoryEvent, failure: HistoryEvent): void {
    if (this.omittedUpdates.length === maxOmittedUpdates) return
    const times = time === undefined || failure.time === undefined ? {} : { callTime: time, returnTime: failure.time }
    const input = value as Value
    this.omittedUpdates.push({
      id: call,
      process,
      key,
      f,
      input,
      output: undefined,
      completion: 'ok',
      call,
      return: failure.index,
      ...times,
    })
  }

  /** Returns the caveats about calls that got no answer. */
  reviewCalls(): Caveats {
    return this.#answers.review(this.calls.values())
  }

  /**
   * Returns the operations whose failures were omitted although the user did not ask for that, and may be refusals: those of a custom
   * specification, and `put-if-absent`.
   * @param given the user's options, without the defaults of the format
   */
  listOmittedFailures(given: Reading): string[] {
    const meaningOf = (f: string, { fail }: Reading): string | undefined => (typeof fail === 'object' ? fail[f] : fail)
    const isOmitted = (f: string): boolean => meaningOf(f, given) === undefined && meaningOf(f, this.reading) !== 'observed'
    return [...this.#failed].filter((f) => isOmitted(f) && (isCustomSpec(this.#spec) || f === 'put-if-absent'))
  }

  /**
   * Returns the variant of the specification that the events so far call for.
   *
   * A map whose keys start as `""` spells "missing" that way, so a deleted key reads as `""` too, and null means the same. If the
   * history both stores `""` and reads null, it distinguishes the two, and a missing key is null.
   * @param isExplicit whether the user gave the initial value, rather than the format
   */
  resolveStart(initial: Value | undefined, isExplicit: boolean, deleted: Reading['deleted'] = 'null'): StartingPoint {
    const spec = resolveLockExpiry(this.#spec, (f) => this.calls.has(f))
    if (deleted === 'initial') return { spec: withDeletedAsInitial(spec, initial === undefined ? spec.initial : initial), initial }
    if (spec !== keyValue || initial !== '') return { spec, initial }
    if (this.#storesEmptyText && this.#readsNull) return { spec, initial: isExplicit ? initial : null }
    return { spec: keyValueWithEmptyAsMissing, initial }
  }
}
