/**
 * The strategy `swarm`: random walks that each draw their own policy, and so reach deep states that uniform walks miss.
 *
 * A TypeScript model walks on ordinary objects, where a step costs little more than its effect. The engine repeats a walk that seems to
 * have found something, and only its findings count. TLA+ specifications walk on the engine's machines, as do the models that a trial
 * shows to behave differently on ordinary objects.
 *
 * If the model has a liveness property, a fair phase follows each walk; see `fair-phase.ts`.
 *
 * A walk depends only on the seed and its number, so it can run on any thread.
 */
import { isUserError } from '../../../core/errors.ts'
import { RandomStream } from '../../../core/random-stream.ts'
import type { ActionCall } from '../../engine/action-table.ts'
import { isCollection } from '../../language/collections.ts'
import { hasValueSlots, isPlainField } from '../../language/plain/decoded-cells.ts'
import type { Program } from '../../language/program.ts'
import { hasLivenessProperty } from '../../liveness/partial.ts'
import type { Progress } from '../../search/result.ts'
import type { Search } from '../../search/search.ts'
import { Simulator } from '../simulate.ts'
import type { WalkExploration, WalkLoop, WalkSearchOptions } from '../walk-loop.ts'
import { PathWalker } from '../walker.ts'
import type { BoundAction } from './bound-actions.ts'
import { findCall, PolicyController, ScriptController } from './controllers.ts'
import { rethrowIfFatal } from './fatal-errors.ts'
import type { StoredState } from './live-model.ts'
import { type LiveWalk, LiveWalker } from './live-walker.ts'
import { type BranchResult, MachineBranch } from './machine-branch.ts'
import type { Fractions } from './policy.ts'
import type { SizeGuard } from './size-guard.ts'

/** The work that a typical model does in a second of CPU time. Work is computed from counts alone, so it is the same on every machine. */
export const workPerSecond = 1_000_000

export function* swarm(search: Search, options: WalkSearchOptions): Generator<Progress, WalkExploration, void> {
  const walks = new Swarm(search, options)
  const { swarmWorkMax = Number.POSITIVE_INFINITY } = search.space.machine.settings
  yield* walks.run(() => walks.work < swarmWorkMax)
  if (!walks.loop.hasEnough && walks.work >= swarmWorkMax) walks.loop.limit ??= 'walks'
  return walks.simulator.close()
}

/**
 * The maximum number of steps in half of the walks. A quarter get twice this length, and so on up to `maxDepth`, so that each length gets
 * about as many steps.
 */
const usualLength = 100

/**
 * The number of walks that test whether a model can run on ordinary objects. The engine repeats the first of them, and those that seem to
 * find a violation.
 */
const trialWalks = 8

/** Walks watch an action if its idle steps in the trial exceed both of these shares: of its own steps, and of all steps. */
const idleSharesMin = { own: 1 / 4, all: 1 / 50 } as const

/** The work of the parts of a walk, fitted to the CPU time of the models in bench/. */
const costs = {
  /** An effect on ordinary objects with the properties, and each cell that is copied after it. */
  effect: 7,
  copiedCell: 0.2,
  /** See `LiveWalk.listings`. */
  listing: 0.2,
  /** A measured value on ordinary objects, and on a machine, which has also had to intern it. */
  value: 0.05,
  storedValue: 0.5,
  /** An evaluation of a bound action on a machine. */
  call: 10,
  /** A step that a new machine repeats, with its part of the lasso search. */
  confirmation: 1000,
} as const

/**
 * Returns the typical cost of a step of a walk with its guards and properties, in calls of model functions by the engine. Cells are copied
 * after each step, and monitors encode their events.
 */
export function estimateStepCost(program: Program): number {
  if (needsMachine(program)) return 10
  const hasMonitor = program.shape.slots.some(({ slot }) => slot.kind === 'accumulator' && !isCollection(slot.type))
  return hasValueSlots(program.shape) ? 3 : hasMonitor ? 1.5 : 0.5
}

/**
 * Whether a compiled model cannot walk on ordinary objects. Outside its boundary, values may double in every step, which only a machine
 * notices.
 */
function needsMachine({ tlc, ignoresBoundary }: Program): boolean {
  return tlc !== null || ignoresBoundary
}

export class Swarm {
  readonly simulator: Simulator
  readonly loop: WalkLoop
  /** The work of the walks so far; see `workPerSecond`. */
  work = 0
  readonly #search: Search
  readonly #options: WalkSearchOptions
  readonly #effectCost: number
  readonly #hasLiveness: boolean
  #stream: RandomStream = new RandomStream()
  readonly #random: Fractions = () => this.#stream.next()
  /** The walker on ordinary objects. It is `undefined` before `#tryOrdinaryObjects` has run, and `null` if the walks run on the engine. */
  #live: LiveWalker | null | undefined
  /** The controller and the fair phase for the simulator's current machine. `branch` is `null` if there is no liveness property. */
  #onMachine: { readonly controller: PolicyController; readonly branch: MachineBranch | null } | null = null

  constructor(search: Search, options: WalkSearchOptions) {
    this.#search = search
    this.#options = options
    const cells = search.space.machine.given.shape.slots.filter((flat) => flat.slot.kind === 'cell' && !isPlainField(flat))
    this.#effectCost = costs.effect + costs.copiedCell * cells.length
    this.#hasLiveness = hasLivenessProperty(search)
    this.simulator = new Simulator(search, options)
    this.loop = this.simulator.loop
  }

  /** Runs walks until they have found enough, or a limit is reached; see `WalkLoop.run`. */
  run(shouldContinue?: () => boolean): Generator<Progress, void, void> {
    return this.loop.run((number) => this.#takeWalk(number), shouldContinue)
  }

  *#takeWalk(number: number): Generator<Progress, void, void> {
    if (this.#live === undefined) this.#live = this.#tryOrdinaryObjects()
    const { initial, length } = this.#startWalk(number)
    yield* this.#live === null ? this.#walkOnMachine(initial, length) : this.#walkLive(this.#live, initial, length)
  }

  /** The number of states that remain below the limit. */
  get #statesLeft(): number {
    return this.#search.limits.maxStates - this.loop.counts.generated
  }

  /** Seeds a walk, and draws its initial state and its length. */
  #startWalk(number: number): { readonly initial: number; readonly length: number } {
    const random = this.#random
    const { seed, maxDepth } = this.#options
    this.#stream = new RandomStream(seed, Math.floor(seed / 2 ** 32), number)
    let length = usualLength
    while (length < maxDepth && random() < 1 / 2) length *= 2
    return { initial: Math.floor(random() * this.#search.initial.length), length: Math.min(length, maxDepth) }
  }

  *#walkOnMachine(initial: number, length: number): Generator<Progress, void, void> {
    const { maxDepth } = this.#options
    let script = null as BranchResult['script']
    yield* this.simulator.sample((walker) => {
      if (this.#onMachine?.controller.walker !== walker) {
        const controller = new PolicyController(walker, this.#random)
        this.#onMachine = { controller, branch: this.#hasLiveness ? new MachineBranch(controller, this.#random) : null }
      }
      const { controller, branch } = this.#onMachine
      const walk = controller.start(initial, length)
      const finish = (): void => {
        // A walk without calls has ended in its initial state, which may be outside the boundary.
        if (branch !== null && controller.calls > 0 && controller.size.oversized === null && !this.loop.hasEnough) {
          const phase = branch.run(walk.path, maxDepth, this.#statesLeft)
          this.loop.add({ walks: 0, generated: phase.added.length, depth: phase.length + 1, terminal: 0 })
          for (const { action } of phase.added) this.#countStep(action)
          script = phase.script
        }
        // Even a walk without steps must count, or an amount of work might never be reached.
        this.work += costs.call * (1 + controller.calls)
        this.#countSize(controller.size, costs.storedValue)
      }
      return { ...walk, finish }
    })
    if (script === null || this.loop.hasEnough || this.loop.limit !== null) return
    this.work += costs.confirmation * (1 + script.length)
    yield* this.#confirm(initial, script, maxDepth)
  }

  *#walkLive(live: LiveWalker, initial: number, length: number): Generator<Progress, void, void> {
    const { loop } = this
    const walk = live.walk(this.#recordInitial(initial), Math.min(length, this.#statesLeft))
    if (walk.end === 'outside') this.#search.space.prunedCount++
    else loop.counts.generated++
    yield* this.#review(live, initial, walk)
    const canBranch = (walk.end === 'cut' || walk.end === 'terminal') && walk.size.oversized === null
    if (this.#hasLiveness && canBranch && !loop.hasEnough && loop.limit === null)
      yield* this.#review(live, initial, live.branch(this.#options.maxDepth, this.#statesLeft))
  }

  /** Counts a walk on ordinary objects, and lets the engine confirm what it seems to have found. */
  *#review(live: LiveWalker, initial: number, walk: LiveWalk): Generator<Progress, void, void> {
    const isSuspect = walk.end === 'suspect' || walk.end === 'stuck'
    this.#count(walk, live.boundActions)
    // Confirming a witness is free, because each thread confirms its own first one.
    if (isSuspect) this.work += costs.confirmation * (1 + walk.steps.length)
    else if (walk.witnessedAt < 0) return
    const script = tryLabel(live, walk, isSuspect ? walk.steps.length : walk.witnessedAt)
    if (script !== null) yield* this.#confirm(initial, script, isSuspect ? this.#options.maxDepth : walk.witnessedAt)
  }

  #confirm(initial: number, script: readonly ActionCall[], maxDepth: number): Generator<Progress, void, void> {
    return this.simulator.confirm((walker) => new ScriptController(walker, initial, script, maxDepth))
  }

  #recordInitial(index: number): StoredState {
    const { space, initial } = this.#search
    return space.machine.record(initial.at(index))
  }

  #count({ steps, shared, exits, idle, end, size, effects, listings }: LiveWalk, boundActions: readonly BoundAction[]): void {
    const { space } = this.#search
    const depth = end === 'outside' ? 0 : steps.length + 1
    this.loop.add({ walks: 0, generated: steps.length - shared, depth, terminal: Number(end === 'terminal') })
    // Work is a whole number, so that its sum does not depend on how the threads divide the walks.
    this.work += Math.ceil(this.#effectCost * effects + costs.listing * listings)
    this.#countSize(size, costs.value)
    space.prunedCount += exits.length
    for (const boundAction of exits) increment(space.enabled, (boundActions[boundAction] as BoundAction).action)
    for (const boundAction of idle) this.#countStep((boundActions[boundAction] as BoundAction).action)
    for (const { boundAction } of steps.slice(shared)) this.#countStep((boundActions[boundAction] as BoundAction).action)
  }

  #countStep(action: number): void {
    const { enabled, taken, effective } = this.#search.space
    increment(enabled, action)
    // Most steps are not compared with the state before them, so every action counts as one that changes the state.
    if (increment(taken, action) === 1) effective.add(action)
  }

  #countSize({ measured, oversized }: SizeGuard, valueCost: number): void {
    this.work += Math.ceil(valueCost * measured)
    if (oversized !== null) this.loop.growing.add(oversized)
  }

  /** Returns a walker on ordinary objects, if the engine agrees with its first walks. Every thread tries the same ones, and does not count them. */
  #tryOrdinaryObjects(): LiveWalker | null {
    const { given } = this.#search.space.machine
    if (needsMachine(given)) return null
    const walker = new PathWalker(this.#search)
    const live = new LiveWalker(given, this.#random)
    const [idle, taken] = [new Float64Array(given.actions.length), new Float64Array(given.actions.length)]
    let hasCompared = false
    for (let number = 0; number < trialWalks; number++) {
      const { initial, length } = this.#startWalk(number)
      const walk = live.walk(this.#recordInitial(initial), Math.min(length, usualLength))
      for (const boundAction of walk.idle) increment(idle, (live.boundActions[boundAction] as BoundAction).action)
      for (const { boundAction } of walk.steps) increment(taken, (live.boundActions[boundAction] as BoundAction).action)
      const isSuspect = walk.end === 'suspect'
      // The engine could take minutes to encode an oversized state.
      if (!isSuspect && (hasCompared || walk.size.oversized !== null)) continue
      hasCompared = true
      const script = tryLabel(live, walk, walk.steps.length)
      if (script === null || !agrees(walker, initial, script, isSuspect)) return null
    }
    const total = taken.reduce((sum, count) => sum + count, 0)
    const isOftenIdle = (action: number): boolean =>
      (idle[action] as number) > Math.max(idleSharesMin.own * (taken[action] as number), idleSharesMin.all * total)
    return new LiveWalker(given, this.#random, isOftenIdle)
  }
}

/**
 * Returns the first `length` steps of a walk as action calls for the engine. Returns `null` if the walk cannot be repeated, or has an
 * argument that the engine cannot name.
 */
function tryLabel(live: LiveWalker, walk: LiveWalk, length: number): ActionCall[] | null {
  try {
    return live.label(walk, length)
  } catch (error) {
    rethrowIfFatal(error)
    return null
  }
}

/**
 * Returns whether the engine can take the steps of a walk, and sees a violation at the end of a suspect one. An error counts as a
 * difference, since one that occurs in the trial is common enough for slower walks.
 */
function agrees(walker: PathWalker, initial: number, script: readonly ActionCall[], isSuspect: boolean): boolean {
  let state = walker.firstState({ initial, steps: [] })
  let before = state
  try {
    for (const call of script) {
      const step = findCall(walker, state, call, () => true)
      if (step === null) return false
      before = state
      state = step.after
    }
    if (!isSuspect) return true
    return walker.search.checker.check(state).some(({ kind }) => kind === 'always') || (walker.checkStep(before, state) ?? []).length > 0
  } catch (error) {
    rethrowIfFatal(error)
    if (isUserError(error)) return false
    throw error
  }
}

function increment(counts: Float64Array, index: number): number {
  counts[index] = (counts[index] as number) + 1
  return counts[index]
}
