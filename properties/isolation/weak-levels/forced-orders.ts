/**
 * Collects the write orders that saturation forces. An order that is already known is dropped, and one that contradicts the known order is
 * recorded as a violation.
 */
import { firstWhere } from '../../../core/bisect.ts'
import { Budget } from '../../../core/budget.ts'
import { extended } from '../../../core/growing-array.ts'
import { type Facts, initialSlot } from '../facts.ts'
import type { BareEdgeList } from '../graph/edge-list.ts'

/** A violation: transaction `by` is visible to a reader that observed an older version of `key`. */
export interface MissedWrite {
  readonly by: number
  readonly reader: number
  readonly key: number
  /** The stale read, or -1 if an edge in `Facts.extra` is the evidence. */
  readonly read: number
}

export class ForcedOrders {
  /** The first violation found, or null. */
  missed: MissedWrite | null = null
  /** The number of forced orders stored. */
  length = 0
  /** The earlier slot of each forced order. `read` has the read that observed the later slot. */
  before: Int32Array
  read: Int32Array
  readonly #facts: Facts
  readonly #budget: Budget

  constructor(facts: Facts, budget: Budget = new Budget()) {
    this.#facts = facts
    this.#budget = budget
    this.before = new Int32Array(64)
    this.read = new Int32Array(64)
  }

  /** Records that `slot` was visible to a read of another version of its key, and so must precede that version. */
  add(slot: number, read: number): void {
    const { readSlot, place, writer } = this.#facts
    const seen = readSlot[read] as number
    // Ordered slots are sorted by position and precede unordered ones, so the lower index determines whether the order is known.
    const first = slot < seen ? slot : seen
    if (seen === initialSlot || (first === seen && (place[first] as number) >= 0)) this.#miss(writer[slot] as number, read)
    else if ((place[first] as number) < 0) this.#push(slot, read)
  }

  /** Records a violation in which an rw edge in `Facts.extra` shows that the reader missed a visible write. */
  addMissed(by: number, reader: number, key: number): void {
    this.missed ??= { by, reader, key, read: -1 }
  }

  addTo(edges: BareEdgeList): void {
    const { readSlot, writer } = this.#facts
    for (let i = 0; i < this.length; i++) {
      edges.add(writer[this.before[i] as number] as number, writer[readSlot[this.read[i] as number] as number] as number)
    }
  }

  #miss(by: number, read: number): void {
    if (this.missed !== null) return
    this.missed = { by, reader: readerOf(this.#facts, read), key: this.#facts.readKey[read] as number, read }
  }

  #push(slot: number, read: number): void {
    if (this.length === this.before.length) {
      this.#budget.requireBytes(2 * 8 * this.length)
      this.before = extended(this.before, 2 * this.before.length)
      this.read = extended(this.read, 2 * this.read.length)
    }
    this.before[this.length] = slot
    this.read[this.length++] = read
  }
}

/** Returns the transaction that contains a read. */
export function readerOf({ table, readsFrom }: Facts, read: number): number {
  return firstWhere(0, table.count, (transaction) => (readsFrom[transaction + 1] as number) > read)
}
