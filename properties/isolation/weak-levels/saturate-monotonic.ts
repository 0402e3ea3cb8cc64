/**
 * Saturation for monotonic atomic view: after a transaction reads from S, its reads of any key that S wrote must observe S's version or a
 * later one. Iterating over the smaller of S's writes and the remaining reads gives O(n^1.5) for n operations (Møldrup and Pavlogiannis,
 * AWDIT, PLDI 2025, algorithm 1).
 */
import type { Budget } from '../../../core/budget.ts'
import type { Facts } from '../facts.ts'
import { slotOf, type WrittenSlots } from '../written-slots.ts'
import type { ForcedOrders } from './forced-orders.ts'

export function saturateMonotonic(facts: Facts, written: WrittenSlots, orders: ForcedOrders, budget: Budget): void {
  const { table, writer, slotsFrom, readsFrom, readSlot, readKey } = facts
  const keys = slotsFrom.length - 1
  /** The current transaction's first read from each writer. Here and below, reads of earlier transactions count as absent. */
  const firstFrom = new Int32Array(table.count).fill(-1)
  /** The next read of each key. */
  const next = new Int32Array(keys).fill(-1)
  /** The next read of each key that observes a different slot than the one in `next`. */
  const other = new Int32Array(keys).fill(-1)

  for (let t = 0; t < table.count && orders.missed === null; t++) {
    const begin = readsFrom[t] as number
    const end = readsFrom[t + 1] as number
    if (end - begin < 2) continue
    for (let read = begin; read < end; read++) {
      const slot = readSlot[read] as number
      if (slot >= 0 && (firstFrom[writer[slot] as number] as number) < begin) firstFrom[writer[slot] as number] = read
    }
    for (let read = end - 1; read >= begin; read--) {
      const slot = readSlot[read] as number
      const from = slot < 0 ? -1 : (writer[slot] as number)
      if (from !== -1 && from !== t && firstFrom[from] === read) {
        const first = written.from[from] as number
        const last = written.from[from + 1] as number
        budget.spend(Math.min(last - first, 4 * (end - read)))
        if (last - first <= 4 * (end - read)) {
          for (let i = first; i < last; i++) {
            const visible = written.slot[i] as number
            const key = written.keyOf[visible] as number
            const soonest = next[key] as number
            // The next different version suffices: it forces an order with the one after it in turn.
            const later = soonest >= begin && readSlot[soonest] === visible ? (other[key] as number) : soonest
            if (later >= begin) orders.add(visible, later)
          }
        } else {
          for (let later = read + 1; later < end; later++) {
            const visible = slotOf(written, from, readKey[later] as number)
            if (visible !== -1 && visible !== readSlot[later]) orders.add(visible, later)
          }
        }
      }
      const key = readKey[read] as number
      const soonest = next[key] as number
      if (soonest >= begin && readSlot[soonest] !== slot) other[key] = soonest
      next[key] = read
    }
  }
}
