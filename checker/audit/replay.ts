/** Replays a path on an ordinary state, and compares its values, enabled steps, choices and properties with those of the check. */
import { throwIfHalted } from '../../core/halt.ts'
import { canonicalKey, type Json, sameJson } from '../../core/json.ts'
import { tags } from '../../core/value-tags.ts'
import { type Simulation, type State, simulation } from '../interpreter/simulation.ts'
import { type Action, generatedInfoOf, type ProgramAction } from '../language/actions.ts'
import { callOnce } from '../language/calls/call.ts'
import { withChooser } from '../language/choices.ts'
import { isObject } from '../language/plain/object-contents.ts'
import type { Program } from '../language/program.ts'
import type { StepProperty } from '../language/properties.ts'
import type { StateObject } from '../language/state.ts'
import { type Candidates, labelCandidates } from '../ordinary/ordinary-slots.ts'
import type { Mismatch } from './compare.ts'
import { type AuditFinding, type Definition, describeError, describeMismatch, formatCall } from './difference.ts'
import { OrdinaryState } from './ordinary-state.ts'
import {
  type CheckedAction,
  type CheckedState,
  type CheckedStep,
  listPrefixes,
  type Path,
  type PathBuilder,
  type SlotRecord,
} from './paths.ts'

/** The exception that ends a replay. It is not an `Error`, because capturing a stack is slow. */
class ReplayStop {
  /** The description of the difference, or `null` if the replay cannot continue although it has shown none. */
  readonly text: string | null
  readonly definition: Definition | null
  readonly error: unknown

  constructor(text: string | null = null, definition: Definition | null = null, error: unknown = null) {
    this.text = text
    this.definition = definition
    this.error = error
  }
}

/** The errors that the checker causes in a replay, by freezing constants and by the proxies of networks and monitors. */
const checkerErrorPattern = /not extensible|read only property|Cannot delete property|could not be cloned/

/** The cost of a step, besides that of its calls and objects. See `Replayer.work`. */
const stepCost = 10

/** Repeats the checker's paths on an `OrdinaryState`, and compares the results after each step. */
export class Replayer {
  /** The cost of all replays so far. One unit is a call of a model function, or a visit to an object. */
  work = 0
  readonly #builder: PathBuilder
  readonly #program: Program
  readonly #interpreter: Simulation
  /** The paths whose last states have been compared. */
  readonly #compared: WeakSet<Path> = new WeakSet()
  /** The constants that steps change after a slot has received them, as with `cell(INITIAL)`. */
  readonly #templates: WeakSet<object> = new WeakSet()

  constructor(builder: PathBuilder) {
    this.#builder = builder
    this.#program = builder.machine.given
    this.#interpreter = simulation(this.#program)
  }

  /** Returns the first difference on a path. */
  replay(path: Path): AuditFinding | null {
    const exact = this.#attempt(path, (constant) => this.#templates.has(constant))
    if (exact.isComplete) return null
    // A constant has to keep its identity, unless it is only a template for a value that changes.
    const copied = this.#attempt(path, () => true)
    const templates = copied.changed.filter((constant) => !this.#templates.has(constant))
    for (const constant of templates) this.#templates.add(constant)
    return templates.length > 0 ? copied.difference : exact.difference
  }

  /** Estimates the cost of replaying one step from a state. */
  estimateWork({ boundActions, verdicts, vector }: CheckedState): number {
    return stepCost + boundActions.length + verdicts.size + 2 * vector.length
  }

  /** Replays a path once, with copies of the selected constants. */
  #attempt(
    path: Path,
    shouldCopy: (constant: object) => boolean,
  ): { isComplete: boolean; difference: AuditFinding | null; changed: object[] } {
    const prefixes = listPrefixes(path)
    let current = prefixes[0] as Path
    const initial = current.state.values
    const states: OrdinaryState[] = []
    const run = (length: number): OrdinaryState => {
      const state = new OrdinaryState(this.#program, initial, shouldCopy)
      states.unshift(state)
      this.work += stepCost * this.#program.actions.length
      for (current of prefixes.slice(0, length)) this.#advance(state, current)
      return state
    }
    let stop: ReplayStop | null = null
    let changed: object[]
    try {
      const state = run(prefixes.length)
      const properties = this.#listStepProperties(state, path)
      if (properties.length > 0) {
        // The step has changed its objects in place, so the state before it takes a second replay.
        const before = run(prefixes.length - 1)
        current = path
        this.#compareStepProperties(properties, before, state, path)
      }
    } catch (error) {
      if (!(error instanceof ReplayStop)) throw error
      stop = error
    } finally {
      changed = states.flatMap((state) => state.close())
    }
    const difference = stop?.text ? { ...stop, text: stop.text, path: current } : null
    return { isComplete: stop === null, difference, changed }
  }

  /** Takes the last step of a path. */
  #advance(state: OrdinaryState, path: Path): void {
    const { last } = path
    const isNew = !this.#compared.has(path)
    if (last !== null) this.#takeStep(state, last.from.state, last.step)
    state.thaw()
    if (isNew) this.#compareValues(state, path)
    state.settle(path.state.values)
    this.work += stepCost + state.size
    if (!isNew) return
    for (const [{ subject, property, test }, checked] of path.state.verdicts) {
      const definition = property === undefined ? null : ({ section: 'properties', name: property } as const)
      const replayed = this.#call(subject, definition, () => test(state.root) === true)
      if (replayed !== checked) throw new ReplayStop(describeMismatch({ subject, replayed, checked }), definition)
    }
    for (const boundAction of path.state.boundActions) this.#compareGuards(state, boundAction)
    this.#compared.add(path)
  }

  #takeStep(state: OrdinaryState, before: CheckedState, { boundAction, args, offers }: CheckedStep): void {
    const { definition, action, each } = this.#resolveAction(state, boundAction)
    const labels = args.slice(each.length)
    const { size } = this.#program.registry
    let stop: ReplayStop | null = null
    let choices = 0
    const choose = (from: Iterable<unknown>): unknown => {
      const candidates = labelCandidates(this.#program, from)
      const offered = offers[choices++]
      const mismatch = offered && compareLabels(`the list of \`choose\` in action ${definition.name}`, [...candidates.keys()], offered)
      if (mismatch) stop ??= new ReplayStop(describeMismatch(mismatch), definition)
      if (candidates.size === 0 || choices > offers.length + 1) stop ??= new ReplayStop()
      if (stop !== null) throw stop
      return labels.length > 0 ? findCandidate(candidates, labels.shift() as Json) : [...candidates.values()][0]
    }
    try {
      this.#call(`action ${definition.name}`, definition, () => {
        const element = action.over === null ? [] : [findCandidate(this.#listEnabled(state, action, each), labels.shift() as Json)]
        withChooser(choose, () => action.then(state.root, ...each, ...element))
      })
    } catch (error) {
      if (stop === null) throw error
    }
    // A network cannot decode an instance of a class that only this replay has declared.
    if (this.#program.registry.size > size) throw new ReplayStop()
    if (stop === null) return
    // A loop over a set makes the same choices in another order.
    throw this.#builder.listOutcomes(before, boundAction).some((outcome) => outcome.choices > 1) ? new ReplayStop() : stop
  }

  #compareValues(state: OrdinaryState, { last, state: { values } }: Path): void {
    const text = this.#findValueDifference(state, last?.step.outcome ?? values)
    if (text === null) return
    if (last === null) throw new ReplayStop(text)
    const { boundAction } = last.step
    // An index into a set may select another element, but the search has tried them all.
    const outcomes = this.#builder.listOutcomes(last.from.state, boundAction)
    const isCovered = outcomes.some(({ outcome }) => this.#findValueDifference(state, outcome) === null)
    throw isCovered ? new ReplayStop() : new ReplayStop(text, this.#resolveAction(state, boundAction).definition)
  }

  #findValueDifference(state: OrdinaryState, values: SlotRecord): string | null {
    this.work += state.size
    const compare = (fields: StateObject): string | null => {
      const mismatch = state.findMismatch(values, fields)
      return mismatch && describeMismatch(mismatch)
    }
    return state.hasPlainFields ? this.#interpreter.observe(this.#toState(values), 'the audit', compare).result : compare({})
  }

  #compareGuards(state: OrdinaryState, boundAction: CheckedAction): void {
    const { definition, action, each } = this.#resolveAction(state, boundAction)
    const enabled = this.#call(`\`when\` or \`over\` of action ${definition.name}`, definition, () =>
      this.#listEnabled(state, action, each),
    )
    const labels = boundAction.enabled.map((instance) =>
      action.over === null ? null : (this.#builder.callOf(instance).args.at(-1) as Json),
    )
    const mismatch = compareLabels('', [...enabled.keys()], labels)
    if (mismatch === null) return
    const call = formatCall(definition.name, each)
    const guard = { subject: `the guard of ${call}`, replayed: enabled.size > 0, checked: labels.length > 0 }
    throw new ReplayStop(
      describeMismatch(action.over === null ? guard : { ...mismatch, subject: `the list of enabled arguments of ${call}` }),
      definition,
    )
  }

  /** Returns the elements of `over` that the guard accepts. An action without `over` has the one element `null`. */
  #listEnabled(state: OrdinaryState, { over, when }: Action, each: readonly unknown[]): Candidates {
    if (over === null) return new Map(when?.(state.root, ...each) === false ? [] : [['null', null]])
    const listed = [...(over(state.root, ...each) as Iterable<unknown>)]
    this.work += listed.length
    const isEnabled = (element: unknown): boolean => when?.(state.root, ...each, element) !== false
    if (!state.hasPlainFields) return labelCandidates(this.#program, listed.filter(isEnabled))
    if (generatedInfoOf(over) === undefined)
      return new Map([...labelCandidates(this.#program, listed)].filter(([, element]) => isEnabled(element)))
    return new Map(listed.filter(isEnabled).map((message) => [canonicalKey(state.encodeMessage(message)), message]))
  }

  /**
   * Lists the step properties to compare on the last step of a path. Plain fields are left out, because their objects keep their identity
   * across a step, which two replays cannot reproduce.
   */
  #listStepProperties({ hasPlainFields }: OrdinaryState, { last, state }: Path): [string, StepProperty][] {
    if (last === null || last.from.state.values === state.values) return []
    return [...this.#program.properties].flatMap(([name, property]): [string, StepProperty][] =>
      property.kind === 'step' && !(hasPlainFields && property.slot === null) ? [[name, property]] : [],
    )
  }

  #compareStepProperties(properties: readonly [string, StepProperty][], before: OrdinaryState, after: OrdinaryState, path: Path): void {
    const old = path.last?.from.state.values as SlotRecord
    const now = path.state.values
    // Both replays may have changed the same constant.
    if ((this.#findValueDifference(before, old) ?? this.#findValueDifference(after, now)) !== null) return
    const changed = this.#program.shape.slots.filter(({ name }) => !sameJson(old[name], now[name]))
    const violations = this.#interpreter.checkStep(this.#toState(old), this.#toState(now))
    for (const [name, { slot, check }] of properties) {
      const holds = (one: StateObject, other: StateObject): boolean => {
        if (slot === null) return check(one, other) === true
        const read = (s: StateObject, index: number | null): unknown => (index === null ? s[slot] : (s[slot] as unknown[])[index])
        return changed.every(({ family, index }) => family !== slot || check(read(one, index), read(other, index)) === true)
      }
      const checked = !violations.some(({ property }) => property === name)
      if (tryCall(() => holds(before.root, after.root)) === checked) continue
      // The two replays share no object. That is not the cause if the check's values give its verdict without sharing any either.
      const view = (values: SlotRecord): StateObject => simulation(this.#program).view(structuredClone(this.#toState(values)))
      if (tryCall(() => holds(view(old), view(now))) === checked)
        throw new ReplayStop(describeMismatch({ subject: `property ${name}`, replayed: !checked, checked }), {
          section: 'properties',
          name,
        })
    }
  }

  /** Returns a bound action's action and element of `each` as the replay has declared them. */
  #resolveAction(state: OrdinaryState, boundAction: CheckedAction): { definition: Definition; action: Action; each: readonly unknown[] } {
    const { name, each: labels } = this.#program.actions[boundAction.action] as ProgramAction
    const action = state.actions[name] as Action
    // With plain fields, an object that `each` lists twice has one instance.
    const each =
      action.each?.length === labels.length ? action.each : action.each?.filter((one, i, all) => !isObject(one) || all.indexOf(one) === i)
    return { definition: { section: 'actions', name }, action, each: each ? [each[boundAction.position]] : [] }
  }

  #call<T>(subject: string, definition: Definition | null, run: () => T): T {
    this.work++
    try {
      return callOnce(run)
    } catch (error) {
      throwIfHalted()
      if (error instanceof ReplayStop) throw error
      throw checkerErrorPattern.test(String(error)) ? new ReplayStop() : new ReplayStop(describeError(subject, error), definition, error)
    }
  }

  #toState(values: SlotRecord): State {
    return this.#program.shape.slots.map(({ name }) => values[name] as Json)
  }
}

/** Calls a predicate, and counts an error as `false`. */
function tryCall(test: () => boolean): boolean {
  try {
    return callOnce(test)
  } catch {
    throwIfHalted()
    return false
  }
}

/** Returns the key of a label without the number that tells equal objects apart. */
function keyOfValue(label: Json): string {
  return canonicalKey(isObject(label) && tags.argument in label ? Reflect.get(label, tags.argument) : label)
}

function findCandidate(candidates: Candidates, label: Json): unknown {
  const key = [canonicalKey(label), keyOfValue(label)].find((one) => candidates.has(one))
  if (key === undefined) throw new ReplayStop()
  return candidates.get(key)
}

/** Compares the keys of candidates with the check's labels, ignoring order and repetition. */
function compareLabels(subject: string, keys: readonly string[], checked: readonly Json[]): Mismatch | null {
  if (keys.length === checked.length && checked.every((label, i) => canonicalKey(label) === keys[i])) return null
  const replayed = keys.map((key) => JSON.parse(key) as Json)
  const join = (labels: readonly Json[]): string => [...new Set(labels.map(keyOfValue))].sort().join()
  return join(replayed) === join(checked) ? null : { subject, replayed, checked }
}
