/** Checks a dependency edge directly against the definitions in edge.ts. */
import { type Edge, rt, rw, so, wr, ww } from '../edge.ts'
import { type Facts, initialSlot } from '../facts.ts'
import type { LevelOrder } from '../level.ts'
import { isOrdered } from './literal-levels.ts'

/** States that transaction `first` wrote `key` before `second` did. */
export interface AssumedWriteOrder {
  readonly key: number
  readonly first: number
  readonly second: number
}

/**
 * Returns whether the facts imply an edge.
 * @param assumed write orders to treat as known
 */
export function isDependency(facts: Facts, order: LevelOrder, edge: Edge, assumed: readonly AssumedWriteOrder[] = []): boolean {
  const { from, to, kind, key } = edge
  const { writer, place, extra } = facts
  if (from === to) return false
  if (extra.some((one) => one.from === from && one.to === to && one.kind === kind && one.key === key)) return true
  const isBefore = (first: number, second: number): boolean =>
    (place[first] !== -1 && (place[second] === -1 || (place[first] as number) < (place[second] as number))) ||
    assumed.some((one) => one.key === key && one.first === writer[first] && one.second === writer[second])
  const written = slotOf(facts, to, key)
  switch (kind) {
    case so:
      return order !== 'none' && isOrdered(facts, from, to, so)
    case rt:
      return order === 'real-time' && isOrdered(facts, from, to, rt)
    case wr:
      return seenBy(facts, to, key).some((slot) => slot !== initialSlot && writer[slot] === from)
    case ww:
      return written !== -1 && slotOf(facts, from, key) !== -1 && isBefore(slotOf(facts, from, key), written)
    case rw:
      return written !== -1 && seenBy(facts, from, key).some((slot) => slot === initialSlot || isBefore(slot, written))
  }
}

/** Returns the slots of a key that a transaction read. */
function seenBy({ readsFrom, readSlot, readKey }: Facts, transaction: number, key: number): number[] {
  const reads = Array.from(readSlot.keys()).slice(readsFrom[transaction], readsFrom[transaction + 1])
  return reads.filter((read) => readKey[read] === key).map((read) => readSlot[read] as number)
}

export function slotOf({ slotsFrom, writer }: Facts, transaction: number, key: number): number {
  return writer.findIndex((t, slot) => t === transaction && slot >= (slotsFrom[key] as number) && slot < (slotsFrom[key + 1] as number))
}
