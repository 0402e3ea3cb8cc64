/**
 * The strategy `swarm`: random walks that each draw their own policy, and so reach deep states that uniform walks miss.
 *
 * A TypeScript model walks on ordinary objects, where a step costs little more than its effect. The engine repeats a walk that seems to
 * have found something, and only its findings count. TLA+ specifications walk on the engine's machines, as do the models that a trial
 * shows to behave differently on ordinary objects.
 *
 * A walk depends only on the seed and its number, so it can run on any thread.
 */
import { isUserError } from '../../core/errors.ts'
import { RandomStream } from '../../core/random-stream.ts'
import type { ActionCall } from '../engine/action-table.ts'
import { isCollection } from '../language/collections.ts'
import { hasValueSlots } from '../language/decoded-cells.ts'
import type { Program } from '../language/program.ts'
import type { Progress } from '../search/result.ts'
import type { Search } from '../search/search.ts'
import { Simulator } from '../strategies/simulate.ts'
import { PathWalker } from '../strategies/walker.ts'
import type { WalkExploration, WalkSearchOptions } from '../strategies/walks.ts'
import { rethrowIfFatal } from './fatal-errors.ts'
import { findCall, PolicyGuide, ScriptGuide } from './guides.ts'
import type { StoredState } from './live-model.ts'
import { type LiveWalk, LiveWalker } from './live-walker.ts'
import type { Member } from './members.ts'
import type { Fractions } from './policy.ts'

/** The work that a typical model does in a second of CPU time. Work is computed from counts alone, so it is the same on every machine. */
export const workPerSecond = 50_000

/** @param maxWork the work at which the walks end with the limit `walks` */
export function* swarm(
  search: Search,
  options: WalkSearchOptions,
  maxWork: number = Number.POSITIVE_INFINITY,
): Generator<Progress, WalkExploration, void> {
  const walks = new Swarm(search, options)
  yield* walks.run(() => walks.work < maxWork)
  if (walks.work >= maxWork && !walks.simulator.hasEnough) walks.simulator.limit ??= 'walks'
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

/** The cost of creating the state of a walk, as an equivalent number of effects. */
const setupEffects = 8

/** The cost of repeating a step on a new machine, as an equivalent number of effects. */
const confirmationCost = 20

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
export function needsMachine({ tlc, ignoresBoundary }: Program): boolean {
  return tlc !== null || ignoresBoundary
}

export class Swarm {
  readonly simulator: Simulator
  /** The cost of the walks so far, in calls of model functions by the engine. */
  work = 0
  readonly #search: Search
  readonly #options: WalkSearchOptions
  readonly #stepCost: number
  #stream: RandomStream = new RandomStream()
  readonly #random: Fractions = () => this.#stream.next()
  /** The walker on ordinary objects. It is `undefined` before `#tryOrdinaryObjects` has run, and `null` if the walks run on the engine. */
  #live: LiveWalker | null | undefined
  #guide: PolicyGuide | null = null

  constructor(search: Search, options: WalkSearchOptions) {
    this.#search = search
    this.#options = options
    this.#stepCost = estimateStepCost(search.space.machine.given)
    this.simulator = new Simulator(search, options)
  }

  /** Runs walks until they have found enough, or a limit is reached; see `Simulator.run`. */
  run(shouldContinue?: () => boolean): Generator<Progress, void, void> {
    return this.simulator.run((number) => this.#takeWalk(number), shouldContinue)
  }

  *#takeWalk(number: number): Generator<Progress, void, void> {
    if (this.#live === undefined) this.#live = this.#tryOrdinaryObjects()
    const { initial, length } = this.#startWalk(number)
    if (this.#live !== null) return yield* this.#walkLive(this.#live, initial, length)
    // Even a walk without steps must count, or an amount of work might never be reached.
    this.work++
    yield* this.simulator.sample((walker) => {
      if (this.#guide?.walker !== walker) this.#guide = new PolicyGuide(walker, this.#random, () => this.work++)
      return this.#guide.start(initial, length)
    })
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

  *#walkLive(live: LiveWalker, initial: number, length: number): Generator<Progress, void, void> {
    const { simulator } = this
    const walk = live.walk(this.#recordInitial(initial), Math.min(length, this.#search.limits.maxStates - simulator.counts.generated))
    const isSuspect = walk.end === 'suspect' || walk.end === 'stuck'
    // Confirming a witness is free, because each thread confirms its own first one.
    this.work += (setupEffects + walk.effects) * this.#stepCost + (isSuspect ? confirmationCost * walk.steps.length : 0)
    this.#count(walk, live.members)
    if (!isSuspect && walk.witnessedAt < 0) return
    const script = tryLabel(live, walk, isSuspect ? walk.steps.length : walk.witnessedAt)
    const maxDepth = isSuspect ? this.#options.maxDepth : walk.witnessedAt
    if (script !== null) yield* simulator.confirm((walker) => new ScriptGuide(walker, initial, script, maxDepth))
  }

  #recordInitial(index: number): StoredState {
    const { space, initial } = this.#search
    return space.machine.record(initial.at(index))
  }

  #count({ steps, exits, end }: LiveWalk, members: readonly Member[]): void {
    const { space } = this.#search
    const { enabled, taken, effective } = space
    const states = end === 'outside' ? 0 : steps.length + 1
    this.simulator.add({ walks: 0, generated: states, depth: states, terminal: Number(end === 'terminal') })
    space.prunedCount += end === 'outside' ? 1 : exits.length
    for (const member of exits) increment(enabled, (members[member] as Member).action)
    for (const { member } of steps) {
      const { action } = members[member] as Member
      increment(enabled, action)
      // No state is kept to compare with, so every action counts as one that changes the state.
      if (increment(taken, action) === 1) effective.add(action)
    }
  }

  /** Returns a walker on ordinary objects, if the engine agrees with its first walks. Every thread tries the same ones, and does not count them. */
  #tryOrdinaryObjects(): LiveWalker | null {
    const { given } = this.#search.space.machine
    if (needsMachine(given)) return null
    const walker = new PathWalker(this.#search)
    const live = new LiveWalker(given, this.#random)
    for (let number = 0; number < trialWalks; number++) {
      const { initial, length } = this.#startWalk(number)
      const walk = live.walk(this.#recordInitial(initial), Math.min(length, usualLength))
      const isSuspect = walk.end === 'suspect'
      if (number > 0 && !isSuspect) continue
      const script = tryLabel(live, walk, walk.steps.length)
      if (script === null || !agrees(walker, initial, script, isSuspect)) return null
    }
    // The first walker would not report its witnesses again.
    return new LiveWalker(given, this.#random)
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
