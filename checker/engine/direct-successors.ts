/** Builds successor lists without read sets or cache entries. Each list is temporary and valid for one state. */
import { throwIfHalted } from '../../core/halt.ts'
import type { DirectAction, SuccessorSink } from '../language/direct-evaluator.ts'
import type { RecordedEffect, SlotChanges } from '../memo/recorded-effect.ts'
import type { ActionInstance, ActionTable, Runtime } from './action-table.ts'
import type { EntryBuilder } from './entries.ts'
import { admittedEntry, prunedEntry, type SuccessorLists } from './lists.ts'
import { leavesBoundary, type PlainEvaluator } from './plain-evaluator.ts'
import type { StepFailure } from './step-checks.ts'

/** The offset that stands for an empty successor list, which is not stored. */
export const noList = -1

const noFailures: readonly StepFailure[] = []
const noWrites: RecordedEffect['writes'] = []
const noOperations: RecordedEffect['operations'] = []

/** Collects the successors that a front end emits. */
export class EmittedSuccessors implements SuccessorSink {
  successors: SlotChanges[] = []
  #state: Int32Array = new Int32Array(0)
  #changes: SlotChanges = []

  collect(boundAction: DirectAction, state: Int32Array): void {
    if (this.successors.length > 0) this.successors = []
    if (this.#changes.length > 0) this.#changes = []
    this.#state = state
    boundAction(this)
  }

  write(slot: number, id: number): void {
    if (this.#state[slot] !== id) this.#changes.push([slot, id])
  }

  emit(): void {
    this.successors.push(this.#changes)
    this.#changes = []
  }
}

export class DirectSuccessors {
  readonly #runtime: Runtime
  readonly #actions: ActionTable
  readonly #plainEvaluator: PlainEvaluator | null
  readonly #entries: EntryBuilder
  readonly #lists: SuccessorLists
  readonly #emitted: EmittedSuccessors = new EmittedSuccessors()
  /** An exclusive upper bound, for each slot, on the value IDs for which `values.fresh` has already been set. */
  readonly #knownIds: Int32Array
  #list = noList
  #state: Int32Array = new Int32Array(0)
  #checksSteps = false

  constructor(runtime: Runtime, actions: ActionTable, plainEvaluator: PlainEvaluator | null, entries: EntryBuilder, lists: SuccessorLists) {
    this.#runtime = runtime
    this.#actions = actions
    this.#plainEvaluator = plainEvaluator
    this.#entries = entries
    this.#lists = lists
    this.#knownIds = new Int32Array(runtime.program.shape.slots.length)
  }

  /**
   * Returns the offset of the bound actions' successors, or `noList`.
   * @param needsInstances if false, an entry that violates no step property may hold an `emittedStep` instead of an instance
   */
  listSuccessors(boundActions: readonly number[], state: Int32Array, checksSteps: boolean, needsInstances: boolean): number {
    const actions = this.#actions
    this.#begin(state, checksSteps)
    // A sample of a cache must not depend on the plain evaluator, which may overlook a special property.
    const plainEvaluator = this.#runtime.memo.tiers.isBypassed ? null : this.#plainEvaluator
    if (!needsInstances) (plainEvaluator ?? this.#runtime.evaluator)?.select(state)
    for (let i = 0; i < boundActions.length; i++) {
      const boundAction = boundActions[i] as number
      if (
        !needsInstances &&
        this.#addEmitted(boundAction, plainEvaluator === null ? this.#emit(boundAction) : plainEvaluator.listSuccessors(boundAction))
      )
        continue
      const ids = actions.argumentsOf(boundAction, state, null)
      for (let j = 0; j < ids.length; j++) this.#addInstance(actions.instanceWith(boundAction, ids[j] as number))
    }
    return this.#list
  }

  /** Returns the offset of an instance's successors, or `noList`. */
  listOfInstance(instance: number, state: Int32Array, checksSteps: boolean): number {
    this.#begin(state, checksSteps)
    this.#addInstance(instance)
    return this.#list
  }

  /** Returns whether a step violates a step property. */
  isViolation(state: Int32Array, changes: SlotChanges): boolean {
    this.#begin(state, true)
    return this.#checkStep(changes) >= 0
  }

  #begin(state: Int32Array, checksSteps: boolean): void {
    this.#list = noList
    this.#state = state
    this.#checksSteps = checksSteps && this.#entries.hasStepProperties
  }

  #addInstance(instance: number): void {
    if (this.#actions.isEnabled(instance, this.#state, null)) this.#actions.eachOutcome(instance, this.#state, null, this.#addOutcome)
  }

  readonly #addOutcome = (instance: number, effect: RecordedEffect): void => {
    const { action } = this.#actions.instances[instance] as ActionInstance
    if (!this.#checksSteps && this.#runtime.idleSteps?.mayBeIdle(action) !== true) {
      this.#add(instance, action, -1, effect.writes, effect.operations)
      return
    }
    const changes = this.#actions.changesOf(instance, effect, this.#state)
    this.#add(instance, action, this.#checkStep(changes), this.#omitIfIdle(action, changes), noOperations)
  }

  /** Returns a bound action's successors from the front end's evaluator, or `null` if the model's functions must compute them. */
  #emit(boundAction: number): readonly SlotChanges[] | null {
    const evaluate = this.#actions.directAction(boundAction)
    if (evaluate === null) return null
    try {
      this.#runtime.memo.runs++
      this.#emitted.collect(evaluate, this.#state)
      return this.#emitted.successors
    } catch {
      throwIfHalted()
      return null
    }
  }

  /** Adds successors that have no instances. Returns false, having added none, if the model's functions must compute them. */
  #addEmitted(boundAction: number, successors: readonly SlotChanges[] | null): boolean {
    const actions = this.#actions
    if (successors === null) return false
    if (actions.awaitsInstance(boundAction, successors.length > 0)) return false
    if (successors.length === 0) return true
    if (actions.emittedStep(boundAction, successors.length) === 0) return false
    if (this.#checksSteps) for (const changes of successors) if (this.#checkStep(changes) >= 0) return false
    const action = actions.actionOf(boundAction)
    const inside = this.#plainEvaluator?.mayPrune && !this.#runtime.memo.tiers.isBypassed ? admittedEntry : -1
    for (let position = 0; position < successors.length; position++) {
      const changes = successors[position] as SlotChanges
      const failed = changes === leavesBoundary ? prunedEntry : inside
      this.#add(actions.emittedStep(boundAction, position), action, failed, this.#omitIfIdle(action, changes), noOperations)
    }
    return true
  }

  /** Returns the writes to store for a step. There are none if the option `reduce` skips the step; see `IdleSteps`. */
  #omitIfIdle(action: number, changes: SlotChanges): RecordedEffect['writes'] {
    return this.#runtime.idleSteps?.skipIfIdle(action, changes, this.#state) ? noWrites : changes
  }

  #checkStep(changes: SlotChanges): number {
    if (!this.#checksSteps || changes.length === 0) return -1
    const { actionProperties, steps } = this.#entries
    const violated = actionProperties.hasProperties ? actionProperties.check(this.#state, changes, null) : noFailures
    return steps.check(changes, this.#state, violated, null)
  }

  #add(instance: number, action: number, failed: number, writes: RecordedEffect['writes'], operations: RecordedEffect['operations']): void {
    for (let i = 0; i < writes.length; i++) {
      const write = writes[i] as readonly [number, number]
      if (write[1] < (this.#knownIds[write[0]] as number)) continue
      this.#knownIds[write[0]] = write[1] + 1
      this.#runtime.values.fresh = true
    }
    if (this.#list === noList) this.#list = this.#lists.beginTemporary()
    this.#lists.add(this.#list, { instance, outcome: 0, action, failed, writes, operations })
  }
}
