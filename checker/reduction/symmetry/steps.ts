/** Verifies that the steps of a model are symmetric. */
import { throwIfHalted } from '../../../core/halt.ts'
import type { Source } from '../../engine/action-table.ts'
import type { Machine } from '../../engine/machine.ts'
import { type Symmetry, transpose } from '../../language/symmetry.ts'
import { ComparedPart, type ImageComparison, type PartResult } from './comparison.ts'
import { collectSuccessors } from './state-images.ts'
import type { Transposition, Transpositions } from './transpositions.ts'

interface BoundAction {
  readonly id: number
  readonly process: number | null
  readonly source: Source | null
}

/** The effect of one step. */
interface Change {
  readonly writes: ReadonlyMap<number, number>
  /** Operations on collections, left unapplied so that the result does not depend on the collections' other elements. */
  readonly operations: readonly { readonly slot: number; readonly name: string; readonly argument: number }[]
  /** The sorted, comma-separated names of the step properties that the step violates. */
  readonly violated: string
}

/** The collection element that a step takes as its argument. */
type TakenElement = { readonly slot: number; readonly element: number }

/**
 * Checks that an action is symmetric. Its steps are divided into parts with small read sets: one per process, and one per element taken
 * from a collection. A transposition must map each part's steps to its counterpart's. If that fails, as when the `each` arguments are not
 * process IDs, the action is compared as a whole instead.
 */
export class ActionSymmetry {
  readonly #machine: Machine
  readonly #transpositions: Transpositions
  readonly #boundActions: readonly BoundAction[]
  /** The parts, keyed by process and taken element. */
  readonly #parts: Map<string, StepsPart> = new Map()
  #fixed: readonly StepsPart[] = []
  #sourceBoundActions: readonly { readonly boundAction: BoundAction; readonly source: Source; readonly byValue: StepsPart[][] }[] = []

  /**
   * @param index the action's index in the compiled model
   * @param state any state
   */
  constructor(machine: Machine, transpositions: Transpositions, index: number, state: Int32Array) {
    this.#machine = machine
    this.#transpositions = transpositions
    const { actions, program, successors } = machine
    const action = program.actions[index] as (typeof program.actions)[number]
    this.#boundActions = actions
      .boundActionsOf(index)
      .map((id, i) => ({ id, process: action.process(action.each[i]), source: actions.sourceOf(id, state) }))
    this.#fixed = [...new Set(this.#boundActions.flatMap(({ process, source }) => (source === null ? [this.partOf(process, null)] : [])))]
    this.#sourceBoundActions = this.#boundActions.flatMap((boundAction) =>
      boundAction.source === null ? [] : [{ boundAction, source: boundAction.source, byValue: [] }],
    )
    // Action properties depend on everything that a step changes, so they require comparing the whole action.
    if (successors.entries.actionProperties.hasProperties || !this.#areBoundActionsClosed()) this.#compareAsWhole()
  }

  /** The parts that exist in every state: one per process, or one for the whole action. */
  get fixed(): readonly ComparedPart[] {
    return this.#fixed
  }

  /** Returns a transposition under which the action is asymmetric somewhere in the orbit of `state`, or `null`. */
  findAsymmetry(comparison: ImageComparison, state: Int32Array): Transposition | null {
    if (this.#fixed.every((part) => comparison.findAsymmetry(part, state) === null) && this.areElementStepsSymmetric(comparison, state))
      return null
    this.#compareAsWhole()
    return comparison.findAsymmetry(this.#fixed[0] as ComparedPart, state)
  }

  /** Returns whether the parts for the collection elements present in `state` are all symmetric. */
  areElementStepsSymmetric(comparison: ImageComparison, state: Int32Array): boolean {
    for (const { boundAction, source, byValue } of this.#sourceBoundActions) {
      const value = state[source.slot] as number
      byValue[value] ??= this.#machine.values
        .membersOf(source.slot, source.query, value)
        .map((element) => this.partOf(boundAction.process, { slot: source.slot, element }))
      for (const part of byValue[value]) if (comparison.findAsymmetry(part, state) !== null) return false
    }
    return true
  }

  partOf(process: number | null, taken: TakenElement | null): StepsPart {
    const key = `${process} ${taken?.slot} ${taken?.element}`
    const cached = this.#parts.get(key)
    if (cached !== undefined) return cached
    const created = new StepsPart(this, process, taken, false)
    this.#parts.set(key, created)
    return created
  }

  after(part: StepsPart, transposition: Transposition): StepsPart {
    const { process, taken } = part
    if (part.isWhole) return part
    const element = taken && this.#transpositions.elementOf(transposition, taken.slot, taken.element)
    return this.partOf(
      processAfter(process, transposition),
      taken && { slot: transposition.slots[taken.slot] as number, element: element as number },
    )
  }

  evaluate({ process, taken, isWhole }: StepsPart, state: Int32Array, reads: number[]): PartResult {
    const { actions, memo } = this.#machine
    const boundActions = isWhole
      ? this.#boundActions
      : this.#boundActions.filter((one) => one.process === process && (one.source?.slot ?? null) === (taken?.slot ?? null))
    const projections: number[] = []
    const instances =
      taken === null
        ? actions.instancesOf(
            boundActions.map(({ id }) => id),
            state,
            projections,
          )
        : boundActions
            .flatMap(({ id, source }) => actions.instancesFrom(id, source as Source, state[taken.slot] as number))
            .filter((instance) => actions.elementOf(instance) === taken.element)
    const changes: Change[] = []
    for (const instance of instances) {
      if (!actions.isEnabled(instance, state, projections)) continue
      actions.eachOutcome(instance, state, projections, (chosen, done) =>
        changes.push(describeChange(this.#machine, chosen, done, state, reads, isWhole ? null : this.#transpositions.symmetry)),
      )
    }
    for (const slot of memo.projections.slotsOf(projections)) reads.push(slot)
    return { text: this.#serialize(changes, null), after: (transposition) => this.#serialize(changes, transposition) }
  }

  /** Returns whether every transposition maps each bound action to another, with the corresponding process and source. */
  #areBoundActionsClosed(): boolean {
    const keyOf = (process: number | null, slot: number | null, query = ''): string => `${process} ${slot} ${query}`
    const all = new Set(this.#boundActions.map(({ process, source }) => keyOf(process, source?.slot ?? null, source?.query)))
    return this.#transpositions.neighbours.every((transposition) =>
      this.#boundActions.every(({ process, source }) =>
        all.has(keyOf(processAfter(process, transposition), source && (transposition.slots[source.slot] as number), source?.query)),
      ),
    )
  }

  #compareAsWhole(): void {
    this.#fixed = [new StepsPart(this, null, null, true)]
    this.#sourceBoundActions = []
  }

  /** Serializes a set of changes canonically, after applying `transposition` if there is one. */
  #serialize(changes: readonly Change[], transposition: Transposition | null): string {
    const texts = changes.map(({ writes, operations, violated }) => {
      const written = [...writes].map(([slot, value]) =>
        transposition === null
          ? `${slot}=${value}`
          : `${transposition.slots[slot]}=${this.#transpositions.valueOf(transposition, slot, value)}`,
      )
      const bySlot = new Map<number, { readonly name: string; readonly argument: number }[]>()
      for (const { slot, name, argument } of operations) {
        const targetSlot = transposition === null ? slot : (transposition.slots[slot] as number)
        const element = transposition === null ? argument : this.#transpositions.elementOf(transposition, slot, argument)
        bySlot.set(targetSlot, [...(bySlot.get(targetSlot) ?? []), { name, argument: element }])
      }
      const operated = [...bySlot].map(([slot, done]) => `${slot}:${this.#serializeOperations(slot, done)}`)
      return `${[...written, ...operated].sort().join()} ${violated}`
    })
    return [...new Set(texts)].sort().join(';')
  }

  /** Serializes the operations on one slot. Each run of the same operation is sorted, unless the collection is ordered. */
  #serializeOperations(slot: number, done: readonly { readonly name: string; readonly argument: number }[]): string {
    const texts = done.map(({ name, argument }) => `${name} ${argument}`)
    if (this.#transpositions.symmetry.collection(slot) === 'ordered') return texts.join('+')
    const runs: string[][] = []
    for (const [i, { name }] of done.entries()) {
      if (i === 0 || done[i - 1]?.name !== name) runs.push([])
      runs.at(-1)?.push(texts[i] as string)
    }
    return runs.map((run) => run.sort().join('+')).join('+')
  }
}

/** Returns the steps of an action from a state, each with the sorted, comma-separated names of the step properties that it violates. */
export function listSteps(
  machine: Machine,
  action: number,
  state: Int32Array,
): { readonly target: Int32Array; readonly violated: string }[] {
  const targets = listTargets(machine, action, state)
  if (targets !== null) return targets.map((target) => ({ target, violated: '' }))
  const { actions } = machine
  const changes: Change[] = []
  for (const instance of actions.instancesOf(actions.boundActionsOf(action), state, null))
    if (actions.isEnabled(instance, state, null))
      actions.eachOutcome(instance, state, null, (chosen, done) => changes.push(describeChange(machine, chosen, done, state, [], null)))
  return changes.map(({ writes, violated }) => {
    const target = state.slice()
    for (const [slot, value] of writes) target[slot] = value
    return { target, violated }
  })
}

/** Returns the successors that the front end's evaluator emits for an action, or `null` if the model's own functions must compute them. */
function listTargets({ actions, successors, evaluator }: Machine, action: number, state: Int32Array): Int32Array[] | null {
  if (successors.entries.hasStepProperties) return null
  const targets: Int32Array[] = []
  evaluator?.select(state)
  try {
    for (const boundAction of actions.boundActionsOf(action)) {
      const evaluate = actions.directAction(boundAction)
      if (evaluate === null) return null
      for (const target of collectSuccessors(evaluate, state)) targets.push(target)
    }
  } catch {
    throwIfHalted()
    return null
  }
  return targets
}

/**
 * Describes a step's effect on a state, for comparison with the effect of its permuted counterpart.
 * @param partial the symmetry whose collections keep their operations unapplied, or `null` to apply them all and check the whole step
 */
function describeChange(
  { actions, successors, values }: Machine,
  instance: number,
  { writes, operations }: { readonly writes: Pairs; readonly operations: Pairs },
  state: Int32Array,
  reads: number[],
  partial: Symmetry | null,
): Change {
  const after = new Map(writes)
  const unapplied: Change['operations'][number][] = []
  for (const [slot, operation] of operations) {
    const { name, argument } = values.operationAt(operation)
    if (partial !== null && partial.collection(slot) !== null) unapplied.push({ slot, name, argument })
    else after.set(slot, actions.apply(slot, operation, after.get(slot) ?? (state[slot] as number), instance, state))
  }
  for (const [slot, value] of after) {
    reads.push(slot)
    if (value === state[slot]) after.delete(slot)
  }
  const { steps, actionProperties } = successors.entries
  const changes = [...after]
  const whole =
    partial === null && actionProperties.hasProperties && changes.length > 0 ? actionProperties.check(state, changes, reads) : []
  // The projections can be dropped, because every changed slot is already in `reads`.
  const failed = steps.failures[steps.check(changes, state, whole, [])] ?? []
  return { writes: after, operations: unapplied, violated: [...new Set(failed.map(({ property }) => property))].sort().join() }
}

function processAfter(process: number | null, transposition: Transposition): number | null {
  return process === null ? null : transpose(transposition, process)
}

type Pairs = readonly (readonly [slot: number, id: number])[]

class StepsPart extends ComparedPart {
  readonly #steps: ActionSymmetry
  readonly taken: TakenElement | null
  /** Whether the part covers all steps of the action. */
  readonly isWhole: boolean

  constructor(steps: ActionSymmetry, process: number | null, taken: TakenElement | null, isWhole: boolean) {
    super(process)
    this.#steps = steps
    this.taken = taken
    this.isWhole = isWhole
  }

  evaluate(state: Int32Array, reads: number[]): PartResult {
    return this.#steps.evaluate(this, state, reads)
  }

  after(transposition: Transposition): ComparedPart {
    return this.#steps.after(this, transposition)
  }
}
