/**
 * Evaluates a model with plain fields without tracking its reads. The unit of work is a state: its guards share one `WorkingCopy`, and then
 * each effect gets its own. The steps get no labels and no action instances.
 *
 * If anything fails, the engine calls the model's labelled functions instead, which report the error or name the new class or constant. It
 * also repeats a sample of the steps with those, because they check purity and inspect every property.
 */
import { modelCallCost, poll, throwIfHalted } from '../../core/halt.ts'
import { hashPair } from '../../core/pair-table.ts'
import { ReusedList } from '../../core/reused-list.ts'
import { checkEffectResult, type UnlabelledAction } from '../language/actions.ts'
import { nameModelFunction } from '../language/calls/blame.ts'
import { type CallHost, callModel, calls } from '../language/calls/call.ts'
import { renewState } from '../language/calls/state-view.ts'
import { createStrictStatePrototype } from '../language/calls/strict-members.ts'
import { ChoiceOdometer, markUnlabelledEffect, withChooser } from '../language/choices.ts'
import type { TermAccess } from '../language/collections.ts'
import { findHeap, type PlainFields } from '../language/plain/plain-heap.ts'
import type { StateObject } from '../language/state.ts'
import { listChanges, type SlotChanges } from '../memo/recorded-effect.ts'
import type { DirectAccess } from '../memo/state-access.ts'
import { cacheMismatchError } from '../memo/tiers.ts'
import { isReference } from '../values/classes.ts'
import { WorkingCopy } from '../values/working-copy.ts'
import type { ActionTable, Runtime } from './action-table.ts'
import type { ExpandedShape } from './elements.ts'

/** Stands for a successor outside the model's boundary, which is not encoded. */
export const leavesBoundary: SlotChanges = []

const noSuccessors: readonly SlotChanges[] = []
/** The number of counters for the branches of effects. */
const branchesMax = 4096

/** A bound action, and its steps in the last state in which it was evaluated. States are numbered as they are selected. */
interface BoundActionSteps {
  readonly id: number
  readonly functions: UnlabelledAction
  requestedIn: number
  evaluatedIn: number
  enabled: readonly unknown[]
  /**
   * Whether the bound action has been enabled before. Its first steps are left to the purity check, which would miss an outer variable that
   * an earlier run has already changed.
   */
  wasEnabled: boolean
  /** The changes of each step, or `null` if the labelled functions must compute them. */
  successors: readonly SlotChanges[] | null
}

export class PlainEvaluator {
  /** Whether the caller accepts `leavesBoundary` as a successor. */
  mayPrune = false
  readonly #runtime: Runtime
  readonly #actions: ActionTable
  readonly #copy: WorkingCopy
  readonly #fieldSlots: readonly number[]
  /** The terms of the fields in `#state`. */
  readonly #fieldTerms: number[] = []
  readonly #terms: TermAccess
  /** The access to the model's slots, or `null` if it has none. */
  readonly #slots: DirectAccess | null
  /** The last state object of a model with slots, if `renewState` applies to it. */
  #proxy: StateObject | null = null
  /** The steps of each bound action, by ID; `null` for one that needs labels. */
  readonly #boundActions: (BoundActionSteps | null)[] = []
  readonly #selected: Int32Array
  #selection = 0
  #prunes = false
  /** The state that is loaded. */
  #state: Int32Array
  /** The slots that the current effect has written through `#terms`, with their new value IDs. */
  #changes: SlotChanges = []
  #choices: ChoiceOdometer = new ChoiceOdometer()
  /** The number of steps, by a hash of the action and the fields that it changed. */
  readonly #branches: Int32Array = new Int32Array(branchesMax)
  readonly #host: CallHost<unknown>
  #running: (s: StateObject) => unknown = () => undefined
  /** The bound actions that are being evaluated. */
  readonly #batch: ReusedList<BoundActionSteps> = new ReusedList()

  constructor(runtime: Runtime, actions: ActionTable, shape: ExpandedShape, fields: PlainFields, slots: DirectAccess) {
    const { values, memo } = runtime
    this.#runtime = runtime
    this.#actions = actions
    const forms = fields.findForms(values.terms)
    this.#fieldSlots = fields.slots
    this.#slots = this.#fieldSlots.length < shape.modelSlotCount ? slots : null
    // A model without slots uses the record of the fields as its state object.
    const prototype = this.#slots === null ? createStrictStatePrototype(fields.prototype, shape.isOptional) : fields.prototype
    this.#copy = new WorkingCopy(forms, prototype, [...fields.slotsByName.keys()], runtime.settings.usesBeforeCompiling)
    this.#selected = new Int32Array(shape.slots.length)
    this.#state = this.#selected
    this.#terms = shape.joinTerms({
      table: values.terms,
      get: (slot) => values.termOf(slot, this.#state[slot] as number),
      set: (slot, term) => this.#changes.push([slot, values.idOfTerm(slot, term)]),
    })
    this.#host = {
      isNative: memo.needsRealObjects,
      isCloning: memo.needsRealObjects,
      run: this.#run,
      rollBack: () => this.#reset(),
      isSame: Object.is,
    }
    for (const id of actions.groups.flat()) {
      const functions = actions.bindUnlabelled(id)
      this.#boundActions[id] = functions && {
        id,
        functions,
        requestedIn: -1,
        evaluatedIn: -1,
        enabled: [],
        wasEnabled: false,
        successors: null,
      }
    }
  }

  /** Returns the result of a function that may only read the state. Its errors lack an explanation. */
  read<T>(state: Int32Array, evaluate: (s: StateObject) => T): T {
    this.#batch.length = 0
    return this.#call(state, evaluate)
  }

  /** Returns a test that is true only if all of these functions return true. */
  conjunction(checks: readonly ((s: StateObject) => unknown)[]): (state: Int32Array) => boolean {
    const satisfiesAll = (s: StateObject): boolean => {
      for (const check of checks) if (check(s) !== true) return false
      return true
    }
    return (state) => {
      try {
        return checks.length === 0 || this.read(state, satisfiesAll)
      } catch {
        throwIfHalted()
        return false
      }
    }
  }

  /** Sets the state for `listSuccessors`. */
  select(state: Int32Array): void {
    const selected = this.#selected
    let slot = 0
    while (slot < state.length && selected[slot] === state[slot]) slot++
    if (slot < state.length || this.#prunes !== this.mayPrune) this.#selection++
    for (; slot < state.length; slot++) selected[slot] = state[slot] as number
    this.#prunes = this.mayPrune
  }

  /** Returns the successors of a bound action in the order of its instances, or `null` if its labelled functions must compute them. */
  listSuccessors(id: number): readonly SlotChanges[] | null {
    const boundAction = this.#boundActions[id] as BoundActionSteps | null
    if (boundAction === null) return null
    boundAction.requestedIn = this.#selection
    if (boundAction.evaluatedIn !== this.#selection) this.#evaluateRequested()
    const { successors } = boundAction
    if (successors === null || successors.length === 0) return successors
    if (!this.#isSampled(id, successors) || this.#agrees(id, successors)) return successors
    const { program } = this.#runtime
    throw cacheMismatchError(nameModelFunction(`action ${program.actions[this.#actions.actionOf(id)]?.name}`, program))
  }

  /** Evaluates the bound actions that were requested in this state or the previous one. The transition cache serves the others. */
  #evaluateRequested(): void {
    const selection = this.#selection
    const batch = this.#batch
    batch.length = 0
    for (const boundAction of this.#boundActions) {
      if (boundAction === null || boundAction.requestedIn < selection - 1 || boundAction.evaluatedIn === selection) continue
      boundAction.evaluatedIn = selection
      batch.push(boundAction)
    }
    try {
      this.#call(this.#selected, this.#evaluateGuards)
    } catch {
      for (const boundAction of batch.toArray()) boundAction.successors = null
      throwIfHalted()
    }
  }

  /** Calls a function that may only read a state, and then takes the enabled steps of the batch. */
  #call<T>(state: Int32Array, evaluate: (s: StateObject) => T): T {
    const { registry } = this.#runtime.program
    this.#state = state
    this.#running = evaluate
    const { isSealed } = registry
    registry.isSealed = true
    try {
      return callModel(this.#host) as T
    } catch (error) {
      this.#reset()
      throw error
    } finally {
      registry.isSealed = isSealed
    }
  }

  readonly #run = (): unknown => {
    for (let i = 0; i < this.#fieldSlots.length; i++) this.#fieldTerms[i] = this.#terms.get(this.#fieldSlots[i] as number)
    const result = this.#running(this.#createState(false))
    this.#copy.requireUnchanged()
    if (this.#batch.length > 0) {
      calls.current?.verify?.()
      withChooser(this.#choices.choose, this.#takeEnabledSteps)
    }
    return result
  }

  #reset(): void {
    this.#proxy = null
    this.#choices = new ChoiceOdometer()
  }

  readonly #evaluateGuards = (s: StateObject): void => {
    for (let i = 0; i < this.#batch.length; i++) {
      const boundAction = this.#batch.items[i] as BoundActionSteps
      boundAction.enabled = boundAction.functions.listEnabled(s)
    }
  }

  readonly #takeEnabledSteps = (): void => {
    for (let i = 0; i < this.#batch.length; i++) {
      const boundAction = this.#batch.items[i] as BoundActionSteps
      if (boundAction.enabled.length === 0) boundAction.successors = noSuccessors
      else {
        boundAction.successors = boundAction.wasEnabled || !this.#runtime.memo.checkPurity ? this.#takeSteps(boundAction) : null
        boundAction.wasEnabled = true
      }
    }
  }

  #takeSteps({ id, functions, enabled }: BoundActionSteps): SlotChanges[] {
    const received = this.#actions.received[this.#actions.actionOf(id)]
    const successors: SlotChanges[] = []
    for (let i = 0; i < enabled.length; i++) {
      received?.add((enabled[i] as { readonly element: unknown }).element)
      do {
        const changes = this.#takeStep(functions, enabled[i])
        if (changes !== null) successors.push(changes)
      } while (this.#choices.advance())
    }
    return successors
  }

  /** Runs an effect and returns its changes, or `null` if it chooses from an empty list. */
  #takeStep(functions: UnlabelledAction, argument: unknown): SlotChanges | null {
    poll(modelCallCost)
    const copy = this.#copy
    const s = this.#createState(true)
    const result = this.#runEffect(functions, s, argument)
    const { boundary, registry } = this.#runtime.program
    registry.requireUnchangedConstants()
    const { isEmpty } = this.#choices
    const isOutside = !isEmpty && this.#prunes && !boundary?.(s)
    if (isEmpty || isOutside) return isOutside ? leavesBoundary : null

    const changes = this.#slots === null ? [] : listChanges(this.#slots.finish(), this.#state, this.#runtime.values)
    const isChanged = copy.encode()
    if (isReference(result) && !copy.holds(result)) checkEffectResult(result, s, { isTouched: isChanged, holds: () => false })
    if (copy.hasForeignObjects) copy.requireNoConstants(() => this.#runEffect(functions, this.#createState(true), argument))
    if (!isChanged) return changes
    this.#changes = changes
    for (let i = 0; i < this.#fieldSlots.length; i++)
      if (copy.newTerms[i] !== this.#fieldTerms[i]) this.#terms.set(this.#fieldSlots[i] as number, copy.newTerms[i] as number)
    this.#terms.flush?.()
    return changes
  }

  #runEffect(functions: UnlabelledAction, s: StateObject, argument: unknown): unknown {
    this.#choices.rewind()
    markUnlabelledEffect(true)
    try {
      return functions.runEffect(s, argument)
    } catch (error) {
      if (this.#choices.isEmpty) return undefined
      throw error
    } finally {
      markUnlabelledEffect(false)
    }
  }

  #createState(isForEffect: boolean): StateObject {
    this.#runtime.memo.runs++
    calls.version++
    if (this.#slots === null) return this.#copy.decode(this.#fieldTerms, null)
    this.#slots.begin(this.#state)
    const s = (this.#proxy && renewState(this.#proxy)) ?? this.#slots.stateOf(this.#runtime.program.shape)
    this.#proxy = calls.current?.isNative ? null : s
    const heap = findHeap(s)
    heap.workingCopy = this.#copy.decode(this.#fieldTerms, s)
    heap.slots.isInEffect = isForEffect
    heap.slots.isUnlabelled = true
    if (isForEffect) this.#slots.write()
    return s
  }

  /**
   * Counts a bound action's steps, and returns whether to verify them with its labelled functions. Each branch of an effect has its own
   * count, because a uniform sample misses rare ones.
   */
  #isSampled(boundAction: number, successors: readonly SlotChanges[]): boolean {
    const { familyOf } = this.#runtime.values
    let isSampled = false
    for (const changes of successors) {
      let branch = this.#actions.actionOf(boundAction)
      for (const change of changes) branch = hashPair(branch, familyOf[change[0]] as number)
      const count = (this.#branches[branch & (branchesMax - 1)] as number) + 1
      this.#branches[branch & (branchesMax - 1)] = count
      isSampled ||= isPowerOfFour(count)
    }
    return isSampled
  }

  /** Whether the labelled functions of a bound action give the same successors. Those also check that it is pure. */
  #agrees(boundAction: number, successors: readonly SlotChanges[]): boolean {
    const actions = this.#actions
    const state = this.#selected
    const describe = (changes: SlotChanges): string => changes.map(String).sort().join(' ')
    const expected: SlotChanges[] = []
    for (const instance of actions.instancesOf([boundAction], state, null))
      if (actions.isEnabled(instance, state, null))
        actions.eachOutcome(instance, state, null, (chosen, effect) => expected.push(actions.changesOf(chosen, effect, state)))
    const isConfirmed = (changes: SlotChanges, i: number): boolean =>
      successors[i] === leavesBoundary ? this.#isOutside(changes) : describe(changes) === describe(successors[i] as SlotChanges)
    return successors.length === expected.length && expected.every(isConfirmed)
  }

  #isOutside(changes: SlotChanges): boolean {
    const after = this.#selected.slice()
    for (const [slot, value] of changes) after[slot] = value
    return !this.read(after, (s) => this.#runtime.program.boundary?.(s))
  }
}

function isPowerOfFour(count: number): boolean {
  return (count & (count - 1)) === 0 && count % 3 === 1
}
