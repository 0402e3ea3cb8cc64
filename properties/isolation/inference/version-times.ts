/**
 * Orders the versions of registers by real time. Version A precedes B if a transaction that accessed A ended before one that
 * accessed B began, that is, if A's first end precedes B's last start. This is the zone test of Gibbons and Korach (Testing Shared
 * Memories, SIAM J. Comput. 26(4), 1997).
 */
import { invariant } from '../../../core/invariant.ts'
import { initialSlot } from '../facts.ts'
import { writeStep } from '../table/transaction-table.ts'
import type { InferContext } from './context.ts'
import type { VersionEdges } from './version-edges.ts'

const never = 2 ** 31 - 1

export class VersionTimes {
  readonly #context: InferContext
  /** The earliest end among the transactions that read or wrote each slot. */
  readonly #firstEnd: Int32Array
  /** The latest start among the transactions that read or wrote each slot. */
  readonly #lastBegin: Int32Array
  /** The latest start of a transaction that read each key's initial version. `#initialRead` has the step of that read. */
  readonly #initialBegin: Int32Array
  readonly #initialRead: Int32Array
  /** The sweep's frontier, as a queue sorted by first end: the ended versions that do not yet precede another ended version. */
  readonly #frontier: Int32Array
  #head = 0
  #tail = 0

  constructor(context: InferContext) {
    const { slots, table } = context
    this.#context = context
    this.#firstEnd = new Int32Array(slots.count).fill(never)
    this.#lastBegin = new Int32Array(slots.count).fill(-1)
    this.#initialBegin = new Int32Array(table.keys.length).fill(-1)
    this.#initialRead = new Int32Array(table.keys.length)
    this.#frontier = new Int32Array(slots.count)
  }

  /** Records that a register slot existed when a transaction ended. */
  addEnd(transaction: number, slot: number): void {
    const end = this.#context.table.ended[transaction] as number
    if (slot !== initialSlot && end !== -1 && end < (this.#firstEnd[slot] as number)) this.#firstEnd[slot] = end
  }

  /** Records that a register slot follows every other that existed when a transaction began. */
  addBegin(transaction: number, slot: number, step: number): void {
    const { began, key } = this.#context.table
    const begin = began[transaction] as number
    if (slot === initialSlot) {
      const k = key[step] as number
      if (begin <= (this.#initialBegin[k] as number)) return
      this.#initialBegin[k] = begin
      this.#initialRead[k] = step
      return
    }
    if (begin > (this.#lastBegin[slot] as number)) this.#lastBegin[slot] = begin
  }

  addTo(edges: VersionEdges): void {
    const { slots, table } = this.#context
    for (let k = 0; k < table.keys.length; k++) {
      const from = slots.from[k] as number
      const to = slots.from[k + 1] as number
      if (from === to || table.kind[slots.lastStep[from] as number] !== writeStep) continue
      if (!this.#beforeInitial(k, from, to, edges)) this.#sweep(from, to, edges)
    }
  }

  #beforeInitial(k: number, from: number, to: number, edges: VersionEdges): boolean {
    for (let slot = from; slot < to; slot++)
      if ((this.#firstEnd[slot] as number) < (this.#initialBegin[k] as number)) {
        edges.addBeforeInitial(slot, this.#initialRead[k] as number)
        return true
      }
    return false
  }

  /**
   * Sweeps over the first ends and last starts of one key's versions in time order. At its last start, a version gets an edge from each
   * version in the frontier. Every other ended version precedes one of those, so transitivity covers it.
   *
   * A version whose first end precedes its last start must be the register's value throughout that interval (a forward zone). If another
   * version must both precede and follow it, the sweep reports a cycle and stops.
   */
  #sweep(from: number, to: number, edges: VersionEdges): void {
    this.#head = 0
    this.#tail = 0
    let inUse = -1
    for (const event of this.#events(from, to)) {
      const isEnd = event < 0
      const slot = isEnd ? from - event - 1 : from + event
      const begin = this.#lastBegin[slot] as number
      const isForwardZone = (this.#firstEnd[slot] as number) < begin
      if (!isEnd) {
        this.#addEdgesFromFrontier(slot, edges)
        if (!isForwardZone) continue
        this.#resetFrontier(slot)
        inUse = -1
      } else if (inUse !== -1 && (this.#firstEnd[inUse] as number) < begin) {
        edges.addCycle([inUse, slot])
        return
      } else if (isForwardZone) {
        this.#addEdgesFromFrontier(slot, edges)
        this.#resetFrontier(slot)
        inUse = slot
      } else {
        while (this.#head < this.#tail && (this.#firstEnd[this.#frontier[this.#head] as number] as number) < begin) this.#head++
        this.#frontier[this.#tail++] = slot
      }
    }
  }

  #addEdgesFromFrontier(slot: number, edges: VersionEdges): void {
    for (let i = this.#head; i < this.#tail; i++) edges.add(this.#frontier[i] as number, slot, -1)
  }

  #resetFrontier(slot: number): void {
    this.#head = 0
    this.#tail = 1
    this.#frontier[0] = slot
  }

  /**
   * Returns the events sorted by time: `i` for the last start and `-1 - i` for the first end of slot `from + i`. On a tie, starts come
   * first, so that equal times impose no order.
   */
  #events(from: number, to: number): Int32Array {
    const count = to - from
    const sorted = new Float64Array(2 * count)
    let events = 0
    // A 31-bit time, a flag and a 21-bit index fit exactly in a double.
    invariant(count < 2 ** 21, 'a key has fewer than two million writers')
    for (let i = 0; i < count; i++) {
      sorted[events++] = 2 * (this.#lastBegin[from + i] as number) * count + i
      const end = this.#firstEnd[from + i] as number
      if (end !== never) sorted[events++] = (2 * end + 1) * count + i
    }
    return Int32Array.from(sorted.subarray(0, events).sort(), (event) => {
      const i = event % count
      return ((event - i) / count) % 2 === 0 ? i : -1 - i
    })
  }
}
