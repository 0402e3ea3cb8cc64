/** Splits function-valued variables recursively into one state slot per element. */
import { applyExcept, materialize } from '../values/operators.ts'
import { FunctionValue, indexInDomain, type ListedSet, type TlaValue, textOf } from '../values/value.ts'

/** A node in a variable's slot layout: the variable itself or a nested element. */
interface PartShape {
  readonly name: string
  /** The function arguments that lead from the variable to this part. */
  readonly path: readonly TlaValue[]
  /** The domain if this part is split further, or null for a leaf. */
  readonly domain: ListedSet | null
  /** The children, in domain order. */
  readonly parts: readonly PartShape[]
  /** The slot names of all leaves below this part. */
  readonly slots: readonly string[]
}

export interface VariablePart extends PartShape {
  readonly parts: readonly VariablePart[]
  /** The part's ID, which is unique among the parts of all variables. */
  readonly id: number
  /** The index of its first slot. The others follow it. */
  readonly slot: number
}

/** The next unused slot index and part ID. */
export interface PartNumbers {
  slot: number
  id: number
}

export function numberParts({ name, path, domain, parts, slots }: PartShape, next: PartNumbers): VariablePart {
  const slot = domain === null ? next.slot++ : next.slot
  return { name, path, domain, slots, slot, id: next.id++, parts: parts.map((part) => numberParts(part, next)) }
}

/** The maximum number of slots per variable. */
const slotsMax = 64

/**
 * Chooses a slot layout. A function is split only if it has the same domain in every initial state.
 *
 * @param values the part's values in the initial states
 */
export function buildLayout(name: string, values: readonly TlaValue[], path: readonly TlaValue[] = []): PartShape {
  const whole: PartShape = { name, path, domain: null, parts: [], slots: [name] }
  const [first] = values
  if (!(first instanceof FunctionValue)) return whole
  const { domain } = first
  const { elements } = domain
  if (elements.length < 2 || elements.length > slotsMax) return whole
  if (!values.every((value) => value instanceof FunctionValue && value.domain === domain)) return whole
  const parts = elements.map((argument, i) =>
    buildLayout(
      `${name}${memberText(argument)}`,
      values.map((value) => (value as FunctionValue).values[i] as TlaValue),
      [...path, argument],
    ),
  )
  const slots = parts.flatMap((part) => part.slots)
  if (slots.length <= slotsMax) return { name, path, domain, parts, slots }
  const wholes = parts.map((part): PartShape => ({ ...part, domain: null, parts: [], slots: [part.name] }))
  return { name, path, domain, parts: wholes, slots: parts.map((part) => part.name) }
}

function memberText(argument: TlaValue): string {
  return typeof argument === 'string' && /^[A-Za-z_]\w*$/.test(argument) ? `.${argument}` : `[${textOf(argument)}]`
}

/** Returns the deepest part along a path, or null if the path leaves a domain. */
export function partAt(root: VariablePart, path: readonly TlaValue[]): VariablePart | null {
  let part = root
  while (part.domain !== null && part.path.length < path.length) {
    const index = indexInDomain(part.domain, path[part.path.length] as TlaValue)
    if (index < 0) return null
    part = part.parts[index] as VariablePart
  }
  return part
}

export interface PartChange {
  readonly part: VariablePart
  value: TlaValue
}

/** New values for some parts of a variable. No part contains another. */
export type Changes = readonly PartChange[]

export function withChanges(value: TlaValue, changes: Changes): TlaValue {
  return changes.reduce((old, change) => materialize(applyExcept(old, change.part.path, () => change.value)), value)
}
