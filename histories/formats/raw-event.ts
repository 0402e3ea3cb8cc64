/** A parsed event, before any validation beyond syntax. */
import type { Value } from '../../properties/index.ts'
import { type Field, suggestField } from './field-names.ts'

export interface RawEvent {
  /** The process that logged the event. This and the following fields are `undefined` if the event lacks them. */
  process: Value | undefined
  /** The process that identifies the client, if that differs from `process`; see `HistoryEvent.clientProcess`. */
  clientProcess: Value | undefined
  type: Value | undefined
  f: Value | undefined
  value: Value | undefined
  time: Value | undefined
  key: Value | undefined
  /** The position of the event in the history, as Jepsen numbers them. */
  index: Value | undefined
  /** Maps a standard field to a field of this event whose name is probably a synonym or a typo of it. */
  misnamed: Partial<Record<Field, MisnamedField>> | undefined
  /** Whether the completion reports what the client really observed of the object; see `HistoryEvent.observed`. */
  observed: boolean | undefined
  /** Whether the event invokes a read after the system had time to converge; see `HistoryEvent.final`. */
  final: boolean | undefined
  /** The server that the call was sent to. */
  node: string | undefined
  /** All non-standard fields, by name. */
  others: Map<string, Value> | undefined
  readonly line: number
  readonly column: number
  /** The parts of the event's source that the other fields do not give. Readers need to set it only if `ReadContext.keepsSources`. */
  source?: Partial<EventSource>
}

/** Where an event is in its file. */
export interface EventSource {
  readonly file?: string | undefined
  readonly line: number
  readonly column: number | undefined
  /** The time as the file writes it. */
  readonly time: string | undefined
  /** Whether the unit of the time is known. Otherwise it is only assumed to be nanoseconds. */
  readonly hasUnit: boolean
}

export interface MisnamedField {
  readonly name: string
  readonly value: Value
}

export function rawEvent(line: number, column: number): RawEvent {
  return {
    process: undefined,
    clientProcess: undefined,
    type: undefined,
    f: undefined,
    value: undefined,
    time: undefined,
    key: undefined,
    index: undefined,
    misnamed: undefined,
    observed: undefined,
    final: undefined,
    node: undefined,
    others: undefined,
    line,
    column,
  }
}

/**
 * Records a field that is not one of Jepsen's standard fields in `event.others`, and also in `event.misnamed` if its name resembles a
 * standard one and it is not null. `client-process`, a scalar `node`, or a boolean `observed` or `final?`, sets that field of the event instead.
 */
export function noteOther(event: RawEvent, name: string, value: Value): void {
  if (name === 'client-process' || name === 'clientProcess') {
    event.clientProcess = value
    return
  }
  if (name === 'node' && (typeof value === 'string' || typeof value === 'number')) {
    event.node = String(value)
    return
  }
  if (name === 'observed' && typeof value === 'boolean') {
    event.observed = value
    return
  }
  if ((name === 'final?' || name === 'final') && typeof value === 'boolean') {
    event.final = value
    return
  }
  event.others ??= new Map()
  event.others.set(name, value)
  const field = suggestField(name)
  if (field !== null && value !== null) event.misnamed = { [field]: { name, value }, ...event.misnamed }
}
