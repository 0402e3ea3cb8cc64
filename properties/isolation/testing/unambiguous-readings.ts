import type { Value } from '../../../core/value.ts'
import type { Transaction, TransactionOperation } from '../table/transaction.ts'

/**
 * Enumerates the unambiguous interpretations of a history whose registers repeat their values. Each write gets a distinct value, and each
 * read becomes a read of any write of its value, or of null if that is the initial value.
 */
export function listUnambiguousReadings(transactions: readonly Transaction[], initial: Value = null): Transaction[][] {
  const isInitial = (value: Value | undefined): boolean => value === null || value === initial
  const writes = transactions.flatMap(({ steps }) => steps.filter(({ f }) => f === 'write'))
  const again = (write: TransactionOperation): Value => `${write.value} again ${writes.indexOf(write)}`
  let readings: Transaction[][] = [[]]
  for (const transaction of transactions) {
    let choices: TransactionOperation[][] = [[]]
    for (const step of transaction.steps) {
      const { f, key, value } = step
      const sources = writes.filter((other) => other.key === key && other.value === value)
      const values = f === 'read' ? [...(isInitial(value) ? [null] : []), ...sources.map(again)] : [again(step)]
      const options = values.length === 0 ? [step] : values.map((one) => ({ f, key, value: one }))
      choices = choices.flatMap((steps) => options.map((option) => [...steps, option]))
    }
    readings = readings.flatMap((others) => choices.map((steps) => [...others, { ...transaction, steps }]))
  }
  return readings
}
