/**
 * Reads Jepsen's EDN events: maps or `[process type f value]` vectors, in sequence or inside one vector or list. Tagged records such as
 * `#jepsen.history.Op{...}` are read as maps.
 */
import { isHistoryError } from '../../../core/history-error.ts'
import type { Value } from '../../../properties/index.ts'
import { noteOther, type RawEvent, rawEvent } from '../raw-event.ts'
import { EdnReader } from '../syntax/edn.ts'
import { TextSource } from '../syntax/text-source.ts'

const fields = ['process', 'type', 'f', 'value', 'time', 'key', 'index'] as const
type Field = (typeof fields)[number]
const fieldBits: ReadonlyMap<string, number> = new Map(fields.map((field, i) => [field, 1 << i]))

export function* jepsenEdnEvents(source: TextSource): Generator<RawEvent, void, undefined> {
  const reader = new EdnReader(source)
  const closer = reader.element(() => openCollection(reader))
  for (;;) {
    reader.element(() => reader.skip())
    const event = reader.element(() => readEvent(reader, closer))
    if (event === null) break
    yield event
  }
  if (closer === -1) return
  reader.element(() => {
    reader.pos++
    reader.skip()
    if (reader.code() >= 0) reader.unexpected('nothing after the end of the history; put the events into one vector, or one on each line')
  })
}

/** Enters the collection that encloses all events, and returns the code of its closing bracket. Returns -1 if there is none. */
function openCollection(reader: EdnReader): number {
  reader.skip()
  const start = reader.pos
  const code = reader.code()
  if (code !== 91 && code !== 40) return -1
  reader.pos++
  reader.skip()
  const inside = reader.code()
  // A vector that starts with anything else is an event itself.
  if (inside === -1 || inside === 91 || inside === 93 || inside === 123 || inside === 40 || inside === 41 || inside === 35)
    return code === 91 ? 93 : 41
  reader.pos = start
  return -1
}

/** Reads the next event. Returns null at the end of the history. */
function readEvent(reader: EdnReader, closer: number): RawEvent | null {
  const start = reader.pos
  if (reader.code() === closer) return null
  reader.skipTags()
  switch (reader.code()) {
    case 123:
      return readMap(reader, start)
    case 91:
      return readTuple(reader, start)
    default:
      return reader.unexpected(
        closer === -1 ? 'an event such as {:process 0, :type :invoke, :f :read}' : `an event or ${String.fromCharCode(closer)}`,
      )
  }
}

function readMap(reader: EdnReader, start: number): RawEvent {
  const event = rawEvent(reader.source.locate(start), reader.source.column)
  reader.pos++
  let seen = 0
  for (;;) {
    reader.skip()
    const at = reader.pos
    const code = reader.code()
    if (code === 125) break
    if (code < 0) reader.fail('the file ends inside the event that starts here, expected }; it may be truncated', start)
    if (code !== 58 && code !== 34) reader.unexpected('a keyword such as :type, or }; close the event before the next one')
    const name = reader.name() as string
    const bit = fieldBits.get(name)
    if (bit === undefined) {
      noteOther(event, name, readOtherField(reader))
      continue
    }
    if ((seen & bit) !== 0) reader.fail(`found :${name} twice in one event; remove one`, at)
    seen |= bit
    event[name as Field] = bit <= 4 ? reader.name() : reader.value()
  }
  reader.pos++
  return event
}

/** Reads a non-standard field, which may hold anything that Clojure prints. If that is not plain data, the value is its text. */
function readOtherField(reader: EdnReader): Value {
  reader.skip()
  const start = reader.pos
  reader.skipValue()
  const text = reader.source.text.slice(start, reader.pos)
  if (/^\d{1,15}$/.test(text)) return Number(text)
  const part = new EdnReader(TextSource.part(text, reader.source.file, 1, 1))
  try {
    return part.element(() => part.value())
  } catch (error) {
    if (isHistoryError(error)) return text
    throw error
  }
}

function readTuple(reader: EdnReader, start: number): RawEvent {
  const event = rawEvent(reader.source.locate(start), reader.source.column)
  reader.pos++
  const items: Value[] = []
  for (;;) {
    reader.skip()
    if (reader.code() === 93) break
    if (reader.code() < 0) reader.fail('the file ends inside the event that starts here, expected ]; it may be truncated', start)
    items.push(items.length < 3 ? reader.name() : reader.value())
  }
  reader.pos++
  if (items.length < 3 || items.length > 4) reader.fail(`found ${items.length} items, expected an event [process type f value]`, start)
  event.process = items[0]
  event.type = items[1]
  event.f = items[2]
  event.value = items[3]
  return event
}
