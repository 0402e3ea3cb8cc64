/**
 * Tracks events without a `value`, to reject them once the specification is known. Lock operations need none, but a read without a result
 * would check nothing, and a write without an argument would write null.
 */
import type { Reading } from '../../core/history-options.ts'
import type { HistoryError, Spec } from '../../properties/index.ts'
import { repeatsArgument, returnsValue } from '../../properties/operation.ts'
import type { RawEvent } from '../formats/raw-event.ts'
import { quoted } from '../formats/syntax/text-source.ts'

export class MissingValues {
  readonly #refuse: (raw: RawEvent, message: string) => HistoryError
  /** Maps each operation name to its first call without a value. */
  readonly #calls = new Map<string, RawEvent>()
  /** Maps each operation name to its first call without a value whose completion has none either. */
  readonly #arguments = new Map<string, RawEvent>()
  /** Maps each operation name to its first `ok` without a value. */
  readonly #results = new Map<string, RawEvent>()
  /** The open calls without a value, by process. */
  readonly #open = new Map<number | string, readonly [f: string, raw: RawEvent]>()

  constructor(refuse: (raw: RawEvent, message: string) => HistoryError) {
    this.#refuse = refuse
  }

  addCall(process: number | string, f: string, raw: RawEvent): void {
    if (raw.value !== undefined) return
    this.#open.set(process, [f, raw])
    if (!this.#calls.has(f)) this.#calls.set(f, raw)
  }

  addCompletion(process: number | string, f: string, raw: RawEvent): void {
    const call = this.#open.get(process)?.[1]
    if (call !== undefined) this.#open.delete(process)
    const isElsewhere = raw.value === null && raw.misnamed?.value !== undefined
    if (raw.type === 'ok' && (raw.value === undefined || isElsewhere) && !this.#results.has(f)) this.#results.set(f, raw)
    if (raw.value === undefined && raw.type !== 'fail' && call !== undefined && !this.#arguments.has(f)) this.#arguments.set(f, call)
  }

  /**
   * Checks that every completed read has a result.
   * @throws HistoryError for a completed `read` without a value, which is an error under every specification
   */
  requireReads(): void {
    this.#requireResults((f) => f === 'read')
  }

  /**
   * Checks that no value that the specification needs is missing.
   * @param isWhole whether all events have been read, so that open calls will never complete
   * @throws HistoryError for the first missing value
   */
  requireFor(spec: Spec, { nil }: Reading, isWhole: boolean): void {
    this.requireReads()
    this.#requireResults((f) => returnsValue(spec, f))
    const unnamed = new Map([...(isWhole ? this.#open.values() : []), ...this.#arguments])
    for (const [f, call] of this.#calls) {
      const raw = nil === 'unknown' && repeatsArgument(spec, f) ? unnamed.get(f) : call
      // An operation whose function takes exactly the state and an argument requires that argument.
      if (raw !== undefined && spec.operations[f]?.length === 2)
        throw this.#refuse(raw, `found a ${f} without a value; add its argument, even if it is null`)
    }
  }

  #requireResults(isNeeded: (f: string) => boolean): void {
    for (const [f, raw] of this.#results) {
      if (!isNeeded(f)) continue
      const { name } = raw.misnamed?.value ?? {}
      const remedy = name === undefined ? 'add its result, or null if it had none' : `rename ${quoted(name)} to value`
      throw this.#refuse(raw, `found a completed ${f} without a value; ${remedy}`)
    }
  }
}
