/**
 * Assigns a slot to each (key, writer) pair of the transactions that took effect, and infers its position in the version order.
 *
 * A slot's position is that of the transaction's final write in the key's chain. An append that is not in the chain must follow the whole
 * chain, since the chain was read without it, but other unobserved appends may come between. Its slot therefore has no position, even if
 * earlier appends of the same transaction were observed. chain-order.ts adds the edges for those. Of register slots, only those of
 * the initial rows have a position.
 */
import { initialRowsOf } from '../table/scans.ts'
import { appendStep, type TransactionTable, writeStep } from '../table/transaction-table.ts'
import type { VersionChains } from './chains.ts'

export interface Slots {
  readonly count: number
  /** The offsets that delimit each key's slots in `writer` and `place`; see `Facts.slotsFrom`. */
  readonly from: Int32Array
  readonly writer: Int32Array
  readonly place: Int32Array
  /** The step of the write that each slot stands for. */
  readonly lastStep: Int32Array
  /** The slot that each step writes, or -1 for a read or a write that did not take effect. */
  readonly ofStep: Int32Array
  /** Maps the step of each write that took effect to the same transaction's previous write to the key, or to -1. */
  readonly previousWrite: Int32Array
}

export function slotsOf(table: TransactionTable, happened: Uint8Array, chains: VersionChains): Slots {
  const { count: transactions, stepsFrom, kind, key, versions, keys } = table
  const steps = kind.length
  const before = new Int32Array(steps).fill(-1)
  const ofStep = new Int32Array(steps).fill(-1)
  const from = new Int32Array(keys.length + 1)
  /** The latest write to each key by the transaction that `stamp` records for that key. */
  const lastWrite = new Int32Array(keys.length)
  const stamp = new Int32Array(keys.length).fill(-1)
  for (let t = 0; t < transactions; t++) {
    if (happened[t] === 0) continue
    const end = stepsFrom[t + 1] as number
    for (let step = stepsFrom[t] as number; step < end; step++) {
      if (kind[step] !== writeStep && kind[step] !== appendStep) continue
      const k = key[step] as number
      if (stamp[k] === t) before[step] = lastWrite[k] as number
      else {
        stamp[k] = t
        from[k + 1] = (from[k + 1] as number) + 1
      }
      lastWrite[k] = step
    }
  }
  for (let k = 0; k < keys.length; k++) from[k + 1] = (from[k + 1] as number) + (from[k] as number)
  const count = from[keys.length] as number

  const writer = new Int32Array(count)
  const place = new Int32Array(count).fill(-1)
  const lastStep = new Int32Array(count)
  const next = from.slice(0, keys.length)
  const isOverwritten = new Uint8Array(chains.elements.length === 0 ? 0 : steps)
  for (let step = 0; step < isOverwritten.length; step++) if (before[step] !== -1) isOverwritten[before[step] as number] = 1
  const put = (step: number, transaction: number): number => {
    const k = key[step] as number
    const slot = next[k] as number
    next[k] = slot + 1
    writer[slot] = transaction
    lastStep[slot] = step
    ofStep[step] = slot
    return slot
  }
  for (const step of initialRowsOf(table).values()) place[put(step, table.initializer as number)] = 0
  for (let k = 0; k < keys.length; k++)
    for (let i = chains.from[k] as number; i < (chains.to[k] as number); i++) {
      const element = chains.elements[i] as number
      const step = versions.writer[element] as number
      const transaction = versions.transaction[element] as number
      if (step === -1 || happened[transaction] === 0 || isOverwritten[step] === 1 || chains.at[element] !== i) continue
      const slot = put(step, transaction)
      place[slot] = slot - (from[k] as number)
    }
  // Iterate backwards, so that an intermediate write inherits the slot of the write after it.
  for (let t = 0; t < transactions; t++) {
    if (happened[t] === 0) continue
    for (let step = (stepsFrom[t + 1] as number) - 1; step >= (stepsFrom[t] as number); step--) {
      if (kind[step] !== writeStep && kind[step] !== appendStep) continue
      if (ofStep[step] === -1) put(step, t)
      const earlier = before[step] as number
      if (earlier !== -1) ofStep[earlier] = ofStep[step] as number
    }
  }
  return { count, from, writer, place, lastStep, ofStep, previousWrite: before }
}

/** Returns whether the known positions put slot `first` before slot `second` of the same key. */
export function precedes({ place }: Pick<Slots, 'place'>, first: number, second: number): boolean {
  const before = place[first] as number
  const after = place[second] as number
  return before !== -1 && (after === -1 || before < after)
}
