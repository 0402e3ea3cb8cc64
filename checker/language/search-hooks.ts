/** Lets a front end decide properties of a whole search, such as a POSTCONDITION of a TLA+ specification. */
import type { StateObject } from './state.ts'
import type { Strategy, Trace } from './trace.ts'

/** The slot in which a TLA+ specification that depends on the search numbers its states. */
export const nodeSlot = '#state'
/** The slot in which a simulated TLA+ specification counts the states of a walk. */
export const levelSlot = '#level'
/** The slot that determines the random draws of a simulated TLA+ specification. Each walk starts with an integer of its own in it. */
export const seedSlot = '#seed'

/** Returns true for a slot that describes the search and is not a variable, so that output omits it. */
export function isSearchSlot(name: string | undefined): boolean {
  return name === nodeSlot || name === levelSlot || name === seedSlot
}

export interface SearchHooks {
  /**
   * Called before the search starts.
   * @throws UserError `bad-option` if the model cannot be checked in this way
   */
  readonly requireSupported: (search: { readonly strategy: Strategy; readonly hasCheckpoints: boolean }) => void
  /** Called after the search, unless a limit ended it. Yields often, and is abandoned if a limit is reached meanwhile. */
  readonly conclude: (search: FinishedSearch) => Generator<void, SearchConclusion, void>
  /** Returns true if the model stopped the search before it expanded a state, which therefore only seems to have no successors. */
  readonly isUnexpanded?: (s: StateObject) => boolean
  /** Whether walks may accompany the default search. They may not if the model observes the search itself. False by default. */
  readonly allowsWalks?: boolean
  /** The reason why even a complete search omits some of the model's steps, if it does. No sample is then accepted. */
  readonly omission?: string | null
  /** The properties that `conclude` decides. The model declares each as an invariant that is always true. */
  readonly properties: readonly string[]
}

export interface FinishedSearch {
  /** The names of the selected properties. */
  readonly properties: readonly string[]
  readonly distinct: number
  readonly generated: number
  /** The number of states on each level of a breadth-first search. */
  readonly levels: readonly number[]
  readonly seconds: number
  readonly usedSymmetry: boolean
  /** The first counterexample and its states, or `null` if there is none. */
  readonly counterexample: { readonly trace: Trace; readonly states: () => readonly StateObject[] } | null
}

export interface SearchConclusion {
  /** The results of the selected `SearchHooks.properties`. */
  readonly verdicts: ReadonlyMap<string, FinalVerdict>
  /** The reason why the model itself stopped the search early, which leaves the other properties undecided, or `null` if it did not. */
  readonly stopped: string | null
}

export interface FinalVerdict {
  readonly verdict: 'holds' | 'violated' | 'inconclusive'
  readonly message: string | null
}
