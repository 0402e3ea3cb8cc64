/** The consistency checkers for recorded histories, and the sequential specifications that they use. */

// Histories of operations: `verify(history, register)`

export type { Limits } from '../core/history-options.ts'
export type { ConsistencyResult, Decision, Holds, Inapplicable, OracleVerdict, Unknown, Violated } from './decision.ts'
export { smallestStaleness } from './levels/bounded-staleness.ts'
export { smallestK } from './levels/k-atomic.ts'
export { type LevelName, levelNames } from './levels/names.ts'
export type { LevelOptions } from './levels/problem.ts'
export { LinearizabilityStream, type StreamOptions } from './linearizability/stream.ts'
export { witnessError } from './linearizability/witness.ts'
export {
  describeLevel,
  type VerifiedHistory,
  type VerifyOperationsOptions,
  type VerifyOptions,
  verify,
  verifyOperations,
} from './verify.ts'

// Built-in specifications, and the means to define others

export {
  type Access,
  type Addition,
  type Apply,
  type DecisionProcedure,
  defineSpec,
  isSpec,
  type MonitorDecision,
  type Outcome,
  type Precondition,
  type Spec,
  type SpecDefinition,
  type Widened,
  withInitialState,
} from './spec.ts'
export {
  bank,
  cache,
  casRegister,
  counter,
  deque,
  etcd,
  fencedLock,
  growing,
  growOnlySet,
  keyValue,
  lease,
  log,
  minPriorityQueue,
  multiRegister,
  mutex,
  ownedMutex,
  priorityQueue,
  queue,
  reentrantMutex,
  register,
  semaphore,
  set,
  specs,
  stack,
  swapKeyValue,
  taggedKeyValue,
  uniqueIds,
  versionedKeyValue,
  zookeeper,
} from './specs/index.ts'

// Histories of transactions: `verifyIsolation(tableOf(transactions))`

export { describeIsolationLevel, implies, isolationLevelOf, isolationLevels } from './isolation/lattice.ts'
export type { IsolationLevel } from './isolation/level.ts'
export type { IsolationResult, LevelReason, LevelResult } from './isolation/result.ts'
export { TableBuilder, type TransactionTableOptions, tableOf } from './isolation/table/table-builder.ts'
export type { Transaction, TransactionOperation, TransactionStatus } from './isolation/table/transaction.ts'
export type { TransactionTable } from './isolation/table/transaction-table.ts'
export { transactionsOf } from './isolation/table/transactions-of.ts'
export { type IsolationOptions, verifyIsolation } from './isolation/verify-isolation.ts'
export {
  type BankOptions,
  type CounterOptions,
  type SetOptions,
  verifyBank,
  verifyBroadcast,
  verifyCounter,
  verifyKafka,
  verifyLongFork,
  verifySet,
  type WorkloadDecision,
  type WorkloadFinding,
  type WorkloadName,
  type WorkloadOptions,
  workloads,
} from './isolation/workloads/index.ts'

// Isolation anomalies, as text and as graphs

export type { Anomaly, AnomalyName, CycleStep } from './isolation/anomaly.ts'
export { type AnomalyDocument, anomalyDocument } from './isolation/evidence/anomaly-document.ts'
export { cycleDot, cycleMermaid } from './isolation/evidence/draw-cycle.ts'
export {
  collectAnomalyEvidence,
  type Explanation,
  explainAnomaly,
  explanationText,
  type IsolationEvidence,
} from './isolation/evidence/explain.ts'
export { collectLevelEvidence } from './isolation/evidence/level-evidence.ts'
export { subHistory } from './isolation/evidence/sub-history.ts'
export type { ForcedOrder } from './isolation/weak-levels/weak-levels.ts'

// Events, operations and values

export { HistoryError, type HistoryErrorCode, isHistoryError } from '../core/history-error.ts'
export type { FailReading, Reading } from '../core/history-options.ts'
export { equal, keyOf, showValue, type Value } from '../core/value.ts'
export { type Completion, type History, type HistoryEvent, type HistoryOperation, operations } from './history.ts'
export { operationsOf } from './operation.ts'
export type { Operation } from './spec.ts'
