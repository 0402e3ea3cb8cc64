/** Schedules of client operations and faults, and the anomalies that they provoke. */
import type { HistoryEvent, Value } from '../../../properties/index.ts'

export interface SystemStep {
  /** The name of the adapter's function, or of a step that the kind of system interprets itself. */
  readonly operation: string
  /** Absent for a fault. */
  readonly client?: string
  readonly node?: number
  /** Set on a recorded read if its node was the current primary. */
  readonly isAtPrimary?: boolean
  readonly key?: string
  readonly value?: number
  /** For `cut`: the groups of nodes that stay connected. Every other link is cut. */
  readonly groups?: readonly (readonly number[])[]
  /** Whether the next step starts at the same moment. */
  readonly overlapsNext?: boolean
  /** The 1-based number of the trace's step. */
  readonly of?: number
  /** The result of a read in the model, if it is known. */
  readonly predicted?: number | null
}

export interface SystemSchedule {
  readonly steps: readonly SystemStep[]
  /** For a store: the keys that exist at the start. */
  readonly existingKeys?: readonly string[]
  /** For a lock: the number of microtasks between the starts of overlapping steps. */
  readonly stagger?: number
  /** For a replica set: its size. */
  readonly nodes?: number
}

export interface KnownAnomaly {
  readonly name: string
  /** The weakest guarantee that forbids it. */
  readonly violates: string
  /** The schedules that may provoke it, the most likely first. None needs a hook that the first does not. */
  readonly schedules: readonly SystemSchedule[]
}

/** What the clients saw in one run. */
export interface Observation {
  readonly history: readonly HistoryEvent<Value>[]
  /** Describes a violation of the guarantee, or returns null. Sound for a run that was cut short. */
  findViolation(guarantee: string): string | null
}

/** A schedule without contention, in which a working system refuses nothing. Without it, a broken adapter would prevent every anomaly. */
export interface Control {
  /** The hook that it tests, or null for the required operations. */
  readonly hook: string | null
  readonly schedule: SystemSchedule
}
