/** The paths that the audit replays, with the results that the engine computes along them. */
import { getOrMake } from '../../core/get-or-make.ts'
import { throwIfHalted } from '../../core/halt.ts'
import { type Json, sameJson } from '../../core/json.ts'
import type { ActionCall } from '../engine/action-table.ts'
import type { Machine } from '../engine/machine.ts'
import type { Program } from '../language/program.ts'
import type { StateObject } from '../language/state.ts'
import type { MemoizedFunction } from '../memo/memo.ts'
import type { RecordedEffect } from '../memo/recorded-effect.ts'

/** The stored values of a state, by slot name. */
export type SlotRecord = Readonly<Record<string, Json>>

/** A state predicate of the model. `subject` names it in messages. */
export interface Predicate {
  readonly subject: string
  /** The name of the property that the predicate belongs to. */
  readonly property?: string
  readonly test: (s: StateObject) => unknown
}

/** An action with one element of `each`, in one state. */
export interface CheckedAction {
  readonly action: number
  /** The index of the bound action's element in the action's `each`. */
  readonly position: number
  /** The instances whose guards hold. */
  readonly enabled: readonly number[]
}

/** A state as the checker has evaluated it, which a replay is compared with. */
export interface CheckedState {
  readonly vector: Int32Array
  readonly values: SlotRecord
  readonly verdicts: ReadonlyMap<Predicate, boolean>
  /** The bound actions in this state. Empty outside the boundary. */
  readonly boundActions: readonly CheckedAction[]
}

/** A step as the checker has taken it. */
export interface CheckedStep extends ActionCall {
  readonly boundAction: CheckedAction
  /** The candidates of each `choose`. The choices are the last elements of `args`. */
  readonly offers: readonly (readonly Json[])[]
  /** The values before obsolete messages are discarded. `null` if the last `choose` had no candidate, which ends the path. */
  readonly outcome: SlotRecord | null
}

/** A path, as its last step and a link to the rest. */
export interface Path {
  readonly state: CheckedState
  readonly last: { readonly from: Path; readonly step: CheckedStep } | null
}

/** Lists the prefixes of a path, from the empty one to the path itself. */
export function listPrefixes(path: Path): Path[] {
  const prefixes: Path[] = []
  for (let prefix: Path | undefined = path; prefix !== undefined; prefix = prefix.last?.from) prefixes.push(prefix)
  return prefixes.reverse()
}

export function listSteps(path: Path): CheckedStep[] {
  return listPrefixes(path).flatMap(({ last }) => last?.step ?? [])
}

/** Builds paths with a machine. Its methods throw the errors of the model. */
export class PathBuilder {
  readonly machine: Machine
  readonly #predicates: ReadonlyMap<Predicate, MemoizedFunction<boolean>>
  /** The bound action IDs of each action. */
  readonly #boundActions: readonly (readonly number[])[]
  readonly #states: Map<string, CheckedState> = new Map()

  constructor(machine: Machine) {
    this.machine = machine
    this.#boundActions = machine.given.actions.map((_, action) => machine.actions.boundActionsOf(action))
    this.#predicates = new Map(
      listPredicates(machine.given).map((one) => [one, machine.predicate(one.subject, () => one.test(machine.view) === true)]),
    )
  }

  start(values: SlotRecord): Path {
    const vector = this.machine.encode(values)
    this.machine.adapt()
    return { state: this.#evaluate(vector), last: null }
  }

  callOf(instance: number): ActionCall {
    return this.machine.actions.instances[instance] as ActionCall
  }

  /**
   * Returns a path extended by a step of the action instance `first`.
   * @param pick selects one of the instances that a `choose` leads to
   */
  extend(from: Path, boundAction: CheckedAction, first: number, pick: (instances: readonly number[]) => number | undefined): Path {
    const { vector } = from.state
    const offers: Json[][] = []
    for (let instance = first; ; ) {
      const step = { ...this.callOf(instance), boundAction, offers, outcome: null }
      const effect = this.machine.actions.outcomeOrChoices(instance, vector)
      if ('writes' in effect) {
        const state = this.#evaluate(this.machine.applyEffect(instance, effect, vector))
        const outcome = this.machine.obsolete === null ? state.values : this.#recordOutcome(instance, effect, vector)
        return { state, last: { from, step: { ...step, outcome } } }
      }
      offers.push(effect.map((chosen) => this.callOf(chosen).args.at(-1) as Json))
      const chosen = effect.length > 0 ? pick(effect) : undefined
      if (chosen === undefined) return { state: { ...from.state, boundActions: [] }, last: { from, step } }
      instance = chosen
    }
  }

  /** Takes the given steps for as long as they are enabled. */
  follow(initial: SlotRecord, steps: readonly ActionCall[]): Path {
    let path = this.start(initial)
    for (const { action, args } of steps) {
      const pick = (instances: readonly number[]): number | undefined =>
        instances.find((instance) => this.callOf(instance).args.every((argument, i) => i < args.length && sameJson(argument, args[i])))
      const boundAction = path.state.boundActions.find((one) => one.action === action && pick(one.enabled) !== undefined)
      if (boundAction === undefined) break
      path = this.extend(path, boundAction, pick(boundAction.enabled) as number, pick)
    }
    return path
  }

  /** Lists the outcomes of a bound action for all elements of `over` and all choices. */
  listOutcomes({ vector }: CheckedState, { enabled }: CheckedAction): { readonly choices: number; readonly outcome: SlotRecord }[] {
    const outcomes: { choices: number; outcome: SlotRecord }[] = []
    for (const first of enabled)
      this.machine.actions.eachOutcome(first, vector, null, (instance, effect) => {
        const choices = this.callOf(instance).args.length - this.callOf(first).args.length
        outcomes.push({ choices, outcome: this.#recordOutcome(instance, effect, vector) })
      })
    return outcomes
  }

  #recordOutcome(instance: number, effect: RecordedEffect, before: Int32Array): SlotRecord {
    const after = before.slice()
    for (const [slot, value] of this.machine.actions.changesOf(instance, effect, before)) after[slot] = value
    return this.machine.record(after)
  }

  #evaluate(vector: Int32Array): CheckedState {
    return getOrMake(this.#states, vector.join(), () => {
      const values = this.machine.record(vector)
      const verdicts = new Map<Predicate, boolean>()
      for (const [predicate, memoized] of this.#predicates) {
        try {
          verdicts.set(predicate, memoized.ask(vector))
        } catch {
          // The search does not evaluate every predicate in every state.
          throwIfHalted()
        }
        if (predicate.test === this.machine.given.boundary && !verdicts.get(predicate))
          return { vector, values, verdicts, boundActions: [] }
      }
      return { vector, values, verdicts, boundActions: this.#listBoundActions(vector) }
    })
  }

  #listBoundActions(vector: Int32Array): CheckedAction[] {
    const { actions } = this.machine
    try {
      return this.#boundActions.flatMap((boundActions, action) =>
        boundActions.map((boundAction, position) => {
          const enabled = actions.instancesOf([boundAction], vector, null).filter((instance) => actions.isEnabled(instance, vector, null))
          return { action, position, enabled }
        }),
      )
    } catch {
      // A guard may fail in a state that the search did not expand, such as the last one of a counterexample.
      throwIfHalted()
      return []
    }
  }
}

/** Lists the state predicates of a compiled model, starting with its boundary. */
function listPredicates({ boundary, done, properties }: Program): Predicate[] {
  const predicates: Predicate[] = []
  if (boundary !== null) predicates.push({ subject: '`boundary`', test: boundary })
  if (done !== null) predicates.push({ subject: '`done`', test: done })
  for (const [property, definition] of properties) {
    if ('parts' in definition)
      for (const [part, test] of Object.entries(definition.parts))
        predicates.push({ subject: `${part && `part ${part} of `}property ${property}`, property, test })
    if ('from' in definition)
      for (const test of [definition.from, definition.check])
        if (test !== null) predicates.push({ subject: `a condition of property ${property}`, property, test })
  }
  return predicates
}
