/** Explains violations that arise because a call returned a refusal, such as `{ error }`, and was recorded as a success. */

import { withTimeLeft } from '../../core/history-options.ts'
import { isRefusalValue } from '../../core/refusal.ts'
import { isList, showValue } from '../../core/value.ts'
import { checkLevel } from '../check-level.ts'
import type { ConsistencyResult } from '../decision.ts'
import { acknowledgement, deleteResult } from '../signature.ts'
import type { Operation, Spec } from '../spec.ts'
import { isCustomSpec } from '../specs/index.ts'
import type { ObjectContext } from './object-context.ts'
import type { Revision } from './rule.ts'

/** Returns whether a specification prescribes the result of an operation. It may then define refusals itself. */
export function prescribesResult(spec: Spec, { f, input, key }: Pick<Operation, 'f' | 'input' | 'key'>): boolean {
  if (!isCustomSpec(spec)) return ![undefined, acknowledgement, deleteResult].includes(spec.signatures?.[f]?.returns)
  const operation: Operation = { id: 0, process: 0, f, input, key, output: undefined, completion: 'ok', call: 0, return: 1 }
  try {
    const outcomes = [spec.operations[f]?.(spec.initial, input as never, operation)].flat()
    return outcomes.some((outcome) => typeof outcome === 'object' && outcome.returns !== undefined)
  } catch {
    return false
  }
}

/** Warns if a violation disappears once the outcomes of the calls that returned refusals are unknown. */
export function explainReturnedRefusals(
  { verdict, level, seconds }: ConsistencyResult,
  { operations, spec, options }: ObjectContext,
): Revision {
  if (verdict !== 'violated' || !operations.some(({ output }) => isRefusalValue(output))) return undefined
  // If the stored data looks like refusals, a result says nothing about the outcome of its call.
  if (isRefusalValue(spec.initial) || operations.some(({ input }) => (isList(input) ? input.some(isRefusalValue) : isRefusalValue(input))))
    return undefined
  const refused = new Set(operations.filter((operation) => isRefusalValue(operation.output) && !prescribesResult(spec, operation)))
  const [first] = refused
  if (first === undefined) return undefined
  const relaxed = operations.flatMap((operation): Operation[] => {
    if (!refused.has(operation)) return [operation]
    const { returnTime: _, ...call } = operation
    return spec.observers.has(call.f) ? [] : [{ ...call, completion: 'info', output: undefined, return: Number.POSITIVE_INFINITY }]
  })
  const renumbered = relaxed.map((operation, id) => ({ ...operation, id }))
  if (checkLevel(renumbered, spec, withTimeLeft({ ...options, level, evidence: 'any' }, seconds)).verdict !== 'holds') return undefined
  return { standalone: { warnings: [describeCountedRefusal(`${first.f} returned ${showValue(first.output, 60)}`)] } }
}

/** Returns the warning that a violation depends on a result, such as `write returned {ok: false}`. */
export function describeCountedRefusal(result: string): string {
  return `${result}, which counts as a success, and the violation depends on that. If it is a refusal, make the call throw.`
}
