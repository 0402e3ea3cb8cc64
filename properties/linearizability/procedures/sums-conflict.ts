/** Refutes a history of additive updates by finding a read that no subset of the possible updates sums to. See sums.ts. */
import type { Budget } from '../../../core/budget.ts'
import type { CounterRead, CounterUpdate } from './sums-order.ts'

/** The bound on the total magnitude of the numbers, above which weighted sums could lose precision. */
const maxMagnitude = 1e9

/**
 * Returns the first read that no subset of its concurrent and crashed updates explains, or null if none is found. Solves each subset-sum
 * problem by meeting in the middle.
 * @param start the initial numbers. If null, they are unknown and reads are compared with the first read.
 * @param reads in return order
 * @param maxSums the number of distinct sums in either half at which to give up
 */
export function findContradictingRead(
  start: readonly number[] | null,
  reads: readonly CounterRead[],
  updates: readonly CounterUpdate[],
  maxSums: number,
  budget: Budget,
): CounterRead | null {
  const from = start === null ? reads[0] : undefined
  const first = start ?? from?.numbers ?? []
  const moved = updates.reduce((sum, { amounts }) => amounts.reduce((total, [, amount]) => total + Math.abs(amount), sum), 0)
  const isExact = ({ numbers }: Pick<CounterRead, 'numbers'>): boolean =>
    numbers.reduce((sum, number) => sum + Math.abs(number), moved) < maxMagnitude
  if (!isExact({ numbers: first }) || !reads.every(isExact)) return null
  // Hash each vector to a weighted sum. Different sums imply different vectors, so a collision can only hide a violation.
  const weight = (column: number): number => 1 + ((column * 736_879) % 1_000_003)
  const sumOf = (numbers: readonly number[]): number => numbers.reduce((sum, number, column) => sum + number * weight(column), 0)
  const weighed = updates.map(({ operation, amounts }) => ({
    operation,
    sum: amounts.reduce((sum, [column, amount]) => sum + amount * weight(column), 0),
  }))
  for (const read of reads) {
    budget.requireTime()
    const { call, return: end } = read.operation
    if (from && call < from.operation.return) continue
    let need = sumOf(read.numbers) - sumOf(first)
    const halves = [new Set([0]), new Set([0])] as const
    for (const { operation, sum } of weighed) {
      if (operation.call > end || (from && operation.return < from.operation.call)) continue
      if (operation.return < call && !(from && operation.call < from.operation.return)) need -= sum
      else {
        const [small, large] = halves[0].size < halves[1].size ? halves : [halves[1], halves[0]]
        for (const other of [...small]) small.add(other + sum)
        if (large.size > maxSums) return null
      }
    }
    if (![...halves[0]].some((sum) => halves[1].has(need - sum))) return read
  }
  return null
}
