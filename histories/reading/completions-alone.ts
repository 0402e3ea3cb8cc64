/**
 * Supports histories that record only completions, as Elle does. Each gets a synthetic invocation directly before it. Since the real start
 * times are unknown, only the order within each process is meaningful.
 */
import { type RawEvent, rawEvent } from '../formats/raw-event.ts'
import type { TextSource } from '../formats/syntax/text-source.ts'
import { isNemesis } from './independent.ts'
import type { HistoryRepairs } from './repairs.ts'

/** Detects from the first events whether a history has only completions. */
export class CompletionEvidence {
  #invoked = false
  #completed = false

  /** Whether further events can change the result. */
  get needsMoreEvents(): boolean {
    return !this.#invoked
  }

  add({ type }: RawEvent): void {
    if (type === 'invoke') this.#invoked = true
    if (type === 'ok') this.#completed = true
  }

  get hasOnlyCompletions(): boolean {
    return this.#completed && !this.#invoked
  }
}

/** The source of an inserted invocation, whose time the file does not give. */
const withoutTime = { time: undefined }

/**
 * Inserts an invocation before each completion of a client.
 * @throws HistoryError if the events contain a real invocation, since the others are then missing
 */
export function* addInvocations(
  events: Iterable<RawEvent>,
  mended: HistoryRepairs,
  source: TextSource,
): Generator<RawEvent, void, undefined> {
  for (const event of events) {
    const { line, column, process, clientProcess, type, f, value, time, key, index } = event
    if (type === 'invoke') {
      const found = `found an invocation after ${mended.calls} completions without one`
      throw source.refuse(line, column, `${found}; add the missing invocations, or remove all invocations`, 'history-events')
    }
    const isClient = !isNemesis(process) && (type !== 'info' || (typeof process === 'number' && process >= 0))
    if (isClient) {
      // Without `f`, a transaction is recognized by its steps.
      const named = f === undefined && Array.isArray(value) ? { value } : {}
      const before = typeof index === 'number' ? { index: index - 0.5 } : {}
      yield { ...rawEvent(line, column), ...named, ...before, process, clientProcess, type: 'invoke', f, time, key, source: withoutTime }
      mended.calls++
      if (process === undefined || process === null) mended.areOfOneClient = true
    }
    yield event
  }
}
