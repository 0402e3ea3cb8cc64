/**
 * Restricts the facts to a subset of the transactions. The other transactions' writes are dropped, as are reads of those writes. This only
 * removes constraints, so any violation in a restriction is also a violation in the full history.
 */
import { type Facts, initialSlot } from '../facts.ts'
import type { TransactionTable } from '../table/transaction-table.ts'
import { type WrittenSlots, writtenSlots } from '../written-slots.ts'

export interface RestrictedFacts {
  readonly facts: Facts
  /** The original index of each transaction and key of the restriction. */
  readonly transactions: Int32Array
  readonly keys: Int32Array
}

/** Creates restrictions of one set of facts, sharing an index between them. */
export class FactsRestrictor {
  readonly #facts: Facts
  readonly #written: WrittenSlots

  constructor(facts: Facts) {
    this.#facts = facts
    this.#written = writtenSlots(facts)
  }

  /** Returns the slots that a transaction writes. */
  slotsOf(transaction: number): Int32Array {
    const { from, slot } = this.#written
    return slot.subarray(from[transaction], from[transaction + 1])
  }

  keyOf(slot: number): number {
    return this.#written.keyOf[slot] as number
  }

  /** Restricts the facts to `transactions`, which must be in ascending order. */
  restrictTo(transactions: Int32Array): RestrictedFacts {
    const facts = this.#facts
    const number = new Map(Array.from(transactions, (t, i) => [t, i]))
    const extra = facts.extra.filter(({ from, to }) => number.has(from) && number.has(to))
    const slots = Int32Array.from(Array.from(transactions, (t) => [...this.slotsOf(t)]).flat()).sort()
    const keysOfExtra = extra.flatMap(({ key }) => (key === -1 ? [] : [key]))
    const keys = Int32Array.from(new Set([...Array.from(slots, (slot) => this.keyOf(slot)), ...keysOfExtra])).sort()
    const slotNumber = new Map(Array.from(slots, (slot, i) => [slot, i]))
    const keyNumber = new Map(Array.from(keys, (key, i) => [key, i]))
    const slotsFrom = new Int32Array(keys.length + 1)
    const place = new Int32Array(slots.length).fill(-1)
    for (const [i, slot] of slots.entries()) {
      const key = keyNumber.get(this.keyOf(slot)) as number
      if (facts.place[slot] !== -1) place[i] = slotsFrom[key + 1] as number
      slotsFrom[key + 1] = (slotsFrom[key + 1] as number) + 1
    }
    for (let key = 0; key < keys.length; key++) slotsFrom[key + 1] = (slotsFrom[key + 1] as number) + (slotsFrom[key] as number)
    const readsFrom = new Int32Array(transactions.length + 1)
    const readSlot: number[] = []
    const readKey: number[] = []
    for (const [i, t] of transactions.entries()) {
      for (let read = facts.readsFrom[t] as number; read < (facts.readsFrom[t + 1] as number); read++) {
        const slot = facts.readSlot[read] as number
        const key = keyNumber.get(facts.readKey[read] as number)
        const seen = slot === initialSlot ? initialSlot : slotNumber.get(slot)
        if (key === undefined || seen === undefined) continue
        readSlot.push(seen)
        readKey.push(key)
      }
      readsFrom[i + 1] = readSlot.length
    }
    return {
      transactions,
      keys,
      facts: {
        table: tableOf(facts.table, transactions, keys),
        happened: Uint8Array.from(transactions, (t) => facts.happened[t] as number),
        slots: slots.length,
        slotsFrom,
        writer: slots.map((slot) => number.get(facts.writer[slot] as number) as number),
        place,
        readsFrom,
        readSlot: Int32Array.from(readSlot),
        readKey: Int32Array.from(readKey),
        extra: extra.map((edge) => ({
          ...edge,
          from: number.get(edge.from) as number,
          to: number.get(edge.to) as number,
          key: keyNumber.get(edge.key) ?? -1,
        })),
      },
    }
  }
}

/** Builds the table of a restriction. It has no steps, because the search needs only the facts. */
function tableOf(table: TransactionTable, transactions: Int32Array, keys: Int32Array): TransactionTable {
  const of = (column: Int32Array): Int32Array => transactions.map((t) => column[t] as number)
  const none = new Int32Array()
  const versions = { count: 0, key: none, writer: none, transaction: none, value: (): null => null }
  const lists = {
    count: 0,
    key: none,
    length: none,
    isPrefix: new Uint8Array(),
    chainFrom: new Int32Array(keys.length + 1),
    chain: none,
    elements: (): Int32Array => none,
  }
  return {
    count: transactions.length,
    session: of(table.session),
    sessions: table.sessions,
    ...(table.sessionSpans && { sessionSpans: { began: of(table.sessionSpans.began), ended: of(table.sessionSpans.ended) } }),
    status: Uint8Array.from(transactions, (t) => table.status[t] as number),
    began: of(table.began),
    ended: of(table.ended),
    hasTimes: table.hasTimes,
    stepsFrom: new Int32Array(transactions.length + 1),
    kind: new Uint8Array(),
    key: none,
    version: none,
    lists,
    keys: Array.from(keys, (key) => table.keys[key] ?? null),
    versions,
  }
}
