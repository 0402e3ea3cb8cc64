/** Explains violations that arise because a call returned a refusal, such as `{ error }`, and was recorded as a success. */
import { isRefusalValue } from '../core/refusal.ts'
import { showValue } from '../core/value.ts'
import { acknowledgement } from './signature.ts'
import type { Operation, Spec } from './spec.ts'
import { isCustomSpec } from './specs/index.ts'
import { deleteResult } from './update-results.ts'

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

/**
 * Returns a warning if a violation disappears once the outcomes of the calls that returned refusals are unknown.
 * @param holds checks other operations against the same specification and level
 */
export function explainReturnedRefusals(
  operations: readonly Operation[],
  spec: Spec,
  holds: (operations: readonly Operation[]) => boolean,
): string[] {
  // If the stored data looks like refusals, a result says nothing about the outcome of its call.
  if (isRefusalValue(spec.initial) || operations.some(({ input }) => [input].flat().some(isRefusalValue))) return []
  const refused = new Set(operations.filter((operation) => isRefusalValue(operation.output) && !prescribesResult(spec, operation)))
  const [first] = refused
  if (first === undefined) return []
  const relaxed = operations.flatMap((operation): Operation[] => {
    if (!refused.has(operation)) return [operation]
    const { returnTime: _, ...call } = operation
    return spec.observers.has(call.f) ? [] : [{ ...call, completion: 'info', output: undefined, return: Number.POSITIVE_INFINITY }]
  })
  if (!holds(relaxed.map((operation, id) => ({ ...operation, id })))) return []
  return [describeCountedRefusal(`${first.f} returned ${showValue(first.output, 60)}`)]
}

/** Returns the warning that a violation depends on a result, such as `write returned {ok: false}`. */
export function describeCountedRefusal(result: string): string {
  return `${result}, which counts as a success, and the violation depends on that. If it is a refusal, make the call throw.`
}
