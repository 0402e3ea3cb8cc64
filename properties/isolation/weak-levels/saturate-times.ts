/**
 * Saturation for real-time read atomic: a read must observe every write to its key that ended before the reader began, or a later version.
 */
import { firstWhere } from '../../../core/bisect.ts'
import type { Budget } from '../../../core/budget.ts'
import { type Facts, initialSlot } from '../facts.ts'
import { byPosition, endedBefore } from '../graph/client-order.ts'
import type { WrittenSlots } from '../written-slots.ts'
import { type ForcedOrders, readerOf } from './forced-orders.ts'

/**
 * Adds the orders forced by real time. For each version, only the reader that began last matters, since it sees every writer that the
 * others do. Among those writers, only the ones maximal in real-time order matter, and their number is bounded by the concurrency.
 */
export function saturateTimes(facts: Facts, written: WrittenSlots, orders: ForcedOrders, budget: Budget): void {
  const { table, slots, slotsFrom, writer, readsFrom, readSlot, readKey } = facts
  const { began, ended } = table
  const keys = slotsFrom.length - 1
  /** Each key's slots sorted by their writers' ends, and for each prefix the writer that began last. */
  const byEnd = new Int32Array(slots)
  const lastBegun = new Int32Array(slots)
  const next = slotsFrom.slice(0, keys)
  for (const t of byPosition(facts, ended)) {
    for (let i = written.from[t] as number; i < (written.from[t + 1] as number); i++) {
      const slot = written.slot[i] as number
      const key = written.keyOf[slot] as number
      const index = next[key] as number
      next[key] = index + 1
      byEnd[index] = slot
      const latest = index === slotsFrom[key] ? t : (lastBegun[index - 1] as number)
      lastBegun[index] = (began[t] as number) > (began[latest] as number) ? t : latest
    }
  }

  /** The read of each version whose transaction began last. The slots come first, followed by the keys' initial versions. */
  const lastRead = new Int32Array(slots + keys).fill(-1)
  for (const t of byPosition(facts, began)) {
    for (let read = readsFrom[t] as number; read < (readsFrom[t + 1] as number); read++) {
      const slot = readSlot[read] as number
      lastRead[slot === initialSlot ? slots + (readKey[read] as number) : slot] = read
    }
  }
  for (const read of lastRead) {
    if (read === -1) continue
    const key = readKey[read] as number
    const reader = readerOf(facts, read)
    const first = slotsFrom[key] as number
    const end = firstWhere(first, next[key] as number, (i) => !endedBefore(facts, writer[byEnd[i] as number] as number, reader))
    if (end === first) continue
    const latest = lastBegun[end - 1] as number
    for (let i = end - 1; i >= first && !endedBefore(facts, writer[byEnd[i] as number] as number, latest); i--) {
      if (byEnd[i] !== readSlot[read]) orders.add(byEnd[i] as number, read)
      budget.spend(1)
    }
  }
}
