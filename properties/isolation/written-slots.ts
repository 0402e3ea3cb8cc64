/** Indexes the slots by their writing transaction. */
import type { Facts } from './facts.ts'
import { groupIndices } from './graph/groups.ts'

export interface WrittenSlots {
  /**
   * The `count + 1` offsets that delimit the slots of each transaction. The slots of transaction t are the range [`from[t]`, `from[t + 1]`)
   * of `slot`.
   */
  readonly from: Int32Array
  /** The slots, sorted by transaction and then by key. */
  readonly slot: Int32Array
  /** The key of each slot. */
  readonly keyOf: Int32Array
}

export function writtenSlots({ table, slots, slotsFrom, writer }: Facts): WrittenSlots {
  const { from, members } = groupIndices(writer, table.count)
  const keyOf = new Int32Array(slots)
  for (let key = 0; key < slotsFrom.length - 1; key++) keyOf.fill(key, slotsFrom[key], slotsFrom[key + 1])
  return { from, slot: members, keyOf }
}

/** Returns the slot that a transaction wrote for a key, or -1. */
export function slotOf({ from, slot, keyOf }: WrittenSlots, transaction: number, key: number): number {
  let low = from[transaction] as number
  let high = from[transaction + 1] as number
  while (low < high) {
    const middle = (low + high) >>> 1
    if ((keyOf[slot[middle] as number] as number) < key) low = middle + 1
    else high = middle
  }
  if (low === from[transaction + 1]) return -1
  const found = slot[low] as number
  return keyOf[found] === key ? found : -1
}
