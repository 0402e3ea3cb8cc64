/** Builds `Facts` from a hand-written description of version orders and reads. */
import { invariant } from '../../../core/invariant.ts'
import type { Edge } from '../edge.ts'
import { type Facts, initialSlot } from '../facts.ts'
import { committed, initialVersion, readStep, type TransactionTable, unknownOutcome, writeStep } from '../table/transaction-table.ts'

export interface TransactionFixture {
  readonly session?: number | string
  /** The position in the history. The table has times if any transaction has a position. */
  readonly began?: number
  readonly ended?: number
  /** Defaults to `committed`. `unknown` is an indeterminate transaction that took effect. */
  readonly fate?: 'committed' | 'unknown' | 'never happened'
}

export interface KeyFixture {
  /** The writers with known positions, in version order. */
  readonly order?: readonly number[]
  /** The writers that follow those in `order`, in unknown order. */
  readonly unplaced?: readonly number[]
}

/** A read of the version that `writer` wrote, or of the initial version if `writer` is null. */
export type ReadFixture = readonly [reader: number, key: string, writer: number | null]

export interface FactsFixture {
  /** The number of transactions, or a description of each. */
  readonly transactions: number | readonly TransactionFixture[]
  readonly keys?: Readonly<Record<string, KeyFixture>>
  /** The reads, in program order within each transaction. */
  readonly reads?: readonly ReadFixture[]
  readonly extra?: readonly Edge[]
}

/** Builds the facts and a matching table, in which each transaction's reads precede its writes and version IDs equal slot indices. */
export function factsOf({ transactions, keys = {}, reads = [], extra = [] }: FactsFixture): Facts {
  const all: readonly TransactionFixture[] =
    typeof transactions === 'number' ? Array.from({ length: transactions }, () => ({})) : transactions
  const names = [...new Set([...Object.keys(keys), ...reads.map(([, key]) => key)])]
  const ofKeys = names.map((name) => slotsOf(keys[name] ?? {}))
  const slots = ofKeys.flat()
  const slotsFrom = bounds(ofKeys.map(({ length }) => length))
  const byReader = all.map((_, t) => reads.filter(([reader]) => reader === t))
  const ordered = byReader.flat()
  invariant(ordered.length === reads.length, 'every reader is one of the transactions')
  const readKey = ordered.map(([, key]) => names.indexOf(key))
  const readSlot = ordered.map(([, key, writer]) => {
    if (writer === null) return initialSlot
    const k = names.indexOf(key)
    const at = (ofKeys[k] as Slot[]).findIndex((slot) => slot.writer === writer)
    invariant(at >= 0, `transaction ${writer} writes ${key}`)
    return (slotsFrom[k] as number) + at
  })
  return {
    table: tableOf(
      all,
      names,
      slots.map(({ writer }) => writer),
      ofKeys.flatMap((own, k) => own.map(() => k)),
      byReader.map(({ length }) => length),
      readKey,
      readSlot,
    ),
    happened: Uint8Array.from(all, ({ fate }) => (fate === 'never happened' ? 0 : 1)),
    slots: slots.length,
    slotsFrom,
    writer: Int32Array.from(slots, ({ writer }) => writer),
    place: Int32Array.from(slots, ({ place }) => place),
    readsFrom: bounds(byReader.map(({ length }) => length)),
    readSlot: Int32Array.from(readSlot),
    readKey: Int32Array.from(readKey),
    extra,
  }
}

interface Slot {
  readonly writer: number
  readonly place: number
}

function slotsOf({ order = [], unplaced = [] }: KeyFixture): Slot[] {
  return [...order.map((writer, place) => ({ writer, place })), ...unplaced.map((writer) => ({ writer, place: -1 }))]
}

function bounds(lengths: readonly number[]): Int32Array {
  const from = new Int32Array(lengths.length + 1)
  for (const [i, length] of lengths.entries()) from[i + 1] = (from[i] as number) + length
  return from
}

function tableOf(
  all: readonly TransactionFixture[],
  names: readonly string[],
  writers: readonly number[],
  slotKey: readonly number[],
  readCounts: readonly number[],
  readKey: readonly number[],
  readSlot: readonly number[],
): TransactionTable {
  const sessions = [...new Set(all.flatMap(({ session }) => (session === undefined ? [] : [session])))]
  const firstRead = bounds(readCounts)
  const steps = all.map((_, t) => [
    ...readKey
      .slice(firstRead[t], firstRead[t + 1])
      .map((key, i) => ({ kind: readStep, key, version: versionOf(readSlot[(firstRead[t] as number) + i] as number) })),
    ...writers.flatMap((writer, slot) => (writer === t ? [{ kind: writeStep, key: slotKey[slot] as number, version: slot }] : [])),
  ])
  const flat = steps.flat()
  return {
    count: all.length,
    session: Int32Array.from(all, ({ session }) => (session === undefined ? -1 : sessions.indexOf(session))),
    sessions,
    status: Uint8Array.from(all, ({ fate }) => (fate === 'unknown' || fate === 'never happened' ? unknownOutcome : committed)),
    began: Int32Array.from(all, ({ began }) => began ?? -1),
    ended: Int32Array.from(all, ({ ended, fate }) => (fate === 'unknown' ? -1 : (ended ?? -1))),
    hasTimes: all.some(({ began, ended }) => began !== undefined || ended !== undefined),
    stepsFrom: bounds(steps.map(({ length }) => length)),
    kind: Uint8Array.from(flat, ({ kind }) => kind),
    key: Int32Array.from(flat, ({ key }) => key),
    version: Int32Array.from(flat, ({ version }) => version),
    lists: {
      count: 0,
      key: new Int32Array(),
      length: new Int32Array(),
      isPrefix: new Uint8Array(),
      chainFrom: new Int32Array(names.length + 1),
      chain: new Int32Array(),
      elements: () => new Int32Array(),
    },
    keys: names,
    versions: {
      count: writers.length,
      key: Int32Array.from(slotKey),
      writer: Int32Array.from(writers, (_, slot) => flat.findIndex(({ kind, version }) => kind === writeStep && version === slot)),
      transaction: Int32Array.from(writers),
      value: (version) => version,
    },
  }
}

function versionOf(slot: number): number {
  return slot === initialSlot ? initialVersion : slot
}
