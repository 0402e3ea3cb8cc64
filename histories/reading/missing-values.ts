/**
 * Events without a value. Nothing is wrong with those of a lock; but a read without its result would say nothing, and a write without its
 * argument would write null.
 */
import type { Reading } from '../../core/history-options.ts'
import type { HistoryError, Spec } from '../../properties/index.ts'
import { repeatsArgument, returnsValue } from '../../properties/operation.ts'
import type { RawEvent } from '../formats/raw-event.ts'
import { quoted } from '../formats/text-source.ts'

export class MissingValues {
  readonly #refuse: (raw: RawEvent, message: string) => HistoryError
  /** By operation: the first call without a value, the first whose completion has none either, and the first such completion. */
  readonly #calls = new Map<string, RawEvent>()
  readonly #arguments = new Map<string, RawEvent>()
  readonly #results = new Map<string, RawEvent>()
  /** By process: calls without a value that have not completed. */
  readonly #open = new Map<number | string, readonly [f: string, raw: RawEvent]>()

  constructor(refuse: (raw: RawEvent, message: string) => HistoryError) {
    this.#refuse = refuse
  }

  call(process: number | string, f: string, raw: RawEvent): void {
    if (raw.value !== undefined) return
    this.#open.set(process, [f, raw])
    if (!this.#calls.has(f)) this.#calls.set(f, raw)
  }

  completion(process: number | string, f: string, raw: RawEvent): void {
    const call = this.#open.get(process)?.[1]
    if (call !== undefined) this.#open.delete(process)
    const isElsewhere = raw.value === null && raw.misnamed?.value !== undefined
    if (raw.type === 'ok' && (raw.value === undefined || isElsewhere) && !this.#results.has(f)) this.#results.set(f, raw)
    if (raw.value === undefined && raw.type !== 'fail' && call !== undefined && !this.#arguments.has(f)) this.#arguments.set(f, call)
  }

  /** @throws HistoryError for a read that returned no value; there is no object of which it need not */
  requireReads(): void {
    this.#requireResults((f) => f === 'read')
  }

  /**
   * @param isWhole whether all events are read, so that open calls stay open
   * @throws HistoryError for the first value that is missing and that the specification needs
   */
  requireFor(spec: Spec, { nil }: Reading, isWhole: boolean): void {
    this.requireReads()
    this.#requireResults((f) => returnsValue(spec, f))
    const unnamed = new Map([...(isWhole ? this.#open.values() : []), ...this.#arguments])
    for (const [f, call] of this.#calls) {
      const raw = nil === 'unknown' && repeatsArgument(spec, f) ? unnamed.get(f) : call
      // Specifications whose functions take no more than the state and an argument need one.
      if (raw !== undefined && spec.operations[f]?.length === 2)
        throw this.#refuse(raw, `found a ${f} without a value; add its argument, null if that is null`)
    }
  }

  #requireResults(isNeeded: (f: string) => boolean): void {
    for (const [f, raw] of this.#results) {
      if (!isNeeded(f)) continue
      const { name } = raw.misnamed?.value ?? {}
      const remedy = name === undefined ? 'add its result, null if there was none' : `rename ${quoted(name)} to value`
      throw this.#refuse(raw, `found a completed ${f} without a value; ${remedy}`)
    }
  }
}
