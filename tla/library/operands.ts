/** Accessors and constructors that several built-in modules share. */
import { applyFunction } from '../semantics/machine.ts'
import type { Callable } from '../semantics/scope.ts'
import { applyLazily, asFunction, integer, isTrue, materialize } from '../values/operators.ts'
import {
  type FunctionValue,
  functionOf,
  LazyFunction,
  type Operand,
  sequence,
  TlaEvaluationError,
  type TlaValue,
  textOf,
} from '../values/value.ts'

export function asString(value: Operand): string {
  if (typeof value === 'string') return value
  throw new TlaEvaluationError(`expected a string, found ${textOf(value)}`)
}

export function asNatural(value: Operand): number {
  if (integer(value) >= 0) return integer(value)
  throw new TlaEvaluationError(`expected a natural number, found ${textOf(value)}`)
}

/** Applies a TLA+ function to an argument, as in `f[argument]`. */
export function valueAt(f: Operand, argument: Operand): TlaValue {
  const at = materialize(argument)
  return f instanceof LazyFunction ? materialize(applyLazily(f, at)) : applyFunction(asFunction(f), at)
}

export function recordOf(fields: Readonly<Record<string, TlaValue>>): FunctionValue {
  return functionOf(Object.entries(fields))
}

/** Sorts by insertion, as TLC does. The algorithm determines the result if `before` is not a strict total order. */
export function sortSequence(values: readonly TlaValue[], before: Callable): TlaValue {
  const sorted: TlaValue[] = []
  for (const value of values) sorted.splice(sorted.findLastIndex((other) => !isTrue(before(value, other))) + 1, 0, value)
  return sequence(sorted)
}

/** Folds values from first to last. `step` takes the value before the accumulator. */
export function foldValues(step: Callable, start: Operand, values: readonly TlaValue[]): Operand {
  return values.reduce<Operand>((result, value) => step(value, result), start)
}

/** Hashes a text to a non-negative 31-bit integer (FNV-1a). The result is the same in every process. */
export function fingerprintOf(text: string): number {
  let hash = 0x811c9dc5
  for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 0x01000193)
  return hash >>> 1
}
