/** The two ways in which a swarm walk runs on a machine: by a policy, or along the steps of a walk on ordinary objects. */
import { sameJson } from '../../../core/json.ts'
import type { Random } from '../../../core/random.ts'
import type { ActionCall } from '../../engine/action-table.ts'
import type { Envelope } from '../../language/network/network.ts'
import { isSameState } from '../../search/error-trace.ts'
import type { WalkController } from '../simulate.ts'
import { type ChoiceOrder, findInRandomOrder, type PathWalker, type SimulatedStep, type StepFilter, type StepOption } from '../walker.ts'
import { type BoundAction, listBoundActions } from './bound-actions.ts'
import type { Fractions } from './policy.ts'
import { SizeGuard } from './size-guard.ts'
import { StepPicker, type StepSource } from './step-picker.ts'

/** Chooses the steps of a machine by a new policy for each walk. It serves TLA+, and models that behave differently on ordinary objects. */
export class PolicyController implements StepSource<StepOption> {
  readonly boundActions: readonly BoundAction[]
  readonly walker: PathWalker
  /** The number of evaluations of bound actions in the current walk, whether or not they were cached. */
  calls = 0
  /** The guard of the current walk. */
  size!: SizeGuard
  readonly #picker: StepPicker<StepOption>
  readonly #order: ChoiceOrder
  #state: Int32Array = new Int32Array()
  #accept: StepFilter = () => true
  #taken: SimulatedStep | null = null
  /** Whether the current state has a step that changes nothing, so that it is no deadlock. */
  #canStutter = false

  constructor(walker: PathWalker, random: Fractions) {
    const pick: Random = (count) => Math.floor(random() * count)
    this.walker = walker
    this.boundActions = listBoundActions(walker.machine.program)
    this.#picker = new StepPicker(this, random)
    this.#order = (instances, attempt) => findInRandomOrder(instances, pick, attempt)
  }

  /** Draws the policy of a new walk. */
  start(initial: number, maxDepth: number): WalkController {
    this.#picker.policy.draw()
    this.calls = 0
    this.size = new SizeGuard(this.walker.machine.program)
    const findStep: WalkController['findStep'] = (state, accept) => {
      this.countState(state)
      if (this.size.oversized !== null) return 'stop'
      this.#state = state
      this.#accept = accept
      this.#canStutter = false
      if (this.#picker.takeStep()) return this.#taken
      return this.#canStutter ? 'stop' : null
    }
    return { path: { initial, steps: [] }, maxDepth, findStep }
  }

  /** Passes a state of the current walk to its guard, if that is due. */
  countState(state: Int32Array): void {
    if (this.size.isDue()) this.size.measure(Array.from(state, (id, slot) => this.walker.machine.values.valueOf(slot, id)))
  }

  listOptions(boundAction: number): readonly StepOption[] {
    this.calls++
    const options = this.walker.listOptions(boundAction, this.#state)
    return (this.boundActions[boundAction] as BoundAction).isDelivery
      ? options
      : options.filter((option) => this.walker.isEnabled(option, this.#state))
  }

  tryOption(boundAction: number, option: StepOption): boolean {
    this.calls++
    if ((this.boundActions[boundAction] as BoundAction).isDelivery && !this.walker.isEnabled(option, this.#state)) return false
    this.#taken = this.walker.tryOption(option, this.#state, this.#order, (step) => this.#admit(boundAction, step))
    return this.#taken !== null
  }

  /**
   * Returns whether the walk may take a step. It rejects steps that change nothing, which are nearly all in a specification whose messages
   * stay in a set.
   */
  #admit(boundAction: number, step: SimulatedStep): boolean {
    if (isSameState(step.after, this.#state)) {
      this.#canStutter = true
      return false
    }
    const isInside = this.#accept(step)
    if (!isInside) this.#picker.policy.recordExit(this.boundActions[boundAction] as BoundAction)
    return isInside
  }

  identify(option: StepOption): unknown {
    return typeof option === 'number' && this.walker.machine.actions.elementOf(option) >= 0 ? option : undefined
  }

  senderOf(option: StepOption): number {
    const { args } = this.walker.machine.actions.instances[option as number] as ActionCall
    return (args[1] as unknown as Envelope<unknown>).from
  }
}

/**
 * Takes given steps for as long as they are enabled. Unless that reaches `maxDepth`, it then evaluates every step from the last state, in
 * case one throws or none exists.
 */
export class ScriptController implements WalkController {
  readonly path: WalkController['path']
  readonly maxDepth: number
  readonly #walker: PathWalker
  readonly #script: readonly ActionCall[]

  constructor(walker: PathWalker, initial: number, script: readonly ActionCall[], maxDepth: number) {
    this.path = { initial, steps: [] }
    this.maxDepth = maxDepth
    this.#walker = walker
    this.#script = script
  }

  findStep(state: Int32Array, accept: StepFilter): SimulatedStep | null | 'stop' {
    const call = this.#script[this.path.steps.length]
    if (call !== undefined) return findCall(this.#walker, state, call, accept) ?? 'stop'
    let hasSteps = false
    const reject: StepFilter = () => {
      hasSteps = true
      return false
    }
    this.#walker.findStep(state, () => 0, reject)
    return hasSteps ? 'stop' : null
  }
}

/** Returns the transition of an action call, or `null` if it is disabled or `accept` rejects it. */
export function findCall(walker: PathWalker, state: Int32Array, { action, args }: ActionCall, accept: StepFilter): SimulatedStep | null {
  const { actions } = walker.machine
  const isOnTheWay = (instance: number): boolean =>
    (actions.instances[instance] as ActionCall).args.every((argument, i) => i < args.length && sameJson(argument, args[i]))
  const order: ChoiceOrder = (instances, attempt) => {
    const instance = instances.find(isOnTheWay)
    return instance === undefined ? null : attempt(instance)
  }
  return order(actions.instancesOf(actions.boundActionsOf(action), state, null), (instance) =>
    walker.isEnabled(instance, state) ? walker.tryOption(instance, state, order, accept) : null,
  )
}
