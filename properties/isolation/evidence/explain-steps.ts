/** Queries that find the reads and writes that witness a dependency. */
import type { Facts } from '../facts.ts'
import {
  appendStep,
  initialVersion,
  readListStep,
  readStep,
  type TransactionTable,
  transactionOfStep,
  writeStep,
} from '../table/transaction-table.ts'

/** The writer of a key's initial version. */
export const initialWriter = -1
/** Marks a read that cannot be attributed to another transaction that took effect. */
export const unknownWriter = -2

/** Returns a transaction's steps on a key, in program order. */
export function stepsOn({ stepsFrom, key: keyOf }: TransactionTable, transaction: number, key: number): number[] {
  const found: number[] = []
  const end = stepsFrom[transaction + 1] as number
  for (let step = stepsFrom[transaction] as number; step < end; step++) if (keyOf[step] === key) found.push(step)
  return found
}

export function writesOf(table: TransactionTable, transaction: number, key: number): number[] {
  return stepsOn(table, transaction, key).filter((step) => !isRead(table, step))
}

export function readsOf(table: TransactionTable, transaction: number, key: number): number[] {
  return stepsOn(table, transaction, key).filter((step) => isRead(table, step))
}

export function isRead({ kind }: TransactionTable, step: number): boolean {
  return kind[step] === readStep || kind[step] === readListStep
}

export function isAppend({ kind }: TransactionTable, step: number): boolean {
  return kind[step] === appendStep
}

/** Returns whether a transaction's writes to a key are list appends. */
export function appendsTo(table: TransactionTable, transaction: number, key: number): boolean {
  return writesOf(table, transaction, key).some((step) => table.kind[step] !== writeStep)
}

/**
 * Returns the transaction whose write a read observed, or `initialWriter`. Returns `unknownWriter` if the writer is unknown, is the reader
 * itself, or did not take effect.
 */
export function observedWriter(facts: Facts, step: number): number {
  const { table, happened } = facts
  const version = observedVersion(facts, step)
  if (version === initialVersion) return initialWriter
  const writer = version < 0 ? -1 : (table.versions.transaction[version] as number)
  return writer === -1 || happened[writer] === 0 || writer === transactionOfStep(table, step) ? unknownWriter : writer
}

/**
 * Returns the version that a read observed, `initialVersion` or `unknownVersion`. For a list, this is the last element appended by another
 * transaction that took effect.
 */
export function observedVersion({ table, happened }: Facts, step: number): number {
  const { versions, lists } = table
  const version = table.version[step] as number
  if (table.kind[step] !== readListStep) return version
  const reader = transactionOfStep(table, step)
  return (
    lists.elements(version).findLast((element) => {
      const writer = versions.transaction[element] as number
      return writer !== -1 && writer !== reader && happened[writer] === 1
    }) ?? initialVersion
  )
}

/** Returns the version of a transaction's last write to a key, or -1 if it has none. */
export function lastVersion(table: TransactionTable, transaction: number, key: number): number {
  const last = writesOf(table, transaction, key).at(-1)
  return last === undefined ? -1 : (table.version[last] as number)
}

/** Returns the version order of a list key: the longest list read by a transaction that took effect. */
export function chainOf(facts: Facts, key: number): Int32Array {
  const { lists, version } = facts.table
  let longest = new Int32Array()
  for (const step of listReads(facts, key)) {
    const elements = lists.elements(version[step] as number)
    if (elements.length > longest.length) longest = Int32Array.from(elements)
  }
  return longest
}

/**
 * Returns a list read that contains `versions` in order, or -1. The reader must have taken effect, and readers that satisfy `isPreferred`
 * win.
 */
export function findReadContaining(
  facts: Facts,
  versions: readonly [number, ...number[]],
  isPreferred: (transaction: number) => boolean,
): number {
  const { table } = facts
  let found = -1
  for (const step of listReads(facts, table.versions.key[versions[0]] as number)) {
    const elements = table.lists.elements(table.version[step] as number)
    const positions = versions.map((version) => elements.indexOf(version))
    if (positions.some((place, i) => place === -1 || place < (positions[i - 1] ?? 0))) continue
    if (isPreferred(transactionOfStep(table, step))) return step
    if (found === -1) found = step
  }
  return found
}

function* listReads({ table, happened }: Facts, key: number): Generator<number> {
  for (let step = 0; step < table.kind.length; step++)
    if (table.key[step] === key && table.kind[step] === readListStep && happened[transactionOfStep(table, step)] === 1) yield step
}
