/** Checks a history file against the invariant of a Jepsen workload: bank, counter, set, long-fork, kafka or broadcast. */

import { type MergedCaveats, mergeCaveats } from '../../core/caveats.ts'
import { type AcceptOptions, acceptRule } from '../../core/check-options.ts'
import { clock } from '../../core/clock.ts'
import { HistoryError } from '../../core/history-error.ts'
import { badHistoryOption } from '../../core/history-options.ts'
import { validateOptions } from '../../core/options.ts'
import { plural } from '../../core/text/quantities.ts'
import { shellQuote } from '../../core/text/shell-quote.ts'
import { isList, isRecord, keyOf } from '../../core/value.ts'
import type { HistoryEvent, Reading, Value, WorkloadDecision, WorkloadName } from '../../properties/index.ts'
import { workloads } from '../../properties/isolation/workloads/index.ts'
import { UnknownOperationsError } from '../../properties/isolation/workloads/objects.ts'
import { completeCaveats } from '../../properties/review/calls.ts'
import { concludeWorkload, getFormalVerdict } from '../../properties/review/workloads.ts'
import type { FieldMap } from '../formats/field-map.ts'
import type { FormatName } from '../formats/formats.ts'
import { ReadNotes } from '../formats/read-notes.ts'
import { suggestTransferMapping } from '../formats/rows/argument-members.ts'
import type { SkippedLines } from '../formats/syntax/text-source.ts'
import { withErrorLocation } from '../reading/error-location.ts'
import { createLocator, type EventLocator } from '../reading/event-sources.ts'
import {
  describeUnusedOptions,
  describeUnusedReadOptions,
  openHistoryFiles,
  type ReadFileOptions,
  readFileOptionNames,
} from '../reading/history-files.ts'
import type { HistoryRepairs } from '../reading/repairs.ts'
import { openTiesReason, separateOverlaps, settleOpenTies } from '../reading/ties.ts'
import { describeSkew, listOrderGaps } from '../reading/time-requirements.ts'
import { reviewAmbiguities } from './ambiguities.ts'
import { inferWorkload } from './infer-workload.ts'
import { suggestOperationMapping } from './unknown-operations.ts'

/** The options of `verifyWorkloadFile`. */
export interface VerifyWorkloadOptions extends ReadFileOptions, AcceptOptions {
  /** Overrides the workload, which is otherwise inferred from the operations. */
  readonly model?: WorkloadName
  /** The initial state: a bank's balances by account or their total, a counter's value, or a set's elements. */
  readonly initial?: Value
  /** Whether the accounts of a bank may be overdrawn. */
  readonly negativeBalances?: boolean
  /**
   * Whether a successful read of nil found an empty set or bank or a counter of 0 (`value`), or has no result (`unknown`). The default is
   * `unknown` for a counter, and otherwise `value`.
   */
  readonly nil?: Reading['nil']
}

/** The result of `verifyWorkloadFile`: the verdict, and how the file was interpreted. */
export interface WorkloadVerdict extends MergedCaveats {
  readonly kind: 'workload'
  readonly file: string
  readonly format: FormatName
  readonly model: WorkloadName
  /** Whether tuples `[key value]` were split into a key and a value; null in formats that have none. */
  readonly independent: boolean | null
  /** The number of non-client events, such as those of the nemesis. */
  readonly annotations: number
  /** The lines that hold no event. */
  readonly setAside?: SkippedLines | null
  /** The repairs that were needed to read the history. */
  readonly mended?: HistoryRepairs
  /** The clients' events. */
  readonly history: readonly HistoryEvent<Value>[]
  /** The options that were given. */
  readonly options: Pick<VerifyWorkloadOptions, 'initial' | 'negativeBalances' | 'nil'>
  /** How the columns of a table were read, including those that were recognized by name. */
  readonly map?: FieldMap
  /**
   * Reads the events again, with their lines.
   * @hidden
   */
  readonly locate?: EventLocator
  readonly decision: WorkloadDecision
  readonly seconds: number
}

/**
 * Reads a history file and checks the invariant of its workload.
 * @param path the file to read; errors name it by `options.file` if that is set
 * @throws HistoryError with the source location, if the file is invalid or the verdict depends on an ambiguous field
 *
 * @example
 * const { decision } = verifyWorkloadFile('bank.edn', { model: 'bank', initial: 100 })
 * console.log(decision.verdict, decision.findings)
 */
export function verifyWorkloadFile(path: string, options: VerifyWorkloadOptions = {}): WorkloadVerdict {
  validateOptions(
    'verifyWorkloadFile',
    options,
    {
      ...readFileOptionNames,
      model: true,
      initial: true,
      negativeBalances: true,
      nil: ['value', 'unknown'],
      accept: acceptRule,
    },
    badHistoryOption,
  )
  const notes = new ReadNotes()
  const found = checkWorkload(path, options, notes)
  const review = reviewAmbiguities(notes, [getFormalVerdict(found.decision)], (other) => [
    getFormalVerdict(checkWorkload(path, { ...options, model: found.model }, other).decision),
  ])
  const decision = concludeWorkload(found.decision, mergeCaveats([notes.caveats, review, found]), options)
  return { ...found, ...(notes.map && { map: notes.map }), ...mergeCaveats([decision]), decision }
}

function checkWorkload(path: string, options: VerifyWorkloadOptions, notes: ReadNotes): WorkloadVerdict {
  const { initial, negativeBalances, nil } = options
  const open = openHistoryFiles(path, options, false, notes)
  const { file } = open
  if (!open.timed)
    throw new HistoryError('option', `${file}: its transactions have no times; choose an isolation level, such as --level serializable`)
  const history = [...open.events]
  open.requireReads()
  // A broadcast workload is a set under other operation names.
  const isBroadcast = options.model === 'set' && history.some(({ f }) => f === 'broadcast')
  const model = isBroadcast ? 'broadcast' : (options.model ?? inferWorkload(history))
  if (model === null)
    throw new HistoryError(
      'option',
      `${file}: ${describeUnknownWorkload(history)}; choose one with --model: ${Object.keys(workloads).join(', ')}`,
    )
  const started = clock.now()
  const check = (events: readonly HistoryEvent<Value>[]): WorkloadDecision => {
    try {
      return checkInvariant(model, interpretNil(events, model, nil), options)
    } catch (error) {
      if (!(error instanceof HistoryError)) throw error
      const remedy =
        error instanceof UnknownOperationsError
          ? suggestOperationMapping(error.unknown, error.known, notes.map ?? options.map)
          : suggestTransferMapping(error.message)
      if (remedy === null) throw error
      throw new HistoryError(error.code, `${error.message} (${remedy})`)
    }
  }
  const found = withErrorLocation(file, () => check(history))
  const settled =
    found.verdict === 'violated' && open.ties.hasOpenTies
      ? settleOpenTies(history, open.ties.ordersClients, undefined, (events) => check([...separateOverlaps(events)]))
      : 'confirmed'
  const undecided: WorkloadDecision = { ...found, verdict: 'unknown', findings: [], counts: new Map(), note: openTiesReason }
  const first = settled === 'confirmed' ? found : settled === 'open' ? undecided : settled
  const decision = getFormalVerdict(first) === 'holds' ? { ...first, ...completeCaveats([first], open.found().calls) } : first
  return {
    kind: 'workload',
    file,
    format: open.format,
    model,
    independent: open.independent,
    annotations: open.annotations.length,
    setAside: open.setAside,
    mended: open.mended,
    history,
    locate: createLocator(path, options, false, notes.context),
    options: {
      ...(initial === undefined ? {} : { initial }),
      ...(negativeBalances === undefined ? {} : { negativeBalances }),
      ...(nil && { nil }),
    },
    gaps: listOrderGaps(open),
    untested: describeSkippedReads(history, nil),
    warnings: [
      ...(decision.verdict === 'violated' ? describeSkew(open) : []),
      ...describeUnusedReadOptions(open, options),
      ...describeUnusedOptions([['--nil', nil !== undefined && !history.some(isNilRead), 'no read returned nil']]),
    ],
    decision,
    seconds: (clock.now() - started) / 1000,
  }
}

function describeUnknownWorkload(history: readonly HistoryEvent<Value>[]): string {
  const names = [...new Set(history.map(({ f }) => f))].slice(0, 8)
  return `cannot infer the workload (${names.length === 0 ? 'it has no events' : `its operations are ${names.join(', ')}`})`
}

function isNilRead({ f, type, value }: HistoryEvent<Value>): boolean {
  return (f === 'read' || f === 'get') && type === 'ok' && value === null
}

/** Rewrites the reads of nil whose meaning differs from the workload's default. */
function interpretNil(history: readonly HistoryEvent<Value>[], model: WorkloadName, nil: Reading['nil']): readonly HistoryEvent<Value>[] {
  if (nil === 'unknown' && (model === 'long-fork' || model === 'kafka'))
    throw new HistoryError('option', `--nil unknown: nil is always a real result in ${model}; remove the option`)
  if (nil === 'unknown') return history.map((event) => (isNilRead(event) ? { ...event, type: 'fail' } : event))
  return nil === 'value' && model === 'counter' ? history.map((event) => (isNilRead(event) ? { ...event, value: 0 } : event)) : history
}

function describeSkippedReads(history: readonly HistoryEvent<Value>[], nil: Reading['nil']): string[] {
  const count = nil === 'unknown' ? history.filter(isNilRead).length : 0
  return count === 0 ? [] : [`${plural(count, 'read')} returned nil and could not be checked.`]
}

function checkInvariant(
  model: WorkloadName,
  history: readonly HistoryEvent<Value>[],
  { initial, negativeBalances }: VerifyWorkloadOptions,
): WorkloadDecision {
  if (negativeBalances !== undefined && model !== 'bank')
    throw new HistoryError('option', `--negative-balances: applies only to the bank workload, not to ${model}; remove it`)
  switch (model) {
    case 'bank':
      return workloads.bank(history, {
        ...(negativeBalances === undefined ? {} : { negativeBalances }),
        ...(initial === undefined ? {} : isRecord(initial) || isList(initial) ? { initial } : { total: requireInteger(initial, model) }),
      })
    case 'counter':
      return workloads.counter(history, initial === undefined ? {} : { initial: requireInteger(initial, model) })
    case 'set':
    case 'broadcast':
      if (initial !== undefined && !isList(initial))
        throw new HistoryError(
          'option',
          `--initial ${shellQuote(keyOf(initial))}: the initial value of a set must be a list of elements, such as [1, 2]`,
        )
      return workloads[model](history, initial === undefined ? {} : { initial })
    case 'long-fork':
    case 'kafka':
      if (initial !== undefined)
        throw new HistoryError('option', `--initial: does not apply to ${model}, whose keys start empty; remove it`)
      return workloads[model](history)
  }
}

function requireInteger(value: Value, model: 'bank' | 'counter'): number | bigint {
  if (typeof value === 'bigint' || (typeof value === 'number' && Number.isInteger(value))) return value
  const expected = model === 'bank' ? 'balances such as {"0": 50, "1": 50}, or their total as an integer' : 'an integer'
  throw new HistoryError('option', `--initial ${shellQuote(keyOf(value))}: the initial value of a ${model} must be ${expected}`)
}
