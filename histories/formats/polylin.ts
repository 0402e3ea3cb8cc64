/**
 * Reads PolyLin's format: a header that names the object, then one `method value start end` per line. All operations are complete, and the
 * result -1 means that the object was empty. Each operation is assigned the lowest free lane as its process.
 * Source: the tests of PolyLin (Lee and Mathur, OOPSLA 2025).
 */
import type { Value } from '../../properties/index.ts'
import { operationOfMethod, parseScalar } from './container-names.ts'
import { type RawEvent, rawEvent } from './raw-event.ts'
import type { ReadNotes } from './read-notes.ts'
import { numberLengthMax } from './syntax/read-limits.ts'
import { quoted, type TextSource } from './syntax/text-source.ts'

/** Whether two operations are concurrent or sequential if one ends at the time when the other begins. */
export type Ties = 'concurrent' | 'sequential'

interface Interval {
  readonly f: string
  readonly input: Value
  readonly output: Value
  readonly start: number | bigint
  readonly end: number | bigint
  readonly line: number
  lane: number
}

interface IntervalEndpoint {
  readonly time: number | bigint
  /** Orders endpoints with equal times; lower phases come first. */
  readonly phase: number
  readonly interval: Interval
  readonly type: 'invoke' | 'ok'
}

const returnsItem = /^(?:pop|deq|dequeue|poll|peek|remove|take)/

export function isPolylinEvent(line: string): boolean {
  return /^\s*[a-z]\w*\s+-?\d+(?:\s+[01])?\s+\d+\s+\d+\s*$/.test(line)
}

export function* polylinEvents(
  source: TextSource,
  model: string | null,
  ties: Ties,
  notes: ReadNotes,
): Generator<RawEvent, void, undefined> {
  const edges = resolveMinusOne(readIntervals(source, model), source, notes).flatMap((interval) => endpointsOf(interval, ties))
  // The sort is stable, so remaining ties keep the order of the file.
  edges.sort((a, b) => (a.time < b.time ? -1 : a.time > b.time ? 1 : a.phase - b.phase))
  const busy: boolean[] = []
  for (const { interval, type, time } of edges) {
    if (type === 'invoke') {
      const free = busy.indexOf(false)
      interval.lane = free < 0 ? busy.length : free
    }
    busy[interval.lane] = type === 'invoke'
    const event = rawEvent(interval.line, 1)
    event.process = interval.lane
    event.type = type
    event.f = interval.f
    event.value = type === 'invoke' ? interval.input : interval.output
    if (notes.context.keepsSources) event.source = { time: String(time) }
    yield event
  }
}

/** Decides what the result -1 means. It normally means "empty", which is ambiguous if -1 is also inserted. */
function resolveMinusOne(intervals: readonly Interval[], source: TextSource, notes: ReadNotes): readonly Interval[] {
  const isEmptyResult = ({ input, output }: Interval): boolean => input === null && output === null
  const first = intervals.find(isEmptyResult)
  if (first === undefined || !intervals.some(({ input }) => input === -1)) return intervals
  const isValue = notes.raise('minus one', () => ({
    place: `${source.file}:${first.line}`,
    question: 'whether the result -1 means that the object was empty or is the inserted value -1',
    remedy: 'do not insert the value -1',
    threatens: 'both',
  }))
  return isValue ? intervals.map((interval) => (isEmptyResult(interval) ? { ...interval, output: -1 } : interval)) : intervals
}

function endpointsOf(interval: Interval, ties: Ties): IntervalEndpoint[] {
  const { start, end } = interval
  const [invocation, completion] = ties === 'concurrent' ? [0, 1] : start === end ? [1, 1] : [2, 0]
  return [
    { time: start, phase: invocation, interval, type: 'invoke' },
    { time: end, phase: completion, interval, type: 'ok' },
  ]
}

function readIntervals(source: TextSource, model: string | null): Interval[] {
  const intervals: Interval[] = []
  for (let line = source.nextLine(), number = source.lineNumber; line !== null; line = source.nextLine(), number++) {
    const text = line.trim()
    if (text !== '' && !text.startsWith('#')) intervals.push(parseInterval(text, model, number, line.indexOf(text) + 1, source))
  }
  return intervals
}

function parseInterval(text: string, model: string | null, line: number, column: number, source: TextSource): Interval {
  const words = text.split(/\s+/)
  const [method = '', value = ''] = words
  const [flag, start, end] = words.length === 5 ? words.slice(2) : [undefined, ...words.slice(2)]
  if (
    words.length < 4 ||
    words.length > 5 ||
    ![start, end].every((word) => /^-?\d+$/.test(word ?? '')) ||
    !/^(?:[01]|true|false)$/.test(flag ?? '0')
  )
    throw source.refuse(line, column, `found ${quoted(text)}, expected a line such as enq 1 0 5 (method value start end) or insert 7 1 0 5`)
  if (Math.max(start?.length ?? 0, end?.length ?? 0) > numberLengthMax)
    throw source.refuse(line, column, 'found a time that is too long; use at most 10,000 digits')
  const interval = { f: operationOfMethod(method, model), start: timeOf(start), end: timeOf(end), line, lane: 0 }
  if (interval.end < interval.start)
    throw source.refuse(line, column, `found ${method} that ends at ${end}, before it starts at ${start}; expected start before end`)
  const scalar = parseScalar(value)
  if (flag !== undefined) return { ...interval, input: scalar, output: flag === '1' || flag === 'true' }
  if (model === 'set')
    throw source.refuse(
      line,
      column,
      `found ${quoted(text)}, expected the result of the set operation (0 or 1) as well, as in insert 7 1 0 5`,
    )
  if (!returnsItem.test(method)) return { ...interval, input: scalar, output: null }
  return { ...interval, input: null, output: scalar === -1 ? null : scalar }
}

function timeOf(word: string | undefined): number | bigint {
  const time = Number(word)
  return Number.isSafeInteger(time) ? time : BigInt(word ?? 0)
}
