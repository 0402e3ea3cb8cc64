/** The interface that stores, replica sets and locks implement for `SystemCheck`. */
import type { Gap } from '../../core/gaps.ts'
import type { Replay } from '../document/replay.ts'
import type { SystemExecution } from './execution.ts'
import type { Control, KnownAnomaly, Observation, ScheduleGenerator, SystemSchedule } from './schedule.ts'

/** A user's system, as one of the kinds that have a contract. An object serves one check, and may learn from its controls. */
export interface SystemKind {
  readonly guarantees: readonly string[]
  /** The operations and faults that steps may need, and that an adapter may lack. */
  readonly hooks: readonly string[]
  readonly controls: readonly Control[]
  /** The facts that the kind has learned about the system, as JSON data. A replay string restores them. */
  readonly profile?: object
  /** Lists the ways in which the adapter keeps schedules from showing an anomaly, as far as the controls have shown. */
  listGaps?(): readonly Gap[]
  listWarnings?(): readonly string[]
  implies(stronger: string, weaker: string): boolean
  listAnomalies(): readonly KnownAnomaly[]
  /**
   * Creates a source of random schedules.
   * @param hooks the optional operations and faults that the adapter has
   */
  createGenerator(hooks: readonly string[]): ScheduleGenerator
  /**
   * Converts a counterexample to schedules.
   * @throws UserError `bad-option` if clients cannot take the trace's steps or observe its property
   */
  planTrace(replayed: Replay): KnownAnomaly
  /** Starts an instance and takes the steps. Throws if the schedule cannot be completed. */
  run(schedule: SystemSchedule, execution: SystemExecution): Promise<void>
  observe(schedule: SystemSchedule, execution: SystemExecution): Observation
}
