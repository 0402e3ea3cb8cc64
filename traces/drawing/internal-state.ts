/** Removes a model's internal slots and fields from drawings. */
import type { Json, Program, State } from '../../checker/index.ts'
import type { InternalState, StateObject } from '../../checker/internal.ts'
import type { Execution } from '../document/execution-types.ts'
import { describePlainState, simplifyField } from './plain-state.ts'

/** Returns a value without the named fields of its records, at any depth. */
export function omitFields(value: Json, fields: readonly string[]): Json {
  if (typeof value !== 'object' || value === null) return value
  if (Array.isArray(value)) return value.map((element) => omitFields(element, fields))
  return Object.fromEntries(
    Object.entries(value).flatMap(([key, member]) => (fields.includes(key) ? [] : [[key, omitFields(member, fields)]])),
  )
}

/** Returns a step without the internal fields of its arguments. */
export function withoutInternalArguments<T extends { readonly args: readonly Json[] }>(step: T, internal: InternalState | undefined): T {
  return internal === undefined ? step : { ...step, args: step.args.map((arg) => omitFields(arg, internal.fields ?? [])) }
}

/** Returns the slots of a state that drawings show, each with its index in the state and without internal fields. */
export function listVisibleSlots(program: Program, state: State): { readonly slot: number; readonly name: string; readonly value: Json }[] {
  const { slots: hidden = [], fields } = program.model.spec.internal ?? {}
  const plain = describePlainState(program)
  return program.shape.slots.flatMap(({ name, family }, slot) => {
    const value = simplifyField(name, state[slot] as Json, plain)
    return hidden.includes(family) ? [] : [{ slot, name, value: fields === undefined ? value : omitFields(value, fields) }]
  })
}

type Guard = (s: never, ...args: never[]) => unknown
const guardExplanations: WeakMap<Guard, Guard> = new WeakMap()

/**
 * Registers a function that says why a guard is false. The explorer shows that reason in place of the guard's source, which refers to
 * internal state.
 */
export function explainGuard<F extends Guard>(guard: F, explain: (...args: Parameters<F>) => string): void {
  guardExplanations.set(guard, explain as Guard)
}

export function explanationOf(guard: Guard): ((s: StateObject, ...args: readonly Json[]) => string) | undefined {
  return guardExplanations.get(guard) as ReturnType<typeof explanationOf>
}

/** Returns the executed trace as it is drawn. The complete one remains available as `stored`. */
export function withoutInternalState(execution: Execution, internal: InternalState | undefined): Execution {
  if (internal === undefined) return execution
  const { slots: families = [], fields = [] } = internal
  const shown = execution.slots.flatMap(({ family }, slot) => (families.includes(family) ? [] : [slot]))
  const strip = (value: Json): Json => omitFields(value, fields)
  return {
    ...execution,
    slots: execution.slots.filter((_, slot) => shown.includes(slot)),
    states: execution.states.map((state) => shown.map((slot) => strip(state[slot] as Json))),
    steps: execution.steps.map((step) => ({
      ...step,
      args: step.args.map(strip),
      operations: step.operations.flatMap((operation) =>
        shown.includes(operation.slot) ? [{ ...operation, slot: shown.indexOf(operation.slot), argument: strip(operation.argument) }] : [],
      ),
    })),
    stored: execution,
    internal,
  }
}
