/** The loop that all walk strategies share. It merges the batches of other threads, enforces the limits, and keeps the counts. */
import { recoverLimit } from '../../core/halt.ts'
import { type Random, seeded } from '../../core/random.ts'
import type { Strategy, Trace } from '../language/trace.ts'
import type { Limit, Progress } from '../search/result.ts'
import { type Exploration, ProgressTimer, progressOf, type Search } from '../search/search.ts'
import type { WalkBatch, WalkCounts, WalkMaxima } from '../strategies/walk-results.ts'

export interface WalkSearchOptions {
  readonly seed: number
  /** The number of the first walk to run; 0 by default. */
  readonly first?: number
  readonly walks: number
  /** Batches that other threads have completed, in order from the first. `workers` is the number of those threads. */
  readonly shares: Iterable<WalkBatch>
  readonly workers: number
  readonly maxDepth: number
  readonly strategy: Strategy
}

export interface WalkExploration extends Exploration {
  /** The terminal states that walks have reached. */
  readonly ends: ReadonlySet<number>
  readonly reached: WalkMaxima
}

/** The parts of the loop that depend on the strategy. */
interface WalkHooks {
  /** Returns the number of states that count towards `maxStates`. */
  countStates(): number
  /** Merges what the strategy needs from a batch besides its counts. */
  mergeBatch?(batch: WalkBatch): void
  /** Runs after a walk has been counted, unless the walks have found enough. */
  afterWalk?(): Generator<Progress, void, void>
}

export class WalkLoop {
  /** The statistics of the walks so far. `walks` is also the number of the next walk. */
  readonly counts: WalkCounts
  lassos: Trace[] = []
  /** See `Exploration.growing`. */
  readonly growing: Set<string> = new Set()
  limit: Limit | null = null
  readonly #search: Search
  readonly #options: WalkSearchOptions
  readonly #hooks: WalkHooks
  readonly #timer: ProgressTimer

  constructor(search: Search, options: WalkSearchOptions, hooks: WalkHooks) {
    this.#search = search
    this.#options = options
    this.#hooks = hooks
    this.#timer = new ProgressTimer(search.limits.clock)
    this.counts = { walks: options.first ?? 0, generated: 0, depth: 0, terminal: 0 }
  }

  get hasEnough(): boolean {
    const { findings, limits } = this.#search
    return findings.isWitnessed || findings.violations.length + this.lassos.length >= limits.maxViolations
  }

  /** Counts walks that ran elsewhere. */
  add({ walks, generated, terminal, depth, growing = [] }: WalkCounts & Pick<WalkExploration, 'growing'>): void {
    const { counts } = this
    for (const name of growing) this.growing.add(name)
    counts.walks += walks
    counts.generated += generated
    counts.terminal += terminal
    counts.depth = Math.max(counts.depth, depth)
  }

  /**
   * Runs walks until they have found enough, or a limit is reached.
   * @param takeWalk takes the walk with this number, and counts all but the walk itself
   * @param shouldContinue is asked before each walk. If it returns false, a later call can resume the walks.
   */
  *run(
    takeWalk: (number: number) => Generator<Progress, void, void>,
    shouldContinue: () => boolean = () => true,
  ): Generator<Progress, void, void> {
    const { counts } = this
    try {
      for (const share of this.#options.shares) {
        this.add(share)
        this.#hooks.mergeBatch?.(share)
        this.limit ??= share.limit
        if (this.hasEnough) break
        if (this.#timer.due()) yield this.#measureProgress()
      }
      while (this.limit === null && this.#search.initial.length > 0 && !this.hasEnough && shouldContinue()) {
        if (counts.walks >= this.#options.walks) this.limit = 'walks'
        else if (this.isPauseDue()) yield* this.pause()
        if (this.limit === null) yield* takeWalk(counts.walks)
        if (this.limit !== null) break
        counts.walks++
        if (this.#hooks.afterWalk && !this.hasEnough) yield* this.#hooks.afterWalk()
      }
    } catch (error) {
      this.limit = recoverLimit(error)
    }
  }

  summarize(): WalkExploration {
    const { first = 0, workers } = this.#options
    const { walks, generated, depth, terminal } = this.counts
    return {
      limit: this.limit,
      generated,
      depth,
      levels: [],
      terminal,
      ends: new Set(),
      walks: walks - first,
      workers,
      reached: { chains: 1, steps: 1, passesMessages: false, hasFallen: false },
      guarantee: null,
      parents: null,
      parentBytes: 0,
      lassos: this.lassos,
      growing: [...this.growing],
    }
  }

  /** Checks the limit on states, and returns whether it is time to call `pause`. */
  isPauseDue(states: number = this.#hooks.countStates()): boolean {
    if (states > this.#search.limits.maxStates) this.limit = 'states'
    return this.#timer.due()
  }

  /** Reports progress, and checks the other limits. */
  *pause(): Generator<Progress, void, void> {
    yield this.#measureProgress()
    this.limit = this.#search.limits.exceeded() ?? this.limit
  }

  #measureProgress(): Progress {
    const { generated, walks, depth } = this.counts
    return { ...progressOf(this.#search, { generated, frontier: this.#options.walks - walks, depth }), distinct: this.#hooks.countStates() }
  }
}

export function isPowerOfTwo(count: number): boolean {
  return Number.isInteger(Math.log2(count))
}

/** Creates the random numbers of the batch with this number. */
export function seedBatch(seed: number, batch: number): Random {
  return seeded(foldSeed(seed) ^ Math.imul(batch, 0x85ebca6b))
}

/** Folds a safe integer into the generator's 32-bit seed, so that its high bits matter too. */
function foldSeed(seed: number): number {
  return (seed | 0) ^ Math.imul(Math.floor(seed / 2 ** 32), 0x9e3779b1)
}
