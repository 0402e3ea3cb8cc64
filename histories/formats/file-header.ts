/**
 * The header of a saved history, which states what a reader would otherwise guess. It is spelled like options of `verify`, and is a comment
 * in EDN and the field `counterpoint` of the first event in JSON, so that Jepsen's tools ignore it.
 */
import type { FailReading, Reading } from '../../core/history-options.ts'
import type { ClockOrigin } from '../../properties/recording.ts'
import type { ReadNotes } from './read-notes.ts'
import { parseJson } from './syntax/json.ts'
import { quoted, type TextSource } from './syntax/text-source.ts'
import { showJson } from './syntax/write-json.ts'

/** The options of the check that saved a history. */
export interface SavedCheck {
  /** The name of its specification, if that is built in. */
  readonly model?: string
  readonly reading: Reading
  /** The order of the writes of transactions. A recorder's clock decides it unless this is `any`. */
  readonly versions?: 'real-time' | 'any'
}

export interface FileHeader extends SavedCheck {
  /** Whether values are `[key value]` tuples. The headers of version 0.3.0 and earlier do not say. */
  readonly independent?: boolean
  /** The origin of the times, if a recorder has made the history. It is null if the test has supplied the times. */
  readonly origin?: ClockOrigin | null
}

/** The text that precedes a header in EDN. */
export const ednHeaderPrefix = '; counterpoint: '
/** The field of the first event that holds a header in JSON. */
export const jsonHeaderField = 'counterpoint'

const ednHeaderStart = /^[^{[]*?; counterpoint: (?=--nil )/
const jsonHeaderStart = /"counterpoint"\s*:\s*(?="--nil )/

/** Whether a field of a JSON event is a header. */
export function isHeaderField(name: string, value: unknown): boolean {
  return name === jsonHeaderField && typeof value === 'string' && value.startsWith('--nil ')
}

/** Returns the format of a text that starts with a complete header, or null. */
export function detectSavedFormat(head: string): 'jepsen-edn' | 'jepsen-json' | null {
  if (/^\s*; counterpoint: --nil \w+ --(?:no-)?independent/.test(head)) return 'jepsen-edn'
  return /^[\s[]*\{\s*"counterpoint"\s*:\s*"--nil /.test(head) ? 'jepsen-json' : null
}

/** Formats a header on one line. It starts with `--nil`, by which readers recognize it, and ends with the initial value. */
export function showHeader({ model, reading, independent, versions, origin }: FileHeader): string {
  const { nil = 'value', fail = {}, neverWritten, deleted, initial } = reading
  const failures = typeof fail === 'string' ? [fail] : Object.entries(fail).map(([f, meaning]) => `${JSON.stringify(f)}=${meaning}`)
  return [
    `--nil ${nil}`,
    independent ? '--independent' : '--no-independent',
    ...(model === undefined ? [] : [`--model ${model}`]),
    ...(versions === undefined ? [] : [`--versions ${versions}`]),
    ...failures.map((failure) => `--fail ${failure}`),
    ...(neverWritten === undefined ? [] : [`--never-written ${neverWritten}`]),
    ...(deleted === undefined ? [] : [`--deleted ${deleted}`]),
    ...(origin === undefined ? [] : [`--clock ${origin === null ? 'custom' : `${origin.id}:${origin.monotonicNs}:${origin.dateUs}`}`]),
    ...(initial === undefined ? [] : [`--initial ${showJson(initial)}`]),
  ].join(' ')
}

/**
 * Returns the header of a file, or null if it has none. Nothing is consumed.
 * @param source positioned at the start of the file
 * @throws HistoryError `history-syntax` if a value in the header is not valid JSON
 */
export function readHeader(source: TextSource, syntax: 'edn' | 'json', notes: ReadNotes): FileHeader | null {
  const prefix = (syntax === 'edn' ? ednHeaderStart : jsonHeaderStart).exec(source.text)
  if (prefix === null) return null
  const start = prefix.index + prefix[0].length
  const whole = syntax === 'edn' ? /^[^\n]*\n/ : /^"[^"\\]*(?:\\.[^"\\]*)*"/
  while (!source.ended && !whole.test(source.text.slice(start))) source.fill()
  const rest = source.text.slice(start)
  const text = whole.exec(rest)?.[0] ?? rest
  const refuse = (_: number, message: string): never => source.fail(start, `in the header, ${message}; correct or remove it`)
  const { header, unknown } = parseHeader(syntax === 'edn' ? text : (parseJson(text, refuse) as string), refuse)
  if (unknown !== '')
    notes.warn('header', () => `The end of the header of ${source.file} was ignored, because it is not known: ${quoted(unknown)}.`)
  return header
}

const optionPattern = new RegExp(
  `\\s*--(?:${[
    'nil (?<nil>value|unknown)',
    '(?<tuples>(?:no-)?independent)',
    'model (?<model>[\\w-]+)',
    'fail (?:(?<f>"(?:[^"\\\\]|\\\\.)*")=)?(?<fail>observed|did-not-happen)',
    'never-written (?<neverWritten>violation|ignored)',
    'versions (?<versions>real-time|any)',
    'deleted (?<deleted>null|initial)',
    'clock (?<clock>custom|\\w+:\\d+:-?\\d+)(?!\\S)',
    'initial (?<initial>[^\\n]+)',
  ].join('|')})`,
  'gy',
)

/** Parses the options up to the first unknown one, and returns the remaining text too. */
function parseHeader(text: string, refuse: (offset: number, message: string) => never): { header: FileHeader; unknown: string } {
  let header: Omit<FileHeader, 'reading'> = {}
  let reading: Reading = {}
  let end = 0
  for (const { 0: option, groups = {} } of text.matchAll(optionPattern)) {
    end += option.length
    const { tuples, model, versions, clock, f, fail, initial, ...words } = groups
    if (tuples !== undefined) header = { ...header, independent: tuples === 'independent' }
    else if (model !== undefined) header = { ...header, model }
    else if (versions !== undefined) header = { ...header, versions: versions === 'any' ? 'any' : 'real-time' }
    else if (clock !== undefined) header = { ...header, origin: parseOrigin(clock) }
    else if (initial !== undefined) reading = { ...reading, initial: parseJson(initial, refuse) }
    else if (f !== undefined) {
      const others = typeof reading.fail === 'object' ? reading.fail : {}
      reading = { ...reading, fail: { ...others, [parseJson(f, refuse) as string]: fail as FailReading } }
    } else reading = { ...reading, ...Object.fromEntries(Object.entries({ fail, ...words }).filter(([, word]) => word !== undefined)) }
  }
  return { header: { ...header, reading }, unknown: text.slice(end).trim() }
}

function parseOrigin(text: string): ClockOrigin | null {
  const [id = '', monotonicNs, dateUs] = text.split(':')
  return monotonicNs === undefined ? null : { id, monotonicNs: BigInt(monotonicNs), dateUs: Number(dateUs) }
}
