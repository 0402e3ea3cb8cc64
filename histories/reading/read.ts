/**
 * Reads recorded histories in any supported format, either completely or as a lazy stream of events.
 *
 * The pipeline: detect the format, parse raw events, inspect their non-standard fields, infer tuples and the time unit from the first
 * events, validate each event, and arrange events with equal times.
 */
import { HistoryError } from '../../core/history-error.ts'
import { badHistoryOption, type LimitOptions, limitOptionRules, resolveLimits } from '../../core/history-options.ts'
import { type OptionRules, validateOptions } from '../../core/options.ts'
import type { History, HistoryEvent, Reading, Spec, Value } from '../../properties/index.ts'
import { awditEvents } from '../formats/awdit.ts'
import { counterpointEvents } from '../formats/counterpoint.ts'
import { decodeRecords } from '../formats/decoded-records.ts'
import { type FieldMap, findCode, validateFieldMap } from '../formats/field-map.ts'
import { detectSavedFormat, type FileHeader, readHeader } from '../formats/file-header.ts'
import { type FormatName, formats, isRowFormat } from '../formats/formats.ts'
import { jepsenEdnEvents } from '../formats/jepsen/jepsen-edn.ts'
import { jepsenJsonEvents } from '../formats/jepsen/jepsen-json.ts'
import { jepsenLogEvents } from '../formats/jepsen/jepsen-log.ts'
import { limoEvents } from '../formats/limo.ts'
import { plumeEvents } from '../formats/plume.ts'
import { polylinEvents, type Ties } from '../formats/polylin.ts'
import { isPorcupineMap, modelOfPorcupineJson, porcupineJsonEvents, readingOfPorcupineJson } from '../formats/porcupine/porcupine-json.ts'
import type { RawEvent } from '../formats/raw-event.ts'
import { describeAmbiguity, ReadNotes } from '../formats/read-notes.ts'
import { type DetectedFormat, detectCsv, detectModel, recognize, unknownFormatError } from '../formats/recognize.ts'
import { listMemberEntries, renameMembers } from '../formats/rows/argument-members.ts'
import { readCsvRecords, readCsvTable } from '../formats/rows/csv-table.ts'
import { readJsonRecords, readJsonTable } from '../formats/rows/json-table.ts'
import type { FileRecord } from '../formats/rows/row-table.ts'
import { readRowEvents } from '../formats/rows/rows.ts'
import { type SkippedLines, TextSource } from '../formats/syntax/text-source.ts'
import { HistoryClock, type InferredTimeUnit, type TimeUnit, TimeUnitEvidence } from '../formats/time-unit.ts'
import { ClientEvents } from './client-events.ts'
import { CompletionOutcomes } from './completion-outcomes.ts'
import { addInvocations, CompletionEvidence } from './completions-alone.ts'
import { type IndexedEvent, type OrderedEvents, sortByTime } from './event-order.ts'
import { fileChunks } from './file-chunks.ts'
import { detectionWindow, TupleEvidence } from './independent.ts'
import { detectOrderConflicts } from './order-conflicts.ts'
import { OtherFields } from './other-fields.ts'
import type { HistoryRepairs } from './repairs.ts'
import { TieBreaker } from './ties.ts'

/**
 * The options for reading a history. The limits bound the time for reading, and the memory for a single line or value. Reaching either
 * throws `LimitReached`.
 */
export interface ReadOptions extends LimitOptions {
  /** The name of the history in error messages, usually its file name. */
  readonly file: string
  /** Overrides format detection. */
  readonly format?: FormatName
  /** Whether two operations overlap if one ends at the time when the other begins; by default they do. */
  readonly ties?: Ties
  /** Whether values are `[key value]` tuples of several objects. By default this is detected from the first events. */
  readonly independent?: boolean
  /** The unit of `time`. By default nanoseconds, unless the times are Unix timestamps in another unit. */
  readonly timeUnit?: TimeUnit
  /** Gives a process that continues after an `info` a new ID. By default that is an error. */
  readonly renumber?: boolean
  /** Maps the columns and codes of a CSV or JSON file to fields and operations. */
  readonly map?: FieldMap
}

export const readOptionNames: OptionRules<ReadOptions> = {
  file: true,
  format: true,
  ties: true,
  independent: true,
  timeUnit: true,
  renumber: true,
  map: true,
  ...limitOptionRules,
}

/** A history that is being read. `line`, `annotations`, `setAside`, `mended` and `warnings` reflect the events consumed so far. */
export interface OpenHistory {
  readonly format: FormatName
  /** The name of the specification that the file indicates; null if there is none. */
  readonly model: string | null
  /** The format's default meaning of failures, nil and the initial state. */
  readonly reading: Reading
  /** Whether events are in real-time order. Otherwise only the events of each process are ordered. */
  readonly timed: boolean
  /** The client events, parsed and validated lazily. They can be iterated only once. */
  readonly events: Iterable<HistoryEvent<Value>>
  /** The line of the most recently yielded event. */
  readonly line: number
  /** Non-client events, such as those of the nemesis. Each has the index of the next client event. */
  readonly annotations: readonly HistoryEvent[]
  /** The lines that were skipped because they hold no event; null if there are none. */
  readonly setAside: SkippedLines | null
  /** The repairs that were needed to read the history. */
  readonly mended: HistoryRepairs
  /** Whether tuples `[key value]` are split into `key` and `value`; `null` in formats that have none. */
  readonly independent: boolean | null
  /** Warnings about ignored or ambiguous fields. Ambiguities are resolved only by `verifyFile` and its counterparts. */
  readonly warnings: readonly string[]
}

/** A history that has been read to its end. */
export interface ReadHistory extends OpenHistory {
  readonly history: History<Value>
  /** Whether the events had to be sorted by time. */
  readonly isSorted: boolean
}

/** An open history with its internal reader state. Its events are in file order. */
export interface OpenFile extends OpenHistory {
  /** The header of a saved history, or null if the file has none. */
  readonly header: FileHeader | null
  readonly times: InferredTimeUnit
  /** The reader of client events. After all have been read, it reports whether they were chronological and which values are missing. */
  readonly clients: ClientEvents
  readonly ties: TieBreaker
  /** The `index` field of the most recently yielded event. */
  readonly fileIndex: number | undefined
  readonly close: () => void
  /** Starts the time limit for reading again. A consumer that enforces the limit itself calls this after each event. */
  readonly restartClock: () => void
}

/** State that the files of one history share. */
export interface SharedReadState {
  readonly notes?: ReadNotes
  readonly clock?: HistoryClock
  /** The nanoseconds to add to the times of this file. */
  readonly offsetNs?: number
  /** Whether the consumer discards each event, so that only a table's rows count towards the memory limit. */
  readonly isStreamed?: boolean
}

/** The initial and the maximum number of characters that format detection inspects. */
const headLength = 1 << 16
const headLengthMax = 1 << 22

/**
 * Opens a history for streaming. It reads only enough chunks to detect the format and its dialect; the rest is read as `events` is
 * iterated.
 * @throws HistoryError `history-syntax` or `history-events` with file, line and column, also during iteration. An event out of
 * chronological order is such an error; use `readHistory` to sort
 *
 * @example
 * const { events } = openHistory(fileChunks('history.edn'), { file: 'history.edn' })
 * for (const event of events) console.log(event.process, event.type, event.f)
 */
export function openHistory(chunks: Iterable<Uint8Array>, options: ReadOptions): OpenHistory {
  validateOptions('openHistory', options, readOptionNames, badHistoryOption)
  const file = openFile(chunks, options, { isStreamed: true })
  const { clients, events } = file
  return {
    ...publicFields(file),
    events: requireChronological(events, clients),
    // These change as the events are read.
    get setAside() {
      return file.setAside
    },
    get line() {
      return file.line
    },
    get warnings() {
      return file.warnings
    },
  }
}

/**
 * Reads a whole history into memory, and sorts its events by time if necessary.
 *
 * @example
 * const { history, reading } = readHistory([Buffer.from(text)], { file: 'history.edn' })
 * verify(history, register, { reading })
 */
export function readHistory(chunks: Iterable<Uint8Array>, options: ReadOptions): ReadHistory {
  validateOptions('readHistory', options, readOptionNames, badHistoryOption)
  const file = openFile(chunks, options)
  const read = readInOrder(file, file.events)
  return { ...publicFields(file), ...read, events: read.history }
}

function publicFields({ header, times, clients, ties, fileIndex, close, restartClock, ...open }: OpenFile): OpenHistory {
  return open
}

/** Reads all events of a file, and sorts them if its lines are not in the order in which the events happened. */
export function readInOrder(file: OpenFile, events: Iterable<HistoryEvent<Value>>): OrderedEvents & { readonly isSorted: boolean } {
  const history: HistoryEvent<Value>[] = []
  const indexes: (number | undefined)[] = []
  for (const event of events) {
    history.push(event)
    indexes.push(file.fileIndex)
  }
  const { order } = file.clients
  if (order.isFileOrder && !order.needsIndexOrder) return { history, annotations: file.annotations, isSorted: false }
  const indexed = history.map((event, i): IndexedEvent => ({ event, fileIndex: indexes[i] }))
  return { ...sortByTime(indexed, file.annotations, file.ties), isSorted: true }
}

/** Opens a history whose events come in the order of its lines, except that neighbours with equal times are arranged. */
export function openFile(chunks: Iterable<Uint8Array>, options: ReadOptions, shared: SharedReadState = {}): OpenFile {
  const source = new TextSource(chunks, options.file, resolveLimits(options))
  source.isStreamed = shared.isStreamed === true
  try {
    return buildReader(source, options, shared)
  } catch (error) {
    source.close()
    throw error
  }
}

/** Returns the format of a file and the specification that its beginning names, without reading its events. */
export function recognizeFile(chunks: Iterable<Uint8Array>, options: ReadOptions): DetectedFormat {
  const source = new TextSource(chunks, options.file, resolveLimits(options))
  try {
    return detectFormat(source, options)
  } finally {
    source.close()
  }
}

/** Yields the events, and throws an `OrderError` at the first one that is out of chronological order. */
export function* requireChronological(
  events: Iterable<HistoryEvent<Value>>,
  { order }: ClientEvents,
): Generator<HistoryEvent<Value>, void, undefined> {
  for (const event of events) {
    const { misplaced } = order
    if (misplaced !== null) throw misplaced
    yield event
  }
}

/** The path that each history was read from, so that saving it never overwrites its source. */
export const sourcePaths: WeakMap<object, string> = new WeakMap()

/**
 * Reads a whole history file, which may be gzipped. Errors name it by `options.file`, or by its path.
 *
 * @example
 * const { history, reading } = readHistoryFile('history.edn')
 * verify(history, register, { reading })
 */
export function readHistoryFile(path: string, options: Partial<ReadOptions> = {}): ReadHistory {
  const file = options.file ?? path
  const read = readHistory(fileChunks(path, file), { ...options, file })
  sourcePaths.set(read.history, path)
  return read
}

function buildReader(source: TextSource, options: ReadOptions, shared: SharedReadState): OpenFile {
  const { notes = new ReadNotes() } = shared
  const { spec } = notes.context
  const detected =
    spec?.decode !== undefined && (options.format === undefined || isRowFormat(options.format))
      ? detectRecords(source, options)
      : detectFormat(source, options)
  const { format, model, titleLines } = detected
  const decodes = spec?.decode !== undefined && isRowFormat(format)
  if (spec?.decode !== undefined && !decodes)
    notes.warn('decode', () => `The decode function of ${spec.name} was not used, because the format is ${format}.`)
  const mayHaveHeader = format === 'jepsen-edn' || format === 'jepsen-json' || format === 'counterpoint'
  const header = mayHaveHeader ? readHeader(source, format === 'jepsen-edn' ? 'edn' : 'json', notes) : null
  // The events of a file that Counterpoint saved mean what they meant in memory, so nothing about them is guessed.
  const isSaved = format === 'counterpoint' || header?.independent !== undefined
  for (let i = 0; i < titleLines; i++) source.setAside(source.nextLine() ?? '')
  const { ties: tieOption = 'concurrent' } = options
  const entry = Object.keys(options.map ?? {}).find((name) =>
    decodes ? name !== 'rows' || format === 'csv' : !/^(?:f|input)\./.test(name),
  )
  if (entry !== undefined && decodes)
    throw new HistoryError('option', `${options.file}: --map cannot be combined with the decode function of ${spec?.name}; remove it`)
  if (entry !== undefined && !isRowFormat(format) && !(format === 'porcupine-json' && isPorcupineMap(options.map ?? {})))
    throw new HistoryError(
      'option',
      `${options.file}: --map ${entry} applies only to the formats csv and json-rows, not to ${format}; remove it`,
    )
  const { events: recorded, areNanoseconds } = decodes
    ? { events: decodeRecords(readRecords(source, format, options, notes), source, spec as Spec), areNanoseconds: false }
    : parseFile(source, format, model, options, notes)
  const { map = {} } = options
  const parsed = listMemberEntries(map).length === 0 ? recorded : renameMembers(recorded, map, notes)
  const isJepsen = format === 'jepsen-edn' || format === 'jepsen-json' || format === 'porcupine-kv'
  const ordered = isJepsen && !isSaved ? detectOrderConflicts(parsed, source.file, notes, options.ties !== undefined) : parsed
  const raw = formats[format].timed ? new OtherFields(source, notes).apply(ordered) : ordered
  const { events, independent, times, areCompletions } = inferDialect(
    raw,
    hasTuples(format) ? (options.independent ?? header?.independent) : false,
    areNanoseconds ? 'ns' : (options.timeUnit ?? (isSaved ? 'ns' : undefined)),
    new TupleEvidence(header !== null && notes.context.hasCustomSpec !== true),
  )
  // Only in these formats does a completion repeat the argument.
  const areAlone = areCompletions && (format === 'jepsen-edn' || format === 'jepsen-json')
  const mended: HistoryRepairs = { renumbered: 0, calls: 0 }
  const reading: Reading = {
    ...formats[format].reading,
    ...(decodes && { fail: 'observed' }),
    ...header?.reading,
    ...(format === 'porcupine-json' && readingOfPorcupineJson(model)),
  }
  const clock = shared.clock ?? new HistoryClock(times.unit, format !== 'counterpoint')
  const clients = new ClientEvents(source, {
    tuples: independent,
    isSaved,
    hasKeywordSteps: isSaved && format === 'jepsen-edn',
    allowsMixedKeys: format === 'counterpoint' || notes.context.spec?.partition !== undefined,
    canMap: format === 'jepsen-json',
    clock,
    offsetNs: shared.offsetNs ?? 0,
    // An alternative meaning may turn a completion into an info, after which its process continues.
    renumber: options.renumber === true || notes.context.alternatives !== undefined,
    keepsSources: notes.context.keepsSources === true,
    mended,
    outcomes: new CompletionOutcomes(source, notes, {
      isSaved,
      hasZeroValues: format === 'porcupine-json',
      startsEmpty: reading.initial === '',
    }),
  })
  const ties = new TieBreaker(tieOption, format !== 'porcupine-json')
  const last: EventPosition = { line: 0, fileIndex: undefined }
  return {
    format,
    model: header?.model ?? model,
    header,
    reading,
    timed: formats[format].timed && !areAlone,
    events: validateEvents(
      areAlone ? addInvocations(events, mended, source) : events,
      clients,
      source,
      last,
      format === 'counterpoint' || areAlone ? null : ties,
    ),
    get fileIndex() {
      return last.fileIndex
    },
    get warnings() {
      const ambiguities = notes.ambiguities.filter(({ isAboutObservedFailure }) => !isAboutObservedFailure)
      return [...notes.sentences, ...ambiguities.map(describeAmbiguity)]
    },
    ties,
    get line() {
      return last.line
    },
    annotations: clients.annotations,
    get setAside() {
      return source.aside
    },
    mended,
    independent: hasTuples(format) ? independent : null,
    times,
    clients,
    close: () => source.close(),
    restartClock: () => {
      source.restartsClock = true
    },
  }
}

/** Detects the format, doubling the inspected prefix as needed, because a log may begin with pages of other output. */
function detectFormat(source: TextSource, { file, format, map }: ReadOptions): DetectedFormat {
  if (map !== undefined) validateFieldMap(map)
  for (let length = headLength; ; length *= 2) {
    while (source.text.length < length && !source.ended) source.fill()
    const { text, ended } = source
    // Ignore an incomplete last line.
    const head = ended ? text : text.slice(0, text.lastIndexOf('\n') + 1) || text
    const recognized = recognize(head, file)
    if (format === 'csv') return detectCsv(head, 0) ?? { format, model: null, titleLines: 0 }
    const isJson = recognized?.format === 'jepsen-json' || recognized?.format === 'porcupine-json'
    if (recognized?.format === 'porcupine-json' && map !== undefined && isPorcupineMap(map) && format !== 'json-rows')
      return { ...recognized, format: format ?? recognized.format, model: modelOfPorcupineJson(head, map) }
    if (isJson && map !== undefined && format === undefined) return { ...recognized, format: 'json-rows', model: null }
    if (format !== undefined && recognized?.format !== format) return { format, model: detectModel(head, format), titleLines: 0 }
    if (recognized !== null) return recognized
    if (!ended && length < headLengthMax) continue
    const table = detectCsv(head, 0)
    if (table === null) throw unknownFormatError(head, file)
    return table
  }
}

/** Like `detectFormat`, but takes all JSON for records, except the files of a recorder. */
function detectRecords(source: TextSource, options: ReadOptions): DetectedFormat {
  while (source.text.length < headLength && !source.ended) source.fill()
  if (detectSavedFormat(source.text) !== null && options.format === undefined) return detectFormat(source, options)
  const isJson = /^\s*(?:\[\s*)?\{\s*"(?!counterpoint")/.test(source.text) && options.format !== 'csv'
  const found = isJson ? ({ format: 'json-rows', model: null, titleLines: 0 } as const) : detectFormat(source, options)
  return found.format === 'jepsen-json' || found.format === 'porcupine-json' ? { ...found, format: 'json-rows', model: null } : found
}

function readRecords(source: TextSource, format: FormatName, { map }: ReadOptions, notes: ReadNotes): Iterable<FileRecord> {
  return format === 'csv' ? readCsvRecords(source) : readJsonRecords(source, map?.['rows'], notes)
}

/** Applies the entries `f.CODE=NAME` to a format whose fields are fixed. */
function* renameOperations(events: Iterable<RawEvent>, map: FieldMap, notes: ReadNotes): Generator<RawEvent, void, undefined> {
  const unused = new Set(Object.keys(map).flatMap((name) => (name.startsWith('f.') ? name.toLowerCase() : [])))
  for (const event of events) {
    const code = String(event.f)
    unused.delete(`f.${code.toLowerCase()}`)
    event.f = findCode(map, 'f', code) ?? event.f
    yield event
  }
  for (const name of unused) notes.warn(name, () => `The entry ${name} of --map has no effect: no event has that operation.`)
}

function parseFile(
  source: TextSource,
  format: FormatName,
  model: string | null,
  { ties = 'concurrent', map = {}, timeUnit }: ReadOptions,
  notes: ReadNotes,
): { readonly events: Iterable<RawEvent>; readonly areNanoseconds: boolean } {
  if (format === 'csv') return readRowEvents(readCsvTable(source), map, timeUnit, notes)
  if (format === 'json-rows') return readRowEvents(readJsonTable(source, map['rows'], notes), map, timeUnit, notes)
  if (format === 'porcupine-json') return { events: porcupineJsonEvents(source, map, notes), areNanoseconds: false }
  const events = parseEvents(source, format, model, ties, notes)
  return { events: Object.keys(map).length === 0 ? events : renameOperations(events, map, notes), areNanoseconds: false }
}

function parseEvents(
  source: TextSource,
  format: Exclude<FormatName, 'csv' | 'json-rows' | 'porcupine-json'>,
  model: string | null,
  ties: Ties,
  notes: ReadNotes,
): Iterable<RawEvent> {
  switch (format) {
    case 'jepsen-edn':
    case 'porcupine-kv':
      return jepsenEdnEvents(source)
    case 'jepsen-json':
      return jepsenJsonEvents(source)
    case 'jepsen-log':
      return jepsenLogEvents(source)
    case 'limo':
      return limoEvents(source, model, notes)
    case 'polylin':
      return polylinEvents(source, model, ties, notes)
    case 'plume':
      return plumeEvents(source)
    case 'awdit':
      return awditEvents(source)
    case 'counterpoint':
      return counterpointEvents(source)
  }
}

function hasTuples(format: FormatName): boolean {
  return format === 'jepsen-edn' || format === 'jepsen-json' || format === 'jepsen-log'
}

/**
 * Infers from the first events whether values are tuples, the time unit, and whether there are only completions. Returns all events too.
 */
function inferDialect(
  events: Iterable<RawEvent>,
  tuples: boolean | undefined,
  unit: TimeUnit | undefined,
  tupleEvidence: TupleEvidence,
): { events: Iterable<RawEvent>; independent: boolean; times: InferredTimeUnit; areCompletions: boolean } {
  const rest = events[Symbol.iterator]()
  const first: RawEvent[] = []
  const unitEvidence = new TimeUnitEvidence()
  const completionEvidence = new CompletionEvidence()
  while (
    first.length < detectionWindow &&
    (completionEvidence.needsMoreEvents ||
      (tuples === undefined && tupleEvidence.possible) ||
      (unit === undefined && unitEvidence.needsMoreEvents))
  ) {
    const { done, value } = rest.next()
    if (done) break
    first.push(value)
    tupleEvidence.add(value)
    unitEvidence.add(value)
    completionEvidence.add(value)
  }
  return {
    events: concatEvents(first, { rest }),
    independent: tuples ?? tupleEvidence.tuples,
    times: unit === undefined ? unitEvidence.found : { unit, doubtful: null },
    areCompletions: completionEvidence.hasOnlyCompletions,
  }
}

/**
 * Yields the events in `first`, and then the remaining ones of the parser. It empties `parser` at the end: a finished generator keeps its
 * arguments, and so a whole table while the file is read a second time.
 */
function* concatEvents(first: readonly RawEvent[], parser: { rest: Iterator<RawEvent> | null }): Generator<RawEvent, void, undefined> {
  try {
    yield* first
    for (let next = parser.rest?.next(); next?.done === false; next = parser.rest?.next()) yield next.value
  } finally {
    parser.rest = null
  }
}

interface EventPosition {
  line: number
  fileIndex: number | undefined
}

/**
 * Validates the events, and arranges runs with equal times unless their indexes order them.
 * @param last is set to the position of each event before it is yielded
 * @param ties null if the order of the lines decides, as in the files of a recorder
 */
function* validateEvents(
  events: Iterable<RawEvent>,
  clients: ClientEvents,
  source: TextSource,
  last: EventPosition,
  ties: TieBreaker | null,
): Generator<HistoryEvent<Value>, void, undefined> {
  /** The current run of events with one time, and their raw events. */
  const tied: HistoryEvent<Value>[] = []
  const tiedRaw: RawEvent[] = []
  const moveTo = ({ line, index }: RawEvent): void => {
    last.line = line
    last.fileIndex = typeof index === 'number' ? index : undefined
  }
  function* flush(): Generator<HistoryEvent<Value>, void, undefined> {
    const first = tied[0]?.index ?? 0
    for (const [i, event] of (ties?.arrange(tied) ?? tied).entries()) {
      moveTo(tiedRaw[event.index - first] as RawEvent)
      yield { ...event, index: first + i }
    }
    tied.length = 0
    tiedRaw.length = 0
  }
  try {
    for (const raw of events) {
      const event = clients.accept(raw)
      if (event === null) continue
      if (tied.length > 0 && event.time !== tied[0]?.time) {
        if (tied.length > 1) yield* flush()
        else {
          moveTo(tiedRaw.pop() as RawEvent)
          yield tied.pop() as HistoryEvent<Value>
        }
      }
      if (ties === null || event.time === undefined || clients.order.hasIndexes) {
        moveTo(raw)
        yield event
      } else {
        tied.push(event)
        tiedRaw.push(raw)
      }
    }
    yield* flush()
  } finally {
    source.close()
  }
}
