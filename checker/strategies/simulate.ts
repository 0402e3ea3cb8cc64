/**
 * The strategy `simulate`: random walks that evaluate only the chosen step and store no visited states. They run on scratch machines, so
 * memory does not grow with the number of walks.
 *
 * The machine of the original search takes no steps. It holds only the initial states, the states of findings, and the totals.
 */
import { isUserError } from '../../core/errors.ts'
import { recoverLimit } from '../../core/halt.ts'
import { type Random, seeded } from '../../core/random.ts'
import type { StepFailure } from '../engine/step-checks.ts'
import { deadlockProperty, deadlockText } from '../language/program.ts'
import { isLiveness } from '../language/properties.ts'
import type { Trace } from '../language/trace.ts'
import { findSampledLassos } from '../liveness/sampled.ts'
import { attachWalkTrace } from '../search/error-trace.ts'
import type { SearchFinding } from '../search/findings.ts'
import type { Limit, Progress } from '../search/result.ts'
import { ProgressTimer, progressOf, type Search } from '../search/search.ts'
import type { SearchProvenance } from '../search/traces.ts'
import { MachineMeter, releaseModelValues } from './scratch.ts'
import { PathWalker, type SimulatedPath, type SimulatedStep } from './walker.ts'
import { isPowerOfTwo, seedBatch, type WalkExploration, type WalkSearchOptions } from './walks.ts'

export function simulate(search: Search, options: WalkSearchOptions): Generator<Progress, WalkExploration, void> {
  return new Simulator(search, options).run()
}

class Simulator {
  readonly #search: Search
  readonly #options: WalkSearchOptions
  readonly #provenance: SearchProvenance
  readonly #hasLiveness: boolean
  readonly #timer: ProgressTimer
  readonly #lassos: Trace[] = []
  #random: Random = seeded(0)
  #walker: PathWalker | null = null
  /** The IDs of the initial states in the walker's sample. */
  #sampledInitial: Set<number> = new Set()
  #meter: MachineMeter
  #walks: number
  #generated = 0
  #deepest = 0
  #terminal = 0
  #limit: Limit | null = null

  constructor(search: Search, options: WalkSearchOptions) {
    this.#search = search
    this.#options = options
    this.#timer = new ProgressTimer(search.limits.clock)
    this.#provenance = { strategy: options.strategy, seed: options.seed }
    this.#hasLiveness = [...search.space.machine.program.properties.values()].some(isLiveness)
    this.#meter = new MachineMeter(search)
    this.#walks = options.first ?? 0
  }

  *run(): Generator<Progress, WalkExploration, void> {
    const { shares, first = 0, workers } = this.#options
    try {
      for (const share of shares) {
        this.#walks += share.walks
        this.#generated += share.generated
        this.#terminal += share.terminal
        this.#deepest = Math.max(this.#deepest, share.depth)
        this.#limit ??= share.limit
        if (this.#hasEnough) break
      }
      while (this.#limit === null && this.#search.initial.length > 0 && !this.#hasEnough) {
        if (this.#walks >= this.#options.walks) this.#limit = 'walks'
        else if (this.#isPauseDue()) yield* this.#pause()
        if (this.#limit === null) yield* this.#runNextWalk()
      }
    } catch (error) {
      this.#limit = recoverLimit(error)
    }
    this.#discardWalker()
    return {
      limit: this.#limit,
      generated: this.#generated,
      visited: this.#generated,
      depth: this.#deepest,
      levels: [],
      terminal: this.#terminal,
      ends: new Set(),
      walks: this.#walks - first,
      workers,
      reached: { chains: 1, steps: 1, passesMessages: false, hasFallen: false },
      guarantee: null,
      parents: null,
      parentBytes: 0,
      lassos: this.#lassos,
    }
  }

  get #hasEnough(): boolean {
    const { findings, limits } = this.#search
    return findings.isWitnessed || findings.violations.length + this.#lassos.length >= limits.maxViolations
  }

  #isPauseDue(): boolean {
    if (this.#generated > this.#search.limits.maxStates) this.#limit = 'states'
    return this.#timer.due()
  }

  *#pause(): Generator<Progress, void, void> {
    const counts = { generated: this.#generated, frontier: this.#options.walks - this.#walks, depth: this.#deepest }
    yield { ...progressOf(this.#search, counts), distinct: this.#generated }
    this.#limit = this.#search.limits.exceeded() ?? this.#limit
  }

  *#runNextWalk(): Generator<Progress, void, void> {
    const { walksPerBatch, lassoSampleStates } = this.#search.space.machine.settings
    if (this.#walks % walksPerBatch === 0) this.#random = seedBatch(this.#options.seed, this.#walks / walksPerBatch)
    this.#walker ??= new PathWalker(this.#search)
    const walker = this.#walker
    const path = walker.startPath(this.#random)
    try {
      yield* this.#walk(walker, path)
    } catch (error) {
      if (isUserError(error)) attachWalkTrace(error, this.#search, this.#provenance, walker.record(path))
      throw error
    }
    if (this.#limit !== null) return
    this.#walks++
    const sampled = walker.search.space.table.size
    const isFull = this.#hasLiveness ? sampled >= lassoSampleStates : this.#meter.isFull(walker.machine, this.#generated)
    if (this.#hasLiveness && !this.#hasEnough) {
      // The early searches find a common violation before the first sample is full.
      const isEarly = isPowerOfTwo(this.#walks) && this.#generated < lassoSampleStates
      if (isFull || isEarly || this.#walks === this.#options.walks) yield* this.#findLassos(walker)
    }
    if (!isFull) return
    this.#discardWalker()
    releaseModelValues(this.#search)
  }

  *#walk(walker: PathWalker, path: SimulatedPath): Generator<Progress, void, void> {
    const totals = this.#search.space
    const { space, done } = walker.search
    let state = walker.firstState(path)
    if (space.boundary?.admits(state) === false) {
      totals.prunedCount++
      return
    }
    let isEnded = this.#arrive(walker, path, state, [])
    while (!isEnded && path.steps.length < this.#options.maxDepth) {
      if (this.#isPauseDue()) yield* this.#pause()
      if (this.#limit !== null) return
      const before = state
      const { prunedCount } = totals
      let failures: readonly StepFailure[] = []
      const step = walker.findStep(before, this.#random, (candidate) => {
        const found = this.#tryStep(walker, path, before, candidate)
        failures = found ?? failures
        return found !== null
      })
      if (step === null) {
        // A state whose steps all leave the boundary is not terminal.
        if (totals.prunedCount > prunedCount) return
        this.#terminal++
        if (done === null || done.ask(state)) return
        const message = deadlockText(walker.machine.program)
        return this.#report(walker, path, state, { property: deadlockProperty, kind: 'deadlock', part: null, message })
      }
      state = step.after
      isEnded = this.#arrive(walker, path, state, failures)
    }
  }

  /**
   * Appends a step to the path, and returns the step properties that it violates. Returns `null` and leaves the path unchanged if the step
   * leaves the boundary, unless it violates a property that also applies to such steps.
   */
  #tryStep(walker: PathWalker, path: SimulatedPath, before: Int32Array, step: SimulatedStep): readonly StepFailure[] | null {
    const totals = this.#search.space
    const { action, after } = step
    // Append first, so that the trace of an error in the boundary or in a step property includes the step.
    path.steps.push(step)
    const isInside = walker.search.space.boundary?.admits(after) !== false
    const checked = walker.checkStep(before, after)
    const failures = (checked ?? []).filter(({ property }) => {
      const definition = walker.machine.program.properties.get(property)
      return isInside || (definition?.kind === 'step' && definition.isOfExits === true)
    })
    totals.enabled[action] = (totals.enabled[action] as number) + 1
    if (!isInside && failures.length === 0) {
      path.steps.pop()
      totals.prunedCount++
      return null
    }
    totals.taken[action] = (totals.taken[action] as number) + 1
    if (checked !== null) totals.effective.add(action)
    return failures
  }

  /** Counts and checks the last state of the path, and returns whether the walk ends there. */
  #arrive(walker: PathWalker, path: SimulatedPath, state: Int32Array, failures: readonly StepFailure[]): boolean {
    const { space, checker, findings } = walker.search
    this.#generated++
    this.#deepest = Math.max(this.#deepest, path.steps.length + 1)
    for (const failure of failures) this.#report(walker, path, state, { ...failure, kind: 'step', part: null })
    if (failures.length > 0 && space.boundary?.admits(state) === false) return true
    if (this.#hasLiveness) {
      const id = space.addUnchecked(state)
      if (path.steps.length === 0) this.#sampledInitial.add(id)
    }
    const found = checker.check(state)
    for (const finding of found) {
      this.#report(walker, path, state, finding)
      if (finding.kind === 'sometimes') checker.retire(finding.property)
    }
    return failures.length > 0 || findings.isWitnessed || found.some(({ kind }) => kind === 'always')
  }

  /** Records a finding. Its state is copied to the search, where equal states have equal IDs whichever walker found them. */
  #report(walker: PathWalker, path: SimulatedPath, state: Int32Array, found: Omit<SearchFinding, 'depth' | 'place'>): void {
    const { space, findings } = this.#search
    const id = space.addUnchecked(space.machine.encode(walker.machine.record(state)))
    findings.add({ ...found, depth: path.steps.length + 1, place: { state: id, walk: walker.record(path) } })
  }

  *#findLassos(walker: PathWalker): Generator<Progress, void, void> {
    const sample = { initial: this.#sampledInitial, depth: this.#deepest, how: this.#provenance }
    const { limit, lassos } = yield* findSampledLassos(walker.search, sample)
    this.#lassos.push(...lassos.filter((lasso) => this.#lassos.every(({ property }) => property !== lasso.property)))
    this.#limit ??= limit
  }

  #discardWalker(): void {
    this.#search.space.machine.memo.runs += this.#walker?.machine.memo.runs ?? 0
    this.#walker = null
    this.#sampledInitial = new Set()
    this.#meter = new MachineMeter(this.#search)
  }
}
