/** Converts values to TLC's JSON format, in which sets are arrays and model values are strings. */
import type { Json } from '../../checker/index.ts'
import { FunctionValue, ListedSet, ModelValue, type TlaValue, textOf } from './value.ts'

export function tlcOf(value: TlaValue): Json {
  if (value instanceof ModelValue) return value.name
  if (value instanceof ListedSet) return value.elements.map(tlcOf)
  if (!(value instanceof FunctionValue)) return value
  if (value.isSequence) return value.values.map(tlcOf)
  const nameOf = (argument: TlaValue): string => (typeof argument === 'string' ? argument : textOf(argument))
  return Object.fromEntries(value.domain.elements.map((argument, i) => [nameOf(argument), tlcOf(value.values[i] as TlaValue)]))
}
