/** The transactional workloads on lists and registers, which are checked at an isolation level. */
import type { Random } from '../../core/random.ts'
import { isList } from '../../core/value.ts'
import { isolationReason, showIsolation } from '../../histories/drawing/show-isolation.ts'
import { equal, isolationLevelOf, showValue, tableOf, transactionsOf, type Value } from '../../properties/index.ts'
import { reviewIsolation } from '../../properties/isolation/verify-isolation.ts'
import { integerOf } from '../../properties/isolation/workloads/integer.ts'
import { isVacuousWorkload } from '../../properties/review/sample.ts'
import {
  BadAnswer,
  type ClientRequest,
  completedRequests,
  type ObservedRun,
  requireField,
  type Workload,
  type WorkloadCheckOptions,
  type WorkloadResult,
} from './workload.ts'

/** Maelstrom's default level. */
const defaultLevel = 'strict-serializable'

type Write = 'append' | 'w'

export const txnListAppend: Workload = transactionWorkload('txn-list-append', 'transactions that read and append to lists', 'append')
export const txnRwRegister: Workload = transactionWorkload('txn-rw-register', 'transactions that read and write registers', 'w')

function transactionWorkload(name: string, about: string, write: Write): Workload {
  return {
    name,
    about,
    defaultLevel,
    operations: (random, count) => generateTransactions(write, random, count),
    request: ({ value }) => ({ type: 'txn', txn: value }),
    answer: ({ value }, reply) => requireSameTransaction(write, value, requireField(reply, 'txn', 'txn_ok')),
    final: [],
    check: (observed, options) => checkTransactions(write, observed, options),
  }
}

/** Generates transactions over three active keys, which shift every 20 transactions to keep lists short. Values are unique per key. */
function generateTransactions(write: Write, random: Random, count: number): readonly ClientRequest[] {
  const written = new Map<number, number>()
  return Array.from({ length: count }, (_, i) => {
    const first = Math.floor(i / 20) * 2
    const steps = Array.from({ length: 1 + random(4) }, (): Value => {
      const key = first + random(3)
      if (random(2) === 0) return ['r', key, null]
      const value = (written.get(key) ?? 0) + 1
      written.set(key, value)
      return [write, key, value]
    })
    return { f: 'txn', value: steps }
  })
}

/** Checks that the reply is the requested transaction with its reads filled in, and returns it. */
function requireSameTransaction(write: Write, requested: Value, answered: Value): Value {
  const wanted = isList(requested) ? requested : []
  const found = isList(answered) ? answered : []
  const isSame = wanted.length === found.length && wanted.every((step, i) => isFilledIn(write, step, found[i] ?? null))
  if (isSame) return answered
  throw new BadAnswer(`the reply to transaction ${showValue(requested)} contains a different transaction, ${showValue(answered)}`)
}

function isFilledIn(write: Write, requested: Value, answered: Value): boolean {
  if (!isList(requested) || !isList(answered) || answered.length !== 3) return false
  const [f, , value = null] = answered
  if (!equal(answered.slice(0, 2), requested.slice(0, 2))) return false
  if (f !== 'r') return equal(value, requested[2])
  return value === null || (write === 'append' ? isList(value) : integerOf(value) !== null)
}

function checkTransactions(write: Write, { history }: ObservedRun, { level = defaultLevel }: WorkloadCheckOptions): WorkloadResult {
  const name = isolationLevelOf(level) ?? defaultLevel
  const { result, caveats: review } = reviewIsolation(tableOf(transactionsOf(history)), { levels: [name] })
  const [checked] = result.levels
  const verdict = checked?.verdict === 'holds' || checked?.verdict === 'violated' ? checked.verdict : 'unknown'
  const steps = completedRequests(history, 'txn').flatMap(({ result }) => result as readonly (readonly Value[])[])
  return {
    verdict,
    checked: verdict === 'violated' || !isVacuousWorkload(review) ? steps.filter(([f]) => f === 'r').length : 0,
    review,
    reason:
      verdict === 'violated' ? isolationReason(result) : `${result.transactions.committed} committed transactions: ${name} ${verdict}`,
    show: (options) => showIsolation(result, { ...options, model: write === 'append' ? 'list-append' : 'rw-register' }),
  }
}
