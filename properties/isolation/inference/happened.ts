/** Infers which transactions took effect. The *chain* of a list key is the longest list that was read from it. */

import { committed, readListStep, readStep, type TransactionTable, unknownOutcome } from '../table/transaction-table.ts'

/**
 * Returns, per transaction, 1 if it took effect. This is the least set that contains the committed transactions and every indeterminate
 * transaction whose write was read by a member. Reads by aborted transactions prove nothing.
 */
export function inferCommitted(table: TransactionTable): Uint8Array {
  const { count, status, stepsFrom, kind, key, version, versions, lists } = table
  const happened = new Uint8Array(count)
  /** A worklist of the transactions that took effect. The reads of the first `examined` have been processed. */
  const queue = new Int32Array(count)
  let queued = 0
  for (let t = 0; t < count; t++)
    if (status[t] === committed) {
      happened[t] = 1
      queue[queued++] = t
    }
  if (!status.includes(unknownOutcome)) return happened

  /** The length of the prefix of each key's chain that has already been processed. */
  const seen = new Int32Array(table.keys.length)
  const see = (element: number): void => {
    const writer = versions.transaction[element] as number
    if (writer === -1 || happened[writer] === 1 || status[writer] !== unknownOutcome) return
    happened[writer] = 1
    queue[queued++] = writer
  }
  for (let examined = 0; examined < queued; examined++) {
    const reader = queue[examined] as number
    const end = stepsFrom[reader + 1] as number
    for (let step = stepsFrom[reader] as number; step < end; step++) {
      const read = version[step] as number
      if (kind[step] === readStep) {
        if (read >= 0) see(read)
      } else if (kind[step] === readListStep) {
        if (lists.isPrefix[read] === 0) for (const element of lists.elements(read)) see(element)
        else {
          const k = key[step] as number
          const from = lists.chainFrom[k] as number
          const length = lists.length[read] as number
          for (let i = seen[k] as number; i < length; i++) see(lists.chain[from + i] as number)
          if (length > (seen[k] as number)) seen[k] = length
        }
      }
    }
  }
  return happened
}
