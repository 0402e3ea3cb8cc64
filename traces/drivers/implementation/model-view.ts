/** Translates the slots, constants and step arguments of a model into the variables and JSON that a driver sees. */
import type { Json, Simulation, State, TraceStep } from '../../../checker/index.ts'
import { collectionOrders } from '../../../checker/internal.ts'
import { expandReferences } from '../../drawing/tagged-values.ts'
import type { JsonObject } from '../protocol.ts'
import { decodeItf, decodeTagged, type ExpectedValue, encodeJson, exactValue } from './expected-value.ts'

/** The variables of a state, by name. */
export type ModelVariables = ReadonlyMap<string, ExpectedValue>

/**
 * Returns the variables of a state by name. A variable is a TLA+ variable, a slot, or a family of slots. Each part of a network is a
 * variable of its own, such as `net.inbox`.
 */
export function readVariables({ program, view }: Simulation, state: State): ModelVariables {
  if (program.tlc !== null && program.itf !== null)
    return new Map(Object.entries(program.itf(view(state))).map(([name, value]) => [name, decodeItf(value)]))
  const variables = new Map<string, ExpectedValue>()
  for (const [i, { family, index, slot }] of program.shape.slots.entries()) {
    const json = slot.kind === 'cell' && slot.isPlain ? expandReferences(state[i] as Json, state) : (state[i] as Json)
    const isUnordered = slot.kind === 'accumulator' && collectionOrders[slot.type.name] === 'unordered' && Array.isArray(json)
    const value: ExpectedValue = isUnordered ? { kind: 'unordered', elements: json.map(exactValue) } : decodeTagged(json)
    const members = variables.get(family)
    variables.set(
      family,
      index === null ? value : { kind: 'list', elements: [...(members?.kind === 'list' ? members.elements : []), value] },
    )
  }
  // A family without members has no slots.
  for (const name of Object.keys(view(state)))
    if (![...variables.keys()].some((variable) => isPartOf(variable, name))) variables.set(name, { kind: 'list', elements: [] })
  return variables
}

/** Tests whether a slot holds a variable, or a part of it. */
export function isPartOf(slot: string, variable: string): boolean {
  return slot === variable || slot.startsWith(`${variable}.`) || slot.startsWith(`${variable}[`)
}

export function encodeVariables(variables: ModelVariables): JsonObject {
  return Object.fromEntries([...variables].map(([name, value]) => [name, encodeJson(value)]))
}

export function encodeConstants({ program: { tlc, constants } }: Simulation): JsonObject {
  if (tlc?.inputs === undefined) return constants
  return Object.fromEntries(Object.entries(tlc.inputs.constants()).map(([name, value]) => [name, encodeJson(decodeItf(value))]))
}

export function encodeArguments({ program: { tlc }, view }: Simulation, before: State, step: TraceStep): readonly Json[] {
  return (
    tlc?.inputs?.args(view(before), step).map((value) => encodeJson(decodeItf(value))) ??
    step.args.map((arg) => encodeJson(decodeTagged(arg)))
  )
}
