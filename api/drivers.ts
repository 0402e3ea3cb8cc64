/**
 * Compares an implementation with a model: `fuzz` runs random walks on it, `replayOnTarget` runs one counterexample, and `validate` checks its
 * log. `defineSystem` replays known anomalies on a store, a replica set or a lock.
 * The functions with `Driver` or `Maelstrom` in their names test programs in any language.
 *
 * @example
 * import { fuzz, implementation, showFuzz } from 'counterpoint/drivers'
 * import { Counter } from './counter.ts'
 * import model from './counter-model.ts'
 *
 * const target = implementation<Counter, { count: number }>({
 *   name: 'my counter',
 *   model,
 *   start: () => new Counter(),
 *   actions: { add: (counter) => counter.add() },
 *   see: { real: (counter) => counter.value, model: (s) => s.count },
 * })
 * console.log(showFuzz(await fuzz(model, target)))
 * @module
 */

// Stores, replica sets and locks

export type {
  CommonSystemSpec,
  LockGuarantee,
  LockSpec,
  ReplicaGuarantee,
  ReplicaSession,
  ReplicaSetSpec,
  StoreSpec,
  SystemSpec,
} from '../traces/systems/contract.ts'
export { type DefinedSystem, defineSystem, type SystemCheckOptions } from '../traces/systems/define-system.ts'
export type { SystemCommand } from '../traces/systems/execution.ts'
export type { SystemResult } from '../traces/systems/show-system.ts'
export type { AnomalyResult } from '../traces/systems/system-check.ts'

// Fuzzing

export type { Divergence, FuzzOptions, FuzzProgress, FuzzResult } from '../traces/fuzz/fuzz.ts'
export { type ImplementationSpec, type ImplementationStep, implementation } from '../traces/fuzz/implementation.ts'
export { type FuzzTextOptions, showFuzz } from '../traces/fuzz/show-fuzz.ts'
export { fuzz } from './clusters/targets.ts'

// Replay

export { readTrace } from '../traces/document/read-trace.ts'
export type { RealVerdict } from '../traces/document/recorded-run.ts'
export { type Replay, replay } from '../traces/document/replay.ts'
export type { TargetReplayOptions } from '../traces/fuzz/walked-target.ts'
export {
  type QuorumAnswer,
  type QuorumOperation,
  type QuorumOptions,
  type QuorumReplica,
  QuorumRequest,
  type QuorumVersion,
} from '../traces/replay/quorum/quorum-request.ts'
export { type RealRun, replayOn } from '../traces/replay/replayer.ts'
export type { ReplayedStep, Scenario } from '../traces/replay/scenario.ts'
export { type RunTextOptions, showRun } from '../traces/replay/show-run.ts'
export { type OpenTarget, scenarioOf, type Target, type TargetOptions } from '../traces/replay/target.ts'
export { targetNamed, targets } from '../traces/targets/targets.ts'
export { replayOnTarget } from './clusters/targets.ts'

// Log validation

export type { Difference, Failure } from '../traces/validation/failure.ts'
export { type Log, type LogEvent, type LogHeader, readLog } from '../traces/validation/log.ts'
export { showValidation, type ValidationTextOptions } from '../traces/validation/show-validation.ts'
export { type ValidateOptions, type Validation, validate } from '../traces/validation/validate.ts'
export type { LogViolation } from '../traces/validation/violation.ts'

// Programs in any language

export { type DriverExplorerOptions, exploreDriver } from '../reports/explorer/index.ts'
export { checkDriver, type DriverCheckOptions } from '../traces/drivers/check-driver.ts'
export type { ComparedVariables } from '../traces/drivers/implementation/driver-adapter.ts'
export {
  type DriverFuzzOptions,
  type DriverFuzzResult,
  fuzzDriver,
  type ImplementationReplay,
  type ImplementationReplayOptions,
  replayOnImplementation,
} from '../traces/drivers/implementation/run-implementation.ts'
export { type DriverReplay, type DriverReplayOptions, replayOnDriver } from '../traces/drivers/replay-driver.ts'
export type { DriverCheckResult } from '../traces/drivers/session.ts'

// Maelstrom nodes

export { readSchedule, type ScheduleDocument, writeSchedule } from '../maelstrom/document.ts'
export { type MaelstromOptions, type MaelstromResult, type MaelstromRun, replayMaelstrom, runMaelstrom } from '../maelstrom/maelstrom.ts'
export { showMaelstrom } from '../maelstrom/show-maelstrom.ts'
