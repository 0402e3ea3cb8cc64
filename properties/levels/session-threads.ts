/** Converts operations to the input of `findOrder`: one thread per chain of session order, and the edges of that order. */
import { getOrMake } from '../../core/get-or-make.ts'
import type { Operation } from '../spec.ts'
import type { OrderProblem, Task } from './order-search.ts'
import { keyName } from './problem.ts'
import { listPredecessors, splitIntoChains } from './session-order.ts'

export type ThreadedTasks = Pick<OrderProblem, 'tasks' | 'threads' | 'forced' | 'keys'>

/**
 * Builds the tasks and threads. An indeterminate operation is optional, follows the earlier operations of its process, and precedes none.
 * @param project returns the form of an operation to check, or `null` to omit it
 * @param sourceOf returns the write that an operation read from, or a sentinel of `Task.source`
 */
export function buildSessionThreads(
  operations: readonly Operation[],
  project: (operation: Operation) => Operation | null,
  sourceOf: (operation: Operation) => Operation | -1 | -2 = () => -2,
): ThreadedTasks {
  const keys = new Map<string, number>()
  const numbers = new Map<Operation, number>()
  const included: { recorded: Operation; operation: Operation; key: number }[] = []
  for (const recorded of operations) {
    const operation = project(recorded)
    if (operation === null) continue
    const key = getOrMake(keys, keyName(recorded), () => keys.size)
    numbers.set(recorded, included.push({ recorded, operation, key }) - 1)
  }
  const tasks = included.map(({ recorded, operation, key }): Task => {
    const optional = recorded.completion === 'info'
    const source = optional ? -2 : sourceOf(recorded)
    return { recorded, operation, key, optional, source: typeof source === 'number' ? source : (numbers.get(source) ?? -2) }
  })
  const originals = included.map(({ recorded }) => recorded)
  const forced = listPredecessors(originals).flatMap((earlier, task) => earlier.map((other): [number, number] => [other, task]))
  return { tasks, threads: splitIntoChains(originals), forced, keys: keys.size }
}
