/**
 * Finds the steps that explain a race.
 *
 * Many steps of two calls use the same table without affecting each other. The serial runs tell them apart: a read depends on another call
 * if its result changes when the two calls swap places. If the serial runs lack the read, the steps must name the same row instead.
 *
 * What a step does, and to which rows, comes from the members of its entry. Its text and result are only compared with those of other steps.
 */
import { memoize, sortBy, uniqBy } from '../core/collections.ts'
import { getOrMake } from '../core/get-or-make.ts'
import { clip, visible } from '../core/text/text.ts'
import { clipAtWord, isShortened, listSteps } from './format-schedule.ts'
import type { SerialOutcome } from './oracle/serial-orders.ts'
import { conflicts, type Footprint } from './scheduler/footprint.ts'
import type { RaceLogEntry, StepOperands, StepRequest } from './scheduler/types.ts'

/** The explanation with which a report starts. */
export interface RaceCause {
  readonly sentence: string
  /** The steps that the sentence names. */
  readonly steps: readonly RaceLogEntry[]
  /** The steps of other conflicts, which a report shows too in case the sentence has named the wrong one. */
  readonly related: readonly RaceLogEntry[]
  /** A sentence that says how to remove this cause, if its kind has a usual fix. */
  readonly remedy?: string | undefined
}

type SerialLog = Pick<SerialOutcome, 'order' | 'log'>

/** A step of the failing schedule. */
interface Step extends RaceLogEntry, Pick<StepRequest, 'reads' | 'writes'> {
  readonly entry: RaceLogEntry
  readonly kind: StepRequest['kind'] | undefined
  readonly operands: StepOperands
  /** The step's number in the report, from 1. */
  readonly at: number
  /** The number of the step from which other calls see its change. It is `undefined` if the step has changed nothing. */
  readonly committedAt: number | undefined
}

/** A sentence, and the numbers of the steps that it names. */
type StatedCause = readonly [sentence: string, ...steps: number[]]

/** How a read's result relates to another call. Both members are false if that call makes no difference to it. */
interface Dependency {
  /** Whether the result would differ if the other call had finished. */
  readonly missesChange: boolean
  /** Whether the result would differ if the other call had not started. */
  readonly seesChange: boolean
}

/**
 * The ways in which two steps can conflict, from the most telling to the least.
 * - A stale read misses a write, and its call continues after that write.
 * - A partial read sees a write of a call that has more to change.
 * - A late read sees a write that came after its own call had begun to use the data.
 * - An early read misses a write of a call that had already started.
 * - Interleaved writes change the same data, and the first call continues after the second write.
 */
const shapes = ['staleRead', 'partialRead', 'lateRead', 'earlyRead', 'interleavedWrites'] as const

/** A step, and the write of another call that interferes with it. */
interface Conflict {
  readonly shape: (typeof shapes)[number]
  readonly step: Step
  readonly write: Step
  readonly subject: string
  /** Whether the serial runs show that the step depends on the other call. */
  readonly isConfirmed: boolean
}

const remedies: Readonly<Record<'abort' | 'readBack', string>> = {
  abort: 'Retry the transaction after this error, or refuse the call as a conflict, such as with status 409.',
  readBack: 'If a call must return the value that it has written, take it from the write itself, as with RETURNING.',
}
/** The errors with which PostgreSQL, MariaDB and MongoDB abort a transaction that conflicts with another. */
const serializationError: RegExp = /could not serialize|record has changed since last read|write ?conflict/i
const noOperands: StepOperands = { names: [], values: [], keys: [] }
const maxErrorWidth: number = 160
const maxSubjectWidth: number = 60
/** The number of tables, keys or files whose conflicts a report shows. */
const maxRelatedConflicts: number = 4

/**
 * Returns the cause of a race, or `undefined` if the schedule does not show one.
 * @param differing the lowercase names of the tables, keys and files that differ from the serial orders
 * @param differingCalls the calls that may contribute to the difference in ways that their steps do not show, such as their results
 * @param failures if the data and effects are those of a serial order, the calls that fail only in this schedule, each with a predicate such as `threw`
 * @internal
 */
export function findCause(
  log: readonly RaceLogEntry[],
  serial: readonly SerialLog[],
  differing: readonly string[],
  differingCalls: readonly string[] = [],
  failures?: ReadonlyMap<string, string>,
): RaceCause | undefined {
  const entries = listSteps(log)
  const steps = entries.map((entry, i): Step => {
    const { kind, reads = [], writes = [] } = entry.request ?? {}
    return {
      ...entry,
      entry,
      kind,
      operands: entry.request?.listOperands?.() ?? noOperands,
      // A write that finds no row has only read the table.
      reads: entry.rowCount === 0 ? [...reads, ...writes] : reads,
      writes,
      at: i + 1,
      committedAt: writes.length > 0 ? findCommit(entries, i) : undefined,
    }
  })
  const ranked = rankConflicts(steps, serial, differing, differingCalls)
  const indirect = explainIndirectRead(steps, serial, differing, differingCalls)
  const collision = explainCollision(steps, serial)
  const abort = failures && explainAbort(steps, failures)
  const readBack = failures?.size === 0 ? explainReadBack(steps, serial) : undefined
  const found =
    explainDeadlock(steps) ??
    explainFault(steps) ??
    explainExpiry(steps) ??
    abort ??
    readBack ??
    (ranked[0] && explainConflict(ranked[0])) ??
    collision ??
    indirect ??
    explainLateReply(steps) ??
    (isShortened(log) ? explainInterruption(steps) : undefined)
  if (found === undefined) return undefined
  const [sentence, ...numbers] = found
  const others = uniqBy(ranked, ({ subject }) => subject).slice(0, maxRelatedConflicts)
  const related = [...others.flatMap(({ step, write }) => [step.at, write.at]), ...(collision ?? []), ...(indirect ?? [])]
  const select = (wanted: readonly unknown[]): RaceLogEntry[] => entries.filter((_, i) => wanted.includes(i + 1))
  const remedy = found === abort ? remedies.abort : found === readBack ? remedies.readBack : undefined
  return { sentence: visible(sentence), steps: select(numbers), related: select(related), remedy }
}

/** Returns the step that a database has aborted to end a deadlock. */
export function findDeadlockVictim<T extends RaceLogEntry>(log: readonly T[]): T | undefined {
  return log.find(({ error = '' }) => /\bdeadlock (detected|found)/i.test(error))
}

/** Returns `Step.committedAt` for the write at an index. */
function findCommit(entries: readonly RaceLogEntry[], index: number): number | undefined {
  const write = entries[index] as RaceLogEntry
  const selectOwn = (part: readonly RaceLogEntry[]): RaceLogEntry[] =>
    part.filter(({ call, connection = write.connection }) => call === write.call && connection === write.connection)
  const [earlier, later] = [selectOwn(entries.slice(0, index + 1)), selectOwn(entries.slice(index + 1))]
  const { kind } = write.request ?? {}
  const done = write.isBlocked ? later.find(isWake) : write
  if (done === undefined || done.error !== undefined || (done.isEmpty && kind !== 'function')) return undefined
  if (kind === 'url' && Math.floor((done.status ?? 0) / 100) !== 2) return undefined
  const isEnd = ({ request }: RaceLogEntry): boolean => request?.control === 'commit' || request?.control === 'rollback'
  const isInTransaction = kind === 'table' && earlier.findLast(({ request }) => request?.control)?.request?.control === 'begin'
  const end = isInTransaction ? later.find(isEnd) : (later.find((entry) => entry.partOf === write && isEnd(entry)) ?? done)
  if (end === undefined || end.request?.control === 'rollback' || end.error !== undefined) return undefined
  return entries.indexOf(end) + 1
}

function isWake({ event }: RaceLogEntry): boolean {
  return event?.kind === 'wake'
}

function explainDeadlock(steps: readonly Step[]): StatedCause | undefined {
  const victim = findDeadlockVictim(steps)
  // The abort releases the other calls, whose steps can precede the victim's error.
  const end = victim && steps.findLast((step) => step.at <= victim.at && !isWake(step))
  const prefix = steps.slice(0, end?.at)
  const waits = prefix.filter(
    (step) => (step.isBlocked || step === victim) && !prefix.slice(step.at).some((later) => later.call === step.call && isWake(later)),
  )
  if (waits.length < 2) return undefined
  const clauses = waits.map(({ call, at }) => `${call} waited for a lock at step ${at}`)
  return [clauses.join(', and '), ...waits.map(({ at }) => at)]
}

function explainFault(steps: readonly Step[]): StatedCause | undefined {
  for (const { call, event, at, replyTo } of steps) {
    if (event?.kind === 'crash') {
      const write = steps.findLast((step) => step.call === call && (step.committedAt ?? at) < at)
      return write && [`${describeStep(write)}, and crashed at step ${at}`, write.at, at]
    }
    if (event?.kind === 'lostReply') {
      const request = steps.find(({ entry }) => entry === replyTo)
      return request && [`${describeStep(request)}, and lost the reply at step ${at}`, request.at, at]
    }
    if (event?.kind !== 'replicaLag') continue
    const read = steps[at - 2] as Step
    const since = steps.find(({ entry }) => entry === event.commit)?.at ?? at
    const write = steps.find(({ writes, committedAt = at }) => committedAt >= since && committedAt < at && findShared(writes, read.reads))
    if (write)
      return [
        `${describeStep(write)}, and ${call === write.call ? 'then' : call} read it from a lagging replica at step ${read.at}`,
        write.at,
        read.at,
      ]
  }
  return undefined
}

/** Explains a race by the early expiry of a key, if a call that has used the key was still running. */
function explainExpiry(steps: readonly Step[]): StatedCause | undefined {
  for (const { event, at } of steps) {
    if (event?.kind !== 'earlyExpiry') continue
    const { key } = event
    const use = steps.findLast((step) => step.at < at && (step.committedAt ? step.writes : step.reads).includes(key))
    if (use && listLaterSteps(steps, use.call, at).length > 0)
      return [`${describeStep(use, key)}, and it expired early at step ${at}`, use.at, at]
  }
  return undefined
}

/** Explains the failure of a call by a serialization error, if that is the last error that the call has received. */
function explainAbort(steps: readonly Step[], failures: ReadonlyMap<string, string>): StatedCause | undefined {
  for (const [call, failure] of failures) {
    const step = steps.findLast((one) => one.call === call && one.error !== undefined)
    const error = step?.error ?? ''
    if (step === undefined || !serializationError.test(error)) continue
    const subject = step.request?.control === 'commit' ? 'commit' : 'transaction'
    return [`${call} ${failure} after its ${subject} failed at step ${step.at} with "${clipAtWord(error, maxErrorWidth)}"`, step.at]
  }
  return undefined
}

/**
 * Explains a wrong result by a read that follows its call's own write, and sees a later write of another call. The stale reads of such a
 * schedule are less telling, since they have not damaged the data.
 */
function explainReadBack(steps: readonly Step[], serial: readonly SerialLog[]): StatedCause | undefined {
  for (const { shape, step, write, subject, isConfirmed } of listConflicts(steps, serial, [])) {
    if (!isConfirmed || (shape !== 'lateRead' && shape !== 'partialRead') || step.writes.length > 0) continue
    const own = steps.findLast(
      (one) => one.call === step.call && (one.committedAt ?? step.at) < (write.committedAt as number) && one.writes.includes(subject),
    )
    if (own === undefined || !isSameRow(step, own)) continue
    const sentence = `${describeStep(own, subject)} and read it back at step ${step.at}, after ${write.call} changed it at step ${write.at}`
    return [sentence, own.at, step.at, write.at]
  }
  return undefined
}

/** Explains a race by a late reply, if that is the only point at which a call resumes after another has run. */
function explainLateReply(steps: readonly Step[]): StatedCause | undefined {
  const [reply, ...others] = listResumptions(steps)
  const request = steps.find(({ entry }) => entry === reply?.replyTo)
  if (reply === undefined || request === undefined || others.length > 0) return undefined
  return [
    `${describeStep(request)}, and ${steps[reply.at - 2]?.call} ran before the reply arrived at step ${reply.at}`,
    request.at,
    reply.at,
  ]
}

/** Says where a call was first interrupted. That locates a race whose data no step shows, such as one in memory. */
function explainInterruption(steps: readonly Step[]): StatedCause | undefined {
  const [next] = listResumptions(steps)
  const last = next && steps.findLast(({ call, at }) => call === next.call && at < next.at)
  if (next === undefined || last === undefined) return undefined
  const others = new Set(steps.slice(last.at, next.at - 1).map(({ call }) => call))
  return [`${[...others].join(' and ')} ran between steps ${last.at} and ${next.at} of ${next.call}`, last.at, next.at]
}

/** Lists the steps with which a call resumes after another has run. */
function listResumptions(steps: readonly Step[]): Step[] {
  return steps.filter(({ call }, i) => steps[i - 1]?.call !== call && steps.findIndex((one) => one.call === call) < i)
}

/** Explains a race by a write that a server rejects only in this schedule, as for a duplicate key, after a write of another call. */
function explainCollision(steps: readonly Step[], serial: readonly SerialLog[]): StatedCause | undefined {
  const isError = (entry: RaceLogEntry | undefined): boolean => entry?.error !== undefined
  for (const step of steps) {
    const end = step.isBlocked ? listLaterSteps(steps, step.call, step.at).find(isWake) : step
    if (end === undefined || !isError(end) || step.writes.length === 0) continue
    if (serial.some(({ log }) => isError(findCounterpart(steps, step, log)))) continue
    const earlier = steps.filter(({ committedAt = end.at }) => committedAt < end.at)
    const rival = selectRivalWrites(end === step ? step : { ...step, at: end.at }, earlier).at(-1)
    if (rival === undefined) continue
    const { write, subject } = rival
    return [`${describeStep(write, subject)}, and the write of ${step.call} at step ${step.at} then failed`, write.at, step.at, end.at]
  }
  return undefined
}

/**
 * Explains a race by a read that misses a write although the two name different data, as with a view, a stored function or a script. The
 * serial runs identify the read, and the write is one that differs between them or changes the differing data.
 */
function explainIndirectRead(
  steps: readonly Step[],
  serial: readonly SerialLog[],
  differing: readonly string[],
  differingCalls: readonly string[],
): StatedCause | undefined {
  const entries = steps.map(({ entry }) => entry)
  const operations = steps.filter(({ footprint, kind }) => footprint !== undefined && kind !== 'function')
  const rankWrite = memoize((write: Step): number => {
    const texts = new Set(serial.map(({ log }) => maskTimes(findCounterpart(steps, write, log)?.text ?? '')))
    return 2 * Number(write.writes.some((name) => differing.includes(name.toLowerCase()))) + Number(texts.size > 1)
  })
  const pairs = operations.flatMap((read) =>
    [...new Set(steps.slice(read.at).map(({ call }) => call))].flatMap((rival) => {
      if (rival === read.call || read.isBlocked || !findDependency(steps, read, rival, serial)?.missesChange) return []
      if (!differingCalls.includes(read.call) && !mayAffectLaterSteps(steps, read, rival, serial)) return []
      const writes = operations.filter(({ call, footprint }) => call === rival && footprint?.writes.length)
      if (writes.some((write) => findSubject(read, write))) return []
      const commit = (write: Step): number => (write.kind && findCommit(entries, write.at - 1)) ?? write.at
      return writes
        .filter((write) => conflicts(read.footprint as Footprint, write.footprint as Footprint) && rankWrite(write) > 0)
        .filter((write) => commit(write) > read.at && listLaterSteps(steps, read.call, write.at).length > 0)
        .map((write) => ({ read, write }))
    }),
  )
  const [best] = sortBy(pairs, [({ write }) => -rankWrite(write), ({ write }) => write.at])
  if (best === undefined) return undefined
  const { read, write } = best
  return [`the result of ${read.call} at step ${read.at} lacks the change that ${write.call} made at step ${write.at}`, read.at, write.at]
}

/** Lists the conflicts that can explain the difference, the most telling first. */
function rankConflicts(
  steps: readonly Step[],
  serial: readonly SerialLog[],
  differing: readonly string[],
  differingCalls: readonly string[],
): Conflict[] {
  // A read of other data can explain the difference only through what its call does next.
  const isRelevant = ({ shape, step, write, subject }: Conflict): boolean =>
    shape === 'interleavedWrites' ||
    differing.length + differingCalls.length === 0 ||
    differing.includes(subject.toLowerCase()) ||
    differingCalls.includes(step.call) ||
    mayAffectLaterSteps(steps, step, write.call, serial)
  const criteria: readonly ((conflict: Conflict) => number | boolean)[] = [
    ({ isConfirmed }) => !isConfirmed,
    ({ shape }) => shapes.indexOf(shape),
    ({ subject }) => !differing.includes(subject.toLowerCase()),
    ({ step, subject }) => !listLaterSteps(steps, step.call, step.at).some(({ writes }) => writes.includes(subject)),
    // The first reads of a handler tend to be those of its session and settings.
    ({ step }) => -steps.slice(0, step.at).filter(({ call }) => call === step.call).length,
    ({ step, write }) => -measureAffinity(step, write),
  ]
  return criteria.reduceRight((sorted, criterion) => sortBy(sorted, criterion), listConflicts(steps, serial, differing).filter(isRelevant))
}

function explainConflict({ shape, step, write, subject }: Conflict): StatedCause {
  const isCall = step.kind === 'function'
  const first = describeStep(step, subject, shape !== 'interleavedWrites')
  const second = isCall ? describeStep(write) : `${write.call} changed it at step ${write.at}`
  const { committedAt = write.at } = write
  const pair = [step.at, write.at]
  if (shape === 'partialRead') return [`${first}, after ${second} but before ${write.call} had finished`, ...pair]
  if (shape === 'lateRead') return [`${first}, after ${second}`, ...pair]
  if (write.at < step.at) return [`${first}, after ${second} but before that took effect at step ${committedAt}`, ...pair, committedAt]
  const isUnclear = shape === 'interleavedWrites' || (isCall && shape === 'staleRead')
  return [`${first}, and ${second}${isUnclear ? `, before ${step.call} had finished` : ''}`, ...pair]
}

function listConflicts(steps: readonly Step[], serial: readonly SerialLog[], differing: readonly string[]): Conflict[] {
  const writes = steps.filter(({ committedAt }) => committedAt !== undefined)
  return steps.flatMap((step) => {
    const dependencies = new Map<string, { readonly dependency: Dependency | undefined }>()
    return selectRivalWrites(step, writes).flatMap(({ write, subject }): Conflict[] => {
      const { dependency } = getOrMake(dependencies, write.call, () => ({ dependency: findDependency(steps, step, write.call, serial) }))
      const isRead = step.reads.includes(subject) && !(step.kind === 'function' && isSetter(step))
      const isMissedClaim = isRead && dependency !== undefined && missesClaim(steps, { step, write, subject }, serial)
      const read = isRead ? classifyRead(steps, step, write, isMissedClaim ? { ...dependency, missesChange: true } : dependency) : undefined
      if (read !== undefined) return [{ ...read, step, write, subject }]
      const mayMatter = differing.length === 0 || differing.includes('observed') || differing.includes(subject.toLowerCase())
      const isInterleaved = mayMatter && step.writes.includes(subject) && areWritesInterleaved(steps, step, write)
      return isInterleaved ? [{ shape: 'interleavedWrites', step, write, subject, isConfirmed: false }] : []
    })
  })
}

/**
 * Selects the writes that fit a step best, for each other call and subject, both before and after the step. The serial runs show only
 * which call affects a step, and not with which of its writes.
 */
function selectRivalWrites(step: Step, writes: readonly Step[]): Pick<Conflict, 'write' | 'subject'>[] {
  const rivals = writes.flatMap((write) => {
    const subject = write.call !== step.call && write.kind === step.kind ? findSubject(step, write) : undefined
    if (subject === undefined) return []
    const group = JSON.stringify([write.call, subject, step.at < (write.committedAt as number)])
    return [{ write, subject, group, affinity: measureAffinity(step, write) }]
  })
  return rivals.filter(({ group, affinity }) => !rivals.some((other) => other.affinity > affinity && other.group === group))
}

function classifyRead(
  steps: readonly Step[],
  read: Step,
  write: Step,
  dependency: Dependency | undefined,
): Pick<Conflict, 'shape' | 'isConfirmed'> | undefined {
  // A read that has waited for a lock did not happen at its own step.
  if (read.isBlocked) return undefined
  const { committedAt = write.at } = write
  const isMissed = read.at < committedAt
  const isConfirmed = (isMissed ? dependency?.missesChange : dependency?.seesChange) === true
  const later = listLaterSteps(steps, read.call, read.at)
  if (!isConfirmed) {
    // A status does not show the data, and a lock or a marker is absent both before and after its owner's call.
    const isInconclusive =
      dependency === undefined || read.kind === 'url' || read.result === undefined || (read.isEmpty && read.rowCount === undefined)
    const isPolling = later.find(({ kind }) => kind !== undefined)?.text === read.text
    if (!isInconclusive || isPolling || !isSameRow(read, write)) return undefined
    if (read.kind === 'function' && (read.writes.length > 0 || !isSetter(write))) return undefined
  }
  if (!isMissed) {
    const remaining = listLaterSteps(steps, write.call, read.at).filter((step) => step.committedAt !== undefined)
    if (followsUse(steps, remaining, read.call)) return { shape: 'partialRead', isConfirmed }
    const hasBegun = steps.slice(0, write.at).some((step) => step.call === read.call && findSubject(step, write))
    return isConfirmed && hasBegun ? { shape: 'lateRead', isConfirmed } : undefined
  }
  if (later.some(({ at }) => at > committedAt)) return { shape: 'staleRead', isConfirmed }
  const hasWriterStarted = steps.slice(0, read.at).some(({ call }) => call === write.call)
  return hasWriterStarted ? { shape: 'earlyRead', isConfirmed } : undefined
}

function areWritesInterleaved(steps: readonly Step[], first: Step, second: Step): boolean {
  if ((first.committedAt ?? second.at) >= second.at || !isSameRow(first, second)) return false
  if (first.kind === 'function' && !(isSetter(first) && isSetter(second))) return false
  // The order of equal writes, or of inserts, makes no difference.
  if (first.kind !== 'file' && maskTimes(first.text) === maskTimes(second.text)) return false
  if (isInsert(second)) return false
  return followsUse(steps, listLaterSteps(steps, first.call, second.at), second.call)
}

/** Returns whether one of `candidates` conflicts with an earlier step of a call. Two inserts do not conflict. */
function followsUse(steps: readonly Step[], candidates: readonly Step[], call: string): boolean {
  return candidates.some((step) =>
    steps
      .slice(0, step.at)
      .some(
        (one) =>
          one.call === call &&
          one.kind === step.kind &&
          !(isInsert(one) && isInsert(step)) &&
          (findSubject(one, step) ?? findSubject(step, one)),
      ),
  )
}

/**
 * Returns whether a call reads a row and then repeats another call's write to it, which the serial runs have only after that read.
 * They then cannot show the dependency, as when only the last of the calls completes an order.
 */
function missesClaim(
  steps: readonly Step[],
  { step, write, subject }: Pick<Conflict, 'step' | 'write' | 'subject'>,
  serial: readonly SerialLog[],
): boolean {
  const isRepeated = listLaterSteps(steps, step.call, step.at).some(
    ({ text, writes }) => writes.includes(subject) && maskIds(text) === maskIds(write.text),
  )
  if (!isRepeated || !isSameRow(step, write)) return false
  const distances = serial.flatMap(({ log }) => {
    const [written, read] = [findCounterpart(steps, write, log), findCounterpart(steps, step, log)]
    return written && read ? log.indexOf(written) - log.indexOf(read) : []
  })
  return distances.length > 0 && distances.every((distance) => distance > 0)
}

/** Returns false if the serial runs show that a call sends the same operations after a read, whether or not `rival` has run before it. */
function mayAffectLaterSteps(steps: readonly Step[], read: Step, rival: string, serial: readonly SerialLog[]): boolean {
  const formatRest = (log: readonly RaceLogEntry[], from: RaceLogEntry): string =>
    log
      .slice(log.indexOf(from) + 1)
      .flatMap((entry) => (entry.call !== read.call || entry.replyTo !== undefined || isWake(entry) ? [] : entry.text))
      .join('\n')
  const dependencies = compareSwappedOrders(steps, read, rival, serial, formatRest)
  const isAbridged = formatRest(steps, read).includes('…')
  return isAbridged || dependencies.length === 0 || dependencies.some(({ missesChange, seesChange }) => missesChange || seesChange)
}

/** Returns the entry of a serial run that corresponds to a step. */
function findCounterpart(steps: readonly Step[], step: Step, log: readonly RaceLogEntry[]): RaceLogEntry | undefined {
  const template = maskIds(step.text)
  const isAlike = ({ call, text }: RaceLogEntry): boolean => call === step.call && maskIds(text) === template
  return log.filter(isAlike)[steps.filter(isAlike).indexOf(step)]
}

/**
 * Compares a step with its counterparts in each pair of serial orders that differ only by swapping its call with `rival`.
 * @param format returns the text to compare
 */
function compareSwappedOrders(
  steps: readonly Step[],
  step: Step,
  rival: string,
  serial: readonly SerialLog[],
  format: (log: readonly RaceLogEntry[], entry: RaceLogEntry) => string,
): Dependency[] {
  return serial.flatMap(({ order, log }): Dependency[] => {
    const position = order.indexOf(step.call)
    if (position < 0 || order[position + 1] !== rival) return []
    const swapped = order.toSpliced(position, 2, rival, step.call)
    const other = serial.find((one) => one.order.every((name, i) => name === swapped[i]))?.log ?? []
    const [before, after] = [findCounterpart(steps, step, log), findCounterpart(steps, step, other)]
    return before && after ? [compareTexts(format(steps, step), format(log, before), format(other, after))] : []
  })
}

/** Returns how a step's result depends on `rival`, or `undefined` if the serial runs lack the step. */
function findDependency(steps: readonly Step[], step: Step, rival: string, serial: readonly SerialLog[]): Dependency | undefined {
  const dependencies = compareSwappedOrders(steps, step, rival, serial, (_, { result = '' }) => result)
  if (dependencies.length === 0) return undefined
  return { missesChange: dependencies.some((one) => one.missesChange), seesChange: dependencies.some((one) => one.seesChange) }
}

/** Compares three texts word by word. A word with digits that differs in all of them counts as generated. */
function compareTexts(...texts: [actual: string, before: string, after: string]): Dependency {
  const all = texts.map((text): string[] => maskTimes(text).match(/[\p{L}\w.+/-]+/gu) ?? [])
  const [actual = [], before = [], after = []] = all
  const isGenerated = (i: number): boolean => new Set(all.map((words) => words[i])).size === 3 && /\d|.{16}/.test(actual[i] as string)
  const differs = (words: readonly string[]): boolean =>
    words.length !== actual.length || words.some((word, i) => word !== actual[i] && !isGenerated(i))
  return { missesChange: differs(after), seesChange: differs(before) }
}

/** Returns the data that a step uses and a write changes. Functions are related by their names and arguments. */
function findSubject(step: Step, write: Step): string | undefined {
  if (step.kind !== 'function') return findShared([...step.reads, ...step.writes], write.writes)
  return write.writes.length > 0 && write.text !== step.text && measureAffinity(step, write) > 0 ? step.text : undefined
}

/** Returns whether two steps on the same data seem to use the same part of it. A step that names no value uses all of it. */
function isSameRow(step: Step, write: Step): boolean {
  const [keys, others] = [step.operands.keys, write.operands.keys]
  return keys.length === 0 || others.length === 0 || findShared([...keys, ...(step.returned?.keys ?? [])], others) !== undefined
}

/** Weighs the signs that a write changes what a step uses: above all the row, and then shared values, columns and words of names. */
function measureAffinity(step: Step, write: Step): number {
  const count = (some: readonly string[], others: readonly string[]): number => new Set(some.filter((one) => others.includes(one))).size
  const values = 2 * count(step.operands.values, write.operands.values)
  if (step.kind === 'function')
    return values + 3 * (count(step.request?.nameWords ?? [], write.request?.nameWords ?? []) + Number(isSetter(write)))
  if (step.kind !== 'table') return 0
  const { names, values: returned } = step.returned ?? noOperands
  return 100 * Number(isSameRow(step, write)) + values + count(names, write.operands.names) + count(returned, write.operands.values)
}

function isInsert({ request }: Step): boolean {
  return request?.isInsert === true
}

function isSetter({ request }: Step): boolean {
  return (request?.nameWords ?? []).some((word) => /^(set|put|save|write|update|insert|create|add|delete|remove)$/.test(word))
}

function maskIds(text: string): string {
  return text.replace(/[\w-]+/g, (word) => (/\d/.test(word) ? '#' : word))
}

function maskTimes(text: string): string {
  return text.replace(/\d{4}-\d\d-\d\d[T ][\d:.]+|\b\d{10}(\d{3})?\b/g, 'time')
}

function findShared(some: readonly string[], others: readonly string[]): string | undefined {
  return some.find((name) => others.includes(name))
}

function listLaterSteps(steps: readonly Step[], call: string, after: number): Step[] {
  return steps.slice(after).filter((step) => step.call === call)
}

/** Returns a clause such as `ann read coupons at step 1`. */
function describeStep(step: Step, subject?: string, isRead: boolean = step.committedAt === undefined): string {
  const name = subject ?? (step.kind === 'url' ? undefined : (isRead ? step.reads : step.writes)[0])
  const verb = step.kind === 'function' ? 'called' : name === undefined ? 'sent' : isRead ? 'read' : 'changed'
  return `${step.call} ${verb} ${clip(name ?? step.text, maxSubjectWidth)} at step ${step.at}`
}
