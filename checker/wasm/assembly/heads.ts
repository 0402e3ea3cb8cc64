/** What is noted of the states that a round expands, and of their successors. */
import { STATE } from './packed'

/** Of a state: where its candidates, its steps and its lists are. */
export class Expansion {
  candidates: usize = 0
  candidatesEnd: usize = 0
  steps: usize = 0
  stepsEnd: usize = 0
  lists: usize = 0
  listsEnd: usize = 0
  /** Where the sleep set of the next state is. */
  sleepEnd: usize = 0
  successors: u32 = 0
  /** How many of them are outside of the boundary. */
  outside: u32 = 0
  /** Whether one of them may be new, and has no known verdict. */
  isUnjudged: bool = false
  /** The set of sleeping outcomes that lead outside or nowhere. */
  idle: u64 = 0
}

export const HEAD: usize = offsetof<Expansion>()

export function headAt(heads: usize, number: u32): Expansion {
  return changetype<Expansion>(heads + <usize>number * HEAD)
}

// Of a candidate, a successor that may be new: its words, their hash, and the step; or the outcome, and the set of those that need not be taken there
// if they commute with it. `fetch` adds the entry of the index from which it is looked for. With several threads, `claim` replaces that by the address
// of the entry that it holds, or 0, and the number of its parent follows.
export const HASH: usize = STATE
export const TAKEN: usize = STATE + 4
export const EARLIER: usize = STATE + 8
export const ENTRY: usize = STATE + 16
export const HELD: usize = STATE + 16
export const PARENT: usize = STATE + 20
export const CANDIDATE: usize = STATE + (SHARED ? 24 : KEPT ? 16 : 20)
