/** The two ways in which a model function reaches the state: tracked for the cache, or direct. */
import type { Reveal } from '../../core/json.ts'
import type { SlotAccess } from '../language/slots.ts'
import type { StateObject, StateShape } from '../language/state.ts'
import type { RecordedEffect } from './recorded-effect.ts'
import type { Tracker } from './tracking.ts'

/** The interface for state access during one run of a model function. `Tracker` documents the members. */
export interface StateAccess extends SlotAccess {
  readonly isWatching: boolean
  readonly isTouched: boolean
  readonly reveal: Reveal
  readonly locate: Tracker['locate']
  rollBack(): void
  write(): void
  finish(): RecordedEffect
  holds(value: object): boolean
  wrapArguments(args: readonly unknown[]): readonly unknown[]
}

/**
 * Access for a run whose result is not cached. If the run throws, for whatever reason, the engine repeats it with the tracker and reports
 * that result or error. An implementation may therefore give up on a case by throwing.
 */
export interface DirectAccess extends StateAccess {
  /** Starts a run. */
  begin(state: Int32Array): void
  /** Returns the state object for one call. */
  stateOf(shape: StateShape): StateObject
  /** Returns the state objects before and after a step, if the state vector holds both. */
  statesOfStep(shape: StateShape): readonly [StateObject, StateObject]
}
