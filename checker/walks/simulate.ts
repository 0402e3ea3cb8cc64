/**
 * The strategy `simulate`: random walks that evaluate only the chosen step and store no visited states. They run on scratch machines, so
 * memory does not grow with the number of walks. Swarm walks use the same `Simulator`, and only choose their steps differently.
 *
 * The machine of the original search takes no steps. It holds only the initial states, the states of findings, and the totals.
 */

import { isUserError } from '../../core/errors.ts'
import { type Random, seeded } from '../../core/random.ts'
import type { Space } from '../engine/space.ts'
import type { StepFailure } from '../engine/step-checks.ts'
import { deadlockProperty, deadlockText } from '../language/program.ts'
import { isLiveness } from '../language/properties.ts'
import { findSampledLassos } from '../liveness/sampled.ts'
import { attachWalkTrace } from '../search/error-trace.ts'
import type { SearchFinding } from '../search/findings.ts'
import type { Progress } from '../search/result.ts'
import type { Search } from '../search/search.ts'
import type { SearchProvenance } from '../search/traces.ts'
import type { WalkCounts } from '../strategies/walk-results.ts'
import { MachineMeter, releaseModelValues } from './scratch.ts'
import { isPowerOfTwo, seedBatch, type WalkExploration, WalkLoop, type WalkSearchOptions } from './walk-loop.ts'
import { PathWalker, type SimulatedPath, type SimulatedStep, type StepFilter } from './walker.ts'

export function* simulate(search: Search, options: WalkSearchOptions): Generator<Progress, WalkExploration, void> {
  const simulator = new Simulator(search, options)
  const { walksPerBatch } = search.space.machine.settings
  let random: Random = seeded(0)
  yield* simulator.loop.run((number) => {
    if (number % walksPerBatch === 0) random = seedBatch(options.seed, number / walksPerBatch)
    return simulator.sample((walker) => ({
      path: walker.startPath(random),
      maxDepth: options.maxDepth,
      findStep: (state, accept) => walker.findStep(state, random, accept),
    }))
  })
  return simulator.close()
}

/** The choices of one walk on a machine. */
export interface WalkController {
  /** A path without steps, which the walk extends. */
  readonly path: SimulatedPath
  readonly maxDepth: number
  /** Returns the first transition that `accept` accepts, `null` if it has rejected them all, or `stop` to end the walk. */
  findStep(state: Int32Array, accept: StepFilter): SimulatedStep | null | 'stop'
  /** Is called by `Simulator.sample` after the walk, while its machine is still in use, unless a limit has ended it. */
  finish?(): void
}

/** The counters that a walk updates. */
interface Counters {
  readonly counts: WalkCounts
  readonly space: Pick<Space, 'prunedCount' | 'enabled' | 'taken' | 'effective'>
}

/** Takes walks on scratch machines, checks their states and steps, and records their findings. */
export class Simulator {
  readonly loop: WalkLoop
  /** Whether `sample` keeps its states and looks for lassos among them. */
  samplesLassos: boolean
  readonly #search: Search
  readonly #options: WalkSearchOptions
  readonly #provenance: SearchProvenance
  readonly #hasLiveness: boolean
  #walker: PathWalker | null = null
  /** The IDs of the initial states in the walker's sample. */
  #sampledInitial: Set<number> = new Set()
  #meter: MachineMeter

  constructor(search: Search, options: WalkSearchOptions) {
    this.loop = new WalkLoop(search, options, { countStates: () => this.loop.counts.generated })
    this.#search = search
    this.#options = options
    this.#provenance = { strategy: options.strategy, seed: options.seed }
    this.#hasLiveness = [...search.space.machine.program.properties.values()].some(isLiveness)
    this.samplesLassos = this.#hasLiveness
    this.#meter = new MachineMeter(search)
  }

  /** Takes a walk on the current scratch machine, and counts its states and steps. */
  *sample(createController: (walker: PathWalker) => WalkController): Generator<Progress, void, void> {
    const { samplesLassos } = this
    const { counts } = this.loop
    const { lassoSampleStates } = this.#search.space.machine.settings
    this.#walker ??= new PathWalker(this.#search)
    const walker = this.#walker
    const controller = createController(walker)
    yield* this.#follow(walker, controller, { counts, space: this.#search.space }, samplesLassos)
    if (this.loop.limit !== null) return
    controller.finish?.()
    const sampled = walker.search.space.table.size
    const isFull = samplesLassos ? sampled >= lassoSampleStates : this.#meter.isFull(walker.machine, counts.generated)
    if (samplesLassos && !this.loop.hasEnough) {
      // The early searches find a common violation before the first sample is full.
      const isEarly = isPowerOfTwo(counts.walks + 1) && counts.generated < lassoSampleStates
      if (isFull || isEarly || counts.walks + 1 === this.#options.walks) yield* this.#findLassos(walker)
    }
    if (!isFull) return
    this.#discardWalker()
    releaseModelValues(this.#search)
  }

  /** Repeats a walk on a new machine, to record its findings. The walk must have been counted already. */
  *confirm(createController: (walker: PathWalker) => WalkController): Generator<Progress, void, void> {
    const sampledInitial = this.#sampledInitial
    this.#sampledInitial = new Set()
    const walker = new PathWalker(this.#search)
    const discarded = { counts: { walks: 0, generated: 0, depth: 0, terminal: 0 }, space: walker.search.space }
    yield* this.#follow(walker, createController(walker), discarded, this.#hasLiveness)
    if (this.#hasLiveness && this.loop.limit === null && !this.loop.hasEnough) yield* this.#findLassos(walker)
    this.#sampledInitial = sampledInitial
  }

  close(): WalkExploration {
    this.#discardWalker()
    return { ...this.loop.summarize(), visited: this.loop.counts.generated }
  }

  *#follow(walker: PathWalker, controller: WalkController, counters: Counters, keepsStates: boolean): Generator<Progress, void, void> {
    try {
      yield* this.#walk(walker, controller, counters, keepsStates)
    } catch (error) {
      if (isUserError(error)) attachWalkTrace(error, this.#search, this.#provenance, walker.record(controller.path))
      throw error
    }
  }

  *#walk(
    walker: PathWalker,
    controller: WalkController,
    { counts, space: totals }: Counters,
    keepsStates: boolean,
  ): Generator<Progress, void, void> {
    const { space, done } = walker.search
    const { path } = controller
    let state = walker.firstState(path)
    if (space.boundary?.admits(state) === false) {
      totals.prunedCount++
      return
    }
    let failures: readonly StepFailure[] = []
    for (;;) {
      counts.generated++
      counts.depth = Math.max(counts.depth, path.steps.length + 1)
      if (this.#arrive(walker, path, state, failures, keepsStates) || path.steps.length >= controller.maxDepth) return
      if (this.loop.isPauseDue(counts.generated)) yield* this.loop.pause()
      if (this.loop.limit !== null) return
      const before = state
      const { prunedCount } = totals
      const step = controller.findStep(before, (candidate) => {
        const found = this.#tryStep(walker, path, before, candidate, totals)
        failures = found ?? failures
        return found !== null
      })
      // A state whose steps all leave the boundary is not terminal.
      if (step === 'stop' || (step === null && totals.prunedCount > prunedCount)) return
      if (step === null) break
      state = step.after
    }
    counts.terminal++
    if (done === null || done.ask(state)) return
    const message = deadlockText(walker.machine.program)
    this.#report(walker, path, state, { property: deadlockProperty, kind: 'deadlock', part: null, message })
  }

  /**
   * Appends a step to the path, and returns the step properties that it violates. Returns `null` and leaves the path unchanged if the step
   * leaves the boundary, unless it violates a property that also applies to such steps.
   */
  #tryStep(
    walker: PathWalker,
    path: SimulatedPath,
    before: Int32Array,
    step: SimulatedStep,
    totals: Counters['space'],
  ): readonly StepFailure[] | null {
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

  /** Checks the last state of the path, and returns whether the walk ends there. */
  #arrive(walker: PathWalker, path: SimulatedPath, state: Int32Array, failures: readonly StepFailure[], keepsStates: boolean): boolean {
    const { space, checker, findings } = walker.search
    for (const failure of failures) this.#report(walker, path, state, { ...failure, kind: 'step', part: null })
    if (failures.length > 0 && space.boundary?.admits(state) === false) return true
    if (keepsStates) {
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
    const sample = { initial: this.#sampledInitial, depth: this.loop.counts.depth, how: this.#provenance }
    const { limit, lassos } = yield* findSampledLassos(walker.search, sample)
    this.loop.lassos.push(...lassos.filter((lasso) => this.loop.lassos.every(({ property }) => property !== lasso.property)))
    this.loop.limit ??= limit
  }

  #discardWalker(): void {
    this.#search.space.machine.memo.runs += this.#walker?.machine.memo.runs ?? 0
    this.#walker = null
    this.#sampledInitial = new Set()
    this.#meter = new MachineMeter(this.#search)
  }
}
