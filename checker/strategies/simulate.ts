/**
 * The strategy `simulate`: random walks that evaluate only the chosen step and store no visited states. When the heap has grown, the walker
 * is replaced between two walks, so memory does not grow with the number of walks. The replacement changes no walk.
 *
 * The machine of the original search takes no steps. It holds only the initial states, the states of findings, and the totals.
 */
import { getHeapStatistics } from 'node:v8'
import { isUserError } from '../../core/errors.ts'
import { recoverLimit } from '../../core/halt.ts'
import { type Random, seeded } from '../../core/random.ts'
import type { StepFailure } from '../engine/step-checks.ts'
import { deadlockProperty, deadlockText } from '../language/program.ts'
import { isLiveness } from '../language/properties.ts'
import type { Trace } from '../language/trace.ts'
import { findSampledLassos } from '../liveness/sampled.ts'
import { takeFailedCall } from '../memo/failed-call.ts'
import { setErrorTrace } from '../search/error-trace.ts'
import type { SearchFinding } from '../search/findings.ts'
import type { Limit, Progress } from '../search/result.ts'
import { ProgressTimer, progressOf, type Search } from '../search/search.ts'
import { type SearchProvenance, traceOf } from '../search/traces.ts'
import { type SimulatedStep, Walker } from './walker.ts'
import { batchSize, isPowerOfTwo, seedBatch, type WalkExploration, type WalkSearchOptions } from './walks.ts'

/** When a walker is replaced. Tests lower these. */
export const walkerLifetime: {
  /** The growth of the heap, in bytes, if no liveness property is checked. */
  heapGrowth: number
  /** The number of walks and steps between two measurements of the heap. */
  stepsPerMeasurement: number
  /** The number of states among which lassos are sought. The heap is not used here, because the sample must be the same in every run. */
  sampleStates: number
} = { heapGrowth: 64 * 2 ** 20, stepsPerMeasurement: 500, sampleStates: 10_000 }

export function simulate(search: Search, options: WalkSearchOptions): Generator<Progress, WalkExploration, void> {
  return new Simulator(search, options).run()
}

/** The current walk, in the IDs of its walker. */
interface SimulatedPath {
  readonly initial: number
  readonly instances: number[]
}

class Simulator {
  readonly #search: Search
  readonly #options: WalkSearchOptions
  readonly #provenance: SearchProvenance
  readonly #hasLiveness: boolean
  readonly #timer: ProgressTimer = new ProgressTimer()
  readonly #lassos: Trace[] = []
  #random: Random = seeded(0)
  #walker: Walker | null = null
  /** The IDs of the initial states in the walker's sample. */
  #sampledInitial: Set<number> = new Set()
  /** The smallest heap size that was measured during this walker's life, in bytes. */
  #heapLow: number = Number.POSITIVE_INFINITY
  /** The value of `#generated` at the last measurement of the heap. */
  #measuredAt = 0
  #walks: number
  #generated = 0
  #deepest = 0
  #terminal = 0
  #limit: Limit | null = null

  constructor(search: Search, options: WalkSearchOptions) {
    this.#search = search
    this.#options = options
    this.#provenance = { strategy: options.strategy, seed: options.seed }
    this.#hasLiveness = [...search.space.machine.program.properties.values()].some(isLiveness)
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
    if (this.#walks % batchSize.walks === 0) this.#random = seedBatch(this.#options.seed, this.#walks / batchSize.walks)
    this.#walker ??= new Walker(this.#search)
    const walker = this.#walker
    const path: SimulatedPath = { initial: this.#random(this.#search.initial.length), instances: [] }
    try {
      yield* this.#walk(walker, path)
    } catch (error) {
      if (isUserError(error) && takeFailedCall(error) !== undefined && error.code !== 'bad-driver') {
        const end = { property: '', kind: 'always', part: null, message: '' } as const
        setErrorTrace(error, this.#traceOf(walker, path, end))
      }
      throw error
    }
    if (this.#limit !== null) return
    this.#walks++
    const isFull = this.#hasLiveness ? walker.search.space.table.size >= walkerLifetime.sampleStates : this.#hasHeapGrown()
    if (this.#hasLiveness && !this.#hasEnough) {
      // The early searches find a common violation before the first sample is full.
      const isEarly = isPowerOfTwo(this.#walks) && this.#generated < walkerLifetime.sampleStates
      if (isFull || isEarly || this.#walks === this.#options.walks) yield* this.#findLassos(walker)
    }
    if (!isFull) return
    this.#discardWalker()
    const { model, constants } = this.#search.space.machine.program
    model.spec.releaseValues?.(constants)
  }

  *#walk(walker: Walker, path: SimulatedPath): Generator<Progress, void, void> {
    const totals = this.#search.space
    const { space, done } = walker.search
    let state: Int32Array = Int32Array.from(this.#search.initial.at(path.initial))
    if (space.boundary?.admits(state) === false) {
      totals.prunedCount++
      return
    }
    let isEnded = this.#arrive(walker, path, state, [])
    while (!isEnded && path.instances.length < this.#options.maxDepth) {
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
  #tryStep(walker: Walker, path: SimulatedPath, before: Int32Array, step: SimulatedStep): readonly StepFailure[] | null {
    const totals = this.#search.space
    const { instance, action, after } = step
    // Append first, so that the trace of an error in the boundary or in a step property includes the step.
    path.instances.push(instance)
    const isInside = walker.search.space.boundary?.admits(after) !== false
    const checked = walker.checkStep(before, after)
    const failures = (checked ?? []).filter(({ property }) => {
      const definition = walker.machine.program.properties.get(property)
      return isInside || (definition?.kind === 'step' && definition.isOfExits === true)
    })
    totals.enabled[action] = (totals.enabled[action] as number) + 1
    if (!isInside && failures.length === 0) {
      path.instances.pop()
      totals.prunedCount++
      return null
    }
    totals.taken[action] = (totals.taken[action] as number) + 1
    if (checked !== null) totals.machine.successors.entries.effectiveActions.add(action)
    return failures
  }

  /** Counts and checks the last state of the path, and returns whether the walk ends there. */
  #arrive(walker: Walker, path: SimulatedPath, state: Int32Array, failures: readonly StepFailure[]): boolean {
    const { space, judge, findings } = walker.search
    this.#generated++
    this.#deepest = Math.max(this.#deepest, path.instances.length + 1)
    for (const failure of failures) this.#report(walker, path, state, { ...failure, kind: 'step', part: null })
    if (failures.length > 0 && space.boundary?.admits(state) === false) return true
    if (this.#hasLiveness) {
      const id = space.addUnchecked(state)
      if (path.instances.length === 0) this.#sampledInitial.add(id)
    }
    const found = judge.check(state)
    for (const finding of found) {
      this.#report(walker, path, state, finding)
      if (finding.kind === 'sometimes') judge.retire(finding.property)
    }
    return failures.length > 0 || findings.isWitnessed || found.some(({ kind }) => kind === 'always')
  }

  /** Records a finding with its finished trace, since the IDs of the path lose their meaning when the walker is discarded. */
  #report(walker: Walker, path: SimulatedPath, state: Int32Array, found: Omit<SearchFinding, 'depth' | 'place'>): void {
    const { space, findings } = this.#search
    const id = space.addUnchecked(space.machine.encode(walker.machine.record(state)))
    findings.add({ ...found, depth: path.instances.length + 1, place: { state: id, trace: this.#traceOf(walker, path, found) } })
  }

  #traceOf(walker: Walker, path: SimulatedPath, found: Omit<SearchFinding, 'depth' | 'place'>): Trace {
    return traceOf({ ...found, depth: path.instances.length + 1, place: { state: 0, walk: path } }, walker.search, null, this.#provenance)
  }

  *#findLassos(walker: Walker): Generator<Progress, void, void> {
    const sample = { initial: this.#sampledInitial, depth: this.#deepest, how: this.#provenance }
    const { limit, lassos } = yield* findSampledLassos(walker.search, sample)
    this.#lassos.push(...lassos.filter((lasso) => this.#lassos.every(({ property }) => property !== lasso.property)))
    this.#limit ??= limit
  }

  /** Growth is measured from the lowest size, because the heap still holds the previous walker until the next garbage collection. */
  #hasHeapGrown(): boolean {
    if (this.#generated - this.#measuredAt < walkerLifetime.stepsPerMeasurement) return false
    this.#measuredAt = this.#generated
    const { used_heap_size: objects, external_memory: buffers } = getHeapStatistics()
    this.#heapLow = Math.min(this.#heapLow, objects + buffers)
    return objects + buffers - this.#heapLow >= Math.min(walkerLifetime.heapGrowth, this.#search.limits.memoryMax / 12)
  }

  #discardWalker(): void {
    this.#search.space.machine.memo.runs += this.#walker?.machine.memo.runs ?? 0
    this.#walker = null
    this.#sampledInitial = new Set()
    this.#heapLow = Number.POSITIVE_INFINITY
  }
}
