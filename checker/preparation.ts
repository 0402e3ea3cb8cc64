/** Applies the limits of a check to the work before its search: compiling the model and evaluating its constants. */
import { memoryUsage } from 'node:process'
import { type HaltReason, recoverLimit, runHaltable } from '../core/halt.ts'
import type { Model } from './language/model.ts'
import { selectConstants } from './language/select-constants.ts'
import { summarizeCheck } from './search/caveats.ts'
import type { CheckResult } from './search/result.ts'
import type { CheckOptions } from './strategies/check-options.ts'
import { limits } from './strategies/limits.ts'

/** The time that a preparation may take without counting against the time limit. Within it, only an interruption stops the work. */
const graceMs = 400

/**
 * Runs `prepare` within the limits of a check.
 * @returns its value and the options with the remaining time, or the inconclusive result of the check if a limit was reached
 */
export function prepareWithinLimits<T>(
  model: Model,
  options: CheckOptions,
  prepare: () => T,
): { readonly value: T; readonly options: CheckOptions } | { readonly result: CheckResult } {
  const { exceeded, clock, pollIntervalMs } = limits(options)
  const started = clock.now()
  const overdueMs = (): number => clock.now() - started - graceMs
  const check = (): HaltReason | null => (overdueMs() >= 0 || options.signal?.aborted ? exceeded() : null)
  try {
    const value = runHaltable({ exceeded: check, clock, pollIntervalMs }, prepare)
    const { timeMs } = options
    const spentMs = overdueMs()
    return { value, options: timeMs === undefined || spentMs <= 0 ? options : { ...options, timeMs: Math.max(1, timeMs - spentMs) } }
  } catch (error) {
    return { result: createUnstartedResult(model, options, recoverLimit(error), (clock.now() - started) / 1000) }
  }
}

/** Returns the result of a check that reached a limit before its first state. Its actions and properties may be unknown, so it lists none. */
function createUnstartedResult(model: Model, options: CheckOptions, limit: HaltReason, seconds: number): CheckResult {
  const { bugs = [], fairness = true, strategy = 'bfs', seed = null, witness = null } = options
  return summarizeCheck({
    model: model.name,
    constants: selectConstants(model, options).values,
    bugs,
    fairness,
    strategy,
    seed,
    witness,
    verdict: 'inconclusive',
    limit,
    distinct: 0,
    symmetry: null,
    unreduced: null,
    alikeBy: null,
    generated: 0,
    depth: 0,
    levels: [],
    terminal: 0,
    outside: 0,
    walks: null,
    workers: 1,
    seconds,
    statesPerSecond: 0,
    bytesPerState: 0,
    stateBytes: 0,
    memoryBytes: memoryUsage.rss(),
    memoBytes: 0,
    graphBytes: 0,
    modelRuns: 0,
    actions: {},
    properties: {},
    ineffective: [],
    unasked: [],
    misspelt: [],
    growing: [],
    unchecked: [],
    reason: null,
    violations: [],
    slots: {},
    guarantee: null,
    gaps: [],
    warnings: ['The search did not start: the check was still compiling the model, or evaluating its constants or initial states.'],
    untested: [],
  })
}
