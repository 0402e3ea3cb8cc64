/** The conditions of scans. They are plain data, so that histories can be saved. `true`, `=` and `mod` are those of Elle. */
import { HistoryError } from '../../../core/history-error.ts'
import { equal, isList, isRecord, showValue, type Value } from '../../../core/value.ts'

/** A condition on a row. It tests the row's value, except inside `key`. */
export type RowPredicate =
  | true
  | readonly ['=' | '!=' | '<' | '<=' | '>' | '>=', Value]
  | readonly ['mod', modulus: number, remainder: number]
  | readonly ['field', name: string | number, RowPredicate]
  | readonly ['key', RowPredicate]
  | readonly ['and' | 'or', RowPredicate, ...RowPredicate[]]

export interface CompiledPredicate {
  /** The predicate as it was recorded. */
  readonly source: Value
  /** The predicate in infix notation, such as `room = 7 and key < 10`. */
  readonly text: string
  /**
   * Returns whether a row matches. Null is an absent row, which never does.
   * @throws HistoryError `history-operation` if the predicate does not apply to the row. Returning false would hide phantoms.
   */
  matches(key: Value, value: Value): boolean
}

/**
 * Validates a predicate. Its operators may be keywords, as in EDN.
 * @param where the location of the scan, for error messages
 * @throws HistoryError `history-operation`
 */
export function compilePredicate(source: Value, where: string): CompiledPredicate {
  const { text, test } = compileCondition(source, 'value', where)
  return { source, text, matches: (key, value) => value !== null && test(value, key) }
}

interface Condition {
  readonly text: string
  /** Tests a subject, which is the row's value, its key, or a field of either. */
  test(subject: Value, key: Value): boolean
}

type Ordered = number | bigint | string

const orderings: ReadonlyMap<string, (a: Ordered, b: Ordered) => boolean> = new Map([
  ['<', (a: Ordered, b: Ordered): boolean => a < b],
  ['<=', (a: Ordered, b: Ordered): boolean => a <= b],
  ['>', (a: Ordered, b: Ordered): boolean => a > b],
  ['>=', (a: Ordered, b: Ordered): boolean => a >= b],
])

/**
 * Compiles the condition of a scan into a test and its description.
 * @param path the name of the subject, such as `value` or `key.0`
 */
function compileCondition(source: Value, path: string, where: string): Condition {
  if (source === true || source === ':true' || source === 'true') return { text: 'true', test: () => true }
  const [head, ...operands] = isList(source) ? source : []
  const operator = typeof head === 'string' ? head.replace(/^:/, '') : ''
  const [first = null, second = null] = operands
  const inapplicableError = (subject: Value, key: Value, problem: string): HistoryError =>
    new HistoryError(
      'history-operation',
      `${where}: the predicate ${showValue(source)} does not apply to key ${showValue(key, 40)}, whose ${path} ${showValue(subject, 40)} ${problem}; correct the predicate or the recorded value, or exclude the row with an earlier condition`,
    )
  const isComparable = (subject: Value, key: Value): boolean => {
    if (subject === null) return false
    if (first === null || typeName(subject) === typeName(first)) return true
    throw inapplicableError(subject, key, `is not ${typeName(first)}`)
  }
  const text = `${path} ${operator} ${showValue(first, 30)}`
  const ordering = orderings.get(operator)
  if (operands.length === 1) {
    if (operator === '=') return { text, test: (subject, key) => (first === null || isComparable(subject, key)) && equal(subject, first) }
    if (operator === '!=') return { text, test: (subject, key) => isComparable(subject, key) && !equal(subject, first) }
    if (ordering !== undefined && ['number', 'bigint', 'string'].includes(typeof first))
      return { text, test: (subject, key) => isComparable(subject, key) && ordering(subject as Ordered, first as Ordered) }
    if (operator === 'key') {
      const inner = compileCondition(first, 'key', where)
      return { text: inner.text, test: (_, key) => inner.test(key, key) }
    }
  }
  if (operator === 'mod' && operands.length === 2 && Number.isSafeInteger(first) && Number.isSafeInteger(second)) {
    const [modulus, remainder] = [first as number, second as number]
    const remainderOf = (subject: Value): number =>
      typeof subject === 'bigint' ? Number(subject % BigInt(modulus)) : (subject as number) % modulus
    if (remainder >= 0 && remainder < modulus)
      return {
        text: `${text} = ${remainder}`,
        test: (subject, key) => isComparable(subject, key) && (remainderOf(subject) + modulus) % modulus === remainder,
      }
  }
  if (operator === 'field' && operands.length === 2 && (typeof first === 'string' || Number.isSafeInteger(first))) {
    const name = String(first).replace(/^:/, '')
    const inner = compileCondition(second, path === 'value' && typeof first === 'string' ? name : `${path}.${name}`, where)
    const test = (subject: Value, key: Value): boolean => {
      if (subject === null) return false
      const fields = (isList(subject) ? typeof first === 'number' : isRecord(subject)) ? (subject as Readonly<Record<string, Value>>) : {}
      if (!Object.hasOwn(fields, name)) throw inapplicableError(subject, key, `has no field ${name}`)
      return inner.test(fields[name] as Value, key)
    }
    return { text: inner.text, test }
  }
  if ((operator === 'and' || operator === 'or') && operands.length > 0) {
    const parts = operands.map((operand) => compileCondition(operand, path, where))
    const joined = parts.map((part) => part.text).join(` ${operator} `)
    if (operator === 'or') return { text: `(${joined})`, test: (subject, key) => parts.some((part) => part.test(subject, key)) }
    return { text: joined, test: (subject, key) => parts.every((part) => part.test(subject, key)) }
  }
  throw new HistoryError(
    'history-operation',
    `${where}: found the predicate ${showValue(source, 40)}, expected true, [= value], [!= value], [< bound] (or <=, >, >=), [mod modulus remainder], [field name predicate], [key predicate], [and predicate ...] or [or predicate ...]`,
  )
}

function typeName(value: Value): string {
  if (typeof value === 'object') return isList(value) ? 'a list' : 'an object'
  return typeof value === 'bigint' ? 'a number' : `a ${typeof value}`
}
