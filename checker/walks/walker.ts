/**
 * Takes random steps without listing the successors of a state. It tries actions in random order, and runs only the effect of the first
 * enabled one, as `tlc -simulate` does.
 *
 * A walker owns a machine, and with it all interned values, action instances and caches, so discarding the walker frees them. Its choices
 * depend only on the state and the random numbers, never on IDs or on what is cached.
 */
import { runUnhaltable, throwIfHalted } from '../../core/halt.ts'
import type { Random } from '../../core/random.ts'
import { EmittedSuccessors } from '../engine/direct-successors.ts'
import type { Machine } from '../engine/machine.ts'
import { Space } from '../engine/space.ts'
import { StatePropertyChecker } from '../engine/state-properties.ts'
import type { StepFailure } from '../engine/step-checks.ts'
import { seedSlot } from '../language/search-hooks.ts'
import type { RecordedEffect } from '../memo/recorded-effect.ts'
import type { RecordedWalk } from '../search/findings.ts'
import type { Search } from '../search/search.ts'
import { recordWalk } from '../search/traces.ts'
import { createScratchMachine } from './scratch.ts'

type SlotWrites = RecordedEffect['writes']

/** A transition that the walker has found to be enabled. */
export interface SimulatedStep {
  /** Returns the action instance. It may evaluate the action again, so call it only for a trace. */
  readonly findInstance: () => number
  readonly action: number
  readonly after: Int32Array
}

/** Returns whether a walk takes a transition. */
export type StepFilter = (step: SimulatedStep) => boolean

/** A step before any `choose`: an action instance, or a successor that the front end's evaluator has emitted for a bound action. */
export type StepOption = number | { readonly boundAction: number; readonly index: number; readonly writes: SlotWrites }

/** Attempts the instances that a `choose` leads to, and returns the first result that is not `null`. */
export type ChoiceOrder = (instances: readonly number[], attempt: (instance: number) => SimulatedStep | null) => SimulatedStep | null

/** A walk in progress. `initial` is an index into the initial states. */
export interface SimulatedPath extends Pick<RecordedWalk, 'initial' | 'seed'> {
  readonly steps: SimulatedStep[]
}

export class PathWalker {
  /** A copy of the original search that evaluates the model on this walker's machine. It shares the limits and the findings. */
  readonly search: Search
  readonly machine: Machine
  readonly #boundActions: readonly number[]
  /** The index of `seedSlot`, or -1. */
  readonly #seedIndex: number
  readonly #emitted: EmittedSuccessors = new EmittedSuccessors()

  constructor(original: Search) {
    const machine = createScratchMachine(original, original.space.machine.memoizes)
    const checker = new StatePropertyChecker(machine)
    for (const { property, kind } of original.findings.first.values()) if (kind === 'sometimes') checker.retire(property)
    const { done } = machine.program
    this.machine = machine
    this.search = {
      ...original,
      space: new Space(machine, original.limits.reserve),
      checker,
      done: done && machine.predicate('done', () => done(machine.view) === true),
    }
    this.#boundActions = machine.actions.groups.flat()
    this.#seedIndex = machine.program.shape.slots.findIndex(({ name }) => name === seedSlot)
  }

  /** Chooses an initial state, and a seed if the model makes random draws of its own. */
  startPath(random: Random): SimulatedPath {
    return { initial: random(this.search.initial.length), ...(this.#seedIndex >= 0 && { seed: random(2 ** 31) }), steps: [] }
  }

  firstState({ initial, seed }: SimulatedPath): Int32Array {
    const state = Int32Array.from(this.search.initial.at(initial))
    if (seed !== undefined) state[this.#seedIndex] = this.machine.values.intern(this.#seedIndex, seed)
    return state
  }

  /**
   * Offers the transitions of a state to `accept` in random order, and returns the first one that it accepts, or `null`. The order is
   * uniform at each level: an action with an element of its `each`, then an element of its `over`, then each `choose`.
   */
  findStep(state: Int32Array, random: Random, accept: StepFilter): SimulatedStep | null {
    const order: ChoiceOrder = (instances, attempt) => findInRandomOrder(instances, random, attempt)
    return findInRandomOrder(this.#boundActions, random, (boundAction) =>
      findInRandomOrder(this.listOptions(boundAction, state), random, (option) =>
        this.isEnabled(option, state) ? this.tryOption(option, state, order, accept) : null,
      ),
    )
  }

  /**
   * Returns the options of a bound action, which may be disabled. It prefers the front end's evaluator, whose options have no arguments.
   */
  listOptions(boundAction: number, state: Int32Array): readonly StepOption[] {
    const emitted = this.#emit(boundAction, state)
    return emitted?.map((writes, index) => ({ boundAction, index, writes })) ?? this.machine.actions.instancesOf([boundAction], state, null)
  }

  isEnabled(option: StepOption, state: Int32Array): boolean {
    return typeof option !== 'number' || this.machine.actions.isEnabled(option, state, null)
  }

  /** Offers the transitions of an enabled option to `accept`, and returns the first one that it accepts, or `null`. */
  tryOption(option: StepOption, state: Int32Array, order: ChoiceOrder, accept: StepFilter): SimulatedStep | null {
    const { machine } = this
    const { actions } = machine
    let step: SimulatedStep
    if (typeof option === 'number') {
      const outcome = actions.outcomeOrChoices(option, state)
      if (!('writes' in outcome)) return order(outcome, (chosen) => this.tryOption(chosen, state, order, accept))
      const action = actions.instances[option]?.action as number
      step = { findInstance: () => option, action, after: machine.applyEffect(option, outcome, state) }
    } else {
      const { boundAction, index, writes } = option
      const findInstance = (): number => actions.resolveStep(actions.emittedStep(boundAction, index), state)
      step = { findInstance, action: actions.actionOf(boundAction), after: machine.applyEffect(-1, { writes, operations: [] }, state) }
    }
    return accept(step) ? step : null
  }

  record({ initial, seed, steps }: SimulatedPath): RecordedWalk {
    // A limit must not discard a violation.
    const findInstances = (): number[] => steps.map((step) => step.findInstance())
    return { ...recordWalk(this.search, { initial, instances: runUnhaltable(findInstances) }), ...(seed !== undefined && { seed }) }
  }

  /** Returns the step properties that a transition violates, or `null` if it does not change the state. */
  checkStep(before: Int32Array, after: Int32Array): readonly StepFailure[] | null {
    const changes: [slot: number, value: number][] = []
    for (let slot = 0; slot < after.length; slot++) if (after[slot] !== before[slot]) changes.push([slot, after[slot] as number])
    if (changes.length === 0) return null
    const { steps, actionProperties } = this.machine.successors.entries
    const violated = actionProperties.hasProperties ? actionProperties.check(before, changes, null) : []
    const failure = steps.check(changes, before, violated, null)
    return failure < 0 ? [] : (steps.failures[failure] as readonly StepFailure[])
  }

  /** Returns a bound action's successors from the front end's evaluator, or `null` if the model's own functions must compute them. */
  #emit(boundAction: number, state: Int32Array): readonly SlotWrites[] | null {
    const evaluate = this.machine.actions.directAction(boundAction)
    if (evaluate === null) return null
    try {
      this.machine.memo.runs++
      this.machine.evaluator?.select(state)
      this.#emitted.collect(evaluate, state)
      return this.#emitted.successors
    } catch {
      // The model's functions report the error.
      throwIfHalted()
      return null
    }
  }
}

/** Returns the first result that is not `null`. It shuffles only as far as it gets (Fisher and Yates). */
export function findInRandomOrder<Item, T>(items: readonly Item[], random: Random, attempt: (item: Item) => T | null): T | null {
  if (items.length <= 1) return items.length === 0 ? null : attempt(items[0] as Item)
  const untried = items.slice()
  for (let count = untried.length; count > 0; count--) {
    const index = random(count)
    const found = attempt(untried[index] as Item)
    if (found !== null) return found
    untried[index] = untried[count - 1] as Item
  }
  return null
}
