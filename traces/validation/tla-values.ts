/**
 * Matches logged values against those of a TLA+ specification. A log may use the JSON encoding of implementation drivers, or TLA+ notation
 * in strings, as traces do.
 */
import type { Json, Program, TraceStep } from '../../checker/index.ts'
import type { SelectedValue, StateObject, TlcFormat } from '../../checker/internal.ts'
import { decodeItf, encodeJson, matches } from '../drivers/implementation/expected-value.ts'
import type { FieldReader, Mismatch } from './pattern.ts'

export type TlaFormat = Required<Pick<TlcFormat, 'inputs' | 'notation'>>

/** Returns the helpers for a compiled model's TLA+ values, or `null` unless the model is a TLA+ specification. */
export function tlaFormatOf({ tlc }: Program): TlaFormat | null {
  return tlc?.inputs === undefined || tlc.notation === undefined ? null : { inputs: tlc.inputs, notation: tlc.notation }
}

/** Rewrites a string in TLA+ notation, or each one in an array, to the spacing and order that traces have. */
export function normalizeTexts(format: TlaFormat, logged: Json): Json {
  if (typeof logged === 'string') return format.notation.normalize(logged) ?? logged
  return Array.isArray(logged) ? logged.map((element) => normalizeTexts(format, element)) : logged
}

/** Compiles the comparison of a logged value with a variable or a part of one. */
export function compileValueCheck(
  format: TlaFormat,
  { slots, read }: SelectedValue,
  path: string,
  logged: Json,
): (readField: FieldReader) => Mismatch | null {
  const text = typeof logged === 'string' ? (normalizeTexts(format, logged) as string) : null
  // Traces have numbers and Booleans as JSON, so a string never stands for one.
  const isText = text !== null && !/^(-?\d+|TRUE|FALSE)$/.test(text)
  return (readField) => {
    const value = read(Object.fromEntries(slots.map((slot) => [slot, readField(slot)])))
    if (value === null) return { path, logged }
    const expected = decodeItf(value.itf)
    if ((isText && text === value.text) || matches(expected, logged)) return null
    const json = encodeJson(expected)
    return { path, logged, model: typeof logged === 'string' && typeof json === 'object' ? value.text : json }
  }
}

/** Compares logged arguments with a prefix of those that a driver would receive for a step. */
export function findInputMismatch({ inputs }: TlaFormat, logged: readonly Json[], step: TraceStep, before: StateObject): Mismatch | null {
  const actual = inputs.args(before, step).map(decodeItf)
  for (const [i, value] of logged.entries()) {
    const expected = actual[i]
    if (expected === undefined) return { path: `args[${i}]`, logged: value }
    if (!matches(expected, value)) return { path: `args[${i}]`, logged: value, model: encodeJson(expected) }
  }
  return null
}

/** Returns true if a step of an action, or else any of them, can have these arguments in the encoding of drivers. */
export function mayHaveInputs({ inputs }: TlaFormat, action: string, logged: readonly Json[], step?: Pick<TraceStep, 'args'>): boolean {
  return inputs
    .listStaticArgs(action, step)
    .some((args) => args.every((arg, i) => i >= logged.length || matches(decodeItf(arg), logged[i] as Json)))
}

/** Returns the arguments that an action can have before it chooses values, in the encoding of drivers. */
export function listStaticInputs({ inputs }: TlaFormat, action: string): Json[][] {
  return inputs.listStaticArgs(action).map((args) => args.map((arg) => encodeJson(decodeItf(arg))))
}
