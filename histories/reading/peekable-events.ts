import type { HistoryEvent, Value } from '../../properties/index.ts'

/** The most events that are inspected to infer the specification. */
const peekLimit = 1000

/** An event stream whose first events can be inspected without consuming them. `onEvent` is called for each event that is consumed. */
export class PeekableEvents implements Iterable<HistoryEvent<Value>> {
  readonly head: HistoryEvent<Value>[] = []
  readonly #rest: Iterator<HistoryEvent<Value>>
  readonly #onEvent: () => void

  constructor(events: Iterable<HistoryEvent<Value>>, onEvent: () => void) {
    this.#rest = events[Symbol.iterator]()
    this.#onEvent = onEvent
  }

  peek(): readonly HistoryEvent<Value>[] {
    while (this.head.length < peekLimit) {
      const next = this.#rest.next()
      if (next.done) break
      this.head.push(next.value)
    }
    return this.head
  }

  *[Symbol.iterator](): Iterator<HistoryEvent<Value>> {
    try {
      for (const event of this.head) {
        this.#onEvent()
        yield event
      }
      for (let next = this.#rest.next(); !next.done; next = this.#rest.next()) {
        this.#onEvent()
        yield next.value
      }
    } finally {
      this.#rest.return?.()
    }
  }
}
