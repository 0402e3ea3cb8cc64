/** Decides one consistency level for a list of operations. The rules in review/ then qualify this formal verdict. */

import { Budget, withinLimits } from '../core/budget.ts'
import type { SharedCheckOptions } from '../core/check-options.ts'
import { clock } from '../core/clock.ts'
import { HistoryError } from '../core/history-error.ts'
import { type LimitOptions, resolveLimits, withTimeLeft } from '../core/history-options.ts'
import { suggest } from '../core/names.ts'
import { plural } from '../core/text/quantities.ts'
import type { Value } from '../core/value.ts'
import { type ConsistencyResult, type Decision, noSessions, nothingChecked } from './decision.ts'
import { type LevelOptions, levels } from './levels/index.ts'
import { type LevelName, levelNames, sessionLevels } from './levels/names.ts'
import { type Assumptions, groupByKey, withBudget } from './levels/problem.ts'
import { hasSessionOrder } from './levels/session-order.ts'
import { checkLinearizable } from './linearizability/linearizable.ts'
import { checkWithObservedFlags } from './operation-fields.ts'
import { assignObjects, reportedKeyOf } from './partition.ts'
import { resolveInitialState } from './signature.ts'
import type { Operation, Spec } from './spec.ts'
import { SpecTimer } from './spec-call.ts'
import { resolveLockExpiry } from './specs/lock.ts'
import { checkWithUnknownArguments } from './unknown-arguments.ts'

/** The options of `verifyOperations`: the level to check, its parameters and the limits. */
export interface VerifyOperationsOptions extends LevelOptions, LimitOptions {
  /** One of `levelNames`; `linearizable` by default. */
  readonly level?: LevelName
  /** The algorithm for linearizability. `general` decides linearizability by search alone, without the polynomial-time procedures. */
  readonly algorithm?: 'auto' | 'general'
  /** Overrides the specification's initial state. */
  readonly initial?: Value
  /**
   * Selects the evidence for a violation: `small` minimizes the set of operations that show it, and `any` skips that work. The default is
   * `small`.
   */
  readonly evidence?: 'small' | 'any'
}

type LevelCheckOptions = VerifyOperationsOptions & { readonly assumptions?: Assumptions }

/** Describes a level's guarantee in one sentence, with a citation. */
export function describeLevel(level: LevelName): string {
  return level === 'linearizable'
    ? 'every operation appears to take effect at one moment between its invocation and its completion (Herlihy & Wing 1990)'
    : `${requireLevel(level).about} (${requireLevel(level).source})`
}

/** Checks operations in invocation order. The options must have been validated. */
export function checkLevel(
  operations: readonly Operation[],
  spec: Spec,
  options: LevelCheckOptions & SharedCheckOptions,
): ConsistencyResult {
  const resolved = resolveLockExpiry(spec, (name) => operations.some(({ f }) => f === name))
  return checkFromInitialStates(undefined, operations, resolved, options, createPoll(operations, options))
}

/** Unwinds a search whose signal is aborted. */
class Interrupted extends Error {}

/** Returns a function that reports progress, and throws `Interrupted` once the signal is aborted. */
function createPoll(operations: readonly Operation[], { onProgress, signal }: SharedCheckOptions): () => void {
  return () => {
    onProgress?.(`checking ${plural(operations.length, 'operation')}`)
    if (signal?.aborted) throw new Interrupted()
  }
}

/**
 * Like `checkLevel`, with initial states for individual keys.
 * @param starts the initial states by `keyName`. Only the non-local levels use them.
 * @param poll called before the search, and periodically during it
 */
export function checkFromInitialStates<S extends Value>(
  starts: ReadonlyMap<string, Value> | undefined,
  operations: readonly Operation[],
  given: Spec<S>,
  options: LevelCheckOptions,
  poll: () => void = () => {},
): ConsistencyResult {
  return checkWithObservedFlags(given as unknown as Spec, (spec, pollFlags) =>
    checkWithUnknownArguments(operations, spec, (known, spent) =>
      checkOperations(starts, assignObjects(known, spec), spec, withTimeLeft(options, spent), () => {
        pollFlags()
        poll()
      }),
    ),
  )
}

function checkOperations(
  starts: ReadonlyMap<string, Value> | undefined,
  operations: readonly Operation[],
  spec: Spec,
  options: LevelCheckOptions,
  poll: () => void,
): ConsistencyResult {
  const started = clock.now()
  const { level = 'linearizable' } = options
  const { decision: found, key, objects } = catchInterruption(level, () => decideLevel(operations, spec, level, options, starts, poll))
  const decision = found.verdict === 'holds' ? (findMissingOperations(operations, level) ?? found) : found
  return {
    model: spec.name,
    level,
    verdict: decision.verdict,
    operations: operations.length,
    objects: objects ?? groupByKey(operations).length,
    algorithm: decision.algorithm,
    seconds: (clock.now() - started) / 1000,
    ...(key === undefined ? {} : { key }),
    decision,
  }
}

/** Returns the decision that replaces a pass if the operations could not have violated the level. */
function findMissingOperations(operations: readonly Operation[], level: LevelName): Decision | undefined {
  if (operations.every(({ completion }) => completion === 'info')) return nothingChecked
  const isUntested = sessionLevels.includes(level) && !hasSessionOrder(operations)
  return isUntested ? noSessions : undefined
}

/** A decision, with the key of the object to which it refers. */
interface KeyedDecision {
  readonly decision: Decision
  readonly key?: Value | undefined
  /** The number of objects in the history, if the check has counted them. */
  readonly objects?: number
}

function catchInterruption(level: LevelName, decide: () => KeyedDecision): KeyedDecision {
  try {
    return decide()
  } catch (error) {
    if (!(error instanceof Interrupted)) throw error
    return { decision: { verdict: 'unknown', algorithm: level, limit: 'interrupted', reached: 'the check was interrupted' } }
  }
}

function decideLevel(
  operations: readonly Operation[],
  spec: Spec,
  level: LevelName,
  options: LevelCheckOptions,
  starts: ReadonlyMap<string, Value> | undefined,
  poll: () => void,
): KeyedDecision {
  poll()
  const { evidence = 'small' } = options
  const limits = resolveLimits(options)
  const initial = resolveInitialState(spec, options.initial)
  for (const object of spec.compareWatches === undefined ? [] : groupByKey(operations)) {
    const violation = spec.compareWatches?.(object, initial)
    if (violation) return { decision: { ...violation, algorithm: 'comparison of watches with revisions' }, key: object[0]?.key }
  }
  if (level === 'linearizable') return checkLinearizable(operations, spec, initial, new Budget(limits, poll), options)
  const { decide } = requireLevel(level)
  const problem = withBudget({ spec, operations, initial, limits, evidence, ...(starts && { starts }), ...options.assumptions }, poll)
  const timed = new SpecTimer(problem.budget).run(() => withinLimits(() => decide(problem, options)))
  const found = 'value' in timed ? timed.value : timed
  const decision: Decision =
    'value' in found ? found.value : { verdict: 'unknown', algorithm: level, ...found, reached: 'the check did not finish' }
  return { decision, ...(decision.verdict === 'violated' ? { key: reportedKeyOf(decision.failing) } : {}) }
}

function requireLevel(level: string): (typeof levels)[string] {
  const found = Object.hasOwn(levels, level) ? levels[level] : undefined
  if (found) return found
  throw new HistoryError('option', `unknown level "${level}"${suggest(level, levelNames)}`)
}
