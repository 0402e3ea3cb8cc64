/**
 * Collects, in one pass over a history, the facts that decide how it is interpreted and that its warnings report. It works on events and
 * uses bounded memory, so it serves both in-memory and streamed histories.
 */
import type { Reading } from '../../core/history-options.ts'
import type { Value } from '../../core/value.ts'
import { keyValueWithEmptyAsMissing, storesEmptyText } from '../empty-as-missing.ts'
import type { HistoryEvent, PairingListener } from '../history.ts'
import { isWithoutEffect, returnsValue } from '../operation.ts'
import { classifyResult } from '../result-convention.ts'
import { isRefusal } from '../signature.ts'
import type { Spec } from '../spec.ts'
import { isCustomSpec } from '../specs/index.ts'
import { keyValue } from '../specs/key-value.ts'
import { resolveLockExpiry } from '../specs/lock.ts'
import { ConflictStatuses } from './conflict-statuses.ts'
import { withDeletedAsInitial } from './deleted-as-initial.ts'
import { UpdateResults } from './update-results.ts'

/** The calls of one operation. */
interface OperationCalls {
  readonly f: string
  /** Whether some call has completed with an outcome that the check uses. */
  hasResult: boolean
}

/** The specification and initial value with which to check a history. */
export interface StartingPoint {
  readonly spec: Spec
  readonly initial: Value | undefined
}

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
  readonly #spec: Spec
  readonly #open = new Map<number | string, HistoryEvent>()
  /** The operations with a failure that may have been a refusal by the object. */
  readonly #failed = new Set<string>()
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

  addInvocation({ f, value = null }: HistoryEvent): void {
    if (!this.calls.has(f)) this.calls.set(f, { f, hasResult: false })
    if (storesEmptyText(f, value as Value)) this.#storesEmptyText = true
  }

  addCompletion(invocation: HistoryEvent, event: HistoryEvent): void {
    const { type, f, value = null } = event
    const hasFailed = type === 'fail' || isRefusal(invocation, event, this.#spec)
    if (hasFailed && !isWithoutEffect(f, event, { fail: 'observed' })) this.#failed.add(f)
    this.conflictStatuses.add(invocation, event, this.#spec)
    const isObserver = this.#spec.observers.has(invocation.f)
    if (isObserver && type === 'ok' && value === null && this.reading.nil === 'unknown' && event.observed !== true) this.unknownReads++
    else if (hasFailed ? !isObserver && !isWithoutEffect(f, event, this.reading) : type === 'ok')
      (this.calls.get(invocation.f) as OperationCalls).hasResult = true
    if (type !== 'ok') return
    if (isObserver) {
      if (value === null) this.#readsNull = true
      else if (value === '' && event.observed === true) this.#storesEmptyText = true
      return
    }
    const { value: input = null } = invocation
    this.hasAcknowledgedUpdate ||= value === false ? input === false : value !== null || input !== null || !returnsValue(this.#spec, f)
    const kind = classifyResult(invocation, event, this.#spec)
    if (kind === 'real') this.hasRealResults = true
    else if (kind === 'echo') this.echoing.add(invocation.f)
    this.updateResults.add(invocation, event)
  }

  /**
   * Returns the operations of a custom specification whose failures were omitted although the user did not ask for that.
   * @param given the user's options, without the defaults of the format
   */
  listOmittedFailures(given: Reading): string[] {
    const meaningOf = (f: string, { fail }: Reading): string | undefined => (typeof fail === 'object' ? fail[f] : fail)
    const isOmitted = (f: string): boolean => meaningOf(f, given) === undefined && meaningOf(f, this.reading) !== 'observed'
    return isCustomSpec(this.#spec) ? [...this.#failed].filter(isOmitted) : []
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
