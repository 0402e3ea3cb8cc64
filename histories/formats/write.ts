/** Writes histories, one event per line, in Jepsen's formats (for Knossos and Elle) or Counterpoint's own. */
import { HistoryError } from '../../core/history-error.ts'
import { isList, keyOf } from '../../core/value.ts'
import type { History, HistoryEvent, Value } from '../../properties/index.ts'
import { type FaultEvent, getRecording } from '../../properties/recording.ts'
import { historyVersion } from './counterpoint.ts'
import { ednHeaderPrefix, jsonHeaderField, type SavedCheck, showHeader } from './file-header.ts'
import { showEdn, showEdnName } from './syntax/write-edn.ts'
import { showJson } from './syntax/write-json.ts'

/** The formats in which a history can be saved. */
export type WrittenFormat = 'jepsen-edn' | 'jepsen-json' | 'counterpoint'

/**
 * Serializes a history. Jepsen's formats store keys as `[key value]` tuples, so either all events or none must have a key.
 * A header, which Jepsen's tools ignore, states whether values are such tuples, and that a read of nil found no value.
 * @throws HistoryError `not-plain-data` for a value that cannot be serialized, `history-events` if only some events have a key
 *
 * @example
 * writeFileSync('history.edn', writeHistory(record.history, 'jepsen-edn'))
 */
export function writeHistory(history: History, format: WrittenFormat): string {
  return writeCheckedHistory(history, format, undefined)
}

/** Like `writeHistory`, but the header also states the options of the check that the history got, if it got one. */
export function writeCheckedHistory(history: History, format: WrittenFormat, check: SavedCheck | undefined): string {
  for (const event of history) keyOf(event.value, `event ${event.index}: value`)
  const recording = getRecording(history)
  const all = withFaults(history, recording?.faults ?? [])
  const independent = format !== 'counterpoint' && history[0]?.key !== undefined
  const header = showHeader({ reading: {}, ...check, independent, ...(recording && { origin: recording.findOrigin() }) })
  const withHeader = (event: string, i: number): string =>
    i > 0 ? event : `{"${jsonHeaderField}":${JSON.stringify(header)},${event.slice(1)}`
  if (format === 'counterpoint') {
    // A reader sorts events by time unless they have indexes.
    const needsIndexes = history.some(({ time = Number.POSITIVE_INFINITY }, i) => time < (history[i - 1]?.time ?? time))
    const events = all.map((event) => counterpointEvent(event, needsIndexes))
    // This format leaves nothing about the events themselves to guess.
    const lines = (check === undefined && recording === undefined ? events : events.map(withHeader)).map((event) => `  ${event}`)
    return `{"counterpoint": "history", "version": ${historyVersion}, "events": [${lines.length === 0 ? '' : `\n${lines.join(',\n')}\n`}]}\n`
  }
  checkKeys(history)
  // The format of an empty file could not be detected.
  if (all.length === 0) return '[]\n'
  const lines = format === 'jepsen-edn' ? [ednHeaderPrefix + header, ...all.map(ednEvent)] : all.map(jsonEvent).map(withHeader)
  return `${lines.join('\n')}\n`
}

/** Inserts the faults as events of Jepsen's nemesis, and numbers all events again. */
function withFaults(history: History, faults: readonly FaultEvent[]): History {
  if (faults.length === 0) return history
  const clients = new Set(history.map(({ process }) => process))
  let process = 'nemesis'
  while (clients.has(process)) process += "'"
  const all: HistoryEvent[] = [...faults.map((fault) => ({ ...fault, process, type: 'info' as const })), ...history]
  // The sort is stable, so a fault precedes the event whose index it has.
  return all.sort((a, b) => a.index - b.index).map((event, index) => ({ ...event, index }))
}

function ednEvent(event: HistoryEvent): string {
  const { process, clientProcess, type, f, time, index, observed, final, node, error } = event
  const shown = process === 'nemesis' && type === 'info' ? ':nemesis' : JSON.stringify(process)
  const value = showEdn(jepsenValue(event, ':'))
  const optional = { time, index, 'client-process': clientProcess, observed, 'final?': final || undefined, node, error }
  const rest = showFields(optional, (name, field) => `, :${name} ${showEdn(field)}`)
  return `{:process ${shown}, :type :${type}, :f ${showEdnName(f)}, :value ${value}${rest}}`
}

function jsonEvent(event: HistoryEvent): string {
  const { process, clientProcess, type, f, time, index, observed, final, node, error } = event
  const optional = { time, index, clientProcess, observed, final: final || undefined, node, error }
  const rest = showFields(optional, (name, field) => `,"${name}":${showJson(field)}`)
  return `{"process":${JSON.stringify(process)},"type":"${type}","f":${JSON.stringify(f)},"value":${showJson(jepsenValue(event, ''))}${rest}}`
}

function counterpointEvent(event: HistoryEvent, hasIndex: boolean): string {
  const { process, clientProcess, type, f, value, key, time, index, observed, final, node, error } = event
  const head = `"process": ${JSON.stringify(process)}, "type": "${type}", "f": ${JSON.stringify(f)}, "value": ${showJson(value as Value)}`
  const optional = { key, time, index: hasIndex ? index : undefined, clientProcess, observed, final, node, error }
  return `{${head}${showFields(optional, (name, field) => `, "${name}": ${showJson(field)}`)}}`
}

/** Formats the fields that are defined. An error that is not text, which an event built in code may have, is left out. */
function showFields(fields: Readonly<Record<string, Value | undefined>>, show: (name: string, field: Value) => string): string {
  let text = ''
  for (const name in fields) {
    const field = fields[name]
    if (field !== undefined && (name !== 'error' || typeof field === 'string')) text += show(name, field)
  }
  return text
}

function jepsenValue({ f, value, key }: HistoryEvent, stepPrefix: ':' | ''): Value {
  const spelled = f === 'txn' ? withStepNames(value as Value, stepPrefix) : (value as Value)
  return key === undefined ? spelled : [key, spelled]
}

const stepName = /^:?(r|w|append|rp|insert|delete)$/

/** Spells the step names of a transaction as Elle expects: keywords in EDN, and plain names in JSON. */
export function withStepNames(value: Value, prefix: ':' | ''): Value {
  if (!isList(value)) return value
  return value.map((step) => {
    const name = isList(step) && typeof step[0] === 'string' ? stepName.exec(step[0])?.[1] : undefined
    return name === undefined ? step : [`${prefix}${name}`, ...(step as readonly Value[]).slice(1)]
  })
}

function checkKeys(history: History): void {
  const isKeyed = history[0]?.key !== undefined
  const other = history.find(({ key }) => (key !== undefined) !== isKeyed)
  if (other !== undefined)
    throw new HistoryError(
      'history-events',
      `event ${other.index} has ${isKeyed ? 'no' : 'a'} key, unlike event ${history[0]?.index}; Jepsen's formats need keys in all events or in none; use the format counterpoint`,
    )
}
