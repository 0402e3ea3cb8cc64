/**
 * Takes whole walks on ordinary objects. A step costs the guards that the policy asks for, one effect and the properties.
 *
 * An idle step changes nothing, such as a read that is always enabled. A walk drops it, and ends if no other step is enabled. Detecting one
 * takes two hashes of the state, so only the actions that are often idle are watched. Once a walk has drawn as many steps as its length, it
 * no longer draws those that it knows to be idle. Until then, its random numbers do not depend on which actions are watched.
 */
import { groupsOf, pushTo } from '../../../core/groups.ts'
import { poll } from '../../../core/halt.ts'
import type { ActionCall } from '../../engine/action-table.ts'
import type { Envelope } from '../../language/network/network.ts'
import { isObject } from '../../language/plain/object-contents.ts'
import type { Program } from '../../language/program.ts'
import type { BoundAction } from './bound-actions.ts'
import type { ClaimHistory } from './claims.ts'
import { ConstantWatch } from './constant-watch.ts'
import { FairPhase, type FairWalk, type StepOutcome } from './fair-phase.ts'
import { rethrowIfFatal } from './fatal-errors.ts'
import { LiveModel, type LiveState, type StoredState } from './live-model.ts'
import { LiveProperties } from './live-properties.ts'
import { type LiveStep, LiveSteps } from './live-steps.ts'
import type { Fractions } from './policy.ts'
import { SizeGuard } from './size-guard.ts'
import { StepPicker, type StepSource } from './step-picker.ts'

export interface LiveWalk {
  readonly initial: StoredState
  readonly steps: LiveStep[]
  /** The number of leading steps that a fair phase shares with the walk from which it has branched off; otherwise 0. */
  shared: number
  /**
   * Why the walk ended.
   * - `suspect`: the last state or step seems to violate a property, or a model function has thrown.
   * - `stuck`: it has come to a stop or into a fair loop, which seems to violate `done` or a liveness property.
   * - `terminal`: no step is enabled, and none is needed.
   * - `cut`: it has reached its length, the boundary or the limit on the size of its state, or has only idle steps left.
   * - `outside`: the initial state is outside the boundary.
   */
  end: 'suspect' | 'stuck' | 'terminal' | 'cut' | 'outside'
  /** The number of steps up to the last state that witnessed a `sometimes` property for the first time, or -1 if none did. */
  witnessedAt: number
  /** The bound actions of the steps that left the boundary, and were undone. */
  readonly exits: number[]
  /** The bound actions of the idle steps that were detected. */
  readonly idle: number[]
  readonly size: SizeGuard
  /** The number of effects that the walk ran, including those that it repeated, and `setupEffects` for each new state object. */
  effects: number
  /** The number of times that it listed the arguments of a bound action, plus the number of those arguments. */
  listings: number
}

/** The number of undone steps at which a walk ends. Undoing a step is costly, because it repeats all earlier ones. */
const undosMax = 10

/** The cost of creating a state, as an equivalent number of effects. */
const setupEffects = 4

/** The cost of a step for `poll`, which then reads the clock every 16 steps. */
const stepCost = 64

/** The number of idle steps that a walk drops, per step of its length. Later ones count as steps, so that the walk ends. */
const idleStepsPerStep = 2

/** The probability that an idle step which calls `choose` is not drawn again, although other choices might change the state. */
const idleChoiceShare = 1 / 4

const noOptions: readonly unknown[] = []

export class LiveWalker implements StepSource<unknown>, FairWalk<number> {
  readonly boundActions: readonly BoundAction[]
  readonly claims: ClaimHistory
  readonly #program: Program
  readonly #model: LiveModel
  readonly #steps: LiveSteps
  readonly #properties: LiveProperties
  readonly #constants: ConstantWatch
  readonly #random: Fractions
  readonly #picker: StepPicker<unknown>
  readonly #fairPhase: FairPhase<number>
  /** Whether the idle steps of each bound action are detected. The policy itself makes repeated deliveries rare. */
  readonly #isWatched: readonly boolean[]
  readonly #dropsIdle: boolean
  /**
   * For each bound action, all bound actions that handle the same messages. The first of them lists the messages for all, so each is
   * weighed once.
   */
  readonly #alternatives: readonly (readonly number[])[]
  /** The last result of each bound action's `over`. */
  readonly #listed: (readonly unknown[])[] = []
  /** The result of each guard without an argument in the current state: 1, -1, or 0 if unknown. Idle steps ask for it again and again. */
  readonly #guards: Int8Array
  #walk!: LiveWalk
  #state!: LiveState
  /** A step changes its objects in place, so step properties get the earlier state from this second copy, which lags by one step. */
  #previous: LiveState | null = null
  /** The hash of the current state, or `null` if it has not been computed. */
  #hash: number | null = null
  /** Whether the current walk is a fair phase. */
  #isFair = false
  #undos = 0
  /** The most steps that the current walk may take. */
  #length = 0
  /** The outcome of the last call of `tryOption`. */
  #outcome: StepOutcome = 'taken'
  /** The bound actions whose steps from the current state had to be undone. */
  readonly #undone: number[] = []
  /** The positions of the arguments that are idle in the current state, by bound action. */
  readonly #idlePositions: Map<number, number[]> = new Map()

  /** @param isOftenIdle selects the actions whose idle steps are dropped. Without it, those of all actions are detected, but kept. */
  constructor(program: Program, random: Fractions, isOftenIdle?: (action: number) => boolean) {
    this.#program = program
    this.#model = new LiveModel(program)
    this.#steps = new LiveSteps(this.#model)
    this.#random = random
    this.boundActions = this.#steps.boundActions
    this.#guards = new Int8Array(this.boundActions.length)
    const sources = program.actions.flatMap(({ name, each, receives }) =>
      each.map((_, i) => `${i} ${receives === undefined ? `action ${name}` : receives}`),
    )
    const groups = groupsOf([...sources.keys()], (boundAction) => sources[boundAction])
    this.#alternatives = sources.map((source) => groups.get(source) as number[])
    this.#properties = new LiveProperties(this.#model)
    this.#constants = new ConstantWatch(program)
    this.#picker = new StepPicker(this, random)
    this.claims = this.#properties.claims
    this.#fairPhase = new FairPhase(program, this, random)
    this.#isWatched = this.boundActions.map(({ action, isDelivery }) => !isDelivery && isOftenIdle?.(action) !== false)
    this.#dropsIdle = isOftenIdle !== undefined
  }

  get position(): number {
    return this.#walk.steps.length
  }

  get isExhausted(): boolean {
    return this.#undos >= undosMax || this.#walk.size.oversized !== null
  }

  get #skipsIdle(): boolean {
    return this.position + this.#walk.idle.length >= this.#length
  }

  /**
   * Takes one random walk of at most `length` steps.
   * @throws UserError if the walk has changed a module constant, or a driver has failed
   */
  walk(initial: StoredState, length: number): LiveWalk {
    this.#isFair = false
    return this.#record(initial, [], () => this.#extend(length))
  }

  /** Takes a fair phase from the last walk, which must be `cut` or `terminal`, and returns it as a walk of its own; see `FairPhase.run`. */
  branch(maxDepth: number, stepsMax: number): LiveWalk {
    const { initial, steps } = this.#walk
    this.#isFair = true
    return this.#record(initial, [...steps], () => this.#fairPhase.run(maxDepth, stepsMax))
  }

  /** Returns the first steps of a walk in the form in which the engine names them. */
  label({ initial, steps }: LiveWalk, length: number): ActionCall[] {
    return this.#steps.label(initial, steps.slice(0, length))
  }

  listOptions(boundAction: number): readonly unknown[] {
    if (this.#alternatives[boundAction]?.[0] !== boundAction || (this.#undone.length > 0 && this.#undone.includes(boundAction)))
      return noOptions
    const listed = this.#listArguments(boundAction)
    if ((this.boundActions[boundAction] as BoundAction).isDelivery) return listed
    const idle = this.#idlePositions.get(boundAction)
    if (idle !== undefined && this.#skipsIdle)
      return listed.filter((argument) => !idle.includes(listed.indexOf(argument)) && this.#isEnabled(boundAction, argument))
    if (listed.length === 1) return this.#isEnabled(boundAction, listed[0]) ? listed : noOptions
    return listed.filter((argument) => this.#isEnabled(boundAction, argument))
  }

  tryOption(listedBy: number, argument: unknown): boolean {
    const boundAction = (this.boundActions[listedBy] as BoundAction).isDelivery ? this.#findHandler(listedBy, argument) : listedBy
    if (boundAction === undefined) return false
    const position = (this.#listed[listedBy] as readonly unknown[]).indexOf(argument)
    const step: LiveStep = { boundAction, position, choices: [] }
    if (this.#idlePositions.get(boundAction)?.includes(position)) {
      // The effect may replace objects with equal ones, which the policy then weighs anew.
      this.#steps.repeat(this.#state, step)
      this.#walk.idle.push(boundAction)
      this.#undone.length = 0
      this.#outcome = 'idle'
      return true
    }
    const undos = this.#undos
    const isWatched = this.#isWatched[boundAction] === true && this.#walk.idle.length < idleStepsPerStep * this.#length
    this.#outcome = this.#take(step, argument, this.#random, isWatched)
    if (this.#undos > undos) this.#undone.push(listedBy)
    else if (this.#outcome === 'idle') this.#recordIdle(step)
    return true
  }

  identify(argument: unknown): unknown {
    return isObject(argument) ? argument : undefined
  }

  senderOf(envelope: unknown): number {
    return (envelope as Envelope<unknown>).from
  }

  identifyState(): number {
    this.#hash ??= this.#walk.size.measure(this.#state.listValues(), this.#state.root)
    return this.#hash
  }

  rewind(position: number): void {
    const walk = this.#walk
    if (position === walk.steps.length) return
    walk.steps.length = position
    walk.shared = position
    this.#restore()
  }

  /** Returns the positions of a bound action's enabled arguments. Unlike the arguments, they stay valid when a step is undone. */
  listEnabled(boundAction: number): readonly number[] {
    const listed = this.#listArguments(boundAction)
    const positions: number[] = []
    for (let i = 0; i < listed.length; i++) if (this.#isEnabled(boundAction, listed[i])) positions.push(i)
    return positions
  }

  attempt(boundAction: number, position: number, choices: Fractions): StepOutcome {
    return this.#take({ boundAction, position, choices: [] }, this.#listArguments(boundAction)[position], choices, true)
  }

  #isEnabled(boundAction: number, argument: unknown): boolean {
    if (argument !== undefined) return this.#steps.isEnabled(this.#state, boundAction, argument)
    this.#guards[boundAction] ||= this.#steps.isEnabled(this.#state, boundAction, argument) ? 1 : -1
    return this.#guards[boundAction] === 1
  }

  #listArguments(boundAction: number): readonly unknown[] {
    const listed = this.#steps.listArguments(this.#state, boundAction)
    this.#listed[boundAction] = listed
    this.#walk.listings += 1 + listed.length
    return listed
  }

  /** Returns a random one of the handlers that accept a message. */
  #findHandler(listedBy: number, envelope: unknown): number | undefined {
    const handlers = this.#alternatives[listedBy] as readonly number[]
    const first = handlers.length === 1 ? 0 : Math.floor(this.#random() * handlers.length)
    for (let i = 0; i < handlers.length; i++) {
      const handler = handlers[(first + i) % handlers.length] as number
      if (this.#steps.isEnabled(this.#state, handler, envelope)) return handler
    }
    return undefined
  }

  /** Starts a walk with some steps, and returns it once `extend` has ended it. */
  #record(initial: StoredState, steps: LiveStep[], extend: () => LiveWalk['end']): LiveWalk {
    const size = new SizeGuard(this.#program)
    this.#walk = {
      initial,
      steps,
      shared: steps.length,
      end: 'suspect',
      witnessedAt: -1,
      exits: [],
      idle: [],
      size,
      effects: 0,
      listings: 0,
    }
    this.#undos = 0
    try {
      this.#walk.end = extend()
    } catch (error) {
      // The engine repeats any other error, with its location and trace.
      rethrowIfFatal(error)
    }
    this.#constants.requireUnchanged()
    return this.#walk
  }

  #extend(length: number): LiveWalk['end'] {
    const { steps, exits } = this.#walk
    const { policy } = this.#picker
    this.#restore()
    this.#length = length
    policy.draw()
    if (this.#program.boundary?.(this.#state.root) === false) return 'outside'
    this.#outcome = this.#arrive()
    let earlierExits = 0
    while (this.#outcome !== 'suspect') {
      if (this.#outcome === 'taken') earlierExits = exits.length
      if (steps.length >= this.#length || this.isExhausted) return 'cut'
      const undos = this.#undos
      if (!this.#picker.takeStep()) return exits.length > earlierExits || this.#idlePositions.size > 0 ? 'cut' : this.#classifyStop()
      if (this.#undos > undos) policy.recordExit(this.boundActions[this.#undone.at(-1) as number] as BoundAction)
    }
    return 'suspect'
  }

  /** Runs an effect, records its choices in `step`, and checks the result. */
  #take(step: LiveStep, argument: unknown, random: Fractions, isWatched: boolean): StepOutcome {
    poll(stepCost)
    const walk = this.#walk
    const { initial, steps } = walk
    const { boundAction, choices } = step
    const { root } = this.#state
    const choose = ({ length }: readonly unknown[]): number => {
      const index = Math.floor(random() * length)
      choices.push(index)
      return index
    }
    const before = isWatched ? this.identifyState() : null
    this.#hash = null
    walk.effects++
    if (!this.#steps.run(this.#state, boundAction, argument, choose)) {
      // An effect usually chooses before it changes anything.
      if (!this.#isFair || this.identifyState() !== before) this.#undo()
      return 'idle'
    }
    // The step is appended first, so that the engine repeats an error in the state or the boundary.
    steps.push(step)
    if (this.#constants.countStep((this.boundActions[boundAction] as BoundAction).action))
      this.#constants.addShared(root, this.#steps.replay(initial, steps).root)
    const isIdle = isWatched && this.identifyState() === before
    if (isIdle) walk.idle.push(boundAction)
    if (isIdle && this.#dropsIdle) {
      steps.pop()
      return 'idle'
    }
    this.#guards.fill(0)
    if (this.#program.boundary?.(root) === false) {
      steps.pop()
      walk.exits.push(boundAction)
      this.#undo()
      return 'outside'
    }
    if (this.#previous !== null) {
      if (!this.#properties.holdsAcross(this.#previous.root, root)) return 'suspect'
      this.#steps.repeat(this.#previous, step)
      walk.effects++
    }
    return this.#arrive()
  }

  #recordIdle({ boundAction, position, choices }: LiveStep): void {
    this.#undone.length = 0
    if (choices.length > 0 && !(this.#skipsIdle && this.#random() < idleChoiceShare)) return
    pushTo(this.#idlePositions, boundAction, position)
    const isIdle = (other: number): boolean => this.listEnabled(other).every((at) => this.#idlePositions.get(other)?.includes(at))
    if (this.boundActions.every((_, other) => isIdle(other))) this.#length = this.position
  }

  /** Checks a new state of the walk. */
  #arrive(): StepOutcome {
    const walk = this.#walk
    const { root } = this.#state
    if (this.#undone.length > 0) this.#undone.length = 0
    if (this.#idlePositions.size > 0) this.#idlePositions.clear()
    if (walk.size.isDue()) this.identifyState()
    if (this.#properties.collectWitnesses(root)) walk.witnessedAt = this.position
    return this.#properties.holdsIn(root, this.position) ? 'taken' : 'suspect'
  }

  /** Returns the end of a walk that has no further step to try, and has seen none that is idle or leaves the boundary. */
  #classifyStop(): LiveWalk['end'] {
    if (!this.#properties.mayStopIn(this.#state.root, this.position)) return 'stuck'
    // A bound action whose effect chose from an empty list may have other steps.
    return this.#undone.length > 0 ? 'cut' : 'terminal'
  }

  /** Undoes the last effect, which is not among the steps of the walk. */
  #undo(): void {
    this.#undos++
    this.#state = this.#replay()
    this.#hash = null
  }

  /** Moves to the state after the steps of the walk. */
  #restore(): void {
    this.#previous = this.#properties.needsPreviousState ? this.#replay() : null
    this.#state = this.#replay()
    this.#hash = null
  }

  #replay(): LiveState {
    const walk = this.#walk
    this.#guards.fill(0)
    walk.effects += setupEffects + walk.steps.length
    return this.#steps.replay(walk.initial, walk.steps)
  }
}
