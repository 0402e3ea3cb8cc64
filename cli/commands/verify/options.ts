/** The options of `verify`, and parsers for their values. */

import { InvalidArgumentError } from 'commander'
import type { VerifyFileOptions, VerifyTransactionsOptions, VerifyWorkloadOptions } from '../../../api/histories.ts'
import { findDeepPath } from '../../../core/document-depth.ts'
import { isHistoryError } from '../../../core/history-error.ts'
import { suggest } from '../../../core/names.ts'
import { keyOf } from '../../../core/value.ts'
import { type FieldMap, formatFieldMap, parseFieldMap } from '../../../histories/formats/field-map.ts'
import { formats } from '../../../histories/formats/formats.ts'
import { nanosecondsIn } from '../../../histories/formats/time-unit.ts'
import type { FailReading, IsolationLevel, LevelName, Reading, Value } from '../../../properties/index.ts'
import { isolationLevelOf, isolationLevels } from '../../../properties/isolation/lattice.ts'
import { levelNames } from '../../../properties/levels/names.ts'
import { formatOptions, integer, type OptionTable, type OptionValue, oneOf, optionGroup, repeated, text } from '../../options.ts'
import { commandText } from '../../output/command-text.ts'
import { acceptOption, type ResultFlags } from '../../output/result.ts'
import { parseBytes, parseDuration } from '../../quantities.ts'

/** The options that affect a verdict, and are sent to a queue worker. Durations are in milliseconds, sizes in bytes. */
export interface HistoryFlags
  extends Reading,
    Pick<VerifyFileOptions, 'format' | 'map' | 'ties' | 'timeUnit' | 'independent' | 'renumber' | 'stream' | 'k' | 'accept'>,
    Pick<VerifyTransactionsOptions, 'versions' | 'anomalies'>,
    Pick<VerifyWorkloadOptions, 'negativeBalances'> {
  readonly model?: string
  /** A consistency level, an isolation level, or `invariant` for a workload. */
  readonly level?: LevelName | IsolationLevel | 'invariant' | 'all'
  readonly merge?: true
  readonly delta?: number
  readonly quiet?: number
  readonly algorithm: 'auto' | 'general'
  readonly time: number
  readonly memory?: number
}

export interface VerifyFlags extends HistoryFlags, ResultFlags {
  readonly out?: string
  readonly graph?: string
  readonly html?: string
  readonly queue?: string
}

/** The default of `--time`, in milliseconds. */
export const defaultTimeMs = 60_000

const what = optionGroup('What to check:')
const reading = optionGroup('Interpreting histories (defaults depend on the format):')
const limits = optionGroup('Limits (reaching one makes the verdict unknown):')
const execution = optionGroup('Execution:')
const duration: OptionValue<number> = { type: 'number', parse: parseDuration, format: (ms) => `${ms}ms` }
const size: OptionValue<number> = { type: 'number', parse: parseBytes, format: (bytes) => `${bytes / 2 ** 10}k` }
const fieldMap: OptionValue<FieldMap> = { type: 'json', parse: parseMap, format: formatFieldMap }
const json: OptionValue<Value> = { type: 'json', parse: parseJsonValue, format: JSON.stringify }
const failReading: OptionValue<NonNullable<Reading['fail']>> = { type: 'json', parse: parseFailReading, format: formatFailReading }

export const historyOptions: OptionTable<HistoryFlags> = {
  model: what('--model <name>', 'specification name (see below) or file (default: detected from the history)', text),
  level: what('--level <name>', 'level (see below) or `all` (default: linearizable; strict-serializable for transactions)', {
    type: 'string',
    parse: parseLevel,
  }),
  accept: what(...acceptOption, repeated),
  format: reading('--format <name>', 'history format, if it cannot be detected from the content', oneOf(...Object.keys(formats))),
  nil: reading('--nil <meaning>', 'whether nil from a completed read is a real value or an unknown result', oneOf('value', 'unknown')),
  neverWritten: reading('--never-written <meaning>', 'how to treat reads of values that were never written', oneOf('violation', 'ignored')),
  deleted: reading('--deleted <meaning>', 'whether a deleted key reads as null or as the --initial value', oneOf('null', 'initial')),
  ties: reading(
    '--ties <meaning>',
    'how to order two operations if one ends exactly when the other starts',
    oneOf('concurrent', 'sequential'),
  ),
  timeUnit: reading('--time-unit <unit>', 'unit of the timestamps in the history, if not ns', oneOf(...Object.keys(nanosecondsIn))),
  versions: reading(
    '--versions <assumption>',
    'how the writes of each key are ordered (session guarantees, final state, rw-register)',
    oneOf('any', 'sequential', 'real-time', 'linearizable'),
  ),
  k: what('--k <n>', 'a read may return any of the n most recent writes (k-atomic, bounded-staleness)', integer(1)),
  map: reading(
    '--map <entries>',
    'CSV and JSON: map fields to columns and codes to names, as in start=t0,f=req.op,f.0=read (repeatable)',
    fieldMap,
  ),
  initial: reading('--initial <json>', 'initial value of the object, or of each key, such as 0', json),
  fail: reading(
    '--fail <meaning>',
    'meaning of a failed operation: did-not-happen or observed; set it per operation as in cas=observed (repeatable)',
    failReading,
  ),
  delta: what('--delta <duration>', 'maximum staleness of a read, such as 20ms (bounded-staleness)', duration),
  quiet: what('--quiet <duration>', 'time after the last write by which reads must converge (eventual, no-lost-writes)', duration),
  algorithm: {
    ...execution(
      '--algorithm <name>',
      'general always uses search; auto uses a polynomial-time algorithm if one applies',
      oneOf('auto', 'general'),
    ),
    default: ['auto', 'auto'],
  },
  time: { ...limits('--time <duration>', 'maximum time per file and level, such as 30s or 5m', duration), default: [defaultTimeMs, '1m'] },
  memory: limits('--memory <size>', 'maximum memory for the search and for reading one value, such as 500m or 4g', size),
  merge: reading('--merge', 'merge the files into one history, ordered by time; for example, one file per client'),
  negativeBalances: what('--negative-balances', 'bank invariant: allow negative balances'),
  renumber: reading('--renumber', 'treat a process that continues after an indeterminate (info) operation as a new process'),
  independent: {
    ...reading('--independent', 'treat values as [key value] tuples, and each key as an independent object'),
    negation: 'do not treat values as [key value] tuples',
  },
  stream: {
    ...execution('--stream', 'check while reading, without storing the history (default for files of 64 MiB or more)'),
    negation: 'load the whole history into memory',
  },
  anomalies: optionGroup('Output:')('--anomalies', 'transactions: list every anomaly, not only those that violate the level'),
}

/** Converts a field name to its flag: `neverWritten` becomes `--never-written`. */
export function flagOf(name: keyof VerifyFlags): string {
  return `--${name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`
}

function parseLevel(name: string): NonNullable<HistoryFlags['level']> {
  const level = name === 'all' || name === 'invariant' ? name : (levelNames.find((one) => one === name) ?? isolationLevelOf(name))
  if (level !== null) return level
  throw new InvalidArgumentError(`Unknown level "${name}"${suggest(name, [...levelNames, 'invariant', 'all', ...isolationLevels])}`)
}

function parseMap(text: string, previous: FieldMap | undefined): FieldMap {
  try {
    return parseFieldMap(text, previous)
  } catch (error) {
    throw isHistoryError(error) ? new InvalidArgumentError(error.message) : error
  }
}

export function parseGraphPath(path: string): string {
  if (/\.(dot|gv|mmd)$/.test(path)) return path
  throw new InvalidArgumentError('Expected a file name that ends in .dot or .gv (Graphviz) or .mmd (Mermaid).')
}

function parseJsonValue(text: string): Value {
  try {
    const value = JSON.parse(text) as Value
    if (findDeepPath(value) === null) {
      // Throws for a number that overflows to Infinity, such as 1e999.
      keyOf(value)
      return value
    }
  } catch {
    throw new InvalidArgumentError(`Expected JSON, such as 0, null, "text" or {"x": 0}.`)
  }
  throw new InvalidArgumentError('The value is nested too deeply; flatten it.')
}

/** Parses one `--fail` argument, `MEANING` or `OPERATION=MEANING`, and merges it with the previous ones. */
function parseFailReading(text: string, previous: Reading['fail']): NonNullable<Reading['fail']> {
  const [, f, meaning] = /^(?:([^=]+)=)?(did-not-happen|observed)$/.exec(text) ?? []
  if (meaning === undefined)
    throw new InvalidArgumentError('Expected did-not-happen, observed, or a per-operation value such as cas=observed.')
  if (previous !== undefined && (f === undefined || typeof previous === 'string'))
    throw new InvalidArgumentError(
      'A value for all operations cannot be combined with other values; use one value, or one per operation, as in cas=observed.',
    )
  if (f === undefined) return meaning as FailReading
  return { ...(typeof previous === 'object' ? previous : {}), [f]: meaning as FailReading }
}

function formatFailReading(fail: NonNullable<Reading['fail']>): string | readonly string[] {
  return typeof fail === 'object' ? Object.entries(fail).map(([f, meaning]) => `${f}=${meaning}`) : fail
}

/**
 * Returns the command that repeats a run.
 * @param files one file, or the parts of a merged history
 */
export function verifyCommand(files: readonly string[], flags: HistoryFlags): string {
  return commandText('verify', files, formatOptions(historyOptions, { ...flags, anomalies: undefined }))
}
