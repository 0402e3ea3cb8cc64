import { readStep, type TransactionTable } from '../table/transaction-table.ts'
import type { VersionChains } from './chains.ts'

/** Returns whether two reads of a key returned the same value. For lists, compares the prefixes of the given lengths. */
export function isSameRead(
  table: TransactionTable,
  chains: VersionChains,
  one: number,
  oneLength: number,
  other: number,
  otherLength: number,
): boolean {
  const a = table.version[one] as number
  const b = table.version[other] as number
  if (table.kind[one] === readStep) return a === b
  if (oneLength !== otherLength) return false
  if (chains.isPrefix[a] === 1 && chains.isPrefix[b] === 1) return true
  for (let i = 0; i < oneLength; i++) if (elementAt(table, chains, a, i) !== elementAt(table, chains, b, i)) return false
  return true
}

/** Returns the length of a list read, or 0 for a register read. */
export function lengthRead({ kind, lists, version }: TransactionTable, step: number): number {
  return kind[step] === readStep ? 0 : (lists.length[version[step] as number] as number)
}

/** Returns the version at an index of a list read. */
export function elementAt({ lists }: TransactionTable, chains: VersionChains, list: number, index: number): number {
  if (chains.isPrefix[list] === 0) return lists.elements(list)[index] as number
  return chains.elements[(chains.from[lists.key[list] as number] as number) + index] as number
}
