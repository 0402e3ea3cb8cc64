/** Completes a partial history by attributing each value that was read but never written to an unrecorded transaction. */
import { appendStep, committed, readListStep, type TransactionTable, unknownOutcome, writeStep } from './transaction-table.ts'

/**
 * Returns the table with one extra indeterminate transaction per unwritten version. Each may have taken effect at any time.
 */
export function withHiddenWrites(table: TransactionTable): TransactionTable {
  const hidden = listUnwritten(table)
  return hidden.length === 0 ? table : appendWriters(table, hidden, false)
}

/** Returns the table with an initializer that writes the given unwritten versions, which therefore precede all others. */
export function withInitializer(table: TransactionTable, rows: Int32Array): TransactionTable {
  return rows.length === 0 ? table : { ...appendWriters(table, rows, true), initializer: table.count }
}

export function listUnwritten({ versions }: TransactionTable): Int32Array {
  return Int32Array.from(versions.writer.keys()).filter((version) => versions.writer[version] === -1)
}

/**
 * Returns the table with further transactions that write the `hidden` versions.
 * @param isInitial whether one transaction commits all versions at the start, instead of an indeterminate one for each
 */
function appendWriters(table: TransactionTable, hidden: Int32Array, isInitial: boolean): TransactionTable {
  const { count, recorded = count, kind, versions, hasTimes } = table
  const stepsTo = isInitial ? Int32Array.of(kind.length + hidden.length) : hidden.map((_, i) => kind.length + i + 1)
  const isList = new Uint8Array(table.keys.length)
  for (const [step, one] of kind.entries()) if (one === appendStep || one === readListStep) isList[table.key[step] as number] = 1
  const key = hidden.map((version) => versions.key[version] as number)
  const writer = versions.writer.slice()
  const transaction = versions.transaction.slice()
  for (const [i, version] of hidden.entries()) {
    writer[version] = kind.length + i
    transaction[version] = isInitial ? count : count + i
  }
  const same = (value: number): Int32Array => new Int32Array(stepsTo.length).fill(value)
  return {
    ...table,
    count: count + stepsTo.length,
    recorded,
    session: concatTyped(table.session, same(-1)),
    status: concatTyped(table.status, same(isInitial ? committed : unknownOutcome)),
    began: concatTyped(table.began, same(hasTimes ? 0 : -1)),
    ended: concatTyped(table.ended, same(-1)),
    stepsFrom: concatTyped(table.stepsFrom, stepsTo),
    kind: concatTyped(
      kind,
      key.map((k) => (isList[k] === 1 ? appendStep : writeStep)),
    ),
    key: concatTyped(table.key, key),
    version: concatTyped(table.version, hidden),
    versions: { count: versions.count, key: versions.key, writer, transaction, value: (version) => versions.value(version) },
  }
}

export function concatTyped<T extends Int32Array | Uint8Array>(first: T, second: Int32Array): T {
  const all = new (first.constructor as new (length: number) => T)(first.length + second.length)
  all.set(first)
  all.set(second, first.length)
  return all
}
