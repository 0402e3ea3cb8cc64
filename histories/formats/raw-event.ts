/** An event as its file gives it, before anything is checked but the syntax. */
import type { Value } from '../../properties/index.ts'
import { type Field, fieldMeant } from './field-names.ts'

export interface RawEvent {
  /** `undefined` where the file says nothing; so with the other fields. */
  process: Value | undefined
  type: Value | undefined
  f: Value | undefined
  value: Value | undefined
  time: Value | undefined
  key: Value | undefined
  /** The position of the event in the history, as Jepsen numbers them. */
  index: Value | undefined
  /** What the event has under a name that probably means one of these fields. */
  misnamed: Partial<Record<Field, Misnamed>> | undefined
  /** See `HistoryEvent.observed`. */
  observed: boolean | undefined
  /** The fields that events do not define. */
  others: Map<string, Value> | undefined
  readonly line: number
  readonly column: number
}

export interface Misnamed {
  readonly name: string
  readonly value: Value
}

export function rawEvent(line: number, column: number): RawEvent {
  return {
    process: undefined,
    type: undefined,
    f: undefined,
    value: undefined,
    time: undefined,
    key: undefined,
    index: undefined,
    misnamed: undefined,
    observed: undefined,
    others: undefined,
    line,
    column,
  }
}

/** Records a field that is not one of the standard fields of Jepsen's events. */
export function noteOther(event: RawEvent, name: string, value: Value): void {
  if (name === 'observed' && typeof value === 'boolean') {
    event.observed = value
    return
  }
  event.others ??= new Map()
  event.others.set(name, value)
  const field = fieldMeant(name)
  if (field !== null && value !== null) event.misnamed = { [field]: { name, value }, ...event.misnamed }
}
