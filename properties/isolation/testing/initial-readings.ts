import type { Value } from '../../../core/value.ts'
import type { Transaction, TransactionOperation } from '../table/transaction.ts'

/**
 * Enumerates the unambiguous interpretations of a history in which registers are rewritten with their initial value. Each such write gets a
 * distinct value, and each read of the initial value becomes a read of either null or that write.
 */
export function initialReadings(transactions: readonly Transaction[], initial: Value = null): Transaction[][] {
  const isInitial = (value: Value | undefined): boolean => value === null || value === initial
  const again = (value: Value | undefined): Value => `${value} again`
  let readings: Transaction[][] = [[]]
  for (const transaction of transactions) {
    let choices: TransactionOperation[][] = [[]]
    for (const step of transaction.steps) {
      const { f, key, value } = step
      const writer = transactions.find(({ steps }) =>
        steps.some((other) => other.f === 'write' && other.key === key && other.value === value),
      )
      const options: TransactionOperation[] = !isInitial(value)
        ? [step]
        : f !== 'read'
          ? [{ f, key, value: again(value) }]
          : [{ f, key, value: null }, ...(writer === undefined ? [] : [{ f, key, value: again(value) }])]
      choices = choices.flatMap((steps) => options.map((option) => [...steps, option]))
    }
    readings = readings.flatMap((others) => choices.map((steps) => [...others, { ...transaction, steps }]))
  }
  return readings
}
