/**
 * The contracts between a breadth-first search, the walks that accompany it, and the thread that may take them.
 *
 * An order asks a thread to take some walks, and a receipt is its reply.
 */
import type { Trace } from '../language/trace.ts'
import type { Limit, Progress } from '../search/result.ts'
import type { Exploration } from '../search/search.ts'
import type { CallCounter } from './call-counter.ts'
import type { WalkCounts } from './walk-results.ts'

/** The position of a breadth-first search. Apart from the time and memory in `progress`, it is the same on every machine. */
export interface SearchPosition {
  readonly progress: Progress
  /** The sizes of the levels that are complete. */
  readonly levels: readonly number[]
  /**
   * The calls of model functions and the new states in this process, until WebAssembly took over. The number of later calls depends on the
   * threads. For the same reason, the calls of a large search without a cache are extrapolated from its start.
   */
  readonly counted: Readonly<Pick<CallCounter, 'calls' | 'recentCalls' | 'states'>>
  /** The work that another search of the same check has done, which earns walks too. */
  readonly otherWork?: number
  /** Whether the search also looks for lassos among its states. */
  readonly hasLiveness: boolean
  /** Whether the search has reached its limit on states or depth. */
  readonly isLast: boolean
}

export interface TurnOutcome {
  readonly limit: Limit | null
  readonly lassos: readonly Trace[]
  /** Whether the companion has decided the whole check, so that the first search must stop. */
  readonly isDecided?: true
}

/** A second search that alternates with a breadth-first one. It adds its violations to the findings of the first. */
export interface Companion {
  /** The number of states of the breadth-first search at which the companion's next turn is due. */
  readonly dueAt: number
  /** Whether many walks have all come to an end, which suggests that no value grows without bound. */
  readonly seemsFinite: boolean
  /** Returns the progress of the breadth-first search, with `walks` and `budgetSpent` where they apply. */
  describeProgress(position: SearchPosition): Progress
  takeTurn(position: SearchPosition): Generator<Progress, TurnOutcome, void>
  /**
   * Ends the second search, and returns its statistics.
   * @param addsWitnesses whether to add the witnesses that the first search lacks to its findings
   */
  close(addsWitnesses: boolean): Pick<Exploration, 'swarm' | 'seemsFinite' | 'growing' | 'proof'>
}

/** A request for the walks from number `first` on, until they have done this much work. */
export interface WalkOrder {
  readonly first: number
  readonly work: number
}

/** The walks at the start of an order that found nothing. */
export interface WalkReceipt extends WalkCounts, Pick<Exploration, 'growing'> {
  readonly work: number
}

/**
 * A handle to a thread that takes random walks of the same model. The search repeats any walk that it has not received, so the thread may
 * fail at any time.
 */
export interface WalkThread {
  /** Whether the thread has been started, and has not failed. */
  readonly isRunning?: boolean
  /** Starts an order, and returns false if the thread cannot take it yet. The first call starts the thread. */
  submit(order: WalkOrder): boolean
  /** Waits briefly for the outcome of the last order. Returns `null` if there will be none. */
  receive(): WalkReceipt | 'pending' | null
}
