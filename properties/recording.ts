/** The facts that a recorder attaches to its history, such as its faults and its clock, and the way back to a history from its table. */
import type { EventList, HistoryEvent } from './history.ts'

/** An action of a fault injector, such as a kill or a restart. Its `index` is that of the next event of a client. */
export type FaultEvent = Pick<HistoryEvent, 'index' | 'f' | 'value' | 'time'>

/** The instant at which a recorder's times are 0. */
export interface ClockOrigin {
  /** An opaque name of the monotonic clock. Recorders with equal names share that clock. */
  readonly id: string
  readonly monotonicNs: bigint
  /** The date in microseconds since 1970, which relates different clocks. */
  readonly dateUs: number
}

export interface Recording {
  readonly faults: readonly FaultEvent[]
  /** Returns null if the times are those of the test, because it has supplied the clock or advanced fake timers. */
  readonly findOrigin: () => ClockOrigin | null
}

// The history may be checked by another copy of this package.
const recordingKey = Symbol.for('counterpoint.recording')

export function attachRecording<Events extends EventList>(events: Events, recording: Recording): Events {
  return Object.defineProperty(events, recordingKey, { value: recording })
}

/**
 * Returns undefined unless a recorder has returned this array. In a recorder's history, one clock orders the events, and a call without a
 * completion is still running.
 */
export function getRecording(events: EventList): Recording | undefined {
  return (events as { readonly [recordingKey]?: Recording })[recordingKey]
}

const sourceKey = Symbol.for('counterpoint.source')

/** Links transactions to the events from which they were made, if those are a list. */
export function attachSource<Derived extends object>(derived: Derived, events: Iterable<HistoryEvent> | EventList | undefined): Derived {
  return Array.isArray(events) ? Object.defineProperty(derived, sourceKey, { value: events }) : derived
}

export function getSource(derived: object): EventList | undefined {
  return (derived as { readonly [sourceKey]?: EventList })[sourceKey]
}
