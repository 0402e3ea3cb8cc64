/**
 * Histories that have only completions, as Elle accepts them: who recorded them kept what succeeded. When an operation began is not known,
 * so its call is put right before its return, and only the order within each process counts.
 */
import { type RawEvent, rawEvent } from '../formats/raw-event.ts'
import type { TextSource } from '../formats/text-source.ts'
import { isNemesis } from './independent.ts'
import type { Mended } from './repairs.ts'

/** Collects evidence event by event. */
export class CompletionEvidence {
  #invoked = false
  #completed = false

  /** Whether more events may tell more. */
  get isOpen(): boolean {
    return !this.#invoked
  }

  add({ type }: RawEvent): void {
    if (type === 'invoke') this.#invoked = true
    if (type === 'ok') this.#completed = true
  }

  get areAlone(): boolean {
    return this.#completed && !this.#invoked
  }
}

/** @throws HistoryError for a call among them: then others are missing */
export function* withCalls(events: Iterable<RawEvent>, mended: Mended, source: TextSource): Generator<RawEvent, void, undefined> {
  for (const event of events) {
    const { line, column, process, type, f, value, time, key, index } = event
    if (type === 'invoke') {
      const found = `found an invocation after ${mended.calls} completions without one`
      throw source.refuse(line, column, `${found}; add the missing invocations, or remove all`, 'history-events')
    }
    const isClient = !isNemesis(process) && (type !== 'info' || (typeof process === 'number' && process >= 0))
    if (isClient) {
      // A transaction may have no other name than its steps.
      const named = f === undefined && Array.isArray(value) ? { value } : {}
      const before = typeof index === 'number' ? { index: index - 0.5 } : {}
      yield { ...rawEvent(line, column), ...named, ...before, process, type: 'invoke', f, time, key }
      mended.calls++
      if (process === undefined || process === null) mended.areOfOneClient = true
    }
    yield event
  }
}
