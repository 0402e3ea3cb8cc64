/** Options accepted by `check` and `explore`. */

import type { checkOptionNames, programOptionNames } from '../language/options.ts'
import type { ProgramOptions } from '../language/program.ts'
import type { Strategy } from '../language/trace.ts'
import type { Journal } from '../search/checkpoint.ts'
import type { SharedWalks } from './walks.ts'

export interface CheckOptions extends ProgramOptions {
  /** `bfs` (the default) finds shortest counterexamples; `random` walks uniformly; `pct` walks by random priorities. */
  readonly strategy?: Strategy
  /** Reproduces a randomized run; 1 by default. */
  readonly seed?: number
  /** How many walks a randomized run takes; 10,000 by default. */
  readonly walks?: number
  /** PCT's bug depth d: how many ordering constraints a bug may need; 3 by default. */
  readonly bugDepth?: number
  /** Limits. Reaching one makes the verdict `inconclusive`, unless a violation was found. */
  readonly maxStates?: number
  /** In steps from an initial state. Walks end there: 100 by default for them, unlimited for the others. */
  readonly maxDepth?: number
  readonly timeMs?: number
  readonly memoryBytes?: number
  /** How many distinct counterexamples to collect before stopping; 1 by default. */
  readonly maxViolations?: number
  /** Looks for a state that satisfies this `sometimes` property, and for nothing else; ends with the first one. */
  readonly witness?: string
  /**
   * Whether one state is explored for all that differ only in processes that the model says may be exchanged. By default, it is where a model asks
   * for it, as a TLA+ specification does by SYMMETRY, and where that is possible.
   */
  readonly symmetry?: boolean
  /** How many threads may explore together; 1 by default. What is found is the same for any number. */
  readonly workers?: number
  /** Whether each function of the model runs twice on a new input, to catch impure ones; true by default. */
  readonly checkPurity?: boolean
  /** Whether outcomes of the model's functions are remembered; true by default. For measurements. */
  readonly memoize?: boolean
  /** Saves checkpoints of a breadth-first search, so that it can be resumed. */
  readonly journal?: Journal
  /** Walks that other threads have taken already. */
  readonly walked?: SharedWalks
  /** Ends the check at the next progress report, as a limit does. */
  readonly signal?: Pick<AbortSignal, 'aborted'>
}

// These lines fail to compile if a list of names and its type disagree.
type SameKeys<Options, Names extends readonly (keyof Options)[]> = keyof Options extends Names[number] ? true : false
true satisfies SameKeys<CheckOptions, typeof checkOptionNames>
true satisfies SameKeys<ProgramOptions, typeof programOptionNames>
