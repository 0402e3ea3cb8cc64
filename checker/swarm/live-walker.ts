/**
 * Takes whole walks on ordinary objects. A step costs the guards that the policy asks for, one effect and the properties.
 *
 * A member is an action with one element of its `each`. A policy holds the random weights by which one walk chooses its steps.
 */
import { groupsOf } from '../../core/groups.ts'
import { poll } from '../../core/halt.ts'
import type { ActionCall } from '../engine/action-table.ts'
import type { Envelope } from '../language/network.ts'
import { isObject } from '../language/object-contents.ts'
import type { Program } from '../language/program.ts'
import { ConstantWatch } from './constant-watch.ts'
import { rethrowIfFatal } from './fatal-errors.ts'
import { LiveModel, type LiveState, type StoredState } from './live-model.ts'
import { LiveProperties } from './live-properties.ts'
import { type LiveStep, LiveSteps } from './live-steps.ts'
import type { Member } from './members.ts'
import type { Fractions } from './policy.ts'
import { StepPicker, type StepSource } from './step-picker.ts'

export interface LiveWalk {
  readonly initial: StoredState
  readonly steps: LiveStep[]
  /**
   * Why the walk ended.
   * - `suspect`: the last state or step seems to violate a property, or a model function has thrown.
   * - `stuck`: it has found no further step, which would violate `done` or a liveness property.
   * - `terminal`: no step is enabled, and none is needed.
   * - `cut`: it has reached its length or the boundary.
   * - `outside`: the initial state is outside the boundary.
   */
  end: 'suspect' | 'stuck' | 'terminal' | 'cut' | 'outside'
  /** The number of steps up to the last state that witnessed a `sometimes` property for the first time, or -1 if none did. */
  witnessedAt: number
  /** The members of the steps that left the boundary, and were undone. */
  readonly exits: number[]
  /** The number of effects that the walk ran, including those that it repeated to undo a step. */
  effects: number
}

/** The number of undone steps at which a walk ends. Undoing a step is costly, because it repeats all earlier ones. */
const undosMax = 10

/** The cost of a step for `poll`, which then reads the clock every 16 steps. */
const stepCost = 64

const noOptions: readonly unknown[] = []

export class LiveWalker implements StepSource<unknown> {
  readonly members: readonly Member[]
  readonly #program: Program
  readonly #model: LiveModel
  readonly #steps: LiveSteps
  readonly #properties: LiveProperties
  readonly #constants: ConstantWatch
  readonly #random: Fractions
  readonly #picker: StepPicker<unknown>
  /** For each member, all members that handle the same messages. The first of them lists the messages for all, so each is weighed once. */
  readonly #alternatives: readonly (readonly number[])[]
  /** The last result of each member's `over`. */
  readonly #listed: (readonly unknown[])[] = []
  #state!: LiveState
  /** The step that `tryOption` took last, or `null` if its effect chose from an empty list. */
  #taken: LiveStep | null = null
  /** The member that listed the argument of the step `#taken`. */
  #takenMember = 0
  /** The members whose steps from the current state had to be undone. */
  readonly #undone: number[] = []

  constructor(program: Program, random: Fractions) {
    this.#program = program
    this.#model = new LiveModel(program)
    this.#steps = new LiveSteps(this.#model)
    this.#random = random
    this.members = this.#steps.members
    const sources = program.actions.flatMap(({ name, each, receives }) =>
      each.map((_, i) => `${i} ${receives === undefined ? `action ${name}` : receives}`),
    )
    const groups = groupsOf([...sources.keys()], (member) => sources[member])
    this.#alternatives = sources.map((source) => groups.get(source) as number[])
    this.#properties = new LiveProperties(this.#model)
    this.#constants = new ConstantWatch(program)
    this.#picker = new StepPicker(this, random)
  }

  /**
   * Takes one random walk of at most `length` steps.
   * @throws UserError if the walk has changed a module constant, or a driver has failed
   */
  walk(initial: StoredState, length: number): LiveWalk {
    const walk: LiveWalk = { initial, steps: [], end: 'suspect', witnessedAt: -1, exits: [], effects: 0 }
    try {
      walk.end = this.#extend(walk, length)
    } catch (error) {
      // The engine repeats any other error, with its location and trace.
      rethrowIfFatal(error)
    }
    this.#constants.requireUnchanged()
    return walk
  }

  /** Returns the first steps of a walk in the form in which the engine names them. */
  label({ initial, steps }: LiveWalk, length: number): ActionCall[] {
    return this.#steps.label(initial, steps.slice(0, length))
  }

  listOptions(member: number): readonly unknown[] {
    if (this.#alternatives[member]?.[0] !== member || (this.#undone.length > 0 && this.#undone.includes(member))) return noOptions
    const listed = this.#steps.listArguments(this.#state, member)
    this.#listed[member] = listed
    if ((this.members[member] as Member).isDelivery) return listed
    if (listed.length === 1) return this.#steps.isEnabled(this.#state, member, listed[0]) ? listed : noOptions
    return listed.filter((argument) => this.#steps.isEnabled(this.#state, member, argument))
  }

  tryOption(listedBy: number, argument: unknown): boolean {
    const member = (this.members[listedBy] as Member).isDelivery ? this.#findHandler(listedBy, argument) : listedBy
    if (member === undefined) return false
    const position = (this.#listed[listedBy] as readonly unknown[]).indexOf(argument)
    const choices: number[] = []
    const choose = ({ length }: readonly unknown[]): number => {
      const index = Math.floor(this.#random() * length)
      choices.push(index)
      return index
    }
    this.#takenMember = listedBy
    this.#taken = this.#steps.run(this.#state, member, argument, choose) ? { member, position, choices } : null
    return true
  }

  identify(argument: unknown): unknown {
    return isObject(argument) ? argument : undefined
  }

  senderOf(envelope: unknown): number {
    return (envelope as Envelope<unknown>).from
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

  #extend(walk: LiveWalk, length: number): LiveWalk['end'] {
    const { initial, steps, exits } = walk
    const properties = this.#properties
    const { boundary } = this.#program
    // A step changes its objects in place, so step properties get the earlier state from a second copy that lags by one step.
    const previous = properties.needsPreviousState ? this.#model.createState(initial) : null
    this.#state = this.#model.createState(initial)
    this.#undone.length = 0
    this.#picker.policy.draw()
    if (boundary?.(this.#state.root) === false) return 'outside'
    let earlierExits = 0
    for (let undos = 0; ; ) {
      const { root } = this.#state
      if (this.#undone.length === 0) {
        earlierExits = exits.length
        if (properties.collectWitnesses(root)) walk.witnessedAt = steps.length
        if (!properties.holdsIn(root, steps.length === 0)) return 'suspect'
      }
      if (steps.length >= length || undos >= undosMax) return 'cut'
      poll(stepCost)
      if (!this.#picker.takeStep()) return exits.length > earlierExits ? 'cut' : this.#classifyStop()
      walk.effects++
      const step = this.#taken
      if (step !== null) {
        // The step is appended first, so that the engine repeats an error in the boundary.
        steps.push(step)
        if (this.#constants.countStep((this.members[step.member] as Member).action))
          this.#constants.addShared(root, this.#steps.replay(initial, steps).root)
        if (boundary?.(root) !== false) {
          if (this.#undone.length > 0) this.#undone.length = 0
          if (previous === null) continue
          if (!properties.holdsAcross(previous.root, root)) return 'suspect'
          this.#steps.repeat(previous, step)
          continue
        }
        steps.pop()
        exits.push(step.member)
      }
      this.#undo(walk)
      undos++
    }
  }

  /** Returns the end of a walk that has no further step to try, and has seen none leave the boundary. */
  #classifyStop(): LiveWalk['end'] {
    if (!this.#properties.mayStopIn(this.#state.root)) return 'stuck'
    // A member whose effect chose from an empty list may have other steps.
    return this.#undone.length > 0 ? 'cut' : 'terminal'
  }

  /** Undoes the last effect by repeating the steps of the walk, and excludes its member until the walk has taken another step. */
  #undo(walk: LiveWalk): void {
    this.#undone.push(this.#takenMember)
    this.#picker.policy.recordExit(this.members[this.#takenMember] as Member)
    this.#state = this.#steps.replay(walk.initial, walk.steps)
    walk.effects += walk.steps.length
  }
}
