/**
 * Reviews the HTTP status 409 in a store with tags. CouchDB returns it if the tag does not match. S3 returns 412 for that, and 409 for a
 * concurrent request, whatever the tag is. The specification takes it for a mismatch, which is the stricter meaning.
 */
import { equal, type Value } from '../../core/value.ts'
import { type ConsistencyResult, withAmbiguity } from '../decision.ts'
import type { HistoryEvent } from '../history.ts'
import { hasHttpStatus, isReadName } from '../outcome-fields.ts'
import type { Apply, Operation, Spec } from '../spec.ts'
import { parseTaggedResult, taggedKeyValue } from '../specs/tagged.ts'
import type { Revision } from './rule.ts'

export class ConflictStatuses {
  #has409 = false
  #isLikeS3 = false

  add(invocation: HistoryEvent, completion: HistoryEvent, spec: Spec): void {
    if (spec.operations !== taggedKeyValue.operations) return
    const output = completion.type === 'ok' ? ((completion.value ?? null) as Value) : findFailureStatus(invocation, completion, spec)
    const call = { f: invocation.f, input: (invocation.value ?? null) as Value, output }
    const isConflict = isRefusedWith(409, call)
    this.#has409 ||= isConflict
    this.#isLikeS3 ||= isRefusedWith(412, call) || (isConflict && hasHttpStatus(completion.value as Value, 'ConditionalRequestConflict'))
  }

  /**
   * Checks a violation again with 409 as a concurrent request. If that explains it, the verdict is unknown, unless the history shows that
   * the store reports a mismatch with 412, or names S3's error.
   */
  review(result: ConsistencyResult, spec: Spec, recheck: (spec: Spec) => ConsistencyResult): Revision<ConsistencyResult> {
    const { decision } = result
    if (!this.#has409 || decision.verdict !== 'violated') return undefined
    const lenient = recheck(withConcurrentRequests(spec))
    if (lenient.verdict === 'violated')
      return decision.core.some((operation) => isRefusedWith(409, operation)) ? { result: lenient } : undefined
    if (this.#isLikeS3) return { result: lenient }
    const reason =
      'the verdict depends on whether the status 409 reports a concurrent request, as in S3, or a failed condition; ' +
      'remove these operations in the former case, and record 412 in the latter'
    return { result: withAmbiguity(result, reason) }
  }
}

/**
 * Returns the status 409 or 412 of a failed update of a store with tags, as the result that means the same; otherwise undefined. A failed
 * operation has no result, so only in that form can the status be reviewed.
 */
export function findFailureStatus(
  { f, value: input = null }: HistoryEvent,
  { type, value = null }: HistoryEvent,
  spec: Spec,
): Value | undefined {
  if (type !== 'fail' || spec.signatures !== taggedKeyValue.signatures || isReadName(f) || equal(value as Value, input as Value))
    return undefined
  const status = ([412, 409] as const).find((code) => hasHttpStatus(value as Value, code))
  return status === undefined ? undefined : { status }
}

function isRefusedWith(code: 409 | 412, { f, input, output }: Pick<Operation, 'f' | 'input' | 'output'>): boolean {
  if (output === undefined || isReadName(f) || !hasHttpStatus(output, code)) return false
  // A number may be a tag instead.
  return parseTaggedResult({ input, output, completion: 'ok' })?.kind === 'refused'
}

/** The specification in which an update with the status 409 is legal in every state, and has no effect. */
function withConcurrentRequests(spec: Spec): Spec {
  const wrap =
    (apply: Apply): Apply =>
    (state, input, operation) =>
      isRefusedWith(409, operation) ? {} : apply(state, input, operation)
  return { ...spec, operations: Object.fromEntries(Object.entries(spec.operations).map(([f, apply]) => [f, wrap(apply)])) }
}
