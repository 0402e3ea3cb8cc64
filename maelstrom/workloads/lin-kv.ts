/** The lin-kv workload: a linearizable key-value store with read, write and compare-and-set. */
import type { Random } from '../../core/random.ts'
import { isList } from '../../core/value.ts'
import { showConsistency } from '../../histories/drawing/show-history.ts'
import { casRegister, operationsOf, type Spec, type Value } from '../../properties/index.ts'
import { isVacuousWorkload } from '../../properties/review/sample.ts'
import { reviewHistory } from '../../properties/verify.ts'
import {
  type ClientRequest,
  completedRequests,
  type ObservedRun,
  requireAcknowledgement,
  requireField,
  type Workload,
  type WorkloadResult,
} from './workload.ts'

export const linKv: Workload = {
  name: 'lin-kv',
  about: 'a linearizable map: read, write and cas of a key',
  operations: generateOperations,
  request: ({ f, key = null, value }) => {
    if (f === 'read') return { type: 'read', key }
    if (f === 'write') return { type: 'write', key, value }
    const [from = null, to = null] = isList(value) ? value : []
    return { type: 'cas', key, from, to }
  },
  answer: ({ f, value }, reply) => {
    if (f === 'read') return requireField(reply, 'value', 'read_ok')
    requireAcknowledgement(reply, `${f}_ok`)
    return value
  },
  // Error 20 (key does not exist) is a successful read of the initial value.
  resultOfError: ({ f }, code) => (f === 'read' && code === 20 ? { value: null } : null),
  final: [],
  check: checkLinKv,
}

/** Generates operations on two keys. Written values are unique, so each read identifies its write. */
function generateOperations(random: Random, count: number): readonly ClientRequest[] {
  const written = new Map<number, number[]>()
  let last = 0
  return Array.from({ length: count }, (): ClientRequest => {
    const key = random(2)
    const before = written.get(key) ?? []
    const kind = random(before.length > 0 ? 5 : 3)
    if (kind < 2) return { f: 'read', key, value: null }
    written.set(key, [...before, ++last])
    if (kind < 4) return { f: 'write', key, value: last }
    return { f: 'cas', key, value: [before[before.length - 1 - random(Math.min(2, before.length))] as Value, last] }
  })
}

function checkLinKv({ history }: ObservedRun): WorkloadResult {
  const { result, caveats: review } = reviewHistory(history, casRegister)
  const swaps = completedRequests(history, 'cas').length
  const { decision, verdict, key } = result
  const reason =
    decision.verdict === 'violated'
      ? decision.sentence
      : decision.verdict === 'unknown'
        ? `${decision.limit === null ? '' : `stopped by the ${decision.limit} limit: `}${decision.reached}`
        : `${result.operations} operations on ${result.objects} keys are linearizable`
  return {
    verdict: verdict === 'inapplicable' ? 'unknown' : verdict,
    checked: verdict === 'violated' || !isVacuousWorkload(review) ? completedRequests(history, 'read').length + swaps : 0,
    review,
    reason: key === undefined || decision.verdict !== 'violated' ? reason : `key ${JSON.stringify(key)}: ${reason}`,
    show: (options) => showConsistency(result, { ...options, operations: operationsOf(history, casRegister as unknown as Spec) }),
  }
}
