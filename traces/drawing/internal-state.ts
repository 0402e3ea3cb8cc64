/** Removes a model's internal slots and fields from drawings. */
import type { Json } from '../../checker/index.ts'
import type { InternalState } from '../../checker/language/model.ts'
import type { Execution } from '../document/execution-types.ts'

/** Returns a value without the named fields of its records, at any depth. */
export function omitFields(value: Json, fields: readonly string[]): Json {
  if (typeof value !== 'object' || value === null) return value
  if (Array.isArray(value)) return value.map((element) => omitFields(element, fields))
  return Object.fromEntries(
    Object.entries(value).flatMap(([key, member]) => (fields.includes(key) ? [] : [[key, omitFields(member, fields)]])),
  )
}

/** Returns the execution as it is drawn. The complete one remains available as `stored`. */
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
