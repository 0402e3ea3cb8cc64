/**
 * Determines the order in which events happened: the order of the file if its indexes increase, otherwise the order of the times. The two
 * differ when the logs of several clients are concatenated.
 */
import { firstWhere } from '../../core/bisect.ts'
import { HistoryError } from '../../core/history-error.ts'
import type { HistoryEvent, Value } from '../../properties/index.ts'
import type { RawEvent } from '../formats/raw-event.ts'
import { quoted } from '../formats/syntax/text-source.ts'
import { parseTimestamp } from '../formats/time-unit.ts'
import { groupByTime, type TieBreaker } from './ties.ts'

/** The error for a streamed file that is not in chronological order. Callers can recover by reading it into memory and sorting it. */
export class OrderError extends HistoryError {}

/** Tracks, event by event, whether a file is in chronological order. */
export class EventOrder {
  readonly #refuse: (raw: RawEvent, message: string) => HistoryError
  #hasIndexes = true
  #hasEqualTimes = false
  #index = Number.NEGATIVE_INFINITY
  #latest = Number.NEGATIVE_INFINITY
  /** The latest value of a field that is probably a misnamed `time`. */
  #latestMisnamedTime = Number.NEGATIVE_INFINITY
  /** The first event without a time. */
  #firstWithoutTime: RawEvent | null = null
  /** The first event that is out of chronological order. */
  #firstOutOfOrder: RawEvent | null = null

  constructor(refuse: (raw: RawEvent, message: string) => HistoryError) {
    this.#refuse = refuse
  }

  /**
   * Compares the next event's index and time with those before it.
   * @throws HistoryError if events are out of order and cannot be sorted, because some have no time
   */
  add(raw: RawEvent, time: number | undefined): void {
    const index = typeof raw.index === 'number' ? raw.index : undefined
    const indexFalls = index !== undefined && index <= this.#index
    if (index === undefined || indexFalls) this.#hasIndexes = false
    this.#index = index ?? this.#index
    if (time === undefined) {
      this.#firstWithoutTime ??= raw
      this.#addMisnamed(raw)
    } else {
      if (time < this.#latest) this.#firstOutOfOrder ??= raw
      this.#hasEqualTimes ||= time === this.#latest
      this.#latest = Math.max(this.#latest, time)
    }
    if (indexFalls && time === undefined) this.#firstOutOfOrder ??= raw
    if (this.isFileOrder || this.#firstWithoutTime === null || this.#firstOutOfOrder === null) return
    const { line } = this.#firstWithoutTime
    throw this.#refuse(
      this.#firstOutOfOrder,
      `found an out-of-order event, and the events cannot be sorted because the event on line ${line} has no time; add a time to every event`,
    )
  }

  /** Whether every event so far has an index, and the indexes increase. */
  get hasIndexes(): boolean {
    return this.#hasIndexes
  }

  /** Whether there are equal times and non-increasing indexes. Only the whole file shows whether those indexes can break the ties. */
  get needsIndexOrder(): boolean {
    return this.#hasEqualTimes && !this.#hasIndexes && this.#index > Number.NEGATIVE_INFINITY && this.#firstWithoutTime === null
  }

  /** Whether the events so far happened in the order of the file. */
  get isFileOrder(): boolean {
    return this.#hasIndexes || this.#firstOutOfOrder === null
  }

  /** The error for a streaming reader if an event is out of order; otherwise null. */
  get misplaced(): OrderError | null {
    if (this.isFileOrder || this.#firstOutOfOrder === null) return null
    const { code, message } = this.#refuse(
      this.#firstOutOfOrder,
      'found an out-of-order event, and a streamed file cannot be sorted; sort it by time first, or add --no-stream',
    )
    return new OrderError(code, message)
  }

  /** Whether every event has a time. */
  get hasTimes(): boolean {
    return this.#firstWithoutTime === null
  }

  /** The error for the first event without a time; null if all have one. */
  get timeless(): HistoryError | null {
    if (this.#firstWithoutTime === null) return null
    const { name } = this.#firstWithoutTime.misnamed?.time ?? {}
    const remedy = name === undefined ? 'add a time to every event' : `rename ${quoted(name)} to time`
    return this.#refuse(this.#firstWithoutTime, `found an event without a time; ${remedy}`)
  }

  #addMisnamed(raw: RawEvent): void {
    const { name, value } = raw.misnamed?.time ?? {}
    const moment = parseTimestamp(value)
    if (moment === null) return
    const time = Number(moment)
    if (time < this.#latestMisnamedTime && !this.#hasIndexes)
      throw this.#refuse(raw, `found events that are not sorted by ${name} and have no time field; rename ${name} to time`)
    this.#latestMisnamedTime = Math.max(this.#latestMisnamedTime, time)
  }
}

/** An event with the `index` field that its file gives it. */
export interface IndexedEvent {
  readonly event: HistoryEvent<Value>
  readonly fileIndex: number | undefined
}

export interface OrderedEvents {
  readonly history: HistoryEvent<Value>[]
  readonly annotations: readonly HistoryEvent[]
}

/**
 * Sorts events by time. Equal times are ordered by the indexes of the file if these number the whole history, otherwise by `ties`. Each
 * annotation gets the index of the next event, or comes last if it has no time.
 */
export function sortByTime(events: readonly IndexedEvent[], annotations: readonly HistoryEvent[], ties: TieBreaker): OrderedEvents {
  const byTime = events.toSorted((a, b) => (a.event.time ?? 0) - (b.event.time ?? 0))
  ties.reset()
  const sorted = orderByIndex(byTime) ?? Array.from(groupByTime(byTime.map(({ event }) => event)), (group) => ties.arrange(group)).flat()
  // Rebase the times, since the earliest event may not have been the first in the file.
  const origin = Math.min(0, sorted[0]?.time ?? 0)
  const placed = annotations.map((annotation): HistoryEvent => {
    const { time } = annotation
    if (time === undefined) return { ...annotation, index: sorted.length }
    return { ...annotation, index: firstWhere(0, sorted.length, (i) => (sorted[i]?.time ?? 0) >= time), time: time - origin }
  })
  return {
    history: sorted.map((event, index) => ({ ...event, index, time: (event.time ?? 0) - origin })),
    annotations: placed.sort((a, b) => a.index - b.index || (a.time ?? 0) - (b.time ?? 0)),
  }
}

/**
 * Orders events by their `index` fields. Returns null unless those are distinct and agree with the times and with the order of each
 * process.
 */
function orderByIndex(byTime: readonly IndexedEvent[]): HistoryEvent<Value>[] | null {
  const latest = new Map<number | string, number>()
  for (const { event, fileIndex } of byTime) {
    if (fileIndex === undefined || fileIndex <= (latest.get(event.process) ?? Number.NEGATIVE_INFINITY)) return null
    latest.set(event.process, fileIndex)
  }
  const sorted = byTime.toSorted((a, b) => (a.fileIndex as number) - (b.fileIndex as number))
  const agrees = sorted.every(({ event, fileIndex }, i) => fileIndex !== sorted[i - 1]?.fileIndex && event.time === byTime[i]?.event.time)
  return agrees ? sorted.map(({ event }) => event) : null
}
