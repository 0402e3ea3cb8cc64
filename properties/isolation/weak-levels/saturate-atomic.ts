/**
 * Saturation for read atomic: a reader must observe each write of a directly visible transaction, or a later version. A transaction is
 * directly visible if the reader reads from it (Møldrup and Pavlogiannis, AWDIT, PLDI 2025, algorithm 2: O(n^1.5) for n operations) or if
 * it precedes the reader in the variant's order.
 */
import type { Budget } from '../../../core/budget.ts'
import { rt, rw, so, wr } from '../edge.ts'
import { type Facts, initialSlot } from '../facts.ts'
import { orderBetween, SessionLists, sessionsOf } from '../graph/client-order.ts'
import { slotOf, type WrittenSlots } from '../written-slots.ts'
import type { ForcedOrders } from './forced-orders.ts'
import { saturateTimes } from './saturate-times.ts'

/**
 * Adds the orders that read atomic forces.
 * @param kinds the variant's order, as a mask of `so` and `rt`
 */
export function saturateAtomic(facts: Facts, written: WrittenSlots, kinds: number, orders: ForcedOrders, budget: Budget): void {
  forceByReads(facts, written, orders, budget)
  if (kinds & so) forceBySessions(facts, written, orders)
  if (kinds & rt) saturateTimes(facts, written, orders, budget)
  forceByExtra(facts, written, kinds, orders)
}

function forceByReads(facts: Facts, written: WrittenSlots, orders: ForcedOrders, budget: Budget): void {
  const { table, writer, slotsFrom, readsFrom, readSlot, readKey } = facts
  /** The current transaction's first read of each key. Reads of earlier transactions count as absent. */
  const firstOf = new Int32Array(slotsFrom.length - 1).fill(-1)
  const lastReader = new Int32Array(table.count).fill(-1)
  for (let t = 0; t < table.count && orders.missed === null; t++) {
    const begin = readsFrom[t] as number
    const end = readsFrom[t + 1] as number
    for (let read = begin; read < end; read++) {
      const key = readKey[read] as number
      const first = firstOf[key] as number
      if (first < begin) firstOf[key] = read
      else if (readSlot[first] !== readSlot[read]) {
        // Two versions of one key must each precede the other. That is already a violation, so only the first read matters below.
        if (readSlot[first] !== initialSlot) orders.add(readSlot[first] as number, read)
        if (readSlot[read] !== initialSlot) orders.add(readSlot[read] as number, first)
      }
    }
    lastReader[t] = t
    for (let read = begin; read < end; read++) {
      const slot = readSlot[read] as number
      if (slot < 0) continue
      const from = writer[slot] as number
      if (lastReader[from] === t) continue
      lastReader[from] = t
      const last = written.from[from + 1] as number
      const start = written.from[from] as number
      budget.spend(Math.min(last - start, 4 * (end - begin)))
      if (last - start <= 4 * (end - begin)) {
        for (let i = start; i < last; i++) {
          const visible = written.slot[i] as number
          const seeing = firstOf[written.keyOf[visible] as number] as number
          if (seeing >= begin && readSlot[seeing] !== visible) orders.add(visible, seeing)
        }
      } else forceOn(facts, written, from, t, orders)
    }
  }
}

/** Adds the orders that follow from `visible` being visible to `reader`. */
function forceOn(
  { readsFrom, readSlot, readKey }: Facts,
  written: WrittenSlots,
  visible: number,
  reader: number,
  orders: ForcedOrders,
): void {
  const end = readsFrom[reader + 1] as number
  for (let read = readsFrom[reader] as number; read < end; read++) {
    const slot = slotOf(written, visible, readKey[read] as number)
    if (slot !== -1 && slot !== readSlot[read]) orders.add(slot, read)
  }
}

/** Adds the orders forced by session order. The session's latest writers of a key suffice, since the earlier ones precede them. */
function forceBySessions(facts: Facts, written: WrittenSlots, orders: ForcedOrders): void {
  const { slotsFrom, readsFrom, readSlot, readKey } = facts
  const writes = new SessionLists(facts.table, slotsFrom.length - 1, facts.slots)
  for (const t of sessionsOf(facts).members) {
    for (let read = readsFrom[t] as number; read < (readsFrom[t + 1] as number); read++)
      writes.visitNearest(readKey[read] as number, t, (slot) => {
        if (slot !== readSlot[read]) orders.add(slot, read)
      })
    for (let i = written.from[t] as number; i < (written.from[t + 1] as number); i++) {
      const slot = written.slot[i] as number
      writes.add(written.keyOf[slot] as number, t, slot)
    }
  }
}

function forceByExtra(facts: Facts, written: WrittenSlots, kinds: number, orders: ForcedOrders): void {
  const visibilityEdges = facts.extra.filter(({ kind }) => kind === wr || (kind & kinds) !== 0)
  for (const { from, to } of visibilityEdges) forceOn(facts, written, from, to, orders)
  for (const { from, to, kind, key } of facts.extra) {
    if (kind !== rw) continue
    if (isVisible(facts, kinds, to, from) || visibilityEdges.some((edge) => edge.from === to && edge.to === from))
      orders.addMissed(to, from, key)
  }
}

/** Returns whether a transaction is directly visible to a reader, ignoring `Facts.extra`. */
function isVisible(facts: Facts, kinds: number, transaction: number, reader: number): boolean {
  const { writer, readsFrom, readSlot } = facts
  if (transaction === reader) return false
  for (let read = readsFrom[reader] as number; read < (readsFrom[reader + 1] as number); read++) {
    const slot = readSlot[read] as number
    if (slot !== initialSlot && writer[slot] === transaction) return true
  }
  return orderBetween(facts, kinds, transaction, reader) !== 0
}
