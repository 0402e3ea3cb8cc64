/**
 * Decides whether a result that equals its argument is an echo, as Jepsen records it, or a real result. One convention applies to the whole
 * history. If it were chosen per operation, a counter that returns 1 for every `add 1` would pass.
 */
import { HistoryError } from '../core/history-error.ts'
import { equal, showValue, type Value } from '../core/value.ts'
import type { HistoryEvent } from './history.ts'
import type { Operation, Spec } from './spec.ts'

/**
 * Classifies what an operation's result shows about the history's convention.
 * - `real`: proves that the history records real results.
 * - `echo`: equals the argument, so its meaning depends on the convention.
 * - null: an acknowledgement, or an operation whose result does not depend on the convention.
 */
export function classifyResult(invocation: HistoryEvent, completion: HistoryEvent | null, spec: Spec): 'real' | 'echo' | null {
  const isResult = spec.signatures?.[invocation.f]?.returns?.isResult
  if (isResult === undefined || completion?.type !== 'ok') return null
  const input = (invocation.value ?? null) as Value
  const output = (completion.value ?? null) as Value
  // Without `results`, the completion of an operation invoked with null may name its argument.
  if (input === null) return isResult(output) && spec.results?.has(invocation.f) ? 'real' : null
  if (!equal(input, output)) return isResult(output) ? 'real' : null
  if (!isResult(output)) return 'echo'
  // Booleans are always checked, whatever the argument is.
  return completion.observed === true ? 'real' : typeof output === 'boolean' ? null : 'echo'
}

export function dependsOnConvention({ signatures = {} }: Spec): boolean {
  return Object.values(signatures).some(({ returns }) => returns?.isResult !== undefined)
}

/**
 * Marks a result that equals its argument as real, in a history that records real results.
 * @throws HistoryError `history-operation` if the operation cannot return such a value
 */
export function markResultReal(operation: Operation, invocation: HistoryEvent, spec: Spec): Operation {
  const { f, output = null, return: end } = operation
  const returns = spec.signatures?.[f]?.returns
  if (returns?.isResult === undefined || output === null || !equal(output, (invocation.value ?? null) as Value)) return operation
  if (returns.isResult(output)) return { ...operation, isResultReal: true }
  const problem = `${f} returned its argument ${showValue(output)}, but other operations of this history return real results`
  throw new HistoryError('history-operation', `event ${end}: ${problem}; record ${returns.expected}`, end)
}

/** Returns whether an update returned a number that a specification must check, as opposed to an echo of its argument. */
export function hasNumericResult({ input, output, isResultReal }: Operation): boolean {
  return typeof output === 'number' && (output !== input || isResultReal === true)
}
