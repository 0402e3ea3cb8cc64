/** Checks a history file for linearizability while reading it. Evidence and doubts take further passes over the file. */
import { Budget } from '../../core/budget.ts'
import { mergeCaveats } from '../../core/caveats.ts'
import { clock } from '../../core/clock.ts'
import { createGap, type Gap } from '../../core/gaps.ts'
import { isHistoryError } from '../../core/history-error.ts'
import { limitOptionRules, pickOptions, resolveLimits, withTimeLeft } from '../../core/history-options.ts'
import { keyOf } from '../../core/value.ts'
import { checkLevel } from '../../properties/check-level.ts'
import { nothingChecked } from '../../properties/decision.ts'
import type {
  ConsistencyResult,
  Decision,
  HistoryEvent,
  LevelName,
  Operation,
  Reading,
  Spec,
  Value,
  VerifyOperationsOptions,
} from '../../properties/index.ts'
import { LinearizabilityStream } from '../../properties/linearizability/stream.ts'
import { operationOf, operationsOf } from '../../properties/operation.ts'
import { markResultReal } from '../../properties/result-convention.ts'
import type { StartingPoint } from '../../properties/review/history-survey.ts'
import { reviewObjects } from '../../properties/review/objects.ts'
import { listCaveats } from '../../properties/review/rule.ts'
import { OrderError } from '../reading/event-order.ts'
import type { HistoryFiles } from '../reading/history-files.ts'
import { tap } from '../reading/tap.ts'
import { openTiesReason, relaxTies, separateOverlaps } from '../reading/ties.ts'
import { inapplicableVerdict, verdictIfTimesMissing } from '../reading/time-requirements.ts'
import { type FileCheck, type FileCheckResult, isStartKnown, withInitial } from './pass.ts'

/** The file size from which a history is streamed by default. */
export const streamingThresholdBytes: number = 64 * 2 ** 20

/** Returns the reason why these options rule out streaming, or null if they allow it. */
export function whyNotStreamable(levels: readonly LevelName[], { neverWritten }: Reading = {}): string | null {
  const other = levels.find((level) => level !== 'linearizable')
  if (other !== undefined) return `only linearizability can be checked while streaming, and ${other} needs the whole history`
  return neverWritten === 'ignored' ? 'finding values that are never written requires the whole history' : null
}

/**
 * Checks linearizability while reading. Returns null to request an in-memory check, if only that can order the events with equal times,
 * and `stalled` to request one if the streamed search stalls and the history fits within the memory limit.
 * @param reopen starts another pass over the file
 * @param canHold whether the file is small enough to be read into memory
 */
export function checkStreamed(check: FileCheck, reopen: () => HistoryFiles, canHold: boolean): FileCheckResult | 'stalled' | null {
  const { open, survey, isInitialExplicit } = check
  const resolveStart = (): StartingPoint => survey.resolveStart(check.reading.initial, isInitialExplicit, check.reading.deleted)
  let start = resolveStart()
  let length = 0
  const pass = (events: Iterable<HistoryEvent<Value>>, spec: Spec = start.spec): ConsistencyResult =>
    runStream(events, spec, withInitial(check.reading, start), check.options)
  const countedPass = (events: Iterable<HistoryEvent<Value>>): ConsistencyResult => {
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
  const hasStalled = ({ decision }: ConsistencyResult): boolean => decision.verdict === 'unknown' && decision.limit === 'configurations'
  let result = verdictIfTimesMissing(open, [], start.spec, check.options) ?? countedPass(check.events)
  if (hasStalled(result)) return 'stalled'
  open.requireFor(start.spec, check.reading, result.verdict === 'holds' || result.decision === nothingChecked)
  survey.updateResults.requireNoFailure()
  if (result.verdict === 'holds' && check.reading.deleted !== 'initial' && resolveStart().spec.operations !== start.spec.operations) {
    start = resolveStart()
    result = countedPass(reopen().events)
    if (hasStalled(result)) return 'stalled'
  }
  const { spec, initial } = start
  const { needsIndexOrder, hasIndexes, hasTimes } = open.found()
  // A field that was reported as ignored may be a timestamp too.
  const mayBeUnsorted = !hasIndexes && (hasTimes || open.warnings.length > 0)
  if (result.verdict === 'violated' && mayBeUnsorted) requireSortedRest(reopen())
  const hasOpenTies = open.ties.hasOpenTies && result.verdict === 'violated'
  if (canHold && (needsIndexOrder || hasOpenTies)) return null
  if (hasOpenTies) {
    // Renaming processes would change the meaning of a specification that looks at them.
    const relaxed = spec.perProcess ? null : pass(separateOverlaps(relaxTies(reopen().events, open.ties.ordersClients)))
    if (relaxed?.verdict !== 'violated') result = inapplicableVerdict([], spec, check.options, `${openTiesReason}, or add --no-stream`)
  }
  const [reading, options] = [withInitial(check.reading, start), withInitial(check.options, start)]
  const prefix = result.verdict === 'violated' && length <= maxEvidenceEvents ? readPrefix(reopen().events, length) : []
  const about = result.key === undefined ? null : keyOf(result.key)
  const operations = operationsOf(prefix, spec, reading).filter(({ key = null }) => about === null || keyOf(key) === about)
  const review = reviewObjects(withEvidence(result, operations, spec, options), {
    survey,
    spec,
    options,
    statedReading: check.statedReading,
    isStartKnown: isStartKnown(spec, options, open.header),
    operations,
    listOperations: () => readCompleted(reopen().events, spec, reading, survey.hasRealResults),
    listEvents: () => prefix,
    recheck: (other) => pass(reopen().events, other),
  })
  const caveats = mergeCaveats([{ gaps: needsIndexOrder ? [ignoredIndex] : [] }, listCaveats(review)])
  return { results: [review.result], operations: null, initial, caveats }
}

const ignoredIndex: Gap = createGap('unordered-calls', {
  cause: 'Calls with equal times count as concurrent, because a streamed file cannot be sorted by the field "index".',
  remedy: 'Sort the file, or add --no-stream.',
})

/**
 * Reads the rest of a file to check that it is in chronological order. A violation near its start may be spurious if a later line has an
 * earlier time, as in the concatenated logs of several clients.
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
  options: VerifyOperationsOptions,
  stopsAtStall?: () => boolean,
): ConsistencyResult {
  const started = clock.now()
  const stream = new LinearizabilityStream(spec, { reading, ...pickOptions(options, limitOptionRules) }, stopsAtStall)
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

function readPrefix(events: Iterable<HistoryEvent<Value>>, length: number): HistoryEvent<Value>[] {
  const prefix: HistoryEvent<Value>[] = []
  for (const event of events) {
    prefix.push(event)
    if (prefix.length === length) break
  }
  return prefix
}

/** Yields the operations of a well-formed history that have a completion, in the order of those. */
function* readCompleted(
  events: Iterable<HistoryEvent<Value>>,
  spec: Spec,
  reading: Reading,
  hasRealResults: boolean,
): Generator<Operation> {
  const invocations = new Map<number | string, HistoryEvent<Value>>()
  for (const event of events) {
    const invocation = invocations.get(event.process)
    if (invocation === undefined) {
      invocations.set(event.process, event)
      continue
    }
    invocations.delete(event.process)
    const operation = operationOf(invocation.index, invocation, event, spec, reading)
    if (operation !== null) yield hasRealResults ? markResultReal(operation, invocation, spec) : operation
  }
}

/** Adds evidence to a streamed violation by checking the operations that lead to it in memory. */
function withEvidence(
  result: ConsistencyResult,
  operations: readonly Operation[],
  spec: Spec,
  options: VerifyOperationsOptions,
): ConsistencyResult {
  if (operations.length === 0) return result
  const { decision } = checkLevel(operations, spec, options)
  return decision.verdict === 'violated' ? { ...result, decision: { ...decision, algorithm: result.algorithm } } : result
}
