/** Handles checks for which a history's times are insufficient: missing, in an ambiguous unit, or tied. */
import { clock } from '../../core/clock.ts'
import { createGap, type Gap } from '../../core/gaps.ts'
import { withTimeLeft } from '../../core/history-options.ts'
import { checkLevel } from '../../properties/check-level.ts'
import type { ConsistencyResult, History, LevelName, Operation, Spec, VerifyOperationsOptions } from '../../properties/index.ts'
import { finalStateLevels, sessionLevels } from '../../properties/levels/names.ts'
import type { HistoryFiles } from './history-files.ts'
import { openTiesReason, settleOpenTies } from './ties.ts'

/**
 * Checks operations at one level; the level does not apply if the times of the history cannot decide it.
 * @param history the events of the operations
 */
export function checkWithTimes(
  open: HistoryFiles,
  history: History,
  operations: readonly Operation[],
  spec: Spec,
  options: VerifyOperationsOptions,
): ConsistencyResult {
  const withoutVerdict = verdictIfTimesMissing(open, operations, spec, options)
  if (withoutVerdict !== null) return withoutVerdict
  const started = clock.now()
  const result = checkLevel(operations, spec, options)
  const { decision, level } = result
  if (decision.verdict !== 'violated' || !open.ties.hasOpenTies || !dependsOnRealTime(level, options.versions)) return result
  const elapsed = (): number => (clock.now() - started) / 1000
  const settled = settleOpenTies(history, open.ties.ordersClients, decision.failing?.process, (events) =>
    checkReordered(operations, events, spec, withTimeLeft({ ...options, evidence: 'any' }, elapsed())),
  )
  if (settled === 'open' && sessionLevels.includes(level)) {
    // A violation in causal order stands however the ties are resolved.
    const causal = checkLevel(operations, spec, withTimeLeft<VerifyOperationsOptions>({ ...options, versions: 'sequential' }, elapsed()))
    if (causal.verdict === 'violated') return causal
  }
  if (settled === 'open') return inapplicableVerdict(operations, spec, options, openTiesReason)
  return { ...(settled === 'confirmed' ? result : settled), seconds: elapsed() }
}

/** Checks the operations as if their events had come in another order. A witness refers to the original operations. */
function checkReordered(
  operations: readonly Operation[],
  events: History,
  spec: Spec,
  options: VerifyOperationsOptions,
): ConsistencyResult {
  const positions = new Int32Array(events.length)
  for (const [position, { index }] of events.entries()) positions[index] = position
  const nextCalls = findNextCalls(events)
  // A write that was not recorded has no call event, and an indeterminate operation has no return event.
  const moved = operations.map((original) => ({
    original,
    call: positions[original.call] ?? original.call,
    return: positions[original.return] ?? original.return,
    sessionReturn: Math.min(
      positions[original.return] ?? original.return,
      (nextCalls.get(original.call) ?? Number.POSITIVE_INFINITY) - 0.5,
    ),
  }))
  moved.sort((a, b) => a.call - b.call)
  const reordered = moved.map(({ original, ...interval }, id) => ({ ...original, ...interval, id }))
  const result = checkLevel(reordered, spec, options)
  const { decision } = result
  if (decision.verdict !== 'holds' || decision.witness === null) return result
  return {
    ...result,
    decision: { ...decision, witness: decision.witness.map((operation) => moved[operation.id]?.original ?? operation) },
  }
}

/** Maps the index of each invocation to the position of the next invocation of its process. */
function findNextCalls(events: History): ReadonlyMap<number, number> {
  const nextCalls = new Map<number, number>()
  const lastCalls = new Map<number | string, number>()
  for (const [position, { process, type, index }] of events.entries()) {
    if (type !== 'invoke') continue
    const last = lastCalls.get(process)
    if (last !== undefined) nextCalls.set(last, position)
    lastCalls.set(process, index)
  }
  return nextCalls
}

/** Returns an `inapplicable` verdict if the level or the specification needs times that the history lacks; otherwise null. */
export function verdictIfTimesMissing(
  open: HistoryFiles,
  operations: readonly Operation[],
  spec: Spec,
  options: VerifyOperationsOptions,
): ConsistencyResult | null {
  const reason = describeMissingTimes(open, operations, spec, options)
  return reason === null ? null : inapplicableVerdict(operations, spec, options, reason)
}

export function inapplicableVerdict(
  operations: readonly Operation[],
  spec: Spec,
  { level = 'linearizable' }: VerifyOperationsOptions,
  reason: string,
): ConsistencyResult {
  const algorithm = 'a look at the times'
  return {
    model: spec.name,
    level,
    verdict: 'inapplicable',
    operations: operations.length,
    objects: 0,
    algorithm,
    seconds: 0,
    decision: { verdict: 'inapplicable', algorithm, reason },
  }
}

/** Returns the options with causal order as the default if the history has no start times. */
export function withDefaultVersions(open: HistoryFiles, options: VerifyOperationsOptions): VerifyOperationsOptions {
  return open.timed ? options : { ...options, versions: options.versions ?? 'sequential' }
}

/** Returns the gap of a history, which has been read, whose clock is so coarse that it orders no two calls, or whose files share none. */
export function listOrderGaps({ found }: HistoryFiles): Gap[] {
  const { isOneTie, unaligned } = found()
  const remedy = 'Record them again with the default clock, or give all recorders one clock.'
  if (unaligned !== null) return [createGap('unordered-calls', { cause: unaligned, remedy })]
  const cause = 'All calls have the same timestamp, so none precedes a call of another client.'
  return isOneTie ? [createGap('unordered-calls', { cause })] : []
}

/** Returns the warning for a violation of a level that depends on real time, if the times may come from several clocks. */
export function describeSkew({ found }: HistoryFiles): string[] {
  const { severalClocks, unaligned } = found()
  if (severalClocks === null) return []
  return [`${unaligned ?? `The calls are ordered by their timestamps, but ${severalClocks}.`} Clock skew may explain the violation.`]
}

/** The levels that depend only on the order within each process. */
const processOrderLevels: readonly LevelName[] = ['sequential', 'causal', 'causal-convergence', 'pram']

export function dependsOnRealTime(level: LevelName, versions: VerifyOperationsOptions['versions']): boolean {
  return sessionLevels.includes(level) ? versions !== 'sequential' : !processOrderLevels.includes(level)
}

function describeMissingTimes(
  { times, found, timed }: HistoryFiles,
  operations: readonly Operation[],
  spec: Spec,
  { level = 'linearizable', k, deltaNs, quietNs = 0, versions }: VerifyOperationsOptions,
): string | null {
  if (!timed && versions === 'real-time' && sessionLevels.includes(level))
    return 'the history has only completions, so its writes cannot be ordered by real time; remove --versions'
  if (!timed && (spec.timed || dependsOnRealTime(level, versions)))
    return 'the history has only completions, so the start times of its operations are unknown; choose a level that needs no times, such as --level sequential'
  const isStaleness = level === 'bounded-staleness' && (deltaNs !== undefined || k === undefined)
  if (!spec.timed && !isStaleness && !(finalStateLevels.includes(level) && quietNs > 0)) return null
  // Without times, the staleness bound counts events. A bound larger than the history must be meant as a duration.
  if (isStaleness && deltaNs !== undefined && deltaNs > 2 * operations.length) {
    const timeless = found().findTimeless()
    if (timeless !== null) return timeless.message
  }
  const { doubtful } = times
  if (doubtful === null) return null
  return `its times may be nanoseconds, or ${doubtful} since 1970; choose with --time-unit ns or --time-unit ${doubtful}`
}
