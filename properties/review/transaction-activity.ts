/** Finds out whether any read and any update has succeeded in a history of transactions. */
import { keyOf } from '../../core/value.ts'
import {
  aborted,
  committed,
  readListStep,
  readStep,
  type TransactionTable,
  unknownOutcome,
  unknownVersion,
} from '../isolation/table/transaction-table.ts'
import type { Revision } from './rule.ts'
import { type Activity, decideVacuity, describeUnreadUpdates } from './vacuity.ts'

/**
 * Decides whether the transactions have tested anything. A step that throws is never recorded, so any transaction that did not commit may
 * have tried to write. It may have tried to read too, unless it aborted with only writes. Writing the initial rows is not an update.
 */
export function reviewTransactionActivity(table: TransactionTable): Revision {
  const { count, recorded = count, status, stepsFrom, kind, version, scans = [], initializer } = table
  // A scan that found no row has no step.
  let hasRead = scans.some(({ transaction, hasResult }) => hasResult && status[transaction] === committed)
  let hasTriedRead = scans.length > 0
  let hasUpdated = false
  let hasTriedUpdate = false
  for (let t = 0; t < recorded && !(hasRead && hasUpdated); t++) {
    if (t === initializer) continue
    const from = stepsFrom[t] as number
    const end = stepsFrom[t + 1] as number
    hasTriedUpdate ||= status[t] !== committed
    hasTriedRead ||= status[t] === unknownOutcome || (status[t] === aborted && from === end)
    for (let step = from; step < end; step++) {
      const isRead = kind[step] === readStep || kind[step] === readListStep
      hasTriedRead ||= isRead
      if (status[t] !== committed || version[step] === unknownVersion) continue
      hasRead ||= isRead
      hasUpdated ||= !isRead || readsIndeterminateWrite(table, step)
    }
  }
  const write = initializer === undefined ? 'a write' : 'a write, apart from the initial rows'
  return decideVacuity(
    toActivity(hasRead, hasTriedRead, 'the result of a read'),
    toActivity(hasUpdated, hasTriedUpdate, write),
    hasUpdated ? surveyEffects(table) : undefined,
  )
}

/**
 * Returns `seen` if a key is both read and written, and otherwise the cause of the gap. A scan may see any key. The read need not return
 * the write: of two transactions that would form a write skew, a correct store aborts one, and a forgetful store commits both.
 */
function surveyEffects({
  count,
  recorded = count,
  status,
  stepsFrom,
  kind,
  key,
  keys,
  scans = [],
  initializer,
}: TransactionTable): 'seen' | { cause: string } {
  if (scans.length > 0) return 'seen'
  const [read, written] = [new Set<number>(), new Set<number>()]
  for (let t = 0; t < recorded; t++) {
    if (t === initializer) continue
    for (let step = stepsFrom[t] as number; step < (stepsFrom[t + 1] as number); step++) {
      const isRead = kind[step] === readStep || kind[step] === readListStep
      if (!isRead && status[t] === aborted) continue
      if ((isRead ? written : read).has(key[step] as number)) return 'seen'
      ;(isRead ? read : written).add(key[step] as number)
    }
  }
  const showFirst = ([first]: Set<number>): string | undefined => (first === undefined ? undefined : keyOf(keys[first] ?? null))
  return { cause: describeUnreadUpdates(showFirst(read), showFirst(written)) }
}

function readsIndeterminateWrite(
  { count, recorded = count, kind, version, versions, lists, status }: TransactionTable,
  step: number,
): boolean {
  const read = version[step] as number
  const seen = kind[step] === readListStep ? lists.elements(read) : [read]
  return seen.some((one) => {
    const writer = versions.transaction[one] ?? -1
    return writer < recorded && status[writer] === unknownOutcome
  })
}

function toActivity(hasSucceeded: boolean, hasTried: boolean, step: string): Activity {
  if (hasSucceeded) return 'succeeded'
  return hasTried ? { failure: `no committed transaction contains ${step}` } : 'not-tried'
}
