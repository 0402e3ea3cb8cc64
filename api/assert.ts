/**
 * Assertions about models, implementations, databases and recorded histories, for any test runner. Each throws Node's `AssertionError` if
 * it finds a counterexample, and also if it decides nothing, for example because a limit stopped it.
 *
 * @example
 * import { assertBreaks, assertHolds } from 'counterpoint/assert'
 * import { raft } from 'counterpoint/models'
 *
 * assertHolds(raft, { constants: { servers: 2 } })
 * assertBreaks(raft, 'electionSafety', { bugs: ['vote-not-persisted'] })
 * @module
 */
import { AssertionError } from 'node:assert'
import type { Model, ModelNames } from '../checker/index.ts'
import type { KnownName, WithKnownNames } from '../checker/internal.ts'
import type { DatabaseCheckOptions } from '../databases/check-database.ts'
import type { ConsistencyLevel, ConsistencyOptions } from '../histories/verdicts/consistency.ts'
import type { InvariantOptions } from '../histories/verdicts/invariant.ts'
import type { IsolationMatcherOptions } from '../histories/verdicts/isolation.ts'
import type { EventList } from '../properties/history.ts'
import type { History, IsolationLevel, Spec, Value, WorkloadName } from '../properties/index.ts'
import { listCallerFiles } from '../runtime/caller-files.ts'
import type { FuzzOptions } from '../traces/fuzz/fuzz.ts'
import type { Target } from '../traces/replay/target.ts'
import type { LogEvent } from '../traces/validation/log.ts'
import type { ValidateOptions } from '../traces/validation/validate.ts'
import {
  type AssertionOutcome,
  evaluateBreaks,
  evaluateConforms,
  evaluateConsistency,
  evaluateDatabase,
  evaluateExplainedBy,
  evaluateHolds,
  evaluateInvariant,
  evaluateIsolation,
  type ModelAssertionOptions,
} from './assertions/evaluate.ts'
import type { ClusterTargetOptions } from './clusters/targets.ts'

export type { ConsistencyLevel, ConsistencyOptions } from '../histories/verdicts/consistency.ts'
export type { InvariantOptions } from '../histories/verdicts/invariant.ts'
export type { IsolationMatcherOptions } from '../histories/verdicts/isolation.ts'

/** A history, or the recorder that holds it. */
export type HistoryOrRecorder = History | { readonly history: History }

/**
 * Asserts that every property of the model holds. With `requireExhaustive: false`, an accepted sample passes too.
 *
 * @example
 * assertHolds(raft, { constants: { servers: 2 } })
 */
export function assertHolds<Names extends ModelNames, C extends string, P extends string, B extends string>(
  model: Model<Names>,
  options?: WithKnownNames<ModelAssertionOptions, Names, C, P, B>,
): void
export function assertHolds(model: Model, options?: ModelAssertionOptions): void {
  requirePass(assertHolds, evaluateHolds(false, model, options))
}

/**
 * Asserts that the model violates the named property.
 *
 * @example
 * assertBreaks(raft, 'electionSafety', { bugs: ['vote-not-persisted'] })
 */
export function assertBreaks<Names extends ModelNames, C extends string, P extends string, B extends string>(
  model: Model<Names>,
  property: KnownName<P, Names['property']>,
  options?: WithKnownNames<ModelAssertionOptions, Names, C, P, B>,
): void
export function assertBreaks(model: Model, property: string, options?: ModelAssertionOptions): void {
  requirePass(assertBreaks, evaluateBreaks(false, model, property, options))
}

/**
 * Asserts that a path of the model matches the events logged by a real run.
 *
 * @example
 * assertExplainedBy(log, raft, { hidden: ['receive'] })
 */
export function assertExplainedBy<Names extends ModelNames, C extends string, B extends string>(
  log: readonly LogEvent[],
  model: Model<Names>,
  options?: WithKnownNames<ValidateOptions, Names, C, never, B>,
): void
export function assertExplainedBy(log: readonly LogEvent[], model: Model, options?: ValidateOptions): void {
  requirePass(assertExplainedBy, evaluateExplainedBy(false, log, model, options))
}

/**
 * Asserts that an implementation, or the options of `checkCluster`, follow the model on the random walks of `fuzz`. Requires the peer dependency `fast-check`.
 *
 * @example
 * await assertConforms(lock, myLock, { runs: 200 })
 */
export async function assertConforms(model: Model, target: Target | ClusterTargetOptions, options?: FuzzOptions): Promise<void> {
  requirePass(assertConforms, await evaluateConforms(model, target, listCallerFiles(assertConforms, 1), options))
}

/**
 * Asserts that a database keeps its promises under the workloads of `checkDatabase`.
 * @param target the URL of a server, or `postgres`, `mariadb`, `mysql` or `redis` to start a private one
 *
 * @example
 * await assertDatabase('postgres', { transactions: 500 })
 */
export async function assertDatabase(target: string, options?: DatabaseCheckOptions): Promise<void> {
  requirePass(assertDatabase, await evaluateDatabase(target, options))
}

/**
 * Asserts that each operation appears to take effect at one moment between its call and its return.
 *
 * @example
 * assertLinearizable(record, register, { save: 'history.edn' })
 */
export function assertLinearizable<S extends Value>(
  recorded: HistoryOrRecorder | EventList,
  spec: Spec<S>,
  options?: ConsistencyOptions,
): void {
  requirePass(assertLinearizable, evaluateConsistency(false, recorded, 'linearizable', spec, options))
}

/**
 * Asserts that one total order, consistent with the order of each process, explains the operations.
 *
 * @example
 * assertSequentiallyConsistent(record, register)
 */
export function assertSequentiallyConsistent<S extends Value>(
  recorded: HistoryOrRecorder | EventList,
  spec: Spec<S>,
  options?: ConsistencyOptions,
): void {
  requirePass(assertSequentiallyConsistent, evaluateConsistency(false, recorded, 'sequential', spec, options))
}

/**
 * Asserts that the operations satisfy a consistency level.
 *
 * @example
 * assertConsistency(record, 'causal', register)
 */
export function assertConsistency<S extends Value>(
  recorded: HistoryOrRecorder | EventList,
  level: ConsistencyLevel,
  spec: Spec<S>,
  options?: ConsistencyOptions,
): void {
  requirePass(assertConsistency, evaluateConsistency(false, recorded, level, spec, options))
}

/**
 * Asserts that some serial order explains the transactions.
 *
 * @example
 * assertSerializable(transactions)
 */
export function assertSerializable(recorded: HistoryOrRecorder | EventList, options?: IsolationMatcherOptions): void {
  requirePass(assertSerializable, evaluateIsolation(false, recorded, 'serializable', options))
}

/**
 * Asserts that some serial order that respects real time explains the transactions.
 *
 * @example
 * assertStrictSerializable(transactions)
 */
export function assertStrictSerializable(recorded: HistoryOrRecorder | EventList, options?: IsolationMatcherOptions): void {
  requirePass(assertStrictSerializable, evaluateIsolation(false, recorded, 'strict-serializable', options))
}

/**
 * Asserts that each transaction read from a snapshot, and that no two concurrent writers of a key both committed.
 *
 * @example
 * assertSnapshotIsolated(transactions)
 */
export function assertSnapshotIsolated(recorded: HistoryOrRecorder | EventList, options?: IsolationMatcherOptions): void {
  requirePass(assertSnapshotIsolated, evaluateIsolation(false, recorded, 'snapshot-isolation', options))
}

/**
 * Asserts that the transactions satisfy an isolation level.
 *
 * @example
 * assertIsolation(transactions, 'read-committed')
 */
export function assertIsolation(recorded: HistoryOrRecorder | EventList, level: IsolationLevel, options?: IsolationMatcherOptions): void {
  requirePass(assertIsolation, evaluateIsolation(false, recorded, level, options))
}

/**
 * Asserts that the operations satisfy the invariant of a Jepsen workload, such as the constant total of a bank.
 *
 * @example
 * assertInvariant(record, 'bank', { total: 100 })
 */
export function assertInvariant<Name extends WorkloadName>(
  recorded: HistoryOrRecorder | EventList,
  workload: Name,
  options?: InvariantOptions<Name>,
): void {
  requirePass(assertInvariant, evaluateInvariant(false, recorded, workload, options))
}

/**
 * Throws if the outcome of an assertion is a failure.
 * @param assertion the function to omit from the stack trace, so that the trace starts in the test
 */
function requirePass(assertion: (...args: never[]) => unknown, { pass, message }: AssertionOutcome): void {
  if (!pass) throw new AssertionError({ message: message(), stackStartFn: assertion })
}
