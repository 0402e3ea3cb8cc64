/** Reads several files as parts of one history, with a common format and clock and disjoint processes. */
import { isDeepStrictEqual } from 'node:util'
import { HistoryError } from '../../core/history-error.ts'
import type { HistoryEvent, Value } from '../../properties/index.ts'
import { isRowFormat } from '../formats/formats.ts'
import { ReadNotes } from '../formats/read-notes.ts'
import { HistoryClock, type InferredTimeUnit, type TimeUnit } from '../formats/time-unit.ts'
import { alignClocks } from './clock-alignment.ts'
import type { IndexedEvent } from './event-order.ts'
import { fileChunks } from './file-chunks.ts'
import { type OpenFile, openFile, type ReadOptions } from './read.ts'

/** One file of a merged history: its path, and its name in error messages. */
export interface FilePart {
  readonly path: string
  readonly file: string
}

/**
 * Probes the start of every file, then opens all with the same format, tuple setting and clock.
 * @throws HistoryError if their formats or time units differ
 */
export function openParts(
  parts: readonly FilePart[],
  options: Partial<ReadOptions>,
  chunksOf: (part: FilePart) => Iterable<Uint8Array>,
  notes: ReadNotes,
): { readonly opens: OpenFile[]; readonly times: InferredTimeUnit; readonly hasOneClock: boolean } {
  const probes = parts.map(({ path, file }) => {
    const open = openFile(fileChunks(path, file), { ...options, file }, { notes: new ReadNotes(notes.context) })
    open.close()
    return { ...open, file }
  })
  const [first, ...others] = probes as [(typeof probes)[number], ...typeof probes]
  const other = others.find(({ format, model }) => format !== first.format || model !== first.model)
  if (other !== undefined)
    throw new HistoryError(
      'option',
      `${other.file}: its format is ${other.format}, but ${first.file} is ${first.format}; merge files of the same format`,
    )
  const independent = options.independent ?? probes.some((look) => look.independent)
  const timeUnit = commonTimeUnit(probes)
  const clock = new HistoryClock(timeUnit, true)
  // A table converts its own times if it knows their unit.
  const commonOptions = { ...options, format: first.format, independent, ...(!isRowFormat(first.format) && { timeUnit }) }
  const doubtful = timeUnit === 'ns' ? (probes.find(({ times }) => times.doubtful !== null)?.times.doubtful ?? null) : null
  const { offsetsNs, hasOneClock } = alignClocks(probes.map(({ header }) => header))
  return {
    opens: parts.map((part, i) =>
      openFile(chunksOf(part), { ...commonOptions, file: part.file }, { clock, notes, offsetNs: offsetsNs[i] ?? 0 }),
    ),
    hasOneClock,
    times: { unit: timeUnit, doubtful },
  }
}

/**
 * Reads all events, file by file.
 * @throws HistoryError if an event has no time, or a process occurs in two files
 */
export function eventsOfParts(
  parts: readonly FilePart[],
  opens: readonly OpenFile[],
  eventsOf: (open: OpenFile) => Iterable<HistoryEvent<Value>>,
): IndexedEvent[] {
  const events: IndexedEvent[] = []
  const partOf = new Map<string, FilePart>()
  for (const [i, open] of opens.entries()) {
    const part = parts[i] as FilePart
    const { file } = part
    const origin = open.header?.origin
    const isOwnRecorder = Boolean(origin) && opens.every((other) => other === open || !isDeepStrictEqual(other.header?.origin, origin))
    const rename = (process: number | string): number | string => {
      // A file without processes is one client, named after the file. It gets a new process after a crash.
      if (open.clients.isOneClient) return `${file}${process || ''}`
      // Every recorder numbers its clients from 0.
      return isOwnRecorder && typeof process === 'number' && (partOf.get(String(process)) ?? part) !== part ? `${file}:${process}` : process
    }
    for (const read of eventsOf(open)) {
      const { clientProcess } = read
      const event = { ...read, process: rename(read.process), ...(clientProcess !== undefined && { clientProcess: rename(clientProcess) }) }
      const process = String(event.process)
      const before = partOf.get(process)
      if (before === undefined) partOf.set(process, part)
      else if (before !== part)
        throw new HistoryError(
          'history-events',
          `${file}: process ${process} also occurs in ${before.file}; give every client its own process, or concatenate each client's files first`,
        )
      events.push({ event, fileIndex: open.fileIndex })
    }
    const { timeless } = open.clients.order
    if (timeless !== null) throw timeless
  }
  return events
}

/** Returns the time unit inferred from any of the files. Throws if another file contradicts it. */
function commonTimeUnit(probes: readonly (OpenFile & { readonly file: string })[]): TimeUnit {
  const timed = probes.filter(({ times }) => !times.areMissing)
  const sure = timed.find(({ times }) => times.unit !== 'ns') ?? timed[0]
  const unit = sure?.times.unit ?? 'ns'
  const other = timed.find(({ times }) => times.unit !== unit && times.doubtful !== unit)
  if (other === undefined) return unit
  throw new HistoryError(
    'option',
    `${other.file}: its times seem to be in ${other.times.unit}, but those of ${sure?.file} in ${unit}; set the unit with --time-unit`,
  )
}
