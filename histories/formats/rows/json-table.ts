/** Reads JSON objects as the rows of a table. */
import { isList, isRecord, type Value } from '../../../core/value.ts'
import { memoizeByText } from '../../../properties/outcome-fields.ts'
import { formatMapOption } from '../field-map.ts'
import type { ReadNotes } from '../read-notes.ts'
import { arrayItems, JsonReader, jsonItems } from '../syntax/json.ts'
import { quoted, type TextSource } from '../syntax/text-source.ts'
import { guessField } from './row-names.ts'
import { type FileRecord, type RowIndex, RowTable } from './row-table.ts'

/** A table whose rows are JSON objects. It keeps the parsed objects, because each may have different members. */
class JsonTable extends RowTable {
  readonly isUntyped = false
  readonly #records: readonly FileRecord[]

  constructor(source: TextSource, records: readonly FileRecord[]) {
    const names = new Set<string>()
    for (const { cells } of records) for (const name in cells) names.add(name)
    super(source, records.length, [...names], records[0]?.line ?? 1)
    this.#records = records
  }

  find(row: RowIndex, path: string): Value | undefined {
    const { cells } = this.#records[row] as FileRecord
    if (Object.hasOwn(cells, path)) return cells[path] as Value
    let value: Value = cells
    for (const step of splitPath(path)) {
      if (!(isRecord(value) || isList(value)) || !Object.hasOwn(value, step)) return undefined
      value = (value as FileRecord['cells'])[step] as Value
    }
    return value
  }

  lineOf(row: RowIndex): number {
    return (this.#records[row] as FileRecord).line
  }

  columnOf(row: RowIndex): number {
    return (this.#records[row] as FileRecord).column
  }
}

const splitPath = memoizeByText((path) => path.split('.'))

/** An estimate of the memory for a parsed object, apart from its text. */
const bytesPerRecord = 300

/**
 * Reads all records of a JSON file into a table.
 * @param listName the member that holds the rows, if the file is one object with several lists
 */
export function readJsonTable(source: TextSource, listName: string | undefined, notes: ReadNotes): RowTable {
  const records: FileRecord[] = []
  for (const record of readJsonRecords(source, listName, notes))
    source.requireRoomForRows(records.push(record), bytesPerRecord * records.length, record.line)
  return new JsonTable(source, records)
}

/** Yields the objects of an array or a sequence, or of a list inside the file's only object. */
export function* readJsonRecords(
  source: TextSource,
  listName: string | undefined,
  notes: ReadNotes,
): Generator<FileRecord, void, undefined> {
  const reader = new JsonReader(source)
  const mayBeWrapper = reader.code() === 123 && (listName !== undefined || startsLikeWrapper(source.text.slice(source.at)))
  if (!mayBeWrapper && listName !== undefined)
    throw source.refuse(1, 1, `${formatMapOption({ rows: listName })} applies only to a file that is one object; remove it`)
  if (mayBeWrapper) yield* readWrapper(reader, listName, notes)
  yield* jsonItems(source, 'operation', readRow)
}

function readRow(reader: JsonReader): FileRecord {
  if (reader.code() !== 123) reader.unexpected('an operation such as {"op": "write", "value": 1, "start": 100, "end": 110}')
  return readItem(reader)
}

function readItem(reader: JsonReader): FileRecord {
  const { source } = reader
  reader.code()
  const line = source.locate(source.at)
  const { column } = source
  return { cells: reader.value() as FileRecord['cells'], line, column }
}

/** Whether the text has a list of objects before any member that names an operation. */
function startsLikeWrapper(text: string): boolean {
  const list = text.search(/:\s*\[\s*\{/)
  return list >= 0 && ![...text.slice(0, list).matchAll(/"(\w{1,40})"\s*:/g)].some(([, name = '']) => guessField(name) === 'f')
}

/** Reads the first object member by member. Returns the rows of its list, or the object itself if it turns out to be a row. */
function readWrapper(reader: JsonReader, listName: string | undefined, notes: ReadNotes): FileRecord[] {
  const { source } = reader
  const [line, column] = [source.locate(source.at), source.column]
  const members = new Map<string, Value>()
  const lists = new Map<string, FileRecord[]>()
  let count = 0
  const requireRoom = (item: FileRecord): FileRecord => {
    source.requireRoomForRows(++count, bytesPerRecord * count, item.line)
    return item
  }
  reader.take('{')
  do {
    if (reader.code() !== 34) reader.unexpected('a key in double quotes')
    const name = reader.value() as string
    if (members.has(name)) source.fail(source.at, `found ${quoted(name)} twice in one object; remove one`)
    if (!reader.take(':')) reader.unexpected(':')
    const items = reader.take('[') ? Array.from(arrayItems(reader, 'operation', readItem), requireRoom) : null
    members.set(name, items?.map(({ cells }) => cells) ?? reader.value())
    if (items !== null && items.length > 0 && items.every(({ cells }) => isRecord(cells))) lists.set(name, items)
  } while (reader.take(','))
  if (!reader.take('}')) reader.unexpected('} or ,')
  const isRow = reader.code() >= 0 || lists.size === 0 || [...members.keys()].some((name) => !lists.has(name) && guessField(name) === 'f')
  if (isRow && listName === undefined) return [{ cells: Object.fromEntries(members), line, column }]
  if (reader.code() >= 0) reader.unexpected('nothing after the object that holds the rows')
  const names = [...lists.keys()]
  const chosen = listName ?? (names.length === 1 ? names[0] : undefined)
  const rows = lists.get(chosen ?? '')
  if (rows === undefined) {
    const longest = names.toSorted((a, b) => (lists.get(b)?.length ?? 0) - (lists.get(a)?.length ?? 0))[0] ?? 'NAME'
    const found = names.length === 0 ? 'no list of objects' : `lists of objects in ${names.slice(0, 10).join(', ')}`
    throw source.refuse(line, column, `found ${found}; add ${formatMapOption({ rows: longest })} if that holds the operations`)
  }
  if (listName === undefined) for (const name of members.keys()) if (name !== chosen) notes.ignoreField(name)
  return rows
}
