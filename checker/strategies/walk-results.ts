/** The results of random walks that pass between threads. */
import type { Caveats } from '../../core/caveats.ts'
import type { Json } from '../../core/json.ts'
import type { MissingMember } from '../memo/missing-members.ts'
import type { SearchFinding } from '../search/findings.ts'
import type { Limit } from '../search/result.ts'
import type { Exploration } from '../search/search.ts'

/** The counts of some walks; see `Exploration`. */
export interface WalkCounts {
  walks: number
  generated: number
  depth: number
  terminal: number
}

/** Maxima and flags over all walks, from which PCT computes its guarantee. */
export interface WalkMaxima {
  chains: number
  steps: number
  passesMessages: boolean
  hasFallen: boolean
}

/** The serializable result of one batch of walks. State and value IDs are local to the thread that ran it. */
export interface WalkBatch extends Pick<Exploration, 'generated' | 'depth' | 'terminal' | 'growing'> {
  readonly block: number
  readonly walks: number
  /** The limit that cut the batch short, if any. */
  readonly limit: Limit | null
  /** The values that the thread has interned since its previous batch, indexed by slot family. */
  readonly values: readonly (readonly Json[])[]
  /** The layout of the packed states in `words`, as bits per family. */
  readonly bits: readonly number[]
  readonly words: Int32Array
  readonly ends: readonly number[]
  readonly found: readonly SearchFinding[]
  readonly reached: WalkMaxima
  readonly outside: number
  readonly enabled: Float64Array
  readonly taken: Float64Array
  readonly effective: readonly number[]
  readonly missing: ReadonlyMap<string, MissingMember>
  readonly modelRuns: number
  /** The model's caveats so far, some of which arise only in the thread that evaluates a step. */
  readonly caveats: Caveats
}

/** The batches of a parallel run, to be merged by the coordinator. */
export interface ParallelWalks {
  /** The batches of each thread, in the order in which it ran them. */
  readonly threads: readonly (readonly WalkBatch[])[]
  /** The elapsed time, which counts towards the time limit. */
  readonly ms: number
}
