/** Converts values to the Informal Trace Format of Apalache and Quint (Apalache ADR 015). */
import { FunctionValue, ListedSet, ModelValue, type TlaValue } from './value.ts'

export function itfOf(value: TlaValue): unknown {
  if (typeof value === 'number') return { '#bigint': String(value) }
  if (value instanceof ModelValue) return value.name
  if (value instanceof ListedSet) return { '#set': value.elements.map(itfOf) }
  if (!(value instanceof FunctionValue)) return value
  const values = value.values.map(itfOf)
  if (value.isSequence) return values
  const entries = value.domain.elements.map((argument, i) => [argument, values[i]] as const)
  const isRecord = entries.every(([argument]) => typeof argument === 'string' && !argument.startsWith('#'))
  return isRecord ? Object.fromEntries(entries) : { '#map': entries.map(([argument, one]) => [itfOf(argument), one]) }
}
