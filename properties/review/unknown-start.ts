/**
 * Handles registers whose initial value was not specified. If a history is violated from the default value but holds from another one, the
 * verdict becomes `unknown` and suggests that value. A violation stands only if no initial value explains it. A key whose operations hold
 * from the default value is assumed to start with it.
 *
 * Only a value that was read early can be the initial one (see `candidateInitialValues`). The weaker levels also allow late reads of the
 * initial value, but then any history that reads a new value and then an old one would be excused by starting with the new value.
 */

import { clock } from '../../core/clock.ts'
import { withTimeLeft } from '../../core/history-options.ts'
import { shellQuote } from '../../core/text/shell-quote.ts'
import { equal, keyOf, showValue, type Value } from '../../core/value.ts'
import { checkFromInitialStates, checkLevel, type VerifyOperationsOptions } from '../check-level.ts'
import { type ConsistencyResult, noSessions, type Unknown } from '../decision.ts'
import { type History, operations as pairs } from '../history.ts'
import type { LevelName } from '../levels/names.ts'
import { groupByKey, keyName } from '../levels/problem.ts'
import type { Operation, Spec } from '../spec.ts'

/** The levels that are not local: a history can hold for each key and still be violated as a whole. */
const nonLocalLevels: readonly LevelName[] = [
  'sequential',
  'causal',
  'causal-convergence',
  'pram',
  'monotonic-writes',
  'writes-follow-reads',
]

interface InitialValueOfKey {
  readonly key: Value | undefined
  readonly name: string
  readonly value: Value
}

/**
 * Re-examines a violation with other initial values, and returns the final result.
 * @param result the result of checking all operations from the specification's initial value
 * @param history the operations' events, used to tell a dirty read of a failed write from a read of the initial value
 */
export function reconsiderInitialValue(
  result: ConsistencyResult,
  operations: readonly Operation[],
  spec: Spec,
  options: VerifyOperationsOptions,
  history: History = [],
): ConsistencyResult {
  const { level } = result
  if (result.verdict !== 'violated' || spec.access === null) return result
  const began = clock.now()
  const remainingOptions = (): VerifyOperationsOptions => withTimeLeft({ ...options, level }, result.seconds + (clock.now() - began) / 1000)
  const verdictOf = (object: readonly Operation[], initial: Value = spec.initial): ConsistencyResult['verdict'] => {
    const { decision } = checkLevel(object, spec, { ...remainingOptions(), initial, evidence: 'any' })
    // A client may have its other operations on other keys.
    return decision === noSessions ? 'holds' : decision.verdict
  }
  const unknown = (reached: string): ConsistencyResult => {
    const decision: Unknown = { verdict: 'unknown', algorithm: result.algorithm, limit: 'initial', reached }
    return { ...result, verdict: 'unknown', decision }
  }
  let failed: ReadonlyMap<string, number> | undefined
  const objects = groupByKey(operations)
  const isFailing = ([first]: readonly Operation[]): boolean => equal(first?.key ?? null, result.key ?? null)
  // Check the failing object first. Usually no initial value explains it, and the others need no check.
  objects.sort((a, b) => Number(isFailing(b)) - Number(isFailing(a)))
  const starts: InitialValueOfKey[] = []
  for (const object of objects) {
    const isKnownViolated = level === 'linearizable' && objects.length === 1
    if (!isKnownViolated && verdictOf(object) !== 'violated') continue
    let isOpen = false
    const value = candidateInitialValues(object, spec).find((initial) => {
      failed ??= failedWrites(history)
      if (isDirtyRead(initial, object, spec, failed)) return false
      const verdict = verdictOf(object, initial)
      isOpen ||= verdict !== 'violated'
      return verdict === 'holds'
    })
    const first = object[0] as Operation
    if (value !== undefined) starts.push({ key: first.key, name: keyName(first), value })
    else if (isOpen)
      return unknown(
        `the history is a violation if the object started with ${showValue(spec.initial)}, but may be valid with another initial value; set it with --initial`,
      )
    else if (isFailing(object)) return result
    else return { ...checkLevel(object, spec, remainingOptions()), operations: result.operations, objects: result.objects }
  }
  const [start] = starts
  if (start === undefined) return result
  if (objects.length > 1 && nonLocalLevels.includes(level)) {
    const together = checkFromInitialStates(new Map(starts.map(({ name, value }) => [name, value])), operations, spec, remainingOptions())
    if (together.verdict !== 'holds') return together
  }
  const isSame = verdictOf(operations, start.value) === 'holds'
  const others = isSame ? '' : ', and other keys with other values'
  // At weaker levels a leading write cannot stand in for an initial value, because it may become visible late.
  const remedy = isSame
    ? `; if so, set the initial value with --initial ${shellQuote(keyOf(start.value))}`
    : level === 'linearizable'
      ? '; if so, begin the history with a write to each key'
      : ''
  const what = start.key === undefined ? 'the object' : `key ${showValue(start.key)}`
  const holds = level === 'linearizable' ? 'the history is linearizable' : `${level} holds`
  return unknown(`${holds} if ${what} started with ${showValue(start.value)}${others}${remedy}`)
}

/** Returns the event index of the first invocation of each failed write, by key and value. */
function failedWrites(history: History): ReadonlyMap<string, number> {
  const calls = new Map<string, number>()
  for (const { invocation, completion } of pairs(history)) {
    if (completion?.type !== 'fail') continue
    const { f, key = null, value, index } = invocation
    const name = keyOf([key, (f === 'cas' && Array.isArray(value) ? value[1] : value) ?? null])
    if (!calls.has(name)) calls.set(name, index)
  }
  return calls
}

/** Whether every read of the value could have observed a failed write, because none returned before that write began. */
function isDirtyRead(value: Value, object: readonly Operation[], { access }: Spec, failed: ReadonlyMap<string, number>): boolean {
  const began = failed.get(keyOf([object[0]?.key ?? null, value]))
  if (began === undefined) return false
  return !object.some((operation) => {
    const { reads } = access?.(operation) ?? {}
    return operation.return < began && reads !== undefined && equal(reads, value)
  })
}

/** The maximum number of initial values to try. Two candidates usually contradict each other already. */
const maxCandidates = 16

/** Returns the candidate initial values: those read before any write of them began, or by an operation that could precede every write. */
function candidateInitialValues(operations: readonly Operation[], { access, initial }: Spec): Value[] {
  const writtenFrom = new Map<string, number>()
  let firstWritten = Number.POSITIVE_INFINITY
  for (const operation of operations) {
    const { writes } = access?.(operation) ?? {}
    if (writes === undefined) continue
    if (!writtenFrom.has(keyOf(writes))) writtenFrom.set(keyOf(writes), operation.call)
    firstWritten = Math.min(firstWritten, operation.return)
  }
  const found = new Map<string, Value>()
  for (const operation of operations) {
    const { reads } = access?.(operation) ?? {}
    if (reads === undefined || operation.completion === 'info' || equal(reads, initial)) continue
    const name = keyOf(reads)
    if (operation.call <= firstWritten || operation.return < (writtenFrom.get(name) ?? Number.POSITIVE_INFINITY)) found.set(name, reads)
    if (found.size === maxCandidates) break
  }
  return [...found.values()]
}
