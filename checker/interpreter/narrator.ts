/** Calls the functions with which a model describes a trace: `narrate` of its actions and networks, and its `display`. No search uses them. */
import { resolve } from 'node:path'
import { badModel } from '../../core/errors.ts'
import type { Json } from '../../core/json.ts'
import { isPackageCode } from '../../core/package-folders.ts'
import type { Participant } from '../../core/participant.ts'
import { kindOf } from '../language/actions.ts'
import { blameModel } from '../language/calls/blame.ts'
import { locateDefinitions } from '../language/calls/definition-sites.ts'
import { listParticipants } from '../language/display.ts'
import type { Envelope } from '../language/network/network.ts'
import type { Program } from '../language/program.ts'
import { isInterruptedSync } from '../language/storage/disk.ts'
import { type Simulation, type State, simulation, type Transition } from './simulation.ts'

/** The locations of each compiled model's actions. The explorer creates a narrator for every enabled step. */
const actionLocations = new WeakMap<Program, ReadonlyMap<string, string>>()

/**
 * Describes the steps, messages and states of one trace. Each method returns `undefined` if the model has no description. A function that
 * fails is recorded in `failures` and treated as absent, because a mistake in a description must not hide a counterexample.
 */
export class Narrator {
  readonly #program: Program
  readonly #simulation: Simulation
  readonly #failures = new Map<string, string>()

  constructor(program: Program) {
    this.#program = program
    this.#simulation = simulation(program)
  }

  /** The first error message of each function that has failed. */
  get failures(): readonly string[] {
    return [...this.#failures.values()]
  }

  narrateStep(before: State, { action, args, after }: Transition): string | undefined {
    const narrate = this.#program.actions.find(({ name }) => name === action)?.narrate
    // The sentence describes the whole effect, so it would be false of one that a crash has cut short.
    if (!narrate || args.some(isInterruptedSync)) return undefined
    const { view } = this.#simulation
    return this.#attempt(`narrate of action ${action}`, () => requireSentence(narrate(view(before), view(after), ...args)))
  }

  /** @param element the message with its envelope, as `slot` stores it */
  narrateMessage(slot: number, element: Json): string | undefined {
    const { networks, shape, cellCodec } = this.#program
    const { name, narrate } = networks.find(({ slots }) => slots.includes(slot)) ?? {}
    if (!narrate) return undefined
    const { message } = (shape.fields === undefined ? element : cellCodec.decodeCopy(element).value) as Envelope<unknown>
    return this.#attempt(`narrate of network ${name}`, () => requireSentence(narrate(message)))
  }

  /** Returns the participants of each state. */
  displayStates(states: readonly State[]): Participant[][] | undefined {
    const { display } = this.#program.model.spec
    if (!display) return undefined
    const [c] = this.#program.parameters
    return this.#attempt('display', () => states.map((state) => listParticipants(display(this.#simulation.view(state), c))))
  }

  /** Returns `file:line` of an action or PlusCal label, unless this package defines it. */
  locateAction(action: string): string | undefined {
    const program = this.#program
    if (program.tlc !== null) return program.tlc.sourceOf?.(action) ?? undefined
    if (!actionLocations.has(program))
      actionLocations.set(program, this.#attempt('actions', () => locateDefinitions(program, 'actions')) ?? new Map())
    const location = actionLocations.get(program)?.get(action)
    return location && !isPackageCode(resolve(location)) ? location.replace(/:\d+$/, '') : undefined
  }

  #attempt<T>(what: string, describe: () => T): T | undefined {
    try {
      return describe()
    } catch (error) {
      const { message } = blameModel(error, `${what} of model ${this.#program.model.name}`)
      if (!this.#failures.has(what)) this.#failures.set(what, message)
      return undefined
    }
  }
}

function requireSentence(given: unknown): string | undefined {
  if (typeof given === 'string' || given === undefined || given === null) return given?.trim() || undefined
  throw badModel(`it returned ${kindOf(given)}; return a string, or undefined for the default text`)
}
