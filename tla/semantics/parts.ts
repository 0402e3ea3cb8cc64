/** Functions element by element: each has a place of its own in the states of a model, and so have the elements of functions among them. */
import { changed } from '../values/operators.ts'
import { FunctionValue, type ListedSet, placeIn, type TlaValue, textOf } from '../values/value.ts'

/** A variable, or an element of a function that it is. */
export interface VariablePart {
  readonly name: string
  /** The arguments that lead to it. */
  readonly path: readonly TlaValue[]
  /** Of a function that is kept element by element. */
  readonly domain: ListedSet | null
  /** Its elements, in the order of the domain. */
  readonly parts: readonly VariablePart[]
  /** The names of the slots that hold it. */
  readonly slots: readonly string[]
}

/** Larger functions are kept whole. */
const slotsMax = 64

/** @param values what the part is in the initial states */
export function partOf(name: string, values: readonly TlaValue[], path: readonly TlaValue[] = []): VariablePart {
  const whole: VariablePart = { name, path, domain: null, parts: [], slots: [name] }
  const [first] = values
  if (!(first instanceof FunctionValue)) return whole
  const { domain } = first
  const { elements } = domain
  if (elements.length < 2 || elements.length > slotsMax) return whole
  if (!values.every((value) => value instanceof FunctionValue && value.domain === domain)) return whole
  const parts = elements.map((argument, i) =>
    partOf(
      `${name}${memberText(argument)}`,
      values.map((value) => (value as FunctionValue).values[i] as TlaValue),
      [...path, argument],
    ),
  )
  const slots = parts.flatMap((part) => part.slots)
  if (slots.length <= slotsMax) return { name, path, domain, parts, slots }
  const wholes = parts.map((part): VariablePart => ({ ...part, domain: null, parts: [], slots: [part.name] }))
  return { name, path, domain, parts: wholes, slots: parts.map((part) => part.name) }
}

function memberText(argument: TlaValue): string {
  return typeof argument === 'string' && /^[A-Za-z_]\w*$/.test(argument) ? `.${argument}` : `[${textOf(argument)}]`
}

/** The smallest part that a path leads into; `null` where it leads outside a domain. */
export function partAt(root: VariablePart, path: readonly TlaValue[]): VariablePart | null {
  let part = root
  while (part.domain !== null && part.path.length < path.length) {
    const place = placeIn(part.domain, path[part.path.length] as TlaValue)
    if (place < 0) return null
    part = part.parts[place] as VariablePart
  }
  return part
}

/** A function that differs from that of the state in a few parts, none within another. */
export type Changes = ReadonlyMap<VariablePart, TlaValue>

export function withChanges(value: TlaValue, changes: Changes): TlaValue {
  return [...changes].reduce((old, [{ path }, part]) => changed(old, path, () => part), value)
}
