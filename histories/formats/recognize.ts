/** Detects the format of a history, and the specification that it names, from the start of the text. The file name is never used. */
import { HistoryError } from '../../core/history-error.ts'
import { launcher } from '../../core/launcher.ts'
import { isAwditStep } from './awdit.ts'
import { modelOfObject } from './container-names.ts'
import { detectSavedFormat } from './file-header.ts'
import { type FormatName, listFormats } from './formats.ts'
import { isLogEvent, modelOfLog } from './jepsen/jepsen-log.ts'
import { isLimoEvent } from './limo.ts'
import { isPlumeStep } from './plume.ts'
import { isPolylinEvent } from './polylin.ts'
import { isPorcupineJson, modelOfPorcupineJson } from './porcupine/porcupine-json.ts'
import { findCsvHeader } from './syntax/csv-records.ts'

export interface DetectedFormat {
  readonly format: FormatName
  /** The name of a specification, such as `queue`; null if the file does not indicate one. */
  readonly model: string | null
  /** The number of leading lines, such as a title, to set aside before the format's reader starts. */
  readonly titleLines: number
}

/** The latest detection. A file is opened several times in a row: to find its kind, to check it, and to try other interpretations. */
let latest: { readonly head: string; readonly detected: DetectedFormat | null } | undefined

/**
 * Detects the format and the model. Returns null if `head` is not enough to decide.
 * @param head the start of the file: complete lines, or the whole text
 * @throws HistoryError `history-syntax` if the file is a model trace
 */
export function recognize(head: string, file: string): DetectedFormat | null {
  if (latest?.head === head) return latest.detected
  const format = detectSavedFormat(head) ?? detectDocumentFormat(head, file)
  const found = format === null ? (detectCsv(head, 4) ?? detectLineFormat(head, file)) : { format, titleLines: 0 }
  latest = { head, detected: found && { ...found, model: detectModel(head, found.format) } }
  return latest.detected
}

/**
 * Detects a table by its header. Returns null if the lines are events of another format.
 * @param knownFields how many of its names must be recognized
 */
export function detectCsv(head: string, knownFields: number): DetectedFormat | null {
  // The search for a header is slow, and most logs show in their first line that they have none.
  if (head.split('\n', 1).some(isLogEvent)) return null
  const header = findCsvHeader(head)
  if (header === null || header.knownFields < knownFields) return null
  const lines = head.split('\n')
  if (lines.some((line) => isLogEvent(line) || documentEvent.test(line))) return null
  // The files of other formats may name their columns in a title or a comment.
  const hasPolylinHeader = polylinHeader.test(head)
  const hasOtherEvents = lines.some((line) => (hasPolylinHeader || !line.includes(header.delimiter)) && isPolylinEvent(line.trim()))
  if (hasOtherEvents || lines.some((line) => isLimoEvent(line.trim()) || isPlumeStep(line.trim()))) return null
  return { format: 'csv', model: null, titleLines: header.titleLines }
}

/** Creates the error for a file that is empty or in an unknown format. */
export function unknownFormatError(head: string, file: string): HistoryError {
  if (head.trim() === '') return syntaxError(file, `the file is empty, expected a history; the formats are ${listFormats()}`)
  return syntaxError(file, `unknown format; choose one with --format: ${listFormats()}`)
}

/** Returns the specification that the start of a file indicates, or null. */
export function detectModel(head: string, format: FormatName): string | null {
  switch (format) {
    case 'porcupine-kv':
      return 'key-value'
    case 'porcupine-json':
      return modelOfPorcupineJson(head)
    case 'jepsen-log':
      return modelOfLog(head)
    case 'plume':
    case 'awdit':
      return 'rw-register'
    case 'limo': {
      const object = /^[ \t]*#[ \t]*@object[ \t]+(\S+)/m.exec(head)?.[1]
      return object === undefined ? null : modelOfObject(object)
    }
    case 'polylin': {
      const object = polylinHeader.exec(head)?.[1]
      return object === undefined ? null : modelOfObject(object)
    }
    default:
      return null
  }
}

const polylinHeader = /^[ \t]*#[ \t]*([\w-]+)[ \t]*$/m

/** Detects the EDN and JSON formats by their first characters. */
function detectDocumentFormat(head: string, file: string): FormatName | null {
  // Skip leading whitespace and EDN comments.
  const firstLine = head.search(/^[ \t\v\f\u00a0\ufeff,]*[^\s,;]/m)
  const start = firstLine === -1 ? '' : head.slice(firstLine).replace(/^[\s,]+/, '')
  if (/^\{\s*"/.test(start) || /^\[\s*\{\s*"[^"]*"\s*:/.test(start)) return jsonFormat(start, file)
  if (/^[[(]?[\s,]*(?:;[^\n]*\n[\s,]*){0,9999}(?:#[a-zA-Z][\w.*/-]*\s*)?\{\s*:/.test(start)) return ednFormat(start)
  if (/^[[(][\s,]*(?:[\])]|$)/.test(start)) return 'jepsen-edn'
  if (/^[[(]?[\s,]*\[[\s,]*[^\s,]+[\s,]+:(?:invoke|ok|fail|info)\b/.test(start)) return 'jepsen-edn'
  return null
}

function jsonFormat(start: string, file: string): FormatName {
  if (/"counterpoint"\s*:\s*"history"/.test(start)) return 'counterpoint'
  const hasEvents = /"type"\s*:\s*"(?:invoke|ok|fail|info)"/.test(start)
  if (!hasEvents && /"schema"\s*:/.test(start) && /"model"\s*:/.test(start))
    throw syntaxError(file, `this is a model trace, not a recorded history; view it with ${launcher()} show, or pass a history`)
  if (isPorcupineJson(start)) return 'porcupine-json'
  // A row may report its outcome as a type, but names its operation differently from Jepsen.
  const mayBeRows = !hasEvents || (/"op(?:eration)?"\s*:/.test(start) && !/"f"\s*:/.test(start) && /"start\w*"\s*:/.test(start))
  return mayBeRows && isJsonRow(start) ? 'json-rows' : 'jepsen-json'
}

/** Whether JSON has a number or a date in a field that Jepsen's events lack, and no sign of invocations. */
function isJsonRow(text: string): boolean {
  return /"(?!(?:process|value|time|key|index)")[^"\n]*\p{L}[^"\n]*"\s*:\s*"?-?\d/u.test(text.slice(0, 4096)) && !/:\s*"invoke"/.test(text)
}

function ednFormat(start: string): FormatName {
  const first = start.slice(0, start.indexOf('}') + 1)
  return /:key\s/.test(first) && /:f\s+:(?:get|put|append)\b/.test(first) ? 'porcupine-kv' : 'jepsen-edn'
}

/** Detects the line-based formats, and EDN or JSON below a title. In a log, pages of messages may precede the first event. */
function detectLineFormat(head: string, file: string): Omit<DetectedFormat, 'model'> | null {
  if (/^\s*#\s*@object\b/.test(head)) return { format: 'limo', titleLines: 0 }
  const lines = head.split('\n')
  let hasTitle = false
  let hasComment = false
  for (const [i, text] of lines.entries()) {
    const line = text.trim()
    if (line === '') continue
    if (/^[#;]/.test(line)) {
      hasComment = true
      continue
    }
    const format = formatOfEvent(line, file)
    if (format === 'jepsen-log') return { format, titleLines: 0 }
    if (format !== null) {
      if (lines.some(isLogEvent)) return { format: 'jepsen-log', titleLines: 0 }
      // A line that starts like an event is a damaged event, not a title.
      const words = new Set(lines.slice(i).map(firstWord))
      const damaged = lines.slice(0, i).findIndex((above) => !/^\s*(?:[#;]|$)/.test(above) && words.has(firstWord(above)))
      return { format, titleLines: damaged === -1 ? i : damaged }
    }
    // A title contains words and precedes all comments. Any other line may be a damaged event.
    if (hasComment || !/\p{L}{3}/u.test(line)) return lines.some(isLogEvent) ? { format: 'jepsen-log', titleLines: 0 } : null
    hasTitle = true
  }
  // A PolyLin header without operations.
  return !hasTitle && polylinHeader.test(head) ? { format: 'polylin', titleLines: 0 } : null
}

function firstWord(line: string): string | undefined {
  return /[\p{L}\d]+|\S/u.exec(line)?.[0]
}

function formatOfEvent(line: string, file: string): FormatName | null {
  if (isLimoEvent(line)) return 'limo'
  if (isPolylinEvent(line)) return 'polylin'
  if (isLogEvent(line)) return 'jepsen-log'
  if (isPlumeStep(line)) return 'plume'
  if (isAwditStep(line)) return 'awdit'
  if (documentEvent.test(line)) return detectDocumentFormat(line, file)
  return jsonRow.test(line) ? detectDocumentFormat(line, file) : null
}

/** Matches the start of an EDN or JSON event, but not the other data in log messages. */
const documentEvent = /[:"]type"?[\s:]+[:"](?:invoke|ok|fail|info)\b|^\[[^\s,\]]+[\s,]+:(?:invoke|ok|fail|info)\s|^\{\s*"counterpoint"/

/** Matches a JSON object with a start and an end time, but not a harness's configuration. */
const jsonRow = /^\[?\{(?=.*"(?:op|operation|f)"\s*:)(?=.*"start\w*"\s*:)(?=.*"(?:end|duration|latency)\w*"\s*:)/i

function syntaxError(file: string, message: string): HistoryError {
  return new HistoryError('history-syntax', `${file}:1:1: ${message}`)
}
