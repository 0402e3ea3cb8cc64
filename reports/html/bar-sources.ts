/** Finds where the operations and transactions of a report are in their files. */
import { visible } from '../../core/text/text.ts'
import type { EventSource } from '../../histories/formats/raw-event.ts'
import type { EventLocator, LocatedEvent } from '../../histories/reading/event-sources.ts'
import { tap } from '../../histories/reading/tap.ts'
import { transactionsOf } from '../../properties/isolation/table/transactions-of.ts'
import type { BarSources, DrawnOperation, FileLocation, HistoryView } from './document.ts'

/** Returns the sources of the events with the given indexes. It reads no further than the last of them. */
export function locateEvents(locate: EventLocator | undefined, indexes: readonly number[]): ReadonlyMap<number, EventSource> {
  const wanted = new Set(indexes.filter((index) => index >= 0))
  const found = new Map<number, EventSource>()
  if (locate === undefined || wanted.size === 0) return found
  for (const { index, source } of markColumns(locate())) {
    if (wanted.has(index)) found.set(index, source)
    if (found.size === wanted.size) break
  }
  return found
}

/** Adds the sources to the operations of views. An operation keeps its nanoseconds only if the unit of the file is known. */
export function locateOperations(locate: EventLocator | undefined, views: readonly HistoryView[]): HistoryView[] {
  const all = views.flatMap(({ objects }) => objects.flatMap(({ operations }) => operations))
  const found = locateEvents(
    locate,
    all.flatMap(({ call, return: end }) => [call, end ?? -1]),
  )
  const addSources = (operation: DrawnOperation): DrawnOperation => {
    const call = found.get(operation.call)
    if (call === undefined) return operation
    const sources = pairSources(call, found.get(operation.return ?? -1))
    return { ...operation, sources, ...(!call.hasUnit && { callTime: null, returnTime: null }) }
  }
  return views.map((view) => ({ ...view, objects: view.objects.map((one) => ({ ...one, operations: one.operations.map(addSources) })) }))
}

/** Returns the sources of transactions, by their number in the table. */
export function locateTransactions(locate: EventLocator | undefined, wanted: ReadonlySet<number>): ReadonlyMap<number, BarSources> {
  const found = new Map<number, BarSources>()
  const pending = new Map<number | null, EventSource>()
  let id = 0
  for (const { began, ended } of transactionsOf(tap(markColumns(locate?.() ?? []), ({ index, source }) => pending.set(index, source)))) {
    if (wanted.has(id)) found.set(id, pairSources(pending.get(began) as EventSource, pending.get(ended)))
    if (found.size === wanted.size) break
    pending.delete(began)
    pending.delete(ended)
    id++
  }
  return found
}

/** Removes the column from each source until two calls have shared a line, as they do in JSON without line breaks. */
function* markColumns(events: Iterable<LocatedEvent>): Generator<LocatedEvent, void, undefined> {
  let previous: EventSource | undefined
  let areShared = false
  for (const event of events) {
    const { source } = event
    areShared ||= source.line === previous?.line && source.file === previous.file && source.column !== previous.column
    previous = source
    yield areShared ? event : { ...event, source: { ...source, column: undefined } }
  }
}

function pairSources(call: EventSource, end: EventSource | undefined): BarSources {
  return { call: toLocation(call), return: end === undefined ? null : toLocation(end) }
}

export function toLocation({ file, line, column, time }: EventSource): FileLocation {
  return { line, ...(file && { file: visible(file) }), ...(column && { column }), ...(time && { time: visible(time) }) }
}
