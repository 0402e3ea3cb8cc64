/**
 * The messages between a breadth-first search and the threads that expand its states. A thread has its own copy of the model and its own
 * machine, so values travel through a `ValueChannel`.
 *
 * An order asks a thread to expand some states. Its reply, the receipt, has a record of each state's successors.
 */
import type { TermBatch } from '../engine/value-channel.ts'
import type { RegisteringStep } from '../values/registry.ts'

/** The decisions of a search that its threads must follow. */
export interface ThreadSetup {
  readonly isReduced: boolean
  readonly needsRealObjects: boolean
  readonly ignoresSymmetry: boolean
  readonly splitsRecords: boolean
}

/** A request to expand consecutive states. */
export interface ExpansionOrder {
  /** The settings for a fresh start. If they are present, the thread must discard its states and values, and use a new channel. */
  readonly setup?: ThreadSetup
  /** The steps that have stored new classes or constants since the last order. */
  readonly registeringSteps: readonly RegisteringStep[]
  readonly terms: TermBatch
  /** The states to expand, one after another. Each consists of one value reference per slot. */
  readonly states: Int32Array
}

export interface ExpansionReceipt {
  readonly terms: TermBatch
  /**
   * One record for each state of the order:
   *
   *     record:    `declined`, or: step count, action of each step..., pruned step count, successor count, successor...
   *     successor: changed slot count, (slot, reference)...
   *
   * It lists only the successors that the thread has not seen before. The search has added the others while it expanded earlier states.
   */
  readonly records: Int32Array
  /**
   * The error message if the thread found the model to be impure. Only a sample of steps is tested, so the search may not notice it itself.
   */
  readonly impurity?: string
}

/** The record of a state that the search must expand itself. */
export const declined = -1

/**
 * A handle to a thread that expands states, and answers requests in the order in which they were sent. The search never waits for it, so it
 * may fail at any time.
 */
export interface ExpansionThread {
  send(order: ExpansionOrder): void
  /** Returns the next receipt if it has arrived, and otherwise `null`. */
  receive(): ExpansionReceipt | null
}

/** Starts a thread for one search. Returns `null` if the process has no room for another. */
export type ThreadStarter = () => ExpansionThread | null
