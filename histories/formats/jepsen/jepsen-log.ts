/**
 * Reads events from a Jepsen log or history.txt, such as `INFO  jepsen.util - 3\t:invoke\t:write\t4`. An event is recognized by its
 * process, type and operation, because the prefix differs between versions of Jepsen.
 */
import { stripVTControlCharacters } from 'node:util'
import { isHistoryError } from '../../../core/history-error.ts'
import type { Value } from '../../../properties/index.ts'
import { formats } from '../formats.ts'
import { noteOther, type RawEvent, rawEvent } from '../raw-event.ts'
import { EdnReader } from '../syntax/edn.ts'
import { quoted, TextSource } from '../syntax/text-source.ts'

/**
 * Matches the process, type and operation of an event, and the space before its value. Between tabs, as Jepsen writes events, an unknown
 * type matches too, so that it is reported as an error. `:type` is excluded as a process, because maps in log messages start with it.
 */
const eventHead =
  /((?<![\w:.+[-])-?\d+|(?<!\S):(?!type\b)[\w.-]+|(?<!\S)(?=[\w.@-]*[a-z])[\w.@-]+(?=\t:\w+\t:|[ \t]+:(?:invoke|ok|fail|info)[ \t]+:))[ \t]+:(invoke|ok|fail|info|(?<=\t:)\w+(?=\t))[ \t]+:([^\s,]+)(?![^ \t])[ \t]*/g

/** Loosely matches a type and an operation, at least one of them a keyword, to detect damaged events. */
const typeAndOperation =
  /(?<!\S)(?:(?::[ \t]*(?:[iI][nN][vV]|[oO][kK]|[fF][aA][iI][lL]|[iI][nN][fF][oO])\w*)[ \t]+:?|(?:invoke|ok|fail|info)[ \t]+:)([^\s:,]+)(?!\S)/g

/** Matches a second value after the first, as opposed to a trailing error. */
const anotherValue = /^[ \t]+(?:-?\d[\d.]*|nil|true|false)(?!\S)/
const severalWords = /^(?!(?:nil|true|false)\b)[a-zA-Z][\w.-]*[ \t]+[\w-]/

export function isLogEvent(line: string): boolean {
  return stripVTControlCharacters(line).search(eventHead) >= 0
}

/** Returns `cas-register` if the first events are those of a register and include an update, otherwise null. */
export function modelOfLog(head: string): string | null {
  const operations = [...head.matchAll(eventHead)].filter(([, process]) => !process?.startsWith(':'))
  const isRegister = operations.every(
    ({ 0: text, 3: f = '', index }) => /^(?:read|write|cas)$/.test(f) && !head.startsWith('[[', index + text.length),
  )
  return isRegister && operations.some(([, , , f]) => f !== 'read') ? 'cas-register' : null
}

export function* jepsenLogEvents(source: TextSource): Generator<RawEvent, void, undefined> {
  const log = new LogReader(source)
  let hasEvents = false
  for (let line = source.nextLine(); line !== null; line = source.nextLine()) {
    const { events, isWhole } = log.read(line)
    if (!isWhole) source.setAside(line)
    hasEvents ||= events.length > 0
    yield* events
  }
  if (!hasEvents)
    throw source.refuse(1, 1, `found no event in ${source.lineNumber} lines, expected lines such as ${formats['jepsen-log'].looksLike}`)
}

class LogReader {
  readonly #source: TextSource
  /** Whether an earlier event had no value. Jepsen itself always writes one, even nil. */
  #omitsValues = false
  /** The processes whose last call had the value nil, so that the completion must carry a result. */
  readonly #readingProcesses = new Set<Value>()
  readonly #operations = new Set<string | undefined>()

  constructor(source: TextSource) {
    this.#source = source
  }

  /** Parses the events of a line, usually one. `isWhole` is false if there is none, or the line is truncated. */
  read(coloured: string): { readonly events: readonly RawEvent[]; readonly isWhole: boolean } {
    const line = coloured.includes('\u001b') ? stripVTControlCharacters(coloured) : coloured
    const events: RawEvent[] = []
    eventHead.lastIndex = 0
    for (let match = eventHead.exec(line); match !== null; match = eventHead.exec(line)) {
      const [, process = '', type, f] = match
      const event = rawEvent(this.#source.lineNumber, 1)
      event.process = /^-?\d+$/.test(process) ? Number(process) : process.replace(/^:/, '')
      event.type = type
      event.f = f
      const end = this.#readValue(event, line, eventHead.lastIndex)
      if (end === null) return { events, isWhole: false }
      events.push(event)
      this.#operations.add(f)
      eventHead.lastIndex = end
    }
    if (events.length === 0) this.#requireNoEvent(line)
    return { events, isWhole: events.length > 0 }
  }

  /** Rejects a line in which something like a type precedes a known operation: it is a damaged event, not a log message. */
  #requireNoEvent(line: string): void {
    for (const { 0: found, 1: f, index } of line.matchAll(typeAndOperation))
      if (this.#operations.has(f))
        throw this.#source.refuse(
          this.#source.lineNumber,
          index + 1,
          `found ${quoted(found)}, expected an event such as 0 :invoke :write 1; correct the line, or comment it out with # if it is not an event`,
        )
  }

  /** Sets the event's value, and returns the offset after it. Returns null if the line is truncated. */
  #readValue(event: RawEvent, line: string, start: number): number | null {
    const { process, type } = event
    const text = line.slice(start)
    if (text === '') {
      if ((type === 'ok' && this.#readingProcesses.has(process as Value)) || (this.#source.isTruncated && !this.#omitsValues)) return null
      this.#omitsValues = true
      return line.length
    }
    if (type === 'invoke' && text.trimEnd() === 'nil') this.#readingProcesses.add(process as Value)
    else this.#readingProcesses.delete(process as Value)
    if (text === 'nil' || /^\d{1,15}$/.test(text)) {
      event.value = text === 'nil' ? null : Number(text)
      return line.length
    }
    // An error may follow the value. A nemesis value that is not valid EDN stays text.
    const reader = new EdnReader(TextSource.part(text, this.#source.file, event.line, start + 1))
    try {
      event.value = reader.element(() => reader.value())
    } catch (error) {
      if (!isHistoryError(error)) throw error
      if (typeof process !== 'string') {
        if (this.#source.isTruncated) return null
        throw error
      }
      event.value = text
      return line.length
    }
    const rest = text.slice(reader.pos)
    if (rest !== '' && type !== 'info' && (anotherValue.test(rest) || severalWords.test(text)) && !isLogEvent(rest))
      throw this.#source.refuse(
        event.line,
        start + 1,
        `found ${quoted(text)}, expected one value; put multiple values in brackets and strings in quotes`,
      )
    const trailing = rest.trim()
    // Jepsen prints the error after the value. After an ok, the text may be any other output of the logger.
    if (trailing !== '' && !isLogEvent(rest))
      noteOther(event, type === 'ok' && !trailing.startsWith(':') ? 'text after the value' : 'error', trailing)
    return typeof process === 'string' ? line.length : start + reader.pos
  }
}
