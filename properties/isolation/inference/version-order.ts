/**
 * Infers the version order of registers from the assumption that the option `versions` names.
 *
 * 1. Within a transaction, each version that it reads externally or finally writes precedes the next such version of that key.
 * 2. With `sequential`, the last version that a committed transaction accessed precedes the next one that its session accesses.
 * 3. With `linearizable`, a version precedes another if an access to it ended before an access to the other began (version-times.ts).
 *
 * `real-time` applies rules 1 and 3 only if the later access is a write. It therefore orders the writes, and lets reads be stale.
 *
 * The rules relate only distinct versions, and the initial version precedes all others. Every constraint holds in all executions that
 * satisfy the assumption, so a cycle refutes the assumption for that key. The resulting order is partial, so it is stored as edges in
 * `Facts.extra` and slot positions do not change.
 */

import { getOrMake } from '../../../core/get-or-make.ts'
import { SessionLists } from '../graph/client-order.ts'
import { groupIndices } from '../graph/groups.ts'
import { committed, readStep, writeStep } from '../table/transaction-table.ts'
import type { InferContext } from './context.ts'
import type { InferOptions } from './inference.ts'
import type { InferredReads } from './reads.ts'
import { VersionEdges } from './version-edges.ts'
import { VersionTimes } from './version-times.ts'

/** Adds the edges implied by the assumption, and reports `cyclic-versions` for keys that contradict it. */
export function orderVersions(context: InferContext, reads: InferredReads, assumed: NonNullable<InferOptions['versions']>): void {
  const { table, happened, slots } = context
  const { stepsFrom, kind, key, status, session } = table
  const edges = new VersionEdges(context)
  const times = assumed !== 'sequential' && table.hasTimes ? new VersionTimes(context) : null
  /** The slot of each key that was last accessed by the transaction that `stamp` records for that key. */
  const last = new Int32Array(table.keys.length)
  const stamp = new Int32Array(table.keys.length).fill(-1)
  /**
   * The steps by which the session's committed transactions last accessed each key, or null unless `sequential` is assumed. `accessed` has
   * the slot of each such step.
   */
  const accesses = assumed === 'sequential' ? new SessionLists(table, table.keys.length, kind.length) : null
  const accessed = new Int32Array(accesses === null ? 0 : kind.length)
  // Group by session so that one list per key suffices. Transactions without a session come first.
  const { members } = groupIndices(
    session.map((one) => one + 1),
    table.sessions.length + 1,
  )
  for (const t of members) {
    if (happened[t] === 0) continue
    /** Maps each key to the slots that the transaction has read. It is used only if `real-time` is assumed. */
    const readSlots = new Map<number, number[]>()
    let read = reads.from[t] as number
    const end = stepsFrom[t + 1] as number
    for (let step = stepsFrom[t] as number; step < end; step++) {
      const isRead = read < (reads.from[t + 1] as number) && reads.step[read] === step
      const slot = isRead ? (reads.slot[read++] as number) : (slots.ofStep[step] as number)
      if (!(kind[step] === readStep && isRead) && !(kind[step] === writeStep && slots.lastStep[slot] === step)) continue
      const k = key[step] as number
      times?.addEnd(t, slot)
      if (assumed !== 'real-time' || !isRead) times?.addBegin(t, slot, step)
      if (assumed === 'real-time') {
        if (isRead) getOrMake(readSlots, k, () => []).push(slot)
        else for (const earlier of readSlots.get(k) ?? []) edges.add(earlier, slot, step)
        continue
      }
      if (stamp[k] === t) edges.add(last[k] as number, slot, step)
      else accesses?.visitNearest(k, t, (earlier) => edges.add(accessed[earlier] as number, slot, step))
      stamp[k] = t
      last[k] = slot
      // An indeterminate transaction may take effect after later transactions of its session.
      if (accesses === null || status[t] !== committed) continue
      accesses.add(k, t, step)
      accessed[step] = slot
    }
  }
  times?.addTo(edges)
  edges.finish(reads)
}
