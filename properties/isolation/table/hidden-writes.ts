/** Completes a partial history by attributing each value that was read but never written to an unrecorded transaction. */
import { appendStep, readListStep, type TransactionTable, unknownOutcome, writeStep } from './transaction-table.ts'

/**
 * Returns the table with one extra indeterminate transaction per unwritten version. Each may have taken effect at any time.
 */
export function withHiddenWrites(table: TransactionTable): TransactionTable {
  const { count, kind, versions, hasTimes } = table
  const hidden = Int32Array.from(versions.writer.keys()).filter((version) => versions.writer[version] === -1)
  if (hidden.length === 0) return table
  const isList = new Uint8Array(table.keys.length)
  for (const [step, one] of kind.entries()) if (one === appendStep || one === readListStep) isList[table.key[step] as number] = 1
  const key = hidden.map((version) => versions.key[version] as number)
  const writer = versions.writer.slice()
  const transaction = versions.transaction.slice()
  for (const [i, version] of hidden.entries()) {
    writer[version] = kind.length + i
    transaction[version] = count + i
  }
  const same = (value: number): Int32Array => new Int32Array(hidden.length).fill(value)
  return {
    ...table,
    count: count + hidden.length,
    recorded: count,
    session: concatTyped(table.session, same(-1)),
    status: concatTyped(table.status, same(unknownOutcome)),
    began: concatTyped(table.began, same(hasTimes ? 0 : -1)),
    ended: concatTyped(table.ended, same(-1)),
    stepsFrom: concatTyped(
      table.stepsFrom,
      Int32Array.from(hidden.keys(), (i) => kind.length + i + 1),
    ),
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
