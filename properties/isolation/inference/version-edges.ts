/** Turns constraints on the version order into dependencies. A *slot* stands for one transaction's final write to one key; see facts.ts. */

import { rw, ww } from '../edge.ts'
import { initialSlot } from '../facts.ts'
import { type BareCsr, BareEdgeList } from '../graph/edge-list.ts'
import { readersOf } from '../graph/readers.ts'
import { strongComponents } from '../graph/strong-components.ts'
import { transactionOfStep } from '../table/transaction-table.ts'
import type { InferContext } from './context.ts'
import type { InferredReads } from './reads.ts'

/**
 * Collects constraints on the version order of registers, and converts them to dependencies. A key whose constraints form a cycle is
 * reported once as `cyclic-versions` and contributes no edges, so the emitted order of every key is acyclic.
 */
export class VersionEdges {
  readonly #context: InferContext
  readonly #edges = new BareEdgeList()
  /** Marks with 1 each key whose constraints on the version order form a cycle. */
  readonly #isCyclic: Uint8Array

  constructor(context: InferContext) {
    this.#context = context
    this.#isCyclic = new Uint8Array(context.table.keys.length)
  }

  /**
   * Records that slot `first` precedes slot `second`. If `second` is `initialSlot`, that is a contradiction, witnessed by the read `step`.
   */
  add(first: number, second: number, step: number): void {
    if (first === second || first === initialSlot) return
    if (second === initialSlot) this.addBeforeInitial(first, step)
    else this.#edges.add(first, second)
  }

  addBeforeInitial(slot: number, step: number): void {
    const { table, slots } = this.#context
    const write = slots.lastStep[slot] as number
    this.#reportCyclic(table.key[write] as number, [slots.writer[slot] as number, transactionOfStep(table, step)], [write, step])
  }

  /** Reports a cycle in which each slot precedes the next, and the last precedes the first. */
  addCycle(cycle: readonly number[]): void {
    const { table, slots } = this.#context
    const writes = cycle.map((slot) => slots.lastStep[slot] as number)
    const transactions = cycle.map((slot) => slots.writer[slot] as number)
    this.#reportCyclic(table.key[writes[0] as number] as number, transactions, writes)
  }

  /**
   * Adds edges to `context.extra`. For each constraint, the earlier version's writer (ww) and readers (rw) precede the later version's
   * writer.
   */
  finish(reads: InferredReads): void {
    const { table, slots, extra } = this.#context
    const readers = readersOf({
      slots: slots.count,
      slotsFrom: slots.from,
      writer: slots.writer,
      readsFrom: reads.from,
      readSlot: reads.slot,
      readKey: reads.key,
    })
    const graph = this.#edges.toCsr(slots.count)
    const components = strongComponents(graph)
    for (let c = 0; c < components.count; c++)
      if (components.size(c) > 1) this.addCycle(shortCycle(graph, components.component, components.members(c)[0] as number))
    const stamp = new Int32Array(slots.count).fill(-1)
    for (let slot = 0; slot < slots.count; slot++) {
      const key = table.key[slots.lastStep[slot] as number] as number
      if (this.#isCyclic[key] === 1) continue
      for (let edge = graph.from[slot] as number; edge < (graph.from[slot + 1] as number); edge++) {
        const next = graph.to[edge] as number
        if (stamp[next] === slot) continue
        stamp[next] = slot
        const to = slots.writer[next] as number
        extra.push({ from: slots.writer[slot] as number, to, kind: ww, key })
        for (let i = readers.from[slot] as number; i < (readers.from[slot + 1] as number); i++) {
          const reader = readers.to[i] as number
          if (reader !== to) extra.push({ from: reader, to, kind: rw, key })
        }
      }
    }
  }

  #reportCyclic(key: number, transactions: readonly number[], steps: readonly number[]): void {
    if (this.#isCyclic[key] === 1) return
    this.#isCyclic[key] = 1
    this.#context.tally.add('cyclic-versions', key, transactions, steps)
  }
}

/** Returns a shortest cycle through `start` within its component. */
function shortCycle({ from, to }: BareCsr, component: Int32Array, start: number): number[] {
  const before = new Map<number, number>()
  const queue = [start]
  for (const node of queue) {
    const next = to.subarray(from[node], from[node + 1])
    for (const other of next) {
      if (component[other] !== component[start] || before.has(other)) continue
      before.set(other, node)
      queue.push(other)
    }
    if (before.has(start)) break
  }
  const cycle: number[] = []
  for (let node = before.get(start) as number; node !== start; node = before.get(node) as number) cycle.push(node)
  return [start, ...cycle.reverse()]
}
