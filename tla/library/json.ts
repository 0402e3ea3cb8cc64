/** The module Json. */
import { orderDependent } from '../semantics/order-dependent.ts'
import { asFunction, asSequence, materialize } from '../values/operators.ts'
import type { ValueOrder } from '../values/order.ts'
import { FunctionValue, functionOf, ModelValue, type Operand, sequence, TlaEvaluationError, type TlaValue } from '../values/value.ts'
import { readDataFile, writeDataFile } from './data-files.ts'
import { accessingFiles } from './effects.ts'
import { type BuiltinModule, defineModule } from './module.ts'
import { fractionOf, isFraction } from './numbers.ts'
import { asString } from './operands.ts'

// The text is built directly, because a JavaScript object would reorder numeric keys.
const formatArray = (order: ValueOrder, items: readonly TlaValue[]): string => `[${items.map((item) => formatJson(order, item)).join(',')}]`

function formatObject(order: ValueOrder, entries: readonly (readonly [TlaValue, TlaValue])[]): string {
  const members = entries.map(
    ([key, value]) => `${JSON.stringify(typeof key === 'string' ? key : order.textOf(key))}:${formatJson(order, value)}`,
  )
  return `{${members.join(',')}}`
}

/** Formats a TLA+ value as JSON text. Sets and sequences become arrays, other functions objects, and model values strings. */
function formatJson(order: ValueOrder, operand: Operand): string {
  const value = materialize(operand)
  if (typeof value !== 'object') return JSON.stringify(value)
  if (value instanceof ModelValue) return isFraction(value) ? value.name : JSON.stringify(value.name)
  if (!(value instanceof FunctionValue)) return formatArray(order, order.elementsOf(value))
  return value.isSequence ? formatArray(order, value.values) : formatObject(order, order.entriesOf(value))
}

export function formatJsonLines(order: ValueOrder, values: Operand): string {
  return asSequence(values)
    .map((value) => `${formatJson(order, value)}\n`)
    .join('')
}

/**
 * Parses JSON text into a TLA+ value.
 * @param source the file, or the file and line, for messages
 */
function parseJson(text: string, source: string): TlaValue {
  const convert = (json: unknown, path: string): TlaValue => {
    if (typeof json === 'string' || typeof json === 'boolean' || Number.isSafeInteger(json)) return json as TlaValue
    if (Number.isFinite(json) && !Number.isInteger(json)) return fractionOf(json as number)
    if (Array.isArray(json)) return sequence(json.map((item, i) => convert(item, `${path}[${i}]`)))
    if (typeof json === 'object' && json !== null)
      return functionOf(Object.entries(json).map(([key, value]) => [key, convert(value, `${path}.${key}`)]))
    throw new TlaEvaluationError(
      `${source}: ${path} is ${json}, which has no TLA+ value; use a string or an integer between -2^53 and 2^53`,
    )
  }
  try {
    return convert(JSON.parse(text), '$')
  } catch (error) {
    throw error instanceof SyntaxError ? new TlaEvaluationError(`${source}: invalid JSON: ${error.message}`) : error
  }
}

export function readJsonLines(path: Operand): TlaValue {
  const file = asString(path)
  const lines = readDataFile(file).split('\n')
  return sequence(lines.flatMap((line, i) => (line.trim() === '' ? [] : [parseJson(line, `${file}:${i + 1}`)])))
}

function save(path: Operand, text: string): boolean {
  writeDataFile(asString(path), text, 'replace')
  return true
}

export const json: BuiltinModule = defineModule({
  overridesFile: true,
  operators: {
    ToJson: orderDependent(formatJson),
    ToJsonArray: orderDependent((order: ValueOrder, operand: Operand) => {
      const value = materialize(operand)
      return formatArray(order, value instanceof FunctionValue ? asSequence(value) : order.elementsOf(value))
    }),
    // As in TLC, the keys of a sequence count from 0.
    ToJsonObject: orderDependent((order: ValueOrder, value: Operand) =>
      formatObject(order, asFunction(value).isSequence ? asSequence(value).map((item, i) => [i, item]) : order.entriesOf(value)),
    ),
    JsonDeserialize: (path: Operand) => parseJson(readDataFile(asString(path)), asString(path)),
    ndJsonDeserialize: readJsonLines,
    JsonSerialize: accessingFiles((order: ValueOrder, path: Operand, value: Operand) => save(path, formatJson(order, asFunction(value)))),
    ndJsonSerialize: accessingFiles((order: ValueOrder, path: Operand, values: Operand) => save(path, formatJsonLines(order, values))),
  },
})
