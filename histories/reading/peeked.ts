import type { HistoryEvent, Value } from '../../properties/index.ts'

/** How many events are looked at to tell what kind of object they are about. */
const peekedMax = 1000

/** Events of which the first can be seen before they are asked for. */
export class Peeked implements Iterable<HistoryEvent<Value>> {
  readonly head: HistoryEvent<Value>[] = []
  readonly #rest: Iterator<HistoryEvent<Value>>
  readonly #onEvent: () => void

  constructor(events: Iterable<HistoryEvent<Value>>, onEvent: () => void) {
    this.#rest = events[Symbol.iterator]()
    this.#onEvent = onEvent
  }

  peek(): readonly HistoryEvent<Value>[] {
    while (this.head.length < peekedMax) {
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
