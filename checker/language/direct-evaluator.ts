/**
 * Lets a front end evaluate actions and predicates on vectors of value IDs, without state objects. The engine uses these functions when it
 * does not cache the results. Each must agree with the model function that it stands for. If one throws, the engine calls that model
 * function instead, so that errors are reported in one way.
 *
 * A front end, such as that for TLA+, compiles another language into a model.
 */
import type { Json } from '../../core/json.ts'
import type { PredicateResult } from './properties.ts'

/** Translates between the decoded values of slots (see `SlotCodec`) and their IDs. */
export interface ValueIds {
  /** The decoded values, indexed by slot and then by value ID. The inner arrays grow as values are interned. */
  readonly decodedValues: readonly (readonly unknown[])[]
  internDecoded(slot: number, value: unknown): number
  /** Returns the first of the consecutive boolean slots that store a set's declared elements, or -1 if the set is not stored that way. */
  firstElementSlot(slot: number): number
}

export interface SuccessorSink {
  /** Sets a slot of the next successor, at most once. The value may equal the current one. */
  write(slot: number, id: number): void
  /** Completes a successor. */
  emit(): void
}

/**
 * Emits one successor for each enabled instance of an action with one element of its `each`, in the order of `over`. The successors carry
 * no arguments; the engine gets those from the model's own functions when it needs them. All must have the same fairness unit.
 */
export type DirectAction = (sink: SuccessorSink) => void
export type DirectPredicate = (state: Int32Array) => PredicateResult
export type DirectStepPredicate = (before: Int32Array, after: Int32Array) => PredicateResult

/**
 * A front end's versions of a model's functions, which work directly on value IDs. If a method returns `null`, the engine uses the model's
 * own function.
 */
export interface DirectEvaluator {
  /** Sets the state that the bound actions start from. */
  select(state: Int32Array): void
  bindAction(action: string, each: Json | undefined): DirectAction | null
  /**
   * Returns the direct version of a state predicate.
   * @param check a function of the compiled model, such as a part of a state property
   */
  predicate(check: object): DirectPredicate | null
  /** Returns a test that is true only if all of these functions return true. It is faster than calling each. */
  conjunction(checks: readonly object[]): ((state: Int32Array) => boolean) | null
  /**
   * Returns the direct version of a step predicate.
   * @param check a function of the compiled model that takes two whole states
   */
  stepPredicate(check: object): DirectStepPredicate | null
  /** The direct version of the model's `boundary`. */
  readonly boundary: DirectPredicate | null
  /** Evaluates the model's `initially` on a combination of initial values. Appends the slots that it reads to `read`. */
  initially(state: Int32Array, read: number[]): boolean
}
