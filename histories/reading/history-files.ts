/** Opens a history stored in one file, or merged from several, and yields its events in chronological order. */
import { statSync } from 'node:fs'
import { HistoryError } from '../../core/history-error.ts'
import type { OptionRules } from '../../core/options.ts'
import type { HistoryEvent, Reading, Spec, Value } from '../../properties/index.ts'
import type { CallSummary } from '../../properties/review/calls.ts'
import type { FileHeader } from '../formats/file-header.ts'
import { ReadNotes } from '../formats/read-notes.ts'
import type { SkippedLines } from '../formats/syntax/text-source.ts'
import type { InferredTimeUnit } from '../formats/time-unit.ts'
import { describeUnaligned } from './clock-alignment.ts'
import { sortByTime } from './event-order.ts'
import { fileChunks } from './file-chunks.ts'
import { eventsOfParts, type FilePart, openParts } from './merged-files.ts'
import { type OpenFile, type OpenHistory, openFile, type ReadOptions, readInOrder, readOptionNames, requireChronological } from './read.ts'
import { sumRepairs } from './repairs.ts'
import { tap } from './tap.ts'
import type { TieBreaker } from './ties.ts'

export interface ReadFileOptions extends Partial<ReadOptions> {
  /** The other files of the same history, such as one per client. All events are sorted by time. */
  readonly merge?: readonly FilePart[]
  /** Called after each chunk with the fraction read, from 0 to 1, and the number of events so far. */
  readonly onProgress?: (share: number, events: number) => void
}

export const readFileOptionNames: OptionRules<ReadFileOptions> = { ...readOptionNames, merge: true, onProgress: true }

export interface HistoryFiles extends OpenHistory {
  readonly file: string
  /** The header of the first file; null if it has none. */
  readonly header: FileHeader | null
  readonly times: InferredTimeUnit
  readonly ties: TieBreaker
  /** Returns facts about the history. They are final only after all events have been read. */
  readonly found: () => HistoryFileSummary
  /**
   * Checks that every completed read has a result.
   * @throws HistoryError for a read without its result
   */
  readonly requireReads: () => void
  /**
   * Checks that the events have the values and processes that a specification needs.
   * @param isWhole whether all events have been read
   * @throws HistoryError if one is missing
   */
  readonly requireFor: (spec: Spec, reading: Reading, isWhole: boolean) => void
}

export interface HistoryFileSummary {
  /** Whether the events had to be sorted by time. */
  readonly isSorted: boolean
  /** Whether no event has a process. */
  readonly isOneClient: boolean
  /** Whether every event has a time. */
  readonly hasTimes: boolean
  /** Returns the error for the first event without a time, or null if all have one. */
  readonly findTimeless: () => HistoryError | null
  /** Whether every event has an index, and the indexes increase. */
  readonly hasIndexes: boolean
  /** Whether a streamed file has equal times that only sorting by index could order. */
  readonly needsIndexOrder: boolean
  /** Whether the events of several processes all have one timestamp, and nothing else orders them. */
  readonly isOneTie: boolean
  /** A clause that says why the times may come from several clocks; null if nothing suggests that, or the times order nothing. */
  readonly severalClocks: string | null
  /** A sentence that says why the times of merged files cannot be compared; null if they can. */
  readonly unaligned: string | null
  readonly calls: CallSummary
}

/** Returns the name of a history in errors and verdicts, such as `a.jsonl + b.jsonl`. */
export function historyName(path: string, { file = path, merge = [] }: ReadFileOptions): string {
  return [file, ...merge.map((part) => part.file)].join(' + ')
}

/**
 * Opens a history, merging `options.merge` into it.
 * @param streams whether to yield events as they are read, in which case an unsorted file is an `OrderError`
 * @param isTimedByConsumer whether the consumer enforces the time limit between events, so that reading limits only the time for each
 * @throws HistoryError with the file and the source location
 */
export function openHistoryFiles(
  path: string,
  options: ReadFileOptions,
  streams: boolean,
  notes: ReadNotes = new ReadNotes(),
  isTimedByConsumer: boolean = streams,
): HistoryFiles {
  const { merge = [], onProgress } = options
  const parts = [{ path, file: options.file ?? path }, ...merge]
  const file = historyName(path, options)
  const size = parts.reduce((sum, part) => sum + sizeOfFile(part.path), 0)
  let bytes = 0
  let count = 0
  let firstEvent: HistoryEvent | undefined
  let [hasSeveralTimes, hasSeveralProcesses] = [false, false]
  const chunksOf = (part: FilePart): Iterable<Uint8Array> =>
    tap(fileChunks(part.path, part.file), ({ length }) => {
      bytes += length
      onProgress?.(size === 0 ? 1 : Math.min(1, bytes / size), count)
    })
  const merged = merge.length > 0 ? openParts(parts, options, chunksOf, notes) : null
  const opens = merged?.opens ?? parts.map((part) => openFile(chunksOf(part), { ...options, ...part }, { notes, isStreamed: streams }))
  const [first] = opens as [OpenFile]
  let isSorted = merged !== null
  let sortedAnnotations: readonly HistoryEvent[] | undefined
  const isOneClient = (): boolean => merged === null && first.clients.isOneClient
  const eventsOf = (open: OpenFile): Iterable<HistoryEvent<Value>> =>
    tap(open.events, (event) => {
      count++
      firstEvent ??= event
      hasSeveralTimes ||= event.time !== firstEvent.time
      hasSeveralProcesses ||= event.process !== firstEvent.process
      if (isTimedByConsumer) open.restartClock()
    })
  /** Yields the events in chronological order. It reads all of them before it yields the first. */
  function* readSorted(): Generator<HistoryEvent<Value>, void, undefined> {
    const read =
      merged === null
        ? readInOrder(first, eventsOf(first))
        : { ...sortByTime(eventsOfParts(parts, opens, eventsOf), listAnnotations(), first.ties), isSorted: true }
    isSorted = read.isSorted
    sortedAnnotations = read.annotations
    yield* read.history
  }
  const listAnnotations = (): HistoryEvent[] => opens.flatMap(({ annotations }) => annotations)
  const describeClocks = (): string | null => {
    if (merged !== null) return merged.hasOneClock ? null : 'the merged files may have been timed by different clocks'
    const { hasIndexes, hasTimes } = first.clients.order
    return notes.hosts.size > 1 && !hasIndexes && hasTimes ? 'the events name several hosts' : null
  }
  return {
    ...first,
    file,
    times: merged?.times ?? first.times,
    events: streams ? requireChronological(eventsOf(first), first.clients) : readSorted(),
    get line() {
      return first.line
    },
    get warnings() {
      return first.warnings
    },
    get setAside() {
      return combineSetAside(opens.map(({ setAside }, i) => ({ file: (parts[i] as FilePart).file, setAside })))
    },
    get mended() {
      return sumRepairs(opens.map(({ mended }) => mended))
    },
    get annotations() {
      return sortedAnnotations ?? listAnnotations()
    },
    found: () => ({
      isSorted,
      isOneClient: isOneClient(),
      hasTimes: first.clients.order.hasTimes,
      findTimeless: () => first.clients.order.timeless,
      hasIndexes: merged === null && first.clients.order.hasIndexes,
      isOneTie: first.ties.hasTies && options.ties !== 'sequential' && hasSeveralProcesses && !hasSeveralTimes,
      severalClocks: describeClocks(),
      unaligned: merged === null ? null : describeUnaligned(opens),
      calls: sumCalls(opens),
      needsIndexOrder: streams && first.clients.order.needsIndexOrder,
    }),
    requireReads: () => {
      for (const { clients } of opens) clients.missing.requireReads()
    },
    requireFor: (spec, reading, isWhole) => {
      for (const { clients } of opens) clients.missing.requireFor(spec, reading, isWhole)
      if (spec.perProcess && isOneClient())
        throw new HistoryError(
          'history-events',
          `${file}: the events have no process, which checking a ${spec.name} requires; add a process to every event`,
        )
    },
  }
}

function sumCalls(opens: readonly OpenFile[]): CallSummary {
  const calls = opens.map(({ clients }) => clients.calls)
  const sum = (name: 'finished' | 'pending' | 'answered'): number => calls.reduce((total, one) => total + one[name], 0)
  const isRecorded = opens.every(({ header }) => header?.origin !== undefined)
  return {
    errors: calls.flatMap(({ errors }) => errors),
    ...(isRecorded && { recorded: { finished: sum('finished'), pending: sum('pending'), answered: sum('answered') } }),
  }
}

/** Warnings about reading options that had no effect on this history. Call it after all events are read. */
export function describeUnusedReadOptions(open: HistoryFiles, { ties, timeUnit, independent, renumber }: ReadFileOptions): string[] {
  const { hasIndexes } = open.found()
  const hasTimes = open.found().hasTimes && open.timed
  const whyNoTies = !hasTimes ? 'the events have no times' : hasIndexes ? 'the events are ordered by index' : 'there are no ties to break'
  return describeUnusedOptions([
    ['--ties', ties !== undefined && open.format !== 'polylin' && !open.ties.hasTies, whyNoTies],
    ['--time-unit', timeUnit !== undefined && !hasTimes, 'the events have no times'],
    [
      independent ? '--independent' : '--no-independent',
      independent !== undefined && open.independent === null,
      `${open.format} has no tuples`,
    ],
    ['--renumber', renumber === true && open.mended.renumbered === 0, 'no process continues after an info'],
  ])
}

export function describeUnusedOptions(options: readonly (readonly [flag: string, isUnused: boolean, reason: string])[]): string[] {
  return options.flatMap(([flag, isUnused, reason]) => (isUnused ? [`The option ${flag} has no effect: ${reason}.`] : []))
}

/** Sums the skipped lines of all files. If there are several files, the first skipped line names its own. */
function combineSetAside(parts: readonly { readonly file: string; readonly setAside: SkippedLines | null }[]): SkippedLines | null {
  const found = parts.flatMap(({ file, setAside }) => (setAside === null ? [] : [{ file, ...setAside }]))
  const [first] = found
  if (first === undefined) return null
  return {
    lines: found.reduce((sum, { lines }) => sum + lines, 0),
    first: parts.length === 1 ? first.first : { ...first.first, file: first.file },
  }
}

export function sizeOfFile(path: string): number {
  return statSync(path, { throwIfNoEntry: false })?.size ?? 0
}
