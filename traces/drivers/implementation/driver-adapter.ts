/** Executes planned steps on an implementation driver, and validates its replies. */
import type { Json } from '../../../core/json.ts'
import { suggest } from '../../../core/names.ts'
import { startRealTimer } from '../../../core/timers.ts'
import type { OperationResult, StepResult } from '../../../servers/operation-result.ts'
import type { InexactAdapter } from '../../fuzz/call-step.ts'
import type { Capability, RealStep } from '../../replay/adapter.ts'
import { requireDriverKind } from '../driver-kind.ts'
import type { DriverProcess } from '../driver-process.ts'
import type { JsonObject } from '../protocol.ts'
import {
  type ImplementationGreeting,
  type ImplementationInput,
  implementationGreetingSchema,
  implementationReplySchema,
} from './protocol.ts'

/** The variables of the model, split by whether the driver reports them. Both lists are empty until the driver has been started. */
export interface ComparedVariables {
  readonly compared: readonly string[]
  readonly notCompared: readonly string[]
}

/**
 * Returns the step that sends a line to the driver. If `input` is null, nothing is sent and the previous state is observed again. All steps
 * have the same actor, so that steps of different processes can be alternatives.
 */
export function createDriverStep(operation: string, input: ImplementationInput | null): RealStep {
  return { kind: 'operation', actor: 'driver', operation, argument: input }
}

/**
 * Executes the steps of a scenario on an implementation driver. Every scenario begins with a `start` step, so the adapter needs no setup or
 * reset. The process remains the caller's to close.
 */
export class DriverAdapter implements InexactAdapter {
  readonly name: string
  readonly capabilities: ReadonlySet<Capability> = new Set(['operation'] as const)
  readonly process: DriverProcess
  readonly greeting: ImplementationGreeting
  #variables: ComparedVariables = { compared: [], notCompared: [] }
  #state: JsonObject = {}

  /** @throws UserError if the first line is not that of an implementation driver */
  constructor(process: DriverProcess) {
    requireDriverKind(process, 'implementation')
    this.process = process
    this.greeting = process.parse(implementationGreetingSchema, process.greeting, 'first line')
    this.name = this.greeting.name
  }

  get variables(): ComparedVariables {
    return this.#variables
  }

  async setup(): Promise<void> {}

  async reset(): Promise<boolean> {
    return true
  }

  async teardown(): Promise<void> {}

  wait(ms: number): Promise<void> {
    return new Promise((resolve) => startRealTimer(ms, resolve))
  }

  /**
   * Sends a step's input to the driver, if it has one, and returns the outcome.
   * @throws UserError `bad-driver`
   */
  async step(step: RealStep): Promise<StepResult> {
    const input = step.kind === 'operation' ? (step.argument as ImplementationInput | null) : null
    return { outcome: input === null ? { kind: 'ok', value: this.#state } : this.#send(input), completed: [] }
  }

  #send(input: ImplementationInput): OperationResult {
    const [line] = this.process.send([input])
    const { state, refused, failed = '' } = this.process.parse(implementationReplySchema, line as Json, 'reply')
    if (state === undefined) {
      if (input.do === 'start')
        this.process.fail({ problem: `could not start the system: ${refused ?? failed}`, remedy: 'answer "start" with the initial state' })
      return {
        kind: 'error',
        code: refused === undefined ? 'failed' : 'refused',
        message: refused ?? failed,
        definite: refused !== undefined,
      }
    }
    const reported = Object.keys(state)
    if (input.do === 'start' && this.#variables.compared.length === 0) this.#selectVariables(reported, Object.keys(input.state))
    this.#requireSameVariables(reported)
    this.#state = state
    return { kind: 'ok', value: state }
  }

  #selectVariables(reported: readonly string[], declared: readonly string[]): void {
    if (reported.length === 0)
      this.process.fail({
        problem: 'reported no variable, so nothing can be compared',
        remedy: `put at least one of ${declared.join(', ')} in "state"`,
      })
    const unknown = reported.find((name) => !declared.includes(name))
    if (unknown !== undefined)
      this.process.fail({
        problem: `reported "${unknown}", which is not a variable of the model`,
        remedy: suggest(unknown, declared).slice(2),
      })
    this.#variables = {
      compared: declared.filter((name) => reported.includes(name)),
      notCompared: declared.filter((name) => !reported.includes(name)),
    }
  }

  /**
   * Fails unless a reply has the same variables as the first. An encoder that omits zero values, as Go's `omitempty` does, would otherwise
   * hide every divergence to zero.
   */
  #requireSameVariables(reported: readonly string[]): void {
    const { compared } = this.#variables
    const remedy = 'report the same variables in every reply, even if they are empty'
    const missing = compared.find((name) => !reported.includes(name))
    if (missing !== undefined) this.process.fail({ problem: `omitted the variable "${missing}", which its first reply has`, remedy })
    const extra = reported.find((name) => !compared.includes(name))
    if (extra !== undefined) this.process.fail({ problem: `reported "${extra}", which its first reply lacks`, remedy })
  }
}
