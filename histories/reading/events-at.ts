import type { HistoryEvent } from '../../properties/index.ts'

/** Looks up events by their `index` field, which differs from the array position if the history is a slice. */
export function eventsAt<V>(history: readonly HistoryEvent<V>[], indexes: readonly number[]): HistoryEvent<V>[] {
  return indexes.flatMap((index) => {
    const at = history[index]
    return (at?.index === index ? at : history.find((event) => event.index === index)) ?? []
  })
}
