/**
 * A procedure for a key whose puts name the version that they expect and increment it. Versions fix the order of the successful puts, so
 * only the time at which each version begins is open. A time `t` is the moment just after event `t`; infinity means never.
 *
 * - A version begins during a put that expects its predecessor and writes the value that its reads returned.
 * - A read of version `v` requires that `v` begins before the read returns, and `v + 1` after its call.
 * - A refused put that expects `v` requires that `v` begins after its call, or `v + 1` before it returns.
 *
 * The pointwise minimum of two solutions is a solution. The procedure therefore starts with the earliest times and delays a version only if
 * a constraint forces it. It ends with the least solution, or with a version that begins after its deadline.
 */
import { joinWithAnd } from '../../../core/text/quantities.ts'
import { equal, isList, showValue, type Value } from '../../../core/value.ts'
import type { DecisionProcedure, MonitorDecision, Operation } from '../../spec.ts'
import { isMissingResult, isZeroValue, parseVersioned, parseVersionedResult, type VersionedValue } from '../../specs/versioned-values.ts'
import { describeOutcome, lastToReturn } from './wording.ts'

const never = Number.POSITIVE_INFINITY

/** A linked list of the operations that force a delay. */
interface Cause {
  readonly operations: readonly Operation[]
  readonly earlier: Cause | null
}

interface Version {
  /** The puts that may have created the version, in invocation order. */
  writers: Operation[]
  /** The put that is known to have created the version. */
  creator: Operation | null
  readonly reads: Operation[]
  /** The puts that expected this version, and were refused unless they created the next version. */
  readonly refusals: Operation[]
  /** Among the operations that prove that the version began, the one that returns first. */
  deadline: Operation | null
  start: number
  cause: Cause | null
}

export const versionOrder: DecisionProcedure = {
  name: 'puts in version order',
  judge(operations, initial) {
    const first = isList(initial) ? Number(initial[1]) : 0
    const versions = new Map<number, Version>()
    /** The operations that are legal in every state. */
    const free: Operation[] = []
    if (!operations.every(isSupported)) return { verdict: 'inapplicable', reason: 'a delete or an unconditional put may set any version' }
    versionAt(versions, first)
    for (const operation of operations) {
      const conflict = isRead(operation)
        ? addRead(operation, versions, first, initial, free)
        : addPut(operation, versions, first, initial, free)
      if (conflict !== null) return conflict
    }
    return schedule(versions, first) ?? { verdict: 'holds', order: linearize(versions, first, free) }
  },
}

function isRead({ f }: Operation): boolean {
  return f === 'get' || f === 'read'
}

function isSupported(operation: Operation): boolean {
  if (isRead(operation)) return operation.completion !== 'fail'
  const expected = parseVersioned(operation.input)?.[1]
  return operation.f !== 'delete' && typeof expected === 'number' && expected >= 0
}

function versionAt(versions: Map<number, Version>, number: number): Version {
  let version = versions.get(number)
  if (version === undefined) {
    version = { writers: [], creator: null, reads: [], refusals: [], deadline: null, start: Number.NEGATIVE_INFINITY, cause: null }
    versions.set(number, version)
  }
  return version
}

function valueIn(found: Value | undefined): Value {
  return parseVersioned(found ?? null)?.[0] ?? null
}

function addDeadline(version: Version, operation: Operation): void {
  if (version.deadline === null || operation.return < version.deadline.return) version.deadline = operation
}

function addRead(
  read: Operation,
  versions: Map<number, Version>,
  first: number,
  initial: Value,
  free: Operation[],
): MonitorDecision | null {
  const { output } = read
  if (output === undefined) {
    if (read.completion === 'ok') free.push(read)
    return null
  }
  const isMissing = isMissingResult(output)
  const [value, number] = isMissing ? [null, 0] : (parseVersioned(output) as readonly [Value, number])
  const isInitial = initial === null ? isZeroValue(value) : !isMissing && equal(value, valueIn(initial))
  if (number < first || (number === first && !isInitial)) return contradictsInitial(read, initial)
  const version = versionAt(versions, number)
  const [other] = version.reads
  if (number > first && other !== undefined && !equal(valueIn(other.output), value))
    return violation([other, read], `two values for version ${number}: ${describeOutcome(other)}, but ${describeOutcome(read)}`)
  version.reads.push(read)
  addDeadline(version, read)
  return null
}

function addPut(put: Operation, versions: Map<number, Version>, first: number, initial: Value, free: Operation[]): MonitorDecision | null {
  const expected = (parseVersioned(put.input) as VersionedValue)[1] as number
  const result = parseVersionedResult(put)
  if (result?.kind === 'missing') {
    if (initial !== null) return contradictsInitial(put, initial)
    if (expected === 0) return violation([put], `${describeOutcome(put)}, but a put that expects version 0 creates a missing key`)
    versionAt(versions, first).reads.push(put)
  } else if (result?.kind === 'applied') {
    if (expected < first) return contradictsInitial(put, initial)
    if (result.version !== null && result.version !== expected + 1)
      return violation([put], `wrong version: ${describeOutcome(put)}, but the version after ${expected} is ${expected + 1}`)
    const next = versionAt(versions, expected + 1)
    if (next.creator !== null)
      return violation(
        [next.creator, put],
        `lost update: two puts that expect version ${expected} succeeded: ${describeOutcome(next.creator, 'ok')}, and ${describeOutcome(put, 'ok')}`,
      )
    next.creator = put
    addDeadline(next, put)
  } else if (expected < first) {
    if (put.return !== never) free.push(put)
  } else {
    if (put.return !== never) versionAt(versions, expected).refusals.push(put)
    if (result?.kind === 'either') versionAt(versions, expected + 1).writers.push(put)
  }
  return null
}

/** Computes the earliest start of every version. Returns null if all of them meet their deadlines. */
function schedule(versions: Map<number, Version>, first: number): MonitorDecision | null {
  // A version that only refusals mention never begins, but their constraints refer to it.
  for (const [number, { refusals }] of [...versions]) if (refusals.length > 0) versionAt(versions, number + 1)
  const pending: number[] = []
  const delay = (number: number, time: number, operations: readonly Operation[], earlier: Cause | null): void => {
    const version = versions.get(number)
    if (version === undefined || version.start >= time) return
    version.start = time
    version.cause = operations.length === 0 ? earlier : { operations, earlier }
    pending.push(number)
  }
  const numbers = [...versions.keys()].sort((a, b) => a - b)
  for (const number of numbers) {
    const version = versions.get(number) as Version
    const [read] = version.reads
    const writers = version.creator === null ? version.writers : [version.creator]
    version.writers = read === undefined ? writers : writers.filter(({ input }) => equal(valueIn(input), valueIn(read.output)))
  }
  for (const number of numbers) {
    if (number === first) continue
    const before = versions.get(number - 1)
    const last = before?.reads.at(-1)
    if (before === undefined) delay(number, never, [], null)
    else if (last !== undefined) delay(number, last.call, [last], null)
    if (pending.length === 0) pending.push(number)
    for (let at = pending.pop(); at !== undefined; at = pending.pop()) {
      const version = versions.get(at) as Version
      if (at === first) return refutation(at, version, first)
      const writer = findWriter(version)
      const start = Math.max(version.start, writer?.call ?? never)
      if (start > version.start) {
        const reads = version.reads.slice(0, 1)
        const passed = version.writers.filter((put) => put.return <= version.start)
        const operations = [...reads, ...passed, ...((writer ?? version.creator) ? [(writer ?? version.creator) as Operation] : [])]
        version.cause = { operations, earlier: passed.length > 0 ? version.cause : null }
        version.start = start
      }
      if (version.deadline !== null && start >= version.deadline.return) return refutation(at, version, first)
      // Later versions are visited in turn, so the delay is passed on one step at a time.
      const next = versions.get(at + 1)
      if (at < number) delay(at + 1, start, [], version.cause)
      else if (next !== undefined && next.start < start) Object.assign(next, { start, cause: version.cause })
      const refusal = versions.get(at - 1)?.refusals.findLast((put) => put.return <= start)
      if (refusal !== undefined) delay(at - 1, refusal.call, [refusal], version.cause)
    }
  }
  return null
}

/** Returns the earliest put that can create the version at its start or later. */
function findWriter({ writers, start }: Version): Operation | undefined {
  return writers.find((put) => put.return > start)
}

function linearize(versions: ReadonlyMap<number, Version>, first: number, free: readonly Operation[]): Operation[] {
  /**
   * The operations with their linearization points. Among operations at one time, `phase` is `v` for the put that creates version `v`, and
   * `v + 0.5` for those that observe it.
   */
  const placed = free.map((operation) => ({ operation, time: operation.call, phase: first }))
  for (const [number, version] of versions) {
    const { start } = version
    const writer = number === first ? undefined : findWriter(version)
    if (writer !== undefined) placed.push({ operation: writer, time: start, phase: number })
    for (const operation of version.reads) placed.push({ operation, time: Math.max(operation.call, start), phase: number + 0.5 })
    const next = versions.get(number + 1)
    const successor = next === undefined ? undefined : findWriter(next)
    for (const operation of version.refusals) {
      if (operation === successor) continue
      if (start >= operation.call) placed.push({ operation, time: operation.call, phase: number - 0.5 })
      else placed.push({ operation, time: Math.max(operation.call, next?.start ?? never), phase: number + 1.5 })
    }
  }
  return placed.sort((a, b) => a.time - b.time || a.phase - b.phase).map(({ operation }) => operation)
}

/** Explains why a version cannot begin in time, or why the initial version would have to begin late. */
function refutation(number: number, { deadline, cause, start, writers, creator, reads }: Version, first: number): MonitorDecision {
  const causes = new Set<Operation>()
  for (let link = cause; link !== null; link = link.earlier) for (const operation of link.operations) causes.add(operation)
  const describeAll = (operations: readonly Operation[]): string =>
    joinWithAnd([...operations.slice(0, 4).map((one) => describeOutcome(one, 'nothing')), ...(operations.length > 4 ? ['others'] : [])])
  if (number === first || deadline === null)
    return violation([...causes], `wrong refusal: the key still had version ${number} when a put expected it: ${describeAll([...causes])}`)
  const others = [...causes].filter((operation) => operation !== deadline)
  const [read] = reads
  const core = [deadline, ...others]
  if (writers.length === 0 && creator !== null && read !== undefined)
    return violation([creator, read], `wrong value for version ${number}: ${describeAll([creator, read])}`)
  if (start === never && others.length === 0)
    return violation(core, `unexplained version: ${describeAll([deadline])}, but no sequence of puts creates that value and version`)
  return violation(core, `version ${number} had begun when ${describeAll([deadline])}, which contradicts that ${describeAll(others)}`)
}

function contradictsInitial(operation: Operation, initial: Value): MonitorDecision {
  const start = initial === null ? 'missing, with version 0' : `as ${showValue(initial)}`
  return violation([operation], `${describeOutcome(operation, 'nothing')}, but the key started ${start}; --initial sets another start`)
}

function violation(core: readonly Operation[], sentence: string): MonitorDecision {
  return { verdict: 'violated', core: [...core].sort((a, b) => a.id - b.id), failing: lastToReturn(core), sentence }
}
