import type { Value } from '../../../core/value.ts'
import type { Transaction, TransactionOperation } from '../table/transaction.ts'

/**
 * Enumerates the unambiguous interpretations of a history in which registers are rewritten with their initial value. Each such write gets a
 * distinct value, and each read of the initial value becomes a read of null or of any such write.
 */
export function initialReadings(transactions: readonly Transaction[], initial: Value = null): Transaction[][] {
  const isInitial = (value: Value | undefined): boolean => value === null || value === initial
  const writes = transactions.flatMap(({ steps }) => steps.filter(({ f }) => f === 'write'))
  const again = (write: TransactionOperation): Value => `${write.value} again ${writes.indexOf(write)}`
  let readings: Transaction[][] = [[]]
  for (const transaction of transactions) {
    let choices: TransactionOperation[][] = [[]]
    for (const step of transaction.steps) {
      const { f, key, value } = step
      const sources = writes.filter((other) => other.key === key && other.value === value)
      const options: TransactionOperation[] = !isInitial(value)
        ? [step]
        : f !== 'read'
          ? [{ f, key, value: again(step) }]
          : [{ f, key, value: null }, ...sources.map((source) => ({ f, key, value: again(source) }))]
      choices = choices.flatMap((steps) => options.map((option) => [...steps, option]))
    }
    readings = readings.flatMap((others) => choices.map((steps) => [...others, { ...transaction, steps }]))
  }
  return readings
}
