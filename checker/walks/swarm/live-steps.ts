/** Takes the steps of a compiled model on ordinary objects, and records them by position, so that they can be repeated on another state. */
import type { Json } from '../../../core/json.ts'
import type { ActionCall } from '../../engine/action-table.ts'
import { type Action, generatedInfoOf, type ProgramAction } from '../../language/actions.ts'
import { requireFewChoices, withChooser } from '../../language/choices.ts'
import { isObject } from '../../language/plain/object-contents.ts'
import type { StateObject } from '../../language/state.ts'
import { labelCandidates } from '../../ordinary/ordinary-slots.ts'
import { type BoundAction, listBoundActions } from './bound-actions.ts'
import { Inbox } from './inbox.ts'
import type { LiveModel, LiveState, StoredState } from './live-model.ts'

export interface LiveStep {
  readonly boundAction: number
  /** The index of the step's argument in the result of `over`, or 0 if the action has none. */
  readonly position: number
  /** The index of the value that each call of `choose` returned, in call order. */
  readonly choices: number[]
}

/** The functions of an action, with one element of its `each` filled in. */
interface BoundFunctions {
  /** The JSON value that names the element of `each` in a step. The list is empty if the action has no `each`. */
  readonly args: readonly Json[]
  readonly over: ((s: StateObject) => unknown) | null
  readonly when: ((s: StateObject, argument: unknown) => unknown) | null
  readonly then: (s: StateObject, argument: unknown) => unknown
  /** Whether `over` lists the messages of a network. */
  readonly listsMessages: boolean
}

const noArgument: readonly unknown[] = [undefined]

/** Ends an effect that chooses from an empty list. It is not an `Error`, because capturing a stack is slow. */
const emptyChoice: unique symbol = Symbol('empty choice')

export class LiveSteps {
  readonly boundActions: readonly BoundAction[]
  readonly #model: LiveModel
  readonly #functions: readonly BoundFunctions[]

  constructor(model: LiveModel) {
    this.#model = model
    this.boundActions = listBoundActions(model.program)
    this.#functions = model.program.actions.flatMap((action) => bindFunctions(action, model.declaration.actions[action.name] as Action))
  }

  /** Returns the result of a bound action's `over`, or one placeholder if it has none. */
  listArguments({ root }: LiveState, boundAction: number): readonly unknown[] {
    const { over } = this.#functions[boundAction] as BoundFunctions
    if (over === null) return noArgument
    const listed = over(root)
    return listed instanceof Inbox ? listed.envelopes : toArray(listed as Iterable<unknown>)
  }

  isEnabled({ root }: LiveState, boundAction: number, argument: unknown): boolean {
    const { when } = this.#functions[boundAction] as BoundFunctions
    const result = when === null || when(root, argument)
    if (typeof result !== 'boolean') throw new TypeError('a guard must return a boolean')
    return result
  }

  /**
   * Runs an effect. Returns false if it chooses from an empty list, in which case there is no such step and the state is unusable.
   * @param choose returns the index of the result of a `choose` with these candidates
   */
  run(state: LiveState, boundAction: number, argument: unknown, choose: (candidates: readonly unknown[]) => number): boolean {
    const { then } = this.#functions[boundAction] as BoundFunctions
    // A message that stays in flight must not be changed by its handler.
    const given = (this.boundActions[boundAction] as BoundAction).redelivers ? state.messages.copy(argument) : argument
    let isEmpty = false
    let choices = 0
    const chooser = (from: Iterable<unknown>): unknown => {
      const candidates = toArray(from)
      isEmpty ||= candidates.length === 0
      if (isEmpty) throw emptyChoice
      requireFewChoices(choices++)
      return candidates[choose(candidates)]
    }
    try {
      withChooser(chooser, () => then(state.root, given))
    } catch (error) {
      if (!isEmpty) throw error
    }
    if (!isEmpty) state.settle()
    return !isEmpty
  }

  /** Takes a step again, in a state that equals the one in which it was recorded. */
  repeat(state: LiveState, { boundAction, position, choices }: LiveStep): void {
    let next = 0
    this.run(state, boundAction, this.listArguments(state, boundAction)[position], () => choices[next++] as number)
  }

  /** Returns the state after some steps. */
  replay(initial: StoredState, steps: readonly LiveStep[]): LiveState {
    const state = this.#model.createState(initial)
    for (const step of steps) this.repeat(state, step)
    return state
  }

  /** Returns steps in the form in which the engine names them. */
  label(initial: StoredState, steps: readonly LiveStep[]): ActionCall[] {
    const state = this.#model.createState(initial)
    return steps.map(({ boundAction, position, choices }) => {
      const { args: each, over, listsMessages } = this.#functions[boundAction] as BoundFunctions
      const listed = this.listArguments(state, boundAction)
      const args = [...each]
      if (over !== null) args.push(listsMessages ? state.messages.encode(listed[position]) : this.#labelElement(listed, position))
      let next = 0
      this.run(state, boundAction, listed[position], (candidates) => {
        const index = choices[next++] as number
        args.push(this.#labelElement(candidates, index))
        return index
      })
      return { action: (this.boundActions[boundAction] as BoundAction).action, args }
    })
  }

  #labelElement(elements: readonly unknown[], index: number): Json {
    const { program } = this.#model
    const element = elements[index]
    // With plain fields, equal objects are told apart by their positions.
    const labelled = [...labelCandidates(program, program.shape.fields === undefined ? [element] : elements)]
    return JSON.parse(labelled.find(([, other]) => Object.is(other, element))?.[0] ?? 'null') as Json
  }
}

function bindFunctions({ each: labels }: ProgramAction, { each, over, when, then }: Action): BoundFunctions[] {
  const listsMessages = over !== null && generatedInfoOf(over) !== undefined
  // The engine passes no argument for a missing `over`.
  const bind = (f: Action['then'], element: unknown): BoundFunctions['then'] =>
    over === null ? (s) => f(s, element) : (s, argument) => f(s, element, argument)
  if (each === null) return [{ args: [], over, when, then, listsMessages }]
  // With plain fields, an object that `each` lists twice has one bound action.
  const elements = each.length === labels.length ? each : each.filter((one, i) => !isObject(one) || each.indexOf(one) === i)
  return labels.map((label, i) => {
    const element = elements[i]
    return {
      args: [label as Json],
      over: over && ((s) => over(s, element)),
      when: when && bind(when, element),
      then: bind(then, element),
      listsMessages,
    }
  })
}

function toArray(elements: Iterable<unknown>): readonly unknown[] {
  return Array.isArray(elements) ? elements : [...elements]
}
