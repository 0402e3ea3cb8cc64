/**
 * Checks a history file of single operations. The format supplies the default interpretation, and the specification is named by the file or
 * inferred from its operations. Large files are checked as a stream. If a field is ambiguous, the file is checked under each meaning.
 */

import { Budget } from '../../core/budget.ts'
import { clock } from '../../core/clock.ts'
import { HistoryError, isHistoryError } from '../../core/history-error.ts'
import { type OptionNames, pickOptions, requireOptions, resolveLimits, withTimeLeft } from '../../core/history-options.ts'
import { shellQuote } from '../../core/text/shell-quote.ts'
import { keyOf } from '../../core/value.ts'
import { nothingChecked, withAmbiguity } from '../../properties/decision.ts'
import { suggestDeletedAsInitial } from '../../properties/deleted-as-initial.ts'
import { HistorySurvey, type StartingPoint } from '../../properties/history-survey.ts'
import type {
  Decision,
  HistoryEvent,
  HistoryJudgement,
  JudgeOptions,
  LevelName,
  Operation,
  Reading,
  Spec,
  Value,
} from '../../properties/index.ts'
import { LinearizabilityStream } from '../../properties/linearizability/stream.ts'
import { isWithoutEffect, operationsOf } from '../../properties/operation.ts'
import { specs } from '../../properties/specs/index.ts'
import { reconsiderInitialValue } from '../../properties/unknown-start.ts'
import { judge, judgeOptionNames } from '../../properties/verify.ts'
import type { FieldMap } from '../formats/field-map.ts'
import { type FormatName, formats, isRowFormat } from '../formats/formats.ts'
import type { Ties } from '../formats/polylin.ts'
import { requireSameFields } from '../formats/porcupine-json.ts'
import { type ReadContext, ReadNotes } from '../formats/read-notes.ts'
import type { SetAside } from '../formats/text-source.ts'
import type { TimeUnit } from '../formats/time-unit.ts'
import { withErrorLocation } from '../reading/error-location.ts'
import { OrderError } from '../reading/event-order.ts'
import {
  describeUnusedOptions,
  describeUnusedReadOptions,
  type HistoryFiles,
  openHistoryFiles,
  type ReadFileOptions,
  readFileOptionNames,
  sizeOfFile,
} from '../reading/history-files.ts'
import { isTransaction } from '../reading/history-kind.ts'
import { PeekableEvents } from '../reading/peekable-events.ts'
import { type OpenHistory, readOptionNames } from '../reading/read.ts'
import type { HistoryRepairs } from '../reading/repairs.ts'
import { tap } from '../reading/tap.ts'
import { openTiesReason, relaxTies, separateOverlaps } from '../reading/ties.ts'
import { checkWithTimes, inapplicableVerdict, verdictIfTimesMissing } from '../reading/time-requirements.ts'
import { reviewAmbiguities } from './ambiguities.ts'
import { inferVersionedSpec } from './infer-versioned.ts'
import { BroadcastHistoryError } from './infer-workload.ts'
import { RefusalEvidence } from './refusals.ts'
import { suggestOperationMapping } from './unknown-operations.ts'

export interface VerifyFileOptions extends Omit<JudgeOptions, 'level'>, ReadFileOptions {
  /** Overrides the specification that the file names, or that its operations match. */
  readonly spec?: Spec
  /** `linearizable` by default. */
  readonly levels?: readonly LevelName[]
  /** Overrides the format's meaning of failures, nil and the initial state. */
  readonly reading?: Reading
  /**
   * Whether to check while reading, without holding the history in memory. Only linearizability supports this. By default, files of at
   * least 64 MiB are streamed if possible.
   */
  readonly stream?: boolean
}

const { level: _, ...withoutLevel } = judgeOptionNames
const optionNames: OptionNames<VerifyFileOptions> = {
  ...withoutLevel,
  ...readFileOptionNames,
  spec: true,
  levels: true,
  reading: true,
  stream: true,
}

export interface FileVerdict {
  readonly file: string
  readonly format: FormatName
  readonly model: string
  /** The specification that was checked. */
  readonly spec: Spec
  /** The interpretation that was used: the format's defaults, overridden by the options. */
  readonly reading: Reading
  /** Whether operations that touch overlap; null unless the format gives intervals, or the option was given and had an effect. */
  readonly ties: Ties | null
  readonly independent: boolean | null
  /** The unit in which times were read; `ns` by default. */
  readonly timeUnit?: TimeUnit
  /** How the columns of a table were read, including those that were recognized by name. */
  readonly map?: FieldMap
  /** Whether the events had to be sorted by time. */
  readonly isSorted?: boolean
  /** Whether no event has a process, so that all were treated as one client. */
  readonly isOneClient?: boolean
  /** The number of failed operations that were left out as having had no effect. */
  readonly failedOperations?: number
  /** The number of reads of nil that were left out as having an unknown result. */
  readonly unknownReads?: number
  /** The number of reads of never-written values that were left out, with `neverWritten: 'ignored'`. */
  readonly unwrittenReads?: number
  readonly events: number
  /** The number of non-client events, such as those of the nemesis. */
  readonly annotations: number
  /** The lines that hold no event. For a streamed file, only those before the check ended. */
  readonly setAside?: SetAside | null
  /** The repairs that were needed to read the history. */
  readonly mended?: HistoryRepairs
  /** Complete sentences about input that was not used or had to be interpreted, and about options that had no effect. */
  readonly warnings: readonly string[]
  readonly judgements: readonly HistoryJudgement[]
  /** The operations that were checked; null if the file was streamed. */
  readonly operations: readonly Operation[] | null
}

const allReadsUnknownWarning =
  'No read was checked, because every read returned nil, which is treated as an unknown result. If nil means that there was no value, add --nil value.'

const stalledStreamWarning = 'The history was checked in memory despite --stream, because the streamed search stalled.'

const streamingThresholdBytes = 64 * 2 ** 20

/**
 * Reads a history file and checks it, by default for linearizability.
 * @param path the file to read; errors name it by `options.file` if that is set
 * @throws HistoryError with the source location, if the file is invalid or the verdict depends on an ambiguous field
 *
 * @example
 * const { judgements, warnings } = verifyFile('history.edn', { levels: ['linearizable', 'sequential'] })
 * for (const { level, verdict } of judgements) console.log(level, verdict)
 */
export function verifyFile(path: string, options: VerifyFileOptions = {}): FileVerdict {
  requireOptions('verifyFile', options, optionNames)
  const { levels = ['linearizable'], merge = [] } = options
  const obstacle = merge.length > 0 ? 'merged files cannot be streamed' : whyNotStreamable(levels, options.reading)
  if (options.stream && obstacle !== null) throw new HistoryError('option', `${obstacle}; remove --stream`)
  const streams = options.stream ?? (obstacle === null && sizeOfFile(path) >= streamingThresholdBytes)
  const { spec, initial = options.reading?.initial } = options
  const hasCustomSpec = spec !== undefined && specs.get(spec.name)?.operations !== spec.operations
  const hasVersions = spec && !hasCustomSpec && versionedSpecs.includes(spec.name)
  const context: ReadContext = { initial, spec, hasCustomSpec, hasVersions, checksOperations: true }
  const { found, notes } = checkWithEitherValues(path, options, streams, context)
  if (spec === undefined && versionedSpecs.includes(found.model) && isRowFormat(found.format) && found.failedOperations) {
    // The reader could not know yet that these failures may be refusals.
    const informed = verifyFile(path, { ...options, spec: found.spec })
    return { ...informed, warnings: [...new Set([...notes.warnings, ...informed.warnings])] }
  }
  const verdictsOf = ({ judgements }: FileVerdict): HistoryJudgement['verdict'][] => judgements.map(({ verdict }) => verdict)
  const { fail = 'did-not-happen' } = found.reading
  const observesFailures = (typeof fail === 'string' ? [fail] : Object.values(fail)).includes('observed')
  const { doubts, warnings } = reviewAmbiguities(
    notes,
    verdictsOf(found),
    (other) => verdictsOf(checkAlternative(path, { ...options, spec: found.spec, evidence: 'any' }, streams, other)),
    observesFailures,
  )
  return {
    ...found,
    judgements: found.judgements.map((judgement, i) => (doubts[i] ? withAmbiguity(judgement, doubts[i]) : judgement)),
    warnings: [...notes.warnings, ...warnings, ...found.warnings],
  }
}

/**
 * Checks the file with the values of a custom specification unchanged. If that fails and they have wrappers, such as `{"Value": 1}`, the
 * specification may expect their contents instead. The pass that explains more of the history is returned.
 * @throws HistoryError `history-events` if the history may hold only because a wrapper hid a result, or unwrapping dropped one
 */
function checkWithEitherValues(
  path: string,
  options: VerifyFileOptions,
  streams: boolean,
  context: ReadContext,
): { readonly found: FileVerdict; readonly notes: ReadNotes } {
  const attempt = (notes: ReadNotes): FileVerdict | HistoryError => {
    try {
      return checkFile(path, options, streams, notes)
    } catch (error) {
      if (error instanceof HistoryError) return error
      throw error
    }
  }
  let notes = new ReadNotes(context)
  let found = attempt(notes)
  const { wrapping } = notes
  const passes = measureProgress(found) === Number.POSITIVE_INFINITY
  // A specification that never names the wrapper may pass only because it overlooks the value inside.
  if (wrapping !== undefined && (!passes || notes.hasUnnamedWrapper)) {
    const otherNotes = new ReadNotes({ ...context, unwrapsValues: true })
    const other = attempt(otherNotes)
    if (
      !(other instanceof HistoryError) &&
      (passes ? measureProgress(other) < measureProgress(found) : measureProgress(other) > measureProgress(found))
    ) {
      const { place, question, remedy } = wrapping
      const hasDropped = (other.failedOperations ?? 0) > (found instanceof HistoryError ? 0 : (found.failedOperations ?? 0))
      if (passes || hasDropped) throw new HistoryError('history-events', `${place}: the verdict depends on ${question}; ${remedy}`)
      otherNotes.warn('unwrapped', () => `The specification does not accept the values as recorded, so they were unwrapped; ${remedy}.`)
      ;[found, notes] = [other, otherNotes]
    }
  }
  if (found instanceof HistoryError) throw found
  return { found, notes }
}

/** Returns how far a check got: -1 for an error, the event at which the first level is violated, or infinity if none is. */
function measureProgress(found: FileVerdict | HistoryError): number {
  if (found instanceof HistoryError) return -1
  const decision = found.judgements.find(({ verdict }) => verdict === 'violated')?.decision
  return decision?.verdict === 'violated' ? Math.min(decision.failing?.return ?? 0, found.events) : Number.POSITIVE_INFINITY
}

/** If another field supplies the times, a file that could be streamed may have to be sorted. */
function checkAlternative(path: string, options: VerifyFileOptions, streams: boolean, notes: ReadNotes): FileVerdict {
  try {
    return checkFile(path, options, streams, notes)
  } catch (error) {
    if (!(error instanceof OrderError)) throw error
    return checkFile(path, options, false, notes)
  }
}

/** The inputs of one pass over a file. */
interface FileCheck {
  readonly open: HistoryFiles
  /** The events of `open`; each is added to `survey` as it is read. */
  readonly events: Iterable<HistoryEvent<Value>>
  readonly survey: HistorySurvey
  readonly reading: Reading
  readonly isInitialExplicit: boolean
  readonly options: JudgeOptions
}

interface FileCheckResult extends Pick<FileVerdict, 'judgements' | 'operations' | 'unwrittenReads' | 'warnings'> {
  readonly initial: Value | undefined
}

function checkFile(path: string, options: VerifyFileOptions, streams: boolean, notes: ReadNotes): FileVerdict {
  const { levels = ['linearizable'], merge = [] } = options
  const open = openHistoryFiles(path, options, streams, notes)
  const { file } = open
  let events = 0
  const peeked = new PeekableEvents(open.events, () => events++)
  if (!formats[open.format].timed)
    throw new HistoryError('option', `${file}: its transactions have no times; choose an isolation level, such as --level serializable`)
  const spec = options.spec ?? inferSpec(open, peeked, file, notes, options.map)
  const reading = withRefusals(resolveReading(open.reading, options, spec), spec, notes)
  const refusals = notes.context.hasCustomSpec && notes.context.alternatives === undefined ? new RefusalEvidence(spec) : null
  const unknownNames = new Set<string>()
  const survey = new HistorySurvey(spec)
  const counts = { failures: 0, failedOperations: 0, nulls: 0, reads: 0, unknownReads: 0, deletes: 0 }
  const read = tap(peeked, (event) => {
    const { type, f, value, observed } = event
    survey.add(event)
    refusals?.add(event)
    if (unknownNames.size < 10 && !Object.hasOwn(spec.operations, f)) unknownNames.add(f)
    if (type === 'fail' || value === false) counts.failures++
    if (type === 'fail' && isWithoutEffect(f, event, reading)) counts.failedOperations++
    if (f === 'delete') counts.deletes++
    if (type === 'ok' && spec.observers.has(f)) counts.reads++
    if (value !== null || type !== (spec.observers.has(f) ? 'ok' : 'invoke')) return
    counts.nulls++
    if (reading.nil === 'unknown' && type === 'ok' && observed !== true) counts.unknownReads++
  })
  const isInitialExplicit = notes.context.initial !== undefined
  const check: FileCheck = { open, events: read, survey, reading, isInitialExplicit, options: pickOptions(options, withoutLevel) }
  const reopen = (): HistoryFiles => openHistoryFiles(path, { ...pickOptions(options, readOptionNames), file }, true, notes)
  const began = clock.now()
  const run = (): ReturnType<typeof checkStreamed> => {
    try {
      return streams ? checkStreamed(check, reopen, sizeOfFile(path) < streamingThresholdBytes) : checkInMemory(check, levels)
    } catch (error) {
      if (!(error instanceof HistoryError) || !error.message.includes(`${spec.name}: unknown operation`)) throw error
      const remedy = suggestOperationMapping([...unknownNames], Object.keys(spec.operations), notes.map ?? options.map)
      throw new HistoryError(error.code, `${error.message} (${remedy})`, error.event)
    }
  }
  const checked = withErrorLocation(file, run, (event) => (merge.length > 0 || open.found().isSorted ? undefined : lineOf(reopen(), event)))
  if (checked === null || checked === 'stalled') {
    const held = checkFile(path, { ...options, ...withTimeLeft(check.options, (clock.now() - began) / 1000) }, false, notes)
    return checked === 'stalled' && options.stream ? { ...held, warnings: [stalledStreamWarning, ...held.warnings] } : held
  }
  const { initial, warnings, ...found } = checked
  const { format, independent, annotations, setAside, mended, times } = open
  const { isSorted, isOneClient } = open.found()
  const given = options.reading ?? {}
  if (refusals !== null) noteRefusals(refusals, open, spec, given, reading, notes)
  const unusedOptions = [
    ...describeUnusedReadOptions(open, options),
    ...describeUnusedOptions([
      ['--fail', given.fail !== undefined && counts.failures === 0, 'no operation failed'],
      ['--deleted', given.deleted !== undefined && counts.deletes === 0, 'no key is deleted'],
      ['--nil', given.nil !== undefined && counts.nulls === 0, 'no read returned nil'],
      [
        '--never-written',
        given.neverWritten === 'ignored' && found.unwrittenReads === 0,
        'no read returned a value that was never written',
      ],
    ]),
  ]
  const allReadsUnknown = counts.reads > 0 && counts.unknownReads === counts.reads ? [allReadsUnknownWarning] : []
  // A stream that stops early has not seen the events to which an option may apply.
  const isComplete = !streams || found.judgements.every(({ verdict }) => verdict === 'holds')
  return {
    file,
    format,
    model: spec.name,
    spec,
    reading: initial === undefined ? reading : { ...reading, initial },
    ties: format === 'polylin' ? (options.ties ?? 'concurrent') : open.ties.hasTies ? (options.ties ?? null) : null,
    independent,
    timeUnit: times.unit,
    ...(notes.map && { map: notes.map }),
    isSorted,
    isOneClient,
    failedOperations: counts.failedOperations,
    unknownReads: counts.unknownReads,
    events,
    annotations: annotations.length,
    setAside,
    mended,
    warnings: [...new Set(warnings), ...(isComplete ? [...survey.warnings, ...allReadsUnknown, ...unusedOptions] : [])],
    ...found,
  }
}

/** Raises an ambiguity for each operation whose failures were omitted by default, although the specification may define them. */
function noteRefusals(
  refusals: RefusalEvidence,
  { file, format }: HistoryFiles,
  spec: Spec,
  given: Reading,
  used: Reading,
  notes: ReadNotes,
): void {
  for (const f of refusals.failed) {
    const meaningIn = ({ fail }: Reading): string | undefined => (typeof fail === 'object' ? fail[f] : fail)
    if (meaningIn(given) !== undefined || meaningIn(used) === 'observed') continue
    const remedy = `add --fail ${shellQuote(`${f}=observed`)} to check them, or --fail ${shellQuote(`${f}=did-not-happen`)}`
    const question = `whether the failures of ${f} are the refusals that ${spec.name} defines`
    const isConvention = !isRowFormat(format)
    if (refusals.canRefuse(f))
      notes.raise(refusalId(f), () => ({ place: file, question, remedy, threatens: 'holds', isRoutine: true, isConvention }))
    else if (!isConvention && !spec.observers.has(f))
      notes.warn(
        refusalId(f),
        () => `The failures of ${f} were omitted, because ${spec.name} does not seem to refuse it. If it does, ${remedy}.`,
      )
  }
}

function refusalId(f: string): string {
  return `refusal ${f}`
}

/** Treats the failures of an operation as observed in the pass that tries that alternative. */
function withRefusals(reading: Reading, spec: Spec, notes: ReadNotes): Reading {
  const refused = Object.keys(spec.operations).filter((f) => notes.usesAlternative(refusalId(f)))
  if (refused.length === 0) return reading
  const others = typeof reading.fail === 'object' ? reading.fail : {}
  return { ...reading, fail: { ...others, ...Object.fromEntries(refused.map((f) => [f, 'observed' as const])) } }
}

function lineOf(open: OpenHistory, event: number): number | undefined {
  for (const { index } of open.events) if (index === event) return open.line
  return undefined
}

/** Merges the reading options into the format's defaults. Per-operation `fail` settings are merged by operation. */
function resolveReading(format: Reading, { reading = {}, initial = reading.initial }: VerifyFileOptions, spec: Spec): Reading {
  const { fail } = reading
  if (typeof fail === 'object') {
    const known = Object.keys(spec.operations)
    const unknown = Object.keys(fail).find((f) => !known.includes(f))
    if (unknown !== undefined)
      throw new HistoryError('option', `--fail: ${spec.name}: unknown operation "${unknown}"; expected one of ${known.join(', ')}`)
  }
  if (reading.nil === 'value' && spec.observers.size === 0)
    throw new HistoryError('option', `--nil value: nil always means an unknown result for ${spec.name}; remove the option`)
  const defaults =
    format.fail === 'observed' ? Object.fromEntries(Object.keys(spec.operations).map((f) => [f, 'observed' as const])) : format.fail
  return {
    ...format,
    ...withoutUndefined(reading),
    ...(typeof fail === 'object' && typeof defaults === 'object' ? { fail: { ...defaults, ...fail } } : {}),
    ...(initial === undefined ? {} : { initial }),
  }
}

/** Returns the reason why these options rule out streaming, or null if they allow it. */
function whyNotStreamable(levels: readonly LevelName[], { neverWritten }: Reading = {}): string | null {
  const other = levels.find((level) => level !== 'linearizable')
  if (other !== undefined) return `only linearizability can be checked while streaming, and ${other} needs the whole history`
  return neverWritten === 'ignored' ? 'finding values that are never written requires the whole history' : null
}

function withInitial<T extends object>(options: T, { initial }: StartingPoint): T {
  return initial === undefined ? options : { ...options, initial }
}

function checkInMemory(check: FileCheck, levels: readonly LevelName[]): FileCheckResult {
  const { open, survey } = check
  const history = [...check.events]
  const start = survey.resolveMissingKey(check.reading.initial, check.isInitialExplicit, check.reading.deleted)
  const { spec, initial } = start
  const [reading, options] = [withInitial(check.reading, start), withInitial(check.options, start)]
  open.requireFor(spec, reading, true)
  const operations = operationsOf(history, spec, reading)
  survey.updateResults.requireNoFailure()
  const hasDeletes = operations.some(({ f }) => f === 'delete')
  const reviews = levels.map((level) => {
    const first = checkWithTimes(open, history, operations, spec, { ...options, level })
    const judgement = isStartKnown(spec, options) ? first : reconsiderInitialValue(first, operations, spec, options, history)
    const judgeWith = (other: Spec): HistoryJudgement =>
      checkWithTimes(open, history, operations, other, withTimeLeft({ ...options, level, evidence: 'any' }, judgement.seconds))
    const review = survey.updateResults.review(judgement, spec, initial ?? spec.initial, judgeWith)
    const hints = hasDeletes ? suggestDeletedAsInitial(review.judgement, start, judgeWith) : []
    return { judgement: review.judgement, warnings: [...review.warnings, ...hints] }
  })
  const judgements = reviews.map(({ judgement }) => judgement)
  if (open.format === 'porcupine-json' && judgements.some(({ verdict }) => verdict !== 'holds')) requireSameFields(operations, spec)
  const isPart = reading.neverWritten === 'ignored'
  const all = isPart ? operationsOf(history, spec, { ...reading, neverWritten: 'violation' }) : operations
  const unwrittenReads = all.length - operations.filter(({ call }) => call >= 0).length
  return { judgements, operations, unwrittenReads, initial, warnings: reviews.flatMap(({ warnings }) => warnings) }
}

/**
 * Checks linearizability while reading. Returns null to request an in-memory check, if only that can order the events with equal times,
 * and `stalled` to request one if the streamed search stalls and the history fits within the memory limit.
 * @param reopen starts another pass over the file
 * @param canHold whether the file is small enough to be read into memory
 */
function checkStreamed(check: FileCheck, reopen: () => HistoryFiles, canHold: boolean): FileCheckResult | 'stalled' | null {
  const { open, survey, isInitialExplicit } = check
  const resolveStart = (): StartingPoint => survey.resolveMissingKey(check.reading.initial, isInitialExplicit, check.reading.deleted)
  let start = resolveStart()
  let length = 0
  const pass = (events: Iterable<HistoryEvent<Value>>, spec: Spec = start.spec): HistoryJudgement =>
    runStream(events, spec, withInitial(check.reading, start), check.options)
  const countedPass = (events: Iterable<HistoryEvent<Value>>): HistoryJudgement => {
    length = 0
    const counted = tap(events, () => length++)
    return runStream(counted, start.spec, withInitial(check.reading, start), check.options, fits)
  }
  const began = clock.now()
  let isSmall: boolean | undefined
  const fits = (): boolean => {
    isSmall ??= fitsInMemory(reopen().events, new Budget(resolveLimits(withTimeLeft(check.options, (clock.now() - began) / 1000))))
    return isSmall
  }
  const hasStalled = ({ decision }: HistoryJudgement): boolean => decision.verdict === 'unknown' && decision.limit === 'configurations'
  let judgement = verdictIfTimesMissing(open, [], start.spec, check.options) ?? countedPass(check.events)
  if (hasStalled(judgement)) return 'stalled'
  open.requireFor(start.spec, check.reading, judgement.verdict === 'holds' || judgement.decision === nothingChecked)
  survey.updateResults.requireNoFailure()
  if (judgement.verdict === 'holds' && check.reading.deleted !== 'initial' && resolveStart().spec !== start.spec) {
    start = resolveStart()
    judgement = countedPass(reopen().events)
    if (hasStalled(judgement)) return 'stalled'
  }
  const { spec, initial } = start
  const { needsIndexOrder, hasIndexes, timeless } = open.found()
  // A field that was reported as ignored may be a timestamp too.
  const mayBeUnsorted = !hasIndexes && (timeless === null || open.warnings.length > 0)
  if (judgement.verdict === 'violated' && mayBeUnsorted) requireSortedRest(reopen())
  const hasOpenTies = open.ties.hasOpenTies && judgement.verdict === 'violated'
  if (canHold && (needsIndexOrder || hasOpenTies)) return null
  if (hasOpenTies) {
    // Renaming processes would change the meaning of a specification that looks at them.
    const relaxed = spec.perProcess ? null : pass(separateOverlaps(relaxTies(reopen().events, open.ties.ordersClients)))
    if (relaxed?.verdict !== 'violated') judgement = inapplicableVerdict([], spec, check.options, `${openTiesReason}, or add --no-stream`)
  }
  const [reading, options] = [withInitial(check.reading, start), withInitial(check.options, start)]
  const explained = withEvidence(judgement, () => reopen().events, length, spec, reading, options)
  const judgeWith = (other: Spec): HistoryJudgement => pass(reopen().events, other)
  const review = survey.updateResults.review(explained, spec, initial ?? spec.initial, judgeWith)
  const hints = suggestDeletedAsInitial(review.judgement, start, judgeWith)
  const unsorted = needsIndexOrder ? ['The field "index" was ignored, because a streamed file cannot be sorted by it.'] : []
  return { judgements: [review.judgement], operations: null, initial, warnings: [...unsorted, ...review.warnings, ...hints] }
}

/**
 * A violation in the beginning of a file is none if a later line has an earlier time, as in the concatenated logs of several clients.
 * @throws OrderError
 */
function requireSortedRest({ events }: HistoryFiles): void {
  try {
    for (const _ of events);
  } catch (error) {
    // Damage after the violation, such as a truncated last line, does not undo it.
    if (error instanceof OrderError || !isHistoryError(error)) throw error
  }
}

/** Whether the initial state is certain: given as an option, or defined by a custom specification. Built-in ones have only a default. */
function isStartKnown(spec: Spec, { initial }: JudgeOptions): boolean {
  return initial !== undefined || specs.get(spec.name) !== spec
}

/** The estimated memory that an in-memory check needs for each event, apart from its value. */
const bytesPerEvent = 400

/** Whether the events can be held within the memory limit. Returns false if the time runs out while counting them. */
function fitsInMemory(events: Iterable<HistoryEvent<Value>>, budget: Budget): boolean {
  let bytes = 0
  let count = 0
  try {
    for (const { value = null } of events) {
      bytes += bytesPerEvent + (typeof value === 'string' ? value.length : 4 * keyOf(value).length)
      if (bytes > budget.bytes || (++count % 1024 === 0 && budget.exhausted() !== null)) return false
    }
  } catch (error) {
    // The stream may still find a violation before the damage, and otherwise reports the error itself.
    if (!isHistoryError(error)) throw error
    return false
  }
  return true
}

function runStream(
  events: Iterable<HistoryEvent<Value>>,
  spec: Spec,
  reading: Reading,
  options: JudgeOptions,
  stopsAtStall?: () => boolean,
): HistoryJudgement {
  const started = clock.now()
  const stream = new LinearizabilityStream(spec, { reading, limits: resolveLimits(options) }, stopsAtStall)
  for (const event of events) {
    stream.push(event)
    if (stream.decision) break
  }
  const decision: Decision = stream.decision ?? stream.end()
  return {
    model: spec.name,
    level: 'linearizable',
    verdict: decision.verdict,
    operations: stream.operations,
    objects: stream.objects,
    algorithm: decision.algorithm,
    seconds: (clock.now() - started) / 1000,
    ...(stream.key === undefined ? {} : { key: stream.key }),
    decision,
  }
}

/** The most events that are read into memory to explain a streamed violation. */
const maxEvidenceEvents = 500_000

/**
 * Adds evidence to a streamed violation by reading the first `events` events again and checking them in memory. The verdict becomes unknown
 * if another initial value would explain them.
 */
function withEvidence(
  judgement: HistoryJudgement,
  reread: () => Iterable<HistoryEvent<Value>>,
  events: number,
  spec: Spec,
  reading: Reading,
  options: JudgeOptions,
): HistoryJudgement {
  const { decision, key } = judgement
  if (decision.verdict !== 'violated' || events > maxEvidenceEvents) return judgement
  const prefix: HistoryEvent<Value>[] = []
  for (const event of reread()) {
    prefix.push(event)
    if (prefix.length === events) break
  }
  const about = key === undefined ? null : keyOf(key)
  const operations = operationsOf(prefix, spec, reading)
  const concerned = about === null ? operations : operations.filter((operation) => keyOf(operation.key ?? null) === about)
  const whole = judge(concerned, spec, { ...options, level: 'linearizable' })
  const found = isStartKnown(spec, options) ? whole : reconsiderInitialValue(whole, concerned, spec, options, prefix)
  if (found.decision.verdict === 'unknown' && found.decision.limit === 'initial')
    return { ...judgement, verdict: 'unknown', decision: found.decision }
  if (found.verdict !== 'violated') return judgement
  return { ...judgement, decision: { ...found.decision, algorithm: decision.algorithm } as Decision }
}

/** Preferred if several specifications have all operations of a history. */
const preferredSpecs = ['register', 'cas-register']
/** Shares operation names with simpler specifications, so it is chosen only if no other matches. */
const lastResortSpec = 'etcd'
const versionedSpecs = ['versioned-key-value', 'tagged-key-value', 'zookeeper']
/** Operation names cannot distinguish these from `key-value`. */
const keyValueVariants = ['swap-key-value', ...versionedSpecs]

function inferSpec(open: OpenHistory, events: PeekableEvents, file: string, notes: ReadNotes, map: FieldMap | undefined): Spec {
  const mayHaveVersions = open.model === null || open.model === 'key-value'
  const versioned = mayHaveVersions ? inferVersionedSpec(events.peek(), file, notes) : null
  if (versioned) return versioned
  const named = open.model === null ? undefined : specs.get(open.model)
  if (named) return named
  const names = [...new Set(events.peek().map(({ f }) => f))]
  if (!names.includes('txn') && events.peek().some(({ value }) => isTransaction(value)))
    throw new HistoryError(
      'option',
      `${file}: its values are transactions; choose an isolation level, such as --level serializable, or a --model`,
    )
  if (names.includes('send'))
    throw new HistoryError(
      'option',
      `${file}: its operations belong to a message log, which is checked against an invariant; add --model kafka`,
    )
  if (names.includes('broadcast'))
    throw new BroadcastHistoryError(
      'option',
      `${file}: its operations belong to a broadcast workload, which is checked against an invariant; use --model broadcast without --level`,
    )
  const having = [...specs.values()].filter(
    (spec) => !keyValueVariants.includes(spec.name) && names.every((f) => Object.hasOwn(spec.operations, f)),
  )
  const fitting = having.length > 1 ? having.filter(({ name }) => name !== lastResortSpec) : having
  const chosen = fitting.find(({ name }) => preferredSpecs.includes(name)) ?? (fitting.length === 1 ? fitting[0] : undefined)
  if (chosen && names.length > 0) return chosen
  const choice = fitting.length > 1 ? fitting : [...specs.values()]
  const why = names.length === 0 ? 'it has no events' : `its operations are ${names.slice(0, 8).join(', ')}`
  const countKnown = ({ operations }: Spec): number => names.filter((f) => Object.hasOwn(operations, f)).length
  const known = Object.keys(choice.reduce((best, spec) => (countKnown(spec) > countKnown(best) ? spec : best)).operations)
  const unknown = names.filter((f) => !known.includes(f)).slice(0, 10)
  const mapping = fitting.length === 0 && unknown.length > 0 ? ` (${suggestOperationMapping(unknown, known, notes.map ?? map)})` : ''
  throw new HistoryError(
    'option',
    `${file}: cannot infer the specification (${why}); choose one with --model: ${choice.map(({ name }) => name).join(', ')}, or a file${mapping}`,
  )
}

function withoutUndefined(reading: Reading): Reading {
  return Object.fromEntries(Object.entries(reading).filter(([, value]) => value !== undefined))
}
