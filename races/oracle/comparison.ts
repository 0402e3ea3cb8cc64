/** Compares one run with the outcomes of the serial orders. The functions here run nothing, and change none of their arguments. */
import type { RaceExecution } from '../executor.ts'
import type { RaceFaultKind } from '../scheduler/faults.ts'
import type { RunCall } from '../scheduler/run.ts'
import type { RaceOutcome } from './outcome.ts'
import type { RaceOutcomePattern } from './outcome-pattern.ts'
import { isFailure, isRejection } from './refusal.ts'

/** The options of a search that affect the comparison. */
export interface ComparisonRules {
  /** The names of the calls, without `recover`. */
  readonly calls: readonly string[]
  /** Whether `check` judges the data, so that the serial orders only show which errors are normal. */
  readonly hasCheck: boolean
  /** Whether a call that a fault has broken is retried. */
  readonly retries: boolean
  /** Whether the results of successful calls may differ. */
  readonly ignoresResults: boolean
}

/** The outcomes of the runs of one serial order in which the same keys expire at the same points. */
export interface SerialReference {
  /** The names of the calls in order, without those that a busy reply has aborted or a fault has left undone. */
  readonly order: readonly string[]
  /** Whether a key expires between the calls. */
  readonly hasExpiry: boolean
  readonly patterns: readonly RaceOutcomePattern[]
}

/** The parts of a `RaceExecution` that the comparison reads. */
export interface ComparedExecution extends Omit<RaceExecution, 'run' | 'replay'> {
  readonly run: {
    /** The calls in the order of `ComparisonRules.calls`, followed by `recover`. */
    readonly calls: readonly Pick<RunCall, 'name' | 'outcome'>[]
    readonly fault: { readonly kind: RaceFaultKind; readonly call: Pick<RunCall, 'name'> } | undefined
    readonly hasExpiredKey: boolean
    readonly serverErrors: readonly string[]
  }
}

/** The way in which a run departs from the serial orders. */
export type SerialViolation = {
  /** Whether only results differ, while the data is right. */
  readonly isMinor?: boolean
} & (
  | { readonly kind: 'stuck'; readonly calls: readonly string[] }
  | { readonly kind: 'threw'; readonly call: string; readonly cause: unknown }
  | { readonly kind: 'check'; readonly message: string; readonly cause: unknown }
  | { readonly kind: 'outcome' }
)

/** The verdict on a run, and the facts that a report notes about it. */
export interface Comparison {
  /** The way in which the run differs from the serial orders, or `null` if the run is acceptable. */
  readonly violation: SerialViolation | null
  /** The calls that an acceptable run refuses in other words than the serial orders do. */
  readonly reworded: readonly string[]
  /** The patterns that the run was assumed to match, because there were too many ways to pair their rows. */
  readonly assumed: readonly RaceOutcomePattern[]
}

/**
 * Decides whether a run is acceptable. Without `check`, its data and effects must match a serial outcome, and so must each result that
 * no rule excuses. With `check`, that must pass, and each error that it has not read must be excused or occur in a serial order.
 */
export function compareExecution(execution: ComparedExecution, serial: readonly SerialReference[], rules: ComparisonRules): Comparison {
  const { run, outcome, stuck, checkFailure, inspected } = execution
  const assumed: RaceOutcomePattern[] = []
  const reject = (violation: SerialViolation): Comparison => ({ violation, reworded: [], assumed })
  if (stuck.length > 0) return reject({ kind: 'stuck', calls: stuck })

  const omittable = listOmittable(execution, rules)
  // An expiry counts only if the run has one too. Otherwise a lost update of a counter would pass for the expiry of its key.
  const patterns = selectPatterns(serial, rules.calls, run.hasExpiredKey, omittable)
  const mayDiffer = createResultExcuse(execution, omittable, rules)
  const hasResult = (name: string, pattern: RaceOutcomePattern): boolean => pattern.hasResult(outcome.results[name] ?? null, outcome.clock)
  const matches = (pattern: RaceOutcomePattern, ignores: (name: string) => boolean): boolean => {
    const verdict = pattern.matches(outcome, ignores)
    if (verdict === 'assumed') assumed.push(pattern)
    return verdict !== false
  }
  const isReworded = (name: string): boolean =>
    findBrokenCall(execution) === undefined &&
    // A conflict that no serial order refuses has no wording to differ from.
    (!omittable.includes(name) || patterns.some((pattern) => isRejection(pattern.outcome.results[name]))) &&
    !patterns.some((pattern) => hasResult(name, pattern))
  const accept = (refused: readonly string[]): Comparison => ({ violation: null, reworded: refused.filter(isReworded), assumed })

  if (!rules.hasCheck && patterns.some((pattern) => matches(pattern, (name) => mayDiffer(name, pattern.outcome))))
    return accept(Object.keys(outcome.results).filter((name) => isRejection(outcome.results[name])))

  const errors = run.calls.filter((call) => call.outcome?.isError)
  const unexpected = errors.filter(({ name }) => !patterns.some((pattern) => mayDiffer(name, pattern.outcome) || hasResult(name, pattern)))
  const isMinor = rules.hasCheck
    ? checkFailure === null
    : patterns.some((pattern) => hasState(pattern.outcome) && matches(pattern, () => true))
  // An unexpected error usually explains a failed check too.
  const thrown = checkFailure === null ? unexpected.find(({ name }) => !inspected.has(name)) : unexpected[0]
  if (thrown !== undefined) return reject({ kind: 'threw', call: thrown.name, cause: thrown.outcome?.value, isMinor })
  if (checkFailure !== null) return reject({ kind: 'check', ...checkFailure })
  if (!rules.hasCheck) return reject({ kind: 'outcome', isMinor })
  return accept(errors.map(({ name }) => name).filter((name) => !inspected.has(name)))
}

/** Lists the calls that may count as not having run. A call that is retried after a fault must get through in the end. */
export function listOmittable(execution: ComparedExecution, { calls, retries }: ComparisonRules): string[] {
  const { run, conflicts, outcome, hasExhaustedRetries } = execution
  const interrupted = run.fault?.kind === 'crash' || run.fault?.kind === 'lostReply' ? run.fault.call.name : undefined
  const undone = retries ? undefined : interrupted
  const isRefused = (name: string): boolean => conflicts.includes(name) || isRejection(outcome.results[name])
  // A single conflict has a winner, which may then be refused for a reason of its own.
  const hasNoWinner = calls.every(isRefused) && (conflicts.length > 1 || calls.length === 1)
  // The interrupted attempt may have won the conflict, even if its retry is refused.
  if (interrupted === undefined && hasNoWinner) return []
  return calls.filter((name) => name === undone || (conflicts.includes(name) && !(name === interrupted && hasExhaustedRetries)))
}

/**
 * Lists the serial outcomes that a run may match.
 * @param omittable the calls that may be missing from the order
 */
export function selectPatterns(
  serial: readonly SerialReference[],
  calls: readonly string[],
  includesExpiries: boolean,
  omittable: readonly string[],
): RaceOutcomePattern[] {
  const required = calls.filter((name) => !omittable.includes(name))
  return serial
    .filter(({ order, hasExpiry }) => (includesExpiries || !hasExpiry) && required.every((name) => order.includes(name)))
    .flatMap(({ patterns }) => patterns)
}

/** Whether an outcome has any stored data, effect or observed value. */
export function hasState({ state }: RaceOutcome): boolean {
  return Object.keys(state).some((name) => name !== 'observed' || state[name] !== null)
}

/** Returns a test of whether the result of a call may differ from its result in a serial outcome. */
function createResultExcuse(
  execution: ComparedExecution,
  omittable: readonly string[],
  rules: ComparisonRules,
): (name: string, serial: RaceOutcome) => boolean {
  const { run, outcome, conflicts } = execution
  const broken = findBrokenCall(execution)
  const undone = rules.retries || run.fault?.kind === 'duplicate' ? undefined : broken
  const failed = listFailedCalls(execution, rules)
  return (name, serial) => {
    // With `check`, no order omits a call, and `check` decides whether the call has changed anything.
    if (name === undone || !(name in serial.results) || (rules.hasCheck && omittable.includes(name))) return true
    if (failed.includes(name)) return false
    if (broken !== undefined) return true
    return conflicts.includes(name) || isRejection(outcome.results[name]) ? isRejection(serial.results[name]) : rules.ignoresResults
  }
}

/**
 * Returns the call that a fault has caused to do part of its work twice, if any. The results then need not match a serial order, in which
 * each call runs once.
 */
function findBrokenCall({ run: { fault } }: ComparedExecution): string | undefined {
  return fault?.kind === 'replicaLag' ? undefined : fault?.call.name
}

/** Lists the calls that have failed in a way that the application did not intend. Any error of `recover` is such a failure. */
function listFailedCalls({ run, outcome, conflicts }: ComparedExecution, { calls }: ComparisonRules): string[] {
  return run.calls
    .filter(
      ({ name, outcome: result }) =>
        (!conflicts.includes(name) && isFailure(result?.value, outcome.results[name], run.serverErrors)) ||
        (result?.isError && !calls.includes(name)),
    )
    .map(({ name }) => name)
}
