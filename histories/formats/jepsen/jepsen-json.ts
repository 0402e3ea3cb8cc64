/** Reads Jepsen's JSON events: objects in one array, or in sequence, usually one per line. */
import { isEventField } from '../../../properties/history.ts'
import type { Value } from '../../../properties/index.ts'
import { isHeaderField } from '../file-header.ts'
import { noteOther, type RawEvent, rawEvent } from '../raw-event.ts'
import { arrayItems, type JsonReader, jsonItems } from '../syntax/json.ts'
import type { TextSource } from '../syntax/text-source.ts'

export function jepsenJsonEvents(source: TextSource): Generator<RawEvent, void, undefined> {
  return jsonItems(source, 'event', readEvent)
}

/** Yields the events of an array whose opening bracket has been consumed, and consumes the closing one. */
export function arrayEvents(reader: JsonReader): Generator<RawEvent, void, undefined> {
  return arrayItems(reader, 'event', readEvent)
}

function readEvent(reader: JsonReader): RawEvent {
  if (reader.code() !== 123) reader.unexpected('an event such as {"process": 0, "type": "invoke", "f": "read"}')
  const event = rawEvent(reader.source.locate(reader.source.at), reader.source.column)
  const object = reader.value() as { readonly [key: string]: Value }
  event.process = object['process']
  event.clientProcess = object['clientProcess']
  event.type = object['type']
  event.f = object['f']
  event.value = object['value']
  event.time = object['time']
  event.key = object['key']
  event.index = object['index']
  for (const name in object)
    if (name === 'observed' || name === 'final' || name === 'node' || !(isEventField(name) || isHeaderField(name, object[name])))
      noteOther(event, name, object[name] as Value)
  return event
}
