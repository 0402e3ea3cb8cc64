/** Classifies the operations on a string that is appended to, and indexes them by value. */
import type { Value } from '../../../core/value.ts'
import type { Operation } from '../../spec.ts'
import { describeInvocation } from './wording.ts'

/** The value of a key; null if the key is missing. */
export type TextValue = string | null

/** The operations on one string, indexed by kind and value. All lists of operations are in invocation order. */
export interface TextHistory {
  readonly initial: TextValue
  readonly updates: readonly Operation[]
  /** The puts by value. A delete is a put of null. */
  readonly puts: ReadonlyMap<TextValue, readonly Operation[]>
  readonly appends: ReadonlyMap<TextValue, readonly Operation[]>
  /** The distinct lengths of the strings that are put, including the initial one, and of those that are appended. */
  readonly putLengths: readonly number[]
  readonly appendLengths: readonly number[]
  readonly reads: readonly Operation[]
  readonly readsByValue: ReadonlyMap<TextValue, readonly Operation[]>
  /** The completed reads whose results are unknown. */
  readonly blindReads: readonly Operation[]
}

/** Returns the indexed history, or the reason why it is not a history of appended strings. */
export function classifyTextOperations(operations: readonly Operation[], initial: Value): TextHistory | string {
  if (!isText(initial)) return 'the initial value is not a string'
  if (!operations.some(({ f }) => f === 'append')) return 'nothing is appended'
  const updates: Operation[] = []
  const reads: Operation[] = []
  const blindReads: Operation[] = []
  const puts = new Map<TextValue, Operation[]>()
  const appends = new Map<TextValue, Operation[]>()
  const readsByValue = new Map<TextValue, Operation[]>()
  for (const operation of operations) {
    const { f, input, output, completion } = operation
    const isRead = f === 'get' || f === 'read'
    if (completion === 'fail') return `the ${describeInvocation(operation)} was observed to fail`
    if (isRead && completion === 'info') continue
    if (isRead && output === undefined) {
      blindReads.push(operation)
      continue
    }
    if (isRead && isText(output)) addTo(readsByValue, output, operation)
    else if (f === 'append' && typeof input === 'string' && input !== '') addTo(appends, input, operation)
    else if ((f === 'put' || f === 'write') && isText(input)) addTo(puts, input, operation)
    else if (f === 'delete' && input === null) addTo(puts, null, operation)
    else return `the ${describeInvocation(operation)} does not read, put or extend a string`
    const list = isRead ? reads : updates
    list.push(operation)
  }
  const putLengths = listLengths([initial, ...puts.keys()])
  return { initial, updates, puts, appends, putLengths, appendLengths: listLengths([...appends.keys()]), reads, readsByValue, blindReads }
}

function isText(value: Value | undefined): value is TextValue {
  return value === null || typeof value === 'string'
}

function addTo(groups: Map<TextValue, Operation[]>, value: TextValue, operation: Operation): void {
  const group = groups.get(value)
  if (group) group.push(operation)
  else groups.set(value, [operation])
}

function listLengths(values: readonly TextValue[]): number[] {
  return [...new Set(values.filter((value) => value !== null).map((value) => (value as string).length))]
}
