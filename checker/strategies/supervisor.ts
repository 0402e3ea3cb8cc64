/** The work between the expansions of a breadth-first search: limits, progress, checkpoints, early liveness checks and the turns of walks. */
import type { Trace } from '../language/trace.ts'
import type { Limit, Progress } from '../search/result.ts'
import { ProgressTimer, progressOf, type Search } from '../search/search.ts'
import type { BatchExpander } from './batch-expander.ts'
import type { Companion, SearchPosition } from './companion.ts'
import type { Frontier } from './frontier.ts'
import { GrowthWatch } from './growth.ts'
import { LassoWatch } from './lasso-watch.ts'

export class Supervisor {
  /** The limit that has stopped the search, if any. */
  limit: Limit | null = null
  /** The counterexamples to liveness that have stopped the search, if any. */
  lassos: readonly Trace[] = []
  readonly #search: Search
  readonly #frontier: Frontier
  readonly #expander: BatchExpander
  readonly #companion: Companion | null
  readonly #timer: ProgressTimer
  readonly #growth: GrowthWatch
  readonly #lassoWatch: LassoWatch
  #isReportDue = false
  /** Whether the companion has decided the check. */
  #isDecided = false
  /** A search with missing initial states must not be resumed, so it saves no checkpoints. */
  #hasAllInitialStates = false

  constructor(search: Search, frontier: Frontier, expander: BatchExpander, companion: Companion | null) {
    this.#search = search
    this.#frontier = frontier
    this.#expander = expander
    this.#companion = companion
    this.#timer = new ProgressTimer(search.limits.clock)
    this.#growth = new GrowthWatch(search.space)
    this.#lassoWatch = new LassoWatch(search)
  }

  /** The number of states at which a batch must end, so that the search stops or pauses at the same state on every machine. */
  get sizeMax(): number {
    const { findings, limits } = this.#search
    return Math.min(findings.enoughAt, limits.maxStates + 1, this.#companion?.dueAt ?? Number.POSITIVE_INFINITY)
  }

  /** Adds the initial states within the limits, unless a checkpoint already has them. */
  *addInitialStates(): Generator<Progress, void, void> {
    const { journal, initial, limits } = this.#search
    for (const state of journal?.saved ? [] : initial) {
      this.#expander.addInitial(state)
      if (!this.#timer.due()) continue
      yield progressOf(this.#search, { generated: this.#expander.generated, frontier: this.#frontier.length, depth: 1 })
      this.limit = limits.exceeded()
      if (this.limit !== null) return
    }
    this.#hasAllInitialStates = true
  }

  /**
   * Returns whether `intervene` must run before the next batch. This test spares most batches the cost of a generator.
   * @param expanded the number of states in the previous batch
   */
  isDue(expanded: number): boolean {
    this.#expander.checkpointer?.encodeNewFindings()
    this.#isReportDue = this.#timer.due(expanded)
    const { space, limits } = this.#search
    const { isAtLevelStart, levels } = this.#frontier
    return this.#isReportDue || isAtLevelStart || levels.length > limits.maxDepth || space.table.size >= this.sizeMax
  }

  /** Does the work that is due, and returns whether the search must stop. */
  *intervene(): Generator<Progress, boolean, void> {
    const { space, limits, findings } = this.#search
    if (this.#frontier.isAtLevelStart) yield* this.#reviewLevels()
    if (this.lassos.length > 0) return true
    if (this.#frontier.levels.length > limits.maxDepth) this.limit = 'depth'
    if (space.table.size > limits.maxStates) this.limit = 'states'
    if (this.#isReportDue) yield* this.#reportProgress()
    if (this.#companion !== null) yield* this.#offerTurn(this.#companion)
    return this.#isDecided || this.limit !== null || this.lassos.length > 0 || findings.enough
  }

  /** Saves a checkpoint, unless the search has no journal or cannot be continued. */
  saveCheckpoint(): void {
    if (this.#hasAllInitialStates && this.lassos.length === 0) this.#expander.saveCheckpoint()
  }

  /** Saves the complete levels and looks for lassos in them, each if it is due. */
  *#reviewLevels(): Generator<Progress, void, void> {
    if (this.#expander.checkpointer?.isDue) this.saveCheckpoint()
    if (this.limit !== null || this.#search.space.table.size < this.#lassoWatch.dueAt) return
    const { parents, generated } = this.#expander
    const { head, levels } = this.#frontier
    this.lassos = yield* this.#lassoWatch.check({ strategy: 'bfs', parents, size: head, generated, depth: levels.length })
  }

  *#reportProgress(): Generator<Progress, void, void> {
    const { limits, caches } = this.#search
    const expected = this.#frontier.estimateStateCount()
    const growing = this.#companion?.seemsFinite ? [] : this.#growth.at(limits.seconds())
    const position = this.#locate()
    yield { ...(this.#companion?.describeProgress(position) ?? position.progress), expected, growing }
    caches.review()
    this.limit = limits.exceeded() ?? this.limit
    if (this.limit === null && this.#expander.checkpointer?.isDue) this.saveCheckpoint()
  }

  /** Gives the walks their turn if it is due, and a last one at a limit that does not apply to them. */
  *#offerTurn(companion: Companion): Generator<Progress, void, void> {
    const { space, findings } = this.#search
    const isDue = this.limit === null ? space.table.size >= companion.dueAt : this.limit === 'states' || this.limit === 'depth'
    if (!isDue) return
    const { lassos, limit, isDecided = false } = yield* companion.takeTurn(this.#locate())
    this.lassos = lassos
    this.#isDecided = isDecided
    this.limit = isDecided || findings.enough || lassos.length > 0 ? null : (limit ?? this.limit)
  }

  #locate(): SearchPosition {
    const { levels, length, earlier } = this.#frontier
    const { generated, counted } = this.#expander
    const progress = { ...progressOf(this.#search, { generated, frontier: length, depth: levels.length }), earlier }
    return { progress, levels, counted, hasLiveness: Number.isFinite(this.#lassoWatch.dueAt), isLast: this.limit !== null }
  }
}
